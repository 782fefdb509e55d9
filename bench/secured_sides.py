"""The sides of bench/deployed that Apache's Java clients load, with TLS and a user: CafMQ, and Apache with three replicas."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import json
import pathlib
import statistics
import sys
import time
from typing import Any

import stories
from harness import ports
from harness.process import Child
from harness.remoting import SUCCESS, Connection, ask, request
from harness.sdks import compiled_java
from harness.waiting import wait_for
from lib import warmth
from lib.processes import BenchError, memory_bytes
from peers import remoting_request, rocketmq
from peers.remoting_load import SEND_MESSAGE_V2
from peers.replicated_peer import REPLICAS, SIZE, START_SECONDS, USER, Figure, MissedRate, Side, cpu_of
from peers.rocketmq import BROKER_NAME, HEAP, QUEUES, TOPIC
from peers.rocketmq_proxy import PROXY, SDK, Proxy, jars
from recommended_side import SENDERS, RecommendedCluster

PROGRAMS = pathlib.Path(__file__).resolve().parent / "peers"
JVM = (*HEAP, *warmth.JVM_OPTIONS)
WARM_UP_WINDOW_SECONDS = 15
WORKLOADS = ("remoting", "proxy", "grpc", "pop")  # each has its own topic and group
STEADY_RATES = {"remoting": 3_000, "proxy": 3_000, "grpc": 1_500}
ADMIN = ("admin", "secret-of-admin")
CREATE_USER, CREATE_ACL = 3001, 3006
AUTH = "org.apache.rocketmq.auth"
BROKER_SETTINGS = {
    "brokerClusterName": "DefaultCluster", "brokerName": BROKER_NAME, "brokerIP1": ports.LOOPBACK, "brokerIP2": ports.LOOPBACK,
    "bindAddress": ports.LOOPBACK, "inSyncReplicas": 2, "totalReplicas": REPLICAS,
    "authenticationEnabled": "true", "authorizationEnabled": "true",
    "authenticationMetadataProvider": f"{AUTH}.authentication.provider.LocalAuthenticationMetadataProvider",
    "authorizationMetadataProvider": f"{AUTH}.authorization.provider.LocalAuthorizationMetadataProvider",
    "initAuthenticationUser": json.dumps({"username": ADMIN[0], "password": ADMIN[1]}),
    "innerClientAuthenticationCredentials": json.dumps({"accessKey": ADMIN[0], "secretKey": ADMIN[1]})}
PROXY_SETTINGS = {
    "authenticationEnabled": True, "authorizationEnabled": True, "enableAclRpcHookForClusterMode": True,
    "authenticationMetadataProvider": "org.apache.rocketmq.proxy.auth.ProxyAuthenticationMetadataProvider",
    "authorizationMetadataProvider": "org.apache.rocketmq.proxy.auth.ProxyAuthorizationMetadataProvider",
    "innerClientAuthenticationCredentials": BROKER_SETTINGS["innerClientAuthenticationCredentials"]}


def problem_of(used: dict[str, float]) -> str | None:
    if used["consumed"] and used["failed"] <= used["sent"] / 20:
        return None
    return f"{used['sent']:.0f} messages were sent, {used['consumed']:.0f} consumed, and {used['failed']:.0f} failed"


class JavaSide(Side):
    """One JVM sends and consumes. Its senders wait between the rounds."""

    slow_to_warm = True
    resume_seconds = 3
    user = USER
    client: Child | None = None

    def endpoint(self, workload: str) -> str:
        raise NotImplementedError

    def prepare(self) -> None:
        self._grpc = compiled_java(PROGRAMS / "RocketMqGrpcLoad.java", jars(*SDK))
        self._remoting = compiled_java(PROGRAMS / "RocketMqRemotingLoad.java", rocketmq.jars())

    def warm_up(self, workload: str, quick: bool) -> None:
        if self.client:
            self.client.kill()
        self._totals: list[dict[str, float]] = []
        program = self._grpc if workload == "grpc" else ["-Dtls.enable=true", f"-Dpop={workload == 'pop'}", *self._remoting]
        self.client = self.cluster.start_child(
            ["java", *JVM, f"-Duser.home={self.folder}", *program, self.endpoint(workload), f"{TOPIC}-{workload}", SIZE, SENDERS,
             f"readers_{workload}", *self.user], on_line=self._note)
        self.client.wait_for(lambda: self._totals and self._totals[-1]["consumed"], "the first consumed message", START_SECONDS, 0.2)
        windows: list[warmth.Window] = []
        with warmth.prioritized_compilers([one.pid for one in (self.client, *self.servers)]):
            while not warmth.is_warm(windows):
                used = self.used_in(1 if quick else WARM_UP_WINDOW_SECONDS)
                windows.append(last := warmth.Window(used["messages"] / used["seconds"], used["compilerShare"]))
                print(f"        warming up: {last.rate:,.0f} msg/s, JIT compilers {last.compiler_share:.0%}", file=sys.stderr, flush=True)
                if quick or len(windows) * WARM_UP_WINDOW_SECONDS >= self.warm_up_seconds_max:
                    break
        if not warmth.is_warm(windows):
            self.cold[workload] = windows[-1].compiler_share

    def used_in(self, seconds: int) -> dict[str, float]:
        """From the client's last report on. `messages` is the mean of sends and receipts, since the backlog changes."""
        before, processes = self._totals[-1], list(filter(None, [self.client, *self.servers]))
        pids = [one.pid for one in processes]
        compiling, cpu = warmth.compiler_seconds(pids), cpu_of(processes)
        used = {key: value - before[key] for key, value in self._totals_after(seconds).items()}
        return used | {"messages": (used["sent"] + used["consumed"]) / 2,
                       "compilerShare": (warmth.compiler_seconds(pids) - compiling) / (cpu_of(processes) - cpu)}

    def _note(self, seconds: float, text: str) -> None:
        if text.startswith("totals "):
            counts = {key: float(value) for key, value in rocketmq.numbers_of(text).items()}
            self._totals.append({"seconds": seconds, "cpu": cpu_of(self.servers), **counts})

    def _totals_after(self, seconds: int) -> dict[str, float]:
        assert self.client
        moment = time.monotonic() + seconds
        self.client.wait_for(lambda: self._totals and self._totals[-1]["seconds"] >= moment,
                             "the Java client", seconds + START_SECONDS, 0.2)
        return self._totals[-1]

    def _await_recovery(self) -> None:
        """After a pause, Apache's servers and clients may have to connect and register again."""
        deadline = time.monotonic() + START_SECONDS
        while problem := problem_of(self.used_in(self.resume_seconds)):
            if time.monotonic() > deadline:
                raise BenchError(f"the load has not recovered from its pause: {problem}")

    def run(self, workload: str, quick: bool) -> Figure:
        paused = self.folder / f"{TOPIC}-{workload}.paused"
        paused.unlink(missing_ok=True)
        self._await_recovery()
        first = len(self._totals)
        used = self.used_in(rocketmq.WINDOW_SECONDS)
        latencies = {f"{key}Ms": statistics.median(one[key] for one in self._totals[first:]) / 1e3 for key in ("p50", "p99")}
        paused.touch()
        self._totals_after(1)
        if problem := problem_of(used):
            raise BenchError(problem)
        messages = used["messages"]
        return {"unit": "msg/s", "value": messages / used["seconds"], "cpuMicros": used["cpu"] * 1e6 / messages, **latencies,
                "anonBytes": sum(memory_bytes(one.pid)["anon"] for one in self.servers)}


class SecuredCafMq(JavaSide):
    def __init__(self, work: str, program: str, name: str = "CafMQ", store: dict[str, Any] | None = None) -> None:
        super().__init__(work)
        self.name = name
        self._ours = RecommendedCluster(work, program, store=store)

    def launch(self) -> None:
        self.cluster.enter_context(self._ours).start(stories.CONTROLLED)
        self.servers, self.user = list(self._ours.cluster.nodes.values()), self._ours.user
        for workload in WORKLOADS:
            self._ours.create_topic(f"{TOPIC}-{workload}")

    def endpoint(self, workload: str) -> str:
        return f"{ports.LOOPBACK}:{self._ours.proxy_port}" if workload == "proxy" else str(self._ours.name_servers())

    def run(self, workload: str, quick: bool) -> Figure:
        figure = super().run(workload, quick)
        self._ours.check_replicas()
        return figure


class SteadyCafMq(SecuredCafMq):
    """All senders at a fixed rate, and then one of them alone and without a limit."""

    def run(self, workload: str, quick: bool) -> Figure:
        load, rate = self.folder / f"{TOPIC}-{workload}.load", STEADY_RATES[workload]
        load.write_text(f"{SENDERS} {rate}")
        steady = super().run(workload, quick)
        if steady["value"] < 0.95 * rate:
            raise MissedRate(f"only {steady['value']:,.0f} of {rate:,} messages per second were sent and consumed")
        load.write_text("1 0")
        return steady | {"loneMs": super().run(workload, quick)["p50Ms"]}


class SecuredApache(JavaSide):
    """Its processes are stopped between the rounds, because they use the CPU when idle. Each makes its own certificate."""

    resume_seconds = rocketmq.RESUME_SECONDS

    def __init__(self, work: str, *, syncs: bool = False) -> None:
        super().__init__(work)
        self.name = f"Apache RocketMQ {rocketmq.VERSION}, {'SYNC_FLUSH' if syncs else 'no sync'}"
        self._flush = "SYNC_FLUSH" if syncs else "ASYNC_FLUSH"  # the second is its default

    def prepare(self) -> None:
        super().prepare()
        jars(*PROXY)

    def _serve(self, main_class: str, port: int, settings: dict[str, Any]) -> None:
        home = self.folder / str(port)
        rocketmq.write_config(home / "node.conf", settings | {"listenPort": port})
        self.servers.append(rocketmq.start_java(self.cluster, home, JVM, f"org.apache.rocketmq.{main_class}", "-c", home / "node.conf"))
        self.servers[-1].wait_for(functools.partial(ports.accepts, port), main_class, START_SECONDS, 0.2)

    def _start_replica(self, number: int) -> int:
        """Only the master needs the timer wheel, for pops."""
        port: int = ports.free_port(neighbours=(-2, 1))
        self._serve("broker.BrokerStartup", port, BROKER_SETTINGS | {
            "brokerId": number, "brokerRole": "SLAVE" if number else "SYNC_MASTER", "timerWheelEnable": number == 0,
            "haListenPort": port + 1, "namesrvAddr": self._name_server, "transactionMetricFlushInterval": 1000,
            "flushDiskType": self._flush})
        return port

    def launch(self) -> None:
        port = self._name_server_port = ports.free_port()
        self._name_server = f"{ports.LOOPBACK}:{port}"
        self._serve("namesrv.NamesrvStartup", port, {"bindAddress": ports.LOOPBACK})
        self._broker_port = self._start_replica(0)
        self._await_route()
        for topic in (TOPIC, *(f"{TOPIC}-{workload}" for workload in WORKLOADS)):
            remoting_request.create_topic(self._broker_port, topic, QUEUES, ADMIN)
        self._create_user()
        for number in range(1, REPLICAS):
            self._start_replica(number)
        self._await_slave()
        if self._is_acknowledged(None):
            raise BenchError("the broker accepts sends without a user")
        for server in self.servers:
            server.pause()

    def _await_route(self) -> None:
        wait_for(lambda: remoting_request.has_broker(self._name_server_port, BROKER_NAME), "the master", START_SECONDS, 0.01)

    def _await_slave(self) -> None:
        wait_for(lambda: self._is_acknowledged(USER), "a replicated send", START_SECONDS, 1)

    def endpoint(self, workload: str) -> str:
        if workload != "grpc":
            return self._name_server
        proxy = Proxy(self.cluster, self._name_server, JVM, **PROXY_SETTINGS)
        self.servers.append(proxy.child)
        return f"{ports.LOOPBACK}:{proxy.grpc_port}"

    def measure(self, workload: str, quick: bool, again: bool = False) -> Figure:
        try:
            for child in filter(None, [*self.servers, self.client]):
                child.resume()
            self._await_slave()
            self._await_route()  # it expires in a long pause
            return super().measure(workload, quick)
        finally:
            for child in filter(None, [self.client, *self.servers]):
                child.pause()

    def _create_user(self) -> None:
        entries = [{"resource": one, "actions": ["Pub", "Sub"], "decision": "Allow"} for one in (f"Topic:{TOPIC}*", "Group:readers_*")]
        subject = f"User:{USER[0]}"
        with Connection(self._broker_port, user=ADMIN) as broker:
            broker.must(request(remoting_request.UPDATE_AND_CREATE_SUBSCRIPTION_GROUP, {"groupName": "readers_grpc"}))
            broker.must(request(CREATE_USER, {"username": USER[0], "password": USER[1], "userType": "Normal"}, username=USER[0]))
            broker.must(request(CREATE_ACL, {"subject": subject, "policies": [{"policyType": "Custom", "entries": entries}]},
                                subject=subject))

    def _is_acknowledged(self, user: tuple[str, str] | None) -> bool:
        """Whether a send gets SEND_OK."""
        fields = {"a": "probe", "b": TOPIC, "c": "TBW102", "d": str(QUEUES), "e": "0", "f": "0", "g": str(int(time.time() * 1000)),
                  "h": "0", "i": "WAIT\x01true\x02", "j": "0", "k": "false", "m": "false"}
        return bool(ask(self._broker_port, SEND_MESSAGE_V2, b"probe", user, **fields)[0]["code"] == SUCCESS)
