"""safe_defaults.py BRIDGE RELEASED_BRIDGE FOLDER [SCENARIO…]: see safe_defaults."""

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from bridge_device import Device, until

BRIDGE, RELEASED, WORK = sys.argv[1:4]
host = Device(RELEASED, WORK, "host")


def first_device(user: str, bridge: str = BRIDGE) -> Device:
    keys = Path(os.environ["COLUMBA_IDENTITY"]).parent
    subprocess.run(["columbactl", "keys", "user", user, "--in", str(keys)],
                   check=True, stdout=subprocess.DEVNULL)
    return Device(bridge, WORK, user)


def columba(*words: str) -> str:
    return subprocess.check_output(["columba", "--timeout", "60000", *words], text=True)


def accepts_plain(conversation: str, user: str) -> bool:
    sent = subprocess.run(["columba", "--timeout", "60000", "send", "--from", user, "--to",
                           conversation, "plain"], capture_output=True, text=True, check=False)
    assert sent.returncode == 0 or "set to encrypted" in sent.stderr, sent.stderr
    return sent.returncode == 0


def a_device_creates_conversations_as_encrypted() -> None:
    phone = first_device("cleo")
    phone("createConversation", conversation="family", members=["host"])
    assert not accepts_plain("family", "cleo")
    direct = phone("send", toUser="host", text="hello")["conversation"]
    until(lambda: host.texts(direct), {"hello"})
    assert not accepts_plain(direct, "cleo")
    phone("createConversation", conversation="public", members=["host"], encryption="plain")
    assert accepts_plain("public", "cleo")
    phone("createOrJoinConversation", conversation="public", members=["host", "ann"])
    assert accepts_plain("public", "ann")
    phone("allowPlain", conversation="agreed", allowed=True)
    phone("createConversation", conversation="agreed", members=["host"])
    assert accepts_plain("agreed", "cleo")


def the_first_ciphertext_closes_a_conversation() -> None:
    owner, member = first_device("otto"), first_device("mimi")
    columba("conversation", "create", "team", "--member", "mimi", "--by", "otto")
    columba("send", "--from", "otto", "--to-user", "mimi", "from a backend")
    member.say("team", "an ordinary member silences nobody")
    assert accepts_plain("team", "otto")
    owner.say("team", "secret")
    assert not accepts_plain("team", "otto")
    member.say("direct:mimi,otto", "secret")
    assert not accepts_plain("direct:mimi,otto", "otto")


def a_recovery_shows_the_last_edit() -> None:
    phone = first_device("rosa")
    host("createConversation", conversation="bills", members=["rosa"])
    hello = host.say("bills", "hello")
    until(lambda: phone.texts("bills"), {"hello"})
    key = phone("createArchive")["recoveryKey"]
    phone.close()
    host("edit", number=host.say("bills", "pay to 1111"), text="pay to 2222")
    host("flush")
    for turn in range(140):  # more keys than a device keeps for overtaken messages
        host("react", number=hello, reaction=f"r{turn}")
        host("flush")
    host("edit", number=hello, text="hello Rosa")
    host.say("bills", "are you there?")
    phone = Device(BRIDGE, WORK, "rosa")
    phone("joinArchive", recoveryKey=key)
    assert phone.texts("bills") == {"hello Rosa", "pay to 2222", "are you there?"}


def recovered(user: str, key: str, conversation: str) -> set[str]:
    device = Device(BRIDGE, WORK, user)
    device("joinArchive", recoveryKey=key)
    texts = device.texts(conversation)
    assert device.error_of("archiveKey") == "NOT_FOUND"
    assert not stores_key(device, key)
    device.close()
    return texts


def stores_key(device: Device, key: str) -> bool:
    rows = device.sql("archive", "SELECT * FROM archive")
    return any(bytes.fromhex(key.replace("-", "")) == value for row in rows for value in row)


def change_phone(user: str, hand_over: Callable[[Device, Device], object]) -> None:
    old = first_device(user)
    host("createConversation", conversation=user, members=[user])
    host.say(user, "before")
    until(lambda: old.texts(user), {"before"})
    key = old("createArchive")["recoveryKey"]
    new = Device(BRIDGE, WORK, user)
    hand_over(old, new)
    old.close()
    host.say(user, "after")
    until(lambda: new.texts(user), {"before", "after"})
    until(lambda: new("status")["archive"]["current"])
    new.close()
    assert recovered(user, key, user) == {"before", "after"}


def a_new_phone_that_removes_the_old_one_continues_the_backup() -> None:
    def hand_over(old: Device, new: Device) -> None:
        old.link(new)
        new("unlink", device=old.name)

    change_phone("nina", hand_over)


def so_does_one_whose_predecessor_has_signed_out() -> None:
    def hand_over(old: Device, new: Device) -> None:
        digits = new("person")["digits"]
        new.close()
        old("link", device=new.name, digits=digits)
        old("unlink", device=old.name)
        new.open()

    change_phone("sven", hand_over)


def a_device_joins_no_archive_that_it_was_not_meant_to() -> None:
    phone = first_device("kim")
    phone("createArchive")
    kiosk, laptop, tablet = (Device(BRIDGE, WORK, "kim") for _ in range(3))
    phone("link", device=kiosk.name, digits=kiosk("person")["digits"], withoutArchive=True)
    digits = laptop("person")["digits"]
    laptop.close()
    phone("link", device=laptop.name, digits=digits)
    phone.link(tablet)
    tablet("unlink", device=phone.name)  # it was stolen
    laptop.open()
    # The laptop's offer is part of its link. test_app has one that a thief makes later.
    for each, is_meant in ((kiosk, False), (laptop, True)):
        each.link(tablet)  # this looks for an offer first
        assert each("status")["archive"]["exists"] == is_meant
        assert "error" not in each("status")["archive"]


def the_recovery_key_is_returned_once() -> None:
    phone = first_device("lena")
    key = phone("createArchive")["recoveryKey"]
    laptop = Device(BRIDGE, WORK, "lena")
    phone.link(laptop)
    phone.share(laptop)
    for each in (phone, laptop):
        assert each.error_of("archiveKey") == "NOT_FOUND"
        assert not stores_key(each, key)


def a_key_that_the_last_release_stored_is_kept_until_it_is_read() -> None:
    phone = first_device("oskar", RELEASED)
    key = phone("createArchive")["recoveryKey"]
    laptop, tablet = Device(BRIDGE, WORK, "oskar"), Device(RELEASED, WORK, "oskar")
    phone.link(laptop)
    phone.share(laptop)  # with the recovery key
    assert not stores_key(laptop, key)
    phone.bridge = BRIDGE
    assert stores_key(phone, key)
    phone.link(tablet)
    tablet("joinArchive")
    assert not stores_key(tablet, key)
    assert phone("status")["archive"]["keepsKey"]
    assert phone("archiveKey")["recoveryKey"] == key
    assert not stores_key(phone, key)
    phone("createConversation", conversation="notes", members=["host"])
    phone.say("notes", "saved")
    phone("syncArchive")
    assert recovered("oskar", key, "notes") == {"saved"}


for scenario in (a_device_creates_conversations_as_encrypted,
                 the_first_ciphertext_closes_a_conversation, a_recovery_shows_the_last_edit,
                 a_new_phone_that_removes_the_old_one_continues_the_backup,
                 so_does_one_whose_predecessor_has_signed_out,
                 a_device_joins_no_archive_that_it_was_not_meant_to,
                 the_recovery_key_is_returned_once,
                 a_key_that_the_last_release_stored_is_kept_until_it_is_read):
    if not sys.argv[4:] or scenario.__name__ in sys.argv[4:]:
        print("-", scenario.__name__.replace("_", " "))
        scenario()
