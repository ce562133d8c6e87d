"""A relay between the three mocks and either the test itself or real nodes."""

import datetime
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

from apns_mock import ApnsMock
from fcm_mock import FcmMock
from standardwebhooks.webhooks import Webhook
from webpush_mock import WebPushMock

ROOT = Path(__file__).resolve().parents[2]
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def line_of(token, badge=1, registered_ms=1000, **changes):
    """As 0.4.0 writes it, without changes."""
    return {"keyspace": "chat", "user": "ida", "device": "phone", "token": token,
            "priority": "high", "conversation": "c", "conversation_name": "hike",
            "message": f"m{badge}", "sender": "hal", "badge": badge,
            "registered_ms": registered_ms} | changes


class RelayCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.state, self.log = self.folder / "state", self.folder / "log"
        self.web, self.fcm, self.apns = WebPushMock(), FcmMock(), ApnsMock(self.folder)
        self.mocks = [self.web, self.fcm, self.apns]
        for mock in self.mocks:
            self.addCleanup(mock.close)
        (self.folder / "account.json").write_text(json.dumps(self.fcm.account()))
        self.web_options = ["--contact", "mailto:ops@example.com", "--allow-endpoint", self.web.url]
        self.options = [*self.web_options, *self.apns.options(),
                        "--fcm-key", self.folder / "account.json", "--fcm-url", self.fcm.url]
        self.relay = None
        self.addCleanup(self.kill)

    def tearDown(self):
        self.assertEqual([mock.violations for mock in self.mocks], [[]] * len(self.mocks))
        self.assertNotIn("Traceback", self.log.read_text() if self.log.exists() else "")

    def command(self, *options):
        program = [ROOT / "relay/run"]
        if "--apns-key" in options:
            program = [sys.executable, "-B", ROOT / "tests/relay/loopback_relay.py",
                       str(self.apns.server.server_port)]
        return [*program, "--state", self.state, "--listen", "127.0.0.1:0", *options]

    def start(self, *options):
        environment = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
        environment["SSL_CERT_FILE"] = str(self.apns.certificate_file)
        with self.log.open("a") as log:
            self.relay = subprocess.Popen(self.command(*options or self.options), text=True,
                                          stdout=subprocess.PIPE, stderr=log, env=environment)
        with self.relay.stdout as output:
            line = output.readline()
        self.assertRegex(line, "^listening on ", self.log.read_text())
        self.url = line.split()[-1]
        self.secret = (self.state / "secret").read_text().strip()

    def kill(self):
        if self.relay:
            self.relay.kill()
            self.relay.wait()

    def get(self, path):
        with HTTP.open(self.url + path) as response:
            return response.read().decode()

    def metric(self, pattern):
        return sum(map(int, re.findall(rf"^\w*\S*{pattern}\S* (\d+)$", self.get("/metrics"), re.M)))

    def until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.log.read_text()[-2000:])
            time.sleep(0.03)

    def drain(self):
        """Only a queue that stops shrinking runs into the deadline, however slow the machine."""
        while (queued := self.metric("queued")) > 0:
            self.until(lambda queued=queued: self.metric("queued") < queued)

    def subscribe(self, mock=None, **changes):
        """Returns the token, and the mock's name for it."""
        mock = mock or self.web
        subscription = mock.subscribe(self.get("/vapid-public-key"))
        path = subscription["endpoint"].removeprefix(mock.url)
        return "webpush:" + json.dumps(subscription | changes), path

    def request(self, path, body, secret=None, timeout_s=None):
        now = datetime.datetime.now(datetime.UTC)
        headers = {"webhook-id": "id", "webhook-timestamp": str(int(now.timestamp())),
                   "webhook-signature": Webhook(secret or self.secret).sign("id", now, body),
                   "Content-Type": "application/x-ndjson"}
        request = urllib.request.Request(self.url + path, body.encode(), headers)
        with HTTP.open(request, timeout=timeout_s) as response:
            return json.load(response)

    def post(self, body, secret=None):
        return self.request("/push", body, secret)["unregistered"]

    def push(self, tokens, badge=1, registered_ms=1000, **changes):
        """Sends a batch as a node does. Returns the positions of dead tokens."""
        lines = [line_of(token, badge, registered_ms, **changes) for token in tokens]
        return self.post("".join(json.dumps(line) + "\n" for line in lines))
