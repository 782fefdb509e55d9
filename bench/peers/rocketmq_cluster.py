"""Apache RocketMQ in the stories of bench/failover: several brokers, and a controller where one is to be promoted.

The controller is embedded in the name server, and there is one only: three of them are more than two cores carry beside
two brokers, and one decides no later than three. All else is as it comes, but that an acknowledged message must be on
both members, as with CafMQ. The nodes of a story stay for its next run, since their start takes longer than a run.
"""

import json
import os
import pathlib
import time

import stories
from harness import ports
from lib.processes import BenchError, wait_until
from peers import remoting_request
from peers.rocketmq import BROKER_NAME, HEAP, QUEUES, TOPIC, RocketMq

CONTROLLER_ELECT_MASTER = 1002
CONTROLLER_GET_SYNC_STATE_DATA = 1006
CLUSTER = "DefaultCluster"
START_SECONDS = 180
SETTLE_SECONDS = 5  # slaves connect again every few seconds
# A node that starts would first make a certificate for TLS, and compile itself thoroughly for a life of a minute.
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dtls.server.mode=disabled")
BROKER_HEAP = (*HEAP, *QUICK_START)
SMALL_HEAP = ("-Xms256m", "-Xmx256m", *QUICK_START)
READER_IDLE_SECONDS = "8"  # a reader that meets a dead broker asks the others again after some seconds
PROGRAM = pathlib.Path(__file__).with_name("RocketMqStory.java")


class RocketMqCluster(RocketMq):
    stays_for_next_run = True

    def __init__(self, work_directory=None):
        super().__init__(work_directory)
        self._nodes = {}  # name: Child
        self._settings = {}  # of brokers, by node
        self._broker_ports = {}
        self._controller_port = None
        self._root = None
        self._layout = None  # of the nodes that run
        self._master_node = self._lost_node = None

    # --- nodes -------------------------------------------------------------------------------------------------

    def start(self, layout):
        """Keeps the running cluster when it has this layout, and repairs it; else starts a new one."""
        if layout == self._layout:
            self.recover()
        else:
            self.stop()
            self._build(layout)
        if layout == stories.CONTROLLED:
            wait_until(lambda: len(self._replicas().get("inSyncReplicas", [])) == 2, timeout_seconds=START_SECONDS,
                       what="two members in sync", poll_seconds=0.2)
        self._master_node = self._find_master()
        if layout != self._layout:
            for node in ("a", "b") if layout == stories.TWO_MASTERS else (self._master_node,):
                remoting_request.create_topic(self._broker_ports[node], TOPIC, QUEUES)
            wait_until(lambda: remoting_request.has_route(self._name_server_port, TOPIC), timeout_seconds=60,
                       what="the route of the topic")
            if layout != stories.TWO_MASTERS:
                wait_until(lambda: all(self._knows_topic(node) for node in self._broker_ports),
                           timeout_seconds=START_SECONDS, what="the topic on the slave", poll_seconds=0.2)
            self._layout = layout
        time.sleep(SETTLE_SECONDS)

    def _knows_topic(self, node):
        """Slaves fetch the list of topics now and then. Before that they serve no messages of a new one."""
        topics = pathlib.Path(self._root, node, "store", "config", "topics.json")
        return topics.exists() and f'"{TOPIC}"' in topics.read_text(encoding="utf-8")

    def _build(self, layout):
        self._root = self.new_directory("rocketmq-story")
        self._start_name_server(layout == stories.CONTROLLED)
        if layout == stories.TWO_MASTERS:
            self._start_member("a", BROKER_NAME, {"brokerId": 0})
            self._start_member("b", "broker-b", {"brokerId": 0})
        elif layout == stories.COPIED:
            copied = {"inSyncReplicas": 2, "slaveReadEnable": "true"}
            self._start_member("a", BROKER_NAME, {"brokerId": 0, "brokerRole": "SYNC_MASTER", **copied})
            self._start_member("b", BROKER_NAME, {"brokerId": 1, "brokerRole": "SLAVE", **copied})
        else:
            controlled = {"enableControllerMode": "true", "controllerAddr": f"{ports.LOOPBACK}:{self._controller_port}",
                          "allAckInSyncStateSet": "true"}
            self._start_member("a", BROKER_NAME, controlled)
            self._start_member("b", BROKER_NAME, controlled)

    def _start_name_server(self, with_controller):
        self._name_server_port = ports.free_port()
        self._controller_port = ports.free_port() if with_controller else None
        settings = {"listenPort": self._name_server_port, "bindAddress": ports.LOOPBACK}
        if with_controller:
            settings |= {"enableControllerInNamesrv": "true", "controllerDLegerGroup": "group1",
                         "controllerDLegerPeers": f"n0-{ports.LOOPBACK}:{self._controller_port}",
                         "controllerDLegerSelfId": "n0", "controllerStorePath": f"{self._root}/controller"}
        self._run_node("name-server", "org.apache.rocketmq.namesrv.NamesrvStartup", settings, SMALL_HEAP)
        wait_until(lambda: ports.accepts(self._name_server_port), timeout_seconds=START_SECONDS,
                   child=self._nodes["name-server"], what="the name server")
        if with_controller:
            wait_until(lambda: ports.accepts(self._controller_port), timeout_seconds=START_SECONDS,
                       child=self._nodes["name-server"], what="the controller")

    def _start_member(self, node, broker, settings):
        port = self._broker_ports[node] = ports.free_port(neighbours=(-2, 1))
        self._settings[node] = {
            "brokerClusterName": CLUSTER, "brokerName": broker, "brokerIP1": ports.LOOPBACK,
            "brokerIP2": ports.LOOPBACK, "bindAddress": ports.LOOPBACK, "listenPort": port,
            "namesrvAddr": f"{ports.LOOPBACK}:{self._name_server_port}",
            "storePathRootDir": f"{self._root}/{node}/store", "defaultTopicQueueNums": QUEUES,
            # Idle work that would disturb the clients beside it: a fifth of a core for delayed messages, and one
            # whole core for ten seconds after a start, since the thread that saves these figures does not sleep at first.
            "timerWheelEnable": "false", "transactionMetricFlushInterval": 1000,
            **settings}
        self._run_member(node)

    def _run_member(self, node):
        settings = self._settings[node]
        self._run_node(node, "org.apache.rocketmq.broker.BrokerStartup", settings, BROKER_HEAP)
        wait_until(lambda: (ports.accepts(settings["listenPort"])
                            and remoting_request.has_broker(self._name_server_port, settings["brokerName"])),
                   timeout_seconds=START_SECONDS, child=self._nodes[node], what=f"broker {node}")

    def _run_node(self, name, main_class, settings, heap):
        self._home = f"{self._root}/{name}"  # a node's own, as on a machine of its own
        os.makedirs(self._home, exist_ok=True)
        self._write_config("node.conf", settings)
        self._nodes[name] = self._java(main_class, ["-c", f"{self._home}/node.conf"], heap)

    def _replicas(self):
        """What the controller knows of the members; {} while it knows nothing."""
        try:
            code, _, body = remoting_request.ask(self._controller_port, CONTROLLER_GET_SYNC_STATE_DATA, {},
                                                 json.dumps([BROKER_NAME]).encode())
        except (OSError, BenchError):
            return {}
        return json.loads(body).get("replicasInfoTable", {}).get(BROKER_NAME, {}) if code == 0 and body else {}

    def _find_master(self):
        address = self._replicas().get("masterAddress") if self._controller_port else None
        return next((node for node, port in self._broker_ports.items() if address == f"{ports.LOOPBACK}:{port}"), "a")

    # --- what happens ------------------------------------------------------------------------------------------

    def kill_master(self):
        self._lost_node = self._master_node
        self._nodes[self._lost_node].kill()

    def freeze_master(self):
        self._lost_node = self._master_node
        self._nodes[self._lost_node].pause()

    def hand_over(self):
        successor = next(member["brokerId"] for member in self._replicas()["inSyncReplicas"]
                         if member["brokerAddress"] != f"{ports.LOOPBACK}:{self._broker_ports[self._master_node]}")
        code, remark, _ = remoting_request.ask(self._controller_port, CONTROLLER_ELECT_MASTER, {
            "clusterName": CLUSTER, "brokerName": BROKER_NAME, "brokerId": str(successor), "designateElect": "true",
            "invokeTime": str(int(time.time() * 1000))}, timeout_seconds=30)
        if code != remoting_request.SUCCESS:
            raise BenchError(f"the controller refused the hand-over with {code}: {remark}")

    def recover(self):
        """Brings back who was lost, since it may have messages that nobody else has."""
        if self._lost_node is None:
            return
        if self._nodes[self._lost_node].running():
            self._nodes[self._lost_node].resume()
            broker = self._settings[self._lost_node]["brokerName"]
            wait_until(lambda: remoting_request.has_broker(self._name_server_port, broker),
                       timeout_seconds=START_SECONDS, what=f"broker {self._lost_node}", poll_seconds=0.2)
        else:
            self._run_member(self._lost_node)
        self._lost_node = None

    # --- clients -----------------------------------------------------------------------------------------------

    def _client(self, on_line, *words):
        self._home = f"{self._root}/clients"
        os.makedirs(self._home, exist_ok=True)
        mode, *rest = words
        return self._java(str(PROGRAM), [mode, f"{ports.LOOPBACK}:{self._name_server_port}", TOPIC, *rest], SMALL_HEAP,
                          on_line=on_line)

    def start_sender(self, interval_ms):
        acknowledged = stories.Arrivals()

        def hear(seconds, line):
            result, _, message = line.partition(" ")
            if result == "OK":
                acknowledged.add(seconds, message)
            elif result == "FAILED":
                acknowledged.failed += 1

        return self._client(hear, "send", str(interval_ms)), acknowledged

    def fill(self, count):
        """At least so many messages, by Apache's batch producer; returns how many there are."""
        if self._stored() >= count:
            return self._stored()
        writer = self._produce(100, ("BatchProducer", "-b", "16"))
        stored = 0

        def is_full():
            nonlocal stored
            stored = self._stored()
            return stored >= count

        wait_until(is_full, timeout_seconds=120, child=writer.child, what="messages to read", poll_seconds=0.5)
        writer.child.stop()
        time.sleep(2)
        return self._stored()

    def _stored(self):
        total = 0
        for queue in range(QUEUES):
            total += remoting_request.max_offset(self._broker_ports[self._master_node], TOPIC, queue)
        return total

    def start_reader(self):
        return self._read("0")

    def _read(self, idle_seconds):
        read = stories.Arrivals()

        def hear(seconds, line):
            result, _, message = line.partition(" ")
            if result == "GOT":
                read.add(seconds, message)

        return self._client(hear, "read", f"readers_{time.monotonic_ns()}", idle_seconds), read

    def read_all(self):
        reader, read = self._read(READER_IDLE_SECONDS)
        if reader.wait(300) != 0:
            raise BenchError(f"the reader failed: {reader.tail()}")
        return read

    # --- the end -----------------------------------------------------------------------------------------------

    def stop(self):
        while self._children:
            self._children.pop().kill()  # the stores are thrown away
        self._nodes, self._broker_ports, self._lost_node = {}, {}, None
        self._layout = None
        self._remove_directories()
