"""recovery.py BRIDGE RELEASED_BRIDGE FOLDER: see recovery."""

import subprocess
import sys
import time
from functools import partial

from bridge_device import Device, until

BRIDGE, RELEASED, WORK = sys.argv[1:]
host = Device(RELEASED, WORK, "host")
sent: set[str] = set()


def deliver(text: str, *readers: Device) -> int:
    number = host.say("club", text)
    sent.add(text)
    until(lambda: all(text in reader.texts("club") for reader in readers))
    return number


def linked(sponsor: Device, bridge: str = BRIDGE) -> Device:
    device = Device(bridge, WORK, "ann")
    sponsor.link(device)
    sponsor.share(device)
    assert device.texts("club") == sent
    return device


def recovered() -> Device:
    device = Device(BRIDGE, WORK, "ann")
    device("joinArchive", recoveryKey=key)
    assert device.texts("club") == sent, device.texts("club") ^ sent
    return device


def find(device: Device, text: str) -> dict:
    return next(each for each in device.messages("club") if each["text"] == text)


def pass_first_save() -> None:
    """A store tries a second after it opens or joins, and no event tells of that."""
    end = time.monotonic() + 3
    until(lambda: time.monotonic() > end)


def upgrade(device: Device) -> None:
    device.close()
    device.bridge = BRIDGE
    device.open()


print("- both releases write and read in a group that is set to encrypted")
old = Device(RELEASED, WORK, "cat")
new = Device(BRIDGE, WORK, "cat")
old.link(new)
new("createConversation", conversation="mixed", members=["host"], encryption="encrypted")
for each in (host, new, old):
    each.say("mixed", each.name)
for each in (host, new, old):
    until(partial(each.texts, "mixed"), {host.name, new.name, old.name})

print("- a new archive replaces one whose key a removed device had")
old("createArchive")
old("syncArchive")
old("resetDevices")
upgrade(old)
old.say("mixed", "not for the thief")
old("syncArchive")
assert old("status")["archive"]["keyExposed"]
assert "not for the thief" not in new.texts("mixed")
old("createArchive")
old("syncArchive")
assert not old("status")["archive"]["keyExposed"]
new.close()

print("- a device that another one's reset has removed gives that one no entry key")
old("forgetArchiveKey")
old.share(old)  # how the web chat loads the archive again
assert old("status")["archive"]["loaded"] == 4
new = Device(BRIDGE, WORK, "cat")
old.link(new)
old.share(new)
new("resetDevices")
old.is_removed = True
old.sql("archive", "REPLACE INTO unsaved (conversation, id)"
                   " SELECT conversation, id FROM message WHERE is_sealed")
pass_first_save()
new.share(new)  # so far, the removed device has overwritten no entry
assert new("status")["archive"]["loaded"] == 4
old("syncArchive")
new.sql("archive", "UPDATE archive SET is_loading = 1")
new("syncArchive")
assert not new("status")["archive"]["current"]
assert new.sql("archive", "SELECT refused FROM archive") == [(4,)]
old.close()
new.close()

print("- an archive of the last release is shared by both releases, and goes on after a removal")
phone = Device(RELEASED, WORK, "ann")
host("createConversation", conversation="club", members=["ann"])
first = deliver("saved by the release", phone)
key = phone("createArchive")["recoveryKey"]
laptop = linked(phone)
deliver("saved by this version", laptop)
tablet = linked(laptop, RELEASED)
upgrade(phone)
phone("syncArchive")
laptop("unlink", device=laptop.name)
laptop.close()
deliver("after the sign-out", phone)
phone("syncArchive")
assert phone("status")["archive"]["keyExposed"]
assert phone("archiveKey")["recoveryKey"] == key
tablet("syncArchive")
tablet.close()

print("- a device shares the archive without the recovery key")
phone("forgetArchiveKey")
laptop = linked(phone)
for each in (phone, laptop):
    assert each.error_of("archiveKey") == "NOT_FOUND"
    assert not each("status")["archive"]["keepsKey"]

print("- the reset removes it, and it cannot load what is saved later")
phone("resetDevices")
laptop.is_removed = True
deliver("not for the laptop", phone)
phone("syncArchive")
laptop.sql("archive", "UPDATE archive SET is_loading = 1")
laptop("syncArchive")
assert laptop.texts("club") == sent - {"not for the laptop"}
assert laptop.sql("archive", "SELECT refused FROM archive") == [(1,)]
laptop.close()

print("- the only device commits, writes and is lost before it saves")
host("createConversation", conversation="news", members=["ann"])
host.say("news", "read")
until(partial(phone.texts, "news"), {"read"})
phone("delete", number=phone.messages("news")[0]["number"], forMe=True)  # no sign of encryption
regretted = deliver("regretted", phone)
deliver("hidden", phone)
phone("delete", number=find(phone, "hidden")["number"], forMe=True)
sent.remove("hidden")
phone("flush")
phone.sql("packages", "INSERT INTO packages VALUES (x'00', zeroblob(150000), 0, 0)")
for _ in range(2):  # only snapshots of several parts remain
    phone.age()
    phone("syncArchive")
ben = Device(BRIDGE, WORK, "ben")
phone("addMembers", conversation="club", members=["ben"])
phone.say("club", "last words")
sent.add("last words")
phone.close()
deliver("reportable", ben)
evidence = ben("evidence", number=find(ben, "reportable")["number"])
for turn in range(10):  # more epochs than a device keeps keys for
    deliver(f"epoch {turn}")
    host("addMembers" if turn % 2 else "removeMembers", conversation="club", members=["ben"])
host("delete", number=regretted)
sent.remove("regretted")
host("edit", number=first, text="edited")
host("react", number=first, reaction="!")
sent ^= {"saved by the release", "edited"}
host("createConversation", conversation="new", members=["ann"])
host.say("new", "welcome")
host.say("news", "buried")
for _ in range(200):  # a page
    subprocess.run(["columba", "send", "--from", "host", "--to", "news", "announcement"],
                   check=True, stdout=subprocess.DEVNULL)
phone = recovered()
assert phone("list", kind="search", text="buried")["items"]
assert phone.texts("new") == {"welcome"}
assert [each["text"] for each in find(phone, "edited")["reactions"]] == ["!"]
assert phone("evidence", number=find(phone, "reportable")["number"]) == evidence

print("- what is sent between the recovery and the reset arrives too")
phone("forgetArchiveKey")
assert phone("status")["archive"]["recovering"]
deliver("in between")
phone("resetDevices")
phone("syncArchive")
assert phone.texts("club") == sent
phone.age()
phone("syncArchive")
assert phone.sql("archive", "SELECT key, secret, recovery FROM archive") == [(b"", None, 0)]
assert not phone("status")["archive"]["recovering"]

print("- the last device signs out")
phone("unlink", device=phone.name)
phone.close()
deliver("after the last sign-out")
phone = recovered()

print("- a key that is replaced right after the reset restores what was sent before the reset")
deliver("before the new key")
pass_first_save()  # which would otherwise repeat the recovery
phone("resetDevices")
key = phone("createArchive")["recoveryKey"]
phone.close()
phone = recovered()

print("- a bystander's commit after a reset does not leave the user out, in either release")
for bystander, sender in ((ben, host), (host, ben)):
    name = f"with {bystander.user}"
    sender("createConversation", conversation=name, members=["ann", bystander.user])
    sender.say(name, "before")
    until(partial(bystander.texts, name), {"before"})
    phone.close()
    phone = Device(BRIDGE, WORK, "ann")
    phone("resetDevices")
    bystander.close()
    bystander.open()
    until(lambda: bystander("compare", conversation=name)["epoch"] > 1)  # noqa: B023
    sender.say(name, "after")
    until(partial(phone.texts, name), {"after"})
phone("joinArchive", recoveryKey=key)

print("- a recovery opens changes that are hidden from a later member")
ben("createConversation", conversation="grown", members=["ann"])
typo = ben.say("grown", "Firday")
until(partial(phone.texts, "grown"), {"Firday"})
phone("syncArchive")
phone.close()
ben("addMembers", conversation="grown", members=["host"])
ben("edit", number=typo, text="Friday")
ben("react", number=typo, reaction="!")
ben.say("grown", "welcome")
phone = recovered()
assert phone.texts("grown") == {"Friday", "welcome"}
assert [each["text"] for row in phone.messages("grown") for each in row["reactions"]] == ["!"]
until(partial(host.texts, "grown"), {"welcome"})
phone("resetDevices")

print("- a deleted archive is not current")
phone("syncArchive")
assert phone("status")["archive"]["current"]
recovered()("deleteArchive")
assert phone.error_of("syncArchive") == "WRONG_KEY"
assert not phone("status")["archive"]["current"]
