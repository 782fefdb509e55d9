"""Why a benchmark fails, where its processes run, and what /proc says about them."""

import json
import os
import subprocess
import threading
import time
from typing import Any

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")

# A benchmark that cannot go on fails as the harness does. The text is for the person who started it.
BenchError = AssertionError
FAILURES = (BenchError, OSError, subprocess.TimeoutExpired)


class Processors:
    """The wrappers that bind the two sides of a measurement to processors."""

    def __init__(self, server=(), client=()):
        self.server = server
        self.client = client


SHARED = Processors()
APART = Processors(server=("taskset", "-c", "0"), client=("taskset", "-c", "1"))


def parsed(line: str) -> dict[str, Any]:
    """The JSON object of a line; {} when it is something else."""
    try:
        value = json.loads(line)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}


def cpu_seconds(pid):
    """User plus system time of all threads of `pid`."""
    with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as stat:
        fields = stat.read().rpartition(")")[2].split()  # the name may hold blanks
    return (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND


def exact_cpu_seconds(pid: int) -> float:
    """As `cpu_seconds`, but not rounded to ticks."""
    return time.clock_gettime(~pid << 3 | 2)  # the clock that clock_getcpuclockid(3) returns, which Python lacks


def memory_bytes(pid):
    """{'rss', 'anon', 'file'}: resident bytes; `anon` leaves out mapped files, which the kernel may drop."""
    wanted = {"VmRSS": "rss", "RssAnon": "anon", "RssFile": "file"}
    found = {}
    with open(f"/proc/{pid}/status", encoding="ascii", errors="replace") as status:
        for line in status:
            key, _, rest = line.partition(":")
            if key in wanted:
                found[wanted[key]] = int(rest.split()[0]) * 1024
    return found


class CpuHistory:
    """Samples the CPU time of a process, so that a window can be chosen after it has passed."""

    def __init__(self, pid, *, sample_seconds=0.25):
        self._pid = pid
        self._sample_seconds = sample_seconds
        self._samples = []  # (time.monotonic(), CPU seconds), ascending
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()

    def _watch(self):
        while not self._stopped.is_set():
            try:
                self._samples.append((time.monotonic(), cpu_seconds(self._pid)))
            except OSError:
                return  # the process is gone
            self._stopped.wait(self._sample_seconds)

    def between(self, begin, end):
        """CPU seconds used from `begin` to `end`, interpolated between samples."""
        return self._at(end) - self._at(begin)

    def _at(self, moment):
        samples = list(self._samples)
        if not samples:
            raise BenchError("no CPU sample was taken")
        for (t0, c0), (t1, c1) in zip(samples, samples[1:]):
            if t0 <= moment <= t1:
                return c0 + (c1 - c0) * (moment - t0) / (t1 - t0)
        return samples[0][1] if moment < samples[0][0] else samples[-1][1]

    def stop(self):
        self._stopped.set()
        self._thread.join(5)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()
