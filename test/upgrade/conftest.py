"""The former release, for the tests of a live upgrade."""

import filecmp
import subprocess

import pytest
from harness import sdks
from harness.commands import PROGRAM, ROOT
from harness.controlled import ControlledCluster


@pytest.fixture(scope="session")
def old(options):
    program = options.old or subprocess.check_output([ROOT / ".ci/last-release"], text=True).strip()
    assert not filecmp.cmp(program, PROGRAM, shallow=False), "the old and the new program are the same"
    return program


@pytest.fixture
def old_cluster(old):
    with ControlledCluster(old) as cluster:
        cluster.boot()
        yield cluster


@pytest.fixture
def java(old_cluster):
    return [*sdks.JAVA, *sdks.compile_java(old_cluster.folder, sdks.remoting_jars(), ROOT / "test/clients/java/Soak.java")]
