"""A reported file stays until the report is resolved, and a moderator can open it."""

import base64
from http.client import HTTPResponse

from support import User, eventually, unique
from test_backend import run, server
from test_file_rule import ISSUER, RuleCase, bucket_start
from test_files import encoded, place_of, rows_of, stored
from test_reports import reports_in


class ReportedFiles(RuleCase):
    storage: tuple[str, ...] = ()

    def setUp(self) -> None:
        super().setUp()
        self.serve(*ISSUER, "--file-sweep", "0")

    def report(self, message: str, **fields: str) -> str:
        self.ben.call("Report", conversation=self.room, messageId=message, **fields)
        return reports_in(self.room)[-1]["id"]

    def evidence(self, report: str, user: User = server, **query: object) -> HTTPResponse:
        return self.request(user, reportId=report, **query)

    def sweep(self) -> None:
        run("columba", "files", "sweep", *self.storage)

    def test_it_outlasts_whatever_its_sender_does(self) -> None:
        self.storage = "--file-bucket", bucket_start(self)[1]
        self.serve(*self.storage, "--file-sweep", "0")
        first, second = self.upload(b"first"), self.upload(b"second")
        messages = self.send(first), self.send(second)
        rounds = [[self.report(each, reason=reason) for each in messages] for reason in "ab"]
        for message in messages:
            self.ann.call("Delete", url=self.url, conversation=self.room, messageId=message)
        self.ann.call("DeleteFile", url=self.url, mediaUrl=first)
        refused = self.ben.ask("Send", url=self.url, toUser=unique("cid"), mediaUrl=second)
        self.assertEqual(refused.status, 403)
        for reports in rounds:
            self.sweep()
            self.assertEqual([self.evidence(each).body for each in reports], [b"first", b"second"])
            for report in reports:
                server.call("ResolveReport", id=report)
                self.assertEqual(self.evidence(report).status, 404)
        self.sweep()
        self.assertEqual((stored(first), stored(second), self.listed(self.ann)), (0, 0, []))

    def test_a_devices_deletion_waits_for_the_report(self) -> None:
        ann, ben = self.devices()
        message, media_url = self.attach(ann, ben, b"heron")
        report = self.report(message)
        ann.do("files", "delete", media_url, keys=False)
        self.sweep()
        self.assertEqual(ben.read(media_url), b"heron")
        server.call("ResolveReport", id=report)
        self.sweep()
        self.assertEqual((stored(media_url), self.listed(self.ann)), (0, []))

    def test_it_outlasts_the_conversations_retention(self) -> None:
        ann, ben = self.devices()
        self.attach(ann, ben, b"the group exists from here on")
        self.ann.call("UpdateConversation", conversation=self.room, retentionSeconds=4)
        message, media_url = self.attach(ann, ben, b"heron" * 30000)
        report = self.report(message)
        _, unreported = self.attach(ann, ben, b"egret")
        eventually(lambda: self.sweep() or stored(unreported) == 0)
        self.sweep()
        self.assertEqual(ben.read(media_url), b"heron" * 30000)
        server.call("ResolveReport", id=report)
        self.sweep()
        self.assertEqual(stored(media_url), 0)

    def test_it_needs_no_ledger_entry_from_its_device(self) -> None:
        ann, ben = self.devices()
        message, media_url = self.attach(ann, ben, b"heron")
        entry, _ = rows_of(self.ann, place_of(media_url)[1])
        entry["rowData"] = encoded(base64.b64decode(entry["rowData"]) + b"\1")
        server.call("DeleteRow", **entry, all=True)
        report = self.report(message)
        for _ in range(2):
            ann.do("files", "delete", media_url, keys=False)
            self.sweep()
        self.ann.call("DeleteFile", url=self.url, mediaUrl=media_url)
        self.assertEqual(ben.read(media_url), b"heron")
        server.call("ResolveReport", id=report)
        self.sweep()
        self.assertEqual((stored(media_url), self.listed(self.ann)), (0, []))

    def test_only_moderators_open_it_and_can_delete_it(self) -> None:
        media_url = self.upload(b"heron")
        report = self.report(self.send(media_url))
        moderator = User(unique("mo"), scope="columba:admin")
        self.assertEqual(self.evidence(report, moderator).body, b"heron")
        self.assert_error(self.evidence(report, self.ben), 403, "permission_denied", "scope")
        self.assertEqual(self.evidence(report, User("mo", exp=1)).status, 401)
        self.assert_error(self.evidence("heron"), 400, "invalid_argument", "reportId")
        self.assert_error(self.evidence(report, version=-1), 400, "invalid_argument", "version")
        self.assert_error(self.evidence(report, version=1), 404, "not_found")
        moderator.call("DeleteFile", url=self.url, mediaUrl=media_url)
        self.assert_error(self.evidence(report), 404, "not_found", "removed")
