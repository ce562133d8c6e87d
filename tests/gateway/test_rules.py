"""Blocks, moderation, titles and crowded messages, as users and backends meet them."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from support import Case, User, eventually, unique

BLOCKED, ALLOWED = "CONTACT_RULE_BLOCKED", "CONTACT_RULE_ALLOWED"


def columba(*words: str) -> str:
    return subprocess.run(["columba", *words], check=True, text=True, stdout=subprocess.PIPE).stdout


def send(user: User, room: str) -> dict[str, str]:
    sent = user.call("Send", conversation=room, text="hello")
    return {"conversation": room, "messageId": sent["messageId"]}


def history(user: User, room: str) -> list[dict]:
    return user.call("GetHistory", conversation=room).get("messages", [])


def inbox(user: User) -> list[dict]:
    return eventually(lambda: user.call("GetInbox", withPreviews=True).get("entries"))


def direct() -> tuple[User, User, str]:
    zed, ben = User(unique("zed")), User(unique("ben"))
    return zed, ben, zed.call("Send", toUser=ben.name, text="hi")["conversation"]


def trio() -> tuple[User, User, User, str]:
    """A group that cid creates after ben has blocked zed."""
    zed, ben, cid = (User(unique(name)) for name in ("zed", "ben", "cid"))
    room = unique("trio")
    ben.call("SetContact", user=zed.name, rule=BLOCKED)
    cid.call("CreateConversation", conversation=room, members=[ben.name, zed.name])
    return zed, ben, cid, room


class Rules(Case):
    def assert_denied(self, user: User, method: str, **fields: object) -> None:
        self.assert_error(user.ask(method, **fields), 403, "permission_denied")

    def test_a_block_holds_in_a_named_direct_conversation(self) -> None:
        zed, ben, room = User(unique("zed")), User(unique("ben")), unique("us")
        zed.call("CreateConversation", conversation=room, members=[ben.name])
        bens = send(ben, room)
        inbox(zed), inbox(ben)
        ben.call("SetContact", user=zed.name, rule=BLOCKED)
        self.assert_denied(zed, "Send", conversation=room, text="still here")
        self.assert_denied(zed, "UpdateConversation", conversation=room, title="still here")
        self.assert_denied(zed, "AddMembers", conversation=room, members=["accomplice"])
        self.assert_denied(zed, "Pin", **bens)
        self.assert_denied(zed, "Delete", **bens)
        ben.call("SetContact", user=zed.name, rule=ALLOWED)
        send(zed, room)
        ben.call("SetContact", user=zed.name, rule=BLOCKED)
        zed.call("RemoveMembers", conversation=room, members=[zed.name])
        ben.call("AddMembers", conversation=room, members=[zed.name, "cid"])
        send(zed, room)

    def test_a_block_holds_in_a_named_direct_conversation_made_later(self) -> None:
        zed, ben = User(unique("zed")), User(unique("ben"))
        rooms = [unique("at-once"), unique("added")]
        ben.call("SetContact", user=zed.name, rule=BLOCKED)
        ben.call("CreateConversation", conversation=rooms[0], members=[zed.name])
        ben.call("CreateConversation", conversation=rooms[1], members=[ben.name])
        ben.call("AddMembers", conversation=rooms[1], members=[zed.name])
        for room in rooms:
            self.assert_denied(zed, "Send", conversation=room, text="still here")
            send(ben, room)
        eventually(lambda: len(inbox(zed)) == len(inbox(ben)) == 2)
        ben.call("SetContact", user=zed.name, rule=ALLOWED)
        for room in rooms:
            send(zed, room)

    def test_a_block_stops_typing_and_receipts_in_a_group(self) -> None:
        zed, ben, cid, room = trio()
        zeds = send(zed, room)
        for blocker in (User(unique("other")) for _ in range(9)):  # some listen on cid's node
            cid.call("AddMembers", conversation=room, members=[blocker.name])
            blocker.call("SetContact", user=zed.name, rule=BLOCKED)
            blocker.link()

        def first_heard(listener: User, kind: str, *actors: User) -> str:
            """Signals reach only a waiting Sync, so they are repeated."""
            listener.link()
            pool = ThreadPoolExecutor(1)
            self.addCleanup(pool.shutdown, wait=False)
            heard = pool.submit(listener.event, kind)

            def signal() -> bool:
                for actor in actors:
                    if kind == "READ":
                        actor.call("MarkRead", **zeds)
                    else:
                        actor.call("SendTyping", conversation=room)
                return heard.done()

            eventually(signal)
            return heard.result()["actor"]

        self.assertEqual(first_heard(cid, "TYPING", zed), zed.name)
        self.assertEqual(first_heard(cid, "READ", ben), ben.name)
        self.assertEqual(first_heard(ben, "TYPING", *[zed] * 5, cid), cid.name)
        for kind in ("TYPING", "READ"):
            self.assertEqual(first_heard(zed, kind, *[ben] * 5, cid), cid.name)

    def test_a_block_hides_stored_receipts_in_a_group(self) -> None:
        zed, ben, cid, room = trio()
        others = [User(unique("other")) for _ in range(70)]  # more than are looked up at once
        cid.call("AddMembers", conversation=room, members=[each.name for each in others])
        zeds = send(zed, room)
        for user in (ben, *others):
            user.call("MarkRead", **zeds)
        for user in others[::2]:
            user.call("SetContact", user=zed.name, rule=BLOCKED)

        def readers(user: User) -> set[str]:
            members = user.call("ListMembers", conversation=room)["members"]
            return {each["user"] for each in members if zeds["messageId"] in each.values()}

        self.assertEqual(readers(zed), {each.name for each in others[1::2]})
        self.assertEqual(json.dumps(zed.call("GetReceipts", **zeds)).count("STATUS_READ"), 35)
        self.assertEqual(len(readers(cid)), 71)
        ben.call("SetContact", user=zed.name, rule=ALLOWED)
        self.assertIn(ben.name, readers(zed))

    def test_a_block_protects_messages_and_pins_in_a_group(self) -> None:
        zed, ben, cid, room = trio()
        bens, cids = send(ben, room), send(cid, room)
        self.assert_denied(zed, "Pin", **bens)
        column = ["column", "set", "--to", room, "--message", bens["messageId"], "a", "b"]
        columba(*column, "--from", cid.name)
        self.assertRaises(subprocess.CalledProcessError, columba, *column, "--from", zed.name)
        zed.call("Pin", **cids)
        zed.call("Pin", unpin=True, **cids)
        ben.call("Pin", **cids)
        cid.call("Pin", **bens)
        self.assert_denied(zed, "Pin", **cids)
        self.assert_denied(zed, "Pin", unpin=True, **cids)
        self.assert_denied(zed, "Pin", unpin=True, **bens)
        ben.call("SetContact", user=cid.name, rule=BLOCKED)
        cid.call("Pin", unpin=True, **cids)  # the owner still moderates

    def test_a_user_who_has_left_can_lift_a_block(self) -> None:
        zed, ben, room = User(unique("zed")), User(unique("ben")), unique("us")
        zed.call("CreateConversation", conversation=room, members=[ben.name])
        send(ben, room)
        inbox(zed), inbox(ben)
        ben.call("SetContact", user=zed.name, rule=BLOCKED)
        ben.call("RemoveMembers", conversation=room, members=[ben.name])
        ben.call("SetContact", user=zed.name, rule=ALLOWED)
        zed.call("AddMembers", conversation=room, members=[ben.name])
        send(zed, room)

    def test_a_blocked_user_cannot_watch_the_other(self) -> None:
        zed, ben, room = direct()
        zeds = send(zed, room)
        zed.link(), ben.link()
        eventually(lambda: zed.call("GetPresence", user=ben.name).get("online"))
        ben.call("SetContact", user=zed.name, rule=BLOCKED)
        self.assertEqual(zed.call("GetPresence", user=ben.name), {})
        ben.call("SendTyping", conversation=room)
        ben.call("MarkRead", **zeds)
        self.assertNotIn("READ", json.dumps(zed.call("GetReceipts", **zeds)))
        last, events = send(ben, room)["messageId"], []
        eventually(lambda: events.append(zed.sync()) or last in json.dumps(events))
        self.assertNotRegex(json.dumps(events), "TYPING|TYPE_READ")
        ben.call("SetContact", user=zed.name, rule=ALLOWED)
        self.assertIn("READ", json.dumps(zed.call("GetReceipts", **zeds)))

    def test_a_blocked_user_cannot_react_to_the_other_in_a_group(self) -> None:
        ann, ben, room = self.group()
        anns = send(ann, room)
        ben.call("React", reaction="x", **anns)
        ann.call("SetContact", user=ben.name, rule=BLOCKED)
        self.assert_denied(ben, "React", reaction="y", **anns)
        ben.call("React", reaction="", **anns)
        send(ben, room)

    def test_a_direct_conversation_is_listed_under_the_other_user(self) -> None:
        zed, ben, room = direct()
        zed.call("UpdateConversation", conversation=room, title="mum")
        self.assertEqual(inbox(ben)[0]["title"], zed.name)

    def test_a_named_conversation_says_who_added_the_user(self) -> None:
        for kind in ("DIRECT", "GROUP", "BROADCAST"):
            zed, ben, cid = (User(unique(name)) for name in ("zed", "ben", "cid"))
            room = unique("mum")
            zed.call("CreateConversation", conversation=room, members=[ben.name],
                     kind=f"CONVERSATION_KIND_{kind}")
            send(zed, room)
            self.assertEqual(inbox(ben)[0]["addedBy"], zed.name)
            self.assertNotIn("addedBy", inbox(zed)[0])
            zed.call("UpdateConversation", conversation=room, title="mum")
            zed.call("RemoveMembers", conversation=room, members=[zed.name])
            ben.call("AddMembers", conversation=room, members=[cid.name])
            send(ben, room)
            self.assertEqual(inbox(ben)[0]["addedBy"], zed.name)
            self.assertEqual(inbox(cid)[0]["addedBy"], ben.name)

    def test_a_title_is_kept_in_any_unicode_form(self) -> None:
        ann, ben, room = self.group()
        for title in ("\u09ac\u09be\u09dc\u09bf", "cafe\u0301", "\u2068\u05d0\u2069 & co"):
            ann.call("UpdateConversation", conversation=room, title=title)
            self.assertEqual(ben.call("GetConversation", conversation=room)["title"], title)
        refusal = ann.ask("UpdateConversation", conversation=room, title="a\nb")
        self.assert_error(refusal, 400, "invalid_argument", "control character")

    def test_only_a_backend_writes_system_messages(self) -> None:
        ann, _, room = self.group()
        self.assert_denied(ann, "Send", conversation=room, text="pay here", type=6)
        backend = User(ann.name, scope="columba:admin")
        notice = backend.call("Send", conversation=room, text="welcome", type=6)
        self.assert_denied(ann, "Edit", text="pay here", **notice)

    def test_deleting_after_a_member_was_removed(self) -> None:
        ann, ben, room = self.group()
        anns, spam = send(ann, room), send(ben, room)
        ann.call("RemoveMembers", conversation=room, members=[ben.name])
        self.assert_denied(User("mod"), "Delete", **spam)
        self.assert_denied(User("mod"), "Delete", onlyForMe=True, **spam)
        User("mod", scope="columba:admin").call("Delete", **spam)
        ben.call("Delete", onlyForMe=True, **anns)
        self.assertEqual([each.get("deleted") for each in history(ann, room)], [True, None])
        self.assertNotIn(anns["messageId"], [each["id"] for each in history(ben, room)])

    def test_a_full_message_takes_reactions_and_hidings(self) -> None:
        ann, ben, room = self.group()
        full = send(ann, room)
        where = ["--from", ann.name, "--to", room, "--message", full["messageId"]]
        for name in "abcdefghi":
            columba("column", "set", *where, name, "x" * 4044)
        ann.link()
        ben.call("React", reaction="yes", **full)
        told = ann.event("REACTION")["message"]
        self.assertEqual([each["text"] for each in told["reactions"]], ["yes"])
        ann.call("React", reaction="yes", **full)
        self.assertEqual(history(ben, room)[0]["reactionTotals"], [{"text": "yes", "count": 2}])
        self.assertIn("{yes 2}", columba("history", room))
        ben.call("Delete", onlyForMe=True, **full)
        self.assertEqual(history(ben, room), [])
        self.assertNotIn("preview", inbox(ben)[0])
