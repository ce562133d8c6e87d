"""safe_defaults.py BRIDGE RELEASED_BRIDGE FOLDER [SCENARIO…]: see safe_defaults."""

import os
import subprocess
import sys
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


for scenario in (a_device_creates_conversations_as_encrypted,
                 the_first_ciphertext_closes_a_conversation, a_recovery_shows_the_last_edit):
    if not sys.argv[4:] or scenario.__name__ in sys.argv[4:]:
        print("-", scenario.__name__.replace("_", " "))
        scenario()
