"""Runs three replicas for an hour at a low rate, with a tier and a short retention, while lanes, queues, topics, groups, clients and
masters change. Each group must get every message, in order where that is promised. No handover may be left, and memory must level off."""

import collections
import json
import pathlib
import random
import re
import signal
import statistics
import subprocess
import time
from collections.abc import Iterable
from typing import Any

from grpc_checks import verdict
from harness import sdks
from harness.cluster import Cluster
from harness.commands import PROGRAM
from harness.ports import free_port
from harness.waiting import poll

REPLICAS = (1, 2, 3)
MESSAGE_GROUPS = 16
CHANGE_SECONDS = 5
PATIENCE_SECONDS = 180  # for a command, and for the last messages
# Each group has a lane. The value is its topic, and the options of `cafmq consume`; None: the gRPC SDK.
GROUPS: dict[str, tuple[str, list[str] | None]] = {
    "fifo": ("orders", None), "orderly": ("orders", ["--orderly"]), "push": ("events", []),
    "pop": ("events", ["--pop", "--invisible", "10"])}
MEMORY_SECONDS_MIN = 600  # caches are still filling in a shorter run
MIB = 1 << 20


def lane_of(group: str) -> str:
    return f"{group}_canary"


def numbers_in(file: pathlib.Path) -> list[int]:
    return [int(line.split()[0]) for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def overtaking(delivered: Iterable[int]) -> list[int]:
    """The messages that came before their predecessor in their message group."""
    seen: set[int] = set()
    result = []
    for number in delivered:
        if number >= MESSAGE_GROUPS and number - MESSAGE_GROUPS not in seen:
            result.append(number)
        seen.add(number)
    return result


class Soak(Cluster):
    not_kept = ("index", "consumequeue")

    def __init__(self, seed: int, seconds: int) -> None:
        super().__init__(seconds=PATIENCE_SECONDS)
        self.clients: dict[str, Any] = {}
        self.random = random.Random(seed)
        self.retention = max(PATIENCE_SECONDS, seconds // 6)
        self.changes: collections.Counter[str] = collections.Counter()
        self.memory: dict[str, list[int]] = collections.defaultdict(list)

    def start_nodes(self) -> None:
        names, controllers = ([f"127.0.0.1:{free_port()}" for _ in REPLICAS] for _ in range(2))
        for number, name, controller in zip(REPLICAS, names, controllers, strict=True):
            self.start(f"name-server-{number}", {
                "namesrv": {"bindAddress": "127.0.0.1", "listenPort": int(name.split(":")[1])},
                "controller": {"bindAddress": "127.0.0.1", "listenPort": int(controller.split(":")[1]), "controllerPeers": controllers,
                               "controllerId": number, "controllerStorePath": f"controller-{number}"}})
        self.address = ";".join(names)
        (self.folder / "tier").mkdir()
        for number in REPLICAS:
            self.start(f"broker-{number}", {
                "broker": {"brokerName": "broker-a", "brokerId": number, "brokerRole": "SYNC_MASTER", "minInSyncReplicas": 2,
                           "brokerIP1": "127.0.0.1", "bindAddress": "127.0.0.1", "listenPort": free_port(), "namesrvAddr": names,
                           "controllerAddr": controllers},
                "store": {"storePathRootDir": f"store-{number}", "mappedFileSizeCommitLog": 1 << 18, "fileReservedTime": 0,
                          "deleteWhen": ";".join(f"{hour:02}" for hour in range(24)), "tieredStoreFilePath": str(self.folder / "tier"),
                          "tieredStoreDeleteDelay": 60_000,
                          # With the defaults, these would fill for longer than the run.
                          "tieredStoreCacheBytes": 4 * MIB, "maxHashSlotNum": 10_000, "maxIndexNum": 40_000}})
        self.master()

    def command(self, words: str, text: str = "") -> str:
        """An operator repeats a command that has failed."""
        attempts = []

        def has_ended() -> bool:
            attempts.append(self.run(words, text=text, code=None))
            return attempts[-1].returncode in (0, 2)

        poll(has_ended, PATIENCE_SECONDS, 1)
        done = attempts[-1]
        assert done.returncode == 0, f"cafmq {words} failed:\n{done.stdout[-2000:]}{done.stderr[-2000:]}"
        return done.stdout

    def master(self) -> int:
        """Waits until the cluster is healthy, and all replicas are in sync."""
        self.command("cluster show")
        return self.await_master(len(REPLICAS))

    def start_clients(self, rate: float) -> None:
        self.replayed_max = int(self.retention * rate / 4)  # half of what a topic retains
        self.command(f"topic create orders --type fifo --retention {self.retention}s")
        self.command(f"topic create events --retention {self.retention}s")
        self.command("group set fifo --fifo on --retries 1")
        for group in GROUPS:
            self.command(f"group set {group}")
            self.command(f"group lane create {group} {lane_of(group)} --percent 30")
        classes = sdks.compile_java(self.folder, sdks.grpc_jars(), pathlib.Path(__file__).with_name("Soak.java"))
        self.clients["sdk"] = self.spawn(*sdks.JAVA, *classes, "Soak", self.address, int(2000 / rate), MESSAGE_GROUPS, name="clients",
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        for group in GROUPS:
            self.start_consumer(group, group)
            self.start_consumer(group, lane_of(group))

    def tell_sdk(self, line: str) -> None:
        print(line, file=self.clients["sdk"].stdin, flush=True)
        while (response := self.clients["sdk"].stdout.readline()) != "done\n":
            if not response:
                raise AssertionError("the gRPC client has exited")

    def start_consumer(self, family: str, group: str) -> None:
        """A group and its lane append to one file, which so has the order of their deliveries."""
        topic, options = GROUPS[family]
        if options is None:
            self.tell_sdk(f"start {group} {family}.got")
            return
        if former := self.clients.get(group):
            former.send_signal(self.random.choice([signal.SIGINT, signal.SIGKILL]))
            former.wait(PATIENCE_SECONDS)
        with (self.folder / f"{family}.got").open("a") as out:
            self.clients[group] = self.spawn(PROGRAM, "consume", topic, "--group", group, "--from", "first", *options, "-n", self.address,
                                             name="clients", stdout=out)

    # -- the changes

    def change_lane(self) -> None:
        group = self.random.choice(list(GROUPS))
        share = f"--percent {self.random.choice([0, 20, 50, 100])}"
        if self.lane_state(group) not in ("open", "absent"):
            self.command(f"group lane create {group} {lane_of(group)} {share}")
        else:
            names = f"{group} {lane_of(group)}"
            self.command(self.random.choice([f"group lane close {names}", f"group lane set {names} {share}"]))

    def change_queues(self) -> None:
        self.command(f"topic update {self.random.choice(['orders', 'events'])} --queues {self.random.randint(2, 8)}")

    def change_client(self) -> None:
        group = self.random.choice(list(GROUPS))
        self.start_consumer(group, self.random.choice([group, lane_of(group)]))

    def change_topic_and_group(self) -> None:
        name = f"passing{self.changes.total()}"
        self.command(f"topic create {name}")
        self.command(f"produce {name}", "one\n")
        if self.command(f"consume {name} --group {name} --from first --count 1 --idle-exit 30") != "one\n":
            raise AssertionError(f"group {name} got another message")
        self.command(f"group delete {name} --yes")
        self.command(f"topic delete {name} --yes")

    def replay(self) -> None:
        """Other consumers rarely read the tier. Without this, a replica could start its tier threads and fill its cache late in the run."""
        group = f"replay{self.changes.total()}"
        queues = map(json.loads, self.command("topic show events --json").splitlines())  # no new group reads removed queues
        count = min(sum(one["maxOffset"] - one["minOffset"] for one in queues if "r" in one["perm"]), self.replayed_max) or 1
        assert len(self.command(f"consume events --group {group} --from first --count {count} --idle-exit 30").splitlines()) == count
        self.command(f"group delete {group} --yes")

    def change_master(self) -> None:
        """Only the first replica is killed, so that the memory of the others is that of the whole run."""
        master = self.master()
        if master != REPLICAS[0]:
            self.command(f"cluster promote broker-a {self.random.choice([one for one in REPLICAS if one != master])}")
            return
        self.nodes[f"broker-{master}"].kill()
        time.sleep(self.random.uniform(0, 8))
        self.nodes[f"broker-{master}"].start()

    def keep_changing(self, seconds: int) -> None:
        changes = [self.change_lane] * 3 + [self.change_client] * 2
        changes += [self.change_queues, self.change_topic_and_group, self.change_master, self.replay]
        begin = time.monotonic()
        while time.monotonic() < begin + seconds:
            self.random.shuffle(changes)
            for change in changes:
                time.sleep(CHANGE_SECONDS)
                change()
                self.changes[change.__name__] += 1
                self.note_memory()
            print(f"{time.monotonic() - begin:5.0f} s: unconsumed { {group: len(self.missing(group)) for group in GROUPS} }, "
                  f"MiB {[one[-1] // MIB for one in self.memory.values()]}", flush=True)

    # -- the checks

    def note_memory(self) -> None:
        for name, process in ({name: node.process for name, node in self.nodes.items()} | self.clients).items():
            if process.poll() is not None:
                raise AssertionError(f"{name} has exited with {process.returncode}")
            if name.startswith(("name-server", "broker")):
                status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
                self.memory[name].append(1024 * int(re.findall(r"RssAnon:\s*(\d+)", status)[0]))

    def lane_state(self, group: str) -> str:
        return str(json.loads(self.command(f"group show {group} --json"))["lanes"][1]["state"])

    def missing(self, group: str) -> set[int]:
        return set(numbers_in(self.folder / f"{GROUPS[group][0]}.sent")) - set(numbers_in(self.folder / f"{group}.got"))

    def judge(self, seconds: int) -> list[tuple[str, bool, Any]]:
        self.tell_sdk("stop")
        for group in GROUPS:
            self.command(f"group lane close {group} {lane_of(group)}")
        poll(lambda: not any(map(self.missing, GROUPS)) and all(self.lane_state(one) == "closed" for one in GROUPS), PATIENCE_SECONDS, 1)
        results: list[tuple[str, bool, Any]] = []
        for group, (topic, _) in GROUPS.items():
            sent, missing = len(numbers_in(self.folder / f"{topic}.sent")), sorted(self.missing(group))
            results.append((f"{group} has every message", sent > 0 and not missing, f"{sent} sent, missing {missing[:10]}"))
            if topic == "orders":
                early = overtaking(numbers_in(self.folder / f"{group}.got"))
                results.append((f"{group} keeps the order", not early, f"early {early[:10]}"))
            results.append((f"{group} has no handover", (state := self.lane_state(group)) == "closed", state))
        objects = sum(one.is_file() for one in (self.folder / "tier").rglob("*"))
        results.append(("the tier is in use", objects > 0, f"{objects} objects"))
        if seconds < MEMORY_SECONDS_MIN:
            print(f"retention and memory are not judged in less than {MEMORY_SECONDS_MIN} s")
            return results
        oldest = int(self.command("consume events --group late --from first --count 1 --idle-exit 30").split()[0])
        results.append(("messages have expired", oldest > 100, f"a new group begins at {oldest}"))
        for name, samples in self.memory.items():
            fifth = len(samples) // 5
            middle, end = (statistics.median(part) / MIB for part in (samples[2 * fifth:3 * fifth], samples[-fifth:]))
            results.append((f"the memory of {name} levels off", end <= 1.1 * middle + 4,
                            f"{middle:.0f} MiB in the middle, {end:.0f} at the end"))
        return results


def test_changes_under_load(options):
    seed, seconds = random.randrange(10**6) if options.seed is None else options.seed, options.seconds or 3600
    print(f"seed {seed}", flush=True)
    with Soak(seed, seconds) as soak:
        soak.start_nodes()
        soak.start_clients(options.rate)
        soak.keep_changing(seconds)
        results = soak.judge(seconds)
        print(dict(soak.changes), "\n", *(verdict(*one) for one in results), sep="", end="")
        assert [(name, details) for name, is_ok, details in results if not is_ok] == []
