"""The commands that change files and stores do what their plans have said."""

import json
import os
import pty
import shutil
import subprocess

import pytest
from harness.commands import PROGRAM, json_lines, run
from harness.waiting import wait_for

A, B, C, D = (f"192.0.2.{number}" for number in range(1, 5))
SMALL = ("mappedFileSizeCommitLog=65536", "maxHashSlotNum=100", "maxIndexNum=2000")


def contents(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def plan_and_apply(folder, *words):
    """The plan, the last object with the result, and the files that were created, updated or deleted."""
    def ask(*more):
        lines = json_lines(run(PROGRAM, *words, "--json", *more, cwd=folder).stdout)
        return next(one for one in lines if "plan" in one) | lines[-1]

    before = contents(folder)
    plan = ask("--dry-run")["plan"]
    assert run(PROGRAM, *words, "--dry-run", cwd=folder).stdout.startswith(f"plan: {plan['summary']}\n")
    assert contents(folder) == before
    done, after = ask(), contents(folder)
    assert done["plan"] == plan
    assert done.get("outcome", done["result"])["state"] == "done"
    changes = {path: "created" if path not in before else "deleted" if path not in after else "updated"
               for path in before | after if before.get(path, False) != after.get(path, False) and ".generated" not in path.parts}
    return plan, done, changes


def planned_files(folder, plan):
    return {folder / step["subject"][5:]: step["after"] for step in plan["steps"] if step["subject"].startswith("file ")}


def on_terminal(folder, words, answers, meanwhile=None):
    """The exit code and the output. `meanwhile` runs while the first question is open."""
    own, other = pty.openpty()
    with subprocess.Popen([PROGRAM, *words], cwd=folder, stdin=other, stdout=other, stderr=other) as process:
        os.close(other)
        said = ""
        for number, answer in enumerate(answers, 1):
            while said.count("Continue?") < number:
                said += os.read(own, 4096).decode()
            if meanwhile and number == 1:
                meanwhile()
            os.write(own, answer.encode() + b"\n")
        code = process.wait(60)
    os.close(own)
    return code, said


@pytest.fixture
def stopped(cluster):
    """The folder of a stopped broker's store."""
    node = cluster.standalone(*SMALL)
    cluster.run("topic create orders --queues 1")
    cluster.run("produce orders", text="first order\nsecond order\nthird order\nlast order\n")
    node.stop()
    return cluster.folder


def corrupt(folder, body):
    with (folder / f"store/commitlog/{0:020}").open("r+b") as log:
        log.seek(log.read().index(body))
        log.write(b"?" * len(body))


def test_a_repair(stopped):
    corrupt(stopped, b"second order")
    plan, done, changes = plan_and_apply(stopped, "store", "repair", "store")
    assert [loss["count"] for loss in plan["losses"]] == [done["lost"]] == [len(plan["steps"])] == [1]
    assert changes[stopped / f"store/commitlog/{0:020}"] == "updated"
    assert plan_and_apply(stopped, "store", "repair", "store")[0]["steps"] == []


def test_a_repair_asks_again_if_it_would_lose_more(stopped):
    corrupt(stopped, b"first order")
    code, said = on_terminal(stopped, ["store", "repair", "store"], "yn", lambda: corrupt(stopped, b"third order"))
    assert code == 1
    assert said.index("1 corrupt places") < said.index("Continue?") < said.index("2 corrupt places")
    assert not (stopped / "store/damaged").exists()


def backups(folder):
    return [one["backup"] for one in json_lines(run(PROGRAM, "backup", "list", "backups", "--json", cwd=folder).stdout)]


def test_a_backup_and_its_restore(stopped):
    create = ["backup", "create", "backups", "--store", "store"]
    for _ in range(3):
        assert plan_and_apply(stopped, *create, "--keep", "3")[0]["losses"] == []
    before = backups(stopped)
    assert on_terminal(stopped, [*create, "--keep", "2"], "n")[0] == 1
    plan, done, _ = plan_and_apply(stopped, *create, "--keep", "2")
    assert [step["subject"] for step in plan["steps"] if step["before"]] == [f"backup {name}" for name in before[:2]]
    assert plan["losses"][0]["count"] == done["prunedBackups"] == 2
    assert backups(stopped) == [before[2], done["backup"]]

    plan, restored, changes = plan_and_apply(stopped, "backup", "restore", "backups", "--store", "restored")
    assert restored["backup"] == done["backup"]
    assert done["backup"] in plan["steps"][0]["after"]
    assert {path.relative_to(stopped).parts[0] for path in changes} == {"restored"}
    assert "is not empty" in run(PROGRAM, "backup", "restore", "backups", "--store", "restored", "--dry-run", cwd=stopped, code=1).stderr


def test_a_rebuild_from_the_tier(cluster):
    node = cluster.start("node", {"namesrv": {"listenPort": 0}, "broker": {"listenPort": 0}, "store": {
        "storePathRootDir": "store", "mappedFileSizeCommitLog": 1 << 16, "maxHashSlotNum": 100, "maxIndexNum": 2_000,
        "tieredStoreFilePath": str(cluster.folder / "tier"), "cleanResourceInterval": 100}})
    cluster.run("produce orders --count 100 --size 3000")
    rebuild = ["store", "rebuild", "store", "--config", node.file]
    wait_for(lambda: any(one["objects"] for one in json_lines(run(PROGRAM, *rebuild, "--list", "--json", code=None).stdout)), "a catalog")
    node.stop()
    run(PROGRAM, *rebuild, "--dry-run", cwd=cluster.folder, code=1)
    shutil.rmtree(cluster.folder / "store")
    plan, done, changes = plan_and_apply(cluster.folder, *rebuild)
    [step] = plan["steps"]
    assert step["after"] == f"catalog {done['catalog']}"
    assert step["effect"].startswith(f"{done['objects']} objects")
    assert {path.relative_to(cluster.folder).parts[0] for path in changes} == {"store"}


def test_the_commands_for_certificates(tmp_path):
    (tmp_path / "nodes").mkdir()
    (tmp_path / "nodes/one.json").write_text(json.dumps({"namesrv": {}, "broker": {}}))
    for verb, asks in (("init", False), ("add-authority", True), ("renew", False), ("drop-authority", True)):
        plan, _, changes = plan_and_apply(tmp_path, "security", verb, "nodes")
        assert planned_files(tmp_path, plan) == changes != {}
        assert plan["needsConfirmation"] == asks
        assert (tmp_path / "nodes/security/admin-password").read_text() not in json.dumps(plan)
    for verb in ("init", "drop-authority"):
        plan, _, changes = plan_and_apply(tmp_path, "security", verb, "nodes")
        assert (plan["steps"], plan["needsConfirmation"], changes) == ([], False, {})


def test_cluster_init(tmp_path):
    for options, asks in ((["--hosts", f"{A},{B},{C}"], False), (["--brokers", "broker-b", "--balancer", "192.0.2.9"], False),
                          (["--hosts", f"{A},{B},{D}"], True), (["--hosts", f"{A},{B},{C}"], True), (["--rebuild"], True)):
        plan, _, changes = plan_and_apply(tmp_path, "cluster", "init", "cluster", *options)
        assert planned_files(tmp_path, plan) == changes != {}
        assert plan["needsConfirmation"] == asks
        for step in plan["steps"]:
            if step["field"] == "controller id" and step["after"]:
                node = json.loads((tmp_path / "cluster" / step["subject"].split()[1] / "name-server.json").read_text())
                assert node["controller"]["controllerId"] == int(step["after"])
    before = contents(tmp_path)
    code, said = on_terminal(tmp_path, ["cluster", "init", "cluster", "--hosts", f"{A},{B},{D}"], "n")
    assert code == 1
    assert f"{C}/broker-a" in said
    assert contents(tmp_path) == before
