"""Each list of messages is whole, or says that it is not: in commands, and page by page in the console."""

import itertools
import json
import time
import urllib.error
import urllib.parse
import urllib.request
import zlib
from subprocess import PIPE

import pytest
from harness.cluster import SMALL_STORE
from harness.commands import json_lines, secret_setting
from harness.remoting import Connection, must, request
from harness.waiting import wait_for

ANY_PORT = {"listenPort": 0}
SEND_MESSAGE, QUERY_MESSAGE, COMPRESSED = 10, 12, 0x301  # RocketMQ: RequestCode.java, MessageSysFlag.java
SHORT_RETENTION = {"mappedFileSizeCommitLog": 1 << 18, "cleanResourceInterval": 50, "deleteWhen": ";".join(map(str, range(24)))}


def start(cluster, broker=None, **store):
    return cluster.start("node", {"namesrv": ANY_PORT, "broker": ANY_PORT | (broker or {}), "console": ANY_PORT,
                                  "store": SMALL_STORE | {"flushDiskType": "ASYNC_FLUSH"} | store})


def start_second(cluster):
    return cluster.start("other", {"broker": ANY_PORT | {"brokerName": "broker-b", "namesrvAddr": cluster.address},
                                   "store": SMALL_STORE | {"storePathRootDir": "other"}})


def send(cluster, topic, bodies, options=""):
    """With --batch, each request waits for the one before it and goes to the next queue."""
    mode = "sync" if "--batch" in options else "async"
    return cluster.ask(f"produce {topic} --mode {mode} --set sendMsgTimeout=60000 {options}", text="".join(f"{one}\n" for one in bodies))


def numbered(count, size=0):
    return [f"{number}:".ljust(size, "x") for number in range(count)]


def numbers_in(messages):
    return [int(one["body"].partition(":")[0]) for one in messages]


def page(node, path="messages", status=200, **fields):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        response = opener.open(f"{node.ready['console']}/api/{path}?{urllib.parse.urlencode(fields)}", timeout=60)
    except urllib.error.HTTPError as refusal:
        response = refusal
    with response:
        answer = json.load(response)
        assert response.status == status, answer
        return answer


def pages(node, path="messages", **fields):
    while True:
        yield (one := page(node, path, **fields))
        if "next" not in one:
            return
        assert one["next"] != fields.get("after")
        fields["after"] = one["next"]


def listed(node, path="messages", **fields):
    found = list(pages(node, path, **fields))
    assert [one["gaps"] for one in found] == [[]] * len(found)
    return [message for one in found for message in one["messages"]]


def is_sorted(messages, *, reverse=False):
    times = [one["storeTimestamp"] for one in messages]
    return times == sorted(times, reverse=reverse)


def test_a_key_with_more_messages_than_a_response_holds(cluster):
    """They fill several index files, and are more than one skip of a search for the oldest."""
    node = start(cluster, maxIndexNum=30_000)
    cluster.run("topic create orders --queues 1")
    send(cluster, "orders", numbered(20_000), "--key customer-7")
    send(cluster, "orders", ["-1:"] * 50, "--key customer-8")

    whole = cluster.run("message find orders --key customer-7 --all --json")
    assert (numbers_in(json_lines(whole.stdout)), whole.stderr) == (list(range(20_000)), "")
    part = cluster.run("message find orders --key customer-7 --count 200 --json")
    assert numbers_in(json_lines(part.stdout)) == list(range(200))
    assert "there are more than these 200" in part.stderr
    assert cluster.run("message find orders --key customer-8 --count 50").stderr == ""

    newest = [one for found in itertools.islice(pages(node, topic="orders", key="customer-7"), 7) for one in found["messages"]]
    assert numbers_in(newest) == list(range(19_999, 19_299, -1))
    assert numbers_in(listed(node, topic="orders", key="customer-7", text="11111:")) == [11_111]

    middle = json_lines(whole.stdout)[10_000]["storeTimestamp"]
    assert cluster.ask(f"message find orders --key customer-7 --all --begin {middle} --end {middle}") == [
        one for one in json_lines(whole.stdout) if one["storeTimestamp"] == middle]
    of_apache = must(node.ready["brokerPort"], QUERY_MESSAGE, topic="orders", key="customer-7", maxNum=1000, beginTimestamp=0,
                     endTimestamp=2**62)
    assert of_apache.count(b"customer-7") == 64


def test_equal_store_times_across_pages_and_brokers(cluster):
    node = start(cluster)
    start_second(cluster)
    cluster.run("topic create orders --queues 3")
    send(cluster, "orders", numbered(900), "--batch 75 --key all --tag paid")
    for fields, is_newest_first in (({}, True), ({"begin": 1}, False), ({"key": "all"}, True), ({"tags": "paid"}, True)):
        found = listed(node, topic="orders", count=31, **fields)
        assert sorted(numbers_in(found)) == list(range(900)), fields
        assert is_sorted(found, reverse=is_newest_first), fields
        assert len({one["storeTimestamp"] for one in found}) <= 12
        assert len({one["brokerName"] for one in found}) == 2
    for search in ("--begin 1", "--key all"):
        found = cluster.ask(f"message find orders --all {search}")
        assert sorted(numbers_in(found)) == list(range(900))
        assert is_sorted(found)


@pytest.mark.parametrize(("size", "count"), [(10, 250), (4_000, 150), (20_000, 60), (1 << 20, 24)])
def test_the_size_of_bodies_hides_no_message(cluster, size, count):
    node = start(cluster)
    cluster.run("topic create scans --queues 1")
    send(cluster, "scans", numbered(count, size), f"--key scan --set compressMsgBodyOverHowmuch={4 << 20}")
    everything = list(range(count))
    assert numbers_in(listed(node, topic="scans")) == everything[::-1]
    assert numbers_in(listed(node, topic="scans", key="scan")) == everything[::-1]
    assert numbers_in(listed(node, topic="scans", queue=0, offset=5)) == everything[5:]
    assert numbers_in(page(node, topic="scans", queue=0, offset=count - 11)["messages"]) == everything[-11:]
    for search in ("--queue 0 --offset 0", "--begin 1", "--key scan"):
        found = cluster.ask(f"message find scans --count 1000 {search}")
        assert (numbers_in(found), {len(one["body"]) for one in found}) == (everything, {size})


def test_many_queues_with_large_messages(cluster):
    """Their first messages do not fit into the cursor's memory together."""
    node = start(cluster)
    cluster.run("topic create scans --queues 48")
    send(cluster, "scans", numbered(96, 1 << 20), f"--set compressMsgBodyOverHowmuch={4 << 20} --batch 1")
    for fields in ({}, {"begin": 1}):
        assert sorted(numbers_in(listed(node, topic="scans", **fields))) == list(range(96))


def test_the_budget_counts_decompressed_bytes(cluster):
    node = start(cluster)
    cluster.run("topic create reports --queues 1")
    bodies = [zlib.compress(b"0:needle"), *[zlib.compress(b" " * 4_000_000)] * 100]
    with Connection(node.ready["brokerPort"]) as broker:
        broker.run(request(SEND_MESSAGE, body, producerGroup="shop", topic="reports", defaultTopic="TBW102", defaultTopicQueueNums=4,
                           queueId=0, sysFlag=COMPRESSED, bornTimestamp=1, flag=0, properties="") for body in bodies)
    for fields, matches in (({"text": "needle"}, 1), ({}, 101)):
        found = list(pages(node, topic="reports", **fields))
        assert max(one["examined"] for one in found) <= (128 << 20) // 4_000_000 + 2
        assert all(one["isCut"] for one in found[:-1])
        assert (sum(one["examined"] for one in found), sum(len(one["messages"]) for one in found)) == (101, matches)


def test_a_missing_broker_is_named_on_every_later_page(cluster):
    node = start(cluster)
    other = start_second(cluster)
    cluster.run("topic create orders --queues 1")
    cluster.run("topic create local --broker broker-a")
    send(cluster, "local", numbered(3))
    send(cluster, "orders", numbered(400), "--batch 10 --key all")
    on_a = sum(one["brokerName"] == "broker-a" for one in cluster.ask("message find orders --begin 1 --all"))
    assert 0 < on_a < 400
    other.kill()
    cluster.await_log("broker-gone")

    for search in ("--key all", "--begin 1", "--queue 0 --offset 0"):
        done = cluster.run(f"message find orders --all --json {search}", code=1)
        assert len(json_lines(done.stdout)) == on_a
        assert "broker-b" in done.stderr and "the list is incomplete" in done.stderr
    assert cluster.run("message find local --begin 1").stderr == ""
    assert "broker-b" in cluster.run("message scheduled", code=1).stderr
    for fields in ({"topic": "orders"}, {"topic": "orders", "key": "all"}, {"key": "none"}):
        first = page(node, count=10, **fields)
        assert first["isIncomplete"] and "broker-b" in first["gaps"][0], fields

    position = page(node, topic="orders", count=10)["next"]
    other.start()
    wait_for(lambda: not page(node, topic="orders")["gaps"], "broker-b is back")
    assert page(node, topic="orders", after=position)["gaps"] == ["an earlier page of this list was incomplete"]


def test_retention_during_a_listing(cluster):
    node = start(cluster, **SHORT_RETENTION)
    cluster.run("topic create orders --queues 1")
    send(cluster, "orders", numbered(6_000, 1_000))
    position = page(node, topic="orders", begin=1)["next"]
    export = cluster.spawn(*cluster.command_line("message find orders --begin 1 --all --json"), stdout=PIPE, stderr=PIPE, text=True)
    head = export.stdout.readline()  # it waits for its pipe now
    cluster.run("config set fileReservedTime=0")
    first = wait_for(lambda: (low := numbers_in(cluster.ask("message find orders --begin 1 --count 1"))[0]) > 5_700 and low, "expiry")

    numbers = numbers_in(json_lines(head + export.stdout.read()))
    assert "have expired" in export.stderr.read()
    assert export.wait() == 0
    before = next(index for index, number in enumerate(numbers) if index != number)
    assert numbers[before] >= first and numbers[before:] == list(range(numbers[before], 6_000))
    later = page(node, topic="orders", begin=1, after=position)
    assert "have expired" in later["gaps"][0] and not later["isIncomplete"]
    assert numbers_in(later["messages"])[0] >= first


def test_a_search_continues_in_the_tier(cluster):
    tier = cluster.folder / "tier"
    node = start(cluster, **SHORT_RETENTION, fileReservedTime=0, tieredStoreFilePath=str(tier))
    cluster.run("topic create orders --queues 3")
    for first in range(0, 5_000, 250):  # over more uploads than one request searches
        key = "rare" if first in (0, 4_750) else "k"
        send(cluster, "orders", numbered(5_000, 1_000)[first:first + 250], f"--batch 5 --key {key}")
    wait_for(lambda: cluster.show()[0]["logMin"] >= 18 << 18, "the segments leave the disk", 60)

    found = cluster.ask("message find orders --key k --all")
    assert sorted(numbers_in(found)) == list(range(250, 4_750))
    assert is_sorted(found)
    assert sorted(numbers_in(listed(node, topic="orders", key="rare"))) == [*range(250), *range(4_750, 5_000)]
    assert sorted(numbers_in(cluster.ask("message find orders --begin 1 --all"))) == list(range(5_000))

    node.stop()
    tier.rename(cluster.folder / "away")
    cluster.address = node.start().ready["nameServer"]
    send(cluster, "orders", ["5000:"], "--key rare")
    for search in ("--key rare", "--begin 1"):
        done = cluster.run(f"message find orders --all --json {search}", code=1)
        assert 5_000 in numbers_in(json_lines(done.stdout))
        assert "tier" in done.stderr and "the list is incomplete" in done.stderr


def test_a_compacted_topic_is_listed_across_its_gaps(cluster):
    node = start(cluster, **SHORT_RETENTION, fileReservedTime=0)
    cluster.run("topic create prices --compacted")
    send(cluster, "prices", numbered(150), "--key-line-numbers")
    send(cluster, "prices", ["-1:".ljust(500, "x")] * 4_000, "--key hot")
    wait_for(lambda: cluster.show()[0]["logMin"] >= 8 << 18, "the compaction", 60)
    for found in (listed(node, topic="prices")[::-1], cluster.ask("message find prices --begin 1 --all")):
        assert [number for number in numbers_in(found) if number >= 0] == list(range(150))
        assert len(found) < 2_000 and found[-1]["queueOffset"] == 4_149
    assert numbers_in(cluster.ask("message find prices --key 7")) == [6]


def test_what_a_user_types(cluster):
    node = start(cluster)
    hex_key = "0123456789abcdef0123456789ABCDEF"
    for topic in ("orders", "bills"):
        cluster.run(f"topic create {topic} --queues 1")
        send(cluster, topic, numbered(3), f"--key={hex_key}")
    sent, = send(cluster, "orders", ["7:"], "--key=-n1")
    timer, = send(cluster, "orders", ["8:"], "--delay 1h")
    level, = send(cluster, "orders", ["9:"], "--delay-level 18")
    half, = cluster.ask("produce orders --transaction unknown", text="10:\n")

    assert numbers_in(listed(node, topic="orders", key=hex_key)) == [2, 1, 0]
    assert page(node, key=hex_key)["topics"] == ["bills", "orders"]
    assert numbers_in(listed(node, topic="orders", key="-n1")) == numbers_in(cluster.ask("message find orders --key -n1")) == [7]
    for number, one in enumerate((sent, timer, level, half), 7):
        assert numbers_in(cluster.ask("message show --topic orders", f" {one['msgId'].lower()} ")) == [number]
        cluster.run("message show --topic bills", one["msgId"], code=3)
        for fields in ({}, {"topic": "orders"}):
            found = page(node, key=one["msgId"].lower(), **fields)
            assert found["isId"] and numbers_in(found["messages"]) == [number]

    assert "does not exist" in page(node, status=404, topic="order")["problem"]
    assert "no queue 9" in page(node, status=400, topic="orders", queue=9)["problem"]
    assert "no broker x" in page(node, status=400, topic="orders", broker="x", queue=0)["problem"]
    assert "no queue 9" in cluster.run("message find orders --queue 9 --offset 0", code=3).stderr
    page(node, status=400, topic="bills", after=page(node, topic="orders", count=1)["next"])


def test_scheduled_messages_beyond_one_page(cluster):
    node = start(cluster)
    start_second(cluster)
    cluster.run("topic create reminders --queues 1")
    bodies = numbered(700, 2_000)
    send(cluster, "reminders", bodies[:500], "--delay 3h --key k --batch 1")
    send(cluster, "reminders", bodies[500:690], "--delay-level 18 --key k --batch 1")
    send(cluster, "reminders", bodies[690:], "--delay 1h --batch 1")

    for fields, count in (({}, 700), ({"topic": "reminders", "key": "k"}, 690)):
        assert sorted(numbers_in(listed(node, "scheduled", all="true", count=70, **fields))) == list(range(count))
    assert sorted(numbers_in(cluster.ask("message scheduled --all"))) == list(range(700))
    assert sorted(numbers_in(cluster.ask("message find reminders --key k --all"))) == list(range(690))
    first = cluster.run("message scheduled --count 10 --json")
    assert sorted(numbers_in(json_lines(first.stdout))) == list(range(690, 700))
    assert "more messages are scheduled" in first.stderr
    assert page(node, "scheduled")["hasMore"]


def test_a_recall_does_what_its_plan_says(cluster):
    start(cluster)
    start_second(cluster)
    for topic in ("reminders", "bills"):
        cluster.run(f"topic create {topic} --queues 1")
    kept = send(cluster, "bills", numbered(2), "--delay 1h --key k") + send(cluster, "reminders", numbered(2), "--delay 1h --key other")
    send(cluster, "reminders", numbered(150), "--delay 1h --key k --batch 1")

    def scheduled():
        return {one["msgId"] for one in cluster.ask("message scheduled --all", code=(0, 3))}

    before = scheduled()
    plan = cluster.ask("message recall --topic reminders --key k --dry-run")[0]["plan"]
    assert [loss["count"] for loss in plan["losses"]] == [150]
    assert scheduled() == before
    recalled = cluster.ask("message recall --topic reminders --key k")
    assert (recalled[0]["plan"], recalled[0]["result"]["state"]) == (plan, "done")
    assert {one["msgId"] for one in recalled} == before - scheduled()
    assert {step["subject"].removeprefix("message ") for step in plan["steps"][:-1]} <= before - scheduled()
    assert scheduled() == {one["msgId"] for one in kept}

    one = kept[0]["msgId"]
    cluster.run("message recall --topic reminders", one, code=3)
    done = cluster.run("message recall", one.lower())
    assert "1 scheduled message will never be delivered" in done.stderr
    assert time.strptime(done.stdout.split()[-1], "%Y-%m-%dT%H:%M:%S.%fZ")
    assert "already recalled" in cluster.cafmq("message recall", one)
    assert scheduled() == {one["msgId"] for one in kept[1:]}

    send(cluster, "bills", ["0:"], "--delay-level 18 --key k")
    partly = cluster.ask("message recall --topic bills --key k", code=1)[0]
    assert "cannot be recalled: 1" in partly["plan"]["warnings"][0]
    assert ([loss["count"] for loss in partly["plan"]["losses"]], partly["result"]["state"]) == ([1], "partly-done")


def test_a_user_with_a_password(cluster):
    start(cluster, {"aclEnable": True, "initAuthenticationUser": "admin:secret"})

    def as_user(name):
        return f"--set protocol=ROCKETMQ --set accessKey={name} --set {secret_setting('secret')}"

    for name, policy in (("anna", "Topic:orders Sub,Get"), ("sender", "Topic:orders Pub")):
        cluster.run(f"user create {name} --password-file - {as_user('admin')}", text="secret")
        cluster.run(f"acl allow {name} {policy} {as_user('admin')}")
    cluster.run(f"acl allow anna Group:TOOLS_CONSUMER Sub {as_user('admin')}")
    for topic in ("orders", "wages"):
        cluster.run(f"topic create {topic} --queues 2 {as_user('admin')}")
        send(cluster, topic, numbered(1_500, 1_000), f"--key k {as_user('admin')}")
    timer, = send(cluster, "orders", ["1500:"], f"--delay 1h {as_user('sender')}")

    for search in ("--key k", "--begin 1"):
        assert sorted(numbers_in(cluster.ask(f"message find orders --all {search} {as_user('anna')}"))) == list(range(1_500))
        assert "permission" in cluster.run(f"message find wages {search} {as_user('anna')}", code=1).stderr
    assert numbers_in(cluster.ask(f"message show --topic orders {as_user('anna')}", timer["msgId"])) == [1_500]
    assert "permission" in cluster.run(f"message recall --topic orders {as_user('anna')}", timer["msgId"], code=1).stderr
    assert cluster.ask(f"message recall {as_user('sender')}", timer["msgId"])[0]["topic"] == "orders"
    cluster.run(f"message scheduled orders {as_user('anna')}", code=3)
