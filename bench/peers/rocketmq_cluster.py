"""Apache RocketMQ in the stories of bench/failover: several brokers, and a controller where one is to be promoted.

The controller is embedded in the name server, and there is one only: three of them are more than two cores carry beside
two brokers, and one decides no later than three. All else is as it comes, but that an acknowledged message must be on
both members, as with CafMQ. The nodes of a story stay for its next run, since their start takes longer than a run.
"""

import json
import pathlib
import time

import stories
from harness import ports, remoting
from harness.waiting import wait_for
from lib.processes import BenchError
from peers import remoting_request
from peers.rocketmq import BROKER_NAME, HEAP, QUEUES, TOPIC, RocketMq, start_java, write_config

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
            wait_for(lambda: len(self._replicas().get("inSyncReplicas", [])) == 2, "two members in sync", START_SECONDS, 0.2)
        self._master_node = self._find_master()
        if layout != self._layout:
            for node in ("a", "b") if layout == stories.TWO_MASTERS else (self._master_node,):
                remoting_request.create_topic(self._broker_ports[node], TOPIC, QUEUES)
            wait_for(lambda: remoting_request.has_route(self._name_server_port, TOPIC), "the route of the topic", 60, 0.01)
            if layout != stories.TWO_MASTERS:
                wait_for(lambda: all(self._knows_topic(node) for node in self._broker_ports), "the topic on the slave", START_SECONDS, 0.2)
            self._layout = layout
        time.sleep(SETTLE_SECONDS)

    def _knows_topic(self, node):
        """Slaves fetch the list of topics now and then. Before that they serve no messages of a new one."""
        topics = pathlib.Path(self._home, node, "store", "config", "topics.json")
        return topics.exists() and f'"{TOPIC}"' in topics.read_text(encoding="utf-8")

    def _build(self, layout):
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
                         "controllerDLegerSelfId": "n0", "controllerStorePath": f"{self._home}/controller"}
        self._run_node("name-server", "org.apache.rocketmq.namesrv.NamesrvStartup", settings, SMALL_HEAP)
        self._nodes["name-server"].wait_for(lambda: ports.accepts(self._name_server_port), "the name server", START_SECONDS)
        if with_controller:
            self._nodes["name-server"].wait_for(lambda: ports.accepts(self._controller_port), "the controller", START_SECONDS)

    def _start_member(self, node, broker, settings):
        port = self._broker_ports[node] = ports.free_port(neighbours=(-2, 1))
        self._settings[node] = {
            "brokerClusterName": CLUSTER, "brokerName": broker, "brokerIP1": ports.LOOPBACK,
            "brokerIP2": ports.LOOPBACK, "bindAddress": ports.LOOPBACK, "listenPort": port,
            "namesrvAddr": f"{ports.LOOPBACK}:{self._name_server_port}",
            "storePathRootDir": f"{self._home}/{node}/store", "defaultTopicQueueNums": QUEUES,
            # Idle work that would disturb the clients beside it: a fifth of a core for delayed messages, and one
            # whole core for ten seconds after a start, since the thread that saves these figures does not sleep at first.
            "timerWheelEnable": "false", "transactionMetricFlushInterval": 1000,
            **settings}
        self._run_member(node)

    def _run_member(self, node):
        settings = self._settings[node]
        self._run_node(node, "org.apache.rocketmq.broker.BrokerStartup", settings, BROKER_HEAP)
        self._nodes[node].wait_for(lambda: (ports.accepts(settings["listenPort"])
                                            and remoting_request.has_broker(self._name_server_port, settings["brokerName"])),
                                   f"broker {node}", START_SECONDS)

    def _run_node(self, name, main_class, settings, heap):
        home = self._home / name  # a node's own, as on a machine of its own
        write_config(home / "node.conf", settings)
        self._nodes[name] = start_java(self.cluster, home, heap, main_class, "-c", home / "node.conf")

    def _replicas(self):
        """What the controller knows of the members; {} while it knows nothing."""
        body = remoting_request.probe(self._controller_port, remoting.request(CONTROLLER_GET_SYNC_STATE_DATA, [BROKER_NAME]), 5)
        return json.loads(body).get("replicasInfoTable", {}).get(BROKER_NAME, {}) if body else {}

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
        remoting.must(self._controller_port, CONTROLLER_ELECT_MASTER, clusterName=CLUSTER, brokerName=BROKER_NAME, brokerId=successor,
                      designateElect="true", invokeTime=int(time.time() * 1000))

    def recover(self):
        """Brings back who was lost, since it may have messages that nobody else has."""
        if self._lost_node is None:
            return
        if self._nodes[self._lost_node].running():
            self._nodes[self._lost_node].resume()
            broker = self._settings[self._lost_node]["brokerName"]
            wait_for(lambda: remoting_request.has_broker(self._name_server_port, broker), f"broker {self._lost_node}", START_SECONDS, 0.2)
        else:
            self._run_member(self._lost_node)
        self._lost_node = None

    # --- clients -----------------------------------------------------------------------------------------------

    def _client(self, on_line, *words):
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

        writer.child.wait_for(is_full, "messages to read", 120, 0.5)
        writer.child.terminate()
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
        super().stop()
        self._nodes, self._broker_ports, self._lost_node = {}, {}, None
        self._layout = None
