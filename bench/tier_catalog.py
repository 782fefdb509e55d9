"""Writes the catalog of a large tier without its objects, in the format of actors/broker/store/tier/tier_format.hpp."""

import time
import zlib
from pathlib import Path

GIB = 1 << 30
OBJECT_BYTES = 64 << 20
LINEAGE = WRITER = "0123456789ab"


def encoded(value: object) -> bytes:
    """A tuple is a structure; a list has its length before it."""
    if isinstance(value, int):
        return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + encoded(value >> 7)
    if isinstance(value, str):
        return encoded(len(value)) + value.encode()
    assert isinstance(value, list | tuple)
    return (encoded(len(value)) if isinstance(value, list) else b"") + b"".join(map(encoded, value))


def write_catalog(folder: Path, gibibytes: int, topic: str, queue_count: int) -> None:
    now, end = int(time.time() * 1000), gibibytes * GIB
    queues = [(topic, queue, 0, end // 1024 // queue_count, 0, end - 1024, now, now, list[object]()) for queue in range(queue_count)]
    ranges = [(at * GIB, (at + 1) * GIB, f"{LINEAGE}/{at + 1}-{WRITER}-1", now, now, 100_000, 4096, 20_000_000,
               [OBJECT_BYTES + at + part for part in range(GIB // OBJECT_BYTES)], False) for at in range(gibibytes)]
    name = f"catalog/{LINEAGE}-{gibibytes}-{WRITER}"
    frame = b"\0" + encoded((1, gibibytes, WRITER, now, "generated", 1, 0, end, [LINEAGE], 0, end, end, queues, ranges, ""))
    (folder / name).parent.mkdir(parents=True)
    (folder / name).write_bytes(zlib.crc32(frame, zlib.crc32(name.encode())).to_bytes(4, "big") + frame)
