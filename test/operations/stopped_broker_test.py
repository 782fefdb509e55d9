"""Neither a change nor a search passes for complete while a broker name is stopped."""

from harness.cluster import SMALL_STORE
from harness.controlled import ControlledCluster
from harness.ports import free_port
from harness.waiting import wait_for

CHANGES = ("config set fileReservedTime=720", "topic update orders --retention 90d", "group set billing --retries 3")
FORGET = "cafmq cluster forget broker-b"


def start_two_brokers(cluster, **settings):
    """Without controllers. Together they have 16 messages of orders that the group billing has not read."""
    names = cluster.start("names", {"namesrv": {"listenPort": free_port(), "kvConfigPath": str(cluster.folder / "kv")}})
    brokers = [cluster.start(name, {
        "broker": {"listenPort": free_port(), "brokerName": name, "namesrvAddr": cluster.address, "drainGracePeriod": 0, **settings},
        "store": SMALL_STORE | {"storePathRootDir": name}}) for name in ("broker-a", "broker-b")]
    cluster.run("topic create orders --queues 1")
    cluster.run("group set billing --retries 5")
    cluster.run("group reset billing --topic orders --to first")
    assert {one["brokerName"] for one in cluster.ask("produce orders --count 16 --rate 100")} == {"broker-a", "broker-b"}
    return names, brokers[1]


def test_a_stopped_broker_is_missing_and_takes_its_deletions(cluster):
    names, stopped = start_two_brokers(cluster)
    stopped.stop()
    for _ in range(2):
        wait_for(lambda: "billing" in cluster.cafmq("group list", code=None), "broker-a is registered")
        assert "+?" in cluster.cafmq("group list", code=1)
        assert "broker-b" in cluster.cafmq("topic show orders", code=None)
        names.kill()
        names.start()
    wait_for(lambda: "billing" in cluster.cafmq("group list", code=None), "broker-a is registered")
    for line in ("group delete billing", "topic delete orders", "topic create orders"):
        done = cluster.run(line, code=1)
        assert "broker-b" in done.stdout + done.stderr, line
    stopped.start()
    cluster.await_log("had missed a cluster-wide change of topic orders")  # it has deleted the topic, and created it again
    wait_for(lambda: "billing" not in cluster.cafmq("group list"), "the group's deletion, which runs beside that")
    assert cluster.cafmq("consume orders --group audit --from first --idle-exit 1", code=None) == ""


def test_a_new_topic_does_not_bring_back_the_group_of_a_late_broker(cluster):
    """The running broker compares so often that it sees the other one before that has taken the deletions."""
    _, stopped = start_two_brokers(cluster, clusterSyncInterval=10)
    stopped.stop()
    for line in ("group delete billing", "topic delete orders", "topic create orders"):
        cluster.run(line, code=1)
    stopped.start()
    cluster.await_log("had missed a cluster-wide change of topic orders")
    assert "billing" not in cluster.cafmq("group list")


def test_commands_ask_for_a_repetition_only_if_it_is_needed(cluster):
    _, stopped = start_two_brokers(cluster)
    stopped.stop()
    for line in CHANGES:
        assert "it takes the change from the other brokers when it is back\n" in cluster.run(line, code=1).stderr, line
    assert "fewer queues need this command again" in cluster.run("topic update orders --queues 2", code=1).stderr
    assert "repeat the command" in cluster.run("config set logLevel=info", code=1).stderr


def test_no_running_broker_is_missing_after_a_name_server_has_restarted(cluster):
    names, _ = start_two_brokers(cluster)
    names.kill()
    names.start()
    assert "missing" not in cluster.cafmq("cluster show")


def test_a_refused_deletion_warns_of_no_loss(cluster):
    cluster.standalone()
    cluster.run("produce orders --count 1")
    assert "1 unread" in cluster.run("topic delete orders").stderr
    cluster.nodes["node"].stop()
    refused = cluster.run("topic delete orders", code=None)
    assert refused.returncode != 0 and "deleted" not in refused.stderr


def test_only_a_finished_drain_or_forget_retires_a_broker(cluster):
    _, drained = start_two_brokers(cluster)
    cluster.run("cluster drain broker-b --drop-unread")
    drained.stop()
    assert FORGET in cluster.run(CHANGES[2], code=1).stderr
    drained.start()
    cluster.run("consume orders --group billing --count 16")
    cluster.run("cluster drain broker-b")
    drained.stop()
    cluster.run(CHANGES[2])


def test_changes_name_a_stopped_broker_until_it_is_forgotten():
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b"):
            cluster.add_broker(name)
        cluster.cafmq("topic create orders")
        cluster.stop_broker("broker-b")
        for line in CHANGES:
            assert FORGET in cluster.run(line, code=1).stderr
        cluster.cafmq("topic update orders --retention 91d --broker broker-a")
        for replica in cluster.brokers["broker-b"].values():
            replica.start()
        cluster.replicas("broker-b")
        wait_for(lambda: cluster.values("broker-b", "fileReservedTime") == ["720", "720"], "broker-b catches up")
        cluster.stop_broker("broker-b")
        cluster.cafmq("cluster forget broker-b")
        for line in CHANGES:
            cluster.cafmq(line)


def test_forget_waits_for_an_election_and_fails_without_a_majority():
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b", "broker-c"):
            cluster.add_broker(name)
        for name in ("broker-b", "broker-c"):
            cluster.stop_broker(name)

        def remembered():
            return {one["brokerName"] for line in cluster.show() if line.get("leads") for one in line["masters"]}

        cluster.controllers[cluster.leading_controller()].kill()
        cluster.cafmq("cluster forget broker-b")
        assert wait_for(remembered, "a leading controller") == {"broker-a", "broker-c"}
        leader = cluster.controllers[cluster.leading_controller()]
        leader.kill()
        assert "a majority of the 3 controllers must run" in cluster.run("cluster forget broker-c", code=3).stderr
        assert "missing broker broker-c" not in cluster.name_server.log(), "the refused command has changed the name server"
        leader.start()
        cluster.cafmq("cluster forget broker-c")
        assert wait_for(remembered, "a leading controller") == {"broker-a"}
        wait_for(lambda: "missing broker broker-c" in cluster.name_server.log(), "the name server forgets broker-c")


def test_each_change_names_a_stopped_broker_after_name_server_and_controllers_restart():
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b"):
            cluster.add_broker(name)
        cluster.cafmq("topic create orders")
        for group in ("billing", "audit"):
            cluster.cafmq("group set", group, "--retries", 5)
            cluster.cafmq("group reset", group, "--topic", "orders", "--to", "first")
        master, slave = cluster.replicas("broker-b")
        slave.kill()
        master.stop()
        assert FORGET in cluster.run(CHANGES[2], code=1).stderr
        restarted = [cluster.name_server, *cluster.controllers.values()]
        for node in restarted:
            node.kill()
        for node in restarted:
            node.start()
        wait_for(lambda: cluster.master_status("broker-a"), "broker-a registers")
        for line in (*CHANGES, "group lane create billing canary", "group reset audit --topic orders --to last",
                     "group remove-topic audit orders", "group delete audit", "topic delete orders"):
            assert FORGET in cluster.run(line, code=1).stderr, line
        cluster.controllers.pop(cluster.leading_controller()).kill()
        cluster.controllers.popitem()[1].kill()
        assert FORGET in cluster.run(CHANGES[2], code=1).stderr


def test_a_search_names_a_broker_without_a_master():
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b"):
            cluster.add_broker(name)
        cluster.cafmq("topic create orders --broker broker-b")
        timer = cluster.ask("produce orders --count 1 --delay 1h")[0]["msgId"]
        cluster.stop_broker("broker-b")
        for line in ("message recall", "message show", "transaction show"):
            assert "but broker broker-b" in cluster.run(line, timer, code=None).stderr, line
        for search in ("--key 42", "--begin 1", "--queue 0 --offset 0"):
            assert "but broker broker-b" in cluster.run(f"message find orders {search}", code=3).stderr, search
        assert "but broker" not in cluster.run("message find orders --queue 0 --offset 0 --broker broker-a", code=3).stderr
        for replica in cluster.brokers["broker-b"].values():
            replica.start()
        cluster.replicas("broker-b")
        cluster.cafmq("message recall", timer)
        assert "but broker" not in cluster.run("transaction show", timer, code=3).stderr
        assert "nothing found" in cluster.run("message find orders --key 42", code=3).stderr


def test_a_send_creates_no_topic_that_a_stopped_broker_has(cluster):
    _, stopped = start_two_brokers(cluster)
    cluster.run("topic create payments --broker broker-b --deduplicate 1h")
    stopped.stop()
    for protocol in ("CAFMQ", "ROCKETMQ"):
        refused = cluster.run(f"produce payments --set protocol={protocol}", text="17.50\n", code=1)
        assert "no broker of topic payments can be reached" in refused.stderr
        cluster.run(f"produce new-{protocol} --set protocol={protocol}", text="17.50\n")
    stopped.start()
    wait_for(lambda: cluster.run("produce payments", text="17.50\n", code=None).returncode == 0, "broker-b is back")
    assert {one["brokerName"] for one in cluster.ask("topic show payments") if "queueId" in one} == {"broker-b"}
