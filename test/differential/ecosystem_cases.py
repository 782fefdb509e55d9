"""Cases about what RocketMQ's side projects use: light message queues and static topics."""

from player import COMMIT, MAX_OFFSET, POP, PULL, QUERY_OFFSET, ROUTE, SEND, Player
from wire import decode_records, encode_batch

SEARCH_OFFSET, MIN_OFFSET, TOPIC_CONFIG, STATIC_TOPIC, ACK = 29, 31, 351, 513, 200051


def light_queue(p: Player) -> str:
    return f"%LMQ%{p.name('home')}%+%"


def publish(p: Player, topic: str, queues: list[str], body: str, **properties: str) -> None:
    end = p.end_of(queues[-1])
    p.must(SEND, p.send_fields(topic, INNER_MULTI_DISPATCH=",".join(queues), **properties), body.encode())
    p.await_end(queues[-1], end + 1)


def light_pull(p: Player) -> None:
    topic, first, second, unknown = p.topic(), light_queue(p), light_queue(p), light_queue(p)
    publish(p, topic, [first], "one", TAGS="a")
    publish(p, topic, [first, second], "two", TAGS="b")
    p.call("light parent", PULL, p.pull_fields(topic))
    p.call("light second", PULL, p.pull_fields(second))
    p.call("light unknown", PULL, p.pull_fields(unknown))
    p.vary("light pull", PULL, p.pull_fields(first), queueOffset=[1, 2, 9], maxMsgNums=[1], subscription=["b", "c"], queueId=[1])
    for code in (MIN_OFFSET, MAX_OFFSET):
        p.vary("light bounds", code, {"topic": first, "queueId": 0}, topic=[second, unknown])
    p.vary("light search", SEARCH_OFFSET, {"topic": first, "queueId": 0, "timestamp": 0}, timestamp=[4_000_000_000_000])
    held = p.line.begin(PULL, p.pull_fields(first, offset=2) | {"sysFlag": 6, "suspendTimeoutMillis": 20_000})
    publish(p, topic, [first], "delayed", DELAY="1")
    p.note("light waits", {"bodies": [one["body"] for one in decode_records(held().body)]})
    p.call("light config", TOPIC_CONFIG, {"topic": first})
    p.call("light direct", SEND, p.send_fields(f"%LMQ%{p.name('direct')}"), b"x")
    named = {"UNIQ_KEY": "k", "INNER_MULTI_DISPATCH": unknown}
    p.must(SEND, p.send_fields(topic) | {"batch": True}, encode_batch([(b"a", named), (b"b", named)]))
    p.await_end(topic, 5)
    p.note("light batch", {"end": p.end_of(unknown)})


def light_offsets(p: Player) -> None:
    topic, queue = p.topic(), light_queue(p)
    for body in ("one", "two"):
        publish(p, topic, [queue], body)
    for group in (f"%LMQ%GID@@@{p.name('device')}", p.group()):
        place = {"consumerGroup": group, "topic": queue, "queueId": 0}
        p.vary("light offset new", QUERY_OFFSET, place, setZeroIfNotFound=[False])
        for offset in (2, 1):
            p.call("light commit", COMMIT, place | {"commitOffset": offset})
            p.offset("light commit then offset", group, queue)


def light_pop(p: Player) -> None:
    topic, queue, group = p.topic(), light_queue(p), p.group()
    for body in ("one", "two"):
        publish(p, topic, [queue], body)
    p.call("light pop", POP, p.pop_fields(queue, p.group(), 0))
    for message in p.pop(queue, group, 0):
        p.call("light ack", ACK, p.receipt_fields(group, message) | {"topic": queue})
    publish(p, topic, [queue], "three")
    p.note("light pop rest", {"bodies": [one["body"] for one in p.pop(queue, group, 0)]})


def mapping_of(topic: str, queues: int, former_broker: str = "") -> dict[str, object]:
    item = {"gen": 0, "bname": "broker-a", "logicOffset": 0, "startOffset": 0, "endOffset": -1, "timeOfStart": -1, "timeOfEnd": -1}
    items = [item | {"bname": former_broker}, item | {"gen": 1, "logicOffset": -1}] if former_broker else [item]
    hosted = {str(queue): [one | {"queueId": queue} for one in items] for queue in range(queues)}
    return {"topic": topic, "bname": "broker-a", "scope": "__global__", "epoch": queues, "totalQueues": queues, "hostedQueues": hosted}


def static_topic(p: Player) -> None:
    for label, change in p.variations("static", defaultTopic=["other"], perm=[4], topicSysFlag=[None], order=[True], force=[True]):
        topic = p.name("topic")
        for queues in (2, 3):
            p.call(label, STATIC_TOPIC, p.topic_fields(topic, queues) | change, mapping_of(topic, queues))
            p.call(f"{label} then read", TOPIC_CONFIG, {"topic": topic, "lo": True})
    topic = p.name("topic")
    p.must(STATIC_TOPIC, p.topic_fields(topic), mapping_of(topic, 1))
    p.await_route(topic)
    p.call("static route", ROUTE, {"topic": topic}, line=p.names)
    topic = p.name("topic")
    p.call("static remapped", STATIC_TOPIC, p.topic_fields(topic), mapping_of(topic, 1, "broker-b"))


CASES = [light_pull, light_offsets, light_pop, static_topic]
