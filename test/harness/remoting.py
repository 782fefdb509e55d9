"""Requests of RocketMQ's remoting protocol.

A frame is: the length of what follows (4 bytes), the serialization (1), the header's length (3), the header, the body."""

import base64
import contextlib
import hmac
import itertools
import json
import socket
import ssl
import struct
import time
from collections.abc import Iterable
from typing import IO, NamedTuple

from harness.commands import Json, expect
from harness.ports import LOOPBACK

SUCCESS, SYSTEM_BUSY = 0, 2
FRAME_BYTES_MAX = 64 << 20
Fields = dict[str, str]
User = tuple[str, str]  # a name and its secret


class Request(NamedTuple):
    code: int
    fields: Fields
    body: bytes = b""

    def encode(self, user: User | None = None, opaque: int = 1, language: str = "JAVA", version: int = 479) -> bytes:
        """The header is compact, as in the official clients."""
        head = json.dumps({"code": self.code, "language": language, "version": version, "opaque": opaque, "flag": 0,
                           "extFields": signed(self.fields, self.body, user) if user else self.fields}, separators=(",", ":")).encode()
        return struct.pack(">II", 4 + len(head) + len(self.body), len(head)) + head + self.body


def request(code: int, body: object = b"", **fields: object) -> Request:
    """A body other than bytes becomes JSON."""
    return Request(code, {key: str(value) for key, value in fields.items()}, body if isinstance(body, bytes) else json.dumps(body).encode())


def signed(fields: Fields, body: bytes, user: User) -> Fields:
    named = {**fields, "AccessKey": user[0]}
    digest = hmac.digest(user[1].encode(), "".join(named[key] for key in sorted(named)).encode() + body, "sha1")
    return {**named, "Signature": base64.b64encode(digest).decode()}


def frame(code: int, body: object = b"", user: User | None = None, opaque: int = 1, **fields: object) -> bytes:
    return request(code, body, **fields).encode(user, opaque)


def read_frame(reader: IO[bytes]) -> tuple[Json, bytes]:
    def read(count: int) -> bytes:
        if len(found := reader.read(count)) < count:
            raise ConnectionError("the server closed the connection")
        return found

    whole, size = struct.unpack(">II", read(8))
    expect(4 + size <= whole <= FRAME_BYTES_MAX, f"a frame of {whole} bytes, with a header of {size}")
    return json.loads(read(size)), read(whole - 4 - size)


class Connection(contextlib.AbstractContextManager["Connection"]):
    """It ignores the server's own requests. `seconds` limits each read and write."""

    def __init__(self, port: int, host: str = LOOPBACK, *, tls: ssl.SSLContext | None = None, user: User | None = None,
                 seconds: float = 60) -> None:
        plain = socket.create_connection((host, port), seconds)
        self._socket = tls.wrap_socket(plain, server_hostname=host) if tls else plain
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self._socket.makefile("rb")
        self._port, self._user, self._opaques = port, user, itertools.count(1)

    def close(self) -> None:
        self._input.close()
        self._socket.close()

    def __exit__(self, *_: object) -> None:
        self.close()

    def ask(self, one: Request) -> tuple[Json, bytes]:
        """The header and the body of the response."""
        self._socket.sendall(one.encode(self._user, next(self._opaques)))
        return self._response()

    def must(self, one: Request) -> bytes:
        """The body of the response, which must be a success."""
        head, body = self.ask(one)
        self._check(one, head)
        return body

    def run(self, requests: Iterable[Request], in_flight: int = 200, *, attempts: int = 1) -> list[Fields]:
        """The fields of the responses, in the order of their arrival. All must succeed; only a busy server gets further attempts."""
        rest, results = iter(requests), []
        while batch := {next(self._opaques): one for one in itertools.islice(rest, in_flight)}:
            self._socket.sendall(b"".join(one.encode(self._user, opaque) for opaque, one in batch.items()))
            for head, _ in [self._response() for _ in batch]:
                if head["code"] == SYSTEM_BUSY and attempts > 1:
                    time.sleep(0.05)
                    results += self.run([batch[head["opaque"]]], attempts=attempts - 1)
                else:
                    self._check(batch[head["opaque"]], head)
                    results.append(head.get("extFields", {}))
        return results

    def _check(self, one: Request, head: Json) -> None:
        if head["code"] != SUCCESS:
            raise AssertionError(f"request {one.code} at port {self._port}: {head}")

    def _response(self) -> tuple[Json, bytes]:
        return next(one for one in iter(lambda: read_frame(self._input), None) if one and one[0]["flag"] & 1)


def ask(port: int, code: int, body: object = b"", user: User | None = None, **fields: object) -> tuple[Json, bytes]:
    """One request to a server on loopback; returns the header and the body of its response."""
    with Connection(port, user=user) as connection:
        return connection.ask(request(code, body, **fields))


def must(port: int, code: int, body: object = b"", user: User | None = None, **fields: object) -> bytes:
    with Connection(port, user=user) as connection:
        return connection.must(request(code, body, **fields))
