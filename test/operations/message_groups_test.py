"""Message groups and keys keep their queues on topics of any type, whichever client sends them."""

import itertools
import json

import pytest
from harness import remoting
from harness.cluster import SMALL_STORE
from harness.commands import bare_environment
from harness.loopback import LoopbackCluster
from harness.ports import free_port
from harness.waiting import wait_for

SEND, UPDATE_TOPIC, GET_ROUTE, WIPE_WRITE_PERMISSION, UPDATE_STATIC_TOPIC = 310, 17, 105, 205, 513
CUSTOMERS = [f"customer-{number}" for number in range(6)]


class Brokers(LoopbackCluster):
    def __init__(self):
        super().__init__(environment=bare_environment())
        self.ports = {}

    def join(self, name):
        self.ports[name] = free_port()
        self.add_replica(name, SMALL_STORE | {"storePathRootDir": name}, brokerName=name, listenPort=self.ports[name]).start()
        wait_for(lambda: any(line.get("brokerName") == name for line in self.show()), f"{name} registers")

    def ask_name_server(self, code, **fields):
        return remoting.ask(int(self.address.split(":")[1]), code, **fields)

    def route(self, topic):
        return json.loads(self.ask_name_server(GET_ROUTE, topic=topic, acceptStandardJsonOnly="true")[1] or "{}")


@pytest.fixture
def cluster():
    with Brokers() as made:
        made.add_name_server().start()
        made.join("broker-a")
        made.join("broker-b")
        yield made


def send_of(topic, queue, body, properties):
    return remoting.request(SEND, body.encode(), a="shop", b=topic, c="TBW102", d=4, e=queue, f=0, g=1, h=0,
                            i="".join(f"{name}\x01{value}\x02" for name, value in properties.items()))


def consumed_steps(cluster, count, *options):
    steps = {}
    for line in cluster.cafmq("consume payments --from first --idle-exit 20 --count", count, *options).splitlines():
        customer, step = line.split()
        steps.setdefault(customer, []).append(int(step))
    return steps


@pytest.mark.parametrize("is_created", [True, False], ids=["created", "created by sending"])
def test_all_producers_share_the_order_across_changes(cluster, is_created):
    if is_created:
        cluster.cafmq("topic create payments --queues 2")
    turns, steps = itertools.count(), itertools.count()

    def send_with_each_producer():
        for protocol in ("CAFMQ", None, "ROCKETMQ", None):
            step = next(steps)
            for one in CUSTOMERS:
                if protocol:
                    cluster.cafmq("produce payments --message-group", one, "--set", f"protocol={protocol}", text=f"{one} {step}\n")
                    continue
                # As Java's producer without a selector: the brokers and queues take turns.
                turn, brokers = next(turns), cluster.route("payments")["brokerDatas"]
                with remoting.Connection(cluster.ports[brokers[turn % len(brokers)]["brokerName"]]) as broker:
                    broker.must(send_of("payments", turn // 3 % 2, f"{one} {step}", {"__SHARDINGKEY": one}))

    send_with_each_producer()
    cluster.cafmq("topic update payments --queues 7")
    send_with_each_producer()
    cluster.join("broker-c")
    cluster.cafmq("topic create payments --queues 7")
    send_with_each_producer()
    expected = {one: list(range(12)) for one in CUSTOMERS}
    assert consumed_steps(cluster, 72, "--group", "billing", "--orderly") == expected
    cluster.cafmq("group set audit --fifo on")
    assert consumed_steps(cluster, 72, "--group", "audit", "--pop") == expected


def test_pipelined_sends_are_forwarded_in_order_and_name_their_place(cluster):
    cluster.cafmq("topic create payments --queues 2")
    with remoting.Connection(cluster.ports["broker-a"]) as broker:
        results = broker.run(send_of("payments", step % 2, f"{one} {step}", {"__SHARDINGKEY": one})
                             for step in range(200) for one in CUSTOMERS)
    stored = cluster.ask("consume payments --group billing --from first --orderly --count 1200")
    assert {one["brokerName"] for one in stored} == {"broker-a", "broker-b"}
    assert {(one["msgId"], int(one["queueId"]), int(one["queueOffset"])) for one in results} \
        == {(one["offsetMsgId"], one["queueId"], one["queueOffset"]) for one in stored}
    assert consumed_steps(cluster, 1200, "--group", "audit", "--orderly") == {one: list(range(200)) for one in CUSTOMERS}

    head, _ = cluster.ask_name_server(WIPE_WRITE_PERMISSION, brokerName="broker-b")
    assert head["code"] != remoting.SUCCESS
    assert "brokerPermission=4" in head["remark"]

    cluster.nodes["broker-b"].stop()
    wait_for(lambda: len(cluster.route("payments")["brokerDatas"]) == 1, "broker-b leaves the route")
    for one, place in {one["body"].split()[0]: one["brokerName"] for one in stored}.items():
        with remoting.Connection(cluster.ports["broker-a"]) as broker:
            head, _ = broker.ask(send_of("payments", 0, "x", {"__SHARDINGKEY": one}))
        assert (head["code"] == remoting.SUCCESS) == (place == "broker-a"), head
    cluster.cafmq("produce payments --count 20")


def test_a_compacted_topic_has_one_broker_and_each_key_one_queue(cluster):
    def create_at(name):
        return remoting.ask(cluster.ports[name], UPDATE_TOPIC, topic="prices", defaultTopic="TBW102", readQueueNums=4, writeQueueNums=4,
                            perm=6, topicFilterType="SINGLE_TAG", order="false", attributes="+cleanup.policy=COMPACTION")[0]

    assert create_at("broker-a")["code"] == remoting.SUCCESS
    assert "is on broker broker-a" in create_at("broker-b")["remark"]
    with remoting.Connection(cluster.ports["broker-a"]) as broker:
        broker.run(send_of("prices", number % 4, "1", {"KEYS": "ab"[number // 8]}) for number in range(16))
    cluster.join("broker-c")
    cluster.cafmq("key put prices a 2")
    stored = cluster.ask("consume prices --group cache --from first --count 17")
    assert {(str(one["keys"]).strip("[]'"), one["brokerName"], one["queueId"]) for one in stored} \
        == {("a", "broker-a", 1), ("b", "broker-a", 2)}
    assert len(cluster.route("prices")["brokerDatas"]) == 1


def test_a_static_topic_keeps_the_queues_of_a_stopped_broker_in_its_route(cluster):
    for first, (name, port) in zip((0, 2), cluster.ports.items(), strict=True):
        hosted = {str(first + queue): [{"gen": 0, "queueId": queue, "bname": name, "logicOffset": 0, "startOffset": 0, "endOffset": -1}]
                  for queue in range(2)}
        mapping = {"topic": "shuffle", "bname": name, "scope": "__global__", "epoch": 1, "totalQueues": 4, "hostedQueues": hosted}
        remoting.must(port, UPDATE_STATIC_TOPIC, mapping, topic="shuffle", defaultTopic="TBW102", readQueueNums=2, writeQueueNums=2,
                      perm=6, topicFilterType="SINGLE_TAG", order="false")
    wait_for(lambda: len(cluster.route("shuffle").get("brokerDatas", [])) == 2, "both brokers are in the route")
    cluster.cafmq("produce shuffle --count 1 --message-group a")  # so the layout is agreed
    assert "orderTopicConf" not in cluster.route("shuffle")
    cluster.nodes["broker-b"].stop()
    wait_for(lambda: cluster.route("shuffle").get("orderTopicConf") == "broker-a:2;broker-b:2", "the route lists all queues")


def test_a_removed_broker_closes_the_topic_until_an_operator_opens_it(cluster):
    def send(step):
        for one in CUSTOMERS:
            cluster.cafmq("produce payments --message-group", one, text=f"{one} {step}\n")

    cluster.cafmq("topic create payments --queues 2")
    send(0)
    cluster.nodes["broker-b"].stop()
    cluster.cafmq("config set retiredBrokers=broker-b --broker broker-a")
    send(1)
    cluster.nodes["broker-b"].start()
    cluster.await_log("topic-closed")
    got = cluster.ask("consume payments --group billing --from first --orderly --idle-exit 3")
    assert {one["brokerName"] for one in got} == {"broker-a"}
    assert 6 < len(got) < 12
    cluster.cafmq("topic update payments --broker broker-b --perm rw")
    rest = cluster.ask("consume payments --group billing --from first --orderly --count", 12 - len(got))
    assert {one["brokerName"] for one in rest} == {"broker-b"}


def test_message_groups_go_on_after_a_drain_that_drops_unread_messages(cluster):
    def send(step):
        return {one: cluster.ask("produce payments --message-group", one, text=f"{one} {step}\n")[0]["brokerName"] for one in CUSTOMERS}

    cluster.cafmq("config set drainGracePeriod=0")
    cluster.cafmq("topic create payments --queues 2")
    homes = send(0)
    assert set(homes.values()) == {"broker-a", "broker-b"}
    assert cluster.ask("cluster drain broker-b --drop-unread --yes")[-1]["canStop"]
    cluster.nodes["broker-b"].stop()
    cluster.cafmq("cluster forget broker-b")
    cluster.cafmq("topic update payments --queues 3")  # a new layout needs all brokers that are not retired
    assert set(send(1).values()) == {"broker-a"}
    kept = [f"{one} {step}" for one in CUSTOMERS for step in (0, 1) if step == 1 or homes[one] == "broker-a"]
    got = cluster.cafmq("consume payments --group billing --from first --orderly --count", len(kept)).splitlines()
    assert sorted(got, key=lambda line: line.split()[0]) == kept


def test_a_cancelled_drain_no_longer_gives_up_unread_messages(cluster):
    def retired():
        return cluster.ask("config get retiredBrokers --broker broker-b")[0]["value"]

    cluster.cafmq("config set drainGracePeriod=0 retiredBrokers=lost")
    cluster.cafmq("topic create payments --queues 2")
    for step in range(2):
        sent = [cluster.ask("produce payments --message-group", one, text=f"{one} {step}\n")[0] for one in CUSTOMERS]
        assert {one["brokerName"] for one in sent} == {"broker-a", "broker-b"}
        if step == 0:
            cluster.cafmq("cluster drain broker-b --drop-unread --yes")
            assert retired() == "broker-b,lost"
            cluster.cafmq("cluster drain broker-b --cancel")
            assert retired() == "lost"
            wait_for(lambda: all(one["perm"] == 6 for one in cluster.route("payments")["queueDatas"])
                     and "orderTopicConf" not in cluster.route("payments"), "broker-b is in the layout again")
    got = cluster.cafmq("consume payments --group billing --from first --orderly --count 12").splitlines()
    assert sorted(got, key=lambda line: line.split()[0]) == [f"{one} {step}" for one in CUSTOMERS for step in (0, 1)]
