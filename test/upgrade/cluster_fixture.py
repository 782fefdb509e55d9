"""The nodes that write the cluster fixture, and later open it. They run on the shifted clock of fixture.py."""

from fixture import STORE_SETTINGS, shifted_environment
from harness.cluster import Cluster
from harness.commands import Json
from harness.node import Node
from harness.ports import LOOPBACK, free_port
from harness.waiting import wait_for

REPLICAS = {"pinned-early": 3, "forced-early": 1, "pinned-late": 3, "promoted-late": 2, "forced-late": 1, "unpinned": 2}
SITES = ("east", "west")
TIERED_MESSAGES = 40
# Segments leave the disk as soon as the tier has them.
TIERED_STORE = {"tieredStoreFilePath": "tier", "mappedFileSizeCommitLog": 1 << 17, "maxMessageSize": 16384, "cleanResourceInterval": 200,
                "fileReservedTime": 0, "tieredStoreFileReservedTime": 720, "deleteWhen": "12"}


def tiered_body(number: int) -> str:
    return f"{number:04}" * 2000


def add_name_server(cluster: Cluster, name: str, **controller: object) -> tuple[str, str]:
    """With a controller. Returns the addresses of both."""
    names, controllers = free_port(), free_port()
    cluster.add(name, {"namesrv": {"listenPort": names}, "controller": {
        "listenPort": controllers, "controllerPeers": [f"{LOOPBACK}:{controllers}"], "controllerStorePath": name, **controller}})
    return f"{LOOPBACK}:{names}", f"{LOOPBACK}:{controllers}"


def add_replica(cluster: Cluster, name: str, addresses: tuple[str, str], store: Json, **broker: object) -> Node:
    return cluster.add(name, {"store": STORE_SETTINGS | store | {"storePathRootDir": name}, "broker": {
        "listenPort": free_port(), "vipListenPort": 0, "brokerRole": "SYNC_MASTER", "namesrvAddr": addresses[0],
        "controllerAddr": [addresses[1]], **broker}})


class Elections:
    """A controller that balances the masters of `REPLICAS`. Replica N of each broker name is on machine N."""

    def __init__(self, cluster: Cluster, seconds_after_writing: int) -> None:
        self.cluster = cluster
        cluster.environment = shifted_environment(seconds_after_writing)
        self.addresses = add_name_server(cluster, "elections", balanceMasters=True, initialReplicas=1)  # replica 1 starts alone
        cluster.address = self.addresses[0]
        self.controller = cluster.nodes["elections"].start()

    def start(self, name: str, *numbers: int) -> list[Node]:
        return [add_replica(self.cluster, f"{name}-{number}", self.addresses, {}, brokerName=name, brokerId=number,
                            machineName=f"machine-{number}", minInSyncReplicas=2 if REPLICAS.get(name) == 3 else 1).start()
                for number in numbers]

    def masters(self) -> dict[str, Json]:
        """What the controller knows. The command finds it through a running broker."""
        return {one["brokerName"]: one for line in self.cluster.show() for one in line.get("masters", [])}

    def await_master(self, name: str, in_sync: int) -> Json:
        def elected() -> Json | None:
            known = self.masters().get(name)
            return known if known and len(known["inSync"]) == in_sync and name in self.cluster.masters() else None
        return wait_for(elected, f"a master of {name} with {in_sync} replicas in sync")


class TwoSites:
    """Each has a name server with a controller, and one replica. They share a tier."""

    def __init__(self, cluster: Cluster, seconds_after_writing: int) -> None:
        self.cluster = cluster
        cluster.environment = shifted_environment(seconds_after_writing)
        addresses = {site: add_name_server(cluster, f"{site}-controller") for site in SITES}
        self.name_servers = {site: addresses[site][0] for site in SITES}
        for site, other in SITES, SITES[::-1]:
            add_replica(cluster, site, addresses[site], TIERED_STORE, brokerId=1, siteName=site, asyncLearner=site == "west",
                        otherSiteNamesrvAddr=self.name_servers[other], minInSyncReplicas=1)

    def start(self, *sites: str) -> None:
        for site in sites:
            for name in (f"{site}-controller", site):
                self.cluster.nodes[name].start()

    def stop(self, *sites: str) -> None:
        for site in sites:
            for name in (site, f"{site}-controller"):
                self.cluster.nodes[name].stop()

    def await_active(self, site: str, learners: int = 1) -> None:
        """Later commands go to that site."""
        def is_active() -> bool:
            lines = self.cluster.show()
            return any(one.get("duty") == "master" and one["address"] == self.cluster.nodes[site].ready["broker"] for one in lines) \
                and sum("learnerOf" in one and one["site"] != site and 0 <= one["lagMs"] < 1000 for one in lines) >= learners

        self.cluster.address = self.name_servers[site]
        wait_for(is_active, lambda: f"{site} is active: {self.cluster.show()}")
