"""Apache Kafka from Maven Central: three nodes, each a broker and a controller."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import pathlib
import secrets

from lib import ports
from lib.packages import cache_directory, require_jars
from lib.processes import Child, run_to_end, wait_until
from peers.replicated_peer import REPLICAS, START_SECONDS, ReplicatedPeer

VERSION = "4.4.0"
HEAP = ("-Xms512m", "-Xmx512m")
PROGRAM = pathlib.Path(__file__).with_name("KafkaLoad.java")


class KafkaCluster(ReplicatedPeer):
    name = f"Kafka {VERSION} (Java producer)"
    slow_to_warm = True

    def __init__(self, work_directory: str | None = None) -> None:
        super().__init__(work_directory)
        self._jars = cache_directory(f"kafka-{VERSION}")

    def prepare(self) -> None:
        require_jars(self._jars, "org.apache.kafka", ("kafka_2.13",), VERSION)

    def launch(self) -> list[str]:
        directory = pathlib.Path(self.new_directory("kafka"))
        java = ["java", *HEAP, "-cp", f"{self._jars}/lib/*"]
        clients = [ports.free_port() for _ in range(REPLICAS)]
        controllers = [ports.free_port() for _ in range(REPLICAS)]
        voters = ",".join(f"{number}@{ports.LOOPBACK}:{port}" for number, port in enumerate(controllers))
        cluster_id = secrets.token_hex(11)  # 22 characters, and no leading dash
        configs = []
        for number, (client, controller) in enumerate(zip(clients, controllers, strict=True)):
            settings = {"process.roles": "broker,controller", "node.id": number, "controller.quorum.voters": voters,
                        "listeners": f"PLAINTEXT://{ports.LOOPBACK}:{client},CONTROLLER://{ports.LOOPBACK}:{controller}",
                        "controller.listener.names": "CONTROLLER", "log.dirs": directory / str(number), "min.insync.replicas": 2}
            config = directory / f"{number}.properties"
            config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
            run_to_end([*java, "kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", str(config)], timeout_seconds=START_SECONDS)
            configs.append(config)
        for config in configs:
            self._servers.append(Child([*java, "kafka.Kafka", str(config)], cwd=directory))
        for server, client in zip(self._servers, clients, strict=True):
            wait_until(functools.partial(ports.accepts, client), timeout_seconds=START_SECONDS, child=server, what="Kafka",
                       poll_seconds=0.2)
        return [*java, str(PROGRAM), ",".join(f"{ports.LOOPBACK}:{port}" for port in clients)]
