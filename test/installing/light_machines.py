"""Machines made of namespaces, on which the script `install` runs without systemd. The operator and the balancer are at `mq`."""

import contextlib
import json
import os
import shutil
import signal
import sys
from pathlib import Path

from harness import namespaces
from harness.cluster import Cluster
from harness.commands import PROGRAM, run

THREE = ["mq1", "mq2", "mq3"]
ADDRESSES = {f"mq{number}": f"10.79.0.{number}" for number in range(1, 7)} | {"mq": "10.79.0.100"}
SYSTEM_FILES = {
    "hosts": "".join(f"{address} {name}\n" for name, address in ADDRESSES.items()),
    "resolv.conf": "nameserver 127.0.0.1\n",
    "passwd": "root:x:0:0:::\ncafmq:x:9876:9876:::\n",
    "group": "root:x:0:\ncafmq:x:9876:\n",
}
STORE = {"mappedFileSizeCommitLog": 8 << 20, "mappedFileSizeConsumeQueue": 20_000, "maxHashSlotNum": 1_000, "maxIndexNum": 20_000}


class Machines(Cluster):
    not_kept = ("bin", "mq?", "cluster")

    def isolate(self):
        self.folder.chmod(0o755)
        (self.folder / "bin").mkdir()
        (self.folder / "etc").mkdir()
        shutil.copy(Path(__file__).with_name("systemctl"), self.folder / "bin")
        self.use_program(PROGRAM)
        for name, text in SYSTEM_FILES.items():
            (self.folder / "etc" / name).write_text(text)
        self.enter_context(namespaces.private_machines())
        for name in ("hosts", "resolv.conf"):
            self.enter_context(namespaces.private_mount(f"/etc/{name}", "--bind", self.folder / "etc" / name))
        namespaces.add_switch(ADDRESSES["mq"])
        namespaces.ip("link set switch address 02:00:00:00:00:01")  # or else each new machine can change it
        self.environment["CAFMQ_CONFIG"] = str(self.folder / "cluster/operator/security/operator.json")

    def use_program(self, program):
        """On all machines. Running nodes keep theirs."""
        (self.folder / "bin/cafmq").unlink(missing_ok=True)
        shutil.copy(program, self.folder / "bin/cafmq")

    def boot(self, host, disk="500m"):
        shutil.copytree(self.folder / "etc", self.folder / host / "etc")
        (data := self.folder / host / "lib/cafmq").mkdir(parents=True)
        self.enter_context(namespaces.private_mount(data, "-t", "tmpfs", "-o", f"size={disk},uid=9876", "tmpfs"))
        namespaces.add_machine(host, ADDRESSES[host])
        for node in ("name-server", "broker-a"):
            (self.folder / host / f"lib/{node}.log").touch()
            (self.folder / f"{host}-{node}.log").symlink_to(f"{host}/lib/{node}.log")
        self.callback(self.power_off, host)

    def power_off(self, host):
        for file in self.folder.glob(f"{host}/lib/*.pid"):
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(file.read_text()), signal.SIGKILL)
            file.unlink()

    def processes(self):
        return {file: file.read_text() for file in self.folder.glob("mq?/lib/*.pid")}

    def on(self, host, command, code=0):
        done = run("ip", "netns", "exec", host, "sh", "-ec", f"mount --rbind {host}/lib /var/lib; mount --bind {host}/etc /etc; {command}",
                   cwd=self.folder, env={"PATH": f"{self.folder}/bin:/usr/sbin:/usr/bin"}, code=code)
        print(f"{host}: {command}\n{done.stderr}", end="", file=sys.stderr)
        return done.stdout + done.stderr

    def install(self, *hosts, timeout=60, code=0):
        for host in hosts:
            if not (self.folder / host).exists():
                self.boot(host)
        return "".join(self.on(host, f"cluster/{host}/install --timeout={timeout}", code) for host in hosts)

    def describe(self, *options, **keys):
        """Replaces keys of the cluster file, and runs `cluster init`."""
        file = self.folder / "cluster/operator/cluster.json"
        file.parent.mkdir(parents=True, exist_ok=True)
        before = json.loads(file.read_text()) if file.exists() else {"hosts": THREE, "brokers": ["broker-a"], "settings": {"store": STORE}}
        file.write_text(json.dumps(before | keys))
        return self.cafmq("cluster init cluster", *options)
