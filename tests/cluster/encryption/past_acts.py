"""past_acts.py BRIDGE RELEASED_BRIDGE FOLDER [SCENARIO…]: see past_acts."""

import os
import subprocess
import sys
from pathlib import Path

from bridge_device import Device, running, until

BRIDGE, RELEASED, WORK = sys.argv[1:4]
KEYS = str(Path(os.environ["COLUMBA_IDENTITY"]).parent)


def keys(*words: str) -> None:
    subprocess.run(["columbactl", "keys", *words, "--in", KEYS], check=True,
                   stdout=subprocess.DEVNULL)


def first_device(user: str, bridge: str = BRIDGE) -> Device:
    keys("user", user)
    return Device(bridge, WORK, user)


def replace(phone: Device) -> None:
    successor = Device(BRIDGE, WORK, phone.user)
    phone.link(successor)
    successor("unlink", device=phone.name)
    phone.close()


def delete(device: Device, conversation: str, text: str) -> None:
    until(lambda: text in device.texts(conversation))
    number = next(each["number"] for each in device.messages(conversation) if each["text"] == text)
    device("delete", number=number)
    assert device("flush")["failed"] == 0


def deletions_hold_on_an_offline_phone_and_in_a_recovery() -> None:
    author, admin, offline, lost = (first_device(user) for user in ("ada", "dan", "bea", "leo"))
    rude, released = first_device("cy"), first_device("rex", RELEASED)
    author("createConversation", conversation="family", members=["dan", "bea", "leo", "cy", "rex"])
    author("setRole", conversation="family", members=["dan"], role="admin")
    author.say("family", "wrong chat")
    rude.say("family", "an insult")
    for device in (offline, lost, released):
        until(lambda device=device: device.texts("family"), {"wrong chat", "an insult"})
    key = lost("createArchive")["recoveryKey"]
    lost("syncArchive")
    offline.close()
    lost.close()
    delete(author, "family", "wrong chat")
    delete(admin, "family", "an insult")
    until(lambda: released.texts("family"), set())
    replace(author)
    admin("leave", conversation="family")
    rude.say("family", "good morning")
    offline.open()
    until(lambda: offline.texts("family"), {"good morning"})
    found = Device(BRIDGE, WORK, "leo")
    found("joinArchive", recoveryKey=key)
    assert found.texts("family") == {"good morning"}


def a_joiners_message_outlasts_her_phone() -> None:
    owner, joiner = first_device("olga"), first_device("ida")
    owner("createConversation", conversation="club", members=["ann"])
    ann = Device(BRIDGE, WORK, "ann")
    owner.say("club", "before")
    owner.close()
    ann.close()
    subprocess.run(["columba", "--timeout", "60000", "members", "add", "club", "ida"], check=True,
                   stdout=subprocess.DEVNULL)
    joiner.say("club", "hello")
    replace(joiner)
    owner.open()
    until(lambda: owner.texts("club"), {"before", "hello"})


def a_new_cluster_key_needs_no_reset() -> None:
    laptop, phone = first_device("uma", RELEASED), Device(BRIDGE, WORK, "uma")
    contact = first_device("vic", RELEASED)
    laptop.link(phone)
    phone("createArchive")
    contact("createConversation", conversation="old", members=["uma"])
    contact.say("old", "before")
    for device in running[:]:
        device.close()
    keys("rotate", "--overlap", "0")
    until(lambda: subprocess.run(["columba", "inbox", "uma"], capture_output=True,
                                 check=False).returncode, 0)
    for device in (phone, laptop, contact):
        device.open()
    phone("syncArchive")
    assert not phone("status")["archive"]["keyExposed"]
    stranger = first_device("wes")
    stranger("createConversation", conversation="new", members=["uma"])
    stranger.say("new", "hello")
    for device in (phone, laptop):
        until(lambda device=device: device.texts("new"), {"hello"})
    assert len(contact("person", user="uma")["devices"]) == 2
    laptop.say("old", "after")
    until(lambda: contact.texts("old"), {"before", "after"})


for scenario in (deletions_hold_on_an_offline_phone_and_in_a_recovery,
                 a_joiners_message_outlasts_her_phone, a_new_cluster_key_needs_no_reset):
    if not sys.argv[4:] or scenario.__name__ in sys.argv[4:]:
        print("-", scenario.__name__.replace("_", " "))
        scenario()
