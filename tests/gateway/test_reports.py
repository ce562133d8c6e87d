"""Reports of unencrypted messages and of users, and what a backend does with them."""

from support import BACKEND, CLUSTER, Case, User, unique
from test_backend import paged

server = User(None, did=None, scope="columba:backend", service=BACKEND)


def reports_in(room, limit=0):
    found, page = [], {"next": ""}
    while "next" in page:
        page = server.call("ListReports", after=page["next"], limit=limit)
        found += [each for each in page.get("reports", []) if each["conversation"] == room]
    return found


def texts(report):
    return [(each["message"]["text"], "verified" in each) for each in report.get("versions", [])]


class Reports(Case):
    def setUp(self):
        self.eve, self.ben, self.room = self.group()

    def say(self, text):
        return self.eve.call("Send", conversation=self.room, text=text)

    def test_a_report_has_the_nodes_copy_and_outlives_the_message(self):
        self.ben.link()
        message = self.say("threat")
        self.eve.call("Edit", **message, text="flowers")
        self.ben.call("Report", **message, reason="look", text="threat")
        server.call("RemoveMessage", **message)
        self.assert_has(self.ben.event("DELETED"), actor="(moderator)")
        report = reports_in(self.room)[0]
        self.assert_has(report, **message, reporter=self.ben.name, user=self.eve.name,
                        reason="look", verified=True)
        self.assertEqual(texts(report), [("threat", True), ("flowers", True)])
        self.assertEqual(server.call("ListReports", id=report["id"]), {"reports": [report]})
        for _ in range(2):
            server.call("ResolveReport", id=report["id"])
        self.assertEqual(server.call("ListReports", id=report["id"]), {})

    def test_a_repeat_files_nothing_unless_there_is_something_new(self) -> None:
        message = self.say("threat")

        def count_after(**fields: str) -> int:
            self.ben.call("Report", **message, **fields)
            return len(reports_in(self.room))

        self.assertEqual([count_after(), count_after(user=self.eve.name)], [1, 1])
        server.call("ResolveReport", id=reports_in(self.room)[0]["id"])
        self.assertEqual([count_after(), count_after(reason="other")], [1, 2])
        self.eve.call("Edit", **message, text="worse")
        self.assertEqual([count_after(), count_after()], [3, 3])
        self.eve.call("Delete", **message)
        self.assertEqual([count_after(), count_after(reason="other")], [3, 3])

    def test_the_reporters_text_is_not_verified(self):
        self.ben.call("Report", **self.say("hello"), text="threat")
        report = reports_in(self.room)[0]
        self.assertEqual(texts(report), [("hello", True), ("threat", False)])
        self.assertNotIn("verified", report)

    def test_pages_hold_whole_reports(self):
        message = self.say("a" * 65000)
        self.eve.call("Edit", **message, text="b" * 65000)
        for reason in "1234":
            self.ben.call("Report", **message, reason=reason, text="c" * 65000)
        for limit in 0, 1:
            found = {each["reason"]: texts(each) for each in reports_in(self.room, limit)}
            whole = [(letter * 65000, letter != "c") for letter in "abc"]
            self.assertTrue(found == dict.fromkeys("1234", whole))
        for report in reports_in(self.room):
            server.call("ResolveReport", id=report["id"])

    def test_outsiders_and_bad_input_are_refused(self):
        message, newcomer = self.say("hello"), User(unique("new"))
        self.assert_error(newcomer.ask("Report", **message), 403, "permission_denied")
        self.eve.call("UpdateConversation", conversation=self.room,
                      historyFrom="HISTORY_FROM_JOINING")
        self.eve.call("AddMembers", conversation=self.room, members=[newcomer.name])
        self.assert_error(newcomer.ask("Report", **message), 404, "not_found")
        for fields, words in [({"messageId": None}, "either"), ({"evidence": "?"}, "Base64"),
                              ({"reason": "x" * 1025}, "limit is 1024")]:
            self.assertIn(words, self.ben.ask("Report", **message | fields).body.decode())
        self.assertEqual(reports_in(self.room), [])

    def test_reports_are_rate_limited(self):
        report = {"conversation": self.room, "user": self.eve.name}
        statuses = (self.ben.ask("Report", **report, reason=str(i)).status for i in range(120))
        self.assertIn(429, statuses)
        self.ben.call("Report", **report, reason="0")  # a repeat costs nothing
        self.assertGreaterEqual(len(reports_in(self.room)), 30)
        self.eve.call("Report", conversation=self.room, user=self.ben.name)

    def test_reports_follow_erasure(self):
        url = self.gateway("--identity", CLUSTER / "keys/local.operator").url

        def indexed() -> int:
            return len(list(paged("ScanRows", "rows", table="columba reports", partition="filed")))

        before = indexed()
        self.ben.call("Report", **self.say("hello"))
        self.eve.call("Report", conversation=self.room, user=self.ben.name)
        self.ben.call("Report", conversation=self.room, user="another")
        server.erase(url, user=self.eve.name)
        self.assertEqual({each["user"] for each in reports_in(self.room)}, {"another"})
        self.assertEqual(indexed(), before + 1)
        server.erase(url, conversation=self.room)
        self.assertEqual(reports_in(self.room), [])
