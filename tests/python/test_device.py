import asyncio
import gc
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import columba
import pytest


@pytest.fixture
def unreachable():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def test_an_encrypted_group(cluster, eventually, tmp_path):
    ada, bob, cyd = map(cluster.device, ["ada", "bob", "cyd"])
    ada.create_conversation("plans", ["bob"])
    photo = tmp_path / "heron.jpg"
    photo.write_bytes(bytes(range(256)) * 100)
    number = ada.send("secret heron", to="plans", media_url=ada.upload(photo, "plans"))
    got = bob.receive(60)
    assert (got.sender, got.text, got.encrypted) == ("ada", "secret heron", True)
    stored = list(cluster.client().history("plans"))
    assert stored and all(m.problem and not m.body for m in stored)
    (tmp_path / "saved").mkdir()
    assert bob.download(got, tmp_path / "saved").read_bytes() == photo.read_bytes()
    assert [m.id for m in bob.search("HERON")] == [got.id]
    eventually(lambda: [(e.conversation, e.unread) for e in bob.inbox()] == [("plans", 1)])
    bob.mark_read("plans")
    assert bob.inbox()[0].unread == 0

    bob.react(got.number, "👍")
    eventually(lambda: list(ada.history("plans")[0].reactions.values()) == ["👍"])
    ada.edit(number, "secret stork")
    eventually(lambda: bob.history("plans")[0].text == "secret stork")
    ada.delete(number)
    eventually(lambda: bob.history("plans")[0].deleted)

    ada.add_members("plans", ["cyd"])
    ada.remove_members("plans", ["bob"])
    ada.send("welcome", to="plans")
    assert cyd.receive(60).text == "welcome"
    assert list(bob.incoming(timeout=0)) == []
    ada.verify("cyd", cyd.person("ada").digits)
    assert ada.person("cyd").verified


def test_a_late_encrypted_message_is_unread(cluster, eventually):
    backend, slow = cluster.client(), cluster.device("slow")
    cluster.client("slow").create_conversation("belated", ["swift"])
    slow.send("fetch me", to="belated")  # it waits, with an id, until swift has a device
    eventually(lambda: slow.history("belated")[0].id)
    time.sleep(2.1)  # the age at which an id is late
    swift = cluster.client("swift")
    swift.send("where are you?", to="belated")
    swift.mark_read("belated")
    phone = cluster.device("swift")
    got = phone.receive(60)
    assert (got.text, got.encrypted) == ("fetch me", True)
    assert [m.sender for m in backend.history("belated")] == ["slow", "swift"]
    eventually(lambda: [e.unread for e in swift.inbox()] == [1])


def test_a_second_device_and_the_archive(cluster, eventually):
    phone, max_ = cluster.device("lee", "phone"), cluster.device("max")
    max_.send("earlier", to_user="lee")
    conversation = phone.receive(60).conversation
    assert not phone.archive_is_current()
    key = phone.create_archive()
    phone.forget_archive_key()
    phone.sync_archive()
    eventually(phone.archive_is_current)
    laptop = cluster.device("lee", "laptop")
    assert not laptop.person().linked
    phone.link("laptop", laptop.person().digits)
    laptop.join_archive(key)
    max_.send("later", to_user="lee")
    assert laptop.receive(60).text == "later"
    assert [m.text for m in laptop.history(conversation)] == ["later", "earlier"]
    eventually(lambda: any(notice.user == "lee" for notice in max_.notices()))
    phone.unlink("laptop")
    with pytest.raises(columba.Error, match="UNLINKED|UNTRUSTED"):
        laptop.receive(60)
    cluster.device("lee", "new").reset_devices()
    assert max_.person("lee").devices == ["new"]


def test_restarts_lose_nothing(cluster, tmp_path, unreachable):
    token, sam = cluster.token("rob"), cluster.device("sam")

    def rob(**options):
        return columba.Device("rob", tmp_path, token=token,
                              plain_files=True, **{"timeout": 60, **options})

    with rob() as device:
        device.connect()
    assert (tmp_path / "identity").stat().st_mode & 0o077 == 0
    for text in "123":
        sam.send(text, to_user="rob")
    sam.flush()
    with rob() as device:
        messages = device.incoming(timeout=60)
        handled, interrupted = next(messages), next(messages)
    with rob(contacts=unreachable, timeout=0.2) as device:
        assert device.receive(0).id == interrupted.id
        device.reply(interrupted, "written offline")
        with pytest.raises(columba.Error, match="still queued: 1"):
            device.flush()
    with rob() as device:
        assert {handled.text, interrupted.text, device.receive(60).text} == set("123")
    answer = sam.receive(60)
    assert (answer.text, answer.reply_to) == ("written offline", interrupted.id)


@pytest.mark.parametrize("encrypted", [True, False])
def test_replies_to_queued_messages_keep_their_reference(cluster, tmp_path, unreachable, encrypted):
    user = f"quinn-{encrypted}"
    token, reader = cluster.token(user), cluster.device(f"reader-{encrypted}")

    def writer(**options):
        return columba.Device(user, tmp_path, token=token, encrypted=encrypted,
                              plain_files=True, **options)

    with writer(timeout=60) as device:
        device.connect()
    with writer(contacts=unreachable, timeout=0.2) as device:
        for text in "question", "mistake":
            device.send(text, to_user=reader.user)
        mistake, question = device.history(columba.direct(user, reader.user))
        device.reply(question, "first")
        device.edit(device.reply(question, "typo"), "second")
        device.reply(mistake, "orphan")
        device.cancel(mistake.number)
        with pytest.raises(columba.Error, match="UNKNOWN_MESSAGE"):
            device.reply(mistake, "too late")
        with pytest.raises(ValueError, match="queued message"):
            device.send("by id", to_user=reader.user, reply_to=question.id)
    with writer(timeout=60) as device:
        device.flush()
        device.reply(question, "stale copy")
    got = {m.text: m for m in (reader.receive(60, allow_plain=True) for _ in range(5))}
    assert {got[t].reply_to for t in ("first", "second", "stale copy")} == {got["question"].id}
    assert got["orphan"].reply_to is None


def test_plain_messages_need_consent(cluster, eventually, caplog):
    device, backend = cluster.device("pia"), cluster.client("pete")
    backend.send("forged", to_user="pia")
    eventually(lambda: device.search("forged"))
    assert list(device.incoming(timeout=0)) == []
    assert "not encrypted" in caplog.text
    backend.send("wanted", to_user="pia")
    assert device.receive(60, allow_plain=True).text == "wanted"


def test_a_plain_device_fetches_history(cluster, tmp_path):
    cluster.client("hal").send("old", to_user="hana")
    with columba.Device("hana", tmp_path, encrypted=False, timeout=60, plain_files=True) as device:
        history = device.history(columba.direct("hal", "hana"), fetch=True)
        assert [(m.text, m.state) for m in history] == [("old", "received")]
        with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION"):
            device.history("none", fetch=True)


def test_flush_reports_rejected_messages(cluster):
    device = cluster.device("fred")
    kept, dropped = device.send("kept", to="not yet"), device.send("dropped", to="not yet")
    with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION"):
        device.flush()
    cluster.device("fran")
    device.create_conversation("not yet", ["fran"])
    device.cancel(dropped)
    device.retry(kept)
    assert device.flush().failed == 0
    assert [m.text for m in device.history("not yet")] == ["kept"]


def test_plain_messages_on_request_and_history_around_one(cluster):
    device = cluster.device("paula")
    device.create_conversation("counter", ["clerk"], encryption="plain")
    numbers = [device.send(str(i), to="counter") for i in range(7)]
    device.flush()
    found = device.history("counter", limit=3, around=numbers[2])
    assert [(m.text, m.encrypted) for m in found] == [("3", False), ("2", False), ("1", False)]
    older = device.history("counter", limit=3, around=found[-1].id, fetch=True)
    assert [m.text for m in older] == ["2", "1", "0"]


def test_flush_says_that_nobody_can_decrypt_yet(cluster, eventually):
    device = cluster.device("early")
    device.send("hello", to_user="late")
    eventually(lambda: device.history(columba.direct("early", "late"))[0].failure)
    with pytest.raises(columba.Error, match="still queued: 1; STALE_MEMBERS"):
        device.flush(0)
    assert cluster.device("late").receive(60).text == "hello"


def test_a_device_writes_to_a_user_again_after_an_erasure(cluster, eventually):
    una, vic = cluster.device("anew-una"), cluster.device("anew-vic")
    erased = columba.direct(una.user, vic.user)
    una.send("old", to_user=vic.user)
    assert vic.receive(60).text == "old"
    cluster.run("columbactl", "erase", "conversation", erased, "--yes")
    una.send("first", to_user=vic.user)
    una.send("second", to_user=vic.user)
    una.flush(60)
    got = vic.receive(60)
    assert got.text == "first" and got.encrypted and got.conversation != erased
    assert vic.receive(60).text == "second"
    assert [message.text for message in una.history(erased)] == ["old"]
    laptop = cluster.device(una.user, "laptop")
    eventually(lambda: [entry.title for entry in laptop.inbox()] == [vic.user], laptop.inbox)
    vic.send("reply", to_user=una.user)
    assert una.receive(60).conversation == got.conversation
    assert [entry.title for entry in cluster.client(una.user).inbox()] == [vic.user]
    cluster.run("columbactl", "erase", "user", vic.user, "--yes")
    assert [entry.title for entry in cluster.client(una.user).inbox()] == ["(erased)"]


def test_a_device_drops_an_erased_name_from_a_direct_conversation(cluster, eventually):
    wes, xia = cluster.device("stays-wes"), cluster.device("gone-xia")
    wes.send("mine", to_user=xia.user)
    assert xia.receive(60).text == "mine"
    cluster.run("columbactl", "erase", "user", xia.user, "--messages", "--yes")
    eventually(lambda: [entry.title for entry in wes.inbox()] == ["(erased)"], wes.inbox)
    [entry] = wes.inbox()
    assert xia.user not in entry.conversation
    assert [message.text for message in wes.history(entry.conversation)] == ["mine"]


@pytest.mark.parametrize("others", [1, 1100], ids=["group", "channel"])
def test_an_erasure_reaches_the_device_of_a_former_member(cluster, eventually, others):
    room, former, erased = f"gone-{others}", f"former-{others}", f"erased-{others}"
    device = cluster.device(former)
    device.connect()
    members = [f"stays-{number}" for number in range(others)] + [former, erased]
    cluster.client().create_conversation(room, members)
    device.allow_plain(room)
    cluster.run("columba", "send", "--from", erased, "--to", room, "forget this")
    eventually(lambda: device.history(room) and device.search("forget"))
    cluster.run("columba", "members", "remove", room, former)
    eventually(lambda: all(entry.left for entry in device.inbox()))
    cluster.run("columbactl", "erase", "user", erased, "--messages", "--yes")
    eventually(lambda: not device.search("forget"))


def test_files_are_guarded_and_released_by_the_collector(tmp_path, unreachable):
    def device(passphrase="right"):
        return columba.Device("gus", tmp_path, passphrase=passphrase, contacts=unreachable)

    first = device()
    first.cycle = first
    with pytest.raises(columba.Error, match="IN_USE"):
        device()
    gc.disable()  # so that this thread collects it, and waits for the files to close
    del first
    gc.collect()
    gc.enable()
    with pytest.raises(columba.Error, match="WRONG_KEY"):
        device(passphrase="wrong")
    with pytest.raises(columba.Error, match="plain_files"):
        columba.Device("gus", tmp_path / "new", contacts=unreachable)
    device().close()


def test_closing_ends_waiting_threads_and_tasks(cluster, tmp_path):
    with ThreadPoolExecutor() as pool, cluster.device("wim") as device:
        waiting = pool.submit(device.receive, float("inf"))
        device.person()
    assert waiting.exception().code == "CANCELLED"

    async def main():
        async with columba.AsyncDevice("wes", tmp_path, timeout=60, plain_files=True) as device:
            task = asyncio.create_task(device.receive())
            await device.connect()
            with pytest.raises(columba.Error, match="TIMEOUT"):
                await device.receive(0.01)
        with pytest.raises(columba.Error, match="CANCELLED"):
            await task

    asyncio.run(main())
