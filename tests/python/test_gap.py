"""A device store that has missed events agrees with the nodes again."""

import sqlite3
from contextlib import ExitStack, closing

import columba
import pytest

FILLERS = 230  # more than one request compares


@pytest.fixture
def install(cluster, tmp_path, request):
    with ExitStack() as stack:
        def open_device(who, folder):
            user = f"{who} of {request.node.name}"
            opened = stack.enter_context(columba.Device(
                user, tmp_path / folder, token=cluster.token(user), timeout=60, plain_files=True))
            opened.connect()
            return opened

        yield open_device


def miss_events(install, tmp_path):
    """The nodes drop the events that another store of the device confirms, and report a gap."""
    store, saved = tmp_path / "laptop/store", tmp_path / "saved"
    with closing(sqlite3.connect(store)) as file, closing(sqlite3.connect(saved)) as copy:
        file.backup(copy)
    install("ben", "laptop").close()
    with closing(sqlite3.connect(store)) as file, closing(sqlite3.connect(saved)) as copy:
        copy.backup(file)
        with file:
            file.execute("UPDATE owner SET cursor = x'00'")


def test_texts_that_no_list_shows_go_after_a_gap(cluster, install, tmp_path, eventually):
    ann, phone, laptop = install("ann", "ann"), install("ben", "phone"), install("ben", "laptop")
    phone.link(laptop.name, laptop.person().digits)
    backend = cluster.client().as_user(ann.user)
    ann.create_conversation("gap secret", [phone.user], encryption="encrypted")
    for room in ("gap open", "gap rejoined"):
        backend.create_conversation(room, [phone.user], encryption="plain")
    backend.update_conversation("gap rejoined", history_from="joining")
    withdrawn, _, _ = (ann.send(text, to="gap secret") for text in ("withdrawn", "hidden", "kept"))
    ann.flush()
    boring, retracted, typo = (backend.send(text, to="gap open")
                               for text in ("boring", "retracted", "typo"))
    for _ in range(FILLERS):
        backend.send("filler", to="gap open")
    backend.send("earlier", to="gap rejoined")
    words = ["withdrawn", "hidden", "kept", "boring", "retracted", "typo", "mended", "earlier"]

    def found(device):
        return {word for word in words if device.search(word)}

    eventually(lambda: found(phone) == found(laptop) == set(words) - {"mended"})
    eventually(lambda: len(laptop.search("filler", limit=1000)) == FILLERS)
    laptop.close()

    ann.delete(withdrawn)
    phone.delete(phone.search("hidden")[0].number, for_me=True)
    ann.flush()
    phone.flush()
    cluster.client().as_user(phone.user).delete("gap open", boring, for_me=True)
    backend.delete("gap open", retracted)
    backend.edit("gap open", typo, "mended")
    backend.remove_members("gap rejoined", [phone.user])
    backend.add_members("gap rejoined", [phone.user])
    eventually(lambda: found(phone) == {"kept", "mended", "earlier"})
    miss_events(install, tmp_path)

    laptop = install("ben", "laptop")
    eventually(lambda: found(laptop) == {"kept", "mended", "earlier"}, lambda: found(laptop))
    assert len(laptop.search("filler", limit=1000)) == FILLERS
