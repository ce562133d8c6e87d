"""Uploads as applications make them: forms, chunked bodies, retries and oversized files."""

import http.client
import json
import select
import socket
import ssl
import subprocess
from collections.abc import Iterator
from urllib.parse import urlencode, urlsplit

import test_files
from support import CLUSTER, PATIENCE_S, RANDOM, certificate_files, eventually, metric, post, unique
from test_backend import run
from test_files import CHUNK, MIB

FORM = {"Content-Type": "multipart/form-data; boundary=heron"}
END = b"--heron--\r\n"


def part(data: bytes, disposition: str = 'name="file"; filename="a.png"') -> bytes:
    head = f"--heron\r\nContent-Disposition: form-data; {disposition}\r\nContent-Type: image/png"
    return head.encode() + b"\r\n\r\n" + data + b"\r\n"


def pieces(body: bytes) -> Iterator[bytes]:
    while body:
        size = RANDOM.choice([1, 2, 9, 5000, 70_000])
        yield body[:size]
        body = body[size:]


class Uploads(test_files.FileCase):
    def assert_stored(self, response: http.client.HTTPResponse, data: bytes) -> dict:
        """Returns the file's description."""
        self.assertEqual(response.status, 200, response.body)
        return self.assert_file(json.loads(response.body)["mediaUrl"], data)

    def assert_file(self, media_url: str, data: bytes) -> dict:
        message = self.send(media_url)
        self.assertEqual(self.get(message).body, data)
        messages = self.ben.call("GetHistory", conversation=self.room)["messages"]
        return next(each["file"] for each in messages if each["id"] == message)

    def test_a_form_stores_only_its_file(self) -> None:
        field, unused = part(b"a bowl", 'name="caption"'), part(b"", 'name="more"; filename=""')
        tricky = b"\r\n--hero\r\n--\r\r\n" * 9000
        for data in b"", b"\n", b"\r\n", tricky, RANDOM.randbytes(2 * CHUNK):
            for body in part(data) + END, field + unused + part(data) + field + END[:-2]:
                for sent, query in (body, {}), (pieces(body), {}), (body, {"bytes": len(data)}):
                    file = self.assert_stored(self.request(self.ann, sent, FORM, **query), data)
                    self.assert_has(file, name="a.png", type="image/png")

    def test_every_name_that_windows_or_macos_allows(self) -> None:
        for name, expected in [
            ("窯" * 251 + ".pdf", "窯" * 83 + ".pdf"),
            ("🐦" * 255, "🐦" * 63),
            ("x" * 255, "x" * 255),
            ("a\tb.txt", "a_b.txt"),
        ]:
            form = part(b"x", f'name="file"; filename="{name}"') + END
            for body, headers, query in (b"x", {}, {"name": name}), (form, FORM, {}):
                file = self.assert_stored(self.request(self.ann, body, headers, **query), b"x")
                self.assertEqual(file["name"], expected)
        file = self.assert_stored(self.request(self.ann, b"x", name="a\\b\r"), b"x")
        self.assertEqual(file["name"], "a_b_")

    def test_the_forms_of_other_programs(self) -> None:
        photo = CLUSTER.parent / unique("Grüße")
        photo.write_bytes(RANDOM.randbytes(2 * MIB))
        url = f"{self.url}/files?conversation={self.room}"
        curl = "curl", "-fsS", "--noproxy", "*", "--oauth2-bearer", self.ann.token, url
        response = json.loads(run(*curl, "-F", f"photo=@{photo};type=image/jpeg"))
        file = self.assert_file(response["mediaUrl"], photo.read_bytes())
        self.assert_has(file, name=photo.name, type="image/jpeg")
        for kind in 'boundary="heron"', "boundary=heron; charset=UTF-8", "a=b;Boundary=heron":
            body = b"A preamble\r\n" + part(b"x") + END + b"\r\nAn epilogue"
            headers = {"Content-Type": f"multipart/form-data; {kind}"}
            self.assert_stored(self.request(self.ann, body, headers), b"x")
        caption = part(b"a bowl", "name=caption")
        for disposition, query, name in [
            ('name="f"; filename="C:\\Users\\ann\\b.png"', {}, "b.png"),
            ("name=file; filename=b.png", {"name": "c.png"}, "c.png"),
            ("name=f; filename=b.png; filename*=utf-8''b.png", {}, "b.png"),
            ('name="f";filename="5\\" a;b.png"', {}, '5" a;b.png'),
        ]:
            body = caption + part(b"x", disposition) + END
            response = self.request(self.ann, body, FORM, **query)
            self.assertEqual(self.assert_stored(response, b"x")["name"], name)

    def test_a_wrong_form_is_rejected_with_its_cause_and_uses_no_quota(self) -> None:
        self.serve("--file-quota", "1")
        data = bytes(600_000)
        encoded = part(b"eA==", 'name="file"\r\nContent-Transfer-Encoding: base64')
        for body, query, words in [
            (part(data) + part(b"x") + END, {}, "several files"),
            (part(data) + part(b"x") + END, {"bytes": len(data)}, "several files"),
            (part(b"", 'name="f"; filename="empty.txt"') + part(data) + END, {}, "several files"),
            (part(b"x", "name=caption") + END, {}, "no part with a filename"),
            (part(b"x\r\n--herons\r\n\r\n") + END, {}, "malformed"),
            (part(b"x", "name=" + "n" * 9000) + END, {}, "malformed"),
            (part(data)[:-9], {}, "last boundary"),
            (part(b"x", 'name="caption"') + END, {}, "no part with a filename"),
            (part(data, 'name="caption"') + END, {}, "64 KiB"),
            (encoded + END, {}, "Content-Transfer-Encoding"),
            (part(data) + END, {"bytes": len(data) - 1}, "does not have"),
            (part(data) + END, {"bytes": len(data) + 1}, "does not have"),
        ]:
            response = self.request(self.ann, body, FORM, **query)
            self.assert_error(response, 400, "invalid_argument", words)
        for kind in "multipart/form-data", 'multipart/form-data; boundary="':
            response = self.request(self.ann, part(b"x") + END, {"Content-Type": kind})
            self.assert_error(response, 400, "invalid_argument", "no boundary")
        self.upload(data)

    def test_chunked_bodies(self) -> None:
        for size in 0, 1, CHUNK, 3 * CHUNK + 1:
            data = RANDOM.randbytes(size)
            for query in {}, {"bytes": size}:
                self.assert_stored(self.request(self.ann, pieces(data), **query), data)

    def test_a_client_that_reads_last_gets_its_413(self) -> None:
        certificate, key = certificate_files()
        self.serve("--cors-origin", "*")
        block = bytes(MIB)
        for body, headers in [
            (bytes(70 * MIB), {}),
            (bytes(17 * MIB), FORM),
            ((block for _ in range(70)), {}),
        ]:
            response = self.request(self.ann, body, headers | {"Origin": "https://chat.example"})
            self.assert_error(response, 413, "resource_exhausted", "16777216")
            self.assertEqual(response.getheader("Access-Control-Allow-Origin"), "*")
        self.assertEqual(post("Send", bytes(70 * MIB), url=self.url).status, 429)
        eventually(lambda: metric("file_transfers", self.url) == 0)
        self.serve("--tls-cert", certificate, "--tls-key", key)
        self.tls = ssl.create_default_context(cafile=certificate)
        self.assert_error(self.request(self.ann, bytes(17 * MIB)), 413, "resource_exhausted")

    def test_a_client_that_reads_early_need_not_send_the_body(self) -> None:
        connection = self.begin(self.ann, "POST", {"Content-Length": 17 * MIB})
        self.assertEqual(connection.getresponse().status, 413)

    def test_a_dry_run_checks_an_upload_and_keeps_nothing(self) -> None:
        self.serve("--file-quota", "1")
        for size, status in (MIB, 200), (MIB, 200), (MIB + 1, 413):
            self.assertEqual(self.request(self.ann, b"", bytes=size, dryRun="true").status, status)

    def test_the_command_rejects_a_large_file_without_reading_it(self) -> None:
        video = CLUSTER.parent / unique("video")
        with video.open("wb") as file:
            file.truncate(1 << 40)
        command = "columba", "send", "--from", self.ann.name, "--to", self.room, "--file", video
        result = subprocess.run([*command, "look"], capture_output=True, text=True, check=False)
        video.unlink()
        self.assertIn("limit on the nodes is 16777216", result.stderr)

    def test_a_retry_replaces_an_upload_that_was_cut_without_a_trace(self) -> None:
        self.serve("--file-quota", "1")
        data = RANDOM.randbytes(900_000)
        cut = self.begin(self.ann, "POST", {"Content-Length": len(data)})
        cut.send(data[:CHUNK])
        eventually(lambda: metric("file_received_bytes_total", self.url) > 0)
        self.assert_stored(self.request(self.ann, data), data)
        self.assertEqual(cut.sock.recv(99), b"")  # a timeout would have sent 408

    def test_files_of_unknown_size_have_a_bound_on_their_memory(self) -> None:
        self.serve()
        address = urlsplit(self.url)
        head = (
            f"POST /files?{urlencode({'conversation': self.room})} HTTP/1.1\r\nHost: x\r\n"
            f"Authorization: Bearer {self.ann.token}\r\nTransfer-Encoding: chunked\r\n\r\n"
            f"{16 * MIB:x}\r\n"
        )
        held = [socket.create_connection((address.hostname, address.port)) for _ in range(5)]
        for connection in held:
            self.enterContext(connection).sendall(head.encode() + bytes(15 * MIB))
        ready, _, _ = select.select(held, [], [], PATIENCE_S)
        self.assertIn(b" 503 ", ready[0].recv(99))
        self.assertEqual(self.request(self.ben, pieces(b"another user's")).status, 200)
