"""What one client has had acknowledged and delivered, and what follows from it."""

import itertools
from collections.abc import Iterable

GROUPS = 16  # as in Traffic.java


def longest_gap(times: Iterable[float], begin: float, end: float) -> float:
    inside = [begin, *sorted(one for one in times if begin < one < end), end]
    return max(later - earlier for earlier, later in itertools.pairwise(inside))


class Ledger:
    """Times are those of time.monotonic(), which is the clock of Java's nanoTime()."""

    def __init__(self, output: str) -> None:
        self.acknowledged: dict[int, float] = {}
        self.delivered: dict[int, float] = {}  # for the first time
        self.overtaking: list[int] = []
        self.failures: list[float] = []  # of sends, after the SDK's own attempts
        self.repeated = 0
        self.has_stopped = False
        for line in output.split("\n")[:-1]:
            match line.split():
                case ["acknowledged", number, nanoseconds]:
                    self.acknowledged[int(number)] = int(nanoseconds) / 1e9
                case ["delivered", number, nanoseconds]:
                    self._deliver(int(number), int(nanoseconds) / 1e9)
                case ["failed", _, nanoseconds]:
                    self.failures.append(int(nanoseconds) / 1e9)
                case ["stopped", _, _]:
                    self.has_stopped = True

    def _deliver(self, number: int, time: float) -> None:
        if number >= GROUPS and number - GROUPS not in self.delivered:
            self.overtaking.append(number)
        self.repeated += number in self.delivered
        self.delivered.setdefault(number, time)

    def undelivered(self) -> set[int]:
        return self.acknowledged.keys() - self.delivered.keys()

    def longest_wait(self, begin: float) -> float:
        """From the acknowledgement of a message to its delivery. One FIFO group can wait while the others go on."""
        return max((self.delivered[number] - time for number, time in self.acknowledged.items()
                    if time > begin and number in self.delivered), default=0.0)
