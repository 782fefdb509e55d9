"""Cases of the gRPC protocol, at Apache's proxy and at CafMQ's name server. Each function takes a Player."""

import time

from grpc_client import Client, comparable, routed_topic, timestamp

DAY = 24 * 3600


def code_of(response):
    return {"code": response["status"].get("code")}


def attempts(messages):
    return {"attempts": " ".join(str(one["system_properties"]["delivery_attempt"]) for one in messages)}


def consumer(p, kind="NORMAL", role="SIMPLE_CONSUMER", **settings):
    """Of a new topic, in a new group. It can send, too."""
    client = Client(p, routed_topic(p, kind), p.group(**settings))
    client.start(role)
    return client


def grpc_routes(p):
    for kind in (None, "NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "LITE"):
        client = Client(p, routed_topic(p, kind, 2))
        client.see(f"route type={kind}", "QueryRoute", {"topic": client.topic, "endpoints": client.endpoints})
    for name in ("unknown", "no good"):
        client.see(f"route topic={name}", "QueryRoute", {"topic": {"name": name}, "endpoints": client.endpoints})
    for is_fifo in (False, True):
        client = Client(p, routed_topic(p, "NORMAL", 2), p.group(consumeMessageOrderly=is_fifo))
        client.start("PUSH_CONSUMER")
        found = client.call("QueryAssignment", {"topic": client.topic, "group": client.group, "endpoints": client.endpoints})
        p.note(f"grpc assignment fifo={is_fifo}", {"queues": " ".join(str(one["message_queue"].get("id", 0))
                                                                      for one in found["assignments"])})
    for method in ("PullMessage", "UpdateOffset", "GetOffset", "QueryOffset"):
        client.see(f"unserved {method}", method, {})


def grpc_settings(p):
    topic = routed_topic(p, "NORMAL")
    policy = {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [1000, 2000]}}
    groups = {"usual": {}, "fifo": {"consumeMessageOrderly": True, "retryMaxTimes": 3}, "policy": {"groupRetryPolicy": policy}}
    for name, settings in groups.items():
        for role in ("PUSH_CONSUMER", "SIMPLE_CONSUMER"):
            client = Client(p, topic, p.group(**settings))
            told = client.start(role)["settings"]
            p.note(f"grpc settings {name} {role}", {"backoff": told["backoff_policy"], "subscription": told["subscription"]})
    client.see("heartbeat", "Heartbeat", {"group": client.group, "client_type": "SIMPLE_CONSUMER"})
    client.see("farewell", "NotifyClientTermination", {"group": client.group})
    told = Client(p, topic).start("PRODUCER")["settings"]
    p.note("grpc settings producer", {"backoff": told["backoff_policy"], "publishing": told["publishing"]})
    p.note("grpc settings group=nogood", code_of(Client(p, topic, "no good").start()))
    early = Client(p, topic, p.group())
    early.see("early heartbeat", "Heartbeat", {"group": early.group, "client_type": "SIMPLE_CONSUMER"})
    p.note("grpc early receive", {"code": early.poll()[0]})


def grpc_send(p):
    client = consumer(p)
    for label, change in p.variations("send", tag=["a", " ", "a|b"], keys=[["k1", "k2"], [" "]], body=[""], message_id=[" "],
                                      user_properties=[{"region": "north"}, {"KEYS": "x"}]):
        if len(change) < 2:  # of two faults, either may be reported
            p.note(f"grpc {label}", code_of(client.call("SendMessage", {"messages": [client.message(**change)]})))
    client.see("send nothing", "SendMessage", {})
    both = client.call("SendMessage", {"messages": [client.message(), client.message()]})
    p.note("grpc send batch", code_of(both) | {"entries": len(both["entries"])})
    now = int(time.time())
    kinds = {"FIFO": {"message_group": "g"}, "DELAY": {"delivery_timestamp": timestamp(now + 3600)}, "PRIORITY": {"priority": 1},
             "LITE": {"lite_topic": "a"}, "TRANSACTION": {}, "NORMAL": {}}
    for topic_kind in (None, *kinds):
        client = Client(p, routed_topic(p, topic_kind))
        for kind, own in kinds.items():
            sent = client.call("SendMessage", {"messages": [client.message(message_type=kind, **own)]})
            p.note(f"grpc send type={kind} to={topic_kind}", code_of(sent))
    for kind, name, value in (("FIFO", "message_group", "g" * 64), ("LITE", "lite_topic", "no good"),
                              ("DELAY", "delivery_timestamp", timestamp(now + 2 * DAY))):
        client = Client(p, routed_topic(p, kind))
        p.note(f"grpc send beyond {name}", code_of(client.call("SendMessage", {"messages": [client.message(**{name: value})]})))


def grpc_receive(p):
    client = consumer(p)
    client.send(tag="a", keys=["k1", "k2"], user_properties={"price": "5"}, trace_context="context")
    p.note("grpc receive message", comparable(client.receive()[0]))
    for kind, expression in (("TAG", "b||c"), ("SQL", "price > 10")):
        client = consumer(p)
        for tag, price in (("a", "5"), ("b", "50")):
            client.send(tag=tag, user_properties={"price": price})
        p.note(f"grpc receive filter={kind}", {"tags": client.drain("tag", filter_expression={"type": kind, "expression": expression})})
    for name, change in {"filter": {"filter_expression": {"type": "SQL", "expression": "price >"}},
                         "invisible=1s": {"invisible_duration": "1s"}, "invisible=13h": {"invisible_duration": "46800s"}}.items():
        p.note(f"grpc receive {name}", {"code": client.poll(**change)[0]})
    begin = time.monotonic()
    code = client.poll(long_polling_timeout="1s")[0]
    p.note("grpc poll 1s", {"code": code, "waitsLonger": time.monotonic() - begin > 4})
    p.note("grpc poll deadline=3s", {"code": client.poll(3, long_polling_timeout="1s")[0]})


def grpc_settle(p):
    client = consumer(p)
    client.send()
    first = client.receive()[0]
    p.note("grpc ack nonsense", code_of(client.ack(first, receipt_handle="nonsense")))
    for label in ("ack", "ack again"):
        p.note(f"grpc {label}", comparable(client.ack(first)))
    for suspend in (False, True):
        client = consumer(p)
        client.send()
        changed = client.settle("ChangeInvisibleDuration", client.receive()[0], invisible_duration="1s", suspend=suspend)
        p.note(f"grpc change suspend={suspend}", comparable(changed) | attempts(client.receive()))
    client = consumer(p)
    client.send()
    forwarded = client.settle("ForwardMessageToDeadLetterQueue", client.receive()[0], delivery_attempt=1, max_delivery_attempts=1)
    p.note("grpc forward", code_of(forwarded))
    p.await_end(f"%DLQ%{client.group['name']}", 1)


def grpc_fifo(p):
    client = consumer(p, "FIFO", "PUSH_CONSUMER", consumeMessageOrderly=True)
    for tag in "abc":
        client.send(tag=tag, message_group="g", message_type="FIFO")
    p.await_end(client.topic["name"], 3)
    first = client.receive(auto_renew=True, attempt_id="one")
    p.note("grpc fifo push", {"count": len(first)})
    p.note("grpc fifo blocked", {"code": client.poll(auto_renew=True, attempt_id="two")[0]})
    again = client.receive(auto_renew=True, attempt_id="one")
    p.note("grpc fifo repeated", attempts(again[:1]))
    for one in again:
        client.ack(one)
    p.note("grpc fifo order", {"tags": [one["system_properties"]["tag"] for one in again] + client.drain("tag", auto_renew=True)})


def grpc_delay(p):
    client = consumer(p, "DELAY")
    due = timestamp(time.time() + 8)
    sent = {tag: client.send(tag=tag, delivery_timestamp=due, message_type="DELAY") for tag in ("recalled", "kept")}
    client.see("recall", "RecallMessage", {"topic": client.topic, "recall_handle": sent["recalled"]["recall_handle"]})
    client.see("recall nonsense", "RecallMessage", {"topic": client.topic, "recall_handle": "nonsense"})
    got = [one["system_properties"] for one in client.receive()]
    p.note("grpc delay", {"got": [[one["tag"], one["message_type"]] for one in got], "more": client.drain("tag")})


def grpc_transaction(p):
    client = consumer(p, "TRANSACTION")
    for resolution in ("ROLLBACK", "COMMIT"):
        half = client.send(tag=resolution, message_type="TRANSACTION", born_timestamp=timestamp(time.time()))
        end = {"topic": client.topic, "message_id": half["message_id"], "transaction_id": half["transaction_id"], "resolution": resolution}
        client.see(f"end {resolution}", "EndTransaction", end)
    p.note("grpc end then receive", {"tags": client.drain("tag")})
    client.see("end again", "EndTransaction", end)
    producer = Client(p, routed_topic(p, "TRANSACTION"))  # Apache may still check the decided messages of the other topic
    producer.start("PRODUCER")
    producer.call("Heartbeat", {"client_type": "PRODUCER"})
    producer.send(tag="orphan", message_type="TRANSACTION", born_timestamp=timestamp(time.time()))
    check = producer.next_command()["recover_orphaned_transaction_command"]
    p.note("grpc check", {"tag": check["message"]["system_properties"]["tag"], "topic": check["message"]["topic"]})


def grpc_lite(p):
    topic = routed_topic(p, "LITE")

    def member(group):
        client = Client(p, topic, group)
        client.start("LITE_PUSH_CONSUMER")
        client.call("Heartbeat", {"group": client.group, "client_type": "LITE_PUSH_CONSUMER"})
        return client

    def sync(label, client, action, *names, **more):
        client.see(f"lite {label}", "SyncLiteSubscription",
                   {"action": action, "topic": client.topic, "group": client.group, "lite_topic_set": list(names), **more})

    def received(label, client):
        p.note(f"grpc lite {label}", {"tags": client.drain("tag", auto_renew=True)})

    def send(*tags):
        for tag in tags:
            first.send(tag=tag, lite_topic=tag[0], message_type="LITE")

    group = p.group(attributes={"+lite.bind.topic": topic})
    first, second = member(group), member(group)
    sync("add", first, "PARTIAL_ADD", "a")
    sync("complete", second, "COMPLETE_ADD", "b")
    send("a1", "b1", "c1", "a2")
    received("own topics", first)
    received("own topics", second)
    sync("remove", first, "PARTIAL_REMOVE", "a")
    send("a3")
    received("removed", first)
    sync("take over", second, "PARTIAL_ADD", "a")
    received("taken over", second)
    sync("from the first", first, "PARTIAL_ADD", "c", offset_option={"policy": "MIN"})
    received("from the first", first)
    sync("name", first, "PARTIAL_ADD", "no good")
    group = p.group(attributes={"+lite.bind.topic": topic, "+lite.sub.model": "Exclusive"})
    former = member(group)
    sync("exclusive", former, "PARTIAL_ADD", "x")
    sync("exclusive", member(group), "PARTIAL_ADD", "x")
    former.poll(auto_renew=True)  # CafMQ tells it while it receives, as a push consumer always does
    p.note("grpc lite displaced", former.next_command()["notify_unsubscribe_lite_command"])
    send("d1", "d2")
    sync("run", first, "PARTIAL_ADD", "d", offset_option={"policy": "MIN"})
    p.note("grpc lite run", {"count": len(first.receive(auto_renew=True))})


CASES = [grpc_routes, grpc_settings, grpc_send, grpc_receive, grpc_settle, grpc_fifo, grpc_delay, grpc_transaction, grpc_lite]
