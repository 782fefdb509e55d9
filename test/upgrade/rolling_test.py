"""Rolls a cluster node by node to a build whose messages have grown, under load from our clients and Apache's Java client."""

import json
import signal
import time

import pytest
from harness.commands import PROGRAM, whole_lines
from harness.controlled import ControlledCluster
from harness.ports import LOOPBACK, free_port
from harness.traffic import Client
from harness.waiting import wait_for
from next_release import build_next_release

BROKER = "broker-a"
NEW_ROUTES_SECONDS = 35  # the manual leaves a former master running for so long


class Producer:
    """`cafmq produce` of one of the two builds."""

    def __init__(self, cluster, name, program):
        self.output = cluster.folder / f"{name}.out"
        self.process = cluster.spawn(program, "produce", "orders", "--count", 10**6, "--rate", 100, "--json", "-n", cluster.address,
                                     name=name)

    def results(self):
        return [json.loads(line) for line in whole_lines(self.output) if line.startswith("{")]


@pytest.fixture(scope="module")
def next_program():
    return build_next_release()


def test_no_send_fails(next_program, java_traffic):
    with ControlledCluster() as cluster:
        name_servers = [cluster.add_name_server(name).start() for name in ("names-1", "names-2")]
        cluster.start_controllers([f"{LOOPBACK}:{free_port()}" for _ in range(3)])
        cluster.add_broker(BROKER)
        for topic in ("orders", "remoting"):
            cluster.run(f"topic create {topic} --queues 2")
        java = Client(cluster, "remoting", cluster.address, "unused")
        producers = [Producer(cluster, "present", PROGRAM), Producer(cluster, "next", next_program)]

        def counts():
            return [len(java.ledger().acknowledged), *(len(one.results()) for one in producers)]

        def await_sends():
            cluster.replicas(BROKER)
            before = counts()
            wait_for(lambda: all(now >= then + 100 for now, then in zip(counts(), before, strict=True)), "all clients send")

        def upgrade(node):
            node.stop()
            node.program = next_program
            node.start()
            await_sends()

        def switch_over():
            slave = cluster.replicas(BROKER)[1]
            cluster.run("cluster promote", BROKER, slave.name[-1])
            wait_for(lambda: cluster.replicas(BROKER)[0] is slave, "the switchover")
            await_sends()

        await_sends()
        upgrade(cluster.replicas(BROKER)[1])
        cluster.await_log("it is not supported")
        assert "it is served" not in cluster.log()
        upgrade(name_servers[0])
        for text in ("it is served", "its value is 0", "its value is 7"):
            cluster.await_log(text)
        for controller in cluster.controllers.values():
            upgrade(controller)
        switch_over()
        time.sleep(NEW_ROUTES_SECONDS)
        upgrade(name_servers[1])
        upgrade(cluster.replicas(BROKER)[1])
        switch_over()

        java.stop_sending()
        wait_for(java.is_drained, "the Java client gets all its messages")
        assert java.ledger().failures == []
        sent = set()
        for one in producers:
            assert one.process.poll() is None
            one.process.send_signal(signal.SIGINT)
            one.process.wait(cluster.seconds)
            assert {result["status"] for result in one.results()} == {"SEND_OK"}
            sent |= {result["msgId"] for result in one.results()}
        assert sent <= {line["msgId"] for line in cluster.ask("consume orders --group audit --from first --idle-exit 5")}
