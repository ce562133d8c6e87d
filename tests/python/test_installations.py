"""Installations that share a name, replace a lost one, or are not linked."""

from contextlib import ExitStack

import columba
import pytest


@pytest.fixture
def room(request):
    return request.node.name.removeprefix("test_")


@pytest.fixture
def install(cluster, tmp_path, room):
    with ExitStack() as stack:
        def open_device(who, folder=None, **options):
            user = f"{who} of {room}"
            opened = stack.enter_context(columba.Device(
                user, tmp_path / (folder or who), token=cluster.token(user), timeout=60,
                plain_files=True, **options))
            opened.connect()
            return opened

        yield open_device


def say(sender, room, text):
    number = sender.send(text, to=room)
    sender.flush()
    return number


def test_each_installation_names_itself_and_keeps_that_name(install):
    first, second = install("ann"), install("ann", "other")
    assert first.name != second.name
    first.close()
    assert install("ann").name == first.name


def test_a_folder_keeps_the_name_that_its_files_have(install):
    install("ann", name="laptop").close()
    assert install("ann").name == "laptop"


def test_an_unlinked_namesake_costs_the_linked_device_nothing(install, room):
    ann, phone = install("ann"), install("ben", name="phone")
    install("ben", "namesake", name="phone")
    ann.create_conversation(room, [phone.user])
    say(ann, room, "agenda")
    assert phone.receive(20).text == "agenda"
    assert phone.status().state == "live"


@pytest.mark.parametrize("name", ["phone", "tablet"])
@pytest.mark.parametrize("step", ["link", "reset"])
def test_a_new_installation_says_that_it_needs_a_link(install, room, eventually, name, step):
    ann, old = install("ann"), install("ben", name="phone")
    laptop = install("ben", "laptop")
    old.link(laptop.name, laptop.person().digits)
    old.close()
    new = install("ben", "new", name=name)
    status = new.status()
    assert status.state == "needs_link"
    assert "link it" in status.error.text and "reset" in status.error.text
    if step == "link":
        laptop.link(name, new.person().digits)
    else:
        new.reset_devices()
    ann.create_conversation(room, [new.user])
    say(ann, room, "welcome back")
    assert new.receive(20).text == "welcome back"
    eventually(lambda: new.status() == columba.Status("live", 0, 0, None), new.status)


def test_no_receipt_is_sent_for_a_text_that_was_not_decrypted(cluster, install, room, eventually):
    ann, lost = install("ann"), install("ben")
    ann.create_conversation(room, [lost.user])
    lost.close()
    new = install("ben", "new")
    say(ann, room, "unreadable")
    secret = ann.history(room)[0].id
    # Receipts leave in order, so one for a later, plain conversation shows that none is pending.
    backend, later = cluster.client().as_user(ann.user), f"{room} later"
    backend.create_conversation(later, [new.user])

    eventually(lambda: new.history(room))
    new.mark_read(room)
    plain = backend.send("plain", to=later)
    eventually(lambda: backend.receipts(later, plain) == {new.user: "delivered"})
    new.mark_read(later)
    eventually(lambda: backend.receipts(later, plain) == {new.user: "read"})
    assert backend.receipts(room, secret) == {new.user: "sent"}


def test_an_operator_removes_a_lost_only_device(cluster, install, room, tmp_path, eventually):
    ann, lost = install("ann"), install("ben")
    ann.create_conversation(room, [lost.user])
    say(ann, room, "before")
    lost.close()
    identity = tmp_path / "identity"
    with columba.Client(lost.user, identity=cluster.token(lost.user)) as client:
        identity.write_text(client.redeem_token())
    identity.chmod(0o600)
    cluster.run("columba", "--identity", str(identity), "secure", "unlink-all", lost.user,
                "--device", "helpdesk", "--keys", str(tmp_path / "helpdesk"))
    ann.send("after", to=room)
    eventually(lambda: "no encrypting device" in str(ann.history(room)[0].failure),
               lambda: ann.history(room))
    assert ann.person(lost.user).devices == []
    new = install("ben", "new")
    new.reset_devices()
    assert new.receive(60).text == "after"


def test_a_lost_store_reports_that_its_backup_has_stopped(cluster, eventually, tmp_path):
    def ida(**options):
        return columba.Device("ls-ida", tmp_path, plain_files=True, timeout=60, **options)

    def is_reported(device):
        return any("recovery key" in notice.text for notice in device.notices())

    cluster.device("ls-joe")
    with ida(token=cluster.token("ls-ida")) as device:
        device.connect()
        device.create_conversation("ls-notes", ["ls-joe"])
        device.send("mine", to="ls-notes")
        device.flush()
        key = device.create_archive()
        device.sync_archive()
        assert not is_reported(device)
    (tmp_path / "store").unlink()

    with ida() as device:
        device.connect()
        eventually(lambda: is_reported(device))
        with pytest.raises(columba.Error, match="NOT_FOUND.*enter the recovery key"):
            device.sync_archive()
        device.join_archive(key)
        device.sync_archive()
        assert [message.text for message in device.history("ls-notes")] == ["mine"]
        eventually(device.archive_is_current)


def test_a_reset_device_gets_earlier_messages_once_the_sender_approves(cluster, eventually):
    kim, lost = cluster.device("rs-kim"), cluster.device("rs-leo", "lost")
    kim.create_conversation("rs-plans", ["rs-leo"])
    kim.send("earlier", to="rs-plans")
    assert lost.receive(60).text == "earlier"
    lost.close()
    new = cluster.device("rs-leo", "new")
    new.reset_devices()
    kim.send("later", to="rs-plans")
    assert new.receive(60).text == "later"

    def bodies():
        return [message.body for message in new.history("rs-plans", fetch=True)]

    eventually(lambda: bodies() and any("approve" in notice.text for notice in kim.notices()))
    assert b"earlier" not in bodies()
    kim.resend("rs-leo")
    eventually(lambda: bodies() == [b"later", b"earlier"], bodies)
