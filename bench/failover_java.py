"""Failovers as Apache's Java clients see them: the same producer and push consumer against CafMQ and against Apache."""

import contextlib
import dataclasses
import json
import os
import pathlib
import sys
import tempfile
import time
from typing import Any

import stories
from lib import figures, ports
from lib.packages import cache_directory, require_programs
from lib.processes import BenchError, Child, run_to_end, wait_until
from our_cluster import TOPIC, OurCluster
from peers import remoting_request, rocketmq, rocketmq_cluster

PEERS = pathlib.Path(__file__).with_name("peers")
REMOTING_JARS = cache_directory(f"rocketmq-{rocketmq.VERSION}") / "lib"
GRPC_SDK = ("rocketmq-client-java", "5.2.2")
# What docs/operating.md tells an operator to wait after a switchover. Both sides get it.
ROUTE_POLL_SECONDS = 35
DRAIN_SECONDS = 90  # popped messages of a lost master come again after a minute
HEADERS = ["event", "<client", "<side", "runs", "send pause ms: median", "max", "consume pause ms: median", "max", "wanted",
           "failed sends", "lost", "delivered again"]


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


def fetch(artifact: str, version: str) -> pathlib.Path:
    """The folder with an artifact of RocketMQ and all that it needs."""
    home: pathlib.Path = cache_directory(f"{artifact}-{version}")
    if not (home / "complete").exists():
        require_programs({"mvn": "maven"})
        home.mkdir(parents=True, exist_ok=True)
        (home / "pom.xml").write_text(rocketmq.POM.format(dependencies=rocketmq.DEPENDENCY.format(name=artifact, version=version)))
        run_to_end(["mvn", "-B", "-q", "-f", str(home / "pom.xml"), "dependency:copy-dependencies", "-DincludeScope=runtime",
                    f"-DoutputDirectory={home / 'lib'}"], timeout_seconds=rocketmq.FETCH_TIMEOUT_SECONDS)
        (home / "complete").touch()
    return home / "lib"


class Ours(OurCluster):  # type: ignore[misc]
    def begin(self, path: str) -> str:
        """Starts the cluster, and returns the address that clients get."""
        self._proxy_port = ports.free_port()
        self.start(stories.CONTROLLED)
        self._master_node = self.master()
        return f"{ports.LOOPBACK}:{self._proxy_port}" if path == "proxy" else str(self.name_servers())

    def _run_node(self, name: str, settings: dict[str, Any]) -> None:
        if "namesrv" in settings:
            settings["namesrv"]["proxyListenPort"] = self._proxy_port
        super()._run_node(name, settings)

    def restart(self, is_master: bool) -> None:
        node = next(one for one in "ab" if (one == self._master_node) == is_master)
        self._nodes[node].stop()
        self._start_node(node)
        self._await(lambda line: line.get("address") == self._addresses[node] and line.get("behindBytes") == 0, "the restarted replica")
        self._await(lambda line: any(len(one["inSync"]) == 2 for one in line.get("masters", [])), "two replicas in sync")


class Apache(rocketmq_cluster.RocketMqCluster):  # type: ignore[misc]
    def begin(self, path: str) -> str:
        self.start(stories.CONTROLLED)
        if path == "direct":
            return f"{ports.LOOPBACK}:{self._name_server_port}"
        if "proxy" not in self._nodes:
            self._start_proxy()
        return f"{ports.LOOPBACK}:{self._proxy_ports[path]}"

    def _start_proxy(self) -> None:
        self._proxy_ports = {"proxy": ports.free_port(), "grpc": ports.free_port()}
        home = pathlib.Path(self._root, "proxy")
        home.mkdir(exist_ok=True)
        name_server = f"{ports.LOOPBACK}:{self._name_server_port}"
        (home / "proxy.json").write_text(json.dumps({
            "rocketMQClusterName": rocketmq_cluster.CLUSTER, "namesrvAddr": name_server, "proxyMode": "cluster",
            "remotingListenPort": self._proxy_ports["proxy"], "grpcServerPort": self._proxy_ports["grpc"],
            "remotingAccessAddr": ports.LOOPBACK, "localServeAddr": ports.LOOPBACK, "enableTopicMessageTypeCheck": False}))
        child = Child(["java", "-Xmx1g", f"-Duser.home={home}", "-cp", f"{fetch('rocketmq-proxy', rocketmq.VERSION)}/*",
                       "org.apache.rocketmq.proxy.ProxyStartup", "-pc", str(home / "proxy.json"), "-n", name_server],
                      cwd=home, env=dict(os.environ, ROCKETMQ_HOME=str(home), RMQ_PROXY_HOME=str(home)))
        self._nodes["proxy"] = child
        self._children.append(child)
        wait_until(lambda: all(map(ports.accepts, self._proxy_ports.values())), timeout_seconds=rocketmq_cluster.START_SECONDS,
                   child=child, what="Apache's proxy")

    def restart(self, is_master: bool) -> None:
        node = next(one for one in "ab" if (one == self._master_node) == is_master)
        self._nodes[node].stop()
        self._run_member(node)
        master = self._broker_ports[self._find_master()]
        end = remoting_request.max_offset(master, TOPIC, 0)
        wait_until(lambda: remoting_request.max_offset(self._broker_ports[node], TOPIC, 0) >= end
                   and len(self._replicas().get("inSyncReplicas", [])) == 2,
                   timeout_seconds=rocketmq_cluster.START_SECONDS, what="two replicas in sync", poll_seconds=0.2)


def start_client(path: str, home: str, *words: str) -> tuple[Child, Any]:
    """The process, and the ids of the messages that it has sent or received."""
    heard = stories.Arrivals()

    def hear(seconds: float, line: str) -> None:
        result, _, message = line.partition(" ")
        if result in ("OK", "GOT"):
            heard.add(seconds, message)
        elif result in ("FAILED", "FLUSH_SLAVE_TIMEOUT", "SLAVE_NOT_AVAILABLE", "FLUSH_DISK_TIMEOUT"):
            heard.failed += 1

    jars, program = (fetch(*GRPC_SDK), "GrpcStory.java") if path == "grpc" else (REMOTING_JARS, "RocketMqStory.java")
    return Child(["java", *rocketmq_cluster.SMALL_HEAP, f"-Duser.home={home}", "-cp", f"{jars}/*", str(PEERS / program), *words],
                 cwd=home, on_line=hear), heard


def wait_for(seconds: float, sender: Child) -> None:
    end = time.monotonic() + seconds
    wait_until(lambda: time.monotonic() > end, timeout_seconds=seconds + 1, child=sender, what="the producer")


def await_calm(client: Child, heard: Any) -> None:
    """Until messages have come for two seconds without a pause."""
    def is_calm() -> bool:
        now = time.monotonic()
        return bool(now - heard.last() < 0.25 and heard.longest_gap_ms(now - 2) < 250)

    wait_until(is_calm, timeout_seconds=stories.OUTAGE_SECONDS_MAX, child=client, what="messages after the event", poll_seconds=0.2)


def cause(case: Case, cluster: Ours | Apache, sender: Child) -> None:
    if case.event != "restart":
        {"hand-over": cluster.hand_over, "killed": cluster.kill_master, "frozen": cluster.freeze_master}[case.event]()
        return
    cluster.restart(is_master=False)
    cluster.hand_over()
    wait_for(ROUTE_POLL_SECONDS, sender)
    cluster.restart(is_master=True)


def play(case: Case, cluster: Ours | Apache) -> dict[str, float]:
    address = cluster.begin(case.path)
    with tempfile.TemporaryDirectory(prefix="cafmq-bench-clients-") as home, contextlib.ExitStack() as clients:
        reader, read = start_client(case.path, home, "read", address, TOPIC, f"readers_{time.monotonic_ns()}", "0")
        clients.callback(reader.kill)
        sender, sent = start_client(case.path, home, "send", address, TOPIC, str(stories.SEND_INTERVAL_MS))
        clients.callback(sender.kill)
        wait_until(lambda: len(sent.ids() & read.ids()) >= stories.WARM_ACKNOWLEDGEMENTS, timeout_seconds=120, child=reader,
                   what="the first messages", poll_seconds=0.5)
        earlier, failed_earlier, repeats_earlier = sent.ids(), sent.failed, len(read) - len(read.ids())
        event = time.monotonic()
        cause(case, cluster, sender)
        wait_for(case.watch_seconds, sender)
        await_calm(sender, sent)
        await_calm(reader, read)
        result = {"pauseMs": sent.longest_gap_ms(event), "consumePauseMs": read.longest_gap_ms(event),
                  "failed": sent.failed - failed_earlier}
        sender.kill()
        cluster.recover()
        wanted = sent.ids() - earlier
        with contextlib.suppress(BenchError):  # what is missing then is reported as lost
            wait_until(lambda: wanted <= read.ids(), timeout_seconds=DRAIN_SECONDS, what="all messages", poll_seconds=0.5)
        reader.kill()
        return result | {"lost": len(wanted - read.ids()), "repeats": len(read) - len(read.ids()) - repeats_earlier}


def row(case: Case, side: str, runs: list[dict[str, float]]) -> list[object]:
    pauses = [[run[key] for run in runs] for key in ("pauseMs", "consumePauseMs")]
    return [case.event, {"direct": "remoting", "proxy": "remoting by proxy", "grpc": "gRPC"}[case.path], side, len(runs),
            *(figures.show(pick(values)) for values in pauses for pick in (figures.median, max)), f"{case.target_ms:,}",
            *(sum(run[key] for run in runs) for key in ("failed", "lost", "repeats"))]


def measure(cases: list[Case], sides: list[tuple[Ours | Apache, int]], kept: Any, rows: list[list[object]]) -> bool:
    """Adds rows as cases finish. The sides take turns. False: a run has broken off."""
    rocketmq.RocketMq().prepare()  # it fetches the remoting client
    is_complete = True
    for case in cases:
        runs: dict[str, list[dict[str, float]]] = {cluster.name: [] for cluster, _ in sides}
        for cluster in [one for number in range(max(count for _, count in sides)) for one, count in sides if number < count]:
            try:
                run = play(case, cluster)
                kept.add(case, cluster.name, run)
                runs[cluster.name].append(run)
                print(f"{cluster.name}, {case.key}: {run}", file=sys.stderr, flush=True)
            except BenchError as error:
                print(f"{cluster.name}, {case.key}: {error}", file=sys.stderr)
                is_complete = False
                cluster.stop()
            if not cluster.stays_for_next_run:
                cluster.stop()
        rows += [row(case, side, played) for side, played in runs.items() if played]
    return is_complete
