"""Walks through the console of a real cluster in Chromium. Needs build/cafmq, or another program in CAFMQ."""

import json
import pathlib
import re
import socket
import statistics
import struct
import subprocess
import time
import urllib.parse

import pytest
from browser import DESK, PHONE, Browser, By, Keys
from harness.waiting import wait_for
from stage import Stage

ANSWER_MS_MAX = 500  # half of them; bench/pages measures, this finds what is far too slow

# What is wrong with a page for people who see, hear or type otherwise: a sentence each.
ACCESSIBLE = r"""
const problems = [];
const visible = (one) => one.checkVisibility({checkVisibilityCSS: true}) && one.getClientRects().length > 0;
const named = (one) => (one.getAttribute('aria-label') ?? one.textContent).trim() || one.labels?.length;
for (const one of document.querySelectorAll('a, button, input, select, textarea'))
  if (visible(one) && !named(one)) problems.push(`no name: ${one.outerHTML.slice(0, 100)}`);
if (document.querySelectorAll('h1').length !== 1) problems.push('not one h1');
const ids = [...document.querySelectorAll('[id]')].map((one) => one.id);
if (new Set(ids).size < ids.length) problems.push('an id comes twice');
const painter = document.createElement('canvas').getContext('2d', {willReadFrequently: true});
const pixel = (colours) => {
  painter.clearRect(0, 0, 1, 1);
  for (const colour of colours) { painter.fillStyle = colour; painter.fillRect(0, 0, 1, 1); }
  return [...painter.getImageData(0, 0, 1, 1).data].slice(0, 3);
};
const light = (colour) => colour.map((part) => part / 255)
  .map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4))
  .reduce((sum, part, i) => sum + part * [0.2126, 0.7152, 0.0722][i], 0);
const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (walker.nextNode()) {
  const one = walker.currentNode.parentElement;
  if (!walker.currentNode.data.trim() || !visible(one) || one.closest('.unseen, :disabled, noscript')) continue;
  const grounds = [];
  for (let at = one; at; at = at.parentElement) grounds.unshift(getComputedStyle(at).backgroundColor);
  const own = one.closest('svg') ? [...one.closest('g, a')?.querySelectorAll('rect') ?? []].map((box) =>
    getComputedStyle(box).fill).filter((fill) => fill !== 'none') : [];
  const style = getComputedStyle(one), ink = one.closest('svg') ? style.fill : style.color;
  const ground = light(pixel(['white', ...grounds, ...own])), text = light(pixel(['white', ...grounds, ...own, ink]));
  const contrast = (Math.max(ground, text) + 0.05) / (Math.min(ground, text) + 0.05);
  if (contrast < 4.5) problems.push(`contrast ${contrast.toFixed(1)}: ${walker.currentNode.data.trim().slice(0, 40)}`);
}
return problems;
"""


def check(is_so, otherwise):
    if not is_so:
        raise AssertionError(otherwise)


class Walks:
    """Each `try_` is one test; they run in this order, on one cluster and in one browser."""

    def __init__(self, stage, browser):
        self.stage, self.browser = stage, browser
        self.home = stage.nodes["name-server-1"].ready["console"]

    def page(self, address, heading=None):
        self.browser.open(f"{self.home}/#/{address}", heading)

    def pages(self):
        """Every page with something on it: {address: what it must show}."""
        message = self.stage.send("orders", '{"order": 1}\n', "--key", "one")[0]["msgId"]
        broker = self.stage.masters()["broker-a"]["address"]
        return {
            "": "broker-b", f"broker?address={broker}": "Open files", "groups": "shipping", "group?group=shipping": "Members",
            "topics": "payments", "topic?topic=orders": "billing", "messages": "orders", "messages?topic=orders": "Hamburg",
            "messages?topic=orders&text=Hamburg": "Older →",
            f"message?id={message}": "Consumption by group", "dead-letters": "mailer", "dead-letters?group=mailer": "mailbox full",
            "timers": "a reminder", "transactions": "payments", "clients": "process", "access": "Authentication is off",
            "settings": "broker.controllerAddr", "settings?of=node&all=true": "controller.controllerId"}

    def try_every_page(self):
        """Nothing fails, nothing comes from elsewhere, and phones, dark rooms and screen readers are served."""
        self.browser.requests()
        for scheme, size in (("light", DESK), ("dark", PHONE)):
            self.browser.set_colours(scheme)
            self.browser.resize(size)
            for address, shown in self.pages().items():
                self.page(address)
                self.browser.see(shown, "main")
                problems = self.browser.run(ACCESSIBLE)
                check(not problems, f"{scheme} #/{address}: {problems[:5]}")
                wide, room = self.browser.run("return [document.documentElement.scrollWidth, innerWidth]")
                check(wide <= room, f"#/{address} is {wide} pixels wide, and the screen {room}")
        self.browser.set_colours("light")
        self.browser.resize(DESK)
        check(not (complaints := self.browser.complaints()), complaints)
        requests = self.browser.requests()
        for address, _ in requests:
            check(address.startswith((self.home, "data:")), f"the page loads {address}")
        middle = statistics.median(milliseconds for _, milliseconds in requests if milliseconds is not None)
        check(middle < ANSWER_MS_MAX, f"half of the answers took more than {middle:.0f} ms")

    def try_updates(self):
        """A page goes on by itself, and leaves alone what somebody does there."""
        self.page("topic?topic=clicks", "clicks")
        figure = "return document.querySelectorAll('.figures dd')[2].textContent"
        before = self.browser.run(figure)
        self.browser.run("document.querySelector('main a').focus(); scrollTo(0, 80);"
                         "getSelection().selectAllChildren(document.querySelector('main h2'))")
        state = "return [document.activeElement.textContent, scrollY, getSelection().toString()]"
        held = self.browser.run(state)
        self.browser.until(lambda: self.browser.run(figure) != before, "the page stands still")
        check(self.browser.run(state) == held, "an update took the focus, the place or the selection")

    def try_keyboard(self):
        self.page("groups", "Groups")
        self.browser.see("shipping", "main")  # the search asks once, so the console must know the group by then
        self.page("", None)
        self.browser.press("/")
        self.browser.press("shipp")
        self.browser.see("shipping", "#found")
        self.browser.press(Keys.ENTER)
        self.browser.see("shipping", "h1")
        self.browser.press("?")
        self.browser.see("g t", "dialog")
        self.browser.press(Keys.ESCAPE)
        self.browser.press("g", "t")
        self.browser.see("Topics", "h1")
        self.page("groups", "Groups")
        self.browser.driver.refresh()
        self.browser.see("Groups", "h1")
        self.browser.press(Keys.TAB)
        check("content" in self.browser.run("return document.activeElement.textContent"), "the first key leads to the content")

    def try_change_and_question(self):
        self.page("topics", "Topics")
        self.browser.click("New topic")
        self.browser.fill("Name", "returns")
        self.browser.see("topic returns", "dialog .steps")
        self.browser.click("Create it")
        self.browser.see("returns", "h1")
        check("returns" in " ".join(self.stage.lines("topic", "list")), "the topic was not made")
        self.browser.click("Delete")
        self.browser.see("topic returns", "dialog .steps")
        check(self.browser.run("return document.activeElement.textContent") == "Cancel", "Enter alone would delete")
        self.browser.press(Keys.ENTER)
        self.browser.see_no("Delete returns?")
        check("returns" in " ".join(self.stage.lines("topic", "list")), "the topic was deleted without a yes")
        self.browser.click("Delete")
        self.browser.confirm("Delete the topic")
        self.browser.see("Topics", "h1")
        check("returns" not in " ".join(self.stage.lines("topic", "list")), "the topic is still there")

    def try_more_options(self):
        """A fifo topic takes only messages with a group, which is a rare option."""
        self.stage.lines("topic", "create", "ledger", "--type", "fifo")
        self.page("topic?topic=ledger", "ledger")
        self.browser.click("Send")
        self.browser.fill("Body", "an entry")
        self.browser.fill("Keys", "entry")
        self.browser.click("More options")
        self.browser.press("region=north\nurgent=yes")  # the first of them has the focus
        self.browser.fill("Message group", "account-7")
        self.browser.confirm("Send it")
        self.browser.see_no("Message group")
        sent = json.loads(self.stage.lines("message", "find", "ledger", "--key", "entry", "--json")[0])["properties"]
        check(sent["region"] == "north" and sent["urgent"] == "yes" and "account-7" in sent.values(), sent)
        self.browser.click("Delete")
        self.browser.click("More options")
        self.browser.fill("Only on this broker", "broker-a")
        self.browser.confirm("Delete the topic")
        self.browser.see("Topics", "h1")
        left = " ".join(self.stage.lines("topic", "show", "ledger"))
        check("broker-b" in left and "broker-a" not in left, left)

    def try_refused_change(self):
        """What a command says when it fails stands in the dialog."""
        self.page("topics", "Topics")
        self.browser.click("New topic")
        self.browser.fill("Name", "no blanks")
        self.browser.click("Create it")
        self.browser.until(lambda: self.browser.text("dialog [role=alert]"), "no reason is shown")
        self.browser.press(Keys.ESCAPE)

    def try_foreign_text(self):
        """What clients send is text, whatever it looks like."""
        evil = "<img src=x onerror=document.title='owned'><script>document.title='owned'</script>"
        sent = self.stage.send("emails", f"{evil}\n", "--key", "<b>key</b>", "--tag", "<i>tag</i>", "--property", f"note={evil}")
        for address in ("messages?topic=emails", f"message?id={sent[0]['msgId']}", f"group?group={evil}", f"topic?topic={evil}"):
            self.page(address)
            self.browser.see("<img src=x", "main")
            check(not self.browser.run("return document.querySelector('main img, main script, main b b')"), f"{address}: HTML came in")
            check("owned" not in self.browser.driver.title.replace(evil, ""), f"{address}: a script ran")
        self.browser.complaints()  # there is no such group and topic

    def try_odd_names(self):
        """Names and keys keep every character, also in addresses and commands."""
        topic, key = "%7C|odd%20name", "clé🔑%20&x=1"
        self.stage.lines("topic", "create", topic)
        self.stage.send(topic, "héllo 😀\n", "--key", key)
        self.page(f"topic?{urllib.parse.urlencode({'topic': topic})}", topic)
        self.browser.click("Its messages")
        self.browser.click("héllo 😀")
        self.browser.see(key, "main")
        self.browser.click(topic)
        self.browser.see(topic, "h1")
        self.browser.click("Delete")
        self.browser.confirm("Delete the topic")
        self.browser.see("Topics", "h1")
        check(topic not in " ".join(self.stage.lines("topic", "list")), "the topic is still there")

    def search(self, **fields):
        """Fills in the form of the messages page, and sends it."""
        for name in ("tags", "filter", "text"):
            box = self.browser.driver.find_element(By.CSS_SELECTOR, f"main input[name={name}]")
            box.clear()
            box.send_keys(fields.get(name, ""))
        self.browser.click("Find")

    def try_filters(self):
        """A filter finds what `cafmq consume` gets with it, also behind many other messages."""
        self.stage.lines("topic", "create", "parcels")
        self.stage.send("parcels", "a <b>vase</b>\n", "--tag", "fragile", "--property", "weight=3")
        self.stage.send("parcels", "a piano\n", "--tag", "bulky", "--property", "weight=250")
        self.stage.send("parcels", "".join(f"letter {number}\n" for number in range(150)), "--tag", "mail")
        self.page("messages?topic=parcels", "Messages")

        def shown():
            return sorted(row[1] for row in self.browser.rows("Messages"))

        for field, value, count in (("tags", "fragile || bulky", 2), ("filter", "weight > 10 AND TAGS = 'bulky'", 1)):
            consumed = self.stage.lines("consume", "parcels", "--group", f"by-{field}", "--from", "first", f"--{field}", value,
                                      "--count", str(count), "--json")
            wanted = sorted(json.loads(line)["body"] for line in consumed if line.startswith("{"))
            check(len(wanted) == count, consumed)
            self.search(**{field: value})
            self.browser.until(lambda bodies=wanted: shown() == bodies, f"{value} does not find {wanted}")
        self.search(text="<b>v")
        self.browser.until(lambda: shown() == ["a <b>vase</b>"], "the text of a body is not found")
        self.browser.see("Searched 152 messages. End of the list", "main")
        self.search(filter="weight >")
        self.browser.see("column", "main [role=alert]")
        self.search(tags="mail", text="letter")
        self.browser.until(lambda: len(shown()) == 100, "the first page is not full")
        newer = shown()
        self.browser.click("Older →")
        self.browser.until(lambda: len(shown()) == 50, "the second page lacks the rest")
        check(len({*newer, *shown()}) == 150, "the pages overlap")
        self.browser.complaints()  # of the wrong condition

    def try_topic_size(self):
        self.stage.lines("topic", "create", "scans")
        self.stage.send("scans", f"{'x' * 3_000}\n" * 100)
        self.page("topic?topic=scans", "scans")
        self.browser.see("KiB", ".figures")
        size = re.search(r"Size\s+([\d.]+) KiB", self.browser.text(".figures"))
        check(size and 100 * 3_000 < float(size[1]) * 1024 < 100 * 3_400, self.browser.text(".figures"))

    def try_size_limit(self):
        self.stage.lines("topic", "create", "clicks")
        self.page("topic?topic=clicks", "clicks")
        self.browser.click("Change")
        self.browser.click("More options")
        self.browser.fill("Size limit on each broker", "64M")
        self.browser.confirm("Change it")
        self.browser.see("sends are refused")
        self.browser.see("128", ".figures")  # on two brokers

    def try_deduplication(self):
        self.stage.lines("topic", "create", "refunds")
        self.page("topic?topic=refunds", "refunds")
        self.browser.click("Change")
        self.browser.click("More options")
        self.browser.fill("Deduplication window", "90m")
        self.browser.confirm("Change it")
        self.browser.see("90m", ".figures")
        first, _ = (self.stage.send("refunds", "17.50\n", "--dedup-key", "order-17")[0] for _ in range(2))
        self.page(f"message?id={first['msgId']}")
        self.browser.see("with the key order-17, which was not stored")

    def try_clients(self):
        """Native and remoting clients show their language and version, and a remoting member its queues."""
        own = f"CafMQ {self.stage.version()}"
        self.stage.client("consume", "orders", "--group", "audit", "--from", "first", "--set", "protocol=ROCKETMQ")
        port = int(self.stage.masters()["broker-a"]["address"].rpartition(":")[2])
        with socket.create_connection(("127.0.0.1", port)) as line:
            header = json.dumps({"code": 34, "language": "GO", "version": 317, "opaque": 1, "flag": 0}).encode()
            body = json.dumps({"clientID": "10.0.0.9@4711", "producerDataSet": [{"groupName": "till"}], "consumerDataSet": []}).encode()
            line.sendall(struct.pack(">II", 4 + len(header) + len(body), len(header)) + header + body)
            self.page("clients", "Clients")

            def software():
                return {(row[3] + row[4]).strip(): row[1:3] for row in self.browser.rows("Clients")}

            wanted = {"till": ["Go", "4.5.2"], "audit": ["C++", own], "billing": ["C++", own], "web": ["C++", own]}
            self.browser.until(lambda: wanted.items() <= software().items(), f"the clients are not {wanted}")
        self.page("group?group=audit", "audit")

        def owns_all():
            queues, members = self.browser.rows("Queues"), self.browser.rows("Members")
            return sum(row[1] == "orders" for row in queues) == 8 and [row[2] for row in members] == [str(len(queues))]

        self.browser.until(owns_all, "the remoting member does not have the queues of its group", 30)

    def try_dead_letters(self):
        self.page("dead-letters?group=mailer", "mailer")
        self.browser.click("Resend")
        self.browser.fill("Number, oldest first", "1")
        self.browser.confirm("Resend them")
        self.browser.see("1 message was resent", "#told")

    def try_timer_and_transaction(self):
        self.stage.send("emails", "first notice\nsecond notice\n", "--delay", "1h", "--key", "notice")
        self.page("messages?topic=emails&key=notice", "Messages")
        self.browser.see("second notice", "main")
        self.page("timers?topic=emails", "Timers")
        self.browser.driver.find_element(By.CSS_SELECTOR, "main input[name=key]").send_keys("notice", Keys.ENTER)
        self.browser.click("Recall by key")
        self.browser.confirm("Recall them")
        self.browser.see("No scheduled message matches", "main")
        self.page("timers", "Timers")
        self.browser.see("a reminder", "main")
        self.browser.click("Recall")
        self.browser.confirm("Recall it")
        self.browser.see("No messages are scheduled", "main")
        self.page("transactions", "Transactions")
        self.browser.click("Commit")
        self.browser.confirm("Deliver the message")
        self.browser.see("No transaction is open", "main")
        self.page("messages?topic=payments&key=refund-77")
        self.browser.see('{"refund": 77}', ".table", 30)

    def try_users(self):
        """A viewer looks, an operator changes, and brokers learn who may send."""
        with Stage() as stage:
            words = subprocess.run(["openssl", "passwd", "-6", "secret"], capture_output=True, text=True, check=True).stdout
            users = pathlib.Path(stage.folder, "users")
            users.write_text(f"ben:viewer:{words}anna:operator:{words}", encoding="utf-8")
            home = stage.start_alone(broker={"aclEnable": True, "initAuthenticationUser": "admin:secret"},
                                     console={"usersFile": str(users)}).ready["console"]
            self.browser.come_as("ben", "secret")
            self.browser.open(f"{home}/#/access")
            self.browser.see("admin", "main")
            self.browser.see("Read-only", "#top")
            check(not self.browser.run("return document.querySelector('main button')"), "a viewer is offered changes")
            self.browser.come_as("anna", "secret")
            self.browser.driver.refresh()
            self.browser.click("New user")
            self.browser.fill("Name", "shop")
            self.browser.fill("Password", "hidden")
            self.browser.click("Create the user")
            self.browser.click("Allow or deny")
            self.browser.fill("with", "Topic:orders")
            self.browser.confirm("Set it")
            self.browser.see("may Pub, Sub Topic:orders", "main")
            self.browser.come_as()

    def try_slowest_group(self):
        """The slowest group, its stuck message and its way out, from the first page: in under a minute."""
        self.page("")
        self.browser.see("Group shipping: 1 queue is stuck", "main", 75)  # a queue is stuck after a minute
        seconds_to_read = 8  # before each step
        begin, steps = time.monotonic(), 0
        self.browser.click("Inspect", ".findings")
        steps += 1
        self.browser.see("Atlantis", ".stuck")
        self.browser.click("Skip it", ".stuck")
        steps += 1
        self.browser.see("1 message will be skipped", "dialog .loss")
        self.browser.confirm("Skip it")
        steps += 1
        self.browser.see("1 skipped", "#told")
        took = time.monotonic() - begin + (steps + 1) * seconds_to_read
        check(took < 60, f"it takes {took:.0f} s")
        self.browser.see_no("has not moved for", "main", 30)
        wait_for(lambda: json.loads(self.stage.lines("group", "show", "shipping", "--json")[0])["lag"] == 0,
                 "the group goes on", 30)

    def try_dead_master(self):
        """A master dies: the slave takes over, and the first page tells it."""
        self.page("")
        master = next(name for name, node in self.stage.nodes.items()
                      if name.startswith("broker-a") and self.is_master(name))
        self.stage.nodes[master].kill()
        self.browser.see("is the master", ".events")
        self.browser.see("missing", ".picture", 30)
        self.browser.until(lambda: "master 2" in self.browser.text(".picture") or "master 1" in self.browser.text(".picture"),
                           "nobody leads")
        self.stage.nodes[master].start()
        self.browser.see_no("missing", ".picture", 30)

    def is_master(self, name):
        number = name.rpartition("-")[2]
        return str(self.stage.masters()["broker-a"]["member"]) == number

    def try_dead_node(self):
        """The node of the pages itself ends, and comes back."""
        self.page("groups", "Groups")
        self.stage.nodes["name-server-1"].kill()
        self.browser.see("the node does not respond", "#silence")
        self.browser.see("billing", "main")
        self.stage.nodes["name-server-1"].start()
        self.browser.until(lambda: not self.browser.text("#silence"), "the page does not go on", 30)
        self.browser.complaints()  # of requests that had no answer


@pytest.fixture(scope="module")
def walks():
    with Stage() as stage, Browser() as browser:
        stage.start_cluster()
        stage.begin_trade()
        yield Walks(stage, browser)


@pytest.mark.parametrize("name", [name[4:] for name in vars(Walks) if name.startswith("try_")])
def test_console(walks, name):
    try:
        getattr(walks, f"try_{name}")()
    except Exception:
        walks.browser.press(Keys.ESCAPE)  # the others can still tell something
        raise
