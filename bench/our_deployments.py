"""The cost of a replica and of delays in bench/deployed, with the native client. Each measurement has a new cluster."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import re
from collections.abc import Callable
from typing import Any

import stories
from lib import machine
from lib.processes import BenchError, run_to_end
from our_cluster import TOPIC, OurCluster
from peers.replicated_peer import RUN_SECONDS, SIZE

DELAYS = {"plain": (), "timer": ("--delay", "1d"), "level": ("--delay-level", "18")}
DELAYED_SIZE = 20
SENDERS = (64, 1)


def parse_produce_rate(lines: list[str]) -> int:
    """Messages per second of a `cafmq produce` that stored them all."""
    for line in lines:
        if found := re.fullmatch(r"stored [\d,]+, failed 0, ([\d,]+) (?:a|per) second", line):
            return int(found[1].replace(",", ""))
    raise BenchError(f"cafmq produce did not store all messages: {' | '.join(lines[:3])}")


class OurDeployments(OurCluster):
    name = "CafMQ (native client)"
    slow_to_warm = False

    def __init__(self, work: str | None, program: str, fetches: int | None) -> None:
        super().__init__(work, program)
        self._settings = {} if fetches is None else {"haFetchesInFlight": fetches}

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

    def _start_broker(self, node: str, settings: dict[str, Any]) -> None:
        super()._start_broker(node, settings | self._settings)

    def _send(self, layout: str, senders: int, quick: bool) -> dict[str, Any]:
        self.start(layout)
        self.send_rate(SIZE, senders, "sync", 1 if quick else 2)
        return {"unit": "msg/s", "value": self.send_rate(SIZE, senders, "sync", 2 if quick else 10)}

    def _produce(self, options: tuple[str, ...], quick: bool) -> dict[str, Any]:
        self.start(stories.ALONE)
        command = self._command("produce", TOPIC, "--count", str(100_000 if quick else 1_000_000), "--size", str(DELAYED_SIZE),
                                "--mode", "async", *options)
        return {"unit": "msg/s", "value": parse_produce_rate(run_to_end(command, timeout_seconds=RUN_SECONDS))}
