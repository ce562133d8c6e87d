"""What leaves the relay after it has waited. The test plays the nodes."""

import contextlib
import json
import sqlite3
import time
import urllib.error

from columba_relay.schema import FORMAT_1
from support import RelayCase, line_of

OUTAGE = (503, {"reason": "ServiceUnavailable"})


class Backlog(RelayCase):
    def shown(self, token: str = "aa") -> list[tuple[str, int]]:
        return [(alert["message"], alert["aps"]["badge"]) for alert in self.apns.delivered[token]]

    def poll(self, *results: dict) -> dict:
        """Returns the next recheck."""
        body = json.dumps({"limit": 64, "results": results})
        (recheck,) = self.request("/recheck", body)["rechecks"]
        return recheck

    def results_post(self, *results: dict, cluster: str = "") -> None:
        """Does not wait for the response, which the relay holds back."""
        body = json.dumps({"limit": 0, "results": results, "cluster": cluster})
        with contextlib.suppress(TimeoutError):
            self.request("/recheck", body, timeout_s=1)

    def test_a_former_owner_gets_nothing_in_whatever_order_the_lines_arrive(self) -> None:
        self.start()
        self.apns.failure = OUTAGE
        self.push(["apns:aa"], 5)
        self.until(lambda: self.metric("unavailable"))
        self.push(["apns:aa"], 1, 2000, user="jon", message="m5")
        self.apns.failure = None
        self.drain()
        self.push(["apns:aa"], 6)
        self.drain()
        self.assertEqual([self.shown(), self.metric("obsolete")], [[("m5", 1)], 2])

    def test_a_badge_that_arrives_late_does_not_replace_a_newer_one(self) -> None:
        self.start()
        for badge, badge_ms in [(2, 200), (1, 100), (0, 300)]:
            self.push(["apns:aa"], badge, badge_ms=badge_ms)
            self.drain()
        self.assertEqual(self.shown(), [("m2", 2), ("m1", 2), ("m0", 0)])
        self.assertEqual(self.apns.delivered["aa"][1]["badge_ms"], "200")

    def test_nothing_that_has_waited_leaves_without_a_result(self) -> None:
        self.start()
        self.apns.failure = OUTAGE
        for badge in (1, 2, 3):
            self.push(["apns:aa"], badge, recheck=True)
        self.until(lambda: self.metric("unavailable"))
        self.apns.failure = None
        newest = self.poll()
        self.assertEqual(newest, {"id": newest["id"], "keyspace": "chat", "user": "ida",
                                  "device": "phone", "conversation": "c", "message": "m3"})
        newest = self.poll({"id": newest["id"]}, {"id": 1, "notification": None})
        self.assertEqual([newest["message"], self.metric("unchecked")], ["m3", 1])
        second = self.poll({"id": newest["id"], "notification": None})
        # The device has a new token, to which its notifications follow. They still collapse there.
        moved = line_of("apns:bb", 7, message="m2", recheck=True)
        second = self.poll({"id": second["id"], "notification": moved})
        self.assertEqual(second["message"], "m2")
        self.results_post({"id": second["id"], "notification": moved})
        self.drain()
        self.assertEqual([self.shown(), self.shown("bb")], [[], [("m2", 7)]])
        self.assertEqual(self.metric("collapsed"), 1)

    def test_only_the_cluster_of_a_notification_rechecks_it(self) -> None:
        self.start()
        self.apns.failure = OUTAGE
        self.push(["apns:aa"], cluster="polling")
        self.push(["apns:bb"], cluster="silent")
        self.push(["apns:cc"])
        body = json.dumps({"limit": 64, "results": [], "cluster": "polling"})
        (recheck,) = self.request("/push", body)["rechecks"]
        self.apns.failure = None
        self.results_post({"id": recheck["id"], "notification": None}, cluster="polling")
        self.drain()
        self.assertEqual([len(self.shown(token)) for token in ("aa", "bb", "cc")], [0, 1, 1])
        self.assertEqual([self.metric("obsolete"), self.metric("unchecked")], [1, 0])

    def test_bad_polls_are_rejected(self) -> None:
        self.start()
        for status, body, secret in [
            (401, '{"limit": 1, "results": []}', "whsec_" + "A" * 32), (400, "[]", None),
            (400, '{"limit": 1, "results": [{"id": 1, "notification": {}}]}', None),
        ]:
            with self.assertRaises(urllib.error.HTTPError) as caught:
                self.request("/recheck", body, secret)
            self.assertEqual(caught.exception.code, status)

    def format_1_write(self) -> None:
        """Three registrations of a token. tests/fixtures opens a queue that the release wrote."""
        self.state.mkdir(mode=0o700)
        db = sqlite3.connect(self.state / "queue.sqlite")
        db.executescript(FORMAT_1)
        for badge, registered_ms, user in [(1, 1000, "hal"), (2, 2000, "ida"), (3, 3000, "ida")]:
            line = line_of("apns:aa", badge, registered_ms, user=user)
            del line["priority"]
            db.execute("INSERT INTO recipients VALUES (?, 'apns', 0, 3)", (bytes([badge]),))
            db.execute("INSERT INTO notifications VALUES (NULL, ?, ?, ?, ?)",
                       (bytes([badge]), f"c m{badge}", time.time() + 1000, json.dumps(line)))
        db.commit()
        db.close()

    def test_a_queue_of_format_1_joins_the_registrations_of_a_token(self) -> None:
        self.format_1_write()
        self.start()
        self.drain()
        self.assertEqual(self.shown(), [("m2", 2), ("m3", 3)])

    def test_a_dead_token_in_a_queue_of_format_1_is_tried_once(self) -> None:
        self.format_1_write()
        self.apns.dead.add("aa")
        self.start()
        self.until(lambda: self.metric("queued") == 0 or len(self.apns.attempts["aa"]) > 20)
        self.assertEqual(len(self.apns.attempts["aa"]), 1)
        self.assertEqual(self.push(["apns:aa"], 4, 3000), [0])
