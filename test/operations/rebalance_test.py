"""A second after each change of a group's members, a broker ends their long polls."""

import collections
import socket
import time

from harness.remoting import ask, frame, read_frame

QUEUES = 200


def heartbeat(client):
    consumer = {"groupName": "audit", "consumeType": "CONSUME_ACTIVELY", "messageModel": "CLUSTERING",
                "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
                "subscriptionDataSet": [{"topic": "orders", "subString": "*", "expressionType": "TAG", "subVersion": 1}]}
    return {"clientID": client, "producerDataSet": [], "consumerDataSet": [consumer]}


def test_a_rebalance_does_not_make_a_queue_look_empty(cluster):
    port = cluster.standalone().ready["brokerPort"]
    cluster.run(f"topic create orders --queues {QUEUES}")
    cluster.run(f"produce orders --count {QUEUES}")
    pulls = b"".join(frame(11, opaque=queue + 2, consumerGroup="audit", topic="orders", queueId=queue, queueOffset=0, maxMsgNums=1,
                           sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subscription="*", subVersion=1) for queue in range(QUEUES))
    codes = collections.Counter()
    with socket.create_connection(("127.0.0.1", port), 60) as line, line.makefile("rb") as reader:
        responses = (head["code"] for head, _ in iter(lambda: read_frame(reader), None) if head["flag"] & 1)
        line.sendall(frame(34, heartbeat("reader")))
        assert next(responses) == 0
        end = time.monotonic() + 3
        while time.monotonic() < end:
            line.sendall(pulls)
            codes.update(next(responses) for _ in range(QUEUES))
            ask(port, 34, heartbeat("visitor"))
    assert set(codes) == {0}, codes
