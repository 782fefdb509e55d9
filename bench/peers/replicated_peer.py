"""What the sides of bench/deployed share: the workloads, and a cluster that stays for all rounds."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import contextlib
import os
import pathlib
import tempfile
from collections.abc import Iterable
from typing import Any, Self

from lib import machine
from lib.processes import BenchError, Child, cpu_seconds, parsed, run_to_end, wait_until

REPLICAS = 3
SIZE = 1024
RATES = {"pipelined": 0, "end-to-end": 0, "p99": 5_000}  # messages per second, by workload; 0: as many as possible
USER = ("shop", "secret-of-shop")
START_SECONDS = 240
RUN_SECONDS = 600
DISK_BYTES = 30 << 30

Figure = dict[str, Any]


def message_count(rate: int, quick: bool) -> int:
    """Of one round. A count, not a time, bounds what three replicas write."""
    return (6 * rate if rate else 150_000) // (10 if quick else 1)


def figure_of(result: dict[str, Any], rate: int) -> Figure:
    """`result` has the keys that `cafmq bench` prints."""
    if result["failed"]:
        raise BenchError(f"{result['failed']:,} sends failed")
    if not rate:
        return {"unit": "msg/s", "value": result["messagesPerSecond"]}
    if result["messagesPerSecond"] < 0.95 * rate:
        raise BenchError(f"only {result['messagesPerSecond']:,.0f} of {rate:,} messages per second were sent")
    return {"unit": "ms", "value": result["p99Ms"]}


def cpu_of(servers: Iterable[Child]) -> float:
    return float(sum(cpu_seconds(one.pid) for one in servers))


class Side:
    """Its servers start before the first round, and each workload is warmed up before its first."""

    name = ""
    slow_to_warm = False

    def __init__(self, work: str) -> None:
        self.servers: list[Child] = []
        self._work = work
        self._cleanup = contextlib.ExitStack()
        self._warm: set[str] = set()

    def prepare(self) -> None:
        """Downloads and builds what is missing."""

    def launch(self) -> None:
        raise NotImplementedError

    def run(self, workload: str, quick: bool) -> Figure:
        raise NotImplementedError

    def warm_up(self, workload: str, quick: bool) -> None:
        self.run(workload, quick)

    def measure(self, workload: str, quick: bool, again: bool = False) -> Figure:
        if workload not in self._warm:
            self._warm.add(workload)
            self.warm_up(workload, quick)
        machine.settle()
        return self.run(workload, quick)

    def spawn(self, command: list[str], **options: Any) -> Child:
        child = Child(command, cwd=self.folder, **options)
        self._cleanup.callback(child.kill)  # the stores are thrown away
        return child

    def make_certificate(self) -> None:
        """cert.pem and key.pem, for loopback."""
        run_to_end(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=node", "-addext",
                    "subjectAltName=IP:127.0.0.1,DNS:localhost", "-out", "cert.pem", "-keyout", "key.pem"],
                   timeout_seconds=START_SECONDS, cwd=self.folder)

    def __enter__(self) -> Self:
        if problem := machine.require_free_disk(self._work, DISK_BYTES):
            raise BenchError(problem)
        with self._cleanup as cleanup:
            self.folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="cafmq-bench-", dir=self._work)))
            self.launch()
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()


class ReplicatedPeer(Side):
    """Three servers, and one load program on their own client library, which stays warm.

    It reads lines "BYTES COUNT RATE CONSUMES" from the pipe `commands`, and prints a JSON object for each.
    """

    def start_load(self, command: list[str]) -> None:
        os.mkfifo(self.folder / "commands")
        self._commands = os.open(self.folder / "commands", os.O_RDWR)
        self._cleanup.callback(os.close, self._commands)
        self._results: list[Figure] = []
        self._client = self.spawn([*command, *USER], on_line=lambda _, line: self._results.extend(filter(None, [parsed(line)])))

    def _request(self, workload: str, quick: bool) -> Figure:
        rate = RATES[workload]
        os.write(self._commands, f"{SIZE} {message_count(rate, quick)} {rate} {int(workload != 'pipelined')}\n".encode())
        wait_until(lambda: self._results, timeout_seconds=RUN_SECONDS, child=self._client, what=workload, poll_seconds=0.1)
        return self._results.pop()

    def warm_up(self, workload: str, quick: bool) -> None:
        """A cold JVM may miss the rate."""
        for _ in range((10 if RATES[workload] else 3) if self.slow_to_warm else 1):
            self._request(workload, quick)

    def run(self, workload: str, quick: bool) -> Figure:
        return figure_of(self._request(workload, quick), RATES[workload])
