"""The plans of `site promote`, compared with what then happens."""

import pytest
from harness.waiting import wait_for
from recovery_test import SmallSites


@pytest.fixture
def sites():
    with SmallSites() as made:
        yield made


def test_site_moves_do_what_their_plans_say(sites):
    sites.boot()
    plan = sites.ask("site promote west --dry-run")[0]["plan"]
    assert [(one["subject"], one["field"], one["after"]) for one in plan["steps"]] == [("broker broker-a", "active site", "west")]
    assert not plan["losses"]
    moved, = sites.ask("site promote west")
    assert (moved["plan"], moved["result"]["state"], moved["wasActive"], moved["loss"]) == (plan, "done", False, "none")
    assert not sites.ask("site promote west --dry-run")[0]["plan"]["steps"]

    sites.await_copy("east")
    sites.each("east", "stop")
    sites.cafmq("produce orders -n", sites.servers["west"], text="not copied")
    sites.each("west", "kill")
    sites.each("east", "start")
    wait_for(lambda: sites.run("site promote east --force --dry-run", code=None).returncode == 0, "east runs", interval=0.3)
    loss, = sites.ask("site promote east --force --dry-run")[0]["plan"]["losses"]
    assert (loss["kind"], loss["accuracy"]) == ("uncopied", "unknown")
    forced, = sites.ask("site promote east --force")
    assert (forced["plan"]["losses"][0]["kind"], forced["result"]["state"], forced["loss"]) == ("uncopied", "done", "atLeast")
    assert sites.stored("orders") == ["copied"]
