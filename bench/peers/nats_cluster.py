"""A current NATS JetStream with a file stream of three replicas, built from the Go module proxy."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import functools
import hashlib
import os
import pathlib

from lib import ports
from lib.packages import cache_directory, require_programs
from lib.processes import Child, run_to_end, wait_until
from peers.replicated_peer import REPLICAS, START_SECONDS, ReplicatedPeer

SERVER_VERSION = "v2.15.3"
CLIENT_VERSION = "v1.56.0"
BUILD_SECONDS = 1800
SOURCE = pathlib.Path(__file__).with_name("nats_load.go")


class NatsCluster(ReplicatedPeer):
    name = f"NATS JetStream {SERVER_VERSION} (nats.go)"

    def __init__(self, work_directory: str | None = None) -> None:
        super().__init__(work_directory)
        self._server = cache_directory(f"nats-server-{SERVER_VERSION}") / "nats-server"
        digest = hashlib.sha256(SOURCE.read_bytes()).hexdigest()[:12]
        self._load = cache_directory(f"nats-load-{CLIENT_VERSION}-{digest}") / "load"

    def prepare(self) -> None:
        if not self._server.exists():
            require_programs({"go": "golang-go"})
            run_to_end(["go", "install", f"github.com/nats-io/nats-server/v2@{SERVER_VERSION}"], timeout_seconds=BUILD_SECONDS,
                       env=dict(os.environ, GOBIN=str(self._server.parent)))
        if not self._load.exists():
            require_programs({"go": "golang-go"})
            folder = self._load.parent
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "main.go").write_bytes(SOURCE.read_bytes())
            (folder / "go.mod").write_text(f"module load\n\nrequire github.com/nats-io/nats.go {CLIENT_VERSION}\n")
            for words in (("mod", "tidy"), ("build", "-o", str(self._load), ".")):
                run_to_end(["go", *words], timeout_seconds=BUILD_SECONDS, cwd=folder)

    def launch(self) -> list[str]:
        directory = pathlib.Path(self.new_directory("nats"))
        clients = [ports.free_port() for _ in range(REPLICAS)]
        routes = [ports.free_port() for _ in range(REPLICAS)]
        listed = ", ".join(f'"nats://{ports.LOOPBACK}:{port}"' for port in routes)
        for number, (client, route) in enumerate(zip(clients, routes, strict=True)):
            config = directory / f"{number}.conf"
            config.write_text(f'server_name: "n{number}"\nlisten: "{ports.LOOPBACK}:{client}"\n'
                              f'jetstream {{ store_dir: "{directory}/{number}" }}\n'
                              f'cluster {{ name: "bench", listen: "{ports.LOOPBACK}:{route}", routes: [{listed}] }}\n')
            self._servers.append(Child([str(self._server), "-c", str(config)]))
            wait_until(functools.partial(ports.accepts, client), timeout_seconds=START_SECONDS, child=self._servers[-1], what="NATS")
        return [str(self._load), ",".join(f"nats://{ports.LOOPBACK}:{port}" for port in clients)]
