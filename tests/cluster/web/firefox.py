"""Headless Firefox for Selenium. Debian has no geckodriver, so this speaks Marionette itself."""
import contextlib
import json
import socket
from pathlib import Path

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.remote.file_detector import UselessFileDetector
from servers import Program

PREFERENCES = {
    "marionette.port": 0,
    "network.proxy.type": 0,
    "network.dns.disabled": True,  # the tests use only loopback addresses
    "dom.ipc.processPrelaunch.enabled": False,
}
# Selenium's names, where Marionette's differ by more than a prefix.
COMMANDS = {"get": "Navigate", "getCurrentUrl": "GetCurrentURL", "clickElement": "ElementClick",
            "sendKeysToElement": "ElementSendKeys", "w3cGetCurrentWindowHandle": "GetWindowHandle"}


class Marionette:
    def __init__(self, stream):
        self._stream = stream
        self._receive()

    def _receive(self):
        length = 0
        while (digit := self._stream.read(1)) != b":":
            length = length * 10 + int(digit)
        return json.loads(self._stream.read(length))

    def execute(self, command, parameters):
        name = COMMANDS.get(command, command.removeprefix("w3c"))
        if command == "newSession":
            parameters = {"acceptInsecureCerts": True}
        request = json.dumps([0, 1, f"WebDriver:{name[0].upper()}{name[1:]}", parameters])
        self._stream.write(f"{len(request)}:{request}".encode())
        self._stream.flush()
        _, _, error, result = self._receive()
        if error:
            raise exceptions.WebDriverException(f"{error['error']}: {error['message']}")
        return result if isinstance(result, dict) and "value" in result else {"value": result}


@contextlib.contextmanager
def firefox():
    profile = Path("firefox").resolve()
    profile.mkdir()
    (profile / "user.js").write_text("".join(
        f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()))
    with Program("firefox", "firefox-esr", "--headless", "--marionette", "--no-remote",
                 "--profile", profile, HOME=str(profile)) as program:
        port = int(program.prints(r"Listening on port (\d+)\n")[1])
        with socket.create_connection(("127.0.0.1", port)) as link, link.makefile("rwb") as stream:
            yield webdriver.Remote(Marionette(stream), options=webdriver.FirefoxOptions(),
                                   file_detector=UselessFileDetector())
