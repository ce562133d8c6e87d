"""A file exists exactly while something refers to it, or it waits for its first use."""

import json
import os
import subprocess
import sys
import threading
import unittest.mock
from pathlib import Path

from support import (
    CLUSTER,
    PATIENCE_S,
    RANDOM,
    ROOT,
    User,
    eventually,
    fetch,
    metric,
    token,
    unique,
)
from test_backend import run, server
from test_files import CHUNK, MIB, FileCase, encoded, place_of, rows_of, send_unchecked, stored

sys.path.append(str(ROOT / "tests/cluster/operations"))
from s3_amazon import Bucket

ISSUER = "--issuer", CLUSTER / "gateway.issuer"


class Device:
    """A user's encrypting device, behind a gateway's tunnel."""

    def __init__(self, user: User, url: str) -> None:
        self.user, self.url, self.keys = user.name, url, CLUSTER.parent / unique("keys")

    def attempt(self, *words: object, keys: bool = True) -> subprocess.CompletedProcess:
        environment = {name: value for name, value in os.environ.items() if name[:8] != "COLUMBA_"}
        environment["COLUMBA_PLAIN_FILES"] = "1"
        environment["COLUMBA_JWT"] = token(sub=self.user, did="tablet")
        own = ("--device", "tablet", "--keys", self.keys) if keys else ()
        return subprocess.run(
            ["columba", "--gateway", self.url, *words, *own],
            env=environment,
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
            check=False,
        )

    def do(self, *words: object, keys: bool = True) -> str:
        done = self.attempt(*words, keys=keys)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def secure(self, command: str, *words: object) -> str:
        return self.do("secure", command, self.user, *words)

    def received(self) -> list[str]:
        lines = self.do("sync", self.user, "--secure", "--format", "json").splitlines()
        return [url for line in lines if (url := json.loads(line).get("media_url"))]

    def read(self, media_url: str) -> bytes | None:
        path = CLUSTER.parent / unique("saved")
        self.attempt("secure", "save", self.user, media_url, path)
        return path.read_bytes() if path.exists() else None


def file_with(data: bytes) -> Path:
    path = CLUSTER.parent / unique("photo")
    path.write_bytes(data)
    return path


def bucket_start(case: unittest.TestCase) -> tuple[Bucket, str]:
    bucket = case.enterContext(Bucket())
    threading.Thread(target=bucket.serve_forever, args=[0.05]).start()
    case.addCleanup(bucket.shutdown)
    case.enterContext(
        unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret")
    )
    return bucket, f"http://127.0.0.1:{bucket.server_port}/bucket/"


class RuleCase(FileCase):
    def sweep_past(self, unsent: str) -> None:
        """Waits until a file that was never sent has gone, and for one more whole sweep."""
        eventually(lambda: stored(unsent) == 0)
        sweeps = metric("file_sweeps_total", self.url)
        eventually(lambda: metric("file_sweeps_total", self.url) > sweeps + 1)

    def devices(self) -> tuple[Device, Device]:
        ann, ben = Device(self.ann, self.url), Device(self.ben, self.url)
        ben.received()
        return ann, ben

    def attach(self, ann: Device, ben: Device, data: bytes) -> tuple[str, str]:
        message = ann.secure("send", self.room, "look", "--attach", file_with(data))
        return message, eventually(ben.received)[-1]

    def avatar_of(self, user: User) -> bytes:
        headers = {"Authorization": f"Bearer {self.ben.token}"}
        return fetch(f"/files?user={user.name}", headers=headers, url=self.url).body

    def listed(self, user: User) -> list[int]:
        files = user.call("ListFiles", url=self.url).get("files", [])
        return sorted(int(file["bytes"]) for file in files)


class References(RuleCase):
    def test_a_forwarded_file_goes_with_its_last_message(self) -> None:
        cid, media_url = User(unique("cid")), self.upload(b"heron")
        sent = [
            (self.ann, {"conversation": self.room, "messageId": self.send(media_url)}),
            (self.ann, {"conversation": self.room, "messageId": self.send(media_url)}),
            (self.ben, self.ben.call("Send", toUser=cid.name, mediaUrl=media_url)),
        ]
        for sender, message in sent:
            self.assertEqual(self.request(cid, **sent[-1][1]).body, b"heron")
            sender.call("Delete", **message)
        self.assertEqual((stored(media_url), self.listed(self.ann)), (0, []))
        self.assert_error(
            self.ben.ask("Send", toUser=cid.name, mediaUrl=media_url),
            404,
            "not_found",
            "upload it again",
        )

    def test_only_somebody_who_has_the_file_now_can_use_its_url(self) -> None:
        for options in (), ("--file-bucket", bucket_start(self)[1]):
            self.setUp()
            self.serve(*options)
            eve, media_url = User(unique("eve")), self.upload(b"heron")
            message = self.send(media_url)
            copy = self.ben.call("Send", url=self.url, toUser=unique("cid"), mediaUrl=media_url)
            self.assertEqual(self.request(self.ben, **copy).body, b"heron")
            self.ben.call("Delete", url=self.url, **copy)
            self.ann.call("RemoveMembers", conversation=self.room, members=[self.ben.name])
            for user in eve, self.ben:
                for method, fields in [
                    ("Send", {"toUser": unique("friend"), "mediaUrl": media_url}),
                    ("UpdateProfile", {"avatar": media_url}),
                    ("CreateConversation", {"conversation": unique("own"), "avatar": media_url}),
                ]:
                    refused = user.ask(method, url=self.url, **fields)
                    self.assert_error(refused, 403, "permission_denied", "uploader")
            self.ann.call("Delete", url=self.url, conversation=self.room, messageId=message)
            self.assertEqual(self.listed(self.ann), [])

    def test_a_device_neither_opens_nor_keeps_another_users_file_in_a_bucket(self) -> None:
        self.serve("--file-bucket", bucket_start(self)[1], *ISSUER)
        media_url, eve = self.upload(b"heron"), User(unique("eve"))
        message = self.send(media_url)
        room = eve.call("Send", toUser=unique("friend"), text="x")["conversation"]
        send = "send", "--from", eve.name, "--to", room, "x", "--media-url"
        device = Device(eve, self.url)
        self.assertIn("bucket", device.attempt(*send, media_url, keys=False).stderr)
        device.do(*send, media_url.replace(":endpoint/", ":nodes/"), keys=False)
        self.ann.call("Delete", url=self.url, conversation=self.room, messageId=message)
        self.assertEqual(self.listed(self.ann), [])

    def test_an_export_has_a_file_of_a_bucket_only_for_those_who_may_read_it(self) -> None:
        bucket = "--file-bucket", bucket_start(self)[1]
        self.serve(*bucket)
        media_url, eve = self.upload(b"heron"), User(unique("eve"))
        send_unchecked(eve, media_url)
        self.send(media_url)
        self.ben.call("Send", url=self.url, toUser=unique("cid"), mediaUrl=media_url)
        for user, may_read in (self.ann, True), (self.ben, True), (eve, False):
            export = run("columba", "export", "--user", user.name, *bucket)
            self.assertEqual(encoded(b"heron") in export, may_read, user.name)

    def test_another_users_deleted_message_leaves_a_new_upload_its_time(self) -> None:
        self.serve(*ISSUER)
        media_url, eve = self.upload(b"heron"), User(unique("eve"))
        room = eve.call("Send", toUser=unique("friend"), text="x")["conversation"]
        send = "send", "--from", eve.name, "--to", room, "x", "--media-url", media_url
        message = Device(eve, self.url).do(*send, keys=False)
        eve.call("Delete", conversation=room, messageId=message)
        self.assertEqual(self.get(self.send(media_url)).body, b"heron")

    def test_an_imported_message_keeps_the_file_that_it_names(self) -> None:
        media_url, room = self.upload(b"heron"), unique("imported")
        message = self.send(media_url)
        line = {"conversation": room, "sender": self.ben.name, "ts_ms": 1717236041000, "text": "x"}
        log = CLUSTER.parent / (room + ".jsonl")
        log.write_text(json.dumps(line | {"media_url": media_url}) + "\n")
        run("columba", "import", log)
        self.ann.call("Delete", conversation=self.room, messageId=message)
        [imported] = self.ben.call("GetHistory", conversation=room)["messages"]
        response = self.request(self.ben, conversation=room, messageId=imported["id"])
        self.assertEqual(response.body, b"heron")

    def test_avatars_and_messages_with_old_ids_keep_their_files(self) -> None:
        self.serve("--file-sweep", "1", "--file-unsent", "4")
        face = self.upload(b"face", conversation=None)
        self.ann.call("UpdateProfile", avatar=face)
        crest = self.upload(b"crest")
        self.ann.call("UpdateConversation", conversation=self.room, avatar=crest)
        old = self.ann.call(
            "Send",
            toUser=self.ben.name,
            text="x",
            idempotencyKey="01800000-0000-7000-8000-000000000001",
        )["messageId"]
        photo = self.upload(b"photo")
        message = run(
            "columba",
            "send",
            "--from",
            self.ann.name,
            "--to",
            self.room,
            "--id",
            old,
            "--media-url",
            photo,
            "x",
        ).strip()
        self.sweep_past(self.upload(b"unsent"))
        self.assertEqual(self.get(message).body, b"photo")
        self.assertEqual(self.request(self.ben).body, b"crest")
        self.assertEqual(self.avatar_of(self.ann), b"face")
        self.assertEqual(self.request(User(unique("eve"))).status, 403)
        self.assertEqual(
            fetch(self.ben.call("GetFileLink", user=self.ann.name)["path"]).body, b"face"
        )
        self.ann.call("UpdateProfile", avatar="")
        self.ann.call("UpdateConversation", conversation=self.room, avatar="")
        eventually(lambda: self.listed(self.ann) == [len(b"photo")])

    def test_an_attachment_follows_its_encrypted_messages(self) -> None:
        self.serve("--file-sweep", "1", "--file-unsent", "20", *ISSUER)
        ann, ben = self.devices()
        data = RANDOM.randbytes(2 * CHUNK)
        message, media_url = self.attach(ann, ben, data)
        [shown] = self.ben.call("GetHistory", conversation=self.room)["messages"]
        self.assertNotIn("mediaUrl", shown)
        forwarded = ben.secure("send", self.room, "again", "--media-url", media_url)
        ann.received()
        ann.secure("delete", self.room, message)
        ben.secure("edit", self.room, forwarded, "it keeps the file")
        run("columba", "files", "sweep")
        self.assertEqual(ben.read(media_url), data)
        ben.secure("edit", self.room, forwarded, "no more", "--media-url", "")
        eventually(lambda: self.listed(self.ann) == [])
        self.assertIsNone(ben.read(media_url))
        refused = ben.attempt("secure", "send", ben.user, self.room, "x", "--media-url", media_url)
        self.assertIn("upload it again", refused.stderr)

    def test_a_file_of_the_last_release_is_kept_for_each_message_that_has_it(self) -> None:
        media_url = self.upload(b"old")
        first, second = self.send(media_url), self.send(media_url)
        owner, file, _ = place_of(media_url)
        ledger, references = rows_of(self.ann, file)
        server.call(
            "PutRow",
            **ledger,
            columns=[
                {"name": "conversation", "text": self.room},
                {"name": "message", "data": encoded(bytes.fromhex(first.replace("-", "")))},
            ],
        )
        server.call("DeleteRows", **references, all=True)
        run("columba", "delete", "--from", owner, "--to", self.room, "--message", first)
        run("columba", "files", "sweep")
        self.assertEqual(self.get(second).body, b"old")
        self.ann.call("Delete", conversation=self.room, messageId=second)
        self.assertEqual(stored(media_url), 0)

    def test_only_a_full_sweep_looks_at_files_that_have_lost_nothing(self) -> None:
        self.serve("--file-sweep", "1")
        eventually(lambda: metric("file_sweeps_total", self.url) > 0)
        hidden, deleted = self.upload(b"hidden"), self.upload(b"deleted")
        self.send(hidden)
        ledger, _ = rows_of(self.ann, place_of(hidden)[1])
        server.call(
            "PutRow", **ledger, columns=[{"name": "expires", "data": encoded((1).to_bytes(8))}]
        )
        run(
            "columba",
            "delete",
            "--from",
            self.ann.name,
            "--to",
            self.room,
            "--message",
            self.send(deleted),
        )
        self.sweep_past(deleted)
        self.assertEqual(stored(hidden), 1)
        run("columba", "files", "sweep")
        self.assertEqual(stored(hidden), 0)


class Quota(RuleCase):
    def test_both_kinds_count_and_their_owner_can_free_them(self) -> None:
        self.serve("--file-quota", "1", *ISSUER)
        ann, ben = self.devices()
        _, attachment = self.attach(ann, ben, bytes(400_000))
        plain = self.upload(bytes(500_000))
        self.ann.call("Send", toUser=self.ben.name, mediaUrl=plain)
        film = file_with(bytes(300_000))
        self.assertIn(
            "quota",
            ann.attempt("secure", "send", ann.user, self.room, "x", "--attach", film).stderr,
        )
        self.ann.call("RemoveMembers", conversation=self.room, members=[self.ann.name])
        avatar = {"conversation": None}
        self.assert_error(
            self.request(self.ann, bytes(300_000), **avatar), 413, "resource_exhausted"
        )
        page = self.ann.call("ListFiles", url=self.url)
        self.assertEqual(
            (self.listed(self.ann), int(page["quotaBytes"])), ([400_000, 500_000], MIB)
        )

        self.assertEqual(self.ben.ask("ListFiles", user=self.ann.name).status, 403)
        for media_url in attachment, plain:
            self.assertEqual(self.ben.ask("DeleteFile", mediaUrl=media_url).status, 403)
            self.assertEqual(ben.attempt("files", "delete", media_url, keys=False).returncode, 2)
        ids = {int(file["bytes"]): file["id"] for file in page["files"]}
        ann.do("files", "delete", ann.user, ids[400_000], keys=False)
        self.assertEqual((stored(attachment), self.listed(self.ann)), (0, [500_000]))
        self.ann.call("DeleteFile", id=ids[500_000])
        self.assertEqual((stored(plain), self.listed(self.ann)), (0, []))
        self.upload(bytes(MIB), **avatar)

    def test_an_attachment_from_before_the_ledger_stays_until_it_is_deleted(self) -> None:
        media_url = self.upload(bytes(CHUNK + 1))
        _, file, partition = place_of(media_url)
        server.call("DeleteRow", **rows_of(self.ann, file)[0], all=True)
        for number in range(2):
            server.call(
                "DeleteRow",
                **partition,
                rowData=encoded(file + number.to_bytes(4)),
                columns=[{"name": "nonce"}],
            )
        self.ann.call("Delete", conversation=self.room, messageId=self.send(media_url))
        run("columba", "files", "sweep")
        message = self.send(media_url)
        self.assertEqual(len(self.get(message).body), CHUNK + 1)
        run("columba", "files", "delete", media_url)
        self.assertEqual(self.get(message).status, 404)


class Export(RuleCase):
    def test_a_deleted_file_that_an_import_brings_back_stays(self) -> None:
        space, export = unique("files").replace("-", ""), CLUSTER.parent / unique("export")
        run("columbactl", "keyspace", "create", space)
        self.serve("--keyspace", space)
        self.ann.call(
            "CreateConversation", url=self.url, conversation=self.room, members=[self.ben.name]
        )
        media_url = self.upload(b"heron")
        message = self.send(media_url)
        run("columba", "--keyspace", space, "export", "--all", "-o", export)
        self.ann.call("DeleteFile", url=self.url, mediaUrl=media_url)
        run("columba", "--keyspace", space, "import", export)
        self.assertEqual(self.get(message).body, b"heron")
        run("columba", "--keyspace", space, "files", "sweep")
        self.assertEqual(self.get(message).body, b"heron")

    def test_every_file_moves_to_another_keyspace_and_goes_there_with_its_message(self) -> None:
        bucket, address = bucket_start(self)
        space, export = unique("files").replace("-", ""), CLUSTER.parent / unique("export")
        for suffix in "a", "b", "c":
            run("columbactl", "keyspace", "create", space + suffix)
        self.serve("--keyspace", space + "a", *ISSUER)
        self.ann.call(
            "CreateConversation", url=self.url, conversation=self.room, members=[self.ben.name]
        )
        data = RANDOM.randbytes(2 * CHUNK + 1)
        self.ann.call("UpdateProfile", url=self.url, avatar=self.upload(b"face"))
        self.serve("--keyspace", space + "a", "--file-bucket", address + "a", *ISSUER)
        media_url = self.upload(data)
        message = self.send(media_url)
        copy = self.ben.call("Send", url=self.url, conversation=self.room, mediaUrl=media_url)
        _, attachment = self.attach(*self.devices(), data)

        for suffix, folder, exported, imported in [
            ("b", "b", ("--file-bucket", address + "a"), ("--file-bucket", address + "b")),
            ("c", "a", (), ()),
        ]:
            target = "--keyspace", space + suffix
            run("columba", "--keyspace", space + "a", "export", "--all", "-o", export, *exported)
            run("columba", *target, "import", export, *imported)
            run("columba", *target, "files", "sweep", "--file-bucket", address + folder)
            self.serve(*target, "--file-bucket", address + folder, *ISSUER)
            self.assertEqual(self.listed(self.ann), [4, len(data), len(data)])
            self.assertEqual(self.get(message).body, data)
            self.assertEqual(self.avatar_of(self.ann), b"face")
            self.assertEqual(Device(self.ben, self.url).read(attachment), data)
            self.ann.call("Delete", url=self.url, conversation=self.room, messageId=message)
            self.assertEqual(self.get(copy["messageId"]).body, data)
            self.ben.call("Delete", url=self.url, **copy)
            self.assertEqual([key for key in bucket.objects if f"/{folder}/" in f"/{key}"], [])
            run("columbactl", *target, "erase", "user", self.ann.name, "--messages", "--yes")
            self.assertEqual(run("columba", *target, "files", "list", self.ann.name), "")
            again = User(self.ann.name, did="new")
            self.assertEqual(again.ask("ListFiles", url=self.url).status, 403)
            self.assertEqual(self.request(again, data, url=self.url).status, 403)
            self.assertIsNone(Device(self.ben, self.url).read(attachment))
