"""A node that several benchmarks start, stop and start again."""

import json
import time
import urllib.request

from harness import ports
from lib.processes import MeasuredNode

START_SECONDS = 60


class Node:
    """A name server and a broker in one process."""

    def __init__(self, program, directory):
        self._program = str(program)
        self._directory = directory
        self.store = f"{directory}/store"
        self._port = ports.free_port()
        self.broker_port = ports.free_port()
        self.name_server = f"{ports.LOOPBACK}:{self._port}"
        self.console = None  # its address, while it runs
        self.child = None

    def start(self, *settings):
        """Returns after how many seconds it serves. A setting is KEY=VALUE."""
        begun = time.monotonic()
        self.child = MeasuredNode("node", self._directory, [
            "standalone", "--data", self.store, "--json",
            "--set", f"namesrv.listenPort={self._port}", "--set", f"broker.listenPort={self.broker_port}",
            "--set", "console.listenPort=0", *(word for one in settings for word in ("--set", one))], program=self._program).start()
        self.console = self.child.ready["console"]
        return time.monotonic() - begun

    def command(self, *words):
        return [self._program, *words, "-n", self.name_server]

    def page(self, path):
        """What the console sends to a browser, which offers to take it compressed."""
        request = urllib.request.Request(self.console + path, headers={"Accept-Encoding": "gzip, deflate, br"})
        with urllib.request.urlopen(request, timeout=START_SECONDS) as answer:
            return answer.read()

    def text(self, path):
        with urllib.request.urlopen(self.console + path, timeout=START_SECONDS) as answer:
            return answer.read().decode()

    def answer(self, path):
        """The JSON of a page."""
        with urllib.request.urlopen(self.console + path, timeout=START_SECONDS) as answer:
            return json.load(answer)
