"""Server CPU per pipelined message: the recommended deployment, and the minimal program peers/floor.cpp."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import hashlib
import pathlib
import socket
import ssl
import struct
from collections.abc import Callable, Collection

import stories
from lib import machine, ports
from lib.packages import cache_directory, require_programs
from lib.processes import BenchError, Child, cpu_seconds, run_to_end, wait_until
from our_cluster import TOPIC
from ours import CommandLines
from peers.replicated_peer import REPLICAS, RUN_SECONDS, SIZE, START_SECONDS, Figure, ReplicatedPeer, message_count
from secured_cluster import SecuredCluster

SERVER_CPU = "server-cpu"
SOURCE = pathlib.Path(__file__).resolve().parent / "peers/floor.cpp"
BATCH_MESSAGES = 250  # about batchBytesMax of CafMQ's producer
BATCHES_IN_FLIGHT = 4


def server_cpu(servers: Collection[Child], send: Callable[[int], None], quick: bool) -> Figure:
    """Seconds per million messages, after a warm-up."""
    count = message_count(0, quick)
    send(count // 10)
    before = sum(cpu_seconds(one.pid) for one in servers)
    send(count)
    return {"unit": "s", "value": (sum(cpu_seconds(one.pid) for one in servers) - before) * 1e6 / count}


class RecommendedDeployment(SecuredCluster):
    slow_to_warm = False

    def measure(self, name: str, quick: bool = False, again: bool = False) -> Figure:
        machine.settle()
        try:
            self.start(stories.CONTROLLED)
            figure = server_cpu(self._nodes.values(), self._send, quick)
            if not any(self._has_all_in_sync(line) for line in self._show()):
                raise BenchError("a replica fell out of sync during the run")
            return figure
        finally:
            self.stop()

    def _send(self, count: int) -> None:
        command = self._command("bench", "send", TOPIC, "--mode", "pipelined", "--size", str(SIZE), "--count", str(count), "--json")
        result = CommandLines.result(run_to_end(command, timeout_seconds=RUN_SECONDS))
        if result["failed"] or result["messages"] != count:
            raise BenchError(f"{result['messages']:,} of {count:,} messages were stored, and {result['failed']:,} failed")


class Floor(ReplicatedPeer):
    name = "floor"

    def __init__(self, work_directory: str | None = None) -> None:
        super().__init__(work_directory)
        self._program = cache_directory(f"floor-{hashlib.sha256(SOURCE.read_bytes()).hexdigest()[:12]}") / "floor"

    def prepare(self) -> None:
        require_programs({"c++": "g++", "openssl": "openssl"})
        if not self._program.exists():
            self._program.parent.mkdir(parents=True, exist_ok=True)
            run_to_end(["c++", "-std=c++20", "-O2", str(SOURCE), "-o", str(self._program), "-lssl", "-lcrypto"],
                       timeout_seconds=START_SECONDS)

    def measurements(self) -> dict[str, Callable[[bool], Figure]]:
        return {SERVER_CPU: self._measure_cpu}

    def _start(self, folder: pathlib.Path, *replica_ports: str) -> str:
        server = Child([str(self._program), "cert.pem", "key.pem", f"{len(self._servers)}.log", *replica_ports], cwd=folder)
        self._servers.append(server)
        wait_until(lambda: server.lines and server.lines[0].isdigit(), timeout_seconds=START_SECONDS, child=server, what="floor")
        return str(server.lines[0])

    def _measure_cpu(self, quick: bool) -> Figure:
        folder = pathlib.Path(self.new_directory("floor"))
        run_to_end(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=floor", "-out", "cert.pem",
                    "-keyout", "key.pem"], timeout_seconds=START_SECONDS, cwd=folder)
        port = int(self._start(folder, *(self._start(folder) for _ in range(REPLICAS - 1))))
        batch = struct.pack("=I", BATCH_MESSAGES * SIZE) + bytes(BATCH_MESSAGES * SIZE)
        tls = ssl.create_default_context(cafile=folder / "cert.pem")
        with tls.wrap_socket(socket.create_connection((ports.LOOPBACK, port), START_SECONDS), server_hostname="floor") as master:
            def send(count: int) -> None:
                batches = count // BATCH_MESSAGES
                size = (folder / "0.log").stat().st_size + batches * len(batch)
                for number in range(batches + BATCHES_IN_FLIGHT):
                    if number >= BATCHES_IN_FLIGHT and not master.recv(1):
                        raise BenchError(f"the floor has closed its connection: {self._servers[-1].tail()}")
                    if number < batches:
                        master.sendall(batch)
                if [log.stat().st_size for log in folder.glob("*.log")] != [size] * REPLICAS:
                    raise BenchError("a log of the floor lacks acknowledged batches")

            return server_cpu(self._servers, send, quick)
