"""A scenario's cost is linear in its clients. glibc counts the allocations, which a seed repeats exactly."""

import os
import re
import subprocess

import pytest
from drill import write
from harness.commands import PROGRAM

RESTART = {"at": "1s", "kill": "broker-a", "for": "1s"}
REPLICAS = {"brokers": {"broker-a": {}, "broker-a-2": {"slaveOf": "broker-a"}, "broker-a-3": {"slaveOf": "broker-a"}}, "controllers": 1}
# The keys of the many clients, the step, and the cluster.
CASES = {
    "members": ({"consumes": "orders", "group": "billing"}, RESTART, {}),
    "broadcasting": ({"consumes": "orders", "group": "screens", "broadcasting": True}, RESTART, {}),
    "producers": ({"sends": "orders", "every": "1s"}, RESTART, {}),
    "frozen members": ({"consumes": "orders", "group": "billing"}, {"at": "1s", "freeze": "MANY", "for": "1s"}, {}),
    "isolated master": ({"consumes": "orders", "group": "billing"}, {"at": "1s", "isolate": "broker-a", "for": "1s"}, REPLICAS),
    "slow network": ({"sends": "orders", "every": "1s"}, {"at": "1s", "delay": "everything", "by": "5ms", "for": "1s"}, {}),
}


def allocations(folder, case, count):
    keys, step, cluster = CASES[case]
    many = f"client-1..{count}"
    clients = {"shop": {"sends": "orders", "messages": 5}, "billing": {"consumes": "orders", "group": "billing"}, many: keys}
    file = write(folder, **{"brokers": {"broker-a": {}}} | cluster, clients=clients, lasts="3s",
                 steps=[{key: many if value == "MANY" else value for key, value in step.items()}])
    done = subprocess.run([PROGRAM, "scenario", "run", file], env=os.environ | {"LD_PRELOAD": "libmemusage.so"},
                          capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return int(re.findall(r"malloc\|\S* +(\d+)", done.stderr)[0])


@pytest.mark.parametrize("case", CASES)
def test_a_further_client_costs_the_same_among_many(tmp_path, case):
    few, some, many = (allocations(tmp_path, case, count) for count in (50, 100, 600))
    assert (many - some) / 500 < 1.15 * (some - few) / 50
