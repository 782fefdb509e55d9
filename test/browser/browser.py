"""Debian's Chromium, as somebody uses it: what can be seen, clicked and typed."""

import base64
import json
import os
import shutil
import tempfile

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException, TimeoutException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select, WebDriverWait

DESK, PHONE = (1280, 860), (360, 740)
WAIT_SECONDS = 15


def words_are(text):
    """For XPath: what is shown is exactly this."""
    return f"normalize-space(.)={json.dumps(text, ensure_ascii=False)}"


class Browser:
    def __init__(self, size=DESK):
        self._profile = tempfile.mkdtemp(prefix="cafmq-chromium-")
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        # It reaches this machine only, and looks for nothing by itself.
        flags = ["--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                 "--disable-component-update", "--disable-sync", "--hide-scrollbars", "--force-color-profile=srgb",
                 "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={self._profile}"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # it refuses to start as root with one
        for flag in flags:
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.resize(size)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.driver.quit()
        shutil.rmtree(self._profile, ignore_errors=True)

    def resize(self, size, sharpness=1):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": size[0], "height": size[1], "deviceScaleFactor": sharpness, "mobile": size == PHONE})

    def set_colours(self, scheme):
        """light or dark"""
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def come_as(self, name="", secret=""):
        """As this user of the console from now on; without a name as nobody."""
        words = base64.b64encode(f"{name}:{secret}".encode()).decode()
        self.driver.execute_cdp_cmd("Network.enable", {})
        self.driver.execute_cdp_cmd("Network.setExtraHTTPHeaders",
                                    {"headers": {"Authorization": f"Basic {words}"} if name else {}})

    def until(self, is_so, what, seconds=WAIT_SECONDS):
        wait = WebDriverWait(self.driver, seconds, poll_frequency=0.05, ignored_exceptions=[StaleElementReferenceException])
        return wait.until(lambda _: is_so(), what)

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def open(self, address, heading=None):
        """Waits until the page of this address is there."""
        self.run("document.querySelector('h1')?.remove()")
        self.driver.get(address)
        self.until(lambda: self.run("return document.querySelector('h1')?.textContent"), f"{address} shows no heading")
        if heading:
            self.see(heading)

    def text(self, where="body"):
        """What can be seen there."""
        return self.run("const one = document.querySelector(arguments[0]); return one?.innerText ?? one?.textContent ?? ''",
                        where)

    def see(self, text, where="body", seconds=WAIT_SECONDS):
        try:
            self.until(lambda: text in self.text(where), "", seconds)
        except TimeoutException:
            raise TimeoutException(f'"{text}" is not there: {self.text(where)[:1500]}') from None

    def see_no(self, text, where="body", seconds=WAIT_SECONDS):
        self.until(lambda: text not in self.text(where), f'"{text}" is still there', seconds)

    def click(self, text, where="body"):
        """The first link or button that says this; tries again when the page has just changed."""
        path = f".//*[self::a or self::button][{words_are(text)}]"

        def is_clicked():
            place = self.driver.find_elements(By.CSS_SELECTOR, where)
            found = [one for one in (place[0].find_elements(By.XPATH, path) if place else []) if one.is_displayed()]
            if found:
                found[0].click()
            return bool(found)
        self.until(is_clicked, f'there is no "{text}" to click')

    def confirm(self, verb):
        """Reads the dialog's plan, and then applies it."""
        self.until(lambda: self.text("dialog .steps, dialog .unchanged"), "the dialog shows no plan")
        self.click(verb, "dialog")

    def press(self, *keys):
        self.driver.switch_to.active_element.send_keys(*keys)

    def fill(self, label, value, where="dialog"):
        """The field with this label."""
        path = f"//{where}//label[{words_are(label)}]/following-sibling::*"
        field = self.until(lambda: self.driver.find_element(By.XPATH, path), f'there is no field "{label}"')
        self.until(field.is_displayed, f'the field "{label}" is hidden')
        field.clear()
        field.send_keys(value)

    def choose(self, label, text):
        """An option of the dialog's list with this label."""
        path = f"//dialog//label[{words_are(label)}]/following-sibling::select"
        Select(self.until(lambda: self.driver.find_element(By.XPATH, path), f'there is no list "{label}"')).select_by_visible_text(text)

    def rows(self, label):
        """What can be seen in the cells of a table."""
        return self.run("return [...document.querySelectorAll('table')].filter((one) => one.caption?.textContent === arguments[0])"
                        ".flatMap((one) => [...one.tBodies[0].rows])"
                        ".map((row) => [...row.cells].map((cell) => (cell.checkVisibility() ? cell.innerText : '')))", label)

    def complaints(self):
        """Errors in the browser's console since the last call."""
        return [one["message"] for one in self.driver.get_log("browser") if one["level"] in ("SEVERE", "WARNING")]

    def requests(self):
        """[(address, milliseconds until the answer began)] since the last call."""
        begun, ended = {}, []
        for entry in self.driver.get_log("performance"):
            event = json.loads(entry["message"])["message"]
            facts = event["params"]
            if event["method"] == "Network.requestWillBeSent":
                begun[facts["requestId"]] = (facts["request"]["url"], facts["timestamp"])
            elif event["method"] == "Network.responseReceived" and facts["requestId"] in begun:
                address, at = begun.pop(facts["requestId"])
                ended.append((address, (facts["timestamp"] - at) * 1000))
        return ended + [(address, None) for address, _ in begun.values()]

    def picture(self, path):
        self.driver.execute_async_script(  # what was drawn is shown
            "const done = arguments[0]; requestAnimationFrame(() => requestAnimationFrame(done))")
        self.driver.save_screenshot(str(path))


__all__ = ["Browser", "By", "DESK", "Keys", "PHONE"]
