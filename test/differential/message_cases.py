"""Cases about sending and receiving. Each function takes a Player."""

import base64

from player import PULL, SEND, now_ms, until
from wire import decode_records, encode_batch

SHORT_NAMES = dict(zip(("producerGroup topic defaultTopic defaultTopicQueueNums queueId sysFlag bornTimestamp flag properties "
                        "reconsumeTimes unitMode maxReconsumeTimes batch bname").split(), "abcdefghijklmn", strict=True))
FAR = 4_000_000_000_000
# Values of the header that sends, batches and replies share, with which a message is stored.
SEND_CHOICES = {"producerGroup": ["other"], "defaultTopic": ["other"], "defaultTopicQueueNums": [1], "queueId": [-1], "sysFlag": [1, 2],
                "bornTimestamp": [0], "flag": [-7], "reconsumeTimes": [None, 3], "unitMode": [None, True], "maxReconsumeTimes": [0],
                "batch": [None], "bname": ["broker-a"]}


def short(fields):
    return {SHORT_NAMES[name]: value for name, value in fields.items()}


def bodies(messages):
    return [one["body"] for one in messages]


def send(p):
    for code in (10, 310):
        for label, change in p.variations("send", **SEND_CHOICES | {"queueId": [-1, 5]}, topic=["no good", "SCHEDULE_TOPIC_XXXX"],
                                          properties=["UNIQ_KEY\1k\2WAIT\1false\2", "UNIQ_KEY\1k\2é\1ü \2", "UNIQ_KEY\1k\2DELAY\0010\2"]):
            topic = p.topic()
            fields = p.send_fields(topic) | change
            if p.call(label, code, fields if code == 10 else short(fields), b"body").code == 0:
                p.await_end(topic, 1)
                p.call(f"{label} then pull", PULL, p.pull_fields(topic))
    for queues in (2, 4, 20):
        topic = p.name("made")
        p.call("send creates", SEND, p.send_fields(topic) | {"defaultTopicQueueNums": queues}, b"x")
        p.call(f"send creates {queues}", 351, {"topic": topic})
    p.call("send read-only", SEND, p.send_fields(p.topic(perm=4)), b"x")
    p.call("send too-large", SEND, p.send_fields(p.topic()), b"x" * (4 * 1024 * 1024 + 1))


def batch(p):
    body = encode_batch([(b"one", {"UNIQ_KEY": "k1", "TAGS": "a"}), (b"two", {"UNIQ_KEY": "k2", "own": "x"})])
    for label, change in p.variations("batch", **SEND_CHOICES | {"batch": [False]}, topic=["no good"]):
        topic = p.topic()
        if (sent := p.call(label, 320, short(p.send_fields(topic) | {"batch": True} | change), body)).code == 0:
            p.await_end(topic, len(sent.fields["msgId"].split(",")))
            p.call(f"{label} then pull", PULL, p.pull_fields(topic))


def reply(p):
    requester = p.producer(p.name("client"), p.prefix), f"{p.prefix}_client1"
    for code in (324, 325):
        for label, change in p.variations("reply", **SEND_CHOICES, topic=["no good"]):
            fields = p.send_fields("DefaultCluster_REPLY_TOPIC", CORRELATION_ID="c", REPLY_TO_CLIENT=requester[1], MSG_TYPE="reply")
            fields |= change
            response = p.line.begin(code, fields if code == 324 else short(fields), b"pong")
            if "topic" not in change:
                pushed = requester[0].request(326)
                requester[0].respond(pushed, b"")
                properties = dict(one.split("\1") for one in pushed.fields["properties"].split("\2") if one)
                p.note(f"{label} pushed", {"body": pushed.body.decode(), "header": pushed.fields | {"properties": properties}})
            p.see(label, response())


def pull(p):
    topic, group = p.topic(2, 40), p.group()
    for code in (11, 361):
        p.vary("pull", code, p.pull_fields(topic, group, offset=36), consumerGroup=[p.group(consumeEnable=False), "no good"],
               topic=["unknown", p.topic(perm=2)], queueId=[-1, 1, 2], queueOffset=[-1, 0, 40, 41], maxMsgNums=[1, 100], sysFlag=[0, 6],
               subscription=["a", "a || b", "c", None], subVersion=[9], expressionType=[None], maxMsgBytes=[1], requestSource=[0],
               proxyFrowardClientId=["x"], suspendTimeoutMillis=[1], commitOffset=[5], liteTopic=["a"], bname=["broker-a"])
    p.call("pull many", PULL, p.pull_fields(topic, group) | {"maxMsgNums": 100})
    p.vary("pull sql", PULL, p.pull_fields(topic, group, offset=30) | {"expressionType": "SQL92", "subscription": "price > 37"},
           subscription=["price >", "TAGS = 'a' AND price BETWEEN 31 AND 34", "absent IS NULL AND price = '39'"])
    p.call("pull commits", PULL, p.pull_fields(topic, group, offset=39) | {"sysFlag": 5, "commitOffset": 7})
    until(lambda: p.line.ask(14, {"consumerGroup": group, "topic": topic, "queueId": 0}).fields["offset"] == "7")
    p.offset("pull commits then offset", group, topic)
    held = p.line.begin(PULL, p.pull_fields(topic, group, queue=1) | {"sysFlag": 6, "suspendTimeoutMillis": 30_000})
    p.send(topic, "news", 1)
    p.see("pull waits", held())


def lookup(p):
    topic = p.topic(2, 4)
    records = p.stored(topic)
    p.vary("view", 33, {"topic": topic, "offset": records[1]["position"]}, topic=[None, "another"], offset=[10**12])
    query = {"topic": topic, "key": "k1", "maxNum": 32, "beginTimestamp": 0, "endTimestamp": FAR}
    until(lambda: p.line.ask(12, query | {"key": "k3"}).code == 0)
    p.vary("query", 12, query, topic=["unknown"], key=["none", "all"], maxNum=[1], beginTimestamp=[FAR - 1], endTimestamp=[5],
           indexType=["K"], lastKey=["k0"])
    p.call("query id", 12, query | {"key": records[2]["properties"]["UNIQ_KEY"], "_UNIQUE_KEY_QUERY": True})
    place = {"topic": topic, "queueId": 0}
    for name, code in (("max", 30), ("min", 31), ("earliest", 32)):
        p.vary(name, code, place, topic=["unknown"], queueId=[1, 9], committed=[False])
    p.vary("search", 29, place | {"timestamp": 5}, topic=["unknown"], queueId=[1, 9], timestamp=[FAR], boundaryType=["LOWER", "UPPER"],
           liteTopic=["", "a"])
    p.vary("queryCq", 321, place | {"index": 1, "count": 2}, topic=["unknown"], index=[0, 3, 9], count=[9], consumerGroup=["nobody"],
           queueId=[1])
    p.vary("topicStats", 202, {"topic": topic}, topic=["unknown"])


def delay(p):
    topics = {}
    for name, value in (("DELAY", 1), ("DELAY", 99), ("TIMER_DELAY_SEC", 2), ("TIMER_DELAY_MS", 1500), ("TIMER_DELIVER_MS", None),
                        ("TIMER_DELIVER_MS", 5), ("TIMER_DELAY_SEC", 10**8)):
        topic, label = p.topic(), f"delay {name}={value}"
        if p.call(label, SEND, p.send_fields(topic, **{name: value or now_ms() + 2000}), b"late").code == 0:
            topics[label] = topic
    for label, topic in topics.items():
        p.await_end(topic, 1)
        p.call(f"{label} then pull", PULL, p.pull_fields(topic))
    topic = p.topic()
    handle = p.must(SEND, p.send_fields(topic, TIMER_DELAY_SEC=5), b"recalled").fields["recallHandle"]
    p.must(SEND, p.send_fields(topic, TIMER_DELAY_SEC=7), b"kept")
    p.vary("recall", 370, {"topic": topic, "recallHandle": handle, "producerGroup": "g"}, topic=[p.topic()], producerGroup=[None],
           recallHandle=["nonsense"])
    for label, due in (("past", 5), ("unknown", now_ms() + 60_000)):
        made_up = base64.urlsafe_b64encode(f"v1 {topic} broker-a {due} NOBODY".encode()).decode()
        p.call(f"recall {label}", 370, {"topic": topic, "recallHandle": made_up})
    p.await_end(topic, 1)
    p.note("recall then pull", {"bodies": bodies(p.stored(topic))})


def transaction(p):
    def prepare(topic, group):
        fields = p.send_fields(topic, TRAN_MSG="true", PGROUP=group) | {"sysFlag": 4, "producerGroup": group, "bornTimestamp": now_ms()}
        sent = p.must(SEND, fields, b"half").fields
        return {"topic": topic, "producerGroup": group, "tranStateTableOffset": int(sent["queueOffset"]), "commitOrRollback": 8,
                "commitLogOffset": int(sent["msgId"][16:], 16), "fromTransactionCheck": False, "msgId": sent["transactionId"],
                "transactionId": sent["transactionId"]}

    for label, change in p.variations("end", topic=[None], producerGroup=["other"], tranStateTableOffset=[10**9], commitOrRollback=[12],
                                      fromTransactionCheck=[True], transactionId=[None]):
        topic = p.topic()
        p.call(label, 37, prepare(topic, p.prefix) | change)
        p.send(topic, "behind")
        p.call(f"{label} then pull", PULL, p.pull_fields(topic))
    topic, group = p.topic(), p.name("producers")
    line = p.producer(p.name("client"), group)
    decision = prepare(topic, group)
    check = line.request(39)
    p.note("check", {"header": check.fields, "messages": [one | {"queueOffset": None} for one in decode_records(check.body)]})
    place = {name: check.fields[name] for name in ("tranStateTableOffset", "commitLogOffset")}
    p.call("check then end", 37, decision | place | {"fromTransactionCheck": True})
    p.await_end(topic, 1)
    p.note("check then pull", {"bodies": bodies(p.stored(topic))[:1]})


def retry(p):
    topic = p.topic(1, 1)
    position, returned = p.stored(topic)[0]["position"], []
    for label, change in p.variations("sendBack", offset=[10**12], delayLevel=[-1, 2], originMsgId=[None], originTopic=[None],
                                      unitMode=[True], maxReconsumeTimes=[None, 0]):
        group = p.group()
        fields = {"offset": position, "group": group, "delayLevel": 0, "originMsgId": "id", "originTopic": topic, "unitMode": False,
                  "maxReconsumeTimes": 16}
        if p.call(label, 36, fields | change).code == 0:
            returned.append((label, group))
    group = p.group(retryMaxTimes=0)
    p.call("sendBack by-group", 36, {"offset": position, "group": group, "delayLevel": 0, "originTopic": topic})
    returned.append(("sendBack by-group", group))
    group = p.group(groupRetryPolicy={"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [500]}})
    p.call("sendBack by-policy", 36, {"offset": position, "group": group, "delayLevel": 0})
    returned.append(("sendBack by-policy", group))
    for times in (1, 3):
        group = p.group()
        fields = p.send_fields(f"%RETRY%{group}", DELAY=1, RETRY_TOPIC=topic) | {"reconsumeTimes": times, "maxReconsumeTimes": 2}
        p.must(SEND, fields, b"again")
        returned.append((f"sendRetry times={times}", group))
    for label, group in returned:
        p.note(f"{label} then pull", {"messages": until(lambda g=group: p.stored(f"%RETRY%{g}") + p.stored(f"%DLQ%{g}"))})


def pop(p):
    topic = p.topic(1, 4)
    for label, change in p.variations("pop", topic=["unknown"], queueId=[0, 1], maxMsgNums=[1, 33], invisibleTime=[5000], pollTime=[100],
                                      bornTime=[0], initMode=[1], exp=["a", "*"], expType=["TAG"], order=[None, True], attemptId=["x"]):
        p.call(label, 200050, p.pop_fields(topic, p.group()) | change)
    p.call("pop sql", 200050, p.pop_fields(topic, p.group()) | {"expType": "SQL92", "exp": "price > 2"})
    p.call("pop disabled", 200050, p.pop_fields(topic, p.group(consumeEnable=False)))
    p.call("pop empty", 200050, p.pop_fields(p.topic(), p.group()))
    p.note("pop orderly-group", {"count": len(p.pop(topic, p.group(consumeMessageOrderly=True)))})
    topic, group = p.topic(3, 1), p.group()
    p.send(topic, "other", 2)
    p.note("pop two-queues", {"count": len(p.pop(topic, p.group()))})
    for queue in (1, 2, 2, 0):
        p.note("pop one-queue", {"bodies": bodies(p.pop(topic, group, queue))})
    held = p.line.begin(200050, p.pop_fields(topic, group, 1) | {"pollTime": 30_000})
    waiting = {"consumerGroup": group, "topic": topic, "queueId": 1}
    until(lambda: p.line.ask(200055, waiting).fields["pollingNum"] == "1")
    p.vary("pollingInfo", 200055, waiting, consumerGroup=[p.group()], topic=["unknown"], queueId=[-1, 0, 9])
    p.send(topic, "not for it", 0)
    p.send(topic, "for it", 1)
    p.note("pop waits", {"bodies": bodies(decode_records(held().body))})


def acknowledge(p):
    topic, group = p.topic(1, 4), p.group()
    first, second, third, _ = p.pop(topic, group, invisibleTime=3000)
    p.vary("ack", 200051, p.receipt_fields(group, first), topic=["unknown"], queueId=[9], offset=[99], extraInfo=["nonsense"],
           consumerGroup=[p.group()], liteTopic=[""])
    for label, change in p.variations("invisible", topic=["unknown"], queueId=[9], offset=[99], extraInfo=["nonsense"]):
        if change:
            p.call(label, 200053, p.receipt_fields(group, second) | {"invisibleTime": 600_000} | change)
    p.call("invisible", 200053, p.receipt_fields(group, second) | {"invisibleTime": 600_000, "suspend": False})
    start, time, invisible, revive = third["handle"].split()[:4]
    bits = base64.b64encode(bytes([1 << third["queueOffset"] - int(start)])).decode()
    acks = [{"c": group, "t": topic, "r": "0", "so": int(start), "q": 0, "rq": int(revive), "pt": int(time), "it": int(invisible),
             "b": bits}]
    p.call("batchAck", 200151, body={"brokerName": "broker-a", "acks": acks})
    p.call("batchAck empty", 200151, body={"brokerName": "broker-a", "acks": []})
    again = until(lambda: p.pop(topic, group))
    p.note("pop again", {"messages": [one | {"handle": None} for one in again]})


def invisibility(p):
    topic, changed = p.topic(1, 1), []
    for label, change in p.variations("renew", consumerGroup=[p.group()], invisibleTime=[0], suspend=[None, True], liteTopic=[""]):
        group = p.group()
        fields = p.receipt_fields(group, p.pop(topic, group)[0]) | {"invisibleTime": 1000, "suspend": False}
        if p.call(label, 200053, fields | change).code == 0 and "consumerGroup" not in change:
            changed.append((label, group))
    for label, group in changed:
        p.note(f"{label} then pop", {"reconsumeTimes": [one["reconsumeTimes"] for one in until(lambda g=group: p.pop(topic, g))]})


def notification(p):
    topic, group = p.topic(2, 1), p.group()
    fields = {"consumerGroup": group, "topic": topic, "queueId": -1, "pollTime": 0, "bornTime": 0}
    p.vary("notification", 200054, fields, consumerGroup=[p.group(consumeEnable=False)], topic=["unknown"], queueId=[0, 1, 9],
           pollTime=[100], order=[True], attemptId=["x"], exp=["a"], expType=["TAG"], clientId=["c"], isLiteConsumer=[True])
    p.pop(topic, group, order=True, attemptId="mine")
    p.vary("notification ordered", 200054, fields | {"order": True}, attemptId=["mine", "other"])
    group = p.group()
    p.pop(topic, group)
    held = p.line.begin(200054, fields | {"consumerGroup": group, "pollTime": 30_000, "bornTime": now_ms()})
    p.send(topic, "news", 1)
    p.see("notification waits", held())


def priority(p):
    topic, group = p.topic(4, attributes="+message.type=PRIORITY"), p.group()
    for level in (1, 9, 0, 2):
        p.note("priority send", {"queueId": p.send(topic, str(level), _SYS_MSG_PRIORITY_=level)["queueId"]})
    p.note("priority pop", {"bodies": bodies(p.pop_all(topic, group, maxMsgNums=1))})
    p.note("priority absent", {"queueId": p.send(topic, "x", 2)["queueId"]})
    p.note("priority plain-topic", {"queueId": p.send(p.topic(4), "x", _SYS_MSG_PRIORITY_=2)["queueId"]})


def added_queue(p):
    topic, group = p.topic(1, messages=1), p.group()
    p.commit(group, topic, 1)
    p.must(17, p.topic_fields(topic, 2))
    p.offset("sequence grow then offset in an added queue", group, topic, 1)


def sequence(p):
    """Seeded steps of clients and operators on one topic; the state is read back after each."""
    topic, pulling, popping, queues, ends = p.topic(2), p.group(), p.group(), 2, [0] * 4
    for step in range(40 * p.mixes):
        queue, action = p.random.randrange(queues), p.random.choice("send send send pull commit reset pop grow settings delete".split())
        offset, tag, label = p.random.randint(0, ends[queue]), p.random.choice("ab"), f"sequence {action}"
        if action == "send":
            p.note(label, p.send(topic, f"s{step}", queue, TAGS=tag))
            ends[queue] += 1
        elif action == "pull":
            fields = p.pull_fields(topic, pulling, queue, offset) | {"subscription": p.random.choice(["*", tag])}
            p.call(label, PULL, fields | {"maxMsgNums": p.random.randint(1, 5)})
        elif action == "commit":
            p.call(label, 15, {"consumerGroup": pulling, "topic": topic, "queueId": queue, "commitOffset": offset})
        elif action == "reset":
            p.call(label, 222, {"group": popping, "topic": topic, "queueId": queue, "offset": offset, "timestamp": 0, "isForce": True})
            p.note(f"{label} then pop", {"bodies": bodies(p.pop_all(topic, popping, queue=queue))})
        elif action == "pop":
            popped = p.pop_all(topic, popping)
            p.note(label, {"bodies": sorted(bodies(popped))})
            for one in popped:
                p.call("sequence ack", 200051, p.receipt_fields(popping, one))
        elif action == "grow":
            queues = min(queues + 1, len(ends))
            p.call(label, 17, p.topic_fields(topic, queues))
        elif action == "settings":
            p.call(label, 200, body={"groupName": pulling, "retryMaxTimes": offset, "consumeEnable": tag == "a"})
        else:
            p.call(label, 207, {"groupName": pulling, "cleanOffset": tag == "a"})
        p.offset(f"{label} then offset{' in an added queue' if queue >= 2 else ''}", pulling, topic, queue)
        p.call(f"{label} then group", 352, {"group": pulling})


CASES = [send, batch, reply, pull, lookup, delay, transaction, retry, pop, acknowledge, invisibility, notification, priority,
         added_queue, sequence]
