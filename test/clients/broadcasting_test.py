"""A queue is removed only when Java's broadcasting consumer has finished the messages that it has fetched."""

import subprocess
from pathlib import Path

import pytest
from harness import sdks
from harness.waiting import wait_for


def test_fewer_queues_wait_for_the_listener(cluster):
    cluster.standalone()
    cluster.run("topic create prices --queues 2")
    cluster.run("produce prices --count 6")
    options = sdks.compile_java(cluster.folder, sdks.remoting_jars(), Path(__file__).parent / "java/Broadcaster.java")
    consumer = cluster.spawn(*sdks.JAVA, *options, "Broadcaster", cluster.address, name="java", stdin=subprocess.PIPE)
    wait_for(lambda: (cluster.folder / "java.out").read_text().count("received") == 6, "the deliveries")
    update = cluster.spawn(cluster.program, "topic", "update", "prices", "--queues", "1", "-n", cluster.address, name="update")
    wait_for(lambda: "3 by caches" in (cluster.folder / "update.log").read_text(), "the command to wait")
    with pytest.raises(subprocess.TimeoutExpired):
        update.wait(20)  # longer than a pull, which would count for a client that reports nothing
    consumer.stdin.close()
    assert update.wait(30) == 0
