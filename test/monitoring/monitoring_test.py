"""A real Prometheus scrapes a real node: the figures, each panel of the dashboard, and each alert.

Needs Debian's package prometheus.
"""

import fnmatch
import json
import re
import subprocess
import urllib.parse
import urllib.request

from harness.commands import PROGRAM, ROOT
from harness.ports import free_port
from harness.waiting import poll, wait_for

CONFIG = ROOT / "config/monitoring"
PATIENCE_SECONDS = 40
# These have nothing to show on a node that is well and has no slave.
MAY_BE_EMPTY = ("cafmq_slave_",)


def fetch(url):
    with urllib.request.urlopen(url, timeout=10) as answer:
        return answer.read().decode()


def samples_in(text):
    """(name, labels, value) of each line."""
    return [(name, dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value))
            for name, labels, value in re.findall(r"^(\w+)\{(.*)\} (\S+)$", text, re.MULTILINE)]


def check_names(figures):
    """Each name and label of Apache's broker is there, or the documentation says that it is not."""
    linted = subprocess.run(["promtool", "check", "metrics"], input=figures, text=True, capture_output=True, check=False)
    # Prometheus would like seconds, but the names are RocketMQ's.
    faults = [line for line in linted.stderr.splitlines() if not re.match(r"rocketmq_\w+_milliseconds use base unit", line)]
    page = (ROOT / "docs/monitoring.md").read_text(encoding="utf-8")
    rows = page.split("| RocketMQ also has |")[1].split("\n\n")[0].splitlines()[2:]
    absent = [name for row in rows for name in re.findall(r"`([\w*]+)`", row.split("|")[1])]
    ours = {name: labels for name, labels, _ in samples_in(figures)}
    for name, labels, _ in samples_in((ROOT / "test/monitoring/apache-5.5.0.txt").read_text(encoding="utf-8")):
        if name in ours:
            faults += [f"{name} lacks the label {label}" for label in labels if label not in [*ours[name], *absent]]
        elif not any(fnmatch.fnmatch(name, pattern) for pattern in absent):
            faults.append(f"{name} is missing")
    assert not faults, "\n".join(faults)


def await_values(console, expected, **labels):
    """Asks until the figures with these labels have these values."""
    def found():
        return {name: value for name, own, value in samples_in(fetch(f"{console}/metrics"))
                if name in expected and labels.items() <= own.items()}
    wait_for(lambda: found() == expected, lambda: f"expected {expected}, found {found()}", PATIENCE_SECONDS)


def check_values(console, cluster):
    """Three transactions are committed and two rolled back. A member gets the messages, and dies with them."""
    here = ["-n", cluster.address]
    for end, count in (("commit", "3"), ("rollback", "2")):
        subprocess.run([PROGRAM, "produce", "bills", "--count", count, "--size", "2000", "--transaction", end, *here],
                       check=True, stdout=subprocess.DEVNULL)
    await_values(console, {"rocketmq_commit_messages_total": 3, "rocketmq_rollback_messages_total": 2}, topic="bills")
    await_values(console, {"rocketmq_message_size_bucket": 0}, topic="bills", le="1024")
    await_values(console, {"rocketmq_message_size_bucket": 3}, topic="bills", le="4096")
    ready, inflight = "rocketmq_consumer_ready_messages", "rocketmq_consumer_inflight_messages"
    member = cluster.spawn(PROGRAM, "consume", "bills", "--group", "books", "--from", "first", "--orderly", "--exec", "false", *here,
                           name="member")
    await_values(console, {ready: 0, inflight: 3}, topic="bills")
    member.kill()
    await_values(console, {ready: 3, inflight: 0}, topic="bills")


def test_alerts():
    """Each rule fires on made figures that call for it, and on no healthy ones."""
    subprocess.run(["promtool", "test", "rules", str(ROOT / "test/monitoring/alerts_test.yml")], check=True,
                   stdout=subprocess.DEVNULL)
    tested = (ROOT / "test/monitoring/alerts_test.yml").read_text(encoding="utf-8")
    explained = (ROOT / "docs/monitoring.md").read_text(encoding="utf-8")
    for name in re.findall(r"alert: (\w+)", (CONFIG / "alerts.yml").read_text(encoding="utf-8")):
        assert f"alertname: {name}" in tested, f"{name} has no test"
        assert name in explained, f"{name} is not explained in docs/monitoring.md"


def panel_queries():
    for panel in json.loads((CONFIG / "grafana-dashboard.json").read_text(encoding="utf-8"))["panels"]:
        for target in panel.get("targets", []):
            yield panel["title"], (target["expr"].replace("$cluster", ".*").replace("$broker", ".*")
                                   .replace("$__rate_interval", "30s"))


def ask(prometheus, query):
    found = json.loads(fetch(f"{prometheus}/api/v1/query?" + urllib.parse.urlencode({"query": query})))
    return found["data"]["result"]


def wait_for_panels(prometheus):
    """Rates need a few scrapes."""
    waiting = {(title, query) for title, query in panel_queries()}

    def all_have_values():
        waiting.difference_update([one for one in waiting if ask(prometheus, one[1])])
        return not waiting
    poll(all_have_values, PATIENCE_SECONDS, 0.5)
    empty = sorted(f"{title}: {query}" for title, query in waiting if not any(name in query for name in MAY_BE_EMPTY))
    assert not empty, "panels without figures:\n" + "\n".join(empty)


def give_work(name_server):
    """Messages that a group has in part consumed."""
    here = ["-n", name_server]
    subprocess.run([PROGRAM, "produce", "orders", "--count", "1000", "--size", "100", *here], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run([PROGRAM, "consume", "orders", "--group", "mail", "--from", "first", "--count", "400", *here],
                   check=True, stdout=subprocess.DEVNULL)


def test_node(cluster):
    console = cluster.standalone().ready["console"]
    give_work(cluster.address)
    check_values(console, cluster)
    check_names(fetch(f"{console}/metrics"))
    port = free_port()
    config = cluster.folder / "prometheus.yml"
    config.write_text((CONFIG / "prometheus.yml").read_text(encoding="utf-8")
                      .replace("127.0.0.1:9880", console.removeprefix("http://"))
                      .replace(": 5s", ": 1s").replace("alerts.yml", str(CONFIG / "alerts.yml")), encoding="utf-8")
    cluster.start("prometheus", program="prometheus", ready="Server is ready",
                  arguments=[f"--config.file={config}", "--storage.tsdb.path=tsdb", f"--web.listen-address=127.0.0.1:{port}"])
    prometheus = f"http://127.0.0.1:{port}"
    wait_for(lambda: ask(prometheus, 'up{job="cafmq"} == 1'), "Prometheus does not scrape", PATIENCE_SECONDS)
    give_work(cluster.address)
    wait_for_panels(prometheus)
    rules = json.loads(fetch(f"{prometheus}/api/v1/rules"))["data"]["groups"][0]["rules"]
    broken = [f"{rule['name']}: {rule['lastError']}" for rule in rules if rule.get("lastError")]
    assert not broken, "\n".join(broken)
