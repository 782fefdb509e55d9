"""Runs a restored backup beside its original, on one tier in S3.

The backup is taken after the original got the right to delete what it had inherited. The copy then lets everything expire.
Apache's Java client must still read all messages from the original. The bucket is SeaweedFS, and all traffic stays on loopback."""

import shutil
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from harness.commands import PROGRAM, expect
from harness.seaweed import Bucket, TierRelay
from tier_sides import EAGER_EXPIRY, Cafmq, result_of

MESSAGES, BODY_BYTES, QUEUES = 2000, 4000, 4
CHECK_SECONDS = 0.5
CHECKS = 10


def ask(side: Cafmq, *words: str) -> Any:
    return result_of(side.node.command_line(*words, "--json"))


def send(side: Cafmq, first: int) -> None:
    """Returns when most of them are only in the tier."""
    side.load("orders", "send", first, MESSAGES, BODY_BYTES)
    side.wait(lambda: side.metric("cafmq_tier_pending_bytes") == 0 and side.log_begin() > 0.7 * (first + MESSAGES) * BODY_BYTES, "uploads")


def run(stack: ExitStack, work: Path, program: str) -> None:
    location = TierRelay(stack, Bucket(stack, work), work).location("tier")
    settings = {**EAGER_EXPIRY, "cleanResourceInterval": int(CHECK_SECONDS * 1000), "mappedFileSizeCommitLog": 1 << 20,
                "tieredStoreFilePath": location, "tieredStoreDeleteDelay": 1000, "brokerName": "a"}
    production, copy = Cafmq(stack, work, program).start(**settings), Cafmq(stack, work, program)

    def restore(side: Cafmq) -> None:
        shutil.rmtree(side.node.store, ignore_errors=True)
        result_of([program, "backup", "restore", str(work / "backups"), "--store", side.node.store, "--json"])
        side.start(**settings)

    def back_up() -> None:
        result_of([program, "backup", "create", str(work / "backups"), "--store", production.node.store, "--wait", "0", "--json"])

    production.create("orders", QUEUES)
    send(production, 0)
    production.child.stop()
    production.child = None
    back_up()
    restore(production)
    send(production, MESSAGES)
    ask(production, "config", "set", "tieredStoreDeleteInherited=true", "--broker", "a")
    lineage = ask(production, "config", "get", "tieredStoreDeleteGrant")["value"].partition(":")[0]
    back_up()
    send(production, 2 * MESSAGES)

    restore(copy)
    ask(copy, "topic", "update", "orders", "--retention", "1s", "--yes")
    copy.wait(lambda: copy.metric("cafmq_tier_objects") == 0, "the expiry on the copy")
    print("ok: the copy needs no object any more", flush=True)
    time.sleep(CHECKS * CHECK_SECONDS)
    production.start(**settings)  # without its cache
    expect(production.load("orders", "check", QUEUES)["distinct"] == 3 * MESSAGES,
           f"after {CHECKS} retention checks, production replays all")
    report = result_of([program, "store", "verify", "--tier", "--catalog", lineage, "--json",
                        "--set", f"tieredStoreFilePath={location}", "--set", "brokerName=a"])
    expect(report["tierMessages"] > 2 * MESSAGES, "store verify finds the live tier intact")


def test_a_restored_copy_deletes_nothing_of_its_original(cluster):
    run(cluster, cluster.folder, PROGRAM)
