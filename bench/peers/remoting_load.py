"""The lightest client that RocketMQ's protocol allows: requests made beforehand, one message each, over one connection.

Nearly all of the machine is left to the broker. RocketMQ's own clients send the same requests.
"""

import socket
import time

from harness.remoting import Request
from lib.processes import BenchError

SEND_MESSAGE_V2 = 310
SUCCEEDED = b'"code":0,'
READ_BYTES = 1 << 20


def _request(topic, queue, size):
    fields = {"a": "writers", "b": topic, "c": "TBW102", "d": "4", "e": str(queue), "f": "0",
              "g": str(int(time.time() * 1000)), "h": "0", "i": "WAIT\x01true\x02", "j": "0", "k": "false", "m": "false"}
    return Request(SEND_MESSAGE_V2, fields, b"x" * size).encode(opaque=queue, language="OTHER", version=501)


def whole_frames(data):
    """How many frames `data` begins with, and how many bytes these take."""
    count = end = 0
    while len(data) - end >= 4:
        following = end + 4 + int.from_bytes(data[end:end + 4], "big")
        if following > len(data):
            break
        end = following
        count += 1
    return count, end


def send(port, topic, queues, *, under_way, size, seconds):
    """Keeps `under_way` sends open at 127.0.0.1:`port`; returns how many were stored a second."""
    requests = b"".join(_request(topic, number % queues, size) for number in range(under_way))
    request_bytes = len(requests) // under_way
    with socket.create_connection(("127.0.0.1", port), 10) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(requests)
        stored, rest, begin = 0, b"", time.monotonic()
        while time.monotonic() - begin < seconds:
            data = connection.recv(READ_BYTES)
            if not data:
                raise BenchError("the broker closed the connection of the light client")
            data = rest + data
            count, end = whole_frames(data)
            stored += data.count(SUCCEEDED, 0, end)
            rest = data[end:]
            connection.sendall(requests[:count * request_bytes])
        if stored == 0:
            raise BenchError(f"the broker stored none of the light client's messages: {data[:400]!r}")
        return stored / (time.monotonic() - begin)
