"""The last release that had no protocol version, for the tests of the upgrade from it."""

import subprocess

import pytest
from harness.commands import ROOT
from packages import RELEASE_1_4


@pytest.fixture(scope="session")
def release_1(options):
    """Its program."""
    return options.old or subprocess.check_output([ROOT / ".ci/last-release", RELEASE_1_4], text=True).strip()
