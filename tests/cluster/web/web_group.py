"""web_group.py SECRET CONTROL: the members' part of the test web_group."""
import contextlib
import hashlib
import json
import os
import re
import shlex
import sys
from pathlib import Path

import servers
import traffic
from browser import ROOT, chromium, cluster, crash, run
from chat_page import PIXELS, STORED, ChatPage, write_photo
from firefox import firefox
from relay import Relay
from servers import Program, eventually

SECRET, CONTROL = sys.argv[1:]
GROUP = "birders"
# A member knows only the public address.
OUTSIDE = ["env", "-u", "COLUMBA_IDENTITY", "-u", "COLUMBA_CONTACT", "no_proxy=*"]


def token(user, device):
    return cluster("token", user, device).strip()


class Terminal:
    """`columba chat` in the tmux server that the calling script ends."""

    def __init__(self, url, user):
        Path("terminal.jwt").write_text(token(user, "terminal"))
        self.user = user
        self.columba = [*OUTSIDE, "columba", "--gateway", url, "--jwt-file", "terminal.jwt",
                        "--ca-file", "tls.crt", "--timeout", "60000"]
        run(*self.columba, "sync", user, "--secure")
        self.tmux("new-session", "-d", "-x", "400", "-y", "150", "TERM=screen-256color "
                  f"{shlex.join(self.columba)} chat {user}; echo exited; sleep 1000")

    def tmux(self, *arguments):
        return run("tmux", "-u", "-S", "./tmux", "-f", "/dev/null", *arguments)

    def screen(self):
        return self.tmux("capture-pane", "-p")

    def say(self, text):
        self.tmux("send-keys", "-l", text, ";", "send-keys", "Enter")

    def texts(self):
        """Without the previews in the list on the left."""
        lines = [line.partition("│")[2] for line in self.screen().splitlines()]
        return re.findall(rf"{SECRET} \w+ \w+[?!]?", "\n".join(lines))

    def quit_and_save_file(self):
        """The chat shows only a file's address."""
        [url] = re.findall(r"columba\S*:\S{64,}", self.screen())
        self.tmux("send-keys", "C-c")
        eventually(lambda: "exited" in self.screen(), self.screen)
        run(*self.columba, "secure", "save", self.user, url, "saved")
        return Path("saved").read_bytes()


class Group:
    def __init__(self, stack):
        self.enter = stack.enter_context
        self.gateways = [self.enter(servers.gateway(name, *traffic.recorder(name)))
                         for name in ("first", "second")]
        page = self.enter(servers.backend("/"))
        port = self.enter(servers.nginx(*(each.port for each in self.gateways), page.port))
        self.url = f"https://127.0.0.1:{port}"
        self.links = {user: Relay(port) for user in ("ann", "ben", "fay")}
        self.sent = []  # sender, text and the hash of the file
        self.bot_token = token("bot", "python")
        self.pages = {}

    def open_page(self, user):
        browser = firefox() if user == "fay" else chromium(
            f"user-data-dir={Path(user).resolve()}", "ignore-certificate-errors")
        url = f"https://127.0.0.1:{self.links[user].port}"
        self.pages[user] = ChatPage(self.enter(browser), url, is_only=True)
        return self.pages[user]

    def gather(self):
        self.programs = {
            "bot": self.enter(Program(
                "bot", *OUTSIDE, sys.executable, Path(__file__).with_name("group_bot.py"), self.url,
                self.bot_token, "tls.crt", PYTHONPATH="python")),
            "kim": self.enter(Program(
                "kim", *OUTSIDE, ROOT / "tests/kotlin/member", os.environ["COLUMBA_BUILD_DIR"],
                self.url, "kim", token("kim", "kotlin"), "kim", GROUP, "tls.crt")),
        }
        self.terminal = Terminal(self.url, "tom")
        for user in self.links:
            self.open_page(user).sign_up(user)
        for program in self.programs.values():
            program.prints("ready\n")
        run("columba", "conversation", "create", GROUP, "--by", "ann",
            *self.pages, *self.programs, "tom")
        self.say("kim", "hello")
        for page in self.pages.values():
            page.click(".entry", GROUP)
        eventually(lambda: GROUP in self.terminal.screen(), self.terminal.screen)
        self.terminal.tmux("send-keys", "Enter")

    def say(self, user, word):
        text = f"{SECRET} {user} {word}"
        {**self.pages, **self.programs, "tom": self.terminal}[user].say(text)
        self.sent.append((user, text, ""))
        if word.endswith("?"):
            self.sent.append(("bot", text.replace("?", "!"), ""))

    def everybody_says(self, word):
        self.say("kim", f"{word}?")
        for user in ("tom", *self.pages):
            self.say(user, word)

    def send_photo(self):
        photo, caption = write_photo(SECRET), f"{SECRET} ann photo"
        self.pages["ann"].send_file(photo, caption)
        self.sent.append(("ann", caption, hashlib.sha256(photo.read_bytes()).hexdigest()))

    def everybody_has_everything_once(self):
        texts = sorted(text for _, text, _ in self.sent)
        first = self.pages["ann"]
        first.until(lambda: sorted(first.texts(STORED)) == texts, f"ann shows {texts}")
        in_order = first.texts(STORED)
        for page in self.pages.values():
            page.shows(".bubble .text", in_order)
            page.shows(".outgoing, .plain, .error, .notice", [])
            page.shows_photo()
        eventually(lambda: self.terminal.texts() == in_order, self.terminal.screen)
        for user in self.programs:
            self.has_received_everything(user)
        stored = json.loads(run("columba", "--format", "json", "history", GROUP))["messages"]
        assert len(stored) == len(texts), stored

    def has_received_everything(self, user):
        program = self.programs[user]
        lines = sorted("\t".join(message) for message in self.sent if message[0] != user)
        program.until(lambda: sorted(program.out.read_text().splitlines()[1:]) == lines, lines)


def send_control(url):
    run("curl", "-fsS", "--noproxy", "*", "--cacert", "tls.crt", "--oauth2-bearer",
        token("eve", "curl"), "--json", json.dumps({"toUser": "zed", "text": CONTROL * 50}),
        f"{url}/columba.v1.ChatService/Send")


def write_offline(group, user):
    page = group.pages[user]
    history = page.texts(STORED)
    page.is_cached()
    group.links[user].offline = True
    page.driver.get(page.driver.current_url)  # Marionette's refresh skips the service worker
    page.click(".entry", GROUP)
    page.mentions(".notice", "Offline")
    group.say(user, "offline")
    page.shows(STORED, history)
    page.shows(".plain", [])


def traffic_holds_only_the_controls(name, jwt):
    streams = traffic.streams(name)
    raw = b"".join(streams)
    unmasked = b"".join(map(traffic.websocket_payload, streams))
    assert CONTROL.encode() in raw
    # A device's token is the only plain text in a tunnel.
    assert jwt.encode() in unmasked and jwt.encode() not in raw
    assert len(unmasked) > len(PIXELS), "the photo went through the tunnels"
    assert len(raw) > 1.5 * len(unmasked), "the nodes' side is recorded too"
    assert SECRET.encode() not in raw + unmasked


def main(stack):
    group = Group(stack)
    send_control(group.url)
    run("columba", "--consistency", "ALL", "history", "direct:eve,zed")  # now on every node
    print("- six members talk, and share a photo")
    group.gather()
    group.send_photo()
    group.everybody_has_everything_once()

    print("- a node dies, and then the gateway, with sends in flight")
    group.everybody_says("one")
    cluster("kill", "1")
    group.everybody_says("two")
    group.gateways[0].freeze()
    group.everybody_says("three")
    group.gateways[0].kill()
    group.everybody_has_everything_once()

    print("- Chromium and Firefox open the page offline and write; Chromium dies with its queue")
    write_offline(group, "ben")
    write_offline(group, "fay")
    crash(group.pages.pop("ben").driver)
    group.everybody_says("four")
    for link in group.links.values():
        link.offline = False
    group.open_page("ben").click(".entry", GROUP)
    group.everybody_says("five")
    group.everybody_has_everything_once()
    assert group.terminal.quit_and_save_file() == write_photo(SECRET).read_bytes()

    print("- the gateways' traffic holds only what was sent unencrypted")
    send_control(group.url)
    for name in ("first", "second"):
        traffic_holds_only_the_controls(name, group.bot_token)


if __name__ == "__main__":
    with contextlib.ExitStack() as processes:
        main(processes)
