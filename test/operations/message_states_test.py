"""A message's state, the counts of what waits, and the repair of single messages, with real processes."""

import json
import random
import re
import urllib.parse
from collections import Counter
from dataclasses import dataclass

import pytest
from harness.cluster import SECRET, SMALL_STORE
from harness.commands import bare_environment
from harness.loopback import LoopbackCluster
from harness.plans import losses_of, plan_of, run_as_planned
from harness.ports import free_port
from harness.remoting import Connection, must, request
from harness.single_node import SingleNode
from harness.waiting import wait_for

PULL, QUERY_OFFSET, UPDATE_OFFSET, HEARTBEAT, UNREGISTER, SEND_BACK = 11, 14, 15, 34, 35, 36  # RocketMQ: RequestCode.java
DEAD, TWO_HOURS = -1, 18  # delay levels
SETTINGS = ("store.flushDiskType=ASYNC_FLUSH", "broker.transactionTimeOut=3600000")
WAIT = "while [ ! -e go ] && [ -e store ]; do sleep 0.1; done"


@pytest.fixture
def node():
    with SingleNode() as made:
        made.boot(*SETTINGS)
        made.cafmq("topic create orders --queues 1")
        yield made


def send(cluster, bodies, options="", topic="orders"):
    sent = cluster.ask(f"produce {topic} --set sendMsgTimeout=60000 {options}", text="".join(f"{one}\n" for one in bodies))
    assert len(sent) == len(bodies)
    return sent


def ids(messages):
    return [one["msgId"] for one in messages]


def states_of(cluster, message, *words):
    """By group; the key None has the state of the message itself."""
    return {line.get("group"): line["state"] for line in cluster.ask("message trace", message, *words) if "state" in line}


def await_state(cluster, message, group, state):
    wait_for(lambda: states_of(cluster, message).get(group) == state, lambda: f"{state}, but {cluster.cafmq('message trace', message)}", 30)


def page(node, path, **fields):
    return json.loads(node.page(f"/api/{path}?{urllib.parse.urlencode(fields)}"))


def all_pages(node, path, **fields):
    while True:
        one = page(node, path, **fields)
        assert not one["gaps"]
        yield from one["messages"]
        if "next" not in one:
            return
        fields["after"] = one["next"]


def fail_all(cluster, count, group="billing"):
    """Makes dead letters of the topic's first messages."""
    def dead():
        return sum(one["waiting"] for one in cluster.ask("dead-letter list") if one["group"] == group)
    consumer = cluster.spawn(*cluster.command_line(f"consume orders --group {group} --from first --exec", "exit 65"), name="failing")
    wait_for(lambda: dead() == count, f"{count} dead letters")
    consumer.terminate()
    consumer.wait()


def dead_letters(cluster, group="billing"):
    return {one["body"]: one["deadLetterState"] for one in cluster.ask("dead-letter export", group, "--all")}


def waiting_of(cluster):
    def observe():
        found = Counter(one["brokerName"] for one in cluster.ask("dead-letter export billing"))
        return {(name, "group billing", "waiting dead letters"): str(found[name]) for name in cluster.masters()}
    return observe


def consume(cluster, options=""):
    """All that the group gets."""
    return sorted(cluster.cafmq(f"consume orders --group billing --idle-exit 3 {options}", code=(0, 3)).splitlines())


def test_a_dead_letter_is_dead_then_resent_then_consumed(node):
    message, = ids(send(node, ["order 42"]))
    fail_all(node, 1)
    assert states_of(node, message) == {None: "STORED", "billing": "GIVEN_UP"}
    dead, = node.ask("dead-letter list billing")
    shown = page(node, "message", id=dead["offsetMsgId"])
    assert (shown["topic"], shown["message"]["topic"], shown["groups"][0]["state"]) == ("orders", "orders", "GIVEN_UP")
    node.cafmq("dead-letter resend billing")
    assert states_of(node, message)["billing"] == "RESENT"
    assert consume(node) == ["order 42"]
    assert states_of(node, message)["billing"] == "CONSUMED"


@pytest.mark.parametrize("kind", ["", "--pop"])
def test_a_message_is_in_flight_while_later_ones_are_done(node, kind):
    first, = ids(send(node, ["slow"]))
    node.cafmq("group set billing")
    node.cafmq("group reset billing --topic orders --to first")
    assert states_of(node, first)["billing"] == "WAITS"
    script = f"read -r body; case $body in slow) {WAIT};; bad) exit 1;; esac"
    node.spawn(*node.command_line(f"consume orders --group billing --parallel 4 {kind} --exec", script), name="consumer")
    await_state(node, first, "billing", "IN_FLIGHT")
    good, bad = ids(send(node, ["good", "bad"]))
    await_state(node, bad, "billing", "COMES_AGAIN")
    await_state(node, good, "billing", "CONSUMED" if kind else "IN_FLIGHT")  # an offset cannot pass the first one
    (node.folder / "go").touch()
    for one in (first, good):
        await_state(node, one, "billing", "CONSUMED")


def test_a_broadcasting_group_has_consumed_a_message_or_it_is_unknown(node):
    message, = ids(send(node, ["price"]))
    member = node.spawn(*node.command_line("consume orders --group caches --mode broadcasting --from first"), name="member",
                        env=node.environment | {"HOME": str(node.folder)})
    await_state(node, message, "caches", "CONSUMED")
    member.terminate()
    member.wait()
    assert "broadcasts" in node.run("message redeliver orders", message, "--group", "caches", code=(1, 2)).stderr
    node.boot(*SETTINGS)
    assert states_of(node, message)["caches"] == "UNKNOWN"


def scheduled_counts(node):
    metric = re.search(r"^rocketmq_timing_messages\S* (\d+)", node.metrics(), re.MULTILINE)
    return node.masters()["broker-a"]["delayed"], int(metric[1]), page(node, "scheduled")["total"]


def test_timers_have_states_and_are_counted_as_they_are_listed(node):
    node.cafmq("topic create spare")
    recalled, *kept = ids(send(node, "abc", "--delay 1h"))
    level, = ids(send(node, "d", "--delay-level 18"))
    lost = ids(send(node, "ef", "--delay 1h", "spare") + send(node, "g", "--delay-level 18", "spare"))
    wait_for(lambda: scheduled_counts(node) == (7, 7, 7), "seven are counted")
    node.cafmq("message recall", recalled)
    node.cafmq("topic delete spare --yes")
    node.cafmq("topic create spare")
    new, = ids(send(node, "h", "--delay 1h", "spare"))
    for _ in range(2):
        wait_for(lambda: scheduled_counts(node) == (4, 4, 4), lambda: str(scheduled_counts(node)), 20)
        assert sorted(ids(all_pages(node, "scheduled", all="true"))) == sorted([*kept, level, new])
        assert states_of(node, recalled, "--topic", "orders") == {None: "RECALLED"}
        assert [states_of(node, one)[None] for one in (*kept, level, *lost)] == ["SCHEDULED"] * 3 + ["UNKNOWN"] * 3
        node.boot(*SETTINGS)
    shown = page(node, "message", id=kept[0], topic="orders")
    assert (shown["topic"], shown["canBeRecalled"]) == ("orders", True)
    assert shown["due"] - shown["message"]["storeTimestamp"] == pytest.approx(3_600_000, abs=5_000)
    assert "rmq_sys" not in node.cafmq("message trace", kept[0])


def test_transactions_are_resolved_as_planned(node):
    committed, rolled_back = ids(send(node, "ab", "--transaction unknown --key order-7"))
    assert [one["keys"] for one in node.ask("transaction list")] == ["order-7"] * 2

    def observe():
        return {("broker-a", f"message {one} for topic orders", "state"): states_of(node, one)[None].lower().replace("_", " ")
                for one in (committed, rolled_back)}
    assert losses_of(run_as_planned(node, observe, "transaction resolve", committed, "commit")) == {}
    assert losses_of(run_as_planned(node, observe, "transaction resolve", rolled_back, "rollback")) == {"transaction": 1}
    node.boot(*SETTINGS)
    assert not run_as_planned(node, observe, "transaction resolve", rolled_back, "rollback")["steps"]
    assert not run_as_planned(node, observe, "transaction resolve", rolled_back, "commit", state="not-done")["steps"]
    assert consume(node, "--from first") == ["a"]


@pytest.mark.parametrize("kind", ["", "--pop"])
def test_chosen_dead_letters_are_resent_and_discarded_as_planned(node, kind):
    first = ids(send(node, ["a", "b"]))
    send(node, ["c", "d"], "--key vip")
    send(node, ["e"], "--tag test")
    send(node, ["f"], "--property price=20")
    fail_all(node, 6)
    observe = waiting_of(node)
    assert losses_of(run_as_planned(node, observe, "dead-letter resend billing", first[1])) == {}
    assert losses_of(run_as_planned(node, observe, "dead-letter discard billing --tags test")) == {"dead-letters": 1}
    run_as_planned(node, observe, "dead-letter resend billing --key vip")
    run_as_planned(node, observe, "dead-letter discard billing --filter", "price > 10")
    node.server.kill()
    node.boot(*SETTINGS)
    assert dead_letters(node) == {"a": "WAITING", "b": "RESENT", "c": "RESENT", "d": "RESENT", "e": "DISCARDED", "f": "DISCARDED"}
    assert node.ask("dead-letter list") == [{"group": "billing", "waiting": 1, "resent": 3, "discarded": 2}]
    assert node.ask("dead-letter resend billing", first[1])[0]["resent"] == 0
    node.cafmq("dead-letter resend billing NOSUCHID", code=3)
    node.cafmq("dead-letter discard billing", code=2)
    node.cafmq("dead-letter discard billing --key", "", code=2)
    assert consume(node, kind) == ["b", "c", "d"]
    assert losses_of(run_as_planned(node, observe, "dead-letter discard billing --all")) == {"dead-letters": 1}
    assert states_of(node, first[0])["billing"] == "SKIPPED"
    assert not plan_of(node, "dead-letter resend billing")["steps"]


def test_old_decisions_do_not_hide_the_dead_letters_of_a_new_topic(node):
    send(node, "ab")
    fail_all(node, 2)
    node.cafmq("dead-letter discard billing --all")
    node.cafmq("topic delete %DLQ%billing --yes")
    send(node, "cde")
    fail_all(node, 3)
    assert dead_letters(node) == dict.fromkeys("cde", "WAITING")


@pytest.mark.parametrize("kind", ["", "--pop"])
def test_messages_are_redelivered_to_one_group_as_planned(node, kind):
    chosen, _ = ids(send(node, "ab"))
    send(node, "cd", "--key vip")
    send(node, "e", "--property price=20")
    assert len(consume(node, f"--from first {kind}")) == 5
    node.cafmq("consume orders --group audit --from first --count 5")

    def observe():
        states = [states_of(node, one) for one in ids(node.ask("message find orders --begin 0"))]
        assert [one["audit"] for one in states] == ["CONSUMED"] * 5
        return {("broker-a", "group billing", "messages to redeliver"): str(sum(one["billing"] == "RESENT" for one in states))}
    for words, bodies in (([chosen], ["a"]), (["--key", "vip"], ["c", "d"]), (["--filter", "price > 10"], ["e"])):
        run_as_planned(node, observe, "message redeliver orders --group billing", *words)
        assert node.ask("message redeliver orders --group billing", *words)[0]["redelivered"] == 0
        assert consume(node, kind) == bodies
    node.cafmq("message redeliver orders --group billing", code=(1, 2))
    node.cafmq("message redeliver orders --group nobody --key vip", code=(1, 3))
    node.cafmq("message redeliver orders NOSUCHID --group billing", code=3)


def test_a_user_needs_the_documented_permissions():
    def user(name):
        file = node.folder / f"{name}.json"
        file.write_text(json.dumps({"client": {"protocol": "ROCKETMQ", "accessKey": name, "secretKey": SECRET}}))
        return "--config", file
    with SingleNode() as node:
        (node.folder / "admin").write_text(f"admin:{SECRET}")
        node.boot(*SETTINGS, "aclEnable=true", "initAuthenticationUser=file:admin")
        node.environment["CAFMQ_CONFIG"] = str(user("admin")[1])
        node.cafmq("topic create orders --queues 1")
        first, second, _ = ids(send(node, "abc"))
        fail_all(node, 3)
        reads = ("Topic:orders Sub", "Topic:%DLQ%billing Sub", "Group:TOOLS_CONSUMER Sub")
        node.add_user("reader", *reads, "Group:billing Get")
        node.add_user("owner", *reads, "Group:billing Sub")
        assert len(node.ask("dead-letter list billing", *user("reader"))) == 3
        for verb in ("resend", "discard"):
            assert "permission" in node.run(f"dead-letter {verb} billing", first, *user("reader"), code=1).stderr
        node.cafmq("dead-letter resend billing", second, *user("owner"))
        node.cafmq("dead-letter discard billing", first, *user("owner"))
        assert dead_letters(node) == {"a": "DISCARDED", "b": "RESENT", "c": "WAITING"}
        for count in (1, 0):
            assert node.ask("message redeliver orders", first, "--group", "billing", *user("owner"))[0]["redelivered"] == count
        assert consume(node) == ["a", "b"]
        assert states_of(node, first)["billing"] == "CONSUMED"


def test_decisions_outlive_a_failover():
    with LoopbackCluster(environment=bare_environment()) as cluster:
        controller = f"127.0.0.1:{free_port()}"
        cluster.add_name_server().start()
        cluster.add_controller("controller", controller, 1).start()
        replicas = {number: cluster.add_replica(f"replica-{number}", SMALL_STORE | {"storePathRootDir": f"store-{number}"}, brokerId=number,
                                                brokerRole="SYNC_MASTER", controllerAddr=[controller]).start() for number in (1, 2)}
        master = cluster.await_master(2)
        cluster.cafmq("topic create orders --queues 1")
        sent = ids(send(cluster, "abc"))
        fail_all(cluster, 3)
        cluster.cafmq("dead-letter discard billing", sent[2])
        cluster.cafmq("dead-letter resend billing", sent[1])
        cluster.cafmq("group reset billing --topic orders --to last")  # unlike a commit, it waits for the slave
        replicas[master].kill()
        assert cluster.await_master(1) != master
        wait_for(lambda: cluster.run("dead-letter list billing", code=None).returncode == 0, "the new master serves")
        assert dead_letters(cluster) == {"a": "WAITING", "b": "RESENT", "c": "DISCARDED"}
        assert [states_of(cluster, one)["billing"] for one in sent] == ["GIVEN_UP", "RESENT", "SKIPPED"]


@pytest.fixture
def two_brokers():
    with LoopbackCluster(environment=bare_environment()) as made:
        made.add_name_server().start()
        for name in ("broker-a", "broker-b"):
            made.add_replica(name, SMALL_STORE | {"storePathRootDir": name}, brokerName=name, drainGracePeriod=0).start()
        wait_for(lambda: len(made.masters()) == 2, "both brokers register")
        made.cafmq("topic create orders --queues 1")
        send(made, "abcdef")
        fail_all(made, 6)
        yield made


def test_a_drain_moves_only_the_dead_letters_that_wait(two_brokers):
    first, second, third = (one for one in two_brokers.ask("dead-letter export billing") if one["brokerName"] == "broker-b")
    two_brokers.cafmq("dead-letter discard billing", second["msgId"])
    two_brokers.cafmq("cluster drain broker-b --yes")
    waiting = two_brokers.ask("dead-letter export billing")
    assert {one["brokerName"] for one in waiting} == {"broker-a"}
    assert len(waiting) == 5
    assert [states_of(two_brokers, one)["billing"] for one in ids([first, second, third])] == ["GIVEN_UP", "SKIPPED", "GIVEN_UP"]


def test_a_missing_broker_makes_lists_and_changes_partial(two_brokers):
    two_brokers.nodes["broker-b"].kill()
    wait_for(lambda: len(two_brokers.masters()) == 1, "broker-b is missing")
    listed = two_brokers.run("dead-letter export billing", code=1)
    assert (len(listed.stdout.splitlines()), "broker-b" in listed.stderr) == (3, True)
    outcome, = two_brokers.ask("dead-letter resend billing", code=1)
    assert (outcome["resent"], outcome["result"]["state"]) == (3, "partly-done")
    two_brokers.cafmq("transaction list", code=1)


# -- random histories


@dataclass
class Sent:
    body: str
    state: str
    progress: str | None = None  # of the group
    receipt: dict | None = None


class History:
    """Does random things to a node, and keeps a ledger of what each message must be then. It is the group's only consumer."""

    def __init__(self, node, seed):
        self.node, self.random = node, random.Random(seed)
        self.ledger = {}
        self.unread = []
        self.dead_letters = {}  # with their states
        self.retries = 0  # that are in the retry topic, or will be within seconds
        for topic in ("later", "spare", "payments"):
            node.cafmq("topic create", topic)
        node.cafmq("group set billing")
        self.commit("orders", 0)

    def commit(self, topic, offset):
        """After a restart or reset, the broker takes a commit only from a member that has pulled."""
        member = {"groupName": "billing", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                  "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
                  "subscriptionDataSet": [{"topic": "orders", "subString": "*", "expressionType": "TAG", "subVersion": 1}]}
        with Connection(self.node.broker_port) as broker:
            broker.must(request(HEARTBEAT, {"clientID": "ledger", "producerDataSet": [], "consumerDataSet": [member]}))
            queue = {"consumerGroup": "billing", "topic": topic, "queueId": 0}
            before = broker.ask(request(QUERY_OFFSET, **queue))[0].get("extFields", {}).get("offset", 0)
            broker.ask(request(PULL, **queue, queueOffset=before, maxMsgNums=1, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0,
                               subscription="*", subVersion=1, expressionType="TAG"))
            broker.must(request(UPDATE_OFFSET, **queue, commitOffset=offset))
            assert broker.ask(request(QUERY_OFFSET, **queue))[0]["extFields"]["offset"] == str(offset)
            broker.must(request(UNREGISTER, clientID="ledger", consumerGroup="billing"))

    def add(self, topic, options, state, count):
        sizes = [1 << 20 if self.random.random() < 0.01 else int(10 ** self.random.uniform(1, 4)) for _ in range(count)]
        bodies = [self.random.randbytes(size // 2).hex() for size in sizes]
        receipts = send(self.node, bodies, options, topic)
        self.ledger |= {one["msgId"]: Sent(body, state, receipt=one) for one, body in zip(receipts, bodies, strict=True)}
        return ids(receipts)

    def having(self, state=None, progress=None):
        return [name for name, one in self.ledger.items() if one.state == state or (progress and one.progress == progress)]

    def some(self, names, most):
        return self.random.sample(names, min(len(names), self.random.randint(1, most)))

    def send(self, count=0):
        for name in self.add("orders", "", "STORED", count or self.random.randint(1, 60)):
            self.ledger[name].progress = "WAITS"
            self.unread.append(name)

    def schedule(self, count=0):
        self.add("later", "--delay 5h", "SCHEDULED", count or self.random.randint(1, 20))

    def begin_transactions(self, count=0):
        self.add("payments", "--transaction unknown", "OPEN", count or self.random.randint(1, 20))

    def recall(self):
        for name in self.some(self.having("SCHEDULED"), 5):
            self.node.cafmq("message recall", name)
            self.ledger[name].state = "RECALLED"

    def delete_topic(self):
        for name in self.add("spare", self.random.choice(["--delay 5h", "--delay-level 18"]), "SCHEDULED", 3):
            self.ledger[name].state = "UNKNOWN"
        self.node.cafmq("topic delete spare --yes")
        self.node.cafmq("topic create spare")

    def resolve(self):
        for name in self.some(self.having("OPEN"), 5):
            decision, self.ledger[name].state = self.random.choice([("commit", "COMMITTED"), ("rollback", "ROLLED_BACK")])
            self.node.cafmq("transaction resolve", name, decision)

    def consume(self, count=0):
        for _ in range(min(count or self.random.randint(1, 60), len(self.unread))):
            one = self.ledger[name := self.unread.pop(0)]
            level, one.progress = self.random.choices([(0, "CONSUMED"), (DEAD, "GIVEN_UP"), (TWO_HOURS, "COMES_AGAIN")], [2, 6, 1])[0]
            if level:
                must(self.node.broker_port, SEND_BACK, group="billing", offset=int(one.receipt["offsetMsgId"][-16:], 16), delayLevel=level)
            if level == DEAD:
                self.dead_letters[name] = "WAITING"
            self.commit("orders", one.receipt["queueOffset"] + 1)

    def skip(self):
        self.node.cafmq("group reset billing --topic orders --to last")
        while self.unread:
            self.ledger[self.unread.pop()].progress = "SKIPPED"

    def settle(self):
        verb, decision, progress = self.random.choice([("resend", "RESENT", "RESENT"), ("discard", "DISCARDED", "SKIPPED")])
        waiting = self.having(progress="GIVEN_UP")
        chosen = words = self.some(waiting, 8)
        if chosen and self.random.random() < 0.3:
            chosen, words = waiting[:len(chosen)], ["--count", len(chosen)]
        if chosen:
            assert self.node.ask(f"dead-letter {verb} billing", *words)[0][decision.lower()] == len(chosen)
        for name in chosen:
            self.dead_letters[name], self.ledger[name].progress = decision, progress
            self.retries += verb == "resend"

    def redeliver(self):
        for name in self.some(self.having(progress="CONSUMED") + self.having(progress="SKIPPED"), 3):
            assert self.node.ask("message redeliver orders", name, "--group", "billing")[0]["redelivered"] == 1
            self.ledger[name].progress = "RESENT"
            self.retries += 1

    def consume_retries(self):
        if resent := self.having(progress="RESENT"):
            wait_for(lambda: self.node.ask("topic show %RETRY%billing")[0]["maxOffset"] == self.retries, "the resent ones have arrived")
            self.commit("%RETRY%billing", self.retries)
        for name in resent:
            self.ledger[name].progress = "CONSUMED"

    def restart(self):
        self.node.boot(*SETTINGS)

    def play(self, steps):
        """Each list gets longer than a page first."""
        self.send(300)
        self.consume(260)
        self.schedule(150)
        self.begin_transactions(150)
        kinds = [self.send, self.schedule, self.begin_transactions, self.recall, self.delete_topic, self.resolve, self.consume, self.skip,
                 self.settle, self.settle, self.settle, self.redeliver, self.consume_retries, self.restart]
        chosen = kinds + self.random.choices(kinds, k=steps)
        self.random.shuffle(chosen)
        for step in chosen:
            step()

    def check_states(self):
        for name, one in self.ledger.items():
            shown = page(self.node, "message", id=name)
            groups = {group["group"]: group["state"] for group in shown["groups"]}
            expected = {"billing": one.progress} if one.progress else {}
            assert (shown["state"], groups) == (one.state, expected), (one.receipt, shown["groups"])
            assert (shown["topic"], shown["message"]["body"] == one.body) == (one.receipt["topic"], True)
        for name in self.random.sample(list(self.ledger), 20):
            one = self.ledger[name]
            assert states_of(self.node, name) == {None: one.state} | ({"billing": one.progress} if one.progress else {})

    def check_lists(self):
        node = self.node
        scheduled, undecided, dead = self.having("SCHEDULED"), self.having("OPEN"), self.having(progress="GIVEN_UP")
        assert min(len(scheduled), len(undecided), len(self.dead_letters)) > 100
        wait_for(lambda: scheduled_counts(node) == (len(scheduled),) * 3, lambda: f"{len(scheduled)}: {scheduled_counts(node)}", 20)
        wait_for(lambda: node.masters()["broker-a"]["delayedRetries"] == len(self.having(progress="COMES_AGAIN")),
                 "the count of retries", 20)
        assert sorted(ids(all_pages(node, "scheduled", all="true"))) == sorted(scheduled)
        assert ids(all_pages(node, "transactions")) == ids(node.ask("transaction list --all")) == undecided
        assert page(node, "transactions")["total"] == node.masters()["broker-a"]["transactions"] == len(undecided)
        assert ids(all_pages(node, "dead-letters", group="billing")) == dead
        assert {one["msgId"]: one["state"] for one in all_pages(node, "dead-letters", group="billing", resent="true")} == self.dead_letters
        exported = node.ask("dead-letter export billing")
        assert [(one["msgId"], one["body"]) for one in exported] == [(one, self.ledger[one].body) for one in dead]
        counts = Counter(state.lower() for state in self.dead_letters.values())
        assert node.ask("dead-letter list") == [{"group": "billing"} | {key: counts[key] for key in ("waiting", "resent", "discarded")}]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_states_counts_and_lists_agree_with_a_ledger(node, seed):
    history = History(node, seed)
    history.play(30)
    assert max(len(one.body) for one in history.ledger.values()) == 1 << 20
    history.check_states()
    history.check_lists()
