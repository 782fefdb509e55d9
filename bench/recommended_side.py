"""CafMQ's side of bench/deployed: the recommended deployment, loaded by its own client."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import os
import pathlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import stories
from lib.processes import BenchError, Child, run_to_end
from lib.threads import thread_seconds, wake_ups
from our_cluster import TOPIC
from ours import CommandLines
from peers.replicated_peer import (
    RATES,
    RUN_SECONDS,
    SIZE,
    SIZES,
    STALL_SEGMENT_BYTES,
    Figure,
    Side,
    cpu_of,
    figure_of,
    freezing,
    message_count,
)
from secured_cluster import USER, SecuredCluster

SENDERS = 64
SHARE_CLIENTS = 16
MANY_QUEUES, MANY_GROUPS = 1000, 10
BACKLOG_RUNS = 3  # pulls read as many messages as that many pipelined runs send
IDLE_SECONDS = 10
SMALL_SEGMENTS = {"mappedFileSizeCommitLog": STALL_SEGMENT_BYTES, "fileReservedTime": 0, "cleanResourceInterval": 5000,
                  "deleteWhen": ";".join(f"{hour:02}" for hour in range(24))}


class RecommendedCluster(SecuredCluster):
    io_threads = 0
    store: dict[str, Any] | None = None

    def _run_node(self, name: str, settings: dict[str, Any]) -> None:
        if "broker" in settings:
            settings["broker"]["defaultMessageRequestMode"] = "POP"  # for Java consumers that leave the choice to the broker
            settings.setdefault("node", {})["ioThreads"] = self.io_threads
            settings["store"] |= self.store or {}
        super()._run_node(name, settings)

    def nodes(self) -> dict[str, Child]:
        return dict(self._nodes)

    def user(self) -> tuple[str, str]:
        return USER, pathlib.Path(f"{self._directory}/security/admin-password").read_text().strip()

    def command_of(self, who: str, *words: object) -> list[str]:
        return [self._program, *map(str, words), "-n", self._name_servers, "--config", f"{self._directory}/security/{who}.json"]

    def create_topic(self, topic: str, *words: str) -> None:
        run_to_end(self._command("topic", "create", topic, *words), timeout_seconds=RUN_SECONDS)

    def slave(self) -> Child:
        master = self.master()
        return self.nodes()[next(node for node in self.controlled_nodes if node != master)]

    def check_replicas(self) -> None:
        if not any(self._has_all_in_sync(line) for line in self._show()):
            raise BenchError("a replica fell out of sync during the run")


def new_group() -> tuple[str, str]:
    return "--group", f"readers_{time.monotonic_ns()}"


class Recommended(Side):
    def __init__(self, work: str, program: str, name: str = "CafMQ", *, is_operator: bool = False, io_threads: int = 0,
                 store: dict[str, Any] | None = None) -> None:
        super().__init__(work)
        self.name = name
        self._who = "operator" if is_operator else USER
        self._has_backlog = False
        self.cluster = RecommendedCluster(work, program)
        self.cluster.io_threads = io_threads
        self.cluster.store = store

    def launch(self) -> None:
        self._cleanup.enter_context(self.cluster).start(stories.CONTROLLED)
        self.servers = list(self.cluster.nodes().values())

    def warm_up(self, workload: str, quick: bool) -> None:
        if workload == "queues":
            self.cluster.create_topic(f"{TOPIC}-queues", "--queues", str(MANY_QUEUES))
        if workload in ("pulls", "pops", "groups") and not self._has_backlog:
            self._has_backlog = True
            for _ in range(BACKLOG_RUNS):
                self.run("pipelined", quick)
        if workload != "idle":
            super().warm_up(workload, quick)

    def run(self, workload: str, quick: bool) -> Figure:
        if workload == "idle":
            return self._idle()
        count = message_count(workload, quick)
        count = {"pulls": BACKLOG_RUNS * count, "groups": MANY_GROUPS * count // 3, "sends": count // 3, "queues": count // 3}.get(
            workload, count)
        cpu = cpu_of(self.servers)
        if workload == "share":
            figure = self._share(count)
        elif workload == "pops":
            figure = self._pop(count)
        elif workload in ("pulls", "groups"):
            figure = self._pull(count, MANY_GROUPS if workload == "groups" else 1)
        else:
            figure = self._send(workload, count)
        figure["cpuMicros"] = (cpu_of(self.servers) - cpu) * 1e6 / count
        self.cluster.check_replicas()
        return figure

    def _send(self, workload: str, count: int) -> Figure:
        rate = RATES.get(workload, 0)
        words: tuple[object, ...] = ("end-to-end", "--mode", "pipelined", *new_group())
        if rate:
            words = ("latency", "--rate", rate, "--warmup", 1, *new_group())
        elif workload == "pipelined":
            words = ("send", "--mode", "pipelined")
        elif workload in ("sends", "queues"):
            words = ("send", "--senders", SENDERS)
        topic = f"{TOPIC}-queues" if workload == "queues" else TOPIC
        with freezing(self.cluster.slave() if workload == "stalls" else None):
            return figure_of(self._bench(*words, topic, "--size", SIZES.get(workload, SIZE), "--count", count), rate)

    def _pull(self, count: int, groups: int) -> Figure:
        """From the start of the consumers until the last has read its part of `count`."""
        names = [new_group() for _ in range(groups)]
        begin = time.monotonic()
        with ThreadPoolExecutor(groups) as pool:
            list(pool.map(lambda group: self._bench("consume", TOPIC, "--count", count // groups, *group), names))
        return {"unit": "msg/s", "value": count / (time.monotonic() - begin)}

    def _idle(self) -> Figure:
        time.sleep(2)
        before = sum(wake_ups(one.pid) for one in self.servers)
        time.sleep(IDLE_SECONDS)
        return {"unit": "1/s", "value": (sum(wake_ups(one.pid) for one in self.servers) - before) / IDLE_SECONDS}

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


class SlowFolderSyncs(Recommended):
    """Small segments, and in the measured rounds each sync of a folder takes 1.5 s longer, on all servers."""

    def __init__(self, work: str, program: str) -> None:
        super().__init__(work, program, store=SMALL_SEGMENTS)

    def launch(self) -> None:
        library, source = self.folder / "slow.so", pathlib.Path(__file__).resolve().parent / "peers/slow_folder_sync.cpp"
        run_to_end(["c++", "-std=c++20", "-shared", "-fPIC", str(source), "-o", str(library)], timeout_seconds=RUN_SECONDS)
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library), SLOW_FOLDER_SYNC=str(self.folder / "syncs")):
            super().launch()

    def run(self, workload: str, quick: bool) -> Figure:
        if workload != "stalls":
            return super().run(workload, quick)
        syncs = self.folder / "syncs"
        syncs.touch()
        figure = super().run(workload, quick)
        if syncs.stat().st_size == 0:
            raise BenchError("no sync of a folder was delayed")
        syncs.unlink()
        return figure
