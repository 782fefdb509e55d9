"""Lets Apache's Java and Go clients send and consume in order while nodes of a cluster are killed at random: two brokers
that copy each other, three controllers that choose the master, and a name server. Nothing acknowledged may be lost, each
key's messages come in order, and the memory of the brokers stays flat."""

import collections
import os
import random
import threading
import time

import stories
from client_programs import prepare_go, prepare_java
from harness.commands import PROGRAM
from harness.process import Child
from harness.waiting import poll, wait_for
from our_cluster import TOPIC, OurCluster

BROKERS = ("a", "b")
CATCH_UP_SECONDS = 180
CALM_PART = 0.25  # of the time, at its end: nobody is killed, so that memory can be compared
MEMORY_GROWTH_MAX = 32 << 20


class Client:
    """A client's output: what was acknowledged, what came, and what came in the wrong order."""

    def __init__(self, name, command, seconds, name_servers):
        self.name = name
        self.acknowledged = collections.Counter()  # messages by key
        self.consumed = collections.Counter()  # likewise, without gaps
        self.repeated = 0
        self.wrong = []
        self.has_sent = False
        self._lock = threading.Lock()
        self.process = Child([*command, name, str(seconds)], on_line=self._hear,
                             env=dict(os.environ, NAME_SERVER=name_servers, TOPIC=TOPIC))

    def _hear(self, _, line):
        what, *rest = line.split(" ")
        with self._lock:
            if what == "SENT":
                self.has_sent = True
            elif what in ("ACK", "GOT") and len(rest) == 2:
                key, number = rest[0], int(rest[1])
                if what == "ACK":
                    self.acknowledged[key] = number + 1
                elif number < self.consumed[key]:
                    self.repeated += 1
                elif number == self.consumed[key]:
                    self.consumed[key] += 1
                else:
                    self.wrong.append(f"{key}: {number} came before {self.consumed[key]}")

    def missing(self, acknowledged):
        with self._lock:
            return sum(max(0, count - self.consumed[key]) for key, count in acknowledged.items())


def disturb(cluster, seconds, chance, say):
    """Kills a node, starts it again, and so on; returns how often."""
    end, kills = time.monotonic() + seconds, 0
    while time.monotonic() < end:
        time.sleep(chance.uniform(5, 20))
        name = chance.choice([*cluster.node_names(), *BROKERS, *BROKERS])  # brokers more often than others
        cluster.kill_node(name)
        kills += 1
        pause = chance.choice([0, 1, 8])
        say(f"{name} is killed, and comes back after {pause} s")
        time.sleep(pause)
        cluster.restart_node(name)
    return kills


def judge(clients, memory):
    acknowledged = sum((client.acknowledged for client in clients), collections.Counter())
    failed = []
    if not poll(lambda: not any(client.missing(acknowledged) for client in clients), CATCH_UP_SECONDS, 0.5):
        failed += [f"{client.missing(acknowledged):,} acknowledged messages never came to {client.name}"
                   for client in clients if client.missing(acknowledged)]
    for client in clients:
        failed += client.wrong[:5]
        print(f"{client.name}: {sum(client.acknowledged.values()):,} messages acknowledged, "
              f"{sum(client.consumed.values()):,} consumed, {client.repeated:,} more than once")
    for name, (before, after) in memory.items():
        print(f"{name}: {before >> 20} MiB, then {after >> 20} MiB")
        if after - before > MEMORY_GROWTH_MAX:
            failed.append(f"the memory of {name} grows")
    return failed


def test_order_while_nodes_are_killed(options):
    seed, seconds = time.time_ns() % 1_000_000 if options.seed is None else options.seed, options.seconds or 1200
    java, go = prepare_java("5.5.1", "Soak"), prepare_go()
    begin = time.monotonic()

    def say(text):
        print(f"{time.monotonic() - begin:6.0f} s  {text}", flush=True)

    print(f"seed {seed}")
    calm = seconds * CALM_PART
    with OurCluster(program=PROGRAM) as cluster:
        cluster.start(stories.CONTROLLED)
        clients = [Client("java", java, seconds, cluster.name_servers()),
                   Client("go", [*go, "soak"], seconds, cluster.name_servers())]
        try:
            kills = disturb(cluster, seconds - calm, random.Random(seed), say)
            say(f"{kills} nodes were killed; now all stay")
            time.sleep(calm / 3)
            before = {name: cluster.memory_of(name) for name in BROKERS}
            wait_for(lambda: all(client.has_sent for client in clients), "the senders", calm + 120)
            failed = judge(clients, {name: (before[name], cluster.memory_of(name)) for name in BROKERS})
        finally:
            for client in clients:
                client.process.kill()
    assert not failed, "\n".join(failed)
