"""The protocol, bad bodies, slow clients, TLS, CORS and metrics."""

import http.client
import select
import socket
import ssl
from urllib.parse import urlsplit

from support import (
    PATIENCE_S,
    SERVICE,
    Case,
    certificate_files,
    eventually,
    fetch,
    metric,
    post,
    token,
)

HEAD = f"POST {SERVICE}Send HTTP/1.1\r\nHost: localhost\r\n".encode()


class Http(Case):
    def connect(self, url):
        address = ("127.0.0.1", urlsplit(url).port)
        return self.enterContext(socket.create_connection(address, PATIENCE_S))

    def assert_timed_out(self, connection):
        response = http.client.HTTPResponse(connection)
        response.begin()
        response.body = response.read()
        self.assert_error(response, 408, "deadline_exceeded", "too slowly")

    def test_bad_json_names_the_problem(self):
        for body, words in [
            ('{\n"text": }', "line 2"),
            ("[]", "object"),
            ('{"txt": ""}', '"txt"'),
            ('{"text": 1}', "text: expected a string"),
            ('{"text": "a\\u0000b"}', "NUL"),
            (b'{"text": "\xff"}', "invalid JSON"),
            ('{"text": "", "data": ""}', "only one"),
            ('{"text": "", "text": ""}', "duplicate"),
            ('{"replyTo": "", "reply_to": ""}', "one"),
            ('{"data": "\\u00e9\\u00e9"}', "base64"),
            ('{"type": -1}', "integer"),
            ('{"type": 1.5}', "integer"),
            ('{"type": "4294967296"}', "integer"),
            ('{"mentions": [null]}', "string"),
            ('{"mentions": "a"}', "array"),
            ('{"mentionsEverybody": 1}', "true or false"),
            ('{"replyTo": "7"}', "UUID"),
            ('{"text": "x"}', "conversation or to_user"),
            ("[" * 400000, "nested"),
            ('{"text": "x", "toUser": "b", "type": 256}', "255"),
            (
                '{"text": "x", "idempotencyKey": "00000000-0000-4000-8000-000000000000"}',
                "version 7",
            ),
        ]:
            with self.subTest(body[:80]):
                self.assert_error(post("Send", body), 400, "invalid_argument", words)
        for body in '{"filter": "ALL"}', '{"filter": 99}':
            self.assert_error(post("GetInbox", body), 400, "invalid_argument", "filter")

    def test_json_has_several_spellings(self):
        ann, _, room = self.group()
        ann.call(
            "Send", conversation=room, data="-_8", type="1e1", media_url="[{\\" * 20, text=None
        )
        page = ann.call("GetHistory", conversation=room, limit=1.0)
        self.assert_has(page["messages"][0], data="+/8=", type=10, mediaUrl="[{\\" * 20)
        charset = {"Content-Type": "Application/JSON; charset=utf-8"}
        for body in b"", b"\xef\xbb\xbf{}\r\n", iter([b"{", b"}"]):
            self.assertEqual(post("GetIdentity", body, headers=charset).status, 200)

    def test_bad_binary(self):
        binary = {"Content-Type": "application/proto"}
        for body, words in (
            (b"\x1a\x03a\0b", "NUL"),
            (b"\x1a\x01\xff", "UTF-8"),
            (b"\x1a\x09", "binary"),
        ):
            self.assert_error(post("Send", body, headers=binary), 400, "invalid_argument", words)
        self.assertEqual(post("GetIdentity", b"\x78\x01", headers=binary).status, 200)

    def test_protocol_errors(self):
        self.assert_error(post("Nothing"), 404, "unimplemented")
        self.assert_error(fetch(SERVICE + "Send"), 405, "unimplemented", "POST")
        for name, value, status, code in [
            ("Content-Type", "application/grpc", 415, "invalid_argument"),
            ("Content-Encoding", "br", 501, "unimplemented"),
            ("Connect-Protocol-Version", "2", 400, "invalid_argument"),
            ("Connect-Timeout-Ms", "-1", 400, "invalid_argument"),
        ]:
            self.assert_error(post("GetIdentity", headers={name: value}), status, code, name)

    def test_oversized_bodies(self):
        for response in (
            post("Send", b" " * 524289),
            post("Send", iter([b" " * 65536] * 9)),
            post("Send", b"", headers={"Content-Length": str(10**12)}),
        ):
            self.assert_error(response, 429, "resource_exhausted", "524288")
        self.assert_error(post("Send", b" " * 100000, "wrong"), 401, "unauthenticated")

    def test_slow_clients_are_cut_off(self):
        url = self.gateway("--read-timeout", "2000").url
        silent, in_headers = self.connect(url), self.connect(url)
        in_headers.sendall(HEAD)
        trickling = self.connect(url)
        trickling.sendall(HEAD + b"Content-Length: 100000\r\n\r\n")
        eventually(lambda: select.select([trickling], [], [], 0)[0] or trickling.sendall(b" "))
        self.assert_timed_out(trickling)
        self.assert_timed_out(in_headers)
        self.assertEqual(silent.recv(1), b"")
        eventually(lambda: metric("connections", url) == 1)

    def test_clients_that_hang_up_leave_nothing_behind(self):
        url = self.gateway("--read-timeout", "2000").url
        request = (
            f"POST {SERVICE}GetInbox HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n"
            f"Content-Type: application/json\r\nAuthorization: Bearer {token()}\r\n\r\n{{}}"
        ).encode()
        for sent in request[:10], request[:100], request[:-1], request, request * 3:
            with self.connect(url) as connection:
                connection.sendall(sent)
        eventually(lambda: metric("connections", url) == 1)
        self.assertEqual(metric("requests_in_flight", url), 0)

    def test_a_full_gateway_accepts_again(self):
        url = self.gateway("--max-connections", "2").url
        for connection in [self.connect(url) for _ in range(4)]:
            connection.close()
        self.assertEqual(post("GetIdentity", url=url).status, 200)

    def test_tls(self):
        certificate, key = certificate_files()
        url = self.gateway(
            "--tls-cert", certificate, "--tls-key", key, "--read-timeout", "3000"
        ).url
        tls = ssl.create_default_context(cafile=certificate)
        with tls.wrap_socket(self.connect(url), server_hostname="127.0.0.1") as slow:
            slow.sendall(HEAD)
            eventually(
                lambda: post("GetInbox", "{}" + " " * 100000, url=url, tls=tls).status == 200
            )
            self.assert_timed_out(slow)

    def test_cors(self):
        url = self.gateway(
            "--cors-origin", "https://a.example", "--cors-origin", "https://b.example"
        ).url
        for origin, is_allowed in ("https://b.example", True), ("https://b.example.test", False):
            preflight = fetch(SERVICE + "Send", None, {"Origin": origin}, url, "OPTIONS")
            self.assertEqual(preflight.status, 204 if is_allowed else 403)
            for response in (
                preflight,
                post("Send", bearer="wrong", headers={"Origin": origin}, url=url),
            ):
                self.assertEqual(
                    response.headers["Access-Control-Allow-Origin"], origin if is_allowed else None
                )

    def test_readiness_and_metrics(self):
        url = self.gateway().url
        eventually(lambda: fetch("/readyz", url=url).status == 200)
        post("GetIdentity", url=url)
        post("GetIdentity", bearer="wrong", url=url)
        self.assertEqual(
            metric('requests_total{method="GetIdentity",code="unauthenticated"}', url), 1
        )
        self.assertEqual(
            metric('request_duration_seconds_bucket{method="GetIdentity",le="30"}', url), 2
        )
