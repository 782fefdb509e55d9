"""Operates a cluster under load.

Changes settings and a topic's retention, adds a broker, drains the first one, replaces a controller and kills a master. No send may
fail, and nothing may be lost. Then it backs up, wipes every disk and restores. Needs a JDK and Maven for Apache's Java client and
mqadmin. All traffic stays on loopback."""

import json
import signal
import subprocess
import time
from collections import Counter, namedtuple
from pathlib import Path

from harness import sdks
from harness.commands import PROGRAM, call, expect, json_lines, whole_lines
from harness.controlled import ControlledCluster
from harness.ports import LOOPBACK, free_port
from harness.waiting import await_all, wait_for

LIMIT_SECONDS = 60
SENDS_MAX = 10_000  # of each producer
JAVA_POLL_MS = 1000
GRACE_MS = 5000
TIMER_DELAY = "12s"  # above the grace period, so that the drain finds timers to move
LATE_TIMERS = 5  # not due while the test runs
# The body says what becomes of a message: "retry" fails once, and "dead" is given up at its second delivery.
KINDS = ["plain"] * 8 + ["retry", "dead"]
LISTENER = """read -r kind
echo "$CAFMQ_ID $CAFMQ_BROKER $CAFMQ_RETRIES $kind" >>deliveries-{group}
case $kind.$CAFMQ_RETRIES in retry.0 | dead.0) exit 1 ;; dead.*) exit 65 ;; esac"""

Delivery = namedtuple("Delivery", "id broker retries kind")


def ids(lines):
    return {line["msgId"] for line in lines}


def backup_command(cluster, verb, *words):
    return json_lines(call(PROGRAM, "backup", verb, cluster.folder / "backups", *words, "--json", env=cluster.environment,
                           seconds=LIMIT_SECONDS))


class Producer:
    def __init__(self, cluster, name, command):
        self.name, self._file = name, cluster.folder / f"{name}.out"
        self.process = cluster.spawn(*command, name=name, stdin=subprocess.PIPE)

    def receipts(self):
        found = [json.loads(line) for line in whole_lines(self._file)]
        failed = [one for one in found if one["status"] != "SEND_OK"]
        expect(not failed, f"{len(failed)} sends of the {self.name} producer failed: {failed[:3]}")
        return found

    def await_receipts(self, count, broker=None):
        known = len(self.receipts())
        wait_for(lambda: sum(broker in (None, one["brokerName"]) for one in self.receipts()[known:]) >= count,
                 f"receipts of the {self.name} producer from {broker or 'any broker'}")


class Group:
    """One consumer, which runs LISTENER."""

    def __init__(self, cluster, name, topic):
        self._file = cluster.folder / f"deliveries-{name}"
        self._process = cluster.spawn(PROGRAM, "consume", topic, "--group", name, "--from", "first", "-n", cluster.address,
                                      "--exec", LISTENER.format(group=name), "--set", "persistConsumerOffsetInterval=1000", name=name)

    def deliveries(self):
        return [Delivery(id_, broker, int(retries), kind) for id_, broker, retries, kind in map(str.split, whole_lines(self._file))]

    def finished(self):
        return {one.id for one in self.deliveries() if one.kind == "plain" or one.retries > 0}

    def stop(self):
        self._process.terminate()
        self._process.wait(LIMIT_SECONDS)


class Load:
    def __init__(self, cluster):
        self._cluster, self._begun = cluster, time.monotonic()
        bodies = cluster.folder / "bodies"
        bodies.write_text("".join(f"{kind}\n" for kind in KINDS) * (SENDS_MAX // len(KINDS)))
        produce = [PROGRAM, "produce", "orders", "--file", bodies, "--json", "-n", cluster.address, "--set", "sendMsgTimeout=15000"]
        self.plain = Producer(cluster, "plain", [*produce, "--rate", 10])
        self.timed = Producer(cluster, "timed", [*produce, "--rate", 4, "--delay", TIMER_DELAY])
        self.producers = [self.plain, self.timed]
        self.billing = Group(cluster, "billing", "orders")

    def receipts(self):
        return [one for producer in self.producers for one in producer.receipts()]

    def passes(self, step):
        """Messages are still sent and consumed after the step."""
        self.plain.await_receipts(3)
        newest = self.plain.receipts()[-1]["msgId"]
        wait_for(lambda: any(one.id == newest for one in self.billing.deliveries()), f"deliveries after: {step}")
        print(f"{time.monotonic() - self._begun:3.0f} s, {len(self.receipts()):4} acknowledged: {step}", flush=True)

    def finish(self):
        for producer in (self.plain, self.timed):
            expect(producer.process.poll() is None, f"the {producer.name} producer ended early")
            producer.process.terminate()
            producer.process.wait(LIMIT_SECONDS)
        sent = ids(self.receipts())
        await_all(sent, self.billing.finished, "acknowledged messages")
        deliveries = self.billing.deliveries()
        dead = {one.id for one in deliveries if one.kind == "dead"}
        await_all(dead, self._cluster.dead_letters, "dead letters")
        self.billing.stop()
        repeated = len(deliveries) - len({(one.id, one.retries) for one in deliveries})
        counts = ", ".join(f"{len(producer.receipts())} {producer.name}" for producer in self.producers)
        print(f"no send failed, and all {len(sent)} were consumed ({counts}); {len({one.id for one in deliveries if one.retries})} "
              f"retried, {len(dead)} dead letters, {repeated} duplicates", flush=True)


def reload(node, event):
    known = len(node.log())
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "reloaded" in node.log()[known:], f"{node.file.stem} to read its file")
    expect(event in node.log()[known:], f"SIGHUP is followed by {event}: {node.log()[known:]}")


def change_settings(cluster, load):
    cluster.ask("config", "set", "maxMessageSize=2000", f"drainGracePeriod={GRACE_MS}")
    cluster.ask("produce", "orders", "--count", 1, "--size", 3000, code=1)
    for wrong, reason in (("fileReservedTime=soon", "fileReservedTime"), ("mappedFileSizeCommitLog=33554432", "needs a restart")):
        refused = cluster.run("config", "set", "maxMessageSize=3000", wrong, "--json", code=None)
        expect(refused.returncode != 0 and reason in refused.stderr, f"{wrong} is refused: {refused.stderr}")
    expect(cluster.values("broker-a", "maxMessageSize") == ["2000"] * 2, "a refused change leaves all its keys as they were")

    master, slave = cluster.replicas("broker-a")
    before = cluster.values("broker-a", "fileReservedTime")
    master.edit("store", fileReservedTime=100, maxIndexNum=30000)
    reload(master, "settings-not-reloaded")
    expect(cluster.values("broker-a", "fileReservedTime") == before, "a file with a key that needs a restart changes nothing")
    for replica in (master, slave):
        replica.edit("store", fileReservedTime=100, maxIndexNum=20000)
        reload(replica, "settings-reloaded")
    expect(cluster.values("broker-a", "fileReservedTime") == ["100"] * 2, "the edited file is in force")

    slave.stop()
    slave.start()
    cluster.replicas("broker-a")
    for key, value in (("maxMessageSize", "2000"), ("fileReservedTime", "100")):
        expect(cluster.values("broker-a", key) == [value] * 2, f"{key} survives a restart")
    load.passes("changed settings, and restarted the slave")


def expire_topic(cluster, load):
    def bounds(topic):
        return [(line["minOffset"], line["maxOffset"]) for line in cluster.ask("topic", "show", topic) if "minOffset" in line]
    cluster.ask("topic", "create", "metrics", "--queues", 1)
    cluster.ask("produce", "metrics", "--count", 20)
    expect(bounds("metrics") == [(0, 20)], "the topic has its messages")
    changed = cluster.run("topic", "update", "metrics", "--retention", "2s", "--json")
    expect("Apache" in changed.stderr, "the command says that the store cannot go back")
    wait_for(lambda: bounds("metrics") == [(20, 20)], "the topic's messages to expire")
    expect(cluster.ask("produce", "metrics", "--count", 1)[0]["queueOffset"] == 20, "offsets go on after the expired messages")
    expect({first for first, _ in bounds("orders")} == {0}, "the other topic keeps its messages")
    load.passes("a topic expired")


def leave_work_behind(cluster):
    """Timers that are not due, and the retry of a group that is offline. Returns the id of that message."""
    cluster.ask("produce", "orders", "--count", LATE_TIMERS, "--delay", "1h")
    cluster.ask("topic", "create", "invoices", "--queues", 1)
    bodies = cluster.folder / "invoices"
    bodies.write_text("retry\nplain\n")
    failed, _ = cluster.ask("produce", "invoices", "--file", bodies)
    cluster.ask("consume", "invoices", "--group", "audit", "--from", "first", "--exec", "grep -q plain", "--count", 1)
    return failed["msgId"]


def add_broker(cluster, load):
    cluster.add_broker("broker-b")
    load.plain.await_receipts(3, "broker-b")
    load.passes("added broker-b")


def stop_without_drain(cluster, load):
    expect(not (found := cluster.findings_about("broker-a")), f"doctor finds nothing about a running broker: {found}")
    cluster.stop_broker("broker-a")
    found = cluster.findings_about("broker-a")
    expect(any("missing" in one for one in found), f"doctor reports a broker that stopped with timers: {found}")
    for replica in cluster.brokers["broker-a"].values():
        replica.start()
    cluster.replicas("broker-a")
    load.plain.await_receipts(3, "broker-a")
    load.passes("doctor reported broker-a, which was stopped with timers")


def drain(cluster, load, java, invoice):
    sender = Producer(cluster, "java", [*java, "Sender", cluster.address, "orders", JAVA_POLL_MS, SENDS_MAX])
    load.producers.append(sender)
    sender.await_receipts(3, "broker-a")
    last = cluster.ask("cluster", "drain", "broker-a")[-1]
    expect(last["canStop"] and last["target"] == "broker-b" and last["moved"] > LATE_TIMERS, f"the drain ends with: {last}")
    expect(cluster.ask("cluster", "drain", "broker-a")[-1]["canStop"], "the drain can be repeated")
    cluster.stop_broker("broker-a")
    for replica in cluster.brokers.pop("broker-a").values():
        replica.wipe()
    sender.await_receipts(3)
    sender.process.communicate(b"\n", LIMIT_SECONDS)
    found = cluster.findings_about("broker-a")
    expect(not any("missing" in one for one in found), f"a drained broker does not count as missing: {found}")
    cluster.ask("cluster", "forget", "broker-a")  # the controllers would go on looking for its master
    expect(not (found := cluster.findings_about("broker-a")), f"doctor finds nothing about a drained broker: {found}")
    retried = cluster.ask("consume", "invoices", "--group", "audit", "--count", 1, "--idle-exit", 20)
    expect(ids(retried) == {invoice} and retried[0]["reconsumeTimes"] > 0, f"the offline group gets its retry: {retried}")
    load.passes(f"drained and removed broker-a, which moved {last['moved']} messages")


def use_mqadmin(cluster, load, java):
    def mqadmin(*words):
        done = subprocess.run([*java, "org.apache.rocketmq.tools.command.MQAdminStartup", *words, "-n", cluster.address],
                              capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False, env=cluster.environment)
        return " ".join((done.stdout + done.stderr).split())
    said = mqadmin("updateBrokerConfig", "-c", "DefaultCluster", "--updateAllBroker", "true", "-k", "fileReservedTime", "-v", "96")
    expect(cluster.values("broker-b", "fileReservedTime") == ["96"] * 2, f"mqadmin changes both replicas: {said}")
    said = mqadmin("getBrokerConfig", "-b", cluster.master_status("broker-b")["address"])
    expect("fileReservedTime = 96 " in said, f"mqadmin reads the value back: {said}")
    load.passes("changed a setting with mqadmin")


def replace_controller(cluster, load):
    old, new = cluster.leading_controller(), f"{LOOPBACK}:{free_port()}"
    cluster.start_controller(new, 4, controllerJoin=True)
    other = next(address for address in cluster.controllers if address not in (old, new))
    cluster.controllers[other].stop()
    cluster.ask("cluster", "controller", "replace", new, other, code=1)  # the addresses are swapped
    cluster.controllers[other].start()
    members = cluster.ask("cluster", "controller", "replace", old, new)
    cluster.controllers.pop(old).wipe()
    expect({line["address"] for line in members} == set(cluster.controllers), f"the new controllers are: {members}")
    repeated = cluster.ask("cluster", "controller", "replace", old, new)
    expect(repeated[0]["plan"]["steps"] == [] and repeated[0]["generation"] == members[0]["generation"], "the replacement can be repeated")
    load.passes("replaced the leading controller")

    # Without this one, there is no majority unless the new controller votes.
    leader = cluster.leading_controller()
    absent = next(node for address, node in cluster.controllers.items() if address not in (leader, new))
    absent.kill()
    master, slave = cluster.replicas("broker-b")
    master.kill()
    load.passes("killed a controller and the master")
    absent.start()
    master.start()
    expect(cluster.replicas("broker-b") == (slave, master), "the slave has taken over")
    load.passes("both are back")


Backup = namedtuple("Backup", "acknowledged dead_letters offsets unread timers")


def back_up(cluster, load):
    """Returns what the backup must hold."""
    cluster.ask("topic", "create", "ledger", "--queues", 1)
    entries = ids(cluster.ask("produce", "ledger", "--count", 10))
    read = ids(cluster.ask("consume", "ledger", "--group", "archive", "--from", "first", "--count", 6))
    master, _ = cluster.replicas("broker-b")
    dead_letters, offsets, acknowledged = cluster.dead_letters(), cluster.offsets("billing"), load.receipts()
    made = backup_command(cluster, "create", "--config", master.file)[-1]
    timers = ids(acknowledged) & ids(load.timed.receipts()) - {one.id for one in load.billing.deliveries()}
    expect(timers, "the backup has timers that are not due")
    backup_command(cluster, "verify")
    load.passes(f"made backup {made['backup']}")
    return Backup(acknowledged, dead_letters, offsets, entries - read, timers)


def restore(cluster, load, backup):
    replicas = list(cluster.brokers["broker-b"].values())
    for node in (cluster.name_server, *replicas, *cluster.controllers.values()):
        node.wipe()
    backup_command(cluster, "restore", "--config", replicas[0].file)
    cluster.name_server.start()
    cluster.start_controllers(list(cluster.controllers))
    for replica in replicas:
        replica.edit("broker", controllerAddr=list(cluster.controllers))
        replica.start()
    cluster.replicas("broker-b")

    offsets = cluster.offsets("billing")
    expect(all(offsets.get(queue, -1) >= offset for queue, offset in backup.offsets.items()), f"{offsets} is behind {backup.offsets}")
    rest = cluster.ask("consume", "ledger", "--group", "archive", "--from", "first", "--count", len(backup.unread), "--idle-exit", 20)
    expect(ids(rest) == backup.unread, "a group continues at its offset")
    expect(backup.dead_letters <= cluster.dead_letters(), "the dead letters are restored")
    # What broker-a stored and delivered itself has gone with it. The timers that it moved have not.
    moved = {one.id for one in load.billing.deliveries() if one.broker == "broker-b" and one.retries == 0}
    wanted = {one["msgId"] for one in backup.acknowledged if one["brokerName"] == "broker-b" or one["msgId"] in moved}
    cluster.spawn(PROGRAM, "consume", "orders", "--group", "new", "--from", "first", "--json", "-n", cluster.address, name="restored")
    await_all(wanted, lambda: ids(map(json.loads, whole_lines(cluster.folder / "restored.out"))), "restored messages")
    await_late_timers(cluster)
    expect("96" in cluster.values("broker-b", "fileReservedTime"), "the changed setting is restored")
    by_broker = Counter(one["brokerName"] for one in backup.acknowledged if one["msgId"] in wanted)
    print(f"restored all {len(wanted)} messages ({by_broker['broker-a']} timers from broker-a, {len(backup.timers)} timers not yet due), "
          f"{len(backup.dead_letters)} dead letters, {LATE_TIMERS} late timers and the offsets", flush=True)


def await_late_timers(cluster):
    wait_for(lambda: cluster.master_status("broker-b").get("delayed") == LATE_TIMERS, "broker-b to hold just the late timers")


def play(cluster, java):
    cluster.add_broker("broker-a")
    cluster.ask("topic", "create", "orders", "--queues", 2)
    load = Load(cluster)
    load.passes("started")
    change_settings(cluster, load)
    expire_topic(cluster, load)
    invoice = leave_work_behind(cluster)
    add_broker(cluster, load)
    stop_without_drain(cluster, load)
    drain(cluster, load, java, invoice)
    use_mqadmin(cluster, load, java)
    replace_controller(cluster, load)
    backup = back_up(cluster, load)
    load.finish()
    await_late_timers(cluster)
    restore(cluster, load, backup)


def test_a_cluster_is_operated_under_load():
    with ControlledCluster() as cluster:
        java = [*sdks.JAVA, *sdks.compile_java(cluster.folder, sdks.remoting_jars(), Path(__file__).with_name("Sender.java"))]
        cluster.boot()
        play(cluster, java)
