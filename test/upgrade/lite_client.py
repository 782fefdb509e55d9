"""Lite consumers need gRPC. These calls need only protoc, so the test downloads no SDK."""

import hmac
import re
import socket
import struct
import subprocess
from pathlib import Path

SCHEMA = Path(__file__).resolve().parents[2] / "actors/gateway/grpc/rocketmq.proto"
PACKAGE = re.findall(r"^package (.*);", SCHEMA.read_text(encoding="utf-8"), re.M)[0]
TIMEOUT_SECONDS = 60
MESSAGE_HEADER = struct.Struct("!BI")  # compressed or not, length
# HTTP/2, RFC 9113: the connection preface, frame types and flags.
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY = 0, 1, 3, 4, 7
END_STREAM, ACK, END_HEADERS = 1, 1, 4


def protoc(option: str, message: str, data: bytes) -> bytes:
    command = ["protoc", f"--{option}={PACKAGE}.{message}", f"--proto_path={SCHEMA.parent}", SCHEMA.name]
    return subprocess.run(command, input=data, stdout=subprocess.PIPE, timeout=TIMEOUT_SECONDS, check=True).stdout


def hpack_literal(text: str) -> bytes:
    assert len(text) < 127, "longer strings need a multi-byte length"
    return bytes([len(text)]) + text.encode()


class Connection:
    """One request at a time. There is no flow control, so all responses together must stay below 64 KiB."""

    def __init__(self, address: str) -> None:
        host, port = address.split(":")
        with socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection:
            self._file = connection.makefile("rwb")
        self._stream = -1
        self._file.write(PREFACE)
        self._send(SETTINGS, 0, 0, b"")

    def close(self) -> None:
        self._file.close()

    def exchange(self, headers: dict[str, str], body: bytes) -> bytes:
        self._stream += 2
        block = b"".join(b"\0" + hpack_literal(name) + hpack_literal(value) for name, value in headers.items())
        self._send(HEADERS, END_HEADERS, self._stream, block)
        self._send(DATA, END_STREAM, self._stream, body)
        response = b""
        while True:
            length, kind, flags, stream = struct.unpack("!IBBI", b"\0" + self._file.read(9))
            payload = self._file.read(length)
            if kind == GOAWAY or (kind, stream) == (RST_STREAM, self._stream):
                raise AssertionError(f"the server has aborted {headers[':path']}")
            if kind == SETTINGS and not flags & ACK:
                self._send(SETTINGS, ACK, 0, b"")
            if kind == DATA:
                response += payload
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                return response

    def _send(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self._file.write(struct.pack("!IBBI", len(payload), kind, flags, stream)[1:] + payload)
        self._file.flush()


class LiteClient:
    """A member of a group. Requests and responses are in protobuf's text format."""

    def __init__(self, address: str, user: tuple[str, str], topic: str, group: str, client: str = "fixture") -> None:
        self._connection, self._user, self._client = Connection(address), user, client
        self._topic, self._group = f'topic {{ name: "{topic}" }}', f'group {{ name: "{group}" }}'

    def close(self) -> None:
        self._connection.close()

    def subscribe(self, *lite_topics: str) -> None:
        names = " ".join(f'lite_topic_set: "{name}"' for name in lite_topics)
        self._call("SyncLiteSubscription", "StatusResponse", f"action: COMPLETE_ADD {self._topic} {self._group} {names}")

    def drain(self) -> list[str]:
        """Receives and acknowledges until a receive is empty. Returns the bodies."""
        bodies: list[str] = []
        while messages := self._receive("batch_size: 8 invisible_duration { seconds: 60 }"):
            for message in messages:
                bodies += re.findall(r'^  body: "(.*)"$', message, re.M)
                entry = " ".join(re.findall(r"(?:message_id|receipt_handle): .*", message))
                self._call("AckMessage", "AckMessageResponse", f"{self._group} {self._topic} entries {{ {entry} }}")
        return bodies

    def hold(self) -> list[str]:
        """Receives one message as a push consumer, without acknowledging it. Returns its body, if there is one."""
        return re.findall(r'^  body: "(.*)"$', "".join(self._receive("batch_size: 1 auto_renew: true")), re.M)

    def _receive(self, options: str) -> list[str]:
        parts = self._call("ReceiveMessage", "ReceiveMessageResponse", f"""{self._group}
            message_queue {{ {self._topic} id: -1 broker {{ name: "broker-a" }} }}
            filter_expression {{ type: TAG expression: "*" }} {options}
            long_polling_timeout {{ seconds: 1 }}""")
        return [part for part in parts if part.startswith("message")]

    def _call(self, method: str, response_type: str, request: str) -> list[str]:
        name, secret = self._user
        signed = "20240101T120000Z"
        signature = hmac.digest(secret.encode(), signed.encode(), "sha1").hex()
        headers = {":method": "POST", ":scheme": "http", ":authority": "localhost",
                   ":path": f"/apache.rocketmq.v2.MessagingService/{method}", "content-type": "application/grpc",
                   "x-mq-client-id": self._client, "x-mq-date-time": signed,
                   "authorization": f"MQv2-HMAC-SHA1 Credential={name}, SignedHeaders=x-mq-date-time, Signature={signature}"}
        encoded = protoc("encode", f"{method}Request", request.encode())
        rest = self._connection.exchange(headers, MESSAGE_HEADER.pack(0, len(encoded)) + encoded)
        parts = []
        while rest:
            end = MESSAGE_HEADER.size + MESSAGE_HEADER.unpack_from(rest)[1]
            parts.append(protoc("decode", response_type, rest[MESSAGE_HEADER.size:end]).decode())
            rest = rest[end:]
        codes = set(re.findall(r"^ +code: (\w+)$", "".join(parts), re.M))
        if not codes or codes - {"OK", "MESSAGE_NOT_FOUND"}:
            raise AssertionError(f"{method} failed: {parts}")
        return parts
