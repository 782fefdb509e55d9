"""`produce` sends waiting lines in batches, keeps their order, and names those that are not stored."""

import collections
import itertools
import os
import pty
import re
import subprocess
import time

import pytest
from harness.commands import json_lines
from harness.waiting import wait_for


def numbers(count):
    return "".join(f"{number}\n" for number in range(1, count + 1))


def stored(cluster):
    """The numbers in each queue, in their order."""
    queues = collections.defaultdict(list)
    for one in cluster.ask("consume orders --group check --from first --orderly --idle-exit 2"):
        queues[one["queueId"]].append(int(one["body"]))
    return list(queues.values())


def named_lines(text, kind):
    found = re.search(f"lines that {kind}: (.*)", text)
    ranges = [one.split("-") for one in found[1].split(", ")] if found else []
    return {line for one in ranges for line in range(int(one[0]), int(one[-1]) + 1)}


def test_the_queues_get_equal_shares_in_order(cluster):
    cluster.standalone()
    cluster.run("topic create orders --queues 4")
    (cluster.folder / "lines").write_text(numbers(100_000))
    cluster.run("produce orders --file lines")
    queues = stored(cluster)
    assert [len(one) for one in queues] == [25_000] * 4
    assert all(one == sorted(one) for one in queues)
    assert {number for one in queues for number in one} == set(range(1, 100_001))


def test_a_line_does_not_wait_for_the_next(cluster):
    cluster.standalone()
    cluster.run("topic create orders")
    with (cluster.folder / "results").open("w") as results:
        producer = cluster.spawn(*cluster.command_line("produce orders --json"), stdin=subprocess.PIPE, stdout=results)
    producer.stdin.write(b"1\n2\n3\n\n4")
    producer.stdin.flush()
    wait_for(lambda: (cluster.folder / "results").read_text().count("\n") == 3, "three results")
    producer.stdin.write(b"4")
    producer.stdin.close()
    assert producer.wait(30) == 0
    assert sorted(number for one in stored(cluster) for number in one) == [1, 2, 3, 44]


def test_only_the_refused_lines_fail(cluster):
    cluster.standalone("store.maxMessageSize=2000")
    cluster.run("topic create orders --queues 1")
    refused = {3, 500, 501, 1_000}
    text = "".join(f"{number:03000}\n" if number in refused else f"{number}\n" for number in range(1, 1_001))
    ended = cluster.run("produce orders --json", text=text, code=1)
    assert "lines that were not stored: 3, 500-501, 1000\n" in ended.stderr
    assert {(one["line"], one["lastLine"]) for one in json_lines(ended.stdout) if one["status"] == "FAILED"} \
        == {(line, line) for line in refused}
    assert stored(cluster) == [[number for number in range(1, 1_001) if number not in refused]]


def test_the_named_lines_are_those_that_a_frozen_broker_lacks(cluster):
    node = cluster.standalone()
    cluster.run("topic create orders --queues 1")
    with (cluster.folder / "results").open("w") as results:
        producer = cluster.spawn(*cluster.command_line("produce orders --json"), text=True,
                                 stdin=subprocess.PIPE, stdout=results, stderr=subprocess.PIPE)
    lines = numbers(2_000).splitlines(keepends=True)
    producer.stdin.write("".join(lines[:1_000]))
    producer.stdin.flush()
    wait_for(lambda: (cluster.folder / "results").read_text().count("\n") == 1_000, "the first results")
    node.pause()
    producer.stdin.write("".join(lines[1_000:]))
    producer.stdin.flush()
    wait_for(lambda: "UNKNOWN" in (cluster.folder / "results").read_text(), "a timeout")
    node.resume()
    errors = producer.communicate(timeout=60)[1]
    assert producer.returncode == 1
    failed, unknown = named_lines(errors, "were not stored"), named_lines(errors, "may be stored")
    [queue] = stored(cluster)
    assert unknown
    assert [number for number in queue if number not in unknown] == sorted(set(range(1, 2_001)) - failed - unknown)


def test_delayed_lines_are_sent_together_and_reported_in_order(cluster):
    cluster.standalone("store.maxMessageSize=2000")
    cluster.run("topic create orders")
    text = "".join(f"{number:03000}\n" if number == 700 else f"{number}\n" for number in range(1, 5_001))
    ended = cluster.run("produce orders --delay 1h --key all --json", text=text, code=1)
    assert "lines that were not stored: 700\n" in ended.stderr
    scheduled = {one["msgId"]: int(one["body"]) for one in cluster.ask("message scheduled orders --all")}
    assert [scheduled.get(one.get("msgId")) for one in json_lines(ended.stdout)] == [*range(1, 700), None, *range(701, 5_001)]
    recalled = cluster.ask("message recall --topic orders --key all")
    assert sorted(one["msgId"] for one in recalled if "msgId" in one) == sorted(scheduled)
    assert "no such message is scheduled" in cluster.run("message scheduled orders --all", code=3).stderr


def test_it_gives_up_when_all_sends_fail(cluster):
    cluster.standalone()
    cluster.run("topic create orders --perm r")
    (cluster.folder / "lines").write_text(numbers(100_000))
    for words, text in (("--file lines", None), ("--file lines --mode sync", None), ("", numbers(10_000))):
        errors = cluster.run(f"produce orders --set sendMsgTimeout=200 {words}", text=text, code=1).stderr
        unsent = int(re.search(r"gave up, because sends keep failing; the first unsent line is (\d+)", errors)[1])
        assert named_lines(errors, "were not stored") == set(range(1, unsent))


@pytest.mark.parametrize("mode", ["batched", "sync"])
def test_it_does_not_give_up_after_the_last_line(cluster, mode):
    cluster.standalone()
    cluster.run("topic create orders --perm r")
    results = cluster.folder / "results"
    with results.open("w") as output:
        producer = cluster.spawn(*cluster.command_line(f"produce orders --json --mode {mode} --set sendMsgTimeout=200"), text=True,
                                 stdin=subprocess.PIPE, stdout=output, stderr=subprocess.PIPE)
    print(1, file=producer.stdin, flush=True)
    wait_for(lambda: "FAILED" in results.read_text(), "the result of line 1")
    time.sleep(2.5)
    errors = producer.communicate("2\n", timeout=60)[1]
    assert producer.returncode == 1
    assert named_lines(errors, "were not stored") == {1, 2}
    assert "gave up" not in errors


def test_a_pipeline_that_has_worked_outlasts_an_outage(cluster):
    cluster.standalone()
    cluster.run("topic create orders")
    results = cluster.folder / "results"
    with results.open("w") as output:
        producer = cluster.spawn(*cluster.command_line("produce orders --json --set sendMsgTimeout=200"), text=True,
                                 stdin=subprocess.PIPE, stdout=output, stderr=subprocess.PIPE)

    def send(number):
        print(number, file=producer.stdin, flush=True)
        wait_for(lambda: results.read_text().count("\n") == number, f"the result of line {number}")
        return json_lines(results.read_text())[-1]["status"]

    assert send(1) == "SEND_OK"
    cluster.run("topic update orders --perm r --yes")
    assert send(2) == "FAILED"
    time.sleep(2.5)
    assert send(3) == "FAILED"
    cluster.run("topic update orders --perm rw")
    lines = itertools.count(4)
    wait_for(lambda: send(next(lines)) == "SEND_OK", "a stored line")
    assert "gave up" not in producer.communicate(timeout=60)[1]


def test_the_summary_replaces_the_progress_on_a_terminal(cluster):
    cluster.standalone()
    screen, terminal = pty.openpty()
    assert cluster.spawn(*cluster.command_line("produce orders --count 100 --rate 100"), stdout=terminal, stderr=terminal).wait(30) == 0
    shown = os.read(screen, 65536).decode()
    os.close(screen)
    os.close(terminal)
    assert re.search(r"sent \d+ of 100 [^\r]*\r\x1b\[Kstored 100,", shown)
