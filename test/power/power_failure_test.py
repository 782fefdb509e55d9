"""The cluster of `cafmq cluster init` loses power on all three machines at once, under load. Each has its stores on a loop device.

POWER_CUTS is the number of cuts for each file system. After a failure, the disks of the last cut and the logs are kept."""

import contextlib
import json
import os
import random
import re
import shutil
import tempfile
import time
import uuid
from collections import Counter
from pathlib import Path

import pytest
from harness import namespaces
from harness.cluster import Cluster
from harness.commands import bare_environment, expect, json_lines, run, whole_lines
from harness.loop_disk import MKFS, LoopDisk
from harness.node import relocated
from harness.waiting import poll, wait_for

CUTS = int(os.environ.get("POWER_CUTS", "30"))
HOSTS = [f"127.0.78.{number}" for number in (1, 2, 3)]
BROKER = "broker-a"
# Small files keep the images small, and let the log pass many segment boundaries.
SMALL_FILES = {"mappedFileSizeCommitLog": 1 << 20, "maxMessageSize": 1 << 16, "maxHashSlotNum": 10_000, "maxIndexNum": 200_000}
PRODUCERS = ("--size 100 --rate 500", "--size 1000 --rate 200", "--size 3000 --rate 50", "--size 100 --batch 8 --rate 400",
             "--size 300 --mode async --rate 1000")
READ_SECONDS = 30


class Loss(AssertionError):
    """A message is missing after a cut, or another one has its offset."""


def by_position(messages):
    return {(one["queueId"], one["queueOffset"]): one for one in messages}


class Output:
    """A client, and the JSON lines that it has printed so far."""

    def __init__(self, cluster, name, line):
        self._file, self._parsed = cluster.folder / f"{name}.out", []
        self._file.unlink(missing_ok=True)
        self.process = cluster.spawn(*cluster.command_line(line, "--json"), name=name)

    def lines(self):
        self._parsed += map(json.loads, whole_lines(self._file)[len(self._parsed):])
        return self._parsed

    def acknowledged(self):
        return [one for one in self.lines() if one["status"] == "SEND_OK"]

    def kill(self):
        self.process.kill()
        self.process.wait()


class Machines(Cluster):
    def install(self, kind, **store):
        self._boot_id = self.folder / "boot_id"
        self._boot_id.touch()
        self.enter_context(namespaces.private_mount("/proc/sys/kernel/random/boot_id", "--bind", self._boot_id))
        self.run("cluster init nodes --hosts", ",".join(HOSTS))
        self.disks = {host: LoopDisk(self.folder / f"disk-{host}", kind) for host in HOSTS}
        for host, disk in self.disks.items():
            disk.mount()
            self.callback(disk.unmount)
            for role in ("name-server", BROKER):
                file = self.folder / "nodes" / host / f"{role}.json"
                settings = json.loads(relocated(file, disk.folder))
                settings.get("store", {}).update(SMALL_FILES | store)
                self.add(f"{host}-{role}", settings, file=file)
        self.environment["CAFMQ_CONFIG"] = str(self.folder / "nodes/operator/security/operator.json")
        self.acknowledged, self.seen = [], {}
        self.boot()
        self.run("topic create orders")
        self.check_messages()

    def boot(self):
        """The nodes start in any order, and no operator helps."""
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        for node in random.sample(list(self.nodes.values()), len(self.nodes)):
            node.start()
        wait_for(self.masters, lambda: f"a master:\n{self.cafmq('cluster show', code=None)}{self.cafmq('doctor', code=None)}", self.seconds)
        self.await_master(len(HOSTS))

    def cut_power_under_load(self):
        """The clients outlive the servers, so they also record the responses that were on their way."""
        producers = [Output(self, f"producer-{number}", f"produce orders --count 100000000 {options}")
                     for number, options in enumerate(PRODUCERS)]
        before = len(self.consumer.lines())
        wait_for(lambda: all(one.acknowledged() for one in producers) and len(self.consumer.lines()) > before, "traffic", interval=0.02)
        time.sleep(random.uniform(0, 1.5))
        for node in self.nodes.values():
            expect(node.running(), f"{node.name} has exited:\n{node.tail()}")
        for node in self.nodes.values():
            node.pause()
        for node in self.nodes.values():
            os.waitid(os.P_PID, node.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        for disk in self.disks.values():
            disk.take_snapshot()
        for process in (*producers, self.consumer, *self.nodes.values()):
            process.kill()
        self.acknowledged += [receipt for one in producers for receipt in one.acknowledged()]
        self.seen |= by_position(self.consumer.lines())
        for disk in self.disks.values():
            disk.restore_snapshot()

    def check_messages(self):
        """A new group reads everything before any further send. It is the consumer of the next cut, too."""
        self.group = f"readers_{time.monotonic_ns()}"
        self.consumer = Output(self, "consumer", f"consume orders --from first --group {self.group}")
        wanted = by_position(self.acknowledged).keys() | self.seen.keys()
        poll(lambda: wanted <= by_position(self.consumer.lines()).keys(), READ_SECONDS)
        found = by_position(self.consumer.lines())

        def missing(messages, *keys):
            return [(position, one["msgId"]) for one in messages for position in by_position([one])
                    if any(found.get(position, {}).get(key) != one[key] for key in keys)]

        lost, retracted = missing(self.acknowledged, "msgId"), missing(self.seen.values(), "msgId", "body")
        if lost or retracted:
            raise Loss(f"{len(lost)} of {len(self.acknowledged)} acknowledged messages are not at their offsets, such as {lost[:3]}, "
                       f"and {len(retracted)} of {len(self.seen)} consumed ones, such as {retracted[:3]}; {len(found)} were read")

    def verify_stores(self, code):
        for host, disk in self.disks.items():
            done = run(self.program, "store", "verify", disk.folder / BROKER, "--json", code=code)
            lines = json_lines(done.stdout)
            notes = Counter(re.sub(r"\d+", "N", one["text"]) for one in lines if one["kind"] == "note")
            print(f"  store verify, {host}: exit code {done.returncode}", *(f"{count} x note: {text}" for text, count in notes.items()),
                  *(f"fault: {one['text']}" for one in lines if one["kind"] == "fault"), *done.stderr.splitlines(), sep="\n    ")

    def survive_cut(self, number):
        begin = time.monotonic()
        self.cut_power_under_load()
        print(f"\ncut {number}: {len(self.acknowledged):,} acknowledged and {len(self.seen):,} consumed so far")
        self.verify_stores(code=None)
        self.boot()
        former_group = self.group
        try:
            self.check_messages()
            self.run("group delete", former_group, "--yes", code=None)  # doctor would report it; the cut may have preceded its creation
        finally:
            for finding in self.ask("doctor", code=None):
                print(f"  doctor, {finding.get('weight')}: {finding.get('what')}")
        print(f"  nothing is lost; {time.monotonic() - begin:.1f} s")

    @contextlib.contextmanager
    def keeping_evidence(self):
        try:
            yield
        except Exception:
            kept = Path(tempfile.mkdtemp(prefix="cafmq-power-failure-"))
            run("cp", "-r", "--sparse=always", *(one for pattern in ("*.snapshot", "*.log", "*.out", "nodes")
                                                  for one in self.folder.glob(pattern)), kept)
            print(f"the disks of the last cut and the logs are in {kept}")
            raise


@pytest.fixture(params=list(MKFS))
def kind(request):
    if not (namespaces.IS_ROOT and Path("/dev/loop-control").exists() and shutil.which(MKFS[request.param][0])):
        pytest.skip(f"needs root, loop devices and {MKFS[request.param][0]}")
    return request.param


@pytest.fixture
def machines(private_network):
    with Machines(environment=bare_environment()) as result:
        yield result


def test_real_processes_lose_nothing_in_power_failures_of_all_three_machines(kind, machines):
    assert CUTS > 0, "POWER_CUTS must be at least 1"
    with machines.keeping_evidence():
        machines.install(kind)
        for number in range(1, CUTS + 1):
            machines.survive_cut(number)
        for node in reversed(machines.nodes.values()):
            node.stop()
        machines.verify_stores(code=0)


def test_the_same_cuts_lose_messages_with_the_asynchronous_flush(kind, machines):
    """So the cuts do discard what was not synced. One of them may come right after a flush."""
    machines.install(kind, flushDiskType="ASYNC_FLUSH")
    with pytest.raises(Loss, match=r"^[1-9]\d* of \d+ acknowledged") as loss:
        for number in range(1, 6):
            machines.survive_cut(number)
    print(f"  as expected: {loss.value}")
