"""Moves a cluster with two broker names between two sites, as planned and by force, while Apache's Java clients use it."""

import functools
import json
import time

import pytest
from harness import sites, waiting
from harness.commands import expect
from harness.ledger import longest_gap
from harness.sites import BALANCER, PASSWORD, PROXY_PORT, Sites, hosts, name_servers
from harness.traffic import Client

wait_for = functools.partial(waiting.wait_for, seconds=90, interval=0.25)

PLANNED_PAUSE_MAX_SECONDS = 5
FORCED_PAUSE_MAX_SECONDS = 10
ROUTE_REFRESH_SECONDS = 30  # a remoting client asks for routes no sooner, even if all its sends fail
SERVERS = {"grpc": f"{BALANCER}:{PROXY_PORT}", "remoting": f"{BALANCER}:{PROXY_PORT}", "remoting-direct": name_servers("east", "west")}


def start(cluster, replicas=3):
    cluster.boot()
    cluster.start_site("east")
    cluster.start_site("west", replicas)
    cluster.await_active("east", learners=replicas)
    cluster.add_shop()


def start_clients(cluster):
    cluster.start_balancer()
    cluster.cafmq("group set grpc --fifo on")
    clients = []
    for name, server in SERVERS.items():
        cluster.cafmq(f"topic create {name}" + (" --type fifo" if name == "grpc" else ""))
        clients.append(Client(cluster, name, server, PASSWORD))
        wait_for(clients[-1].is_flowing, f"messages flow over {name}")
    return clients


def stop(clients):
    for client in clients:
        client.stop_sending()
    wait_for(lambda: all(one.ledger().has_stopped for one in clients), "the senders stop")


def not_stored(cluster, client):
    stored = cluster.cafmq(f"consume {client.name} --group audit{time.monotonic_ns()} --from first --idle-exit 3")
    return client.ledger().acknowledged.keys() - set(map(int, stored.split()))


def planned(cluster):
    start(cluster)
    clients = start_clients(cluster)
    periods = []
    for site in ("west", "east"):
        begin, results = cluster.promote(site)
        expect([one["missingMs"] for one in results] == [0, 0], results)
        time.sleep(ROUTE_REFRESH_SECONDS + 10)
        periods.append((begin, time.monotonic()))
        cluster.await_active(site)
        expect(all(one["wasActive"] for one in cluster.promote(site)[1]), "a repeated command has moved something")
    stop(clients)
    wait_for(lambda: all(one.is_drained() for one in clients), "all messages are delivered")
    for client in clients:
        ledger = client.ledger()
        pauses = [max(longest_gap(times.values(), *period) for period in periods) for times in (ledger.acknowledged, ledger.delivered)]
        print(f"planned, {client.name}: sends paused for {pauses[0]:.1f} s, and consumption for {pauses[1]:.1f} s", flush=True)
        if max(pauses) > PLANNED_PAUSE_MAX_SECONDS:
            yield f"{client.name} paused too long"
        if wrong := not_stored(cluster, client) or ledger.overtaking:
            yield f"{client.name}: lost or reordered: {sorted(wrong)[:10]}"
    cluster.cafmq("doctor")


def forced(cluster):
    start(cluster)
    clients = start_clients(cluster)
    cluster.drop("east", "link-east")
    time.sleep(3)  # what is acknowledged now is not copied
    cluster.drop("east", "eth0")
    cluster.kill("east")
    refused = cluster.run("site promote west", code=None)
    expect(refused.returncode != 0 and "--force" in refused.stderr, refused)
    begin, results = cluster.promote("west", "--force")
    expect(all(one["missingMs"] >= 3_000 for one in results), results)
    for client in clients:
        wait_for(lambda one=client: max(one.ledger().acknowledged.values()) > begin, f"{client.name} sends again",
                 seconds=(len(hosts("east")) + 3) * ROUTE_REFRESH_SECONDS)  # a refresh may try only one lost name server
        pause = min(one for one in client.ledger().acknowledged.values() if one > begin) - begin
        print(f"forced, {client.name}: the first send was accepted {pause:.1f} s after the command", flush=True)
        # No server can hasten the direct client: it must only come back by itself.
        if pause > FORCED_PAUSE_MAX_SECONDS and client.name != "remoting-direct":
            yield f"{client.name} paused too long"
    cluster.heal("east")
    cluster.start_site("east")
    cluster.await_active("west")
    stop(clients)
    expect(all(not_stored(cluster, one) for one in clients), "the cut has kept nothing from the standby")
    for host in hosts("east"):
        for broker in cluster.brokers:
            cluster.cafmq(f"store truncated {cluster.store(host, broker)} --resend --broker {broker}")
    wait_for(lambda: all(one.is_drained() for one in clients), "all messages are delivered")
    cluster.promote("east")
    yield from (f"{one.name}: lost: {sorted(lost)[:10]}" for one in clients if (lost := not_stored(cluster, one)))


def one_learner(cluster):
    """Its certificate gives no rights, its absence is reported, and it serves alone on request, with the users."""
    start(cluster, replicas=1)
    cluster.cafmq("topic create orders")
    host, keys = hosts("west")[0], cluster.folder / "nodes/operator/security"
    as_learner = f"--set tlsCertPath={keys}/nodes/{host}.pem --set tlsKeyPath={keys}/nodes/{host}.key -n {name_servers('east')}"
    for line in ("topic delete orders --yes", "user list", "site promote east --force", "produce orders"):
        if cluster.run(f"{line} {as_learner}", text="refused", code=None).returncode in (0, 2):
            yield f"a learner's certificate is not refused for: {line}"
    for _ in range(10):  # each time from any name server of both sites
        cluster.cafmq("produce orders", text="copied\n")
    cluster.await_copies("east")
    cluster.drop("east", "link-east")
    wait_for(lambda: "standby_behind" in cluster.run(f"doctor --json -n {name_servers('east')}", code=None).stdout,
             "doctor reports the cut")
    cluster.kill("east")
    wait_for(lambda: "site promote west --force" in cluster.run("doctor", code=None).stdout, "doctor reports the lost site")
    refused = cluster.run("site promote west --force", code=1)
    expect("--lower-quorum" in refused.stdout + refused.stderr, refused)
    cluster.run("produce orders", text="refused\n", code=1)
    lowered = cluster.promote("west", "--force", "--lower-quorum")[1]
    expect([one["minInSyncReplicas"] for one in lowered] == [1, 1], "minInSyncReplicas is not lowered")
    client = json.loads((keys / "admin.json").read_text())["client"] | {"accessKey": sites.USER, "secretKey": PASSWORD}
    (cluster.folder / "user.json").write_text(json.dumps({"client": client}))
    cluster.cafmq("produce orders --config user.json", text="new\n")
    stored = cluster.cafmq("consume orders --group audit --from first --idle-exit 3 --config user.json").split()
    if sorted(stored) != ["copied"] * 10 + ["new"]:
        yield f"the topic has {stored}"


@pytest.mark.parametrize("case", [one_learner, planned, forced])
def test_move(case, java_traffic, private_machines):
    with Sites(["broker-a", "broker-b"]) as cluster:
        problems = list(case(cluster))
        assert not problems, "\n".join(problems)
