"""RocketMQ's remoting frames and stored records, as far as the differential test needs them."""

import base64
import hmac
import json
import queue
import re
import socket
import struct
import threading
from dataclasses import dataclass, replace

LIMIT_SECONDS = 60


@dataclass
class Frame:
    code: int
    fields: dict
    body: bytes
    opaque: int
    request: tuple = ()  # of a response: the port, code and fields of its request

    def json(self):
        """fastjson also writes numbers and objects as keys."""
        text = re.sub(r"(?<=[{,])(\d+):", r'"\1":', self.body.decode())
        return json.loads(re.sub(r'\{"brokerName":"[^"]*","queueId":(-?\d+),"topic":"([^"]*)"\}:', r'"\2/\1":', text))


def text_of(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


class Connection:
    """Requests of the server wait in `inbox`. `user` is the name and password with which requests are signed."""

    def __init__(self, port, user=None):
        self.port, self.user = port, user
        self.socket = socket.create_connection(("127.0.0.1", port), LIMIT_SECONDS)
        self.socket.settimeout(None)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.inbox, self.open, self.opaque = queue.Queue(), {}, 0
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        stream = self.socket.makefile("rb")
        try:
            while head := stream.read(8):
                whole, size = struct.unpack(">II", head)
                header = json.loads(stream.read(size))
                frame = Frame(header["code"], header.get("extFields") or {}, stream.read(whole - 4 - size), header["opaque"])
                (self.open.pop(frame.opaque) if header["flag"] & 1 else self.inbox).put(frame)
        except OSError:
            pass  # it was closed

    def write(self, code, fields, body, opaque, flag):
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
        fields = {name: text_of(value) for name, value in fields.items() if value is not None}
        if self.user:
            fields["AccessKey"] = self.user[0]
            signed = "".join(value for _, value in sorted(fields.items())).encode() + body
            fields["Signature"] = base64.b64encode(hmac.digest(self.user[1].encode(), signed, "sha1")).decode()
        header = json.dumps({"code": code, "flag": flag, "opaque": opaque, "language": "JAVA", "version": 479,
                             "extFields": fields}).encode()
        self.socket.sendall(struct.pack(">II", 4 + len(header) + len(body), len(header)) + header + body)

    def begin(self, code, fields, body=b""):
        """Returns a function that waits for the response."""
        self.opaque += 1
        response = self.open[self.opaque] = queue.Queue()
        self.write(code, fields, body, self.opaque, 0)
        return lambda: replace(response.get(timeout=LIMIT_SECONDS), request=(self.port, code, dict(fields)))

    def ask(self, code, fields, body=b""):
        return self.begin(code, fields, body)()

    def respond(self, request, body):
        self.write(0, {}, body, request.opaque, 1)

    def request(self, code, seconds=LIMIT_SECONDS):
        """The server's next request with this code, or None."""
        try:
            while (frame := self.inbox.get(timeout=seconds)).code != code:
                pass
        except queue.Empty:
            return None
        return frame

    def close(self):
        self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


def encode_properties(properties):
    return "".join(f"{name}\1{value}\2" for name, value in properties.items() if value is not None)


def encode_batch(messages):
    parts = []
    for body, properties in messages:
        block = encode_properties(properties).encode()
        parts.append(struct.pack(">iiiii", 22 + len(body) + len(block), 0, 0, 0, len(body)) + body + struct.pack(">H", len(block)) + block)
    return b"".join(parts)


def decode_records(data):
    records = []
    while data:
        size, _, _, queue_id, flag, offset, position, sys_flag, born = struct.unpack_from(">iiiiiqqiq", data)
        retries, _, body_size = struct.unpack_from(">iqi", data, 72)
        rest = data[88 + body_size:size]
        block = rest[1 + rest[0] + 2:].decode()
        records.append({"topic": rest[1:1 + rest[0]].decode(), "queueId": queue_id, "queueOffset": offset, "position": position,
                        "flag": flag, "sysFlag": sys_flag, "born": born, "reconsumeTimes": retries,
                        "stored": struct.unpack_from(">q", data, 56)[0], "body": data[88:88 + body_size].decode(errors="replace"),
                        "properties": dict(one.split("\1", 1) for one in block.split("\2") if "\1" in one)})
        data = data[size:]
    return records
