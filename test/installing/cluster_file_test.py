"""cluster.json, and the folders that follow from it."""

import json
import random
import shutil

import pytest
from harness.commands import PROGRAM, run

A, B, C, D = (f"192.0.2.{number}" for number in range(1, 5))


class Folder:
    def __init__(self, path):
        self.path, self.file = path, path / "operator/cluster.json"
        self.init("--hosts", f"{A},{B},{C}")

    def init(self, *options, code=0, **keys):
        if keys:
            self.file.write_text(json.dumps(json.loads(self.file.read_text()) | keys, indent=1))
        done = run(PROGRAM, "cluster", "init", self.path, *options, code=code, errors="replace")
        return done.stdout + done.stderr

    def node(self, host, name="broker-a"):
        return json.loads((self.path / host / f"{name}.json").read_text())

    def nodes(self):
        return {file: json.loads(file.read_text()) for file in self.path.glob("192.0.2.[123]/*.json")}

    def edit(self, hosts, section, **keys):
        for host in hosts:
            node = self.node(host)
            node[section] = {key: value for key, value in (node[section] | keys).items() if value is not None}
            (self.path / host / "broker-a.json").write_text(json.dumps(node))


@pytest.fixture
def folder(tmp_path):
    return Folder(tmp_path)


def hours(count):
    return {"store": {"fileReservedTime": count}}


def test_the_more_specific_value_wins(folder):
    said = folder.init(brokers=["broker-a", "broker-b"], settings=hours(1),
                       overrides={f"{A}/broker-b": hours(4), f"{A}/*": hours(3), f"{B}/*": hours(3), "*/broker-b": hours(2)})
    values = [folder.node(host, name)["store"]["fileReservedTime"] for host in (A, B, C) for name in ("broker-a", "broker-b")]
    assert values == [3, 4, 3, 3, 1, 2]
    assert f"store.fileReservedTime: not set -> 1\n    in {C}/broker-a\n" in said
    assert f"Added nodes: {A}/broker-b" in said
    assert "no effect" not in said
    assert "fileReservedTime in settings has no effect" in folder.init(overrides={"*/broker-a": hours(2), "*/broker-b": hours(2)})


@pytest.mark.parametrize("has_cluster_file", [True, False])
def test_edits_survive_in_the_operator_folder(folder, has_cluster_file):
    if not has_cluster_file:
        folder.file.unlink()
        for originals in folder.path.glob("*/.generated"):
            shutil.rmtree(originals)
    folder.edit([A, B, C], "store", fileReservedTime=720, storePathRootDir="/data/a")
    folder.edit([A, B, C], "broker", initAuthenticationUser=None)
    folder.edit([B], "store", flushDiskType="ASYNC_FLUSH")
    edited = folder.nodes()
    assert "Changed settings" not in folder.init()
    for host in (A, B, C):
        shutil.rmtree(folder.path / host)
    folder.init()
    assert folder.nodes() == edited
    folder.init("--brokers", "broker-b")
    assert folder.node(B, "broker-b")["store"] == {"fileReservedTime": 720, "storePathRootDir": "/var/lib/cafmq/broker-b"}
    folder.edit([A], "store", fileReservedTime=None)
    said = folder.init("--rebuild")
    assert ["fileReservedTime" in folder.node(host)["store"] for host in (A, B)] == [False, True]
    assert folder.node(A)["broker"]["initAuthenticationUser"] not in said


def test_unknown_or_conflicting_settings_are_not_guessed(folder):
    folder.edit([A], "store", fileReservedTime=5)
    assert f"differently in {A}/broker-a.json" in folder.init(settings=hours(6), code=2)
    folder.file.unlink()
    shutil.rmtree(folder.path / A)
    assert "its settings are unknown" in folder.init(code=2)


def test_what_was_added_can_be_removed(folder):
    before, text = folder.nodes(), folder.file.read_text()
    folder.init(hosts=[A, B, C, D], zones=list("wxyz"), brokers=["broker-a", "broker-b"], balancer="192.0.2.9", tier="/tier",
                standbyHosts=["192.0.2.5", "192.0.2.6", "192.0.2.7"], settings=hours(1))
    folder.file.write_text(text)
    assert "drain broker-b" in folder.init()
    assert folder.nodes() == before
    assert not (folder.path / "operator/haproxy.cfg").exists()


def test_ports_stay_when_an_earlier_name_leaves(folder):
    folder.init("--brokers", "broker-b")
    before = folder.node(A, "broker-b")
    folder.init(brokers=["broker-b"])
    folder.init()
    assert folder.node(A, "broker-b") == before


def test_a_present_machine_takes_over(folder):
    folder.init(hosts=[A, B, C, D])
    assert f"controller replace {B}:9878 {D}:9878" in folder.init(hosts=[A, C, D])
    assert folder.node(D)["broker"]["brokerId"] == 2
    assert folder.node(A, "name-server")["controller"]["controllerPeers"] == [f"{one}:9878" for one in (A, B, C)]


def files_in(path):
    return {one: one.is_file() and one.read_bytes() for one in path.rglob("*")}


@pytest.mark.parametrize("typo", [[A, B, D], [A, B, "mq.invalid"], ["mq.invalid", B, C], [A, B, C, "mq.invalid"]])
def test_a_corrected_typo_leaves_no_trace(folder, typo):
    folder.init(overrides={f"{C}/*": hours(3)})
    before = files_in(folder.path)
    folder.init("--hosts", ",".join(typo))
    said = folder.init("--hosts", f"{A},{B},{C}")
    assert ("controller replace" in said) == ("Only if you have installed" in said) == (D in typo)
    after = files_in(folder.path)
    assert json.loads(after.pop(folder.file)) == json.loads(before.pop(folder.file))
    assert after == before


def test_a_typo_in_the_first_command(tmp_path):
    run(PROGRAM, "cluster", "init", tmp_path, "--hosts", f"{A},{B},mq.invalid")
    assert "controller replace" not in run(PROGRAM, "cluster", "init", tmp_path, "--hosts", f"{A},{B},{C}").stdout
    controller = json.loads((tmp_path / C / "name-server.json").read_text())["controller"]
    assert (controller["controllerId"], controller["controllerPeers"]) == (3, [f"{one}:9878" for one in (A, B, C)])
    assert not controller.get("controllerJoin")
    assert [path for path, text in files_in(tmp_path).items() if "invalid" in path.name or b"mq.invalid" in (text or b"")] == []


def test_a_typo_in_a_replacement(folder):
    folder.init(hosts=[A, B, "mq.invalid"])
    assert f"controller replace {C}:9878 {D}:9878" in folder.init(hosts=[A, B, D])
    assert folder.node(D, "name-server")["controller"]["controllerId"] == 4


def test_a_host_returns_after_further_replacements(folder):
    folder.init(hosts=[A, B, D])
    folder.init(hosts=["192.0.2.5", B, D])
    assert f"controller replace {D}:9878 {C}:9878" in folder.init(hosts=["192.0.2.5", B, C])
    assert folder.node(C, "name-server")["controller"]["controllerId"] == 6


def test_a_mistaken_removal_can_be_undone(folder):
    folder.init(hosts=[A, B, C, D])
    before = folder.nodes()
    folder.init(hosts=[A, B, D])
    [advice] = [line for line in folder.init(hosts=[A, B, C, D]).splitlines() if line.startswith("  mv ")]
    run(*advice.split())
    assert "controller replace" not in folder.init()
    assert folder.nodes() == before


@pytest.mark.parametrize("name", ["haproxy.cfg", "prometheus/prometheus.yml", "prometheus/alerts.yml"])
def test_edits_for_other_programs_are_saved(folder, name):
    folder.init(balancer="192.0.2.9")
    (folder.file.parent / name).write_text("edited")
    assert f"{name}.previous" in folder.init()
    assert ".previous" not in folder.init(hosts=[A, B, C, D])
    assert (folder.file.parent / f"{name}.previous").read_text() == "edited"


@pytest.mark.parametrize(("keys", "reason"), [
    ({"host": []}, "did you mean hosts"),
    ({"hosts": "a,b,c"}, "json:2: hosts: must be an array"),
    ({"hosts": [A, B]}, "json: hosts: name 3"),
    ({"brokers": []}, "at least one"),
    (hours(1), "belongs inside settings"),
    ({"settings": {"fileReservedTime": 1}}, "did you mean store.fileReservedTime"),
    ({"settings": {"store": {"fileReservedTim": 1}}}, "did you mean fileReservedTime"),
    ({"settings": hours("long")}, "json:12: store.fileReservedTime: must be an integer"),
    ({"settings": {"broker": {"listenPort": 1}}}, "is set by cafmq cluster init"),
    ({"brokers": ["broker-a", "b"], "settings": {"store": {"storePathRootDir": "/data"}}}, "the same for two brokers"),
    ({"settings": {"broker": {"minInSyncReplicas": 4}}}, "json:12: broker.minInSyncReplicas: exceeds"),
    ({"overrides": {"broker-a": hours(1)}}, "HOST/NODE"),
    ({"overrides": {"*/broker-z": hours(1)}}, "selects no node"),
    ({"overrides": {"*/name-server": hours(1)}}, "has no effect"),
])
def test_a_mistake_is_named(folder, keys, reason):
    before = folder.nodes()
    assert reason in folder.init(code=2, **keys)
    assert folder.nodes() == before


def test_random_values_are_taken_or_refused(folder):
    sound = json.dumps({"hosts": [A, B, C], "brokers": ["broker-a"], "zones": list("xyz"), "settings": hours(1),
                        "overrides": {f"{A}/*": {"controller": {"controllerJoin": True}, "node": {"logFile": "log"}}}})
    values = [None, -1, 1e99, True, "", "\0", "*/", [], [[]], [""], {}, {"": {}}, {"store": None}, {"store": {"": []}}]
    for seed in range(100):
        dice, whole = random.Random(seed), {"top": json.loads(sound)}
        parent, key = whole, "top"
        while isinstance(part := parent[key], dict | list) and dice.random() < 0.8:
            parent, key = part, dice.choice(list(part) if isinstance(part, dict) else range(len(part)))
        parent[key] = dice.choice(values)
        folder.file.write_text(json.dumps(whole["top"]))
        folder.init(code=(0, 2))
