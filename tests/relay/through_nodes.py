"""From `columba send` to the services, on the three nodes that `run` has started."""

import json
import os
import re
import subprocess
import time
import urllib.parse

from mock_service import Handler, Mock
from standardwebhooks.webhooks import Webhook
from support import ROOT, RelayCase

NODES = ("1", "2", "3")
TEXT = "the secret sentence"


def run(*command):
    return subprocess.check_output(command, text=True)


def counter(name):
    infos = [run("columbactl", "--format", "json", "info", "--node", f"node{n}") for n in NODES]
    return sum(int(re.search(rf'"{name}": ?(\d+)', info)[1]) for info in infos)


def send(user):
    output = run("columba", "--format", "json", "send", "--from", "harold", "--to-user", user, TEXT)
    return json.loads(output)["id"]


class Receiver(Handler):
    """An operator's own service, which calls Standard Webhooks' library with its defaults."""

    def do_POST(self):
        mock = self.server.mock
        try:
            value = Webhook(os.environ["PUSH_SECRET"]).verify(self.body(), dict(self.headers))
        except ValueError:
            mock.attempt("failed")
            return self.respond(401)
        for line in value.get("notifications", [value]):
            mock.delivered[line["token"]].append(line)
        return self.respond(204)


class Successor(Handler):
    """A service that knows no polls."""

    def do_POST(self):
        self.body()
        self.server.mock.attempt("poll")
        self.respond(400)


class BehindNodes(RelayCase):
    def start_behind_the_nodes(self):
        self.state.mkdir(exist_ok=True)
        (self.state / "secret").write_text(os.environ["PUSH_SECRET"])
        self.start(*self.options, "--listen", urllib.parse.urlsplit(os.environ["PUSH_URL"]).netloc)


class ThroughNodes(BehindNodes):
    def test_a_message_that_is_deleted_while_it_waits_is_not_announced(self):
        self.start_behind_the_nodes()
        run("columba", "push-token", "kim", "phone", "apns:cc")
        self.apns.failure = (503, {"reason": "ServiceUnavailable"})
        _, second, third = (send("kim") for _ in range(3))
        self.until(lambda: self.metric("queued") == 3 and self.metric("unavailable"))
        run("columba", "delete", "--from", "harold", "--to", "direct:harold,kim",
            "--message", third)
        self.until(lambda: self.metric("obsolete"))
        self.apns.failure = None
        self.drain()
        (alert,) = self.apns.delivered["cc"]
        self.assertEqual([alert["message"], alert["badge"]], [second, "2"])

    def test_a_relay_that_restarts_is_polled_and_its_successor_is_not(self):
        self.start_behind_the_nodes()
        run("columba", "push-token", "lea", "phone", "apns:dd")
        self.apns.failure = (503, {"reason": "ServiceUnavailable"})
        message = send("lea")
        self.until(lambda: self.metric("unavailable") and counter("outbox_entries") == 0)
        self.kill()
        run("columba", "delete", "--from", "harold", "--to", "direct:harold,lea",
            "--message", message)
        self.apns.failure = None
        self.start_behind_the_nodes()
        self.drain()
        self.assertEqual([self.apns.delivered["dd"], self.metric("obsolete")], [[], 1])

        self.kill()
        successor = Mock()
        successor.serve(Successor, urllib.parse.urlsplit(os.environ["PUSH_URL"]).port)
        self.addCleanup(successor.close)
        self.until(lambda: successor.attempts["poll"])
        time.sleep(4)  # in which a node that went on would poll four times
        self.assertLessEqual(len(successor.attempts["poll"]), len(NODES))

    def test_each_service_is_notified_and_dead_tokens_are_forgotten(self):
        self.start_behind_the_nodes()
        token, path = self.subscribe()
        tokens = {"browser": token, "android": "fcm:f", "iphone": "apns:aa", "old": "fcm:gone"}
        for device, token in tokens.items():
            run("columba", "push-token", "isadora", device, token)
        self.fcm.dead, self.apns.dead = {"gone"}, {"aa"}
        first = send("isadora")
        self.until(lambda: self.metric("unregistered") == 2 and self.metric("sent") == 2)
        payload = json.loads(self.web.delivered[path][0])
        self.assertEqual([payload[key] for key in ("user", "device", "sender", "message", "badge")],
                         ["isadora", "browser", "harold", first, 1])
        self.assertIn(TEXT, run("columba", "fetch", payload["conversation"], payload["message"]))
        self.assertEqual(self.fcm.delivered["f"][0]["data"],
                         {"conversation": payload["conversation"], "message": first, "badge": "1",
                          "badge_ms": str(payload["badge_ms"])})

        # The application is installed again while the relay is down, and gets the same token.
        self.kill()
        self.apns.dead = set()
        run("columba", "push-token", "isadora", "iphone", "apns:aa")
        second = send("isadora")
        self.start_behind_the_nodes()
        self.until(lambda: self.apns.delivered["aa"] and counter("outbox_entries") == 0)
        self.assertEqual(self.apns.delivered["aa"][0]["message"], second)
        self.assertEqual(counter("push_tokens_unregistered"), 1)

        before = counter("pushes")
        third = send("isadora")
        self.until(lambda: self.apns.delivered["aa"][-1]["message"] == third)
        self.assertEqual([counter("pushes") - before, len(self.fcm.attempts["gone"])], [3, 1])
        for mock in self.mocks:
            self.assertNotRegex(mock.seen, b"secret|isadora|harold")

    def test_standard_webhooks_verifies_both_formats_with_its_defaults(self):
        receiver = Mock()
        receiver.serve(Receiver)
        self.addCleanup(receiver.close)
        self.log.touch()
        for device in ("one", "two", "three"):
            run("columba", "push-token", "jon", device, device)
        folder = os.environ["COLUMBA_CLUSTER_DIR"]
        for body_format in ("lines", "json"):
            for node in NODES:
                run("sed", "-i", "-e", "/^push_format:/d", "-e",
                    f"s|^push_url:.*|push_url: {receiver.url}/\\npush_format: {body_format}|",
                    f"{folder}/node{node}/columbad.yaml")
                for command in ("stop", "start"):
                    run(ROOT / "cluster-scripts/columba-cluster", command, node)
            receiver.delivered.clear()
            receiver.attempts.clear()
            send("jon")
            self.until(lambda: len(receiver.delivered) == 3 and counter("outbox_entries") == 0)
        self.assertEqual(receiver.attempts, {})  # with json, no request has failed
