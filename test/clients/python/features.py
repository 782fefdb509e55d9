"""Tries one feature after another with rocketmq, a client for Python on top of Apache's for C++, and prints a line for each."""

import os
import select
import sys
import threading
import time

from rocketmq.client import Message, Producer, PushConsumer, SendStatus

LIMIT = 45
names = 0


def fresh(what):
    global names
    names += 1
    return f"{what}_{time.time_ns()}_{names}"


def set_up(client):
    client.set_namesrv_addr(os.environ["NAME_SERVER"])
    if "ACCESS_KEY" in os.environ:
        client.set_session_credentials(os.environ["ACCESS_KEY"], os.environ["SECRET_KEY"], "")
    return client


class Sender:
    def __enter__(self):
        self.producer = set_up(Producer(fresh("senders")))
        self.producer.start()
        return self

    def __exit__(self, *_):
        self.producer.shutdown()

    def send(self, topic, body, tag="a"):
        message = Message(topic)
        message.set_tags(tag)
        message.set_body(body)
        result = self.producer.send_sync(message)
        if result.status != SendStatus.OK:
            raise RuntimeError(f"answer {result.status}")


class Reader:
    def __init__(self, topic, tags="*", fails=lambda body, message: False):
        self.got = []
        self.lock = threading.Lock()
        self.fails = fails
        self.consumer = set_up(PushConsumer(fresh("group")))
        self.consumer.set_instance_name(fresh("reader"))
        self.consumer.subscribe(topic, self.take, tags)
        self.consumer.start()

    def take(self, message):
        body = message.body.decode()
        if self.fails(body, message):
            raise RuntimeError("this one is to come again")
        with self.lock:
            self.got.append(body)

    def wait(self, *wanted):
        end = time.monotonic() + LIMIT
        while set(wanted) - set(self.got):
            if time.monotonic() > end:
                raise RuntimeError(f"did not come: {sorted(set(wanted) - set(self.got))}")
            time.sleep(0.05)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.consumer.shutdown()


def try_send():
    topic = fresh("topic")
    with Sender() as sender, Reader(topic) as reader:
        sender.send(topic, "m1")
        message = Message(topic)
        message.set_body("oneway")
        sender.producer.send_oneway(message)
        reader.wait("m1", "oneway")


def try_tags():
    topic = fresh("topic")
    with Sender() as sender, Reader(topic, "a || c") as reader:
        for tag in "bac":
            sender.send(topic, tag, tag)
        reader.wait("a", "c")
        if "b" in reader.got:
            raise RuntimeError("a message with another tag came")


def try_retry():
    topic, failures = fresh("topic"), []

    def fails(body, _):
        failures.append(body)
        return len(failures) == 1

    with Sender() as sender, Reader(topic, fails=fails) as reader:
        sender.send(topic, "again")
        reader.wait("again")


def try_restart():
    topic = fresh("topic")
    with Sender() as sender, Reader(topic) as reader:
        sent = ["first"]
        sender.send(topic, sent[0])
        reader.wait(*sent)
        print("KILL THE BROKER", flush=True)
        begin = time.monotonic()
        before_kill = 0
        while time.monotonic() < begin + 60 and len(sent) < before_kill + 100:
            if not select.select([sys.stdin], [], [], 0)[0]:  # the harness answers with a line
                before_kill = len(sent)
            try:
                body = f"r{len(sent)}"
                sender.send(topic, body)
                sent.append(body)
            except Exception:
                time.sleep(0.05)
            time.sleep(0.01)
        if len(sent) < before_kill + 100:
            raise RuntimeError(f"only {len(sent)} messages could be sent")
        reader.wait(*sent)


TRIALS = {"send": try_send, "tags": try_tags, "retry": try_retry, "broker killed": try_restart}

for name in sys.argv[1:] or TRIALS:
    result = "works"
    try:
        TRIALS[name]()
    except Exception as problem:
        result = f"failed: {problem}"
    print(f"RESULT\t{name}\t{result}", flush=True)
os._exit(0)
