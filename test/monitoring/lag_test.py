"""What commands, the console, the metrics and Apache's tools say about a group."""

import json
import re
import urllib.request

import pytest
from harness import remoting
from harness.cluster import SECRET, SMALL_STORE
from harness.commands import secret_setting
from harness.waiting import wait_for

GET_CONSUME_STATS, GET_BROKER_CONSUME_STATS, SEND_MESSAGE, UPDATE_GROUP = 208, 317, 10, 200


def page(node, path):
    with urllib.request.urlopen(node.ready["console"] + path, timeout=30) as response:
        return response.read().decode()


def broker_port(node):
    return int(node.ready["broker"].rpartition(":")[2])


def start_consumer(cluster, topic, group, *options):
    cluster.spawn(cluster.program, "consume", topic, "--group", group, "--from", "first", *options, "-n", cluster.address, name=group)
    wait_for((cluster.folder / f"{group}.out").read_text, f"a message for {group}")


def test_all_observers_agree_on_a_filtered_backlog(cluster):
    node = cluster.standalone()
    cluster.run("topic create orders --queues 1")
    cluster.run("produce orders --tag-if paid=paid$", text="1 paid\r\n")
    cluster.run("consume orders --group billing --from first --count 1 --tags paid")
    cluster.run("consume orders --group audit --from first --count 1 --filter", "TAGS = 'paid'")
    cluster.run("produce orders --mode async --count 17000 --tag open")
    cluster.run("produce orders --mode async --count 3000 --tag paid")
    wait_for(lambda: cluster.ask("group show billing")[0]["lagAccuracy"] == "exact", "the end of the count")
    shown = cluster.ask("group show billing")[0]
    assert (shown["lag"], shown["lagAtMost"], shown["queues"][0]["lag"]) == (3000, 3000, 3000)
    assert json.loads(page(node, "/api/group?group=billing"))["group"]["lag"] == 3000
    metrics = page(node, "/metrics")
    assert re.search(r'^rocketmq_consumer_lag_messages\{.*"billing".*\} 3000$', metrics, re.M)
    assert re.search(r'^cafmq_consumer_lag_accuracy\{.*"audit"\} 1$', metrics, re.M)
    for code in (GET_CONSUME_STATS, GET_BROKER_CONSUME_STATS):
        assert b'"brokerOffset":20001,"consumerOffset":1,' in remoting.ask(broker_port(node), code, consumerGroup="billing")[1]
    remoting.must(broker_port(node), UPDATE_GROUP, {"groupName": "billing", "attributes": {"+progress.filtered": "true"}})
    for code in (GET_CONSUME_STATS, GET_BROKER_CONSUME_STATS):
        assert b'"brokerOffset":3001,"consumerOffset":1,' in remoting.ask(broker_port(node), code, consumerGroup="billing")[1]
    wait_for(lambda: abs(cluster.ask("group show audit")[0]["lag"] - 3000) < 200, "an estimate near the truth")
    assert "lag ~" in cluster.cafmq("group show audit")
    bound = re.search(r"up to ([\d,]+) unread", cluster.run("group delete audit").stderr)
    assert int(bound[1].replace(",", "")) > 3200


def test_apaches_tools_get_a_dropped_topic_only_by_its_name(cluster):
    port = broker_port(cluster.standalone())
    for topic in ("old", "new"):
        cluster.run(f"topic create {topic} --queues 1")
        cluster.run(f"produce {topic} --count 6")
    cluster.run("consume old --group billing --from first --count 1")
    backlog = b'"topic":"old"}:{"brokerOffset":6,"consumerOffset":1,'
    assert backlog in remoting.ask(port, GET_CONSUME_STATS, consumerGroup="billing")[1]
    start_consumer(cluster, "new", "billing")
    for code in (GET_CONSUME_STATS, GET_BROKER_CONSUME_STATS):
        body = remoting.ask(port, code, consumerGroup="billing")[1]
        assert b'"new"' in body
        assert b'"old"' not in body
    assert backlog in remoting.ask(port, GET_CONSUME_STATS, consumerGroup="billing", topic="old")[1]


def test_the_offset_of_a_popping_lane_passes_no_unread_message(cluster):
    port = broker_port(cluster.standalone())
    cluster.run("topic create orders --queues 1")
    cluster.run("group set billing")
    cluster.run("group lane create billing canary --filter", "TAGS = 'test'")
    for group, tag in {"billing": "real", "canary": "test"}.items():
        cluster.run(f"produce orders --count 1 --tag {tag}")
        start_consumer(cluster, "orders", group, "--pop")
    cluster.run("group set canary --consuming off")
    cluster.run("produce orders --count 5 --tag test")
    cluster.run("produce orders --count 50 --tag real")
    wait_for(lambda: cluster.ask("group show canary")[0]["lag"] == 5, "the lane's lag")
    for code in (GET_CONSUME_STATS, GET_BROKER_CONSUME_STATS):
        assert b'"brokerOffset":57,"consumerOffset":2,' in remoting.ask(port, code, consumerGroup="canary")[1].split(b'"canary":')[-1]


@pytest.mark.parametrize("credential", ["certificate", "password"])
def test_a_dropped_topic_has_no_lag_and_can_be_removed(cluster, credential):
    node = cluster.add("node", {"namesrv": {"listenPort": cluster.ports[9876]},
                                "broker": {"listenPort": cluster.ports[10911], "brokerIP1": "127.0.0.1"}, "store": SMALL_STORE})
    cluster.secure()
    cluster.address = node.start().ready["nameServer"]
    user = []
    if credential == "password":
        cluster.add_user("alice", "Topic:* Get", "Group:billing Get,Update")
        user = ["--config", cluster.security / "admin.json", "--set", "accessKey=alice", "--set", secret_setting(SECRET)]
    assert cluster.cafmq("group set billing").startswith("created group billing:")
    assert cluster.cafmq("group set billing").startswith("group billing:")
    for topic in ("old", "new"):
        cluster.run(f"topic create {topic} --queues 1")
        cluster.run(f"produce {topic} --count 1")
    cluster.run("consume old --group billing --from first --count 1")
    cluster.run("produce old --count 5")
    assert cluster.ask("group show billing", *user)[0]["lag"] == 5
    start_consumer(cluster, "new", "billing")
    wait_for(lambda: cluster.ask("group show billing", *user)[0]["lag"] == 0, "no lag")
    assert "cafmq group remove-topic billing old" in cluster.cafmq("doctor", code=None)
    assert "subscribe to topic new" in cluster.run("group remove-topic billing new", *user, code=1).stderr
    cluster.run("group set billing --consuming off")
    assert "is paused" in cluster.run("group remove-topic billing old", *user, code=1).stderr
    assert "paused" in cluster.cafmq("group list")
    assert "group billing: it is paused" in cluster.cafmq("doctor", code=None)
    cluster.run("group set billing --consuming on")
    assert "paused" not in cluster.cafmq("group list")
    assert "5 unread messages of topic old" in cluster.run("group remove-topic billing old", *user).stderr
    node.kill()
    node.start()
    assert "has no offsets in topic old" in cluster.run("group remove-topic billing old", *user, code=3).stderr


def test_doctor_finds_unordered_fifo_groups_and_transactions_without_a_producer(cluster):
    node = cluster.standalone()
    cluster.run("topic create payments --queues 1")
    remoting.must(broker_port(node), SEND_MESSAGE, b"half", producerGroup="shop", topic="payments", defaultTopic="TBW102",
                  defaultTopicQueueNums=1, queueId=0, sysFlag=4, bornTimestamp=1, flag=0,
                  properties="TRAN_MSG\1true\2PGROUP\1shop\2UNIQ_KEY\1ABC\2")
    cluster.run("topic create orders --queues 1 --type fifo")
    cluster.run("produce orders --count 1 --property __SHARDINGKEY=a")
    cluster.run("group set fifo --fifo on")
    for group, options in {"pulls": [], "pops": ["--pop"], "locks": ["--orderly"], "fifo": ["--pop"]}.items():
        start_consumer(cluster, "orders", group, *options)
    assert {one["group"] for one in cluster.ask("doctor", code=None) if "without order" in one["what"]} == {"pulls"}
    wait_for(lambda: "producer group shop has open transactions" in cluster.cafmq("doctor", code=None), "the finding", interval=1)
