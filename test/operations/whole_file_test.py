"""`produce --whole` sends its input as one message."""

import hashlib
import random
import subprocess

import pytest
from harness.commands import PROGRAM, json_lines, run

LIMIT = 4 << 20


def test_the_body_is_the_input(cluster):
    node = cluster.standalone()
    cluster.run("topic create orders --queues 1")
    bodies = [b"\n", b'{\r\n\n  "item": "chair"\n}\n', bytes(range(256)), random.Random(1).randbytes(LIMIT - 1_000)]
    raw = ["--set", f"compressMsgBodyOverHowmuch={LIMIT}"]  # the dump shows the stored bytes
    for body in bodies:
        (cluster.folder / "body").write_bytes(body)
        assert len(cluster.ask("produce orders --whole --file body --key order-17", *raw)) == 1
        subprocess.run(cluster.command_line("produce orders --whole", *raw), input=body, check=True, capture_output=True)
    node.stop()
    stored = json_lines(run(PROGRAM, "store", "dump", cluster.folder / "store", "--json").stdout)
    assert [one["bodySha256"] for one in stored if one["kind"] == "message" and one["topic"] == "orders"] \
        == [hashlib.sha256(body).hexdigest() for body in bodies for _ in range(2)]


@pytest.mark.parametrize(("file", "reason"), [
    ("large", f"has {1 << 40} bytes, but a message may have {LIMIT}"), ("/dev/zero", f"has more than {LIMIT} bytes"),
    ("/dev/null", "is empty"), (".", "is a directory"), ("none", "No such file")])
def test_a_refusal_needs_no_broker(cluster, file, reason):
    with (cluster.folder / "large").open("wb") as large:
        large.truncate(1 << 40)
    assert reason in cluster.run("produce orders --whole -n 127.0.0.1:1 --file", file, code=1).stderr


def test_the_limit_of_the_broker(cluster):
    cluster.standalone("store.maxMessageSize=2000")
    assert "3000 bytes, the limit is 2000" in cluster.run("produce orders --whole", text="x" * 3_000, code=1).stderr
    cluster.run("produce orders --whole --count 2", code=2)
