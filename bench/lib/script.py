"""What the benchmarks' scripts have in common: two options, and their exit codes."""

import argparse
import os
import resource
import signal
import sys
import tempfile
from collections.abc import Callable

from harness.commands import PROGRAM
from lib.processes import FAILURES, BenchError

# For a single node: beside a peer that does not sync, or where the time of syncs would hide the cost of a feature.
NO_SYNC = "store.flushDiskType=ASYNC_FLUSH"


def add_options(parser: argparse.ArgumentParser, *, work: bool = True) -> None:
    parser.add_argument("--program", type=os.path.abspath, default=PROGRAM, help="the built cafmq (default: CAFMQ, or build/cafmq)")
    if work:
        parser.add_argument("--work", metavar="DIR", type=os.path.abspath, default=tempfile.gettempdir(),
                            help="where stores are written (a real disk, not tmpfs)")


def require_built(program: str) -> None:
    if not os.path.exists(program):
        raise BenchError(f"{program} is not built; build it first, then run again")


def allow_all_files() -> None:
    """Raises the limit of open files to its maximum."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def run(main: Callable[[], int | None]) -> None:
    """Exits with the result of `main`, with 1 after a failure, and with 130 after an interruption."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that servers are killed and their stores deleted
    try:
        sys.exit(main())
    except FAILURES as error:
        print(error, file=sys.stderr)
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit(130)
