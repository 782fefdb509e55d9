"""The plans of `cluster drain` and `cluster restart`, compared with what then happens."""

import pytest
from harness.cluster import SMALL_STORE
from harness.commands import ROOT
from harness.ports import free_port
from harness.waiting import wait_for


@pytest.fixture
def two_brokers(cluster):
    """Returns how many messages broker-b has that the group billing has not read."""
    cluster.start("names", {"namesrv": {"listenPort": free_port(), "kvConfigPath": str(cluster.folder / "kv")}})
    for name in "broker-a", "broker-b":
        cluster.start(name, {"broker": {"listenPort": free_port(), "brokerName": name, "namesrvAddr": cluster.address,
                                        "drainGracePeriod": 0},
                             "store": SMALL_STORE | {"storePathRootDir": name}})
    cluster.run("topic create orders --queues 1")
    cluster.run("group set billing --retries 5")
    cluster.run("group reset billing --topic orders --to first")
    unread = sum(one["brokerName"] == "broker-b" for one in cluster.ask("produce orders --count 16 --rate 100"))
    assert unread > 0
    return unread


def planned(cluster, line):
    return cluster.ask(f"{line} --dry-run")[0]["plan"]


def changes_of(plan):
    return [(one["field"], one["before"], one["after"]) for one in plan["steps"]]


def receivers(cluster):
    return {one["brokerName"] for one in cluster.ask("produce orders --count 8 --rate 100")}


def test_a_drain_and_its_cancellation_do_what_their_plans_say(cluster, two_brokers):
    plan = planned(cluster, "cluster drain broker-b")
    assert changes_of(plan) == [("drainTo", "", "broker-a")]
    assert not plan["losses"]
    assert not planned(cluster, "cluster drain broker-b --cancel")["steps"], "a dry run starts no drain"

    started, = cluster.ask("cluster drain broker-b --no-wait")
    assert (started["plan"], started["result"]["state"], started["target"]) == (plan, "done", "broker-a")
    wait_for(lambda: cluster.ask("cluster drain broker-b --no-wait")[0]["unread"] == two_brokers, "it waits for the group")
    assert receivers(cluster) == {"broker-a"}
    assert not planned(cluster, "cluster drain broker-b")["steps"]

    plan = planned(cluster, "cluster drain broker-b --cancel")
    assert ("broker.drainTo", "broker-a", "") in changes_of(plan)
    assert cluster.ask("cluster drain broker-b --cancel")[0]["plan"] == plan
    wait_for(lambda: receivers(cluster) == {"broker-a", "broker-b"}, "broker-b accepts sends again")
    assert not planned(cluster, "cluster drain broker-b --cancel")["steps"]


def test_a_drain_drops_the_messages_that_its_plan_counts(cluster, two_brokers):
    loss, = planned(cluster, "cluster drain broker-b --drop-unread")["losses"]
    assert (loss["count"], loss["groups"]) == (two_brokers, {"billing": two_brokers})

    last = cluster.ask("cluster drain broker-b --drop-unread")[-1]
    assert (last["canStop"], last["unread"]) == (True, loss["count"])
    assert ("unread messages", "dropped", "kept") in changes_of(planned(cluster, "cluster drain broker-b --cancel"))
    cluster.nodes["broker-b"].stop()
    cluster.run("cluster forget broker-b")
    assert len(cluster.ask("consume orders --group billing --idle-exit 3")) == 16 - loss["count"]


@pytest.mark.usefixtures("two_brokers")
def test_an_impossible_drain_has_no_plan(cluster):
    for target in "broker-b", "broker-c":
        assert target in cluster.run(f"cluster drain broker-b --to {target} --dry-run", code=1).stderr


def start_local(cluster, folder, names):
    for name in names:
        cluster.add(name, cluster.shipped_settings(f"{folder}/{name}"))
    cluster.callback(cluster.run, "cluster stop nodes", code=None)
    return {one["node"]: one["pid"] for one in cluster.ask("cluster start nodes")}


def test_a_restart_follows_the_order_of_its_plan(cluster):
    names = sorted(file.stem for file in (ROOT / "config/defaults/auto-failover").glob("*.json"))
    before = start_local(cluster, "auto-failover", names)
    plan = planned(cluster, "cluster restart nodes")
    assert {one["node"]: one["pid"] for one in cluster.ask("cluster start nodes")} == before, "a dry run restarts nothing"

    restarted = cluster.ask("cluster restart nodes")
    assert (restarted[0]["plan"], restarted[0]["outcome"]["state"]) == (plan, "done")
    assert [f"node {one['node']}" for one in restarted] == [one["subject"] for one in plan["steps"]]
    assert sorted(one["node"] for one in restarted if one["pid"] != before[one["node"]]) == names
    assert restarted[-1]["node"].startswith("broker-")
    masters = [one["address"] for one in cluster.show("-n", restarted[0]["address"]) if one.get("duty") == "master"]
    assert len(masters) == 2 and restarted[-1]["address"] not in masters, "the last node was the master, and has handed over"


def test_a_restart_warns_of_each_node_that_has_no_substitute(cluster):
    start_local(cluster, "single-master", ["name-server", "broker-a"])
    restarted = cluster.ask("cluster restart nodes")
    assert restarted[0]["plan"]["warnings"] == [
        "clients may have to wait while name-server restarts: no other name server is ready",
        "clients may have to wait while broker-a restarts: it is a master without controllers"]
    assert [one["result"] for one in restarted] == ["started", "started"]
