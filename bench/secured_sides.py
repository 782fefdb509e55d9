"""A master and a synchronous slave with users, loaded by Apache's programs over TLS. Both sides get the same files."""

# The older modules of bench/ have no type annotations.
# mypy: allow-untyped-calls

import json
import time
from collections.abc import Callable, Iterator
from typing import Any

from lib import ports
from lib.processes import BenchError, Child, CpuHistory, wait_until
from peers import remoting_request
from peers.remoting_load import SEND_MESSAGE_V2
from peers.rocketmq import BROKER_NAME, EXAMPLES, GROUP, HEAP, QUEUES, TOPIC, RateLines, warm_seconds
from protocol_sides import CafMq, Served

MEASUREMENT = "secured-pair"
ADMIN = ("admin", "secret-of-admin")
USER = ("shop", "secret-of-shop")
CREATE_USER, CREATE_ACL = 3001, 3006
SIZE = 1024
START_SECONDS = 180
AUTH = "org.apache.rocketmq.auth"
BROKER_SETTINGS = {
    "brokerClusterName": "DefaultCluster", "brokerName": BROKER_NAME, "brokerIP1": ports.LOOPBACK, "brokerIP2": ports.LOOPBACK,
    "bindAddress": ports.LOOPBACK, "inSyncReplicas": 2, "totalReplicas": 2,
    "authenticationEnabled": "true", "authorizationEnabled": "true",
    "authenticationMetadataProvider": f"{AUTH}.authentication.provider.LocalAuthenticationMetadataProvider",
    "authorizationMetadataProvider": f"{AUTH}.authorization.provider.LocalAuthorizationMetadataProvider",
    "initAuthenticationUser": json.dumps({"username": ADMIN[0], "password": ADMIN[1]}),
    "innerClientAuthenticationCredentials": json.dumps({"accessKey": ADMIN[0], "secretKey": ADMIN[1]})}


class SummedCpu:
    """Stands in for the CpuHistory of one broker."""

    def __init__(self, *histories: CpuHistory) -> None:
        self._histories = histories

    def between(self, begin: float, end: float) -> float:
        return float(sum(history.between(begin, end) for history in self._histories))


class SecuredApache(Served):
    def measurements(self) -> dict[str, Callable[[bool], Iterator[dict[str, Any]]]]:
        return {MEASUREMENT: self._produce_and_consume}

    def _java(self, main_class: str, arguments: list[str], heap: tuple[str, ...], on_line: Any = None, processors: Any = None) -> Any:
        if main_class.startswith(EXAMPLES):
            arguments = [*arguments, "-a", "true", "-ak", USER[0], "-sk", USER[1]]
            heap = (*heap, "-Dtls.enable=true")
        return super()._java(main_class, arguments, heap, on_line, processors)

    def _start_replica(self, number: int, role: str) -> tuple[Child, int]:
        port = ports.free_port(neighbours=(-2, 1))
        self._write_config(f"{role}.conf", BROKER_SETTINGS | {
            "brokerId": number, "brokerRole": role, "listenPort": port, "haListenPort": port + 1,
            "namesrvAddr": f"{ports.LOOPBACK}:{self._name_server_port}", "storePathRootDir": f"{self._home}/{role}"})
        child = self._serve("org.apache.rocketmq.broker.BrokerStartup", f"{role}.conf", HEAP)
        wait_until(lambda: ports.accepts(port) and remoting_request.has_broker(self._name_server_port, BROKER_NAME),
                   timeout_seconds=START_SECONDS, child=child, what=role, poll_seconds=0.2)
        return child, port

    def _create_user(self) -> None:
        entries = [{"resource": one, "actions": ["Pub", "Sub"], "decision": "Allow"} for one in (f"Topic:{TOPIC}", f"Group:{GROUP}*")]
        subject = f"User:{USER[0]}"
        requests: list[tuple[int, dict[str, str], dict[str, Any]]] = [
            (CREATE_USER, {"username": USER[0]}, {"username": USER[0], "password": USER[1], "userType": "Normal"}),
            (CREATE_ACL, {"subject": subject}, {"subject": subject, "policies": [{"policyType": "Custom", "entries": entries}]})]
        for request, fields, body in requests:
            code, remark, _ = remoting_request.ask(self._broker_port, request, fields, json.dumps(body).encode(), user=ADMIN,
                                                   timeout_seconds=60)
            if code != remoting_request.SUCCESS:
                raise BenchError(f"request {request} for the user was refused with {code}: {remark}")

    def _is_acknowledged(self, user: tuple[str, str] | None) -> bool:
        """Whether a send gets SEND_OK. Apache's producer also counts sends that no slave has confirmed."""
        fields = {"a": "probe", "b": TOPIC, "c": "TBW102", "d": str(QUEUES), "e": "0", "f": "0", "g": str(int(time.time() * 1000)),
                  "h": "0", "i": "WAIT\x01true\x02", "j": "0", "k": "false", "m": "false"}
        code, _, _ = remoting_request.ask(self._broker_port, SEND_MESSAGE_V2, fields, b"probe", user=user, timeout_seconds=30)
        return bool(code == remoting_request.SUCCESS)

    def _launch_pair(self) -> tuple[Child, Child]:
        """Returns master and slave. The name server and both brokers use a certificate that they make at their start."""
        self._launch_name_server()
        master, self._broker_port = self._start_replica(0, "SYNC_MASTER")
        self._broker = master
        remoting_request.create_topic(self._broker_port, TOPIC, QUEUES, ADMIN)
        self._create_user()
        slave, _ = self._start_replica(1, "SLAVE")
        wait_until(lambda: remoting_request.has_route(self._name_server_port, TOPIC) and self._is_acknowledged(USER),
                   timeout_seconds=START_SECONDS, child=slave, what="a replicated send", poll_seconds=1)
        if self._is_acknowledged(None):
            raise BenchError("the broker accepts sends without a user")
        return master, slave

    def _produce_and_consume(self, quick: bool) -> Iterator[dict[str, Any]]:
        """The rate is what the consumer got."""
        master, slave = self._launch_pair()
        with CpuHistory(master.pid) as master_cpu, CpuHistory(slave.pid) as slave_cpu:
            reader = self._follow()
            writer = self._produce(SIZE, ("Producer", "-w", "64"))
            for sent in self._windows(writer, warm_seconds(quick)):
                got = self._line_after(reader, sent[0])
                if RateLines.rate(got[1]) == 0:
                    raise BenchError(f"the consumer got nothing: {reader.child.tail()}")
                if not self._is_acknowledged(USER):
                    raise BenchError("the slave stopped confirming sends during the run")
                yield self._figure(got, SummedCpu(master_cpu, slave_cpu), sendRate=RateLines.rate(sent[1]))


class SecuredCafMq(SecuredApache, CafMq):
    """The same, with `cafmq node` as each server."""
