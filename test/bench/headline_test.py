"""When a side counts as warm, and which rows the manual gets."""

import pathlib
import runpy

import performance_page
import pytest
from harness.commands import ROOT
from lib.warmth import Window, is_warm


@pytest.mark.parametrize(("rates", "compiler_share", "expected"), [
    ([10, 100, 104, 99, 103], 0.01, True),
    ([100, 100, 100], 0.01, False),
    ([100, 105, 110, 115], 0.01, False),
    ([100, 100, 100, 100], 0.3, False),
    ([0, 0, 0, 0], 0, False)])
def test_a_side_is_warm_when_its_compilers_are_idle_and_its_rate_is_level(rates, compiler_share, expected):
    assert is_warm([Window(rate, compiler_share) for rate in rates]) == expected


def test_the_range_of_a_ratio_pairs_the_extreme_rounds():
    row = {"name": "sent", "unit": "msg/s", "ours": 12, "oursRange": [10, 16],
           "peerName": "Peer", "peer": 4, "peerRange": [2, 5], "ratio": 3}
    assert performance_page.table([row]).endswith("| 3 (2 to 8) |\n")


def test_the_table_marks_a_side_that_was_not_warm():
    row = {"name": "sent", "unit": "msg/s", "ours": 12, "oursColdShare": None, "peerName": "Peer", "peer": 4, "peerColdShare": 0.2,
           "ratio": 3}
    assert performance_page.table([row]).endswith("| 12 | Peer | 4; not warm, JIT 20 % | 3 |\n")


def test_the_manual_gets_about_fifteen_rows():
    groups = runpy.run_path(str(pathlib.Path(ROOT) / "bench/deployed"))["GROUPS"]
    rows = [{"group": group, "name": one.name} for group, cases in groups.items() for one in cases]
    assert len(performance_page.manual_rows(rows)) == 16
