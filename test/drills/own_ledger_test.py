"""A drill's figures equal those of an application's own ledger, with each protocol and each kind of fault."""

import collections
import itertools
import json
import os
import sys
from pathlib import Path

import pytest
from drill import MASTERS_MACHINE, failures, init_cluster, play, write
from harness import sdks
from harness.commands import PROGRAM, ROOT, json_lines

PAUSE_TOLERANCE_MS = 200
USER = ["$CAFMQ_ACCESS_KEY", "$CAFMQ_SECRET_KEY"]
TOPICS = {"orders": {"type": "FIFO"}, "events": {}}
READY = [["ready", "push", "ready", "*"]]  # a drill begins when each program with a group has joined it
SENDS = [["ordered", "orders", "a"], ["sync", "events", "a"]]
FAULTS = {
    "kill": [{"at": "6s", "kill": MASTERS_MACHINE, "for": "8s"}],
    "freeze": [{"at": "6s", "freeze": MASTERS_MACHINE, "for": "8s"}],
    "isolate": [{"at": "6s", "isolate": MASTERS_MACHINE, "for": "8s"}],
    # At a crash, nobody outside a client can tell whether a message that has just arrived has reached the listener.
    "crash": [{"at": "6s", "stop": "shop", "for": "4s"}, {"at": "8s", "kill": "app", "for": "1s"}],
    "deploy": [{"at": "4s", "replace": "app", "with": "next", "every": "10s"}],
    "lost-site": [{"at": "5s", "cut": ["first-site", "standby-site"]}, {"at": "8s", "kill": "first-site"},
                  {"at": "9s", "forceSite": "standby-site"}],
}


@pytest.fixture(scope="module")
def drivers(tmp_path_factory):
    """Returns a function, so that only the clients of the selected tests are prepared."""
    delivery, folder = ROOT / "test/delivery", tmp_path_factory.mktemp("java")

    def driver(language, topics):
        if language == "cpp":
            return [str(Path(PROGRAM).with_name("test") / "test_driver"), "blocking", "shop"]
        if language == "python":
            return ["env", f"PYTHONPATH={sdks.grpc_python()}", sys.executable, str(delivery / "python/driver.py"),
                    "$CAFMQ_GRPC_ENDPOINT", *USER, *topics]
        classes = sdks.compile_java(folder, sdks.remoting_jars(), delivery / "java/Driver.java", delivery / "java/RemotingDriver.java")
        return [*sdks.JAVA, "-Dtls.enable=true", *classes, "RemotingDriver", "$NAMESRV_ADDR", *USER]
    return driver


def application(driver, **plan):
    client = {"run": [sys.executable, str(Path(__file__).with_name("ledger_application.py")), json.dumps({"driver": driver} | plan)]}
    return client | ({"group": plan["consumes"][0][0], "consumes": plan["consumes"][0][2]} if "consumes" in plan else {})


def overtaken(bodies):
    """Those that come for the first time after a later one of their sender."""
    newest, late = {}, set()
    for body in dict.fromkeys(bodies):
        sender, number = body.rsplit("/", 1)
        if int(number) < newest.get(sender, 0):
            late.add(body)
        newest[sender] = max(newest.get(sender, 0), int(number))
    return late


class Ledger:
    """What the application has noted, and what its check has read from the topics."""

    def __init__(self, folder, groups):
        self.notes = json_lines((folder / "ledger").read_text())
        self.stored = json_lines((folder / "stored").read_text())
        self.groups = groups  # the topic of each

    def consumed(self, group):
        return [fields[1] for _, _, what, *fields in self.notes if what == "consumed" and fields[0] == group]

    def figures(self):
        owed = [(time, *fields[:2]) for time, _, what, *fields in self.notes if what == "acknowledged" and fields[2]]
        lost = {body for *_, body in owed} - {one["body"] for one in self.stored}
        for group, topic in self.groups.items():
            lost |= {body for _, own, body in owed if own == topic} - set(self.consumed(group))
        queues = collections.defaultdict(list)
        for one in sorted(self.stored, key=lambda one: one["queueOffset"]):
            if "-sync-" in one["body"] or "-ordered-" in one["body"]:
                queues[one["topic"], one["queueId"]].append(one["body"])
        reordered = overtaken(self.consumed("billing")).union(*map(overtaken, queues.values()))
        repeated = sum(len(bodies) - len(set(bodies)) for bodies in map(self.consumed, self.groups))
        return {"lost": len(lost), "repeated": repeated, "reordered": len(reordered)}

    def pause_ms(self, marks=("acknowledged",)):
        """The longest time between two such notes of one process."""
        times = collections.defaultdict(list)
        for time, process, what, *_ in self.notes:
            if what in marks:
                times[process].append(time)
        return 1000 * max(later - earlier for own in times.values() for earlier, later in itertools.pairwise(own))


def run_drill(folder, groups, topics, steps, seconds=22, **keys):
    script = f'for topic in {" ".join(topics)}; do "$0" consume $topic --group audit-$topic --from first --idle-exit 5 --json; done >stored'
    file = write(folder, topics=topics | {"ready": {}}, steps=[*steps, {"at": f"{seconds}s", "stop": "shop", "final": True}],
                 lasts=f"{seconds + 4}s", expect={"app": {"check": ["sh", "-c", script, PROGRAM]}}, **keys)
    result = play(file, "--real", env=os.environ | {"HOME": str(folder), "TMPDIR": str(folder)})
    ledger = Ledger(folder, groups)
    print(f"\ndrill: {result['summary']}\nledger: {ledger.figures()}, pause {ledger.pause_ms():.0f} ms")
    assert {name: result["summary"][name] for name in ledger.figures()} == ledger.figures()
    return result, ledger


def check_fault(folder, driver, language, fault, **keys):
    init_cluster(folder, *(["--standby-hosts", "127.0.2.1,127.0.2.2,127.0.2.3"] if fault == "lost-site" else []))

    def consumers(tags):
        return [["billing", "push" if language == "python" else "orderly", "orders", "*"], ["mail", "push", "events", tags]]

    clients = {"shop": application(driver, sends=SENDS, consumes=READY), "app": application(driver, consumes=consumers("a"))}
    if fault == "deploy":  # the new version adds a tag, which a pulling member of the old one discards
        clients["shop"] = application(driver, sends=[*SENDS, ["sync", "events", "b"]], waits="b", consumes=READY)
        clients["next"] = application(driver, consumes=consumers("a || b"), announces="b")
    result, ledger = run_drill(folder, {"billing": "orders", "mail": "events"}, TOPICS, clients=clients, steps=FAULTS[fault], **keys)
    # The drill counts the wait for a first response, but not the connecting before it. The application sees only their sum.
    assert (ledger.pause_ms() - PAUSE_TOLERANCE_MS <= result["summary"]["longestPauseMs"]
            <= ledger.pause_ms(("begins", "acknowledged")) + PAUSE_TOLERANCE_MS)
    masters = {one["offsetMsgId"][:16] for one in ledger.stored}  # the id begins with the address and the port
    assert fault in ("crash", "deploy") or len(masters) > 1, "the fault had no effect"
    assert fault != "lost-site" or result["summary"]["lost"] > 0, "the standby lacked nothing"
    discards = fault == "deploy" and result["summary"]["lost"] > 0
    assert list(failures(result)) == (["all that is stored is consumed"] if discards else [])


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("language", ["java", "python", "cpp"])
def test_the_figures_are_those_of_the_application(tmp_path, drivers, language, fault):
    check_fault(tmp_path, drivers(language, TOPICS), language, fault)


def test_a_pause_without_any_traffic_is_measured(tmp_path, drivers):
    """Java's direct client sends no bytes until its next route poll."""
    check_fault(tmp_path, drivers("java", TOPICS), "java", "kill", proxies=False, seconds=68)


def test_the_native_protocol(tmp_path, drivers):
    driver = ["env", "-u", "CAFMQ_CONFIG", *drivers("cpp", TOPICS)]
    brokers = {"broker-a": {"brokerRole": "SYNC_MASTER"}, "broker-a-2": {"slaveOf": "broker-a"}, "broker-a-3": {"slaveOf": "broker-a"}}
    check_fault(tmp_path, driver, "cpp", "kill", brokers=brokers, controllers=3)


@pytest.mark.parametrize(("language", "sends", "consumers"), [
    ("java", ["async", "batch", "delayed", "transaction"], ["push", "broadcast", "pull"]),
    ("python", ["async", "delayed", "transaction"], ["push", "simple"]),
    ("cpp", ["async", "batch", "delayed", "transaction"], ["push", "broadcast", "pull", "simple"])])
def test_each_kind_of_send_and_consumer(tmp_path, drivers, language, sends, consumers):
    init_cluster(tmp_path)
    driver = drivers(language, ["events"])
    clients = {"shop": application(driver, sends=[[kind, "events", "a"] for kind in sends], every=0.2, consumes=READY),
               "app": application(driver, consumes=[[kind, kind, "events", "a"] for kind in consumers], failing=["push", "simple"],
                                  failsEvery=10)}
    result, ledger = run_drill(tmp_path, dict.fromkeys(consumers, "events"), {"events": {}}, clients=clients, steps=[], seconds=8)
    assert failures(result) == {}
    assert result["acknowledged"] == sum(what == "acknowledged" for _, _, what, *_ in ledger.notes) > 0
    assert result["consumed"] == sum(len(ledger.consumed(group)) for group in consumers)
    assert any(what == "failed" for _, _, what, *_ in ledger.notes)
