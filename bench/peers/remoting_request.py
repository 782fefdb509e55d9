"""The remoting requests with which benchmarks set up either broker."""

from harness.remoting import SUCCESS, Connection, Request, User, must, request

UPDATE_AND_CREATE_TOPIC = 17
GET_MAX_OFFSET = 30
HEART_BEAT = 34
UPDATE_AND_CREATE_SUBSCRIPTION_GROUP = 200
GET_ROUTE_INFO_BY_TOPIC = 105
GET_BROKER_CLUSTER_INFO = 106


def topic_creation(topic: str, queues: int, **more: object) -> Request:
    return request(UPDATE_AND_CREATE_TOPIC, topic=topic, defaultTopic="TBW102", readQueueNums=queues, writeQueueNums=queues, perm=6,
                   topicFilterType="SINGLE_TAG", topicSysFlag=0, order="false", **more)


def group_creation(group: str, *, consuming: bool = True) -> Request:
    """With `consuming` False its pulls are refused."""
    return request(UPDATE_AND_CREATE_SUBSCRIPTION_GROUP, {"groupName": group, "consumeEnable": consuming, "consumeFromMinEnable": True,
                                                          "consumeBroadcastEnable": True, "retryQueueNums": 1, "retryMaxTimes": 16})


def create_topic(broker_port: int, topic: str, queues: int, user: User | None = None, **more: object) -> None:
    """Creates or alters `topic`."""
    with Connection(broker_port, user=user) as broker:
        broker.must(topic_creation(topic, queues, **more))


def set_group(broker_port: int, group: str, *, consuming: bool) -> None:
    must(broker_port, UPDATE_AND_CREATE_SUBSCRIPTION_GROUP, group_creation(group, consuming=consuming).body)


def max_offset(broker_port: int, topic: str, queue: int) -> int:
    """How many messages a queue has had."""
    with Connection(broker_port) as broker:
        return int(broker.run([request(GET_MAX_OFFSET, topic=topic, queueId=queue)])[0]["offset"])


def probe(port: int, one: Request, seconds: float = 1) -> bytes:
    """The body of the response; empty after a refusal, and while nobody responds."""
    try:
        with Connection(port, seconds=seconds) as server:
            head, body = server.ask(one)
    except OSError:
        return b""
    return body if head["code"] == SUCCESS else b""


def has_route(name_server_port: int, topic: str) -> bool:
    return bool(probe(name_server_port, request(GET_ROUTE_INFO_BY_TOPIC, topic=topic)))


def has_broker(name_server_port: int, broker_name: str) -> bool:
    return f'"{broker_name}"'.encode() in probe(name_server_port, request(GET_BROKER_CLUSTER_INFO))
