"""The operations and interfaces of bench/operations, and the rows that follow from them."""

import dataclasses
import enum
import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

SIZES = (100, 16 << 10)
WIDTH, PIPELINED_WIDTH = 16, 1024  # requests in flight
BATCH_SIZE = 32  # as in the drivers
COMPRESSED_FROM_BYTES = 4096


class Kind(enum.Enum):
    SEND = enum.auto()
    CONSUME = enum.auto()
    COMMAND = enum.auto()  # its baseline is `consume`


class Effect(enum.Enum):
    """What the broker must confirm for each message."""

    STORED = enum.auto()
    SCHEDULED = enum.auto()
    UNSCHEDULED = enum.auto()
    RECALLED = enum.auto()  # scheduled, and then unscheduled
    ROLLED_BACK = enum.auto()
    REPEATED = enum.auto()
    COMPRESSED = enum.auto()
    TRACED = enum.auto()
    ACKNOWLEDGED = enum.auto()
    REDELIVERED = enum.auto()
    DEAD = enum.auto()
    SETTLED = enum.auto()  # no dead letter waits


class Stock(enum.Enum):
    """What the topic has before the measurement."""

    NOTHING = enum.auto()
    SAME = enum.auto()  # the operation has run once
    MESSAGES = enum.auto()
    MIXED = enum.auto()  # also a few messages that must not arrive
    DEAD_LETTERS = enum.auto()
    OPEN_TRANSACTIONS = enum.auto()


@dataclass(frozen=True)
class Operation:
    name: str
    kind: Kind
    call: str  # for a command, its words
    properties: Mapping[str, str] = field(default_factory=dict)  # "text#64" is the text and the message's number modulo 64
    topic: str = ""  # options of `topic create`
    setup: str = ""  # a command that runs after the topic and the group exist
    store: Mapping[str, object] = field(default_factory=dict)  # settings of the broker
    stock: Stock = Stock.NOTHING
    filter: str = "*"
    language: str = "tag"
    listener: str = "succeeds"  # or "fails", or "fails-once"
    option: str = ""  # of the client: "compress" or "trace"
    effects: tuple[Effect, ...] = ()
    prints: bool = False  # a command prints each body
    reason: str = ""  # why it may cost over three times its baseline; only what the code or a profile confirms


UNIQUE = "#1000000000"
HOUR = {"TIMER_DELAY_SEC": "3600"}
ORDER = {"TAGS": "paid", "region": "eu", "price": "25", "kind": "book"}
OTHER_ORDER = {"TAGS": "open", "region": "us", "price": "5", "kind": "lamp"}
MESSAGE_GROUPS = {"__SHARDINGKEY": "customer-#64"}
PRIORITIES = {"_SYS_MSG_PRIORITY_": "#4"}
LITE_TOPICS = {"__LITE_TOPIC": "room-#64"}
ONE_KEY = {"KEYS": "order"}
ONE_TERM = "price > 10"
FIVE_TERMS = "price > 10 AND price < 100 AND region IN ('eu', 'ch') AND kind = 'book' AND TAGS IS NOT NULL"
JSON = "the client writes an object with all fields for each message"
TRANSACTION = "the half message and the decision are two requests in turn; a command has one in flight, so that its lines keep their order"
POP = "the broker tracks each message until its acknowledgement, and a consumer pops only what it can process at once"
REDELIVERY = "each message is a request of its own, and the broker searches the key index for an earlier redelivery"
RECALL = "each recall is a request of its own, which finds the timer and logs its end"


def _send(name: str, call: str = "send", effects: tuple[Effect, ...] = (Effect.STORED,), **more: Any) -> Operation:
    return Operation(name, Kind.SEND, call, effects=effects, **more)


def _consume(name: str, call: str = "listener", properties: Mapping[str, str] | None = None, **more: Any) -> Operation:
    effects = (Effect.ACKNOWLEDGED,) if call in ("pop", "simple", "simple-batch", "lite") else ()
    usual = Operation(name, Kind.CONSUME, call, ORDER | dict(properties or {}), stock=Stock.MESSAGES, effects=effects, prints=True,
                      reason=POP if effects else "")
    return dataclasses.replace(usual, **more)


def _command(name: str, words: str, stock: Stock, *effects: Effect, properties: Mapping[str, str] = ORDER, reason: str = "") -> Operation:
    return Operation(name, Kind.COMMAND, words, properties, stock=stock, effects=effects, prints=not effects, reason=reason)


SEND, CONSUME = _send("send"), _consume("consume")
BACKOFF = "group set {group} --backoff 100ms"
OPERATIONS = (
    SEND,
    _send("async", "async"),
    _send("oneway", "oneway"),
    _send("batch", "batch"),
    _send("line-by-line", "line-by-line", reason="--mode sync waits for each line, and the baseline sends batches"),
    _send("from-file", "from-file"),
    _send("json-results", "json-results", reason=JSON),
    _send("properties", properties=ORDER),
    _send("keys", properties={"KEYS": "order-" + UNIQUE}),
    _send("compressed", option="compress", effects=(Effect.STORED, Effect.COMPRESSED), reason="the client compresses each body"),
    _send("traced", option="trace", effects=(Effect.STORED, Effect.TRACED), reason="the client also sends a trace of each message"),
    _send("message-group", properties=MESSAGE_GROUPS, topic="--type fifo"),
    _send("priority", properties=PRIORITIES, topic="--type priority"),
    _send("lite-topic", properties=LITE_TOPICS, topic="--type lite"),
    _send("light-queue", properties={"INNER_MULTI_DISPATCH": "%LMQ%lamp-#64"}, store={"enableLmq": True, "enableMultiDispatch": True}),
    _send("compacted", properties={"KEYS": "price-#1024"}, topic="--compacted"),
    _send("deduplicated", properties={"DEDUP_KEY": "order-" + UNIQUE}, topic="--deduplicate 1h"),
    _send("repeated", properties={"DEDUP_KEY": "order-" + UNIQUE}, topic="--deduplicate 1h", stock=Stock.SAME, effects=(Effect.REPEATED,)),
    _send("level-delivered", properties={"DELAY": "1"}),
    _send("timer-delivered", properties={"TIMER_DELAY_SEC": "1"}),
    _send("timer-pending", properties=HOUR, effects=(Effect.SCHEDULED,)),
    _send("timer-recalled", "recall", (Effect.RECALLED,), properties=HOUR, reason=RECALL),
    _send("transaction", "transaction", reason=TRANSACTION),
    _send("rollback", "rollback", (Effect.ROLLED_BACK,), reason=TRANSACTION),
    _send("request-reply", "request", reason="two sends and two deliveries follow one another"),
    CONSUME,
    _consume("json-messages", "json-messages", reason=JSON),
    _consume("exec", "exec", reason="a shell runs for each message"),
    _consume("batch-listener", "batch-listener"),
    _consume("poll", "poll"),
    _consume("orderly", "orderly"),
    _consume("orderly-groups", "orderly", MESSAGE_GROUPS, topic="--type fifo"),
    _consume("broadcast", "broadcast"),
    _consume("tag-filter", filter="paid || sent", stock=Stock.MIXED),
    _consume("sql-filter", filter=ONE_TERM, language="sql", stock=Stock.MIXED),
    _consume("sql-five-terms", filter=FIVE_TERMS, language="sql", stock=Stock.MIXED),
    _consume("lane", setup="group lane create {group} {group}-lane --absence off --filter price<10", stock=Stock.MIXED),
    _consume("rate-limit", setup="group set {group} --rate 100000000"),
    _consume("retry", listener="fails-once", setup=BACKOFF, reason="each message is stored twice more, and delivered twice"),
    _consume("dead-letter", listener="fails", setup=BACKOFF + " --retries 0", effects=(Effect.DEAD,),
             reason="each message is sent back and stored again"),
    _consume("pop", "pop"),
    _consume("pop-simple", "simple"),
    _consume("pop-batch-ack", "simple-batch"),
    _consume("pop-sql-filter", "pop", filter=FIVE_TERMS, language="sql", stock=Stock.MIXED),
    _consume("pop-fifo", "pop", MESSAGE_GROUPS, topic="--type fifo"),
    _consume("pop-priority", "pop", PRIORITIES, topic="--type priority"),
    _consume("pop-lite", "lite", LITE_TOPICS, topic="--type lite", setup="group set {group} --lite-parent {topic}"),
    _command("find-by-time", "message find {topic} --begin 0 --all", Stock.MESSAGES),
    _command("find-by-key", "message find {topic} --key order --all", Stock.MESSAGES, properties=ONE_KEY,
             reason="the key index leads from the newest message to the oldest, so it is read twice"),
    _command("find-json", "message find {topic} --begin 0 --all --json", Stock.MESSAGES, reason=JSON),
    _command("redeliver", "message redeliver {topic} --group {group} --tags paid", Stock.MESSAGES, Effect.REDELIVERED, reason=REDELIVERY),
    _command("list-scheduled", "message scheduled {topic} --all", Stock.MESSAGES, properties=HOUR,
             reason="the broker reads each timer's topic and time, and looks for its recall"),
    _command("recall-by-key", "message recall --topic {topic} --key order", Stock.MESSAGES, Effect.UNSCHEDULED, properties=HOUR | ONE_KEY,
             reason=RECALL),
    _command("list-transactions", "transaction list --all", Stock.OPEN_TRANSACTIONS,
             reason="each half message is read by a request of its own"),
    _command("list-dead-letters", "dead-letter list {group} --count {count}", Stock.DEAD_LETTERS),
    _command("export-dead-letters", "dead-letter export {group}", Stock.DEAD_LETTERS),
    _command("resend-dead-letters", "dead-letter resend {group}", Stock.DEAD_LETTERS, Effect.REDELIVERED, Effect.SETTLED,
             reason=REDELIVERY),
    _command("discard-dead-letters", "dead-letter discard {group} --all", Stock.DEAD_LETTERS, Effect.SETTLED),
)


@dataclass(frozen=True)
class Interface:
    name: str
    calls: Mapping[str, str]  # the call of an operation, and what its driver runs for it
    pipelined_calls: Mapping[str, str] = field(default_factory=dict)
    lacks: tuple[str, ...] = ()  # options, listeners and properties


def _calls(names: str, **aliases: str) -> dict[str, str]:
    return {name: name for name in names.split()} | aliases


_SENDS = "send async transaction rollback "
_CLASSIC = _SENDS + "oneway batch request listener orderly broadcast "
_REMOTING = _calls(_CLASSIC + "recall batch-listener poll pop")
_ASYNC = {"send": "async"}
COMMANDS = Interface("commands", _calls(_CLASSIC + "line-by-line from-file json-results json-messages exec pop"),
                     # A listener fails only with --exec, whose shell would hide the cost. Batches are not compressed.
                     lacks=("fails", "fails-once", "compress"))
BLOCKING = Interface("blocking", _calls(_CLASSIC + "recall batch-listener poll simple simple-batch", pop="simple"), _ASYNC)
ACTORS = Interface("actors", _calls(_CLASSIC + "recall batch-listener pop"), _calls("send transaction"))
INTERFACES = (
    COMMANDS,
    BLOCKING,
    ACTORS,
    Interface("java", _REMOTING, _ASYNC),
    Interface("proxy", _REMOTING, _ASYNC),
    Interface("grpc", _calls(_SENDS + "recall listener simple lite", pop="listener"), _ASYNC, ("compress", "trace", "DELAY")),
)


@dataclass(frozen=True)
class Row:
    operation: Operation
    interface: Interface
    size: int
    is_pipelined: bool = False

    @property
    def name(self) -> str:
        return f"{self.interface.name}/{self.operation.name}/{self.size}{'/pipelined' * self.is_pipelined}"

    @property
    def width(self) -> int:
        return PIPELINED_WIDTH if self.is_pipelined else WIDTH

    @property
    def call(self) -> str | None:
        """For the driver; None if the interface lacks the operation."""
        operation, interface = self.operation, self.interface
        if operation.kind is Kind.COMMAND:
            return operation.call
        if {operation.option, operation.listener, *operation.properties} & set(interface.lacks):
            return None
        return (interface.pipelined_calls if self.is_pipelined else interface.calls).get(operation.call)

    @property
    def baseline(self) -> Row:
        return dataclasses.replace(self, operation=SEND if self.operation.kind is Kind.SEND else CONSUME)


def all_rows() -> Iterator[Row]:
    """Also those that are absent. A baseline is a row too, which shows the noise."""
    pipelined_calls = {call for interface in INTERFACES for call in interface.pipelined_calls}
    for interface, size, is_pipelined, operation in itertools.product(INTERFACES, SIZES, (False, True), OPERATIONS):
        if is_pipelined and not (interface.pipelined_calls and operation.call in pipelined_calls):
            continue
        if operation.kind is Kind.COMMAND and interface is not COMMANDS:
            continue
        if operation.option != "compress" or size > COMPRESSED_FROM_BYTES:
            yield Row(operation, interface, size, is_pipelined)


def select(patterns: Sequence[str]) -> list[Row]:
    """The rows that match a pattern, or all without patterns.

    Each part of a pattern such as java,proxy/pop/100 must name a part of the row's name. `waiting` is the opposite of `pipelined`."""
    def matches(row: Row, pattern: str) -> bool:
        parts = {*row.name.split("/"), "pipelined" if row.is_pipelined else "waiting"}
        return all(parts & set(choices.split(",")) for choices in pattern.split("/"))

    rows = list(all_rows())
    for pattern in patterns:
        for wanted in (pattern, *pattern.replace("/", ",").split(",")):
            if not any(matches(row, wanted) for row in rows):
                raise ValueError(f"no row matches '{wanted}'; --list shows the rows")
    return [row for row in rows if not patterns or any(matches(row, pattern) for pattern in patterns)]
