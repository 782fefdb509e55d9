"""Single gRPC calls, with the official stubs of the Python SDK but none of its logic."""

import functools
import importlib
import queue
import sys
import time
import types

from harness import sdks
from player import until
from wire import LIMIT_SECONDS

OK = 20000
# Of these only the presence is compared.
OPAQUE = {"receipt_handle", "recall_handle", "transaction_id", "store_host", "store_timestamp", "delivery_timestamp", "endpoints"}


@functools.cache
def sdk():
    """The SDK's package is not run: it would start logging into the home folder."""
    home = sdks.grpc_python()
    sys.path.insert(0, str(home))  # it was just downloaded
    sys.modules["rocketmq"] = types.ModuleType("rocketmq")
    sys.modules["rocketmq"].__path__ = [str(home / "rocketmq")]
    names = {"grpc": "grpc", "json": "google.protobuf.json_format", "calls": "rocketmq.grpc_protocol.service_pb2",
             "stubs": "rocketmq.grpc_protocol.service_pb2_grpc"}
    return types.SimpleNamespace(**{name: importlib.import_module(module) for name, module in names.items()})


def plain(message):
    return sdk().json.MessageToDict(message, preserving_proto_field_name=True, use_integers_for_enums=True)


def comparable(value):
    """A status becomes its code, since the texts are each server's own."""
    if isinstance(value, list):
        return [comparable(one) for one in value]
    if not isinstance(value, dict):
        return value
    result = {name: "present" if name in OPAQUE else comparable(one) for name, one in value.items() if name != "status"}
    return result | ({"code": value["status"].get("code")} if "status" in value else {})


def timestamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def routed_topic(p, kind=None, queues=1):
    """Apache's proxy remembers for a while that a topic had no route."""
    name = p.topic(queues, attributes=kind and f"+message.type={kind}")
    p.await_route(name)
    return name


class Client:
    """One client id on a connection of its own. Requests and responses are in protobuf's JSON form."""

    def __init__(self, p, topic, group=None):
        self.player, self.topic, self.group = p, {"name": topic}, {"name": group or ""}
        self.endpoints = {"scheme": "IPv4", "addresses": [{"host": "127.0.0.1", "port": p.server.grpc_port}]}
        self.headers = [("x-mq-client-id", p.name("client")), ("x-mq-language", "PYTHON"), ("x-mq-protocol", "v2"),
                        ("x-mq-client-version", "5.1.2")]
        channel = sdk().grpc.insecure_channel(f"127.0.0.1:{p.server.grpc_port}", options=[
            ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)])
        self.stub = sdk().stubs.MessagingServiceStub(channel)
        self.commands, self.telemetry = queue.Queue(), None
        p.closers += [channel.close, lambda: self.commands.put(None)]

    def call(self, method, request, seconds=LIMIT_SECONDS):
        """A failure of gRPC itself is a status with gRPC's name for it. The responses of a stream are "all"."""
        message = sdk().json.ParseDict(request, getattr(sdk().calls, f"{method}Request")())
        try:
            response = getattr(self.stub, method)(message, metadata=self.headers, timeout=seconds)
            return plain(response) if hasattr(response, "DESCRIPTOR") else {"all": [plain(one) for one in response]}
        except sdk().grpc.RpcError as problem:
            return {"status": {"code": problem.code().name}}

    def see(self, label, method, request):
        response = self.call(method, request)
        self.player.note(f"grpc {label}", comparable(response))
        return response

    def next_command(self):
        try:
            return plain(next(self.telemetry))
        except sdk().grpc.RpcError as problem:
            return {"status": {"code": problem.code().name}}

    def start(self, kind="SIMPLE_CONSUMER"):
        """Sends its settings, and returns the server's."""
        settings = {"client_type": kind, "access_point": self.endpoints, "request_timeout": "3s", "user_agent": {"language": "PYTHON"}}
        if kind == "PRODUCER":
            settings["publishing"] = {"topics": [self.topic]}
        else:
            settings["subscription"] = {"group": self.group, "long_polling_timeout": "5s", "subscriptions": [
                {"topic": self.topic, "expression": {"type": "TAG", "expression": "*"}}]}
        self.commands.put(sdk().json.ParseDict({"settings": settings}, sdk().calls.TelemetryCommand()))
        self.telemetry = self.stub.Telemetry(iter(self.commands.get, None), metadata=self.headers, timeout=2 * LIMIT_SECONDS)
        return self.next_command()

    def message(self, body="Ym9keQ==", user_properties=None, **own):
        """The body is in Base64. None omits a system property."""
        own = {"message_id": self.player.name("ID"), "body_encoding": "IDENTITY", "born_timestamp": timestamp(1), "born_host": "here",
               "message_type": "NORMAL"} | own
        return {"topic": self.topic, "body": body, "user_properties": user_properties or {},
                "system_properties": {name: value for name, value in own.items() if value is not None}}

    def send(self, **own):
        response = self.call("SendMessage", {"messages": [self.message(**own)]})
        assert response["status"]["code"] == OK, f"{self.player.server.name}: {response}"
        return response["entries"][0]

    def poll(self, seconds=LIMIT_SECONDS, **change):
        """The code and the messages of one receive."""
        response = self.call("ReceiveMessage", {
            "group": self.group, "message_queue": {"topic": self.topic, "id": -1, "broker": {"name": "broker-a"}}, "batch_size": 32,
            "filter_expression": {"type": "TAG", "expression": "*"}, "invisible_duration": "600s", "long_polling_timeout": "5s"} | change,
                             seconds)
        parts = response.get("all", [response])
        return next(one["status"]["code"] for one in parts if "status" in one), [one["message"] for one in parts if "message" in one]

    def receive(self, **change):
        """It waits for at least one message."""
        messages = until(lambda: self.poll(**change)[1])
        assert messages, f"{self.player.server.name}: no message came in {self.topic['name']}"
        return messages

    def about(self, message, **more):
        own = message["system_properties"]
        return {name: own[name] for name in ("message_id", "receipt_handle", "lite_topic") if name in own} | more

    def ack(self, message, **change):
        return self.call("AckMessage", {"group": self.group, "topic": self.topic, "entries": [self.about(message, **change)]})

    def settle(self, method, message, **more):
        return self.call(method, {"group": self.group, "topic": self.topic} | self.about(message, **more))

    def drain(self, key, **change):
        """Receives and acknowledges until a receive is empty. Returns this system property of each message."""
        result = []
        while messages := self.poll(**change)[1]:
            for one in messages:
                result.append(one["system_properties"].get(key))
                self.ack(one)
        return result
