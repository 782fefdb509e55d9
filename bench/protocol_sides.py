"""Two brokers behind RocketMQ's protocol, loaded by the same programs: Apache's own, and light ones of ours."""

import contextlib
import functools
import json
import resource

from harness import ports, remoting
from harness.commands import PROGRAM, run
from lib.processes import BenchError, CpuHistory, memory_bytes
from peers import remoting_load, remoting_request
from peers.rocketmq import QUEUES, SIZES, TOPIC, RocketMq

IDLE_CONNECTIONS = 10_000
FILES_OF_OTHERS = 200
LIGHT_MODES = {"sync": ("--senders", "64", "--actors"), "pipelined": ("--mode", "pipelined"),
               "transaction": ("--senders", "64", "--actors", "--mode", "transaction")}
LIGHT_CONSUMED = 2_000_000
UNDER_WAY = (64, 1024)


class Served(RocketMq):
    """A broker with what reaches it over RocketMQ's protocol; as it stands, Apache's."""

    def __init__(self, work_directory=None, program=PROGRAM):
        super().__init__(work_directory)
        self._program = str(program)

    def measurements(self):
        found = super().measurements()
        for size in SIZES:
            for mode, options in LIGHT_MODES.items():
                found[f"light-{mode}-{size}"] = functools.partial(self._light, size, options)
            found[f"light-consume-{size}"] = functools.partial(self._light_consumer, size)
            for count in UNDER_WAY:
                found[f"requests-{count}-{size}"] = functools.partial(self._requests, size, count)
        return found | {"idle-connections": self._idle_connections}

    def _light(self, size, options, quick):
        """Our own client speaks RocketMQ's protocol: it takes little of the machine, so the broker shows what it can."""
        self._launch()
        with CpuHistory(self._broker.pid) as cpu:
            for seconds in (3, 3) if quick else (20, 9, 9, 9):
                lines = []
                ended, result = self._run_light("send", "--size", str(size), *options, "--seconds", str(seconds))
                last = {"unit": "msg/s", "value": result["messagesPerSecond"], "failed": result["failed"],
                        "brokerCpuSecondsPerMillion":
                            cpu.between(ended - result["seconds"], ended) / result["messages"] * 1e6}
        return last

    def _requests(self, size, under_way, quick):
        """The broker alone: its client only copies bytes."""
        self._launch()
        for seconds in (3, 3) if quick else (20, 9, 9, 9):
            rate = remoting_load.send(self._broker_port, TOPIC, QUEUES, under_way=under_way, size=size, seconds=seconds)
        return {"unit": "msg/s", "value": rate}

    def _light_consumer(self, size, quick):
        """A warm broker gives new groups what it has stored."""
        self._launch()
        self._run_light("send", "--size", str(size), "--senders", "64", "--actors", "--count",
                        str(LIGHT_CONSUMED + LIGHT_CONSUMED // 10), "--seconds", "120")
        for _ in range(2 if quick else 4):
            _, result = self._run_light("consume", "--count", str(LIGHT_CONSUMED))
        return {"unit": "msg/s", "value": result["messagesPerSecond"]}

    def _run_light(self, command, *options):
        """When the program ended, and what it says at its end."""
        lines = []
        child = self.cluster.start_child([self._program, "bench", command, TOPIC, "-n", f"{ports.LOOPBACK}:{self._name_server_port}",
                                          "--set", "protocol=ROCKETMQ", *options, "--json"],
                                         on_line=lambda when, text: lines.append((when, text)))
        if child.wait(180) != 0:
            raise BenchError(f"the light client failed: {child.tail()}")
        ended, text = lines[-1]
        return ended, json.loads(text)

    def _idle_connections(self, quick):
        """What a connection costs the broker that has asked once and then says nothing."""
        count = IDLE_CONNECTIONS // 10 if quick else IDLE_CONNECTIONS
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if hard != resource.RLIM_INFINITY and hard < count + FILES_OF_OTHERS:
            raise BenchError(f"{count:,} connections need more open files than the {hard:,} that are allowed "
                             "(ulimit -Hn)")
        resource.setrlimit(resource.RLIMIT_NOFILE, (count + FILES_OF_OTHERS, hard))
        self._launch()
        before = memory_bytes(self._broker.pid)["anon"]
        with contextlib.ExitStack() as all_open:
            for number in range(count):
                heartbeat = {"clientID": f"idle-{number}", "producerDataSet": [{"groupName": "writers"}], "consumerDataSet": []}
                connection = all_open.enter_context(remoting.Connection(self._broker_port))
                connection.must(remoting.request(remoting_request.HEART_BEAT, heartbeat))
            after = memory_bytes(self._broker.pid)["anon"]
        return {"unit": "KiB", "value": (after - before) / count / 1024, "connections": count}


class CafMq(Served):
    """The same configuration files, given to `cafmq node`."""

    name = "CafMQ"

    def prepare(self):
        super().prepare()  # the programs that load it are Apache's
        run(self._program, "--version")

    def _serve(self, main_class, file, heap):
        return self.cluster.start_child([*self._processors.server, self._program, "node", "--rocketmq-conf", file])
