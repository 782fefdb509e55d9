"""One server process, which can be stopped and started again."""

import ctypes
import json
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from harness.commands import PROGRAM, Json, expect
from harness.waiting import wait_for

READY_EVENT = r'(?m)^\{.*"event":"ready".*\n'
PR_SET_PDEATHSIG = 1
_prctl = ctypes.CDLL(None).prctl


def die_with_parent() -> None:
    """For `preexec_fn`, so that a killed test leaves no server behind. To the kernel, the parent is the calling thread."""
    _prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Node:
    """It runs in `folder`, and appends its output to NAME.log there.

    Without `arguments` it is `cafmq node` with the settings in `file`. Another server needs `ready`, a pattern for its output.
    `wrapper` is a command that executes the program, such as prlimit. `options` go to Popen."""

    def __init__(self, name: str, folder: Path | str, arguments: Sequence[object] = (), *, program: Path | str = PROGRAM,
                 file: Path | str | None = None, wrapper: Sequence[str] = (), ready: str = READY_EVENT, seconds: float = 60,
                 **options: Any) -> None:
        self.name, self.folder, self.program, self.wrapper = name, Path(folder), program, wrapper
        self.file = Path(file or self.folder / f"{name}.json")
        self.store = self.folder / name  # by convention; the settings must name it
        self.ready: Json = {}  # the event of its last start, with its addresses
        self._arguments = arguments or ["node", "--config", self.file, "--json"]
        self._log = self.folder / f"{name}.log"
        self._pattern, self._seconds = ready, seconds
        self._options: Json = {"stdin": subprocess.DEVNULL} | options
        self._process: subprocess.Popen[bytes] | None = None

    def configure(self, settings: Json) -> "Node":
        self.file.write_text(json.dumps(settings))
        return self

    def edit(self, section: str, **keys: object) -> None:
        settings = json.loads(self.file.read_text())
        settings[section].update(keys)
        self.configure(settings)

    def start(self) -> "Node":
        """Returns when it is ready."""
        expect(not self.running(), f"{self.name} is already running")
        on_main_thread = threading.current_thread() is threading.main_thread()
        with self._log.open("ab") as log:
            begin = log.tell()
            self._process = subprocess.Popen([*self.wrapper, self.program, *map(str, self._arguments)], cwd=self.folder, stdout=log,
                                             stderr=log, preexec_fn=die_with_parent if on_main_thread else None, **self._options)

        def ready_line() -> re.Match[str] | None:
            if not self.running():
                raise AssertionError(f"{self.name} exited with {self.process.returncode}:\n{self.tail()}")
            return re.search(self._pattern, self._log.read_bytes()[begin:].decode(errors="replace"))

        try:
            line = wait_for(ready_line, lambda: f"the start of {self.name}:\n{self.tail()}", self._seconds, 0.01)[0]
        except BaseException:
            self.kill()
            raise
        self.ready = json.loads(line) if self._pattern == READY_EVENT else {}
        return self

    @property
    def process(self) -> subprocess.Popen[bytes]:
        assert self._process, f"{self.name} was never started"
        return self._process

    @property
    def pid(self) -> int:
        return self.process.pid

    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def terminate(self, seconds: float | None = None) -> int:
        """Sends SIGTERM, and SIGKILL when the time is over. Returns the exit code."""
        self.process.terminate()
        self.resume()
        try:
            self.process.wait(seconds or self._seconds)
        except subprocess.TimeoutExpired:
            self.kill()
        return self.process.returncode

    def stop(self, seconds: float | None = None) -> None:
        """It must exit in time, and with 0."""
        code = self.terminate(seconds)
        expect(code == 0, f"{self.name} did not stop cleanly, but with {code}:\n{self.tail()}")

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def wipe(self) -> None:
        """It dies and loses its store."""
        self.kill()
        shutil.rmtree(self.store)

    def log(self) -> str:
        return self._log.read_text(errors="replace") if self._log.exists() else ""

    def tail(self, count: int = 15) -> str:
        return "\n".join(self.log().splitlines()[-count:])
