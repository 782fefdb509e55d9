"""Runs the ARM64 archive in --package under qemu, and compares it with this machine's program of the same commit."""

import re

import pytest
from harness.cluster import Cluster
from harness.commands import PROGRAM, ROOT, call, json_lines
from unpacked import consume, send, start_node, unpack, wrapper

pytestmark = pytest.mark.usefixtures("private_network")
LARGEST_PAGE = 64 * 1024


@pytest.fixture(scope="module")
def tree(options):
    with Cluster() as place:
        unpack(options.package, place.folder)
        yield place.folder


@pytest.fixture(scope="module")
def arm64(tree):
    """It starts the program as the launcher does on an old system, so it needs no binfmt_misc, and no library but the archive's."""
    glibc = tree / "lib/cafmq-glibc"
    return wrapper(tree / "emulated", "qemu-aarch64-static", "-cpu", "cortex-a72", glibc / "cafmq", "--library-path", glibc,
                   tree / "libexec/cafmq")


def test_all_files_can_be_loaded_with_large_pages(tree):
    for file in (tree / "bin/cafmq", tree / "libexec/cafmq", tree / "lib/cafmq-glibc/cafmq", *tree.glob("lib/**/*.so*")):
        headers = call("readelf", "--wide", "--file-header", "--segments", file)
        segments = re.findall(r"LOAD +(\w+) (\w+) .* (\w+)\n", headers)
        assert "AArch64" in headers and segments, file
        for offset, address, alignment in segments:
            assert (int(address, 16) - int(offset, 16)) % LARGEST_PAGE == int(alignment, 16) % LARGEST_PAGE == 0, file


@pytest.mark.parametrize("writer", ["arm64", "native"])
def test_each_serves_the_store_of_the_other(arm64, writer):
    first, second = (arm64, PROGRAM) if writer == "arm64" else (PROGRAM, arm64)
    # Bytes above 127 show a hash that depends on the sign of char. The longer bodies are compressed.
    key, tag = "订单-é", "已付"
    bodies = [f"{number:03}" + "椅" * (50 * number) for number in range(60)]
    with Cluster(program=first, seconds=180) as cluster:
        node = start_node(cluster, first)
        cluster.run("topic create orders")
        send(cluster, bodies[:40], "--key", key, "--tag", tag)
        consumed = consume(cluster, 20)
        node.stop()
        store = next(cluster.folder.rglob("commitlog")).parent
        call(second, "store", "verify", store)
        assert call(second, "store", "dump", store, "--json") == call(first, "store", "dump", store, "--json")

        node = start_node(cluster, second)  # the clients now have the other architecture
        send(cluster, bodies[40:], "--key", "later")
        assert sorted(consumed + consume(cluster, 40)) == bodies
        assert len(cluster.ask("message find orders --count 64 --key", key)) == 40
        node.stop()
        call(first, "store", "verify", store)


def same_result(arm64, *arguments):
    native, emulated = (json_lines(call(program, "scenario", *arguments, "--json", seconds=1800)) for program in (PROGRAM, arm64))
    assert emulated == native
    return native[-1]


@pytest.mark.parametrize("name", ["torn-tail", "lossy-network", "transactions", "rocketmq-clients", "secured-failover"])
def test_a_seed_gives_the_same_history(arm64, name):
    result = same_result(arm64, "run", ROOT / f"config/scenarios/{name}.json", "--seed", 7)
    assert int(result["trace"]) != 0  # a hash of the actor and the time of each step


@pytest.mark.parametrize("family", ["short", "long", "strict", "crossings", "liveness", "grpc", "lanes", "sites", "truncations",
                                    "durability"])
def test_a_seed_generates_the_same_scenario(arm64, family):
    result = same_result(arm64, "explore", "--family", family, "--from", 1, "--seeds", 2, "--workers", 1, "--no-shrink")
    assert result["checkInputs"]
