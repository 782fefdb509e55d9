"""The commands, the console and the metric of topics that deduplicate, with real processes."""

import json
import re
from collections.abc import Iterator

import pytest
from harness.cluster import SMALL_STORE, Cluster
from harness.commands import Json, bare_environment, secret_setting
from harness.loopback import LoopbackCluster
from harness.remoting import Connection, request
from harness.single_node import SingleNode
from harness.waiting import wait_for

SEND, QUERY_MESSAGE, UPDATE_TOPIC = 310, 12, 17
LINES = "".join(f"order {number}\n" for number in range(20))
PROTOCOLS = ["CAFMQ", "ROCKETMQ"]


@pytest.fixture
def node() -> Iterator[SingleNode]:
    with SingleNode() as made:
        made.boot()
        made.cafmq("topic create payments --deduplicate 1h")
        yield made


@pytest.fixture
def two_brokers() -> Iterator[LoopbackCluster]:
    with LoopbackCluster(environment=bare_environment()) as made:
        made.add_name_server().start()
        for name in ("broker-a", "broker-b"):
            made.add_replica(name, SMALL_STORE | {"storePathRootDir": name}, brokerName=name, drainGracePeriod=0,
                             clusterSyncInterval=1000).start()
        wait_for(lambda: len(made.masters()) == 2, "both brokers register")
        made.cafmq("topic create payments --deduplicate 1h")
        yield made


def stored(cluster: Cluster, topic: str = "payments") -> int:
    return sum(one["maxOffset"] for one in cluster.ask("topic show", topic))


def pay(cluster: Cluster, *options: object, key: str = "order-17", text: str = "17.50\n") -> list[Json]:
    return cluster.ask("produce payments --dedup-key", key, *options, text=text)


def repeats_of(cluster: Cluster, message: str, count: int) -> list[Json]:
    """A note is stored after the response to its repeat."""
    def listed() -> list[Json]:
        return [line for line in cluster.ask("message trace", message, code=None) if "repeat" in line]
    wait_for(lambda: len(listed()) == count, f"{count} repeats of {message}")
    return listed()


def send_as(broker: Connection, message: str, topic: str = "payments") -> None:
    """As one of Apache's clients, which keeps the id of a repeat."""
    broker.must(request(SEND, b"17.50", a="shop", b=topic, c="TBW102", d=4, e=0, f=0, g=1, h=0,
                        i=f"UNIQ_KEY\x01{message}\x02DEDUP_KEY\x01order-17\x02"))


def test_the_window_is_set_shown_and_removed(node: SingleNode) -> None:
    def windows() -> tuple[int, list[str]]:
        return (node.ask("topic show payments")[0]["deduplicationWindowSeconds"],
                json.loads(node.page("/api/topic?topic=payments"))["deduplicationWindows"])

    assert windows() == (3600, ["1h"])
    assert "deduplication window on broker-a: 1h\n" in node.cafmq("topic show payments")
    with Connection(node.broker_port) as broker:
        broker.must(request(UPDATE_TOPIC, topic="payments", defaultTopic="TBW102", readQueueNums=4, writeQueueNums=4, perm=6,
                            topicFilterType="SINGLE_TAG", order="false", attributes="+deduplication.window=120m"))
    assert node.ask("topic create payments --deduplicate 2h")[0]["outcome"] == "unchanged"
    assert "cafmq topic update payments --deduplicate 90s" in node.cafmq("topic create payments --deduplicate 90s", code=1)
    pay(node)
    shorter = node.run("topic update payments --deduplicate 90s")
    assert shorter.stdout.endswith("90s\n") and not shorter.stderr
    node.cafmq("topic update payments --perm rw")
    assert windows() == (90, ["90s"])
    for wrong in ("0", "0s", "73h", "4d", "1.5h", "soon", "-1", "24"):
        refusal = node.run(f"topic update payments --deduplicate={wrong}", code=2).stderr
        assert "--deduplicate is a time from 1s to 72h with its unit" in refusal
    node.cafmq("topic update payments --deduplicate none")
    assert windows() == (0, ["none"])
    assert not pay(node)[0]["repeat"] and stored(node) == 2


def test_an_empty_option_of_a_topic_is_refused(node: SingleNode) -> None:
    before = node.cafmq("topic list"), node.cafmq("topic show payments")
    for option in ("--deduplicate", "--retention", "--size-limit", "--at-limit", "--type", "--perm", "--broker", "--cluster"):
        for command in ("topic create refunds", "topic update payments"):
            assert f"{option}: it is empty" in node.run(command, option, "", code=2).stderr
    for option in ("--queues", "--read-queues", "--write-queues"):
        assert option in node.run("topic update payments", option, "", code=2).stderr
    assert "--broker: it is empty" in node.run("topic delete payments --yes --broker", "", code=2).stderr
    assert (node.cafmq("topic list"), node.cafmq("topic show payments")) == before


@pytest.mark.parametrize("window", ["none", "10m"])
def test_different_windows_are_reported_with_their_remedy(two_brokers: Cluster, window: str) -> None:
    def findings() -> list[str]:
        return [one["what"] for one in two_brokers.ask("doctor", code=None) if one["state"] == "disagreement"]

    remedy = "topic update payments --deduplicate 1h"
    assert "--broker" in two_brokers.run("topic update payments --broker broker-b --deduplicate", window, code=1).stderr
    port = json.loads(two_brokers.nodes["broker-b"].file.read_text())["broker"]["listenPort"]
    with Connection(port) as broker:  # as mqadmin does
        broker.must(request(UPDATE_TOPIC, topic="payments", defaultTopic="TBW102", readQueueNums=4, writeQueueNums=4, perm=6,
                            topicFilterType="SINGLE_TAG", order="false",
                            attributes="-deduplication.window" if window == "none" else f"+deduplication.window={window}"))
    assert two_brokers.cafmq("topic show payments").endswith(
        f"deduplication window on broker-a: 1h\ndeduplication window on broker-b: {window}\n"
        f"the windows differ, so repeats can be stored; run cafmq {remedy}\n")
    warning = ("cafmq: repeats can be stored, because topic payments has no deduplication window on broker-b; "
               f"to change that: cafmq {remedy}\n")
    sent = two_brokers.run("produce payments --dedup-key order", text=LINES, code=None)
    assert (warning in sent.stderr) if window == "none" else (sent.returncode, sent.stderr) == (0, "")
    wait_for(lambda: len(findings()) == 2, "both brokers report the difference")
    assert findings()[0].endswith(f"topic payments has different deduplication windows (1h here, {window} on broker broker-b), "
                                  f"so it can store repeats; run cafmq {remedy}")
    assert findings()[1].endswith(remedy)
    two_brokers.cafmq(remedy)
    wait_for(lambda: not findings(), "the windows are equal")
    assert two_brokers.cafmq("topic show payments").endswith("deduplication window on broker-b: 1h\n")


def test_no_key_of_produce_is_that_of_a_further_line(node: SingleNode) -> None:
    _, second = pay(node, key="invoice", text="17.50\n17.50\n")
    assert "--property DEDUP_KEY=invoice#2" in node.run("produce payments --dedup-key invoice#2", text="17.50\n", code=2).stderr
    assert node.ask("produce payments --property DEDUP_KEY=invoice#2", text="17.50\n") == [second | {"repeat": True}]
    for key in ("invoice#", "invoice#2b", "invoice2", "2"):
        assert not pay(node, key=key)[0]["repeat"]
    assert stored(node) == 6


def test_the_commit_of_a_repeat_promises_no_delivery(node: SingleNode) -> None:
    pay(node)
    half, = pay(node, "--transaction", "unknown")
    assert node.cafmq("transaction resolve", half["msgId"], "commit") \
        == f"message {half['msgId']} is committed, and will be delivered unless it repeats a deduplication key\n"
    assert stored(node) == 1


def test_no_key_needs_a_broker_whose_drain_has_dropped_unread_messages(two_brokers: Cluster) -> None:
    first = pay(two_brokers, text=LINES)
    assert {one["brokerName"] for one in first} == {"broker-a", "broker-b"}
    last = two_brokers.ask("cluster drain broker-b --drop-unread --yes")[-1]
    assert last["canStop"] and last["unread"] > 0
    two_brokers.nodes["broker-b"].kill()
    assert pay(two_brokers, text=LINES) == [one | {"repeat": True} for one in first]
    assert [(one["brokerName"], one["repeat"]) for one in pay(two_brokers, key="new", text=LINES)] == [("broker-a", False)] * 20


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("options", ["--mode sync", "--mode async", "--batch 7"])
def test_a_file_that_is_sent_again_adds_only_its_new_lines(two_brokers: Cluster, protocol: str, options: str) -> None:
    def send(text: str) -> list[Json]:
        return pay(two_brokers, *options.split(), "--set", f"protocol={protocol}", text=text)

    first = send(LINES)
    assert not any(one["repeat"] for one in first)
    for lines in (send(LINES + "one more\n"), pay(two_brokers, text=LINES)):  # single sends take all queues in turn
        assert {one["msgId"]: one | {"repeat": False} for one in lines if one["repeat"]} == {one["msgId"]: one for one in first}
    assert stored(two_brokers) == 21


def test_produce_reports_repeats_conflicts_and_a_key_without_effect(node: SingleNode) -> None:
    first, = pay(node)
    again = node.run("produce payments --dedup-key order-17", text="17.50\n")
    assert again.stdout.startswith("stored 0, failed 0, repeats 1, ") and not again.stderr
    assert f"the repeat was stored earlier as message {first['msgId']}, in queue broker-a/{first['queueId']}\n" in again.stdout
    assert "has the key 'order-17' with another body" in node.run("produce payments --dedup-key order-17", text="18\n", code=1).stderr
    assert "--dedup-key" in node.run("produce payments --dedup-key", "", text="18\n", code=2).stderr
    for _ in ("the send creates the topic", "it exists"):
        assert node.run("produce plain --dedup-key order-17", text="17.50\n").stderr.count("--dedup-key has no effect") == 1
    assert (stored(node), stored(node, "plain")) == (1, 2)
    wait_for(lambda: re.search(r'cafmq_repeated_messages_total{.*topic="payments".*kind="key"} 1\n', node.metrics()), "the metric")


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_transactions_and_timers_are_stored_once(two_brokers: Cluster, protocol: str) -> None:
    def send(key: str, *options: str) -> list[Json]:
        return pay(two_brokers, *options, "--set", f"protocol={protocol}", key=key, text=LINES)

    assert {one["status"] for one in send("paid", "--transaction", "rollback")} == {"ROLLED_BACK"}
    first, again = send("paid", "--transaction", "commit"), send("paid", "--transaction", "commit")
    assert {(one["status"], one["repeat"]) for one in first} == {("COMMITTED", False)}
    assert {(one["status"], one["repeat"]) for one in again} == {("COMMITTED", True)}
    assert stored(two_brokers) == 20 and not two_brokers.ask("transaction list")
    assert repeats_of(two_brokers, again[3]["msgId"], 1)[0]["firstMsgId"] == first[3]["msgId"]

    send("later", "--delay", "1h")
    timer = send("later", "--delay", "1h")[3]
    assert timer["repeat"] and repeats_of(two_brokers, timer["msgId"], 1)[0]["repeat"] == "KEY"
    two_brokers.cafmq("message recall", timer["msgId"])
    assert [number for number, one in enumerate(send("later", "--delay", "1h")) if not one["repeat"]] == [3]


def test_a_forwarded_request_gets_its_reply(two_brokers: Cluster) -> None:
    two_brokers.spawn(*two_brokers.command_line("consume payments --group pricing --from first --exec cat --reply"), name="pricing")
    for number in range(12):
        assert two_brokers.cafmq("request payments --timeout 20", f"order {number}").strip() == f"order {number}"
    assert stored(two_brokers) == 12


def test_a_trace_lists_the_repeats_and_the_id_of_a_repeat_finds_the_first_copy(node: SingleNode) -> None:
    node.cafmq("topic create refunds --deduplicate 1h")
    with Connection(node.broker_port) as broker:
        for message, topic in (("FIRST", "refunds"), ("OTHER", "refunds"), ("FIRST", "payments"), ("SECOND", "payments")):
            send_as(broker, message, topic)
        repeat, = repeats_of(node, "SECOND", 1)
        assert (repeat["repeat"], repeat["msgId"], repeat["firstMsgId"]) == ("KEY", "SECOND", "FIRST")
        assert repeat["who"] == "127.0.0.1"
        assert node.cafmq("message trace SECOND").startswith("it was a repeat of message FIRST\n")
        assert [(one["msgId"], one["topic"]) for one in node.ask("message show OTHER")] == [("FIRST", "refunds")]
        node.cafmq("message trace OTHER --topic payments", code=3)
        page = json.loads(node.page("/api/message?id=SECOND"))
        assert page["message"]["msgId"] == "FIRST" and page["moments"][-1]["what"] == repeat["what"]


def test_a_trace_says_when_it_lists_only_the_newest_repeats(node: SingleNode) -> None:
    with Connection(node.broker_port) as broker:
        for number in range(51):
            send_as(broker, f"SEND{number}")
        repeats_of(node, "SEND0", 50)
        assert "lists only" not in node.cafmq("message trace SEND0")
        send_as(broker, "LAST")
    assert repeats_of(node, "LAST", 50)[-1]["msgId"] == "LAST"
    assert {"hasMoreRepeats": True} in node.ask("message trace LAST")
    assert "lists only the newest 50 repeats" in node.cafmq("message trace LAST")
    node.boot("store.maxMsgsNumBatch=5")
    assert "lists only the newest 5 repeats" in node.cafmq("message trace LAST")


def test_a_user_finds_only_the_repeats_of_its_topics() -> None:
    with SingleNode() as node:
        node.boot("broker.authenticationEnabled=true", "broker.authorizationEnabled=true", "node.trustedAddresses=127.0.0.1")
        node.cafmq("topic create payments --deduplicate 1h")
        node.add_user("anna", "Topic:payments Pub,Sub")
        node.add_user("ben", "Topic:wages Sub")
        with Connection(node.broker_port, user=("anna", "secret")) as broker:
            send_as(broker, "FIRST")
            send_as(broker, "SECOND")
        repeats_of(node, "FIRST", 1)

        def notes_for(user: str) -> bytes:
            with Connection(node.broker_port, user=(user, "secret")) as broker:
                return broker.ask(request(QUERY_MESSAGE, topic="rmq_sys_repeats", key="SECOND", maxNum=32, beginTimestamp=0,
                                          endTimestamp=1 << 62))[1]

        def show_to(user: str, code: int) -> list[Json]:
            login = ["--set", f"accessKey={user}", "--set", secret_setting("secret")]
            return node.ask("message show SECOND --set protocol=ROCKETMQ", *login, code=code)

        assert b"order-17" in notes_for("anna") and not notes_for("ben")
        assert show_to("anna", 0)[0]["msgId"] == "FIRST"
        assert "FIRST" not in str(show_to("ben", 3))


def test_a_resent_dead_letter_is_no_repeat(node: SingleNode) -> None:
    pay(node)
    failing = node.spawn(*node.command_line("consume payments --group books --from first --exec", "exit 65"), name="failing")
    wait_for(lambda: node.ask("dead-letter list books", code=None), "the dead letter")
    failing.terminate()
    failing.wait()
    node.cafmq("dead-letter resend books")
    assert node.cafmq("consume payments --group books --count 1") == "17.50\n"
    assert "cafmq_repeated_messages_total" not in node.metrics()


def test_a_message_that_was_set_aside_is_resent_once_and_without_its_notes(node: SingleNode) -> None:
    first, = pay(node)
    pay(node)
    repeats_of(node, first["msgId"], 1)
    node.server.stop()
    former = (node.folder / "store").rename(node.folder / "former")
    with next((former / "commitlog").iterdir()).open("rb") as segment:
        records = segment.read(1 << 20)
    node.boot()
    node.cafmq("topic create payments --deduplicate 1h")
    pay(node)
    (former / "truncated").mkdir(exist_ok=True)
    for _ in ("for one replica", "for another"):
        (former / f"truncated/1-{0:020}").write_bytes(records)
        report, = node.ask("store truncated", former, "--resend")
        assert (report["sent"], report["refused"], stored(node)) == (1, 0, 2)
    assert "cafmq_repeated_messages_total" not in node.metrics()


def test_keys_and_notes_are_in_a_backup_and_the_store_stays_valid(node: SingleNode) -> None:
    first, = pay(node)
    pay(node)
    repeats_of(node, first["msgId"], 1)
    assert "rmq_sys_repeats" not in node.cafmq("topic list")
    node.server.stop()
    node.address = ""
    node.cafmq("store verify", node.store)
    assert sum(one["kind"] == "message" and one["topic"] == "rmq_sys_repeats" for one in node.ask("store dump", node.store)) == 1
    node.cafmq("backup create backups --store", node.store)
    (node.folder / "store").rename(node.folder / "former")
    node.cafmq("backup restore backups --store", node.store)
    node.boot()
    assert pay(node)[0]["msgId"] == first["msgId"] and stored(node) == 1
    repeats_of(node, first["msgId"], 2)
