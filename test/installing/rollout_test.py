"""Changes a running cluster through its cluster file and `install`. It needs root and HAProxy."""

import contextlib
import json
import shutil
import socket
import subprocess
import threading
from pathlib import Path

import pytest
from harness.commands import json_lines
from harness.waiting import wait_for
from light_machines import ADDRESSES, STORE, THREE, Machines

STANDBY = ["mq4", "mq5", "mq6"]
LONGER = {"*/broker-a": {"store": {"fileReservedTime": 720}}, "*/name-server": {"node": {"ioThreads": 1}}}


@pytest.fixture
def site():
    with Machines() as machines:
        machines.isolate()
        yield machines


def launch(site, **keys):
    site.describe(**keys)
    site.install(*THREE, *keys.get("standbyHosts", []))
    master = site.await_master(3)
    site.run("topic create orders")
    return master


@contextlib.contextmanager
def traffic(site):
    """Each send must succeed, and be there afterwards."""
    producer = site.spawn(site.program, "produce", "orders", "--json", name="producer", stdin=subprocess.PIPE, text=True)
    done, sent = threading.Event(), []

    def send():
        while not done.wait(0.2):
            sent.append(str(len(sent)))
            print(sent[-1], file=producer.stdin, flush=True)
        producer.stdin.close()

    threading.Thread(target=send, daemon=True).start()
    try:
        yield
    finally:
        done.set()
    assert producer.wait(60) == 0
    assert [one["status"] for one in json_lines((site.folder / "producer.out").read_text())] == ["SEND_OK"] * len(sent)
    assert set(site.cafmq("consume orders --group check --from first --idle-exit 3").split()) == set(sent)
    print(f"{len(sent)} sends, none failed or lost")


def test_good_and_bad_settings_fail_no_send(site):
    master = f"mq{launch(site)}"
    with traffic(site):
        before = site.processes()
        assert site.install("mq1").count("was not restarted") == 2
        site.describe(overrides={"*/name-server": {"node": {"logFile": "/var/lib/absent/log"}}})
        assert "node.logFile: the user cafmq cannot write" in site.install(*THREE, code=1)
        assert site.processes() == before
        installed = (site.folder / "mq1/etc/cafmq/name-server.json").read_text()
        for wrong, cause in ({"node": {"logFile": "/var/lib/cafmq"}}, "did not start"), ({"console": {"useTLS": False}}, "/ready"):
            site.describe(overrides={"*/name-server": wrong})
            said = site.install("mq1", timeout=15, code=1)
            assert cause in said and "runs with its previous file" in said
            assert (site.folder / "mq1/etc/cafmq/name-server.json").read_text() == installed
        site.describe(overrides=LONGER)
        assert "new master" in site.install(master)
        assert "replicas of broker broker-a differ in store.fileReservedTime" in site.cafmq("doctor", code=1)
        site.install(*THREE)
        assert "differ" not in site.cafmq("doctor", code=None)
        for user in "", "CAFMQ_CONFIG=cluster/operator/security/admin.json":
            before = site.processes()
            site.on("mq2", f"{user} cafmq cluster rollout")
            assert len(site.processes().items() - before.items()) == 2


def test_a_rollout_restarts_the_nodes_of_its_plan_also_a_starting_one(site):
    launch(site)
    starting = site.folder / "mq2/lib/broker-a.starting"
    starting.touch()
    before = site.processes()
    assert site.install("mq2").count("was not restarted") == 2
    starting.touch()
    plan = json_lines(site.on("mq2", "cafmq cluster rollout --dry-run --json"))[0]["plan"]
    assert [(one["subject"], one["before"], one["after"]) for one in plan["steps"]] == [
        ("cafmq@broker-a", "starting", "restarted"), ("cafmq@name-server", "running", "restarted")]
    assert site.processes() == before

    lines = json_lines(site.on("mq2", "cafmq cluster rollout --json 2>/dev/null"))
    assert (lines[0]["plan"], lines[0]["result"]["state"]) == (plan, "done")
    assert [f"cafmq@{one['node']}" for one in lines] == [one["subject"] for one in plan["steps"]]
    assert {file.stem for file, _ in site.processes().items() - before.items()} == {"broker-a", "name-server"}


@pytest.mark.parametrize("address", ["192.0.2.1", ""], ids=["behind_nat", "unresolved"])
def test_an_installed_machine_is_recognized_without_its_address(site, address):
    site.describe()
    for host in THREE:
        script = site.folder / "cluster" / host / "install"
        script.write_text(script.read_text().replace(ADDRESSES[host], address))
    if address:
        assert "is not this machine" in site.install("mq1", code=1)
        site.on("mq1", "cluster/mq1/install --force")
    site.install("mq1")
    assert "is not this machine" in site.on("mq1", "cluster/mq2/install", code=1)


def test_a_needed_node_is_not_stopped(site):
    launch(site)
    site.power_off("mq3")
    site.await_master(2)
    before = site.processes()
    for node, cause in ("*/broker-a", "needs 2 other replicas"), ("*/name-server", "no majority"):
        site.describe(overrides={node: LONGER[node]})
        assert cause in site.install("mq1", timeout=2, code=1)
    for step in ("add-authority", "renew"):
        site.run(f"security {step} cluster/operator")
    site.describe(overrides={})
    assert "new certificates do not work" in site.install("mq1", code=1)
    assert site.processes() == before


def test_a_broker_name_comes_and_goes(site):
    launch(site, overrides=LONGER)
    assert "broker-b does not get store.fileReservedTime" in site.describe(brokers=["broker-a", "broker-b"])
    site.install(*THREE)
    site.await_master(3, 3)
    assert "-1 at broker-b; 720 at broker-a" in site.cafmq("doctor", code=None)
    site.describe(brokers=["broker-a"])
    assert "still runs" in site.install("mq1", code=1)
    site.run("config set drainGracePeriod=1000")
    site.run("cluster drain broker-b")
    for host in THREE:
        site.on(host, "systemctl stop cafmq@broker-b")
    (site.folder / "mq1/etc/cafmq/broker-b.json.previous").touch()  # as after a change
    (own := site.folder / "mq1/etc/systemd/system/cafmq@broker-b.service.d/override.conf").touch()
    assert site.install(*THREE).count("cafmq@broker-b is removed") == 3
    assert list(site.folder.glob("mq?/etc/**/*broker-b*")) == [own.parent] and list(own.parent.iterdir()) == [own]
    assert len(list(site.folder.glob("mq?/lib/cafmq/broker-b"))) == 3
    assert len(site.processes()) == 6


def test_a_standby_is_changed_and_removed(site):
    launch(site, standbyHosts=STANDBY)
    site.describe(overrides=LONGER)
    before = site.processes()
    site.install("mq4")
    assert len(site.processes().items() - before.items()) == 2
    site.run("site promote site-b")
    site.install("mq5")
    shutil.copytree(site.folder / "cluster", site.folder / "both")
    site.describe(standbyHosts=[])
    assert "this one is not active" in site.install("mq1", code=1)
    site.run("site promote site-a --config both/operator/security/operator.json")
    for host in STANDBY:
        site.power_off(host)
    with traffic(site):
        site.install(*THREE)


def test_a_replaced_machine_and_a_rebuild_from_a_backup(site):
    launch(site)
    site.run("produce orders", text="kept")
    site.power_off("mq3")
    site.describe(hosts=["mq1", "mq2", "mq4"])
    site.install("mq4")
    site.await_master(3)
    site.run("cluster controller replace mq3:9878 mq4:9878")
    site.install("mq1", "mq2")
    site.on("mq1", "cafmq backup create backup --config /etc/cafmq/broker-a.json")
    for host in ("mq1", "mq2", "mq4"):
        site.power_off(host)
        shutil.rmtree(site.folder / "cluster" / host)
    site.describe("--rebuild", hosts=STANDBY)
    assert "another folder" in site.install("mq4", code=1)
    site.on("mq4", "rm -r /etc/cafmq /var/lib/cafmq/*")
    site.on("mq4", "cafmq backup restore backup --config cluster/mq4/broker-a.json; chown -R cafmq: /var/lib/cafmq")
    site.install("mq4")
    assert "If the controllers have no leader" in site.cafmq("doctor -n mq4:9876", code=1)
    site.install("mq5", "mq6")
    site.await_master(3)
    assert site.cafmq("consume orders --group check --from first --count 1") == "kept\n"


@pytest.mark.parametrize(("remedy", "free_bytes"), [("topic delete runaway", None), ("topic update runaway --retention 1s", None),
                                                    *(("config set fileReservedTime=0", free) for free in (None, 2 << 20, 0))])
def test_full_disks_have_a_way_out(site, remedy, free_bytes):
    def full_replicas():
        return sum(one["state"] == "disk_full" for one in site.ask("doctor", code=None))

    for host in THREE:
        site.boot(host, "100m")
    launch(site, settings={"store": STORE | {"cleanResourceInterval": 1000}})
    site.run("produce orders", text="kept")
    site.run("topic create runaway")
    flood = site.run("produce runaway --count 250 --size 400000 --rate 20 --set compressMsgBodyOverHowmuch=1000000", code=1)
    assert "disk full" in flood.stderr
    is_overfull = free_bytes is not None
    for disk in site.folder.glob("mq?/lib/cafmq") if is_overfull else []:
        with (disk / "other").open("wb", buffering=0) as other:  # a short write is no error
            other.write(bytes(shutil.disk_usage(disk).free - free_bytes))
    wait_for(lambda: full_replicas() == 3, "doctor names the state", interval=1)
    assert "the largest topics are runaway (" in site.cafmq("doctor", code=1)
    site.run(remedy, code=int(is_overfull))  # such a master cannot replicate the change, and says so
    wait_for(lambda: all(shutil.disk_usage(one).free > 60 << 20 for one in site.folder.glob("mq?/lib/cafmq")), "the disks are freed")
    site.await_master(3)
    wait_for(lambda: site.run("produce orders", text="new", code=None).returncode == 0, "sends resume", interval=1)
    assert full_replicas() == 0
    wait_for(lambda: len(list(site.folder.glob("mq?/lib/cafmq/broker-a/reserve"))) == 3, "each store has its reserve")
    if "runaway" in remedy:
        assert "kept" in site.cafmq("consume orders --group check --from first --count 2")


def start_balancer(site):
    return site.spawn("haproxy", "-db", "-n", "100", "-f", "cluster/operator/haproxy.cfg", name="haproxy")


def test_the_balancer_passes_on_addresses_and_follows_dns(site):
    launch(site, hosts=[*THREE, "lost"], balancer="mq", settings={"store": STORE, "node": {"proxyProtocolAddresses": ADDRESSES["mq"]}})
    balancer = start_balancer(site)
    site.add_user("shop", f"Topic:orders Pub --from {ADDRESSES['mq1']}")
    client = {"namesrvAddr": "mq:8080", "useTLS": True, "accessKey": "shop", "secretKey": "secret",
              "tlsTrustCertPath": str(site.folder / "cluster/operator/security/authority.pem")}
    (site.folder / "shop.json").write_text(json.dumps({"client": client}))
    send = "cafmq produce orders --count 1 --config shop.json"
    site.on("mq1", send)
    assert "permission" in site.on("mq2", send, code=1)
    assert "Uid:\t0" not in Path(f"/proc/{balancer.pid}/status").read_text()
    with socket.socket(type=socket.SOCK_DGRAM) as dns:
        dns.bind(("127.0.0.1", 53))
        dns.settimeout(30)

        def has_followed(address):
            query, peer = dns.recvfrom(512)
            question = query[12:query.index(0, 12) + 5]
            if question == b"\4lost\0\0\1\0\1":
                header, record = bytes.fromhex("8180 0001 0001 0000 0000"), bytes.fromhex("c00c 0001 0001 00000001 0004")
                dns.sendto(query[:2] + header + question + record + socket.inet_aton(address), peer)
            return f"to {address}" in (site.folder / "haproxy.log").read_text()

        for host in ("mq1", "mq2"):
            wait_for(lambda one=host: has_followed(ADDRESSES[one]), "HAProxy takes the new address", interval=0)
    site.on("mq1", send)
