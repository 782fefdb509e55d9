"""Starts the same deployment of both products from the same files, in a private network namespace."""

import contextlib
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
from dataclasses import dataclass

from player import UPDATE_TOPIC, Player, until

ROOT = pathlib.Path(__file__).resolve().parents[2]
# These options shorten the start.
JAVA = ["java", "-Xmx700m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
        "-Dtls.server.mode=disabled", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]
READY = re.compile(r"ready:|boot success|startup successfully")
SKIPPED = 77
ADMIN = ("administrator", "admin-secret")
# All ports of the namespace are free. A broker also listens two below its port, and Apache's one above.
PORTS = itertools.count(10_000, 10)
BROKER_SETTINGS = """brokerClusterName=DefaultCluster
brokerName=broker-a
brokerIP1=127.0.0.1
brokerIP2=127.0.0.1
bindAddress=127.0.0.1
mappedFileSizeCommitLog=16777216
mappedFileSizeConsumeQueue=20000
maxHashSlotNum=10000
maxIndexNum=40000
diskMaxUsedSpaceRatio=95
brokerFastFailureEnable=false
osPageCacheBusyTimeOutMills=60000
enablePropertyFilter=true
recallMessageEnable=true
defaultMessageRequestMode=PULL
messageDelayLevel=1s 1s 1s 1s
timerFlushIntervalMs=3600000
transactionTimeOut=5000
transactionCheckInterval=5000
"""
USER_SETTINGS = f"""authenticationEnabled=true
authorizationEnabled=true
authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider
authorizationMetadataProvider=org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider
initAuthenticationUser={json.dumps({"username": ADMIN[0], "password": ADMIN[1]})}
"""


@dataclass(frozen=True)
class Deployment:
    """Each has servers of its own, because its settings would show in the cases of the others."""

    name: str
    settings: str = ""
    slave_settings: str | None = None
    user: tuple | None = None  # who signs the requests
    has_proxy: bool = False


PLAIN = Deployment("plain")
SECURED = Deployment("secured", USER_SETTINGS, user=ADMIN)
REPLICATED = Deployment("replicated", "brokerRole=SYNC_MASTER\ntotalReplicas=2\ninSyncReplicas=2\nslaveReadEnable=true\n",
                        slave_settings="brokerId=1\nbrokerRole=SLAVE\nslaveReadEnable=true\n")
PROXIED = Deployment("proxied", "enableLmq=true\nenableMultiDispatch=true\n", has_proxy=True)


def apache_jars(role="broker"):
    """Downloads them once, which is not possible after `isolate`."""
    if "ROCKETMQ_LIB" in os.environ:
        return os.environ["ROCKETMQ_LIB"]
    name, project = ("apache-proxy", "test/differential/proxy.xml") if role == "proxy" else ("apache", "test/clients/java/broker.xml")
    cache = pathlib.Path(os.environ.get("CACHE", pathlib.Path.home() / ".cache/cafmq-clients")) / f"{name}-5.5.1"
    if not (cache / "lib").is_dir():
        subprocess.run(["mvn", "-q", "-B", "-f", ROOT / project, "dependency:copy-dependencies", f"-DoutputDirectory={cache}/partial"],
                       check=True)
        (cache / "partial").rename(cache / "lib")
    return cache / "lib"


def isolate():
    """Apache's proxy and replication ports listen on all interfaces, so the script restarts where only loopback exists.

    It becomes the first process of a pid namespace, so the servers exit with it.
    """
    if os.environ.get("CAFMQ_ISOLATED") and os.getpid() == 1:
        return
    unshare = ["unshare", "-n" if os.getuid() == 0 else "-rn", "--pid", "--mount-proc", "--kill-child",
               "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    with contextlib.suppress(FileNotFoundError):
        if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode == 0:
            os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], dict(os.environ, CAFMQ_ISOLATED="1"))
    print("skipped: the comparison with Apache needs `unshare`, `ip` and the privilege to create a network namespace")
    sys.exit(SKIPPED)


class Server:
    """One product's name server and broker, with a slave or a proxy if the deployment has one. `program` is None for Apache."""

    def __init__(self, program, deployment, work, children):
        self.program, self.deployment, self.children, self.processes = program, deployment, children, {}
        self.name = "CafMQ" if program else "Apache"
        self.work = work / f"{deployment.name}-{self.name}"
        self.work.mkdir()
        self.name_server_port, self.port, self.slave_port, proxy_port = (next(PORTS) for _ in range(4))
        self.start("namesrv", "namesrv", f"listenPort={self.name_server_port}\nbindAddress=127.0.0.1\n")
        # CafMQ's name server is its proxy.
        self.grpc_port = self.name_server_port if program else proxy_port
        self.start_broker("master", self.port, deployment.settings)
        if deployment.has_proxy and not program:
            self.start_proxy()

    def command(self, role):
        if self.program:
            return [self.program, "node", "--rocketmq-conf"]
        return [*JAVA, f"-Duser.home={self.work}", "-cp", f"{apache_jars(role)}/*",
                *(f"--add-opens=java.base/{one}=ALL-UNNAMED" for one in ("java.nio", "java.lang", "sun.nio.ch", "jdk.internal.ref")),
                f"org.apache.rocketmq.{role}.{role.title()}Startup", "-pc" if role == "proxy" else "-c"]

    def ensure_slave(self):
        """Apache's slave copies metadata soon after its start and then once a minute, so cases start it late."""
        if "slave" not in self.processes:
            self.start_broker("slave", self.slave_port, self.deployment.slave_settings)

    def start_broker(self, name, port, settings):
        self.start(name, "broker", f"{BROKER_SETTINGS}listenPort={port}\nhaListenPort={port + 1}\n"
                   f"namesrvAddr=127.0.0.1:{self.name_server_port}\nstorePathRootDir={self.work}/{name}\n{settings}")

    def start_proxy(self):
        """It needs a registered broker, and a topic of its own."""
        with contextlib.closing(Player(self, "proxy", 0, 0)) as p:
            p.must(UPDATE_TOPIC, p.topic_fields("DefaultHeartBeatSyncerTopic"))
            p.await_route("DefaultHeartBeatSyncerTopic")
        self.start("proxy", "proxy", json.dumps({
            "rocketMQClusterName": "DefaultCluster", "namesrvAddr": f"127.0.0.1:{self.name_server_port}", "localServeAddr": "127.0.0.1",
            "grpcServerPort": self.grpc_port, "remotingListenPort": self.grpc_port + 1}))

    def start(self, name, role, settings):
        file, log = self.work / f"{name}.conf", self.work / f"{name}.log"
        file.write_text(settings)
        with log.open("w") as output:
            child = subprocess.Popen([*self.command(role), file], stdout=output, stderr=subprocess.STDOUT, cwd=self.work,
                                     env=dict(os.environ, ROCKETMQ_HOME=str(self.work), HOME=str(self.work)))
        self.processes[name] = child
        self.children.callback(child.wait)
        self.children.callback(child.kill)
        if not until(lambda: READY.search(log.read_text()) or child.poll() is not None, 180) or child.poll() is not None:
            raise RuntimeError(f"{self.name}'s {name} does not start:\n{log.read_text()}")

    @contextlib.contextmanager
    def frozen(self, name):
        process = self.processes[name]
        process.send_signal(signal.SIGSTOP)
        os.waitpid(process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    def without_ports(self, text):
        return text.replace(f"127.0.0.1:{self.port}", "master").replace(f"127.0.0.1:{self.slave_port}", "slave")
