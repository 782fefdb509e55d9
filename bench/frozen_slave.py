"""Send latency in the recommended deployment, with and without a slave that is frozen for a moment."""

# The modules of bench/ have no type annotations, and are found only at run time.
# mypy: disable-error-code="import-not-found,no-untyped-call,arg-type"

import statistics
import time

import stories
from lib import figures
from lib.processes import BenchError
from our_cluster import START_SECONDS, TOPIC, OurCluster
from ours import CommandLines

RATE = 1000
WARM_UP_SECONDS = 1
SECONDS = 5
FROZEN_SECONDS = 1.5
HEADERS = ["run", "runs", "median p99 ms", "lowest", "highest", "slowest send ms"]


def latency(ours: OurCluster, freezes: bool) -> dict[str, float]:
    slave = ours.slave()
    load = ours.start_client(f"bench latency {TOPIC} --rate {RATE} --warmup {WARM_UP_SECONDS} --seconds {SECONDS} "
                             "--group readers_latency --json", None)
    if freezes:
        time.sleep(WARM_UP_SECONDS + SECONDS / 2)
        slave.pause()
        time.sleep(FROZEN_SECONDS)
        slave.resume()
    load.wait(START_SECONDS)
    result: dict[str, float] = CommandLines.result(list(load.lines))
    if result["failed"]:
        raise BenchError(f"{result['failed']} sends failed")
    return result


def measure(work: str | None, program: str, runs: int) -> str:
    """Alternates both kinds of run, each on a new cluster. Returns a table."""
    results: dict[bool, list[dict[str, float]]] = {False: [], True: []}
    with OurCluster(work, program, is_secured=True) as cluster:
        for _ in range(runs):
            for freezes, kept in results.items():
                cluster.start(stories.CONTROLLED)
                kept.append(latency(cluster, freezes))
    rows, medians = [], {}
    for freezes, kept in results.items():
        p99 = [one["sendP99Ms"] for one in kept]
        medians[freezes] = statistics.median(p99)
        shown = [figures.show(value) for value in (medians[freezes], min(p99), max(p99), max(one["sendMaxMs"] for one in kept))]
        rows.append([f"one slave frozen for {FROZEN_SECONDS} s" if freezes else "undisturbed", runs, *shown])
    return f"{figures.table(HEADERS, rows)}\nratio of the medians: {medians[True] / medians[False]:.2f}"
