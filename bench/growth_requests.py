"""Remoting requests that fill a broker's tables."""

import itertools
import time
from collections.abc import Iterable

from harness import remoting
from harness.remoting import Fields, Request, request
from peers.remoting_request import topic_creation

QUEUES = 4
DAY_SECONDS = 86_400
BROKER = "broker-a"
_ids = itertools.count(1)


def set_topic(topic: str, queues: int = QUEUES) -> Request:
    return topic_creation(topic, queues)


def set_retention(topic: str, seconds: int) -> Request:
    return topic_creation(topic, QUEUES, attributes=f"+reserve.time={seconds}s")


def set_group(group: str, **settings: object) -> Request:
    return request(200, {"groupName": group, **settings})


def set_lane(lane: str, parent: str, percent: int) -> Request:
    return set_group(lane, attributes={"+lane.parent": parent, "+lane.percent": str(percent)})


def send(topic: str, queue: int = 0, **properties: object) -> Request:
    text = "".join(f"{key}\x01{value}\x02" for key, value in {"UNIQ_KEY": f"{next(_ids):032X}", **properties}.items())
    return request(310, "x" * 98, a="writers", b=topic, c="TBW102", d=QUEUES, e=queue, f=0, g=int(time.time() * 1e3), h=0, i=text, n=BROKER)


def reply(client: str) -> Request:
    """As Apache's clients send it, which do not name the producer group of the recipient."""
    return send("DefaultCluster_REPLY_TOPIC", MSG_TYPE="reply", CORRELATION_ID=1, REPLY_TO_CLIENT=client, TTL=3000)._replace(code=325)


def timer(topic: str, seconds: float) -> Request:
    return send(topic, TIMER_DELIVER_MS=int((time.time() + seconds) * 1e3))


def recall(topic: str, receipt: Fields) -> Request:
    return request(370, producerGroup="writers", topic=topic, recallHandle=receipt["recallHandle"])


def commit(group: str, topic: str, queue: int = 0, offset: int = 0) -> Request:
    return request(15, consumerGroup=group, topic=topic, queueId=queue, commitOffset=offset)


def heartbeat(client: str, group: str, topic: str) -> Request:
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
                "subscriptionDataSet": [{"topic": topic, "subString": "*", "expressionType": "TAG", "subVersion": 1}]}
    producers = [{"groupName": "writers"}, {"groupName": f"writers-of-{client}"}]
    return request(34, {"clientID": client, "producerDataSet": producers, "consumerDataSet": [consumer]})


class Connection(remoting.Connection):
    def fill(self, requests: Iterable[Request]) -> list[Fields]:
        """For the setup, which can overload a small machine."""
        return self.run(requests, attempts=100)

    def max_offset(self, topic: str) -> int:
        return int(self.run([request(30, topic=topic, queueId=0, bname=BROKER)])[0]["offset"])
