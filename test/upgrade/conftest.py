"""The former release, for the tests of a live upgrade."""

import pytest
from harness import sdks
from harness.commands import ROOT
from harness.controlled import ControlledCluster


@pytest.fixture
def old_cluster(old):
    with ControlledCluster(old) as cluster:
        cluster.boot()
        yield cluster


@pytest.fixture
def java(old_cluster):
    return [*sdks.JAVA, *sdks.compile_java(old_cluster.folder, sdks.remoting_jars(), ROOT / "test/clients/java/Soak.java")]
