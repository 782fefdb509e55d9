"""Cases at the name server. The test itself registers as Apache's brokers do. Each function takes a Player."""

import json
import struct
import zlib

from player import ROUTE, until

PUT_KV, GET_KV, DELETE_KV, REGISTER, UNREGISTER, CLUSTERS, DELETE_ROUTE, REPLICAS = 100, 101, 102, 103, 104, 106, 216, 901


def topic_config(name, **change):
    return {"topicName": name, "readQueueNums": 2, "writeQueueNums": 3, "perm": 6, "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0,
            "order": False} | change


def compressed_body(version, topics):
    """Sizes and counts have 4 bytes: the data version, the topics as words, the filter servers, and no static topics."""
    def sized(text):
        return struct.pack(">i", len(text)) + text.encode()

    lines = [sized("{topicName} {readQueueNums} {writeQueueNums} {perm} {topicFilterType} {{}}".format(**one)) for one in topics]
    return zlib.compress(sized(json.dumps(version)) + struct.pack(">i", len(lines)) + b"".join(lines) + sized("[]") + bytes(4))


class Broker:
    """A registration on a connection of its own. Nothing listens at its address."""

    def __init__(self, p, like=None, **change):
        self.player, self.line = p, p.connect(p.server.name_server_port)
        self.topics = like.topics if like else [p.name("topic"), p.name("topic")]
        self.version = {"counter": 1, "stateVersion": 0, "timestamp": 1000}
        self.fields = (like.fields if like else {"clusterName": p.name("cluster"), "brokerName": p.name("broker")}) | {"brokerId": 0}
        p.count += 1
        self.fields |= {"brokerAddr": f"127.0.0.1:{2000 + p.count}", "haServerAddr": f"127.0.0.1:{6000 + p.count}"} | change
        self.name, self.cluster = self.fields["brokerName"], self.fields["clusterName"]

    def register(self, label, topics=None, **change):
        topics = [topic_config(name) for name in self.topics] if topics is None else topics
        wrapper = {"dataVersion": self.version, "topicConfigTable": {one["topicName"]: one for one in topics}}
        body = json.dumps({"filterServerList": [], "topicConfigSerializeWrapper": wrapper}).encode()
        body = compressed_body(self.version, topics) if change.get("compressed") else body
        fields = self.fields | {"compressed": False, "enableActingMaster": False, "bodyCrc32": zlib.crc32(body) & 0x7FFFFFFF} | change
        frame = self.player.call(label, REGISTER, fields, body, line=self.line)
        self.player.note(f"{label} addresses", {"told": " ".join(frame.fields.get(name, "-") for name in ("masterAddr", "haServerAddr"))})
        return self

    def is_listed(self):
        found = self.player.names.ask(REPLICAS, self.fields).json()["brokerMemberGroup"]["brokerAddrs"]
        return self.fields["brokerAddr"] in found.values()

    def await_end(self):
        """Apache's name server removes a broker after it has responded."""
        assert until(lambda: not self.is_listed()), f"{self.player.server.name}: {self.name} stays registered"

    def route(self, label, topic=0):
        self.player.call(f"{label} then route", ROUTE, {"topic": self.topics[topic]}, line=self.player.names)


def routes(p):
    topic = p.topic(2)
    p.await_route(topic)
    p.vary("route", ROUTE, {"topic": topic}, line=p.names, topic=["unknown", "TBW102", "%RETRY%unknown"],
           acceptStandardJsonOnly=[True])
    for label, change in p.variations("route of", perm=[2, 4], readQueueNums=[5], topicSysFlag=[1], order=[True]):
        topic = p.topic(**change)
        p.await_route(topic)
        p.call(label, ROUTE, {"topic": topic}, line=p.names)
    p.call("clusters", CLUSTERS, line=p.names, pick=lambda frame: {
        "broker": frame.json()["brokerAddrTable"]["broker-a"], "names": frame.json()["clusterAddrTable"]["DefaultCluster"]})

    def listed(*names):
        return lambda frame: {name: name in frame.json()["topicList"] for name in names}

    p.call("allTopics", 206, line=p.names, pick=listed(topic, "TBW102", "unknown"))
    p.call("systemNames", 304, line=p.names, pick=listed(topic, "DefaultCluster", "broker-a"))
    p.vary("topicsOfCluster", 224, {"cluster": "DefaultCluster"}, listed(topic, "TBW102"), p.names, cluster=["unknown"])
    p.vary("replicas", REPLICAS, {"clusterName": "DefaultCluster", "brokerName": "broker-a"}, line=p.names, clusterName=["unknown"],
           brokerName=["unknown"])


def key_values(p):
    for label, change in p.variations("putKv", namespace=["", "é ü"], key=["", 'a"b'], value=[None, "", "é\n"]):
        place = {"namespace": p.name("space"), "key": p.name("key")}
        p.call(label, PUT_KV, place | {"value": "one"} | change, line=p.names)
        p.call(f"{label} then get", GET_KV, place | change, line=p.names)
        p.must(DELETE_KV, place | change, line=p.names)
    space = p.name("space")
    for _ in range(10 * p.mixes):
        place, code = {"namespace": space, "key": p.random.choice("abc")}, p.random.choice((PUT_KV, PUT_KV, DELETE_KV))
        p.call("changeKv", code, place | {"value": p.name("value")}, line=p.names)
        p.call("changeKv then get", GET_KV, place, line=p.names)
        p.call("changeKv then list", 219, {"namespace": space}, line=p.names)
    p.vary("deleteKv", DELETE_KV, {"namespace": space, "key": "a"}, line=p.names, namespace=["unknown"], key=["unknown"])
    p.call("listKv unknown", 219, {"namespace": "unknown"}, line=p.names)
    broker = Broker(p).register("order")
    place = {"namespace": "ORDER_TOPIC_CONFIG", "key": broker.topics[0]}
    p.call("order put", PUT_KV, place | {"value": f"{broker.name}:1"}, line=p.names)
    broker.route("order put")
    broker.register("order put then register")
    p.call("order delete", DELETE_KV, place, line=p.names)
    broker.route("order delete")


def registration(p):
    for label, change in p.variations(
            "register", haServerAddr=[None], brokerId=[1], heartbeatTimeoutMillis=[600_000], enableActingMaster=[None, True],
            compressed=[None, True], bodyCrc32=[None, 0, 5]):
        Broker(p).register(label, **change).route(label)
    for label, change in p.variations("register topic", readQueueNums=[0], writeQueueNums=[0], perm=[0, 4, 7], topicSysFlag=[1],
                                      order=[True], attributes=[{"message.type": "FIFO"}]):
        broker = Broker(p)
        broker.register(label, [topic_config(name, **change) for name in broker.topics]).route(label)
    for count in (0, 1):
        broker = Broker(p)
        broker.register(f"register topics={count}", [topic_config(name) for name in broker.topics[:count]])
        p.note(f"register topics={count} then replicas", {"isListed": broker.is_listed()})
    for state in (0, 2):
        first = Broker(p)
        second = Broker(p, first)
        first.version["stateVersion"], second.version["stateVersion"] = 1, state
        first.register("register first")
        second.register(f"register rival state={state}").route(f"register rival state={state}")
    north = Broker(p).register("register", __ZONE_NAME="north")
    Broker(p, north, brokerName=p.name("broker")).register("register", __ZONE_NAME="south")
    p.vary("route zone", ROUTE, {"topic": north.topics[0], "__ZONE_MODE": True, "__ZONE_NAME": "north"}, line=p.names,
           **{"__ZONE_MODE": [None, False, "TRUE"], "__ZONE_NAME": [None, " ", "SOUTH", "west"]})
    broker = Broker(p).register("register")
    broker.line.close()
    broker.await_end()
    broker.route("register closed")


def signals(p):
    """Those of a registered broker: whether its topics are known, heartbeats, and its end."""
    strangers = {"clusterName": ["unknown"], "brokerName": ["unknown"], "brokerAddr": ["127.0.0.1:1"], "brokerId": [1]}
    broker = Broker(p).register("register")
    for label, change in p.variations("dataVersion", counter=[2], **strangers):
        p.call(label, 322, broker.fields | change, broker.version | {"counter": change.get("counter", 1)}, line=broker.line)
    p.vary("brokerHeartbeat", 904, broker.fields, line=broker.line, epoch=[2], maxOffset=[5], confirmOffset=[5],
           heartbeatTimeoutMills=[600_000], electionPriority=[1], **strangers)
    for label, change in p.variations("unregisterBroker", **strangers):
        broker, last = Broker(p).register("register"), Broker(p).register("register")
        p.call(label, UNREGISTER, broker.fields | change, line=broker.line)
        p.must(UNREGISTER, last.fields, line=last.line)  # Apache handles them in order
        last.await_end()
        broker.route(label)


def route_changes(p):
    """What operators change at the name server alone."""
    for label, change in p.variations("writePerm", brokerName=["unknown"], perm=[2, 4]):
        broker = Broker(p)
        broker.register("register", [topic_config(name, perm=change.get("perm", 6)) for name in broker.topics])
        for name, code in (("wipe", 205), ("add", 327)):
            p.call(f"{label} {name}", code, {"brokerName": broker.name} | change, line=p.names)
            broker.route(f"{label} {name}")
    broker = Broker(p).register("register")
    p.must(205, broker.fields, line=p.names)
    broker.version["counter"] += 1
    broker.register("wipe then register").route("wipe then register")
    for label, change in p.variations("deleteRoute", topic=["unknown"], clusterName=[None, "", "unknown"]):
        broker = Broker(p).register("register")
        Broker(p, broker, clusterName=p.name("cluster"), brokerName=p.name("broker")).register("register")
        p.call(label, DELETE_ROUTE, {"topic": broker.topics[0], "clusterName": broker.cluster} | change, line=p.names)
        broker.route(label)
        broker.register(f"{label} then register").route(f"{label} then register")
    for label, change in p.variations("setRoute", topic=["new"], brokerName=["unknown"], readQueueNums=[0], writeQueueNums=[9],
                                      perm=[4], topicSysFlag=[1]):
        broker = Broker(p).register("register")
        broker.topics[0] = p.name("topic") if "topic" in change else broker.topics[0]
        queues = {"brokerName": broker.name, "readQueueNums": 5, "writeQueueNums": 5, "perm": 6, "topicSysFlag": 0} | change
        p.call(label, 217, {"topic": broker.topics[0]}, {"brokerDatas": [], "queueDatas": [queues]}, line=p.names)
        broker.route(label)


def route_sequence(p):
    """Seeded steps of two masters and their slaves; the routes are read back after each."""
    first = Broker(p)
    masters = [first, Broker(p, first, brokerName=p.name("broker"))]
    members = masters + [Broker(p, one, brokerId=1) for one in masters]
    for _ in range(30 * p.mixes):
        member, action = p.random.choice(members), p.random.choice("register register change unregister delete".split())
        master, label = masters[members.index(member) % 2], f"routeSequence {action}"
        if action in ("register", "change"):
            master.version["counter"] += action == "change"
            member.version = master.version
            if member is master or master.is_listed():
                member.register(label, [topic_config(name, writeQueueNums=master.version["counter"]) for name in member.topics])
        elif action == "unregister" and member.is_listed():
            p.call(label, UNREGISTER, member.fields, line=member.line)
            member.await_end()
        elif action == "delete":
            p.call(label, DELETE_ROUTE, {"topic": first.topics[1]}, line=p.names)
        first.route(label, 0)
        first.route(label, 1)
        p.call(f"{label} then replicas", REPLICAS, member.fields, line=p.names)


CASES = [routes, key_values, registration, signals, route_changes, route_sequence]
