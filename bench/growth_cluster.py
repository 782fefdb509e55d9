"""The cluster of `cafmq cluster init` on three loopback addresses of a private network, with tables of chosen sizes."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import argparse
import collections
import contextlib
import json
import pathlib
import resource
import secrets
import signal
import ssl
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import growth_requests as wire
import ours
from harness.namespaces import private_network
from harness.node import Node
from harness.waiting import wait_for
from lib import machine
from lib.processes import BenchError, run_to_end

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
NAME_SERVER_PORT, PROXY_PORT, BROKER_PORT, CONSOLE_PORT = 9876, 8080, 10911, 9881
WAIT_SECONDS = 120
TIMERS_PER_STEP = 10_000


class Cluster:
    def __init__(self, folder: pathlib.Path, program: str, store: dict[str, Any], cleanup: contextlib.ExitStack, io_threads: int) -> None:
        self._io_threads = io_threads
        self._files, self._program, self._store, self._cleanup = folder / "cluster", program, store, cleanup
        self.user = "shop", secrets.token_hex(16)
        self._sizes: dict[str, int] = collections.defaultdict(int)
        run_to_end([program, "cluster", "init", str(self._files), "--hosts", ",".join(HOSTS)], timeout_seconds=WAIT_SECONDS)
        self.authority = str(self._files / "operator/security/authority.pem")
        self._tls = ssl.create_default_context(cafile=self.authority)
        self.name_servers = {host: self._start_node(host, "name-server") for host in HOSTS}
        self.brokers = {host: self._start_node(host, wire.BROKER) for host in HOSTS}
        self.await_replicas()
        (folder / "password").write_text(self.user[1])
        self.command("user", "create", "shop", "--password-file", str(folder / "password"))
        for kind in ("Topic", "Group", "Cluster"):
            self.command("acl", "allow", "shop", f"{kind}:*", "All")
        for topic in ("orders", "timeouts"):
            self.command("topic", "create", topic, "--queues", str(wire.QUEUES))

    def _start_node(self, host: str, name: str) -> Any:
        home = self._files / host
        node = Node(name, home, program=self._program, seconds=WAIT_SECONDS)
        settings = json.loads(node.file.read_text().replace("/var/lib/cafmq", f"{home}/data").replace("/etc/cafmq", str(home)))
        settings.setdefault("node", {}).update(ioThreads=self._io_threads, busyPollMicros=0)
        settings.get("store", {}).update(self._store)
        self._cleanup.callback(node.kill)
        return node.configure(settings).start()

    def command(self, *words: str) -> str:
        return "\n".join(run_to_end([self._program, *words, "--config", f"{self._files}/operator/security/operator.json"],
                                    timeout_seconds=WAIT_SECONDS))

    def _show(self) -> list[Any]:
        with contextlib.suppress(BenchError):  # while nodes start
            return [json.loads(line) for line in self.command("cluster", "show", "--json").splitlines() if line.startswith("{")]
        return []

    def await_replicas(self) -> None:
        """Sets `master` and `epoch` once all replicas are in sync."""
        def is_complete() -> bool:
            rows = self._show()
            elected = [one for row in rows for one in row.get("masters", []) if len(one["inSync"]) == len(HOSTS)]
            if not elected or sorted(row["duty"] for row in rows if "duty" in row) != ["master", "slave", "slave"]:
                return False
            self.master: str = next(row["address"] for row in rows if row.get("duty") == "master").partition(":")[0]
            self.epoch: int = elected[0]["epoch"]
            return True

        wait_for(is_complete, "three replicas in sync", WAIT_SECONDS, 1)

    def promote(self, host: str) -> None:
        self.command("cluster", "promote", wire.BROKER, str(HOSTS.index(host) + 1))

    def switch_over(self) -> None:
        self.promote(HOSTS[(HOSTS.index(self.master) + 1) % len(HOSTS)])

    def connect(self, port: int = BROKER_PORT) -> wire.Connection:
        """To the master's machine."""
        return self._cleanup.enter_context(contextlib.closing(wire.Connection(self.master, port, self._tls, self.user)))

    def scrape(self, host: str) -> Iterator[str]:
        """In pieces of whole lines, because work on one long text would stall the threads that measure pauses."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self._tls))
        with opener.open(f"https://{host}:{CONSOLE_PORT}/metrics", timeout=WAIT_SECONDS) as response:
            while piece := response.read(1 << 16):
                yield (piece + response.readline()).decode()

    def _missing(self, table: str, size: int) -> range:
        missing = range(self._sizes[table], size)
        self._sizes[table] += len(missing)
        return missing

    def grow_definitions(self, topics: int, groups: int, lanes: int = 0) -> None:
        """Each queue has a message, each group has offsets in one topic, and each lane has a parent of its own."""
        master, queues = self.connect(), range(wire.QUEUES)
        new = self._missing("topics", topics)
        master.fill(wire.set_topic(f"topic-{i}") for i in new)
        master.fill(wire.send(f"topic-{i}", queue) for i in new for queue in queues)
        for prefix, count in (("group", groups), ("parent", lanes)):
            new = self._missing(prefix, count)
            master.fill(wire.set_group(f"{prefix}-{i}") for i in new)
            master.fill(wire.commit(f"{prefix}-{i}", f"topic-{i % topics}", queue) for i in new for queue in queues)
        master.fill(wire.set_lane(f"lane-{i}", f"parent-{i}", 5) for i in self._missing("lanes", lanes))

    def grow_timers(self, waiting: int, recalled: int) -> None:
        master = self.connect()
        for table, size in (("waiting", waiting), ("recalled", recalled)):
            new = self._missing(table, size)
            for first in range(0, len(new), TIMERS_PER_STEP):
                receipts = master.fill(wire.timer("timeouts", wire.DAY_SECONDS) for _ in new[first:first + TIMERS_PER_STEP])
                if table == "recalled":
                    master.fill(wire.recall("timeouts", one) for one in receipts)


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive whole number")
    return int(text)


@contextlib.contextmanager
def running_cluster(options: argparse.Namespace) -> Iterator[Cluster]:
    with private_network(), contextlib.ExitStack() as cleanup:
        folder = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="cafmq-bench-growth-", dir=options.work))
        yield Cluster(pathlib.Path(folder).resolve(), str(pathlib.Path(options.program).resolve()), options.store, cleanup,
                      getattr(options, "io_threads", 4))


def run_benchmark(parser: argparse.ArgumentParser, meets_targets: Callable[[Cluster, argparse.Namespace], bool]) -> int:
    """Returns the exit code."""
    parser.add_argument("--program", default=str(ours.PROGRAM), help="the built cafmq (default build/cafmq)")
    parser.add_argument("--work", metavar="DIR", help="where the stores are written")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    print(f"machine: {machine.describe(options.work or '/tmp')}", flush=True)
    try:
        with running_cluster(options) as cluster:
            return 0 if meets_targets(cluster, options) else 1
    except (BenchError, AssertionError, OSError) as error:  # the harness reports timeouts as failed assertions
        print(error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
