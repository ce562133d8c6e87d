"""The web chat in WebKitGTK, Safari's engine, with a partner in Chromium.

WebKit's WebDriver offers only private browsing, which has no file system. So this embeds WebKit,
and clicks and types through scripts. Unlike Safari, WebKitGTK 2.50 also lacks synchronous file
handles. The chat must say so, and then runs with a stand-in for them.
"""
import contextlib
import json
import os
import shutil
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import gi
import servers
from browser import ROOT, chromium
from chat_page import STORED, ChatPage, write_photo
from selenium.common.exceptions import WebDriverException

gi.require_versions({"Gtk": "3.0", "WebKit2": "4.1"})
from gi.repository import GLib, Gtk, WebKit2  # noqa: E402

# Safari has these; WebKitGTK turns them off by default.
FEATURES = ("StorageAPI", "FileSystem", "AccessHandle")
CLICK = """
const element = [...document.querySelectorAll(arguments[0])]
  .find((each) => !each.disabled && each.textContent.includes(arguments[1]));
element?.click();
return Boolean(element);"""
# Nobody waits for the device's lock, and the tab has joined a worker: each holds a lock of its own.
OWNS_DEVICE = """
return navigator.locks.query().then(({ held, pending }) => held.length === 3
  && !pending.some(({ name }) => name.includes("columba-devices")));"""
TYPE = """
const field = document.querySelector(arguments[0]);
field.value += arguments[1].replace("\\n", "");
field.dispatchEvent(new Event("input", { bubbles: true }));
if (arguments[1].endsWith("\\n")) field.form.requestSubmit();"""


class Files(BaseHTTPRequestHandler):
    """The disk of sync_handles.js."""

    stored = {}

    def do_GET(self, body=None):
        self.send_response_only(200)
        self.send_header("Access-Control-Allow-Origin", "*")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(self.stored.get(self.path, b"") if body is None else body)

    def do_POST(self):
        size = int(self.headers.get("Content-Length", 0))
        if len(body := self.rfile.read(size)) == size:
            self.stored[self.path] = body
        self.do_GET(b"")


class Tab(ChatPage):
    """Is its own driver."""

    def __init__(self, context, url):
        self.view = WebKit2.WebView(web_context=context)
        features = WebKit2.Settings.get_all_features()
        for feature in map(features.get, range(features.get_length())):
            if feature.get_identifier() in FEATURES:
                self.view.get_settings().set_feature_enabled(feature, True)
        self.window = Gtk.Window(default_width=1200, default_height=800, child=self.view)
        self.window.show_all()
        self.load(url)

    @property
    def driver(self):
        return self

    def load(self, url):
        with contextlib.suppress(WebDriverException):
            self.execute_script("window.isOld = true")
        self.view.load_uri(url)
        self.until(lambda: self.execute_script("return !window.isOld"), "another page")

    def execute_script(self, script, *arguments):
        results = []
        body = (f"return JSON.stringify(await (function () {{ {script} }})"
                f"(...{json.dumps(arguments)}) ?? null)")
        self.view.call_async_javascript_function(
            body, -1, None, None, None, None, lambda _, result: results.append(result))
        while not results:
            GLib.MainContext.default().iteration(True)
        try:
            value = self.view.call_async_javascript_function_finish(results[0])
        except GLib.Error as error:
            raise WebDriverException(error.message) from error
        return json.loads(value.to_string())

    def click(self, selector, text=""):
        self.until(lambda: self.execute_script(CLICK, selector, text), f"a click on {selector}")

    def type(self, selector, keys):
        self.mentions(selector)
        self.execute_script(TYPE, selector, keys)

    def say(self, text):
        self.type("textarea", f"{text}\n")
        self.mentions(STORED, text)


def main(stack):
    chat = Path("chat")
    shutil.copytree(ROOT / "examples/web_chat", chat, ignore=shutil.ignore_patterns("node_modules"))
    (chat / "node_modules").symlink_to(ROOT / "bindings/node_modules")
    files = HTTPServer(("127.0.0.1", 0), Files)
    threading.Thread(target=files.serve_forever, daemon=True).start()
    disk = f"http://127.0.0.1:{files.server_port}"
    server = chat / "dist/server.js"
    server.write_text(server.read_text().replace("connect-src", f"connect-src {disk}"))
    backend = stack.enter_context(servers.backend(os.environ["COLUMBA_GATEWAY"], chat=chat))
    url = f"http://127.0.0.1:{backend.port}/"
    folder = str(Path("webkit").resolve())
    data = WebKit2.WebsiteDataManager(base_data_directory=folder, base_cache_directory=folder)
    data.set_network_proxy_settings(WebKit2.NetworkProxyMode.NO_PROXY, None)
    context = WebKit2.WebContext(website_data_manager=data)
    print(f"- WebKitGTK {WebKit2.get_major_version()}.{WebKit2.get_minor_version()}")
    cal = ChatPage(stack.enter_context(chromium()), url, is_only=True)
    cal.sign_up("cal")
    wes = Tab(context, url)
    wes.sign_in("wes", "Create account")
    wes.mentions(".notice", "This browser cannot store keys")
    worker = chat / "dist/columba-worker.js"
    stand_in = Path(__file__).with_name("sync_handles.js").read_text()
    worker.write_text(f"const FILE_SERVER = '{disk}';\n{stand_in}{worker.read_text()}")
    wes.load(url)
    wes.shows("#state", ["Online"])

    print("- texts and a photo, and the warning of eviction")
    cal.start_chat("wes", "", "Hello")
    cal.send_file(write_photo("heron"), "A heron")
    wes.click(".entry")
    wes.shows_photo()
    wes.mentions("#eviction-tip")
    said = ["Hello", "A heron"]

    print("- reloads keep the device and the draft")
    for number in range(5):
        wes.type("textarea", "draft")
        wes.click("#back")
        wes.mentions(".entry", "Draft: draft")
        wes.load(url)
        wes.click(".entry")
        wes.say(f" {number}")
        said.append(f"draft {number}")
        cal.shows(STORED, said)

    print("- a second tab shares the device, and takes it over")
    second = Tab(context, url)
    second.click(".entry")
    second.shows(STORED, said)
    wes.window.destroy()
    second.until(lambda: second.execute_script(OWNS_DEVICE), "a worker of its own")
    second.say("Taken over")
    said.append("Taken over")
    cal.shows(STORED, said)

    print("- the page opens without its server")
    second.is_cached()
    backend.kill()
    second.load(url)
    second.click(".entry")
    second.shows(STORED, said)
    second.mentions(".notice", "Offline")


if __name__ == "__main__":
    with contextlib.ExitStack() as processes:
        main(processes)
