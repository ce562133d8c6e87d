"""Every kind of outgoing request follows the same rule for authorities and proxies."""

import json
import os
import ssl
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlsplit

from endpoint import cluster, run, run_until_checked
from support import CLUSTER, Case, certificate_files, eventually, token


class Handler(BaseHTTPRequestHandler):
    """Allows each check, accepts each notification, and forbids the rest."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.requests.setdefault(urlsplit(self.path).path.split("/")[1], []).append(body)
        self.send_response(200 if self.path in ("/check", "/push") else 403)
        self.send_header("Content-Length", "14")
        self.end_headers()
        self.wfile.write(b'{"allow":true}')

    def do_GET(self):
        self.do_POST()

    def do_HEAD(self):
        self.do_POST()

    def do_PUT(self):
        self.do_POST()

    def log_message(self, *_):
        pass


class Outbound(Case):
    @classmethod
    def server_start(cls, tls_files=None):
        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.handle_error = lambda *_: None  # clients hang up on it
        if tls_files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls_files)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.requests = {}
        server.url = f"{'https' if tls_files else 'http'}://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        return server

    @classmethod
    def setUpClass(cls):
        files = certificate_files()
        cls.server = cls.server_start(files)
        # In a folder that the node's sandbox has no other reason to allow.
        authority = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "authority.pem"
        authority.write_bytes(files[0].read_bytes())
        proxy = cls.server_start().url  # it refuses to connect
        cls.enterClassContext(patch.dict("os.environ", SSL_CERT_FILE=str(authority), no_proxy="",
                                         NO_PROXY="", https_proxy=proxy))
        cluster("down")
        home = CLUSTER / "node1"
        (home / "s3").write_text("aws_access_key_id = id\naws_secret_access_key = secret\n")
        options = {"send_check_url": f"{cls.server.url}/check", "send_check_timeout": "2s",
                   "send_check_secret": Path(os.environ["HOOK_SECRET_FILE"]).read_text().strip(),
                   "push_url": f"{cls.server.url}/push", "backup_directory": "s3://bucket/chat",
                   "backup_s3_endpoint": cls.server.url, "backup_s3_credentials": home / "s3"}
        path = home / "columbad.yaml"
        lines = [line for line in path.read_text().splitlines()
                 if line.partition(":")[0] not in options]
        path.write_text("\n".join(lines + [f"{key}: {value}" for key, value in options.items()]))
        cluster("up")
        run("columbactl", "keys", "user", "ann", "--in", CLUSTER / "keys")

    def as_ann(self, *arguments):
        done = run_until_checked("columba", "--timeout", "60000",
                                 "--identity", CLUSTER / "keys/ann.user", *arguments)
        self.assertEqual(done.returncode, 0, done)

    def test_the_check_and_notifications_arrive(self):
        run("columba", "push-token", "ben", "phone", "fcm:invented")
        self.as_ann("send", "--from", "ann", "--to-user", "ben", "hello")
        self.assertIn(b"hello", self.server.requests["check"][-1])
        self.assertIn(b"fcm:invented", eventually(lambda: self.server.requests.get("push"))[0])

    def test_conversations_and_messages_are_checked_by_default(self):
        self.as_ann("conversation", "create", "club", "--by", "ann", "--member", "ben")
        self.as_ann("send", "--from", "ann", "--to", "club", "hello")
        types = {json.loads(body)["type"] for body in self.server.requests["check"]}
        self.assertEqual(types, {"check.conversation", "check.send"})

    def test_a_backup_reaches_its_bucket(self):
        run("columbactl", "backup", check=False)
        self.assertIn("bucket", self.server.requests)

    def test_a_gateway_asks_for_its_key_set(self):
        self.gateway("--jwks-url", f"{self.server.url}/keys", "--jwt-issuer", "https://id.test")
        eventually(lambda: "keys" in self.server.requests)

    def test_a_tunnel_trusts_the_variable_unless_it_names_a_file(self):
        def problem(*options):
            for timeout_ms in "1000", "4000", "16000":  # a busy machine needs longer to find it
                said = run("columba", "--timeout", timeout_ms, "--gateway", self.server.url,
                           *options, "send", "--from", "ann", "--to", "club", "hello",
                           check=False).stderr
                if "not connected yet" not in said:
                    break
            return said

        other = str(certificate_files()[0])
        with patch.dict("os.environ", COLUMBA_JWT=token()):
            self.assertIn("HTTP 403 instead of a WebSocket", problem())
            self.assertIn("certificate", problem("--ca-file", other))
            os.environ["SSL_CERT_FILE"] = other
            self.assertIn("certificate", problem())
