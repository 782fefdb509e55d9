"""The node that writes the store fixture, and later opens it.

It runs on a shifted clock, so that retention and due times do not depend on the day of the test.
"""

import base64
import contextlib
import hmac
import json
import os
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
WRITTEN_AT = 1_704_110_400  # 2024-01-01 12:00 UTC
WAIT_SECONDS = 60
ADMIN = ("admin", "admin-secret")
SHOP = ("shop", "shop-secret")
# Level 3, on which the first retry waits, lasts an hour, like everything else that is pending in the fixture.
STORE_SETTINGS = {"storePathRootDir": "store", "mappedFileSizeCommitLog": 1 << 20, "mappedFileSizeConsumeQueue": 6000,
                  "maxMessageSize": 65536, "maxHashSlotNum": 100, "maxIndexNum": 400, "messageDelayLevel": "1s 5s 1h 2h"}


def expect(found, wanted):
    if found != wanted:
        raise AssertionError(f"expected {wanted!r}, found {found!r}")


def wait_until(condition, what):
    deadline = time.monotonic() + WAIT_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.05)
    return result


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def shifted_environment(seconds_after_writing):
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        sys.exit("libfaketime is missing: apt-get install libfaketime")
    offset = WRITTEN_AT + seconds_after_writing - int(time.time())
    return dict(os.environ, LD_PRELOAD=str(library), FAKETIME=f"{offset:+d}", FAKETIME_DONT_FAKE_MONOTONIC="1",
                FAKETIME_FORCE_MONOTONIC_FIX="0", NO_FAKE_STAT="1", TZ="UTC")


class Node:
    """A name server, a controller and a broker in one process."""

    def __init__(self, program, environment, ready):
        self.program, self.environment = program, environment
        self.name_server, self.broker = ready["nameServer"], ready["broker"]

    def cafmq(self, *words, lines=(), statuses=(0,)):
        """The JSON objects that a command prints."""
        done = subprocess.run([self.program, *words, "--json", "-n", self.name_server], input="".join(f"{one}\n" for one in lines),
                              env=self.environment, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        if done.returncode not in statuses:
            raise AssertionError(f"cafmq {' '.join(words)} exited with {done.returncode}: {done.stderr}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def consume(self, topic, group, count, *options):
        return self.cafmq("consume", topic, "--group", group, "--from", "first", "--count", str(count), *options)

    def master(self):
        return next((one for one in self.cafmq("cluster", "show", statuses=range(5)) if one.get("duty") == "master"), None)

    def request(self, user, code, body=b"", **fields):
        """Sends a signed request of RocketMQ's protocol, and returns the response code."""
        fields = {name: str(value) for name, value in sorted({**fields, "AccessKey": user[0]}.items())}
        fields["Signature"] = base64.b64encode(hmac.digest(user[1].encode(), "".join(fields.values()).encode() + body, "sha1")).decode()
        header = json.dumps({"code": code, "language": "JAVA", "version": 475, "opaque": 1, "flag": 0, "extFields": fields}).encode()
        host, port = self.broker.split(":")
        with socket.create_connection((host, int(port)), WAIT_SECONDS) as connection, connection.makefile("rb") as response:
            connection.sendall(struct.pack("!II", len(header) + len(body) + 4, len(header)) + header + body)
            return json.loads(response.read(int.from_bytes(response.read(8)[5:], "big")))["code"]


@contextlib.contextmanager
def running(program, folder, seconds_after_writing, **broker_settings):
    port = free_port()
    controllers = [f"127.0.0.1:{port}"]
    (folder / "node.json").write_text(json.dumps({
        "namesrv": {"listenPort": 0},
        "controller": {"listenPort": port, "controllerPeers": controllers, "controllerStorePath": "controller"},
        "broker": {"listenPort": 0, "brokerId": 1, "brokerRole": "SYNC_MASTER", "controllerAddr": controllers, "aclEnable": True,
                   "autoCreateTopicEnable": False, **broker_settings},
        "store": STORE_SETTINGS}))
    environment = shifted_environment(seconds_after_writing)
    log = folder / "node.log"
    with log.open("w") as output:
        process = subprocess.Popen([program, "node", "--config", "node.json", "--json"], cwd=folder, env=environment,
                                   stdout=output, stderr=output)

    def ready_line():
        if process.poll() is not None:
            raise AssertionError(f"the node exited with {process.returncode}")
        return next((line for line in log.read_text().split("\n")[:-1] if '"event":"ready"' in line), None)

    try:
        yield Node(program, environment, json.loads(wait_until(ready_line, "the node to start")))
        process.terminate()
        expect(process.wait(WAIT_SECONDS), 0)
    except Exception:
        print(log.read_text()[-4000:], file=sys.stderr)
        raise
    finally:
        process.kill()
        process.wait()
