#!/usr/bin/env python3
"""Runs the cluster of `cafmq cluster init` on three loopback addresses: recommended_cluster.py CAFMQ [COMMAND...]

It has the topic `orders`, and its folder has the client files native.json, remoting.json and proxy.json. COMMAND gets the second as
CAFMQ_CONFIG. Without a command, this prints the folder and the processes of each host as JSON, and runs until SIGTERM."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from harness.cluster import Cluster
from harness.node import die_with_parent

HOSTS = [f"127.0.77.{number}" for number in (1, 2, 3)]


def start_node(cluster: Cluster, host: str, role: str) -> int:
    machine = cluster.folder / "init" / host
    text = (machine / f"{role}.json").read_text()
    settings = json.loads(text.replace("/etc/cafmq", str(machine)).replace("/var/lib/cafmq", str(machine / "data")))
    if "store" in settings:
        settings["store"] |= {"mappedFileSizeCommitLog": 64 << 20, "maxHashSlotNum": 100_000, "maxIndexNum": 1_000_000}
        settings["broker"] |= {"transactionTimeOut": 1000, "transactionCheckInterval": 1000}
    return cluster.add(f"{host}-{role}", settings).start().pid


def prepare_clients(cluster: Cluster) -> None:
    keys = cluster.folder / "init/operator/security"
    cluster.environment["CAFMQ_CONFIG"] = str(keys / "operator.json")
    cluster.await_master(3)
    cluster.run("topic create orders")
    password = os.urandom(12).hex()
    cluster.add_user("app", "Topic:* Pub,Sub", "Group:* Sub", password=password)
    cluster.add_user("guest", password=password)  # has no permissions
    (cluster.folder / "native.json").symlink_to(keys / "operator.json")
    client = json.loads((keys / "admin.json").read_text())["client"] | {"accessKey": "app", "secretKey": password}
    for name, port in ("remoting", 9876), ("proxy", 8080):
        client["namesrvAddr"] = [f"{host}:{port}" for host in HOSTS]
        (cluster.folder / f"{name}.json").write_text(json.dumps({"client": client}))


def main() -> int:
    die_with_parent()
    with Cluster(program=os.path.abspath(sys.argv[1])) as cluster:
        cluster.run("cluster init init --hosts", ",".join(HOSTS))
        processes = {host: [start_node(cluster, host, "name-server")] for host in HOSTS}
        for host in HOSTS:
            processes[host].append(start_node(cluster, host, "broker-a"))
        prepare_clients(cluster)
        if command := sys.argv[2:]:
            return subprocess.call(command, env=os.environ | {"CAFMQ_CONFIG": str(cluster.folder / "remoting.json")})
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        print(json.dumps({"folder": str(cluster.folder), "processes": processes}), flush=True)
        signal.sigwait([signal.SIGTERM])
    return 0


if __name__ == "__main__":
    sys.exit(main())
