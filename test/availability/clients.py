"""Apache's Java clients as sources of traffic, with the user shop."""

import subprocess
from typing import Any

from ledger import Ledger
from machines import HERE, call, grpc_checks

REMOTING_JARS = grpc_checks.CACHE.parent / "java-5.5.1/lib"
CLASSES = grpc_checks.CACHE.parent / "availability"
CLIENTS = {"grpc": ("GrpcTraffic", grpc_checks.CACHE / "sdk"), "remoting": ("RemotingTraffic", REMOTING_JARS)}


class Client:
    """A producer and a push consumer in one JVM. Their topic and group have its name. `cluster` has `work` and `spawn`."""

    def __init__(self, cluster: Any, name: str, server: str, password: str) -> None:
        self.name, self.output = name, cluster.work / f"{name}.out"
        program, jars = CLIENTS[name.split("-")[0]]
        with self.output.open("wb") as output, (cluster.work / f"{name}.log").open("wb") as log:
            self.process = cluster.spawn(*grpc_checks.JAVA, f"-Duser.home={cluster.work}",
                                         "-cp", f"{CLASSES}:{jars}/*", program, server,
                                         "shop", password, name, stdin=subprocess.PIPE, stdout=output, stderr=log, bufsize=0)

    def ledger(self) -> Ledger:
        return Ledger(self.output.read_text())

    def is_flowing(self) -> bool:
        ledger = self.ledger()
        return len(ledger.delivered) > 100 and len(ledger.undelivered()) < 10

    def stop_sending(self) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(b"\n")

    def is_drained(self) -> bool:
        ledger = self.ledger()
        return ledger.has_stopped and not ledger.undelivered()


def compile_clients() -> None:
    grpc_checks.fetch_java()
    if not REMOTING_JARS.is_dir():
        call("mvn", "-q", "-B", "-f", HERE.parent / "clients/java/pom.xml", "dependency:copy-dependencies",
             f"-DoutputDirectory={REMOTING_JARS}")
    for program, jars in CLIENTS.values():
        call("javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-proc:none", "-d", CLASSES, "-cp", f"{jars}/*", HERE / "Traffic.java",
             HERE / f"{program}.java")
