"""The simulation predicts what real processes and real clients do on the cluster of `cluster init`."""

import json
from pathlib import Path

import pytest
from drill import MASTERS_MACHINE, SHOP, failures, init_cluster, play, write
from harness import sdks

FAULTS = {"kill": MASTERS_MACHINE, "freeze": MASTERS_MACHINE, "isolate": MASTERS_MACHINE, "promote": "slave of broker-a"}
SEEDS = range(1, 7)
TOLERANCE_MS = 1000
PAUSE_LIMIT_MS = 5000


@pytest.fixture(scope="module")
def probes(tmp_path_factory):
    """The command of the real client for each value of `sdk`."""
    def command(name, jars):
        sources = [Path(__file__).with_name(f"{one}.java") for one in (name, "Pauses")]
        return [*sdks.JAVA, *sdks.compile_java(tmp_path_factory.mktemp(name), jars, *sources), name]
    return {"remoting": command("RemotingProbe", sdks.remoting_jars()), "grpc": command("GrpcProbe", sdks.grpc_jars())}


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("way", ["proxy", "direct"])
def test_virtual_and_real_runs_agree(tmp_path, probes, way, fault):
    init_cluster(tmp_path)
    java = ["remoting", "grpc"] if way == "proxy" else ["remoting"]
    # A direct Java client needs two route polls if its name server is on the faulty machine.
    keys = {"proxies": way == "proxy", "lasts": "28s" if way == "proxy" else "75s",
            "expect": {"shop": {"lostAtMost": 0, "pauseAtMost": f"{PAUSE_LIMIT_MS}ms"}}}
    steps = [{"at": "18s", fault: FAULTS[fault]}]
    own = SHOP | {"shop": {"sends": "orders", "every": "100ms"}}

    programs = {sdk: {"run": ["sh", "-c", f'exec "$@" >{sdk}.out', "-", *probes[sdk]]} for sdk in java}
    result = play(write(tmp_path, clients=own | programs, steps=steps, **keys), "--real")
    assert failures(result) == {}
    measured = {sdk: json.loads((tmp_path / f"{sdk}.out").read_text().splitlines()[-1]) for sdk in java}
    real = result["summary"]["pausesMs"] | {sdk: measured[sdk]["pauseMs"] for sdk in java}

    # Route polls count from a client's start, so each model starts when its JVM did.
    starts = [{"at": f"{measured[sdk]['startedMs']}ms", "start": sdk} for sdk in java]
    models = {sdk: {"sends": "orders", "every": "100ms", "sdk": sdk} for sdk in java}
    file = write(tmp_path, clients=own | models, steps=starts + steps, **keys)
    results = [play(file, "--seed", seed) for seed in SEEDS]
    assert [failures(one) for one in results] == [{}] * len(SEEDS)

    virtual = {name: sorted(one["summary"]["pausesMs"][name] for one in results) for name in real}
    print(*(f"\n{name}: real {real[name]} ms, virtual {virtual[name]}" for name in real))
    for name, pauses in virtual.items():
        assert pauses[0] - TOLERANCE_MS <= real[name] <= pauses[-1] + TOLERANCE_MS, name
        assert (real[name] <= PAUSE_LIMIT_MS) in {one <= PAUSE_LIMIT_MS for one in pauses}, name
