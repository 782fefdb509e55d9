"""Moves that go wrong, and what follows them, with two small sites on loopback."""

import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.cluster import SMALL_STORE, Cluster
from harness.ports import LOOPBACK, free_port
from harness.sites import SHORT_LOG, other
from harness.waiting import wait_for

RETRY_WINDOW_SECONDS = 120  # a message that may be sent again, as in a resend, stays on the disk for this time


class SmallSites(Cluster):
    """Node east-0 is a name server and controller, and east-1 and so on are replicas."""

    def boot(self, replicas=1, broker=None, **store):
        ports = {site: free_port() for site in ("east", "west")}
        self.servers = {site: f"{LOOPBACK}:{port}" for site, port in ports.items()}
        self.address = ";".join(self.servers.values())
        for site, count in (("east", replicas), ("west", 1)):
            controller = free_port()
            self.start(f"{site}-0", {"namesrv": {"listenPort": ports[site], "bindAddress": LOOPBACK}, "controller": {
                "listenPort": controller, "bindAddress": LOOPBACK, "controllerStorePath": f"{site}-0"}})
            for number in range(1, count + 1):
                self.start(f"{site}-{number}", {
                    "store": SMALL_STORE | {"storePathRootDir": f"{site}-{number}", "cleanResourceInterval": 500} | store,
                    "broker": {"brokerId": number, "brokerRole": "SYNC_MASTER", "minInSyncReplicas": min(2, count),
                               "listenPort": free_port(), "bindAddress": LOOPBACK, "brokerIP1": LOOPBACK, "autoCreateTopicEnable": False,
                               "namesrvAddr": self.servers[site], "controllerAddr": f"{LOOPBACK}:{controller}", "siteName": site,
                               "asyncLearner": site == "west", "otherSiteNamesrvAddr": self.servers[other(site)]} | (broker or {})})
        self.await_master(replicas)
        self.await_copy("west")
        self.cafmq("topic create orders --queues 2")
        self.cafmq("produce orders", text="copied")
        self.await_copy("west")

    def each(self, site, action):
        for name, node in self.nodes.items():
            if name.startswith(site):
                getattr(node, action)()

    def await_copy(self, site):
        """Its learner has all that was stored before the call."""
        begin = time.monotonic()

        def is_current():
            passed = (time.monotonic() - begin) * 1_000
            return any(one.get("site") == site and one["lagBytes"] == 0 and 0 <= one["lagMs"] < passed - one["silentMs"]
                       for one in self.show())
        wait_for(is_current, f"{site} has a copy", interval=0.3)

    def force(self, site):
        wait_for(lambda: self.run(f"site promote {site} --force --dry-run", code=None).returncode == 0, f"{site} runs", interval=0.3)
        return self.ask(f"site promote {site} --force")[0]

    def add_broker_b(self, site, **keys):
        settings = json.loads(self.nodes[f"{site}-1"].file.read_text())
        settings["store"]["storePathRootDir"] = f"{site}-b"
        settings["broker"] |= {"brokerName": "broker-b", "listenPort": free_port()} | keys
        self.start(f"{site}-b", settings)

    def boot_two_names(self):
        self.boot()
        for site in ("east", "west"):
            self.add_broker_b(site)
        wait_for(lambda: "broker-b would move" in self.cafmq("site promote west --dry-run", code=None), "it is copied", interval=0.3)

    def wipe(self, site):
        self.each(site, "kill")
        for name in self.nodes:
            if name.startswith(site):
                shutil.rmtree(self.folder / name)

    def move_without_the_end(self):
        """West has been stopped, and east is lost."""
        self.each("east", "kill")
        self.each("west", "start")
        self.force("west")

    def resend_from_east(self):
        self.each("east", "start")
        wait_for(self.reports_set_aside, "doctor reports the store", interval=0.5)
        return self.ask("store truncated east-1 --resend")[0]

    def stored(self, topic):
        return sorted(self.cafmq(f"consume {topic} --group audit{time.monotonic_ns()} --from first --idle-exit 2").split())

    def reports_set_aside(self):
        return "set aside" in self.cafmq("doctor", code=None)


@pytest.fixture
def sites():
    with SmallSites() as result:
        yield result


def test_resend_restores_each_kind_and_goes_on_after_a_refusal(sites):
    sites.boot()
    for line in ("payments --type transaction", "reminders --type delay", "closed", "unwanted"):
        sites.cafmq(f"topic create {line}")
    half = sites.ask("produce payments --transaction unknown", text="decided")[0]["msgId"]
    timer = sites.ask("produce reminders --delay 1h", text="recalled")[0]["msgId"]
    sites.await_copy("west")
    sites.each("west", "stop")
    for line in ("topic create fresh --queues 3", "group set billing --retries 3", "topic delete unwanted --yes",
                 "topic update orders --queues 5", f"transaction resolve {half} commit", f"message recall {timer}"):
        sites.cafmq(line)
    for line in ("closed", "fresh", "payments --transaction commit", "reminders --delay 1s", "reminders --delay 2h"):
        sites.cafmq(f"produce {line}", text="late")
    wait_for(lambda: sites.stored("reminders"), "the first timer is delivered")
    sites.each("east", "kill")
    sites.each("west", "start")
    assert sites.force("west")["loss"] == "atLeast"
    sites.cafmq("topic update closed --perm r")
    sites.each("east", "start")
    wait_for(sites.reports_set_aside, "doctor reports the crashed store", interval=0.5)

    first = sites.ask("store truncated east-1 --resend", code=1)[0]
    assert [loss["count"] for loss in first.pop("plan")["losses"]][:1] == [1] and first.pop("result")["state"] == "partly-done"
    assert first == {"sent": 5, "recalled": 1, "refused": 1, "restored": ["topic fresh", "topic orders", "group billing"],
                     "notRepeated": ["the deletion of topic unwanted"]}
    assert sites.reports_set_aside()
    sites.cafmq("topic update closed --perm rw")
    assert sites.ask("store truncated east-1 --resend")[0]["restored"] == []
    wait_for(lambda: not sites.reports_set_aside(), "the report ends", interval=0.5)
    assert [sites.stored(one) for one in ("closed", "fresh", "reminders", "payments")] == [["late"]] * 3 + [["decided", "late"]]
    assert [one["body"] for one in sites.ask("message scheduled reminders")] == ["late"]
    assert half not in sites.cafmq("transaction list", code=None)


def test_resend_repeats_rollbacks_and_spares_the_transaction_at_a_reused_offset(sites):
    def begin(body):
        return sites.ask("produce payments --transaction unknown", text=body)[0]["msgId"]
    sites.boot()
    sites.cafmq("topic create payments --type transaction")
    copied, disputed = begin("copied"), begin("disputed")
    sites.await_copy("west")
    sites.each("west", "stop")
    for half in (copied, disputed, begin("uncopied")):
        sites.cafmq(f"transaction resolve {half} rollback")
    sites.move_without_the_end()
    later = begin("later")
    sites.cafmq(f"transaction resolve {disputed} commit")
    done = sites.resend_from_east()
    assert (done["sent"], done["restored"]) == (0, [f"the rollback of message {copied}"])
    assert done["notRepeated"] == [f"the rollback of message {disputed}, which was committed since"]
    assert [one["msgId"] for one in sites.ask("transaction list")] == [later]


def test_resend_restores_changes_of_users_although_no_message_is_lost(sites):
    def is_reported():
        return "changes of users" in sites.cafmq("doctor", code=None)
    sites.trusted_addresses = "127.0.0.1"
    sites.boot(broker={"aclEnable": True, "initAuthenticationUser": "admin:secret"})
    sites.add_user("revoked")
    wait_for(lambda: "create user revoked" in sites.nodes["west-1"].log(), "west has the user")
    assert not is_reported()
    sites.each("west", "stop")
    sites.cafmq("user delete revoked")
    sites.add_user("eastern")
    sites.move_without_the_end()
    sites.each("east", "start")
    wait_for(is_reported, "doctor reports the users", interval=0.5)
    sites.add_user("western")
    assert sites.ask("store truncated east-1 --resend")[0]["restored"] == ["the changes of users in site east"]
    assert [line.split()[0] for line in sites.cafmq("user list").splitlines()[1:]] == ["admin", "eastern", "western"]
    wait_for(lambda: not is_reported(), "the report ends", interval=0.5)


def test_topic_change_names_a_broker_whose_slave_stopped_after_its_master_failed(sites):
    sites.boot(replicas=3)
    number = sites.await_master(3)
    master, second, last = (sites.nodes[f"east-{(number + step) % 3 + 1}"] for step in (-1, 0, 1))
    sites.add_broker_b("east", minInSyncReplicas=1, awaitOtherSite=False)
    wait_for(lambda: "broker-b" in sites.cafmq("topic list orders"), "broker-b has the topic", interval=0.3)
    master.pause()
    second.kill()  # the last one cannot be elected alone
    master.kill()
    wait_for(lambda: sites.nodes["east-0"].log().count("its process exited") >= 2, "both are missing")
    last.stop()
    for line in ("topic update orders --queues 3", "topic delete orders"):
        assert "its topic orders is unchanged" in sites.run(line, code=1).stderr


def test_lost_reset_is_reported_although_no_message_is_lost(sites):
    sites.boot()
    for group in ("billing", "earlier"):
        sites.cafmq(f"consume orders --group {group} --from first --count 1")
    sites.cafmq("group reset earlier --topic orders --to first")
    sites.await_copy("west")
    sites.each("west", "stop")
    sites.cafmq("group reset billing --topic orders --to first")
    sites.move_without_the_end()
    assert [one.split(", at ")[0] for one in sites.resend_from_east()["notRepeated"]] == ["the reset of group billing in topic orders"]


def test_doctor_reports_what_a_crashed_master_loses_to_a_forced_election(sites):
    sites.boot(replicas=3)
    sites.each("west", "stop")
    master = sites.await_master(3)
    stale, slave = {1, 2, 3} - {master}
    sites.nodes[f"east-{stale}"].stop()
    sites.await_master(2)
    sites.cafmq("produce orders", text="late")
    for number in (slave, master):
        sites.nodes[f"east-{number}"].kill()
    sites.nodes[f"east-{stale}"].start()
    port = json.loads(sites.nodes[f"east-{stale}"].file.read_text())["broker"]["listenPort"]
    wait_for(lambda: sites.run(f"cluster promote broker-a {stale} --force --at {LOOPBACK}:{port}", code=None).returncode == 0,
             "the forced election", interval=0.5)
    sites.nodes[f"east-{master}"].start()
    sites.await_master(2)
    wait_for(sites.reports_set_aside, "doctor reports the store", interval=0.5)
    sites.cafmq(f"store truncated east-{master} --resend")
    assert sites.stored("orders") == ["copied", "late"]


def test_wiped_site_begins_no_empty_cluster(sites):
    sites.boot()
    sites.wipe("east")
    sites.each("east", "start")
    wait_for(lambda: "stores are empty" in sites.cafmq("doctor", code=None), "doctor reports the wait", interval=0.5)
    assert not any(one.get("masters") for one in sites.show())
    sites.force("west")
    sites.await_copy("east")
    sites.wipe("east")
    sites.each("east", "start")
    sites.await_copy("east")
    sites.cafmq("site promote east")
    assert sites.stored("orders") == ["copied"]


def test_wiped_site_that_was_cut_off_gives_way(sites):
    sites.boot(broker={"awaitOtherSite": False})
    sites.wipe("east")
    sites.force("west")
    sites.each("west", "stop")
    sites.each("east", "start")
    sites.await_master(1)
    sites.cafmq("topic create orders --queues 2")
    sites.cafmq("produce orders", text="apart")
    sites.each("west", "start")
    sites.await_copy("east")
    sites.cafmq("store truncated east-1 --resend")
    assert sites.stored("orders") == ["apart", "copied"]


def test_wiped_site_that_is_cut_off_waits_for_the_other(sites):
    sites.boot()
    sites.wipe("east")
    sites.force("west")
    sites.each("west", "stop")
    sites.each("east", "start")
    wait_for(lambda: "awaitOtherSite" in sites.cafmq("doctor", code=None), "doctor reports the wait", interval=0.5)
    time.sleep(5)  # a new cluster has a master by then
    assert "site east is empty" in sites.cafmq("cluster show", code=None)
    assert not any(one.get("masters") for one in sites.show())
    sites.each("west", "start")
    sites.await_copy("east")
    sites.cafmq("site promote east")
    assert sites.stored("orders") == ["copied"]


def test_site_with_its_stores_does_not_wait_for_the_other(sites):
    sites.boot()
    sites.each("west", "stop")
    sites.each("east", "stop")
    sites.each("east", "start")
    sites.add_broker_b("east")
    sites.await_master(1)
    sites.cafmq("produce orders --set protocol=ROCKETMQ", text="alone")
    assert sites.stored("orders") == ["alone", "copied"]


def test_planned_move_finds_a_broker_name_that_the_standby_does_not_know(sites):
    sites.boot()
    sites.add_broker_b("east", awaitOtherSite=False)
    wait_for(lambda: sum(one.get("duty") == "master" for one in sites.show()) == 2, "broker-b serves", interval=0.3)
    assert "nothing was changed, because broker-b" in sites.run("site promote west -n", sites.servers["west"], code=1).stderr
    sites.nodes["east-b"].stop()
    assert "nothing was changed, because broker-b" in sites.run("site promote west -n", sites.servers["west"], code=1).stderr
    assert "unknown-request-ignored" not in sites.nodes["east-b"].log()
    time.sleep(3)  # until then, its last report counts as that of a running replica
    sites.cafmq("cluster forget broker-b")
    sites.cafmq("site promote west -n", sites.servers["west"])


def test_planned_move_notices_a_learner_that_has_just_frozen(sites):
    sites.boot_two_names()
    sites.nodes["west-b"].pause()
    refusal = sites.run("site promote west", code=1).stderr
    sites.nodes["west-b"].resume()
    assert "nothing was changed, because broker-b" in refusal
    assert "site-role-changed" not in sites.nodes["east-1"].log()


def test_forced_move_reports_a_broker_name_without_a_learner(sites):
    sites.boot()
    sites.add_broker_b("east", awaitOtherSite=False)
    wait_for(lambda: "broker-b" in sites.cafmq("site promote west --force --dry-run -n", sites.servers["west"], code=None),
             "west knows broker-b", interval=0.3)
    sites.each("east", "kill")
    time.sleep(4)  # the learner gives up east's last listing
    sites.each("west", "stop")
    sites.each("west", "start")
    wait_for(lambda: "broker-a would move" in sites.cafmq("site promote west --force --dry-run", code=None), "west runs", interval=0.3)
    moved = sites.ask("site promote west --force", code=1)
    assert [one["problem"] for one in moved] == ["", "none of its replicas runs in this site"]
    assert sites.stored("orders") == ["copied"]
    assert sites.ask("cluster forget broker-b", code=1)[0]["result"]["state"] == "partly-done"  # east's name server is lost
    sites.cafmq("site promote west --force")


def test_script_can_force_a_broker_name_without_a_copy(sites):
    sites.boot()
    sites.each("east", "kill")
    sites.add_broker_b("west")
    wait_for(lambda: "EMPTY" in sites.cafmq("site promote west --force --dry-run", code=None), "broker-b is known", interval=0.3)
    assert [one["loss"] for one in sites.ask("site promote west --force")] == ["atLeast", "all"]


def test_repeated_resend_finds_its_messages_in_the_tier(sites):
    sites.boot(tieredStoreFilePath=str(sites.folder / "tier"), **SHORT_LOG)
    sites.each("west", "stop")
    bodies = [f"{number}-".ljust(20_000, "x") for number in range(40)]
    sites.cafmq("produce orders --set compressMsgBodyOverHowmuch=1000000", text="\n".join(bodies))
    sites.each("east", "kill")
    sites.each("west", "start")
    sites.force("west")
    sites.each("east", "start")
    sites.await_copy("east")
    folder = sites.nodes["east-1"].store / "truncated"
    spare = shutil.copytree(folder, sites.folder / "spare")
    sites.cafmq("store truncated east-1 --resend")
    wait_for(lambda: "are in tiered storage" in sites.nodes["west-1"].log(), "a segment leaves the disk", RETRY_WINDOW_SECONDS + 120, 0.5)
    shutil.copytree(spare, folder, dirs_exist_ok=True)
    assert sites.ask("store truncated east-1 --resend")[0]["sent"] == len(bodies)
    assert sites.stored("orders") == sorted([*bodies, "copied"])


def test_segments_that_the_standby_lacks_stay_on_a_filling_disk(sites):
    sites.boot(tieredStoreFilePath=str(sites.folder / "tier"), diskMaxUsedSpaceRatio=1, **SHORT_LOG)
    sites.each("west", "stop")
    bodies = [f"{number}-".ljust(20_000, "x") for number in range(40)]
    sites.cafmq("produce orders --set compressMsgBodyOverHowmuch=1000000", text="\n".join(bodies))
    wait_for(lambda: any((sites.folder / "tier").rglob("*-index")), "an upload")
    time.sleep(10)  # twenty rounds of retention
    assert "are in tiered storage" not in sites.nodes["east-1"].log()
    sites.each("west", "start")
    sites.await_copy("west")
    wait_for(lambda: "are in tiered storage" in sites.nodes["east-1"].log(), "a segment leaves the disk", 120, 0.5)


def test_degraded_site_is_left_only_by_force_and_loses_nothing(sites):
    sites.boot(replicas=3)
    assert "nothing is lost" in sites.cafmq("site promote west --dry-run")
    master = sites.await_master(3)
    for number in {1, 2, 3} - {master}:
        sites.nodes[f"east-{number}"].kill()
    wait_for(lambda: sites.run("site promote west --dry-run", code=None).returncode == 1, "the slaves are missed", interval=0.5)
    assert "could still be elected" in sites.run("site promote west", code=1).stderr
    assert sites.stored("orders") == ["copied"]
    assert sites.force("west")["loss"] == "none"
    assert sites.stored("orders") == ["copied"]


def test_stuck_handover_is_taken_back(sites):
    sites.boot(replicas=3)
    slave = sites.nodes[f"east-{sites.await_master(3) % 3 + 1}"]
    identity = slave.store / "config"
    identity.rename(slave.store / "away")
    identity.touch()  # the slave runs, but cannot save its new role
    assert "Site east serves again" in sites.run("site promote west", code=1).stderr
    sites.await_copy("west")
    sites.cafmq("produce orders", text="later")
    assert sites.stored("orders") == ["copied", "later"]


def test_moved_broker_name_returns_if_another_cannot_hand_over(sites):
    sites.boot_two_names()
    identity = sites.nodes["east-b"].store / "config"
    away = identity.rename(identity.with_name("away"))
    identity.touch()  # the master cannot save its handover
    with ThreadPoolExecutor() as pool:
        move = pool.submit(sites.run, "site promote west", code=1)
        wait_for(lambda: "site west is active" in sites.nodes["west-1"].log(), "broker-a has moved")
        sites.nodes["west-b"].kill()
        time.sleep(4)  # until then, its last report counts as that of a running learner
        identity.unlink()
        away.rename(identity)
        assert "Site east serves again" in move.result().stderr
    sites.cafmq("produce orders", text="later")
    assert sites.stored("orders") == ["copied", "later"]
    sites.nodes["west-b"].start()
    wait_for(lambda: sites.run("site promote west --dry-run", code=None).returncode == 0, "the learner is back", interval=0.5)
    assert [one["wasActive"] for one in sites.ask("site promote west")] == [False, False]
    assert sites.stored("orders") == ["copied", "later"]


def test_site_that_was_forced_last_stands(sites):
    sites.boot(replicas=3)
    for site in ("west", "east"):
        sites.each(other(site), "kill")
        if site == "east":
            sites.each(site, "start")
            sites.await_master(3)
        sites.force(site)
        sites.cafmq("produce orders", text=site)
    sites.cafmq("topic create load")
    producer = sites.spawn(sites.program, "produce", "load", "--count", 1_000, "--rate", 100, "-n", sites.servers["east"], name="load")
    sites.each("west", "start")
    sites.await_copy("west")
    assert producer.wait(60) == 0
    assert len(sites.ask("consume load --group audit --from first --idle-exit 2")) == 1_000
    assert sites.stored("orders") == ["copied", "east"]
    sites.cafmq("store truncated west-1 --resend")
    sites.cafmq("site promote west")
    assert sites.stored("orders") == ["copied", "east", "west"]


def test_restarted_name_server_passes_clients_on_without_learners(sites):
    sites.boot()
    sites.each("west", "stop")
    sites.nodes["west-0"].start()
    sites.cafmq("produce orders --set protocol=ROCKETMQ -n", sites.servers["west"], text="passed")
    assert sites.stored("orders") == ["copied", "passed"]
    assert "cannot serve" not in sites.cafmq("doctor", code=None)
