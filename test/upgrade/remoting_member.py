"""A remoting consumer whose requests the test chooses."""

import json
import socket

from harness import remoting
from harness.commands import Json

PULL_MESSAGE, HEART_BEAT, LOCK_BATCH_MQ = 11, 34, 41
RESPONSE_FLAG = 1
TIMEOUT_SECONDS = 60


class RemotingMember:
    """A push consumer of queue 0 of a topic, on one connection."""

    def __init__(self, broker: str, user: tuple[str, str], topic: str, group: str, client: str) -> None:
        host, port = broker.split(":")
        with socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection:
            self._file = connection.makefile("rwb")
        self._user, self._topic, self._group, self._client = user, topic, group, client

    def close(self) -> None:
        self._file.close()

    def join(self) -> None:
        subscription = {"topic": self._topic, "subString": "*", "expressionType": "TAG", "subVersion": 1, "tagsSet": [], "codeSet": []}
        consumer = {"groupName": self._group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                    "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET", "subscriptionDataSet": [subscription]}
        head, _ = self._ask(HEART_BEAT, {"clientID": self._client, "producerDataSet": [], "consumerDataSet": [consumer]})
        assert head["code"] == 0, head

    def lock(self) -> bool:
        queue = {"topic": self._topic, "brokerName": "broker-a", "queueId": 0}
        _, body = self._ask(LOCK_BATCH_MQ, {"consumerGroup": self._group, "clientId": self._client, "mqSet": [queue]})
        return bool(json.loads(body)["lockOKMQSet"] == [queue])

    def pull(self, offset: int) -> tuple[bool, int]:
        """Asks for one message. Returns whether it has got one, and the offset at which it must go on."""
        head, _ = self._ask(PULL_MESSAGE, b"", consumerGroup=self._group, topic=self._topic, queueId=0, queueOffset=offset, maxMsgNums=1,
                            sysFlag=0, commitOffset=0, suspendTimeoutMillis=0, subVersion=1)
        return head["code"] == 0, int(head["extFields"]["nextBeginOffset"])

    def _ask(self, code: int, body: Json | bytes, **fields: object) -> tuple[Json, bytes]:
        self._file.write(remoting.frame(code, body, self._user, **fields))
        self._file.flush()
        while True:  # the broker sends requests, too
            head, content = remoting.read_frame(self._file)
            if head["flag"] & RESPONSE_FLAG:
                return head, content
