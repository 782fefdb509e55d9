"""Sends five times their disks through three replicas with a tier in S3.

Masters are killed, one loses its disk, and the bucket goes away and hangs. Apache's Java client reads everything from offset 0.
Then a broker is rebuilt from the bucket alone, and a deleted topic leaves the bucket.
Each disk is a tmpfs in a mount namespace of the test. The bucket is SeaweedFS, and all traffic stays on loopback."""

import functools
import json
import re
import shutil
import signal
import time
from pathlib import Path
from typing import Any

from harness import namespaces, waiting
from harness.cluster import Cluster
from harness.commands import PROGRAM, bare_environment, expect
from harness.ports import LOOPBACK, free_port
from harness.process import Child
from harness.sdks import compiled_java
from harness.seaweed import Bucket, TierRelay
from lib.processes import BenchError, parsed
from peers.rocketmq_proxy import SDK, jars
from tier_sides import load_command, metric_at, result_of

BODY_BYTES = 4000
QUEUES = 4
LIMIT_SECONDS = 120
wait_for = functools.partial(waiting.wait_for, seconds=LIMIT_SECONDS, interval=0.3)


class TieredCluster(Cluster):
    not_kept = ("weed",)

    def boot(self, disk_bytes: int) -> None:
        self.disk_bytes, self.sent = disk_bytes, 0
        for name in "123":
            (self.folder / name).mkdir()
            self.enter_context(namespaces.private_mount(self.folder / name, "-t", "tmpfs", "-o", f"size={disk_bytes}", "tmpfs"))
        self.bucket = Bucket(self, self.folder)
        self.relay = TierRelay(self, self.bucket, self.folder)
        controller = free_port()
        self.start("names", {"namesrv": {"listenPort": free_port(), "bindAddress": LOOPBACK}, "controller": {
            "listenPort": controller, "bindAddress": LOOPBACK, "controllerPeers": f"{LOOPBACK}:{controller}", "controllerId": 1,
            "controllerStorePath": str(self.folder / "controller")}})
        for name in "123":
            self.start(name, {"console": {"listenPort": 0}, "broker": {
                "brokerName": "a", "brokerId": int(name), "listenPort": free_port(), "brokerIP1": LOOPBACK, "bindAddress": LOOPBACK,
                "namesrvAddr": self.address, "controllerAddr": f"{LOOPBACK}:{controller}", "registerNameServerPeriod": 1000,
                "brokerRole": "SYNC_MASTER", "minInSyncReplicas": 2}, "store": {
                "storePathRootDir": str(self.store(name)), "mappedFileSizeCommitLog": disk_bytes // 32 // 4096 * 4096,
                "mappedFileSizeConsumeQueue": 60_000, "maxHashSlotNum": 5000, "maxIndexNum": 20_000, "cleanResourceInterval": 200,
                "tieredStoreFilePath": self.relay.location("tier"), "tieredStoreDeleteDelay": 2000}})

    def store(self, name: str) -> Path:
        return self.folder / name / "store"

    def restart(self, *names: str) -> None:
        for name in names:
            self.nodes[name].start()

    def on_store(self, verb: str, name: str) -> Any:
        return result_of([PROGRAM, "store", verb, str(self.store(name)), "--config", str(self.nodes[name].file), "--json"])

    def master(self) -> Any:
        """Its status, once both slaves are in sync."""
        return wait_for(lambda: [one for one in self.masters().values() if sum(slave["inSync"] for slave in one["slaves"]) == 2],
                        "three replicas in sync")[0]

    def java(self, *words: object) -> Child:
        child = Child(load_command(self.folder, self.address, "orders", *words))
        self.callback(child.kill)
        return child

    def send(self, disks: float) -> Child:
        count = int(disks * self.disk_bytes / BODY_BYTES)
        self.sent += count
        return self.java("send", self.sent - count, count, BODY_BYTES)

    def data_objects(self) -> int:
        status, listing = self.bucket.exchange("GET", "?list-type=2&prefix=tier")
        if status != 200:
            raise BenchError(f"the listing has failed with {status}")
        return sum(b"/catalog/" not in key for key in re.findall(rb"<Key>(.*?)</Key>", listing))


def finish(client: Child) -> Any:
    if client.wait(8 * LIMIT_SECONDS) != 0:
        raise BenchError(f"the Java client has failed: {client.tail()}")
    return parsed(client.lines[-1])


def kill_master_during_upload(cluster: TieredCluster, *, wipes: bool) -> None:
    name = str(cluster.master()["member"])
    writes = cluster.relay.writes
    sender = cluster.send(1.25)
    wait_for(lambda: cluster.relay.writes >= writes + 4, "uploads", interval=0.002)
    cluster.nodes[name].kill()
    finish(sender)
    if wipes:
        shutil.rmtree(cluster.store(name))
    cluster.restart(name)
    expect(str(cluster.master()["member"]) != name, f"the {'wiped' if wipes else 'killed'} master {name} is in sync again")


def fill_disks_during_outage(cluster: TieredCluster) -> None:
    console = cluster.nodes[str(cluster.master()["member"])].ready["console"]
    wait_for(lambda: metric_at(console, "cafmq_tier_pending_bytes") == 0, "all full segments are uploaded")
    cluster.relay.is_down = True
    before = cluster.sent
    finish(cluster.send(0.25))
    wait_for(lambda: metric_at(console, r'cafmq_unhealthy\S*"tier_problem"'), "sends continue without the bucket, and an alert is raised")
    reader, sender = cluster.java("read", QUEUES), cluster.send(1)
    wait_for(lambda: metric_at(console, "cafmq_tier_pending_bytes") > cluster.disk_bytes / 2
             and not metric_at(console, "cafmq_accepts_messages"), "a full disk refuses sends")
    cluster.bucket.process.send_signal(signal.SIGSTOP)
    cluster.relay.is_down = False
    time.sleep(12)
    cluster.bucket.process.send_signal(signal.SIGCONT)
    finish(sender)
    read = finish(reader)
    expect(read["failures"] > 0 and read["distinct"] >= before, "a reader gets errors during the outage, and skips nothing")


def replay_with_grpc(cluster: TieredCluster, console: str) -> None:
    cluster.ask("group", "set", "replay")
    cluster.ask("group", "reset", "replay", "--topic", "orders", "--to", "first")
    reads = metric_at(console, "cafmq_tier_reads_total")
    program = compiled_java(Path(__file__).resolve().with_name("GrpcReplay.java"), jars(*SDK))
    client = Child(["java", f"-Duser.home={cluster.folder}", *program, cluster.address, "orders", "replay", "2000"])
    cluster.callback(client.kill)
    expect(finish(client)["missing"] == 0 and metric_at(console, "cafmq_tier_reads_total") > reads, "the gRPC SDK pops from the tier")


def rebuild(cluster: TieredCluster) -> None:
    master = str(cluster.master()["member"])
    wait_for(lambda: metric_at(cluster.nodes[master].ready["console"], "cafmq_tier_pending_bytes") == 0, "all full segments are uploaded")
    for name in ["names", *sorted("123", key=lambda one: one == master)]:
        cluster.nodes[name].terminate(15)
    tiered = cluster.on_store("verify", master)["tierMessages"]
    expect(tiered > 0.98 * cluster.sent, f"store verify finds {tiered} intact messages in the tier")
    for name in "123":
        shutil.rmtree(cluster.store(name))
    cluster.on_store("rebuild", "1")
    cluster.restart("names", "1")
    port = json.loads(cluster.nodes["1"].file.read_text())["broker"]["listenPort"]
    cluster.ask("cluster", "promote", "a", "1", "--force", "--at", f"{LOOPBACK}:{port}")
    cluster.restart("2", "3")
    cluster.master()
    expect(finish(cluster.java("check", QUEUES))["messages"] == tiered, "a rebuilt broker serves them all")


def run(cluster: TieredCluster) -> None:
    cluster.master()
    cluster.ask("topic", "create", "orders", "--queues", str(QUEUES))
    kill_master_during_upload(cluster, wipes=False)
    fill_disks_during_outage(cluster)
    kill_master_during_upload(cluster, wipes=True)
    kill_master_during_upload(cluster, wipes=False)
    expect(finish(cluster.java("check", QUEUES))["distinct"] == cluster.sent, f"the Java client reads all {cluster.sent} messages")
    console = cluster.nodes[str(cluster.master()["member"])].ready["console"]
    wait_for(lambda: cluster.data_objects() == metric_at(console, "cafmq_tier_objects"), "the bucket has no orphans")
    replay_with_grpc(cluster, console)
    rebuild(cluster)
    objects = cluster.data_objects()
    cluster.ask("topic", "delete", "orders", "--yes")
    time.sleep(5)
    expect(cluster.data_objects() >= objects, "a rebuilt broker deletes nothing of its original")
    cluster.ask("config", "set", "tieredStoreDeleteInherited=true", "--broker", "a")
    wait_for(lambda: cluster.data_objects() == 0, "with tieredStoreDeleteInherited, the deleted topic leaves the bucket")


def test_five_times_the_disks(options):
    load_command(Path(), "")  # installs what is missing
    jars(*SDK)
    with TieredCluster(environment=bare_environment(), seconds=LIMIT_SECONDS) as cluster:
        cluster.boot(options.megabytes * 200_000)
        run(cluster)
