"""What a phone does with the relay's payloads and with files, on the nodes that `run` has started.

Every push is read in a second process, while this one holds the device.
"""

import os
import random
import signal
import socket
import sys
import tarfile
import time
import uuid
from pathlib import Path

from support import ROOT
from through_nodes import BehindNodes, run

sys.path.append(str(ROOT))
from bench.bridge_device import BridgeError, Device, Process, push_of, reader, settings_of

KILLS = 40


def contents(settings):
    """Of a closed or suspended device. Any connection leaves SQLite's index and an empty log."""
    return {path.name: path.read_bytes() for path in Path(settings["folder"]).iterdir()
            if not path.name.endswith("-shm") and path.stat().st_size > 0}


def texts(device, conversation):
    page = device("list", kind="messages", conversation=conversation, limit=1000)
    return [message["text"] for message in reversed(page["items"])]


class OnPhones(BehindNodes):
    def setUp(self):
        super().setUp()
        self.log.touch()

    def device(self, user, name="phone"):
        device = Device(settings_of(self.folder, user, name))
        self.addCleanup(device.close)
        device("connect")
        return device

    def group(self, name, owner=None):
        """Returns a phone and its sender, after a first message."""
        phone, sender = self.device(f"{name}-ann"), self.device(f"{name}-ben")
        if owner:
            users = [f"--member={name}-{user}" for user in ("ann", "ben")]
            run("columba", "conversation", "create", name, "--by", owner, *users)
        else:
            sender("createConversation", conversation=name, members=[f"{name}-ann"])
        sender.say(name, "first")
        phone("receive")
        return phone, sender

    def catch_up(self, device):
        device("networkChanged")
        device("connect")

    def offline(self):
        deaf = self.enterContext(socket.socket())
        deaf.bind(("127.0.0.1", 0))
        return {"url": f"http://127.0.0.1:{deaf.getsockname()[1]}"}

    def assert_fails(self, code, process):
        with self.assertRaisesRegex(BridgeError, f"^{code}"):
            process.finish()

    def test_the_payloads_of_both_services_become_notifications(self):
        self.start_behind_the_nodes()
        iphone, android, ben = self.device("ann"), self.device("amy"), self.device("ben")
        iphone("setPushToken", token="apns:ab")
        android("setPushToken", token="fcm:amy")
        iphone("suspend")
        before = contents(iphone.settings)
        ben("createConversation", conversation="hike", title="Hike", members=["ann", "amy"])

        def check(text, badge):
            sent = ben.say("hike", text)
            apple, google = self.apns.delivered["ab"], self.fcm.delivered["amy"]
            self.until(lambda: len(apple) == len(google) == badge)
            for phone, push in (iphone, apple[-1]), (android, google[-1]["data"]):
                process = reader(phone.settings, push)
                shown = process.finish()
                self.assertEqual(
                    [shown[key] for key in ("sender", "text", "badge", "badgeMs", "conversation")],
                    ["ben", text, badge, int(push["badge_ms"]),
                     {"id": push["conversation"], "name": "hike", "title": "Hike",
                      "direct": False}])
                self.assertEqual([shown["message"][key] for key in ("id", "encrypted")],
                                 [sent["id"], True])
            return apple[-1]

        check("the first of a new group \U0001f54a", 1)
        self.device("cat")
        ben("addMembers", conversation="hike", members=["cat"])
        push = check("after a commit", 2)
        self.assertEqual(contents(iphone.settings), before)

        iphone("resume")
        iphone("connect")
        self.assertEqual(texts(iphone, push["conversation"]),
                         ["the first of a new group \U0001f54a", "after a commit"])
        # Its key is used up now, and the store has the text.
        iphone.run_until(lambda: iphone("list", kind="inbox")["items"][0]["title"] == "Hike")
        shown = reader(iphone.settings | self.offline(), push).finish()
        self.assertEqual([shown["text"], shown["conversation"]["title"]],
                         ["after a commit", "Hike"])
        self.assert_fails("NOT_FOUND", reader(self.device("eve").settings, push))

    def test_what_has_changed_since_the_push(self):
        phone, sender = self.group("changes")
        edited, deleted = sender.say("changes", "typo"), sender.say("changes", "regret")
        expired = sender.say("changes", "fleeting", ttlSeconds=1)
        sender("edit", number=edited["number"], text="corrected")
        sender("delete", number=deleted["number"])
        sender("flush")
        blocked = sender.say("changes", "unwelcome")
        self.until(lambda: time.time() * 1000 > expired["expiresAtMs"] + 1000)
        for _ in "from the nodes", "from the store":
            shown = reader(phone.settings, push_of(edited)).finish()
            self.assertEqual([shown["text"], shown["message"]["edited"]], ["corrected", True])
            for message in deleted, expired:
                self.assert_fails("NOT_FOUND", reader(phone.settings, push_of(message)))
            self.catch_up(phone)
        phone("suspend")
        sender("delete", number=edited["number"])
        sender("flush")
        self.assert_fails("NOT_FOUND", reader(phone.settings, push_of(edited)))
        phone("resume")
        unread = sender.say("changes", "unwelcome too")
        phone("block", user="changes-ben", blocked=True)
        for message in blocked, unread:
            self.assert_fails("NOT_FOUND", reader(phone.settings, push_of(message)))

    def test_texts_that_the_device_cannot_trust_or_read(self):
        # Only an admin's device closes a group to plain text.
        phone, sender = self.group("trust", owner="trust-owner")
        push = push_of(sender.newest("trust"))
        self.assert_fails("WRONG_KEY", reader(self.device("trust-ann", "tablet").settings, push))
        for conversation in "trust", "direct:trust-ann,trust-bot":
            to = ["--from", "trust-ben", "--to", "trust"]
            if conversation != "trust":
                to = ["--from", "trust-bot", "--to-user", "trust-ann"]
            run("columba", "send", *to, "plain")
            self.catch_up(phone)
            process = reader(phone.settings, push_of(phone.newest(conversation)))
            if conversation == "trust":
                self.assert_fails("WRONG_KEY.*forged", process)
            else:
                shown = process.finish()
                self.assertEqual([shown["text"], shown["conversation"]["title"]],
                                 ["plain", "trust-bot"])

    def test_a_reader_may_be_killed_or_frozen_at_any_moment(self):
        phone, sender = self.group("kills")
        expected = ["first"]
        began = time.monotonic()
        reader(phone.settings, push_of(sender.say("kills", "timed"))).finish()
        duration_s = time.monotonic() - began
        expected.append("timed")
        chance = random.Random(81)
        for number in range(KILLS):
            expected += [f"in {number}", f"out {number}"]
            push = push_of(sender.say("kills", expected[-2]))
            doomed, racing = reader(phone.settings, push), reader(phone.settings, push)
            self.addCleanup(doomed.kill)
            time.sleep(chance.uniform(0, duration_s))
            doomed.child.send_signal(signal.SIGSTOP if number % 2 else signal.SIGKILL)
            # The device decrypts the message while `racing` wants it.
            self.catch_up(phone)
            phone("send", to="kills", text=expected[-1])
            if number % 4 < 2:
                phone("suspend")
                phone("resume")
            phone("flush")
            doomed.kill()
            self.assertEqual(racing.finish()["text"], expected[-2])
        for device in phone, sender:
            self.catch_up(device)
            self.assertEqual(texts(device, "kills"), expected)
            self.assertEqual([event for event in device.events if event.get("problem")], [])

    def test_a_push_may_come_before_the_device_has_migrated_its_files(self):
        settings = settings_of(self.folder, "ann") | self.offline() | {"readOnly": True}
        with tarfile.open(ROOT / "tests/fixtures/2f8899fc.tar.xz") as released:
            for name, kept in ("store", "ann.store"), ("store.keys", "ann.keys"):
                Path(settings["folder"], name).write_bytes(
                    released.extractfile(f"devices/{kept}").read())
        before = contents(settings)
        push = dict.fromkeys(["conversation", "message"], str(uuid.UUID(int=1)))
        call = "notification", {"push": push, "timeoutMs": 100}
        self.assert_fails("(NO_NODE|TIMEOUT)", Process(settings, call, key=b""))
        self.assertEqual(contents(settings), before)

    def test_connect_waits_after_a_network_change_and_a_resume(self):
        phone, sender = self.group("moves")
        for text, methods in ("moved", ["networkChanged"]), ("woke", ["suspend", "resume"]):
            phone("connect")
            sender.say("moves", text)
            for method in methods:
                phone(method)
            self.assertNotEqual(phone("status")["state"], "live")
            phone("connect")
            self.assertEqual(phone.newest("moves")["text"], text)

    def test_a_file_appears_whole_or_not_at_all(self):
        phone, sender = self.group("files")
        original, folder = self.folder / "photo.jpg", self.folder / "downloads"
        original.write_bytes(random.Random(81).randbytes(16 << 20))
        folder.mkdir()
        arguments = sender("upload", path=str(original), progress=True)
        arguments |= {"path": str(folder / "saved"), "progress": True}

        def progress(device, call):
            return [event["bytes"] for event in device.events if event.get("call") == call]

        call = phone.begin("download", **arguments)
        phone.run_until(lambda: any(progress(phone, call)))
        phone("abort", call=call)
        with self.assertRaisesRegex(BridgeError, "^CANCELLED"):
            phone.finish(call)
        self.assertEqual(os.listdir(folder), [])

        phone("suspend")
        killed = Process(phone.settings, ("download", arguments))
        self.addCleanup(killed.kill)
        self.until(lambda: any(path.stat().st_size > 1 << 20 for path in folder.iterdir()))
        killed.kill()
        self.assertRegex(" ".join(os.listdir(folder)), r"^columba-\w+\.part$")
        resumed = Process(phone.settings, ("download", arguments))
        self.assertEqual(resumed.finish()["name"], "photo.jpg")
        self.assertEqual(os.listdir(folder), ["saved"])
        self.assertTrue((folder / "saved").read_bytes() == original.read_bytes())

        steps = progress(sender, sender.last_id)
        self.assertEqual([steps == sorted(set(steps)), len(steps) > 10, steps[-1]],
                         [True, True, 16 << 20])
