"""CafMQ's side of bench/deployed: the recommended deployment, loaded by its own client."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import pathlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import stories
from lib.processes import BenchError, Child, run_to_end
from lib.threads import thread_seconds
from our_cluster import TOPIC
from ours import CommandLines
from peers.replicated_peer import RATES, RUN_SECONDS, SIZE, Figure, Side, cpu_of, figure_of, message_count
from secured_cluster import USER, SecuredCluster

SENDERS = 64
SHARE_CLIENTS = 16


class RecommendedCluster(SecuredCluster):
    io_threads = 0

    def _run_node(self, name: str, settings: dict[str, Any]) -> None:
        if "broker" in settings:
            settings["broker"]["defaultMessageRequestMode"] = "POP"  # for Java consumers that leave the choice to the broker
            settings["node"] = {"ioThreads": self.io_threads}
        super()._run_node(name, settings)

    def nodes(self) -> dict[str, Child]:
        return dict(self._nodes)

    def user(self) -> tuple[str, str]:
        return USER, pathlib.Path(f"{self._directory}/security/admin-password").read_text().strip()

    def command_of(self, who: str, *words: object) -> list[str]:
        return [self._program, *map(str, words), "-n", self._name_servers, "--config", f"{self._directory}/security/{who}.json"]

    def create_topic(self, topic: str) -> None:
        run_to_end(self._command("topic", "create", topic), timeout_seconds=RUN_SECONDS)

    def check_replicas(self) -> None:
        if not any(self._has_all_in_sync(line) for line in self._show()):
            raise BenchError("a replica fell out of sync during the run")


def new_group() -> tuple[str, str]:
    return "--group", f"readers_{time.monotonic_ns()}"


class Recommended(Side):
    def __init__(self, work: str, program: str, *, is_operator: bool = False, io_threads: int = 0) -> None:
        super().__init__(work)
        self.name = "CafMQ (operator's certificate)" if is_operator else "CafMQ"
        self._who = "operator" if is_operator else USER
        self.cluster = RecommendedCluster(work, program)
        self.cluster.io_threads = io_threads

    def launch(self) -> None:
        self._cleanup.enter_context(self.cluster).start(stories.CONTROLLED)
        self.servers = list(self.cluster.nodes().values())

    def warm_up(self, workload: str, quick: bool) -> None:
        self.run("pipelined" if workload in ("pulls", "pops") else workload, quick)

    def run(self, workload: str, quick: bool) -> Figure:
        rate = RATES.get(workload, 0)
        count = message_count(rate, quick)
        cpu = cpu_of(self.servers)
        if workload == "share":
            figure = self._share(count)
        elif workload == "pops":
            figure = self._pop(count)
        elif workload == "pulls":
            figure = {"unit": "msg/s", "value": self._bench("consume", TOPIC, "--count", count, *new_group())["messagesPerSecond"]}
        else:
            words: dict[str, tuple[object, ...]] = {
                "pipelined": ("send", "--mode", "pipelined"), "sends": ("send", "--senders", SENDERS),
                "end-to-end": ("end-to-end", "--mode", "pipelined", *new_group()),
                "p99": ("latency", "--rate", rate, "--warmup", 1, *new_group())}
            count //= 4 if workload == "sends" else 1
            figure = figure_of(self._bench(*words[workload], TOPIC, "--size", SIZE, "--count", count), rate)
        figure["cpuMicros"] = (cpu_of(self.servers) - cpu) * 1e6 / count
        self.cluster.check_replicas()
        return figure

    def _bench(self, *words: object) -> Figure:
        return dict(CommandLines.result(run_to_end(self.cluster.command_of(self._who, "bench", *words, "--json"),
                                                   timeout_seconds=RUN_SECONDS)))

    def _pop(self, count: int) -> Figure:
        begin = time.monotonic()
        done = subprocess.run(self.cluster.command_of(self._who, "consume", TOPIC, "--pop", "--from", "first", "--count", count,
                                                      "--idle-exit", 10, *new_group()),
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise BenchError(f"the pops failed: {done.stderr}")
        return {"unit": "msg/s", "value": count / (time.monotonic() - begin)}

    def _share(self, count: int) -> Figure:
        """The busiest thread of the master, while several clients each send to a topic and consume it."""
        topics = [f"{TOPIC}-{number}" for number in range(SHARE_CLIENTS)]
        for topic in topics:
            self.cluster.create_topic(topic)
        master = self.cluster.nodes()[self.cluster.master()].pid
        before = thread_seconds(master)
        with ThreadPoolExecutor(SHARE_CLIENTS) as pool:
            list(pool.map(lambda topic: self._bench("end-to-end", topic, "--senders", 4, "--size", SIZE, "--count",
                                                    count // 8 // SHARE_CLIENTS, *new_group()), topics))
        used = [seconds - before.get(name, 0) for name, seconds in thread_seconds(master).items()]
        return {"unit": "%", "value": 100 * max(used) / sum(used)}
