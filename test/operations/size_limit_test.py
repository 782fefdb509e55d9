"""Size limits of topics, with real processes."""

import json
import re

import pytest
from harness.controlled import ControlledCluster
from harness.remoting import Connection, request
from harness.single_node import SingleNode
from harness.waiting import wait_for

KIB, MIB = 1 << 10, 1 << 20
SEND, UPDATE_TOPIC, SYSTEM_BUSY = 10, 17, 2


def usage(cluster, topic):
    return cluster.ask("topic show", topic)[0]


def send(cluster, topic, count, *more, **options):
    return cluster.run("produce", topic, "--count", count, "--size", 1000, *more, **options)


def fill(cluster, topic, *more):
    """Returns the text of the refusal."""
    refused = send(cluster, topic, 300, "--set", "batchBytesMax=4096", *more, code=1)
    return refused.stderr


@pytest.mark.parametrize("protocol", ["CAFMQ", "ROCKETMQ"])
def test_a_full_topic_refuses_sends_until_it_is_consumed(protocol):
    with SingleNode() as node:
        node.boot()
        node.cafmq("topic create orders --size-limit 100K")
        assert "topic orders is at its size limit of 100KiB" in fill(node, "orders", "--set", f"protocol={protocol}")
        full = usage(node, "orders")
        assert 90 * KIB < full["topicBytes"] <= full["sizeLimitBytes"] == 100 * KIB
        assert "at the limit of 100 KiB, sends are refused" in node.cafmq("topic show orders").replace(".0", "")
        assert "topic orders is at its size limit" in node.run("doctor", code=1).stdout
        send(node, "bills", 300)
        wait_for(lambda: re.search(rf'cafmq_topic_size_bytes{{.*topic="orders".*}} {full["topicBytes"]}\n', node.metrics()), "the size")
        wait_for(lambda: re.search(r'cafmq_topic_size_limit_bytes{.*topic="orders".*policy="refuse"} 102400\n', node.metrics()),
                 "the limit")
        assert json.loads(node.page("/api/topic?topic=orders"))["sizeLimits"][0]["bytes"] == full["topicBytes"]

        node.server.kill()
        node.boot()
        assert usage(node, "orders")["topicBytes"] == full["topicBytes"]
        stored = sum(one["maxOffset"] for one in node.ask("topic show orders"))
        assert len(node.ask("consume orders --group billing --from first --count", stored)) == stored
        wait_for(lambda: usage(node, "orders")["unconsumedBytes"] == 0, "the commits")
        send(node, "orders", 50)
        wait_for(lambda: usage(node, "orders")["topicBytes"] <= 100 * KIB, "the expiry of consumed messages")
        assert len(node.ask("consume orders --group billing --count 50")) == 50
        node.cafmq("doctor")


def test_apaches_requests_set_the_limit_and_get_the_cause():
    with SingleNode() as node:
        node.boot()
        with Connection(node.broker_port) as broker:
            def update(attributes):
                return broker.ask(request(UPDATE_TOPIC, topic="orders", defaultTopic="TBW102", readQueueNums=1, writeQueueNums=1, perm=6,
                                          topicFilterType="SINGLE_TAG", order="false", attributes=attributes))[0]

            def send_one():
                return broker.ask(request(SEND, b"x" * 700, producerGroup="shop", topic="orders", defaultTopic="TBW102", queueId=0,
                                          defaultTopicQueueNums=1, sysFlag=0, bornTimestamp=1, flag=0))[0]

            assert "size.limit is '10'" in update("+size.limit=10")["remark"]
            assert update("+size.limit=1K")["code"] == 0
            assert send_one()["code"] == 0
            refused = send_one()
            assert refused["code"] == SYSTEM_BUSY and "size limit of 1KiB" in refused["remark"]
            assert update("-size.limit")["code"] == 0
            assert send_one()["code"] == 0


def test_a_topic_that_expires_by_size_does_not_fill_the_disk(cluster):
    cluster.standalone(f"store.mappedFileSizeCommitLog={MIB}", "store.cleanResourceInterval=500")
    cluster.cafmq("topic create clicks --size-limit 1M --at-limit expire")
    cluster.cafmq("produce orders", text="unread\n")
    send(cluster, "clicks", 30_000, "--mode", "async")
    wait_for(lambda: len(list(cluster.folder.glob("store/**/commitlog/*"))) <= 6, "the deletion of segments")
    assert MIB - 2 * KIB < usage(cluster, "clicks")["topicBytes"] <= MIB
    assert cluster.cafmq("consume orders --group audit --from first --count 1") == "unread\n"


def test_a_new_master_has_the_same_size_and_limit():
    with ControlledCluster() as cluster:
        cluster.boot()
        cluster.add_broker("broker-a")
        cluster.cafmq("topic create orders --size-limit 100K")
        cluster.cafmq("topic create clicks --size-limit 100K --at-limit expire")
        send(cluster, "clicks", 300)
        fill(cluster, "orders")
        before = [usage(cluster, topic)["topicBytes"] for topic in ("orders", "clicks")]
        assert all(90 * KIB < one <= 100 * KIB for one in before)
        cluster.replicas("broker-a")[0].kill()
        wait_for(lambda: send(cluster, "bills", 1, code=None).returncode == 0, "the failover")
        assert [usage(cluster, topic)["topicBytes"] for topic in ("orders", "clicks")] == before
        assert "size limit" in fill(cluster, "orders")


def test_delayed_messages_count_and_leave_the_disk_with_their_topic(cluster):
    def segments():
        return len(list(cluster.folder.glob("store/**/commitlog/*")))

    cluster.standalone(f"store.mappedFileSizeCommitLog={MIB}", "store.cleanResourceInterval=500")
    cluster.cafmq("topic create orders --size-limit 100K")
    assert "are delayed messages" in fill(cluster, "orders", "--delay", "2d")
    full = usage(cluster, "orders")
    assert 90 * KIB < full["pendingBytes"] == full["topicBytes"] < 110 * KIB
    cluster.cafmq("produce bills", text="unread\n")
    cluster.cafmq("topic update orders --size-limit none")
    send(cluster, "orders", 20_000, "--delay", "2d", "--mode", "async")
    assert usage(cluster, "orders")["topicBytes"] > 20 * MIB and segments() > 20
    (loss,) = cluster.ask("topic delete orders")[0]["plan"]["losses"]
    assert loss["kind"] == "pending" and (loss["count"] > 20_000 or (loss["accuracy"] == "at-least" and loss["count"] > 0))
    wait_for(lambda: segments() <= 4, "the deletion of segments")
    assert sum(one.stat().st_size for one in cluster.folder.glob("store/**/retained/*")) < MIB
    assert cluster.cafmq("consume bills --group audit --from first --count 1") == "unread\n"


def test_a_burst_of_delayed_messages_is_shown_whole_and_with_the_limit(cluster):
    cluster.standalone()
    cluster.cafmq("topic create orders --size-limit 500M")
    summary = cluster.cafmq("produce orders --count 100000 --size 100 --delay 2d")
    shown = usage(cluster, "orders")
    assert shown["sizeLimitBytes"] == 500 * MIB
    assert shown.get("topicBytes", MIB * 20) >= MIB * 20  # it is left out while it is being counted
    assert not re.search(r"\d +\d[\d,]* +\d[\d,]* +\d", summary), "the offsets are those of the timers"


def test_doctor_does_not_give_one_topic_the_drops_of_two(cluster):
    cluster.standalone("store.cleanResourceInterval=500")
    for topic in ("clicks", "views"):
        cluster.cafmq(f"topic create {topic} --size-limit 100K --at-limit expire")
        cluster.run(f"consume {topic} --group of-{topic} --idle-exit 1", code=3)
        send(cluster, topic, 300, "--batch", 10)
        wait_for(lambda name=topic: f"topic {name} expired" in cluster.run("doctor", code=None).stdout, "the drop")
        assert ("several cases" in cluster.run("doctor", code=None).stdout) == (topic == "views")


@pytest.mark.parametrize("options", ["", "--pop", "--set protocol=ROCKETMQ", "--pop --set protocol=ROCKETMQ"])
def test_a_consumer_holds_a_topic_that_is_created_after_it_has_left(cluster, options):
    cluster.standalone("store.cleanResourceInterval=500")
    for topic in ("orders", "oders"):
        cluster.run(f"consume {topic} --group away --idle-exit 1 {options}", code=None)
    assert "group remove-topic away oders" in cluster.cafmq("group show away")
    cluster.ask("group remove-topic away oders")
    assert "oders" not in cluster.cafmq("group show away")
    cluster.cafmq("topic create orders")
    send(cluster, "orders", 300)
    cluster.cafmq("consume orders --group fast --count 300")
    cluster.ask("topic update orders --size-limit 100K")
    wait_for(lambda: "let group away catch up" in send(cluster, "orders", 1, code=None).stderr, "the refusal")
    assert len(cluster.cafmq(f"consume orders --group away --count 300 {options}").splitlines()) == 300


def test_the_size_of_a_tiered_topic_is_estimated():
    count = 6000
    with SingleNode() as node:
        node.boot(f"store.tieredStoreFilePath={node.folder / 'tier'}", f"store.mappedFileSizeCommitLog={MIB}",
                  "store.cleanResourceInterval=200", "store.fileReservedTime=0", "store.tieredStoreFileReservedTime=720",
                  "store.deleteWhen=" + ";".join(f"{hour:02}" for hour in range(24)))
        node.cafmq("topic create orders")
        send(node, "orders", 1)
        total = count * usage(node, "orders")["topicBytes"]
        send(node, "orders", count - 1, "--mode", "async")
        wait_for(lambda: usage(node, "orders")["topicBytes"] < total / 2, "the upload")
        size = json.loads(node.page("/api/topic-size?topic=orders"))
        assert not size["isExact"] and 0.95 * total < size["bytes"] < 1.05 * total
        send(node, "orders", 2000, "--mode", "async", "--delay", "2d")
        assert json.loads(node.page("/api/topic-size?topic=orders"))["bytes"] == size["bytes"] + usage(node, "orders")["pendingBytes"]
