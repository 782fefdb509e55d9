"""A user's password, over the remoting protocol, gets the same responses as an operator, over the native protocol.

The suite `cluster_password` of ctest has the commands for topics, groups and messages. This file has those for a whole cluster."""

import json

import pytest
from harness.cluster import SMALL_STORE, Cluster
from harness.commands import secret_setting
from harness.controlled import ControlledCluster
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for

EAST, WEST = ([f"127.0.78.{first + number}" for number in range(3)] for first in (1, 11))


class ClusterWithUsers(ControlledCluster):
    def add(self, name, settings=None, **options):
        self.trusted_addresses = "127.0.0.1"
        settings.get("broker", {}).update(aclEnable=True, initAuthenticationUser="admin:secret", drainGracePeriod=1000)
        return super().add(name, settings, **options)


@pytest.fixture(params=["native", "password"])
def nodes(request):
    with ClusterWithUsers() as cluster:
        if request.param == "password":
            file = cluster.folder / "user.json"
            file.write_text(json.dumps({"client": {"protocol": "ROCKETMQ", "accessKey": "admin", "secretKey": "secret"}}))
            cluster.environment["CAFMQ_CONFIG"] = str(file)
        cluster.boot()
        cluster.add_broker("broker-a")
        cluster.run("topic create orders --queues 1")
        yield cluster


def test_settings_lanes_and_users(nodes):
    usual = nodes.values("broker-a", "maxMessageSize")
    nodes.run("config set maxMessageSize=2000")
    assert nodes.values("broker-a", "maxMessageSize") == ["2000"] * 2
    nodes.run("config reset maxMessageSize")
    assert nodes.values("broker-a", "maxMessageSize") == usual

    nodes.run("group set billing --retries 3")
    nodes.run("group reset billing --topic orders --to first --yes")
    changes = ("create", "--percent 10", ("open", 10)), ("set", "--percent 20", ("open", 20)), ("close", "", ("closed", 20))
    for verb, options, shown in changes:
        lane, = nodes.ask(f"group lane {verb} billing canary {options}")
        assert (lane["state"], lane["percent"]) == shown
    nodes.run("group set audit --retries 3")
    nodes.run("group reset audit --topic orders --to first --yes")
    assert nodes.offsets("audit")
    nodes.run("group remove-topic audit orders --yes")
    assert not nodes.offsets("audit")

    sent, = nodes.ask("produce orders", text="found")
    assert nodes.ask("message show", sent["offsetMsgId"])[0]["msgId"] == sent["msgId"]

    nodes.add_user("anna", "Topic:orders Pub", password="of-anna-alone")
    file = nodes.folder / "anna.json"
    file.write_text(json.dumps({"client": {"accessKey": "anna", "secretKey": "of-anna-alone"}}))
    assert "in the topics that user anna may read" in nodes.run("message show", sent["msgId"], "--config", file, code=3).stderr
    nodes.run("acl deny anna Topic:wages Sub")
    nodes.run("acl remove anna Topic:orders")
    assert [line["resource"] for line in nodes.ask("acl list anna")] == ["Topic:wages"]
    enabled = nodes.ask("user list")
    nodes.run("user update anna --disable")
    assert nodes.ask("user list") != enabled
    nodes.run("user delete anna")
    assert len(nodes.ask("user list")) == len(enabled) - 1


def test_masters_controllers_and_a_drain(nodes):
    successor = 3 - nodes.master_status("broker-a")["member"]
    nodes.run("cluster promote broker-a", successor)
    assert nodes.replicas("broker-a")[0] is nodes.brokers["broker-a"][successor]

    first, (fourth, fifth, sixth) = list(nodes.controllers), (f"{LOOPBACK}:{free_port()}" for _ in range(3))
    for number, address in enumerate((fourth, fifth, sixth), 4):
        nodes.start_controller(address, number, controllerJoin=True)
    changes = {f"add {fourth} {fifth}": [fourth, fifth], f"replace {fifth} {sixth}": [fourth, sixth], f"remove {fourth} {sixth}": []}
    for line, added in changes.items():
        nodes.run(f"cluster controller {line}")
        assert {one["controller"] for one in nodes.show() if "controller" in one} == {*first, *added}
    nodes.controllers = {address: nodes.controllers[address] for address in first}

    nodes.run("produce orders --count 1 --delay 1h")
    nodes.add_broker("broker-b")
    nodes.run("cluster drain broker-a --to broker-b --yes")
    nodes.stop_broker("broker-a")
    nodes.run("cluster forget broker-a")
    assert [line["brokerName"] for line in nodes.ask("message scheduled orders")] == ["broker-b"]


def test_benchmarks(nodes):
    for mode in "sync", "pipelined", "batched", "transaction":
        sent, = nodes.ask(f"bench send orders --count 32 --mode {mode}")
        assert (sent["messages"], sent["failed"]) == (32, 0), mode
    assert nodes.ask("bench consume orders --group readers --count 128")[0]["messages"] == 128
    assert nodes.ask("bench end-to-end orders --count 32")[0]["messages"] == 32
    assert nodes.ask("bench latency orders --rate 100 --seconds 0.2")[0]["messages"] == 20


def test_a_forced_election_and_its_resend(nodes):
    master, slave = nodes.replicas("broker-a")
    successor = 3 - nodes.master_status("broker-a")["member"]
    nodes.run("produce orders", text="early")
    slave.stop()
    nodes.await_master(1)
    nodes.run("topic create fresh --queues 3")
    nodes.run("group set billing --retries 3")
    ids = [nodes.ask(f"produce {line}", text="late")[0]["msgId"]
           for line in ("fresh", "orders --delay 1h", "orders --transaction unknown")]
    master.stop()
    slave.start()
    nodes.run("cluster promote broker-a", successor, "--force", "--at", slave.ready["broker"])
    master.start()
    assert nodes.replicas("broker-a") == (slave, master)

    store = nodes.folder / f"broker-a-{3 - successor}"
    planned, = nodes.ask("store truncated", store, "--resend", "--dry-run")
    assert "fresh" not in nodes.cafmq("topic list")
    resent, = nodes.ask("store truncated", store, "--resend")
    assert planned == {key: value for key, value in resent.items() if key != "result"}
    assert sum(int(step["after"]) for step in planned["plan"]["steps"] if step["field"] == "resent messages") == resent["sent"]
    assert (resent["sent"], resent["refused"], resent["restored"]) == (3, 0, ["topic fresh", "group billing"])
    for one, line in zip(ids, ("message find fresh --begin 0", "message scheduled orders", "transaction list"), strict=True):
        assert one in nodes.cafmq(line, "--json"), line
    assert not nodes.ask("store truncated", store)


@pytest.mark.parametrize("user", ["operator", "admin"])
def test_a_restart_of_a_secured_cluster(user):
    with Cluster() as cluster:
        for name in "name-server", "broker-a":
            cluster.add(name, cluster.shipped_settings(f"single-master/{name}"))
        cluster.secure()
        cluster.environment["CAFMQ_CONFIG"] = str(cluster.security / f"{user}.json")
        cluster.callback(cluster.run, "cluster stop nodes", code=None)
        before = {line["pid"] for line in cluster.ask("cluster start nodes")}
        cluster.run("topic create orders")
        cluster.run("produce orders", text="kept")
        after = {line["pid"] for line in cluster.ask("cluster restart nodes")}
        assert len(after - before) == 2
        assert cluster.cafmq("consume orders --group audit --from first --count 1") == "kept\n"


def without_numbers(value):
    """Times, rates and positions change between two commands."""
    if isinstance(value, dict):
        return {key: without_numbers(one) for key, one in value.items()}
    if isinstance(value, list):
        return [without_numbers(one) for one in value]
    return 0 if type(value) in (int, float) else value


def as_user(cluster, name):
    return cluster.environment | {"CAFMQ_CONFIG": str(cluster.folder / f"init/operator/security/{name}.json")}


def await_standby(cluster, site):
    wait_for(lambda: sum("learnerOf" in line and line["site"] == site and line["lagMs"] >= 0 for line in cluster.show()) == 3,
             "three learners")
    cluster.await_master(3)
    wait_for(lambda: cluster.run("doctor", code=None).returncode == 0, "a healthy cluster")


@pytest.fixture
def sites():
    with Cluster() as cluster:
        cluster.run("cluster init init --sites east,west --hosts", ",".join(EAST), "--standby-hosts", ",".join(WEST))
        for role in "name-server", "broker-a":
            for host in EAST + WEST:
                machine = cluster.folder / "init" / host
                text = (machine / f"{role}.json").read_text().replace("/etc/cafmq", str(machine)).replace("0.0.0.0", host)
                settings = json.loads(text.replace("/var/lib/cafmq", str(machine / "data")))
                settings.get("store", {}).update(SMALL_STORE, storePathRootDir=str(machine / "store"))
                cluster.add(f"{host}-{role}", settings).start()
        cluster.environment = as_user(cluster, "operator")
        cluster.await_master(3)
        await_standby(cluster, "west")
        yield cluster


def test_a_password_sees_two_sites_as_a_certificate_does(sites):
    password = as_user(sites, "admin")
    for line in "cluster show", f"cluster show -n {EAST[0]}:9876", "doctor", "config get", "site promote west --dry-run":
        assert without_numbers(sites.ask(line, env=password)) == without_numbers(sites.ask(line)), line

    sites.environment = password
    sites.add_user("manager", "Cluster:* Get,Update")
    manager = f"--set accessKey=manager --set {secret_setting('secret')}"
    wait_for(lambda: sites.run(f"site promote west --dry-run {manager}", code=None).returncode == 0, "the user in both sites")
    for line in "cluster promote broker-a 2 --force", "site promote west":
        assert "needs a super user" in sites.run(f"{line} {manager}", code=1).stderr, line

    sites.nodes[f"{WEST[2]}-broker-a"].kill()
    wait_for(lambda: any("learnerOf" in line and line["silentMs"] > 4_000 for line in sites.show()), "a stopped learner")
    forget = "cluster forget broker-a"
    assert "authentication failed" in sites.run(f"{forget} --set {secret_setting('wrong')}", code=1).stderr
    sites.run(forget)
    wait_for(lambda: sum("learnerOf" in line for line in sites.show()) == 2, "two learners")


@pytest.mark.parametrize("user", ["operator", "admin"])
def test_a_planned_and_a_forced_site_move(sites, user):
    sites.environment = as_user(sites, user)
    sites.run("topic create orders --queues 1")
    sites.run("produce orders", text="kept")
    assert "would move to site west; nothing is lost" in sites.cafmq("site promote west --dry-run")
    moved, = sites.ask("site promote west")
    assert (moved["wasActive"], moved["loss"]) == (False, "none")
    assert moved["address"].split(":")[0] in WEST
    await_standby(sites, "east")

    # East's brokers still pass their clients on to west.
    for host in WEST:
        for role in "name-server", "broker-a":
            sites.nodes[f"{host}-{role}"].kill()
    assert "would move to site east" in sites.cafmq("site promote east --force --dry-run")
    forced, = sites.ask("site promote east --force --yes")
    assert forced["address"].split(":")[0] in EAST
    assert forced["generation"] > moved["generation"]
    assert sites.cafmq("consume orders --group audit --from first --count 1") == "kept\n"
    if user == "admin":
        assert any("admin" in line and "promote this site" in line for line in sites.log().splitlines())
