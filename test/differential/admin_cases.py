"""Cases about members of groups, and about operators. Each function takes a Player."""

import itertools
import time

from player import HEARTBEAT, PULL, until
from wire import decode_records

FAR = 4_000_000_000_000
# What rocketmq-exporter parses of request 28 without a default (BrokerRuntimeStats.java).
EXPORTED = """bootTimestamp brokerVersion brokerVersionDesc commitLogDirCapacity commitLogDiskRatio commitLogMaxOffset
    commitLogMinOffset consumeQueueDiskRatio dispatchBehindBytes dispatchMaxBuffer earliestMessageTimeStamp getFoundTps
    getMessageEntireTimeMax getMissTps getTotalTps getTransferredTps msgGetTotalTodayMorning msgGetTotalTodayNow
    msgGetTotalYesterdayMorning msgPutTotalTodayMorning msgPutTotalTodayNow msgPutTotalYesterdayMorning pageCacheLockTimeMills
    pullThreadPoolQueueCapacity pullThreadPoolQueueHeadWaitTimeMills pullThreadPoolQueueSize putLatency99 putLatency999
    putMessageAverageSize putMessageDistributeTime putMessageEntireTimeMax putMessageSizeTotal putMessageTimesTotal putTps
    queryThreadPoolQueueCapacity queryThreadPoolQueueHeadWaitTimeMills queryThreadPoolQueueSize remainHowManyDataToFlush
    remainTransientStoreBufferNumbs runtime sendThreadPoolQueueCapacity sendThreadPoolQueueHeadWaitTimeMills
    sendThreadPoolQueueSize startAcceptSendRequestTimeStamp""".split()


def topics(p):
    for label, change in p.variations(
            "updateTopic", topic=["no good", "TBW102"], defaultTopic=["other"], readQueueNums=[0, 5], writeQueueNums=[0, 3],
            perm=[2, 7, 99], topicFilterType=["MULTI_TAG"], topicSysFlag=[None, 1], order=[True], force=[True],
            attributes=["+message.type=FIFO", "+message.type=odd", "+queue.type=SimpleCQ", "+cleanup.policy=COMPACTION",
                        "+reserve.time=5", "+unknown=1", "nonsense"]):
        fields = p.topic_fields(p.name("topic")) | change
        p.call(label, 17, fields)
        if "topic" not in change:
            p.call(f"{label} then read", 351, {"topic": fields["topic"]})
    p.call("batchQueues then read", 351, {"topic": p.topic(attributes="+queue.type=BatchCQ")})
    p.call("deleteTopics", 5002, body={"topicList": [p.topic(), p.topic()]})
    p.call("deleteGroups", 5003, body={"groupNameList": [p.group(), p.group()]})
    topic = p.topic(attributes="+message.type=FIFO")
    for attributes in (None, "+message.type=DELAY", "-message.type"):
        p.call("changeTopic", 17, p.topic_fields(topic, 2) | {"attributes": attributes})
        p.call("changeTopic then read", 21, pick=lambda frame: frame.json()["topicConfigTable"][topic])
    for label, page in (("whole", {}), ("paged", {"topicSeq": 0, "dataVersion": "", "maxTopicNum": 100_000})):
        p.call(f"allTopicConfigs {label}", 21, page, pick=lambda frame: frame.json()["topicConfigTable"][topic])
    config = {"topicName": p.name("topic"), "readQueueNums": 2, "writeQueueNums": 3, "perm": 4, "topicSysFlag": 2, "order": True,
              "topicFilterType": "SINGLE_TAG", "attributes": {"+message.type": "DELAY"}}
    p.call("updateTopics", 18, body={"topicConfigList": [config]})
    p.call("updateTopics then read", 351, {"topic": config["topicName"]})
    topic, group = p.topic(1, 2), p.group()
    p.commit(group, topic, 1)
    p.vary("deleteTopic", 215, {"topic": topic}, topic=["unknown", "TBW102"])
    p.call("deleteTopic then read", 351, {"topic": topic})
    p.offset("deleteTopic then offset", group, topic)
    p.call("systemTopics", 305, pick=lambda frame: {"hasKey": "TBW102" in frame.json()["topicList"]})


def groups(p):
    policies = [{"type": "EXPONENTIAL", "exponentialRetryPolicy": {"initial": 10, "max": 90, "multiplier": 3}},
                {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [1, 2]}}]
    for label, change in p.variations(
            "updateGroup", groupName=["no good"], consumeEnable=[False], consumeFromMinEnable=[False], consumeBroadcastEnable=[False],
            consumeMessageOrderly=[True], retryQueueNums=[0, 3], retryMaxTimes=[0, 99], groupRetryPolicy=policies, brokerId=[1],
            whichBrokerWhenConsumeSlowly=[2], notifyConsumerIdsChangedEnable=[False], groupSysFlag=[4], consumeTimeoutMinute=[3],
            subscriptionDataSet=[[{"topic": "t", "expression": "a", "expressionType": "TAG", "version": 1}]],
            attributes=[{"+priority.factor": "30"}, {"+priority.factor": "101"}, {"+unknown": "1"}, {"+lite.sub.model": "Shared"}]):
        body = {"groupName": p.name("group")} | change
        p.call(label, 200, body=body)
        p.call(f"{label} then read", 352, {"group": body["groupName"]})
    group = p.group(retryMaxTimes=3, attributes={"+priority.factor": "30"})
    for attributes in ({}, {"-priority.factor": ""}):
        p.call("updateGroups", 225, body={"groupConfigList": [{"groupName": group, "retryQueueNums": 2, "attributes": attributes}]})
        p.call("updateGroups then read", 201, pick=lambda frame: frame.json()["subscriptionGroupTable"][group])
    for label, page in (("whole", {}), ("paged", {"groupSeq": 0, "dataVersion": "", "maxGroupNum": 100_000})):
        p.call(f"allGroups {label}", 201, page, pick=lambda frame: frame.json()["subscriptionGroupTable"][group])
    topic = p.topic(1, 3)
    for label, change in p.variations("deleteGroup", groupName=[p.name("unknown")], cleanOffset=[None, True], members=[1]):
        group = p.group(retryMaxTimes=3)
        p.commit(group, topic, 2)
        if change.get("members"):
            p.member("c", group, topic)
        p.call(label, 207, {"groupName": group, "cleanOffset": False} | change)
        p.call(f"{label} then list", 201, pick=lambda frame, g=group: {"isListed": g in frame.json()["subscriptionGroupTable"]})
        p.offset(f"{label} then offset", group, topic)
        p.call(f"{label} then read", 352, {"group": group})
        p.offset(f"{label} then offset", group, topic)


def offsets(p):
    topic = p.topic(2, 4)
    for label, change in p.variations("commit", consumerGroup=[p.name("unknown")], topic=["unknown"], queueId=[1], commitOffset=[0, 99]):
        group = p.group()
        p.call(label, 15, {"consumerGroup": group, "topic": topic, "queueId": 0, "commitOffset": 2} | change)
        p.offset(f"{label} then offset", group, topic)
    for label, change in p.variations("reset", group=["mistyped"], topic=["unknown"], queueId=[-1, 1], offset=[None, -1, 4, 99],
                                      timestamp=[-1, FAR], isForce=[False]):
        group = p.group()
        p.commit(group, topic, 2)
        p.call(label, 222, {"group": group, "topic": topic, "queueId": 0, "offset": 1, "timestamp": 5, "isForce": True} | change)
        p.offset(f"{label} then offset", group, topic)
    group = p.group()
    p.commit(group, topic, 3)
    p.vary("offset", 14, {"consumerGroup": p.group(), "topic": topic, "queueId": 0}, consumerGroup=[group, p.name("unknown")],
           topic=["unknown"], queueId=[1], setZeroIfNotFound=[True, False])
    for label, change in p.variations("clone", srcGroup=[p.name("unknown")], topic=[None, "unknown"], offline=[False]):
        copy = p.group()
        p.call(label, 314, {"srcGroup": group, "destGroup": copy, "topic": topic, "offline": True} | change)
        p.offset(f"{label} then offset", copy, topic)
    p.vary("consumeStats", 208, {"consumerGroup": group}, consumerGroup=[p.name("unknown")], topic=[topic, "unknown"],
           topicList=[topic, "unknown"])
    p.vary("timeSpan", 303, {"group": group, "topic": topic}, topic=["unknown"], group=[p.group()])
    p.vary("groupsOfTopic", 300, {"topic": p.topic()}, topic=["unknown"])
    p.call("groupsOfTopic stopped", 300, {"topic": topic}, pick=lambda frame: {"isListed": group in frame.json()["groupList"]})
    p.vary("topicsOfGroup", 343, {"group": group}, group=[p.name("unknown")])
    p.vary("brokerConsumeStats", 317, {"isOrder": False}, isOrder=[True],
           pick=lambda frame: next((one[group] for one in frame.json()["consumeStatsList"] if group in one), None))


def members(p):
    topic = p.topic(2, 4)
    for label, change in p.variations("heartbeat", consumeType=["CONSUME_PASSIVELY"], messageModel=["BROADCASTING"], unitMode=[True],
                                      consumeFromWhere=["CONSUME_FROM_FIRST_OFFSET"], subString=["a"], subVersion=[7],
                                      expressionType=[None]):
        group, line = p.group(), p.connect()
        p.call(label, HEARTBEAT, body=p.heartbeat_body(p.name("client"), group, topic, **change), line=line)
        p.call(f"{label} then connections", 203, {"consumerGroup": group})
        p.call(f"{label} then subscription", 345, {"group": group, "topic": topic})
        p.call(f"{label} then pull", PULL, p.pull_fields(topic, group) | {"sysFlag": 0}, line=line)
    p.vary("subscription", 345, {"group": group, "topic": topic}, group=[p.group()], topic=["unknown"])
    for notifies in (True, False):
        group = p.group(notifyConsumerIdsChangedEnable=notifies)
        line = p.member("a", group, topic)
        line.request(40, 1)
        p.member("b", group, topic)
        p.note(f"membersChanged notifies={notifies}", {"isTold": line.request(40, 30 if notifies else 1) is not None})
    p.vary("members", 38, {"consumerGroup": group}, consumerGroup=[p.name("unknown"), p.group()])
    p.vary("connections", 203, {"consumerGroup": p.name("unknown")})
    for label, change in p.variations("unregister", consumerGroup=[None, p.name("unknown")], producerGroup=["other"], clientID=["other"]):
        group = p.group()
        line = p.member("a", group, topic)
        p.call(label, 35, {"clientID": "a", "consumerGroup": group} | change, line=line)
        p.call(f"{label} then members", 38, {"consumerGroup": group})
    group = p.group(consumeBroadcastEnable=False)
    line = p.member("a", group, topic, messageModel="BROADCASTING")
    for flag in (0, 4):
        p.call(f"broadcast disabled sysFlag={flag}", PULL, p.pull_fields(topic, group, offset=4) | {"sysFlag": flag}, line=line)
    group = p.group(retryQueueNums=3)
    p.must(HEARTBEAT, {}, p.heartbeat_body("a", group, f"%RETRY%{group}"), p.connect())
    p.call("retryTopic", 351, {"topic": f"%RETRY%{group}"})
    for expression in ("price > 1", "price >"):
        wanted = {"topic": topic, "subString": expression, "expressionType": "SQL92"}
        p.call("checkFilter", 46, body={"clientId": "a", "group": group, "subscriptionData": wanted})


def shared_id(p):
    topic, group = p.topic(1, 2), p.group()
    pull = p.pull_fields(topic, group)
    first = p.member("same", group, topic)
    p.call("sameId first", PULL, pull, line=first)
    second = p.member("same", group, topic)
    p.call("sameId members", 38, {"consumerGroup": group})
    p.call("sameId second", PULL, pull, line=second)
    p.call("sameId replaced", PULL, pull, line=first)


def locks(p):
    topic, group = p.topic(2), p.group()
    lines = {client: p.member(client, group, topic) for client in "ab"}
    for _ in range(8 * p.mixes):
        client, code = p.random.choice("ab"), p.random.choice((41, 41, 42))
        queues = [{"topic": topic, "brokerName": "broker-a", "queueId": one} for one in p.random.sample((0, 1), p.random.randint(1, 2))]
        body = {"consumerGroup": group, "clientId": client, "mqSet": queues, "onlyThisBroker": p.random.random() < 0.5}
        p.call("lock" if code == 41 else "unlock", code, body=body, line=lines[client])


def modes(p):
    topic = p.topic(4)
    p.await_route(topic)
    for label, change in p.variations("mode", topic=["unknown", "%RETRY%g"], mode=["PULL"], popShareQueueNum=[1, 5],
                                      strategyName=["AVG_BY_CIRCLE"]):
        group = p.group()
        lines = [p.member(client, group, topic) for client in "abcd"]
        p.call(label, 401, body={"topic": topic, "consumerGroup": group, "mode": "POP", "popShareQueueNum": 0} | change)
        p.call(f"{label} then read", 402, pick=lambda frame, g=group: frame.json()["messageRequestModeMap"].get(topic, {}).get(g))
        query = {"topic": topic, "consumerGroup": group, "clientId": "d", "messageModel": "CLUSTERING",
                 "strategyName": change.get("strategyName", "AVG")}
        until(lambda line=lines[-1], body=query: b"queueId" in line.ask(400, {}, body).body)
        p.call(f"{label} then assignment", 400, body=query, line=lines[-1])


def clients(p):
    topic, group, client = p.topic(1, 1), p.group(), p.name("client")
    line = p.member(client, group, topic)
    sent, other = p.send(topic, "direct"), p.send(topic, "other")
    direct = {"topic": [None], "brokerName": ["broker-a"], "topicSysFlag": [1], "groupSysFlag": [1]}
    for name, code, fields, choices in (("runningInfo", 307, {"jstackEnable": True}, {"jstackEnable": [False]}),
                                        ("consumeDirectly", 309, {"msgId": sent["msgId"], "topic": topic}, direct)):
        fields = fields | {"consumerGroup": group, "clientId": client}
        for label, change in p.variations(name, **choices):
            response = p.line.begin(code, fields | change)
            asked = line.request(code)
            line.respond(asked, {"from": "client"})
            p.note(f"{label} asks", {"header": asked.fields, "messages": decode_records(asked.body)})
            p.see(label, response())
        p.call(f"{name} offline", code, fields | {"clientId": "nobody"})
        p.call(f"{name} unknown", code, fields | {"clientId": "nobody", "consumerGroup": p.group(), "msgId": other["msgId"]})
    producers = p.name("producers")
    p.producer(p.name("client"), producers)
    p.vary("producers", 204, {"producerGroup": producers}, producerGroup=["unknown"])
    p.call("allProducers", 328, pick=lambda frame: frame.json()["data"][producers])


def broker(p):
    topic, group = p.topic(1, 2), p.group()
    records = decode_records(p.line.ask(PULL, p.pull_fields(topic, group)).body)
    p.must(36, {"offset": records[0]["position"], "group": group, "delayLevel": 0})
    p.call("runtime", 28, pick=lambda frame: {name: name in frame.json()["table"] for name in EXPORTED})
    for name, key in (("TOPIC_PUT_NUMS", topic), ("TOPIC_PUT_SIZE", topic), ("GROUP_GET_NUMS", f"{topic}@{group}"),
                      ("GROUP_GET_SIZE", f"{topic}@{group}"), ("SNDBCK_PUT_NUMS", f"{topic}@{group}"),
                      ("BROKER_PUT_NUMS", "DefaultCluster"), ("BROKER_GET_NUMS", "DefaultCluster"), ("UNKNOWN", topic)):
        p.call(f"stats {name}", 315, {"statsName": name, "statsKey": key})
    p.call("haStatus", 907)
    p.call("config", 26, pick=lambda frame: {"hasName": b"brokerName=broker-a" in frame.body})
    p.call("updateConfig", 25, body=b"flushConsumerOffsetInterval=5000\n")  # needs a restart of CafMQ
    p.call("updateLiveConfig", 25, body=b"transactionCheckMax=16\n")
    p.call("config", 26, pick=lambda frame: {"hasChange": b"transactionCheckMax=16\n" in frame.body})
    for code in (306, 316, 329):
        p.call("cleanUp", code)
    p.call("cleanUp then pull", PULL, p.pull_fields(topic))


def exporter(p):
    """The calls from which rocketmq-exporter makes its series of topics and groups, for a running, a stopped and a failing group."""
    topic = p.topic(2, 4)
    running, stopped, failing = p.group(), p.group(), p.group()
    p.member("c", running, topic, consumeType="CONSUME_PASSIVELY").ask(PULL, p.pull_fields(topic, running))
    for group, offset in ((running, 3), (stopped, 1), (failing, 4)):
        p.commit(group, topic, offset)
    p.must(36, {"offset": p.stored(topic)[0]["position"], "group": failing, "delayLevel": -1, "originTopic": topic})
    p.await_end(f"%DLQ%{failing}", 1)
    for kind, name in (("topic", topic), ("retries", f"%RETRY%{running}"), ("deadLetters", f"%DLQ%{failing}")):
        p.await_route(name)
        p.call(f"exporter {kind}", 202, {"topic": name})
    p.call("exporter groups", 300, {"topic": topic})
    for group in (running, stopped, failing):
        p.call("exporter members", 203, {"consumerGroup": group}, pick=lambda frame: {"count": len(frame.json()["connectionSet"])})
        p.call("exporter lag", 208, {"consumerGroup": group, "topic": topic})
    p.call("exporter latency", PULL, p.pull_fields(topic, offset=1) | {"maxMsgNums": 1})


def rates(p):
    """The values behind the exporter's rates. Apache samples them every 10 s, and each is the sum of the last minute."""
    topic, idle = p.topic(1, 4), p.topic()
    pulling, popping, broadcasting, silent = p.group(), p.group(), p.group(), p.group()
    pulled = p.line.ask(PULL, p.pull_fields(topic, pulling)).body
    p.line.ask(PULL, p.pull_fields(topic, pulling, offset=3))
    stored_bytes = min(later["position"] - earlier["position"] for earlier, later in itertools.pairwise(decode_records(pulled)))
    p.commit(pulling, topic, 1)
    p.must(36, {"offset": decode_records(pulled)[0]["position"], "group": pulling, "delayLevel": 18})
    p.member("c", popping, topic, consumeType="CONSUME_POP")
    p.pop_all(topic, popping)
    p.member("c", broadcasting, topic, messageModel="BROADCASTING").ask(PULL, p.pull_fields(topic, broadcasting, offset=2))
    p.commit(silent, topic, 4)

    def stats(name, key):
        return p.line.ask(315, {"statsName": name, "statsKey": key})

    def minute(frame):
        return frame.json()["statsMinute"]["sum"]

    counted = [(f"TOPIC_PUT_{unit}", "topic", topic) for unit in ("NUMS", "SIZE")] + [("SNDBCK_PUT_NUMS", "pulling", f"{topic}@{pulling}")]
    counted += [(f"GROUP_GET_{unit}", label, f"{topic}@{group}") for unit in ("NUMS", "SIZE")
                for label, group in (("pulling", pulling), ("popping", popping), ("broadcasting", broadcasting))]
    for name, _, key in counted:
        until(lambda name=name, key=key: minute(stats(name, key)) > 0, 15)
    time.sleep(10)  # a sample may have been taken between the requests above
    for name, label, key in counted:
        # Records have other properties at each broker, so bytes are compared in stored messages.
        size = stored_bytes if name.endswith("SIZE") else 1
        p.see(f"rate {name} {label}", stats(name, key), pick=lambda frame, size=size: {"sum": round(minute(frame) / size)})
    for name, key in (("TOPIC_PUT_NUMS", idle), ("TOPIC_PUT_SIZE", idle), ("GROUP_GET_NUMS", f"{topic}@{silent}"),
                      ("GROUP_GET_SIZE", f"{topic}@{silent}"), ("SNDBCK_PUT_NUMS", f"{topic}@{popping}")):
        p.see(f"rate {name} idle", stats(name, key))
    for label, group in (("popping", popping), ("broadcasting", broadcasting)):
        p.call(f"retries {label}", 202, {"topic": f"%RETRY%{group}"})


CASES = [topics, groups, offsets, members, shared_id, locks, modes, clients, broker, exporter, rates]
