"""Remoting requests that fill a broker's tables, and a connection that pipelines them."""

import itertools
import json
import socket
import ssl
import struct
import time
from collections.abc import Iterable
from typing import Any, NamedTuple

from lib.processes import BenchError
from peers.remoting_request import signed, topic_creation

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

QUEUES = 4
DAY_SECONDS = 86_400
BROKER = "broker-a"
SYSTEM_BUSY = 2
_ids = itertools.count(1)

Fields = dict[str, str]


class Request(NamedTuple):
    code: int
    fields: Fields
    body: bytes = b""


def request(code: int, body: Any = None, **fields: object) -> Request:
    return Request(code, {key: str(value) for key, value in fields.items()}, b"" if body is None else json.dumps(body).encode())


def set_topic(topic: str, queues: int = QUEUES) -> Request:
    return Request(*topic_creation(topic, queues))


def set_retention(topic: str, seconds: int) -> Request:
    code, fields = topic_creation(topic, QUEUES)
    return Request(code, {**fields, "attributes": f"+reserve.time={seconds}s"})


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


class Connection:
    def __init__(self, host: str, port: int, tls: ssl.SSLContext, user: tuple[str, str]) -> None:
        self._socket = tls.wrap_socket(socket.create_connection((host, port), 120), server_hostname=host)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self._socket.makefile("rb")
        self._user = user

    def close(self) -> None:
        self._input.close()
        self._socket.close()

    def run(self, requests: Iterable[Request], in_flight: int = 200, *, attempts: int = 1) -> list[Fields]:
        """The fields of the responses, in the order of their arrival. All must succeed; only a busy server gets further attempts."""
        rest, results = iter(requests), []
        while batch := {next(_ids): one for one in itertools.islice(rest, in_flight)}:
            self._socket.sendall(b"".join(itertools.starmap(self._encode, batch.items())))
            for header in [self._response() for _ in batch]:
                sent = batch[header["opaque"]]
                if header["code"] == 0:
                    results.append(header.get("extFields", {}))
                elif header["code"] == SYSTEM_BUSY and attempts > 1:
                    time.sleep(0.05)
                    results += self.run([sent], attempts=attempts - 1)
                else:
                    raise BenchError(f"request {sent.code} was refused with {header['code']}: {header.get('remark')}")
        return results

    def fill(self, requests: Iterable[Request]) -> list[Fields]:
        """For the setup, which can overload a small machine."""
        return self.run(requests, attempts=100)

    def max_offset(self, topic: str) -> int:
        return int(self.run([request(30, topic=topic, queueId=0, bname=BROKER)])[0]["offset"])

    def _encode(self, opaque: int, one: Request) -> bytes:
        header = json.dumps({"code": one.code, "language": "JAVA", "version": 479, "opaque": opaque, "flag": 0,
                             "extFields": signed(one.fields, one.body, self._user)}).encode()
        return struct.pack(">II", 4 + len(header) + len(one.body), len(header)) + header + one.body

    def _response(self) -> Any:
        """Skips the server's own requests."""
        while len(prefix := self._input.read(8)) == 8:
            length, header_length = struct.unpack(">II", prefix)
            header = json.loads(self._input.read(length - 4)[:header_length])
            if header["flag"] & 1:
                return header
        raise BenchError("the server closed the connection")
