"""The clients of bench/operations: the commands, and a driver for each library.

    To a driver                       Its response
    NAME=VALUE, with tabs between     `ready`, when its producer has started
    go                                `done MESSAGES`, or at any time `failed REASON`
    stop                              `stopped`. A C++ driver exits instead, and a JVM waits for its next job

`job_line` has the names. One that begins with + is a property. All other output of a driver is its log.
"""

import contextlib
import itertools
import queue
import random
import re
import resource
import subprocess
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Protocol

from harness import sdks
from harness.commands import ROOT, expect
from harness.process import Child
from lib import warmth
from lib.processes import BenchError, exact_cpu_seconds
from operations_cluster import MARK, Job, OperationsCluster
from operations_table import BATCH_SIZE, Kind

JOB_SECONDS_MAX = 60
# A heap that is touched at the start causes no page faults in a round.
JVM = ["java", "-Xms1g", "-Xmx1g", "-XX:+AlwaysPreTouch", "-XX:+UseSerialGC", *warmth.JVM_OPTIONS]


class Prepared(Protocol):
    """A job whose client is ready."""

    def run(self) -> None:
        """Fails unless the client has handled all messages."""

    def pids(self) -> list[int]:
        """Its processes that outlive `run`."""

    def cpu_seconds(self) -> float: ...


class Client(Protocol):
    is_java: bool

    def prepare(self, cluster: OperationsCluster, job: Job) -> contextlib.AbstractContextManager[Prepared]: ...


def job_line(job: Job, address: str) -> str:
    operation = job.operation
    fields = {"role": "producer" if operation.kind is Kind.SEND else "consumer", "address": address, "call": job.call, "topic": job.topic,
              "group": job.group, "count": job.count, "size": job.size, "width": job.width, "mark": job.mark, "filter": operation.filter,
              "language": operation.language, "listener": operation.listener, "option": operation.option}
    return "\t".join(f"{name}={value}" for name, value in (fields | {f"+{k}": v for k, v in operation.properties.items()}).items())


class Driver:
    def __init__(self, command: Sequence[object], **options: object) -> None:
        self._responses: queue.Queue[str] = queue.Queue()
        self._count = 0
        self.child = Child(command, on_line=self._take, stdin=subprocess.PIPE, **options)

    def _take(self, _: float, line: str) -> None:
        if line.partition(" ")[0] in ("ready", "done", "failed", "stopped"):
            self._responses.put(line)

    def ask(self, line: str, expected: str) -> None:
        assert self.child.process.stdin
        with contextlib.suppress(BrokenPipeError):
            print(line, file=self.child.process.stdin, flush=True)
        for _ in range(JOB_SECONDS_MAX):
            with contextlib.suppress(queue.Empty):
                response = self._responses.get(timeout=1)
                return expect(response == expected, response.removeprefix("failed "))
            expect(self.child.running(), f"the driver has exited: {self.child.tail()}")
        raise BenchError(f"no '{expected}' after {JOB_SECONDS_MAX} s")

    def begin(self, job: Job, address: str) -> None:
        self._count = job.count
        self.ask(job_line(job, address), "ready")

    def run(self) -> None:
        self.ask("go", f"done {self._count}")

    def pids(self) -> list[int]:
        return [self.child.pid]

    def cpu_seconds(self) -> float:
        return exact_cpu_seconds(self.child.pid)


class CppClient:
    is_java = False

    def __init__(self, program: str, api: str) -> None:
        self._command = [program, api]

    @contextlib.contextmanager
    def prepare(self, cluster: OperationsCluster, job: Job) -> Iterator[Driver]:
        driver = Driver(self._command, env=cluster.client_environment(job))
        try:
            driver.begin(job, cluster.address)
            yield driver
        finally:
            driver.child.kill()


class JavaClient:
    """One JVM runs all jobs, so that it stays warm. Only a failure replaces it."""

    is_java = True

    def __init__(self, interface: str, home: str) -> None:
        program, jars = ("GrpcOperations", sdks.grpc_jars()) if interface == "grpc" else ("RemotingOperations", sdks.remoting_jars())
        sources = [ROOT / f"bench/clients/{name}.java" for name in ("Operations", program)]
        self._command = [*JVM, *sdks.compile_java(Path(home), jars, *sources), program]
        self._is_proxied = interface == "proxy"
        self._driver: Driver | None = None

    @contextlib.contextmanager
    def prepare(self, cluster: OperationsCluster, job: Job) -> Iterator[Driver]:
        self._driver = self._driver or Driver(self._command)
        try:
            self._driver.begin(job, cluster.proxy_address if self._is_proxied else cluster.address)
            yield self._driver
            self._driver.ask("stop", "stopped")
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        if self._driver:
            self._driver.child.kill()
        self._driver = None


PRODUCE_OPTIONS = {
    "send": [], "async": ["--mode", "async"], "oneway": ["--mode", "oneway"], "line-by-line": ["--mode", "sync"],
    "batch": ["--batch", str(BATCH_SIZE)], "from-file": ["--file", "input"], "json-results": ["--json"],
    "transaction": ["--transaction", "commit"], "rollback": ["--transaction", "rollback"],
}
CONSUME_OPTIONS = {
    "listener": [], "orderly": ["--orderly"], "broadcast": ["--mode", "broadcasting"], "pop": ["--pop"], "json-messages": ["--json"],
    "exec": ["--exec", "cat; echo"],
}
PROPERTY_OPTIONS = {
    "TAGS": "--tag={value}", "KEYS": "--key-line-numbers", "__SHARDINGKEY": "--message-group={value}", "DEDUP_KEY": "--dedup-key={value}",
    "_SYS_MSG_PRIORITY_": "--priority={value}", "DELAY": "--delay-level={value}", "TIMER_DELAY_SEC": "--delay={value}s",
}


def property_option(name: str, value: str) -> str:
    """A command gives all messages the same value, except for keys."""
    return PROPERTY_OPTIONS.get(name, "--property={name}={value}").format(name=name, value=re.sub(r"#\d+", "1", value))


def command_words(job: Job) -> list[str]:
    operation = job.operation
    if operation.kind is Kind.COMMAND:
        return job.expand(job.call).split()
    if operation.kind is Kind.CONSUME:
        return ["consume", job.topic, "--group", job.group, "--count", str(job.count), *CONSUME_OPTIONS[job.call],
                "--filter" if operation.language == "sql" else "--tags", operation.filter]
    if job.call == "request":
        return ["request", job.topic, "--timeout", str(JOB_SECONDS_MAX)]
    return ["produce", job.topic, *PRODUCE_OPTIONS[job.call], *itertools.starmap(property_option, operation.properties.items())]


class Command:
    """`cat input | cafmq ... | grep --count MARK`, of which only cafmq is measured."""

    def __init__(self, cluster: OperationsCluster, job: Job) -> None:
        self._cluster, self._job, self._cpu_seconds = cluster, job, 0.0
        self._environment = cluster.client_environment(job)
        line = (MARK + random.Random(0).randbytes(job.size).hex())[:job.size] + "\n"
        (cluster.folder / "input").write_text(line * job.count if job.operation.kind is Kind.SEND else "")

    def run(self) -> None:
        cluster, job = self._cluster, self._job
        source = cluster.spawn("cat", "input", stdout=subprocess.PIPE) if job.call != "from-file" else None
        counter = cluster.spawn("grep", "--count", "--text", "--fixed-strings", MARK, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        command = cluster.spawn(cluster.program, *command_words(job), name="command", env=self._environment, stdout=counter.stdin,
                                stdin=source.stdout if source else subprocess.DEVNULL)
        deadline = threading.Timer(JOB_SECONDS_MAX, command.kill)  # a wait with a timeout would poll
        deadline.start()
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        try:
            code = command.wait()
        finally:
            deadline.cancel()
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        self._cpu_seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        printed = int(counter.communicate()[0])
        if source and source.stdout:
            source.stdout.close()
        expect(code == 0, f"cafmq exited with {code}: {(cluster.folder / 'command.log').read_text()[-200:]}")
        expect(printed == job.count or not job.operation.prints, f"cafmq printed {printed} of {job.count} messages")

    def pids(self) -> list[int]:
        return []

    def cpu_seconds(self) -> float:
        return self._cpu_seconds


class CommandClient:
    is_java = False

    def __init__(self, replier: CppClient) -> None:
        self._replier = replier

    @contextlib.contextmanager
    def prepare(self, cluster: OperationsCluster, job: Job) -> Iterator[Command]:
        # A driver that is ready for requests also replies to those of others.
        with self._replier.prepare(cluster, job) if job.call == "request" else contextlib.nullcontext():
            yield Command(cluster, job)
