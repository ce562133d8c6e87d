"""comeback.py BRIDGE RELEASED_BRIDGE FOLDER [SCENARIO…]: see comeback."""

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from bridge_device import Device, outlast_log, until

BRIDGE, RELEASED, WORK = sys.argv[1:4]
host = Device(RELEASED, WORK, "host")


def first_device(user: str, bridge: str = BRIDGE) -> Device:
    keys = Path(os.environ["COLUMBA_IDENTITY"]).parent
    subprocess.run(["columbactl", "keys", "user", user, "--in", str(keys)],
                   check=True, stdout=subprocess.DEVNULL)
    return Device(bridge, WORK, user)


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
    phone.sql("span", "CREATE TRIGGER broken BEFORE INSERT ON message"
                      " BEGIN SELECT RAISE(ABORT, 'broken'); END")
    host.say("gap", "decrypted, but not stored")
    until(lambda: "error" in phone("status"))
    phone.close()
    missed = {f"epoch {turn}" for turn in range(10)}  # more than a device keeps keys for
    missed.add("decrypted, but not stored")
    for turn in range(10):
        host.say("gap", f"epoch {turn}")
        host("removeMembers" if turn % 2 else "addMembers", conversation="gap", members=["ben"])
    host("edit", number=first, text="edited")
    group(host, "founded", "gail")
    host.say("founded", "welcome")
    outlast_log("gail")
    host.say("gap", "after")
    phone.open()
    phone.sql("span", "DROP TRIGGER broken")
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
    phone("link", device=kiosk.name, digits=kiosk("person")["digits"], withoutArchive=True)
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
    assert phone.error_of("archiveKey") == "NOT_FOUND"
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


def restored_without_key(user: str) -> tuple[Device, str]:
    """Only the old archive has "saved", and only its snapshots open "missed"."""
    phone = first_device(user)
    key = back_up(phone)
    copy = phone.copy()
    group(phone, f"{user} trip", "host")
    phone.say(f"{user} trip", "saved")
    phone("syncArchive")
    phone.close()
    host.say(f"{user} trip", "missed")
    phone.restore(copy)
    return phone, key


def an_old_copy_that_replaces_its_key_loses_nothing() -> None:
    phone, old = restored_without_key("rosa")
    new = phone("createArchive")["recoveryKey"]
    assert "saved" in phone.texts("rosa trip")
    until(lambda: len(phone.messages("rosa trip")), 2)
    phone("syncArchive")
    assert not phone("status")["archive"]["current"]
    phone("deleteArchive", recoveryKey=old)
    phone("syncArchive")
    assert phone("status")["archive"]["current"]
    assert recovered("rosa", new, "rosa trip") == {"saved", "missed"}


def an_old_copy_reports_what_only_the_recovery_key_opens() -> None:
    def problem() -> str | None:
        phone("syncArchive")
        status = phone("status")["archive"]
        return None if status["current"] else status["error"]["code"]

    phone, _ = restored_without_key("rudi")
    until(lambda: len(phone.messages("rudi trip")), 2)
    assert problem() == "OLDER_COPY"
    phone("deleteArchive")
    back_up(phone)
    assert problem() == "OLDER_COPY"
    back_up(phone)
    assert problem() is None


def a_merged_history_reaches_the_other_devices() -> None:
    phone = first_device("mia")
    old = back_up(phone)
    group(host, "album", "mia")
    deliver("album", "saved", phone)
    phone("syncArchive")
    phone.close()
    phone = Device(BRIDGE, WORK, "mia")
    phone("resetDevices")
    back_up(phone)
    laptop = Device(BRIDGE, WORK, "mia")
    phone.link(laptop)
    phone.share(laptop)
    laptop("syncArchive")
    phone("joinArchive", recoveryKey=old)
    phone("syncArchive")
    laptop("syncArchive")
    assert laptop.texts("album") == {"saved"}


def a_change_waits_for_the_key_of_its_message() -> None:
    phone, author = first_device("wendy"), first_device("walt")
    first_device("nick").close()
    back_up(phone)
    group(author, "plans", "wendy")
    numbers = [author.say("plans", text) for text in ("Firday", "noon")]
    until(partial(phone.texts, "plans"), {"Firday", "noon"})
    laptop = Device(BRIDGE, WORK, "wendy")
    phone.link(laptop)
    phone("shareArchive", device=laptop.name)
    phone.close()  # it would save the changes
    author("addMembers", conversation="plans", members=["nick"])
    author("edit", number=numbers[0], text="Friday")
    for number in numbers:
        author("react", number=number, reaction="!")
    author("flush")
    author("react", number=numbers[1], reaction="")
    author.say("plans", "last")
    until(lambda: "last" in laptop.texts("plans"))
    laptop("joinArchive")
    reactions = {each["text"]: len(each["reactions"]) for each in laptop.messages("plans")}
    assert reactions == {"Friday": 1, "noon": 0, "last": 0}, reactions


def gaps_are_filled_on_request() -> None:
    """Beyond the epochs that a device keeps keys for, with checkpoints and without."""
    upgraded = first_device("ulla", RELEASED)
    upgraded.sql("checkpoint", "CREATE TRIGGER old BEFORE INSERT ON checkpoint"
                               " BEGIN SELECT RAISE(IGNORE); END")
    phone = first_device("gina")
    first_device("gus").close()
    key = back_up(upgraded)
    back_up(phone)
    group(host, "news", "ulla", "gina")
    for device in (upgraded, phone):
        deliver("news", f"to {device.user}", device)
        device("syncArchive")
    upgraded.close()
    phone.close()
    host.say("news", "missed")
    for turn in range(10):
        host("removeMembers" if turn % 2 else "addMembers", conversation="news", members=["gus"])
    outlast_log("ulla", "gina")
    host.say("news", "after")

    phone.open()
    until(lambda: "after" in phone.texts("news"))
    phone("syncArchive")
    has_synced = phone("status")["archive"]["current"] and "missed" in phone.texts("news")

    upgraded.open()
    until(lambda: "after" in upgraded.texts("news"))
    upgraded.close()
    upgraded.bridge = BRIDGE
    upgraded.open()
    assert "missed" not in upgraded.texts("news")
    upgraded("joinArchive", recoveryKey=key)
    has_recovered = "missed" in upgraded.texts("news")
    assert (has_synced, has_recovered) == (True, True), (has_synced, has_recovered)
    assert not upgraded("status")["archive"]["recovering"]


for scenario in (only_messages_from_before_the_join_are_earlier, an_old_key_merges_its_history,
                 other_devices_follow_a_replaced_key,
                 an_old_copy_loads_its_archive_and_destroys_no_snapshot,
                 an_old_copy_that_replaces_its_key_loses_nothing,
                 an_old_copy_reports_what_only_the_recovery_key_opens,
                 a_merged_history_reaches_the_other_devices,
                 a_change_waits_for_the_key_of_its_message,
                 a_device_without_an_archive_reads_its_gap, gaps_are_filled_on_request):
    if not sys.argv[4:] or scenario.__name__ in sys.argv[4:]:
        print("-", scenario.__name__.replace("_", " "))
        scenario()
