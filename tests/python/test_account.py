"""Pins, contact rules, inbox settings, devices and events."""

import asyncio
import contextlib
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path

import columba
import pytest
from columba import MessageType
from columba.testing import Cluster


def first(events: Iterator[columba.Event], kind: str) -> columba.Event:
    return next(event for event in events if event.type == kind)


def test_a_client_gets_each_kind_of_event(cluster: Cluster) -> None:
    ida, jon = map(cluster.client().as_user, ["ev-ida", "ev-jon"])
    events = jon.events("server", watch=["ev-ida"], timeout=60)
    assert {next(events).type, next(events).type} == {"caught_up", "offline"}
    ida.create_conversation("ev", ["ev-jon", "ev-kim"])
    assert first(events, "joined").conversation == "ev"
    photo = ida.send("look", to="ev", type=MessageType.IMAGE)
    event = first(events, "message")
    assert (event.actor, event.message_id, event.message.type) == ("ev-ida", photo, 2)
    other = ida.send("text", to="ev")
    ida.edit("ev", photo, "see")
    assert first(events, "edited").message.text == "see"
    ida.react("ev", photo, "+")
    assert first(events, "reaction").message.reaction_counts == {"+": 1}
    ida.set_column("ev", photo, "score", b"\0")
    assert first(events, "column").message.columns == {"score": b"\0"}
    ida.pin("ev", photo)
    assert first(events, "pinned").message.pinned
    for only in {"only_pinned": True}, {"type": MessageType.IMAGE}:
        assert [message.id for message in jon.history("ev", **only)] == [photo]
    ida.as_user("ev-kim").mark_delivered("ev", photo)
    assert ida.receipts("ev", photo)["ev-kim"] == "delivered"
    for kind, act in {"unpinned": lambda: ida.pin("ev", photo, False),
                      "marker": lambda: jon.mark_read("ev"),
                      "hidden": lambda: jon.delete("ev", other, for_me=True),
                      "deleted": lambda: ida.delete("ev", photo),
                      "inbox_updated": lambda: jon.update_inbox("ev", muted=True),
                      "members": lambda: ida.update_conversation("ev", history_from="joining"),
                      "left": lambda: ida.remove_members("ev", ["ev-jon"])}.items():
        act()
        assert first(events, kind).conversation == "ev"
    assert ida.conversation("ev").history_from == "joining"
    assert ida.presence("ev-jon").online and list(jon.devices()) == ["server"]
    jon.unlink("server")
    with pytest.raises(columba.Error, match="UNLINKED"):
        list(events)


def test_events_resume_and_can_be_cancelled(cluster: Cluster, eventually: Callable) -> None:
    def ends_when_idle() -> bool:
        with contextlib.suppress(columba.Error):  # a busy machine may not catch up in time
            return [event.type for event in lea.events("server", timeout=1)] == ["caught_up"]
        return False

    lea, max_ = cluster.client("ev-lea"), cluster.client("ev-max")
    eventually(ends_when_idle)
    max_.send("while away", to_user="ev-lea")

    async def main() -> None:
        seen = {}

        async def listen() -> None:
            async for event in client.events("server"):
                seen[event.type] = event

        async with columba.AsyncClient("ev-lea") as client, asyncio.timeout(60):
            task = asyncio.create_task(listen())
            while not {"typing", "message"} <= set(seen):
                max_.typing(columba.direct("ev-lea", "ev-max"))
                await asyncio.sleep(0.2)
            task.cancel()
            await client.connect()
        assert (seen["message"].message.text, seen["typing"].actor) == ("while away", "ev-max")

    asyncio.run(main())


def test_requests_blocks_and_settings(cluster: Cluster, eventually: Callable) -> None:
    nia, oz = map(cluster.client().as_user, ["rq-nia", "rq-oz"])
    room, until = columba.direct("rq-nia", "rq-oz"), datetime(2100, 1, 1, tzinfo=UTC)
    nia.set_default_contact_rule("asks")
    oz.send("hello", to_user="rq-nia")
    eventually(lambda: [entry.request for entry in nia.inbox("requests")] == [True])
    nia.accept_request(room)
    nia.update_inbox(room, pinned=True, archived=True, muted=until, draft="d", marked_unread=True)
    nia.update_inbox(room, archived=False)
    (entry,) = nia.inbox("pinned")
    assert (entry.muted_until, entry.draft, entry.marked_unread) == (until, "d", True)
    nia.block("rq-oz")
    assert nia.contact_rules() == {"": "asks", "rq-oz": "blocked"}
    with pytest.raises(columba.Error, match="NOT_ALLOWED"):
        oz.send("again", to=room)
    nia.block("rq-oz", False)
    oz.send("again", to=room)


def test_a_push_token_reaches_the_push_service(
    tmp_path: Path, eventually: Callable, monkeypatch: pytest.MonkeyPatch
) -> None:
    pushes, settings = tmp_path / "pushes", tmp_path / "extra.yaml"
    settings.write_text(f"push_command: cat >>{pushes}\n")
    monkeypatch.setenv("COLUMBA_CLUSTER_EXTRA", str(settings))
    with Cluster() as cluster:
        cluster.client("ann").set_push_token("phone", "ann's address")
        cluster.client("ben").send("hello", to_user="ann")
        eventually(lambda: pushes.exists() and "ann's address" in pushes.read_text())


def test_an_outsider_is_rejected(cluster: Cluster) -> None:
    pat, room = cluster.client("out-pat"), "out-room"
    pat.create_conversation(room, ["out-quin", "out-rob"])
    message = pat.send("ours", to=room)
    with columba.Client("out-eve", identity=cluster.token("out-eve")) as new:
        identity = new.redeem_token()
    with (columba.Client("out-eve", identity=identity) as eve,
          columba.Client("out-pat", identity=identity) as posing):
        for call in [lambda: eve.pin(room, message), lambda: eve.conversation(room),
                     lambda: eve.set_column(room, message, "a", "b"),
                     lambda: eve.mark_delivered(room, message), lambda: eve.accept_request(room),
                     lambda: eve.update_inbox(room, pinned=True), lambda: posing.block("x"),
                     lambda: posing.set_contact_rule("x", "allowed"), posing.contact_rules,
                     lambda: posing.set_default_contact_rule("asks"), posing.devices,
                     lambda: posing.set_push_token("d", "t"), lambda: posing.unlink("d"),
                     lambda: next(posing.events("d"))]:
            with pytest.raises(columba.Error, match="NOT_A_MEMBER|FORBIDDEN"):
                call()


def test_an_encrypted_device(cluster: Cluster, eventually: Callable) -> None:
    sam, tea = cluster.device("dv-sam"), cluster.device("dv-tea")
    room = columba.direct("dv-sam", "dv-tea")
    tea.set_default_contact_rule("asks")
    number = sam.send("look", to_user="dv-tea", type=MessageType.IMAGE)
    eventually(lambda: tea.inbox(requests=True))
    tea.accept_request(room)
    views = tea.watch(room, timeout=60)
    # The page can arrive before the event that decrypts its message.
    message = next(each for view in views for each in view.messages if not each.problem)
    assert (message.type, message.encrypted) == (MessageType.IMAGE, True)
    sam.edit(number, "see")
    assert any(view.messages[0].text == "see" for view in views)
    sam.pin(room, message.id)
    assert any(view.messages[0].pinned for view in views)
    eventually(lambda: sam.typing(room) or next(tea.watch(room)).typing == "dv-sam")
    tea.update_inbox(room, draft="secret", pinned=True)
    assert tea.inbox()[0].draft == "secret"
    on_nodes = cluster.client("dv-tea")
    eventually(lambda: [entry.draft for entry in on_nodes.inbox("pinned")] == [""])
    tea.block("dv-sam")
    eventually(lambda: tea.contact_rules().get("dv-sam") == "blocked")
    tea.close()
    with pytest.raises(columba.Error, match="CANCELLED"):
        next(views)
