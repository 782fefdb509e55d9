"""Who can read a message or delete its topic, for each way to run a node. It needs root, curl, socat, Helm and promtool.

The strangers are another account of the node's machine, and the machine mq4. Neither has a password or a key."""

import contextlib
import json
import shlex
import socket
import ssl
from concurrent.futures import ThreadPoolExecutor

import node_launches as launches
import pytest
import raw_clients
from harness import namespaces
from harness.waiting import wait_for
from light_machines import ADDRESSES, Machines
from node_launches import HOST, OTHER_ACCOUNT, PASSWORD, account

BODY = "card 4711"
CLIENTS = {"native": "", "remoting": "--set protocol=ROCKETMQ", "remoting with TLS": "--set useTLS=true --set tlsVerifyServer=false"}
CURL = "curl -sk --noproxy '*' --max-time 20"
GRPC_UNAUTHORIZED = 40100


@pytest.fixture
def site(private_machines):
    with Machines() as machines:
        machines.isolate()
        del machines.environment["CAFMQ_CONFIG"]
        for host in ("mq1", "mq4"):
            machines.boot(host)
        yield machines


class Stranger:
    """Each attempt returns what it has printed, by the name of its route."""

    def __init__(self, site, launch, is_local):
        self.site, self.launch = site, launch
        self.machine, self.host = (launch.machine, "127.0.0.1") if is_local else ("mq4", launch.host)
        self.consoles = [one.format(host=self.host) for one in launch.consoles]

    def attempt(self, commands):
        def run(command):
            return self.site.on(self.machine, f"cd /; {account(OTHER_ACCOUNT)} timeout 40 {command}", code=None)
        with ThreadPoolExecutor() as pool:
            return dict(zip(commands, pool.map(run, commands.values()), strict=True))

    def with_clients(self, line):
        return {name: f"cafmq {line} -n {self.host}:9876 {options}" for name, options in CLIENTS.items()}

    def read(self):
        return self.attempt(self.with_clients("message find orders --key order-17")
                            | {one: f"{CURL} {one}/api/messages?topic=orders" for one in self.consoles})

    def deletions(self):
        change = json.dumps({"change": "topic-delete", "fields": {"topic": "orders"}})
        post = f"{CURL} -H 'X-CafMQ: 1' --json"
        with_approval = shlex.quote(f"s/^{{/{change[:-1]},/")  # the response to the plan has it
        return self.with_clients("topic delete orders --yes") | {
            one: "sh -c " + shlex.quote(f"{post} {shlex.quote(change)} {one}/api/plan | sed {with_approval} | {post} @- {one}/api/apply")
            for one in self.consoles}

    def scrape(self, token=""):
        return self.attempt({one: f"{CURL} {token and f'--oauth2-bearer {token}'} {one}/metrics" for one in self.consoles})

    def receive_with_grpc(self):
        """None: nothing listens."""
        with namespaces.on_machine(self.machine):
            plain = socket.socket()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with plain, contextlib.suppress(ConnectionRefusedError):
            plain.settimeout(30)
            plain.connect((self.host, 9876))
            with context.wrap_socket(plain) as connection:
                return raw_clients.Grpc(connection, "").call("ReceiveMessage", {
                    "group": {"name": "strangers"}, "message_queue": {"topic": {"name": "orders"}}, "batch_size": 1,
                    "filter_expression": {"type": 1, "expression": "*"}, "invisible_duration": {"seconds": 30}})
        return None

    def check_kept_out(self):
        assert [route for route, said in self.read().items() if BODY in said] == []
        self.attempt(self.deletions())
        assert not [one for one, said in self.scrape().items() if "cafmq_build_info" in said]
        assert (self.receive_with_grpc() or {"code": GRPC_UNAUTHORIZED})["code"] == GRPC_UNAUTHORIZED
        assert "orders" in operate(self.site, self.launch, "topic list")
        assert has_message(self.site, self.launch)


def operate(site, launch, line, code=0):
    address = "" if "operator.json" in launch.operator else "-n 127.0.0.1:9876"
    return site.on(launch.machine, f"echo {BODY} | cafmq {line} {launch.operator} {address}", code)


def has_message(site, launch):
    return BODY in operate(site, launch, "message find orders --key order-17", None)


def launched(site, way, has_users):
    launch = getattr(launches, way)(site, has_users)
    wait_for(lambda: "created" in operate(site, launch, "topic create orders", None), "a master", interval=1)
    wait_for(lambda: "SEND_OK" in operate(site, launch, "produce orders --key order-17 --json", None), "a send", interval=1)
    wait_for(lambda: has_message(site, launch), "the operator reads the message", interval=1)
    for host in (one.name for one in site.folder.glob("mq?")):
        secrets = f"-e '{BODY}' -e 'PRIVATE KEY' -e {PASSWORD} -e secretKey -e admin: {launch.token and f'-e {launch.token}'}"
        assert site.on(host, f"{account(OTHER_ACCOUNT)} grep -rls {secrets} /var/lib/cafmq /etc", None) == ""
    return launch


@pytest.mark.parametrize("way", ["standalone", "package", "broker_conf", "image", "compose"])
def test_without_users_only_this_machine_is_served(site, way):
    launch = launched(site, way, has_users=False)
    remote, local = Stranger(site, launch, is_local=False), Stranger(site, launch, is_local=True)
    remote.check_kept_out()
    if way in ("broker_conf", "image"):  # they listen on the network
        told = remote.attempt(remote.with_clients("produce orders --count 1")) | {"gRPC": remote.receive_with_grpc()["remark"]}
        for route, said in told.items():
            assert "serves only its own machine" in said and "node.trustedNetwork=true" in said, route
    # The same attempts succeed where they are allowed.
    assert all("cafmq_build_info" in said for said in local.scrape().values())
    assert local.receive_with_grpc()["code"] != GRPC_UNAUTHORIZED
    if way == "image":  # a console on the network shows no pages without users
        local.consoles = []
    assert [route for route, said in local.read().items() if BODY not in said] == []
    for route, command in local.deletions().items():
        operate(site, launch, "topic create orders")
        local.attempt({route: command})
        assert "orders" not in operate(site, launch, "topic list"), route


@pytest.mark.parametrize("way", ["standalone", "package", "broker_conf", "image", "chart", "cluster_init"])
def test_with_users_no_stranger_is_served(site, way):
    launch = launched(site, way, has_users=True)
    remote, local = Stranger(site, launch, is_local=False), Stranger(site, launch, is_local=True)
    for stranger in (remote, local):
        stranger.check_kept_out()
    assert local.receive_with_grpc() is not None
    for one in local.consoles:
        assert local.attempt({one: f"{CURL} {one}/health {one}/ready"})[one] == "alive\nready\n"
        if launch.token:
            assert "order" not in local.attempt({one: f"{CURL} --oauth2-bearer {launch.token} {one}/api/topics"})[one]
    if launch.token:
        assert all("cafmq_build_info" in said for said in local.scrape(launch.token).values())


def test_the_variable_opens_the_image(site):
    launch = launches.image(site, False, CAFMQ_TRUSTED_NETWORK="true")
    operate(site, launch, "produce orders --key order-17")
    read = Stranger(site, launch, is_local=False).read()
    assert [name for name in CLIENTS if BODY not in read[name]] == []


def test_a_broker_with_users_joins_no_name_server_that_trusts_its_machine(site):
    """Any account could register a broker there, and get the users' passwords from the real one."""
    launches.write(site, "mq1", "/etc/namesrv.properties", "listenPort=9876\n")
    launches.start(site, "mq1", "names", ["cafmq", "node", "--rocketmq-conf", "/etc/namesrv.properties"])
    launches.write(site, "mq1", "/etc/broker.conf", f"brokerName=a\nbrokerIP1={HOST}\nnamesrvAddr={HOST}:9876\naclEnable=true\n"
                                                    f"trustedAddresses={ADDRESSES['mq2']}\n")
    launches.start(site, "mq1", "broker", ["cafmq", "node", "--rocketmq-conf", "/etc/broker.conf", *launches.SMALL_STORE])
    assert "it trusts every account of its machine" in (site.folder / "broker.log").read_text()
    assert "brokerName" not in site.on("mq1", "cafmq cluster show --json", None)


def test_a_probe_gets_the_reason_only_with_a_login(site):
    """The broker waits for controllers that do not run."""
    launches.write(site, "mq1", "/etc/token", "abc\n")
    settings = ("aclEnable=true", "controllerAddr=127.0.0.1:9878", "brokerId=1", "metricsTokenFile=/etc/token")
    launches.start(site, "mq1", "node", ["cafmq", "standalone", *launches.SMALL_STORE, *(f"--set={one}" for one in settings)])
    assert site.on("mq1", f"{CURL} -w %{{http_code}} 127.0.0.1:9880/ready") == "not ready\n503"
    assert site.on("mq1", f"{CURL} --oauth2-bearer abc 127.0.0.1:9880/ready") == "the broker is starting\n"
