"""The arithmetic of bench/operations: how many messages a round has, the ratios, and their table."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from lib import figures
from operations_table import BATCH_SIZE, Row, Stock

RATIO_MAX = 3
FIRST_COUNT = BATCH_SIZE
COUNT_MAX, BYTES_MAX = 400_000, 128 << 20
DEAD_LETTERS_MAX = 20_000  # they take much longer to make than to handle
START_FACTOR, CLOSE_FACTOR = 5, 1.5
STEP_MAX = 16  # a cost that grows with the count must not make a round endless
WAITING_SECONDS_MAX = 5


class Round(NamedTuple):
    """One measurement. The times are in seconds, for all its messages."""

    messages: int
    elapsed: float
    master: float
    name_server: float  # with the proxies
    client: float  # without the JIT compilers
    compilers: float = 0

    @property
    def servers(self) -> float:
        return self.master + self.name_server

    @property
    def total(self) -> float:
        return self.servers + self.client

    @property
    def compiler_share(self) -> float:
        return self.compilers / (self.total + self.compilers)


def next_count(row: Row, rounds: Sequence[Round], cpu_seconds: float) -> int:
    """The number of messages that would take about this much CPU time, or that of the last round if that came close.

    The first round is so short that it shows the cost of a start. If that is high, the others get more time."""
    first, last = rounds[0], rounds[-1]
    wanted = min(max(cpu_seconds, START_FACTOR * first.total), START_FACTOR * cpu_seconds)
    if len(rounds) == 1:
        factor = max(wanted / first.total, 2)
    else:
        factor = min((wanted - first.total) / max(last.total - first.total, 1e-6),
                     WAITING_SECONDS_MAX / max(last.elapsed - first.elapsed, 1e-6))
        if min(factor, wanted / last.total) < CLOSE_FACTOR:
            return last.messages
    most = min(DEAD_LETTERS_MAX if row.operation.stock is Stock.DEAD_LETTERS else COUNT_MAX, BYTES_MAX // row.size)
    return min(int(last.messages * min(factor, STEP_MAX)), most) // BATCH_SIZE * BATCH_SIZE


Part = Callable[[Round], float]
PARTS: dict[str, Part] = {"servers": lambda one: one.servers, "client": lambda one: one.client, "total": lambda one: one.total}


@dataclass(frozen=True)
class Result:
    row: Row
    rounds: Sequence[tuple[Round, Round]] = ()  # of the baseline, and of the operation
    failure: str = ""

    def micros(self, part: Part) -> float:
        return statistics.median(part(one) / one.messages for _, one in self.rounds) * 1e6

    def ratio(self, part: Part) -> float:
        """The median of the rounds' ratios."""
        return statistics.median(part(one) / one.messages / (part(base) / base.messages) for base, one in self.rounds)

    @property
    def worst_ratio(self) -> float:
        return max(self.ratio(PARTS["servers"]), self.ratio(PARTS["client"]))

    def values(self) -> dict[str, float]:
        if not self.rounds:
            return {}
        return {
            "messages": self.rounds[0][1].messages,
            "msg/s": statistics.median(one.messages / one.elapsed for _, one in self.rounds),
            "servers µs": self.micros(PARTS["servers"]),
            "client µs": self.micros(PARTS["client"]),
            **{f"× {name}": self.ratio(part) for name, part in PARTS.items()},
            "JIT %": 100 * statistics.median(one.compiler_share for _, one in self.rounds),
        }

    @property
    def note(self) -> str:
        if self.failure:
            return f"failed: {self.failure}"
        if not self.rounds:
            return "absent"
        return self.row.operation.reason if self.worst_ratio > RATIO_MAX else ""


COLUMNS = ("messages", "msg/s", "servers µs", "client µs", "× servers", "× client", "× total", "JIT %")


def costly(results: Sequence[Result]) -> list[Result]:
    """The worst comes first."""
    return sorted((one for one in results if one.rounds and one.worst_ratio > RATIO_MAX), key=lambda one: -one.worst_ratio)


def passes(results: Sequence[Result]) -> bool:
    return not any(one.failure for one in results) and all(one.row.operation.reason for one in costly(results))


def table(results: Sequence[Result]) -> str:
    def cells(one: Result) -> list[str]:
        values = one.values()
        return [one.row.name, *(figures.show(values.get(column)) for column in COLUMNS), one.note]
    return str(figures.table(["row", *COLUMNS, "<note"], [cells(one) for one in results]))


def report(results: Sequence[Result]) -> str:
    above = costly(results)
    ending = f"Above {RATIO_MAX} times the baseline:\n{table(above)}" if above else f"No row is above {RATIO_MAX} times its baseline."
    return f"{table(results)}\n\n{ending}"
