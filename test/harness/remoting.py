"""Single requests to a server on loopback."""

import base64
import hashlib
import hmac
import json
import socket
import struct

from harness.commands import expect


def frame(code, body=b"", user=None, opaque=1, **fields):
    fields = {key: str(value) for key, value in fields.items()}
    body = body if isinstance(body, bytes) else json.dumps(body).encode()
    if user:
        fields["AccessKey"] = user[0]
        signed = "".join(fields[key] for key in sorted(fields)).encode() + body
        fields["Signature"] = base64.b64encode(hmac.digest(user[1].encode(), signed, hashlib.sha1)).decode()
    head = json.dumps({"code": code, "flag": 0, "opaque": opaque, "language": "JAVA", "version": 479, "extFields": fields}).encode()
    return struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body


def read_frame(reader):
    whole, size = struct.unpack(">II", reader.read(8))
    return json.loads(reader.read(size)), reader.read(whole - 4 - size)


def ask(port, code, body=b"", user=None, **fields):
    """One request of the remoting protocol; returns the header and the body of its response."""
    with socket.create_connection(("127.0.0.1", port), 60) as line:
        line.sendall(frame(code, body, user, **fields))
        return read_frame(line.makefile("rb"))


def must(port, code, body=b"", user=None, **fields):
    head, found = ask(port, code, body, user, **fields)
    expect(head["code"] == 0, f"request {code} at port {port}: {head}")
    return found
