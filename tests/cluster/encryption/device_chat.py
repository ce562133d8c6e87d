"""device_chat.py BRIDGE FOLDER: see device_chat."""

import ctypes
import itertools
import json
import os
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

lib = ctypes.CDLL(sys.argv[1])
lib.columba_bridge_open.restype = ctypes.c_void_p
lib.columba_bridge_next.restype = ctypes.c_char_p
ids = itertools.count(1)
running: list["Device"] = []
CLUB = {"conversation": "club"}


def until(get: Callable[[], object], expected: object = True) -> None:
    deadline = time.monotonic() + 60
    while (got := get()) != expected:
        assert time.monotonic() < deadline, f"expected {expected}, got {got}"
        for device in running:
            lib.columba_bridge_dispatch(device.handle, 2)
            device.take()


def columba(*words: str) -> str:
    return subprocess.check_output(["columba", *words], text=True).strip()


class Device:
    def __init__(self, user: str, device: str = "phone", connects: bool = True) -> None:
        folder = Path(sys.argv[2], f"{user}-{device}")
        folder.mkdir(exist_ok=True)
        identity = Path(os.environ["COLUMBA_IDENTITY"]).with_name(f"{user}.user").read_text()
        options = {"folder": str(folder), "user": user, "device": device, "identity": identity,
                   "contacts": os.environ["COLUMBA_CONTACT"], "plainFiles": True}
        handle = lib.columba_bridge_open(json.dumps(options).encode(), None, 0)
        self.handle = ctypes.c_void_p(handle)
        self.responses: dict[int, Any] = {}
        self.events: list[Any] = []
        running.append(self)
        if connects:
            self("connect")

    def take(self) -> None:
        while text := lib.columba_bridge_next(self.handle):
            output = json.loads(text)
            if "event" in output:
                assert not output.get("problem"), output
                self.events.append(output)
            else:
                self.responses[output["id"]] = output

    def __call__(self, method: str, fails: str | None = None, **arguments: object) -> Any:
        """An offline method returns before anything is dispatched."""
        call = next(ids)
        lib.columba_bridge_call(self.handle, call, method.encode(), json.dumps(arguments).encode(),
                                None, 0)
        self.take()
        until(lambda: call in self.responses)
        response = self.responses.pop(call)
        assert response.get("error", {}).get("code") == fails, response
        return response.get("result")

    def close(self) -> None:
        running.remove(self)
        lib.columba_bridge_close(self.handle)

    def texts(self, kind: str = "messages", **arguments: object) -> list[str]:
        return [each["text"] for each in self("list", kind=kind, **CLUB | arguments)["items"]]

    def club(self) -> Any:
        return self("list", kind="messages", **CLUB)["conversation"]

    def thread(self, text: str = "question") -> tuple[int, list[str]] | None:
        for parent in self("list", kind="search", text=text)["items"]:
            return parent["replyCount"], self.texts("thread", number=parent["number"])
        return None


def linked(first: Device, name: str) -> Device:
    device = Device("ann", name)
    first("link", device=name, digits=device("person")["digits"])
    return device


ann, bob, eve = Device("ann"), Device("bob"), Device("eve")
laptop = linked(ann, "laptop")

print("- profiles and details")
fields = {'"\\': "<b>\n"}
ann("setProfile", name="Ann", fields=fields)
ann("setProfile", fails="TOO_LARGE", fields={str(i): "x" for i in range(99)})
ann("setProfile", fails="INVALID", fields={"age": 7})
profiles = bob("profiles", users=["ann", "eve"])["profiles"]
assert [(each["name"], each["fields"]) for each in profiles] == [("Ann", fields), ("", {})]
ann("createConversation", members=["bob", "eve"], title="Club", fields=fields, **CLUB)
until(lambda: (bob.club()["title"], bob.club()["fields"]), ("Club", fields))
ann("updateConversation", avatar="club.png", **CLUB)
until(lambda: bob.club()["avatar"], "club.png")

print("- a thread is queued, sent, thinned out and recovered")
question = ann("send", to="club", text="question")["number"]
replies = [ann("send", to="club", text=text, replyTo=question)["number"] for text in "abc"]
ann("cancel", number=replies[2])
assert ann.thread() == (2, ["b", "a"])
until(bob.thread, (2, ["b", "a"]))
ann("delete", number=replies[0])
assert ann.thread() == (1, ["b"])
until(bob.thread, (1, ["b"]))
key = ann("createArchive")["recoveryKey"]
ann("syncArchive")
tablet = linked(ann, "tablet")
tablet("joinArchive", recoveryKey=key)
assert tablet.thread() == (1, ["b"])

print("- a ban")
bob("ban", fails="NOT_ALLOWED", members=["eve"], **CLUB)
devices = ann("compare", **CLUB)["deviceCount"]
ann("ban", members=["eve"], **CLUB)
assert ann("compare", **CLUB)["deviceCount"] == devices - 1
assert ann("bans", **CLUB)["users"] == ["eve"]
eve("bans", fails="NOT_A_MEMBER", **CLUB)
bob("addMembers", fails="NOT_ALLOWED", members=["eve"], **CLUB)
left = {"event": "members", "change": "left", "users": ["eve"], "by": "ann"} | CLUB
until(lambda: left in bob.events)
ann("unban", members=["eve"], **CLUB)
bob("addMembers", members=["eve"], **CLUB)

print("- a device clears a chat, across a restart, and its queued edit still goes out")
laptop.close()
last = ann("send", to="club", text="last")["number"]
until(lambda: tablet.texts()[0], "last")
ann("flush")
ann("edit", number=last, text="edited")
ann("clear", **CLUB)
assert ann.thread() is None
ann.close()
ann = Device("ann")
assert "error" not in ann("flush")
until(lambda: bob.texts()[0], "edited")
bob("send", to="club", text="later")
laptop = Device("ann", "laptop")
for each in ann, laptop, tablet:
    until(each.texts, ["later"])
    assert each.thread() is None
until(lambda: laptop.club()["unread"], 1)
assert bob.thread() == (1, ["b"])

print("- a device that missed the event checks the signature, and the archive forgets")
desk = linked(ann, "desk")
file = sqlite3.connect(Path(sys.argv[2], "ann-desk/store"))
until(lambda: file.execute("SELECT length(cleared_trusted) FROM conversation").fetchall(), [(16,)])
ann("syncArchive")
desk("joinArchive", recoveryKey=key)
assert desk("status")["archive"]["loaded"] == 1

print("- the nodes alone cannot clear what was decrypted")
columba("conversation", "create", "mixed", "--by", "ann", "--member", "bob")
bob("send", to="mixed", text="decrypted")  # he may not close it to plain text
until(lambda: laptop.texts(conversation="mixed"), ["decrypted"])
unsigned = subprocess.run(["columba", "conversation", "clear", "mixed", "--by", "ann"],
                          capture_output=True, text=True, check=False)
assert "NOT_ALLOWED" in unsigned.stderr, unsigned.stderr
for _ in range(50):  # the library looks no further back for encrypted messages
    columba("send", "--from", "bob", "--to", "mixed", "plain")
until(lambda: "plain" in laptop.texts(conversation="mixed"))
columba("conversation", "clear", "mixed", "--by", "ann")
until(lambda: laptop.texts(conversation="mixed"), ["decrypted"])

print("- a plain thread is fetched without the history around it")
columba("conversation", "create", "open", "--member", "ann", "--member", "bob")
topic = columba("send", "--from", "ann", "--to", "open", "topic")
until(lambda: bob.texts(conversation="open"), ["topic"])
number = bob("list", kind="search", text="topic")["items"][0]["number"]
columba("members", "remove", "open", "bob")
log = Path(sys.argv[2], "log.jsonl")
topic_ms = int(topic.replace("-", "")[:12], 16)
log.write_text("\n".join(
    json.dumps({"conversation": "open", "sender": "ann", "ts_ms": topic_ms + 1,
                "text": f"reply {i}" if i % 2 else f"noise {i}",
                "reply_to": topic if i % 2 else None})
    for i in range(800)))
columba("import", str(log))
bob.events.clear()
columba("members", "add", "open", "bob")
until(lambda: any(event.get("change") == "joined" for event in bob.events))
bob("watch", kind="thread", number=number, limit=500)
until(lambda: [len(event["page"]["items"]) for event in bob.events
               if "page" in event and not event["page"]["hasMore"]][:1], [400])
assert bob("list", kind="search", text="noise")["items"] == []

print("- a suspended user's queue waits")
columba("suspend", "bob")
until(lambda: bob("status").get("error", {}).get("code"), "SUSPENDED")
bob.close()  # an open connection may be admitted for five more seconds
bob = Device("bob", connects=False)
bob("send", to="club", text="back")
until(lambda: bob.club()["newest"].get("failure", {}).get("code"), "SUSPENDED")
columba("suspend", "bob", "--lift")
until(lambda: ann.texts()[0], "back")
