"""Two secured sites as `cluster init` writes them, each in a network namespace, with a round trip of 100 ms between them.

The balancer, the clients and the operator are in the caller's namespace, and reach both without delay.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "availability"))

from machines import await_true, call, expect, grpc_checks  # noqa: E402

PROGRAM = os.path.abspath(grpc_checks.PROGRAM)
NETWORKS = {"east": "10.81.0", "west": "10.82.0"}
BALANCER = "10.80.0.100"
NAME_SERVER_PORT, PROXY_PORT = 9876, 8080
ROUND_TRIP_SECONDS = 0.1
USER, PASSWORD = "shop", "secret"


def hosts(site):
    return [f"{NETWORKS[site]}.{one}" for one in (1, 2, 3)]


def other(site):
    return next(one for one in NETWORKS if one != site)


def name_servers(*sites):
    return ";".join(f"{host}:{NAME_SERVER_PORT}" for site in sites for host in hosts(site))


def isolate():
    """Starts this program again, with a network and mounts of its own."""
    if os.environ.get("CAFMQ_SITES_TEST") != str(os.getpid()):
        os.environ["CAFMQ_SITES_TEST"] = str(os.getpid())
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, "-B", *sys.argv])
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    pathlib.Path("/run/netns").mkdir(exist_ok=True)
    call("mount", "-t", "tmpfs", "tmpfs", "/run/netns")
    call("ip", "link", "set", "lo", "up")
    call("ip", "address", "add", BALANCER, "dev", "lo")


class Sites(contextlib.ExitStack):
    def __init__(self, brokers):
        super().__init__()
        self.brokers, self.nodes = brokers, {}
        self.work = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="cafmq-sites-")))

    def boot(self):
        """Afterwards the machines exist, and no node runs."""
        call(PROGRAM, "cluster", "init", self.work / "nodes", "--hosts", ",".join(hosts("east")), "--standby-hosts",
             ",".join(hosts("west")), "--sites", "east,west", "--brokers", ",".join(self.brokers), "--balancer", BALANCER)
        self.relay = self.spawn(sys.executable, HERE / "delay.py", str(ROUND_TRIP_SECONDS / 2), *(f"link-{one}" for one in NETWORKS),
                                stdout=subprocess.PIPE)
        expect(self.relay.stdout.readline(), "the link cannot be made")
        for site in NETWORKS:
            self._connect(site)
            for host in hosts(site):
                self._install(host)

    def start_balancer(self):
        with (self.work / "haproxy.log").open("wb") as log:
            self.spawn(shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-N", "100", "-f", "nodes/operator/haproxy.cfg", stderr=log)

    def _connect(self, site):
        call("ip", "netns", "add", site)
        self.callback(call, "ip", "netns", "delete", site)
        call("ip", "link", "add", site, "type", "veth", "peer", "name", "eth0", "netns", site)
        self.callback(call, "ip", "link", "delete", site)
        call("ip", "address", "add", f"{NETWORKS[site]}.100/24", "dev", site)
        call("ip", "link", "set", site, "up")
        call("ip", "link", "set", f"link-{site}", "netns", site)
        for line in ("link set lo up", *(f"address add {one}/24 dev eth0" for one in hosts(site)), "link set eth0 up",
                     f"link set link-{site} mtu 65000 up", f"route add {NETWORKS[other(site)]}.0/24 dev link-{site} src {hosts(site)[0]}"):
            call("ip", "-n", site, *line.split())
        call("ip", "netns", "exec", site, "nft", "table ip faults { chain drops { type filter hook input priority 0; }; }")

    def _install(self, host):
        """The machines of a site share a namespace and all share a file system, so each gets its own address and folders."""
        for file in (self.work / "nodes" / host).glob("*.json"):
            text = file.read_text().replace("/etc/cafmq", str(file.parent)).replace("/var/lib/cafmq", str(self.work / "disks" / host))
            settings = json.loads(text.replace("0.0.0.0", host))
            settings.get("store", {}).update({"maxHashSlotNum": 10_000, "maxIndexNum": 1_000_000})
            file.write_text(json.dumps(settings))

    def spawn(self, *command, **options):
        process = self.enter_context(subprocess.Popen(command, cwd=self.work, **options))
        self.callback(process.kill)
        return process

    def start(self, site, replicas=3):
        wanted = [(host, "name-server") for host in hosts(site)] + [(host, one) for host in hosts(site)[:replicas] for one in self.brokers]
        for host, node in wanted:
            if (host, node) in self.nodes:
                continue
            path = self.work / f"{host}-{node}.log"
            with path.open("ab") as log:
                self.nodes[host, node] = self.spawn("ip", "netns", "exec", site, PROGRAM, "node", "--config", f"nodes/{host}/{node}.json",
                                                    "--json", stdout=subprocess.PIPE, stderr=log)
            expect(b"ready" in self.nodes[host, node].stdout.readline(), path.read_text())

    def kill(self, site, node=None):
        for key in [one for one in self.nodes if one[0] in hosts(site) and node in (None, one[1])]:
            self.nodes[key].kill()
            self.nodes.pop(key).wait()

    def drop(self, site, device):
        """What arrives there is lost, and its sender learns nothing."""
        call("ip", "netns", "exec", site, "nft", f"add rule ip faults drops iifname {device} drop")

    def heal(self, site):
        call("ip", "netns", "exec", site, "nft", "flush chain ip faults drops")

    def store(self, host, broker):
        return self.work / "disks" / host / broker

    def run(self, line, text=PASSWORD):
        return subprocess.run([PROGRAM, *line.split()], input=text, capture_output=True, text=True, timeout=120, check=False, cwd=self.work,
                              env=os.environ | {"CAFMQ_CONFIG": str(self.work / "nodes/operator/security/operator.json")})

    def cafmq(self, line, text=PASSWORD):
        done = self.run(line, text)
        expect(done.returncode == 0, f"cafmq {line}: {done.stdout}{done.stderr}")
        return done.stdout

    def shown(self, site):
        return [json.loads(line) for line in self.run(f"cluster show --json -n {name_servers(site)}").stdout.splitlines()]

    def await_active(self, site, replicas=3, learners=3):
        """Each broker name has so many replicas in sync there, and so many learners that keep up."""
        def is_settled():
            lines = self.shown(site)
            in_sync = [len(master["inSync"]) for one in lines if one.get("leads") for master in one["masters"]]
            current = [one for one in lines if "learnerOf" in one and one["site"] != site and 0 <= one["lagMs"] < 1_000]
            return in_sync == [replicas] * len(self.brokers) and len(current) >= learners * len(self.brokers)
        await_true(is_settled, f"site {site} is active")

    def add_user(self):
        self.cafmq(f"user create {USER} --password-file -")
        self.cafmq(f"acl allow {USER} Topic:* Pub,Sub")
        self.cafmq(f"acl allow {USER} Group:* Sub")

    def promote(self, site, *options):
        """When the command began, and what it says about each broker name."""
        begin = time.monotonic()
        return begin, [json.loads(line) for line in self.cafmq(" ".join(["site promote", site, "--json", *options])).splitlines()]
