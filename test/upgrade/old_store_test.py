"""Opens the stores, backups and controller states of released programs.

write-store and write-cluster show what the newest ones hold. A store is opened at once, ten minutes after it was written, and when
everything in it is due. Release 0.1 has only topics, messages and offsets.
"""

import itertools
import json
import re
import subprocess
from contextlib import closing
from dataclasses import replace

import pytest
from cluster_fixture import REPLICAS, SITES, TIERED_MESSAGES, Elections, TwoSites, tiered_body
from fixture import ADMIN, HERE, LANE_PERIODS, SHOP, WRITTEN_AT, expect, running, shifted_environment, unpack
from harness.commands import ROOT, call, json_lines
from harness.waiting import wait_for
from lite_client import LiteClient
from stored_files import parse_table, records_in, stored_records, stored_table

SEND_MESSAGE, PULL_MESSAGE, GET_USER = 10, 11, 3004
SUCCESS, NO_PERMISSION = 0, 16
BEFORE_DUE, AFTER_DUE = 600, 4200  # seconds after writing
RELEASES = [commit[:7] for commit in (ROOT / ".ci/releases").read_text().split()]
V0_1, V1_0, V1_1, _, _, V1_4, *_ = RELEASES
# The requests that return a whole table, with the file and the key that store it.
TABLES = {21: ("topics.json", "topicConfigTable"), 201: ("subscriptionGroup.json", "subscriptionGroupTable")}
INTERNAL_TOPICS = ("rmq_sys_", "RMQ_SYS_", "SCHEDULE_TOPIC_")  # no consumer reads them
# Fields that Apache's clients do not get. The checks of offsets, ordered pops and lanes depend on them.
NOT_SERVED = ("createdMs", "cafmq.layout", "clusterRevision", "hasOrderedConsumers", "laneHistory")
# In the response to a pull, before the stored properties.
ADDED_PROPERTIES = re.compile(b"^(MSG_REGION\x01DefaultRegion\x02TRACE_ON\x01true\x02)?(CLUSTER\x01DefaultCluster\x02)?")
EXPIRED_TOPIC = "filler"


def since(release):
    return RELEASES[RELEASES.index(release):]


def bodies(messages):
    return [one["body"] for one in messages]


def stored_count(node, topic):
    return sum(queue["maxOffset"] for queue in node.cafmq("topic", "show", topic))


def controller_check(epoch):
    def controller_remembers_the_absent_master(node):
        masters = [one for line in node.cafmq("cluster", "show", statuses=range(5)) for one in line.get("masters", [])]
        expect([(one["epoch"], one["master"], one["inSync"]) for one in masters if one["brokerName"] == "broker-a"], [(epoch, 1, [1])])

    return controller_remembers_the_absent_master


def fields_of(table, path=()):
    """Each value of nested objects, by its keys."""
    if not isinstance(table, dict):
        return {path: table}
    return {at: value for key, inner in table.items() if key not in NOT_SERVED for at, value in fields_of(inner, (*path, key)).items()}


def contents_check(cluster, records):
    """It must be made before the store is opened."""
    store = cluster.folder / "store"
    tables = {code: fields_of(stored_table(store, *place)) for code, place in TABLES.items()}
    offsets = fields_of(stored_table(store, "consumerOffset.json", "offsetTable"))
    assert records and offsets and all(tables.values())
    cluster.environment = shifted_environment(BEFORE_DUE)
    call(cluster.program, "store", "verify", store, env=cluster.environment)
    dumped = json_lines(call(cluster.program, "store", "dump", store, "--json", env=cluster.environment))
    assert sorted((one["topic"], one["queueId"], one["queueOffset"], one["commitLogOffset"], one["bodySha256"])
                  for one in dumped if one["kind"] == "message") \
        == [(one.topic, one.queue, one.offset, one.position, one.digest()) for one in records]

    def broker_serves_all_that_the_files_hold(node):
        for code, stored in tables.items():
            served = fields_of(parse_table(node.fetch(code), TABLES[code][1]))
            expect({path: (value, served.get(path)) for path, value in stored.items() if served.get(path) != value}, {})
        for (name, queue), offset in offsets.items():
            topic, group = name.split("@")
            if not topic.startswith(INTERNAL_TOPICS):
                assert (name, node.committed(group, topic, queue)) == (name, offset)
        for (topic, queue), in_queue in itertools.groupby(records, lambda one: (one.topic, one.queue)):
            rest = [] if topic.startswith(INTERNAL_TOPICS) or topic == EXPIRED_TOPIC else list(in_queue)
            while rest:
                pulled = records_in(node.fetch(PULL_MESSAGE, consumerGroup="TOOLS_CONSUMER", topic=topic, queueId=queue, maxMsgNums=32,
                                               queueOffset=rest[0].offset, sysFlag=4, subscription="*", commitOffset=0,
                                               suspendTimeoutMillis=0, subVersion=0))
                assert pulled and [replace(one, properties=ADDED_PROPERTIES.sub(b"", one.properties)) for one in pulled] \
                    == rest[:len(pulled)]
                rest = rest[len(pulled):]

    return broker_serves_all_that_the_files_hold


def messages_keep_their_fields(node):
    found = [(one["body"], one["tags"], one["keys"], one["properties"]["region"]) for one in node.consume("orders", "audit", 5)]
    expect(found, [(body, "paid", "order-key", "north") for body in "12345"])


def messages_are_found_by_key(node):
    expect(sorted(bodies(node.cafmq("message", "find", "orders", "--key", "order-key"))), list("12345"))


def group_resumes_at_its_offset(node):
    expect(bodies(node.consume("orders", "billing", 2)), ["4", "5"])


def open_transaction_can_be_committed(node):
    pending = wait_for(lambda: node.cafmq("transaction", "list"), "the open transaction")
    expect((len(pending), stored_count(node, "payments")), (1, 1))
    node.cafmq("transaction", "resolve", pending[0]["msgId"], "commit")
    expect(bodies(node.consume("payments", "ledger", 2)), ["commit", "unknown"])


def dead_letter_can_be_resent(node):
    expect(bodies(node.cafmq("dead-letter", "list", "mailer")), ["failed"])
    node.cafmq("dead-letter", "resend", "mailer")
    expect(bodies(node.consume("mail", "mailer", 1)), ["failed"])


def open_pop_stays_invisible(node):
    expect(bodies(node.consume("jobs", "workers", 1, "--pop")), ["untouched"])


def users_keep_their_secrets_and_rights(node):
    def send(user, topic):
        return node.request(user, SEND_MESSAGE, b"new", producerGroup="shop", topic=topic, defaultTopic="TBW102",
                            defaultTopicQueueNums=1, queueId=0, sysFlag=0, bornTimestamp=WRITTEN_AT * 1000, flag=0)

    expect(send(SHOP, "orders"), SUCCESS)
    expect(send(SHOP, "payments"), NO_PERMISSION)
    expect(send((SHOP[0], "wrong"), "orders"), NO_PERMISSION)
    expect(node.request(ADMIN, GET_USER, username=SHOP[0]), SUCCESS)


def retained_records_outlive_their_segment(node):
    expect(bodies(node.consume("contracts", "audit", 2)), ["signed", "countersigned"])
    expect(len(node.cafmq("message", "find", "contracts", "--key", "contract-key")), 2)


def topics_keep_their_retention(node):
    node.cafmq("produce", "filler", lines=["expires after a second"])
    wait_for(lambda: node.cafmq("topic", "show", "filler")[0]["minOffset"] == 1001, "the message to expire")


def lite_topics_resume_at_their_own_progress(node):
    with closing(LiteClient(node.name_server, ADMIN, "chats", "frontends")) as client:
        client.subscribe("a")
        expect(client.drain(), ["a2"])
        client.subscribe("b")
        expect(client.drain(), ["b1"])


def changed_settings_are_in_force(node):
    found = {one["key"]: one["value"] for one in node.cafmq("config", "get", "fileReservedTime", "flushDiskType", "deleteWhen")}
    expect(found, {"store.fileReservedTime": "100", "store.flushDiskType": "SYNC_FLUSH", "store.deleteWhen": "04"})


def open_ordered_pop_holds_back_only_its_message_group(node):
    expect(bodies(node.consume("steps", "steppers", 1, "--pop", "--orderly")), ["b2"])


def ordered_pop_returns_early_only_to_its_holder(node):
    for name, wanted in ("other", ["b1"]), ("fixture", ["a1"]):
        with closing(LiteClient(node.name_server, ADMIN, "steps", "holders", name)) as client:
            expect(client.hold(), wanted)


def lanes_keep_the_filter_of_each_period(node):
    for group, usual, last in ("canary", "south", "north"), ("couriers", "north", "south"):
        wanted = [*(f"{usual}{number}" for number in range(LANE_PERIODS)), f"{last}-last"]
        expect(bodies(node.consume("parcels", group, len(wanted))), wanted)


def keys_keep_their_newest_value(node):
    expect(bodies(node.cafmq("key", "get", "prices", "chair")), ["12"])
    node.cafmq("key", "get", "prices", "table", statuses=(3,))


def owner_keeps_its_lock_and_its_position(node):
    """It had learned of the group's reset."""
    with node.member("orders", "replayed", "other") as other, node.member("orders", "replayed", "owner") as owner:
        other.join()
        expect(other.lock(), False)
        owner.join()
        expect((owner.lock(), owner.pull(0)), (True, (True, 1)))


def resets_move_the_consumers_that_missed_them(node):
    for group, is_served in ("replayed", False), ("rewound", False), ("billing", True):
        with node.member("orders", group, "absent") as member:
            member.join()
            expect((group, member.pull(0)), (group, (is_served, 1)))


def expect_next(node, topic, wanted, *delay):
    """A new delayed message marks the point at which the broker has delivered all that was due."""
    node.cafmq("produce", topic, *delay, lines=["marker"])
    expect(bodies(node.consume(topic, f"{topic}-reader", len(wanted) + 1)), [*wanted, "marker"])


def nothing_is_delivered_early_or_again(node):
    expect_next(node, "timers", [], "--delay", "1s")
    expect_next(node, "levels", [], "--delay-level", "1")
    expect(stored_count(node, "%RETRY%retrier"), 0)


def timer_fires_unless_recalled(node):
    expect_next(node, "timers", ["pending"], "--delay", "1s")


def delay_level_delivers(node):
    expect(bodies(node.consume("levels", "levels-reader", 1)), ["pending"])


def retry_is_delivered(node):
    expect([(one["body"], one["reconsumeTimes"]) for one in node.consume("retries", "retrier", 1)], [("failed", 1)])


def only_the_open_pop_returns(node):
    expect([(one["body"], one["reconsumeTimes"]) for one in node.consume("jobs", "workers", 1, "--pop")], [("open", 1)])
    node.cafmq("produce", "jobs", lines=["marker"])
    expect(bodies(node.consume("jobs", "workers", 1, "--pop")), ["marker"])


def ordered_pop_returns_before_its_successor(node):
    found = node.consume("steps", "steppers", 2, "--pop", "--orderly")
    expect([(one["body"], one["reconsumeTimes"]) for one in found], [("a1", 1), ("a2", 0)])


# The checks of each start, and the first release whose archive holds what they need.
AT_ONCE_CHECKS = [
    (V1_4, [ordered_pop_returns_early_only_to_its_holder, owner_keeps_its_lock_and_its_position,
            resets_move_the_consumers_that_missed_them])]
BEFORE_DUE_CHECKS = [
    (V1_4, [open_ordered_pop_holds_back_only_its_message_group, lanes_keep_the_filter_of_each_period, keys_keep_their_newest_value]),
    (V0_1, [messages_keep_their_fields, messages_are_found_by_key, group_resumes_at_its_offset]),
    (V1_0, [open_transaction_can_be_committed, dead_letter_can_be_resent, open_pop_stays_invisible, users_keep_their_secrets_and_rights,
            nothing_is_delivered_early_or_again])]
RESTART_CHECKS = [
    (V1_1, [retained_records_outlive_their_segment, topics_keep_their_retention, lite_topics_resume_at_their_own_progress,
            changed_settings_are_in_force])]
AFTER_DUE_CHECKS = [
    (V1_0, [timer_fires_unless_recalled, delay_level_delivers, retry_is_delivered, only_the_open_pop_returns]),
    (V1_4, [ordered_pop_returns_before_its_successor])]


def run_checks(cluster, seconds_after_writing, checks, **broker_settings):
    with running(cluster, seconds_after_writing, **broker_settings) as node:
        for check in checks:
            check(node)


def check_store(cluster, release):
    def chosen(table):
        return [check for first, checks in table if release in since(first) for check in checks]

    users = {"initAuthenticationUser": ":".join(ADMIN)} if release == V0_1 else {}
    records = stored_records(cluster.folder / "store")
    at_once = max(one.stored_at for one in records) // 1000 + 2 - WRITTEN_AT
    run_checks(cluster, at_once, [contents_check(cluster, records), *chosen(AT_ONCE_CHECKS)], **users)
    for seconds, table in (BEFORE_DUE, BEFORE_DUE_CHECKS), (BEFORE_DUE, RESTART_CHECKS), (AFTER_DUE, AFTER_DUE_CHECKS):
        if checks := chosen(table):
            run_checks(cluster, seconds, checks)


def stored_epoch(archive):
    """The last master epoch that the broker has recorded, in a line EPOCH-OFFSET."""
    text = subprocess.run(["tar", "-xOf", archive, "store/epochFileCheckpoint"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return int(text.split()[-1].split("-")[0])


@pytest.mark.parametrize("release", RELEASES)
def test_store_of_the_broker(cluster, release):
    unpack(HERE / f"stores/{release}.tar.xz", cluster.folder)
    check_store(cluster, release)


@pytest.mark.parametrize("release", since(V1_4))
def test_backup_of_the_running_broker(cluster, release):
    unpack(HERE / f"stores/{release}.tar.xz", cluster.folder, "backup")
    cluster.environment = shifted_environment(BEFORE_DUE)
    cluster.run("backup verify backup")
    cluster.run("backup restore backup --store store")
    check_store(cluster, release)


@pytest.mark.single_loop
@pytest.mark.parametrize("release", since(V1_0))  # 0.1 has no controllers
def test_journal_of_the_controller(cluster, release):
    """Without the broker's store, the controller can only know the broker from its own journal."""
    archive = HERE / f"stores/{release}.tar.xz"
    unpack(archive, cluster.folder, "controller")
    run_checks(cluster, BEFORE_DUE, [controller_check(stored_epoch(archive))], brokerName="broker-b")


@pytest.mark.single_loop
@pytest.mark.parametrize("release", since(V1_4))
def test_snapshot_and_log_of_the_controller(cluster, release):
    def summary(masters):
        return {name: (one["epoch"], one["master"], one["address"], one["inSync"]) for name, one in masters.items() if name != "newcomer"}

    unpack(HERE / f"clusters/{release}.tar.xz", cluster.folder, "--strip-components=1", "elections")
    journal = (cluster.folder / "elections/journal").read_bytes()
    elections = Elections(cluster, BEFORE_DUE)
    elections.start("newcomer", 1)
    elections.await_master("newcomer", 1)
    assert summary(elections.masters()) == summary(json.loads((cluster.folder / "masters.json").read_text()))

    def problems():
        return "\n".join(text for line in cluster.show() if line.get("leads") for text in line["problems"])

    # The controller has these words only for an in-sync set with a quorum.
    triples = [name for name, count in REPLICAS.items() if count == 3]
    assert re.findall(r"(?m)^(\S+) has no master.* known to be running", wait_for(problems, "the missing masters")) == triples
    # An unpacked store counts as restored, so the election waits for all recorded replicas. Only the journal names replica 3.
    for name in triples:
        for identity in cluster.folder.glob(f"{name}-[12]/config/storeIdentity.json"):
            identity.write_text(json.dumps(json.loads(identity.read_text()) | {"members": {}}))
        elections.start(name, 1, 2)
        address = wait_for(lambda one=name: re.search(rf"{one} has no master: replica 3 at (\S+) may", problems()), problems)[1]
        assert address.encode() in journal
        elections.start(name, 3)
    for name in REPLICAS.keys() - triples:
        elections.start(name, *range(1, REPLICAS[name] + 1))
    wait_for(lambda: cluster.masters().keys() >= REPLICAS.keys(), lambda: f"all masters: {cluster.show()}")
    for name in REPLICAS:
        assert cluster.cafmq(f"consume {name} --group audit --from first --count 1") == f"{name}\n"


@pytest.mark.single_loop
@pytest.mark.parametrize("release", since(V1_4))
@pytest.mark.parametrize(("state", "active", "last"), [("moved", "west", []), ("apart", "east", ["east"])])
def test_site_roles_and_tier(cluster, release, state, active, last):
    unpack(HERE / f"clusters/{release}.tar.xz", cluster.folder, "--strip-components=1", state)
    sites = TwoSites(cluster, BEFORE_DUE)
    sites.start(*SITES)
    sites.await_active(active)
    wanted = [*map(tiered_body, range(TIERED_MESSAGES)), *last]
    assert cluster.cafmq(f"consume archive --group audit --from first --count {len(wanted)}").split() == wanted
