"""A backend that verifies every request with the Standard Webhooks library, at its defaults."""

import contextlib
import json
import os
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from standardwebhooks.webhooks import Webhook, WebhookVerificationError
from support import CLUSTER, ROOT, eventually

SECRET_FILE = os.environ["HOOK_SECRET_FILE"]


def run(*command, check=True):
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    assert not check or done.returncode == 0, done
    return done


def run_until_checked(*command):
    """Retries while the send check times out: a node allows it two seconds at most."""
    def verdict():
        done = run(*command, check=False)
        return "the backend could not check" not in done.stderr and done

    return eventually(verdict)


def cluster(*arguments):
    return run(ROOT / "cluster-scripts/columba-cluster", *arguments)


def reconfigure(node, old, new):
    path = CLUSTER / node / "columbad.yaml"
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_POST(self):
        size = int(self.headers["Content-Length"])
        if len(body := self.rfile.read(size)) < size:
            return  # the sender was killed
        try:
            event = self.server.webhook.verify(body, dict(self.headers))
        except WebhookVerificationError:
            self.server.forged.append(body)
            raise
        event |= {"webhook_id": self.headers["webhook-id"], "peer": self.client_address,
                  "signed": (body, dict(self.headers))}
        self.server.calls.append(event)
        status, response, *headers = self.server.respond(event)
        text = json.dumps(response).encode()
        self.send_response(status)
        for header in headers:
            self.send_header(*header)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Endpoint(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, port=0, tls_files=None):
        super().__init__(("127.0.0.1", port), Handler)
        if tls_files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls_files)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls_files else 'http'}://127.0.0.1:{self.server_port}/events"
        self.webhook = Webhook(Path(SECRET_FILE).read_text().strip())
        self.calls, self.forged = [], []
        self.respond = self.fail
        self.closing = threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def fail(self, _):
        return 500, {"allow": True}

    def hang(self, event):
        self.closing.wait()
        return self.fail(event)

    def close(self):
        self.closing.set()
        self.shutdown()
        self.server_close()
        assert not self.forged, self.forged
