"""What demo.sh shows: runs the program's own commands as processes, watches them, and judges by what they print."""

import base64
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

from harness.cluster import Cluster
from harness.waiting import wait_for

TOPIC = "licence"
WORKERS = ["worker-1", "worker-2", "worker-3"]
VICTIM = "worker-2"
READER = "reader"
SEND_SECONDS = 4  # the file is sent evenly over this time, so that there is a half way
SHORT_SECONDS, LONG_SECONDS = 20, 120
TAGS = [r"blank=^\s*$", r"title=^ {4,}\S", r"section=^ *[0-9]+\. ", "text=."]


class Demo:
    def __init__(self, cluster, file):
        self.cluster = cluster
        self.file = pathlib.Path(file)
        self.directory = cluster.folder
        self.processes = {}
        self.outputs = {}
        self.on_terminal = sys.stderr.isatty()

    # --- processes -----------------------------------------------------------------------------------------------

    def start(self, name, *words):
        self.processes[name] = self.cluster.spawn(*self.cluster.command_line(*words), name=name)
        self.outputs[name] = Output(self.directory / f"{name}.out")

    def wait(self, what, is_so, seconds=SHORT_SECONDS, alive=()):
        """Until is_so() is true; it is asked again at least every 20 ms. Fails when the time is over or a process ended."""
        def checked():
            answer = is_so()
            for name in alive:
                if not answer and self.processes[name].poll() is not None:
                    raise AssertionError(f"{name} ended with {self.processes[name].returncode}: {self.log_of(name)}")
            return answer

        return wait_for(checked, what, seconds, 0.02)

    def log_of(self, name):
        return (self.directory / f"{name}.log").read_text(errors="replace").strip()[-2000:]

    # --- the story -----------------------------------------------------------------------------------------------

    def run(self):
        lines = [line for line in re.split(rb"(?<=\n)", self.file.read_bytes()) if line]
        if not lines:
            raise AssertionError(f"{self.file} is empty")
        say(f"a node with name server and broker, store in {self.directory}/store")
        node = self.cluster.standalone()
        self.cluster.run(f"topic create {TOPIC} --queues 4")
        say("three workers share the group workers; one reader broadcasts")
        self.start_consumers()
        before = self.owners()
        say(f"sending {len(lines):,} lines of {self.file}; {VICTIM} is killed half way")
        moved_after, sent_after = self.send_and_kill(len(lines))
        after = self.owners()
        self.await_consumed(len(lines))
        for process in self.processes.values():
            process.terminate()
            process.wait(SHORT_SECONDS)
        node.stop(SHORT_SECONDS)
        self.report(len(lines), before, after, moved_after, sent_after)
        self.compare(lines)

    def start_consumers(self):
        for name in WORKERS:
            self.start(name, "consume", TOPIC, "--group", "workers", "--from", "first", "--json", "--set", f"instanceName={name}")
        self.start(READER, "consume", TOPIC, "--group", "readers", "--mode", "broadcasting", "--from", "first", "--json",
                   "--set", f"instanceName={READER}", "--set", f"offsetStoreDir={self.directory}/offsets")
        self.wait("each worker has a queue", lambda: len(set(self.owners().values()) & set(WORKERS)) == len(WORKERS),
                  alive=[*WORKERS, READER])

    def owners(self):
        """Which worker consumes each queue; None while nobody does."""
        described = self.cluster.ask("group show workers", code=(0, 3))
        found = {}
        for queue in described[0]["queues"] if described else []:
            if queue["topic"] == TOPIC:
                found[queue["queueId"]] = next((name for name in WORKERS if name in queue["owner"]), None)
        return found

    def send_and_kill(self, total):
        rules = [word for rule in TAGS for word in ("--tag-if", rule)]
        begin = time.monotonic()
        self.start("producer", "produce", TOPIC, "--file", str(self.file), "--keep-line-ends", "--key-line-numbers", *rules, "--mode",
                   "async", "--rate", str(max(total / SEND_SECONDS, 50)), "--json")
        self.wait("half of the lines are stored", lambda: self.progress(total) >= total / 2, LONG_SECONDS)
        self.processes[VICTIM].kill()
        self.processes[VICTIM].wait()
        killed = time.monotonic()
        self.wait("the killed worker's queues have new owners",
                  lambda: len(self.owners()) == 4 and all(owner not in (None, VICTIM) for owner in self.owners().values()))
        moved_after = time.monotonic() - killed
        self.wait("all lines are stored", lambda: self.progress(total) >= total and self.processes["producer"].poll() is not None,
                  LONG_SECONDS)
        failed = [receipt for receipt in self.outputs["producer"].records() if receipt["status"] != "SEND_OK"]
        if failed or self.processes["producer"].returncode != 0:
            raise AssertionError(f"{len(failed)} lines were not stored: {self.log_of('producer')}")
        return moved_after, time.monotonic() - begin

    def progress(self, total):
        sent = len(self.outputs["producer"].records())
        if self.on_terminal:
            counts = ", ".join(f"{name} {len(self.outputs[name].records()):,}" for name in [*WORKERS, READER])
            print(f"\r\033[Kstored {sent:,} of {total:,}; consumed: {counts}", end="", file=sys.stderr, flush=True)
        return sent

    def await_consumed(self, total):
        def distinct(names):
            return len({(m["queueId"], m["queueOffset"]) for name in names for m in self.outputs[name].records()})
        self.wait("everything is consumed in both groups",
                  lambda: self.progress(total) and distinct(WORKERS) == total and distinct([READER]) == total, LONG_SECONDS)
        if self.on_terminal:
            print("\r\033[K", end="", file=sys.stderr, flush=True)

    # --- what came of it -----------------------------------------------------------------------------------------

    def report(self, total, before, after, moved_after, sent_after):
        rows = [("group", "member", "lines", "lines/s", "queues before", "queues after", "")]
        for name in [*WORKERS, READER]:
            messages = self.outputs[name].records()
            times = [message["storeTimestamp"] for message in messages]
            seconds = (max(times) - min(times)) / 1000 if len(times) > 1 else 0
            rate = f"{len(messages) / seconds:,.0f}" if seconds else "-"
            group = "readers" if name == READER else "workers"
            owned = [queues_of(table, name) if name != READER else "all" for table in (before, after)]
            rows.append((group, name, f"{len(messages):,}", rate, *owned, "killed half way" if name == VICTIM else ""))
        print(table(rows))
        took = {after[queue] for queue, owner in before.items() if owner == VICTIM}
        print(f"\n{total:,} lines stored in {sent_after:.1f} s; the queues of {VICTIM} ({queues_of(before, VICTIM)}) were with "
              f"{' and '.join(sorted(took))} {moved_after * 1000:,.0f} ms after it was killed")
        tags = {}
        for message in self.outputs[READER].records():
            tags[message["tags"]] = tags.get(message["tags"], 0) + 1
        print("tags: " + ", ".join(f"{tag} {count:,}" for tag, count in sorted(tags.items())))

    def compare(self, lines):
        for group, names in (("workers", WORKERS), ("readers", [READER])):
            by_number = {}
            received = 0
            for name in names:
                for message in self.outputs[name].records():
                    received += 1
                    by_number[int(message["keys"])] = body_of(message)
            rebuilt = self.directory / f"rebuilt-by-{group}"
            rebuilt.write_bytes(b"".join(by_number[number] for number in sorted(by_number)))
            if subprocess.run(["cmp", str(self.file), str(rebuilt)], check=False).returncode != 0:
                raise AssertionError(f"{rebuilt} differs from {self.file}")
            again = received - len(lines)
            print(f"the file rebuilt by {group} is identical" + (f" ({again:,} lines came twice, after the kill)" if again else ""))


class Output:
    """The JSON lines that a process has written so far; a torn last line is not there yet."""

    def __init__(self, path):
        self._path = path
        self._read_to = 0
        self._records = []

    def records(self):
        with open(self._path, "rb") as file:
            file.seek(self._read_to)
            text = file.read()
        whole = text[:text.rfind(b"\n") + 1]
        self._read_to += len(whole)
        self._records += [json.loads(line) for line in whole.splitlines()]
        return self._records


def body_of(message):
    if "bodyBase64" in message:
        return base64.b64decode(message["bodyBase64"])
    return message["body"].encode()


def queues_of(owners, name):
    return " ".join(str(queue) for queue, owner in sorted(owners.items()) if owner == name) or "-"


def table(rows):
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    return "\n".join("  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows)


def say(sentence):
    print(f"\033[1m== {sentence}\033[0m" if sys.stdout.isatty() else f"== {sentence}", flush=True)


def main():
    with Cluster(program=os.path.abspath(sys.argv[1]), seconds=LONG_SECONDS) as cluster:
        try:
            Demo(cluster, os.path.abspath(sys.argv[2])).run()
        except (AssertionError, subprocess.TimeoutExpired) as problem:
            cluster.keep_in = pathlib.Path(tempfile.mkdtemp(prefix="cafmq-demo-"))
            print(f"demo: {problem}; see {cluster.keep_in}", file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    os.environ.pop("NAMESRV_ADDR", None)
    sys.exit(main())
