"""The cost of a replica and of delays in bench/deployed, with the native client. Each measurement has a new cluster."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import re
from collections.abc import Callable
from typing import Any

import stories
from lib import machine
from lib.processes import BenchError
from our_cluster import ASYNC_FLUSH, TOPIC, OurCluster
from peers.replicated_peer import RUN_SECONDS, SIZE

DELAYS = {"plain": (), "timer": ("--delay", "1d"), "level": ("--delay-level", "18")}
DELAYED_SIZE = 20
SENDERS = (64, 1)


def parse_produce_rate(lines: list[str]) -> int:
    """Messages per second of a `cafmq produce` that stored them all."""
    for line in lines:
        if found := re.fullmatch(r"stored [\d,]+, failed 0, ([\d,]+) per second", line):
            return int(found[1].replace(",", ""))
    raise BenchError(f"cafmq produce did not store all messages: {' | '.join(lines[:3])}")


class OurDeployments(OurCluster):
    slow_to_warm = False

    def __init__(self, work: str | None, program: str, fetches: int | None) -> None:
        super().__init__(work, program, settings={"broker": {} if fetches is None else {"haFetchesInFlight": fetches},
                                                  "store": ASYNC_FLUSH})
        self.name = "CafMQ (native client, both with ASYNC_FLUSH)"

    def measurements(self) -> dict[str, Callable[[bool], dict[str, Any]]]:
        found: dict[str, Callable[[bool], dict[str, Any]]] = {}
        for name, options in DELAYS.items():
            found[name] = functools.partial(self._produce, options)
        for senders in SENDERS:
            found[f"replicated-{senders}"] = functools.partial(self._send, stories.COPIED, senders)
            found[f"alone-{senders}"] = functools.partial(self._send, stories.ALONE, senders)
        return found

    def measure(self, name: str, quick: bool = False, again: bool = False) -> dict[str, Any]:
        machine.settle()
        try:
            return self.measurements()[name](quick)
        finally:
            self.stop()

    def _send(self, layout: str, senders: int, quick: bool) -> dict[str, Any]:
        self.start(layout)
        self.send_rate(SIZE, senders, "sync", 1 if quick else 2)
        return {"unit": "msg/s", "value": self.send_rate(SIZE, senders, "sync", 2 if quick else 10)}

    def _produce(self, options: tuple[str, ...], quick: bool) -> dict[str, Any]:
        self.start(stories.ALONE)
        done = self.cluster.run(f"produce {TOPIC} --count {100_000 if quick else 1_000_000} --size {DELAYED_SIZE} --mode async", *options,
                                seconds=RUN_SECONDS)
        return {"unit": "msg/s", "value": parse_produce_rate((done.stderr + done.stdout).splitlines())}
