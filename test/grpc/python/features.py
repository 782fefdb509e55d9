"""The official Python SDK with its default settings. Arguments: features|failover|send|crossing|strangers ENDPOINT USER PASSWORD."""

import base64
import concurrent.futures
import json
import os
import queue
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import rocketmq as sdk
from rocketmq.grpc_protocol import FilterType
from rocketmq.v5.util import Misc

Misc._Misc__LOCAL_IP = "127.0.0.1"  # else it finds its address by connecting a socket to a public one
CONFIG = sdk.ClientConfiguration(sys.argv[2], sdk.Credentials(*sys.argv[3:5]))


class Committer(sdk.TransactionChecker):
    def check(self, message: Any) -> Any:
        return sdk.TransactionResolution.COMMIT


class Listener(sdk.MessageListener):
    """It fails with the body "b"."""

    def __init__(self) -> None:
        self.calls: queue.Queue[bytes] = queue.Queue()

    def consume(self, message: Any) -> Any:
        self.calls.put(message.body)
        return sdk.ConsumeResult.FAILURE if message.body == b"b" else sdk.ConsumeResult.SUCCESS


def started(client: Any) -> Any:
    client.startup()
    return client


def message_of(topic: str, body: bytes, **more: Any) -> Any:
    message = sdk.Message()
    message.topic, message.body = topic, body
    for name, value in more.items():
        setattr(message, name, value)
    return message


def consumer_of(topic: str, *expression: Any) -> Any:
    return started(sdk.SimpleConsumer(CONFIG, topic, {topic: sdk.FilterExpression(*expression)}, 1))


def next_of(consumer: Any) -> Any:
    for _ in range(30):
        for message in consumer.receive(1, 30) or []:
            return message
    raise AssertionError("no message came")


def expect_only(consumer: Any, *bodies: bytes) -> None:
    for body in bodies:
        message = next_of(consumer)
        assert message.body == body, message.body[:100]
        consumer.ack(message)
    assert not consumer.receive(1, 30)


def eventually(condition: Callable[[], bool]) -> bool:
    """Polls for at most a minute."""
    deadline = time.monotonic() + 60
    while not (is_met := condition()) and time.monotonic() < deadline:
        time.sleep(0.1)
    return is_met


def expect_pushed(topic: str, bodies: list[bytes]) -> None:
    listener = Listener()
    started(sdk.PushConsumer(CONFIG, topic, listener, {topic: sdk.FilterExpression()}))
    got = [listener.calls.get(timeout=30) for _ in bodies]
    assert got == bodies, got


def simple_consumer(producer: Any) -> None:
    message = message_of("simple", b"one", tag="paid", keys="k1")
    message.add_property("region", "north")
    sent = producer.send(message)
    consumer = consumer_of("simple")
    got = next_of(consumer)
    assert (got.message_id, got.tag, list(got.keys), got.properties["region"]) == (sent.message_id, "paid", ["k1"], "north")
    consumer.change_invisible_duration(got, 1)
    expect_only(consumer, b"one")
    consumer.shutdown()


def push_consumer(producer: Any) -> None:
    producer.send(message_of("push", b"b"))
    expect_pushed("push", [b"b", b"b"])


def dead_letters(producer: Any) -> None:
    producer.send(message_of("doomed", b"b"))
    expect_pushed("doomed", [b"b"])
    dead = consumer_of("dead")

    def subscribe() -> bool:
        try:
            dead.subscribe("%DLQ%doomed")
        except Exception:  # the first dead letter creates the topic
            return False
        return True

    assert eventually(subscribe)
    dead.unsubscribe("dead")
    expect_only(dead, b"b")


def priority(producer: Any) -> None:
    for level in (1, 3, 2):
        producer.send(message_of("priority", b"p%d" % level, priority=level))
    expect_only(consumer_of("priority"), b"p3", b"p2", b"p1")


def filters(producer: Any) -> None:
    for topic in ("tags", "sql"):
        for price in ("5", "50"):
            message = message_of(topic, price.encode(), tag=f"t{price}")
            message.add_property("price", price)
            producer.send(message)
    expect_only(consumer_of("tags", "t5||other"), b"5")
    expect_only(consumer_of("sql", "price > 10", FilterType.SQL), b"50")


def lite_topics(producer: Any) -> None:
    for body in ("a1", "b1", "a2"):
        producer.send(message_of("lite", body.encode(), lite_topic=f"room-{body[0]}"))
    listener = Listener()
    consumer = started(sdk.LitePushConsumer(CONFIG, "lite", "lite", listener))
    for name, bodies in (("room-a", [b"a1", b"a2"]), ("room-b", [b"b1"])):
        consumer.subscribe_lite(name)
        consumer.subscribe_lite_all()  # the first call has sent the letters of the name
        got = [listener.calls.get(timeout=30) for _ in bodies]
        assert got == bodies, got


def fifo(producer: Any) -> None:
    for body in (b"a", b"b", b"c"):
        producer.send(message_of("fifo", body, message_group="customer"))
    expect_pushed("fifo", [b"a", b"b", b"b", b"c"])


def delay(producer: Any) -> None:
    due = int(time.time()) + 20
    producer.recall_message("delay", producer.send(message_of("delay", b"recalled", delivery_timestamp=due)).recall_handle)
    producer.send(message_of("delay", b"kept", delivery_timestamp=due))
    expect_only(consumer_of("delay"), b"kept")
    assert time.time() >= due


def transactions(producer: Any) -> None:
    consumer = consumer_of("transaction")
    for body in (b"kept", b"orphan"):
        transaction = producer.begin_transaction()
        producer.send(message_of("transaction", body), transaction)
        if body == b"kept":
            transaction.commit()
        expect_only(consumer, body)


def large_body(producer: Any) -> None:
    body = b"x" * 4_000_000
    producer.send(message_of("large", body))
    expect_only(consumer_of("large"), body)


def crossing(producer: Any) -> None:
    """Copies the messages of topic "in" to topic "out", with what it sees of their properties."""
    consumer = consumer_of("in")
    for _ in range(2):
        got = next_of(consumer)
        copy = message_of("out", got.body, tag=got.tag, keys=next(iter(got.keys)), message_group=got.message_group)
        copy.add_property("region", got.properties["region"])
        producer.send(copy)
        consumer.ack(got)


def strangers(producer: Any) -> None:
    """The user "stranger" may send to topic "own" only. It names that topic to reach the messages of another."""
    stranger = started(sdk.Producer(sdk.ClientConfiguration(sys.argv[2], sdk.Credentials("stranger", sys.argv[4])), ["own"], Committer()))
    later = {"delivery_timestamp": int(time.time()) + 20}
    stranger.recall_message("own", stranger.send(message_of("own", b"recalled", **later)).recall_handle)
    transaction = stranger.begin_transaction()
    stranger.send(message_of("own", b"committed"), transaction)
    transaction.commit()
    handle = base64.urlsafe_b64decode(producer.send(message_of("delay", b"kept", **later)).recall_handle + "==")
    forged = base64.urlsafe_b64encode(handle.replace(b" delay ", b" own ")).decode()
    for attempt, reason in ((lambda: stranger.recall_message("own", forged), "no message of topic own"),
                            (lambda: stranger.send(message_of("delay", b"x")), "failed to fetch topic")):
        try:
            attempt()
        except Exception as refusal:
            assert reason in str(refusal), refusal
        else:
            raise AssertionError(f"not refused: {reason}")
    expect_only(consumer_of("delay"), b"kept")
    expect_only(consumer_of("own"), b"committed")


def failover(producer: Any) -> None:
    """Sends and consumes. For each line of input it goes on for 500 messages, and reports on the time since the last line."""
    listener, lines, consumed, sent = Listener(), threading.Semaphore(1), set(), 0
    started(sdk.PushConsumer(CONFIG, "orders", listener, {"orders": sdk.FilterExpression()}))

    def read_input() -> None:
        for _ in sys.stdin:
            lines.release()
        os._exit(0)

    def has_all() -> bool:
        while not listener.calls.empty():
            consumed.add(listener.calls.get())
        return len(consumed) >= sent

    threading.Thread(target=read_input, daemon=True).start()
    while True:
        failed, pause, last, left = 0, 0.0, time.monotonic(), -1
        while left != 0:
            try:
                producer.send(message_of("orders", b"m%d" % sent))
                sent, pause, last = sent + 1, max(pause, time.monotonic() - last), time.monotonic()
            except Exception:
                failed += 1
            left = left - 1 if left > 0 else 500 if lines.acquire(blocking=False) else -1
            time.sleep(0.002)  # the rate
        eventually(has_all)
        print(json.dumps({"sent": sent, "failed": failed, "consumed": len(consumed), "pauseMs": round(pause * 1000)}), flush=True)


FEATURES: dict[str, dict[str, Callable[[Any], None]]] = {
    "features": {"simple consumer": simple_consumer, "push consumer": push_consumer, "FIFO": fifo, "delay and recall": delay,
                 "transactions": transactions, "large body": large_body, "dead letters": dead_letters, "priority": priority,
                 "filters": filters, "lite topics": lite_topics},
    "send": {"send": lambda producer: producer.send(message_of("orders", b"one"))},
    "crossing": {"crossing": crossing},
    "strangers": {"permissions at a broker in another process": strangers}}


def main() -> None:
    producer = started(sdk.Producer(CONFIG, ["transaction" if sys.argv[1] == "features" else "orders"], Committer(),
                                    tls_enable="VERIFY_TLS" in os.environ))
    if sys.argv[1] == "failover":
        failover(producer)
    with concurrent.futures.ThreadPoolExecutor(16) as threads:
        for name, result in [(name, threads.submit(feature, producer)) for name, feature in FEATURES[sys.argv[1]].items()]:
            print(f"FAILED {name}: {result.exception()!r}" if result.exception() else f"ok {name}", flush=True)
    producer.shutdown()
    os._exit(0)  # the consumers' threads would keep it alive


try:
    main()
except Exception as problem:  # as after a refused start; the SDK's threads would keep the process alive
    print(f"FAILED start: {problem!r}", flush=True)
    os._exit(1)
