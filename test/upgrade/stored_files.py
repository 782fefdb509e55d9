"""Reads a store's files without the program, so that a test can compare them with what the program serves."""

import hashlib
import json
import re
import struct
import zlib
from dataclasses import dataclass
from pathlib import Path

from harness.commands import Json

COMPRESSED = 1  # in sysFlag
MAGIC = bytes.fromhex("daa320a7")
# RocketMQ's record with IPv4 hosts: size, magic, CRC, queue id, flag, queue offset, log position, sysFlag, born time and host,
# store time and host, reconsume times, transaction offset, body size. Body, topic and properties follow.
HEAD = struct.Struct(">I4x4xi4xqqI16xq8x4x8xI")


@dataclass(frozen=True, order=True)
class Record:
    topic: str
    queue: int
    offset: int
    position: int
    flags: int
    stored_at: int
    body: bytes
    properties: bytes

    def digest(self) -> str:
        """Of the body as it was sent."""
        return hashlib.sha256(zlib.decompress(self.body) if self.flags & COMPRESSED else self.body).hexdigest()


def records_in(data: bytes) -> list[Record]:
    """Those of a log segment, a retained file or the response to a pull."""
    records = []
    for magic in re.finditer(re.escape(MAGIC), data):
        begin = magic.start() - 4
        size, queue, offset, position, flags, stored_at, body_size = HEAD.unpack_from(data, begin)
        rest = data[begin + HEAD.size:begin + size]
        body, rest = rest[:body_size], rest[body_size:]
        records.append(Record(rest[1:1 + rest[0]].decode(), queue, offset, position, flags, stored_at, body, rest[3 + rest[0]:]))
    return records


def stored_records(store: Path) -> list[Record]:
    files = [*store.glob("commitlog/*"), *store.glob("retained/*")]
    return sorted({record for file in files for record in records_in(file.read_bytes())})


def parse_table(text: str | bytes, key: str) -> Json:
    """Apache's JSON has numbers as keys."""
    quoted = re.sub(r"([{,]\s*)(\d+)\s*:", r'\1"\2":', text if isinstance(text, str) else text.decode())
    table: Json = json.loads(quoted)[key]
    return table


def stored_table(store: Path, file: str, key: str) -> Json:
    return parse_table((store / "config" / file).read_text(), key)
