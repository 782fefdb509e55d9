"""The recommended deployment. Its producers and consumers have a user and TLS."""

# The modules of bench/ have no type annotations, and are found only at run time.
# mypy: disable-error-code="import-not-found,no-untyped-call,arg-type"

import json
import pathlib
from typing import Any

from lib.processes import run_to_end
from our_cluster import START_SECONDS, TOPIC, OurCluster

USER = "shop"


class SecuredCluster(OurCluster):
    name = "CafMQ, with a user"
    controlled_nodes = ("a", "b", "c")

    def start(self, layout: str) -> None:
        super().start(layout)
        security = pathlib.Path(self._directory) / "security"
        password = security / "admin-password"  # any secret will do
        for words in (("user", "create", USER, "--password-file", str(password)),
                      ("acl", "allow", USER, f"Topic:{TOPIC}*", "Pub,Sub"), ("acl", "allow", USER, "Group:readers_*", "Sub")):
            run_to_end(self._command(*words), timeout_seconds=START_SECONDS)
        settings = json.loads((security / "admin.json").read_text())
        settings["client"]["accessKey"] = USER
        (security / f"{USER}.json").write_text(json.dumps(settings))

    def _start_broker(self, node: str, settings: dict[str, Any]) -> None:
        super()._start_broker(node, {**settings, "minInSyncReplicas": 2} if "controllerAddr" in settings else settings)

    def _start_node(self, name: str) -> None:
        run_to_end([self._program, "security", "init", self._directory], timeout_seconds=START_SECONDS)
        super()._start_node(name)

    def _command(self, *words: str) -> list[str]:
        who = USER if words[0] in ("produce", "consume", "bench") else "operator"
        return [*super()._command(*words), "--config", f"{self._directory}/security/{who}.json"]
