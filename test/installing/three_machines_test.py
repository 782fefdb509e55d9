"""Runs the manual's commands for a cluster, and for the changes and repairs that follow.

--package names the .deb. Each machine is a fresh Debian with systemd, in a network namespace of its own. Apache's Java clients send
and consume all the time. `ssh` and `scp` are stand-ins that enter the machines."""

import contextlib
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
from harness.cluster import SECRET, Cluster
from harness.commands import ROOT, call, expect, whole_lines
from harness.traffic import CLIENTS, Client
from light_machines import STORE, THREE

wait_for = functools.partial(waiting.wait_for, seconds=90, interval=0.25)

ADDRESSES = {f"mq{number}": f"10.78.0.{number}" for number in range(1, 7)} | {"mq": "10.78.0.100"}
HOSTS = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
HEALTH_CHECK = "GET /ready?exclude=controller&draining=ok\n"
STAND_INS = {
    "ssh": 'm=${1#*@}; shift; exec nsenter --all --target "$(cat "$WORK/$m.pid")" env -i PATH=/usr/sbin:/usr/bin sh -c "cd /root; $*"',
    "scp": '[ "$1" != -r ] || shift; m=${2#*@}; exec cp -rL "$1" "$WORK/${m%:}/root/"',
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

    not_kept = ("system", "cluster", "other", "mq?", "old", "*.deb")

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
        self.program, self.environment = work / "bin/cafmq", self.variables
        (work / "hosts").write_text(HOSTS)

    def isolate(self) -> None:
        self.enter_context(namespaces.private_machines())
        self.enter_context(namespaces.private_mount("/etc/hosts", "--bind", self.folder / "hosts"))
        namespaces.add_switch(ADDRESSES["mq"])
        namespaces.ip("link set switch address 02:00:00:00:00:01")  # or else each new machine can change it

    def boot(self, name: str, *options: str) -> None:
        call("cp", "-a", self.folder / "system", self.folder / name)
        namespaces.add_machine(name, ADDRESSES[name])
        # Each systemd needs a control group of its own.
        hierarchy = Path("/sys/fs/cgroup/systemd")
        group = (hierarchy if hierarchy.is_dir() else hierarchy.parent) / f"{self.folder.name}-{name}"
        enter = "" if Path("/run/systemd/system").is_dir() else f"mkdir {group} && echo $$ >{group}/cgroup.procs; "
        self.callback(subprocess.run, ["find", group, "-depth", "-type", "d", "-delete"], capture_output=True)
        with (self.folder / f"{name}.console").open("wb") as console:
            self.machines[name] = self.spawn("sh", "-c", enter + 'exec "$@"', "sh", *nspawn(self.folder / name), "--boot", *options,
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
        return call("bash", "-ec", command, cwd=self.folder, env=self.variables, code=0 if check else None, seconds=900)

    def log_tails(self) -> str:
        for name in self.machines:
            (self.folder / f"{name}.log").write_text(self.shell(f"journalctl -D {name}/var/log/journal -o cat -u 'cafmq@*'", check=False))
        return super().log_tails()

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


@pytest.fixture
def package(options, java_traffic):
    if not options.package:
        pytest.fail("name the program's .deb with --package")
    return Path(options.package)


def test_the_commands_of_the_manual(package):
    with Site() as site:
        prepare_system(site.folder / "system", package)
        site.isolate()
        play(site)


# -- changes under load

def former_package(folder: Path, package: Path, program: str) -> Path:
    """`package` with the program, the unit and the maintainer scripts of the last release."""
    release, tree = (ROOT / ".ci/releases").read_text().split()[-1], folder / "old"
    call("dpkg-deb", "--raw-extract", package, tree)
    shutil.copy(program, tree / "usr/bin/cafmq")
    files = {f"cafmq.{name}": tree / "DEBIAN" / name for name in ("preinst", "postinst", "prerm", "postrm")}
    for name, file in (files | {"cafmq@.service": next(tree.rglob("cafmq@.service"))}).items():
        if call("git", "ls-tree", release, f"cmake/package/debian/{name}", cwd=ROOT):
            file.write_text(call("git", "show", f"{release}:cmake/package/debian/{name}", cwd=ROOT))
        else:
            file.unlink()
    call("sed", "-i", f"s/^Version:.*/Version: {call(program, '--version').strip()}~/", tree / "DEBIAN/control")
    call("dpkg-deb", "-Znone", "--build", tree, folder / "old.deb")
    return folder / "old.deb"


class LoadedSite(Site):
    """It has small disks, and three Java clients. The topic of the ordered remoting client stays on broker-a."""

    kept_since = 0.0  # a removed broker name takes its consumed messages with it

    def launch(self) -> None:
        self.boot_all(THREE)
        init, *rest = commands_of("docs/installing.md", "Run a cluster")[0]
        self.follow([init])
        for file in self.folder.glob("cluster/mq?/broker-a.json"):  # the only way in release 1.3
            settings = json.loads(file.read_text())
            settings["store"] |= STORE | {"cleanResourceInterval": 1000, "fileReservedTime": 720}
            file.write_text(json.dumps(settings, indent=2) + "\n")
        self.follow(rest)
        self.await_master(3)
        self.load_balancer()
        self.add_user("shop", "Topic:* Pub,Sub", "Group:* Sub")
        self.run("group set grpc --fifo on")
        self.clients = []
        for name, port, options in ("grpc", 9876, "--type fifo"), ("remoting", 8080, "--broker broker-a"), ("remoting-unordered", 8080, ""):
            self.run(f"topic create {name} --queues 2 {options}")
            self.clients.append(Client(self, name, f"mq:{port}", SECRET, pause_ms=100))
            wait_for(self.clients[-1].is_flowing, f"messages flow over {name}")

    def boot_all(self, names: list[str]) -> None:
        for name in names:
            self.boot(name, "--tmpfs=/var/lib/cafmq:size=150m")
            self.shell(f"ssh {name} chown cafmq: /var/lib/cafmq")

    def roll_out(self, fails: bool = False, **keys: object) -> str:
        """Replaces keys of the cluster file, and runs the manual's commands."""
        init, loop = commands_of("docs/operating.md", "Roll out a change")[0]
        file = self.folder / "cluster/operator/cluster.json"
        if keys:
            file.write_text(json.dumps(json.loads(file.read_text()) | keys))
        return self.follow([init, f"{'!' if fails else ''} {loop} 2>&1"])

    def process(self, name: str, node: str) -> str:
        return self.shell(f"ssh {name} systemctl show --value -p MainPID cafmq@{node}").strip()

    def processes(self, *names: str) -> list[str]:
        return [self.process(name, node) for name in names for node in ("name-server", "broker-a")]

    def values(self, key: str) -> list[str]:
        """That of each replica."""
        return [str(one["value"]) for one in self.ask(f"config get {key}")]

    def await_deliveries(self) -> None:
        """Each client has sent again, and has got everything that was acknowledged until then."""
        now = time.monotonic()
        for client in self.clients:
            wait_for(lambda one=client: max(one.ledger().acknowledged.values()) > now, f"{client.name} sends", interval=1)
            sent = client.ledger().acknowledged.keys()
            wait_for(lambda one=client, due=sent: due <= one.ledger().delivered.keys(), f"{client.name} gets all messages", interval=1)
            assert "unordered" in client.name or not client.ledger().overtaking

    @contextlib.contextmanager
    def no_failed_send(self):
        before = [len(one.ledger().failures) for one in self.clients]
        yield
        self.await_deliveries()
        failed = {one.name: len(one.ledger().failures) - count for one, count in zip(self.clients, before, strict=True)}
        print(f"failed sends: {failed}", flush=True)
        assert not any(failed.values())

    def audit(self) -> None:
        """A new group finds everything that was acknowledged."""
        for client in self.clients:
            sent = {number for number, at in client.ledger().acknowledged.items() if at > self.kept_since or client.name == "remoting"}
            reader = self.spawn(self.program, "consume", client.name, "--group", f"audit-{client.name}", "--orderly", "--from", "first",
                                name=f"audit-{client.name}")
            output = self.folder / f"audit-{client.name}.out"
            wait_for(lambda file=output, due=sent: due <= set(map(int, whole_lines(file))), f"{client.name} has all messages", interval=1)
            reader.terminate()
            print(f"{client.name}: {len(client.ledger().acknowledged)} messages, none lost", flush=True)


def upgrade(site: LoadedSite) -> None:
    """At first, a check in the unit rejects the new program, after it has opened the store of mq1."""
    def runs(name: str, node: str, tree: str) -> None:
        site.shell(f"ssh {name} cat /proc/{site.process(name, node)}/exe | cmp - {tree}/usr/bin/cafmq")

    [[loop]] = commands_of("docs/upgrading.md", "When an upgrade fails")
    site.shell("dpkg-deb --fsys-tarfile cafmq.deb | tar -x --keep-directory-symlink -C system")  # for the operator and later machines
    rejection = site.folder / "mq1/etc/systemd/system/cafmq@broker-a.service.d/reject.conf"
    rejection.parent.mkdir(exist_ok=True)
    rejection.write_text("[Service]\nExecStartPost=/usr/bin/cmp /usr/bin/cafmq /opt/cafmq\n")
    site.shell("ssh mq1 cp /usr/bin/cafmq /opt")
    with site.no_failed_send():
        others = site.processes("mq2", "mq3")
        assert "It runs with its previous program again" in site.follow([f"! {loop} 2>&1"])
        runs("mq1", "broker-a", "old")
        assert site.processes("mq2", "mq3") == others
        rejection.unlink()
        said = site.follow(["ssh mq1 dpkg --configure cafmq 2>&1", f"{loop} 2>&1"])
        assert said.count("draining this machine's proxy") == 3 and "its producers have moved" in said and "can fail" not in said, said
        for name in THREE:
            for node in ("name-server", "broker-a"):
                runs(name, node, "system")
    assert not list(site.folder.glob("mq?/usr/lib/cafmq-upgrade"))


def change_a_setting(site: LoadedSite) -> None:
    with site.no_failed_send():
        assert "new master" in site.roll_out(overrides={"*/broker-a": {"store": {"flushDiskType": "SYNC_FLUSH"}}})
    assert site.values("flushDiskType") == ["SYNC_FLUSH"] * 3


def try_bad_settings(site: LoadedSite) -> None:
    good = json.loads((site.folder / "cluster/operator/cluster.json").read_text()).get("overrides", {})
    others = site.processes("mq2", "mq3")
    with site.no_failed_send():
        for path, result in ("/var/lib/absent/log", "Nothing was changed"), ("/var/lib/cafmq", "It runs with its previous file again"):
            assert result in site.roll_out(fails=True, overrides=good | {"*/name-server": {"node": {"logFile": path}}})
        assert "PrivateTmp" in site.roll_out(fails=True, overrides=good | {"mq1/broker-a": {"store": {"storePathRootDir": "/tmp/store"}}})
        site.roll_out(overrides=good)
    assert site.processes("mq2", "mq3") == others


def add_and_remove_a_broker_name(site: LoadedSite) -> None:
    def is_used(topic: str) -> bool:
        return any(one.get("maxOffset") and "broker-b" in one.values() for one in site.ask(f"topic show {topic}"))

    with site.no_failed_send():
        site.roll_out(brokers=["broker-a", "broker-b"])
        site.await_master(3, 3)
        wait_for(lambda: is_used("remoting-unordered") and is_used("grpc"), "the clients send to broker-b", seconds=150, interval=3)
        assert site.values("fileReservedTime") == ["720"] * 6
        site.follow(["cafmq cluster drain broker-b", *(f"ssh {name} systemctl stop cafmq@broker-b" for name in THREE)])
        site.run("cluster forget broker-b")
        assert site.roll_out(brokers=["broker-a"]).count("cafmq@broker-b is removed") == 3
    site.kept_since = time.monotonic()


def fill_the_disks(site: LoadedSite) -> None:
    def full_replicas() -> int:
        return sum(one["state"] == "disk_full" for one in site.ask("doctor", code=None))

    site.run("topic create runaway")
    flood = site.run("produce runaway --count 400 --size 400000 --rate 15 --set compressMsgBodyOverHowmuch=1000000", code=1)
    assert "disk full" in flood.stderr
    wait_for(lambda: full_replicas() == 3, "doctor names three full disks", interval=2)
    assert "the largest topics are runaway (" in site.cafmq("doctor", code=1)
    site.run("topic delete runaway")
    wait_for(lambda: full_replicas() == 0, "the disks are freed", interval=2)
    site.await_master(3)


def rebuild(site: LoadedSite) -> None:
    """The clients keep running. A backup has what was acknowledged before it, so they lose their balancer first."""
    spare = ["mq4", "mq5", "mq6"]
    site.balancer.kill()
    site.balancer = None
    master = f"mq{site.await_master(3)}"
    target = "mq5" if master == "mq1" else "mq4"  # its replica has another id
    site.shell(f"ssh {master} cafmq backup create backup --config /etc/cafmq/broker-a.json")
    for name in THREE:
        site.power_off(name)
        shutil.rmtree(site.folder / "cluster" / name)
    site.boot_all(spare)
    site.follow([f"cafmq cluster init cluster --rebuild --hosts {','.join(spare)}",
                 *(f"scp -r cluster/{name} {name}:" for name in spare), f"scp -r {master}/root/backup {target}:",
                 f"ssh {target} 'cafmq backup restore backup --config {target}/broker-a.json && chown -R cafmq: /var/lib/cafmq'",
                 *(f"ssh {name} {name}/install" for name in sorted(spare, key=lambda one: one != target))])
    site.load_balancer()
    site.await_master(3)
    site.await_deliveries()
    assert site.values("fileReservedTime") == ["720"] * 3


STAGES = {"setting": change_a_setting, "bad-setting": try_bad_settings, "broker-name": add_and_remove_a_broker_name,
          "full-disks": fill_the_disks, "rebuild": rebuild}


def test_changes_under_load(package, options, request):
    """--case selects stages. With `upgrade`, the cluster begins with the last release."""
    chosen = options.case or ["upgrade", *STAGES]
    assert set(chosen) <= {"upgrade", *STAGES}, f"the stages are upgrade, {', '.join(STAGES)}"
    with LoadedSite() as site:
        (site.folder / "cafmq.deb").symlink_to(package)
        first = former_package(site.folder, package, request.getfixturevalue("old")) if "upgrade" in chosen else package
        prepare_system(site.folder / "system", first)
        site.isolate()
        site.launch()
        balancer = site.folder / "cluster/operator/haproxy.cfg"
        if "upgrade" in chosen:
            balancer.write_text(balancer.read_text().replace("GET /ready\n", HEALTH_CHECK))  # as the changelog says
            assert HEALTH_CHECK in balancer.read_text()
            site.load_balancer()
            upgrade(site)
        with site.no_failed_send():
            site.roll_out()  # takes the edited folders over
        assert HEALTH_CHECK in balancer.read_text()
        for name, stage in STAGES.items():
            if name in chosen:
                print(f"stage: {name}", flush=True)
                stage(site)
                site.await_deliveries()
        site.audit()
