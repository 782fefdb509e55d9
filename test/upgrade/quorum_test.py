"""Upgrades three replicas node by node under load from Apache's Java client.

The master is killed after each step, on the way to the new release and back. No acknowledged message may be lost. Needs a JDK and Maven.
All traffic stays on loopback."""

from harness.commands import PROGRAM as NEW
from harness.commands import whole_lines
from harness.ports import LOOPBACK, free_port
from harness.waiting import await_all, wait_for

LOAD_SECONDS = 900


class Upgrade:
    def __init__(self, cluster):
        self.cluster = cluster
        self.replicas = {number: cluster.start(f"replica-{number}", {
            "broker": {"brokerName": "broker-a", "brokerId": number, "brokerRole": "SYNC_MASTER", "minInSyncReplicas": 2,
                       "listenPort": free_port(), "brokerIP1": LOOPBACK, "bindAddress": LOOPBACK,
                       "namesrvAddr": cluster.address, "controllerAddr": list(cluster.controllers)},
            "store": {"storePathRootDir": str(cluster.folder / f"replica-{number}"), "mappedFileSizeCommitLog": 1 << 24,
                      "maxHashSlotNum": 5000, "maxIndexNum": 20000}}) for number in (1, 2, 3)}
        cluster.program = NEW

    def master(self):
        """Waits until all three replicas follow it."""
        def elected():
            lines = self.cluster.ask("cluster", "show", code=None)
            duties = sorted(line["duty"] for line in lines if "duty" in line)
            masters = [one["master"] for line in lines if line.get("leads") for one in line["masters"] if len(one["inSync"]) == 3]
            return duties == ["master", "slave", "slave"] and masters
        return self.replicas[wait_for(elected, "three replicas in sync")[0]]

    def seen(self, word):
        return {line[4:] for line in whole_lines(self.cluster.folder / "java.out") if line.startswith(word)}

    def goes_on(self, step):
        known = len(self.seen("ACK"))
        wait_for(lambda: len(self.seen("ACK")) >= known + 50, f"sends after: {step}")

    def fail_over(self, step):
        self.goes_on(step)
        master = self.master()
        master.kill()
        self.goes_on(f"{step}, and the master is killed")
        master.start()
        self.master()
        sent = self.seen("ACK")
        await_all(sent, lambda: self.seen("GOT"), "acknowledged messages")
        print(f"{len(sent):6} acknowledged and consumed: {step}", flush=True)

    def roll(self, program):
        """Machine by machine: each has a controller and a replica."""
        machines = zip(self.cluster.controllers.values(), self.replicas.values(), strict=True)
        for number, machine in enumerate(machines, 1):
            for node in machine:
                node.program = program
                node.stop()
                node.start()
                self.master()
            self.fail_over(f"{number} of 3 machines have the {'new' if program == NEW else 'old'} release")


def test_three_replicas_are_upgraded_and_go_back(old_cluster, old, java):
    cluster, upgrade = old_cluster, Upgrade(old_cluster)
    upgrade.master()
    cluster.ask("topic", "create", "orders", "--queues", 2)
    cluster.spawn("env", f"NAME_SERVER={cluster.address}", "TOPIC=orders", *java, "Soak", "java", LOAD_SECONDS, name="java")
    upgrade.roll(NEW)
    upgrade.roll(old)
