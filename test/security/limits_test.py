"""Sends each operation with each field at and beyond its limit to a secured node of 512 MiB.

Operations and fields are read from the sources, so new ones are covered. A permitted client sends all the while."""

import base64
import contextlib
import gzip
import http.client
import json
import re
import resource
import socket
import ssl
import struct
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import raw_clients as wire
from harness.cluster import SECRET, SMALL_STORE, Cluster
from harness.commands import ROOT, Json, expect
from harness.ports import BROKER, CONSOLE, NAMES, PROXY
from harness.waiting import wait_for
from raw_clients import OK, SCHEMA, Grpc, Remoting

KIB, MIB = 1 << 10, 1 << 20
MEMORY_MAX = 512 * MIB
CONNECTIONS_MAX = 2_048  # with that memory
PROXY_FILES_MAX = 1_024
SEARCH_STEPS_MAX = 1 << 20
SECONDS_MAX = 10  # of any response
LOG_BYTES_PER_SECOND_MAX = 4 * KIB
REMOTE_NAMES, REMOTE_PROXY = 9877, 8082  # of another process
USERS = ("", "nobody", "tenant")


def found_in(files: str, pattern: str) -> list[str]:
    found = sorted({one for file in ROOT.glob(files) for one in re.findall(pattern, file.read_text(), re.S)})
    expect(found, f"{files} has no {pattern}")
    return found


CODES = [int(code.replace("'", "")) for table in found_in("messages/remoting/*.hpp", r"enum class (?:request|name_server)_code .*?\};")
         for code in re.findall(r"= ([\d']+),", table)]
NAME_FIELDS = re.findall(r'"(\w+)"', found_in("actors/gateway/remoting/request_limits.cpp", r"name_fields\[\] = \{.*?\}")[0])
NUMBER_FIELDS = [*found_in("actors/gateway/remoting/*.cpp", r'fields\.\w*number\w*\("(\w+)"'), *"efgh", "bornTimestamp", "flag"]
TEXT_FIELDS = sorted({*found_in("actors/gateway/remoting/*.cpp", r'fields\.text\w*\("(\w+)"'), "i", "properties"} - {*NAME_FIELDS})
FIELDS = (dict.fromkeys({*NAME_FIELDS} - {"AccessKey"}, "scratch") | dict.fromkeys(TEXT_FIELDS, "") | dict.fromkeys(NUMBER_FIELDS, "0")
          | {"bname": "broker-a", "brokerName": "broker-a", "maxMsgNums": "1", "invisibleTime": "1"})
MESSAGE_CODES = {10, 11, 103, 310, 320, 324, 325, 361, 30002}  # their bodies may fill a frame
SUBSCRIPTION = {"topic": "scratch", "subString": "*"}
LOCKS = {"consumerGroup": "scratch", "clientId": "c", "mqSet": [{"topic": "scratch", "brokerName": "broker-a"}]}
BODIES: dict[int, Json] = {
    34: {"clientID": "c", "producerDataSet": [{"groupName": "p"}],
         "consumerDataSet": [{"groupName": "scratch", "subscriptionDataSet": [SUBSCRIPTION]}]},
    41: LOCKS, 42: LOCKS, 46: {"subscriptionData": SUBSCRIPTION}, 18: {"topicConfigList": [{"topicName": "t"}]},
    200: {"groupName": "g"}, 225: {"groupConfigList": [{"groupName": "g"}]}, 401: {"consumerGroup": "g", "topic": "t", "mode": "POP"},
    400: {"consumerGroup": "scratch", "clientId": "c", "topic": "scratch", "strategyName": "AVG"},
    200151: {"acks": [{"c": "scratch", "t": "scratch", "b": "AQ=="}]}}

SCRATCH = {"name": "scratch"}
MESSAGE = {"topic": SCRATCH, "body": "x", "system_properties": {"message_id": "1"}}
HANDLE = "0 0 1 0 0 0 0 broker-a"
GRPC_FIELDS: Json = {
    "topic": SCRATCH, "group": SCRATCH, "endpoints": {"addresses": {"host": "h"}}, "messages": MESSAGE, "resolution": 1,
    "transaction_id": "0 0 broker-a", "message_queue": {"topic": SCRATCH}, "batch_size": 1, "invisible_duration": {"seconds": 1},
    "long_polling_timeout": {}, "receipt_handle": HANDLE, "entries": {"receipt_handle": HANDLE}, "lite_topic_set": "l",
    "settings": {"subscription": {"group": SCRATCH, "subscriptions": {"topic": SCRATCH}}}}
METHODS = [*found_in("actors/gateway/grpc/grpc_session_actor.cpp", r'\n  \{"(\w+)",'), "Telemetry"]


class Checks:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.requests, self.slowest = cluster, 0, 0.0

    def ask(self, client: Remoting | Grpc, *request: Any, limit: object = None) -> Json:
        """Each request gets a response in time, each refusal has a reason, and with `limit` it names that."""
        began = time.monotonic()
        got = client.call(*request)
        self.requests += 1
        self.slowest = max(self.slowest, time.monotonic() - began)
        about = (request[0], got["code"], got["remark"][:300])
        expect(self.slowest < SECONDS_MAX, ("too slow", about))
        expect(got["code"] in (0, OK) or got["remark"], ("no reason", about))
        expect(limit is None or (got["code"] not in (0, OK) and str(limit) in got["remark"]), (f"not refused for {limit}", about))
        return got

    def remoting(self, port: int = BROKER, user: str = "tenant") -> Remoting:
        return Remoting(wire.connect(self.cluster, port), user)

    def grpc(self, user: str = "tenant") -> Grpc:
        return Grpc(wire.connect(self.cluster, NAMES), user)

    def header_fields(self) -> None:
        for port, user in ((BROKER, "tenant"), (NAMES, ""), (PROXY, "nobody")):
            client = self.remoting(port, user)
            for code in CODES:
                for name in NAME_FIELDS:
                    expect("limit is 1024" not in self.ask(client, code, FIELDS | {name: "n" * KIB}, b"{}")["remark"], (code, name))
                    self.ask(client, code, FIELDS | {name: "n" * (KIB + 1)}, limit=f"field {name}; the limit is 1024")
                self.ask(client, code, FIELDS | dict.fromkeys(TEXT_FIELDS, "t" * ((MIB - 4 * KIB) // len(TEXT_FIELDS))), b"{}")
                for name in {*NUMBER_FIELDS} - {"pollTime"} if port == BROKER else ():
                    for number in (-1 << 31, (1 << 31) - 1, (1 << 63) - 1):
                        self.ask(client, code, FIELDS | {name: str(number)}, b"{}")
            with contextlib.suppress(OSError):
                expect(False, client.call(105, {"other": "x" * MIB}))
        self.cluster.await_log("bytes in its header; the limit is 1048576")

    def bodies(self) -> None:
        client = self.remoting()
        for code in CODES:
            size = 16 * MIB - 4 * KIB if code in MESSAGE_CODES else 256 * KIB if code == 200151 else 4 * MIB
            expect("bytes in its body" not in self.ask(client, code, FIELDS, b"x" * size)["remark"], code)
            if code not in MESSAGE_CODES:
                self.ask(client, code, FIELDS, b"x" * (size + 1), limit=size)
        for code, body in BODIES.items():
            for grown in grown_json(body, 250 * KIB if code == 200151 else 4000 * KIB):
                self.ask(self.remoting(), code, FIELDS, json.dumps(grown, separators=(",", ":")).encode())
            self.ask(client, code, FIELDS, b"[]," * 65_537, limit=65_536)
            self.ask(client, code, FIELDS, b"," * 262_144, limit=262_144)

    def native_requests(self) -> None:
        """A length at each of the first positions: as long as a body allows, and far longer. A surplus byte makes each one invalid."""
        client = self.remoting()
        for kind in found_in("messages/requests/*.hpp", r"X\((\w+), \w+, (?:broker|controller), \w+, users,"):
            for before in range(6):
                for length in (256 * KIB, (1 << 32) - 1):
                    fields = bytes(before) + length.to_bytes(4, "big") + bytes(260 * KIB)
                    got = self.ask(client, 30001, {"type": kind, "protocol": "2"}, len(fields).to_bytes(4, "big") + fields + b"x")
                    expect(got["code"] != 0 and "1.x" not in got["remark"], kind)

    def products(self) -> None:
        def heartbeat(client: str = "c", groups: int = 0, topics: int = 0, tag: str = "*") -> tuple[int, Json, bytes]:
            subscriptions = [{"topic": f"scratch{i}", "subString": tag} for i in range(topics)]
            return 34, {}, json.dumps({"clientID": client, "producerDataSet": [{"groupName": f"p{i}"} for i in range(groups)],
                                       "consumerDataSet": [{"groupName": "scratch", "subscriptionDataSet": subscriptions}]}).encode()

        def acks(count: int) -> tuple[int, Json, bytes]:
            bits = base64.b64encode(((1 << count) - 1).to_bytes(count // 8 + 1, "little")).decode()
            return 200151, {}, json.dumps({"acks": [{"c": "scratch", "t": "scratch", "b": bits}]}).encode()

        cases: list[tuple[Callable[[], Remoting | Grpc], int, Callable[[int], tuple[Any, ...]]]] = [
            (self.remoting, 4_096, lambda n: heartbeat("c" * n)),
            (self.remoting, 10_000, lambda n: heartbeat("c" * 255, groups=n - 1)),
            (self.remoting, 4_096, lambda n: heartbeat(topics=n)),
            (self.remoting, 65_536, lambda n: heartbeat(topics=32, tag="t" * n)),
            (self.remoting, 131_072, acks),
            (self.remoting, 131_072, lambda n: (320, FIELDS | {"m": "true"}, struct.pack(">I12xIcH", 23, 1, b"x", 0) * n)),
            (self.grpc, 1_024, lambda n: ("SendMessage", {"messages": [MESSAGE] * n})),
            (self.grpc, 64, lambda n: ("QueryRoute", {"topic": SCRATCH, "endpoints": {"addresses": [{}] * n}})),
            (self.grpc, 4_096, lambda n: ("Telemetry", {"settings": {"publishing": {"topics": [{"name": f"t{i}"} for i in range(n)]}}}))]
        for connect, limit, request in cases:
            got = self.ask(connect(), *request(limit))
            expect(f"limit is {limit}" not in got["remark"] and (connect == self.remoting or got["code"] == OK), got)
            self.ask(connect(), *request(limit + 1), limit=limit)

    def grpc_fields(self) -> None:
        for method in METHODS:
            kind, clients = wire.request_type(method), [self.grpc(user) for user in USERS]
            usual = {name: GRPC_FIELDS[name] for name in SCHEMA[kind] if name in GRPC_FIELDS}
            limit = MIB if method == "SendMessage" else 256 * KIB
            for size in (limit - KIB, limit + KIB):
                for path, request in grown_protobuf(kind, usual, size):
                    is_beyond = len(request) > limit and kind != "Status" and path != "messages.body"
                    for client, user in zip(clients, USERS, strict=True):
                        got = self.ask(client, method, request, limit="the limit is" if is_beyond else None)
                        expect(user or got["code"] not in (0, OK), (method, path, got))
            self.ask(clients[0], method, bytes(16 * MIB + 1), limit=16 * MIB)
            for name, most in (("x-mq-client-id", 4 * KIB), ("authorization", 16 * KIB)):
                clients[0].headers[name] = "x" * (most + 1)
                self.ask(clients[0], method, usual, limit=most)

    def flood(self, port: int, data: bytes, count: int) -> None:
        """Many connections send the same, and read nothing."""
        with contextlib.ExitStack() as stack:
            for connection in [stack.enter_context(wire.connect(self.cluster, port)) for _ in range(count)]:
                with contextlib.suppress(OSError):  # the node may close it
                    connection.sendall(data)
            self.ask(self.remoting(), 30, FIELDS)
            time.sleep(2)

    def incomplete_requests(self) -> None:
        for port in (BROKER, NAMES, PROXY):
            self.flood(port, wire.remoting_frame("", 310, {}, bytes(15 * MIB))[:-1], 40)
        self.cluster.await_log("node.clientMemoryBytes")
        for client in [self.grpc("") for _ in range(40)]:
            with contextlib.suppress(OSError):
                client.start("SendMessage", bytes(15 * MIB), missing=1)
                client.flush()

    def small_requests_for_much_work(self) -> None:
        packed = MESSAGE | {"body": gzip.compress(bytes(15 * MIB)), "system_properties": {"message_id": "1", "body_encoding": 2}}
        for user in USERS:
            clients = [self.grpc(user) for _ in range(16)]
            for client in clients:
                for _ in range(4):
                    client.start("SendMessage", wire.encode("SendMessageRequest", {"messages": packed}))
                for _ in range(100):
                    client.start("Telemetry", wire.encode("TelemetryCommand", {"settings": {"client_type": 1}}))
            for client in clients:
                client.flush()
            time.sleep(2)
        sent = self.ask(self.remoting(), 310, wire.send_fields("scratch"), bytes(4 * MIB - KIB))["extFields"]
        large = FIELDS | {"offset": str(int(sent["msgId"][16:], 16)), "queueOffset": sent["queueOffset"], "sysFlag": "4"}
        for code in (11, 33):
            self.flood(BROKER, b"".join(wire.remoting_frame("tenant", code, large, opaque=i) for i in range(300)), 2)

    def read_all(self, port: int, requests: list[tuple[int, Json]], connections: int) -> None:
        """The requests are spread over the connections and sent at once. Each is answered, or its connection is closed."""
        def run(client: Remoting, own: list[tuple[int, Json]]) -> int:
            received = 0
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                client.connection.sendall(b"".join(wire.remoting_frame("tenant", *one, opaque=i) for i, one in enumerate(own)))
                for _ in own:
                    got = client.response()
                    expect(got["code"] == 0 or (port, got["code"]) == (PROXY, 14), got)  # the broker has closed the tunnel
                    received += len(got["body"])
            return received

        with ThreadPoolExecutor(connections) as pool:
            parts = pool.map(run, [self.remoting(port) for _ in range(connections)], [requests[i::connections] for i in range(connections)])
            expect(sum(parts) > MIB, f"request {requests[0][0]} has returned no message")
        self.requests += len(requests)

    def read_partly(self, request: tuple[int, Json], size: int, connections: int) -> None:
        """Each connection stops reading within its response. The sockets take most of the rest, but the node keeps all of it."""
        with contextlib.ExitStack() as stack:
            for _ in range(connections):
                connection, left = stack.enter_context(wire.connect(self.cluster, BROKER)), size
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * KIB)
                with contextlib.suppress(ConnectionError, ssl.SSLError):  # the node may close it
                    connection.sendall(wire.remoting_frame("tenant", *request))
                    while left > 0 and (received := connection.recv(min(left, 64 * KIB))):
                        left -= len(received)

    def many_readers(self) -> None:
        """Each kind of request asks for more than the node's memory in total."""
        self.cluster.cafmq("topic create scratch-large --queues 4")
        client = self.remoting()

        def send(queue: int) -> None:
            fields = wire.send_fields("scratch-large") | {"e": str(queue), "i": "KEYS\1same\2"}
            expect(self.ask(self.remoting(), 310, fields, bytes(2 * MIB))["code"] == 0, "a large send")

        large = FIELDS | {"topic": "scratch-large", "sysFlag": "6", "suspendTimeoutMillis": "20000", "invisibleTime": "600000"}
        groups = [large | {"consumerGroup": f"scratch{i}"} for i in range(300)]
        for offset, port in enumerate((BROKER, PROXY)):  # one message wakes them all
            waiting = self.remoting(port)
            waiting.connection.sendall(b"".join(wire.remoting_frame("tenant", 11, one | {"queueOffset": str(offset)}, opaque=2 + i)
                                                for i, one in enumerate(groups)))
            got = self.ask(waiting, 30, large)
            expect(got.get("extFields", {}).get("offset") == str(offset), ("the pulls do not wait", port, got["code"], got["remark"]))
            send(0)
            self.read_all(port, [(11, one) for one in groups], 100)
        for i in range(64):
            send(i % 4)
        pops = [(200050, one | {"queueId": "-1", "pollTime": "20000"}) for one in groups]
        for pop in pops[:100]:  # each leaves three messages that its group has read ahead
            expect(len(self.ask(client, *pop)["body"]) > 2 * MIB, "a pop")
        self.read_all(BROKER, pops, 100)
        query = 12, large | {"key": "same", "maxNum": "64", "endTimestamp": str(1 << 62)}
        expect(11 * MIB < len(self.ask(client, *query)["body"]) < 16 * MIB, "a key query must fit a frame")
        self.read_all(BROKER, [query] * 100, 50)
        self.read_partly(query, 7 * MIB, 50)
        receivers = [self.grpc() for _ in range(10)]
        for i in range(300):
            receivers[i % 10].headers["x-mq-client-id"] = f"receiver{i % 10}"
            receivers[i % 10].start("ReceiveMessage", wire.encode("ReceiveMessageRequest", {
                "group": {"name": f"scratch{i}"}, "message_queue": {"topic": {"name": "scratch-large"}}, "batch_size": 32,
                "invisible_duration": {"seconds": 600}}))
        for receiver in receivers:
            receiver.flush()
        time.sleep(5)
        idle = []
        for _ in range(300):  # none may keep the buffer of its response
            idle.append(self.remoting())
            expect(len(self.ask(idle[-1], 11, large)["body"]) > 2 * MIB, "a pull")

    def redeliveries(self) -> None:
        """Each group pops one message again, and reads those of its other queues, too: 600 MiB in total."""
        self.cluster.cafmq("topic create scratch-again --queues 16")
        client = self.remoting()
        for queue in range(16):
            expect(self.ask(client, 310, wire.send_fields("scratch-again") | {"e": str(queue)}, bytes(2 * MIB))["code"] == 0, "a send")
        for group in range(20):
            pop = FIELDS | {"topic": "scratch-again", "consumerGroup": f"scratch-again{group}", "pollTime": "5000", "invisibleTime": "1"}
            for queue in (*range(16), -1):
                expect(len(self.ask(client, 200050, pop | {"queueId": str(queue)})["body"]) > 2 * MIB, "a pop")

    def remote_proxy(self) -> None:
        """One message answers 300 pulls, with 600 MiB for a proxy in another process: first it runs, then it is frozen."""
        self.cluster.cafmq("topic create scratch-remote")
        pull = FIELDS | {"topic": "scratch-remote", "sysFlag": "6", "suspendTimeoutMillis": "20000"}
        pulls = [pull | {"consumerGroup": f"scratch{i}"} for i in range(300)]
        send = 310, wire.send_fields("scratch-remote"), bytes(2 * MIB)
        closed = "the proxy or native client at"
        expect(self.ask(self.remoting(), *send)["code"] == 0, "a send")
        self.read_all(REMOTE_PROXY, [(11, one) for one in pulls], 100)
        expect(closed not in self.cluster.log(), "a proxy that reads was disconnected")
        waiting = self.remoting(REMOTE_PROXY)
        waiting.connection.sendall(b"".join(wire.remoting_frame("tenant", 11, one | {"queueOffset": "1"}, opaque=2 + i)
                                            for i, one in enumerate(pulls)))
        expect(self.ask(waiting, 30, pull)["opaque"] == 1, "the pulls do not wait")
        self.cluster.nodes["proxy"].pause()
        expect(self.ask(self.remoting(), *send)["code"] == 0, "a send")
        expect(len(self.ask(self.remoting(), 11, pull)["body"]) > 2 * MIB, "a pull beside a frozen proxy")
        self.cluster.await_log(closed)
        self.cluster.nodes["proxy"].resume()

        def is_served() -> bool:
            with contextlib.suppress(ConnectionError):  # it lets its clients go while it is cut off
                return self.ask(self.remoting(REMOTE_PROXY), 30, pull)["code"] == 0
            return False

        wait_for(is_served, "the broker has not reconnected to the proxy", 60, 0.2)

    def connections_of_one_user(self) -> None:
        """It opens more than the limit. Another user can still connect, and is not displaced."""
        clients = []
        for i in range(CONNECTIONS_MAX + 700):
            clients.append(self.remoting(user="shop" if i == CONNECTIONS_MAX else "tenant"))
            self.ask(clients[-1], 30, FIELDS)
        expect(self.ask(clients[0], 30, FIELDS)["code"] == 0, "a connection within the share")
        expect(self.ask(clients[CONNECTIONS_MAX], 310, wire.send_fields("orders"), b"x")["code"] == 0, "the other user")

    def proxied_memberships(self) -> None:
        """Heartbeats whose filters the broker keeps, and padded ones that the proxy keeps for the next master."""
        filters = [{"topic": f"scratch{i}", "subString": "t" * 64 * KIB} for i in range(8)]  # they count as 4 MiB
        clients = [self.remoting(PROXY) for _ in range(200)]
        for i, client in enumerate(clients[:33]):
            beat = {"clientID": f"c{i}", "consumerDataSet": [{"groupName": f"scratch{i}", "subscriptionDataSet": filters}]}
            if (got := self.ask(client, 34, {}, json.dumps(beat).encode()))["code"] != 0:
                break
        expect(i > 8 and "clientMemoryBytes" in got["remark"], (i, got))
        padded = json.dumps({"clientID": "c", "other": "x" * 4000 * KIB}).encode()
        del clients[:33]
        for client in clients:
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                self.ask(client, 34, {}, padded)

    def many_connections(self) -> None:
        """A stranger opens three times the limit. It displaces neither users nor the strangers at other addresses."""
        other = self.remoting(NAMES, "")
        with contextlib.ExitStack() as stack:
            for i in range(3 * CONNECTIONS_MAX):
                connection = stack.enter_context(wire.connect(self.cluster, (BROKER, NAMES, PROXY)[i % 3], source="127.0.0.2"))
                if i % 3 == 1:
                    self.ask(Grpc(connection, ""), "Heartbeat", {})
                else:
                    connection.sendall(wire.remoting_frame("", 310, {}, bytes(15 * KIB))[:-1])
            self.cluster.await_log(f"too many connections; the limit is {CONNECTIONS_MAX}")
            expect(self.ask(other, 105, FIELDS)["code"] == self.ask(self.remoting(), 30, FIELDS)["code"] == 0, "the others")

    def stored_names(self) -> None:
        """What a broker would keep: each attribute that it knows, and the lists of a group."""
        self.cluster.add_user("operator", "Topic:* All", "Group:* All", "Cluster:* All")
        client = self.remoting(user="operator")
        topic = FIELDS | {"readQueueNums": "4", "writeQueueNums": "4", "perm": "6", "topicFilterType": "SINGLE_TAG", "order": "false"}
        names = found_in("messages/*.hpp", r'_attribute = "([\w.]+)"')
        for name in names:
            time.sleep(1)  # the audit log has each change
            value = "0" * KIB + "1"
            self.ask(client, 17, topic | {"attributes": f"+{name}={value}"})
            got = self.ask(client, 200, {}, json.dumps({"groupName": "scratch", "attributes": {f"+{name}": value}}).encode())
            expect(got["code"] != 0, name)
        expect(len(self.ask(client, 351, {"topic": "scratch"})["body"]) < KIB, "a topic has kept a long attribute")
        self.ask(client, 17, topic | {"attributes": "+reserve.time=" + "0" * KIB + "1"}, limit=KIB)
        declared = [SUBSCRIPTION | {"topic": f"t{i}", "expression": "t" * 64 * KIB} for i in range(5)]
        self.ask(client, 200, {}, json.dumps({"groupName": "scratch", "subscriptionDataSet": declared}).encode(), limit=256 * KIB)
        locks = LOCKS | {"mqSet": [{"topic": "scratch" + "n" * KIB, "brokerName": "broker-a", "queueId": 0}]}
        expect(b"nnn" not in self.ask(self.remoting(), 41, {}, json.dumps(locks).encode())["body"], "a lock of a long name")

    def console_changes(self) -> None:
        """A user who may change only another topic sends the largest messages that the console takes, several at once."""
        self.cluster.add_user("neighbour", "Cluster:* Get", "Topic:other All")

        def post(page: str, body: dict[str, object]) -> dict[str, object]:
            browser = http.client.HTTPConnection("127.0.0.1", CONSOLE, timeout=60)
            login = base64.b64encode(f"neighbour:{SECRET}".encode()).decode()
            browser.request("POST", f"/api/{page}", json.dumps(body), {"Authorization": f"Basic {login}", "X-CafMQ": "1"})
            return dict(json.load(browser.getresponse()))

        def send(size: int) -> str:
            change: dict[str, object] = {"change": "send", "fields": {"topic": "orders", "body": "x" * size}}
            shown = post("plan", change)
            return json.dumps(post("apply", change | {"approval": shown["approval"]}) if "plan" in shown else shown)

        with ThreadPoolExecutor() as pool:
            results = list(pool.map(send, [1, 3 * MIB, 7 * MIB] * 2))
        expect(all('"problem"' in one or '"not-done"' in one for one in results), results)

    def open_files(self) -> None:
        """A stranger opens more connections than the proxy has files."""
        with contextlib.ExitStack() as stack:
            for _ in range(PROXY_FILES_MAX + 100):
                connection = stack.enter_context(wire.connect(self.cluster, REMOTE_PROXY, source="127.0.0.2"))
                connection.sendall(wire.remoting_frame("", 310, {}, bytes(KIB))[:-1])
            expect(self.ask(self.remoting(REMOTE_PROXY), 30, FIELDS)["code"] == 0, "a permitted user")

    def long_search(self) -> None:
        """One key has more index entries than a query may examine, and all are newer than its time range."""
        client = self.remoting()
        expect(self.ask(client, 310, wire.send_fields("scratch"), b"x")["code"] == 0, "a send")
        query = FIELDS | {"key": "k", "maxNum": "1", "endTimestamp": str(int(time.time() * 1000))}
        time.sleep(1.1)
        for _ in range(SEARCH_STEPS_MAX // 15_000 + 1):
            expect(self.ask(client, 310, wire.send_fields("scratch") | {"i": "KEYS\1" + "k " * 15_000 + "\2"}, b"x")["code"] == 0, "keys")
        self.ask(client, 12, query, limit=SEARCH_STEPS_MAX)


def grown_json(value: Any, size: int) -> Iterator[Any]:
    """`value` with one text or list as large as a body allows."""
    if isinstance(value, dict):
        yield from (value | {name: one} for name in value for one in grown_json(value[name], size))
    elif isinstance(value, list):
        yield [{}] * 65_000
        yield value * min(size // len(json.dumps(value)), 20_000)
        yield from ([one] for one in grown_json(value[0], size))
    else:
        yield "x" * size


def grown_protobuf(kind: str, usual: Json, size: int) -> Iterator[tuple[str, bytes]]:
    """`usual` with one field of about `size` bytes, or with an extreme number."""
    for name, (inner, _, is_repeated) in SCHEMA[kind].items():
        if name == "long_polling_timeout" or (kind == "TelemetryCommand" and name != "settings"):
            continue  # the response would wait, or there is none
        rest = wire.encode(kind, {other: value for other, value in usual.items() if other != name})
        if is_repeated:
            yield name, rest + wire.encode(kind, {name: b""}) * (size // 2)
        if inner in SCHEMA:
            for path, value in grown_protobuf(inner, usual.get(name, {}), size):
                yield f"{name}.{path}", rest + wire.encode(kind, {name: value})
        else:
            for extreme in (b"x" * size,) if inner == "bytes" else (-1 << 63, (1 << 31) - 1, (1 << 63) - 1):
                yield name, rest + wire.encode(kind, {name: extreme})


def send_until(checks: Checks, done: threading.Event) -> None:
    remoting, grpc = checks.remoting(user="shop"), checks.grpc("shop")
    grpc.headers["grpc-timeout"] = f"{SECONDS_MAX}S"
    while not done.wait(0.1):
        for got in (checks.ask(remoting, 310, wire.send_fields("orders"), bytes(100 * KIB)),
                    checks.ask(grpc, "SendMessage", {"messages": MESSAGE | {"topic": {"name": "orders"}}})):
            expect(got["code"] in (0, OK), got)


@pytest.fixture(scope="module")
def checks(private_network: None) -> Iterator[Checks]:
    resource.setrlimit(resource.RLIMIT_NOFILE, (4 * CONNECTIONS_MAX,) * 2)
    # Thread stacks count towards the cap, so their number must not depend on the machine.
    settings = {"node": {"ioThreads": 2, "schedulerThreads": 2}, "namesrv": {"proxyListenPort": PROXY},
                "broker": {"brokerName": "broker-a", "namesrvAddr": f"127.0.0.1:{NAMES};127.0.0.1:{REMOTE_NAMES}"},
                "store": SMALL_STORE | {"maxIndexNum": 2 * SEARCH_STEPS_MAX}, "console": {"clusterUsers": True}}
    proxy = {"namesrv": {"listenPort": REMOTE_NAMES, "proxyListenPort": REMOTE_PROXY}}
    with Cluster(seconds=120) as cluster, ThreadPoolExecutor() as pool:
        cluster.add("proxy", proxy, wrapper=["prlimit", f"--nofile={PROXY_FILES_MAX}"])
        cluster.add("node", settings, wrapper=["prlimit", f"--data={MEMORY_MAX}", "--core=0"])
        cluster.secure()
        for node in cluster.nodes.values():
            node.start()
        for topic in ("orders", "scratch"):
            cluster.cafmq(f"topic create {topic}")
        cluster.add_user("nobody")
        cluster.add_user("shop", "Topic:orders Pub")
        cluster.add_user("tenant", "Topic:scratch* Pub,Sub", "Group:scratch* Sub")
        checks, permitted, done = Checks(cluster), Checks(cluster), threading.Event()
        sender = pool.submit(send_until, permitted, done)
        try:
            yield checks
        finally:
            done.set()
        sender.result()
        print(f"{checks.requests} requests, the slowest {checks.slowest:.1f} s; "
              f"{permitted.requests} permitted sends, the slowest {permitted.slowest:.1f} s")


@pytest.mark.parametrize("step", [
    Checks.header_fields, Checks.bodies, Checks.native_requests, Checks.products, Checks.grpc_fields, Checks.incomplete_requests,
    Checks.small_requests_for_much_work, Checks.many_readers, Checks.redeliveries, Checks.remote_proxy, Checks.proxied_memberships,
    Checks.many_connections, Checks.connections_of_one_user, Checks.stored_names, Checks.console_changes, Checks.open_files,
    Checks.long_search])
def test_limit(checks: Checks, step: Callable[[Checks], None]) -> None:
    cluster, node = checks.cluster, checks.cluster.nodes["node"]
    began, before = time.monotonic(), len(cluster.log())
    step(checks)
    seconds, logged = time.monotonic() - began, len(cluster.log()) - before
    expect(node.running(), "the node has exited")
    failures = re.findall("actor-failed.*", cluster.log())
    expect(not failures, (failures[:3], re.findall(r"Vm(?:Data|HWM).*", Path(f"/proc/{node.pid}/status").read_text())))
    peak = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{node.pid}/status").read_text())[0]) * KIB
    print(f"{seconds:.0f} s, {logged // KIB} KiB of log, peak {peak // MIB} MiB", flush=True)
    expect(peak < MEMORY_MAX and logged < (seconds + 10) * LOG_BYTES_PER_SECOND_MAX, "too much memory or log")
