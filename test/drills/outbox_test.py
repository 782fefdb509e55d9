"""The drill of examples/outbox with Apache's Java client. .ci/examples runs the one in C++."""

import json
import os
import re
import shutil

import pytest
from drill import failures, play
from harness import sdks
from harness.commands import PROGRAM, ROOT


@pytest.fixture
def drill(tmp_path, monkeypatch):
    folder = shutil.copytree(ROOT / "examples/outbox", tmp_path / "outbox", ignore=shutil.ignore_patterns("classes", "lib"))
    (folder / "lib").symlink_to(sdks.project_jars("outbox", folder / "pom.xml"))
    sdks.compile_java(folder, folder / "lib", *folder.glob("*.java"))
    (folder / "cafmq").symlink_to(PROGRAM)
    monkeypatch.setenv("PATH", f"{folder}:{os.environ['PATH']}")
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", " ".join([*sdks.JAVA[1:], f"-Duser.home={tmp_path}"]))
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    return folder / "java.json"


def test_each_order_is_stored_once_and_billed_once(drill):
    result = play(drill, "--real")
    assert failures(result) == {}
    assert "is stored already" in json.dumps(result["outputs"]), "the shop has repeated no order"


def test_without_a_window_orders_are_stored_twice_and_still_billed_once(drill):
    drill.write_text(json.dumps(json.loads(drill.read_text()) | {"topics": {"orders": {}}}))
    failed = failures(play(drill, "--real"))
    assert list(failed) == ["the check of billing-1 passes"]
    orders, messages, bills = map(int, re.search(r"(\d+) orders, (\d+) messages, (\d+) bills", *failed.values()).groups())
    assert messages > orders == bills
