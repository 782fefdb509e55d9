"""The options and fixtures of all suites, and the reports that .ci/steps reads."""

import os
import re
import signal
from pathlib import Path

import pytest
from harness import namespaces, traffic
from harness.cluster import Cluster

ALL_SKIPPED = 77


def duration(text):
    return int(text[:-1]) * {"s": 1, "m": 60, "h": 3600}[text[-1]] if re.fullmatch(r"\d+[smh]", text) else int(text)


def pytest_addoption(parser):
    add = parser.getgroup("cafmq", "CafMQ (the variable CAFMQ names the program; the default is build/cafmq)").addoption
    add("--logs", type=os.path.abspath, metavar="FOLDER", help="keep the logs and ledgers of each test there")
    add("--case", action="append", default=[],
        help="clients, conformance, delivery, differential, installing: only this client, class, case or stage; repeatable")
    add("--all", action="store_true", help="conformance: the whole baseline")
    add("--write", action="store_true", help="clients: write the table into docs/clients.md")
    add("--seed", type=int, help="differential: the first seed (default 1); soak: chooses the faults (default: random)")
    add("--seeds", type=int, default=1, help="differential: the number of seeds")
    add("--mixes", type=int, default=3, help="differential: random combinations of fields for each request")
    add("--documented", action="store_true", help="differential: also show the documented differences, and the time of each case")
    add("--for", dest="seconds", type=duration, help="soak: how long, such as 90s, 10m or 1h")
    add("--rate", type=float, default=20, help="soak: messages per second")
    add("--megabytes", type=int, default=5000, help="tier: of message bodies; the disks take three fifths of that in memory")
    add("--keys", type=int, default=100_000, help="deduplication: how many keys the producers send under faults")
    add("--old", type=os.path.abspath, metavar="PROGRAM", help="upgrade, installing: the old release (default: that of .ci/last-release)")
    add("--image", type=os.path.abspath, metavar="FILE", help="installing: the archive of the container image")
    add("--package", type=os.path.abspath, metavar="FILE", help="installing: the program's .deb, or the portable archive")


def pytest_configure():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that nodes are stopped
    os.environ.setdefault("CAFMQ_TEST_CORES", "8")  # the threads of a production machine
    for name in ("NAMESRV_ADDR", "CAFMQ_CONFIG"):  # they would lead to the caller's own cluster
        os.environ.pop(name, None)


@pytest.fixture(autouse=True)
def _settings_of_test(request, monkeypatch):
    if request.node.get_closest_marker("single_loop"):
        monkeypatch.setenv("CAFMQ_TEST_CORES", "2")
    if logs := request.config.option.logs:
        Cluster.keep_in = Path(logs, re.sub(r"[^\w-]+", ".", request.node.name).strip("."))


@pytest.fixture(scope="session")
def options(pytestconfig):
    return pytestconfig.option


@pytest.fixture(scope="session")
def java_traffic():
    """Downloads and compiles the clients of harness.traffic before a test leaves the network."""
    traffic.compile_clients()


@pytest.fixture
def cluster():
    """It has no nodes yet."""
    with Cluster() as result:
        yield result


@pytest.fixture(scope="module")
def private_network():
    """For the rest of the module. Fixtures that download must have the scope "session", so that they come first."""
    if not namespaces.is_available():
        pytest.skip("needs unshare, ip and the privilege to create a network namespace")
    with namespaces.private_network():
        yield


@pytest.fixture
def private_machines():
    if not (namespaces.IS_ROOT and namespaces.is_available()):
        pytest.skip("needs root and the privilege to create network namespaces")
    with namespaces.private_machines():
        yield


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    """A fixture does not learn that its test has failed, so its cluster cannot print the logs itself."""
    report = (yield).get_result()
    if report.failed:
        report.sections += [("Logs of the cluster", one.log_tails()) for one in Cluster.active]


def pytest_terminal_summary(terminalreporter):
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"skipped: {report.nodeid.partition('::')[0]} {report.longrepr[2].removeprefix('Skipped: ')}")


def pytest_sessionfinish(session, exitstatus):
    results = session.config.pluginmanager.get_plugin("terminalreporter").stats
    if exitstatus == 0 and "skipped" in results and "passed" not in results:
        session.exitstatus = ALL_SKIPPED
