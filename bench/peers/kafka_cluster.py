"""Apache Kafka from Maven Central: three nodes, each a broker and a controller."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import pathlib
import secrets
import sys

from harness import ports
from harness.commands import run
from harness.sdks import compiled_java
from lib import warmth
from lib.packages import require_jars
from peers.replicated_peer import REPLICAS, START_SECONDS, USER, ReplicatedPeer, cpu_of

VERSION = "4.4.0"
JVM = ("-Xms512m", "-Xmx512m", *warmth.JVM_OPTIONS)
WARM_UP_RUNS_MAX = 8  # each writes up to 1 GB
SMALL_RUNS_MAX = 24  # they come first, since they write a third of that
PROGRAM = pathlib.Path(__file__).with_name("KafkaLoad.java")
SECURITY = {
    "listener.security.protocol.map": "CLIENT:SASL_SSL,NODE:SSL,CONTROLLER:SSL", "inter.broker.listener.name": "NODE",
    "ssl.keystore.type": "PEM", "ssl.keystore.location": "both.pem", "ssl.truststore.type": "PEM", "ssl.truststore.location": "cert.pem",
    "ssl.client.auth": "required", "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.client.plain.sasl.jaas.config":
        f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER[0]}="{USER[1]}";',
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:CN=node;User:{USER[0]}"}


class KafkaCluster(ReplicatedPeer):
    def __init__(self, work: str, *, has_small_segments: bool = False, syncs: bool = False) -> None:
        super().__init__(work, has_small_segments=has_small_segments)
        self.name = f"Kafka {VERSION} (Java client), {'flush.messages=1' if syncs else 'no sync'}"
        self._flush = {"log.flush.interval.messages": 1} if syncs else {}

    def prepare(self) -> None:
        self._jars = require_jars("org.apache.kafka", VERSION, "kafka_2.13")
        compiled_java(PROGRAM, self._jars)

    def warm_up(self, workload: str, quick: bool) -> None:
        if not quick and len(self._warm) == 1:
            self._repeat_until_warm("small", quick, SMALL_RUNS_MAX)
        if (share := self._repeat_until_warm(workload, quick, 1 if quick else WARM_UP_RUNS_MAX)) > warmth.COMPILER_SHARE_MAX:
            self.cold[workload] = share

    def _repeat_until_warm(self, workload: str, quick: bool, runs_max: int) -> float:
        """Returns the JIT compilers' share of the last run."""
        processes = [self._client, *self.servers]
        pids = [one.pid for one in processes]
        for _ in range(runs_max):
            compiling, cpu = warmth.compiler_seconds(pids), cpu_of(processes)
            with warmth.prioritized_compilers(pids):
                super().warm_up(workload, quick)
            share = (warmth.compiler_seconds(pids) - compiling) / (cpu_of(processes) - cpu)
            print(f"        warming up: JIT compilers {share:.0%}", file=sys.stderr, flush=True)
            if share <= warmth.COMPILER_SHARE_MAX:
                break
        return share

    def launch(self) -> None:
        directory = self.folder
        self.make_certificate()
        (directory / "both.pem").write_text((directory / "key.pem").read_text() + (directory / "cert.pem").read_text())
        java = ["java", *JVM, "-cp", f"{self._jars}/*"]
        clients = [ports.free_port() for _ in range(REPLICAS)]
        controllers = [ports.free_port() for _ in range(REPLICAS)]
        voters = ",".join(f"{number}@{ports.LOOPBACK}:{port}" for number, port in enumerate(controllers))
        cluster_id = secrets.token_hex(11)  # 22 characters, and no leading dash
        configs = []
        for number, (client, controller) in enumerate(zip(clients, controllers, strict=True)):
            settings = {"process.roles": "broker,controller", "node.id": number, "controller.quorum.voters": voters,
                        "listeners": f"CLIENT://{ports.LOOPBACK}:{client},NODE://{ports.LOOPBACK}:{ports.free_port()},"
                                     f"CONTROLLER://{ports.LOOPBACK}:{controller}",
                        "offsets.topic.num.partitions": 1, "log.retention.check.interval.ms": 5000,
                        "log.initial.task.delay.ms": 5000, **SECURITY, **self._flush,
                        "controller.listener.names": "CONTROLLER", "log.dirs": directory / str(number), "min.insync.replicas": 2}
            config = directory / f"{number}.properties"
            config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
            run(*java, "kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", config, seconds=START_SECONDS)
            configs.append(config)
        for config in configs:
            self.servers.append(self.cluster.start_child([*java, "kafka.Kafka", str(config)]))
        for server, client in zip(self.servers, clients, strict=True):
            server.wait_for(functools.partial(ports.accepts, client), "Kafka", START_SECONDS, 0.2)
        servers = ",".join(f"{ports.LOOPBACK}:{port}" for port in clients)
        self.start_load(["java", *JVM, *compiled_java(PROGRAM, self._jars), servers])
