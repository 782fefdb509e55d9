"""`cafmq migrate` does what its plan has said."""

import json
import time

from harness.ports import free_port
from harness.remoting import must
from mixed_cluster import Servers, create_topic, registered, wait_for


def test_the_plan_of_a_migration():
    names, old, new = free_port(), free_port((-2, 1)), free_port((-2,))
    with Servers() as servers:
        servers.address = f"127.0.0.1:{names}"
        servers.write("namesrv", listenPort=names)
        for name, port in (("old", old), ("new", new)):
            servers.write(name, brokerName=name, listenPort=port, haListenPort=port + 1, namesrvAddr=servers.address,
                          autoCreateTopicEnable="false")
        servers.ours("namesrv")
        servers.apache("old")
        servers.ours("new")
        wait_for("both brokers", lambda: registered(names) == {old, new})
        create_topic(old, "orders", 3)
        must(old, 200, {"groupName": "billing", "retryMaxTimes": 7})
        for _ in range(5):
            must(old, 310, b"two chairs", a="shop", b="orders", c="TBW102", d=3, e=0, f=0, g=int(time.time() * 1000), h=0)

        def migrate(*words, code=0):
            lines = servers.ask("migrate --settle 1 --drop-unread", *words, code=code)
            return next(one for one in lines if "plan" in one), lines

        wait_for("the count of the messages", lambda: [one["count"] for one in migrate("--dry-run")[0]["plan"]["losses"]] == [5])
        plan = migrate("--dry-run")[0]["plan"]
        assert b'"orders"' not in must(new, 21)
        assert b'"billing"' not in must(new, 201)
        assert [(one["subject"], one["broker"], one["before"], one["after"]) for one in plan["steps"]] == [
            ("topic orders", "new", "", "3 queues"), ("topic orders", "", "old", "new"), ("group billing", "", "", "copied to new")]
        unfinished, _ = migrate("--no-wait", code=3)
        assert (unfinished["plan"], unfinished["result"]["state"]) == (plan, "partly-done")
        done, lines = migrate()
        assert (done["canStop"], done["result"]["state"]) == (True, "done")
        assert [one["unread"] for one in lines if one["kind"] == "broker"][-1] == 5
        assert json.loads(must(new, 21))["topicConfigTable"]["orders"]["writeQueueNums"] == 3
        assert json.loads(must(new, 201))["subscriptionGroupTable"]["billing"]["retryMaxTimes"] == 7
        assert migrate("--dry-run")[0]["plan"]["steps"] == []
