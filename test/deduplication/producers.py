"""The drivers of test/delivery as producers, and a cluster with two broker names and two proxies."""

import collections
import functools
import itertools
import subprocess
import threading
import time
from concurrent.futures import Future
from pathlib import Path
from typing import NamedTuple

import drivers
from faulty_relay import FaultyRelay
from harness import sdks
from harness.cluster import SECRET, SMALL_STORE
from harness.controlled import ControlledCluster
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for

BROKERS = ("broker-a", "broker-b")
CLIENTS = {one.name: one for one in drivers.CLIENTS}
GRPC_SDKS = ("java-5.2.2-grpc", "go-grpc", "python-grpc")
COMMAND_SECONDS = 120
NO_CHECK_MS = 3_600_000


class Receipt(NamedTuple):
    """Only RepeatDriver reports more than the first field."""

    first_id: str
    own_id: str = ""
    asked_broker: str = ""
    offset_id: str = ""
    queue_offset: str = ""
    recall_handle: str = ""

    @property
    def copy(self):
        """What a repeat shares with the first send."""
        return self.first_id, self.offset_id, self.queue_offset


@functools.cache
def command_of(name):
    """Downloads and compiles a client of test/delivery, or the one named `repeats`."""
    if name != "repeats":
        return CLIENTS[name].prepare()
    sources = [drivers.HERE / "java/Driver.java", drivers.HERE / "java/RemotingDriver.java", Path(__file__).with_name("RepeatDriver.java")]
    _, *class_path = sdks.compile_java(sdks.CACHE / "deduplication", sdks.remoting_jars(), *sources)
    return [*drivers.JAVA, "-Duser.home=.", *class_path, "RepeatDriver"]


class Producer:
    """A running driver. The result of a command is the reason of its failure, or an empty text."""

    def __init__(self, cluster, name, address, topics):
        self.name = name
        self.receipts = collections.defaultdict(list)  # by body
        self.requests = []  # (verb, body) of each call of a listener, transaction or check
        self.responses = {"transact": "commit", "check": "unknown", "listen": "success"}
        self._ids, self._lock = itertools.count(1), threading.Lock()
        self._commands = {"0": (ready := Future())}
        self._log = cluster.enter_context((cluster.folder / f"{name}.log").open("w", buffering=1))
        home = {"HOME": str(cluster.folder), "user.home": str(cluster.folder)}
        self.driver = cluster.start_child([*command_of(name), address, name.replace(".", "_"), SECRET, *topics], on_line=self._read,
                                          stdin=subprocess.PIPE, env=cluster.environment | home)
        self.driver.wait_for(ready.done, f"the start of {name}", COMMAND_SECONDS)

    def _write(self, *words):
        with self._lock:
            print("\t".join(words), file=self.driver.process.stdin, flush=True)

    def _read(self, _, line):
        match line.split("\t"):
            case [number, "done"]:
                self._commands.pop(number).set_result("")
            case [number, "failed", *reason]:
                print(line, file=self._log)
                self._commands.pop(number).set_result(f"failed: {' '.join(reason)}")
            case ["0", "receipt", body, *fields]:
                self.receipts[body].append(Receipt(*fields))
            case [number, "listen" | "transact" | "check" as verb, *_, body]:
                self.requests.append((verb, body))
                self._write(number, "response", self.responses[verb])
            case _:
                print(line, file=self._log)

    def command(self, *words):
        result = self._commands[number := str(next(self._ids))] = Future()
        self._write(number, *words)
        return result

    def start_send(self, kind, topic, body, argument="-"):
        return self.command("send", kind, topic, "tag", argument, body)

    def try_send(self, *words):
        return self.start_send(*words).result(COMMAND_SECONDS)

    def send(self, kind, topic, body, argument="-"):
        """It must succeed. Returns its last receipt, if the kind has one."""
        self.receipts.pop(body, None)
        assert self.try_send(kind, topic, body, argument) == ""
        return self.receipts[body][-1] if self.receipts[body] else None


class TwoBrokers(ControlledCluster):
    """Each name server is a proxy. Clients reach the proxies through `relays`."""

    def start_proxies(self):
        self.relays = {transport: self.enter_context(FaultyRelay()) for transport in ("gRPC", "proxy")}
        ports = [free_port(), free_port()]
        for number, port in enumerate(ports, 1):
            self.add_name_server(f"names-{number}", proxyListenPort=port, proxyAdvertisedAddress=self.relays["proxy"].address).start()
        self.relays["proxy"].serve(ports)
        self.relays["gRPC"].serve([int(one.split(":")[1]) for one in self.address.split(";")])

    def start_lone_brokers(self, names=BROKERS):
        """They never check a transaction, so only its producer's decision ends it."""
        self.start_proxies()
        for name in names:
            store = SMALL_STORE | {"storePathRootDir": name, "messageDelayLevel": "1s 1s 1s 1s 1s"}
            self.add_replica(name, store, brokerName=name, drainGracePeriod=0, transactionTimeOut=NO_CHECK_MS).start()
        wait_for(lambda: set(self.masters()) == set(names), "the brokers' registration")

    def start_replicated_brokers(self):
        self.start_proxies()
        self.start_controllers([f"{LOOPBACK}:{free_port()}" for _ in range(3)])
        for name in BROKERS:
            self.add_broker(name)

    def start_producer(self, name, *topics):
        relay = self.relays.get(CLIENTS[name].transport) if name in CLIENTS else None
        return Producer(self, name, relay.address if relay else self.address, topics)

    def count(self, topic):
        return sum(one["maxOffset"] for one in self.ask("topic show", topic) if "maxOffset" in one)

    def await_count(self, topic, count):
        wait_for(lambda: self.count(topic) >= count, f"{count} messages in {topic}", 30)

    def stored(self, topic):
        """All its messages, as a new consumer group gets them."""
        count = self.count(topic)
        return self.ask(f"consume {topic} --group audit-{time.monotonic_ns()} --from first --count {count}", seconds=300) if count else []

    def bodies(self, topic):
        return sorted(one["body"] for one in self.stored(topic))
