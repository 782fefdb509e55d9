"""Writes scenario files beside the folder of `cluster init`, and runs them as a user does."""

import json

from harness.commands import PROGRAM, run

SHOP = {"shop": {"sends": "orders", "every": "20ms"}, "billing-1": {"consumes": "orders", "group": "billing"}}
MASTERS_MACHINE = "machine of master of broker-a"


def init_cluster(folder, *options):
    run(PROGRAM, "cluster", "init", folder / "cluster", "--hosts", "127.0.1.1,127.0.1.2,127.0.1.3", *options)


def write(folder, **keys):
    scenario = {"topics": {"orders": {}}, "clients": SHOP} | keys
    if "brokers" not in keys:
        scenario["cluster"] = "cluster"
    (folder / "drill.json").write_text(json.dumps(scenario, indent=1))
    return folder / "drill.json"


def play(file, *options, **more):
    done = run(PROGRAM, "scenario", "run", file, "--json", *options, code=(0, 1), seconds=600, **more)
    assert done.stdout, done.stderr
    return json.loads(done.stdout)


def failures(result):
    return {one["promise"]: one["detail"] for one in result["verdicts"] if not one["kept"]}
