"""web_group.py SECRET CONTROL LANGUAGE…: the members' part of the test web_group."""
import contextlib
import hashlib
import json
import re
import shlex
import sys
from pathlib import Path

import servers
import traffic
from browser import chromium, cluster, crash, run
from chat_page import PIXELS, STORED, ChatPage, write_photo
from firefox import firefox
from phone import Phone
from relay import Relay
from servers import Program, eventually

SECRET, CONTROL, *LANGUAGES = sys.argv[1:]
PHONE_USERS = {"kotlin": "kim", "swift": "sam"}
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

    def quit_and_save_files(self):
        """The chat shows only a file's address."""
        urls = re.findall(r"columba\S*:\S{64,}", self.screen())
        self.tmux("send-keys", "C-c")
        eventually(lambda: "exited" in self.screen(), self.screen)
        for number, url in enumerate(urls):
            run(*self.columba, "secure", "save", self.user, url, f"saved{number}")
        return [Path(f"saved{number}").read_bytes() for number in range(len(urls))]


class Group:
    def __init__(self, stack):
        self.enter = stack.enter_context
        self.gateways = [self.enter(servers.gateway(name, *traffic.recorder(name)))
                         for name in ("first", "second")]
        page = self.enter(servers.backend("/"))
        port = self.enter(servers.nginx(*(each.port for each in self.gateways), page.port))
        self.port = port
        self.url = f"https://127.0.0.1:{port}"
        self.links = {user: Relay(port) for user in ("ann", "ben", "fay")}
        self.sent = []  # sender, text and the hash of the file
        self.bot_token = token("bot", "python")
        self.photo = write_photo(SECRET)
        self.pages = {}

    def open_page(self, user):
        browser = firefox() if user == "fay" else chromium(
            f"user-data-dir={Path(user).resolve()}", "ignore-certificate-errors")
        url = f"https://127.0.0.1:{self.links[user].port}"
        self.pages[user] = ChatPage(self.enter(browser), url, is_only=True)
        return self.pages[user]

    def gather(self):
        self.bot = self.enter(Program(
            "bot", *OUTSIDE, "python3", Path(__file__).with_name("group_bot.py"), self.url,
            self.bot_token, "tls.crt", PYTHONPATH="python:python-tools"))
        self.phones = {user: self.enter(Phone(OUTSIDE, language, user, self.port, GROUP))
                       for language, user in PHONE_USERS.items() if language in LANGUAGES}
        self.terminal = Terminal(self.url, "tom")
        for user in self.links:
            self.open_page(user).sign_up(user)
        for program in (self.bot, *(phone.program for phone in self.phones.values())):
            program.prints("ready\n")
        run("columba", "conversation", "create", GROUP, "--by", "ann",
            *self.pages, *self.phones, "bot", "tom")
        self.say("kim", "hello")
        for page in self.pages.values():
            page.click(".entry", GROUP)
        eventually(lambda: GROUP in self.terminal.screen(), self.terminal.screen)
        self.terminal.tmux("send-keys", "Enter")

    def say(self, user, word):
        text = f"{SECRET} {user} {word}"
        {**self.pages, **self.phones, "tom": self.terminal}[user].say(text)
        self.sent.append((user, text, ""))
        if word.endswith("?"):
            self.sent.append(("bot", text.replace("?", "!"), ""))

    def everybody_says(self, word):
        for user in (*self.phones, "tom", *self.pages):
            self.say(user, f"{word}?" if user == "kim" else word)

    def send_photo(self, user, word):
        caption = f"{SECRET} {user} {word}"
        if user in self.pages:
            self.pages[user].send_file(self.photo, caption)
        else:
            self.phones[user].say(f"/file {self.photo}\t{caption}")
        self.sent.append((user, caption, hashlib.sha256(self.photo.read_bytes()).hexdigest()))

    def photo_count(self):
        return sum(1 for _, _, digest in self.sent if digest)

    def everybody_has_everything_once(self):
        self.the_others_have_everything_once()
        for user, phone in self.phones.items():
            self.has_received_everything(user, phone.program, phone.received)

    def the_others_have_everything_once(self):
        """All but the phones. Returns the texts, in order."""
        texts = sorted(text for _, text, _ in self.sent)
        first = self.pages["ann"]
        first.until(lambda: sorted(first.texts(STORED)) == texts, f"ann shows {texts}")
        in_order = first.texts(STORED)
        for page in self.pages.values():
            page.shows(".bubble .text", in_order)
            page.shows(".outgoing, .plain, .error, .notice", [])
            page.shows_photo(self.photo_count())
        eventually(lambda: self.terminal.texts() == in_order, self.terminal.screen)
        self.has_received_everything(
            "bot", self.bot, lambda: self.bot.out.read_text().splitlines()[1:]
        )
        stored = json.loads(run("columba", "--format", "json", "history", GROUP))["messages"]
        assert len(stored) == len(texts), stored
        return in_order

    def has_received_everything(self, user, program, received):
        lines = sorted("\t".join(message) for message in self.sent if message[0] != user)
        program.until(lambda: sorted(received()) == lines, lines)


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


def phones_write_offline(group):
    """Each dies with its queue, and sends it after its next start."""
    for user, phone in group.phones.items():
        phone.link.offline = True
        group.send_photo(user, "offline")
        phone.ask("/echo queued", "queued")
        phone.kill()
    assert not any(text.endswith("offline") for text in group.pages["ann"].texts(STORED))
    for phone in group.phones.values():
        phone.link.offline = False
        phone.start("phone")


def recover_phones(group, keys):
    for phone in group.phones.values():
        phone.kill()
    group.say("tom", "lost")
    group.the_others_have_everything_once()
    for phone in group.phones.values():
        phone.start("spare")
    for user, phone in group.phones.items():
        phone.ask(f"/recover {keys[user]}", "recovered")
        group.say(user, "back")
    group.the_others_have_everything_once()
    group.say("ann", "welcome")
    lines = {message[1]: "\t".join(message) for message in group.sent}
    in_order = [lines[text] for text in group.the_others_have_everything_once()]
    for phone in group.phones.values():
        history = phone.history(len(in_order))
        assert history == in_order, (phone.user, history)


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
    print("- the members talk, and share photos")
    group.gather()
    keys = {user: phone.ask("/archive", "key (.+)")[1] for user, phone in group.phones.items()}
    for user in ("ann", *group.phones):
        group.send_photo(user, "photo")
    group.everybody_has_everything_once()

    print("- the phones queue a photo offline, and die")
    phones_write_offline(group)
    group.everybody_has_everything_once()

    print("- a node dies, and then the gateway, with sends in flight")
    group.everybody_says("one")
    cluster("kill", "1")
    group.everybody_says("two")
    group.gateways[0].freeze()
    group.everybody_says("three")
    group.gateways[0].kill()
    for phone in group.phones.values():
        phone.ask("/network", "connected")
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

    print("- the phones are lost, and new ones restore everything with the recovery keys")
    recover_phones(group, keys)
    assert group.terminal.quit_and_save_files() == [group.photo.read_bytes()] * group.photo_count()

    print("- the gateways' traffic holds only what was sent unencrypted")
    send_control(group.url)
    for name in ("first", "second"):
        traffic_holds_only_the_controls(name, group.bot_token)


if __name__ == "__main__":
    with contextlib.ExitStack() as processes:
        main(processes)
