"""File systems that stall. They need root."""

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.commands import expect


@contextlib.contextmanager
def frozen(disk: Path, seconds: float) -> Iterator[None]:
    """Again and again, so that each write waits up to `seconds`. It also ends with this process, however that exits."""
    expect(disk.is_mount(), f"{disk} has no file system of its own")
    script = f"""trap '' PIPE
        until [ "$status" = 1 ]; do # the end of its input
          fsfreeze --freeze "$0" || exit
          echo 2>/dev/null; read -rt {seconds}; status=$?
          fsfreeze --unfreeze "$0"; sleep 0.02
        done"""
    with subprocess.Popen(["bash", "-c", script, disk], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as freezer:
        expect(freezer.stdout and freezer.stdout.readline(), "the file system cannot be frozen")
        yield
