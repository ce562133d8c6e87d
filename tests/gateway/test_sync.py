"""Events arrive without gaps, whatever happens to responses, gateways and nodes."""

import itertools
import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from support import ROOT, Case, User, eventually, metric, post, unique


class Sync(Case):
    def background(self, function, *arguments):
        pool = ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown, wait=False)
        return pool.submit(function, *arguments)

    def waiting(self, user, url):
        """A device that syncs until a call fails."""
        pages = []

        def is_parked():
            """The first calls may return at once, and a stop between two finds nobody waiting."""
            before = len(pages)
            time.sleep(1)
            return metric("requests_in_flight", url) == 1 and len(pages) == before

        def first_error():
            while (response := user.attempt("Sync", url, cursor=user.cursor)).status == 200:
                user.cursor = json.loads(response.body)["cursor"]
                pages.append(response)
            return response

        user.link(url)
        future = self.background(first_error)
        eventually(is_parked)
        return future

    def test_events_describe_what_happened(self):
        ann, ben, room = self.group()
        ben.link()
        sent = ann.call("Send", conversation=room, text="one")
        self.assert_has(ben.event("MESSAGE"), actor=ann.name, own=None, **sent)
        ann.call("Edit", text="two", **sent)
        edited = ben.event("EDITED")
        self.assert_has(edited["message"], text="two")
        self.assertIn("changeId", edited)
        eventually(lambda: ann.call("GetReceipts", **sent)["status"] == "RECEIPT_STATUS_DELIVERED")
        typing = self.background(ben.event, "TYPING")
        eventually(lambda: ann.call("SendTyping", conversation=room) or typing.done())
        self.assert_has(typing.result(), conversation=room, actor=ann.name, message=None)

    def test_a_lost_response_comes_again(self):
        ann, ben, room = self.group()
        ben.link()
        sent = ann.call("Send", conversation=room, text="one")

        def lose_the_message():
            page = ben.call("Sync", cursor=ben.cursor)
            if sent["messageId"] in str(page):
                return True
            ben.cursor = page["cursor"]
            return False

        eventually(lose_the_message)
        self.assert_has(ben.event("MESSAGE"), **sent)

    def test_nothing_is_lost_across_gateways_while_one_and_a_node_are_killed(self):
        ann, ben, room = self.group()
        first, second = self.gateway(), self.gateway()
        urls = itertools.cycle([first.url, second.url])
        ben.link(first.url)
        sent, received = set(), set()

        def has_all():
            for event in ben.sync(next(urls)).get("events", []):
                if event["type"] == "EVENT_TYPE_MESSAGE":
                    received.add(event["messageId"])
            return received == sent

        for number in range(24):
            sent.add(ann.call("Send", url=next(urls), conversation=room, text="x")["messageId"])
            if number == 13:
                first.kill()
                first.wait()
                urls = itertools.cycle([self.gateway().url, second.url])
                script = ROOT / "cluster-scripts/columba-cluster"
                subprocess.check_call([script, "kill", "2"])
                self.addCleanup(subprocess.check_call, [script, "start", "2"])
            if number % 4 == 3:
                eventually(has_all)
        self.assertEqual(len(received), 24)

    def test_a_device_that_alternates_between_gateways_comes_to_wait(self):
        ann, ben, room = self.group()
        urls = itertools.cycle([self.gateway().url, self.gateway().url])
        ben.link()
        ann.call("Send", conversation=room, text="x")
        ben.event("MESSAGE")
        for _ in range(20):
            response = post(
                "Sync",
                json.dumps({"cursor": ben.cursor}),
                ben.token,
                {"Connect-Timeout-Ms": "500"},
                url=next(urls),
            )
            if response.status != 200:
                break
            ben.cursor = json.loads(response.body)["cursor"]
        self.assert_error(response, 504, "deadline_exceeded")

    def test_a_cursor_belongs_to_its_device(self):
        ann, ben, _ = self.group()
        ann.link()
        self.assert_error(ben.ask("Sync", cursor=ann.cursor), 400, "invalid_argument", "cursor")
        self.assert_error(ben.ask("Sync", cursor="AAAA"), 400, "invalid_argument", "cursor")

    def test_a_second_client_ends_the_first_with_its_second_sync(self):
        url, ann = self.gateway().url, User(unique("ann"))
        first = self.waiting(ann, url)
        second = json.loads(User(ann.name).attempt("Sync", url).body)["cursor"]
        self.assert_error(first.result(), 503, "unavailable", "interrupted")
        first = self.waiting(ann, url)
        self.background(lambda: ann.attempt("Sync", url, cursor=second))
        self.assert_error(first.result(), 409, "aborted")

    def test_a_late_copy_of_the_first_sync_does_not_end_the_session(self):
        ann, ben, room = self.group()
        url = self.gateway().url
        for _ in range(2):
            live = self.waiting(ben, url)
            self.assertEqual(ben.attempt("Sync", url).status, 200)
            self.assert_error(live.result(), 503, "unavailable", "interrupted")
        sent = ann.call("Send", conversation=room, text="after the copies")
        self.assert_has(ben.event("MESSAGE", url), **sent)

    def test_a_late_copy_of_a_sync_only_makes_the_waiting_one_retry(self):
        url, ann = self.gateway().url, User(unique("ann"))
        first = self.waiting(ann, url)
        self.background(lambda: ann.attempt("Sync", url, cursor=ann.cursor))
        self.assert_error(first.result(), 503, "unavailable", "interrupted")

    def test_a_message_between_a_load_and_the_first_sync_arrives(self):
        other = self.gateway().url
        for method in ("GetInbox", "GetHistory"):
            ann, ben, room = self.group()
            ben.call(method, **({"conversation": room} if method == "GetHistory" else {}))
            sent = ann.call("Send", conversation=room, text="in between")
            eventually(lambda ben=ben: ben.call("GetInbox")["entries"][0].get("unread"))
            self.assert_has(ben.event("MESSAGE", other), **sent)

    def test_a_shutdown_sends_waiting_devices_elsewhere(self):
        gateway = self.gateway()
        waiting = self.waiting(User(unique("ann")), gateway.url)
        self.stop(gateway)
        self.assert_error(waiting.result(), 503, "unavailable", "shutting down")
