"""The relay's process against the mocks. The test plays the nodes."""

import json
import resource
import socket
import subprocess
import urllib.error

from apns_mock import SANDBOX, pem_of
from cryptography.hazmat.primitives.asymmetric import ec
from fcm_mock import error_of
from support import RelayCase
from webpush_mock import WebPushMock

SERVICES = ("webpush", "fcm", "apns")


class Delivery(RelayCase):
    def badges(self, path):
        return [
            [json.loads(payload)["badge"] for payload in self.web.delivered[path]],
            [int(message["data"]["badge"]) for message in self.fcm.delivered["f"]],
            [payload["aps"]["badge"] for payload in self.apns.delivered["aa"]],
        ]

    def test_after_an_outage_and_a_crash_each_conversation_is_announced_once(self):
        self.start()
        token, path = self.subscribe()
        self.web.failure = (500,)
        self.fcm.failure = (503, {"Retry-After": 1}, error_of(503, "UNAVAILABLE"))
        self.apns.failure = (503, {"reason": "ServiceUnavailable"})
        for badge, conversation in [(1, "c"), (2, "d"), (2, "d"), (3, "c")]:
            self.push([token, "fcm:f", "apns:aa"], badge, conversation=conversation)
        self.until(lambda: all(self.metric(f'"{s}",result="unavailable') for s in SERVICES))
        self.kill()
        for mock in self.mocks:
            mock.failure = None
        self.start()
        self.drain()
        self.assertEqual(self.badges(path), [[3, 3]] * 3)
        self.assertEqual([alert["message"] for alert in self.apns.delivered["aa"]], ["m3", "m2"])

    def test_a_silent_or_throttling_service_holds_up_no_other(self):
        other = WebPushMock()
        self.addCleanup(other.close)
        self.start(*self.options, "--allow-endpoint", other.url)
        self.web.responding.clear()
        self.fcm.failure = (429, {"Retry-After": 2}, error_of(429, "QUOTA_EXCEEDED"))
        token, path = self.subscribe(other)
        stuck = [self.subscribe()[0] for _ in range(70)] + [f"fcm:{i}" for i in range(70)]
        self.push([*stuck, token, "apns:aa"])
        self.until(lambda: other.delivered[path] and self.apns.delivered and self.fcm.attempts)
        self.assertEqual(self.metric('webpush",result="unavailable'), 0)  # none has timed out
        self.until(lambda: len(self.fcm.attempts) >= 6)
        first = sorted(times[0] for times in list(self.fcm.attempts.values()))
        self.assertGreaterEqual(first[5] - first[4], 2)  # the lane has paused
        self.fcm.failure = None
        self.web.responding.set()
        self.drain()
        self.assertEqual([len(self.web.delivered), len(self.fcm.delivered)], [70, 70])
        for times in self.fcm.attempts.values():
            self.assertTrue(len(times) == 1 or times[1] - times[0] >= 2, times)

    def test_dead_tokens_are_reported_until_they_are_registered_again(self):
        self.start()
        token, path = self.subscribe()
        # More than fit in the receive window of one HTTP/2 connection.
        phones = [f"{i:04x}" for i in range(1400)]
        self.web.dead, self.fcm.dead, self.apns.dead = {path}, {"f"}, {"aa", *phones}
        tokens = [token, "fcm:alive", "fcm:f", "apns:aa", "apns-sandbox:bb", "apns-sandbox:5a"]
        self.assertEqual(self.push(tokens), [])
        self.push(f"apns:{phone}" for phone in phones)
        self.drain()
        self.assertEqual(self.metric("unavailable"), 0)
        self.assertEqual(self.push(tokens, badge=2), [0, 2, 3, 4])
        for mock in self.mocks:
            mock.dead = set()
        self.assertEqual(self.push(tokens[:4], badge=3, registered_ms=2000), [])
        self.drain()
        self.assertEqual(self.badges(path), [[3]] * 3)
        self.assertEqual(len(self.apns.delivered["5a"]), 2)

    def test_only_a_verdict_on_the_token_unregisters_it(self):
        self.start()
        cases = [
            (self.fcm, (400, {}, error_of(400, "INVALID_ARGUMENT")), True),
            (self.fcm, (400, {}, error_of(400, "INVALID_ARGUMENT", "message.token")), True),
            (self.fcm, (400, {}, error_of(400, "INVALID_ARGUMENT", "message.android.ttl")), False),
            (self.fcm, (403, {}, error_of(403, "SENDER_ID_MISMATCH")), False),
            (self.fcm, (404, {}, error_of(404)), False),  # a wrong project
            (self.apns, (410, {"reason": "ExpiredToken", "timestamp": 1001}), True),
            (self.apns, (410, {"reason": "Unregistered", "timestamp": 999}), False),
            (self.apns, (403, {"reason": "InvalidProviderToken"}), False),
            (self.apns, (429, {"reason": "TooManyRequests"}), False),
            (self.web, (404,), True),
            (self.web, (403,), False),
            (self.web, (429, {"Retry-After": "soon"}), False),
        ]
        for number, (mock, failure, is_dead) in enumerate(cases):
            with self.subTest(failure):
                mock.failure = failure
                name = f"{number:02x}"
                token, name = {self.fcm: (f"fcm:{name}", name), self.apns: (f"apns:{name}", name),
                               self.web: self.subscribe()}[mock]
                self.push([token])
                # Earlier cases are still retried, so this waits for this token's own result.
                self.until(lambda m=mock, n=name: m.attempts[n])
                self.until(lambda: self.metric("results_total") >= sum(
                    len(times) for m in self.mocks for times in list(m.attempts.values())))
                self.assertEqual(self.push([token]), [0] if is_dead else [])

    def test_wrong_or_missing_options_lose_nothing(self):
        self.start(*self.web_options, *self.apns.options("com.example.typo"))
        token, path = self.subscribe()
        self.kill()
        (self.state / "vapid.pem").rename(self.folder / "vapid.pem")
        self.start(*self.web_options, *self.apns.options("com.example.typo"))
        self.push([token, "fcm:f", "apns:aa"])
        for text in ("HTTP 403", "without its options", "DeviceTokenNotForTopic"):
            self.until(lambda text=text: text in self.log.read_text())
        self.relay.terminate()
        self.assertEqual(self.relay.wait(), 0)
        (self.folder / "vapid.pem").rename(self.state / "vapid.pem")
        self.start()
        self.drain()
        self.assertEqual(self.badges(path), [[1]] * 3)
        self.fcm.access_tokens.clear()  # revoked before their time
        for badge in (2, 3):
            self.push(["fcm:f"], badge)
            self.drain()
        self.assertEqual([len(self.fcm.delivered["f"]), len(self.fcm.access_tokens)], [3, 1])

    def test_apns_gets_one_connection_and_no_more_streams_than_it_allows(self):
        self.start()
        self.push(f"apns:{number:04x}" for number in range(100))
        self.drain()
        self.assertEqual([len(self.apns.delivered), self.metric("unavailable")], [100, 0])
        self.apns.resets = 1
        self.push(["apns:aa"])
        self.drain()
        self.assertEqual([len(self.apns.delivered["aa"]), self.apns.connections], [1, 1])

    def test_dead_tokens_lower_the_limit_of_streams_and_stall_no_other_phone(self):
        phones = [f"{number:04x}" for number in range(100)]
        self.apns.dead = set(phones[5::10])
        self.start()
        self.push(f"apns:{phone}" for phone in phones)
        self.until(lambda: self.metric("queued") == 0 or self.metric("unavailable"))
        self.assertEqual([self.metric("unavailable"), self.apns.connections], [0, 1])
        self.assertEqual([len(self.apns.delivered[phone]) for phone in phones],
                         [int(phone not in self.apns.dead) for phone in phones])

    def test_an_iphone_can_merge_a_repeated_alert_but_not_those_of_other_messages(self):
        self.start()
        self.apns.shutdowns = 1
        for change in ({}, {"message": "m" * 100}, {"conversation": "other"}):
            self.push(["apns:aa", "fcm:f"], **change)
            self.drain()
        first, repeat, *others = self.apns.collapse_ids
        self.assertEqual([repeat, len({first, *others}), self.apns.connections], [first, 3, 2])
        self.assertEqual([message["apns"]["headers"]["apns-collapse-id"]
                          for message in self.fcm.delivered["f"]], [first, *others])

    def test_a_token_of_another_application_waits_for_other_options(self):
        wrong = [*self.options, *self.apns.options("com.example.typo")]
        self.fcm.failure = (403, {}, error_of(403, "SENDER_ID_MISMATCH"))
        self.start(*wrong)
        self.push(["apns:aa", "fcm:f"])
        self.until(lambda: self.metric("refused") == 2)
        self.kill()
        self.start(*wrong, "--ttl", "1000")
        self.push(["apns:aa", "fcm:f"], 2)
        # This one fails later, so a retry of the others would come before its third attempt.
        self.web.failure = (500,)
        token, path = self.subscribe()
        self.push([token])
        self.until(lambda: len(self.web.attempts[path]) == 3)
        self.assertEqual([len(self.apns.attempts["aa"]), len(self.fcm.attempts["f"])], [1, 1])
        self.kill()
        self.fcm.failure = None
        self.start()
        self.until(lambda: self.apns.delivered["aa"] and self.fcm.delivered["f"])

    def test_the_sandbox_may_have_its_own_key_and_fcm_takes_installation_ids(self):
        key, installation = ec.generate_private_key(ec.SECP256R1()), "d" + "Ab3_-" * 4 + "z"
        self.apns.keys |= dict.fromkeys(SANDBOX, ("SANDBOX123", key))
        (self.folder / "sandbox.p8").write_bytes(pem_of(key))
        self.start(*self.options, "--apns-sandbox-key", self.folder / "sandbox.p8",
                   "--apns-sandbox-key-id", "SANDBOX123")
        self.push(["apns:aa", "apns-sandbox:5a", f"fcm:{installation}", f"fcm:{installation}:APA9"])
        self.until(lambda: self.metric("results_total") >= 4)
        self.assertEqual(set(self.apns.delivered), {"aa", "5a"})
        self.assertIn("fid", self.fcm.delivered[installation][0])
        self.assertIn("token", self.fcm.delivered[f"{installation}:APA9"][0])

    def test_a_full_disk_leaves_the_batch_with_the_node(self):
        self.start()
        size = (self.state / "queue.sqlite-wal").stat().st_size
        resource.prlimit(self.relay.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))
        with self.assertRaises(urllib.error.HTTPError) as caught:
            self.push(["fcm:f"])
        self.assertEqual(caught.exception.code, 503)
        resource.prlimit(self.relay.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        self.push(["fcm:f"])
        self.drain()
        self.assertEqual(len(self.fcm.delivered["f"]), 1)

    def test_the_queue_is_bounded_for_each_device_and_in_time(self):
        self.start(*self.options, "--ttl", "2")
        self.fcm.failure = (503, {}, error_of(503, "UNAVAILABLE"))
        line = {"keyspace": "", "user": "", "device": "", "token": "fcm:f", "conversation": "",
                "conversation_name": "", "sender": "", "badge": 0}  # as 0.3.0 writes it
        self.post("\n".join(json.dumps(line | {"message": str(i)}) for i in range(1003)))
        self.drain()
        self.assertEqual([self.metric("overflowed"), self.metric("expired")], [3, 1000])


class BadInput(RelayCase):
    def test_an_endpoint_reaches_no_internal_address(self):
        self.start()
        internal = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port = internal.getsockname()[1]
        self.web.failure = (307, {"Location": f"http://127.0.0.1:{port}/"})
        endpoints = [f"https://127.0.0.1:{port}/", f"https://localhost:{port}/",
                     f"http://127.0.0.1:{port}/", f"{self.web.url}@127.0.0.1:{port}/"]
        self.push([self.subscribe()[0], *(self.subscribe(endpoint=e)[0] for e in endpoints)])
        self.until(lambda: self.metric("refused") >= 1 and self.metric("unavailable") >= 4)
        self.assertEqual(self.metric("malformed"), 2)
        self.assertIn("is not a public address", self.log.read_text())
        internal.setblocking(False)
        self.assertRaises(BlockingIOError, internal.accept)

    def test_bad_tokens_and_requests_harm_no_others(self):
        self.start()
        good, path = self.subscribe()
        keys = json.loads(good.removeprefix("webpush:"))["keys"]
        changes = [{"keys": None}, {"keys": keys | {"auth": "AAAA"}}, {"keys": keys | {"auth": 1}},
                   {"keys": keys | {"p256dh": "B" + "A" * 86}}, {"endpoint": 5}, {"endpoint": ""},
                   {"endpoint": f"{self.web.url}/a b\r\nHost: c"}, {"endpoint": "https://["},
                   {"endpoint": "https://127.0.0.1:99999/"}]
        bad = ["no-service", "fcm:", "apns:../x", "apns:aa\n", "webpush:", "webpush:[]",
               "webpush:" + "[" * 1000, *(self.subscribe(**change)[0] for change in changes)]
        self.assertEqual(self.push([*bad, good]), [])
        self.drain()
        self.assertEqual([self.metric("malformed"), len(self.web.delivered[path])], [len(bad), 1])
        for status, body, secret in [(401, "{}", "whsec_" + "A" * 32), (400, "{}", None),
                                     (400, "[", None), (400, "1", None)]:
            with self.assertRaises(urllib.error.HTTPError) as caught:
                self.post(body, secret)
            self.assertEqual(caught.exception.code, status)

    def test_a_wrong_start_names_its_cause(self):
        def fails(text, *options):
            result = subprocess.run(self.command(*options), capture_output=True, text=True,
                                    timeout=60, check=False)
            self.assertIn(text, result.stderr)
            self.assertNotIn("Traceback", result.stderr)
            self.assertNotEqual(result.returncode, 0)

        account = self.folder / "account.json"
        fails("--contact ops: expected mailto:", "--contact", "ops")
        fails("AuthKey.p8: not JSON", *self.options, "--fcm-key", self.apns.key_file)
        fails("account.json: expected a P-256 private key", *self.options, "--apns-key", account)
        account.write_text(account.read_text(), "utf-16")
        self.apns.key_file.write_text(self.apns.key_file.read_text(), "utf-8-sig", newline="\r\n")
        self.start()
        fails("another relay uses it", *self.options)
        self.assertEqual({file.stat().st_mode & 0o077 for file in self.state.iterdir()}, {0})
