"""CafMQ's side of bench/deployed: the recommended deployment, loaded by its own client."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import os
import pathlib
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import stories
from harness import ports
from harness.commands import run, whole_lines
from lib.processes import BenchError
from lib.threads import thread_seconds, wake_ups
from our_cluster import TOPIC, OurCluster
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

SENDERS = 64
SHARE_CLIENTS = 16
MANY_QUEUES, MANY_GROUPS = 1000, 10
BACKLOG_RUNS = 3  # pulls read as many messages as that many pipelined runs send
IDLE_SECONDS = 10
SLOW_SYNC_SECONDS = 3  # of each round
SLOW_SYNC_RATE = 2_000
SLOW_SYNC_LOADS = {"alone": ("send",), "senders": ("send", "--senders", SENDERS), "steady": ("latency", "--rate", SLOW_SYNC_RATE)}
PRELOADED = pathlib.Path(__file__).resolve().parent / "peers"
SMALL_SEGMENTS = {"mappedFileSizeCommitLog": STALL_SEGMENT_BYTES, "fileReservedTime": 0, "cleanResourceInterval": 5000,
                  "deleteWhen": ";".join(f"{hour:02}" for hour in range(24))}


class RecommendedCluster(OurCluster):
    def __init__(self, work: str, program: str, io_threads: int = 0, store: dict[str, Any] | None = None) -> None:
        self.proxy_port = ports.free_port()
        # The request mode is for Java consumers that leave the choice to the broker.
        super().__init__(work, program, is_secured=True,
                         settings={"broker": {"defaultMessageRequestMode": "POP"}, "node": {"ioThreads": io_threads}, "store": store,
                                   "namesrv": {"proxyListenPort": self.proxy_port}})

    def create_topic(self, topic: str, *words: str) -> None:
        self.cluster.run("topic create", topic, *words, seconds=RUN_SECONDS)

    def check_replicas(self) -> None:
        if not any(self.has_all_in_sync(line) for line in self.cluster.show()):
            raise BenchError("a replica fell out of sync during the run")


def new_group() -> tuple[str, str]:
    return "--group", f"readers_{time.monotonic_ns()}"


class Recommended(Side):
    def __init__(self, work: str, program: str, name: str = "CafMQ", *, is_operator: bool = False, io_threads: int = 0,
                 store: dict[str, Any] | None = None) -> None:
        super().__init__(work)
        self.name = name
        self._is_operator = is_operator
        self._has_backlog = False
        self._ours = RecommendedCluster(work, program, io_threads, store)

    def launch(self) -> None:
        self.cluster.enter_context(self._ours).start(stories.CONTROLLED)
        self.servers = list(self._ours.cluster.nodes.values())
        self._login = [] if self._is_operator else self._ours.client_options

    def launch_with(self, source: str, *compiler: str, **variables: str) -> None:
        """The servers get the library of this source preloaded, and clients do not."""
        library = self.folder / "preloaded.so"
        run(*compiler, "-shared", "-fPIC", PRELOADED / source, "-o", library)
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library), **variables):
            Recommended.launch(self)
        del self._ours.cluster.environment["LD_PRELOAD"]

    def warm_up(self, workload: str, quick: bool) -> None:
        if workload == "queues":
            self._ours.create_topic(f"{TOPIC}-queues", "--queues", str(MANY_QUEUES))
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
        count = {"pulls": BACKLOG_RUNS * count, "groups": MANY_GROUPS * count // 3, "sends": count // 3, "queues": count // 3,
                 "single": count // 60}.get(workload, count)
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
        self._ours.check_replicas()
        return figure

    def _send(self, workload: str, count: int) -> Figure:
        rate = RATES.get(workload, 0)
        words: tuple[object, ...] = ("end-to-end", "--mode", "pipelined", *new_group())
        if rate:
            words = ("latency", "--rate", rate, "--warmup", 1, *new_group())
        elif workload == "pipelined":
            words = ("send", "--mode", "pipelined")
        elif workload in ("sends", "queues", "single"):
            words = ("send", "--senders", 1 if workload == "single" else SENDERS)
        topic = f"{TOPIC}-queues" if workload == "queues" else TOPIC
        with freezing(self._ours.slave() if workload == "stalls" else None):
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
        return self._ours.cluster.ask("bench", *words, *self._login, seconds=RUN_SECONDS)[-1]

    def _pop(self, count: int) -> Figure:
        begin = time.monotonic()
        cluster = self._ours.cluster
        command = cluster.command_line(f"consume {TOPIC} --pop --from first --count {count} --idle-exit 10", *new_group(), *self._login)
        if cluster.spawn(*command, name="pops", stdout=subprocess.DEVNULL).wait() != 0:
            raise BenchError(f"the pops failed: {(cluster.folder / 'pops.log').read_text()}")
        return {"unit": "msg/s", "value": count / (time.monotonic() - begin)}

    def _share(self, count: int) -> Figure:
        """The busiest thread of the master, while several clients each send to a topic and consume it."""
        topics = [f"{TOPIC}-{number}" for number in range(SHARE_CLIENTS)]
        for topic in topics:
            self._ours.create_topic(topic)
        master = self._ours.cluster.nodes[self._ours.master()].pid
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
        self.launch_with("slow_folder_sync.cpp", "c++", "-std=c++23", SLOW_FOLDER_SYNC=str(self.folder / "syncs"))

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


class SlowLogSyncs(Recommended):
    """Each sync of a commit log takes 20 ms longer. A workload is all-LOAD or master-LOAD, which names the slow replicas.

    Its figure is the median send latency, divided by the median time of the delayed syncs."""

    def launch(self) -> None:
        self.launch_with("slow_log_sync.c", "cc")

    def warm_up(self, workload: str, quick: bool) -> None:
        """The syncs dominate, so the half second before each run is enough."""

    def run(self, workload: str, quick: bool) -> Figure:
        slow, load = workload.split("-")
        master = self._ours.master()
        names = [master] if slow == "master" else self._ours.controlled_nodes
        records = [self._ours.cluster.nodes[name].store.with_suffix(".syncs") for name in names]
        try:
            for record in records:
                record.touch()
            result = self._bench(*SLOW_SYNC_LOADS[load], TOPIC, *(new_group() if load == "steady" else ()), "--size", SIZE,
                                 "--warmup", 0.5, "--seconds", 1 if quick else SLOW_SYNC_SECONDS)
            times = [[float(line) for line in whole_lines(record)] for record in records]
        finally:
            for record in records:
                record.unlink(missing_ok=True)
        figure_of(result, 0)  # fails if sends failed; a missed rate shows in the latency, which counts from the scheduled time
        if not all(times):
            raise BenchError("a replica made no fdatasync of its commit log, so it was not slowed down")
        if self._ours.master() != master:
            raise BenchError("the master changed during the run")
        self._ours.check_replicas()
        sync_ms = statistics.median(one for replica in times for one in replica)
        median, p99 = (result[key] for key in (("sendP50Ms", "sendP99Ms") if load == "steady" else ("p50Ms", "p99Ms")))
        if slow == "all" and median < min(map(min, times)):
            raise BenchError(f"sends took {median:.1f} ms, so they did not wait for a sync")
        return {"unit": "syncs", "value": median / sync_ms, "p99": p99 / sync_ms, "syncMs": sync_ms}
