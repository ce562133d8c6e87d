"""The check before sending. tests/python/test_send_check.py has the device's queue."""

import base64
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

from endpoint import Endpoint, reconfigure, run, run_until_checked
from support import CLUSTER, URL, Case, User, unique, uuid7

REASON = "Keine Werbung, <b>süßer</b> %s"
NODES = "node1", "node2", "node3"


def word_filter(event):
    return 200, {"allow": "spam" not in json.dumps(event["data"]), "reason": REASON}


def counter(name):
    reports = (run("columbactl", "--format", "json", "info", "--node", node) for node in NODES)
    return sum(json.loads(report.stdout)["shell"][name] for report in reports)


def outage_change(old, new):
    for node in NODES:
        reconfigure(node, f"send_check_outage: {old}", f"send_check_outage: {new}")
        run("columbactl", "reload", "--node", node)


class SendCheck(Case):
    @classmethod
    def setUpClass(cls):
        cls.endpoint = Endpoint(int(os.environ["HOOK_PORT"]))
        cls.addClassCleanup(cls.endpoint.close)

    def setUp(self):
        self.endpoint.respond = word_filter
        self.ann, self.ben, self.room = self.group()
        self.endpoint.calls.clear()

    def calls(self):
        return [call for call in self.endpoint.calls
                if call["data"].get("conversation") == self.room]

    def texts(self):
        page = self.ben.call("GetHistory", conversation=self.room)
        return sorted(message.get("text", "") for message in page.get("messages", []))

    def send(self, **fields):
        return self.ann.ask("Send", conversation=self.room, **fields)

    def columba_send(self, *options):
        return run_until_checked("columba", "--timeout", "60000", "send", "--from", self.ann.name,
                                 "--to", self.room, *options)

    def native(self):
        run("columbactl", "keys", "user", self.ann.name, "--in", CLUSTER / "keys")
        return "--identity", CLUSTER / f"keys/{self.ann.name}.user"

    def assert_rejected(self, response, reason=REASON):
        self.assertEqual((response.status, response.headers["Columba-Error"]), (403, "REJECTED"))
        self.assertEqual(json.loads(response.body)["message"], reason)

    def test_a_word_filter_stops_a_message_on_every_path(self):
        rejected = counter("send_checks_rejected")
        self.assert_rejected(self.send(text="spam"))
        self.send(text="http")
        jwt = CLUSTER.parent / unique("jwt")
        jwt.write_text(self.ann.token)
        paths = {"tunnel": ("--gateway", URL, "--jwt-file", jwt), "native": self.native()}
        for name, options in paths.items():
            self.assertIn(REASON, self.columba_send(*options, "spam").stderr, name)
            self.columba_send(*options, name)
        self.assertEqual(self.texts(), ["http", "native", "tunnel"])
        self.assertGreaterEqual(counter("send_checks_rejected"), rejected + 3)

    def test_invalid_bytes_do_not_hide_a_text(self):
        self.assert_rejected(self.send(data=base64.b64encode(b"\0\xffspam").decode()))
        self.assertEqual(self.calls()[0]["data"]["text"], "\0\ufffdspam")

    def test_the_backend_sees_only_who_and_where_of_an_encrypted_message(self):
        key = CLUSTER.parent / unique("key")
        key.write_bytes(os.urandom(32))
        key.chmod(0o600)
        self.assertEqual(self.columba_send(*self.native(), "--key-file", key, "spam").returncode, 0)
        data = self.calls()[0]["data"]
        self.assertEqual(set(data), {
            "keyspace", "conversation", "id", "sender", "sender_id", "is_encrypted", "created_at",
            "content_type", "media_url", "reply_to", "mentioned_user_ids", "mentions_everybody"})
        self.assert_has(data, sender=self.ann.name, is_encrypted=True)

    def test_neither_an_outsider_nor_a_service_causes_a_call(self):
        self.assertEqual(User("eve").ask("Send", conversation=self.room, text="hi").status, 403)
        self.columba_send("spam from the backend")
        self.assertEqual((self.texts(), self.calls()), (["spam from the backend"], []))

    def test_a_retry_of_a_stored_message_succeeds_but_brings_no_other_text(self):
        key = uuid7()
        sent = self.send(text="hello", idempotencyKey=key).body
        for respond in self.endpoint.fail, lambda _: (200, {"allow": False}):
            self.endpoint.respond = respond
            self.assertEqual(self.send(text="hello", idempotencyKey=key).body, sent)
            self.assertEqual(self.send(text="spam", idempotencyKey=key).status, 409)
        self.assertEqual(self.texts(), ["hello"])
        self.ann.call("Delete", conversation=self.room, messageId=json.loads(sent)["messageId"])
        self.assertEqual(self.send(text="hello", idempotencyKey=key).body, sent)

    def test_an_edit_is_checked_unless_it_is_stored(self):
        target = {"conversation": self.room,
                  "messageId": json.loads(self.send(text="one").body)["messageId"]}
        self.assert_rejected(self.ann.ask("Edit", text="spam", **target))
        self.assertEqual(self.calls()[-1]["type"], "check.edit")
        self.assertEqual(self.calls()[-1]["data"]["id"], target["messageId"])
        keys = {"two": uuid7(), "three": uuid7()}
        for text, key in keys.items():
            self.ann.call("Edit", text=text, idempotencyKey=key, **target)
        for key in keys.values():
            self.ann.call("Edit", text="spam", idempotencyKey=key, **target)
        self.assertEqual(self.texts(), ["three"])

    def test_a_long_reason_is_cut_between_characters(self):
        self.endpoint.respond = lambda _: (200, {"allow": False, "reason": "€" * 999})
        self.assert_rejected(self.send(text="hi"), "€" * 85)

    def test_a_rejection_is_never_taken_for_an_outage(self):
        outage_change("reject", "allow")
        self.addCleanup(outage_change, "allow", "reject")
        rejections = {
            "long": (200, {"reason": "x" * 400_000, "allow": False}, "x" * 256),
            "too long": (200, {"reason": "x" * 2**20, "allow": False}, "1 MiB"),
            "half an emoji": (200, {"allow": False, "reason": "\ud83d"}, "rejected"),
            "no JSON number": (200, {"score": float("nan"), "allow": False}, "rejected"),
            "forbidden": (403, {"allow": False, "reason": REASON}, REASON),
            "body limit": (413, "too large", "too long"),
        }
        for name, (status, body, words) in rejections.items():
            with self.subTest(name):
                self.endpoint.respond = lambda _, response=(status, body): response
                self.assert_error(self.send(text=name), 403, "permission_denied", words)
        outages = (401, {"allow": False}), (500, {"allow": False}), (403, {"allow": True})
        failed = counter("send_checks_failed")
        for response in *outages, (200, {"reason": '"allow": false \ud83d'}):
            self.endpoint.respond = lambda _, response=response: response
            self.assertEqual(self.send(text="unchecked").status, 200)
        self.assertEqual(counter("send_checks_failed"), failed + 4)

    def test_the_backend_sees_whom_a_message_notifies(self):
        members = self.ben.call("ListMembers", conversation=self.room)["members"]
        ben = [member["userId"] for member in members if member["user"] == self.ben.name]
        self.send(text="hi", mentions=[self.ben.name], ttlSeconds=60)
        self.assert_has(self.calls()[-1]["data"], mentioned_user_ids=ben, lifetime_s=60,
                        mentions_everybody=False)
        self.send(text="hi", mentionsEverybody=True)
        self.assert_has(self.calls()[-1]["data"], mentions_everybody=True)

    def test_a_permission_may_quote_a_long_message(self):
        self.endpoint.respond = lambda event: (200, {"data": event["data"], "allow": True})
        response = self.ann.attempt("Send", conversation=self.room, text="\x01" * 65000)
        self.assertEqual(response.status, 200)

    def assert_checked(self, kind, **data):
        call = self.endpoint.calls[-1]
        self.assertEqual((call["type"], call["data"]),
                         (kind, {"keyspace": "chat", "user": self.ann.name, **data}))

    def assert_unchecked(self, method, **fields):
        self.endpoint.calls.clear()
        self.ann.call(method, **fields)
        self.assertEqual(self.endpoint.calls, [])

    def test_a_reaction_is_checked_also_under_a_used_key(self):
        message = json.loads(self.send(text="one").body)["messageId"]
        target = {"conversation": self.room, "messageId": message}
        retry = {"idempotencyKey": uuid7(), **target}
        self.ann.call("React", reaction="nice", **retry)
        self.assert_checked("check.reaction", conversation=self.room, message_id=message,
                            is_encrypted=False, text="nice")
        self.assert_unchecked("React", reaction="nice", **retry)
        for fields in target, retry:
            self.assert_rejected(self.ann.ask("React", reaction="spam", **fields))
        self.assertNotIn("spam", str(self.ben.call("GetHistory", conversation=self.room)))
        self.assert_unchecked("React", reaction="", **target)

    def test_a_column_is_checked(self):
        message = json.loads(self.send(text="one").body)["messageId"]
        done = run_until_checked("columba", *self.native(), "column", "set",
                                 "--from", self.ann.name, "--to", self.room,
                                 "--message", message, "label", "spam")
        self.assertIn(REASON, done.stderr)
        self.assert_checked("check.column", conversation=self.room, message_id=message,
                            is_encrypted=False, name="label", text="spam")

    def test_the_texts_of_a_conversation_are_checked(self):
        room = unique("room")
        create = {"conversation": room, "members": [self.ben.name]}
        self.assert_rejected(self.ann.ask("CreateConversation", conversation=unique("spam")))
        self.assert_rejected(self.ann.ask("CreateConversation", title="spam", **create))
        self.ann.call("CreateConversation", title="Club", **create)
        self.assert_checked("check.conversation", conversation=room, is_new=True, title="Club")
        self.assert_unchecked("CreateConversation", title="spam", join=True, **create)
        for text in self.spam_details("title"):
            self.assert_rejected(self.ann.ask("UpdateConversation", conversation=room, **text))
        self.assert_checked("check.conversation", conversation=room, is_new=False,
                            fields={"about": "spam"})
        self.assertNotIn("spam", str(self.ben.call("GetConversation", conversation=room)))
        self.ann.call("UpdateConversation", conversation=room, title="Garden")
        self.assertEqual(self.ben.call("GetConversation", conversation=room)["title"], "Garden")
        for fields in {"title": "Garden"}, {"title": ""}, {"retentionSeconds": 60}:
            self.assert_unchecked("UpdateConversation", conversation=room, **fields)
        refused = User("eve").ask("UpdateConversation", conversation=room, title="Mine")
        self.assertEqual((refused.status, self.endpoint.calls), (403, []))

    def test_an_encrypted_title_is_empty(self):
        room, stored = unique("room"), "&\ufdd0" + "7d" * 32  # base/details.h
        self.ann.call("CreateConversation", conversation=room, title=stored, avatar=stored)
        self.assert_checked("check.conversation", conversation=room, is_new=True, title="",
                            avatar="")
        self.assertNotIn("7d7d7d7d", str(self.ann.call("GetConversation", conversation=room)))

    def test_a_profile_is_checked(self):
        self.ann.call("UpdateProfile", displayName="Ann")
        self.assert_checked("check.profile", display_name="Ann")
        for text in self.spam_details("displayName"):
            self.assert_rejected(self.ann.ask("UpdateProfile", **text))
        profiles = str(self.ben.call("GetProfiles", users=[self.ann.name]))
        self.assertEqual(("Ann" in profiles, "spam" in profiles), (True, False))
        for fields in {"displayName": "Ann"}, {"displayName": ""}, {"hidePresence": True}:
            self.assert_unchecked("UpdateProfile", **fields)

    def spam_details(self, title):
        return ({title: "spam"}, {"avatar": "https://example.com/spam.png"},
                {"fields": [{"name": "about", "value": "spam"}]})

    def test_the_operator_decides_what_an_outage_does(self):
        outages = self.endpoint.fail, self.endpoint.hang, lambda _: (200, {"allow": "yes"})
        impatient = self.gateway("--timeout", "1500").url
        for respond in outages:
            self.endpoint.respond = respond
            response = self.ann.attempt("Send", impatient, conversation=self.room, text="lost",
                                        idempotencyKey=uuid7())
            self.assertIn(response.status, (503, 504))
        self.assertEqual(self.texts(), [])
        outage_change("reject", "allow")
        self.addCleanup(outage_change, "allow", "reject")
        for respond in outages:
            self.endpoint.respond = respond
            self.assertEqual(self.send(text="unchecked").status, 200)
        self.assertEqual(self.texts().count("unchecked"), 3)

    def test_a_flood_shares_few_connections_and_is_checked_whole(self):
        def slow_filter(event):
            time.sleep(0.05)
            return word_filter(event)

        self.endpoint.respond = slow_filter
        failed = counter("send_checks_failed")
        with ThreadPoolExecutor(30) as pool:
            for response in pool.map(lambda _: self.send(text="spam"), range(60)):
                self.assert_rejected(response)
        timeouts = counter("send_checks_failed") - failed  # each closes its connection
        self.assertLessEqual(len({call["peer"] for call in self.calls()}), 3 * 4 + timeouts)

    def test_a_wrong_configuration_is_rejected(self):
        path = CLUSTER.parent / unique("node.yaml")
        good = (CLUSTER / "node1/columbad.yaml").read_text()
        for old, words in ("http://", "send_check_url: expected"), ("whsec_", "expected whsec_"):
            path.write_text(good.replace(old, ""))
            done = run("columbad", "--config", path, "--print-config", check=False)
            self.assertIn(words, done.stderr)
