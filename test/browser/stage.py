"""A cluster with consoles, and programs that send and consume, some of them in trouble."""

import json
import os
import pathlib
import shutil
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "bench"))

from harness import ports
from lib.processes import BenchError, Child, parsed, run_to_end, wait_until

PROGRAM = os.environ.get("CAFMQ", str(ROOT / "build/cafmq"))
START_SECONDS = 60


class Node:
    """A process with a console."""

    def __init__(self, name, settings, directory):
        self.name, self.settings, self._directory = name, settings, directory
        self.console = ports.free_port()
        self._file = f"{directory}/{name}.json"
        with open(self._file, "w", encoding="utf-8") as file:
            json.dump({**settings, "console": {"listenPort": self.console, **settings.get("console", {})},
                       "client": {"mqClientApiTimeout": 30_000}}, file)  # the machine may be busy
        self.start()

    def start(self):
        """Waits until it is ready; it may have run before."""
        ready = []
        self._child = Child([PROGRAM, "node", "--config", self._file, "--json"], cwd=self._directory,
                            on_line=lambda _, line: ready.append(line) if parsed(line).get("event") == "ready" else None)
        wait_until(lambda: ready, timeout_seconds=START_SECONDS, child=self._child, what=self.name)

    def kill(self):
        self._child.kill()

    def address(self):
        return f"http://127.0.0.1:{self.console}"


class Stage:
    """Nodes and programs; all end with it."""

    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix="cafmq-browser-")
        self.nodes, self.name_servers, self._programs = {}, "", []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for one in self._programs:
            one.kill()
        for one in self.nodes.values():
            one.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def add(self, name, settings):
        self.nodes[name] = Node(name, settings, self.directory)
        return self.nodes[name]

    def start_alone(self, **sections):
        """A name server and a broker in one process."""
        port = ports.free_port()
        self.name_servers = f"127.0.0.1:{port}"
        return self.add("alone", {"namesrv": {"listenPort": port},
                                  "broker": {"listenPort": ports.free_port((-2, 1)), **sections.pop("broker", {})}, **sections})

    def start_cluster(self, names=("broker-a", "broker-b")):
        """Three name servers that are controllers, too; for each broker name two brokers."""
        chosen = [(ports.free_port(), ports.free_port()) for _ in range(3)]
        controllers = [f"127.0.0.1:{port}" for _, port in chosen]
        self.name_servers = ";".join(f"127.0.0.1:{port}" for port, _ in chosen)
        for number, (name_server, controller) in enumerate(chosen, 1):
            self.add(f"name-server-{number}", {
                "namesrv": {"listenPort": name_server},
                "controller": {"listenPort": controller, "controllerPeers": controllers, "controllerId": number,
                               "controllerStorePath": f"controller-{number}"},
                "console": {"namesrvAddr": self.name_servers.split(";")}})
        for name in names:
            for number in (1, 2):
                self.add(f"{name}-{number}", {
                    "broker": {"brokerName": name, "brokerId": number, "brokerRole": "SYNC_MASTER",
                               "listenPort": ports.free_port((-2, 1)), "namesrvAddr": self.name_servers.split(";"),
                               "controllerAddr": controllers},
                    "store": {"storePathRootDir": f"store-{name}-{number}"}})
        wait_until(lambda: all(len(one["slaves"]) == 1 and one["slaves"][0]["inSync"] for one in self.masters().values())
                   and len(self.masters()) == len(names), timeout_seconds=START_SECONDS, what="two members in sync")

    def masters(self):
        """What `cluster show` says of the master of each broker name."""
        lines = []
        Child(self.command("cluster", "show", "--json"),
              on_line=lambda _, line: lines.append(parsed(line))).wait(START_SECONDS)
        return {line["brokerName"]: line for line in lines if line.get("duty") == "master"}

    def version(self):
        return run_to_end([PROGRAM, "--version"], timeout_seconds=START_SECONDS)[0].strip()

    def command(self, *words):
        return [PROGRAM, *words, "-n", self.name_servers]

    def ask(self, *words):
        """The lines of a command that must succeed."""
        return run_to_end(self.command(*words), timeout_seconds=START_SECONDS, cwd=self.directory)

    def try_to(self, *words):
        """Whether the command succeeds."""
        try:
            self.ask(*words)
        except BenchError:
            return False
        return True

    def send(self, topic, text, *options):
        """Each line of `text` is a message."""
        path = pathlib.Path(self.directory, "input")
        path.write_text(text, encoding="utf-8")
        return [parsed(line) for line in self.ask("produce", topic, "--json", "--set", "sendMsgTimeout=60000",
                                                     "--file", str(path), *options)]

    def run(self, *words):
        """A program that goes on."""
        self._programs.append(Child(self.command(*words), cwd=self.directory))
        return self._programs[-1]

    # --- what the pages show ----------------------------------------------------------------------------------

    def begin_trade(self):
        """A shop with a group that stands at one order, one that gives up its messages, and open questions."""
        for topic in ("orders", "payments", "emails", "clicks"):
            self.ask("topic", "create", topic)
        orders = "".join(json.dumps({"order": 4000 + i, "customer": ("anna", "ben", "chen", "dora")[i % 4],
                                     "total": 10 + i * 7 % 90, "warehouse": "Atlantis" if i == 12 else "Hamburg"}) + "\n"
                         for i in range(200))
        self.send("orders", orders, "--tag", "paid", "--key-line-numbers")
        self.run("consume", "orders", "--group", "shipping", "--orderly", "--from", "first", "--exec", "! grep -q Atlantis")
        self.run("consume", "orders", "--group", "billing", "--from", "first")
        self.mailer = self.run("consume", "emails", "--group", "mailer", "--from", "first", "--exec", "exit 65")
        self.run("consume", "clicks", "--group", "analytics", "--from", "first")
        self.run("consume", "clicks", "--group", "recommendations", "--from", "first")
        self.run("consume", "payments", "--group", "ledger", "--from", "first")
        self.run("produce", "clicks", "--count", "100000000", "--rate", "200", "--mode", "async", "--group", "web")
        self.run("produce", "payments", "--count", "100000000", "--rate", "60", "--mode", "async", "--group", "shop")
        self.send("emails", "no such address\nmailbox full\n", "--key", "bounce")
        self.send("emails", "a reminder\n", "--delay", "2h", "--key", "reminder")
        self.send("payments", '{"refund": 77}\n', "--transaction", "unknown", "--key", "refund-77")
