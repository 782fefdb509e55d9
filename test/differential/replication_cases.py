"""Cases at a master with a synchronous slave. Each function takes a Player."""

from message_cases import FAR
from player import HEARTBEAT, MAX_OFFSET, POP, PULL, QUERY_OFFSET, ROUTE, SEND, UPDATE_GROUP, UPDATE_TOPIC, until

HA_STATUS, OFFSET_MOVED = 907, 21


def slave_of(p):
    """It waits until the slave has all messages."""
    p.server.ensure_slave()
    fields = p.send_fields(p.topic())
    assert until(lambda: p.line.ask(SEND, fields, b"first").code == 0), f"{p.server.name}: the master refuses messages"
    assert until(lambda: b'"diff":0' in p.line.ask(HA_STATUS, {}).body), f"{p.server.name}: the slave does not catch up"
    return p.connect(p.server.slave_port)


def replication_status(p):
    slave, topic = slave_of(p), p.topic()

    def status(frame):
        """Of positions and times, only the presence is compared."""
        found = frame.json()
        slaves = [{name: one[name] if name in ("diff", "inSync") else "present" for name in one} for one in found["haConnectionInfo"]]
        own = {name: "present" for name in found["haClientRuntimeInfo"]}
        return found | {"haConnectionInfo": slaves, "haClientRuntimeInfo": own}

    p.call("haStatus master", HA_STATUS, pick=status)
    p.call("haStatus slave", HA_STATUS, pick=status, line=slave)
    p.await_route(topic)
    p.call("route replicated", ROUTE, {"topic": topic}, line=p.names)
    p.call("replicas replicated", 901, {"clusterName": "DefaultCluster", "brokerName": "broker-a"}, line=p.names)
    for name, line in (("master", p.line), ("slave", slave)):
        p.call(f"role {name}", 26, line=line, pick=lambda frame: {
            key: value for key, _, value in (one.partition("=") for one in frame.body.decode().splitlines())
            if key in ("brokerRole", "brokerId", "slaveReadEnable")})
    with p.server.frozen("slave"):
        p.call("frozenSlave send WAIT=false", SEND, p.send_fields(topic, WAIT="false"), b"not awaited")
        p.call("frozenSlave send", SEND, p.send_fields(topic), b"unconfirmed")
    slave_of(p)
    p.await_end(topic, 2)
    p.call("frozenSlave then pull", PULL, p.pull_fields(topic))


def slave_requests(p):
    topic, group = p.topic(2, attributes="+message.type=NORMAL"), p.group(retryMaxTimes=3, consumeMessageOrderly=True)
    elsewhere = p.group(brokerId=1)
    place = {"consumerGroup": group, "topic": topic, "queueId": 0}
    p.must(401, {}, place | {"mode": "POP", "popShareQueueNum": 2})
    slave = slave_of(p)
    for number in range(4):
        p.send(topic, f"m{number}", KEYS=f"k{number}")
    for code, fields, part in ((351, place, topic), (201, {}, elsewhere), (402, {}, group)):
        is_copied = until(lambda c=code, f=fields, name=part: name.encode() in slave.ask(c, f).body, 120)
        assert is_copied, f"{p.server.name}: {part} is not copied"
    until(lambda: slave.ask(MAX_OFFSET, place).fields["offset"] == "4")
    for name, code, fields in (
            ("topic", 351, place), ("group", 352, {"group": group}), ("offset", QUERY_OFFSET, place), ("max", MAX_OFFSET, place),
            ("min", 31, place), ("search", 29, place | {"timestamp": 5}), ("topicStats", 202, place), ("consumeStats", 208, place),
            ("view", 33, {"topic": topic, "offset": p.stored(topic)[1]["position"]}),
            ("query", 12, {"topic": topic, "key": "k1", "maxNum": 32, "beginTimestamp": 0, "endTimestamp": FAR})):
        p.call(f"slave {name}", code, fields, line=slave)
    p.call("slave modes", 402, line=slave, pick=lambda frame: frame.json()["messageRequestModeMap"][topic])
    for name, line in (("master", p.line), ("slave", slave)):
        p.vary(f"{name} pull", PULL, p.pull_fields(topic, group), line=line, consumerGroup=[elsewhere], queueOffset=[4, 9])
    ahead = slave.ask(PULL, p.pull_fields(topic, group, offset=9))
    p.note("slave behind consumer", {"isMoved": ahead.code == OFFSET_MOVED, "next": ahead.fields["nextBeginOffset"]})
    queues = {"consumerGroup": group, "clientId": "c", "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]}
    for name, code, fields, body in (
            ("heartbeat", HEARTBEAT, {}, p.heartbeat_body("c", group, topic)), ("members", 38, place, b""), ("lock", 41, {}, queues),
            ("commit", 15, place | {"commitOffset": 4}, b""), ("send", SEND, p.send_fields(topic), b"x"),
            ("sendBack", 36, {"offset": p.stored(topic)[0]["position"], "group": group, "delayLevel": 0, "originTopic": topic}, b""),
            ("pop", POP, p.pop_fields(topic, elsewhere), b""), ("updateTopic", UPDATE_TOPIC, p.topic_fields(p.name("topic")), b""),
            ("updateGroup", UPDATE_GROUP, {}, {"groupName": p.name("group")}),
            ("reset", 222, {"group": group, "topic": topic, "queueId": 0, "offset": 1, "timestamp": 0, "isForce": True}, b""),
            ("deleteGroup", 207, {"groupName": elsewhere}, b""), ("deleteTopic", 215, place, b"")):
        p.call(f"slave {name}", code, fields, body, line=slave)


def changes_at_every_replica(p):
    """As the drivers of the OpenMessaging Benchmark make them. The slave's must not undo the master's."""
    slave, topic, group = slave_of(p), p.name("topic"), p.name("group")
    for name, line in (("master", p.line), ("slave", slave)):
        p.call(f"everywhere {name} topic", UPDATE_TOPIC, p.topic_fields(topic, 3) | {"attributes": "+message.type=FIFO"}, line=line)
        p.call(f"everywhere {name} group", UPDATE_GROUP, {}, {"groupName": group, "retryMaxTimes": 3, "consumeMessageOrderly": True},
               line=line)
    p.call("everywhere then topic", 351, {"topic": topic})
    p.call("everywhere then group", 352, {"group": group})


CASES = [slave_requests, changes_at_every_replica, replication_status]
