"""Failovers as Apache's Java clients see them: the same producer and push consumer against CafMQ and against Apache."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import dataclasses
import itertools
import pathlib
import sys
import time
from collections.abc import Iterator
from typing import Any

import stories
from harness import ports
from harness.cluster import Cluster
from harness.process import Child
from harness.sdks import compiled_java
from harness.waiting import poll, wait_for
from lib import figures
from lib.processes import FAILURES, BenchError
from our_cluster import TOPIC, OurCluster
from peers import remoting_request, rocketmq, rocketmq_cluster, rocketmq_proxy

PEERS = pathlib.Path(__file__).with_name("peers")
# What docs/operating.md tells an operator to wait after a switchover if clients connect directly. Both sides get it.
ROUTE_POLL_SECONDS = 35
START_ATTEMPTS = 4
DRAIN_SECONDS = 90  # popped messages of a lost master come again after a minute
HEADERS = ["event", "<client", "<side", "runs", "send pause ms: median", "max", "consume pause ms: median", "max", "wanted",
           "longest delivery ms", "failed sends", "lost", "delivered again"]


@dataclasses.dataclass(frozen=True)
class Case:
    event: str
    path: str  # direct or proxy with the remoting client, or grpc
    target_ms: int
    watch_seconds: int

    @property
    def key(self) -> str:
        return f"{self.event}-{self.path}"


# A direct client is watched until it has switched to its new route.
CASES = [*(Case(event, path, 500, ROUTE_POLL_SECONDS if (event, path) == ("hand-over", "direct") else 3)
           for event in ("hand-over", "restart") for path in ("direct", "proxy", "grpc")),
         *(Case("killed", path, 1_000, 3) for path in ("proxy", "grpc")),
         *(Case("frozen", path, 3_500, 5) for path in ("proxy", "grpc"))]


def client_program(path: str) -> list[str]:
    if path == "grpc":
        return compiled_java(PEERS / "GrpcFailover.java", rocketmq_proxy.jars(*rocketmq_proxy.SDK))
    return compiled_java(PEERS / "RocketMqStory.java", rocketmq.jars())


def prepare() -> None:
    for path in ("direct", "grpc"):
        client_program(path)


class Ours(OurCluster):
    def begin(self, path: str) -> str:
        """Starts the cluster, and returns the address that clients get."""
        proxy_port = ports.free_port()
        self.settings = {"namesrv": {"proxyListenPort": proxy_port}}
        self.start(stories.CONTROLLED)
        self.settle()
        return f"{ports.LOOPBACK}:{proxy_port}" if path == "proxy" else str(self.name_servers())

    def _await_in_sync(self) -> None:
        self._await_slave()
        self._await(self.has_all_in_sync, "two replicas in sync")

    def settle(self) -> None:
        """Brings a lost replica back, and is then ready for the next event."""
        self.recover()
        self._await_in_sync()
        self._master_node = self.master()

    def restart(self, is_master: bool) -> None:
        node = next(one for one in "ab" if (one == self._master_node) == is_master)
        self.cluster.nodes[node].terminate(15)
        self.restart_node(node)
        self._await_in_sync()


class Apache(rocketmq_cluster.RocketMqCluster):
    _has_timers = False  # gRPC consumers are refused without them

    def prepare(self) -> None:
        super().prepare()
        rocketmq_proxy.jars(*rocketmq_proxy.PROXY)

    def _start_member(self, node: str, broker: str, settings: dict[str, Any]) -> None:
        super()._start_member(node, broker, settings | {"timerWheelEnable": str(self._has_timers).lower()})

    def begin(self, path: str) -> str:
        if self._has_timers != (path == "grpc"):
            self.stop()
            self._has_timers = path == "grpc"
        self.start(stories.CONTROLLED)
        if path == "direct":
            return f"{ports.LOOPBACK}:{self._name_server_port}"
        if "proxy" not in self._nodes:
            self._proxy = rocketmq_proxy.Proxy(self.cluster, f"{ports.LOOPBACK}:{self._name_server_port}",
                                               ("-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"), enableTopicMessageTypeCheck=False)
            self._nodes["proxy"] = self._proxy.child
        return f"{ports.LOOPBACK}:{self._proxy.grpc_port if path == 'grpc' else self._proxy.remoting_port}"

    def settle(self) -> None:
        self.start(stories.CONTROLLED)

    def restart(self, is_master: bool) -> None:
        node = next(one for one in "ab" if (one == self._master_node) == is_master)
        self._nodes[node].terminate()
        self._run_member(node)
        master = self._broker_ports[self._find_master()]
        end = remoting_request.max_offset(master, TOPIC, 0)
        wait_for(lambda: remoting_request.max_offset(self._broker_ports[node], TOPIC, 0) >= end
                 and len(self._replicas().get("inSyncReplicas", [])) == 2, "two replicas in sync", rocketmq_cluster.START_SECONDS, 0.2)


def start_client(clients: Cluster, path: str, *words: str) -> tuple[Child, Any]:
    """The process, and the ids of the messages that it has sent or received."""
    heard = stories.Arrivals()

    def hear(seconds: float, line: str) -> None:
        result, _, message = line.partition(" ")
        if result in ("OK", "GOT"):
            heard.add(seconds, message)
        elif result in ("FAILED", "FLUSH_SLAVE_TIMEOUT", "SLAVE_NOT_AVAILABLE", "FLUSH_DISK_TIMEOUT"):
            heard.failed += 1

    # Without long stack traces, the last lines of a client that has exited say why.
    return clients.start_child(["java", *rocketmq_cluster.SMALL_HEAP, "-XX:MaxJavaStackTraceDepth=1", f"-Duser.home={clients.folder}",
                                *client_program(path), *words], on_line=hear), heard


def await_message(child: Child, heard: Any) -> None:
    wait_for(lambda: len(heard) > 0 or not child.running(), "the first message", 120, 0.2)


def running_client(clients: Cluster, path: str, *words: str) -> tuple[Child, Any]:
    """Once it has a message. On a busy machine, a cold JVM can miss the 3 s limit of its first request, and then exits."""
    for _ in range(START_ATTEMPTS):
        child, heard = start_client(clients, path, *words)
        await_message(child, heard)
        if child.running():
            return child, heard
    raise BenchError(f"a client does not start: {child.tail()}")


def keep_sending(seconds: float, sender: Child) -> None:
    end = time.monotonic() + seconds
    sender.wait_for(lambda: time.monotonic() > end, "the producer", seconds + 1, 0.2)


def await_calm(client: Child, heard: Any) -> None:
    """Until messages have come for two seconds without a pause."""
    def is_calm() -> bool:
        now = time.monotonic()
        return bool(now - heard.last() < 0.25 and heard.longest_gap_ms(now - 2) < 250)

    client.wait_for(is_calm, "a steady flow of messages", stories.OUTAGE_SECONDS_MAX, 0.2)


def cause(case: Case, cluster: Ours | Apache, sender: Child) -> None:
    if case.event != "restart":
        {"hand-over": cluster.hand_over, "killed": cluster.kill_master, "frozen": cluster.freeze_master}[case.event]()
        return
    cluster.restart(is_master=False)
    cluster.hand_over()
    keep_sending(ROUTE_POLL_SECONDS if case.path == "direct" else 1, sender)
    cluster.restart(is_master=True)


def play(case: Case, cluster: Ours | Apache, count: int) -> Iterator[dict[str, float]]:
    """The result of each event. The clients and the cluster stay, so each run also covers the return of the lost replica."""
    address = cluster.begin(case.path)
    with Cluster() as clients:
        sender, sent = running_client(clients, case.path, "send", address, TOPIC, str(stories.SEND_INTERVAL_MS))
        reader, read = running_client(clients, case.path, "read", address, TOPIC, f"readers_{time.monotonic_ns()}", "0")
        reader.wait_for(lambda: len(sent.ids() & read.ids()) >= stories.WARM_ACKNOWLEDGEMENTS, "the first messages", 120, 0.5)

        def calm_down() -> None:
            await_calm(sender, sent)
            await_calm(reader, read)

        def await_delivery(wanted: set[str]) -> None:
            poll(lambda: wanted <= read.ids(), DRAIN_SECONDS, 0.5)  # what is missing then is reported as lost

        backlog = sent.ids()
        calm_down()
        keep_sending(1, sender)
        await_delivery(sent.ids() - backlog)  # so the consumer has caught up in each queue
        earlier, failed, repeats = sent.ids(), sent.failed, read.repeats()
        for _ in range(count):
            event = time.monotonic()
            cause(case, cluster, sender)
            keep_sending(case.watch_seconds, sender)
            calm_down()
            cluster.settle()
            calm_down()
            wanted = sent.ids() - earlier
            await_delivery(wanted)
            acknowledged, received = sent.first_times(), read.first_times()
            run = {"pauseMs": sent.longest_gap_ms(event), "consumePauseMs": read.longest_gap_ms(event),
                   "deliveryMs": max((received[one] - acknowledged[one] for one in wanted & received.keys()), default=0) * 1e3,
                   "failed": sent.failed - failed, "lost": len(wanted - received.keys()), "repeats": read.repeats() - repeats}
            earlier, failed, repeats = earlier | wanted, failed + run["failed"], repeats + run["repeats"]
            yield run


def row(case: Case, side: str, runs: list[dict[str, float]]) -> list[object]:
    pauses = [[run[key] for run in runs] for key in ("pauseMs", "consumePauseMs")]
    return [case.event, {"direct": "remoting", "proxy": "remoting by proxy", "grpc": "gRPC"}[case.path], side, len(runs),
            *(figures.show(pick(values)) for values in pauses for pick in (figures.median, max)), f"{case.target_ms:,}",
            figures.show(max(run["deliveryMs"] for run in runs)), *(sum(run[key] for run in runs) for key in ("failed", "lost", "repeats"))]


def measure(cases: list[Case], sides: list[tuple[Ours | Apache, int]], kept: Any, rows: list[list[object]]) -> bool:
    """Adds rows as cases finish. False: a run has broken off."""
    is_complete = True
    for case, (cluster, count) in itertools.product(cases, sides):
        runs = []
        try:
            for run in play(case, cluster, count):
                kept.add(case, cluster.name, run)
                runs.append(run)
                print(f"{cluster.name}, {case.key}: { {key: round(value) for key, value in run.items()} }", file=sys.stderr, flush=True)
        except FAILURES as error:
            print(f"{cluster.name}, {case.key}: {error}", file=sys.stderr)
            is_complete = False
            cluster.stop()
        if not cluster.stays_for_next_run:
            cluster.stop()
        rows += [row(case, cluster.name, runs)] if runs else []
    return is_complete
