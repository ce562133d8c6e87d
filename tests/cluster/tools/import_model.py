"""import_model.py FOLDER [SEED...]: see import_model.

Chats share their names, people and texts. Each has three periods, between which people join and
leave, and an export covers one or more of them. An import that stops must have written nothing. It
is then repeated with the options that tell the truth, and has to succeed.
"""

import json
import random
import re
import subprocess
import sys
from collections import Counter
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

PERIODS = 3
START_S = 1710496800
SLOT_S = 97  # between two messages of a chat, so that a time tells its slot despite drift
PEOPLE = ["ann", "ben", "cid"]
COMMON = ["ok", "Thanks", "PHOTO", "Ask MENTION", "Happy new year"]


@dataclass(frozen=True)
class Message:
    period: int
    time_s: int
    sender: str
    text: str
    copy: int = 0  # it was sent again, a second later

    def key(self):
        return ((self.time_s - START_S + 10) // SLOT_S, self.sender, self.text)


@dataclass
class Chat:
    number: int
    names: list[str]  # in each period
    members: list[list[str]]
    messages: list[Message]
    # What has been imported:
    stored: set[Message] = field(default_factory=set)
    newest: int = -1
    readable: dict[str, set[Message]] = field(default_factory=dict)
    conversation: str = ""

    def within(self, first, last):
        return [message for message in self.messages if first <= message.period <= last]

    def imported(self, first, last):
        self.stored |= set(self.within(first, last))
        self.newest = max(self.newest, last)
        for member in self.members[self.newest]:
            self.readable[member] = set(self.stored)


def chat_make(rng, number, names, core, is_group):
    """The members in `core` stay. Everybody writes in each of their periods."""
    members = [list(core) for _ in range(PERIODS)]
    for person in sorted(set(PEOPLE) - set(core)) if is_group else []:
        joins, leaves = rng.choice([(0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)])
        for period in range(joins, leaves):
            members[period].append(person)
    messages = []
    for period, present in enumerate(members):
        for slot, sender in enumerate(present * 4, start=period * 1000):
            time_s = START_S + slot * SLOT_S
            text = rng.choice(COMMON) if slot % 1000 >= 4 else f"note {slot} of {number}"
            text = "Happy new year" if slot % 1000 == 0 else text
            for copy in range(rng.choice([1, 1, 1, 3]) if slot % 1000 >= 4 else 1):
                messages.append(Message(period, time_s + copy, sender, text, copy))
    return Chat(number, names, members, messages)


def whatsapp_write(rng, path, chat, first, last, offset_s):
    mention = rng.choice(["@15550100123", "@\u2068Zoe\u2069"])
    photo = rng.choice(["\u200eimage omitted", "Look \u200eimage omitted"])
    drift = {}
    lines = []
    for period in range(first, last + 1):
        gone = set(chat.members[period - 1]) - set(chat.members[period]) if period else set()
        start_s = START_S + period * 1000 * SLOT_S
        lines += [("", start_s - 5, f"{name}: \u200e{name} left") for name in sorted(gone)]
        for message in chat.within(period, period):
            time_s = message.time_s + drift.setdefault(message.key(), rng.choice([0, 1]))
            text = message.text.replace("MENTION", mention).replace("PHOTO", photo)
            mark = "\u200e" if message.text == "PHOTO" else ""
            lines.append((mark, time_s, f"{message.sender}: {text}"))
    with path.open("w", newline="\r\n") as file:
        for mark, time_s, text in lines:
            time = datetime.fromtimestamp(time_s + offset_s, UTC)
            print(f"{mark}[{time:%d.%m.%y, %T}] {text}", file=file)


def slack_write(folder, chats, first, last, names):
    lists = {"channels.json": [], "dms.json": []}
    for chat in chats:
        name = chat.names[last]
        entry = {"id": f"C{chat.number}", "members": [f"U{user}" for user in chat.members[last]]}
        lists["channels.json" if name else "dms.json"].append(entry | {"name": name})
        day = folder / (name or entry["id"]) / "2024-03-15.json"
        day.parent.mkdir()
        day.write_text(json.dumps([
            {"user": f"U{each.sender}", "ts": f"{each.time_s}.000{chat.number}", "text": each.text}
            for each in chat.within(first, last)
        ]))
    lists["users.json"] = [{"id": f"U{user}", "name": name} for user, name in names.items()]
    for name, entries in lists.items():
        (folder / name).write_text(json.dumps(entries))


class World:
    def __init__(self, folder, seed):
        self.rng = random.Random(seed)
        self.folder = folder / f"seed{seed}"
        self.keyspace = f"seed{seed}"
        self.chats = []
        self.users = {}  # person: their name in Columba
        self.taken = set()  # names of conversations
        self.stops = 0
        subprocess.run(["columbactl", "keyspace", "create", self.keyspace], check=True,
                       capture_output=True)

    def columba(self, *words):
        command = ["columba", "--keyspace", self.keyspace, "--format", "json", *map(str, words)]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def check(self):
        """Returns the members of each conversation."""
        people = {name: person for person, name in self.users.items()}
        members = {}
        everybody = {user for chat in self.chats for each in chat.members for user in each}
        for person in sorted(everybody):
            result = self.columba("export", "--user", self.users.get(person, person))
            assert result.returncode == 0, result.stderr
            seen = Counter()
            for line in map(json.loads, result.stdout.splitlines()):
                if line.get("members"):
                    members[line["conversation"]] = {each["name"] for each in line["members"]}
                elif "ts_ms" in line:
                    text = re.sub("@.*", "MENTION", line["text"])
                    text = re.sub(".*image omitted", "PHOTO", text)
                    sender = people.get(line["sender"], line["sender"])
                    seen[Message(0, line["ts_ms"] // 1000, sender, text).key()] += 1
            due = Counter(
                each.key() for chat in self.chats for each in chat.readable.get(person, [])
            )
            assert seen == due, f"{person} reads {seen - due} too, and lacks {due - seen}"
        return members

    def run(self, path, options, truth, commit):
        for given in (options, truth):
            dry = self.columba("import", "--dry-run", path, *given)
            result = self.columba("import", path, *given)
            print(path, *given, "->", result.returncode, result.stderr)
            assert dry.returncode == result.returncode, dry.stderr
            if result.returncode == 0:
                commit(json.loads(result.stdout)["names"])
                members = self.check()
                for entry in json.loads(dry.stdout)["readers"]:
                    assert set(entry["members"]) == members[entry["conversation"]], entry
                return
            self.stops += 1
            self.check()
        raise AssertionError("the true options did not settle it")

    def export_folder(self):
        folder = self.folder / str(len(list(self.folder.glob("*"))))
        folder.mkdir(parents=True)
        return folder

    def whatsapp_import(self, chat, first, last):
        # A wrong zone can only be noticed by messages that are stored.
        is_abroad = bool(chat.stored & set(chat.within(first, last))) and self.rng.random() < 0.3
        path = self.export_folder() / f"WhatsApp Chat with {chat.names[0]}.txt"
        whatsapp_write(self.rng, path, chat, first, last, 9 * 3600 * is_abroad)
        name = chat.conversation or chat.names[0]
        is_taken = not chat.conversation and name in self.taken
        truth = ["--conversation", f"chat {chat.number}" if is_taken else name]
        truth += ["--readers", "export" if last > chat.newest else "stored"]
        truth += ["--timezone", "Asia/Tokyo" if is_abroad else "UTC"]
        is_named = name != chat.names[0] or (not is_taken and self.rng.random() < 0.3)

        def commit(names):
            chat.imported(first, last)
            chat.conversation = names[0]
            self.taken.add(names[0])

        self.run(path, ["--conversation", name] if is_named else [], truth, commit)

    def slack_import(self, chats, first, last):
        names = {user: user for chat in chats for each in chat.members for user in each}
        names["ann"] = "ann" if last == 0 else "ann.voss"
        folder = self.export_folder()
        slack_write(folder, chats, first, last, names)
        stored_name = self.users.setdefault("ann", names["ann"])
        truth = ["--readers", "export" if last > chats[0].newest else "stored"]
        truth += ["--rename-user", f"{names['ann']}={stored_name}"]

        def commit(_):
            for chat in chats:
                chat.imported(first, last)

        self.run(folder, [], truth, commit)

    def spans(self, count):
        return [sorted(self.rng.choices(range(PERIODS), k=2)) for _ in range(count)]

    def play_whatsapp(self):
        for number, name in enumerate(["ann", "ann", "club", "club"]):
            core = ["ann", f"owner{number}"]
            self.chats.append(chat_make(self.rng, number, [name], core, name == "club"))
        exports = [(chat, *span) for chat in self.chats for span in self.spans(3)]
        self.rng.shuffle(exports)
        for export in exports:
            self.whatsapp_import(*export)

    def play_slack(self):
        names = [["jobs", "old-jobs", "old-jobs"], ["misc", "misc", "jobs"], [""] * PERIODS]
        for number, each in enumerate(names):
            self.chats.append(chat_make(self.rng, number, each, ["ann", f"owner{number}"], each[0]))
        for span in self.spans(4):
            self.slack_import(self.chats, *span)


def main():
    stops = 0
    for seed in map(int, sys.argv[2:] or range(8)):
        print("seed", seed)
        world = World(Path(sys.argv[1]), seed)
        (world.play_slack if seed % 2 else world.play_whatsapp)()
        stops += world.stops
    print(stops, "imports stopped")


if __name__ == "__main__":
    main()
