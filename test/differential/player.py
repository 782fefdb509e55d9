"""Sends requests to one broker, and records what can be compared of the responses."""

import random
import re
import time

from harness.waiting import poll
from wire import LIMIT_SECONDS, Connection, decode_records, encode_properties, text_of

SEND, PULL, QUERY_OFFSET, COMMIT, UPDATE_TOPIC, MAX_OFFSET, HEARTBEAT, UPDATE_GROUP, POP = 10, 11, 14, 15, 17, 30, 34, 200, 200050
ROUTE = 105
SERVED = {0, 19, 20, 21, 39}  # response codes that come with a header and a body
WITH_RECORDS = {11, 12, 33, 39, 361, POP}
# Only the presence of these is compared: they hold log positions, addresses, times and rates.
UNSTABLE = re.compile(r"msgId|offsetMsgId|recallHandle|position|commitLogOffset|tranStateTableOffset|physic\w+|ORIGIN_MESSAGE_ID|"
                      r"\w+Addr|remoteIP|\w+Host|reviveQid|POP_CK|index\w+|dataVersion|\w+Tps|delayTime|stats\w+|\w+MaxOffset|"
                      r"totalGroupNum|totalTopicNum|\w+StampStr")
SETS = {"topicList", "groupList", "consumerIdList", "connectionSet", "lockOKMQSet", "messageQueueAssignments", "consumeTimeSpanSet",
        "tagsSet", "codeSet", "subscriptionDataSet", "brokerDatas", "queueDatas", "policies", "entries", "actions", "sourceIps"}


def flatten(value, path, into):
    name = path.rsplit(".", 1)[-1]
    if value is None:
        return into
    if UNSTABLE.fullmatch(name):
        into[path] = "present"
    elif isinstance(value, dict):
        for key, one in value.items():
            flatten(one, f"{path}.{key}" if path else key, into)
    elif isinstance(value, list):
        into[f"{path}.count"] = str(len(value))
        items = sorted(value, key=lambda one: sorted(flatten(one, "x", {}).items())) if name in SETS else value
        for index, one in enumerate(items):
            flatten(one, f"{path}.{index}", into)
    else:
        into[path] = re.sub(r"\b1\d{12}\b", "TIME", text_of(value))
    return into


def now_ms():
    return int(time.time() * 1000)


def until(find, seconds=LIMIT_SECONDS):
    """The first result of `find` that is not empty, or the last one."""
    return poll(find, seconds, 0.05)


class Player:
    """One case at one broker. Names and random choices are the same at both brokers."""

    def __init__(self, server, case, seed, mixes):
        self.server, self.prefix, self.mixes = server, f"{case}{seed}", mixes
        self.random = random.Random(self.prefix)
        self.connections, self.observed, self.count = [], [], 0
        self.compared = []  # the requests whose responses were recorded
        self.closers = []  # of gRPC clients
        self.line, self.names = self.connect(), self.connect(server.name_server_port)

    def connect(self, port=None, user=None):
        self.connections.append(Connection(port or self.server.port, user or self.server.deployment.user))
        return self.connections[-1]

    def close(self):
        for close in reversed(self.closers):
            close()
        for one in self.connections:
            if one.socket.fileno() >= 0:
                one.close()

    def name(self, kind):
        self.count += 1
        return f"{self.prefix}_{kind}{self.count}"

    def note(self, label, value):
        self.observed.append((label, {path: self.server.without_ports(text) for path, text in flatten(value, "", {}).items()}))

    def see(self, label, frame, pick=None):
        """`pick` chooses a part of a body that also tells of other cases."""
        self.compared.append(frame.request)
        seen = {"code": frame.code}
        if frame.code in SERVED:
            seen["header"] = frame.fields
            if frame.request[1] in WITH_RECORDS:
                seen["messages"] = decode_records(frame.body)
            elif frame.body:
                seen["body"] = pick(frame) if pick else frame.json()
        self.note(label, seen)
        return frame

    def call(self, label, code, fields=None, body=b"", pick=None, line=None):
        return self.see(label, (line or self.line).ask(code, fields or {}, body), pick)

    def variations(self, name, **choices):
        """Yields a label and changed fields: none, each value of each field, and then seeded mixtures. None omits a field."""
        changes = [{}] + [{field: value} for field, values in choices.items() for value in values]
        for _ in range(self.mixes if len(choices) > 1 else 0):
            changes.append({field: self.random.choice(choices[field]) for field in self.random.sample(sorted(choices), 2)})
        for change in changes:
            yield " ".join([name, *(f"{field}={text_of(value)[:24].replace(' ', '')}" for field, value in change.items())]), change

    def vary(self, name, code, fields, pick=None, line=None, **choices):
        """For requests that change nothing."""
        for label, change in self.variations(name, **choices):
            self.call(label, code, fields | change, pick=pick, line=line)

    def must(self, code, fields, body=b"", line=None):
        frame = (line or self.line).ask(code, fields, body)
        assert frame.code == 0, f"{self.server.name}: request {code} with {fields} got code {frame.code}"
        return frame

    def topic_fields(self, name, queues=1):
        return {"topic": name, "defaultTopic": "TBW102", "readQueueNums": queues, "writeQueueNums": queues, "perm": 6,
                "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0, "order": False}

    def topic(self, queues=1, messages=0, **more):
        """Queue 0 gets the messages, with tags a and b in turn."""
        name = self.name("topic")
        self.must(UPDATE_TOPIC, self.topic_fields(name, queues) | more)
        for number in range(messages):
            self.send(name, f"m{number}", TAGS="ab"[number % 2], KEYS=f"all k{number}", price=number)
        return name

    def group(self, **settings):
        name = self.name("group")
        self.must(UPDATE_GROUP, {}, {"groupName": name, **settings})
        return name

    def send_fields(self, topic, queue=0, **properties):
        return {"producerGroup": self.prefix, "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": 4, "queueId": queue,
                "sysFlag": 0, "bornTimestamp": 1000, "flag": 0, "reconsumeTimes": 0, "unitMode": False, "batch": False,
                "properties": encode_properties({"UNIQ_KEY": self.name("KEY"), "WAIT": "true", **properties})}

    def end_of(self, topic, queue=0):
        return int(self.line.ask(MAX_OFFSET, {"topic": topic, "queueId": queue}).fields.get("offset", 0))

    def await_end(self, topic, end, queue=0):
        """Apache's broker fills its queues after it has responded."""
        assert until(lambda: self.end_of(topic, queue) >= end), f"{self.server.name}: {topic} does not get {end} messages"

    def await_route(self, topic):
        assert until(lambda: self.names.ask(ROUTE, {"topic": topic}).code == 0), f"{self.server.name}: {topic} gets no route"

    def send(self, topic, body, queue=0, **properties):
        sent = self.must(SEND, self.send_fields(topic, queue, **properties), body.encode()).fields
        self.await_end(topic, int(sent["queueOffset"]) + 1, int(sent["queueId"]))
        return sent

    def pull_fields(self, topic, group="TOOLS_CONSUMER", queue=0, offset=0):
        return {"consumerGroup": group, "topic": topic, "queueId": queue, "queueOffset": offset, "maxMsgNums": 32, "sysFlag": 4,
                "commitOffset": 0, "suspendTimeoutMillis": 0, "subscription": "*", "subVersion": 0, "expressionType": "TAG"}

    def stored(self, topic, queue=0):
        return decode_records(self.line.ask(PULL, self.pull_fields(topic, queue=queue)).body)

    def pop_fields(self, topic, group, queue=-1):
        return {"consumerGroup": group, "topic": topic, "queueId": queue, "maxMsgNums": 32, "invisibleTime": 600_000, "pollTime": 0,
                "bornTime": now_ms(), "initMode": 0, "order": False}

    def pop(self, topic, group, queue=-1, **more):
        """The messages, each with its receipt handle as the Java client makes it."""
        frame = self.line.ask(POP, self.pop_fields(topic, group, queue) | more)
        messages, header = decode_records(frame.body), frame.fields
        starts = {int(one.split()[1]): one.split()[2] for one in header.get("startOffsetInfo", "").split(";") if one}
        for one in messages:
            one["handle"] = one["properties"].get("POP_CK") or " ".join(map(str, (
                starts[one["queueId"]], header["popTime"], header["invisibleTime"], header["reviveQid"], 0, "broker-a",
                one["queueId"], one["queueOffset"])))
        return messages

    def pop_all(self, topic, group, **more):
        messages = []
        while some := self.pop(topic, group, **more):
            messages += some
        return messages

    def receipt_fields(self, group, message):
        return {"consumerGroup": group, "topic": message["topic"], "queueId": message["queueId"], "offset": message["queueOffset"],
                "extraInfo": message["handle"]}

    def commit(self, group, topic, offset, queue=0):
        self.must(COMMIT, {"consumerGroup": group, "topic": topic, "queueId": queue, "commitOffset": offset})

    def offset(self, label, group, topic, queue=0):
        self.call(label, QUERY_OFFSET, {"consumerGroup": group, "topic": topic, "queueId": queue, "setZeroIfNotFound": False})

    def heartbeat_body(self, client, group, topic, **change):
        def part(**usual):
            return {name: value for name, value in (usual | {k: change[k] for k in usual if k in change}).items() if value is not None}

        wanted = part(topic=topic, subString="*", expressionType="TAG", subVersion=1, classFilterMode=False)
        tags = [tag.strip() for tag in wanted["subString"].split("||")] if wanted["subString"] != "*" else []
        if wanted.get("expressionType", "TAG") == "TAG":
            wanted |= {"tagsSet": tags, "codeSet": [ord(tag[0]) for tag in tags]}
        consumer = part(groupName=group, consumeType="CONSUME_ACTIVELY", messageModel="CLUSTERING",
                        consumeFromWhere="CONSUME_FROM_LAST_OFFSET", unitMode=False)
        return {"clientID": client, "producerDataSet": [], "consumerDataSet": [consumer | {"subscriptionDataSet": [wanted]}]}

    def member(self, client, group, topic, **change):
        line = self.connect()
        self.must(HEARTBEAT, {}, self.heartbeat_body(client, group, topic, **change), line)
        return line

    def producer(self, client, group):
        line = self.connect()
        self.must(HEARTBEAT, {}, {"clientID": client, "producerDataSet": [{"groupName": group}], "consumerDataSet": []}, line)
        return line
