"""Secures a running cluster.

Five nodes, each in its own network namespace, go from clear text to required mutual TLS while an application sends. Then the
authority is replaced and the master is killed. No acknowledged message may be lost, and once the cluster is secured, no packet
on its network may hold a message body."""

import functools
import json
import socket
import ssl
import subprocess
import threading
from collections import Counter

from harness import namespaces, waiting
from harness.cluster import Cluster
from harness.commands import PROGRAM, expect, json_lines

NETWORK = "10.77.0"
CLIENT = f"{NETWORK}.1"
NAME_SERVERS = {f"name-server-{number}": f"{NETWORK}.{10 + number}" for number in (1, 2, 3)}
BROKERS = {f"broker-{number}": f"{NETWORK}.{20 + number}" for number in (1, 2)}
NAMESRV_ADDR = ";".join(f"{address}:9876" for address in NAME_SERVERS.values())
BODY = "confidential-order"
LIMIT_SECONDS = 120

wait_for = functools.partial(waiting.wait_for, seconds=LIMIT_SECONDS)


def reloads(node):
    return sum("certificate-reloaded" in line and "clusterTls" in line for line in node.log().splitlines())


class FiveMachines(Cluster):
    def __init__(self):
        super().__init__(seconds=LIMIT_SECONDS)
        namespaces.add_switch(CLIENT)
        self.credentials = []
        self.operator = ["-n", NAMESRV_ADDR]
        controllers = [f"{address}:9878" for address in NAME_SERVERS.values()]
        self.name_servers = [self._add_machine(name, address, {
            "namesrv": {"bindAddress": address},
            "controller": {"bindAddress": address, "listenPort": 9878, "controllerPeers": controllers, "controllerId": number,
                           "controllerStorePath": name}}) for number, (name, address) in enumerate(NAME_SERVERS.items(), 1)]
        self.brokers = {number: self._add_machine(name, address, {
            "broker": {"brokerName": "broker-a", "brokerId": number, "brokerRole": "SYNC_MASTER", "brokerIP1": address,
                       "bindAddress": address, "namesrvAddr": NAMESRV_ADDR, "controllerAddr": controllers,
                       "minInSyncReplicas": 1},  # the pair goes on while one replica is down
            "store": {"storePathRootDir": name, "mappedFileSizeCommitLog": 1 << 25, "maxHashSlotNum": 10_000,
                      "maxIndexNum": 100_000}}) for number, (name, address) in enumerate(BROKERS.items(), 1)}

    def _add_machine(self, name, address, settings):
        return self.add(name, {"node": {"trustedNetwork": True}, **settings}, wrapper=namespaces.add_machine(name, address))

    def await_health(self, *options):
        """Waits until all controllers answer and both replicas are in sync. Returns the broker id of the master."""
        def master():
            shown = self.run("cluster", "show", "--json", *(options or self.operator), code=None)
            lines = json_lines(shown.stdout)
            following = any(line.get("duty") == "slave" for line in lines)
            return shown.returncode == 0 and following and next(
                (each["master"] for line in lines for each in line.get("masters", []) if len(each["inSync"]) == 2), None)
        return wait_for(master, "a healthy cluster")

    def restart_node_by_node(self):
        for node in self.name_servers:
            node.stop()
            node.start()
            self.await_health(*self.credentials, "-n", f"{NAME_SERVERS[node.name]}:9876")
        for number, node in self.brokers.items():
            if self.await_health() == number:
                self.run("cluster", "promote", "broker-a", 3 - number, *self.operator)
                self.await_health()
            node.stop()
            node.start()
        self.await_health()

    def secure_and_restart(self, *options):
        self.run("security", "init", self.security.parent, *options)
        self.operator = self.credentials = ["--config", self.security / "operator.json"]
        self.restart_node_by_node()

    def served_certificates(self):
        return [ssl.get_server_certificate((address, 10911 if name in BROKERS else 9876))
                for name, address in (NAME_SERVERS | BROKERS).items()]

    def replace_authority(self):
        served = self.served_certificates()
        for step in ("add-authority", "renew", "drop-authority"):
            before = [reloads(node) for node in self.nodes.values()]
            self.run("security", step, self.security.parent)
            for node, count in zip(self.nodes.values(), before, strict=True):
                wait_for(lambda node=node, count=count: reloads(node) > count, f"{node.name} to load the files of {step}")
        wait_for(lambda: not set(served) & set(self.served_certificates()), "new certificates for applications")


class Application:
    """Sends without a pause, and records which messages were acknowledged."""

    def __init__(self, lines, options):
        self.acknowledged, self.unacknowledged = set(), Counter()
        self._process = subprocess.Popen([PROGRAM, "produce", "orders", "--file", lines, "--rate", "100", "--json", *options],
                                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self):
        for receipt in map(json.loads, self._process.stdout):
            if receipt["status"] == "SEND_OK":
                self.acknowledged.add(receipt["msgId"])
            else:
                self.unacknowledged[receipt["status"], receipt["error"]] += 1

    def await_progress(self, what):
        wanted = len(self.acknowledged) + 50
        wait_for(lambda: len(self.acknowledged) >= wanted, f"acknowledgements {what}")
        print(f"{what}: {len(self.acknowledged)} acknowledged, {self.unacknowledged.total()} not", flush=True)

    def stop(self):
        self._process.terminate()
        self._process.wait()
        self._reader.join()


class Capture:
    """Watches each packet of this test's network, whose devices are the only ones in this namespace."""

    def __init__(self):
        all_protocols = socket.htons(3)
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, all_protocols)
        self._socket.settimeout(0.1)
        self.talkers, self.leaks = set(), set()  # pairs of addresses
        self._stopping = threading.Event()
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self):
        while not self._stopping.is_set():
            try:
                packet, (_, protocol, *_) = self._socket.recvfrom(1 << 17)
            except TimeoutError:
                continue
            if protocol == 0x0800:
                pair = frozenset(socket.inet_ntoa(packet[at:at + 4]) for at in (12, 16))
                self.talkers.add(pair)
                if BODY.encode() in packet:
                    self.leaks.add(pair)

    def stop(self):
        self._stopping.set()
        self._reader.join()
        self._socket.close()


def started(stack, thing):
    stack.callback(thing.stop)
    return thing


def play(cluster):
    lines = cluster.folder / "lines"
    lines.write_text(f"{BODY}\n" * 200_000)
    replication = frozenset(BROKERS.values())
    for node in cluster.nodes.values():
        node.start()
    cluster.await_health()
    cluster.run("topic", "create", "orders", *cluster.operator)

    capture = started(cluster, Capture())
    plain = started(cluster, Application(lines, ["-n", NAMESRV_ADDR, "--set", "protocol=ROCKETMQ"]))
    plain.await_progress("in the open cluster")
    wait_for(lambda: replication in capture.leaks and any(CLIENT in pair for pair in capture.leaks), "clear text in the capture")
    capture.stop()

    cluster.secure_and_restart("--mode", "both")
    plain.await_progress("in the mode BOTH")
    as_user = ["--config", cluster.security / "admin.json"]
    encrypted = started(cluster, Application(lines, as_user))
    encrypted.await_progress("with TLS")
    plain.stop()
    cluster.secure_and_restart()

    capture = started(cluster, Capture())
    encrypted.await_progress("in the mode REQUIRED")
    cluster.replace_authority()
    encrypted.await_progress("under a new authority")
    master = cluster.await_health()
    cluster.brokers[master].kill()
    encrypted.await_progress("after the master was killed")
    cluster.brokers[master].start()
    expect(cluster.await_health() != master, "the other replica did not take over")
    encrypted.await_progress("after its return")
    encrypted.stop()

    read = cluster.run("consume", "orders", "--group", "billing", "--from", "first", "--idle-exit", "10", "--json", *as_user, code=None)
    acknowledged = plain.acknowledged | encrypted.acknowledged
    lost = acknowledged - {message["msgId"] for message in json_lines(read.stdout) if message["body"] == BODY}
    expect(not lost, f"{len(lost)} of {len(acknowledged)} acknowledged messages are lost: {read.stderr}")
    capture.stop()
    expect(replication in capture.talkers, "the capture missed the replication")
    expect(not capture.leaks, f"message bodies were readable between {capture.leaks}")
    refused = cluster.run("topic", "delete", "orders", "-n", NAMESRV_ADDR, code=None)
    expect(refused.returncode != 0 and "requires TLS" in refused.stderr, f"a client without a certificate: {refused.stderr}")
    for (status, error), count in (plain.unacknowledged + encrypted.unacknowledged).items():
        print(f"{count} times {status}: {error}")
    print(f"all {len(acknowledged)} acknowledged messages were consumed, and no packet held a body", flush=True)


def test_a_running_cluster_is_secured(private_machines):
    with FiveMachines() as cluster:
        play(cluster)
