"""Upgrades a replicated cluster node by node under load from Apache's Java client.

Then it replaces a replica, goes back, and upgrades again. No acknowledged message may be lost, and offsets, pops, timers and
settings must be kept. Needs a JDK and Maven. All traffic stays on loopback."""

from harness.commands import PROGRAM as NEW
from harness.commands import expect, whole_lines
from harness.waiting import await_all, wait_for

BROKER = "broker-a"
TIMERS = 5
LOAD_SECONDS = 900
POP = ["consume", "jobs", "--group", "workers", "--from", "first", "--pop", "--invisible", 3600]
NOTHING_CAME = 3  # the exit code


class Pending:
    """State that each step must keep, and then changes."""

    def __init__(self, cluster):
        self._cluster, self._offset, self._size = cluster, 0, 2000
        for topic in ("ledger", "jobs", "reminders"):
            cluster.ask("topic", "create", topic, "--queues", 1)
        cluster.ask("produce", "ledger", "--count", 20)
        cluster.ask("produce", "reminders", "--count", TIMERS, "--delay", "1h")
        cluster.ask("config", "set", f"maxMessageSize={self._size}")

    def advance(self):
        """Commits an offset, changes a setting, and leaves one popped message unacknowledged."""
        cluster = self._cluster
        (one,) = cluster.ask("consume", "ledger", "--group", "archive", "--from", "first", "--count", 1)
        expect(one["queueOffset"] == self._offset, f"the group goes on at offset {self._offset}, not at {one['queueOffset']}")
        self._offset += 1
        self._size += 1
        cluster.ask("config", "set", f"maxMessageSize={self._size}")
        cluster.ask("produce", "jobs", "--count", 1)
        mark = cluster.folder / f"popped-{self._offset}"
        worker = cluster.spawn(NEW, *POP, "--exec", f"touch {mark}; kill -9 $PPID", "-n", cluster.address, name="worker")
        worker.wait(cluster.seconds)
        expect(mark.exists(), "the worker has popped a message")

    def check(self):
        cluster = self._cluster
        expect(cluster.offsets("archive")["ledger", BROKER, 0] == self._offset, "the offset is kept")
        expect(cluster.values(BROKER, "maxMessageSize") == [str(self._size)] * 2, "both replicas have the setting")
        wait_for(lambda: cluster.master_status(BROKER).get("delayed") == TIMERS, "the timers")
        expect(not cluster.ask(*POP, "--idle-exit", 2, code=NOTHING_CAME), "popped messages stay invisible")
        expect(cluster.offsets("workers")["jobs", BROKER, 0] == 0, "popped messages stay unacknowledged")


def restart(node, program):
    node.stop()
    node.program = program
    node.start()


def switch_over(cluster):
    _, slave = cluster.replicas(BROKER)
    cluster.ask("cluster", "promote", BROKER, slave.store.name[-1])
    wait_for(lambda: cluster.replicas(BROKER)[0] is slave, "the switchover")


def roll(cluster, program, passes):
    for node in (cluster.name_server, *cluster.controllers.values()):
        restart(node, program)
        cluster.replicas(BROKER)
    restart(cluster.replicas(BROKER)[1], program)
    passes("the slave has the other release")
    switch_over(cluster)
    passes("the master has the other release")
    restart(cluster.replicas(BROKER)[1], program)
    flags = [line["logsMetadata"] for line in wait_for(lambda: cluster.replicas(BROKER) and cluster.ask("cluster", "show", code=None),
                                                       "both replicas") if "duty" in line]
    expect(flags == [True] * 2, f"both replicas have their metadata in the log: {flags}")
    switch_over(cluster)
    passes("upgraded" if program == NEW else "downgraded")


def test_a_pair_is_upgraded_and_goes_back(old_cluster, old, java):
    cluster = old_cluster
    cluster.add_broker(BROKER)
    cluster.program = NEW
    cluster.ask("topic", "create", "orders", "--queues", 2)
    pending = Pending(cluster)
    pending.advance()
    cluster.spawn("env", f"NAME_SERVER={cluster.address}", "TOPIC=orders", *java, "Soak", "java", LOAD_SECONDS, name="java")

    def seen(word):
        return {line[4:] for line in whole_lines(cluster.folder / "java.out") if line.startswith(word)}

    def passes(step):
        cluster.replicas(BROKER)
        known = len(seen("ACK"))
        wait_for(lambda: len(seen("ACK")) >= known + 100, f"sends after: {step}")
        sent = seen("ACK")
        try:
            await_all(sent, lambda: seen("GOT"), "acknowledged messages")
        except AssertionError:
            print(cluster.ask("group", "show", "soak_java", code=None))  # a lag tells a stalled queue from a loss
            raise
        pending.check()
        pending.advance()
        print(f"{len(sent):6} acknowledged and consumed: {step}", flush=True)

    passes("started")
    roll(cluster, NEW, passes)
    _, slave = cluster.replicas(BROKER)
    slave.wipe()
    slave.start()
    switch_over(cluster)
    passes("a wiped replica is the master")
    roll(cluster, old, passes)
    roll(cluster, NEW, passes)
