"""Users act at random during outages. What their phones then get is compared with the store.

    COLUMBA_SEED=7 COLUMBA_ROUNDS=20 tests/relay/run --model
"""

import json
import os
import random
import time
import urllib.request
from collections import defaultdict

import jwt
import through_nodes
from columba_relay.queue import FRESH_S
from support import HTTP, ROOT

SEED = int(os.environ.get("COLUMBA_SEED", "1"))
# Where notifications wait: in the relay, in the nodes, in both, and in the nodes' outboxes.
OUTAGES = ("service", "relay", "both", "restart")
ROUNDS = int(os.environ.get("COLUMBA_ROUNDS", str(len(OUTAGES))))
ACTIONS_PER_ROUND = 50
USERS = ("ann", "ben", "cid", "dee")
CHATS = ("club", "team", "family")
PHONES = 5
# It owns the chats, and has no phone.
HOST = "host"

Device = tuple[str, str]  # a user, and the name of the device


def call(user: str, method: str, as_device: str = "web", /, **fields: object) -> dict:
    claims = {"sub": user, "did": as_device, "aud": "columba", "exp": time.time() + 600}
    with open(os.environ["COLUMBA_JWT_KEY"]) as file:
        bearer = jwt.encode(claims, file.read().strip())
    request = urllib.request.Request(
        f"{os.environ['COLUMBA_GATEWAY']}/columba.v1.ChatService/{method}",
        json.dumps(fields).encode(),
        {"Authorization": f"Bearer {bearer}", "Content-Type": "application/json"},
    )
    with HTTP.open(request) as response:
        return json.load(response)


def unread_of(user: str) -> dict[str, list[str]]:
    """The ids of the user's unread messages, in the chats that may notify."""
    unread = {}
    for entry in call(user, "GetInbox").get("entries", []):
        if entry.get("left") or int(entry.get("mutedUntilMs", 0)) > 0:
            continue
        history = call(user, "GetHistory", conversation=entry["conversation"], limit=1000)
        unread[entry["conversation"]] = [
            message["id"] for message in history.get("messages", [])
            if message["id"] > entry.get("readUpTo", "") and not message.get("deleted")
            and message["sender"] != user
        ]
    return unread


def badge_of(user: str) -> int:
    entries = call(user, "GetInbox").get("entries", [])
    return sum(e.get("unread", 0) for e in entries if int(e.get("mutedUntilMs", 0)) == 0)


class Phones(through_nodes.BehindNodes):
    def setUp(self) -> None:
        super().setUp()
        self.random = random.Random(SEED)
        self.start_behind_the_nodes()
        self.tokens = {path: token for token, path in (self.subscribe() for _ in range(PHONES))}
        self.owners: dict[str, Device] = {}  # by phone
        self.names = dict.fromkeys(USERS, 0)  # an unlinked device's name is never used again
        self.muted: set[tuple[str, str]] = set()
        self.sent: list[tuple[str, str, str]] = []  # in this round: sender, chat and id
        # Messages since whose sending the device has had a token, and not muted the chat.
        self.owed: dict[tuple[Device, str], set[str]] = defaultdict(set)
        self.trace: list[str] = []
        for chat in CHATS:
            call(HOST, "CreateConversation", conversation=chat, members=USERS,
                 kind="CONVERSATION_KIND_GROUP")
        for user, phone in zip(USERS, self.tokens, strict=False):
            self.register((user, "phone0"), phone)

    # ---- actions ----

    def device_of(self, user: str) -> Device:
        return user, f"phone{self.names[user]}"

    def forget(self, device: Device) -> None:
        self.owners = {phone: owner for phone, owner in self.owners.items() if owner != device}

    def excuse(self, device: Device, chats: tuple[str, ...] = CHATS) -> None:
        for chat in chats:
            self.owed.pop((device, chat), None)

    def register(self, device: Device, phone: str) -> None:
        call(device[0], "SetPushToken", device[1], pushToken=self.tokens[phone])
        if self.owners.get(phone, device) != device:
            self.excuse(self.owners[phone])
        self.forget(device)
        self.owners[phone] = device

    def send(self, user: str, chat: str) -> None:
        sender = self.random.choice([HOST, HOST, user])
        for _ in range(self.random.choice([1, 1, 6])):
            message = call(sender, "Send", conversation=chat, text="hello")["messageId"]
            self.sent.append((sender, chat, message))
            for device in self.owners.values():
                if (device[0], chat) not in self.muted:
                    self.owed[device, chat].add(message)

    def delete(self, user: str, chat: str) -> None:
        if self.sent:
            sender, chat, message = self.sent.pop(self.random.choice([-1, -1, 0]))
            call(sender, "Delete", conversation=chat, messageId=message)

    def hide(self, user: str, chat: str) -> None:
        if self.sent:
            _, chat, message = self.sent.pop()
            call(user, "Delete", conversation=chat, messageId=message, onlyForMe=True)

    def read(self, user: str, chat: str) -> None:
        messages = [message for _, where, message in self.sent if where == chat]
        if messages:
            up_to = self.random.choice([messages[-1], self.random.choice(messages)])
            call(user, "MarkRead", conversation=chat, messageId=up_to)

    def mute(self, user: str, chat: str) -> None:
        """Or unmutes."""
        self.muted ^= {(user, chat)}
        until_ms = 2**50 if (user, chat) in self.muted else 0
        call(user, "UpdateInbox", conversation=chat, mutedUntilMs=until_ms)
        self.excuse(self.device_of(user), (chat,))

    def sign_in(self, user: str, chat: str) -> None:
        self.register(self.device_of(user), self.random.choice(list(self.tokens)))

    def sign_out(self, user: str, chat: str) -> None:
        device = self.device_of(user)
        if device in self.owners.values() and self.random.random() < 0.5:
            call(user, "UnlinkDevice", device=device[1])
            self.names[user] += 1
        else:
            call(user, "SetPushToken", device[1], pushToken="")
        self.forget(device)
        self.excuse(device)

    def act(self, count: int) -> None:
        weights = {self.send: 12, self.delete: 3, self.hide: 1, self.read: 6, self.mute: 1,
                   self.sign_in: 3, self.sign_out: 1}
        for action in self.random.choices(list(weights), list(weights.values()), k=count):
            user, chat = self.random.choice(USERS), self.random.choice(CHATS)
            self.trace.append(f"{action.__name__} {user} {chat}")
            action(user, chat)

    # ---- outages ----

    def outage_play(self, outage: str) -> None:
        if outage in ("service", "both"):
            self.web.failure = (503,)
        else:
            self.kill()
        self.act(ACTIONS_PER_ROUND // 2)
        if outage == "both":
            self.until(lambda: through_nodes.counter("outbox_entries") == 0)
            self.kill()
        self.act(ACTIONS_PER_ROUND // 2)
        # Only what is older than this is promised a recheck.
        time.sleep(FRESH_S + 0.5)
        if outage == "restart":
            for node in through_nodes.NODES:
                for command in ("stop", "start"):
                    through_nodes.run(ROOT / "cluster-scripts/columba-cluster", command, node)
        self.web.failure = None
        if outage != "service":
            self.start_behind_the_nodes()
        self.until(lambda: through_nodes.counter("outbox_entries") == 0)
        self.drain()

    def phone_check(self, phone: str, outage: str) -> int:
        """Returns how many notifications the phone has got."""
        got = [json.loads(payload) for payload in self.web.delivered.pop(phone, [])]
        if phone not in self.owners:
            self.assertEqual(got, [], "nobody is signed in")
            return 0
        device = self.owners[phone]
        unread = unread_of(device[0])
        for push in got:
            self.assertEqual((push["user"], push["device"]), device)
            self.assertIn(push["message"], unread.get(push["conversation_name"], []))
        if got:
            self.assertEqual(got[-1]["badge"], badge_of(device[0]))
        for chat in CHATS:
            announced = [push["message"] for push in got if push["conversation_name"] == chat]
            due = self.owed[device, chat].intersection(unread.get(chat, []))
            self.assertGreaterEqual(max(announced, default=""), max(due, default=""), chat)
            # Each queue collapses by itself. The relay has one for each token that the device had.
            self.assertLessEqual(len(announced), 2 if outage == "service" else 4, chat)
        return len(got)

    def test_phones_agree_with_the_store_after_each_outage(self) -> None:
        notified = 0
        for number in range(ROUNDS):
            outage = OUTAGES[number % len(OUTAGES)]
            self.sent, self.trace = [], []
            self.owed.clear()
            self.outage_play(outage)
            try:
                notified += sum(self.phone_check(phone, outage) for phone in self.tokens)
            except AssertionError as error:
                error.add_note(f"seed {SEED}, round {number} ({outage}): {', '.join(self.trace)}")
                raise
        self.assertGreater(notified, ROUNDS)
