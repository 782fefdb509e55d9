"""Runs the commands of mqadmin.txt, and checks their output or the state that they leave."""

import base64
import os
import re
import subprocess
from pathlib import Path

from harness.waiting import poll

STATE_SECONDS = 15  # routes and indexes follow a change asynchronously


class Session:
    def __init__(self, tools, program, placeholders):
        self.tools, self.program, self.placeholders = tools, program, placeholders

    def fill(self, text):
        for name, value in self.placeholders.items():
            text = re.sub(rf"\b{name}\b", value, text)
        return text

    def mqadmin(self, command):
        """Returns the outcome and the output."""
        print(self.fill(command), file=self.tools.stdin, flush=True)
        for line in self.tools.stdout:
            if line.startswith("RESULT\t"):
                _, outcome, output = line.split("\t")
                return outcome, base64.b64decode(output).decode(errors="replace")
        raise RuntimeError(f"mqadmin exited during {command}")

    def read(self, queries):
        return [self.read_one(query) for query in queries.split("; ")][-1]

    def read_one(self, query):
        first, *rest = self.fill(query).split()
        if first == "file":
            return Path(rest[0]).read_text() if Path(rest[0]).exists() else ""
        if first == "cafmq":
            return subprocess.run([self.program, *rest, "--json", "-n", self.placeholders["NAME_SERVER"]], text=True, timeout=60,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout
        return self.mqadmin(query)[1]

    def matches(self, pattern, text):
        return re.search(self.fill(pattern), " ".join(text.split()))

    def problem(self, expected, command, *check):
        """What is wrong with one line of mqadmin.txt, or None."""
        query, pattern = (None, None, *check)[-2:]
        if expected == "works" and not pattern:
            return "is listed as working without a check"
        if expected == "works" and query and self.matches(pattern, self.read(query)):
            return f"proves nothing: /{pattern}/ matches before the command"
        outcome, output = self.mqadmin(command)
        if not outcome.startswith("success" if expected == "works" else expected):
            return f'expected "{expected}", got "{outcome}"'

        def has_changed():
            nonlocal output
            output = self.read(query)
            return self.matches(pattern, output)

        if query:
            poll(has_changed, STATE_SECONDS, 0.5)
        if pattern and not self.matches(pattern, output):
            return f"/{pattern}/ is not in: {' '.join(output.split())[:1000]}"
        return None


def check(tools_command, program, **placeholders):
    """Returns a description of each failure."""
    lines = Path(__file__).with_suffix(".txt").read_text().splitlines()
    rows = [line.split("\t") for line in lines if line and not line.startswith("#")]
    with subprocess.Popen(tools_command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace",
                          env=dict(os.environ, NAME_SERVER=placeholders["NAME_SERVER"])) as tools:
        session = Session(tools, program, placeholders)
        failures = [f"mqadmin {row[1]}: {problem}" for row in rows if (problem := session.problem(*row))]
    print(f"mqadmin: {len(rows) - len(failures)} passed, {len(failures)} failed", flush=True)
    return failures
