"""Files over HTTP: on the nodes, and in S3 when the script s3 sets FILES_BUCKET."""

import base64
import hashlib
import http.client
import json
import os
import re
import ssl
import subprocess
import time
import unittest.mock
import uuid
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPResponse
from pathlib import Path
from urllib.parse import parse_qs, urlencode, urlsplit

from support import (
    CLUSTER,
    PATIENCE_S,
    RANDOM,
    URL,
    Case,
    User,
    certificate_files,
    eventually,
    fetch,
    metric,
    post,
    unique,
)
from test_backend import OPERATOR, paged, run, server

CHUNK, MIB = 65000, 1 << 20
BUCKET = os.environ.get("FILES_BUCKET")
STORAGE = ("--file-bucket", BUCKET) if BUCKET else ()


def objects(user: User, file: bytes) -> int:
    owner = uuid.UUID(user.call("GetIdentity")["userId"]).bytes
    key = f"{os.environ['AWS_ACCESS_KEY_ID']}:{os.environ['AWS_SECRET_ACCESS_KEY']}"
    listing = run(
        "curl",
        "-fsS",
        "--noproxy",
        "*",
        "--aws-sigv4",
        "aws:amz:us-east-1:s3",
        "--user",
        key,
        "-H",
        "x-amz-content-sha256: UNSIGNED-PAYLOAD",
        os.environ["FILES_LISTING"],
    )
    return listing.count(hashlib.blake2b(owner + file, digest_size=16).hexdigest())


def place_of(media_url: str) -> tuple[str, bytes, dict]:
    """The file's owner, id and partition."""
    address = urlsplit(media_url)
    owner, file = parse_qs(address.query)["owner"][0], bytes.fromhex(address.path.split("/")[1])
    partition = base64.b64encode(owner.encode() + b"\0" + file).decode()
    return owner, file, {"table": "mls files", "partitionData": partition}


def stored(media_url: str) -> int:
    """How many rows and objects the file has."""
    owner, file, partition = place_of(media_url)
    rows = list(paged("ScanRows", "rows", **partition, columns=["nonce"]))
    return len(rows) + (objects(User(owner), file) if BUCKET else 0)


def rows_of(user: User, file: bytes) -> tuple[dict, dict]:
    """An upload's row in the ledger, and the partition of its references."""
    key = uuid.UUID(user.call("GetIdentity")["userId"]).bytes + file
    references = hashlib.blake2b(key, digest_size=16).digest()[:15]
    return (
        {
            "table": "mls ledger",
            "partitionData": encoded(bytes([key[0] % 64])),
            "rowData": encoded(key),
        },
        {"table": "mls references", "partitionData": encoded(references)},
    )


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def send_unchecked(user: User, media_url: str) -> dict:
    """Leaves what a gateway of 0.3.0 does: a message with the URL, and no reference to it."""
    owner, file, _ = place_of(media_url)
    room = user.call("Send", toUser=unique("friend"), text="x")["conversation"]
    sender = "--from", user.name, "--to", room
    message = run("columba", "send", *sender, "--media-url", media_url, "x")
    server.call("DeleteRows", **rows_of(User(owner), file)[1], all=True)
    return {"conversation": room, "messageId": message.strip()}


class FileCase(Case):
    url, tls = URL, None

    def setUp(self) -> None:
        self.ann, self.ben, self.room = self.group()

    def serve(self, *options: object) -> subprocess.Popen:
        gateway = self.gateway(*STORAGE, *options)
        self.url = gateway.url
        return gateway

    def request(
        self,
        user: User,
        body: object = None,
        headers: dict | None = None,
        url: str = "",
        method: str | None = None,
        **query: object,
    ) -> HTTPResponse:
        query = {"conversation": self.room} | query
        path = "/files?" + urlencode({k: v for k, v in query.items() if v is not None})
        headers = {"Authorization": f"Bearer {user.token}"} | (headers or {})

        def final_response() -> HTTPResponse | bool:
            response = fetch(path, body, headers, url or self.url, method, self.tls)
            return response.status not in (503, 504) and response

        return eventually(final_response)

    def upload(self, data: bytes, kind: str = "image/png", **query: str | None) -> str:
        response = self.request(self.ann, data, {"Content-Type": kind}, **query)
        self.assertEqual(response.status, 200, response.body)
        return json.loads(response.body)["mediaUrl"]

    def send(self, media_url: str, **fields: object) -> str:
        return self.ann.call(
            "Send",
            url=URL if self.tls else self.url,
            conversation=self.room,
            mediaUrl=media_url,
            **fields,
        )["messageId"]

    def get(self, message: str, headers: dict | None = None) -> HTTPResponse:
        return self.request(self.ben, None, headers, messageId=message)

    def begin(
        self, user: User, method: str, headers: dict | None = None, **query: str
    ) -> http.client.HTTPConnection:
        """Sends only the head of a request."""
        connection = http.client.HTTPConnection(urlsplit(self.url).netloc, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request(
            method,
            "/files?" + urlencode({"conversation": self.room} | query),
            headers={"Authorization": f"Bearer {user.token}"} | (headers or {}),
        )
        return connection


class Storage(FileCase):
    def test_files_and_their_ranges_come_back(self) -> None:
        self.serve()
        for size in 0, 1, CHUNK, CHUNK + 1, 16 * CHUNK, 33 * CHUNK + 7:
            data = RANDOM.randbytes(size)
            message = self.send(self.upload(data))
            self.assertEqual(self.get(message).body, data)
        for text, first, end in [
            ("0-0", 0, 1),
            ("64999-65000", 64999, 65001),
            ("-9", size - 9, size),
            ("1039999-1040000", 1039999, 1040001),
            ("2000000-", 2000000, size),
            (f"{size - 1}-{'9' * 30}", size - 1, size),
        ]:
            response = self.get(message, {"Range": "bytes=" + text})
            self.assertEqual(
                (response.status, response.getheader("Content-Range"), response.body),
                (206, f"bytes {first}-{end - 1}/{size}", data[first:end]),
            )

    def test_a_quota_holds_across_gateways_and_deleting_frees_it(self) -> None:
        urls = [self.serve("--file-quota", "1").url for _ in range(2)]
        data = bytes(300_000)
        with ThreadPoolExecutor(8) as pool:
            raced = list(pool.map(lambda url: self.request(self.ann, data, url=url), urls * 4))
        files = [json.loads(each.body)["mediaUrl"] for each in raced if each.status == 200]
        self.assertLessEqual(len(files), 3)
        self.assertLessEqual({each.status for each in raced}, {200, 413})
        files += [self.upload(data) for _ in range(3 - len(files))]
        self.assert_error(self.request(self.ann, data), 413, "resource_exhausted", "quota")
        self.assertEqual(self.request(self.ben, data).status, 200)

        target = {"url": self.url, "conversation": self.room, "messageId": self.send(files[0])}
        self.assertEqual(self.ben.ask("Delete", **target).status, 403)
        self.ben.call("Delete", **target, onlyForMe=True)
        self.assertEqual(stored(files[0]), 2 if BUCKET else 5)
        self.ann.call("Delete", **target)
        self.assertEqual(stored(files[0]), 0)
        self.assertEqual(self.request(self.ann, messageId=target["messageId"]).status, 404)

        received = metric("file_received_bytes_total", self.url)
        broken = self.begin(self.ann, "POST", {"Content-Length": len(data)})
        broken.send(data[: 2 * CHUNK + 1])
        eventually(lambda: metric("file_received_bytes_total", self.url) > received)
        broken.close()
        eventually(lambda: metric("file_transfers", self.url) == 0)
        self.upload(data)

    def test_a_sweep_removes_what_has_no_message_and_nothing_else(self) -> None:
        self.serve()
        files = {
            name: self.upload(name.encode()) for name in ("kept", "deleted", "expired", "erased")
        }
        self.serve("--file-unsent", "2")
        files |= {name: self.upload(name.encode()) for name in ("native", "unsent")}
        kept = self.send(files["kept"])
        sender = "--from", self.ann.name, "--to", self.room
        run("columba", "send", *sender, "--media-url", files["native"], "x")
        run("columba", "delete", *sender, "--message", self.send(files["deleted"]))
        self.send(files["expired"], ttlSeconds=3)
        self.serve("--file-sweep", "1", *OPERATOR)
        files["waiting"] = self.upload(b"not yet sent")
        order = {
            "conversation": self.ann.call(
                "Send", url=self.url, toUser=self.ben.name, mediaUrl=files["erased"]
            )["conversation"]
        }
        server.erase(self.url, **order)
        for name in "deleted", "expired", "erased", "unsent":
            eventually(lambda name=name: stored(files[name]) == 0)
        sweeps = metric("file_sweeps_total", self.url)
        eventually(lambda: metric("file_sweeps_total", self.url) > sweeps)
        self.assertEqual(
            [name for name in files if stored(files[name])], ["kept", "native", "waiting"]
        )
        self.assertEqual(self.get(kept).body, b"kept")
        for name in "deleted", "unsent":
            self.assert_unsendable(404, conversation=self.room, mediaUrl=files[name])

    def assert_unsendable(self, status: int, **fields: str) -> None:
        def final_response() -> HTTPResponse | bool:
            response = post("Send", json.dumps(fields), self.ann.token, url=self.url)
            return response.status not in (503, 504) and response

        response = eventually(final_response)
        self.assertEqual(response.status, status)
        self.assertIn(b"upload it again", response.body)

    def test_a_reader_sets_the_pace(self) -> None:
        self.serve()
        size = 17 * MIB if BUCKET else 16 * MIB
        message = self.send(self.upload(bytes(size)))
        stalled = self.begin(self.ben, "GET", messageId=message).getresponse()
        self.assertEqual(len(self.get(message).body), size)
        self.assertLess(metric("file_sent_bytes_total", self.url), 2 * size)
        self.assertEqual(len(stalled.read()), size)

    @unittest.skipUnless(BUCKET, "needs S3")
    def test_the_buckets_failures_are_retried_and_use_up_no_quota(self) -> None:
        with unittest.mock.patch.dict(os.environ, AWS_SECRET_ACCESS_KEY="wrong"):
            self.serve()
        self.assert_error(
            self.request(self.ann, bytes(9 * MIB)), 400, "failed_precondition", "check the bucket"
        )
        self.serve("--file-quota", "3")
        faults = Path(os.environ["FILES_FAULTS"])
        faults.write_text("flaky")
        self.addCleanup(faults.write_text, "none")
        data = RANDOM.randbytes(2 * MIB)
        self.assertEqual(self.get(self.send(self.upload(data))).body, data)


class Serving(FileCase):
    def test_no_file_can_run_as_a_page(self) -> None:
        for kind in "text/html", "image/svg+xml", "application/pdf", "image/png,text/html":
            response = self.get(self.send(self.upload(b"<script>", kind, name='ä "+.html')))
            self.assert_has(
                response.headers,
                **{
                    "Content-Type": "application/octet-stream",
                    "X-Content-Type-Options": "nosniff",
                    "Content-Security-Policy": "sandbox; default-src 'none'",
                    "Content-Disposition": "attachment; filename*=UTF-8''%C3%A4%20%22%2B.html",
                },
            )
        photo = self.get(self.send(self.upload(b"x", "IMAGE/PNG; a=,text/html")))
        self.assertEqual(photo.getheader("Content-Type"), "image/png")

    def test_a_browsers_player_may_load_a_video(self) -> None:
        video = self.get(self.send(self.upload(b"x", "video/webm")))
        self.assertEqual(
            video.getheader("Content-Security-Policy"),
            "sandbox allow-same-origin; default-src 'none'; media-src 'self'",
        )

    def test_conditions_and_odd_ranges(self) -> None:
        message = self.send(self.upload(b"heron"))
        head = self.request(self.ben, method="HEAD", messageId=message)
        self.assertEqual(head.getheader("Content-Length"), "5")
        tag = head.getheader("ETag")
        for headers, status in [
            ({"If-None-Match": tag}, 304),
            ({"If-None-Match": '"x"'}, 200),
            ({"Range": "bytes=1-", "If-Range": tag}, 206),
            ({"Range": "bytes=1-", "If-Range": '"x"'}, 200),
            ({"Range": "bytes=5-"}, 416),
            ({"Range": "bytes=-0"}, 416),
            ({"Range": "bytes=3-1"}, 416),
            ({"Range": "bytes=-"}, 200),
            ({"Range": "bytes=0-1,3-4"}, 200),
            ({"Range": "bytes=-9"}, 206),
        ]:
            self.assertEqual(self.get(message, headers).status, status, headers)

    def test_a_range_reads_only_its_pieces_and_a_swapped_piece_is_not_served(self) -> None:
        data = RANDOM.randbytes(3 * CHUNK)
        media_url = self.upload(data)
        message, (_, file, partition) = self.send(media_url), place_of(media_url)
        *_, last = paged("ScanRows", "rows", **partition)
        columns = [{"name": each["name"], "data": each["data"]} for each in last["columns"]]
        second = base64.b64encode(file + (1).to_bytes(4)).decode()
        server.call("PutRow", **partition, rowData=second, columns=columns)
        self.assertEqual(self.get(message, {"Range": "bytes=-9"}).body, data[-9:])
        self.assert_error(
            self.get(message, {"Range": f"bytes={CHUNK}-"}), 500, "internal", "altered"
        )
        with self.assertRaises(http.client.IncompleteRead):
            self.get(message)

    def test_a_link_works_on_any_gateway_until_its_token_or_message_ends(self) -> None:
        target = {
            "conversation": self.room,
            "messageId": self.send(self.upload(b"x", name="a.png")),
        }
        self.assertEqual(
            self.ben.call("GetHistory", conversation=self.room)["messages"][0]["file"],
            {"name": "a.png", "type": "image/png", "bytes": "1"},
        )
        path = self.ben.call("GetFileLink", **target)["path"]
        self.assertEqual(fetch(path, url=self.gateway().url).body, b"x")
        for wrong in path[:-4], path[:40] + path[40:].swapcase(), "/files?link=AA":
            self.assert_error(fetch(wrong), 401, "unauthenticated", "link")
        brief = eventually(
            lambda: json.loads(
                User(self.ben.name, exp=time.time() + 1).ask("GetFileLink", **target).body
            ).get("path")
        )
        eventually(lambda: fetch(brief).status == 401)
        self.ann.call("Delete", **target)
        self.assertEqual(fetch(path).status, 404)

    def test_another_users_url_neither_opens_nor_removes_the_file(self) -> None:
        media_url, eve, friend = self.upload(b"secret"), User(unique("eve")), unique("friend")
        self.assertEqual(eve.ask("Send", toUser=friend, mediaUrl=media_url).status, 403)
        target = send_unchecked(eve, media_url)
        self.assertEqual(self.request(eve, **target).status, 404)
        eve.call("Delete", **target)
        self.assertEqual(self.get(self.send(media_url)).body, b"secret")

    def test_deleting_a_forwarded_copy_leaves_the_file_to_its_sender(self) -> None:
        media_url = self.upload(b"heron")
        message = self.send(media_url)
        copy = self.ben.call("Send", toUser=unique("friend"), mediaUrl=media_url)
        self.ben.call("Delete", **copy)
        self.assertEqual(self.get(message).body, b"heron")

    def test_bad_uploads_are_rejected_before_their_body(self) -> None:
        waiting = {"Content-Length": 9, "Expect": "100-continue"}
        for user, headers, query, status in [
            (self.ann, waiting | {"Content-Length": 16 * MIB + 1}, {}, 413),
            (self.ann, {"Content-Length": 1 << 40}, {}, 413),
            (self.ann, {"Transfer-Encoding": "chunked"}, {"bytes": 1 << 40}, 413),
            (self.ann, waiting, {"bytes": "nine"}, 400),
            (self.ann, waiting, {"dryRun": "true"}, 400),
            (self.ann, waiting | {"Content-Encoding": "gzip"}, {}, 501),
            (self.ann, waiting, {"toUser": "ben"}, 400),
            *(
                (self.ann, waiting, {"name": name}, 400)
                for name in ("a/b", "a\0", b"\xff", "x" * 256)
            ),
            (User("eve"), waiting, {}, 403),
            (User("eve", exp=1), waiting, {}, 401),
        ]:
            response = self.begin(user, "POST", headers, **query).getresponse()
            self.assertEqual(response.status, status, response.read())
        self.assert_error(self.request(self.ann, bytes(17 * MIB)), 413, "resource_exhausted")
        self.upload(b"the first message", conversation=None, toUser=unique("new"))

    def test_files_pass_through_tls(self) -> None:
        certificate, key = certificate_files()
        self.serve("--tls-cert", certificate, "--tls-key", key)
        self.tls = ssl.create_default_context(cafile=certificate)
        data = RANDOM.randbytes(2 * MIB)
        self.assertEqual(self.get(self.send(self.upload(data))).body, data)

    def test_the_librarys_attachments_and_uploads_have_one_format(self) -> None:
        data, copy = RANDOM.randbytes(3 * CHUNK), CLUSTER.parent / unique("copy")
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_DATA_HOME=str(CLUSTER.parent)))
        run("columba", "secure", "save", self.ben.name, self.upload(data), copy)
        self.assertEqual(copy.read_bytes(), data)
        sync = "columba", "sync", self.ben.name, "--secure"
        run(*sync)
        run("columba", "secure", "send", self.ann.name, self.room, "look", "--attach", copy)
        [media_url] = eventually(lambda: re.findall(r"columba-file:[^']+", run(*sync)))
        target = self.ann.call("Send", toUser=self.ben.name, mediaUrl=media_url)
        response = self.request(self.ben, None, {"Range": "bytes=140000-"}, **target)
        self.assertEqual(response.body, data[140000:])

    def test_a_file_from_the_library_is_served_and_goes_with_its_message(self) -> None:
        photo = CLUSTER.parent / unique("photo")
        photo.write_bytes(RANDOM.randbytes(2 * CHUNK))
        run("columba", "send", "--from", self.ann.name, "--to", self.room, "--file", photo, "look")
        [message] = self.ben.call("GetHistory", conversation=self.room)["messages"]
        self.assertEqual(self.get(message["id"]).body, photo.read_bytes())
        self.ann.call("Delete", conversation=self.room, messageId=message["id"])
        self.assertEqual(stored(message["mediaUrl"]), 0)
