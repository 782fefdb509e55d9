"""Apache's proxy and its Java gRPC SDK, for bench/grpc and bench/failover --java."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import json
import pathlib
import time
from typing import Any

from harness import ports
from harness.cluster import Cluster
from lib.packages import require_jars
from peers import rocketmq

SDK = ("rocketmq-client-java", "5.2.2")
PROXY = ("rocketmq-proxy", rocketmq.VERSION)
START_SECONDS = 180
WARNING = ("Apache's proxy has no bind option and listens on all interfaces, without authentication. Once the jars are downloaded "
           "(--fetch-only), run this in a network namespace: unshare -rn sh -c 'ip link set lo up && COMMAND'.")


def jars(artifact: str, version: str) -> pathlib.Path:
    """The folder with an artifact of RocketMQ and all that it needs."""
    return require_jars("org.apache.rocketmq", version, artifact)


class Proxy:
    """In cluster mode. It is ready when it is constructed, and ends with `cluster`."""

    def __init__(self, cluster: Cluster, name_server: str, java_options: tuple[str, ...], **settings: Any) -> None:
        self.grpc_port: int = ports.free_port()
        self.remoting_port: int = ports.free_port()
        home = cluster.folder / "proxy"
        home.mkdir()
        (home / "proxy.json").write_text(json.dumps({
            "rocketMQClusterName": "DefaultCluster", "namesrvAddr": name_server, "proxyMode": "cluster",
            "grpcServerPort": self.grpc_port, "remotingListenPort": self.remoting_port, "localServeAddr": ports.LOOPBACK,
            "remotingAccessAddr": ports.LOOPBACK, **settings}))
        self.child = rocketmq.start_java(cluster, home, java_options, "org.apache.rocketmq.proxy.ProxyStartup", "-pc", home / "proxy.json",
                                         folder=jars(*PROXY))
        self.child.wait_for(lambda: ports.accepts(self.grpc_port) and ports.accepts(self.remoting_port), "Apache's proxy",
                            START_SECONDS, 0.05)
        self.start_seconds = time.monotonic() - self.child.started
