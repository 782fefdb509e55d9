"""Orderly consumers of Apache's Java client that connect directly, and start during a switchover."""

import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import sdks
from harness.sites import PASSWORD, USER, Sites, name_servers
from harness.traffic import SOURCES
from harness.waiting import wait_for

MESSAGES, SWITCHOVERS, CONSUMERS = 80, 24, 5
START_MAX_MS = 15_000  # less than the client's periods: 20 s for a rebalance, and 30 s for routes


@pytest.fixture(scope="module")
def java_options():
    return sdks.compile_java(sdks.CACHE / "availability", sdks.remoting_jars(), SOURCES / "NewGroups.java",
                             SOURCES / "StartingConsumers.java")


def test_no_consumer_waits_for_its_next_period(java_options, private_machines):
    with Sites(["broker-a", "broker-b"]) as cluster, ThreadPoolExecutor() as pool:
        cluster.boot()
        cluster.start_site("east")
        cluster.start_site("west")
        cluster.await_active("east")
        cluster.add_shop()
        cluster.cafmq("topic create orders")
        cluster.cafmq("produce orders", text="".join(f"{number}\n" for number in range(MESSAGES)))
        java = cluster.spawn(*sdks.JAVA, *java_options, f"-Duser.home={cluster.folder}", "StartingConsumers", name_servers("east", "west"),
                             USER, PASSWORD, "orders", MESSAGES, name="consumers", stdin=subprocess.PIPE, bufsize=0)

        def durations():
            lines = (cluster.folder / "consumers.out").read_text().split("\n")[:-1]
            return {line.split()[0]: int(line.split()[1]) for line in lines if line.startswith("group-")}

        def consume(groups):
            for group in groups:
                java.stdin.write(f"{group}\n".encode())
                time.sleep(0.06)
            wait_for(lambda: set(groups) <= durations().keys(), lambda: f"{set(groups) - durations().keys()} read all messages", 90)

        consume(["group-first"])
        for number in range(SWITCHOVERS):
            consumers = pool.submit(consume, [f"group-{number}-{one}" for one in range(CONSUMERS)])
            time.sleep(number % 4 * 0.05)
            cluster.cafmq("cluster promote broker-a", number % 3 + 1)
            consumers.result()
        for site in ("west", "east") * 2:
            cluster.promote(site)
            cluster.await_active(site)
        print(f"the slowest of {len(durations())} consumers took {max(durations().values())} ms")
        assert not {group: ms for group, ms in durations().items() if ms > START_MAX_MS}
        assert re.findall(r"queues (\d+)", (cluster.folder / "consumers.out").read_text()) == ["8"]
