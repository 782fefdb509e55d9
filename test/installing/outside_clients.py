"""Each kind of client sends and consumes through `cluster.address`."""

from harness.traffic import Client
from harness.waiting import wait_for


def check_own_clients(cluster, name):
    for protocol in ("CAFMQ", "ROCKETMQ"):
        topic, option = f"{name}-{protocol}", f"--set=protocol={protocol}"
        cluster.run(f"topic create {topic}", option)
        cluster.run(f"produce {topic}", option, text="from outside")
        assert cluster.cafmq(f"consume {topic} --group {topic} --from first --count 1", option) == "from outside\n"


def check_java_clients(cluster):
    for name in ("remoting", "grpc"):
        cluster.run(f"topic create {name}")
        client = Client(cluster, name, cluster.address, "unused")
        wait_for(lambda one=client: len(one.ledger().delivered) >= 20, f"the {name} client sends and consumes", 120, interval=0.5)
        client.stop_sending()
        wait_for(client.is_drained, f"the {name} client gets all messages")
        client.process.kill()
