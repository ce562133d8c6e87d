"""A backend that applies every webhook, and random actions whose result it must end with."""

import base64
import json
import random
import subprocess
import threading
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from support import BACKEND, User, eventually, unique

Json = dict[str, Any]
SERVER = User(None, did=None, scope="columba:backend", service=BACKEND)
IMPORTED_FROM_MS = 1_500_000_000_000


@dataclass
class State:
    members: dict[str, str] = field(default_factory=dict)  # the role of each name
    bans: set[str] = field(default_factory=set)
    messages: list[tuple[str, str, bytes]] = field(default_factory=list)  # id, sender and body


@dataclass
class Copy:
    members: dict[str, tuple[str, str]] = field(default_factory=dict)  # all by id
    bans: dict[str, str] = field(default_factory=dict)
    messages: dict[str, tuple[str, bytes]] = field(default_factory=dict)
    live: list[str] = field(default_factory=list)  # what a bot would answer, as it arrived


def body_of(data: Json, encoded: str) -> bytes:
    return base64.b64decode(data[encoded]) if encoded in data else data["text"].encode()


class Mirror:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.seen: set[str] = set()
        self.copies: dict[str, Copy] = defaultdict(Copy)

    def apply(self, event: Json) -> None:
        with self.lock:
            if event["webhook_id"] not in self.seen:
                self.seen.add(event["webhook_id"])
                data = event["data"]
                self.change(self.copies[data["conversation"]], event["type"], data)

    def change(self, copy: Copy, kind: str, data: Json) -> None:
        if kind in ("message.created", "message.edited"):
            copy.messages[data["id"]] = data["sender"], body_of(data, "body_base64")
        if kind == "message.created" and not data["is_history"]:
            copy.live.append(data["id"])
        if kind in ("message.deleted", "message.erased"):
            copy.messages.pop(data["id"], None)
        if kind in ("member.added", "member.role_changed"):
            copy.members[data["user_id"]] = data["user"], data["role"]
        if kind in ("member.removed", "member.erased"):
            copy.members.pop(data["user_id"], None)
        if kind == "member.banned":
            copy.bans[data["user_id"]] = data["user"]
        if kind in ("member.unbanned", "member.erased"):
            copy.bans.pop(data["user_id"], None)

    def state(self, room: str) -> State:
        with self.lock:
            copy = self.copies[room]
            return State(dict(copy.members.values()), set(copy.bans.values()),
                         [(key, *message) for key, message in sorted(copy.messages.items())])


def stored_state(owner: User, room: str) -> State:
    members = owner.call("ListMembers", conversation=room)["members"]
    page = owner.call("GetHistory", conversation=room, oldestFirst=True, withoutDeleted=True,
                      limit=1000)
    return State({each["user"]: each["role"].removeprefix("ROLE_").lower() for each in members},
                 set(owner.call("ListBans", conversation=room).get("users", [])),
                 [(each["id"], each["sender"], body_of(each, "data"))
                  for each in page.get("messages", [])])


class Chats:
    """Many actions are not allowed when their turn comes. The store decides."""

    def __init__(self, seed: int, operator_url: str) -> None:
        self.random = random.Random(seed)
        self.operator_url = operator_url
        self.owner = User(unique("owner"))
        self.users = [User(unique("user")) for _ in range(5)]
        self.sent: dict[str, list[tuple[User, str]]] = {unique("room"): [] for _ in range(6)}
        self.imported_ms = IMPORTED_FROM_MS
        for room in self.sent:
            self.owner.call("CreateConversation", conversation=room, kind="CONVERSATION_KIND_GROUP",
                            members=[user.name for user in self.users])

    def act(self) -> None:
        actions = {self.send: 6, self.change_message: 4, self.change_member: 6, self.kick: 1}
        action = self.random.choices(list(actions), list(actions.values()))[0]
        action(self.random.choice(list(self.sent)), self.random.choice(self.users))

    def send(self, room: str, user: User) -> None:
        binary = base64.b64encode(b"\xff" + self.random.randbytes(4)).decode()
        body = self.random.choice([{"text": unique("text")}, {"data": binary}])
        response = user.ask("Send", conversation=room, **body)
        if response.status == 200:
            self.sent[room].append((user, json.loads(response.body)["messageId"]))

    def change_message(self, room: str, _: User) -> None:
        if self.sent[room]:
            user, message = self.random.choice(self.sent[room])
            method, fields = self.random.choice([("Edit", {"text": unique("edit")}), ("Delete", {}),
                                                 ("React", {"reaction": "+"}), ("MarkRead", {})])
            user.ask(method, conversation=room, messageId=message, **fields)

    def change_member(self, room: str, user: User) -> None:
        method = self.random.choice(["AddMembers", "AddMembers", "RemoveMembers", "BanMembers",
                                     "UnbanMembers", "UnbanMembers", "SetRole"])
        role = self.random.choice(["ROLE_ADMIN", "ROLE_MEMBER"])
        fields = {"role": role} if method == "SetRole" else {}
        self.owner.ask(method, conversation=room, members=[user.name], **fields)

    def kick(self, room: str, user: User) -> None:
        for method in "BanMembers", "UnbanMembers":
            self.owner.ask(method, conversation=room, members=[user.name])

    def import_history(self) -> None:
        room, sender = self.random.choice(list(self.sent)), unique("veteran")
        lines = [{"conversation": room, "sender": sender, "ts_ms": self.imported_ms + number,
                  "text": unique("history")} for number in range(5)]
        self.imported_ms += len(lines)
        subprocess.run(["columba", "import", "-", "--readers", "both"],
                       input="\n".join(map(json.dumps, lines)),
                       text=True, check=True, capture_output=True)

    def erase_user(self) -> None:
        order = {"user": self.users.pop().name, "withMessages": True}

        def is_done() -> bool:
            response = SERVER.call("Erase", url=self.operator_url, **order)
            order["cursor"] = response["cursor"]
            return bool(response.get("done"))

        eventually(is_done)
