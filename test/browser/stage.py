"""A cluster with consoles, and programs that send and consume, some of them in trouble."""

import json
import subprocess

from harness import ports
from harness.cluster import Cluster
from harness.commands import PROGRAM, call
from harness.waiting import wait_for


class Stage(Cluster):
    def start_with_console(self, name, settings):
        return self.start(name, {**settings, "console": {"listenPort": ports.free_port(), **settings.get("console", {})},
                                 "client": {"mqClientApiTimeout": 10_000}})  # a request in flight to a killed broker waits this long

    def start_alone(self, **sections):
        """A name server and a broker in one process."""
        port = ports.free_port()
        self.address = f"127.0.0.1:{port}"
        return self.start_with_console("alone", {
            "namesrv": {"listenPort": port},
            "broker": {"listenPort": ports.free_port((-2, 1)), **sections.pop("broker", {})}, **sections})

    def start_cluster(self, names=("broker-a", "broker-b")):
        """Three name servers that are controllers, too; for each broker name two brokers."""
        chosen = [(ports.free_port(), ports.free_port()) for _ in range(3)]
        controllers = [f"127.0.0.1:{port}" for _, port in chosen]
        self.address = ";".join(f"127.0.0.1:{port}" for port, _ in chosen)
        for number, (name_server, controller) in enumerate(chosen, 1):
            self.start_with_console(f"name-server-{number}", {
                "namesrv": {"listenPort": name_server},
                "controller": {"listenPort": controller, "controllerPeers": controllers, "controllerId": number,
                               "controllerStorePath": f"controller-{number}"},
                "console": {"namesrvAddr": self.address.split(";")}})
        for name in names:
            for number in (1, 2):
                self.start_with_console(f"{name}-{number}", {
                    "broker": {"brokerName": name, "brokerId": number, "brokerRole": "SYNC_MASTER",
                               "listenPort": ports.free_port((-2, 1)), "namesrvAddr": self.address.split(";"),
                               "controllerAddr": controllers},
                    "store": {"storePathRootDir": f"store-{name}-{number}"}})
        wait_for(lambda: all(len(one["slaves"]) == 1 and one["slaves"][0]["inSync"] for one in self.masters().values())
                 and len(self.masters()) == len(names), "two members in sync")

    def version(self):
        return call(PROGRAM, "--version").strip()

    def lines(self, *words):
        """The lines of a command that must succeed."""
        return self.cafmq(*words).splitlines()

    def try_to(self, *words):
        """Whether the command succeeds."""
        return self.run(*words, code=None).returncode == 0

    def send(self, topic, text, *options):
        """Each line of `text` is a message."""
        return self.ask("produce", topic, "--set", "sendMsgTimeout=60000", *options, text=text, encoding="utf-8")

    def client(self, *words):
        """A program that goes on."""
        return self.spawn(PROGRAM, *words, "-n", self.address, name="clients", stdout=subprocess.DEVNULL)

    # --- what the pages show ----------------------------------------------------------------------------------

    def begin_trade(self):
        """A shop with a group that stands at one order, one that gives up its messages, and open questions."""
        for topic in ("orders", "payments", "emails", "clicks"):
            self.ask("topic", "create", topic)
        orders = "".join(json.dumps({"order": 4000 + i, "customer": ("anna", "ben", "chen", "dora")[i % 4],
                                     "total": 10 + i * 7 % 90, "warehouse": "Atlantis" if i == 12 else "Hamburg"}) + "\n"
                         for i in range(200))
        self.send("orders", orders, "--tag", "paid", "--key-line-numbers")
        self.client("consume", "orders", "--group", "shipping", "--orderly", "--from", "first", "--exec", "! grep -q Atlantis")
        self.client("consume", "orders", "--group", "billing", "--from", "first")
        self.mailer = self.client("consume", "emails", "--group", "mailer", "--from", "first", "--exec", "exit 65")
        self.client("consume", "clicks", "--group", "analytics", "--from", "first")
        self.client("consume", "clicks", "--group", "recommendations", "--from", "first")
        self.client("consume", "payments", "--group", "ledger", "--from", "first")
        self.client("produce", "clicks", "--count", "100000000", "--rate", "200", "--mode", "async", "--group", "web")
        self.client("produce", "payments", "--count", "100000000", "--rate", "60", "--mode", "async", "--group", "shop")
        self.send("emails", "no such address\nmailbox full\n", "--key", "bounce")
        self.send("emails", "a reminder\n", "--delay", "2h", "--key", "reminder")
        self.send("payments", '{"refund": 77}\n', "--transaction", "unknown", "--key", "refund-77")
