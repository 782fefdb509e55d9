"""Whether a load with JVMs has reached its steady state."""

import contextlib
import os
import pathlib
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

# Otherwise the JVM ends idle compiler threads, and their CPU time can no longer be read.
JVM_OPTIONS = ("-XX:-UseDynamicNumberOfCompilerThreads",)
COMPILER_SHARE_MAX = 0.05
COMPILER_NICE_DECREMENT = 15
GROWTH_MAX = 1.05
COMPARED_WINDOWS = 2


class Window(NamedTuple):
    rate: float
    compiler_share: float  # of the CPU time of the client and all servers


def _compiler_tasks(pids: Iterable[int]) -> list[pathlib.Path]:
    found = []
    for task in (one for pid in pids for one in pathlib.Path(f"/proc/{pid}/task").glob("*")):
        with contextlib.suppress(OSError):  # it has exited
            if (task / "comm").read_text().startswith(("C1 Compiler", "C2 Compiler")):
                found.append(task)
    return found


def compiler_seconds(pids: Iterable[int]) -> float:
    """The CPU time of the JIT compilers in these processes."""
    return sum(int((task / "schedstat").read_text().split()[0]) for task in _compiler_tasks(pids)) / 1e9


@contextlib.contextmanager
def prioritized_compilers(pids: Sequence[int]) -> Iterator[None]:
    """Among many busy threads on few cores, a compiler with a long queue gets little time, and seems idle. It needs root."""
    def set_nice(value: int) -> None:
        for task in _compiler_tasks(pids):
            with contextlib.suppress(PermissionError):
                os.setpriority(os.PRIO_PROCESS, int(task.name), value)

    set_nice(os.nice(0) - COMPILER_NICE_DECREMENT)
    try:
        yield
    finally:
        set_nice(os.nice(0))


def is_warm(windows: Sequence[Window]) -> bool:
    """The compilers are nearly idle, and the rate has stopped rising."""
    earlier, latest = windows[-2 * COMPARED_WINDOWS:-COMPARED_WINDOWS], windows[-COMPARED_WINDOWS:]
    return (len(earlier) == COMPARED_WINDOWS and all(one.compiler_share <= COMPILER_SHARE_MAX for one in latest)
            and 0 < sum(one.rate for one in latest) <= GROWTH_MAX * sum(one.rate for one in earlier))
