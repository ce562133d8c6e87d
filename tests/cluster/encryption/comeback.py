"""comeback.py BRIDGE RELEASED_BRIDGE FOLDER [SCENARIO…]: see comeback."""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from bridge_device import Device, outlast_log, until

BRIDGE, RELEASED, WORK = sys.argv[1:4]
host = Device(RELEASED, WORK, "host")


def first_device(user: str) -> Device:
    keys = Path(os.environ["COLUMBA_IDENTITY"]).parent
    subprocess.run(["columbactl", "keys", "user", user, "--in", str(keys)],
                   check=True, stdout=subprocess.DEVNULL)
    return Device(BRIDGE, WORK, user)


def group(founder: Device, name: str, *members: str) -> None:
    founder("createConversation", conversation=name, members=members, encryption="encrypted")


def deliver(name: str, text: str, reader: Device) -> int:
    number = host.say(name, text)
    until(lambda: text in reader.texts(name))
    return number


def back_up(device: Device) -> str:
    key = device("createArchive")["recoveryKey"]
    device("forgetArchiveKey")
    return key


def recovered(user: str, key: str, name: str) -> set[str]:
    device = Device(BRIDGE, WORK, user)
    device("joinArchive", recoveryKey=key)
    texts = device.texts(name)
    device.close()
    return texts


def a_device_without_an_archive_reads_its_gap() -> None:
    phone = first_device("gail")
    Device(BRIDGE, WORK, "ben").close()
    group(host, "gap", "gail")
    first = deliver("gap", "before", phone)
    phone.close()
    missed = {f"epoch {turn}" for turn in range(10)}  # more than a device keeps keys for
    for turn in range(10):
        host.say("gap", f"epoch {turn}")
        host("removeMembers" if turn % 2 else "addMembers", conversation="gap", members=["ben"])
    host("edit", number=first, text="edited")
    group(host, "founded", "gail")
    host.say("founded", "welcome")
    outlast_log("gail")
    host.say("gap", "after")
    phone.open()
    until(partial(phone.texts, "gap"), {"edited", "after", *missed})
    until(partial(phone.texts, "founded"), {"welcome"})
    back_up(phone)
    until(lambda: phone("status")["archive"]["current"])
    assert phone.sql("checkpoint", "SELECT * FROM checkpoint") == []


def an_old_copy_loads_its_archive_and_destroys_no_snapshot() -> None:
    phone = first_device("olga")
    key = back_up(phone)
    copy = phone.copy()
    group(phone, "trip", "host")
    phone.say("trip", "saved")
    phone("syncArchive")
    phone.close()
    host.say("trip", "while it was broken")
    phone.restore(copy)
    phone.say("trip", "back")
    phone("syncArchive")
    assert "saved" in phone.texts("trip")
    for day in range(3):  # each renewal deletes snapshots
        phone.say("trip", f"day {day}")
        phone.age()
        phone("syncArchive")
    assert "while it was broken" in recovered("olga", key, "trip")
    phone("joinArchive", recoveryKey=key)
    assert "while it was broken" in phone.texts("trip")


def other_devices_follow_a_replaced_key() -> None:
    phone = first_device("rita")
    back_up(phone)
    laptop, kiosk = Device(BRIDGE, WORK, "rita"), Device(BRIDGE, WORK, "rita")
    phone.link(laptop)
    phone.link(kiosk)
    phone.share(laptop)
    laptop.close()
    back_up(phone)
    phone("deleteArchive")
    key = phone("createArchive")["recoveryKey"]
    phone.close()
    laptop.open()
    laptop("syncArchive")
    laptop("unlink", device=phone.name)  # its snapshots would open the message too
    group(laptop, "notes", "host")
    laptop.say("notes", "only the laptop saves this")
    laptop("syncArchive")
    assert laptop("status")["archive"]["current"]
    assert laptop.error_of("archiveKey") == "NOT_FOUND"
    assert kiosk.error_of("syncArchive") == "NOT_FOUND"
    assert recovered("rita", key, "notes") == {"only the laptop saves this"}


def an_old_key_merges_its_history() -> None:
    phone = first_device("mona")
    old = back_up(phone)
    group(host, "diary", "mona")
    deliver("diary", "saved", phone)
    phone("syncArchive")
    phone.close()
    host.say("diary", "sent to the lost phone")
    phone = Device(BRIDGE, WORK, "mona")
    phone("resetDevices")
    new = phone("createArchive")["recoveryKey"]
    phone.say("diary", "new")
    phone("joinArchive", recoveryKey=old)
    everything = {"saved", "sent to the lost phone", "new"}
    assert phone.texts("diary") == everything
    assert phone("archiveKey")["recoveryKey"] == new
    phone.close()
    assert recovered("mona", new, "diary") == everything


def only_messages_from_before_the_join_are_earlier() -> None:
    def rows(device: Device) -> list[str]:
        page = device("list", kind="messages", conversation="club", withStory=True)
        kinds = [each["story"]["kind"] if each.get("story") else each["text"] or "unreadable"
                 for each in page["items"]]
        return [kind for kind in reversed(kinds) if kind != "joined"]

    phone = first_device("nina")
    Device(BRIDGE, WORK, "cat").close()
    group(host, "club", "cat")
    numbers = [host.say("club", f"old {index}") for index in range(3)]
    host("addMembers", conversation="club", members=["nina"])
    deliver("club", "welcome", phone)
    host("react", number=numbers[1], reaction="!")
    deliver("club", "lost", phone)
    deliver("club", "last", phone)
    lost = next(each["number"] for each in phone.messages("club") if each["text"] == "lost")
    phone.sql("span", f"DELETE FROM message WHERE number = {lost}")
    phone.sql("span", "DELETE FROM span")
    phone("watch", kind="messages", conversation="club", withStory=True)
    until(lambda: len(phone.messages("club")), 6)
    phone.sql("span", "UPDATE message SET incoming = 0")  # as if all had come as history
    assert rows(phone) == ["earlier", "welcome", "unreadable", "last"], rows(phone)


for scenario in (only_messages_from_before_the_join_are_earlier, an_old_key_merges_its_history,
                 other_devices_follow_a_replaced_key,
                 an_old_copy_loads_its_archive_and_destroys_no_snapshot,
                 a_device_without_an_archive_reads_its_gap):
    if not sys.argv[4:] or scenario.__name__ in sys.argv[4:]:
        print("-", scenario.__name__.replace("_", " "))
        scenario()
