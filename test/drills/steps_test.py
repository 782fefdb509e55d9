"""The steps of operators take effect with real processes, and both stages accept the result."""

import pytest
from drill import SHOP, failures, init_cluster, play, write

CASES = {
    "sites": (["--standby-hosts", "127.0.2.1,127.0.2.2,127.0.2.3"], {"lasts": "24s", "steps": [
        {"at": "2s", "promoteSite": "standby-site"},
        {"at": "12s", "kill": "standby-site"},
        {"at": "13s", "forceSite": "first-site"}]}),
    "brokers": (["--brokers", "broker-a,broker-b"], {"lasts": "14s", "steps": [
        {"at": "1s", "set": "master of broker-a", "settings": {"fileReservedTime": 100}},
        {"at": "1s", "retain": "orders", "by": "90d"},
        {"at": "2s", "promote": "slave of broker-b"},
        {"at": "4s", "drain": "broker-b", "for": "2s"},
        {"at": "8s", "setControllers": "controller-1"}]}),
    "stores": (["--tier", "/nonexistent/tier"], {"lasts": "12s", "steps": [
        {"at": "1s", "stop": "broker-a-3", "for": "2s"},
        {"at": "2s", "backUp": "broker-a-3"},
        {"at": "2s", "configure": "broker-a-3", "settings": {"flushDiskType": "SYNC_FLUSH"}},
        {"at": "5s", "kill": "broker-a-3", "for": "1s"},
        {"at": "5s", "restore": "broker-a-3"},
        {"at": "9s", "kill": "broker-a-3"},
        {"at": "9s", "emptyFile": "broker-a-3", "file": "config/topics.json"}]}),
    "groups": ([], {"clients": SHOP | {"canary-1": {"consumes": "orders", "group": "canary", "laneOf": "billing"},
                                       "audit-1": {"consumes": "orders", "group": "audit"}}, "steps": [
        {"at": "1s", "setLane": "canary", "percent": 50, "for": "4s"},
        {"at": "2s", "pause": "audit", "for": "2s"},
        {"at": "5s", "limit": "audit", "rate": 10, "for": "3s"}]}),
    "deferred": ([], {"clients": {"shop": {"sends": "orders", "messages": 20},
                                  "timers": {"sends": "orders", "messages": 20, "delay": "7s"},
                                  "billing-1": {"consumes": "orders", "group": "billing", "pops": "10s", "rejectsEvery": 10}},
                      "steps": [{"at": "2s", "recall": "timers"}, {"at": "5s", "resend": "billing"}]}),
    "conversion": ([], {"brokers": {"broker-a": {"brokerRole": "SYNC_MASTER"}, "broker-a-2": {"slaveOf": "broker-a"}},
                        "controllers": 1, "lasts": "12s", "steps": [
        {"at": "1s", "stop": "billing-1", "for": "7s"},
        {"at": "2s", "stop": ["broker-a", "broker-a-2"], "for": "2s"},
        {"at": "3s", "joinControllers": ["broker-a", "broker-a-2"]},
        {"at": "3s", "switch": "billing", "pops": "10s"}]}),
}


@pytest.mark.parametrize("stage", ["--seed=1", "--real"])
@pytest.mark.parametrize("case", CASES)
def test_each_step_takes_effect(tmp_path, case, stage):
    options, keys = CASES[case]
    init_cluster(tmp_path, *options)
    result = play(write(tmp_path, **keys), stage)
    assert failures(result) == {}
    assert result["failedSteps"] == []
