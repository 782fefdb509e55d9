"""The console and the metrics show what a script or a page would otherwise miss."""

import json
import urllib.request

from harness.cluster import SMALL_STORE

ANY_PORT = {"listenPort": 0}


def fetch(node, path):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{node.ready['console'].removeprefix('http://')}{path}", timeout=30) as response:
        return response.read().decode()


def test_a_send_timeout_in_seconds_is_noticed(cluster):
    node = cluster.start("node", {"node": {"sendTimeoutMs": 1}, "namesrv": ANY_PORT, "broker": ANY_PORT, "console": ANY_PORT,
                                  "store": SMALL_STORE})
    assert "sendTimeoutMs is only 1 ms" in cluster.cafmq("doctor --node", node.file, code=None)

    def gauge():
        return [line.split()[-1] for line in fetch(node, "/metrics").splitlines() if line.startswith("cafmq_sends_overloaded")]

    assert gauge() == ["0"]
    cluster.run("topic create orders")
    cluster.run("produce orders --count 20000 --size 1000 --mode async --set protocol=ROCKETMQ", code=(0, 1))
    assert gauge() == ["1"]


def test_a_search_names_a_missing_broker(cluster):
    node = cluster.start("node", {"namesrv": ANY_PORT, "broker": ANY_PORT, "console": ANY_PORT, "store": SMALL_STORE})
    other = cluster.start("other", {"broker": ANY_PORT | {"brokerName": "broker-b", "namesrvAddr": cluster.address},
                                    "store": SMALL_STORE | {"storePathRootDir": "other"}})
    cluster.run("topic create orders")

    def missing():
        return [json.loads(fetch(node, f"/api/messages?topic=orders&{query}"))["gaps"] for query in ("key=42", "begin=1")]

    assert missing() == [[], []]
    other.kill()
    cluster.await_log("broker-gone")
    assert all(len(problems) == 1 and "broker-b" in problems[0] for problems in missing())
