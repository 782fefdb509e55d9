"""Moves a broker from Apache RocketMQ to CafMQ and back, with its store, its configuration files and a group half way through."""

import os
import pathlib
import re
import subprocess

from harness import sdks
from harness.cluster import Cluster
from harness.commands import PROGRAM
from harness.ports import free_port

HERE = pathlib.Path(__file__).resolve().parent
TOPIC, GROUP = "orders", "billing"
FILES = {"namesrv": "namesrv.properties", "broker": "broker.conf"}


class EitherProduct(Cluster):
    """A name server and a broker, by Apache's programs or ours, from the same two files."""

    def __init__(self):
        super().__init__(seconds=120)
        work = self.folder
        self.environment["ROCKETMQ_HOME"] = str(work)
        self.port_of = {"namesrv": free_port(), "broker": free_port()}
        (work / "namesrv.properties").write_text(f"listenPort={self.port_of['namesrv']}\n")
        (work / "broker.conf").write_text(f"""brokerClusterName=DefaultCluster
brokerName=broker-a
brokerId=0
brokerIP1=127.0.0.1
listenPort={self.port_of['broker']}
haListenPort={free_port()}
namesrvAddr=127.0.0.1:{self.port_of['namesrv']}
storePathRootDir={work}/store
storePathCommitLog={work}/store/commitlog
mappedFileSizeCommitLog=16777216
deleteWhen=04
fileReservedTime=48
brokerRole=ASYNC_MASTER
flushDiskType=ASYNC_FLUSH
autoCreateTopicEnable=true
""")

    def start_apache(self):
        java = [*sdks.JAVA[1:], "-Xmx1g", f"-Duser.home={self.folder}", "-cp", f"{sdks.apache_jars()}/*"]
        for role, file in FILES.items():
            self.start(role, program="java", arguments=[*java, f"org.apache.rocketmq.{role}.{role.title()}Startup", "-c", file],
                       ready="boot success")

    def start_ours(self):
        for role, file in FILES.items():
            self.start(role, arguments=["node", "--rocketmq-conf", file, "--set", "bindAddress=127.0.0.1"], ready=" ready:")

    def stop(self):
        for node in reversed(self.nodes.values()):
            node.terminate(60)

    def client(self, classes, *arguments):
        done = subprocess.run([*sdks.JAVA, *classes, "Mover",
                               *map(str, arguments)], capture_output=True, text=True, check=False,
                              timeout=200, env=dict(os.environ, NAME_SERVER=f"127.0.0.1:{self.port_of['namesrv']}"))
        if done.returncode != 0 or "MISSING" in done.stdout:
            raise AssertionError(f"{arguments} failed:\n{done.stdout[-1500:]}{done.stderr[-1500:]}")
        return [int(body) for body in re.findall(r"GOT (\d+)", done.stdout)]


def test_a_broker_moves_to_cafmq_and_back():
    with EitherProduct() as cluster:
        classes = sdks.compile_java(cluster.folder, sdks.apache_jars(), HERE / "java/Mover.java")
        consumed, sent = [], 0
        for stage, start in (("Apache's broker", cluster.start_apache), ("CafMQ", cluster.start_ours),
                             ("Apache's broker again", cluster.start_apache)):
            start()
            cluster.client(classes, "send", TOPIC, sent, sent + 100)
            sent += 100
            count = sent - len(consumed) - (0 if stage.endswith("again") else 40)
            got = cluster.client(classes, "consume", TOPIC, GROUP, count)
            consumed += got
            # Our own client reaches each of them, too.
            ours = [PROGRAM, "consume", TOPIC, "--group", f"ours-{sent}", "--from", "first", "--count", str(sent),
                    "--set", "protocol=ROCKETMQ", "-n", f"127.0.0.1:{cluster.port_of['namesrv']}"]
            seen = subprocess.run(ours, capture_output=True, text=True, timeout=60, check=False)
            if sorted(map(int, seen.stdout.split())) != list(range(sent)):
                raise AssertionError(f"our client got {len(seen.stdout.split())} of {sent} messages: {seen.stderr[-500:]}")
            print(f"{stage}: 100 messages sent, {len(got)} consumed", flush=True)
            cluster.stop()
        if sorted(consumed) != list(range(sent)):
            missing, twice = set(range(sent)) - set(consumed), len(consumed) - len(set(consumed))
            raise AssertionError(f"{len(missing)} messages were lost, and {twice} came twice")
        print(f"all {sent} messages were consumed once, by one group at both")
