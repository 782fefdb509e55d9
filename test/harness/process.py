"""Programs that run in the background, and die with their parent."""

import collections
import ctypes
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from harness.waiting import wait_for

PR_SET_PDEATHSIG = 1
LAST_LINES_MAX = 400
T = TypeVar("T")
_prctl = ctypes.CDLL(None).prctl


def die_with_parent() -> None:
    """For `preexec_fn`, so that a killed test leaves no server behind. To the kernel, the parent is the calling thread."""
    _prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Process:
    """What a Node and a Child have in common. `seconds` limits a stop."""

    def __init__(self, name: str, seconds: float) -> None:
        self.name, self._seconds = name, seconds
        self.started = 0.0  # time.monotonic()
        self._process: subprocess.Popen[Any] | None = None

    def _launch(self, command: Sequence[object], **options: Any) -> None:
        on_main_thread = threading.current_thread() is threading.main_thread()
        usual: dict[str, Any] = {"stdin": subprocess.DEVNULL, "preexec_fn": die_with_parent if on_main_thread else None}
        self.started = time.monotonic()
        self._process = subprocess.Popen([str(word) for word in command], **usual | options)

    def tail(self, count: int = 15) -> str:
        """The last lines of its output."""
        raise NotImplementedError

    @property
    def process(self) -> subprocess.Popen[Any]:
        assert self._process, f"{self.name} was never started"
        return self._process

    @property
    def pid(self) -> int:
        return self.process.pid

    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def wait_for(self, condition: Callable[[], T | None], what: str, seconds: float = 60, interval: float = 0.01) -> T:
        """As waiting.wait_for, but it fails as soon as this process has exited."""
        def checked() -> T | None:
            was_running = self.running()
            if not (result := condition()) and not was_running:
                raise AssertionError(f"{what}: {self.name} exited with {self.process.returncode}:\n{self.tail()}")
            return result
        return wait_for(checked, lambda: f"{what}:\n{self.tail()}", seconds, interval)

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
            pass
        self.kill()
        return int(self.process.returncode)

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()


class Child(Process):
    """A running program whose output is read as it comes. Its last lines are in `lines`.

    A thread calls `on_line` with time.monotonic() and each line. `options` go to Popen."""

    def __init__(self, command: Sequence[object], *, on_line: Callable[[float, str], object] | None = None, **options: Any) -> None:
        super().__init__(os.path.basename(str(command[0])), seconds=15)
        self.lines: collections.deque[str] = collections.deque(maxlen=LAST_LINES_MAX)
        self._launch(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", **options)
        self._reader = threading.Thread(target=self._read, args=[on_line], daemon=True)
        self._reader.start()

    def _read(self, on_line: Callable[[float, str], object] | None) -> None:
        assert self.process.stdout
        with self.process.stdout as output:
            for line in output:
                self.lines.append(text := line.rstrip("\n"))
                if on_line:
                    on_line(time.monotonic(), text)

    def wait(self, seconds: float) -> int:
        """The exit code. It is killed when the time is over, which is a failure."""
        try:
            return int(self.process.wait(seconds))
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} has not exited after {seconds:g} s:\n{self.tail()}") from None
        finally:
            self.kill()

    def kill(self) -> None:
        """Afterwards all its lines have been read."""
        super().kill()
        self._reader.join(5)

    def tail(self, count: int = 5) -> str:
        if not self.running():
            self._reader.join(5)
        return "\n".join(list(self.lines)[-count:])
