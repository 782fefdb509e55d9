"""The pages and dialogs of the cluster, its settings and its users, also while brokers are missing."""

import pytest
from browser import DESK, PHONE, Browser, By, Keys
from harness import ports, traffic
from harness.cluster import SECRET, SMALL_STORE
from harness.waiting import wait_for
from stage import Stage


@pytest.fixture(scope="module")
def browser():
    with Browser() as result:
        yield result


@pytest.fixture(autouse=True)
def _fresh_browser(browser):
    yield
    browser.driver.get("about:blank")
    browser.come_as()
    browser.resize(DESK)


def values(stage, key):
    return {one["address"]: one["value"] for one in stage.ask("config get", key)}


class TestOneNode:
    @pytest.fixture(scope="class")
    @classmethod
    def stage(cls):
        with Stage() as stage:
            stage.home = stage.start_alone(store=SMALL_STORE | {
                "tieredStoreFilePath": str(stage.folder / "tier"), "tieredStoreFileReservedTime": 240}).ready["console"]
            stage.run("topic create orders --queues 1")
            stage.run("group set billing")
            stage.run("group reset billing --topic orders --to first")
            stage.run("produce orders --count 30")
            yield stage

    def test_a_setting_shows_its_loss_first(self, stage, browser):
        browser.open(f"{stage.home}/#/settings", "Settings")
        browser.click("Change a setting")
        browser.fill("Setting", "brokerPermission")
        browser.fill("Value", "2")
        browser.see("30 of group billing", "dialog .loss")
        browser.click("Cancel")
        assert set(values(stage, "brokerPermission").values()) == {"6"}

    def test_settings_are_those_in_effect(self, stage, browser):
        stage.run("config set logLevel=warn deleteFileBatchMax=3")
        for source in ("", "?of=node"):
            browser.open(f"{stage.home}/#/settings{source}", "Settings")
            browser.see("node.logLevel", "main")
            shown = {row[0].partition("\n")[0]: row[1] for row in browser.rows("Settings")}
            assert (shown["node.logLevel"], shown["store.deleteFileBatchMax"].split()[0]) == ("warn", "3")

    def test_tier_and_lanes(self, stage, browser):
        address = stage.masters()["broker-a"]["address"]
        browser.open(f"{stage.home}/#/broker?address={address}")
        browser.see(str(stage.folder / "tier"), "main")
        browser.see("10d", "main")
        browser.open(f"{stage.home}/#/topic?topic=orders", "orders")
        browser.see("10d", ".figures")
        stage.run("group lane create billing canary --percent 5")
        browser.open(f"{stage.home}/#/group?group=billing", "billing")
        browser.see("canary", "section[aria-label=Lanes]")
        assert [row[2].replace(" ", "")[:2] for row in browser.rows("Lanes") if row[0] == "canary"] == ["5%"]

    @pytest.mark.parametrize("size", [PHONE, (700, 900)])
    def test_a_small_screen_hides_nothing(self, stage, browser, size):
        stage.run("topic create clicks --queues 1")
        consumer = stage.client("consume", "clicks", "--group", "analytics", "--from", "first")
        browser.resize(size)
        for page, table, text in (("group?group=analytics", "Queues", f"process {consumer.pid}"),
                                  ("settings?all=true", "Settings", str(stage.folder / "tier")), ("", "Brokers", "127.0.0.1")):
            browser.open(f"{stage.home}/#/{page}")
            browser.until(lambda label=table, wanted=text: wanted in str(browser.rows(label)), f"{table} lacks {text}", 30)
            assert browser.run("return [...document.querySelectorAll('.table')].filter((one) => one.scrollWidth > one.clientWidth)"
                               ".map((one) => one.querySelector('caption').textContent)") == []
        consumer.terminate()
        consumer.wait()

    def test_back_closes_the_dialog_and_restores_the_field(self, stage, browser):
        browser.open(f"{stage.home}/#/settings", "Settings")
        browser.click("All")
        box = browser.driver.find_element(By.CSS_SELECTOR, "main input[type=search]")
        box.send_keys("flush")
        browser.see_no("listenPort", "main")
        browser.driver.back()
        browser.see("listenPort", "main")
        assert box.get_property("value") == ""
        browser.click("All")
        browser.click("Change a setting")
        browser.driver.back()
        browser.until(lambda: not browser.text("dialog"), "the dialog is still open")

    def test_a_refusal_is_no_outage(self, stage, browser):
        browser.open(f"{stage.home}/#/topic?topic=ordres", "ordres")
        assert browser.text("#silence") == ""
        assert browser.driver.title == "ordres · CafMQ"


class TestReplicas:
    """The tests run in their order."""

    @pytest.fixture(scope="class")
    @classmethod
    def stage(cls):
        with Stage() as stage:
            stage.start_cluster()
            stage.home = stage.nodes["name-server-1"].ready["console"]
            stage.run("topic create orders")
            stage.run("group set billing")
            yield stage

    def test_the_page_of_a_broker_changes_only_that_broker(self, stage, browser):
        address = stage.masters()["broker-b"]["address"]
        browser.open(f"{stage.home}/#/broker?address={address}", "broker-b")
        browser.click("Settings", "main")
        browser.click("Change a setting")
        browser.fill("Setting", "minInSyncReplicas")
        browser.fill("Value", "7")
        browser.see("broker-b will refuse all sends", "dialog .plan")
        assert "broker-a" not in browser.text("dialog .plan")
        browser.fill("Setting", "logLevel")
        browser.fill("Value", "warn")
        browser.see(address, "dialog .steps")
        browser.click("Change it")
        browser.see("warn", "#told")
        assert [one for one, level in values(stage, "logLevel").items() if level == "warn"] == [address]

    def test_promotion_and_controllers_show_their_plans(self, stage, browser):
        slave = stage.masters()["broker-b"]["slaves"][0]["address"]
        browser.open(f"{stage.home}/#/broker?address={slave}", "broker-b")
        browser.click("Make it the master")
        browser.see(slave, "dialog .steps")
        browser.click("Make it the master", "dialog")
        browser.see("is the master of broker-b now", "#told")
        assert stage.masters()["broker-b"]["address"] == slave
        browser.open(f"{stage.home}/#/")
        browser.click("Remove")
        browser.see("tolerate fewer failures: 0 instead of 1", "dialog .plan")
        browser.press(Keys.ESCAPE)
        browser.until(lambda: not browser.text("dialog"), "Escape does not close the dialog")
        assert sum("controller" in one for one in stage.show()) == 3

    def test_missing_brokers_stay_visible(self, stage, browser):
        status = stage.masters()["broker-a"]
        stage.nodes[f"broker-a-{status['member']}"].kill()
        wait_for(lambda: stage.masters().get("broker-a", status)["address"] != status["address"], "a failover")
        for number in (2, 3):
            stage.nodes[f"name-server-{number}"].kill()
        browser.open(f"{stage.home}/#/")
        browser.see("The controllers have no leader", "main", 30)
        browser.see("of 4 brokers answer", "main")
        assert any(status["address"] in row for row in browser.rows("Brokers"))

        for name, node in stage.nodes.items():
            if name.startswith("broker"):
                node.kill()
        browser.see("DefaultCluster: 0 of 4 brokers answer", "main", 30)
        for page, what in (("groups", "groups"), ("clients", "clients"), ("settings", "settings"), ("access", "users")):
            browser.open(f"{stage.home}/#/{page}")
            browser.see(f"The {what} are unknown", "main")
        browser.open(f"{stage.home}/#/settings?of=node")
        browser.see("controller.controllerPeers", "main")

    def test_forgetting_shows_its_loss_first(self, stage, browser):
        for name in ("name-server-2", "name-server-3", "broker-a-1", "broker-a-2"):
            stage.nodes[name].start()
        wait_for(lambda: "broker-a" in stage.masters(), "broker-a is back", 60)
        first, second = (stage.nodes[f"broker-b-{number}"].ready["broker"] for number in (1, 2))
        browser.open(f"{stage.home}/#/broker?address={first}", "broker-b")
        browser.click("Forget it")
        browser.see(f"Forget the replica of broker-b at {first}?", "dialog")
        browser.click("Cancel")
        browser.click("Forget broker-b")
        browser.see("an unknown number of unread messages", "dialog .loss")
        assert first in browser.text("dialog .steps")
        assert second in browser.text("dialog .steps")
        browser.click("Forget them")
        browser.see("forgot broker-b", "#told")
        assert "broker-b" not in stage.cafmq("cluster show", code=None)


@pytest.mark.usefixtures("java_traffic")
class TestUsers:
    @pytest.fixture(scope="class")
    @classmethod
    def stage(cls):
        with Stage() as stage:
            port = ports.free_port()
            stage.address = f"127.0.0.1:{port}"
            node = stage.add("alone", {"namesrv": {"listenPort": port}, "broker": {"listenPort": ports.free_port((-2, 1))},
                                       "store": SMALL_STORE, "console": {"listenPort": ports.free_port()}})
            stage.secure()
            stage.home = node.start().ready["console"]
            stage.password = (stage.security / "admin-password").read_text().strip()
            stage.run("topic create orders")
            yield stage

    def test_a_read_only_user_is_offered_no_change(self, stage, browser):
        stage.add_user("reader", "* Get,List")
        stage.run("group set billing")
        browser.come_as("reader", SECRET)
        broker = stage.masters()["broker-a"]["address"]
        for page in ("topics", "topic?topic=orders", "groups", "group?group=billing", "settings", f"broker?address={broker}"):
            browser.open(f"{stage.home}/#/{page}")
            browser.see("Read-only", "#top")
            assert browser.run("return [...document.querySelectorAll('main button')].map((one) => one.textContent)") == [], page
        browser.open(f"{stage.home}/#/access", "Access")
        browser.see("lacks", "main")
        assert browser.text("#silence") == ""

    def test_dialogs_of_users_keep_what_is_not_named(self, stage, browser):
        def row(name):
            return f"main tbody tr:nth-child({[one[0] for one in browser.rows('Users')].index(name) + 1})"

        stage.add_user("clerk", "Topic:orders Pub")
        browser.come_as("admin", stage.password)
        browser.open(f"{stage.home}/#/access", "Access")
        browser.see("clerk", "main")
        browser.click("Allow or deny", row("clerk"))
        browser.choose("do this", "consume")
        browser.fill("with", "Topic:orders")
        browser.see("allow Pub,Sub on Topic:orders", "dialog .steps")
        browser.click("Set it")
        browser.see("may Pub, Sub Topic:orders", "main")

        browser.click("Change", row("clerk"))
        stage.run("user update clerk --disable")  # while the dialog is open
        browser.fill("Password", "another")
        browser.see("stays disabled", "dialog .plan")
        browser.click("Change the user")
        browser.see("user clerk: updated", "#told")
        assert [one["userStatus"] for one in stage.ask("user list") if one["username"] == "clerk"] == ["disable"]

        browser.click("Delete", f"{row('clerk')} .actions")
        browser.see("allow Pub,Sub on Topic:orders", "dialog .loss")
        stage.run("acl allow clerk Group:billing Sub")
        browser.click("Delete the user")
        browser.see("Nothing was changed", "dialog")
        browser.see("allow Sub on Group:billing", "dialog .plan")
        browser.click("Delete the user")
        browser.see_no("clerk", "main")

        browser.click("Delete", f"{row('admin')} .actions")
        browser.see("last enabled super user", "dialog")

    def test_java_and_grpc_clients(self, stage, browser):
        stage.add_user("shop", "Topic:* Pub,Sub", "Group:* Sub")
        browser.come_as("admin", stage.password)
        for name in ("remoting", "grpc"):
            stage.run(f"topic create {name}")
            client = traffic.Client(stage, name, stage.address, SECRET)
            wait_for(client.is_flowing, f"{name} consumes", 120)
            browser.open(f"{stage.home}/#/clients", "Clients")
            browser.until(lambda group=name: any(row[3].strip() == group for row in browser.rows("Clients")), f"no client of {name}")
            (language, version), = [row[1:3] for row in browser.rows("Clients") if row[3].strip() == name]
            assert (language, version[:2]) == ("Java", "5.")
            browser.open(f"{stage.home}/#/group?group={name}", name)
            browser.until(lambda: len(browser.rows("Members")) == 1, f"{name} has no member")
            assert sum(row[1] == name for row in browser.rows("Queues")) == 4
            client.process.kill()
