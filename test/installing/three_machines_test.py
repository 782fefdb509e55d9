"""Runs the manual's commands for a cluster, and for the replacement of a machine.

--package names the .deb. Each machine is a fresh Debian with systemd, in a network namespace of its own. Apache's Java clients send
and consume all the time. `ssh` and `scp` are stand-ins that enter the machines."""

import functools
import json
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

import pytest
from harness import namespaces, sdks, waiting
from harness.cluster import Cluster
from harness.commands import ROOT, call, expect
from harness.traffic import CLIENTS, Client, compile_clients

wait_for = functools.partial(waiting.wait_for, seconds=90, interval=0.25)

ADDRESSES = {"mq1": "10.78.0.1", "mq2": "10.78.0.2", "mq3": "10.78.0.3", "mq4": "10.78.0.4", "mq": "10.78.0.100"}
HOSTS = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
STAND_INS = {
    "ssh": 'm=${1#*@}; shift; exec nsenter --all --target "$(cat "$WORK/$m.pid")" env -i PATH=/usr/sbin:/usr/bin sh -c "cd /root; $*"',
    "scp": 'm=${3#*@}; exec cp -r "$2" "$WORK/${m%:}/root/"',
}


def commands_of(page: str, heading: str) -> list[list[str]]:
    """Those of each console block of a section."""
    section = re.split(r"^#+ ", (ROOT / page).read_text().split(f"## {heading}\n")[1], flags=re.M)[0]
    return [re.findall(r"^\$ (.*)", block, re.M) for block in re.findall(r"^```console\n(.*?)^```", section, re.M | re.S)]


def prepare_system(folder: Path, package: Path) -> None:
    """A fresh Debian with the package, which all machines are copies of."""
    archive = subprocess.run(["bash", "-c", "source .ci/setup; source test/installing/fresh-debian; "
                              "fresh_debian $(cut -d. -f1 /etc/debian_version) systemd,dbus"],
                             cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()[-1]
    folder.mkdir()
    call("tar", "-xpf", archive, "-C", folder)
    shutil.copy(package, folder / "cafmq.deb")
    call(*nspawn(folder), "--pipe", "sh", "-c", "apt-get -qq update && apt-get -qq -y install /cafmq.deb && rm /cafmq.deb")
    (folder / "etc/hosts").write_text(HOSTS)


def nspawn(folder: Path) -> list[str]:
    unmanaged = [] if Path("/run/systemd/system").is_dir() else ["--register=no", "--keep-unit"]
    return ["systemd-nspawn", "--quiet", *unmanaged, "-D", str(folder)]


class Site(Cluster):
    """The machines. The operator, the balancer and the clients are in this process' namespace."""

    not_kept = ("system", "cluster", "other", "mq?")

    def __init__(self) -> None:
        super().__init__(parent="/var/tmp")
        work, self.machines = self.folder, dict[str, subprocess.Popen[bytes]]()
        self.balancer: subprocess.Popen[bytes] | None = None
        (work / "bin").mkdir()
        (work / "bin/cafmq").symlink_to(work / "system/usr/bin/cafmq")
        for name, script in STAND_INS.items():
            (work / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (work / "bin" / name).chmod(0o755)
        self.variables = os.environ | {"PATH": f"{work}/bin:{os.environ['PATH']}", "WORK": str(work)}
        (work / "hosts").write_text(HOSTS)

    def isolate(self) -> None:
        self.enter_context(namespaces.private_machines())
        self.enter_context(namespaces.private_mount("/etc/hosts", "--bind", self.folder / "hosts"))
        namespaces.add_switch(ADDRESSES["mq"])

    def boot(self, name: str) -> None:
        call("cp", "-a", self.folder / "system", self.folder / name)
        namespaces.add_machine(name, ADDRESSES[name])
        # Each systemd needs a control group of its own.
        hierarchy = Path("/sys/fs/cgroup/systemd")
        group = (hierarchy if hierarchy.is_dir() else hierarchy.parent) / f"{self.folder.name}-{name}"
        enter = "" if Path("/run/systemd/system").is_dir() else f"mkdir {group} && echo $$ >{group}/cgroup.procs; "
        self.callback(subprocess.run, ["find", group, "-depth", "-type", "d", "-delete"], capture_output=True)
        with (self.folder / f"{name}.console").open("wb") as console:
            self.machines[name] = self.spawn("sh", "-c", enter + 'exec "$@"', "sh", *nspawn(self.folder / name), "--boot",
                                             f"--network-namespace-path=/run/netns/{name}", stdin=subprocess.DEVNULL, stdout=console,
                                             stderr=console)
        self.callback(self.power_off, name)
        wait_for(lambda: self._has_booted(name), f"{name} boots")

    def _first_process(self, name: str) -> str:
        return subprocess.run(["pgrep", "-P", str(self.machines[name].pid)], capture_output=True, text=True, check=False).stdout.strip()

    def _has_booted(self, name: str) -> bool:
        expect(self.machines[name].poll() is None, (self.folder / f"{name}.console").read_text())
        (self.folder / f"{name}.pid").write_text(self._first_process(name))
        return self.shell(f"ssh {name} systemctl is-system-running", check=False).strip() in ("running", "degraded")

    def power_off(self, name: str) -> None:
        """Its link goes first, so that no connection is closed."""
        subprocess.run(["ip", "link", "set", name, "down"], check=True)
        if self.machines[name].poll() is None and (first := self._first_process(name)).isdigit():
            os.kill(int(first), signal.SIGKILL)
            self.machines[name].wait(30)

    def shell(self, command: str, check: bool = True) -> str:
        return call("bash", "-ec", command, cwd=self.folder, env=self.variables, code=0 if check else None)

    def follow(self, commands: list[str]) -> str:
        output = ""
        for command in commands:
            if variable := re.fullmatch(r"export (\w+)=.*", command):
                self.variables[variable[1]] = self.shell(f'{command}; printf %s "${variable[1]}"')
            output += self.shell(command)
            print(f"ok: {command}", flush=True)
        return output

    def load_balancer(self) -> None:
        former = ["-sf", str(self.balancer.pid)] if self.balancer else []
        self.balancer = self.spawn("haproxy", "-db", "-q", "-n", "100", "-f", "cluster/operator/haproxy.cfg", *former)

    def await_health(self, machines: list[str]) -> None:
        def findings(command: str) -> list[str]:
            lines = self.shell(f"{command} --json || echo '{{\"weight\": \"failed\", \"what\": \"it failed\"}}'").splitlines()
            return [one["what"] for one in map(json.loads, lines) if one["weight"] != "note" or "synchronized" not in one["what"]]

        wait_for(lambda: not findings("cafmq doctor"), lambda: f"doctor finds {findings('cafmq doctor')}", seconds=60, interval=1)
        for name in machines:
            for node in ("name-server", "broker-a"):
                found = findings(f"ssh {name} cafmq doctor --node /etc/cafmq/{node}.json")
                expect(not found, f"doctor finds {found} for {node} on {name}")
        targets = re.findall(r'"(.*:\d+)"', (self.folder / "cluster/operator/prometheus/prometheus.yml").read_text())
        expect(len(targets) == 2 * len(machines), f"Prometheus has the targets {targets}")
        for target in targets:
            self.shell(f"curl -sSf --noproxy '*' --cacert cluster/operator/prometheus/authority.pem https://{target}/metrics")


def check_mistakes(site: Site) -> None:
    said = site.shell("scp -r cluster/mq1 root@mq2: && ! ssh root@mq2 mq1/install 2>&1")
    expect("is not this machine" in said, f"the wrong folder is installed: {said}")
    said = site.shell("cafmq cluster init other --hosts mq1,mq2,mq3 && mv other/mq1 other/new && scp -r other/new root@mq1: "
                      "&& ! ssh root@mq1 new/install 2>&1")
    expect("another folder" in said, f"another cluster's folder is installed: {said}")
    process = "ssh mq1 systemctl show -p MainPID cafmq@broker-a cafmq@name-server"
    before = site.shell(process)
    site.shell("ssh root@mq1 mq1/install")
    expect(site.shell(process) == before, "an unchanged folder restarts its nodes")
    said = site.shell("cafmq config set autoCreateTopicEnable=true && (cafmq doctor; cafmq config set autoCreateTopicEnable=false)")
    expect("misspelt" in said, f"doctor misses a live setting: {said}")


def check_mqadmin(site: Site) -> None:
    """It ends with the master on mq3."""
    home = site.folder / "rocketmq"
    (home / "conf").mkdir(parents=True)

    def mqadmin(command: str, pattern: str) -> None:
        said = site.shell(f"ROCKETMQ_HOME={home} NAMESRV_ADDR=mq1:9876 java -XX:TieredStopAtLevel=1 -Duser.home={home} -Dtls.enable=true "
                          f"-cp '{sdks.remoting_jars()}/*' org.apache.rocketmq.tools.command.MQAdminStartup {command} 2>&1", check=False)
        expect(re.search(pattern, said, re.S), f"mqadmin {command}: {said}")

    site.shell("cafmq cluster promote broker-a 1")
    elect = "electMaster -a mq2:9878 -c DefaultCluster -bn broker-a -b 3"
    mqadmin(elect, "CODE: 16")
    password = (site.folder / "cluster/operator/security/admin-password").read_text()
    (home / "conf/tools.yml").write_text(json.dumps({"accessKey": "admin", "secretKey": password}))
    mqadmin("getControllerMetaData -a mq1:9878", r"LeaderAddress\smq\d:9878.*3:mq3:9878")
    mqadmin(elect, r"MasterAddr\smq3:10911.*Broker\s1\smq1:10911")
    mqadmin("getSyncStateSet -a mq3:9878 -c DefaultCluster", r"MasterBrokerId\s3.*SyncStateSetNums\s3")
    mqadmin("getBrokerEpoch -b broker-a", r"(#brokerId\s\d.*?#Epoch: .*?){3}")
    mqadmin("updateTopic -b mq1:10911 -t at-a-slave", "success")
    site.shell("cafmq topic show at-a-slave")
    mqadmin("updateSubGroup -b mq2:10911 -g at-a-slave", "success")
    site.shell("cafmq group show at-a-slave")


def check_console(site: Site) -> None:
    """The admin sees what the clients behind the balancer are made with."""
    def software() -> set[tuple[str, str]]:
        listed = site.shell("curl -sSf --noproxy '*' --cacert cluster/operator/security/authority.pem "
                            '-u "admin:$(cat cluster/operator/security/admin-password)" https://mq1:9880/api/clients')
        return {(one["language"], one["version"]) for one in json.loads(listed)["clients"]}

    wanted = {("JAVA", next(jars.glob(f"rocketmq-client-{pattern}.jar")).stem.rpartition("-")[2])
              for jars, pattern in ((sdks.grpc_jars(), "java-5*"), (sdks.remoting_jars(), "5*"))}
    wait_for(lambda: software() == wanted, f"the console shows the clients {wanted}")


def play(site: Site) -> None:
    for name in ("mq1", "mq2", "mq3", "mq4"):
        site.boot(name)
    set_up, first_steps = commands_of("docs/installing.md", "Run a cluster")
    site.follow(set_up)
    site.await_health(["mq1", "mq2", "mq3"])
    password = re.findall(r"shown only now: (\S+)", site.follow(first_steps))[0]
    check_mistakes(site)
    site.load_balancer()
    for name in CLIENTS:
        site.shell(f"cafmq acl allow shop Topic:{name} Pub,Sub; cafmq acl allow shop Group:{name} Sub")
    site.shell("cafmq topic create grpc --type fifo; cafmq group set grpc --fifo on; cafmq topic create remoting")
    clients = [Client(site, "grpc", "mq:9876", password), Client(site, "remoting", "mq:8080", password)]
    for client in clients:
        wait_for(client.is_flowing, f"messages flow over {client.name}")
    check_console(site)
    check_mqadmin(site)
    site.power_off("mq3")
    site.follow(commands_of("docs/operating.md", "Replace a machine")[0])
    site.load_balancer()
    site.await_health(["mq1", "mq2", "mq4"])
    end = time.monotonic()
    for client in clients:
        wait_for(lambda one=client: max(one.ledger().delivered.values()) > end, f"{client.name} goes on")  # type: ignore[misc]
        client.stop_sending()
    for client in clients:
        wait_for(client.is_drained, f"{client.name} consumes all that was acknowledged")
        expect(not client.ledger().overtaking, f"{client.name}: messages were reordered")
        print(f"{client.name}: {len(client.ledger().acknowledged)} messages, none lost or reordered", flush=True)


def test_the_commands_of_the_manual(options):
    if not options.package:
        pytest.fail("name the program's .deb with --package")
    compile_clients()
    with Site() as site:
        prepare_system(site.folder / "system", Path(options.package))
        site.isolate()
        play(site)
