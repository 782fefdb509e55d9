"""The settings of name servers, controllers and brokers that are processes of their own on loopback."""

from harness.cluster import Cluster
from harness.commands import Json
from harness.node import Node
from harness.ports import LOOPBACK, free_port


class LoopbackCluster(Cluster):
    """It adds nodes without starting them, so that `secure` can come between. `settings` are those of the node's role."""

    def add_name_server(self, name: str = "names", **settings: object) -> Node:
        """Commands, and brokers that are added later, get the addresses of all name servers."""
        port = free_port()
        self.address = ";".join(filter(None, [self.address, f"{LOOPBACK}:{port}"]))
        return self.add(name, {"namesrv": {"listenPort": port, "bindAddress": LOOPBACK,
                                           "kvConfigPath": str(self.folder / name / "kvConfig.json"), **settings}})

    def add_controller(self, name: str, address: str, number: int, **settings: object) -> Node:
        return self.add(name, {"controller": {"listenPort": int(address.split(":")[1]), "bindAddress": LOOPBACK, "controllerId": number,
                                              "controllerStorePath": str(self.folder / name), **settings}})

    def add_replica(self, name: str, store: Json | None = None, node: Json | None = None, **settings: object) -> Node:
        """One broker process. `store` and `node` are further sections of its file."""
        usual = {"listenPort": free_port(), "brokerIP1": LOOPBACK, "bindAddress": LOOPBACK, "namesrvAddr": self.address}
        return self.add(name, {"broker": usual | settings, "store": {"storePathRootDir": str(self.folder / name), **(store or {})},
                               **({"node": node} if node else {})})
