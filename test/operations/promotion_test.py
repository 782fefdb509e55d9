"""What `cluster promote` tells the operator."""

import itertools
import re
from concurrent.futures import ThreadPoolExecutor

from harness.controlled import ControlledCluster
from harness.waiting import wait_for


class ClusterWithLongLeases(ControlledCluster):
    def start_controller(self, address, number, **settings):
        super().start_controller(address, number, masterLease=20_000, **settings)


def test_a_switchover_that_completes_after_the_timeout_is_reported_as_unknown():
    with ClusterWithLongLeases() as cluster:
        cluster.boot()
        cluster.add_broker("broker-a")
        master, slave = cluster.replicas("broker-a")
        command = f"cluster promote broker-a {slave.name[-1]}"
        master.pause()
        late = cluster.run(command, code=None)
        master.resume()
        assert late.returncode != 0 and not late.stdout
        assert "The result is unknown" in late.stderr and "cafmq cluster show" in late.stderr
        wait_for(lambda: cluster.replicas("broker-a")[0] is slave, "the late switchover")
        assert "is already the master" in cluster.cafmq(command)


def test_commands_follow_a_switchover():
    """A change that the old master has made but not confirmed is reported as in doubt. No other one fails."""
    with ControlledCluster() as cluster, ThreadPoolExecutor(4) as pool:
        cluster.boot()
        cluster.add_broker("broker-a")
        numbers, created = itertools.count(), set()

        def create_until_done(switchover):
            while not switchover.done():
                topic = f"topic-{next(numbers)}"
                done = cluster.run(f"topic create {topic}", code=(0, 1))
                assert done.returncode == 0 or re.search("a failover may undo|may or may not", done.stdout), done.stdout + done.stderr
                if done.returncode == 0:
                    created.add(topic)

        for _ in range(8):
            cluster.await_master(2)
            switchover = pool.submit(cluster.run, f"cluster promote broker-a {cluster.replicas('broker-a')[1].name[-1]}")
            list(pool.map(create_until_done, [switchover] * 3))
            switchover.result()
        assert created and created <= {line["topic"] for line in cluster.ask("topic list")}


def test_it_mentions_the_pin_where_masters_can_be_balanced():
    with ControlledCluster() as cluster:
        cluster.boot()
        cluster.add_broker("broker-a")
        command = "cluster promote broker-a 1"
        assert "pinned" not in cluster.run(command).stderr
        cluster.add_broker("broker-b")
        done = cluster.run(command)
        assert "pinned" in done.stderr and len(done.stdout.splitlines()) == 1
        assert "pinned" in cluster.ask(command)[0]["plan"]["warnings"][0]
