"""A change does not pass for complete while a broker name is stopped."""

from harness.controlled import ControlledCluster
from harness.waiting import wait_for

CHANGES = ("config set fileReservedTime=720", "topic update orders --retention 90d", "group set billing --retries 3")


def test_changes_name_a_stopped_broker_until_it_is_forgotten():
    with ControlledCluster() as cluster:
        cluster.boot()
        for name in ("broker-a", "broker-b"):
            cluster.add_broker(name)
        cluster.cafmq("topic create orders")
        cluster.stop_broker("broker-b")
        for line in CHANGES:
            assert "broker broker-b is stopped" in cluster.run(line, code=1).stderr
        cluster.cafmq("topic update orders --retention 91d --broker broker-a")
        for replica in cluster.brokers["broker-b"].values():
            replica.start()
        cluster.replicas("broker-b")
        wait_for(lambda: cluster.values("broker-b", "fileReservedTime") == ["720", "720"], "broker-b catches up")
        cluster.stop_broker("broker-b")
        cluster.cafmq("cluster forget broker-b")
        for line in CHANGES:
            cluster.cafmq(line)
