"""When a side counts as warm, and which rows the manual gets."""

import pathlib
import re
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


def test_the_last_column_is_the_ratio_of_the_default():
    unsynced = {"name": "sent", "unit": "msg/s", "ours": 12, "peerName": "Peer", "peer": 4, "default": 6}
    synced = unsynced | {"ours": 8, "default": None}
    assert performance_page.table([unsynced, synced]).endswith("| 4 | 3 | 1.5 |\n| sent | msg/s | 8 | Peer | 4 | 2 | 2 |\n")


@pytest.mark.parametrize("readme", performance_page.READMES, ids=lambda path: path.name)
def test_a_readme_has_the_ratios_of_the_manual(readme):
    text, page = readme.read_text(), (performance_page.DOCS / "performance.md").read_text()
    blank, count = re.subn(r"-->[\d.]+<!--/-->", "--><!--/-->", text)
    assert count >= 2
    assert performance_page.with_headlines(blank, page) == text


def test_the_manual_gets_about_fifteen_rows():
    groups = runpy.run_path(str(pathlib.Path(ROOT) / "bench/deployed"))["GROUPS"]
    rows = [{"group": group, "name": one.name} for group, cases in groups.items() for one in cases]
    assert len(performance_page.manual_rows(rows)) == 16
