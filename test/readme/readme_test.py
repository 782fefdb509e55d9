"""Runs the console examples of the README, the tutorial and the page on scenarios, with build/cafmq or $CAFMQ.

Each command must succeed and print the lines shown below it. The Java example needs a JDK and Maven.
"""

import contextlib
import re
import shutil
import socket
import subprocess
from pathlib import Path

import pytest
from harness import namespaces, sdks
from harness.cluster import Cluster
from harness.commands import PROGRAM, ROOT

TIMEOUT_SECONDS = 45
NOTHING_CONSUMED = 3  # the exit code of consume --idle-exit
# The pages, with patterns for output that they omit. Each key must occur in a command of its page.
PAGES = {
    "README.md": {"topic create": r"broker-a.*created", "scenario run": r"^0 lost.*real processes.*broker-a-[23] is the master"},
    "docs/tutorial.md": {
        "message find": r"order-17.*two chairs",
        "group show": r"shipping.*lag 1\b",
        "dead-letter list": r"a lamp",
        "cluster show": r"broker-a +master.*slave.*in sync.*controller 3",
        "seq ": r"stored 100, failed 0",
    },
    "docs/scenarios.md": {"--report": r"broker-a-[23] is the master", "--real": r"mq1 is isolated.*broker-a-[23] is the master"},
}
# The code blocks that a page tells its reader to save.
SAVED = {"java": "Hello.java", "json": "failover.json"}


@pytest.fixture(scope="module")
def jars() -> Path:
    """Its scope makes pytest download them before a test enters its private network."""
    return sdks.remoting_jars()


@pytest.fixture(autouse=True)
def default_ports():
    """A private network, or else a check that no local cluster would be affected."""
    with namespaces.private_network() if namespaces.is_available() else contextlib.nullcontext():
        try:
            socket.create_server(("127.0.0.1", 9876)).close()
        except OSError:
            pytest.fail("port 9876 is in use, and a private network namespace is not available")
        yield


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", (ROOT / page).read_text(encoding="utf-8"), re.M | re.S)


def run(command: str) -> str:
    result = subprocess.run(["timeout", "-k", "5", str(TIMEOUT_SECONDS), "bash", "-o", "pipefail", "-c", command],
                            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if result.returncode != (NOTHING_CONSUMED if "--idle-exit" in command else 0):
        pytest.fail(f"exit code {result.returncode}: {command}\n{result.stdout}{result.stderr}")
    return result.stdout


def check(command: str, expected: list[str], patterns: dict[str, str]) -> None:
    output = run(command)
    missing = [line for line in expected if line not in output.splitlines()]
    missing += [pattern for key, pattern in patterns.items() if key in command and not re.search(pattern, output, re.S)]
    if missing:
        pytest.fail(f"{command}\nexpected {missing} in:\n{output}")


def run_examples(cluster: Cluster, examples: list[list[str]], patterns: dict[str, str]) -> None:
    jobs = []
    for command, *expected in examples:
        if "cluster start" in command:
            cluster.callback(subprocess.run, ["bash", "-c", command.replace("cluster start", "cluster stop")], capture_output=True)
        if command.endswith("&"):
            jobs.append(cluster.start("node", program="bash", arguments=["-c", f"exec {command[:-1]}"], ready="broker-ready"))
        elif command == "kill %1; wait":
            jobs[0].stop()
        else:
            check(command, expected, patterns)
        print(f"ok: {command}", flush=True)


@pytest.mark.parametrize("page", PAGES)
def test_examples(page: str, jars: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each page starts in a new temporary directory."""
    assert Path(PROGRAM).is_file(), f"{PROGRAM} is missing: build it, or set CAFMQ"
    examples = [text.splitlines() for block in blocks(page, "console") for text in re.split(r"^\$ ", block, flags=re.M)[1:]]
    for key in PAGES[page]:
        assert any(key in example[0] for example in examples), f"{page} has no example of {key}"
    monkeypatch.setenv("PATH", "build", prepend=":")  # relative to that directory
    with Cluster(seconds=TIMEOUT_SECONDS) as cluster:
        cluster.enter_context(contextlib.chdir(cluster.folder))
        monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Duser.home={cluster.folder}")  # the client writes its logs there
        Path("build").mkdir()
        Path("build/cafmq").symlink_to(PROGRAM)
        Path("lib").symlink_to(jars)
        shutil.copytree(ROOT / "config", "config")
        for language, name in SAVED.items():
            for text in blocks(page, language):
                Path(name).write_text(text, encoding="utf-8")
        run_examples(cluster, examples, PAGES[page])


@pytest.mark.parametrize("page", ["README.md", "docs/client-actors.md"])
def test_the_actor_program_is_the_example_that_runs(page):
    program = (ROOT / "examples/actor_client/actor_client.cpp").read_text()
    assert blocks(page, "cpp")[0] == program
    assert program.count("\n") <= 35


@pytest.mark.parametrize("page", ["README", "docs/tutorial"])
def test_the_translation_has_the_same_commands(page):
    assert blocks(f"{page}.zh-CN.md", r"\w+") == blocks(f"{page}.md", r"\w+") != []
