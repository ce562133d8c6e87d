"""A conversation's encryption setting, its story, and what leaves a device."""

import json
import sqlite3
from contextlib import ExitStack, closing

import columba
import pytest


@pytest.fixture
def room(request):
    return request.node.name.removeprefix("test_")


@pytest.fixture
def device(cluster, tmp_path, room):
    with ExitStack() as stack:
        def open_device(name, **options):
            user = f"{name} of {room}"
            opened = stack.enter_context(columba.Device(
                user, tmp_path / name, token=cluster.token(user), timeout=60,
                plain_files=True, **options))
            opened.connect()
            return opened

        yield open_device


def say(sender, room, text, **options):
    number = sender.send(text, to=room, **options)
    sender.flush()
    return number


def texts(reader, room):
    return [message.text for message in reversed(reader.history(room))]


def story(reader, room, **options):
    def line(row):
        names = [row.sender, *row.story.users]
        return " ".join([row.story.kind, *(name.split(" of ")[0] for name in names if name)])

    rows = reader.history(room, with_story=True, **options)
    return [line(row) if row.story else row.text for row in reversed(rows)]


def test_only_ciphertext_enters_an_encrypted_conversation(cluster, device, room, tmp_path):
    ann, ben = device("ann"), device("ben")
    backend = cluster.client().as_user(ann.user)
    backend.create_conversation(room, [ben.user], encryption="plain")
    old = backend.send("before", to=room)
    backend.react(room, old, "x")
    ann.update_conversation(room, encryption="encrypted")
    assert backend.conversations(["none", room])[room].encryption == "encrypted"
    for call in [lambda: backend.send("leak", to=room), lambda: backend.edit(room, old, "leak"),
                 lambda: backend.react(room, old, "leak"),
                 lambda: backend.update_inbox(room, draft="leak"),
                 lambda: backend.update_conversation(room, encryption="plain"),
                 lambda: backend.create_conversation(room, [], encryption="plain", join=True),
                 lambda: ann.allow_plain(room)]:
        with pytest.raises(columba.Error, match="NOT_ALLOWED.*encrypted"):
            call()
    backend.react(room, old, "")
    (tmp_path / "photo").write_bytes(b"leak")
    number = say(ann, room, "leak", media_url=ann.upload(tmp_path / "photo"))
    ann.edit(number, "leak too")
    ann.react(number, "leak")
    assert ann.flush().failed == 0
    assert ben.receive(60).text.startswith("leak")
    assert "leak" not in cluster.run("columba", "history", room)


def test_imports_obey_the_setting(cluster, room, tmp_path):
    for keyspace in "source", "strict", "copy":
        cluster.run("columbactl", "keyspace", "create", keyspace)
    with columba.Client("ann", keyspace="source") as source:
        source.create_conversation(room, [])
        source.send("before", to=room)
        (tmp_path / "records").write_text(
            cluster.run("columba", "--keyspace", "source", "export", "--all"))
        source.update_conversation(room, encryption="encrypted")
    (tmp_path / "log.jsonl").write_text(
        cluster.run("columba", "--keyspace", "source", "export", room))
    with columba.Client("ann", keyspace="strict") as strict:
        strict.create_conversation(room, [], encryption="encrypted")
        for name in "records", "log.jsonl":
            with pytest.raises(RuntimeError, match="encrypt"):
                cluster.run("columba", "--keyspace", "strict", "import", str(tmp_path / name))
        assert not list(strict.history(room))

    whole = cluster.run("columba", "--keyspace", "source", "export", "--all")
    assert "encrypted" in [json.loads(line).get("encryption") for line in whole.splitlines()]
    (tmp_path / "whole").write_text(whole)
    cluster.run("columba", "--keyspace", "copy", "import", str(tmp_path / "whole"))
    with columba.Client("ann", keyspace="copy") as copy:
        assert copy.conversation(room).encryption == "encrypted"
        assert [message.text for message in copy.history(room)] == ["before"]


def test_a_newcomer_gets_shared_messages_and_their_files(device, room, tmp_path):
    ann, ben, cy = device("ann"), device("ben"), device("cy")
    ann.create_conversation(room, [ben.user])
    say(ann, room, "private")
    ann.allow_sharing(room, True, text="shareable")
    (tmp_path / "map").write_bytes(b"north")
    say(ann, room, "the map", media_url=ann.upload(tmp_path / "map", conversation=room))
    ann.add_members(room, [cy.user])
    assert [ben.receive(60).text for _ in range(3)] == ["private", "shareable", "the map"]
    assert ben.share_history(room, cy.user, limit=1, text="for Cy") == 1
    assert cy.receive(60).text == "for Cy"
    assert [entry.allows_sharing for entry in cy.inbox()] == [True]
    shared = next(message for view in cy.watch(room, timeout=60) for message in view.messages
                  if message.text == "the map")
    assert shared.sender == ann.user
    assert cy.download(shared, tmp_path / "cy").read_bytes() == b"north"
    assert [text for text in texts(cy, room) if text] == ["the map", "for Cy"]


def test_plain_needs_the_applications_consent(cluster, device, room):
    ann, ben, bot = device("ann"), device("ben"), device("bot", trust_plain=True)
    ann.create_conversation(room, [ben.user], encryption="plain")
    ann.add_members(room, [bot.user])
    say(bot, room, "trusted")
    say(ann, room, "chosen")
    with pytest.raises(columba.Error, match="set to plain"):
        say(ben, room, "secret")
    ben.allow_plain(room)
    ben.edit(say(ben, room, "aloud"), "allowed")
    ben.flush()
    stored = [each.text for each in cluster.client().history(room)]
    assert stored == ["allowed", "chosen", "trusted"]
    bot.allow_plain(room, False)
    with pytest.raises(columba.Error, match="set to plain"):
        say(bot, room, "secret")


def test_the_nodes_cannot_undo_encryption(cluster, device, room, eventually):
    ann, bot = device("ann", trust_plain=True), device("bot", trust_plain=True)
    # Neither device may change the settings, so the conversation keeps none.
    cluster.client().as_user("staff").create_conversation(room, [ann.user, bot.user])
    say(ann, room, "one")
    assert bot.receive(60).encrypted
    cluster.client().update_conversation(room, encryption="plain", title="now plain")
    for member in ann, bot:
        eventually(lambda member=member: member.inbox()[0].title == "now plain")
        with pytest.raises(columba.Error, match="NOT_ALLOWED"):
            say(member, room, "leak")
        with pytest.raises(columba.Error, match="already encrypted"):
            member.allow_plain(room)
    assert len(list(cluster.client().history(room))) == 1


def test_a_rejected_send_changes_nothing(cluster, device, room, eventually):
    ann, ben = device("ann"), device("ben")
    cluster.client().as_user(ann.user).create_conversation(room, [ben.user])
    ann.update_conversation(room, may_send="admins")
    with pytest.raises(columba.Error, match="NOT_ALLOWED"):
        say(ben, room, "rejected")
    ann.update_conversation(room, may_send="all")
    ben.allow_plain(room)
    ben.edit(say(ben, room, "plane"), "plain")
    ben.flush()
    assert [each.text for each in cluster.client().history(room)] == ["plain"]
    say(ann, room, "encrypted")
    eventually(lambda: "encrypted" in texts(ben, room))
    eventually(lambda: "encrypted ann" in story(ben, room))
    say(ben, room, "leak")
    assert "leak" not in cluster.run("columba", "history", room)


def test_a_group_shows_its_story(device, room, eventually):
    ann, ben, cy = device("ann"), device("ben"), device("cy")
    ann.create_conversation(room, [ben.user], title="Old")
    numbers = [say(ann, room, text) for text in "abc"]
    ann.delete(numbers[1])
    ann.flush()
    ann.add_members(room, [cy.user])
    eventually(lambda: story(cy, room, fetch=True) == ["earlier", "joined ann cy"])
    assert [each.encrypted for each in cy.history(room) if each.problem] == [True, True]
    with pytest.raises(columba.Error, match="already encrypted"):
        cy.allow_plain(room)

    say(ann, room, "d")
    eventually(lambda: "d" in texts(ben, room))
    ann.remove_members(room, [ben.user])
    ann.update_conversation(room, title="Old", may_add="admins")
    ann.update_conversation(room, title="New", encryption="encrypted")
    later = ["joined ann cy", "d", "left ann ben", "renamed ann"]
    eventually(lambda: story(cy, room) == ["earlier", *later], lambda: story(cy, room))
    eventually(lambda: story(ann, room) == ["created ann ann ben", "a", "", "c", *later])
    eventually(lambda: cy.history(room, with_story=True)[0].story.title == "New")
    left = cy.history(room, with_story=True)[1]
    for around in left.id, left.number:
        assert story(cy, room, limit=3, around=around) == later[1:4]
    assert not any(each.story for each in cy.history(room))


def test_a_deleted_message_is_not_an_earlier_one(device, room):
    ann, ben = device("ann"), device("ben")
    ann.create_conversation(room, [ben.user], encryption="plain")
    numbers = [say(ann, room, text) for text in "ab"]
    ann.delete(numbers[0])
    ann.flush()
    ann.update_conversation(room, encryption="encrypted")
    say(ann, room, "c")
    assert [row for row in story(ann, room) if " " not in row] == ["", "b", "c"]


def test_a_file_leaves_with_its_last_message(device, room, tmp_path, eventually):
    def cached():
        with closing(sqlite3.connect(f"file:{tmp_path}/ben/store?mode=ro", uri=True)) as store:
            return store.execute("SELECT count(DISTINCT file) FROM chunk").fetchone()[0]

    ann, ben = device("ann"), device("ben")
    ann.create_conversation(room, [ben.user], encryption="encrypted")
    urls = []
    for name in "deleted", "hidden", "cleared":
        (tmp_path / name).write_text(name)
        urls.append(ann.upload(tmp_path / name))
    sent = [say(ann, room, "photo", media_url=url) for url in [urls[0], *urls]]
    received = [ben.receive(60) for _ in sent]
    for message in received[1:]:
        ben.download(message, tmp_path / "ben")
    for count, number in enumerate(sent[:2], 1):
        assert cached() == 3
        ann.delete(number)
        eventually(lambda count=count: texts(ben, room).count("") == count)
    assert cached() == 2
    ben.delete(received[2].number, for_me=True)
    eventually(lambda: cached() == 1)
    ben.clear(room)
    assert cached() == 0


def test_an_erased_user_leaves_devices_that_opt_in(cluster, device, room, eventually):
    eve, keeper = device("eve"), device("keeper")
    places = {"group": room, "left": f"{room} left"}
    readers = {name: device(name, allow_moderation=True) for name in ["direct", *places]}
    for name, conversation in places.items():
        eve.create_conversation(conversation, [readers[name].user, keeper.user])
        say(eve, conversation, "forget me")
    eve.send("forget me", to_user=readers["direct"].user)
    eve.flush()
    eve.remove_members(places["left"], [eve.user])
    places["direct"] = columba.direct(eve.user, readers["direct"].user)
    for reader in *readers.values(), keeper, keeper:
        assert reader.receive(60).text == "forget me"

    cluster.client().erase_user(eve.user, messages=True)
    for name, reader in readers.items():
        eventually(lambda reader=reader: not reader.search("forget"))
        rows = reader.history(places[name], with_story=True)
        assert [row.sender for row in rows if not row.story] == ["(erased)"]
        assert "eve" not in " ".join(story(reader, places[name]))
    eventually(lambda: story(keeper, room)[-1] == "left")
    assert texts(keeper, room) == ["forget me"]


def test_an_erasure_reaches_a_left_group(cluster, device, room, eventually, tmp_path):
    eve, ben = device("eve"), device("ben", allow_moderation=True)
    eve.create_conversation(room, [ben.user])
    say(eve, room, "forget me")
    assert ben.receive(60).text == "forget me"
    eve.remove_members(room, [ben.user])
    cluster.client().create_conversation(f"{room} silent", [eve.user, ben.user])
    cluster.client().as_user(ben.user).send("anyone?", to=f"{room} silent")
    eventually(lambda: eve.search("anyone"))
    assert ben.search("forget")
    ben.close()  # until the nodes no longer know the name
    cluster.client().erase_user(eve.user, messages=True)
    with columba.Device(ben.user, tmp_path / "ben", allow_moderation=True, plain_files=True) as ben:
        eventually(lambda: not ben.search("forget"))
