"""The console shows the state of single messages, and the loss before it discards one."""

import pytest
from browser import Browser
from harness.waiting import wait_for
from stage import Stage


@pytest.fixture
def console():
    with Stage() as stage, Browser() as browser:
        node = stage.start_alone(broker={"transactionTimeOut": 100, "transactionCheckInterval": 100, "transactionCheckMax": 1})
        stage.cafmq("topic create orders --queues 1")
        yield stage, browser, lambda address: browser.open(f"{node.ready['console']}/#/{address}")
        assert not browser.complaints()


def waiting(stage):
    return [one["body"] for one in stage.ask("dead-letter export billing")]


def test_a_dead_letter_that_was_consumed_since_says_so(console):
    stage, browser, show = console
    message = stage.send("orders", "order\n")[0]["msgId"]
    failing = stage.client("consume", "orders", "--group", "billing", "--from", "first", "--exec", "exit 65")
    wait_for(lambda: waiting(stage), "it is a dead letter")
    failing.terminate()
    failing.wait()
    show(f"message?id={message}")
    browser.see("waits until it is resent or discarded", "main table")
    stage.cafmq("group reset billing --topic orders --to first")
    stage.cafmq("consume orders --group billing --count 1")
    browser.see("consumed since it became a dead letter", "main table")
    browser.click("Discard")
    browser.see("will be discarded", "dialog .plan .loss")


def test_the_dialog_shows_the_loss_before_it_discards(console):
    stage, browser, show = console
    stage.send("orders", "".join(f"order {number}\n" for number in range(102)))
    last = stage.send("orders", "gift 1\ngift 2\ngift 3\n", "--key", "vip")[-1]["msgId"]
    failing = stage.client("consume", "orders", "--group", "billing", "--from", "first", "--exec", "exit 65")
    wait_for(lambda: len(waiting(stage)) == 105, "all are dead letters")
    failing.terminate()
    failing.wait()
    show("dead-letters?group=billing")
    browser.see("105 waiting", "main")
    browser.click("Next →")
    browser.click("gift 3")
    browser.see("dead letter", "main table")
    assert "%DLQ%" not in browser.text("main .facts")
    browser.click("Resend")
    browser.see("1 resent", "dialog .plan .steps")
    browser.click("Resend it", "dialog")
    browser.see("had it resent", "main table")

    show("dead-letters?group=billing&key=vip")
    browser.click("Discard matches")
    browser.see("2 dead letters will be discarded", "dialog .plan .loss")
    assert len(waiting(stage)) == 104
    browser.click("Discard them", "dialog")
    browser.see("102 waiting, 1 resent, 2 discarded", "main")
    assert waiting(stage) == [f"order {number}" for number in range(102)]

    assert stage.lines("consume orders --group billing --count 1") == ["gift 3"]
    show(f"message?id={last}")
    browser.click("Redeliver")
    browser.see("messages to redeliver", "dialog .plan .steps")
    browser.click("Redeliver it", "dialog")
    assert stage.lines("consume orders --group billing --count 1") == ["gift 3"]


def test_parked_transactions_are_shown_and_resolved(console):
    stage, browser, show = console
    stage.send("orders", "refund 1\nrefund 2\n", "--group", "shop", "--transaction", "unknown", "--key", "refunds")
    stage.cafmq("topic create others")
    undecided = stage.client("produce", "others", "--group", "shop", "--transaction", "unknown", "--rate", "1", "--count", "100")
    wait_for(lambda: sum(one["topic"] == "orders" for one in stage.ask("transaction list --parked")) == 2, "both are parked")
    undecided.kill()
    show("transactions?parked=true")
    browser.see("refunds", "main table")
    browser.click("refund 1")
    browser.see("parked transaction", "main .facts")
    assert "TRANS" not in browser.text("main .facts")
    browser.click("Roll back")
    browser.see("1 message will never be delivered to orders", "dialog .plan .loss")
    browser.click("Drop the message", "dialog")
    browser.see("rolled back", "main .facts")
    show("transactions?parked=true")
    browser.see_no("refund 1", "main table")
    browser.click("refund 2")
    browser.click("Commit")
    browser.click("Deliver the message", "dialog")
    browser.see("committed", "main .facts")
    assert [one["body"] for one in stage.ask("message find orders --key refunds")] == ["refund 2"]


def test_a_timer_shows_when_it_is_due_and_can_be_recalled(console):
    stage, browser, show = console
    timer = stage.send("orders", "a reminder\n", "--delay", "2h")[0]["msgId"]
    show(f"message?id={timer}&topic=orders")
    browser.see("scheduled", "main .facts")
    browser.see("Due", "main .facts")
    browser.click("Recall")
    browser.see("never be delivered", "dialog .plan .loss")
    browser.click("Recall it", "dialog")
    browser.see("recalled", "main .facts")
