"""The check before sending. tests/python/test_send_check.py has the device's queue."""

import base64
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

from endpoint import Endpoint, reconfigure, run
from support import CLUSTER, URL, Case, User, unique, uuid7

REASON = "Keine Werbung, <b>süßer</b> %s"
NODES = "node1", "node2", "node3"


def word_filter(event):
    return 200, {"allow": "spam" not in event["data"].get("text", ""), "reason": REASON}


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

    def calls(self):
        return [call for call in self.endpoint.calls if call["data"]["conversation"] == self.room]

    def texts(self):
        page = self.ben.call("GetHistory", conversation=self.room)
        return sorted(message.get("text", "") for message in page.get("messages", []))

    def send(self, **fields):
        return self.ann.ask("Send", conversation=self.room, **fields)

    def columba_send(self, *options):
        return run("columba", "--timeout", "60000", "send", "--from", self.ann.name,
                   "--to", self.room, *options, check=False)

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
        self.assertEqual(set(data), {"keyspace", "conversation", "id", "sender", "is_encrypted"})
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
