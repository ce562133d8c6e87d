"""Every method does its job, and only for those whom the nodes allow."""

import re
import subprocess

from support import ROOT, Case, User, eventually, unique, uuid7


class Chat(Case):
    def test_every_method_of_the_schema_is_served(self):
        methods = re.findall(r"rpc (\w+)", (ROOT / "proto/columba/v1/chat.proto").read_text())
        self.assertIn("Send", methods)
        for method in methods:
            self.assertIn(User(unique("new")).ask(method).status, (200, 400), method)

    def test_a_retried_send_is_one_message_on_any_gateway(self):
        ann, ben, room = self.group()
        send = {"conversation": room, "text": "once", "idempotencyKey": uuid7()}
        self.assertEqual(ann.call("Send", **send), ann.call("Send", url=self.gateway().url, **send))
        self.assert_error(ann.ask("Send", **send | {"text": "other"}), 409, "already_exists")
        self.assertEqual(len(ben.call("GetHistory", conversation=room)["messages"]), 1)
        ahead = ann.ask("Send", **send | {"idempotencyKey": uuid7(86400)})
        self.assertEqual(ahead.headers["Columba-Error"], "CLOCK_AHEAD")

    def test_a_late_send_is_unread_and_still_one_message(self):
        ann, ben, room = self.group()
        early = {"conversation": room, "text": "early", "idempotencyKey": uuid7(-90)}
        stored = ann.call("Send", **early)
        self.assertEqual(stored["messageId"][:13], early["idempotencyKey"][:13])
        newer = ben.call("Send", conversation=room, text="newer")["messageId"]
        ben.call("MarkRead", conversation=room, messageId=newer)
        late = {"conversation": room, "text": "late", "idempotencyKey": uuid7(-60)}
        moved = ann.call("Send", **late)
        self.assertGreater(moved["messageId"], newer)
        self.assertEqual(ann.call("Send", url=self.gateway().url, **late), moved)
        self.assertEqual(ann.call("Send", **early), stored)
        self.assert_error(ann.ask("Send", **late | {"text": "other"}), 409, "already_exists")
        history = ben.call("GetHistory", conversation=room)["messages"]
        self.assertEqual([m["text"] for m in history], ["late", "newer", "early"])
        eventually(lambda: ben.call("GetInbox")["entries"][0].get("unread") == 1)

    def test_keys_that_differ_in_the_last_bit_are_two_messages(self):
        ann, _, room = self.group()
        key = uuid7()[:-1]
        self.assertNotEqual(
            *(
                ann.call("Send", conversation=room, text="x", idempotencyKey=key + bit)
                for bit in "01"
            )
        )

    def test_messages_change(self):
        ann, ben, room = self.group()
        ben_id = ben.call("GetIdentity")["userId"]
        first = ann.call("Send", conversation=room, data="AP8", type=3, mediaUrl="file:a")
        second = ann.call(
            "Send",
            conversation=room,
            text="helo",
            replyTo=first["messageId"],
            mentions=[ben.name],
            ttlSeconds=3600,
        )
        ann.call("Edit", text='<b>"hello"\n🕊', **second)
        ben.call("React", reaction="👍", **second)
        ben.call("Pin", **second)
        page = ben.call("GetHistory", conversation=room, limit=1)
        (message,) = page["messages"]
        self.assert_has(
            message,
            text='<b>"hello"\n🕊',
            sender=ann.name,
            editNumber=1,
            pinned=True,
            replyTo=first["messageId"],
            mentionedUserIds=[ben_id],
            reactions=[{"userId": ben_id, "text": "👍"}],
            expiresAtMs=str(int(message["createdAtMs"]) + 3600000),
        )
        older = ben.call("GetHistory", conversation=room, before=page["next"])
        self.assert_has(older["messages"][0], data="AP8=", type=3, mediaUrl="file:a")
        self.assertNotIn("next", older)
        self.assertIn("hello", subprocess.check_output(["columba", "history", room], text=True))
        ann.call("Delete", **second)
        ben.call("Delete", onlyForMe=True, **first)
        (message,) = ben.call("GetHistory", conversation=room)["messages"]
        self.assert_has(message, deleted=True, text=None)

    def test_the_largest_message_fits_even_if_escaped(self):
        ann, _, room = self.group()
        ann.call("Send", conversation=room, text="\1" * 65472)
        self.assert_has(ann.call("GetHistory", conversation=room)["messages"][0], text="\1" * 65472)
        self.assert_error(
            ann.ask("Send", conversation=room, text="x" * 65473), 400, "invalid_argument"
        )

    def test_inbox_and_receipts(self):
        ann, ben, room = self.group()
        ann.call("Send", conversation=room, text="older")
        sent = ann.call("Send", toUser=ben.name, text="hi")
        eventually(
            lambda: len(ben.call("GetInbox", filter="INBOX_FILTER_UNREAD").get("entries", [])) == 2
        )
        page = ben.call("GetInbox", withPreviews=True, limit=1)
        self.assert_has(
            page["entries"][0], conversation=sent["conversation"], title=ann.name, unread=1
        )
        self.assert_has(page["entries"][0]["preview"], text="hi")
        self.assert_has(ben.call("GetInbox", cursor=page["next"])["entries"][0], conversation=room)
        ben.call("MarkRead", **sent)
        read = [{"user": ben.name, "status": "RECEIPT_STATUS_READ"}]
        eventually(lambda: ann.call("GetReceipts", **sent)["receipts"] == read)
        settings = {
            "archived": True,
            "pinned": True,
            "markedUnread": True,
            "draft": "dear",
            "mutedUntilMs": "9999999999999",
        }
        for name, value in settings.items():
            ben.call("UpdateInbox", conversation=room, **{name: value})
        self.assert_has(ben.call("GetInbox", conversation=room)["entries"][0], **settings)

    def test_members_and_settings(self):
        ann, ben, room = self.group()
        settings = {
            "title": "Garden",
            "maySend": "PERMISSION_ADMINS",
            "mayAdd": "PERMISSION_ALL",
            "historyFrom": "HISTORY_FROM_JOINING",
            "retentionSeconds": 600,
        }
        ann.call("UpdateConversation", conversation=room, **settings)
        self.assert_has(ben.call("GetConversation", conversation=room), **settings)
        self.assert_error(ben.ask("Send", conversation=room, text="x"), 403, "permission_denied")
        ann.call("UpdateConversation", conversation=room, retentionSeconds=0)
        self.assert_has(
            ben.call("GetConversation", conversation=room), title="Garden", retentionSeconds=None
        )
        ann.call("AddMembers", conversation=room, members=["cat", "dan"])
        ann.call("SetRole", conversation=room, members=[ben.name], role="ROLE_ADMIN")
        ben.call("RemoveMembers", conversation=room, members=["dan"])
        roles, page = {}, {"next": ""}
        while "next" in page:
            page = ann.call("ListMembers", conversation=room, limit=1, after=page["next"])
            roles |= {member["user"]: member["role"] for member in page.get("members", [])}
        self.assertEqual(
            roles, {ann.name: "ROLE_OWNER", ben.name: "ROLE_ADMIN", "cat": "ROLE_MEMBER"}
        )

    def test_blocking(self):
        ann, ben, _ = self.group()
        rule = {"user": ben.name, "rule": "CONTACT_RULE_BLOCKED"}
        ann.call("SetContact", **rule)
        ann.call("SetContact", everyoneElse=True, rule="CONTACT_RULE_ASKS")
        self.assertCountEqual(
            ann.call("ListContacts")["contacts"], [rule, {"rule": "CONTACT_RULE_ASKS"}]
        )
        self.assert_error(ben.ask("Send", toUser=ann.name, text="x"), 403, "permission_denied")
        self.assert_error(ann.ask("SetContact", user=ben.name), 400, "invalid_argument")
        self.assertIn(rule, ann.call("ListContacts")["contacts"])
        ann.call("SetContact", user=ben.name, rule="CONTACT_RULE_NONE")
        self.assertEqual(ann.call("ListContacts")["contacts"], [{"rule": "CONTACT_RULE_ASKS"}])

    def test_a_rate_limit_says_when_to_retry(self):
        ann = User(unique("ann"))
        for _ in range(40):
            response = ann.ask("CreateConversation", conversation=unique("room"), members=["cat"])
            if response.status != 200:
                break
        self.assert_error(response, 429, "resource_exhausted")
        self.assertGreater(int(response.headers["Retry-After"]), 1)

    def test_a_non_member_can_do_nothing(self):
        ann, ben, room = self.group()
        sent = ann.call("Send", conversation=room, text="private")
        ann.call("GetConversation", conversation=room)
        eve = User(unique("eve"), scope="columba:administrator")
        attempts = {
            "GetHistory": {},
            "GetConversation": {},
            "ListMembers": {},
            "GetReceipts": sent,
            "SendTyping": {},
            "Send": {"text": "x"},
            "Delete": sent,
            "Pin": sent,
            "React": sent | {"reaction": "x"},
            "Edit": sent | {"text": "x"},
            "UpdateConversation": {"title": "x"},
            "CreateConversation": {"members": [eve.name], "join": True},
            "AddMembers": {"members": [eve.name]},
            "RemoveMembers": {"members": [ben.name]},
            "SetRole": {"members": [ben.name], "role": "ROLE_OWNER"},
        }
        for method, fields in attempts.items():
            with self.subTest(method):
                self.assert_error(
                    eve.ask(method, **fields | {"conversation": room}), 403, "permission_denied"
                )

    def test_an_administrator_manages_any_conversation(self):
        ann, ben, room = self.group()
        ann.call("Send", conversation=room, text="reported")
        backend = User("backend", scope="openid columba:admin")
        self.assert_has(
            backend.call("GetHistory", conversation=room)["messages"][0], text="reported"
        )
        backend.call("RemoveMembers", conversation=room, members=[ben.name])
        self.assert_error(ben.ask("Send", conversation=room, text="x"), 403, "permission_denied")

    def test_no_message_type_escapes_moderation(self):
        _, ben, room = self.group()
        disguised = ben.ask("Send", conversation=room, text="spam", type=7)
        self.assert_error(disguised, 400, "invalid_argument")
        sent = ben.call("Send", conversation=room, text="spam", type=8)
        moderator = User("moderator", scope="columba:admin")
        moderator.call("AddMembers", conversation=room, members=[moderator.name], role="ROLE_ADMIN")
        moderator.call("Delete", **sent)
        (message,) = ben.call("GetHistory", conversation=room)["messages"]
        self.assert_has(message, deleted=True)

    def test_an_unlinked_device_is_logged_out(self):
        ann, ben, room = self.group()
        laptop = User(ann.name, did="laptop")
        laptop.link()
        laptop.call("SetPushToken", pushToken="abc")
        eventually(lambda: ben.call("GetPresence", user=ann.name).get("online"))
        self.assert_has(ann.call("ListDevices")["devices"][0], name="laptop", online=True)
        ann.call("UnlinkDevice", device="laptop")
        for method, fields in ("GetHistory", {"conversation": room}), ("Sync", {}):
            eventually(lambda m=method, f=fields: laptop.ask(m, **f).status != 200)
            response = laptop.ask(method, **fields)
            self.assert_error(response, 401, "unauthenticated", "unlinked")
            self.assertEqual(response.headers["Columba-Error"], "UNLINKED")
        ann.call("GetHistory", conversation=room)
