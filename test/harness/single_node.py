"""A name server and a broker in one process, which can start again with other settings."""

import urllib.request
from typing import Any

from harness.cluster import Cluster
from harness.node import Node

AS_BROWSER = {"Accept-Encoding": "gzip, deflate, br"}


class SingleNode(Cluster):
    """Each start has the same store, and new ports."""

    server: Node

    @property
    def store(self) -> str:
        return str(self.folder / "store")

    @property
    def broker_port(self) -> int:
        return int(self.server.ready["brokerPort"])

    def boot(self, *settings: str, **options: Any) -> float:
        """As `standalone`, but a running node stops first. Returns the seconds until it served, to a millisecond."""
        if self.nodes and self.server.running():
            self.server.stop()
        self.address = ""
        self.server = self.standalone(*settings, interval=0.001, **options)
        return self.server.start_seconds

    def page(self, path: str, headers: dict[str, str] | None = None) -> bytes:
        """Of the console."""
        request = urllib.request.Request(self.server.ready["console"] + path, headers=headers or {})
        with urllib.request.urlopen(request, timeout=self.seconds) as response:
            return bytes(response.read())

    def metrics(self) -> str:
        return self.page("/metrics").decode()
