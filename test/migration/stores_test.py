"""A master's and a slave's store move from Apache RocketMQ to CafMQ and back, with open pops, pop retries and timers."""

import shutil
import struct
import subprocess
import time
import uuid

from harness.commands import PROGRAM
from harness.commands import expect as check
from harness.remoting import ask, must
from mixed_cluster import Servers, create_topic, wait_for

NAME_SERVER, MASTER, SLAVE = 29876, 20911, 20921
FILE_BYTES = 1 << 20


def send(topic, text, **properties):
    properties["UNIQ_KEY"] = uuid.uuid4().hex.upper()
    must(MASTER, 10, text.encode(), producerGroup="shop", topic=topic, defaultTopic="TBW102", defaultTopicQueueNums=1, queueId=0,
         sysFlag=0, bornTimestamp=int(time.time() * 1000), flag=0, properties="".join(f"{k}\1{v}\2" for k, v in properties.items()))


def bodies(records):
    while records:
        yield records[88:88 + struct.unpack_from(">I", records, 84)[0]].decode()
        records = records[struct.unpack_from(">I", records)[0]:]


def stored(topic, port=MASTER, offset=0):
    return list(bodies(ask(port, 11, consumerGroup="TOOLS_CONSUMER", topic=topic, queueId=0, queueOffset=offset, maxMsgNums=32, sysFlag=4,
                           commitOffset=0, suspendTimeoutMillis=0, subscription="*", subVersion=0, expressionType="TAG")[1]))


def pop(count, invisible_ms):
    head, records = ask(MASTER, 200050, consumerGroup="workers", topic="jobs", queueId=-1, maxMsgNums=count, pollTime=0,
                        invisibleTime=invisible_ms, bornTime=int(time.time() * 1000), initMode=0, expType="TAG", exp="*")
    return head.get("extFields"), list(bodies(records))


def use_apache(servers):
    for topic in ("filler", "jobs", "reminders"):
        create_topic(MASTER, topic, 1)
    wait_for("the slave", lambda: (send("filler", "first"), stored("filler", SLAVE))[1])
    for _ in range(25):
        send("filler", "x" * (FILE_BYTES // 10))
    for text in ("retried", "acknowledged", "open"):
        send("jobs", text)
    wait_for("the jobs", lambda: len(stored("jobs")) == 3)
    check(pop(1, 5000)[1] == ["retried"], "the first pop")
    wait_for("the retry", lambda: ask(MASTER, 30, topic="%RETRY%workers_jobs", queueId=0)[0]["extFields"]["offset"] == "1")
    fields, got = pop(3, 30000)
    check(sorted(got) == ["acknowledged", "open", "retried"], f"the second pop: {got}")
    must(MASTER, 200051, consumerGroup="workers", topic="jobs", queueId=0, offset=1,
         extraInfo=f"1 {fields['popTime']} 30000 {fields['reviveQid']} 0 broker-a 0 1")
    send("reminders", "at Apache", TIMER_DELAY_MS=1000)
    wait_for("the timer at the slave", lambda: stored("reminders", SLAVE))
    servers.stop("slave", "master")


def use_cafmq(servers):
    (servers.folder / "master/commitlog" / f"{0:020}").unlink()  # retention is not in step between replicas
    oldest = servers.folder / "slave/commitlog" / f"{0:020}"
    before = oldest.stat().st_ino
    servers.ours("master")
    servers.ours("slave")
    got = []
    wait_for("the open pops", lambda: got.extend(pop(32, 600000)[1]) or len(got) >= 2)
    check(sorted(got) == ["open", "retried"], f"popped after the move: {got}")
    create_topic(MASTER, "new", 1)
    send("reminders", "at Apache again", TIMER_DELAY_MS=40000)
    send("reminders", "at CafMQ", TIMER_DELAY_MS=1000)
    wait_for("the timer at the slave", lambda: "at CafMQ" in stored("reminders", SLAVE))
    for number in range(25):
        send("new", f"{number} " + "x" * (FILE_BYTES // 10))
    check(oldest.exists() and oldest.stat().st_ino == before, "the slave has copied its log again")
    servers.stop("slave", "master")
    subprocess.run([PROGRAM, "store", "verify", servers.folder / "slave"], check=True)


def test_stores_move_to_cafmq_and_back():
    with Servers() as servers:
        servers.write("namesrv", listenPort=NAME_SERVER)
        for name, member, port in (("master", 0, MASTER), ("slave", 1, SLAVE)):
            servers.write(name, brokerName="broker-a", brokerId=member, brokerRole="SLAVE" if member else "ASYNC_MASTER",
                          listenPort=port, haListenPort=port + 1, namesrvAddr=f"127.0.0.1:{NAME_SERVER}", slaveReadEnable="true",
                          mappedFileSizeCommitLog=FILE_BYTES, maxMessageSize=FILE_BYTES // 4)
        servers.ours("namesrv")
        servers.apache("master")
        servers.apache("slave")
        use_apache(servers)
        use_cafmq(servers)
        # After a crash, Apache's broker verifies the log, and makes this queue from it.
        shutil.rmtree(servers.folder / "master/consumequeue/new")
        (servers.folder / "master/abort").touch()
        (servers.folder / "master/checkpoint").unlink()
        servers.apache("master")
        numbers = [stored("new", offset=offset)[0].split()[0] for offset in range(25)]
        check(numbers == [str(number) for number in range(25)], f"the records that CafMQ wrote: {numbers}")
        wait_for("the waiting timer", lambda: "at Apache again" in stored("reminders"))
        check(stored("reminders") == ["at Apache", "at CafMQ", "at Apache again"], f"timers: {stored('reminders')}")
    print("pops, timers and the slave's log have moved whole")
