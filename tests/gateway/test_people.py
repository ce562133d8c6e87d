"""Profiles, conversation details, threads, bans and suspension."""

import json
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http.client import IncompleteRead

import test_tunnel
from support import (
    BACKEND,
    CLUSTER,
    PATIENCE_S,
    ROOT,
    URL,
    Case,
    User,
    eventually,
    fetch,
    metric,
    unique,
)
from test_backend import server
from test_files import CHUNK, MIB, FileCase

FIELDS = [{"name": "plan", "value": "größer"}]
SUSPENDED = 50


class Details(Case):
    def test_a_profile_changes_field_by_field(self) -> None:
        ann, ben, _ = self.group()
        ann.link()
        shown = {"displayName": "Ann", "avatar": "https://a.example/a", "fields": FIELDS}
        ann.call("UpdateProfile", **shown)
        ann.call("UpdateProfile", hidePresence=True)
        self.assertEqual(
            ben.call("GetProfiles", users=[ann.name, "nobody"])["profiles"],
            [{"user": ann.name} | shown, {"user": "nobody"}],
        )
        self.assertEqual(ben.call("GetPresence", user=ann.name), {})
        User("mod", scope="columba:admin").call(
            "UpdateProfile", user=ann.name, avatar="", clearFields=True
        )
        self.assertEqual(
            ann.call("GetProfiles", users=[ann.name])["profiles"],
            [{"user": ann.name, "displayName": "Ann", "hidePresence": True}],
        )
        for method, fields in [
            ("GetProfiles", {"users": ["a"] * 101}),
            ("UpdateProfile", {"fields": FIELDS * 2}),
            ("UpdateProfile", {"avatar": "x" * 2049}),
        ]:
            self.assert_error(ann.ask(method, **fields), 400, "invalid_argument")

    def test_details_and_bans_have_events(self) -> None:
        ann, ben, room = User(unique("ann")), User(unique("ben")), unique("room")
        details = {"conversation": room, "title": "Help", "avatar": "a", "fields": FIELDS}
        cy = {"conversation": room, "members": [unique("cy")]}
        ben.link()
        ann.call("CreateConversation", members=[ben.name, *cy["members"]], **details)
        ben.event("JOINED")
        [read] = ben.call("GetConversations", conversations=["none", room])["conversations"]
        self.assert_has(read, **details)
        ann.call("UpdateConversation", conversation=room, avatar="b", clearFields=True)
        self.assertEqual(ben.event("MEMBERS")["membership"]["kind"], "MEMBERSHIP_KIND_SETTINGS")
        self.assert_has(
            ben.call("GetConversation", conversation=room), title="Help", avatar="b", fields=None
        )
        self.assertEqual(ben.ask("BanMembers", **cy).status, 403)
        ann.call("BanMembers", **cy)
        self.assertEqual(
            ben.event("MEMBERS")["membership"],
            {"kind": "MEMBERSHIP_KIND_REMOVED", "users": cy["members"], "total": 1},
        )
        self.assertEqual(ann.call("ListBans", conversation=room), {"users": cy["members"]})
        self.assertEqual(ben.ask("AddMembers", **cy).status, 403)
        ann.call("UnbanMembers", **cy)
        ben.call("AddMembers", **cy)

    def test_no_change_brings_a_cleared_message_back(self) -> None:
        ann, ben, room = self.group()
        ben.link()
        cleared = ann.call("Send", conversation=room, text="insult")
        ben.call("ClearConversation", conversation=room)
        ben.event("CLEARED")
        ann.call("Edit", **cleared, text="worse insult")
        ann.call("React", **cleared, reaction="!")
        ann.call("Pin", **cleared)
        ann.call("Edit", **ann.call("Send", conversation=room, text="sorry"), text="very sorry")
        ann.call("Send", conversation=room, text="end")
        events = []
        eventually(lambda: events.extend(ben.sync().get("events", [])) or "'end'" in str(events))
        self.assertNotIn("insult", str(events))
        self.assertIn("EVENT_TYPE_EDITED", str(events))

    def test_a_thread_has_pages_and_a_count_and_can_be_cleared(self) -> None:
        ann, ben, room = self.group()
        ben.link()
        here = {"conversation": room}
        parent = ann.call("Send", **here, text="?")["messageId"]
        replies = [
            ben.call("Send", **here, text=text, replyTo=parent)["messageId"] for text in "abc"
        ]
        ben.call("Delete", **here, messageId=replies[0])
        first = ann.call("GetHistory", **here, repliesTo=parent, limit=1)
        rest = ann.call("GetHistory", **here, repliesTo=parent, before=first["next"])
        self.assertEqual(
            [each["text"] for each in first["messages"] + rest["messages"]], ["c", "b"]
        )
        ben.call("ClearConversation", **here)
        self.assertEqual(ben.event("CLEARED")["messageId"], replies[2])
        self.assertEqual(ben.call("GetInbox", **here)["entries"][0]["clearedUpTo"], replies[2])
        self.assertEqual(ben.call("GetHistory", **here), {})
        self.assert_has(
            ann.call("GetHistory", **here, withReplyCounts=True)["messages"][-1],
            id=parent,
            replyCount=2,
        )


class Access(FileCase):
    def table(self, message: str) -> list[tuple[str, dict, int]]:
        """Methods, a valid request, and the status that an outsider gets for it."""
        here = {"conversation": self.room}
        target = here | {"messageId": message}
        return [
            ("GetConversation", here, 403),
            ("CreateConversation", here | {"join": True}, 403),
            ("ListMembers ListBans SendTyping ClearConversation", here, 403),
            ("GetFileLink Delete React Pin MarkRead GetReceipts ClearConversation", target, 403),
            ("AddMembers RemoveMembers BanMembers UnbanMembers", here | {"members": ["cy"]}, 403),
            ("SetRole", here | {"members": ["cy"], "role": "ROLE_ADMIN"}, 403),
            ("UpdateConversation", here | {"avatar": "a", "fields": FIELDS}, 403),
            ("UpdateInbox", here | {"pinned": True}, 403),
            ("GetHistory", here | {"repliesTo": message, "withReplyCounts": True}, 403),
            ("Send", here | {"text": "x"}, 403),
            ("Report", target, 403),
            ("Edit", target | {"text": "x"}, 403),
            ("UpdateProfile", {"user": self.ann.name, "displayName": "x"}, 403),
            ("GetConversations", {"conversations": [self.room]}, 200),
            ("GetProfiles", {"users": [self.ann.name]}, 200),
            ("GetPresence", {"user": "cy"}, 200),
            ("SetContact", {"user": "cy", "rule": "CONTACT_RULE_NONE"}, 200),
            ("GetIdentity GetInbox ListDevices ListContacts Sync SetPushToken", {}, 200),
            ("UnlinkDevice", {"device": "other"}, 404),
            ("ListFiles", {"user": self.ann.name}, 403),
            ("DeleteFile", {"user": self.ann.name, "id": message}, 403),
        ]

    def test_outsiders_and_suspended_users_are_rejected_everywhere(self) -> None:
        ann, eve = self.ann, User(unique("eve"))
        message = self.send(self.upload(b"secret"))
        calls = [
            (method, fields, status)
            for methods, fields, status in self.table(message)
            for method in methods.split()
        ]
        schema = (ROOT / "proto/columba/v1/chat.proto").read_text()
        self.assertEqual({call[0] for call in calls}, set(re.findall(r"rpc (\w+)", schema)))
        for method, fields, status in calls:
            with self.subTest(method):
                response = eve.ask(method, **fields)
                self.assertEqual(response.status, status, response.body)
                if status == 200:
                    self.assertNotIn(self.room.encode(), response.body)
        for response in (
            self.request(eve, b"x"),
            self.request(eve, messageId=message),
            User(eve.name, BACKEND).ask("SuspendUser", user=ann.name),
        ):
            self.assert_error(response, 403, "permission_denied")

        large = self.send(self.upload(bytes(16 * MIB)))
        download = self.begin(ann, "GET", messageId=large).getresponse()
        self.serve()
        link = ann.call("GetFileLink", conversation=self.room, messageId=message)["path"]
        upload = self.begin(ann, "POST", {"Content-Length": 2 * CHUNK})
        upload.send(bytes(CHUNK))
        eventually(lambda: metric("file_received_bytes_total", self.url))
        tunnel = self.tunnel_open(ann)
        ann.link(self.url)

        def poll() -> object:
            while (response := ann.ask("Sync", url=self.url, cursor=ann.cursor)).status == 200:
                ann.cursor = json.loads(response.body)["cursor"]
            return response

        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(poll)
            eventually(lambda: metric("requests_in_flight", self.url))
            server.call("SuspendUser", user=ann.name)
            promised = time.monotonic() + 6
            self.assertEqual(waiting.result().getheader("Columba-Error"), "SUSPENDED")
        self.assertIn("SUSPENDED", tunnel.communicate(timeout=PATIENCE_S)[1])
        self.assertEqual(test_tunnel.Tunnel(self).login(ann.token), SUSPENDED)

        attempts = [partial(fetch, link)]
        for user in ann, User(ann.name, scope="columba:admin"):
            attempts += [
                partial(self.request, user, b"x"),
                partial(self.request, user, messageId=message),
            ]
            attempts += [partial(user.ask, method, **fields) for method, fields, _ in calls]
        for attempt in attempts:
            with self.subTest(attempt):
                eventually(lambda ask=attempt: ask().getheader("Columba-Error") == "SUSPENDED")
        eventually(lambda: time.monotonic() > promised)  # by then every node knows
        upload.send(bytes(CHUNK))
        self.assertEqual(upload.getresponse().getheader("Columba-Error"), "SUSPENDED")
        self.assertRaises(IncompleteRead, download.read)
        server.call("SuspendUser", user=ann.name, lift=True)
        eventually(lambda: ann.ask("GetInbox").status == 200)

    def tunnel_open(self, user: User) -> subprocess.Popen:
        jwt = CLUSTER.parent / unique("jwt")
        jwt.write_text(User(user.name, did="laptop").token)
        command = [
            "columba",
            "--gateway",
            URL,
            "--jwt-file",
            jwt,
            "listen",
            user.name,
            "--device",
            "laptop",
        ]
        process = self.enterContext(
            subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        )
        self.addCleanup(process.kill)
        eventually(lambda: "laptop" in str(user.call("ListDevices")))
        return process
