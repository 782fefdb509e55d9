"""What the sides of bench/deployed share: the workloads, and a cluster that stays for all rounds."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import os
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any, Self

from harness.cluster import Cluster
from harness.commands import run
from harness.process import Process
from lib import machine
from lib.processes import BenchError, cpu_seconds, parsed

REPLICAS = 3
SIZE = 1024
# Messages per second, by workload; others send as many as possible.
RATES = {"latency": 5_000, "stalls": 5_000}
SIZES = {"small": 100}  # by workload; others have SIZE
# The workload "stalls" has small segments and a short retention, and freezes a follower for a moment.
STALL_SEGMENT_BYTES = 16 << 20
STALL_SECONDS, FROZEN_AT_SECONDS, FROZEN_SECONDS = 30, 10, 1.5
USER = ("shop", "secret-of-shop")
START_SECONDS = 240
RUN_SECONDS = 600
DISK_BYTES = 20 << 30

Figure = dict[str, Any]


class MissedRate(BenchError):
    """Fewer messages were sent than the workload asks for."""


def message_count(workload: str, quick: bool) -> int:
    """Of one round. A count, not a time, bounds what three replicas write."""
    if workload == "stalls":
        return STALL_SECONDS * RATES[workload] // (2 if quick else 1)
    count = 10 * RATES[workload] if workload in RATES else 1_000_000 if workload in SIZES else 300_000
    return count // (10 if quick else 1)


@contextlib.contextmanager
def freezing(follower: Process | None) -> Iterator[None]:
    def freeze(server: Process) -> None:
        server.pause()
        time.sleep(FROZEN_SECONDS)
        server.resume()

    timer = threading.Timer(FROZEN_AT_SECONDS, freeze, [follower])
    if follower:
        timer.start()
    try:
        yield
    finally:
        timer.cancel()
        if follower:
            timer.join()


def figure_of(result: dict[str, Any], rate: int) -> Figure:
    """`result` has the keys that `cafmq bench` prints."""
    if result["failed"]:
        raise BenchError(f"{result['failed']:,} sends failed")
    if not rate:
        return {"unit": "msg/s", "value": result["messagesPerSecond"]}
    if result["messagesPerSecond"] < 0.95 * rate:
        raise MissedRate(f"only {result['messagesPerSecond']:,.0f} of {rate:,} messages per second were sent")
    return {"unit": "ms", "value": result["p99Ms"], **{key: result[key] for key in ("p999Ms", "maxMs", "sendMaxMs")}}


def cpu_of(servers: Iterable[Process]) -> float:
    return float(sum(cpu_seconds(one.pid) for one in servers))


class Side:
    """Its servers start before the first round, and each workload is warmed up before its first."""

    name = ""
    slow_to_warm = False
    warm_up_seconds_max = 900  # of each workload, with Apache's Java clients

    def __init__(self, work: str) -> None:
        self.servers: list[Process] = []
        self.cold: dict[str, float] = {}  # the workloads whose warm-up reached its limit, with the JIT compilers' last share
        self._work = work
        self._warm: set[str] = set()

    def prepare(self) -> None:
        """Downloads and builds what is missing."""

    def launch(self) -> None:
        raise NotImplementedError

    def run(self, workload: str, quick: bool) -> Figure:
        raise NotImplementedError

    def warm_up(self, workload: str, quick: bool) -> None:
        """A cold server may miss a rate, which is no failure yet."""
        with contextlib.suppress(MissedRate):
            self.run("latency" if workload == "stalls" else workload, quick)

    def measure(self, workload: str, quick: bool, again: bool = False) -> Figure:
        if workload not in self._warm:
            self._warm.add(workload)
            self.warm_up(workload, quick)
        machine.settle()
        return self.run(workload, quick)

    def make_certificate(self) -> None:
        """cert.pem and key.pem, for loopback."""
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=node", "-addext",
            "subjectAltName=IP:127.0.0.1,DNS:localhost", "-out", "cert.pem", "-keyout", "key.pem", cwd=self.folder)

    def __enter__(self) -> Self:
        if problem := machine.require_free_disk(self._work, DISK_BYTES):
            raise BenchError(problem)
        with contextlib.ExitStack() as failing:
            self.cluster = failing.enter_context(Cluster(parent=self._work))
            self.folder = self.cluster.folder
            self.launch()
            failing.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.cluster.close()


class ReplicatedPeer(Side):
    """Three servers, and one load program on their own client library, which stays warm.

    It reads lines "BYTES COUNT RATE CONSUMES" from the pipe `commands`, and prints a JSON object for each. That has the
    keys of `cafmq bench latency`, and `follower`: the number of a server that leads nothing of the topic.
    """

    def __init__(self, work: str, *, has_small_segments: bool = False) -> None:
        super().__init__(work)
        self.has_small_segments = has_small_segments
        self._follower = 0

    def start_load(self, command: list[str]) -> None:
        os.mkfifo(self.folder / "commands")
        self._commands = os.open(self.folder / "commands", os.O_RDWR)
        self.cluster.callback(os.close, self._commands)
        self._results: list[Figure] = []
        self._client = self.cluster.start_child([*command, *USER, str(STALL_SEGMENT_BYTES if self.has_small_segments else 0)],
                                                on_line=lambda _, line: self._results.extend(filter(None, [parsed(line)])))

    def run(self, workload: str, quick: bool) -> Figure:
        rate = RATES.get(workload, 0)
        line = f"{SIZES.get(workload, SIZE)} {message_count(workload, quick)} {rate} {int(workload != 'pipelined')}\n"
        with freezing(self.servers[self._follower] if workload == "stalls" else None):
            os.write(self._commands, line.encode())
            self._client.wait_for(lambda: self._results, workload, RUN_SECONDS, 0.1)
        result = self._results.pop()
        self._follower = result["follower"]
        return figure_of(result, rate)
