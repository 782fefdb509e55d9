"""CPU time by thread name, and whether it grows faster than a job."""

import collections
import contextlib
import pathlib
import statistics

FACTOR = 10
TOLERANCE = 2.5  # larger tables are deeper, and miss the caches more often
NOISE_MICROS = 100

Cost = dict[str, float]


def micros_by_thread(pid: int) -> Cost:
    """The client loops count as one, because any of them may get a connection."""
    found: Cost = collections.defaultdict(float)
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has exited
            found[(task / "comm").read_text().rstrip("0123456789.\n")] += int((task / "schedstat").read_text().split()[0]) / 1e3
    return dict(found)


def micros_since(before: Cost, pid: int, count: int = 1) -> Cost:
    return {name: max(now - before.get(name, 0), 0) / count for name, now in micros_by_thread(pid).items()}


def least(rounds: list[Cost]) -> Cost:
    """Periodic tasks only add to a round."""
    return {name: min(one.get(name, 0) for one in rounds) for name in rounds[-1]}


def median(rounds: list[Cost]) -> Cost:
    return {name: statistics.median(one.get(name, 0) for one in rounds) for name in rounds[-1]}


def worst_thread(small: Cost, large: Cost, job_growth: int) -> tuple[str, bool]:
    """The thread that is nearest to its limit or furthest beyond it, and whether it is within it.

    A thread that had almost no part in the smaller run may take what that run cost in all, if the job grows."""
    noise = NOISE_MICROS + (sum(small.values()) if job_growth > 1 else 0)
    shares = {name: used / (TOLERANCE * job_growth * small.get(name, 0) + noise) for name, used in large.items()}
    worst = max(shares, key=lambda name: shares[name])
    return worst, shares[worst] <= 1
