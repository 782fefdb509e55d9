"""The rounds of one row of bench/operations."""

import argparse
import contextlib
import dataclasses
import itertools
import time
from collections.abc import Iterator

from harness.commands import expect
from harness.waiting import wait_for
from lib import warmth
from lib.processes import FAILURES, exact_cpu_seconds
from lib.threads import is_runnable
from operations_clients import JOB_SECONDS_MAX, Client, CommandClient, CppClient, JavaClient
from operations_cluster import Job, OperationsCluster
from operations_results import FIRST_COUNT, Result, Round, next_count
from operations_table import CONSUME, OTHER_ORDER, PIPELINED_WIDTH, SEND, Effect, Kind, Operation, Row, Stock

IDLE_SAMPLES, IDLE_INTERVAL_SECONDS = 3, 0.002
CONFIRM_SECONDS = 10
CONFIRM_INTERVAL_SECONDS = 1.1  # longer than the delays, because a check that fails is part of the measurement
BASELINE_WARM_UPS = 5  # the first load of a JVM compiles most of the client
DEAD_LETTERS = dataclasses.replace(CONSUME, listener="fails", effects=(Effect.DEAD,))


def await_idle(pids: list[int]) -> float:
    """Waits until no thread of these processes has work. Returns since when, as time.monotonic()."""
    def idle_since() -> float | None:
        since = time.monotonic()
        for _ in range(IDLE_SAMPLES):
            if any(map(is_runnable, pids)):
                return None
            time.sleep(IDLE_INTERVAL_SECONDS)
        return since
    return wait_for(idle_since, "idle processes", JOB_SECONDS_MAX, IDLE_INTERVAL_SECONDS)


def measure(cluster: OperationsCluster, client: Client, job: Job) -> Round:
    """It ends when the broker confirms the job's effects, so that it includes the work after the client's last call."""
    servers = [cluster.master.pid, cluster.name_server.pid]
    with client.prepare(cluster, job) as prepared:
        def used() -> list[float]:
            compilers = warmth.compiler_seconds(prepared.pids()) if client.is_java else 0
            return [*map(exact_cpu_seconds, servers), prepared.cpu_seconds() - compilers, compilers]

        metrics = cluster.metrics()
        await_idle(servers + prepared.pids())
        before, begin = used(), time.monotonic()
        prepared.run()
        deadline = time.monotonic() + CONFIRM_SECONDS
        while True:
            end = await_idle(servers)
            await_idle(prepared.pids())
            after = used()
            if not (problem := cluster.unconfirmed(job, metrics)):
                return Round(job.count, end - begin, *(now - then for then, now in zip(before, after, strict=True)))
            expect(time.monotonic() < deadline, problem)
            time.sleep(CONFIRM_INTERVAL_SECONDS)


class Bench(contextlib.ExitStack):
    """The clients, which outlive the cluster of a row."""

    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__()
        self._options, self._folder = options, folder
        self._blocking = CppClient(options.client, "blocking")
        self._clients: dict[str, Client] = {
            "blocking": self._blocking, "actors": CppClient(options.client, "actors"), "commands": CommandClient(self._blocking)}
        self._baseline_counts: dict[str, int] = {}
        self._numbers = itertools.count(1)

    def _client(self, row: Row) -> Client:
        if (name := row.interface.name) not in self._clients:
            self._clients[name] = java = JavaClient(name, f"{self._folder}/{name}")
            self.callback(java.close)
        return self._clients[name]

    @contextlib.contextmanager
    def cluster(self, operation: Operation) -> Iterator[OperationsCluster]:
        with OperationsCluster(program=self._options.program, parent=self._options.work) as cluster:
            cluster.boot(operation.store, self._options.protocol)
            yield cluster

    def _fill(self, cluster: OperationsCluster, client: Client, job: Job) -> None:
        stock = job.operation.stock

        def run(by: Client, operation: Operation, call: str, count: int = job.count, mark: str = job.mark) -> None:
            measure(cluster, by, dataclasses.replace(job, operation=operation, call=call, count=count, mark=mark, width=PIPELINED_WIDTH))

        plain = dataclasses.replace(SEND, properties=job.operation.properties, effects=())
        if stock is Stock.SAME:
            run(client, plain, job.call)
        if stock is Stock.OPEN_TRANSACTIONS:
            run(self._clients["actors"], plain, "open")
        if stock is Stock.MIXED:
            run(self._blocking, dataclasses.replace(plain, properties=OTHER_ORDER), "async", count=8, mark="other-")
        if stock in (Stock.MESSAGES, Stock.MIXED, Stock.DEAD_LETTERS):
            run(self._blocking, plain, "async")
        if stock is Stock.DEAD_LETTERS:
            cluster.run("group set --retries 0", job.group)
            run(self._clients["actors"], DEAD_LETTERS, "listener")

    def round(self, cluster: OperationsCluster, row: Row, count: int) -> Round:
        """With a new topic and group."""
        operation, number = row.operation, next(self._numbers)
        assert row.call
        job = Job(operation, row.call, f"topic-{number}", f"group-{number}", count, row.size, row.width)
        cluster.run(f"topic create {job.topic} {operation.topic}")
        if operation.kind is not Kind.SEND:
            cluster.run("group set", job.group)
        if operation.setup:
            cluster.run(job.expand(operation.setup))
        self._fill(cluster, self._client(row), job)
        return measure(cluster, self._client(row), job)

    def _warm_up(self, cluster: OperationsCluster, row: Row, seconds: float) -> int:
        """Returns the number of messages for a round. A JVM runs until it is warm, or has had `seconds` of CPU time."""
        count = FIRST_COUNT
        if self._client(row).is_java:
            self.round(cluster, row, count)  # it loads classes
        rounds: list[Round] = []
        while True:
            rounds.append(last := self._isolated_round(cluster, row, count))
            seconds -= last.total + last.compilers
            count = next_count(row, rounds, self._options.seconds)
            if count == last.messages and (last.compiler_share <= warmth.COMPILER_SHARE_MAX or seconds <= 0):
                return count

    def _isolated_round(self, cluster: OperationsCluster, row: Row, count: int) -> Round:
        if row.operation.stock is not Stock.OPEN_TRANSACTIONS:
            return self.round(cluster, row, count)
        with self.cluster(row.operation) as empty:  # their list cannot be limited to a topic
            return self.round(empty, row, count)

    def compare(self, cluster: OperationsCluster, row: Row) -> Result:
        baseline, counts = row.baseline, self._baseline_counts
        if baseline.name not in counts:
            counts[baseline.name] = self._warm_up(cluster, baseline, BASELINE_WARM_UPS * self._options.warm_up)
        count = counts.get(row.name) or self._warm_up(cluster, row, self._options.warm_up)
        return Result(row, [(self.round(cluster, baseline, counts[baseline.name]), self._isolated_round(cluster, row, count))
                            for _ in range(self._options.rounds)])

    def result(self, row: Row) -> Result:
        if not row.call:
            return Result(row)
        try:
            with self.cluster(row.operation) as cluster:
                return self.compare(cluster, row)
        except FAILURES as error:
            return Result(row, failure=" ".join(str(error).split())[:300] or repr(error))
