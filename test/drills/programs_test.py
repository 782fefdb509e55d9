"""What a drill does with a user's programs and files. These tests need no official client."""

import fcntl
import json
import os
import signal
import subprocess

import pytest
from drill import MASTERS_MACHINE, SHOP, failures, init_cluster, play, write
from harness.commands import PROGRAM, json_lines, run
from harness.waiting import wait_for

ONE_BROKER = {"brokers": {"broker-a": {}}, "lasts": "1s"}


def shell(script):
    return ["sh", "-c", script, PROGRAM]


def is_locked(path):
    with path.open("a") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def test_a_program_consumes_through_a_failover_of_a_copy_of_the_cluster(tmp_path):
    init_cluster(tmp_path, "--tier", tmp_path / "production")
    for file in tmp_path.glob("cluster/*/broker-a.json"):
        node = json.loads(file.read_text())
        node["node"]["logFile"] = node["store"]["storePathRootDir"] = str(tmp_path / "production")
        node["broker"]["autoCreateSubscriptionGroup"] = False
        file.write_text(json.dumps(node))
    clients = SHOP | {"app": {"run": shell('"$0" consume orders --group mail --from first >>got'), "group": "mail"}}
    check = shell('test -s "$CAFMQ_ACKNOWLEDGED" && ! grep -vxFf got "$CAFMQ_ACKNOWLEDGED" && echo "<b>all</b>"')
    file = write(tmp_path, clients=clients, lasts="8s", expect={"app": {"check": check}, "shop": {"lostAtMost": 0}},
                 steps=[{"at": "1s", "kill": "app", "for": "1s"}, {"at": "3s", "isolate": MASTERS_MACHINE}])
    production = os.environ | {"CAFMQ_CONFIG": str(tmp_path / "cluster/operator/security/admin.json"), "NAMESRV_ADDR": "127.0.1.1:9876"}
    result = play(file, "--real", "--report", tmp_path / "report.html", env=production)
    assert failures(result) == {}
    assert result["summary"]["longestPauseMs"] > 500, "the isolation had no effect"
    assert not (tmp_path / "production").exists()
    assert "&lt;b&gt;all" in (tmp_path / "report.html").read_text()


def test_an_error_exit_a_lag_and_a_failed_check_each_fail_the_run(tmp_path):
    app = {"run": shell('"$0" consume orders --group mail --count 1; exit 3'), "group": "mail", "consumes": "orders"}
    file = write(tmp_path, **ONE_BROKER, clients=SHOP | {"app": app}, expect={"app": {"check": ["./missing"]}})
    failed = failures(play(file, "--real", env=os.environ | {"TMPDIR": str(tmp_path)}))
    assert set(failed) == {"mail catches up", "app does not exit with an error", "the check of app passes"}
    assert "cannot run './missing'" in failed["the check of app passes"]


def test_a_program_is_refused_on_virtual_time(tmp_path):
    file = write(tmp_path, **ONE_BROKER, clients={"app": {"run": ["touch", "ran"]}})
    for options in ([], ["--seeds", "1..3"]):
        assert "add --real" in run(PROGRAM, "scenario", "run", file, *options, code=1).stderr
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGKILL])
def test_not_even_a_daemon_is_left_running(tmp_path, ending):
    daemon = {"run": shell("trap '' TERM HUP; setsid -f flock lock sleep 120")}
    file = write(tmp_path, **ONE_BROKER | {"lasts": "1m"}, clients={"app": daemon})
    with subprocess.Popen([PROGRAM, "scenario", "run", file, "--real"], env=os.environ | {"TMPDIR": str(tmp_path)}) as command:
        wait_for(lambda: is_locked(tmp_path / "lock"), "the daemon's start")
        command.send_signal(ending)
    assert command.returncode != 0
    wait_for(lambda: not is_locked(tmp_path / "lock"), "the daemon's end")


def test_cluster_start_runs_the_replicas_of_a_scenario(tmp_path):
    init_cluster(tmp_path)
    place = [write(tmp_path, topics={"orders": {"type": "FIFO"}}, clients={}), "--data", tmp_path / "data"]
    keys = tmp_path / "data/nodes/security"
    try:
        run(PROGRAM, "cluster", "start", *place)
        shown = json_lines(run(PROGRAM, "cluster", "show", "--json", "--config", keys / "operator.json").stdout)
        assert [one["brokerName"] for one in shown if "brokerName" in one] == ["broker-a"] * 3
        run(PROGRAM, "produce", "orders", "--config", keys / "admin.json", text="as the user, by proxy")
    finally:
        run(PROGRAM, "cluster", "stop", *place)
    assert "FIFO" in (tmp_path / "data/store-broker-a-2/config/topics.json").read_text()


def test_no_result_is_green_without_evidence(tmp_path):
    junit = tmp_path / "result.xml"
    keys = ONE_BROKER | {"expect": {"shop": {"lostAtMost": 0}}}
    assert failures(play(write(tmp_path, **keys), "--junit", junit)) == {}
    run(PROGRAM, "scenario", "run", write(tmp_path, **keys, typo=1), "--junit", junit, code=2)
    assert "<error" in junit.read_text()
    file = write(tmp_path, **keys | {"brokers": {"broker-a": {"brokerPermission": 4}}})
    run(PROGRAM, "scenario", "run", file, "--report", file, code=2)
    assert list(failures(play(file))) == ["shop loses at most 0 messages"]


def test_a_former_master_forwards_the_sends_of_a_simulated_java_client(tmp_path):
    init_cluster(tmp_path)
    file = write(tmp_path, proxies=False, lasts="3s", clients={"java": {"sends": "orders", "sdk": "remoting", "every": "100ms"}},
                 steps=[{"at": "1s", "promote": "slave of broker-a"}], expect={"java": {"failedSendsAtMost": 0}})
    assert failures(play(file)) == {}


@pytest.mark.parametrize("backend", [[], ["--real"]], ids=["virtual", "real"])
def test_an_asynchronous_master_with_controllers_loses_what_its_slave_lacks(tmp_path, backend):
    brokers = {"broker-a": {"brokerRole": "ASYNC_MASTER"}, "broker-a-2": {"slaveOf": "broker-a"}}
    steps = [{"at": "2s", "cut": ["broker-a", "broker-a-2"]}, {"at": "3s", "kill": "broker-a"}]
    file = write(tmp_path, brokers=brokers, controllers=1, steps=steps, lasts="6s")
    assert play(file, *backend, env=os.environ | {"TMPDIR": str(tmp_path)})["summary"]["lost"] > 0


@pytest.mark.parametrize(("clients", "unmeasured"), [
    (["billing-1"], {"lost", "repeated", "reordered", "failedSends", "longestPauseMs"}), (["shop"], {"repeated"})])
def test_a_figure_needs_its_producer_or_consumer(tmp_path, clients, unmeasured):
    expect = {"billing": {"inOrder": True, "repeatsAtMost": 0, "within": "1s"}} if "billing-1" in clients else {}
    result = play(write(tmp_path, **ONE_BROKER, clients={name: SHOP[name] for name in clients}, expect=expect))
    assert {name for name, value in result["summary"].items() if value is None} == unmeasured
    assert not any("in order" in one["promise"] or "within" in one["promise"] for one in result["verdicts"])
