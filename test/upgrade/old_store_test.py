"""Opens the stores of released programs.

write-store shows what they hold. Each is opened ten minutes after it was written, and again when everything in it is due.
"""

import subprocess
from contextlib import closing

import pytest
from fixture import ADMIN, HERE, SHOP, WRITTEN_AT, expect, running
from harness.waiting import wait_for
from lite_client import LiteClient

SEND_MESSAGE, GET_USER = 10, 3004
SUCCESS, NO_PERMISSION = 0, 16
BEFORE_DUE, AFTER_DUE = 600, 4200  # seconds after writing
STORE_OF_1_0 = "b6b35a3.tar.xz"  # it has no retained records, lite topics or changed settings


def bodies(messages):
    return [one["body"] for one in messages]


def stored_count(node, topic):
    return sum(queue["maxOffset"] for queue in node.cafmq("topic", "show", topic))


def controller_check(epoch):
    def controller_remembers_the_absent_master(node):
        masters = [one for line in node.cafmq("cluster", "show", statuses=range(5)) for one in line.get("masters", [])]
        expect([(one["epoch"], one["master"], one["inSync"]) for one in masters if one["brokerName"] == "broker-a"], [(epoch, 1, [1])])

    return controller_remembers_the_absent_master


def messages_keep_their_fields(node):
    found = [(one["body"], one["tags"], one["keys"], one["properties"]["region"]) for one in node.consume("orders", "audit", 5)]
    expect(found, [(body, "paid", "order-key", "north") for body in "12345"])


def messages_are_found_by_key(node):
    expect(sorted(bodies(node.cafmq("message", "find", "orders", "--key", "order-key"))), list("12345"))


def group_resumes_at_its_offset(node):
    expect(bodies(node.consume("orders", "billing", 2)), ["4", "5"])


def open_transaction_can_be_committed(node):
    pending = wait_for(lambda: node.cafmq("transaction", "list"), "the open transaction")
    expect((len(pending), stored_count(node, "payments")), (1, 1))
    node.cafmq("transaction", "resolve", pending[0]["msgId"], "commit")
    expect(bodies(node.consume("payments", "ledger", 2)), ["commit", "unknown"])


def dead_letter_can_be_resent(node):
    expect(bodies(node.cafmq("dead-letter", "list", "mailer")), ["failed"])
    node.cafmq("dead-letter", "resend", "mailer")
    expect(bodies(node.consume("mail", "mailer", 1)), ["failed"])


def open_pop_stays_invisible(node):
    expect(bodies(node.consume("jobs", "workers", 1, "--pop")), ["untouched"])


def users_keep_their_secrets_and_rights(node):
    def send(user, topic):
        return node.request(user, SEND_MESSAGE, b"new", producerGroup="shop", topic=topic, defaultTopic="TBW102",
                            defaultTopicQueueNums=1, queueId=0, sysFlag=0, bornTimestamp=WRITTEN_AT * 1000, flag=0)

    expect(send(SHOP, "orders"), SUCCESS)
    expect(send(SHOP, "payments"), NO_PERMISSION)
    expect(send((SHOP[0], "wrong"), "orders"), NO_PERMISSION)
    expect(node.request(ADMIN, GET_USER, username=SHOP[0]), SUCCESS)


def retained_records_outlive_their_segment(node):
    expect(bodies(node.consume("contracts", "audit", 2)), ["signed", "countersigned"])
    expect(len(node.cafmq("message", "find", "contracts", "--key", "contract-key")), 2)


def topics_keep_their_retention(node):
    node.cafmq("config", "set", "cleanResourceInterval=200")
    node.cafmq("produce", "filler", lines=["expires after a second"])
    wait_for(lambda: node.cafmq("topic", "show", "filler")[0]["minOffset"] == 1001, "the message to expire")


def lite_topics_resume_at_their_own_progress(node):
    with closing(LiteClient(node.name_server, ADMIN, "chats", "frontends")) as client:
        client.subscribe("a")
        expect(client.drain(), ["a2"])
        client.subscribe("b")
        expect(client.drain(), ["b1"])


def changed_settings_are_in_force(node):
    found = {one["key"]: one["value"] for one in node.cafmq("config", "get", "fileReservedTime", "flushDiskType", "deleteWhen")}
    expect(found, {"store.fileReservedTime": "100", "store.flushDiskType": "SYNC_FLUSH", "store.deleteWhen": "04"})


def expect_next(node, topic, wanted, *delay):
    """A new delayed message marks the point at which the broker has delivered all that was due."""
    node.cafmq("produce", topic, *delay, lines=["marker"])
    expect(bodies(node.consume(topic, f"{topic}-reader", len(wanted) + 1)), [*wanted, "marker"])


def nothing_is_delivered_early_or_again(node):
    expect_next(node, "timers", [], "--delay", "1s")
    expect_next(node, "levels", [], "--delay-level", "1")
    expect(stored_count(node, "%RETRY%retrier"), 0)


def timer_fires_unless_recalled(node):
    expect_next(node, "timers", ["pending"], "--delay", "1s")


def delay_level_delivers(node):
    expect(bodies(node.consume("levels", "levels-reader", 1)), ["pending"])


def retry_is_delivered(node):
    expect([(one["body"], one["reconsumeTimes"]) for one in node.consume("retries", "retrier", 1)], [("failed", 1)])


def only_the_open_pop_returns(node):
    expect([(one["body"], one["reconsumeTimes"]) for one in node.consume("jobs", "workers", 1, "--pop")], [("open", 1)])
    node.cafmq("produce", "jobs", lines=["marker"])
    expect(bodies(node.consume("jobs", "workers", 1, "--pop")), ["marker"])


def run_checks(cluster, seconds_after_writing, checks, **broker_settings):
    with running(cluster, seconds_after_writing, **broker_settings) as node:
        for check in checks:
            check(node)


def stored_epoch(archive):
    """The last master epoch that the broker has recorded, in a line EPOCH-OFFSET."""
    text = subprocess.run(["tar", "-xOf", archive, "store/epochFileCheckpoint"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return int(text.split()[-1].split("-")[0])


@pytest.fixture(params=sorted(HERE.glob("stores/*.tar.xz")), ids=lambda path: path.name.partition(".")[0])
def archive(request):
    return request.param


@pytest.mark.single_loop
def test_journal_of_the_controller(cluster, archive):
    """Without the broker's store, the controller can only know the broker from its own journal."""
    subprocess.run(["tar", "-xf", archive, "-C", cluster.folder, "controller"], check=True)
    run_checks(cluster, BEFORE_DUE, [controller_check(stored_epoch(archive))], brokerName="broker-b")


def test_store_of_the_broker(cluster, archive):
    subprocess.run(["tar", "-xf", archive, "-C", cluster.folder], check=True)
    run_checks(cluster, BEFORE_DUE, [
        messages_keep_their_fields, messages_are_found_by_key, group_resumes_at_its_offset, open_transaction_can_be_committed,
        dead_letter_can_be_resent, open_pop_stays_invisible, users_keep_their_secrets_and_rights, nothing_is_delivered_early_or_again])
    if archive.name != STORE_OF_1_0:
        run_checks(cluster, BEFORE_DUE, [
            retained_records_outlive_their_segment, topics_keep_their_retention, lite_topics_resume_at_their_own_progress,
            changed_settings_are_in_force])
    run_checks(cluster, AFTER_DUE, [timer_fires_unless_recalled, delay_level_delivers, retry_is_delivered, only_the_open_pop_returns])
