"""The pins in a released controller's state. It is not in old_store_test.py, because the first move of a master takes 30 s."""

import re

import pytest
from cluster_fixture import REPLICAS, Elections
from fixture import HERE, unpack
from harness.waiting import wait_for


@pytest.mark.single_loop
@pytest.mark.parametrize("archive", sorted(HERE.glob("clusters/*.tar.xz")), ids=lambda path: path.name.partition(".")[0])
def test_only_the_unpinned_master_moves(cluster, archive):
    """All masters are on one machine, and of several that may move, the first in alphabetical order does."""
    unpack(archive, cluster.folder, "--strip-components=1", "elections")
    elections = Elections(cluster, 600)
    for name, count in REPLICAS.items():
        elections.start(name, *range(1, count + 1))
    moved = wait_for(lambda: re.findall(r"the master of (\S+) moves", elections.controller.log()), "a move", 90, 1)
    assert moved == ["unpinned"]
