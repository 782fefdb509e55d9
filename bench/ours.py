"""CafMQ measured as its peers are. Every command line and every key of its output stands in this file."""

import functools
import time

from harness import ports
from harness.commands import PROGRAM, call
from harness.single_node import SingleNode
from lib import machine, script
from lib.processes import APART, SHARED, BenchError, cpu_seconds, memory_bytes, parsed
from peers.peer import Peer

TOPIC = "orders"
QUEUES = 4
SIZES = (100, 1024)
BATCH = 16
BATCH_SIZES = (100, 128, 1024)
QUEUE_COUNTS = (4, 400, 40_000)
LATENCY_RATE = 2000  # as in peers/rocketmq.py
GIB = 1 << 30
RECOVERY_LOG_BYTES = GIB
MEASUREMENT_DISK_BYTES = 8 << 30
# A client may take this much longer than it was told to measure.
CLIENT_SLACK_SECONDS = 60


class CommandLines:
    """How the program is called."""

    @staticmethod
    def send(size, senders, mode, seconds, verb="send"):
        """`mode`: sync, pipelined, batched or transaction; actors, transaction-actors: by actors, not threads."""
        by_actors = {"actors": "sync", "transaction-actors": "transaction"}
        how = f"{by_actors[mode]} --actors" if mode in by_actors else mode
        return f"bench {verb} {TOPIC} --size {size} --senders {senders} --mode {how} --batch {BATCH} --seconds {seconds} --json"

    @staticmethod
    def consume(count):
        """Reads `count` messages from the first one on."""
        return f"bench consume {TOPIC} --group bench_readers --from first --count {count} --json"

    @staticmethod
    def latency(size, rate, seconds):
        return f"bench latency {TOPIC} --size {size} --rate {rate} --seconds {seconds} --json"

    @staticmethod
    def result(lines):
        """The last JSON object that a client printed: messages, messagesPerSecond, failed; latency: p50Ms, ..."""
        if found := next(filter(None, map(parsed, reversed(lines))), None):
            return found
        raise BenchError(f"cafmq bench printed no result: {' | '.join(lines[-3:])}")


class Ours(Peer):
    """The same measurements, under the same names, as the classes in peers/. Each round has a server of its own."""

    name = "CafMQ"
    disk_bytes = MEASUREMENT_DISK_BYTES

    def __init__(self, work_directory=None, program=PROGRAM):
        super().__init__(work_directory)
        self._program = program
        self._processors = SHARED

    def _new_cluster(self):
        return SingleNode(program=self._program, parent=self.work_directory, seconds=120)

    def measurements(self):
        found = {"start": self._start}
        for size in SIZES:
            for label, senders, mode in (("sync-1", 1, "sync"), ("sync-64", 64, "sync"),
                                         ("pipelined", 1, "pipelined")):
                found[f"send-{label}-{size}"] = functools.partial(self._send, size, senders, mode)
                found[f"e2e-{label}-{size}"] = functools.partial(self._end_to_end, size, senders, mode)
            found[f"transactions-32-{size}"] = functools.partial(self._send, size, 32, "transaction")
            found[f"transactions-actors-32-{size}"] = functools.partial(self._send, size, 32, "transaction-actors")
            found[f"send-actors-64-{size}"] = functools.partial(self._send, size, 64, "actors")
            found[f"send-sync-64-apart-{size}"] = functools.partial(self._send, size, 64, "sync", processors=APART)
            for label, mode in (("sync", "sync"), ("actors", "actors")):
                found[f"flush-{label}-64-{size}"] = functools.partial(self._send, size, 64, mode, flush="SYNC_FLUSH")
            found[f"consume-tail-{size}"] = functools.partial(self._consume, size, cold=False)
            found[f"consume-cold-{size}"] = functools.partial(self._consume, size, cold=True)
            found[f"latency-{size}"] = functools.partial(self._latency, size)
        for size in BATCH_SIZES:
            found[f"send-batched-{size}"] = functools.partial(self._send, size, 1, "batched")
            found[f"e2e-batched-{size}"] = functools.partial(self._end_to_end, size, 1, "batched")
        found["recovery"] = self._recovery
        for count in QUEUE_COUNTS:
            found[f"queues-{count}"] = functools.partial(self._queues, count)
        return found

    def prepare(self):
        script.require_built(self._program)

    def stop(self):
        super().stop()
        self._processors = SHARED

    # --- parts -------------------------------------------------------------------------------------------------

    def _launch(self, flush="ASYNC_FLUSH", queues=QUEUES):
        """Starts a node on the measurement's store; seconds from exec until it said that it serves."""
        seconds = self.cluster.boot(f"store.flushDiskType={flush}", wrapper=self._processors.server)
        if not ports.accepts(int(self.cluster.address.rpartition(":")[2])):
            raise BenchError("cafmq said that it serves, but its name server's port refuses connections")
        if queues is not None:
            self.cluster.run(f"topic create {TOPIC} --queues {queues}")
        return seconds

    def _client(self, line, seconds):
        command = [*self._processors.client, *self.cluster.command_line(line)]
        return CommandLines.result(call(*command, seconds=seconds + CLIENT_SLACK_SECONDS).splitlines())

    def _figure(self, result, cpu_before, **beside):
        cpu = cpu_seconds(self.cluster.server.pid) - cpu_before
        memory = memory_bytes(self.cluster.server.pid)
        messages = result["messages"]
        return {"unit": "msg/s", "value": result["messagesPerSecond"],
                "brokerCpuSecondsPerMillion": cpu / messages * 1e6 if messages else None,
                "rssBytes": memory["rss"], "anonBytes": memory["anon"], "messages": messages,
                "failed": result.get("failed", 0), **beside}

    # --- measurements ------------------------------------------------------------------------------------------

    def _start(self, quick):
        seconds = self._launch(queues=None)
        time.sleep(1)
        memory = memory_bytes(self.cluster.server.pid)
        return {"unit": "ms", "value": seconds * 1e3, "rssBytes": memory["rss"], "anonBytes": memory["anon"]}

    def _warm_then_measure(self, command, quick):
        warm_seconds, seconds = (1, 3) if quick else (3, 15)
        self._client(command(warm_seconds), warm_seconds)
        cpu_before = cpu_seconds(self.cluster.server.pid)
        return self._figure(self._client(command(seconds), seconds), cpu_before)

    def _send(self, size, senders, mode, quick, flush="ASYNC_FLUSH", processors=SHARED):
        self._processors = processors
        self._launch(flush)
        return self._warm_then_measure(lambda seconds: CommandLines.send(size, senders, mode, seconds), quick)

    def _end_to_end(self, size, senders, mode, quick):
        self._launch()
        return self._warm_then_measure(lambda seconds: CommandLines.send(size, senders, mode, seconds, "end-to-end"), quick)

    def _consume(self, size, quick, cold):
        """Fills the log, then reads all of it; a cold log was dropped from the page cache over a restart."""
        self._launch()
        fill_seconds = 3 if quick else 15
        filled = self._client(CommandLines.send(size, 1, "batched", fill_seconds), fill_seconds)
        if cold:
            self.cluster.server.stop()
            machine.settle()
            machine.drop_from_page_cache(self.cluster.store)
            self._launch(queues=None)
        cpu_before = cpu_seconds(self.cluster.server.pid)
        result = self._client(CommandLines.consume(filled["messages"]), 120)
        return self._figure(result, cpu_before)

    def _latency(self, size, quick):
        self._launch()
        seconds = 5 if quick else 30
        self._client(CommandLines.latency(size, LATENCY_RATE, 1), 1)
        result = self._client(CommandLines.latency(size, LATENCY_RATE, seconds), seconds)
        return {"unit": "ms", "value": result["p99Ms"], "rate": LATENCY_RATE,
                **{key: result[key] for key in ("p50Ms", "p99Ms", "p999Ms", "messages")}}

    def _recovery(self, quick):
        """How much longer a start takes after SIGKILL, per GB of log."""
        empty_seconds = self._launch()
        begin = time.monotonic()
        while machine.directory_bytes(self.cluster.store) < RECOVERY_LOG_BYTES:
            self._client(CommandLines.send(1024, 1, "batched", 2), 2)
            if time.monotonic() - begin > 180:
                raise BenchError("a log of 1 GB was not written within 180 s")
        self.cluster.server.kill()
        log_bytes = machine.directory_bytes(self.cluster.store)
        machine.settle()
        seconds = self._launch(queues=None)
        return {"unit": "s/GB", "value": max(0.0, seconds - empty_seconds) / (log_bytes / GIB),
                "restartMs": seconds * 1e3, "emptyStartMs": empty_seconds * 1e3, "logBytes": log_bytes}

    def _queues(self, count, quick):
        self._launch(queues=count)
        return self._warm_then_measure(lambda seconds: CommandLines.send(100, 64, "sync", seconds), quick) | {"queues": count}
