"""The checks of RocketMQ's official gRPC SDKs, for test/grpc/run and the table of test/clients/run."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "proxy"))

import port_forwarding  # noqa: E402

ROOT = HERE.parent.parent
CACHE = pathlib.Path(os.environ.get("CACHE", pathlib.Path.home() / ".cache/cafmq-clients")) / "grpc"
PROGRAM = os.environ.get("CAFMQ", str(ROOT / "build/cafmq"))
NODE_SETTINGS: dict[str, Any] = {}  # of each node
LIMIT_SECONDS = 300
USER = ["tester", "right-secret"]
ACCOUNTS = f"""accounts:
  - {{accessKey: {USER[0]}, secretKey: {USER[1]}, admin: true}}
  - {{accessKey: stranger, secretKey: {USER[1]}, defaultTopicPerm: DENY, defaultGroupPerm: DENY, topicPerms: ["own=PUB"]}}
"""
TOPICS = {"simple": "normal", "push": "mixed", "dead": "mixed", "fifo": "fifo", "delay": "delay", "transaction": "transaction",
          "priority": "priority", "tags": "mixed", "sql": "mixed", "large": "mixed", "in": "mixed", "out": "mixed", "own": "mixed",
          "doomed": "mixed", "lite": "lite", "orders": "mixed"}
SIGNED = ["--set", f"accessKey={USER[0]}", "--set", f"secretKey={USER[1]}"]
# Without a retry, the lite group would lose a message whose suspension counted as an attempt.
GROUPS = {"push": ["--retries", "1"], "doomed": ["--retries", "0"], "lite": ["--retries", "0", "--lite-parent", "lite"],
          "lite-simple": ["--lite-parent", "lite"]}
JAVA = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Duser.home={CACHE}"]
JARS = {"sdk": ["org.apache.rocketmq:rocketmq-client-java:5.2.2", "org.slf4j:slf4j-api:2.0.3"],
        "proto": ["org.apache.rocketmq:rocketmq-proto:2.1.2", "com.google.protobuf:protobuf-java:3.20.1"]}


def call(*command: Any, **options: Any) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False, timeout=LIMIT_SECONDS, **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} failed:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def fetch_python() -> pathlib.Path:
    if not (CACHE / "python").is_dir():
        call(sys.executable, "-m", "pip", "install", "--quiet", "--target", CACHE / "python", "rocketmq-python-client==5.1.2")
    return CACHE / "python"


def fetch_java() -> None:
    for folder, artifacts in JARS.items():
        for artifact in artifacts:
            if not (CACHE / folder / f"{'-'.join(artifact.split(':')[1:])}.jar").exists():
                call("mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={CACHE / folder}")


def fetch() -> None:
    """Each SDK is downloaded once."""
    fetch_java()
    if not (CACHE / "node/node_modules").is_dir():
        call("npm", "install", "--silent", "--prefix", CACHE / "node", "rocketmq-client-nodejs@1.0.8")
    fetch_python()
    call("go", "mod", "download", cwd=HERE / "go")


def java(program: str = "Features", jars: str = "sdk") -> list[str]:
    call("javac", "-nowarn", "-d", CACHE / "classes", "-cp", f"{CACHE / jars}/*", HERE / f"java/{program}.java")
    return [*JAVA, "-cp", f"{CACHE}/classes:{CACHE / jars}/*", program]


def go() -> list[str]:
    call("go", "build", "-buildvcs=false", "-o", CACHE / "go-features", ".", cwd=HERE / "go")
    return ["env", f"HOME={CACHE}", f"user.home={CACHE}", str(CACHE / "go-features")]


def node() -> list[str]:
    return ["env", f"HOME={CACHE}", f"NODE_PATH={CACHE}/node/node_modules", "node", str(HERE / "node/features.js")]


def python(program: str = "features") -> list[str]:
    return ["env", f"HOME={CACHE}", f"PYTHONPATH={CACHE}/python", sys.executable, str(HERE / f"python/{program}.py")]


def free_port() -> int:
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return int(one.getsockname()[1])


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out: {what}")
        time.sleep(0.1)


class Cluster(contextlib.AbstractContextManager["Cluster"]):
    """Nodes in a temporary folder."""

    def __init__(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="cafmq-grpc-"))
        self.nodes: dict[str, subprocess.Popen[str]] = {}
        self.endpoint = ""

    def start(self, name: str, config: Any = None) -> None:
        if config is not None:
            (self.folder / f"{name}.json").write_text(json.dumps(config | {"node": config.get("node", {}) | NODE_SETTINGS}))
        with open(self.folder / "nodes.log", "a") as log:
            child = self.nodes[name] = subprocess.Popen([PROGRAM, "node", "--config", f"{name}.json", "--json"], cwd=self.folder,
                                                        stdout=subprocess.PIPE, stderr=log, text=True)
        ready = json.loads(child.stdout.readline() or sys.exit((self.folder / "nodes.log").read_text()))
        self.endpoint = self.endpoint or ready["nameServer"]

    def cafmq(self, *words: str, **options: Any) -> str:
        return call(PROGRAM, *words, "-n", self.endpoint, **options)

    def lists_topic(self, topic: str, name_server: str) -> bool:
        return topic in subprocess.run([PROGRAM, "topic", "list", "-n", name_server], capture_output=True, text=True, check=False).stdout

    def __exit__(self, *_: Any) -> None:
        for child in self.nodes.values():
            child.kill()
            child.wait()
        shutil.rmtree(self.folder)


@contextlib.contextmanager
def cluster_with_users(is_split: bool = False, tls_mode: str = "PERMISSIVE") -> Iterator[Cluster]:
    """A name server and a broker, in one process or two."""
    with Cluster() as cluster:
        (cluster.folder / "users.yml").write_text(ACCOUNTS)
        names = {"namesrv": {"listenPort": 0}}
        broker = {"listenPort": free_port(), "aclEnable": True, "plainAclFile": "users.yml", "transactionTimeOut": 3000,
                  "transactionCheckInterval": 1000}
        if is_split:
            cluster.start("names", names)
            broker["namesrvAddr"] = [cluster.endpoint]
        cluster.start("broker", {**({} if is_split else names), "node": {"tlsServerMode": tls_mode}, "broker": broker,
                                 "store": {"storePathRootDir": "store"}})
        for topic, kind in TOPICS.items():
            cluster.cafmq("topic", "create", topic, "--type", kind)
        for group, options in GROUPS.items():
            cluster.cafmq("group", "set", group, *options)
        if tls_mode != "ENFORCING":  # as a user, so over the remoting protocol
            cluster.cafmq("group", "set", "fifo", "--retries", "1", "--fifo", "on", *SIGNED)
        yield cluster


def schema() -> str:
    folder = ROOT / "actors/gateway/grpc"
    call("protoc", f"--descriptor_set_out={CACHE}/ours.pb", f"--proto_path={folder}", folder / "rocketmq.proto")
    call(*java("Descriptors", "proto"), CACHE / "official.pb")
    return call(*python("schema"), CACHE / "ours.pb", CACHE / "official.pb")


def verdict(name: str, is_ok: bool, details: Any) -> str:
    return f"{'ok' if is_ok else 'FAILED'} {name}: {details}\n"


def verdicts(output: str) -> list[str]:
    return [line for line in output.splitlines() if line.startswith(("ok ", "FAILED "))]


def crossing() -> str:
    """From the native and the remoting protocol to gRPC, and back. Bodies of this size are compressed."""
    with cluster_with_users(is_split=True) as cluster:
        result = call(*python(), "strangers", cluster.endpoint, *USER)
        for protocol in ([], SIGNED):
            cluster.cafmq("produce", "in", "--tag", "paid", "--key", "k1", "--property", "region=north", "--message-group", "customer",
                          *protocol, input="x" * 10_000)
        result += call(*python(), "crossing", cluster.endpoint, *USER)
        for name, protocol in (("native", []), ("remoting", SIGNED)):
            lines = cluster.cafmq("consume", "out", "--group", name, "--count", "2", "--idle-exit", "30", "--json", *protocol).splitlines()
            got = {(len(one["body"]), one["tags"], one["keys"], one["properties"]["region"], one["properties"]["__SHARDINGKEY"])
                   for one in map(json.loads, lines)}
            result += verdict(f"to a {name} consumer", got == {(10_000, "paid", "k1", "north", "customer")}, got)
        return result


def enforced_tls() -> str:
    """Clear text does not reach a broker that requires TLS, whether or not the name server shares its process."""
    result = ""
    for is_split in (False, True):
        with cluster_with_users(is_split, "ENFORCING") as cluster:
            done = subprocess.run([*node(), "features", cluster.endpoint, *USER], capture_output=True, text=True, check=False,
                                  timeout=LIMIT_SECONDS)
            is_refused = done.returncode != 0 and "requires TLS" in done.stderr
            result += verdict("clear text is refused", is_refused, "two processes" if is_split else "one process")
    return result


def verified_tls() -> str:
    """With verification on, the SDKs accept what `security init` generates, under its authority only. Java's cannot verify."""
    with Cluster() as cluster:
        for keys in ("own", "other"):
            call(PROGRAM, "security", "init", cluster.folder / keys, "--node", "cafmq")
        files = {"tlsServerCertPath": "own/security/nodes/cafmq.pem", "tlsServerKeyPath": "own/security/nodes/cafmq.key"}
        cluster.start("node", {"node": {"tlsServerMode": "ENFORCING", **files}, "namesrv": {"listenPort": 0},
                               "broker": {"listenPort": free_port()}})
        cluster.cafmq("topic", "create", "orders")
        cluster.endpoint = cluster.endpoint.replace("127.0.0.1", "localhost")
        result = ""
        for prepare in (go, node, python):
            accepted = [can_send(["env", "VERIFY_TLS=1", f"SSL_CERT_FILE={file}", f"GRPC_DEFAULT_SSL_ROOTS_FILE_PATH={file}", *prepare()],
                                 cluster) for file in (cluster.folder / keys / "security/authority.pem" for keys in ("own", "other"))]
            result += verdict(prepare.__name__, accepted == [True, False], accepted)
        return result


class Traffic:
    """An SDK in its mode "failover": it sends and consumes all the time."""

    def __init__(self, cluster: Cluster, command: list[str], forwarded_to: list[int] | None = None, endpoint: str = "") -> None:
        """With `forwarded_to`, it reaches nothing but a load balancer before these ports."""
        if forwarded_to:
            self.client = port_forwarding.isolated([*command, "failover", port_forwarding.ADDRESS, *USER], forwarded_to)
        else:
            self.client = subprocess.Popen([*command, "failover", endpoint or cluster.endpoint, *USER], stdin=subprocess.PIPE,
                                           stdout=subprocess.PIPE, text=True)
        cluster.nodes["client"] = self.client
        self.next_report()

    def next_report(self) -> dict[str, int]:
        """Some SDKs log to standard output. The pipe is read without a buffer, which would hide lines from select."""
        deadline, line = time.monotonic() + LIMIT_SECONDS, b""
        while select.select([self.client.stdout], [], [], max(deadline - time.monotonic(), 0))[0]:
            if not (byte := os.read(self.client.stdout.fileno(), 1)):
                break
            line += byte
            if byte == b"\n" and line.startswith(b'{"sent"'):
                return json.loads(line)
            line = b"" if byte == b"\n" else line
        sys.exit(f"{' '.join(self.client.args)} gave no report")

    def report(self, command: str = "") -> dict[str, int]:
        """Without a command: of the time since the last report, after 500 more messages."""
        print(command, file=self.client.stdin, flush=True)
        return self.next_report()


def restart(command: list[str]) -> str:
    """Without a replica sends may fail, but none that has succeeded is lost."""
    with cluster_with_users(is_split=True) as cluster:
        traffic = Traffic(cluster, command)
        cluster.nodes["broker"].kill()
        cluster.nodes["broker"].wait()
        cluster.start("broker")
        report = traffic.report()
        return verdict("restart", report["consumed"] == report["sent"], report)


def balanced() -> str:
    """Behind a load balancer, each name server dies in turn. Sends may fail, but none that has succeeded is lost."""
    with Cluster() as cluster:
        ports = {name: free_port() for name in ("names-1", "names-2")}
        addresses = [f"127.0.0.1:{port}" for port in ports.values()]
        for name, port in ports.items():
            cluster.start(name, {"namesrv": {"listenPort": port}})
        cluster.start("broker", {"broker": {"listenPort": free_port(), "namesrvAddr": addresses}, "store": {"storePathRootDir": "store"}})
        cluster.cafmq("topic", "create", "orders")
        traffic = Traffic(cluster, java(), list(ports.values()))
        result = ""
        for name in ports:
            cluster.nodes[name].kill()
            cluster.nodes[name].wait()
            report = traffic.report()
            result += verdict(f"{name} killed", report["consumed"] == report["sent"], report)
            cluster.start(name)
            wait_until(lambda: all(cluster.lists_topic("orders", address) for address in addresses), "the broker's registration")
        return result


class ReplicatedCluster(Cluster):
    """Nodes of config/defaults/auto-failover, on free ports."""

    NAME_SERVERS = ("name-server-1", "name-server-2", "name-server-3")

    def __init__(self) -> None:
        super().__init__()
        self.ports: dict[str, int] = {}

    def add(self, *names: str, **broker_settings: Any) -> None:
        for name in names:
            text = re.sub(r"\b(808\d|98\d\d|1\d9\d\d)\b", lambda port: str(self.ports.setdefault(port[0], free_port())),
                          (ROOT / f"config/defaults/auto-failover/{name}.json").read_text())
            config = json.loads(text)
            del config["console"]
            config.get("broker", {}).update(broker_settings)
            self.start(name, config)

    def replicas(self) -> dict[str, Any]:
        shown = subprocess.run([PROGRAM, "cluster", "show", "--json", "-n", self.endpoint], capture_output=True, text=True,
                               check=False).stdout
        leaders = [one for one in map(json.loads, shown.splitlines()) if one.get("leads") and one["masters"]]
        return leaders[0]["masters"][0] if leaders else {"inSync": []}

    def await_master(self) -> int:
        """The id of broker-a's master, when its slave could take over."""
        wait_until(lambda: len(self.replicas()["inSync"]) == 2, "two replicas in sync")
        return int(self.replicas()["master"])


def failover(command: list[str]) -> str:
    """Pauses are reported, not judged."""
    cluster = ReplicatedCluster()
    with cluster:
        cluster.add(*cluster.NAME_SERVERS, "broker-a-1", "broker-a-2")
        cluster.await_master()
        cluster.cafmq("topic", "create", "orders")
        traffic = Traffic(cluster, command)
        result = ""
        for event in ("promote", "kill", "freeze"):
            master = cluster.await_master()
            name = f"broker-a-{master}"
            if event == "promote":
                cluster.cafmq("cluster", "promote", "broker-a", str(3 - master))
            else:
                cluster.nodes[name].send_signal(signal.SIGKILL if event == "kill" else signal.SIGSTOP)
            report = traffic.report()
            result += verdict(event, report["failed"] == 0 and report["consumed"] == report["sent"], report)
            if event == "kill":
                cluster.nodes[name].wait()
                cluster.start(name)
        return result


def can_send(command: list[str], cluster: Cluster, secret: str = USER[1]) -> bool:
    done = subprocess.run([*command, "send", cluster.endpoint, USER[0], secret], capture_output=True, text=True, check=False,
                          timeout=LIMIT_SECONDS)
    return "ok send" in verdicts(done.stdout)


@dataclasses.dataclass(frozen=True)
class Sdk:
    prepare: Callable[[], list[str]]
    uses_tls: bool  # by default
    is_split: bool = False


SDKS = {"Java 5.2.2": Sdk(java, uses_tls=True, is_split=True), "Go 5.1.4": Sdk(go, uses_tls=True), "Node 1.0.8": Sdk(node, uses_tls=False),
        "Python 5.1.2": Sdk(python, uses_tls=False)}
# The rows of the client table, each with the checks that it needs.
ROWS = {"send": ["simple consumer", "large body"], "delay": ["delay and recall"], "recall": ["delay and recall"], "priority": ["priority"],
        "transaction": ["transactions"], "orderly": ["FIFO"], "pop": ["simple consumer"], "lite topics": ["lite topics"],
        "tags": ["filters"], "SQL92": ["filters"], "retry": ["push consumer"], "dead letters": ["dead letters"],
        "broker killed": ["restart"], "slave promoted": ["promote", "kill", "freeze"], "users": ["users"], "TLS": ["TLS"]}
# gRPC has no call for these, or Apache's proxy serves none.
LACKING = ["choose the queue", "broadcast", "lite pull", "query", "request and reply"]


def try_sdk(sdk: Sdk) -> str:
    command = sdk.prepare()
    with cluster_with_users(sdk.is_split) as cluster:
        result = call(*command, "features", cluster.endpoint, *USER)
        accepted = [can_send(command, cluster), can_send(command, cluster, "wrong-secret")]
        result += verdict("users", accepted == [True, False], accepted)
    if sdk.uses_tls:
        with cluster_with_users(tls_mode="ENFORCING") as cluster:
            result += verdict("TLS", can_send(command, cluster), "required by the broker")
    return result + restart(command) + failover(command)


def column(sdk: Sdk) -> dict[str, str]:
    """What test/clients/run shows of an SDK."""
    lines = {line.split(" ", 1)[1].split(":")[0]: line for line in verdicts(try_sdk(sdk))}
    result = {}
    for row, checks in ROWS.items():
        if row != "TLS" or sdk.uses_tls:
            faults = [line for line in (lines.get(check, f"no result of {check}") for check in checks) if not line.startswith("ok ")]
            result[row] = f"failed: {faults[0]}" if faults else "works"
    return result | dict.fromkeys(LACKING, "not offered")
