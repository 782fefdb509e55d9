"""The servers of bench/operations, and what they confirm."""

import contextlib
import http.client
import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from harness.loopback import LoopbackCluster
from harness.ports import LOOPBACK, free_port
from operations_table import COMPRESSED_FROM_BYTES, Effect, Operation

PATIENCE_MS = 60_000  # a busy machine must not cause timeouts and retries
STORE = {"flushDiskType": "ASYNC_FLUSH", "scanBytesPerSecond": 0, "messageDelayLevel": " ".join(["1s"] * 18)}
MARK = "body-"  # begins each body that a consumer should get

STORED = 'rocketmq_messages_in_total topic="{}"'
SCHEDULED = "rocketmq_timing_messages"
# For each effect: a metric, perhaps with a label, and its change for each message.
CHANGES = {
    Effect.STORED: {STORED.format("{topic}"): 1},
    Effect.SCHEDULED: {SCHEDULED: 1},
    Effect.UNSCHEDULED: {SCHEDULED: -1},
    Effect.RECALLED: {STORED.format("rmq_sys_wheel_timer"): 2, SCHEDULED: 0},
    Effect.ROLLED_BACK: {"rocketmq_rollback_messages_total": 1},
    Effect.REPEATED: {"cafmq_repeated_messages_total": 1},
    Effect.REDELIVERED: {STORED.format("%RETRY%{group}"): 1},
    Effect.DEAD: {STORED.format("%DLQ%{group}"): 1},
}


@dataclass(frozen=True)
class Job:
    """What a client does in one round."""

    operation: Operation
    call: str
    topic: str
    group: str
    count: int
    size: int
    width: int
    mark: str = MARK

    def expand(self, text: str) -> str:
        return text.format(topic=self.topic, group=self.group, count=self.count)


def metric_sum(metrics: str, selector: str) -> float:
    name, _, label = selector.partition(" ")
    return sum(float(line.rpartition(" ")[2]) for line in metrics.splitlines() if line.startswith(name + "{") and label in line)


class OperationsCluster(LoopbackCluster):
    """A name server with its proxies, and a broker."""

    def boot(self, store: Mapping[str, object], protocol: str) -> None:
        self._protocol = protocol
        node = {"sendTimeoutMs": PATIENCE_MS}
        proxy_port = free_port()
        self.proxy_address = f"{LOOPBACK}:{proxy_port}"
        self.name_server = self.add_name_server(proxyListenPort=proxy_port)
        self.master = self.add_replica("broker", STORE | dict(store), node, transactionTimeOut=10 * PATIENCE_MS)
        self.name_server.configure(json.loads(self.name_server.file.read_text()) | {"node": node}).start()
        self.master.configure(json.loads(self.master.file.read_text()) | {"console": {"listenPort": 0}}).start()
        self.master.wait_for(self.masters, "the registration of the broker")

    def client_environment(self, job: Job) -> dict[str, str]:
        """For the commands and the C++ clients."""
        option = job.operation.option
        file = Path(self.folder, "client.json")
        file.write_text(json.dumps({"client": {
            "namesrvAddr": self.address, "protocol": self._protocol, "sendMsgTimeout": PATIENCE_MS, "mqClientApiTimeout": PATIENCE_MS,
            "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET", "offsetStoreDir": str(self.folder / "offsets"),
            "enableTrace": option == "trace", "compressMsgBodyOverHowmuch": COMPRESSED_FROM_BYTES if option == "compress" else 1 << 22}}))
        return self.environment | {"CAFMQ_CONFIG": str(file)}

    def metrics(self) -> str:
        address = self.master.ready["console"].removeprefix("http://")
        with contextlib.closing(http.client.HTTPConnection(address, timeout=self.seconds)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()

    def unconfirmed(self, job: Job, before: str) -> str:
        """The first effect of the job that the broker does not show, or "". `before` are the metrics at its start."""
        now = self.metrics()

        def change(selector: str) -> int:
            return round(metric_sum(now, job.expand(selector)) - metric_sum(before, job.expand(selector)))

        for effect in job.operation.effects:
            for selector, each in CHANGES.get(effect, {}).items():
                if change(selector) != each * job.count:
                    return f"{job.expand(selector)} changed by {change(selector)}, not by {each * job.count}"
            if effect is Effect.COMPRESSED:
                if change('rocketmq_throughput_in_total topic="{topic}"') >= job.count * job.size:
                    return "the bodies were not compressed"
            elif effect is Effect.TRACED:
                traces = self.ask("message find RMQ_SYS_TRACE_TOPIC --begin 0 --all", code=(0, 3))
                if (traced := sum(one["body"].count(f"\x01{job.topic}\x01") for one in traces)) != job.count:
                    return f"{traced} of {job.count} messages have a trace"
            elif effect is Effect.ACKNOWLEDGED:
                if lag := self.ask("group show", job.group)[0]["lag"]:
                    return f"{lag} of {job.count} messages are not acknowledged"
            elif effect is Effect.SETTLED and self.ask("dead-letter list --count 1", job.group, code=(0, 3)):
                return "a dead letter still waits"
        return ""
