"""What the commands say about messages that have failed, also after their retries or dead letters are gone."""

import pytest
from harness.plans import losses_of, plan_of
from harness.single_node import SingleNode
from harness.waiting import wait_for

SETTINGS = ("store.flushDiskType=ASYNC_FLUSH",)
RETRY, DEAD = "exit 1", "exit 65"


@pytest.fixture
def node():
    with SingleNode() as made:
        made.boot(*SETTINGS)
        made.cafmq("topic create orders --queues 1")
        made.cafmq("group set billing --backoff 1h")
        yield made


def send(node, options=""):
    return node.ask(f"produce orders {options}", text="order\n")[0]["msgId"]


def mark_of(node, message, group="billing"):
    return next((line for line in node.ask("message trace", message) if line.get("group") == group), {})


def consume_until(node, message, state, script="true", options="", group="billing"):
    consumer = node.spawn(*node.command_line(f"consume orders --group {group} --from first {options} --exec", script), name="consumer")
    wait_for(lambda: mark_of(node, message, group).get("state") == state, lambda: f"{state}: {mark_of(node, message, group)}", 40)
    consumer.terminate()
    consumer.wait()


def test_the_deletion_of_a_retry_topic_names_the_pending_retries(node):
    consume_until(node, send(node), "COMES_AGAIN", RETRY)
    assert "retries that are not due yet: 1;" in node.cafmq("group show billing")
    assert losses_of(plan_of(node, "topic delete %RETRY%billing")) == {"retries": 1}


@pytest.mark.parametrize(("topic", "script", "state", "options"), [
    ("%RETRY%billing", RETRY, "COMES_AGAIN", ""),
    ("%DLQ%billing", DEAD, "GIVEN_UP", ""),
    ("%DLQ%billing", DEAD, "GIVEN_UP", "--pop"),
])
def test_a_failure_that_was_deleted_is_not_taken_for_success(node, topic, script, state, options):
    failed = send(node)
    consume_until(node, failed, "CONSUMED", group="audit")
    consume_until(node, failed, state, script, options)
    node.cafmq("topic delete --yes", topic)
    assert "deleted" in mark_of(node, failed)["detail"]
    node.boot(*SETTINGS)
    assert [mark_of(node, failed, group)["state"] for group in ("billing", "audit")] == ["UNKNOWN", "CONSUMED"]
    consume_until(node, send(node), state, script, options)  # creates the topic again
    assert mark_of(node, failed)["state"] == "UNKNOWN"
    consume_until(node, send(node), "CONSUMED", options=options)
    node.cafmq("message redeliver orders --group billing", failed)
    consume_until(node, failed, "CONSUMED", options=options)


def test_an_expired_dead_letter_is_not_taken_for_success():
    with SingleNode() as node:
        node.boot(*SETTINGS, "store.mappedFileSizeCommitLog=262144", "store.maxMessageSize=65536", "store.cleanResourceInterval=1000",
                  "store.fileReservedTime=0", "store.deadLetterReservedTime=0",
                  "store.deleteWhen=" + ";".join(f"{hour:02}" for hour in range(24)))
        node.cafmq("topic create orders --queues 1 --retention 1d")
        node.cafmq("topic create filler")
        failed = send(node)
        consume_until(node, failed, "GIVEN_UP", DEAD)
        consume_until(node, failed, "CONSUMED", group="audit")
        node.cafmq("produce filler", text=("x" * 1000 + "\n") * 1000)
        wait_for(lambda: node.ask("topic show %DLQ%billing")[0]["minOffset"] == 1, "the dead letter expires", 30)
        assert [mark_of(node, failed, group)["state"] for group in ("billing", "audit")] == ["UNKNOWN", "CONSUMED"]


def test_a_popped_message_is_not_redelivered_while_it_is_retried(node):
    message = send(node)
    consume_until(node, message, "COMES_AGAIN", RETRY, "--pop")
    outcome, = node.ask("message redeliver orders --group billing", message)
    assert outcome["redelivered"] == 0
    assert "1 message was left out" in outcome["plan"]["warnings"][0]


def test_a_recall_says_that_levels_and_retries_cannot_be_recalled(node):
    retried = send(node)
    consume_until(node, retried, "COMES_AGAIN", RETRY)
    level = send(node, "--delay-level 18 --key k")
    for words in ([level], [level, "--topic", "orders"], ["--topic", "orders", "--key", "k"], [retried, "--topic", "%RETRY%billing"]):
        for option in ("", "--dry-run"):
            assert "cannot be recalled" in node.run(f"message recall {option}", *words, code=1).stderr
    assert [one["msgId"] for one in node.ask("message scheduled orders")] == [level]


def test_a_redelivered_message_is_told_from_its_dead_letter(node):
    good = send(node)
    consume_until(node, good, "CONSUMED")
    dead = send(node)
    consume_until(node, dead, "GIVEN_UP", DEAD)
    assert not plan_of(node, "message redeliver orders --group billing", good)["warnings"]
    assert "detail" not in mark_of(node, dead)
    assert "(1) keep waiting" in node.run("message redeliver orders --group billing", dead).stderr
    assert mark_of(node, dead)["detail"] == "its dead letter still waits"
    node.spawn(*node.command_line("consume orders --group billing"), name="repaired")
    wait_for(lambda: mark_of(node, dead)["state"] == "CONSUMED", "it is consumed", 40)
    assert "consumed since it became a dead letter" in mark_of(node, dead)["detail"]
    assert mark_of(node, dead)["hasDeadLetter"]
