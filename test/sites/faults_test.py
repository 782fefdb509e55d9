"""Faults that must not reach the applications of the active site, in the cluster of `cluster init`."""

import shutil
import subprocess
import time

import pytest
from harness import sdks
from harness.commands import ROOT
from harness.sites import BALANCER, NAME_SERVER_PORT, PASSWORD, PROXY_PORT, USER, Sites, hosts, name_servers
from harness.waiting import wait_for

SERVERS = [f"{BALANCER}:{port}" for port in (NAME_SERVER_PORT, PROXY_PORT)]


@pytest.fixture
def java_options():
    return sdks.compile_java(sdks.CACHE / "sites", sdks.remoting_jars(), ROOT / "test/sites/NewProducers.java")


def standby_faults(cluster):
    """Causes one after another, and yields its name."""
    cluster.drop("east", "link-east")
    yield "cut off"
    cluster.kill("west", "broker-a")
    yield "without learners"
    cluster.kill("west")
    yield "stopped"
    cluster.start_site("west", replicas=0)
    yield "restarted without learners"


def test_no_fault_of_the_standby_fails_a_new_java_producer(java_options, private_machines):
    with Sites(["broker-a"]) as cluster:
        cluster.boot()
        cluster.start_site("east")
        cluster.start_site("west", replicas=1)
        cluster.await_active("east", learners=1)
        cluster.add_shop()
        cluster.start_balancer()
        cluster.cafmq("topic create orders")
        java = cluster.spawn(*sdks.JAVA, *java_options, "NewProducers", USER, PASSWORD, "orders",
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

        def first_send(server):
            print(server, file=java.stdin, flush=True)
            return java.stdout.readline().strip()

        wait_for(lambda: all(first_send(one) == "SEND_OK" for one in SERVERS), "the JVM and the balancer have started")
        for fault in standby_faults(cluster):
            for server in SERVERS * len(hosts("east") + hosts("west")):
                assert first_send(server) == "SEND_OK", f"{fault}, at {server}"
                time.sleep(0.7)  # so that the sends span the standby's timeouts


def test_empty_machines_wait_for_the_only_replica_with_messages(private_machines):
    with Sites(["broker-a"]) as cluster:
        cluster.boot()
        for host in hosts("east"):  # west never runs
            cluster.nodes[f"{host}-broker-a"].edit("broker", awaitOtherSite=False)
        cluster.start_site("east")
        cluster.await_active("east", learners=0)
        east = f"-n {name_servers('east')}"
        cluster.cafmq(f"topic create orders {east}")
        cluster.cafmq(f"produce orders {east}", text="kept")
        assert cluster.cafmq(f"consume orders --group first --from first --idle-exit 2 {east}") == "kept\n"
        cluster.kill("east")
        for folder in (cluster.folder / "disks").glob("*/*"):
            if folder != cluster.store(hosts("east")[2], "broker-a"):
                shutil.rmtree(folder)
        begin = {name: len(node.log()) for name, node in cluster.nodes.items() if name.startswith(tuple(hosts("east")))}

        def new_log():
            return "".join(cluster.nodes[name].log()[size:] for name, size in begin.items())

        cluster.start_site("east", replicas=2)
        wait_for(lambda: "its first election needs 3 replicas" in new_log(), "the election waits")
        time.sleep(5)
        assert "is the master" not in new_log()
        cluster.start_site("east")
        cluster.await_active("east", learners=0)
        assert cluster.cafmq(f"consume orders --group second --from first --idle-exit 2 {east}") == "kept\n"
