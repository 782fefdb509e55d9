"""Six official clients send the same keys, while masters die and responses are lost or late. --keys sets the number of keys."""

import collections
import itertools
import queue
import random
import time

import pytest
from harness.commands import expect
from producers import BROKERS, COMMAND_SECONDS, GRPC_SDKS, TwoBrokers, command_of

PRODUCERS = ("java-5.5.1-remoting", "java-5.5.1-proxy", "go-remoting", *GRPC_SDKS)
TOPIC = "payments"
OPEN_SENDS_MAX = 32  # of each producer
KEYS_PER_FAULT = 5_000
FAILURE_PAUSE_SECONDS = 0.2
BEYOND_TIMEOUT_SECONDS = 4  # the clients wait 3 s for a response


def plan_sends(count):
    """Each key comes one to three times. A repeat follows at once, so that both are in flight, or at any later time."""
    chance, sends = random.Random(count), []
    for number in range(count):
        times = [number, *(chance.choice((number, chance.uniform(number, count))) for _ in range(chance.randrange(3)))]
        sends += [(when, f"key-{number}") for when in times]
    return [key for _, key in sorted(sends)]


class Load:
    """The producer that has room takes the next send. A send that fails is pending again, as in an outbox."""

    def __init__(self, producers):
        self.pending = collections.deque()
        self.unacknowledged = 0
        self.failures = collections.Counter()
        self._free = collections.deque(one for _ in range(OPEN_SENDS_MAX) for one in producers)
        self._paused = collections.deque()  # (until when, producer)
        self._results = queue.SimpleQueue()

    def add(self, keys):
        self.pending.extend(keys)
        self.unacknowledged += len(keys)

    def run_until(self, condition):
        deadline = time.monotonic() + COMMAND_SECONDS
        while not condition():
            expect(time.monotonic() < deadline, f"no progress, with {self.unacknowledged} unacknowledged sends; failures: {self.failures}")
            self._start_sends()
            try:
                producer, key, problem = self._results.get(timeout=0.02)
            except queue.Empty:
                continue
            if problem:
                self.failures[producer.name] += 1
                self.pending.appendleft(key)
                self._paused.append((time.monotonic() + FAILURE_PAUSE_SECONDS, producer))
            else:
                self.unacknowledged -= 1
                self._free.append(producer)
                deadline = time.monotonic() + COMMAND_SECONDS

    def run_for(self, seconds):
        end = time.monotonic() + seconds
        self.run_until(lambda: time.monotonic() >= end)

    def _start_sends(self):
        while self._paused and self._paused[0][0] <= time.monotonic():
            self._free.append(self._paused.popleft()[1])
        while self.pending and self._free:
            key, producer = self.pending.popleft(), self._free.popleft()
            producer.start_send("keyed", TOPIC, key, key).add_done_callback(
                lambda result, send=(producer, key): self._results.put((*send, result.result())))


def kill_master(site, load, name):
    master, slave = site.replicas(name)
    yield
    master.kill()
    deadline = time.monotonic() + site.seconds
    while site.brokers[name].get(site.master_status(name).get("member")) is not slave:
        expect(time.monotonic() < deadline, f"{name} has no new master")
        load.run_for(0.5)
    master.start()


def disturb_responses(site, load, are_lost):
    yield
    for relay in site.relays.values():
        relay.withhold_responses()
    load.run_for(0.5 if are_lost else BEYOND_TIMEOUT_SECONDS)
    for relay in site.relays.values():
        relay.lose_responses() if are_lost else relay.deliver_responses()


# Each prepares itself up to its `yield`, and then strikes while sends are in flight.
FAULTS = ((kill_master, BROKERS[0]), (disturb_responses, True), (kill_master, BROKERS[1]), (disturb_responses, False))


@pytest.fixture(scope="session")
def built_producers():
    for name in PRODUCERS:
        command_of(name)


def test_each_key_is_stored_once(built_producers, private_network, options):
    sends = plan_sends(options.keys)
    stages = max(len(FAULTS), options.keys // KEYS_PER_FAULT)
    with TwoBrokers() as site:
        site.start_replicated_brokers()
        site.run(f"topic create {TOPIC} --deduplicate 1h")
        producers = [site.start_producer(name, TOPIC) for name in PRODUCERS]
        load = Load(producers)
        for keys, (fault, argument) in zip(itertools.batched(sends, -(-len(sends) // stages), strict=False), itertools.cycle(FAULTS)):
            steps = fault(site, load, argument)
            next(steps)
            load.add(keys)
            load.run_until(lambda stage=keys: load.unacknowledged <= len(stage) // 2)
            next(steps, None)
            load.run_until(lambda: load.unacknowledged == 0)
        for name in BROKERS:
            site.replicas(name)
        stored = site.stored(TOPIC)
        assert all(one.driver.running() for one in producers)
        assert all(one.withheld_bytes > 0 for one in site.relays.values())

    print(f"\n{options.keys} keys, {len(sends)} acknowledged sends, {stages} faults, {len(stored)} messages")
    for one in producers:
        print(f"{one.name:20} {sum(map(len, one.receipts.values())):6} acknowledged, {load.failures[one.name]:5} failed")
    copies = collections.Counter(one["body"] for one in stored)
    expect(not (twice := [key for key, count in copies.items() if count > 1]), f"{len(twice)} keys are stored again: {twice[:10]}")
    expect(not (wrong := set(sends) ^ set(copies)), f"{len(wrong)} keys are missing or unknown: {sorted(wrong)[:10]}")
    assert {one["brokerName"] for one in stored} == set(BROKERS)
    ids = {one["body"]: one["msgId"] for one in stored}
    for producer in producers:
        assert producer.receipts, f"{producer.name} has sent nothing"
        wrong = [(key, one.first_id, ids[key]) for key, own in producer.receipts.items() for one in own if one.first_id != ids[key]]
        expect(not wrong, f"{len(wrong)} receipts of {producer.name} do not name the stored message: {wrong[:10]}")
