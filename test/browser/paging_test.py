"""Searches and lists of messages in Chromium: their pages, their gaps, and what users type."""

import pytest
from browser import Browser, By, Keys
from harness import ports
from stage import Stage

HEX_KEY = "0123456789ABCDEF0123456789ABCDEF"


class Console:
    def __init__(self, stage, browser):
        self.stage, self.browser = stage, browser

    def open(self, address):
        self.browser.open(f"{self.stage.nodes['alone'].ready['console']}/#/{address}")

    def search(self, **values):
        for name, value in values.items():
            field = self.browser.driver.find_element(By.CSS_SELECTOR, f"main input[name={name}]")
            field.clear()
            field.send_keys(value)
        self.browser.press(Keys.ENTER)

    def bodies(self):
        return self.browser.run("return [...document.querySelectorAll('main tbody th')].map((one) => one.textContent)")

    def see_bodies(self, wanted):
        self.browser.until(lambda: self.bodies() == wanted, f"the list is not {wanted[:3]} and {len(wanted) - 3} more")

    def value(self, name):
        return self.browser.run(f"return document.querySelector('main input[name={name}]').value")


def orders(numbers):
    return [f"order {number}" for number in numbers]


@pytest.fixture(scope="module")
def console():
    with Stage() as stage, Browser() as browser:
        stage.start_alone()
        for topic in ("orders", "bills"):
            stage.run(f"topic create {topic} --queues 1")
        stage.send("orders", "\n".join(orders(range(250))), "--key", "customer-7", "--mode", "async")
        yield Console(stage, browser)


def test_a_key_is_listed_to_its_end(console):
    console.open("messages?topic=orders&key=customer-7")
    for newest in (249, 149):
        console.see_bodies(orders(range(newest, newest - 100, -1)))
        console.browser.see("There are more", ".pager")
        console.browser.click("Older →")
    console.see_bodies(orders(range(49, -1, -1)))
    console.browser.see("End of the list", ".pager")
    console.browser.driver.back()
    console.see_bodies(orders(range(149, 49, -1)))
    console.search(text="order 0")
    console.see_bodies(["order 0"])
    assert console.browser.complaints() == []


def test_a_queue_is_read_in_both_directions(console):
    console.open("messages?topic=orders&broker=broker-a&queue=0&offset=120")
    console.see_bodies(orders(range(120, 220)))
    console.browser.click("Next →")
    console.see_bodies(orders(range(220, 250)))
    console.browser.click("← First page")
    console.browser.click("← Older")
    console.see_bodies(orders(range(20, 120)))


def test_a_mistake_keeps_the_form(console):
    console.open("messages")
    console.search(topic="order")
    console.browser.see("does not exist", "main [role=alert]")
    console.search(topic="orders ", queue="broker-a/9")
    console.browser.see("no queue 9", "main [role=alert]")
    console.browser.driver.back()
    console.browser.until(lambda: (console.value("topic"), console.value("queue")) == ("order", ""), "the form is stale")
    console.browser.complaints()  # of the refusals


def test_keys_and_ids_without_a_topic(console):
    sent = console.stage.send("bills", "first\nsecond\n", f"--key={HEX_KEY} -n1")
    for key in (HEX_KEY, "-n1"):
        console.open("messages")
        console.search(key=key)
        console.see_bodies(["second", "first"])
    console.search(key=f"{sent[0]['msgId'].lower()} ")
    console.browser.see(sent[0]["msgId"], "main .heading")
    console.browser.driver.back()
    console.see_bodies(["second", "first"])


def test_enter_straight_after_typing(console):
    console.open("messages")
    box = console.browser.driver.find_element(By.ID, "find")
    box.send_keys("orders")
    console.browser.see("orders", "#found")
    box.send_keys(Keys.CONTROL, "a", Keys.NULL, "bills", Keys.ENTER)
    console.browser.until(lambda: console.browser.run("return location.hash") == "#/topic?topic=bills", "another result opens")


def test_timers_are_paged_and_recalled(console):
    console.stage.send("bills", "\n".join(orders(range(130))), "--key=-n2", "--delay", "1h")
    console.open("timers?topic=bills&key=-n2")
    console.browser.click("List all, page by page")
    console.browser.click("Next →")
    console.see_bodies(orders(range(100, 130)))
    console.browser.click("Recall by key")
    console.browser.see("130 scheduled messages will never be delivered", "dialog .loss")
    assert len(console.stage.ask("message scheduled bills --all")) == 130
    console.browser.click("Recall them")
    console.browser.see("Z", "#told")
    console.stage.run("message scheduled bills", code=3)


def test_a_missing_broker_is_not_an_empty_result(console):
    other = console.stage.start("other", {
        "broker": {"brokerName": "broker-b", "listenPort": ports.free_port((-2, 1)), "namesrvAddr": console.stage.address},
        "store": {"storePathRootDir": "other"}})
    console.stage.run("topic create parcels")
    other.kill()
    console.open("messages?topic=parcels&key=lost")
    console.browser.see("broker-b", "main .notice.bad")
    console.browser.see("No match in what could be read", "main")
