"""Apache's Java clients as sources of traffic, with the user shop."""

import functools
import subprocess

from harness import sdks
from harness.cluster import Cluster
from harness.commands import ROOT
from harness.ledger import Ledger

SOURCES = ROOT / "test/availability"
CLIENTS = {"grpc": ("GrpcTraffic", sdks.grpc_jars), "remoting": ("RemotingTraffic", sdks.remoting_jars)}


class Client:
    """A producer and a push consumer in one JVM. Their topic and group have its name."""

    def __init__(self, cluster: Cluster, name: str, server: str, password: str, pause_ms: int = 25) -> None:
        self.name, self.output = name, cluster.folder / f"{name}.out"
        *options, program = compile_clients()[name.split("-")[0]]
        options.append(f"-Dpause={pause_ms}")
        self.process = cluster.spawn(*sdks.JAVA, *options, f"-Duser.home={cluster.folder}", program, server, "shop", password, name,
                                     name=name, stdin=subprocess.PIPE, bufsize=0)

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


@functools.cache
def compile_clients() -> dict[str, list[str]]:
    """The arguments of `java` for each. The first call may download."""
    return {name: [*sdks.compile_java(sdks.CACHE / "availability", jars(), SOURCES / "Traffic.java", SOURCES / f"{program}.java"), program]
            for name, (program, jars) in CLIENTS.items()}
