"""A long link: it passes IP packets between two TUN devices, each after a fixed time. Not every kernel has netem."""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001


def device(name):
    result = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(result, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN_NO_PI))
    return result


def relay(first, second, seconds):
    under_way = collections.deque()
    while True:
        wait = max(0.001, under_way[0][0] - time.monotonic()) if under_way else None
        for source in select.select([first, second], [], [], wait)[0]:
            with contextlib.suppress(BlockingIOError):
                for _ in range(64):
                    under_way.append((time.monotonic() + seconds, first + second - source, os.read(source, 1 << 16)))
        while under_way and under_way[0][0] <= time.monotonic():
            with contextlib.suppress(OSError):  # the device is down
                os.write(*under_way.popleft()[1:])


if __name__ == "__main__":
    devices = [device(name) for name in sys.argv[2:]]
    print("ready", flush=True)
    with contextlib.suppress(OSError):  # a device is gone with its namespace
        relay(*devices, float(sys.argv[1]))
