"""A cluster of CafMQ for the stories: each node a process on loopback, with the settings that are shipped."""

import os
import shutil
import tempfile
import time

import stories
from harness import ports
from lib.machine import directory_bytes
from lib.processes import BenchError, Child, MeasuredNode, memory_bytes, parsed, run_to_end, wait_until
from ours import PROGRAM, CommandLines

TOPIC = "orders"
BROKER = "broker-a"
START_SECONDS = 60
CATCH_UP_SECONDS = 300
CONTROLLERS = 3


class OurCluster:
    name = "CafMQ"
    stays_for_next_run = False
    controlled_nodes: tuple[str, ...] = ("a", "b")

    def __init__(self, work_directory=None, program=PROGRAM):
        self._program = str(program)
        self._work_directory = work_directory
        self._directory = None
        self._nodes = {}  # name: MeasuredNode
        self._addresses = {}  # of brokers, by node
        self._master_node = None  # looked up before the event, which must come at once
        self._lost_node = None
        self._name_servers = ""

    def prepare(self):
        if not os.path.exists(self._program):
            raise BenchError(f"{self._program} is not built; build it first, then run again")

    # --- nodes -------------------------------------------------------------------------------------------------

    def start(self, layout):
        self.stop()
        self._directory = tempfile.mkdtemp(prefix="cafmq-bench-story-", dir=self._work_directory)
        name_server = ports.free_port()
        self._name_servers = f"{ports.LOOPBACK}:{name_server}"
        self._run_node("name-server", {"namesrv": {"listenPort": name_server}})
        if layout == stories.TWO_MASTERS:
            self._start_broker("a", {"brokerName": "broker-a"})
            self._start_broker("b", {"brokerName": "broker-b"})
        elif layout in (stories.ALONE, stories.COPIED, stories.COPIED_LATER):
            role = "SYNC_MASTER" if layout == stories.COPIED else "ASYNC_MASTER"
            self._start_broker("a", {"brokerName": BROKER, "brokerRole": role})
            if layout != stories.ALONE:
                self.add_slave()
        else:
            controllers = self._start_controllers()
            for number, node in enumerate(self.controlled_nodes, 1):
                self._start_broker(node, {"brokerName": BROKER, "brokerRole": "SYNC_MASTER", "brokerId": number,
                                          "controllerAddr": controllers})
            self._await(self._has_all_in_sync, "all members in sync")
        run_to_end(self._command("topic", "create", TOPIC), timeout_seconds=START_SECONDS)

    def _has_all_in_sync(self, line):
        return any(len(reign["inSync"]) == len(self.controlled_nodes) for reign in line.get("masters", []))

    def add_slave(self):
        """Starts a slave with an empty store, and waits until it has the whole log."""
        self._start_broker("b", {"brokerName": BROKER, "brokerRole": "SLAVE", "brokerId": 1})
        self._await(lambda line: line.get("duty") == "slave" and line.get("behindBytes") == 0, "the slave",
                    CATCH_UP_SECONDS)

    def _start_controllers(self):
        chosen = [ports.free_port() for _ in range(CONTROLLERS)]
        peers = [f"{ports.LOOPBACK}:{port}" for port in chosen]
        for number, port in enumerate(chosen, 1):
            self._run_node(f"controller-{number}", {"controller": {
                "listenPort": port, "controllerPeers": peers, "controllerId": number,
                "controllerStorePath": f"{self._directory}/controller-{number}"}})
        return peers

    def _start_broker(self, node, settings):
        port = ports.free_port()
        self._addresses[node] = f"{ports.LOOPBACK}:{port}"
        self._run_node(node, {"broker": {**settings, "listenPort": port, "namesrvAddr": self._name_servers},
                              "store": {"storePathRootDir": f"{self._directory}/{node}"}})

    def _run_node(self, name, settings):
        self._nodes[name] = MeasuredNode(name, self._directory, program=self._program).configure(settings)
        self._start_node(name)

    def _start_node(self, name):
        self._nodes[name].start()

    def _command(self, *words):
        return [self._program, *words, "-n", self._name_servers]

    def _show(self):
        """What `cluster show` says; it ends with 1 when something is wrong, which is no failure here."""
        lines = []
        child = Child(self._command("cluster", "show", "--json"), on_line=lambda _, line: lines.append(parsed(line)))
        child.wait(START_SECONDS)
        return lines

    def _await(self, is_there, what, timeout_seconds=START_SECONDS):
        wait_until(lambda: any(is_there(line) for line in self._show()), timeout_seconds=timeout_seconds, what=what)

    def master(self):
        """The node that is the master of the first broker name."""
        for line in self._show():
            if line.get("duty") == "master" and line.get("brokerName") == BROKER:
                return next(node for node, address in self._addresses.items() if address == line["address"])
        raise BenchError("the cluster has no master")

    # --- single nodes, for tests ---------------------------------------------------------------------------------

    def node_names(self):
        return list(self._nodes)

    def kill_node(self, name):
        self._nodes[name].kill()

    def restart_node(self, name):
        self._start_node(name)

    def memory_of(self, name):
        """What a node has allocated; None while it is not running."""
        node = self._nodes[name]
        return memory_bytes(node.pid)["anon"] if node.running() else None

    def name_servers(self):
        return self._name_servers

    # --- what happens ------------------------------------------------------------------------------------------

    def kill_master(self):
        self._lost_node = self._master_node
        self._nodes[self._lost_node].kill()

    def freeze_master(self):
        self._lost_node = self._master_node
        self._nodes[self._lost_node].pause()

    def hand_over(self):
        successor = "2" if self._master_node == "a" else "1"
        run_to_end(self._command("cluster", "promote", BROKER, successor), timeout_seconds=START_SECONDS)

    def recover(self):
        """Brings back who was lost, since it may have messages that nobody else has."""
        if self._lost_node is None:
            return
        node, address = self._nodes[self._lost_node], self._addresses[self._lost_node]
        if node.running():
            node.resume()
        else:
            self._start_node(self._lost_node)
        self._await(lambda line: line.get("address") == address and "duty" in line, "the broker that was lost")
        self._lost_node = None

    # --- clients -----------------------------------------------------------------------------------------------

    def start_sender(self, interval_ms):
        self._master_node = self.master()
        acknowledged = stories.Arrivals()

        def hear(seconds, line):
            receipt = parsed(line)
            if receipt.get("status") in ("FAILED", "UNKNOWN"):
                acknowledged.failed += receipt.get("messages", 1)
            elif receipt.get("status") == "SEND_OK":
                acknowledged.add(seconds, receipt["msgId"])

        words = ("produce", TOPIC, "--count", "100000000", "--size", "100", "--rate", str(1000 // interval_ms),
                 "--json")
        return Child(self._command(*words), on_line=hear), acknowledged

    def fill(self, count):
        run_to_end(self._command("produce", TOPIC, "--count", str(count), "--size", "100", "--mode", "async"),
                   timeout_seconds=120)
        return count

    def send_rate(self, size, senders, mode, seconds):
        """Messages a second that `senders` get through; `mode`: sync, pipelined or batched."""
        lines = run_to_end(self._command("bench", "send", TOPIC, "--size", str(size), "--senders", str(senders), "--mode",
                                         mode, "--seconds", str(seconds), "--json"), timeout_seconds=seconds + 60)
        return CommandLines.result(lines)["messagesPerSecond"]

    def log_bytes(self):
        """Of the master's log."""
        return directory_bytes(f"{self._directory}/a/commitlog")

    def start_reader(self):
        self._master_node = self.master()
        return self._read()

    def _read(self, *more):
        read = stories.Arrivals()

        def hear(seconds, line):
            message = parsed(line).get("msgId")
            if message:
                read.add(seconds, message)

        words = ("consume", TOPIC, "--group", f"readers_{time.monotonic_ns()}", "--from", "first", "--json", *more)
        return Child(self._command(*words), on_line=hear), read

    def read_all(self):
        """All messages in the topic."""
        reader, read = self._read("--idle-exit", "3")
        reader.wait(120)
        return read

    # --- the end -----------------------------------------------------------------------------------------------

    def stop(self):
        for node in reversed(list(self._nodes.values())):
            node.kill()  # the stores are thrown away
        self._nodes, self._addresses, self._lost_node = {}, {}, None
        if self._directory:
            shutil.rmtree(self._directory, ignore_errors=True)
            self._directory = None

    def __enter__(self):
        self.prepare()
        return self

    def __exit__(self, *_):
        self.stop()
