"""What happens to a deployment while its applications run."""

import contextlib
import os
import shutil
import signal
import time
from collections.abc import Iterator

from application import SEND_INTERVAL_SECONDS
from deployment import Deployment
from harness.waiting import poll, wait_for
from light_machines import THREE

OUTAGE_SECONDS = 12  # longer than the first retry's delay
STAGE_SECONDS = 3 * SEND_INTERVAL_SECONDS


def _master(site: Deployment) -> str:
    return f"mq{site.await_master(3)}"


def _kill_broker(site: Deployment, host: str) -> None:
    file = site.folder / host / "lib/broker-a.pid"
    os.kill(int(file.read_text()), signal.SIGKILL)
    wait_for(lambda: site.on(host, "systemctl is-active cafmq@broker-a || true").strip() == "inactive", f"the exit of the broker of {host}")


def _start_brokers(site: Deployment, *hosts: str) -> None:
    for host in hosts:
        site.on(host, "systemctl start cafmq@broker-a")


@contextlib.contextmanager
def _listeners_that_fail_afterwards(site: Deployment) -> Iterator[None]:
    """Listeners have a message when the block begins, and reject it when the block ends."""
    wait_for(site.accepts_sends, "sends are accepted")
    site.fail_next("async", "ordered1")
    time.sleep(SEND_INTERVAL_SECONDS / 2)
    site.change(holds_failures=True)
    time.sleep(SEND_INTERVAL_SECONDS)
    yield
    site.change(holds_failures=False)


def _await_refusals(site: Deployment) -> None:
    wait_for(lambda: not site.accepts_sends(), "sends are refused", interval=0.5)


def deploy(site: Deployment) -> None:
    """Members add a tag, replace it by another with an SQL filter, and leave. Each tag stays selected from its first message on."""
    for member, tags, language, leaving in (("v2", "ab", "tags", ["v1"]), ("v3", "ac", "sql", []), ("v4", "abc", "tags", ["v2", "v3"])):
        site.start_member(member, list(tags), language)
        site.await_members()
        site.change(tags=sorted({tag for selected in site.members.values() for tag in selected}))
        site.say(f"{member} has joined")
        site.fail_next("ordered1")
        time.sleep(STAGE_SECONDS)
        for one in leaving:
            site.stop_member(one)
        site.await_members()


def switchover(site: Deployment) -> None:
    for _ in range(2):
        site.fail_next("ordered1")
        site.run("cluster promote broker-a", site.await_master(3) % 3 + 1)
        site.say("the master has changed")
        time.sleep(STAGE_SECONDS)


def rollout(site: Deployment) -> None:
    for host in THREE:
        before = site.processes()
        site.on(host, "cafmq cluster rollout")
        assert len(site.processes().items() - before.items()) == 2, f"the nodes of {host} were not restarted"
        site.say(f"{host} has restarted its nodes")


def kill(site: Deployment) -> None:
    """The master's machine, with its name server, proxy and controller."""
    master = _master(site)
    with _listeners_that_fail_afterwards(site):
        site.power_off(master)
    time.sleep(OUTAGE_SECONDS)
    site.on(master, "systemctl start cafmq@name-server; systemctl start cafmq@broker-a")


def slaves_down(site: Deployment) -> None:
    master = _master(site)
    slaves = [one for one in THREE if one != master]
    with _listeners_that_fail_afterwards(site):
        for host in slaves:
            _kill_broker(site, host)
        _await_refusals(site)
    time.sleep(OUTAGE_SECONDS)
    _start_brokers(site, *slaves)


def full_disk(site: Deployment) -> None:
    """Another program fills the disks of all machines."""
    fillers = [site.folder / host / "lib/cafmq/filler" for host in THREE]
    with _listeners_that_fail_afterwards(site):
        for filler in fillers:
            with filler.open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(filler).free - (1 << 20))
        _await_refusals(site)
    time.sleep(OUTAGE_SECONDS)
    for filler in fillers:
        filler.unlink()


def restore(site: Deployment) -> None:
    """By the steps of docs/storage.md. The consumers run through it, and are restarted afterwards."""
    master, began = _master(site), time.monotonic()
    site.on(master, "cafmq backup create backup --config /etc/cafmq/broker-a.json")
    time.sleep(2 * STAGE_SECONDS)
    for host in THREE:
        _kill_broker(site, host)
        site.on(host, "rm -r /var/lib/cafmq/broker-a")
    site.note_deletion(began)
    site.on(master, "cafmq backup restore backup --config /etc/cafmq/broker-a.json; chown -R cafmq: /var/lib/cafmq")
    _start_brokers(site, master, *(one for one in THREE if one != master))
    # If another replica took over while they were killed, the election waits for an operator.
    if poll(lambda: "--force" in site.cafmq("cluster show", code=None), 15, 1):
        site.say("the election waits")
        site.cafmq(f"cluster promote broker-a {master.removeprefix('mq')} --force")
    site.await_master(3)
    site.say("the brokers are back")
    time.sleep(2 * STAGE_SECONDS)
    site.stop_member("v1", also_broadcasting=True)
    site.start_member("v1", ["a"])


def recreated_topic(site: Deployment) -> None:
    for application in site.applications:
        for kind in "plain", "fifo":
            site.run("topic delete", application.topics[kind])
        site.create_topics(application)
        application.ledger.deleted = {application.topics[kind]: (0, time.monotonic()) for kind in ("plain", "fifo")}


PLANNED = (switchover, rollout)  # these must pause nobody; in a deploy, a message may wait for a member that selects it
EVENTS = (deploy, *PLANNED, kill, slaves_down, full_disk, restore, recreated_topic)
