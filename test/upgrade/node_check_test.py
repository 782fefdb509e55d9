"""`doctor --node` reads the data of a running node of release 1.4, and changes none of it."""

import os

import pytest
from harness.commands import PROGRAM, json_lines, run
from harness.ports import LOOPBACK, free_port


@pytest.fixture
def node(cluster, release_1):
    cluster.program, peer = release_1, f"{LOOPBACK}:{(port := free_port())}"
    started = cluster.start("node", {
        "namesrv": {"listenPort": 0}, "controller": {"listenPort": port, "controllerPeers": [peer], "controllerStorePath": "controller"},
        "broker": {"listenPort": 0, "brokerId": 1, "brokerRole": "SYNC_MASTER", "controllerAddr": [peer]},
        "store": {"storePathRootDir": "store", "mappedFileSizeCommitLog": 1 << 23, "maxHashSlotNum": 1_000, "maxIndexNum": 20_000}})
    cluster.await_master(1)
    cluster.run("topic create orders --queues 1")
    cluster.run("produce orders", text="first\nsecond")
    started.pause()  # it keeps its locks, and writes nothing
    os.waitid(os.P_PID, started.pid, os.WSTOPPED)
    return started


def problems(node):
    def contents():
        return {file: file.read_bytes() for name in ("store", "controller") for file in (node.folder / name).rglob("*") if file.is_file()}

    before = contents()
    found = json_lines(run(PROGRAM, "doctor", "--node", node.file, "--json", cwd=node.folder, code=None).stdout)
    assert [file for file, data in contents().items() if before.pop(file, None) != data] == [] and not before
    return "\n".join(one["what"] for one in found if one["weight"] == "trouble")


def test_intact_data(node):
    assert problems(node) == ""


@pytest.mark.parametrize(("path", "intact", "problem"), [
    (f"store/commitlog/{'0' * 20}", b"first", "has a corrupt record"),
    ("store/config/storeIdentity.json", b'"storeId"', "config/storeIdentity.json cannot be parsed"),
    ("controller/journal", b"cjnl", "cannot read controller/journal")])
def test_corrupt_data(node, path, intact, problem):
    with (node.folder / path).open("r+b") as file:
        file.seek(file.read().index(intact))
        file.write(b"?" * len(intact))
    assert problem in problems(node)
