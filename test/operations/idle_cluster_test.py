"""An idle, healthy cluster makes no new connections, and still notices that a name has moved."""

import json
import time
from http.client import HTTPConnection
from pathlib import Path

import pytest
from harness.namespaces import private_mount
from harness.waiting import wait_for

ADDRESSES = {"mq1": "127.0.0.1", "mq2": "127.0.0.2", "mq3": "127.0.0.3"}
QUIET_SECONDS = 25  # four polls of each console, and two lookups of each name


@pytest.fixture
def hosts(private_network, tmp_path):
    file = tmp_path / "hosts"
    file.write_text("".join(f"{address} {host}\n" for host, address in ADDRESSES.items()))
    with private_mount("/etc/hosts", "--bind", file):
        yield file


def connections_made():
    names, values = (line.split() for line in Path("/proc/thread-self/net/snmp").read_text().splitlines() if line.startswith("Tcp:"))
    return int(values[names.index("ActiveOpens")])


def test_the_cluster_of_cluster_init_makes_no_connections(hosts, cluster):
    cluster.run("cluster init cluster --hosts", ",".join(ADDRESSES))
    cluster.environment["CAFMQ_CONFIG"] = str(cluster.folder / "cluster/operator/security/operator.json")
    for name in "name-server", "broker-a":
        for host, address in ADDRESSES.items():
            home = cluster.folder / "cluster" / host
            text = (home / f"{name}.json").read_text().replace("/var/lib/cafmq", f"{home}/data").replace("/etc/cafmq", str(home))
            cluster.add(f"{name}-{host}", json.loads(text.replace("0.0.0.0", address))).start()
    cluster.await_master(3)
    first_seen = {}

    def is_quiet():
        now = time.monotonic()
        return now - first_seen.setdefault(connections_made(), now) >= QUIET_SECONDS

    wait_for(is_quiet, lambda: f"{QUIET_SECONDS} s without a new connection; the totals were {list(first_seen)}", 75, 1)
    cluster.await_master(3)


def test_a_console_follows_a_name_while_the_former_server_runs(hosts, cluster):
    def start_site(address, broker):
        cluster.start(broker, {"namesrv": {"bindAddress": address}, "store": {"storePathRootDir": str(cluster.folder / broker)},
                               "broker": {"brokerName": broker, "bindAddress": address, "brokerIP1": address,
                                          "namesrvAddr": f"{address}:9876"}})

    def page():
        connection = HTTPConnection("127.0.0.1", 9880, timeout=10)
        connection.request("GET", "/api/cluster")
        text = connection.getresponse().read().decode()
        connection.close()
        return text

    start_site("127.0.0.2", "broker-old")
    start_site("127.0.0.3", "broker-new")
    cluster.start("console", {"namesrv": {"bindAddress": "127.0.0.1"}, "console": {"listenPort": 9880, "namesrvAddr": "mq2:9876"}})
    wait_for(lambda: "broker-old" in page(), page, 30, 1)
    hosts.write_text("127.0.0.3 mq2\n")
    wait_for(lambda: "broker-new" in page(), page, 30, 1)
