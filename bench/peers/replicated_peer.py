"""What all sides of the comparison with three replicas share: the load, and how a client reports it."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
from collections.abc import Callable
from typing import Any

from lib.processes import BenchError, Child, run_to_end
from ours import CommandLines
from peers.peer import Peer

REPLICAS = 3
SIZE = 1024
RATES = {"pipelined": 0, "p99": 10_000}  # messages per second, by measurement; 0: as many as possible
START_SECONDS = 180
RUN_SECONDS = 900

Figure = dict[str, Any]


def message_count(rate: int, quick: bool, slow_to_warm: bool = False) -> int:
    """Of the warm-up, and again of the measurement. A count, not a time, bounds what three replicas write."""
    return ((40 if slow_to_warm else 10) * rate if rate else 1_000_000) // (10 if quick else 1)


def figure_of(result: dict[str, Any], rate: int) -> Figure:
    """`result` has the keys that `cafmq bench` prints."""
    if result["failed"]:
        raise BenchError(f"{result['failed']:,} sends failed")
    if not rate:
        return {"unit": "msg/s", "value": result["messagesPerSecond"]}
    if result["messagesPerSecond"] < 0.95 * rate:
        raise BenchError(f"only {result['messagesPerSecond']:,.0f} of {rate:,} messages per second were sent")
    return {"unit": "ms", "value": result["sendP99Ms"]}


class ReplicatedPeer(Peer):
    """Three servers, and a load program on their own client library. It takes the body size, a count and a rate."""

    def __init__(self, work_directory: str | None = None) -> None:
        super().__init__(work_directory)
        self._servers: list[Child] = []

    def launch(self) -> list[str]:
        """Starts the servers, and returns the command of the load program without those arguments."""
        raise NotImplementedError

    def measurements(self) -> dict[str, Callable[[bool], Figure]]:
        return {name: functools.partial(self._send, rate) for name, rate in RATES.items()}

    def stop(self) -> None:
        while self._servers:
            self._servers.pop().kill()  # the stores are thrown away

    def _send(self, rate: int, quick: bool) -> Figure:
        command = [*self.launch(), str(SIZE), str(message_count(rate, quick, self.slow_to_warm)), str(rate)]
        return figure_of(CommandLines.result(run_to_end(command, timeout_seconds=RUN_SECONDS)), rate)
