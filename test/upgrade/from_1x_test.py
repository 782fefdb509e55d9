"""Upgrades two sites of release 1.4 by the commands of docs/upgrading.md, under load from Apache's Java clients.

The machines have systemd, and the real maintainer scripts of both releases run. All traffic stays in a private network."""

import json
import shutil
import time

import pytest
from harness import namespaces
from harness.cluster import SECRET
from harness.commands import PROGRAM, whole_lines
from harness.ledger import longest_gap
from harness.sites import SHORT_LOG
from harness.traffic import Client
from installing.systemd_machines import Site, commands_of, prepare_system, wait_for
from packages import RELEASE_1_4, make_package

ACTIVE, STANDBY = ["mq1", "mq2", "mq3"], ["mq4", "mq5", "mq6"]
NODES = [(machine, node) for machine in ACTIVE + STANDBY for node in ("name-server", "broker-a")]
STEP = "docs/upgrading.md, section Upgrade from 1.x"
# The gRPC client pops in FIFO order. The remoting clients lock their queues: one through the proxies, and one at the brokers.
CLIENTS = {"grpc": ("mq:9876", "--type fifo"), "remoting": ("mq:8080", ""), "remoting-direct": ("mq:9876", "")}
ARCHIVED = [f"{number:04}" * 1000 for number in range(200)]
REMINDERS = [str(seconds) for seconds in range(1, 41)]  # each is due that long after the restart begins
POP = "consume jobs --group workers --from first --pop --invisible 3600"
NOTHING_CAME = 3


class TwoSites(Site):
    not_kept = (*Site.not_kept, "new", "tier")

    def launch(self):
        tier = self.folder / "tier"
        tier.mkdir()
        tier.chmod(0o777)
        for name in ACTIVE + STANDBY:
            self.boot(name, f"--bind={tier}:/srv/tier")
        (self.folder / "cluster/operator").mkdir(parents=True)
        (self.folder / "cluster/operator/cluster.json").write_text(json.dumps({
            "hosts": ACTIVE, "standbyHosts": STANDBY, "brokers": ["broker-a"], "balancer": "mq", "tier": "/srv/tier",
            "settings": {"store": SHORT_LOG | {"maxHashSlotNum": 1_000, "maxIndexNum": 20_000}}}))
        self.follow(["cafmq cluster init cluster", "export CAFMQ_CONFIG=$PWD/cluster/operator/security/operator.json",
                     *(f"scp -r cluster/{name} {name}: && ssh {name} {name}/install" for name in ACTIVE + STANDBY)])
        self.await_replicas()
        self.load_balancer()
        self.add_user("shop", "Topic:* Pub,Sub", "Group:* Sub")
        self.run("group set grpc --fifo on")
        self.clients = []
        for name, (address, options) in CLIENTS.items():
            self.run(f"topic create {name} --queues 2 {options}")
            self.clients.append(Client(self, name, address, SECRET, pause_ms=50))
            wait_for(self.clients[-1].is_flowing, f"messages flow over {name}")

    def await_replicas(self):
        self.await_master(3)
        wait_for(lambda: sum("learnerOf" in one and 0 <= one["lagMs"] < 1000 for one in self.show()) == 3, "three learners keep up")

    def processes(self):
        return {(machine, node): self.shell(f"ssh {machine} systemctl show --value -p MainPID cafmq@{node}").strip()
                for machine, node in NODES}

    def all_run(self, tree):
        for (machine, _), process in self.processes().items():
            self.shell(f"ssh {machine} cat /proc/{process}/exe | cmp - {tree}/usr/bin/cafmq")

    def await_deliveries(self):
        """Each client has sent again, and has got everything that was acknowledged until then."""
        now = time.monotonic()
        for client in self.clients:
            wait_for(lambda one=client: max(one.ledger().acknowledged.values()) > now, f"{client.name} sends")
            sent = client.ledger().acknowledged.keys()
            wait_for(lambda one=client, due=sent: due <= one.ledger().delivered.keys(), f"{client.name} gets all messages", seconds=150)

    def read_all(self, topic, wanted):
        """A new group finds each of these bodies."""
        reader = self.spawn(self.program, "consume", topic, "--group", f"all-{topic}", "--orderly", "--from", "first", name=f"{topic}-all")
        found = self.folder / f"{topic}-all.out"
        wait_for(lambda: set(wanted) <= set(whole_lines(found)), f"{topic} has all messages")
        reader.terminate()
        reader.wait()
        return whole_lines(found)


def leave_work_pending(site):
    for topic in ("archive", "reminders", "payments", "jobs"):
        site.run(f"topic create {topic} --queues 1")
    site.run("produce archive --set compressMsgBodyOverHowmuch=100000", text="\n".join(ARCHIVED))
    site.run("produce reminders --delay 1d", text="tomorrow")
    site.run("produce payments --transaction unknown", text="first\nsecond")
    end = site.ask("message find archive --queue 0 --offset 100 --count 1")[0]["offsetMsgId"][-16:]
    wait_for(lambda: min(int(one.name) for one in site.folder.glob("mq?/var/lib/cafmq/broker-a/commitlog/*")) > int(end, 16),
             "only the tier has the first half of the archive")


def leave_a_pop_open(site):
    """`doctor` reports such a group."""
    site.run("produce jobs", text="open")
    site.run(POP, "--exec", "kill -9 $PPID", code=-9)
    site.run("produce jobs", text="waiting")


def check_pending_work(site):
    assert site.read_all("archive", ARCHIVED) == ARCHIVED
    assert sorted(site.read_all("reminders", REMINDERS)) == sorted(REMINDERS)
    assert [one["body"] for one in site.ask("message scheduled reminders")] == ["tomorrow"]
    assert site.ask("topic show payments")[0]["maxOffset"] == 0
    for one in site.ask("transaction list"):
        site.run(f"transaction resolve {one['msgId']} commit")
    assert site.read_all("payments", ["first", "second"]) == ["first", "second"]
    assert site.cafmq(POP, "--count", 2, "--idle-exit", 3, code=NOTHING_CAME) == "waiting\n"
    assert [one["committedOffset"] for one in site.ask("group show workers")[0]["queues"] if one["topic"] == "jobs"] == [0]


def check_installation(site, before, said):
    """The package is installed, and release 1.4 still serves."""
    assert said.count(STEP) == len(ACTIVE + STANDBY)
    assert site.processes() == before
    assert STEP in site.shell("! ssh mq1 cafmq cluster rollout 2>&1")
    assert STEP in site.shell("! ssh mq1 mq1/install 2>&1")
    assert site.processes() == before
    crashed = f"mq{site.await_master(3) % 3 + 1}"
    site.shell(f"ssh {crashed} systemctl kill --kill-who=main --signal=KILL cafmq@broker-a")
    wait_for(lambda: site.processes()[crashed, "broker-a"] not in ("0", before[crashed, "broker-a"]), "systemd restarts the replica")
    site.await_replicas()
    site.all_run("old")
    site.await_deliveries()


def report_pauses(site, begin):
    for client in site.clients:
        ledger, end = client.ledger(), time.monotonic()
        print(f"{client.name}: sends paused for {longest_gap(ledger.acknowledged.values(), begin, end):.1f} s, and deliveries for "
              f"{longest_gap(ledger.delivered.values(), begin, end):.1f} s; {len(ledger.acknowledged)} messages were acknowledged, "
              f"and {ledger.repeated} delivered again", flush=True)


def upgrade(site):
    definitions, back_up, install, check, (*functions, standby, active) = commands_of("docs/upgrading.md", "Upgrade from 1.x")

    def follow(*commands):
        print(*commands, sep="\n", flush=True)
        return site.shell("\n".join(["exec 2>&1", *definitions, *functions, *(f"{{ {one}\n}} || exit" for one in commands)]))

    follow(*back_up)
    leave_a_pop_open(site)
    before = site.processes()
    check_installation(site, before, follow(*install))
    follow(*check)
    failures = [len(one.ledger().failures) for one in site.clients]
    follow(standby)
    site.await_deliveries()
    assert [len(one.ledger().failures) for one in site.clients] == failures, "the restart of the standby has affected a client"

    for seconds in REMINDERS:
        site.run(f"produce reminders --delay {seconds}s", text=seconds)
    begin = time.monotonic()
    follow(active)
    print(f"the restart of the active site took {time.monotonic() - begin:.1f} s", flush=True)
    site.await_deliveries()
    report_pauses(site, begin)
    shutil.copy(site.folder / "new/usr/bin/cafmq", site.folder / "system/usr/bin/cafmq")  # the operator's
    site.await_replicas()
    site.all_run("new")


@pytest.fixture
def site(release_1, java_traffic):
    if not (namespaces.IS_ROOT and namespaces.is_available()):
        pytest.skip("needs root and the privilege to create namespaces")
    with TwoSites() as sites:
        make_package(sites.folder / "new", PROGRAM).rename(sites.folder / "cafmq.deb")
        prepare_system(sites.folder / "system", make_package(sites.folder / "old", release_1, RELEASE_1_4))
        sites.isolate()
        yield sites


def test_nothing_is_lost_and_no_client_restarts(site):
    site.launch()
    leave_work_pending(site)
    upgrade(site)
    check_pending_work(site)
    wait_for(lambda: site.run("group delete workers", code=None).returncode == 0, "the worker has left", interval=1)
    wait_for(lambda: site.run("doctor", code=None).returncode == 0, lambda: site.cafmq("doctor", code=None), interval=2)
    site.run("site promote site-b")  # the standby has everything, too
    site.await_deliveries()
    for client in site.clients:
        assert client.process.poll() is None and not client.ledger().overtaking
        site.read_all(client.name, [str(number) for number in client.ledger().acknowledged])

    # The next package finds no former release, and leaves nothing of it.
    assert "cafmq@broker-a is running" in site.shell("ssh mq1 dpkg --install cafmq.deb 2>&1")
    assert not list(site.folder.glob("mq1/etc/systemd/system/**/cafmq-1.x.conf")) and not list(site.folder.glob("mq1/usr/lib/cafmq-*"))
