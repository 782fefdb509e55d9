"""What the commands say about a message after resets, redeliveries and recalls."""

import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.plans import plan_of
from harness.remoting import must
from harness.single_node import SingleNode
from harness.waiting import wait_for

RETRY, DEAD = "exit 1", "exit 65"
RESET_OFFSETS = 222  # RocketMQ: RequestCode.java
SETTINGS = ("store.flushDiskType=ASYNC_FLUSH", "broker.transactionTimeOut=3600000")


@pytest.fixture
def node():
    with SingleNode() as made:
        made.boot(*SETTINGS)
        made.cafmq("topic create orders --queues 1")
        made.cafmq("group set billing --backoff 1h")
        yield made


def send(node, options="", topic="orders"):
    return node.ask(f"produce {topic} {options}", text=f"of {topic}\n")[0]["msgId"]


def states_of(node, message):
    return {line["group"]: line["state"] for line in node.ask("message trace", message) if "group" in line and "state" in line}


def line_of(node, message):
    return next(line for line in node.cafmq("message trace", message).splitlines() if "group billing" in line)


def consume_until(node, message, state, script="true", topic="orders", options=""):
    consumer = node.spawn(*node.command_line(f"consume {topic} --group billing --from first {options} --exec", script), name="consumer")
    wait_for(lambda: states_of(node, message).get("billing") == state, lambda: f"{state}: {states_of(node, message)}", 40)
    consumer.terminate()
    consumer.wait()


def redeliver(node, *words):
    return node.ask("message redeliver orders --group billing --yes", *words)[0]["redelivered"]


def reset_by_command(node, target):
    node.cafmq("group reset billing --topic orders --to", target)


def reset_as_mqadmin(node, target):
    must(node.broker_port, RESET_OFFSETS, topic="orders", group="billing", timestamp=0 if target == "first" else -1, isForce="true")


resets = pytest.mark.parametrize(("reset", "options"), [(reset_by_command, ""), (reset_by_command, "--pop"), (reset_as_mqadmin, "")])


@resets
def test_a_dead_letter_is_consumed_after_a_reset(node, reset, options):
    message = send(node)
    consume_until(node, message, "GIVEN_UP", DEAD, options=options)
    assert line_of(node, message).endswith("dead-letter list billing")
    reset(node, "first")
    assert states_of(node, message) == {"billing": "WAITS"}
    reset(node, "last")
    assert states_of(node, message) == {"billing": "GIVEN_UP"}
    reset(node, "first")
    consume_until(node, message, "CONSUMED", options=options)
    assert "consumed since it became a dead letter" in line_of(node, message)
    node.cafmq("dead-letter discard billing --all")
    assert states_of(node, message) == {"billing": "CONSUMED"}
    assert "dead letter" not in line_of(node, message)


@resets
def test_a_consumed_message_stays_consumed_after_two_resets(node, reset, options):
    message = send(node)
    consume_until(node, message, "CONSUMED", options=options)
    unread = send(node)
    for target in ("first", "last"):
        reset(node, target)
    node.boot(*SETTINGS)
    assert [states_of(node, one)["billing"] for one in (message, unread)] == ["CONSUMED", "SKIPPED"]
    assert line_of(node, unread).endswith("was reset past it")


def test_a_reset_does_not_skip_what_a_pop_has_finished_ahead_of_the_offset(node):
    failed = send(node)
    consume_until(node, failed, "COMES_AGAIN", RETRY, options="--pop")
    consumed = send(node)
    consume_until(node, consumed, "CONSUMED", options="--pop")
    reset_by_command(node, "last")
    assert [states_of(node, one)["billing"] for one in (failed, consumed)] == ["SKIPPED", "CONSUMED"]


def test_a_forgotten_skip_is_unknown(node):
    node.cafmq("topic create wide --queues 300")
    skipped = send(node)
    reset_by_command(node, "last")
    assert states_of(node, skipped) == {"billing": "SKIPPED"}
    node.cafmq("produce wide --count 300 --mode sync")
    node.cafmq("group reset billing --topic wide --to last")
    assert states_of(node, skipped) == {"billing": "UNKNOWN"}
    consume_until(node, send(node), "CONSUMED")


@pytest.mark.parametrize("has_index", [True, False])
@pytest.mark.parametrize(("script", "state", "command", "field"), [
    ("true", "CONSUMED", "message redeliver orders --group billing --begin 0", "redelivered"),
    (DEAD, "GIVEN_UP", "dead-letter resend billing", "resent"),
])
def test_commands_at_the_same_moment_queue_one_copy(node, has_index, script, state, command, field):
    node.boot(*SETTINGS, f"store.messageIndexEnable={str(has_index).lower()}")
    bodies = [f"order {number}" for number in range(30)]
    node.cafmq("produce orders", text="".join(f"{one}\n" for one in bodies))
    for _ in range(2):  # a later one works again
        node.run("consume orders --group billing --from first --idle-exit 3 --exec", script, code=None)
        with ThreadPoolExecutor() as pool:
            outcomes = list(pool.map(lambda _: node.ask(command)[0], range(4)))
        assert sum(one[field] for one in outcomes) == len(bodies)
        if state == "CONSUMED":
            assert sorted(node.cafmq("consume orders --group billing --idle-exit 3", code=(0, 3)).splitlines()) == sorted(bodies)
    if state == "GIVEN_UP":
        assert sorted(node.cafmq("consume orders --group billing --idle-exit 3", code=(0, 3)).splitlines()) == sorted(bodies)


@pytest.mark.parametrize("is_due", [False, True])
def test_the_deletion_of_a_topic_names_the_retries_that_stay(node, is_due):
    for topic in ("refunds", "other"):
        node.cafmq("topic create --queues 1", topic)
    message = send(node, topic="refunds")
    if is_due:
        consume_until(node, message, "CONSUMED", topic="refunds")
        assert plan_of(node, "topic delete refunds")["warnings"] == []
        node.cafmq("message redeliver refunds --group billing", message)
        wait_for(lambda: node.ask("topic show %RETRY%billing")[0]["maxOffset"] == 1, "the copy is due")
    else:
        consume_until(node, message, "COMES_AGAIN", RETRY, "refunds")
    assert plan_of(node, "topic delete other")["warnings"] == []
    warning, = node.ask("topic delete refunds --yes")[0]["plan"]["warnings"]
    assert re.fullmatch("group billing has pending retries.*will still be delivered", warning)
    if is_due:
        assert node.cafmq("consume orders --group billing --count 1") == "of refunds\n"
    else:
        assert [one["msgId"] for one in node.ask("message scheduled %RETRY%billing")] == [message]


def test_an_oversized_line_is_named_and_not_kept_in_memory(node):
    command = node.command_line("produce orders")
    producer = node.spawn(*command, stdin=subprocess.PIPE, name="producer")
    producer.stdin.write(b"first\n")
    for _ in range(300):
        producer.stdin.write(b"x" * 1_000_000)
    peak = re.search(r"VmHWM:\s*(\d+) kB", Path(f"/proc/{producer.pid}/status").read_text())
    producer.communicate(b"\nlast\n")
    assert int(peak[1]) < 100_000
    assert producer.returncode == 1
    assert re.search("body of 300000000 bytes.*lines that were not stored: 2\n", (node.folder / "producer.log").read_text(), re.DOTALL)
    assert node.cafmq("consume orders --group billing --from first --count 2") == "first\nlast\n"


@pytest.mark.parametrize(("script", "state"), [("true", "CONSUMED"), (RETRY, "COMES_AGAIN"), (DEAD, "GIVEN_UP")])
def test_a_redelivery_to_a_group_of_another_topic_is_traced(node, script, state):
    node.cafmq("topic create refunds --queues 1")
    consume_until(node, send(node, topic="refunds"), "CONSUMED", topic="refunds")
    message, other = send(node), send(node)
    assert states_of(node, message) == {}
    assert redeliver(node, message) == 1
    assert states_of(node, message) == {"billing": "RESENT"}
    consume_until(node, message, state, script, "refunds")
    assert states_of(node, other) == {}


def test_a_retry_is_traced_after_its_topic_was_removed_from_the_group(node):
    message = send(node)
    consume_until(node, message, "COMES_AGAIN", RETRY)
    wait_for(lambda: node.run("group remove-topic billing orders --yes", code=None).returncode == 0, "the member has left")
    assert states_of(node, message) == {"billing": "COMES_AGAIN"}


def test_a_redelivery_is_seen_while_it_moves_to_the_retry_topic(node):
    """The second look at the schedule needs an earlier copy in the retry topic."""
    message = send(node)
    consume_until(node, message, "CONSUMED")
    for _ in range(3):
        assert redeliver(node, message) == 1
        end = time.monotonic() + 2  # it is scheduled for a second
        while time.monotonic() < end:
            assert redeliver(node, message) == 0
        consume_until(node, message, "CONSUMED")


def test_a_begin_of_zero_is_a_choice(node):
    send(node)
    consume_until(node, send(node), "CONSUMED")
    assert [step["after"] for step in plan_of(node, "message redeliver orders --group billing --begin 0")["steps"]] == ["2"]
    assert redeliver(node, "--begin", 0) == 2


@pytest.mark.parametrize(("options", "is_recalled"), [
    ("--delay 1h", True),
    ("--delay 1h", False),
    ("--delay-level 18", False),
    ("--transaction unknown", False),
])
def test_a_message_outside_its_topic_is_shown_with_that_topic(node, options, is_recalled):
    message = send(node, options)
    if is_recalled:
        node.cafmq("message recall", message)
    for words in ([], ["--topic", "orders"]):
        shown, = node.ask("message show", message, *words)
        assert (shown["topic"], shown["queueId"], shown["queueOffset"], shown["body"]) == ("orders", 0, -1, "of orders")
        assert node.cafmq("message show", message, *words).splitlines()[0].split() == ["topic", "orders"]
