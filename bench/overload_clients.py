"""The clients of bench/overload. They speak the remoting protocol over TLS, and repeat one signed send."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import asyncio
import collections
import contextlib
import dataclasses
import json
import selectors
import socket
import ssl
import struct
import time

from lib.processes import BenchError
from peers.remoting_request import signed

HOST = "127.0.0.1"
SEND_MESSAGE = 310
BODY = b"x" * 1024
BURST = 16
TIMEOUT_SECONDS = 3  # of a send in RocketMQ's clients
LIMIT_SECONDS = 120


@dataclasses.dataclass(frozen=True)
class Target:
    port: int
    authority: str
    user: tuple[str, str]
    topic: str

    def tls(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.authority)

    def send_frame(self, queue: int = 0) -> bytes:
        fields = signed({"a": "writers", "b": self.topic, "e": str(queue), "f": "0", "g": "1", "h": "0"}, BODY, self.user)
        header = json.dumps({"code": SEND_MESSAGE, "language": "OTHER", "version": 0, "opaque": 1, "flag": 0, "extFields": fields}).encode()
        return struct.pack(">II", 4 + len(header) + len(BODY), len(header)) + header + BODY


def take_results(received: bytearray) -> list[bool]:
    """Removes the whole responses, and says for each whether it is a success. Parsing the JSON would limit the load."""
    results, at = [], 0
    while (end := at + 4 + int.from_bytes(received[at:at + 4], "big")) <= len(received):
        results.append(received.find(b'"code":0,', at, end) >= 0)
        at = end
    del received[:at]
    return results


class LightClient:
    """One synchronous sender, which stays connected."""

    def __init__(self, target: Target) -> None:
        self._frame = target.send_frame()
        self._socket = target.tls().wrap_socket(socket.create_connection((HOST, target.port), LIMIT_SECONDS), server_hostname=HOST)
        self.refused = 0

    def latencies_ms(self, seconds: float) -> list[float]:
        found, end = [], time.monotonic() + seconds
        while (begin := time.monotonic()) < end:
            self._socket.sendall(self._frame)
            received = bytearray()
            while not (results := take_results(received)):
                if not (piece := self._socket.recv(4096)):
                    raise BenchError("the broker disconnected the light client")
                received += piece
            self.refused += results.count(False)
            found.append(1000 * (time.monotonic() - begin))
            time.sleep(0.01)
        return found


class Sender(asyncio.Protocol):
    """In a closed loop, each response is followed by the next send."""

    transport: asyncio.WriteTransport

    def __init__(self, frame: bytes, counts: collections.Counter[str], *, is_closed_loop: bool) -> None:
        self._frame, self._counts, self._is_closed_loop = frame, counts, is_closed_loop
        self._received = bytearray()
        self._open: collections.deque[float] = collections.deque()
        self._is_full = False

    def pause_writing(self) -> None:
        self._is_full = True

    def resume_writing(self) -> None:
        self._is_full = False

    def connection_lost(self, _: Exception | None) -> None:
        self._is_full = True
        self._counts["disconnected"] += 1

    def offer(self, count: int) -> None:
        """What the connection does not take fails in the client."""
        self._counts["offered"] += count
        if count and not self._is_full:
            self._open.extend([time.monotonic()] * count)
            self.transport.write(self._frame * count)

    def data_received(self, data: bytes) -> None:
        self._received += data
        results, earliest = take_results(self._received), time.monotonic() - TIMEOUT_SECONDS
        self._counts["stored"] += sum(results)
        self._counts["timely"] += sum(self._open.popleft() > earliest and is_stored for is_stored in results)
        if self._is_closed_loop:
            self.offer(len(results))


async def _flood(target: Target, connections: int, seconds: float, rate: float) -> dict[str, float]:
    counts: collections.Counter[str] = collections.Counter()
    senders = [Sender(target.send_frame(number % 4), counts, is_closed_loop=not rate) for number in range(connections)]
    unconnected, tls = iter(senders), target.tls()
    for sender in senders:
        sender.transport, _ = await asyncio.get_running_loop().create_connection(lambda: next(unconnected), HOST, target.port, ssl=tls)
    begin = time.monotonic()
    for sender in senders:
        sender.offer(4 * BURST)
    while (elapsed := time.monotonic() - begin) < seconds:
        if (due := int(rate * elapsed - counts["offered"]) // connections) >= BURST:
            for sender in senders:
                sender.offer(min(due, 4 * BURST))  # a long write would delay the reading of responses
        await asyncio.sleep(0.005)
    result = {key: counts[key] / elapsed for key in ("offered", "stored", "timely")} | {"disconnected": counts["disconnected"]}
    for sender in senders:
        sender.transport.abort()
    return result


def flood(target: Target, connections: int, seconds: float, rate: float = 0) -> dict[str, float]:
    """Offers `rate` messages a second, or with 0 as many as are acknowledged. Returns rates, and the lost connections."""
    return asyncio.run(_flood(target, connections, seconds, rate))


class ReturningClient:
    """Its TLS hello is made ahead, so that the clients arrive faster than one process could start handshakes."""

    def __init__(self, tls: ssl.SSLContext, frame: bytes) -> None:
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._session = tls.wrap_bio(self.incoming, self.outgoing, server_hostname=HOST)
        self._unsent, self._received = frame, bytearray()
        self.advance()

    def advance(self) -> list[bool]:
        with contextlib.suppress(ssl.SSLWantReadError):
            if self._unsent:
                self._session.do_handshake()
                self._session.write(self._unsent)
                self._unsent = b""
            self._received += self._session.read(4096)
        return take_results(self._received)


def reconnect(target: Target, count: int) -> dict[str, float]:
    """All clients connect at once, and each sends one message."""
    tls, frame, served = target.tls(), target.send_frame(), 0
    clients = [ReturningClient(tls, frame) for _ in range(count)]
    with contextlib.ExitStack() as cleanup, selectors.DefaultSelector() as waiting:
        begin = time.monotonic()
        for client in clients:
            connection = cleanup.enter_context(socket.create_connection((HOST, target.port), LIMIT_SECONDS))
            connection.sendall(client.outgoing.read())
            waiting.register(connection, selectors.EVENT_READ, (connection, client))
        connected = time.monotonic()
        while waiting.get_map() and time.monotonic() < connected + LIMIT_SECONDS:
            for key, _ in waiting.select(1):
                connection, client = key.data
                results = [False]
                with contextlib.suppress(OSError):
                    if client.incoming.write(connection.recv(16384)):
                        results = client.advance()
                        connection.sendall(client.outgoing.read())
                if results:
                    served += sum(results)
                    waiting.unregister(connection)
        return {"served": served, "connecting": connected - begin, "seconds": time.monotonic() - begin}
