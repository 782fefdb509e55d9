"""Apache's proxy and its Java gRPC SDK, for bench/grpc and bench/failover --java."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import json
import os
import pathlib
from typing import Any

from harness import ports
from lib.packages import cache_directory, require_jars
from lib.processes import Child, wait_until
from peers import rocketmq

SDK = ("rocketmq-client-java", "5.2.2")
PROXY = ("rocketmq-proxy", rocketmq.VERSION)
START_SECONDS = 180
WARNING = ("Apache's proxy has no bind option and listens on all interfaces, without authentication. Once the jars are downloaded "
           "(--fetch-only), run this in a network namespace: unshare -rn sh -c 'ip link set lo up && COMMAND'.")


def jars(artifact: str, version: str) -> pathlib.Path:
    """The folder with an artifact of RocketMQ and all that it needs."""
    home: pathlib.Path = cache_directory(f"{artifact}-{version}")
    require_jars(home, "org.apache.rocketmq", [artifact], version)
    return home / "lib"


class Proxy:
    """In cluster mode. The caller ends `child`."""

    def __init__(self, home: pathlib.Path, name_server: str, java_options: tuple[str, ...], **settings: Any) -> None:
        self.grpc_port: int = ports.free_port()
        self.remoting_port: int = ports.free_port()
        home.mkdir(exist_ok=True)
        (home / "proxy.json").write_text(json.dumps({
            "rocketMQClusterName": "DefaultCluster", "namesrvAddr": name_server, "proxyMode": "cluster",
            "grpcServerPort": self.grpc_port, "remotingListenPort": self.remoting_port, "localServeAddr": ports.LOOPBACK,
            "remotingAccessAddr": ports.LOOPBACK, **settings}))
        self.child = Child(["java", *java_options, f"-Duser.home={home}", "-cp", f"{jars(*PROXY)}/*",
                            "org.apache.rocketmq.proxy.ProxyStartup", "-pc", str(home / "proxy.json")],
                           cwd=home, env=dict(os.environ, ROCKETMQ_HOME=str(home), RMQ_PROXY_HOME=str(home)))

    def await_ready(self) -> float:
        """Returns the seconds that it took to start."""
        ready = wait_until(lambda: ports.accepts(self.grpc_port) and ports.accepts(self.remoting_port), timeout_seconds=START_SECONDS,
                           child=self.child, what="Apache's proxy", poll_seconds=0.05)
        return float(ready - self.child.started)
