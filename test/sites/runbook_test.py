"""Follows the manual's steps for a lost site, with a tier, while Apache's Java clients send, pull and pop. None is restarted."""

import functools
import re
import time

from harness import waiting
from harness.commands import ROOT
from harness.sites import BALANCER, PASSWORD, PROXY_PORT, SHORT_LOG, Sites, hosts
from harness.traffic import Client

wait_for = functools.partial(waiting.wait_for, seconds=180, interval=1)

TOPIC_TYPES = {"grpc-timers": "delay", "grpc-transactions": "transaction", "remoting": "normal"}
ARCHIVED = 600  # messages of 1 kB, which fill two segments


def commands_by_step():
    section = (ROOT / "docs/replication.md").read_text().split("### When a site is lost")[1].split("\n#")[0]
    return {int(number): found[1] for number, text in re.findall(r"(?m)^(\d)\. (.*(?:\n   .*)*)", section)
            if (found := re.search(r"`cafmq ([^`]+)`", text))}


def await_traffic(clients):
    """Each client gets messages that it sends from now on."""
    for client, sent in [(one, len(one.ledger().acknowledged)) for one in clients]:
        wait_for(lambda one=client, last=sent: max(one.ledger().delivered, default=0) > last + 20, f"messages flow over {client.name}")


def archive(cluster, word):
    bodies = [f"{word}-{number}-".ljust(1_000, "x") for number in range(ARCHIVED)]
    cluster.cafmq("produce archive --mode async", text="\n".join(bodies))
    return bodies


def start(cluster):
    cluster.boot()
    for host in hosts("east") + hosts("west"):
        cluster.nodes[f"{host}-broker-a"].edit("store", tieredStoreFilePath=str(cluster.folder / "tier"), **SHORT_LOG)
    for site in ("east", "west"):
        cluster.start_site(site)
    cluster.await_active("east")
    cluster.add_shop()
    cluster.start_balancer()
    cluster.cafmq("topic create archive")
    clients = []
    for name, kind in TOPIC_TYPES.items():
        cluster.cafmq(f"topic create {name} --type {kind}")
        clients.append(Client(cluster, name, f"{BALANCER}:{PROXY_PORT}", PASSWORD))
        await_traffic(clients[-1:])
    return clients


def stored(cluster, topic):
    return cluster.cafmq(f"consume {topic} --group audit{time.monotonic_ns()} --from first --idle-exit 5").split()


def test_lost_site(java_traffic, private_machines):
    step = commands_by_step()
    assert sorted(step) == [2, 3, 5, 6, 7, 8]
    with Sites(["broker-a"]) as cluster:
        clients = start(cluster)
        archived = archive(cluster, "copied")
        wait_for(lambda: "are in tiered storage" in cluster.log(), "segments leave the disk")
        cluster.await_active("east")
        cluster.drop("east", "link-east")
        archived += archive(cluster, "uncopied")
        await_traffic(clients)
        cluster.drop("east", "eth0")
        cluster.kill("east")

        wait_for(lambda: "lacks" in cluster.cafmq(step[2]), "the dry run shows the loss")
        assert "is in site west now" in cluster.cafmq(step[3])
        await_traffic(clients)
        cluster.heal("east")
        cluster.start_site("east")
        cluster.await_active("west")
        stores = re.findall(r"cafmq store truncated (\S+),", cluster.cafmq(step[5], code=1))
        assert sorted(stores) == [str(cluster.store(host, "broker-a")) for host in hosts("east")]
        for store in stores:
            cluster.cafmq(step[6].replace("STORE", store))
        wait_for(lambda: cluster.run(step[7], code=None).returncode == 0, lambda: cluster.cafmq(step[7], code=None))
        assert "nothing is lost" in cluster.cafmq(step[8])

        await_traffic(clients)
        for client in clients:
            client.stop_sending()
        for client in clients:
            wait_for(client.is_drained, lambda one=client: f"{one.name} lacks {sorted(one.ledger().undelivered())[:10]}")
            assert not client.ledger().acknowledged.keys() - set(map(int, stored(cluster, client.name))), client.name
        assert sorted(stored(cluster, "archive")) == sorted(archived)
