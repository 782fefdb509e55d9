"""A single RocketMQ remoting request: enough to create a topic and to ask whether a broker is registered.

frame: 4 B length of what follows | 4 B (serialisation << 24 | header length) | header as JSON | body; big endian
"""

import base64
import hmac
import json
import socket
import struct
import time

from lib.processes import BenchError

UPDATE_AND_CREATE_TOPIC = 17
GET_MAX_OFFSET = 30
HEART_BEAT = 34
UPDATE_AND_CREATE_SUBSCRIPTION_GROUP = 200
GET_ROUTE_INFO_BY_TOPIC = 105
GET_BROKER_CLUSTER_INFO = 106
SUCCESS = 0
FRAME_BYTES_MAX = 64 << 20


class RemotingError(BenchError):
    """The server refused, or did not speak the protocol."""


def _read_exactly(connection, count):
    chunks = bytearray()
    while len(chunks) < count:
        chunk = connection.recv(count - len(chunks))
        if not chunk:
            raise RemotingError("the connection was closed")
        chunks += chunk
    return bytes(chunks)


def signed(fields, body, user):
    """`fields` with the signature of `user`, a name and a secret; None: unsigned."""
    if user is None:
        return fields
    named = {**fields, "AccessKey": user[0]}
    digest = hmac.digest(user[1].encode(), "".join(named[key] for key in sorted(named)).encode() + body, "sha1")
    return {**named, "Signature": base64.b64encode(digest).decode()}


def ask(port, code, fields, body=b"", *, timeout_seconds=5, user=None):
    """Sends one request to 127.0.0.1:`port`; returns (response code, remark, body)."""
    answer, content = _exchange(port, code, signed(fields, body, user), body, timeout_seconds)
    return answer["code"], answer.get("remark"), content


def _exchange(port, code, fields, body, timeout_seconds):
    """The header of the answer, and its body."""
    with socket.create_connection(("127.0.0.1", port), timeout_seconds) as connection:
        connection.settimeout(timeout_seconds)
        return _exchange_over(connection, code, fields, body)


def _exchange_over(connection, code, fields, body):
    _send(connection, code, fields, body)
    return _receive(connection)


def ask_all(port, requests, *, in_flight=1, pause_seconds=0.0):
    """Sends (code, fields) requests over one connection, `in_flight` at a time. All must succeed."""
    with socket.create_connection(("127.0.0.1", port), 60) as connection:
        for first in range(0, len(requests), in_flight):
            batch = requests[first:first + in_flight]
            for code, fields in batch:
                _send(connection, code, fields, b"")
            for code, _ in batch:
                answer, _ = _receive(connection)
                if answer["code"] != SUCCESS:
                    raise RemotingError(f"request {code} was refused with {answer['code']}: {answer.get('remark')}")
            time.sleep(pause_seconds)


def _send(connection, code, fields, body):
    header = json.dumps({"code": code, "language": "OTHER", "version": 0, "opaque": 1, "flag": 0,
                         "extFields": fields}).encode()
    frame = struct.pack(">II", 4 + len(header) + len(body), len(header)) + header + body
    connection.sendall(frame)


def _receive(connection):
    length, mark = struct.unpack(">II", _read_exactly(connection, 8))
    if length > FRAME_BYTES_MAX:
        raise RemotingError(f"a frame of {length} bytes")
    rest = _read_exactly(connection, length - 4)
    header_bytes = mark & 0xFFFFFF
    return json.loads(rest[:header_bytes]), rest[header_bytes:]


def introduce(connection, client):
    """Sends the heartbeat of a producer over an open connection."""
    body = json.dumps({"clientID": client, "producerDataSet": [{"groupName": "writers"}], "consumerDataSet": []})
    require(connection, HEART_BEAT, {}, body.encode())


def require(connection: socket.socket, code: int, fields: dict[str, str], body: bytes = b"") -> None:
    """Sends a request over an open connection. It must succeed."""
    answer, _ = _exchange_over(connection, code, fields, body)
    if answer["code"] != SUCCESS:
        raise RemotingError(f"request {code} was refused with {answer['code']}: {answer.get('remark')}")


def topic_creation(topic, queues):
    """The code and fields of a request for `topic` with `queues` read and write queues."""
    return UPDATE_AND_CREATE_TOPIC, {
        "topic": topic, "defaultTopic": "TBW102", "readQueueNums": str(queues), "writeQueueNums": str(queues),
        "perm": "6", "topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"}


def create_topic(broker_port, topic, queues, user=None):
    """Creates or alters `topic`."""
    code, remark, _ = ask(broker_port, *topic_creation(topic, queues), timeout_seconds=60, user=user)
    if code != SUCCESS:
        raise RemotingError(f"topic {topic} was refused with {code}: {remark}")


def max_offset(broker_port, topic, queue):
    """How many messages a queue has had."""
    answer, _ = _exchange(broker_port, GET_MAX_OFFSET, {"topic": topic, "queueId": str(queue)}, b"", 5)
    if answer["code"] != SUCCESS:
        raise RemotingError(f"queue {queue} of {topic} was refused with {answer['code']}: {answer.get('remark')}")
    return int(answer["extFields"]["offset"])


def has_route(name_server_port, topic):
    """Whether the name server knows a broker that serves `topic`; False while nobody answers."""
    try:
        code, _, _ = ask(name_server_port, GET_ROUTE_INFO_BY_TOPIC, {"topic": topic}, timeout_seconds=1)
    except (OSError, RemotingError):
        return False
    return code == SUCCESS


def has_broker(name_server_port, broker_name):
    """Whether `broker_name` is registered; False while nobody answers."""
    try:
        code, _, body = ask(name_server_port, GET_BROKER_CLUSTER_INFO, {}, timeout_seconds=1)
    except (OSError, RemotingError):
        return False
    return code == SUCCESS and f'"{broker_name}"'.encode() in body


def set_group(broker_port, group, *, consuming):
    """Creates or alters a consumer group; with `consuming` False its pulls are refused."""
    settings = json.dumps({"groupName": group, "consumeEnable": consuming, "consumeFromMinEnable": True,
                           "consumeBroadcastEnable": True, "retryQueueNums": 1, "retryMaxTimes": 16}).encode()
    code, remark, _ = ask(broker_port, UPDATE_AND_CREATE_SUBSCRIPTION_GROUP, {}, settings)
    if code != SUCCESS:
        raise RemotingError(f"group {group} was refused with {code}: {remark}")
