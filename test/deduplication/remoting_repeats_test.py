"""Each kind of send of Apache's remoting client for Java, with two broker names. The driver is RepeatDriver.java."""

import ctypes
import functools
import itertools
import time

import pytest
from harness import sdks
from harness.commands import call
from harness.waiting import wait_for
from producers import BROKERS, COMMAND_SECONDS, TwoBrokers, command_of

KEYS = [f"key-{number}" for number in range(24)]
WINDOW = "--deduplicate 1h"
TOPIC_NUMBERS = itertools.count()


@pytest.fixture(scope="session")
def built_driver():
    command_of("repeats")


@pytest.fixture(scope="module")
def site(built_driver, private_network):
    with TwoBrokers() as result:
        result.start_lone_brokers()
        yield result


@pytest.fixture(scope="module")
def java(site):
    return site.start_producer("repeats")


@pytest.fixture
def own_site(built_driver, private_network):
    """For a test that stops brokers."""
    with TwoBrokers() as result:
        yield result


def new_topic(site, options=WINDOW):
    site.run(f"topic create {(name := f'topic-{next(TOPIC_NUMBERS)}')} {options}")
    return name


def send_keys(java, topic, kind="anywhere", argument="-", keys=KEYS):
    return {key: java.send(kind, topic, key, argument) for key in keys}


def copies(receipts):
    return {key: one.copy for key, one in receipts.items()}


def places(site, topic):
    """The broker name of each body. No body may be there twice."""
    stored = site.stored(topic)
    result = {one["body"]: one["brokerName"] for one in stored}
    assert len(result) == len(stored)
    return result


def home_of(key):
    """Each broker has four queues."""
    return BROKERS[abs(ctypes.c_int32(functools.reduce(lambda known, one: known * 31 + ord(one), key, 0)).value) % 8 // 4]


def test_a_repeat_gets_the_first_receipt_at_each_broker(site, java):
    topic = new_topic(site)
    first, *repeats = (send_keys(java, topic, "at", broker) for broker in (*BROKERS, BROKERS[0]))
    assert [copies(one) for one in repeats] == [copies(first)] * 2
    assert {one["body"]: (one["msgId"], one["offsetMsgId"], str(one["queueOffset"])) for one in site.stored(topic)} == copies(first)
    assert places(site, topic) == dict.fromkeys(KEYS, BROKERS[0])


def test_concurrent_sends_of_a_key_are_counted_once(site, java):
    topic = new_topic(site)
    sends = [java.start_send("at", topic, key, broker) for key in KEYS for broker in BROKERS * 3]
    assert [one.result(COMMAND_SECONDS) for one in sends] == [""] * len(sends)
    assert sorted(places(site, topic)) == sorted(KEYS)
    for one in site.stored(topic):
        assert sum("repeat" in line for line in site.ask("message trace", one["msgId"])) == 5


def test_a_selector_keeps_its_queue_and_order(site, java):
    topic = new_topic(site)
    assert {home_of(key) for key in KEYS} == set(BROKERS)
    receipts = send_keys(java, topic, "at", "broker-b")
    assert {one.asked_broker for one in receipts.values()} == {"broker-b"}
    stored = sorted(site.stored(topic), key=lambda one: one["queueOffset"])
    assert [one["body"] for one in stored] == KEYS
    assert len({(one["brokerName"], one["queueId"]) for one in stored}) == 1


@pytest.mark.parametrize("second_broker", BROKERS)
@pytest.mark.parametrize(("options", "count"), [("", 2), (WINDOW, 1)], ids=["ordinary", "deduplicating"])
def test_one_object_is_sent_twice(site, java, options, count, second_broker):
    topic = new_topic(site, options)
    java.send("one object twice", topic, "order", second_broker)
    first, second = java.receipts["order"]
    assert first.own_id == second.own_id
    assert len({first.copy, second.copy}) == count
    assert [one["msgId"] for one in site.stored(topic)] == [first.own_id] * count


@pytest.mark.parametrize(("options", "count"), [("", 2), (WINDOW, 1)], ids=["ordinary", "deduplicating"])
def test_a_consumed_message_is_forwarded(site, java, options, count):
    """Back to its own topic, and twice to another one, where its first arrival is no repeat."""
    source, target = new_topic(site, options), new_topic(site, options)
    java.send("sync", source, "order")
    [original] = site.stored(source)
    for topic in (target, target, source):
        assert java.send("forward from", topic, "order", source).own_id == original["msgId"]
    assert site.bodies(source) == site.bodies(target) == ["order"] * count


def test_a_forwarded_transaction_commits_without_a_check(site, java):
    topic = new_topic(site)
    receipts = send_keys(java, topic, "transaction")
    site.await_count(topic, len(KEYS))
    home = places(site, topic)
    assert home == {key: home_of(key) for key in KEYS}
    assert {one.asked_broker for key, one in receipts.items() if one.asked_broker != home[key]} == set(BROKERS)
    send_keys(java, topic, "transaction")
    wait_for(lambda: not site.ask("transaction list", code=(0, 3)), "the end of all transactions", 30)
    assert site.bodies(topic) == sorted(KEYS)
    assert "check" not in dict(java.requests)


@pytest.mark.parametrize("first", ["commit", "unknown"])
def test_a_transaction_is_repeated_after_its_key_has_got_a_new_home(site, first):
    topic = new_topic(site)
    lines = "".join(f"{key}\n" for key in KEYS)
    send = f"produce {topic} --dedup-key tx --transaction"
    site.run(f"{send} {first}", text=lines)
    site.run(f"topic update {topic} --queues 5")
    assert [one["status"] for one in site.ask(f"{send} commit", text=lines)] == ["COMMITTED"] * len(KEYS)
    for one in site.ask("transaction list", code=(0, 3)):
        site.run(f"transaction resolve {one['msgId']} commit")
    wait_for(lambda: not site.ask("transaction list", code=(0, 3)), "the end of all transactions", 30)
    assert site.bodies(topic) == sorted(KEYS)


def test_a_rollback_frees_the_key(site, java, monkeypatch):
    topic = new_topic(site)
    with monkeypatch.context() as patch:
        patch.setitem(java.responses, "transact", "rollback")
        send_keys(java, topic, "transaction")
    wait_for(lambda: not site.ask("transaction list", code=(0, 3)), "the rollbacks", 30)
    assert site.count(topic) == 0
    bodies = [f"{key}:corrected" for key in KEYS]
    send_keys(java, topic, "transaction", keys=bodies)
    site.await_count(topic, len(KEYS))
    assert site.bodies(topic) == sorted(bodies)


@pytest.mark.parametrize("broker", BROKERS)
def test_a_batch_has_new_keys_and_repeats_of_both_homes(site, java, broker):
    topic = new_topic(site)
    send_keys(java, topic, keys=KEYS[::2])
    batch = [*KEYS, KEYS[1]]
    receipt = java.send("batch at", topic, ",".join(batch), broker)
    assert sorted(places(site, topic)) == sorted(KEYS)
    ids = {one["body"]: one["offsetMsgId"] for one in site.stored(topic)}
    assert receipt.offset_id.split(",") == [ids[key] for key in batch]


def test_a_recall_frees_the_key_of_a_timer(site, java):
    """The handle of a repeat recalls the first copy."""
    topic = new_topic(site)
    first, repeats = (send_keys(java, topic, "timer", "3600000") for _ in range(2))
    assert copies(repeats) == copies(first)
    assert len(site.ask("message scheduled", topic)) == len(KEYS)
    for key in KEYS:
        java.send("recall", topic, key, repeats[key].recall_handle)
    assert site.ask("message scheduled", topic, code=(0, 3)) == []
    again = send_keys(java, topic, "timer", "1000")
    site.await_count(topic, len(KEYS))
    send_keys(java, topic)
    assert {one["body"]: one["msgId"] for one in site.stored(topic)} == {key: one.own_id for key, one in again.items()}
    assert sorted(places(site, topic)) == sorted(KEYS)


def test_one_way_sends_are_stored_once(site, java):
    topic = new_topic(site)
    for broker in BROKERS:
        send_keys(java, topic, "oneway at", broker)
    site.await_count(topic, len(KEYS))
    for broker in BROKERS:  # these follow the one-way sends on each path
        receipts = send_keys(java, topic, "at", broker)
        assert all(one.first_id != one.own_id for one in receipts.values())
    assert sorted(places(site, topic)) == sorted(KEYS)


@pytest.mark.parametrize("broker", BROKERS)
def test_another_body_is_refused(site, java, broker):
    topic = new_topic(site)
    java.send("anywhere", topic, "payment-1:ten euros")
    problem = java.try_send("at", topic, "payment-1:twenty euros", broker)
    assert "CODE: 13" in problem and "payment-1" in problem and "another body" in problem
    assert site.bodies(topic) == ["payment-1:ten euros"]


def test_mqadmin_sets_and_removes_the_window(site, java):
    def update(attributes):
        return call(*sdks.JAVA, f"-Duser.home={site.folder}", "-cp", f"{sdks.remoting_jars()}/*",
                    "org.apache.rocketmq.tools.command.MQAdminStartup", "updateTopic", "-n", site.address, "-c", "DefaultCluster",
                    "-t", "by-mqadmin", f"--attributes={attributes}", env=site.environment | {"ROCKETMQ_HOME": str(site.folder)})

    assert update("+deduplication.window=1h").count("success") == len(BROKERS)
    for broker in BROKERS:
        send_keys(java, "by-mqadmin", "at", broker)
    assert sorted(places(site, "by-mqadmin")) == sorted(KEYS)
    assert update("-deduplication.window").count("success") == len(BROKERS)
    send_keys(java, "by-mqadmin")
    assert site.bodies("by-mqadmin") == sorted(KEYS * 2)


def test_a_key_is_free_after_its_window(site, java):
    topic = new_topic(site, "--deduplicate 2s")
    first = java.send("anywhere", topic, "key")
    time.sleep(2.1)
    assert java.send("anywhere", topic, "key").first_id != first.first_id
    assert site.bodies(topic) == ["key"] * 2


def test_retries_dead_letters_and_resends_are_no_repeats(site, java, monkeypatch):
    def calls():
        return java.requests.count(("listen", "poison"))

    topic = new_topic(site)
    site.run("group set billing --retries 2")
    site.run(f"group reset billing --topic {topic} --to first")
    monkeypatch.setitem(java.responses, "listen", "failure")
    java.send("anywhere", topic, "poison")
    assert java.command("consume", "member", "billing", "push", topic, "tags", "*").result(COMMAND_SECONDS) == ""
    letters = wait_for(lambda: site.ask("dead-letter export billing", code=(0, 3)), "a dead letter", COMMAND_SECONDS, 0.5)
    assert [one["body"] for one in letters] == ["poison"] and calls() == 3
    java.responses["listen"] = "success"
    site.run("dead-letter resend billing")
    wait_for(lambda: calls() == 4, "the resent dead letter")
    assert java.command("stop", "member", "billing").result(COMMAND_SECONDS) == ""
    assert site.bodies(topic) == ["poison"]


def test_only_the_keys_that_need_a_broker_without_a_master_fail(own_site):
    own_site.start_lone_brokers()
    topic, java = new_topic(own_site), own_site.start_producer("repeats")
    first = {"broker-a": KEYS[::3], "broker-b": KEYS[1::3]}
    for broker, keys in first.items():
        send_keys(java, topic, "at", broker, keys=keys)
    own_site.nodes["broker-b"].kill()
    results = {key: java.start_send("at", topic, key, "broker-a") for key in KEYS}
    problems = {key: problem for key, one in results.items() if (problem := one.result(COMMAND_SECONDS))}
    own_site.nodes["broker-b"].start()
    wait_for(lambda: set(own_site.masters()) == set(BROKERS), "the return of broker-b")
    send_keys(java, topic, "at", "broker-b", keys=problems)
    assert sorted(places(own_site, topic)) == sorted(KEYS)
    assert set(problems) == {*first["broker-b"], *(key for key in KEYS[2::3] if home_of(key) == "broker-b")}
    assert all("CODE: 14" in one and "broker broker-b, which fails" in one for one in problems.values()), problems


def test_keys_survive_the_crashes_of_a_lone_broker(own_site):
    own_site.start_lone_brokers(["broker-a"])
    topic, java = new_topic(own_site), own_site.start_producer("repeats")
    first = send_keys(java, topic)
    for _ in range(2):
        own_site.nodes["broker-a"].kill()
        own_site.nodes["broker-a"].start()
        assert copies(send_keys(java, topic)) == copies(first)
    assert "another body" in java.try_send("anywhere", topic, f"{KEYS[0]}:changed")
    assert own_site.bodies(topic) == sorted(KEYS)


def test_keys_survive_a_drain(own_site):
    own_site.start_lone_brokers()
    topic, java = new_topic(own_site), own_site.start_producer("repeats")
    first = send_keys(java, topic)
    home = places(own_site, topic)
    assert set(home.values()) == set(BROKERS)
    assert own_site.ask("cluster drain broker-b --drop-unread")[-1]["canStop"]
    own_site.nodes["broker-b"].stop()
    assert copies(send_keys(java, topic, "at", "broker-a")) == copies(first)
    own_site.nodes["broker-a"].kill()
    own_site.nodes["broker-a"].start()
    assert copies(send_keys(java, topic, "at", "broker-a")) == copies(first)
    for key in KEYS:
        assert "another body" in java.try_send("at", topic, f"{key}:changed", "broker-a")
    new = [f"new-{key}" for key in KEYS]
    send_keys(java, topic, "at", "broker-a", keys=new)
    assert own_site.bodies(topic) == sorted([*new, *(key for key in KEYS if home[key] == "broker-a")])
