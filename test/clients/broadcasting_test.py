"""Java's broadcasting consumer misses nothing when queues are added or removed."""

import signal
import subprocess
import time
from pathlib import Path

import pytest
from harness import sdks
from harness.cluster import SMALL_STORE
from harness.waiting import wait_for


@pytest.fixture
def jars():
    """A private network cannot download them."""
    return sdks.remoting_jars()


def test_fewer_queues_wait_for_the_listener(cluster):
    cluster.standalone()
    cluster.run("topic create prices --queues 2")
    cluster.run("produce prices --count 6")
    options = sdks.compile_java(cluster.folder, sdks.remoting_jars(), Path(__file__).parent / "java/Broadcaster.java")
    consumer = cluster.spawn(*sdks.JAVA, *options, "Broadcaster", cluster.address, "CONSUME_FROM_FIRST_OFFSET",
                             name="java", stdin=subprocess.PIPE)
    wait_for(lambda: (cluster.folder / "java.out").read_text().count("received") == 6, "the deliveries")
    update = cluster.spawn(cluster.program, "topic", "update", "prices", "--queues", "1", "-n", cluster.address, name="update")
    wait_for(lambda: "3 by caches" in (cluster.folder / "update.log").read_text(), "the command to wait")
    with pytest.raises(subprocess.TimeoutExpired):
        update.wait(20)  # longer than a pull, which would count for a client that reports nothing
    consumer.stdin.close()
    assert update.wait(30) == 0


@pytest.mark.parametrize("is_cluster_wide", [True, False])
def test_added_queues_are_read_from_their_start(cluster, is_cluster_wide):
    scope = [] if is_cluster_wide else ["--broker", "broker-a"]
    node = cluster.start("node", {"namesrv": {"listenPort": cluster.ports[9876]}, "store": SMALL_STORE,
                                  "broker": {"listenPort": cluster.ports[10911], "brokerIP1": "127.0.0.1"}})
    cluster.address = node.ready["nameServer"]
    cluster.run("topic create prices --queues 1", *scope)
    cluster.run("produce prices", text="old\n")
    options = sdks.compile_java(cluster.folder, sdks.remoting_jars(), Path(__file__).parent / "java/Broadcaster.java")

    def start(name):
        consumer = cluster.spawn(*sdks.JAVA, *options, f"-Drocketmq.client.name={name}", "-Drocketmq.client.rebalance.waitInterval=1000",
                                 f"-Drocketmq.client.localOffsetStoreDir={cluster.folder / name}",
                                 "Broadcaster", cluster.address, "CONSUME_FROM_LAST_OFFSET", name=name, stdin=subprocess.DEVNULL)
        wait_for(lambda: cluster.run("produce prices", text="probe\n") and received(name, "probe"), f"{name} to start", interval=1)
        return consumer

    def received(name, body):
        return (cluster.folder / f"{name}.out").read_text().count(f"received {body}")

    first = start("first")
    first.send_signal(signal.SIGSTOP)  # it learns of the queues after their first messages
    cluster.run("topic update prices --queues 3", *scope)
    node.kill()
    node.start()
    cluster.run("produce prices --mode sync", text="added\n" * 12)
    first.send_signal(signal.SIGCONT)
    wait_for(lambda: received("first", "added") == 12, "the messages of added queues")
    first.send_signal(signal.SIGSTOP)
    cluster.start("second-broker", {"store": SMALL_STORE | {"storePathRootDir": "second"}, "broker": {
        "brokerName": "broker-b", "brokerIP1": "127.0.0.1", "listenPort": cluster.ports[10921], "namesrvAddr": cluster.address}})
    if not is_cluster_wide:  # the consumer comes before the broker's next comparison with its peer
        cluster.run("topic create prices --queues 3 --broker broker-b")
    wait_for(lambda: "broker-b" in cluster.cafmq("topic show prices"), "the topic on the new broker")
    cluster.run("produce prices --mode sync", text="spread\n" * 12)
    first.send_signal(signal.SIGCONT)
    wait_for(lambda: received("first", "spread") == 12, "the messages of an added broker")
    start("late")
    assert [received("first", body) for body in ("old", "added", "spread")] == [0, 12, 12]
    assert [received("late", body) for body in ("old", "added", "spread")] == [0, 0, 0]


@pytest.mark.parametrize("uses_vip_channel", ["false", "true"])
def test_offline_member_reads_added_queues_and_brokers(jars, private_machines, cluster, uses_vip_channel):
    def start_broker(name, port):
        cluster.start(name, {"store": SMALL_STORE | {"storePathRootDir": name}, "broker": {
            "brokerName": name, "brokerIP1": "127.0.0.1", "listenPort": port, "vipListenPort": port - 2, "namesrvAddr": cluster.address}})

    def start_member(name):
        return cluster.spawn(*sdks.JAVA, *options, "-Drocketmq.client.rebalance.waitInterval=1000",
                             f"-Dcom.rocketmq.sendMessageWithVIPChannel={uses_vip_channel}",
                             f"-Drocketmq.client.localOffsetStoreDir={cluster.folder / 'offsets'}",
                             "Broadcaster", cluster.address, "CONSUME_FROM_LAST_OFFSET", name=name, stdin=subprocess.DEVNULL)

    def received(name, body):
        return (cluster.folder / f"{name}.out").read_text().count(f"received {body}")

    options = sdks.compile_java(cluster.folder, jars, Path(__file__).parent / "java/Broadcaster.java")
    cluster.address = cluster.start("names", {"namesrv": {"listenPort": 9876}}).ready["nameServer"]
    start_broker("broker-a", 10911)
    cluster.run("topic create prices --queues 1")
    member = start_member("before")
    wait_for(lambda: cluster.run("produce prices", text="probe\n") and received("before", "probe"), "the member to start", interval=1)
    wait_for(lambda: any("queueId" in one.read_text() for one in cluster.folder.glob("offsets/**/offsets.json")), "its saved offset")
    member.kill()
    member.wait()
    cluster.run("topic update prices --queues 3")
    start_broker("broker-b", 10921)
    wait_for(lambda: "broker-b" in cluster.cafmq("topic show prices"), "the topic on the new broker")
    cluster.run("produce prices --mode sync", text="added\n" * 12)
    time.sleep(3)  # broker-b asks for the members while this one is offline
    start_member("after")
    wait_for(lambda: received("after", "added") == 12, "the messages of all queues", 90)
