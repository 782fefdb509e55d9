"""What the tests of the portable packages share."""

import shlex
from pathlib import Path

from harness.cluster import SMALL_STORE
from harness.commands import run


def unpack(archive, folder):
    """Unpacks the portable archive without its top folder."""
    assert archive, "--package must name the portable archive"
    run("tar", "-xf", archive, "-C", folder, "--strip-components=1")


def wrapper(file: Path, *command):
    """Writes a script that passes its arguments to `command`."""
    file.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    file.chmod(0o755)
    return file


def start_node(cluster, program):
    """A name server and a broker on the usual ports. All its paths are relative to the cluster's folder."""
    settings = {"namesrv": {}, "broker": {"namesrvAddr": "127.0.0.1:9876"}, "store": SMALL_STORE}
    return cluster.start("node", settings, program=program, arguments=["node", "--config", "nodes/node.json", "--json"])


def send(cluster, bodies, *options):
    assert cluster.cafmq("produce orders --json", *options, text="\n".join(bodies) + "\n").count("SEND_OK") == len(bodies)


def consume(cluster, count):
    return cluster.cafmq(f"consume orders --group billing --from first --count {count}").splitlines()
