"""What browsers, proxies, generated clients and slow networks send."""

import ctypes
import gzip
import http.client
import json
import socket
import ssl
from pathlib import Path
from urllib.parse import urlsplit

from support import (
    PATIENCE_S,
    SERVICE,
    URL,
    Case,
    certificate_files,
    eventually,
    fetch,
    post,
    token,
)

GZIP = {"Content-Encoding": "gzip"}


def connect(url: str = URL) -> socket.socket:
    return socket.create_connection(("127.0.0.1", urlsplit(url).port), PATIENCE_S)


def cookies(count: int, size: int) -> dict[str, str]:
    return {"Cookie": "; ".join(f"k{n}=".ljust(size, "a") for n in range(count))}


class Network(Case):
    def test_gzip(self) -> None:
        ann, _, room = self.group()
        body = json.dumps({"conversation": room, "text": "packed"}).encode().ljust(524288)
        members = gzip.compress(body[:9]) + gzip.compress(body[9:])
        self.assertEqual(post("Send", members, ann.token, GZIP).status, 200)
        self.assert_has(ann.call("GetHistory", conversation=room)["messages"][0], text="packed")
        for empty in b"", gzip.compress(b""):
            binary = GZIP | {"Content-Type": "application/proto"}
            self.assertEqual(post("GetIdentity", empty, headers=binary).status, 200)
        for large in body + b" ", body * 20:
            response = post("Send", gzip.compress(large), headers=GZIP)
            self.assert_error(response, 429, "resource_exhausted", "decompressed")
        good = gzip.compress(b"{}")
        for bad in b"{}", good[:-1], good + b"x", good[:-8] + bytes(4) + good[-4:]:
            response = post("GetIdentity", bad, headers=GZIP)
            self.assert_error(response, 400, "invalid_argument", "gzip")

    def test_text_that_was_cut_inside_an_emoji_is_rejected(self) -> None:
        response = post("Send", b'{"conversation": "club", "text": "\\ud83d"}')
        self.assert_error(response, 400, "invalid_argument", "invalid Unicode")

    def test_cookies_fit_beside_a_large_body(self) -> None:
        for headers in cookies(80, 100), cookies(1, 14000), {"X-Trace": "a" * 15800}:
            self.assertEqual(post("GetIdentity", "{}".ljust(99999), headers=headers).status, 200)

    def test_large_headers_get_a_response_and_rejected_ones_have_no_effect(self) -> None:
        ann, _, room = self.group()
        body = json.dumps({"conversation": room, "text": "x"})
        cases = [cookies(1, size) for size in range(14400, 17000, 50)]
        cases += [cookies(count, 100) for count in range(85, 130)]
        cases += [{"X-Trace": "a" * size} for size in range(15800, 32000, 100)]
        statuses = [post("Send", body, ann.token, headers).status for headers in cases]
        self.assertEqual(set(statuses), {200, 431})
        stored = ann.call("GetHistory", conversation=room, limit=200)["messages"]
        self.assertEqual(len(stored), statuses.count(200))

    def test_ambiguous_headers_close_the_connection(self) -> None:
        # From release 1.0 on, the HTTP library rejects these before the gateway sees them.
        version = ctypes.CDLL("libmicrohttpd.so.12").MHD_get_version
        version.restype = ctypes.c_char_p
        is_strict = not version().startswith(b"0.")
        by_library = ["Transfer-Encoding: gzip, chunked", "Content-Length : 2"] if is_strict else []
        for lines, words in [
            ("Content-Length: 2\r\ncontent-length: 3", "one Content-Length"),
            ("Content-Length: 2\r\nTransfer-Encoding: chunked", "either"),
            ("Transfer-Encoding: gzip, chunked", "either"),
            ("Content-Length : 2", "white space"),
            ("Authorization: Bearer a\r\nAuthorization: Bearer b", "one Authorization"),
        ]:
            with self.subTest(lines), connect() as connection:
                connection.sendall(f"POST /livez HTTP/1.1\r\nHost: a\r\n{lines}\r\n\r\n".encode())
                response = http.client.HTTPResponse(connection)
                response.begin()
                response.body = response.read()
                if lines in by_library:
                    self.assertEqual(response.status, 400)
                else:
                    self.assert_error(response, 400, "invalid_argument", words)
                self.assertEqual(connection.recv(1), b"")

    def test_spellings_of_proxies(self) -> None:
        padded = {"Connect-Protocol-Version": "1 ", "Connect-Timeout-Ms": "90000\t"}
        self.assertEqual(post("GetIdentity", bearer=token() + " ", headers=padded).status, 200)
        self.assertEqual(fetch(URL + "/livez?from=proxy").status, 200)
        self.assertEqual(fetch(URL + SERVICE + "Send").status, 405)
        eventually(lambda: fetch("/readyz", method="OPTIONS").status == 200)
        for path in "/%6detrics", "/metrics%00x", "//metrics", URL:
            self.assertEqual(fetch(path).status, 404)

    def test_the_gateway_sleeps_while_a_handshake_waits(self) -> None:
        certificate, key = certificate_files()
        gateway = self.gateway(
            "--tls-cert", certificate, "--tls-key", key, "--read-timeout", "600000"
        )
        tls, hello = ssl.create_default_context(cafile=certificate), ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            tls.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="127.0.0.1").do_handshake()
        ann, _, room = self.group()
        for _ in range(8):
            ann.call("Send", conversation=room, text="x" * 30000)
        with connect(gateway.url) as waiting:
            waiting.sendall(hello.read())
            self.assertTrue(waiting.recv(1))
            body = json.dumps({"conversation": room}).ljust(200000)
            response = post("GetHistory", body, ann.token, url=gateway.url, tls=tls)
            self.assertEqual(len(json.loads(response.body)["messages"]), 8)
            eventually(lambda: Path(f"/proc/{gateway.pid}/stat").read_text().split()[2] == "S")
