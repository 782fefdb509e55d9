"""The haproxy.cfg of two sites holds a connection while no site is ready, and passes it on soon after a site is ready."""

import shutil
import socket
import time

import pytest
from harness.cluster import Cluster
from harness.commands import PROGRAM, call
from harness.sites import NAME_SERVER_PORT, PROXY_PORT
from harness.waiting import wait_for

HOSTS = [f"127.0.0.{one}" for one in range(2, 8)]
SERVER_PORT = 7000


@pytest.mark.parametrize(("section", "port"), [("cafmq-remoting", PROXY_PORT), ("cafmq-grpc", NAME_SERVER_PORT)])
@pytest.mark.parametrize("ready_after", [0.2, 1.3])
def test_held_connection(section, port, ready_after, private_machines):
    with Cluster() as cluster, socket.create_server((HOSTS[0], SERVER_PORT)) as server:
        call(PROGRAM, "cluster", "init", cluster.folder / "nodes", "--hosts", ",".join(HOSTS[:3]), "--standby-hosts", ",".join(HOSTS[3:]),
             "--sites", "east,west", "--balancer", "127.0.0.1")
        control = cluster.folder / "control"
        (cluster.folder / "control.cfg").write_text(f"global\n  stats socket {control} level admin\n")
        cluster.spawn(shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-N", "100", "-f", "nodes/operator/haproxy.cfg",
                      "-f", "control.cfg", name="haproxy")

        def command(line):
            with socket.socket(socket.AF_UNIX) as connection:
                if connection.connect_ex(str(control)):
                    return ""
                connection.sendall(f"{line}\n".encode())
                return connection.makefile().read()

        wait_for(lambda: command("show stat -1 2 -1").count(",DOWN,") == 2, "both backends are down")
        command(f"disable health cafmq-remoting/{HOSTS[0]}; set server {section}/{HOSTS[0]} addr {HOSTS[0]} port {SERVER_PORT}")
        with socket.create_connection(("127.0.0.1", port)) as client:
            client.sendall(b"hello")
            time.sleep(ready_after)
            command(f"set server cafmq-remoting/{HOSTS[0]} health up")
            server.settimeout(1.4)
            with server.accept()[0] as accepted:
                assert accepted.recv(5) == b"hello"
