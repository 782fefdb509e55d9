"""A name server, three controllers and replicated brokers, each a process on loopback."""

from harness.commands import PROGRAM, bare_environment
from harness.loopback import LoopbackCluster
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for


class ControlledCluster(LoopbackCluster):
    def __init__(self, program=PROGRAM):
        super().__init__(program=program, environment=bare_environment())
        self.controllers = {}  # by address
        self.brokers = {}  # by name and id

    def boot(self):
        """Afterwards it lacks only brokers."""
        self.name_server = self.add_name_server().start()
        self.start_controllers([f"{LOOPBACK}:{free_port()}" for _ in range(3)])

    def start_controller(self, address, number, **settings):
        self.controllers[address] = self.add_controller(f"controller-{address.split(':')[1]}", address, number, **settings).start()

    def start_controllers(self, addresses):
        for number, address in enumerate(addresses, 1):
            self.start_controller(address, number, controllerPeers=addresses)

    def add_broker(self, name):
        store = {"mappedFileSizeCommitLog": 1 << 24, "maxHashSlotNum": 5000, "maxIndexNum": 20000, "cleanResourceInterval": 500,
                 "messageDelayLevel": "1s 1s 2s 2s"}
        self.brokers[name] = {number: self.add_replica(
            f"{name}-{number}", store, brokerName=name, brokerId=number, minInSyncReplicas=1, controllerAddr=list(self.controllers),
            flushConsumerOffsetInterval=500).start() for number in (1, 2)}
        self.replicas(name)

    def replicas(self, name):
        """Waits until both replicas are in sync. Returns the master and the slave."""
        def master():
            lines = self.show()
            duties = {line["duty"]: line["member"] for line in lines if line.get("brokerName") == name and "duty" in line}
            elected = [one for line in lines if line.get("leads") for one in line["masters"] if one["brokerName"] == name]
            return "slave" in duties and any(len(one["inSync"]) == 2 and one["master"] == duties.get("master") for one in elected) \
                and duties["master"]
        number = wait_for(master, f"two replicas of {name} in sync")
        return self.brokers[name][number], self.brokers[name][3 - number]

    def master_status(self, name):
        lines = self.show()
        return next((line for line in lines if line.get("brokerName") == name and line.get("duty") == "master"), {})

    def leading_controller(self):
        return wait_for(lambda: next((line["controller"] for line in self.show() if line.get("leads")), None),
                        "a leading controller")

    def stop_broker(self, name):
        for replica in reversed(self.replicas(name)):
            replica.stop()

    def values(self, name, key):
        """One for each running replica."""
        return [line["value"] for line in self.ask("config", "get", key, "--broker", name)]

    def findings_about(self, name):
        return [line["what"] for line in self.ask("doctor", code=None) if line["weight"] != "note" and name in line["what"]]

    def offsets(self, group):
        return {(queue["topic"], queue["brokerName"], queue["queueId"]): queue["committedOffset"]
                for queue in self.ask("group", "show", group)[0]["queues"]}

    def dead_letters(self):
        return {line["msgId"] for line in self.ask("dead-letter", "export", "billing")}
