"""Reports of encrypted messages, and their removal, between devices and a backend."""

import base64
from contextlib import ExitStack
from dataclasses import replace
from itertools import count

import pytest
from columba import Device, Error, user_id

NUMBERS = count()


class Room:
    def __init__(self, cluster, folder, stack):
        self.cluster, self.folder, self.stack = cluster, folder, stack
        self.name = f"reported-{next(NUMBERS)}"
        self.backend = cluster.client(None)
        self.eve, self.ann, self.bob = self.open("eve"), self.open("ann"), self.open("bob", False)
        self.eve.create_conversation(self.name, [self.ann.user, self.bob.user])

    def open(self, user, allow_moderation=True, name="phone"):
        user = f"{user}-{self.name}"
        device = self.stack.enter_context(Device(
            user, self.folder / user / name, name=name, token=self.cluster.token(user), timeout=60,
            allow_moderation=allow_moderation, plain_files=True))
        device.connect()
        return device

    def say(self, text):
        self.number = self.eve.send(text, to=self.name)
        self.bob.receive(60)
        return self.ann.receive(60)

    def newest(self, device):
        return device.history(self.name)[0]

    def reports(self):
        return [each for each in self.backend.reports() if each.conversation == self.name]

    def verdict(self):
        [report] = self.reports()
        assert self.backend.get_report(report.id) == report
        self.backend.resolve_report(report.id)
        assert self.backend.get_report(report.id) is None
        return [(each.message.text, each.verified) for each in report.versions]


@pytest.fixture
def room(cluster, tmp_path):
    with ExitStack() as stack:
        yield Room(cluster, tmp_path, stack)


def test_a_report_verifies_and_an_altered_one_does_not(room):
    other, message = room.say("secret"), room.say("pay me")
    room.ann.report(message, "fraud")
    [report] = room.reports()
    assert (report.reporter, report.user, report.message_id, report.reason, report.verified) == (
        room.ann.user, room.eve.user, message.id, "fraud", True)
    assert room.verdict() == [("pay me", True)]

    evidence = room.ann.evidence(message)
    assert b"secret" not in base64.b64decode(evidence)
    altered = base64.b64encode(base64.b64decode(evidence).replace(b"pay me", b"or die")).decode()
    room.ann.report(message, evidence=altered)
    assert room.verdict() == [("or die", False)]
    room.ann.report(other, evidence=evidence)
    assert room.verdict() == [("pay me", False)]
    with pytest.raises(Error, match="WRONG_SENDER"):
        room.ann.report(replace(message, sender=room.bob.user), evidence=evidence)


def test_the_type_of_encrypted_messages_does_not_hide_a_readable_text(room):
    eve = room.backend.as_user(room.eve.user)
    room.name += "-unset"
    eve.create_conversation(room.name, [room.ann.user])
    sent = eve.send("threat", to=room.name, type=7)
    room.backend.as_user(room.ann.user).report(room.name, sent)
    assert room.verdict() == [("threat", True)]


def test_nothing_that_the_sender_does_afterwards_prevents_a_report(room, eventually):
    message = room.say("a" * 60000)
    room.eve.edit(room.number, "b" * 60000)
    eventually(lambda: room.newest(room.ann).edited)
    both = [("a" * 60000, True), ("b" * 60000, True)]

    # She wipes her device list and starts another, which Ann's device then accepts.
    name = f"mls roster {user_id(room.eve.user)}"
    room.eve.close()
    room.backend.compare_and_set(name, room.backend.get_value(name).revision, None)
    eve = room.open("eve", name="other")
    eventually(lambda: list(room.ann.person(eve.user).devices) == ["other"])
    room.ann.report(message)
    evidence = room.ann.evidence(message)

    room.backend.remove_message(room.name, message.id)
    eventually(lambda: room.newest(room.ann).deleted)
    room.backend.as_user(eve.user).remove_members(room.name, [room.ann.user])
    assert room.verdict() == both
    room.ann.report(message, evidence=evidence)
    assert room.verdict() == both
    room.ann.report(message)
    assert room.verdict() == []


def test_a_device_reports_what_it_has_from_the_archive(room, eventually):
    room.say("old threat")
    key = room.ann.create_archive()
    laptop = room.open("ann", name="laptop")
    room.ann.link("laptop", laptop.person().digits)
    laptop.join_archive(key)
    eventually(lambda: [each.text for each in laptop.history(room.name)] == ["old threat"])
    laptop.report(room.newest(laptop))
    assert room.verdict() == [("old threat", True)]


def test_a_device_with_the_archive_reports_an_edit_that_a_newcomer_cannot_read(room, eventually):
    room.say("old threat")
    key = room.ann.create_archive()
    laptop = room.open("ann", name="laptop")
    room.ann.link("laptop", laptop.person().digits)
    laptop.join_archive(key)
    eventually(lambda: [each.text for each in laptop.history(room.name)] == ["old threat"])
    room.ann.close()
    newcomer = room.open("cid")
    room.eve.add_members(room.name, [newcomer.user])
    room.eve.edit(room.number, "new threat")
    eventually(lambda: room.newest(laptop).text == "new threat")
    message = room.newest(laptop)
    laptop.report(message)
    assert room.verdict() == [("old threat", True), ("new threat", True)]
    altered = base64.b64decode(laptop.evidence(message)).replace(b"new threat", b"big threat")
    laptop.report(message, evidence=base64.b64encode(altered).decode())
    assert room.verdict() == [("old threat", True), ("big threat", False)]

    room.eve.send("welcome", to=room.name)
    eventually(lambda: "welcome" in [each.text for each in newcomer.history(room.name)])
    assert not any("threat" in each.text for each in newcomer.history(room.name))


def test_a_removal_reaches_the_devices_that_allow_it(room, eventually):
    message = room.say("spam")
    room.ann.close()
    room.backend.remove_message(room.name, message.id)
    assert [each.deleted for each in room.backend.history(room.name)] == [True]
    room.ann = room.open("ann")
    for device in room.ann, room.eve:
        eventually(lambda device=device: room.newest(device).moderated)
        assert (room.newest(device).text, device.search("spam")) == ("", [])

    room.say("oops")
    room.eve.delete(room.number)
    eventually(lambda: room.newest(room.ann).deleted and room.newest(room.bob).deleted)
    assert [each.moderated for each in room.ann.history(room.name, fetch=True)] == [False, True]
    assert [each.text for each in room.bob.history(room.name)] == ["", "spam"]
    assert room.ann.notices() == []


def test_outsiders_are_refused(room):
    message = room.say("hello")
    room.ann.report_user(room.name, room.eve.user, "rude")
    [report] = room.reports()
    outsider, member = room.backend.as_user("outsider"), room.backend.as_user(room.eve.user)
    for code, call in [
        ("NOT_A_MEMBER", lambda: outsider.report(room.name, message.id)),
        ("NOT_A_MEMBER", lambda: outsider.report_user(room.name, room.eve.user)),
        ("FORBIDDEN", lambda: list(member.reports())),
        ("FORBIDDEN", lambda: member.resolve_report(report.id)),
        ("FORBIDDEN", lambda: member.remove_message(room.name, message.id)),
        ("FORBIDDEN", lambda: member.put_row("columba reports", "open", "x", {"chunk": "x"})),
    ]:
        with pytest.raises(Error, match=code):
            call()
    assert room.reports() == [report]
    assert (report.message_id, report.verified) == (None, False)
