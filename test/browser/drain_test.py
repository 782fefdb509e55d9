"""The console's dialog for a drain shows the plan before it changes anything."""

from browser import Browser
from harness.waiting import wait_for
from stage import Stage


def test_the_dialog_shows_the_drain_before_it_begins():
    with Stage() as stage, Browser() as browser:
        stage.start_cluster()

        def is_draining():
            return bool(stage.ask("cluster drain broker-b --cancel --dry-run")[0]["plan"]["steps"])
        browser.open(f"{stage.nodes['name-server-1'].ready['console']}/#/broker?address={stage.masters()['broker-b']['address']}")
        browser.click("Drain it")
        browser.see("broker-b will stop accepting messages, and move its timers, retries and dead letters to broker-a", "dialog .plan")
        browser.see("drainTo", "dialog .plan .steps")
        assert not is_draining()
        browser.click("Drain it", "dialog")
        wait_for(is_draining, "the drain has begun")
        assert stage.ask("cluster drain broker-b --no-wait")[0]["target"] == "broker-a"
