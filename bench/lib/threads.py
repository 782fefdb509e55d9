"""How a node's CPU time is spread over its threads."""

import collections
import contextlib
import pathlib

from lib.processes import TICKS_PER_SECOND

LOOP_THREADS = ("caf.multiplexer", "cafmq.io.", "cafmq.link.")


def thread_seconds(pid: int) -> dict[str, float]:
    """CPU time by thread. The spare threads of an event loop have its name, and count as one with it."""
    found: dict[str, float] = collections.defaultdict(float)
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has exited
            head, _, rest = (task / "stat").read_text().rpartition(")")
            name, fields = head.partition("(")[2], rest.split()
            key = name if name.startswith(LOOP_THREADS) else f"{name} {task.name}"
            found[key] += (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND
    return found


def wake_ups(pid: int) -> int:
    """How often the living threads of a process have slept."""
    lines = [line for task in pathlib.Path(f"/proc/{pid}/task").iterdir() for line in (task / "status").read_text().splitlines()]
    return sum(int(line.split()[1]) for line in lines if line.startswith("voluntary_ctxt_switches:"))
