"""The clients under test, and the line protocol of their drivers.

A driver only calls its client. The test chooses each message, each result of a listener and each decision of a transaction. Both sides
write lines of tab-separated fields, and number their requests. A driver runs its commands concurrently, and writes `0 done` when it is
ready. Its other output is its log.

    The test's command                                     The driver's response
    ID send KIND TOPIC TAG MESSAGE_GROUP BODY[,BODY]       ID done | ID failed REASON
    ID consume MEMBER GROUP KIND TOPIC tags|sql FILTER     the same; consumers of one MEMBER may share a client instance
    ID stop MEMBER GROUP                                   the same

    The driver's request                                   The test's response
    ID listen MEMBER GROUP BODY                            ID response success|failure
    ID transact BODY                                       ID response commit|rollback|unknown
    ID check BODY                                          ID response commit|rollback
    ID problem REASON                                      ID response retry, after a pause

test/deduplication uses the KIND `keyed` of Java, Go and Python, for which MESSAGE_GROUP is the deduplication key. Before `done`, the driver
writes `0 receipt BODY MESSAGE_ID`, with the id that the broker has named.
"""

import dataclasses
import functools
import sys
from collections.abc import Callable
from pathlib import Path

from harness import sdks
from harness.commands import PROGRAM, ROOT, call

HERE = Path(__file__).resolve().parent
CACHE = sdks.CACHE / "delivery"
JAVA = ["java", "-Xmx192m", "-Xss512k", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:ActiveProcessorCount=2"]

ALL_SENDS = ("sync", "async", "batch", "oneway", "delayed", "ordered", "transaction")
GRPC_SENDS = ("sync", "async", "delayed", "ordered", "transaction")
CLASSIC = ("push", "orderly", "broadcast", "pull")
GRPC_CONSUMERS = ("push", "simple", "FIFO push", "FIFO simple", "FIFO group")


@dataclasses.dataclass(frozen=True)
class Client:
    name: str  # for --case
    title: str  # for the manual
    transport: str  # native, remoting, proxy or gRPC
    sends: tuple[str, ...]
    consumers: tuple[str, ...]
    prepare: Callable[[], list[str]]  # downloads and compiles the driver, and returns its command

    @property
    def user(self) -> str:
        """It also begins the names of the client's topics and groups."""
        return self.name.replace(".", "_")


def _java(program: str, jars: Path, version: str) -> list[str]:
    sources = (HERE / f"java/{one}.java" for one in ("Driver", program))
    _, *class_path = sdks.compile_java(CACHE / f"{program}-{version}", jars, *sources)
    return [*JAVA, "-Duser.home=.", *class_path, program]


@functools.cache
def java_remoting(version: str) -> list[str]:
    return _java("RemotingDriver", sdks.remoting_jars(version), version)


@functools.cache
def java_grpc(version: str) -> list[str]:
    return _java("GrpcDriver", sdks.dependency_jars("org.apache.rocketmq", version, "rocketmq-client-java"), version)


@functools.cache
def go(program: str, module: str) -> list[str]:
    call("go", "build", "-buildvcs=false", "-o", CACHE / f"go-{program}", HERE / "go/protocol.go", HERE / f"go/{program}.go",
         cwd=ROOT / module, seconds=sdks.DOWNLOAD_SECONDS)
    return [str(CACHE / f"go-{program}")]


def node() -> list[str]:
    return ["env", f"NODE_PATH={sdks.grpc_node()}", "node", str(HERE / "node/driver.js")]


def python() -> list[str]:
    return ["env", f"PYTHONPATH={sdks.grpc_python()}", sys.executable, str(HERE / "python/driver.py")]


def cpp(api: str) -> list[str]:
    return [str(Path(PROGRAM).with_name("test") / "test_driver"), api]


def _without(kinds: tuple[str, ...], *absent: str) -> tuple[str, ...]:
    return tuple(one for one in kinds if one not in absent)


CLIENTS = [
    *(Client(f"java-{version}-{transport}", f"Java {version}", transport, ALL_SENDS, CLASSIC + more,
             functools.partial(java_remoting, version))
      for version, more in (("4.9.7", ()), ("5.0.0", ("pop", "FIFO pop")), ("5.5.1", ("pop", "FIFO pop")))
      for transport in ("remoting", "proxy")),
    Client("go-remoting", "Go 2.1.2", "remoting", ALL_SENDS, CLASSIC, functools.partial(go, "remoting", "test/clients/go")),
    *(Client(f"java-{version}-grpc", f"gRPC Java {version}", "gRPC", GRPC_SENDS, GRPC_CONSUMERS, functools.partial(java_grpc, version))
      for version in ("5.0.7", "5.2.2")),
    Client("go-grpc", "gRPC Go 5.1.4", "gRPC", GRPC_SENDS, GRPC_CONSUMERS, functools.partial(go, "grpc", "test/grpc/go")),
    Client("node-grpc", "gRPC Node 1.0.8", "gRPC", _without(GRPC_SENDS, "sync"), GRPC_CONSUMERS, node),
    Client("python-grpc", "gRPC Python 5.1.2", "gRPC", GRPC_SENDS, GRPC_CONSUMERS, python),
    *(Client(f"cpp-{api}-{transport}", f"CafMQ, {api}", transport, sends, consumers, functools.partial(cpp, api))
      for api, sends, consumers in (("blocking", ALL_SENDS, (*CLASSIC, "simple", "FIFO simple")),
                                    ("actors", _without(ALL_SENDS, "sync"), (*_without(CLASSIC, "pull"), "pop", "FIFO pop")))
      for transport in ("native", "remoting", "proxy")),
]


def select(words: list[str]) -> list[Client]:
    """The clients whose names contain one of the words, or all without words."""
    if unknown := [word for word in words if not any(word in one.name for one in CLIENTS)]:
        raise ValueError(f"no client matches {unknown}; the clients are {', '.join(one.name for one in CLIENTS)}")
    return [one for one in CLIENTS if not words or any(word in one.name for word in words)]


def table() -> str:
    """For docs/clients.md."""
    rows = {one.title: one for one in CLIENTS}
    return "| Client | Transports | Sends | Consumers |\n| --- | --- | --- | --- |\n" + "".join(
        f"| {title} | {', '.join(one.transport for one in CLIENTS if one.title == title)} | {', '.join(client.sends)} | "
        f"{', '.join(client.consumers)} |\n" for title, client in rows.items())
