"""What a remoting client and a load balancer see of a proxy that gets SIGTERM."""

import contextlib
import json
import socket
import struct
from http.client import HTTPConnection

from harness.cluster import SMALL_STORE
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for

SEND, ROUTE, GO_AWAY = 310, 105, 1500
JAVA_5_3_1, JAVA_5_3_3 = 475, 479
FIELDS = {"a": "shop", "b": "orders", "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": "1", "h": "0", "topic": "orders"}


def write(line, code, body=b"", version=JAVA_5_3_3):
    head = json.dumps({"code": code, "flag": 0, "opaque": 1, "language": "JAVA", "version": version, "extFields": FIELDS}).encode()
    line.write(struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body)
    line.flush()


def response_code(line):
    sizes = line.read(8)
    assert sizes, "the proxy has closed the connection"
    whole, head = struct.unpack(">II", sizes)
    return json.loads(line.read(whole - 4)[:head])["code"]


def ask(line, *request, **options):
    write(line, *request, **options)
    return response_code(line)


def status(port, path):
    with contextlib.closing(HTTPConnection(LOOPBACK, port, timeout=5)) as connection:
        connection.request("GET", path)
        return connection.getresponse().status


def test_it_finishes_open_sends_and_redirects_new_ones(cluster):
    port, console = free_port(), free_port()
    proxy = cluster.start("names", {"namesrv": {"listenPort": free_port(), "proxyListenPort": port}, "console": {"listenPort": console}})
    broker = cluster.start("broker", {"broker": {"listenPort": free_port(), "namesrvAddr": [cluster.address]}, "store": SMALL_STORE})
    cluster.cafmq("topic create orders")
    assert status(console, "/ready?exclude=controller") == 200
    with socket.create_connection((LOOPBACK, port), 10) as client, client.makefile("rwb") as line:
        assert ask(line, SEND, b"before") == 0
        broker.pause()
        write(line, SEND, b"open")
        assert ask(line, ROUTE) == 0  # so the proxy has read the send
        proxy.process.terminate()
        wait_for(lambda: ask(line, ROUTE) == GO_AWAY, "GO_AWAY", interval=0.01)
        assert ask(line, SEND, b"redirected") == GO_AWAY
        assert ask(line, ROUTE, version=JAVA_5_3_1) == 0
        with socket.socket() as another:
            assert another.connect_ex((LOOPBACK, port)) != 0
        assert status(console, "/ready?exclude=controller&draining=ok") == 200
        assert status(console, "/ready?exclude=controller") == status(console, "/ready") == 503
        broker.resume()
        assert response_code(line) == 0
        assert not line.read()
    assert proxy.process.wait(cluster.seconds) == 0
    proxy.start()
    wait_for(cluster.masters, "the broker registers again")
    assert cluster.cafmq("consume orders --group audit --orderly --from first --idle-exit 2").split() == ["before", "open"]
