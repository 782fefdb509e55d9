"""A canary release with Apache's Java clients: 5 %, a killed master, 50 %, and a rollback of a lane that fails."""

import json
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

from grpc_checks import NAME_SERVERS, Traffic, start_shipped, verdict
from harness import sdks
from harness.cluster import Cluster
from harness.waiting import wait_for

HERE = pathlib.Path(__file__).resolve().parent
KINDS = ["remoting_push", "remoting_fifo", "remoting_pull", "grpc_push", "grpc_fifo"]
PROGRAMS = {"grpc": ("GrpcLanes", sdks.grpc_jars), "remoting": ("RemotingLanes", sdks.remoting_jars)}
ROUTE_REFRESH_SECONDS = 35  # of a remoting client without a proxy


def compile_clients(folder):
    return {protocol: [*sdks.JAVA, *sdks.compile_java(folder, jars(), HERE / f"{program}.java", HERE / "Tally.java"), program]
            for protocol, (program, jars) in PROGRAMS.items()}


def start(cluster, commands, kind):
    is_fifo = kind == "grpc_fifo"
    queues = "40" if kind == "remoting_fifo" else "4"  # the lane of orderly consumers gets whole queues
    cluster.cafmq("topic", "create", kind, "--queues", queues, "--type", "fifo" if is_fifo else "normal")
    cluster.cafmq("group", "set", kind, "--fifo", "on" if is_fifo else "off")
    cluster.cafmq("group", "lane", "create", kind, f"{kind}_canary", "--percent", "5")
    return Traffic(cluster, [*commands[kind.split("_")[0]], kind])


def step(clients, name, in_lane, command=""):
    """Each client sends 200 keys."""
    with ThreadPoolExecutor(len(clients)) as pool:
        reports = list(pool.map(lambda traffic: traffic.report(command), clients))
    results = [one["inLane"] in in_lane and (one["missing"] > 0) == (command == "break") and one["onBothSides"] == 0
               and (one["overtaken"] == 0 or not kind.endswith("fifo")) for kind, one in zip(KINDS, reports, strict=True)]
    for kind, is_ok, report in zip(KINDS, results, reports, strict=True):
        print(verdict(f"{kind}, {name}", is_ok, report), end="", flush=True)
    return all(results)


def test_canary_release():
    with Cluster() as cluster:
        commands = compile_clients(cluster.folder)
        start_shipped(cluster, *NAME_SERVERS, "broker-a-1", "broker-a-2", "broker-a-3", sample="three-replicas")
        master = cluster.await_master(3)
        clients = [start(cluster, commands, kind) for kind in KINDS]
        is_ok = step(clients, "5 %", range(2, 21))
        for kind in KINDS:
            cluster.cafmq("group", "lane", "set", kind, f"{kind}_canary", "--percent", "50")
        cluster.nodes[f"broker-a-{master}"].kill()
        time.sleep(ROUTE_REFRESH_SECONDS)
        is_ok &= step(clients, "50 % at a new master", range(78, 123))
        is_ok &= step(clients, "the lane fails", [0], "break")
        print(cluster.cafmq("group", "show", KINDS[0]))
        for kind in KINDS:
            cluster.cafmq("group", "lane", "close", kind, f"{kind}_canary")
        is_ok &= step(clients, "rollback", [0])
        is_ok &= step(clients, "afterwards", [0])
        wait_for(lambda: all(json.loads(cluster.cafmq("group", "show", kind, "--json"))["lanes"][1]["state"] == "closed"
                             for kind in KINDS), "the end of the handovers")
        assert is_ok, "see the lines that begin with FAILED"
