"""How a node's CPU time is spread over its threads."""

import collections
import contextlib
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator

from lib.processes import TICKS_PER_SECOND, BenchError

LOOP_THREADS = ("caf.multiplexer", "cafmq.io.", "cafmq.link.")
SERIAL_THREADS = ("caf.multiplexer", "cafmq.log", "cafmq.link.")  # one link cannot use two loops
THROTTLE_PERIOD_NANOS = 10_000_000
RELEASE_PERIOD_NANOS, RELEASE_SECONDS = 1_000_000_000, 0.7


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


def is_runnable(pid: int) -> bool:
    """A thread runs, or waits for a core."""
    for task in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{task}/stat", "rb", buffering=0) as stat:  # it may have exited
            if stat.read(256).rpartition(b")")[2].startswith(b" R"):
                return True
    return False


def _serial_tasks(pid: int) -> list[tuple[str, pathlib.Path]]:
    found = []
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has exited
            if (name := (task / "comm").read_text().strip()).rstrip("0123456789") in SERIAL_THREADS:
                found.append((name, task))
    return found


def serial_micros(pid: int) -> dict[str, float]:
    """CPU time of the threads whose work more cores do not divide."""
    found: dict[str, float] = collections.defaultdict(float)
    for name, task in _serial_tasks(pid):
        found[name] += int((task / "schedstat").read_text().split()[0]) / 1e3
    return found


@contextlib.contextmanager
def throttled(pid: int, thread: str, percent: int) -> Iterator[None]:
    """Limits each thread of that name with SCHED_DEADLINE. A spare thread that starts meanwhile has no limit."""
    def schedule(task: pathlib.Path, *policy: str) -> None:
        done = subprocess.run(["chrt", *policy, "--pid", "0", task.name], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise BenchError(f"{done.stderr.strip()}; throttling needs root, and a process that may use all cores")

    def limit(task: pathlib.Path, period_nanos: int) -> None:
        schedule(task, "--deadline", "--reset-on-fork", f"--sched-runtime={period_nanos * percent // 100}",
                 f"--sched-period={period_nanos}")

    def release(task: pathlib.Path) -> None:
        """A thread that leaves the policy with its budget spent may never run under its next limit. A long period refills it."""
        limit(task, RELEASE_PERIOD_NANOS)
        time.sleep(RELEASE_SECONDS)
        schedule(task, "--other")

    with contextlib.ExitStack() as restore:
        for task in (one for name, one in _serial_tasks(pid) if name == thread):
            limit(task, THROTTLE_PERIOD_NANOS)
            restore.callback(release, task)
        yield


def wake_ups(pid: int) -> int:
    """How often the living threads of a process have slept."""
    lines = [line for task in pathlib.Path(f"/proc/{pid}/task").iterdir() for line in (task / "status").read_text().splitlines()]
    return sum(int(line.split()[1]) for line in lines if line.startswith("voluntary_ctxt_switches:"))
