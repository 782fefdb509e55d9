"""Runs the manual's commands for a cluster, and for the changes and repairs that follow.

--package names the .deb. Apache's Java clients send and consume all the time."""

import contextlib
import json
import re
import shutil
import time
from pathlib import Path

import pytest
from harness import sdks
from harness.cluster import SECRET
from harness.commands import call, expect, whole_lines
from harness.traffic import CLIENTS, Client
from light_machines import STORE, THREE
from systemd_machines import Site, commands_of, prepare_system, wait_for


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

def former_package(folder: Path, package: Path) -> Path:
    """`package` with a lower version, and a program that differs in one byte."""
    tree = folder / "old"
    call("dpkg-deb", "--raw-extract", package, tree)
    with (tree / "usr/bin/cafmq").open("ab") as program:
        program.write(b"\0")
    call("sed", "-i", "s/^Version:.*/&~/", tree / "DEBIAN/control")
    call("dpkg-deb", "-Znone", "--build", tree, folder / "old.deb")
    return folder / "old.deb"


class LoadedSite(Site):
    """It has small disks, and three Java clients. The topic of the ordered remoting client stays on broker-a."""

    kept_since = 0.0  # a removed broker name takes its consumed messages with it

    def launch(self) -> None:
        self.boot_all(THREE)
        init, *rest = commands_of("docs/installing.md", "Run a cluster")[0]
        self.follow([init])
        for file in self.folder.glob("cluster/mq?/broker-a.json"):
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

    [[loop]] = commands_of("docs/upgrading.md", "Upgrade within 2.x")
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
        site.follow(["ssh mq1 dpkg --configure cafmq 2>&1", f"{loop} 2>&1"])
        for name in THREE:
            for node in ("name-server", "broker-a"):
                runs(name, node, "system")
    assert not list(site.folder.glob("mq?/usr/lib/cafmq-upgrade"))


def change_a_setting(site: LoadedSite) -> None:
    with site.no_failed_send():
        assert "new master" in site.roll_out(overrides={"*/broker-a": {"store": {"deleteWhen": "05"}}})
    assert site.values("deleteWhen") == ["05"] * 3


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


def test_changes_under_load(package, options):
    """--case selects stages. With `upgrade`, the cluster begins with a lower version."""
    chosen = options.case or ["upgrade", *STAGES]
    assert set(chosen) <= {"upgrade", *STAGES}, f"the stages are upgrade, {', '.join(STAGES)}"
    with LoadedSite() as site:
        (site.folder / "cafmq.deb").symlink_to(package)
        first = former_package(site.folder, package) if "upgrade" in chosen else package
        prepare_system(site.folder / "system", first)
        site.isolate()
        site.launch()
        if "upgrade" in chosen:
            upgrade(site)
        with site.no_failed_send():
            site.roll_out()  # takes the edited folders over
        for name, stage in STAGES.items():
            if name in chosen:
                print(f"stage: {name}", flush=True)
                stage(site)
                site.await_deliveries()
        site.audit()
