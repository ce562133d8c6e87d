"""Files as earlier releases left them, in the states that tests/fixtures lacks."""

import base64
import json
import os
import unittest.mock

from support import RANDOM, eventually, metric, unique
from test_backend import run, server
from test_file_rule import ISSUER, RuleCase
from test_files import CHUNK, encoded, place_of, rows_of, stored

ON_NODES = b"\0"  # COLUMBA_ATTACHMENT_NODES
WEEK_S = 7 * 24 * 3600


def overdue(media_url: str, unsent_s: int = WEEK_S) -> dict:
    """The ledger's column for an upload to the nodes that began in 2020."""
    times = (1_600_000_000_000).to_bytes(8) + unsent_s.to_bytes(4)
    return {"name": "upload", "data": encoded(ON_NODES + times + place_of(media_url)[0].encode())}


class OldFiles(RuleCase):
    def test_an_avatar_without_a_reference_stays(self) -> None:
        face, crest, unused = self.upload(b"face"), self.upload(b"crest"), self.upload(b"unused")
        self.ann.call("UpdateProfile", avatar=face)
        self.ann.call("UpdateConversation", conversation=self.room, avatar=crest)
        for media_url in face, crest, unused:
            ledger, references = rows_of(self.ann, place_of(media_url)[1])
            conversation = {"name": "conversation", "text": self.room}
            server.call("PutRow", **ledger, columns=[conversation, overdue(media_url)])
            server.call("DeleteRows", **references, all=True)
        run("columba", "files", "sweep")
        self.assertEqual(stored(unused), 0)
        self.assertEqual(self.avatar_of(self.ann), b"face")
        self.assertEqual(self.request(self.ben).body, b"crest")

    def test_an_edit_without_a_declaration_keeps_its_file(self) -> None:
        space = unique("files").replace("-", "")
        run("columbactl", "keyspace", "create", space)
        self.enterContext(unittest.mock.patch.dict(os.environ, COLUMBA_KEYSPACE=space))
        self.serve("--keyspace", space, "--file-sweep", "1", *ISSUER)
        self.ann.call(
            "CreateConversation", url=self.url, conversation=self.room, members=[self.ben.name]
        )
        eventually(lambda: metric("file_sweeps_total", self.url) > 0)
        ann, ben = self.devices()
        message, media_url = self.attach(ann, ben, b"heron")
        run("fixture-undeclared_edit", self.ann.name, self.room, message)

        # The edit has scheduled a check, which is due before this other file's.
        encrypted, self.room = self.room, unique("plain")
        self.ann.call(
            "CreateConversation", url=self.url, conversation=self.room, members=[self.ben.name]
        )
        other = self.upload(b"other file")
        delete = "columba", "delete", "--from", self.ann.name, "--to"
        run(*delete, self.room, "--message", self.send(other))
        eventually(lambda: len(b"other file") not in self.listed(self.ann))
        sweeps = metric("file_sweeps_total", self.url)
        eventually(lambda: metric("file_sweeps_total", self.url) > sweeps + 1)
        self.assertEqual(ben.read(media_url), b"heron")
        records = map(json.loads, run("columba", "export", "--all").splitlines())
        self.assertIn(message, [each["id"] for each in records if each.get("record") == "file"])

        # No full sweep is due, so only the check that the node schedules removes the file.
        run(*delete, encrypted, "--message", message, "--unsigned")
        eventually(lambda: self.listed(self.ann) == [])

    def test_an_unused_attachment_with_exactly_a_week_stays(self) -> None:
        files = {unsent_s: self.upload(b"heron") for unsent_s in (WEEK_S, WEEK_S + 1)}
        for unsent_s, media_url in files.items():
            ledger, _ = rows_of(self.ann, place_of(media_url)[1])
            of_device = ledger | {"rowData": encoded(base64.b64decode(ledger["rowData"]) + b"\1")}
            size = {"name": "bytes", "data": encoded(len(b"heron").to_bytes(8))}
            server.call("PutRow", **of_device, columns=[size, overdue(media_url, unsent_s)])
            server.call("DeleteRow", **ledger, all=True)
        run("columba", "files", "sweep")
        self.assertEqual([stored(media_url) for media_url in files.values()], [1, 0])

    def test_a_new_attachment_waits_only_for_a_week(self) -> None:
        self.serve(*ISSUER)
        _, media_url = self.attach(*self.devices(), b"heron")
        ledger, _ = rows_of(self.ann, place_of(media_url)[1])
        of_device = ledger | {"rowData": encoded(base64.b64decode(ledger["rowData"]) + b"\1")}
        columns = server.call("GetRow", **of_device)["row"]["columns"]
        [upload] = (base64.b64decode(each["data"]) for each in columns if each["name"] == "upload")
        self.assertEqual(int.from_bytes(upload[9:13]), WEEK_S + 1)

    def test_a_range_of_a_file_without_nonces_is_read(self) -> None:
        data = RANDOM.randbytes(3 * CHUNK)
        media_url = self.upload(data)
        message, (_, file, partition) = self.send(media_url), place_of(media_url)
        for number in range(3):
            row = encoded(file + number.to_bytes(4))
            server.call("DeleteRow", **partition, rowData=row, columns=[{"name": "nonce"}])
        self.assertEqual(self.get(message, {"Range": "bytes=-9"}).body, data[-9:])
