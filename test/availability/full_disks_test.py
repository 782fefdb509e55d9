"""A master that is elected on full disks admits new orderly and pop groups of Apache's Java client."""

import os
import shutil
import time

import pytest
from harness import sdks
from harness.cluster import SECRET
from harness.ports import PROXY
from harness.traffic import SOURCES
from harness.waiting import wait_for
from machines import MACHINES, OUTSIDE, Machines, address

MESSAGES = 100
# A slave that cannot copy is waited for 30 s, and the client rebalances every 20 s.
ADMISSION_SECONDS = 75


@pytest.fixture(scope="module")
def java_options():
    return sdks.compile_java(sdks.CACHE / "availability", sdks.remoting_jars(), SOURCES / "NewGroups.java")


def fill_to(cluster: Machines, machine: int, percent: float) -> None:
    usage = shutil.disk_usage(cluster.disk(machine))
    with (cluster.disk(machine) / f"ballast-{percent}").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, usage.free - int((usage.used + usage.free) * (100 - percent) / 100))


def deliveries(cluster: Machines, group: str) -> list[tuple[int, int]]:
    """The queue and the number of each message."""
    lines = [line.split() for line in (cluster.folder / "groups.out").read_text().split("\n")[:-1]]
    return [(int(words[1]), int(words[2])) for words in lines if words[:1] == [group]]


@pytest.mark.parametrize("exhausted", ["neither", "slave", "master"])
def test_new_groups_after_a_failover(exhausted, java_options, private_machines):
    """All disks are at 98 %, and one may then be too full for grants. If that is the master's, the slave's is freed."""
    with Machines() as cluster:
        cluster.boot(has_false_clocks=False)
        cluster.start_balancer(2)
        cluster.add_user("shop", "Topic:* Sub", "Group:* Sub")
        cluster.cafmq("topic create orders")
        cluster.cafmq("produce orders", text="".join(f"{number}\n" for number in range(MESSAGES)))
        for machine in MACHINES:
            fill_to(cluster, machine, 98)
        wait_for(lambda: all("disk full" in cluster.nodes[f"broker-a-{one}"].log() for one in MACHINES), "three full disks", 90)
        wait_for(cluster.is_in_sync, "three replicas in sync", 30, 0.25)  # the first full disk may have moved the master
        killed = cluster.master()
        cluster.nodes[f"broker-a-{killed}"].kill()
        wait_for(lambda: cluster.master() != killed, "a new master", 30, 0.25)
        master = cluster.master()
        (slave,) = set(MACHINES) - {killed, master}
        if exhausted != "neither":
            fill_to(cluster, slave if exhausted == "slave" else master, 99.5)

        cluster.spawn(*sdks.JAVA, *java_options, f"-Duser.home={cluster.folder}", "NewGroups", f"{address(OUTSIDE)}:{PROXY}", "shop",
                      SECRET, "orders", name="groups")
        wait_for(lambda: "joins group orderly" in cluster.log(), "the orderly consumer joins", 90)
        if exhausted == "master":
            time.sleep(5)
            assert not deliveries(cluster, "orderly") + deliveries(cluster, "pop")
            assert "member-died" not in cluster.log()
            (cluster.disk(slave) / "ballast-98").unlink()
        wait_for(lambda: all({number for _, number in deliveries(cluster, group)} == set(range(MESSAGES)) for group in ("orderly", "pop")),
                 "both groups get all messages", ADMISSION_SECONDS, 0.25)

        orderly = deliveries(cluster, "orderly")
        assert sorted(orderly, key=lambda one: one[0]) == sorted(set(orderly))
        assert "member-died" not in cluster.nodes[f"broker-a-{cluster.master()}"].log()
