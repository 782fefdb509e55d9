"""Cases about users, policies, and what they permit. Each function takes a Player, which signs as a super user."""

from message_cases import FAR, short
from player import HEARTBEAT, POP, PULL, SEND, now_ms
from wire import Connection, encode_batch

CREATE_USER, UPDATE_USER, DELETE_USER, GET_USER, LIST_USERS, CREATE_ACL, UPDATE_ACL, DELETE_ACL, GET_ACL, LIST_ACLS = range(3001, 3011)
NO_PERMISSION = 16
PASSWORD = "first-secret"


def entry(resource, *actions, **change):
    return {"resource": resource, "actions": list(actions), "decision": "Allow"} | change


def acl_body(name, entries, kind="Custom"):
    return {"subject": f"User:{name}", "policies": [{"policyType": kind, "entries": entries}]}


def user(p, *entries, kind="Normal"):
    name = p.name("user")
    p.must(CREATE_USER, {"username": name}, {"username": name, "password": PASSWORD, "userType": kind})
    if entries:
        p.must(CREATE_ACL, {"subject": f"User:{name}"}, acl_body(name, list(entries)))
    return name


def by_name(frame):
    return {one.get("username") or one["subject"]: one for one in frame.json()}


def users(p):
    choices = {"username": [None, ""], "password": [None, "", "é second"], "userType": [None, "Super", "normal", "odd"],
               "userStatus": ["enable", "disable", "odd"]}
    for request, code, names in (("createUser", CREATE_USER, ["no good", user(p)]), ("updateUser", UPDATE_USER, ["unknown"])):
        for label, change in p.variations(request, **choices | {"username": choices["username"] + names}):
            name = p.name("user") if code == CREATE_USER else user(p)
            body = {"username": name, "password": PASSWORD, "userType": "Normal"} | change
            if p.call(label, code, {"username": body["username"]}, body).code == 0:
                p.call(f"{label} then read", GET_USER, {"username": body["username"]})
                line = p.connect(user=(body["username"], body["password"] or PASSWORD))
                p.call(f"{label} then sign in", 35, {"clientID": "c", "producerGroup": "g"}, line=line)
                p.must(DELETE_USER, {"username": body["username"]})
    name = user(p, entry("Topic:a", "Pub"))
    p.vary("getUser", GET_USER, {"username": name}, username=[None, "", "unknown"])
    p.vary("listUsers", LIST_USERS, {"filter": name}, lambda frame: by_name(frame).get(name), filter=[None, "", name[1:], "unknown"])
    p.vary("deleteUser", DELETE_USER, {"username": name}, username=[None, "", "unknown", name])
    p.call("deleteUser then read", GET_USER, {"username": name})
    p.must(CREATE_USER, {"username": name}, {"password": PASSWORD})
    p.call("deleteUser then create", GET_ACL, {"subject": f"User:{name}"})
    manager, chief = p.connect(user=(user(p, entry("*", "All")), PASSWORD)), user(p, kind="Super")
    for request, code, name, kind in (("create", CREATE_USER, p.name("user"), "Super"), ("promote", UPDATE_USER, user(p), "Super"),
                                      ("demote", UPDATE_USER, chief, "Normal"), ("delete", DELETE_USER, chief, None)):
        p.call(f"superUser {request}", code, {"username": name}, {"password": PASSWORD, "userType": kind}, line=manager)


def policies(p):
    for request, code in (("createAcl", CREATE_ACL), ("updateAcl", UPDATE_ACL)):
        for label, change in p.variations(
                request, subject=[None, "User:unknown", "nonsense"], policyType=[None, "Default", "odd"],
                resource=[None, "Topic:a", "topic:b", "Topic:b*", "Topic:*", "*", "Group:b", "Cluster:b", "Namespace:b", "Topic:a*b", "b"],
                actions=[None, [], ["All"], ["pub", "Get"], ["Create", "Update", "Delete", "List"], ["odd"]],
                sourceIps=[[], ["127.0.0.1", "10.0.0.0/8"], ["::1"], ["nonsense"]], decision=[None, "deny", "odd"]):
            name = user(p, entry("Topic:a", "Sub"))
            subject = {"subject": change.get("subject", f"User:{name}")}
            wanted = entry("Topic:b", "Pub") | {key: value for key, value in change.items() if key not in ("subject", "policyType")}
            if p.call(label, code, subject, acl_body(name, [wanted], change.get("policyType", "Custom")) | subject).code == 0:
                p.call(f"{label} then read", GET_ACL, {"subject": f"User:{name}"})
        name = user(p)
        p.call(f"{request} empty", code, {"subject": f"User:{name}"}, acl_body(name, []))
    for label, change in p.variations("deleteAcl", subject=[None, "User:unknown"], policyType=["Custom", "Default", "odd"],
                                      resource=[None, "Topic:unknown", "Group:b", "b"]):
        name = user(p, entry("Topic:a", "Sub"), entry("Group:b", "Sub"))
        p.must(CREATE_ACL, {"subject": f"User:{name}"}, acl_body(name, [entry("Topic:a", "Pub")], "Default"))
        if p.call(label, DELETE_ACL, {"subject": f"User:{name}", "resource": "Topic:a"} | change).code == 0:
            p.call(f"{label} then read", GET_ACL, {"subject": f"User:{name}"})
    name = user(p, entry("Topic:a", "Sub"), entry("Group:b", "Sub"))
    p.vary("getAcl", GET_ACL, {"subject": f"User:{name}"}, subject=[None, "User:unknown"])
    p.call("getAcl none", GET_ACL, {"subject": f"User:{user(p)}"})
    p.vary("listAcls", LIST_ACLS, {"subjectFilter": name}, lambda frame: by_name(frame).get(f"User:{name}"),
           subjectFilter=[None, f"User:{name}", "unknown"], resourceFilter=["", "Topic:a", "Group", "unheard"])


def signatures(p):
    topic = p.topic()
    name = user(p, entry(f"Topic:{topic}", "Pub"))
    p.connections.append(Connection(p.server.port))
    lines = {"none": p.connections[-1], "unknown": p.connect(user=("unknown", PASSWORD)), "wrong": p.connect(user=(name, "other")),
             "right": p.connect(user=(name, PASSWORD))}
    for label, line in lines.items():
        p.call(f"signature {label}", SEND, p.send_fields(topic), b"x", line=line)
    for label, body in (("disabled", {"userStatus": "disable"}), ("enabled", {"userStatus": "enable"}), ("changed", {"password": "new"})):
        p.must(UPDATE_USER, {"username": name}, body)
        p.call(f"signature {label}", SEND, p.send_fields(topic), b"x", line=lines["right"])


def decisions(p):
    """Seeded policies of one user; a send shows which entry decides."""
    topic = p.topic()
    resources = [f"Topic:{topic}", f"Topic:{topic[:-1]}*", f"Topic:{topic[:3]}*", "Topic:*", "*", "Topic:other", f"Group:{topic}"]
    for _ in range(20 * p.mixes):
        name = user(p)
        for kind in ("Custom", "Default"):
            entries = [entry(resource, p.random.choice(["Pub", "Pub", "Sub", "All"]), decision=p.random.choice(["Allow", "Deny"]),
                             sourceIps=p.random.choice([None, None, ["127.0.0.0/8"], ["10.0.0.1"]]))
                       for resource in p.random.sample(resources, p.random.randint(1, 3))]
            p.must(CREATE_ACL, {"subject": f"User:{name}"}, acl_body(name, entries, kind))
        p.call("decision", SEND, p.send_fields(topic), b"x", line=p.connect(user=(name, PASSWORD)))


def client_requests(p, topic, group):
    place = {"consumerGroup": group, "topic": topic, "queueId": 0}
    queues = {"consumerGroup": group, "clientId": "c", "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]}
    position, receipt = p.stored(topic)[0]["position"], p.receipt_fields(group, p.pop(topic, group)[0])
    handle = p.must(SEND, p.send_fields(topic, TIMER_DELAY_SEC=600), b"x").fields["recallHandle"]
    return {
        "send": (SEND, p.send_fields(topic), b"x"),
        "sendV2": (310, short(p.send_fields(topic)), b"x"),
        "batch": (320, short(p.send_fields(topic) | {"batch": True}), encode_batch([(b"x", {"UNIQ_KEY": "k"})])),
        "sendRetry": (SEND, p.send_fields(f"%RETRY%{group}"), b"x"),
        "recall": (370, {"topic": topic, "recallHandle": handle}),
        "heartbeat": (HEARTBEAT, {}, p.heartbeat_body(p.name("client"), group, topic)),
        "members": (38, place), "pull": (PULL, p.pull_fields(topic, group)), "litePull": (361, p.pull_fields(topic, group)),
        "offset": (14, place), "commit": (15, place | {"commitOffset": 1}), "lock": (41, {}, queues), "unlock": (42, {}, queues),
        "sendBack": (36, {"offset": position, "group": group, "delayLevel": 0, "originTopic": topic}),
        "pop": (POP, p.pop_fields(topic, group)), "invisible": (200053, receipt | {"invisibleTime": 600_000}), "ack": (200051, receipt),
        "notification": (200054, place | {"pollTime": 0, "bornTime": now_ms()}), "pollingInfo": (200055, place),
        "assignment": (400, {}, place | {"clientId": "c", "messageModel": "CLUSTERING", "strategyName": "AVG"}),
        "max": (30, place), "min": (31, place), "earliest": (32, place), "search": (29, place | {"timestamp": 5}),
        "view": (33, {"topic": topic, "offset": position}),
        "query": (12, {"topic": topic, "key": "k0", "maxNum": 1, "beginTimestamp": 0, "endTimestamp": FAR}),
        "unregister": (35, {"clientID": "c", "consumerGroup": group}), "unregisterNothing": (35, {"clientID": "c"})}


def tool_requests(topic, group):
    place = {"consumerGroup": group, "group": group, "topic": topic}
    return {
        "topic": (351, place), "topicStats": (202, place), "group": (352, place), "consumeStats": (208, place), "connections": (203, place),
        "groupsOfTopic": (300, place), "topicsOfGroup": (343, place), "timeSpan": (303, place), "subscription": (345, place),
        "queryCq": (321, {"topic": topic, "queueId": 0, "index": 0, "count": 1}), "allTopics": (21, {}), "allGroups": (201, {}),
        "systemTopics": (305, {}), "config": (26, {}), "haStatus": (907, {}), "modes": (402, {}),
        "stats": (315, {"statsName": "TOPIC_PUT_NUMS", "statsKey": topic}), "brokerConsumeStats": (317, {"isOrder": False}),
        "producers": (204, {"producerGroup": "g"}), "allProducers": (328, {}), "runningInfo": (307, place | {"clientId": "nobody"}),
        "listUsers": (LIST_USERS, {}), "listAcls": (LIST_ACLS, {})}


def change_requests(p, topic, group):
    return {
        "updateTopic": (17, p.topic_fields(topic)), "updateGroup": (200, {}, {"groupName": group}),
        "reset": (222, {"group": group, "topic": topic, "queueId": 0, "offset": 0, "timestamp": 0, "isForce": True}),
        "clone": (314, {"srcGroup": group, "destGroup": group, "topic": topic, "offline": True}),
        "mode": (401, {}, {"topic": topic, "consumerGroup": group, "mode": "PULL", "popShareQueueNum": 0}),
        "updateConfig": (25, {}, b"transactionCheckMax=15\n"), "cleanUp": (306, {}),
        "createUser": (CREATE_USER, {"username": p.name("user")}, {"password": PASSWORD}),
        "deleteGroup": (207, {"groupName": group, "cleanOffset": True}), "deleteTopic": (215, {"topic": topic})}


def permissions(p):
    """Each kind of request, from users with the usual policies."""
    for role, on_topic, on_group, on_cluster in (
            ("nobody", "", "", ""), ("producer", "Pub", "", ""), ("consumer", "Sub", "Sub", ""),
            ("viewer", "Get List", "Get List", "Get List"), ("owner", "All", "All", ""), ("admin", "All", "All", "All")):
        topic, group = p.topic(1, 1), p.group()
        granted = {f"Topic:{topic}": on_topic, f"Group:{group}": on_group, "Cluster:*": on_cluster}
        name = user(p, *(entry(resource, *actions.split()) for resource, actions in granted.items() if actions))
        line = p.connect(user=(name, PASSWORD))
        for request, parts in (client_requests(p, topic, group) | tool_requests(topic, group) | change_requests(p, topic, group)).items():
            p.note(f"permission {request} {role}", {"isRefused": line.ask(*parts).code == NO_PERMISSION})


CASES = [users, policies, signatures, decisions, permissions]
