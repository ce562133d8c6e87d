"""Windows of one headless Chromium, used with keys and clicks."""
import contextlib
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

ROOT = Path(__file__).resolve().parents[3]
PATIENCE_S = 90


def run(*command):
    return subprocess.check_output(command, text=True)


def cluster(*arguments):
    return run(ROOT / "cluster-scripts/columba-cluster", *arguments)


@contextlib.contextmanager
def chromium(*flags):
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in ("headless", "disable-gpu", "disable-quic", "disable-background-networking",
                 "disable-component-update", "disable-dev-shm-usage", "no-proxy-server",
                 "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.*", *flags):
        options.add_argument(f"--{flag}")
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    options.add_experimental_option("prefs", {"credentials_enable_service": False})
    with webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options) as driver:
        yield driver
        if getattr(driver, "crashed", False):
            return
        # Exceptions and violations of the content security policy. Failed requests are expected.
        errors = [entry for entry in driver.get_log("browser")
                  if entry["level"] == "SEVERE" and entry["source"] != "network"
                  and " WebSocket connection to " not in entry["message"]]
        assert not errors, errors


def crash(driver):
    """Kills all processes of this browser at once, so that none of them saves anything."""
    pairs = [map(int, line.split()) for line in run("ps", "-eo", "pid=,ppid=").splitlines()]
    parents = dict(pairs)
    family = [driver.service.process.pid]
    for member in family:
        family += [child for child, parent in parents.items() if parent == member]
    for process in family[1:]:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)
    with contextlib.suppress(exceptions.WebDriverException):
        driver.execute("quit")  # reaps the browser, whose process id locks the profile
    driver.crashed = True


class Window:
    def __init__(self, driver, url, is_only=False):
        if not is_only:
            driver.switch_to.new_window("window")
        driver.set_window_size(1280, 900)
        driver.get(url)
        self._driver = driver
        self._handle = driver.current_window_handle

    @property
    def driver(self):
        if self._driver.current_window_handle != self._handle:
            self._driver.switch_to.window(self._handle)
        return self._driver

    def until(self, condition, what):
        """An element may be missing or replaced while the page loads or redraws."""
        deadline = time.monotonic() + PATIENCE_S
        last_error = None
        while time.monotonic() < deadline:
            try:
                if condition():
                    return
            except exceptions.WebDriverException as error:
                last_error = error.msg
            time.sleep(0.1)
        raise AssertionError(f"never: {what} ({last_error}); the page says {self.texts('body')}")

    def texts(self, selector):
        return self.driver.execute_script(
            "return [...document.querySelectorAll(arguments[0])]"
            ".filter(each => each.checkVisibility()).map(each => each.textContent)", selector)

    def shows(self, selector, texts):
        self.until(lambda: self.texts(selector) == texts, f"{selector} shows {texts}")

    def mentions(self, selector, *words):
        self.until(lambda: any(all(w in text for w in words) for text in self.texts(selector)),
                   f"{selector} mentions {words}")

    def click(self, selector, text=""):
        def attempt():
            for element in self.driver.find_elements(By.CSS_SELECTOR, selector):
                if element.is_enabled() and text in element.text:
                    element.click()
                    return True
            return False
        self.until(attempt, f"a click on {selector} {text}")

    def type(self, selector, keys):
        self.mentions(selector)
        self.driver.find_element(By.CSS_SELECTOR, selector).send_keys(keys)
