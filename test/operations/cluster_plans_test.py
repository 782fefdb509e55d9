"""Changes of settings, masters, replicas and controllers do what their plans say. Views name what they could not ask."""

import pytest
from harness.controlled import ControlledCluster
from harness.plans import losses_of, plan_of, run_as_planned
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for


@pytest.fixture(scope="module")
def nodes():
    """The tests run in their order. Both broker names have two replicas."""
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b"):
            cluster.add_broker(name)
        yield cluster


def change(cluster, line, observe):
    """Returns the plan, after checking that a dry run leaves `observe()` alone, and that the change shows the same plan."""
    before = observe()
    plan = plan_of(cluster, line)
    assert observe() == before
    done = cluster.ask(line)[0]
    assert (done["plan"]["steps"], done["plan"]["warnings"], done["result"]["state"]) == (plan["steps"], plan["warnings"], "done")
    return plan


def settings(cluster):
    return {(one["brokerName"], f"replica at {one['address']}", one["key"]): one["value"] for one in cluster.ask("config get")
            if one["key"] != "broker.clusterSettings"}


def address_of(node):
    return node.ready["broker"]


@pytest.mark.parametrize(("line", "count"), [
    ("config set deleteFileBatchMax=3 scanBytesPerSecond=1000000", 8), ("config set deleteFileBatchMax=3", 0),
    ("config set deleteFileBatchMax=4 --broker broker-b", 2), ("config reset deleteFileBatchMax", 4),
    ("config set logLevel=debug --at {}", 1), ("config reset logLevel", 1)])
def test_settings_change_as_planned(nodes, line, count):
    plan = run_as_planned(nodes, lambda: settings(nodes), line.format(address_of(nodes.brokers["broker-a"][2])))
    assert len(plan["steps"]) == count


def test_a_plan_of_settings_has_losses_and_warnings(nodes):
    def plan(*words):
        return plan_of(nodes, "config set", *words)

    nodes.run("topic create orders --queues 1 --broker broker-a")
    nodes.run("group set billing")
    nodes.run("group reset billing --topic orders --to first")
    nodes.run("produce orders --count 7")
    expiry = plan("fileReservedTime=0", "--broker", "broker-a")
    assert [(one["count"], one["groups"]) for one in expiry["losses"] if one["kind"] == "unread"] == [(7, {"billing": 7})]
    assert plan("fileReservedTime=0", "--broker", "broker-b")["needsConfirmation"]  # it has no messages yet
    assert [one.partition(":")[0] for one in plan("minInSyncReplicas=7")["warnings"]] == [
        f"{name} will refuse all sends" for name in ("broker-a", "broker-b")]
    assert not plan("minInSyncReplicas=2")["needsConfirmation"]
    master, _ = nodes.replicas("broker-a")
    assert "its slaves take the new value" in plan("deleteFileBatchMax=9", "--at", address_of(master))["warnings"][0]


def test_a_master_changes_as_planned(nodes):
    def master():
        status = nodes.master_status("broker-a")
        return status and f"replica {status['member']} at {status['address']}"

    before, successor = master(), 3 - nodes.master_status("broker-a")["member"]
    forced = plan_of(nodes, f"cluster promote broker-a {successor} --force")
    assert losses_of(forced) == {"acknowledged": None}
    plan = change(nodes, f"cluster promote broker-a {successor}", master)
    assert [(one["before"], one["after"]) for one in plan["steps"]] == [(before, wait_for(master, "a master"))]
    assert plan["losses"] == []
    assert change(nodes, f"cluster promote broker-a {successor}", master)["steps"] == []
    assert "has no replica 9" in nodes.run("cluster promote broker-a 9 --dry-run", code=1).stderr


def test_controllers_change_as_planned(nodes):
    def members():
        return {one["controller"] for one in nodes.show() if "controller" in one}

    def check(line):
        before = members()
        plan = change(nodes, f"cluster controller {line}", members)
        after = members()
        planned = {(one["subject"].split()[-1], bool(one["after"])) for one in plan["steps"]}
        assert planned == {(one, one in after) for one in before ^ after}
        return plan

    old, fourth, fifth = next(iter(nodes.controllers)), *(f"{LOOPBACK}:{free_port()}" for _ in range(2))
    assert "does not respond" in nodes.run("cluster controller add --dry-run", fourth).stderr
    nodes.start_controller(fourth, 4, controllerJoin=True)
    nodes.start_controller(fifth, 5, controllerJoin=True)
    assert "an even number" in check(f"add {fourth}")["warnings"][0]
    assert len(check(f"replace {fourth} {fifth}")["steps"]) == 2
    assert check(f"replace {fourth} {fifth}")["steps"] == []
    assert len(check(f"remove {fifth}")["steps"]) == 1
    for address in (fourth, fifth):
        nodes.controllers.pop(address).kill()
    assert plan_of(nodes, "cluster controller remove", old)["needsConfirmation"]


def known(cluster):
    """The addresses of all replicas that `cluster show` lists."""
    lines = cluster.show()
    return {one["address"] for one in lines if "brokerName" in one} | {
        one["address"] for line in lines for one in (*line.get("absentReplicas", []), *line.get("slaves", []))}


def test_one_replica_is_forgotten_as_planned(nodes):
    extra = [nodes.add_replica(f"broker-a-{number}", {"mappedFileSizeCommitLog": 1 << 24, "maxHashSlotNum": 5000, "maxIndexNum": 20000},
                               brokerName="broker-a", brokerId=number, minInSyncReplicas=1, controllerAddr=list(nodes.controllers)).start()
             for number in (3, 4)]
    gone, kept = (address_of(one) for one in extra)
    nodes.await_master(4, 2)
    assert "is running" in nodes.run("cluster forget broker-a --at", gone, code=1).stderr
    for one in extra:
        one.kill()
    nodes.await_master(2, 2)
    before = known(nodes)
    assert {gone, kept} <= before
    assert "its settings are unknown" in nodes.run("config get logLevel", code=1).stderr
    wait_for(lambda: nodes.run("cluster forget broker-a --dry-run --at", gone, code=None).returncode == 0, "its lease has ended")
    plan = change(nodes, f"cluster forget broker-a --at {gone}", lambda: known(nodes))
    assert ([one["subject"] for one in plan["steps"]], plan["losses"]) == ([f"replica at {gone}"], [])
    wait_for(lambda: known(nodes) == before - {gone}, "only that replica is forgotten")
    assert [one["subject"] for one in change(nodes, "cluster forget broker-a", lambda: known(nodes))["steps"]] == [f"replica at {kept}"]
    wait_for(lambda: known(nodes) == before - {gone, kept}, "both are forgotten")


def test_a_dead_master_stays_listed_without_a_controller_leader(nodes):
    master, slave = nodes.replicas("broker-b")
    before = known(nodes)
    master.kill()
    wait_for(lambda: nodes.master_status("broker-b").get("address") == address_of(slave), "a failover")
    stopped = list(nodes.controllers.values())[:2]
    for one in (*stopped, slave):
        one.kill()
    wait_for(lambda: not any(one.get("leads") for one in nodes.show()), "no leader")
    assert known(nodes) == before
    assert address_of(master) in nodes.cafmq("cluster show", code=1)
    assert any(address_of(master) in one for one in nodes.findings_about("broker-b"))
    for one in stopped:
        one.start()
    nodes.leading_controller()


def test_a_lost_broker_name_is_forgotten_with_its_loss(nodes):
    addresses = {address_of(one) for one in nodes.brokers["broker-b"].values()}
    for one in nodes.brokers["broker-b"].values():
        one.kill()
    wait_for(lambda: any("missingMs" in one for one in nodes.show()), "broker-b is missing")
    assert any("of broker broker-b were not checked" in one["what"] for one in nodes.ask("doctor", code=1))
    before = known(nodes)
    plan = change(nodes, "cluster forget broker-b", lambda: known(nodes))
    assert {one["subject"].split()[-1] for one in plan["steps"]} == addresses == before - known(nodes)
    assert losses_of(plan) == {"unread": None}
