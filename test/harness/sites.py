"""Two secured sites as `cluster init` writes them, each in a network namespace, with a round trip of 100 ms between them.

The balancer, the clients and the operator are in the caller's namespace, and reach both without delay.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import time

from harness.cluster import SECRET, Cluster
from harness.commands import PROGRAM, call, expect
from harness.node import relocated
from harness.waiting import wait_for

HERE = pathlib.Path(__file__).resolve().parent
NETWORKS = {"east": "10.81.0", "west": "10.82.0"}
BALANCER = "10.80.0.100"
NAME_SERVER_PORT, PROXY_PORT = 9876, 8080
ROUND_TRIP_SECONDS = 0.1
USER, PASSWORD = "shop", SECRET
# With a tier, segments leave the disk within seconds.
SHORT_LOG = {"mappedFileSizeCommitLog": 1 << 18, "maxMessageSize": 1 << 16, "cleanResourceInterval": 1_000, "fileReservedTime": 0,
             "deleteWhen": ";".join(f"{hour:02}" for hour in range(24)), "tieredStoreFileReservedTime": 720}


def hosts(site):
    return [f"{NETWORKS[site]}.{one}" for one in (1, 2, 3)]


def other(site):
    return next(one for one in NETWORKS if one != site)


def name_servers(*sites):
    return ";".join(f"{host}:{NAME_SERVER_PORT}" for site in sites for host in hosts(site))


class Sites(Cluster):
    """It needs namespaces.private_machines."""

    def __init__(self, brokers):
        super().__init__(seconds=120)
        self.brokers = brokers

    def boot(self):
        """Afterwards the machines exist, and no node runs."""
        call("ip", "address", "add", BALANCER, "dev", "lo")
        call(PROGRAM, "cluster", "init", self.folder / "nodes", "--hosts", ",".join(hosts("east")), "--standby-hosts",
             ",".join(hosts("west")), "--sites", "east,west", "--brokers", ",".join(self.brokers), "--balancer", BALANCER)
        self.relay = self.spawn(sys.executable, HERE / "delay.py", str(ROUND_TRIP_SECONDS / 2), *(f"link-{one}" for one in NETWORKS),
                                stdout=subprocess.PIPE)
        expect(self.relay.stdout.readline(), "the link cannot be made")
        for site in NETWORKS:
            self._connect(site)
            for host in hosts(site):
                self._install(host)
                for node in ("name-server", *self.brokers):
                    self.add(f"{host}-{node}", file=self.folder / f"nodes/{host}/{node}.json", wrapper=["ip", "netns", "exec", site])
        self.environment = self.environment | {"CAFMQ_CONFIG": str(self.folder / "nodes/operator/security/operator.json")}

    def start_balancer(self):
        self.spawn(shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-N", "100", "-f", "nodes/operator/haproxy.cfg", name="haproxy")

    def _connect(self, site):
        call("ip", "netns", "add", site)
        call("ip", "link", "add", site, "type", "veth", "peer", "name", "eth0", "netns", site)
        call("ip", "address", "add", f"{NETWORKS[site]}.100/24", "dev", site)
        call("ip", "link", "set", site, "up")
        call("ip", "link", "set", f"link-{site}", "netns", site)
        for line in ("link set lo up", *(f"address add {one}/24 dev eth0" for one in hosts(site)), "link set eth0 up",
                     f"link set link-{site} mtu 65000 up", f"route add {NETWORKS[other(site)]}.0/24 dev link-{site} src {hosts(site)[0]}"):
            call("ip", "-n", site, *line.split())
        call("ip", "netns", "exec", site, "nft", "table ip faults { chain drops { type filter hook input priority 0; }; }")

    def _install(self, host):
        """The machines of a site share a namespace and all share a file system, so each gets its own address and folders."""
        for file in (self.folder / "nodes" / host).glob("*.json"):
            settings = json.loads(relocated(file, self.folder / "disks" / host).replace("0.0.0.0", host))
            settings.get("store", {}).update({"maxHashSlotNum": 10_000, "maxIndexNum": 1_000_000})
            file.write_text(json.dumps(settings))

    def start_site(self, site, replicas=3):
        wanted = [(host, "name-server") for host in hosts(site)] + [(host, one) for host in hosts(site)[:replicas] for one in self.brokers]
        for host, node in wanted:
            if not self.nodes[f"{host}-{node}"].running():
                self.nodes[f"{host}-{node}"].start()

    def kill(self, site, node=None):
        for name in [node] if node else ["name-server", *self.brokers]:
            for host in hosts(site):
                self.nodes[f"{host}-{name}"].kill()

    def drop(self, site, device):
        """What arrives there is lost, and its sender learns nothing."""
        call("ip", "netns", "exec", site, "nft", f"add rule ip faults drops iifname {device} drop")

    def heal(self, site):
        call("ip", "netns", "exec", site, "nft", "flush chain ip faults drops")

    def store(self, host, broker):
        return self.folder / "disks" / host / broker

    def await_active(self, site, replicas=3, learners=3):
        """Each broker name has so many replicas in sync there, and so many learners that keep up."""
        def is_settled():
            lines = self.show("-n", name_servers(site))
            in_sync = [len(master["inSync"]) for one in lines if one.get("leads") for master in one["masters"]]
            current = [one for one in lines if "learnerOf" in one and one["site"] != site and 0 <= one["lagMs"] < 1_000]
            return in_sync == [replicas] * len(self.brokers) and len(current) >= learners * len(self.brokers)
        wait_for(is_settled, f"site {site} is active", 90, 0.25)

    def await_copies(self, active):
        """A learner of each broker name has all that this site stored before the call."""
        begin = time.monotonic()

        def are_current():
            passed = (time.monotonic() - begin) * 1_000
            return set(self.brokers) == {one["learnerOf"] for one in self.show("-n", name_servers(active))
                                         if "learnerOf" in one and 0 <= one["lagMs"] < passed - one["silentMs"]}
        wait_for(are_current, "the learners have copied everything", interval=0.3)

    def add_shop(self):
        self.add_user(USER, "Topic:* Pub,Sub", "Group:* Sub")

    def promote(self, site, *options):
        """When the command began, and what it says about each broker name."""
        begin = time.monotonic()
        return begin, self.ask("site promote", site, *options)
