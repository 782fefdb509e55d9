"""Peers that are known by a host name, while that name moves or cannot be resolved."""

import subprocess

import pytest
from harness import namespaces
from harness.cluster import SMALL_STORE
from harness.commands import json_lines, whole_lines
from harness.waiting import wait_for

OWN = "10.9.0.1"
NAMES = {"node": {"trustedNetwork": True}, "namesrv": {"bindAddress": "0.0.0.0", "listenPort": 9876, "proxyListenPort": 8080,
                                                       "proxyAdvertisedAddress": f"{OWN}:8080"}}


@pytest.fixture
def hosts(private_machines, tmp_path):
    """The file /etc/hosts, which is the only source of names."""
    namespaces.add_switch(OWN)
    (tmp_path / "hosts").write_text("")
    (tmp_path / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
    with (namespaces.private_mount("/etc/hosts", "--bind", tmp_path / "hosts"),
          namespaces.private_mount("/etc/nsswitch.conf", "--bind", tmp_path / "nsswitch.conf")):
        yield tmp_path / "hosts"


def broker(**keys):
    return {"node": {"trustedNetwork": True}, "store": SMALL_STORE,
            "broker": {"bindAddress": "0.0.0.0", "brokerIP1": OWN, "namesrvAddr": f"{OWN}:9876"} | keys}


def test_a_broker_returns_to_a_name_server_whose_name_is_unknown_now(hosts, cluster):
    hosts.write_text(f"{OWN} names\n")
    names = cluster.start("names", NAMES)
    cluster.start("broker", broker(namesrvAddr="names:9876"))
    hosts.write_text("")
    for _ in range(2):
        names.stop()
        names.start()
        wait_for(cluster.masters, "the registration", 30)


def test_a_proxy_follows_a_broker_to_another_machine(hosts, cluster):
    first, second = namespaces.add_machine("first", "10.9.0.2"), namespaces.add_machine("second", "10.9.0.3")
    hosts.write_text("10.9.0.2 mq\n")
    cluster.start("names", NAMES)
    lost = cluster.start("first", broker(advertisedHost="mq"), wrapper=first)
    cluster.run("topic create orders")
    sender = cluster.spawn(*cluster.command_line(f"produce orders --json -n {OWN}:8080 --set protocol=ROCKETMQ --set sendMsgTimeout=40000"),
                           name="sender", stdin=subprocess.PIPE, bufsize=0)

    def send(number):
        sender.stdin.write(b"two chairs\n")
        return json_lines(wait_for(lambda: whole_lines(cluster.folder / "sender.out")[number:], "the result", 30)[0])[0]["status"]

    assert send(0) == "SEND_OK"
    namespaces.ip("link delete first")  # so that no connection is closed
    lost.kill()
    hosts.write_text("10.9.0.3 mq\n")
    cluster.start("second", broker(advertisedHost="mq"), wrapper=second)
    cluster.await_log("it is disconnected")
    assert send(1) == "SEND_OK"
    sender.stdin.close()
