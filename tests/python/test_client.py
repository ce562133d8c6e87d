import asyncio
import gc
import os
import pickle
import time
from concurrent.futures import ThreadPoolExecutor

import columba
import pytest


def test_a_name_is_created_once_unless_the_caller_joins(cluster):
    eve, backend = cluster.client("eve"), cluster.client()
    name = eve.create_conversation(None, ["ida"])
    assert name != eve.create_conversation(None, ["ida"])
    with pytest.raises(columba.Error, match="ALREADY_EXISTS"):
        backend.create_conversation(name, ["ida", "joe"])
    assert backend.create_conversation(name, ["joe"], join=True) == name
    assert {member.name for member in backend.members(name)} == {"ida", "joe", "eve"}


def test_a_whole_chat(cluster, eventually):
    ann = cluster.client("ann")
    ben = ann.as_user("ben")
    ann.create_conversation("garden", ["ben", "cy"])
    ann.update_conversation("garden", title="Our garden", may_add="admins", retention=0)
    first = ann.send("héllo 🌱", to="garden", mentions=["ben"], ttl=3600)
    second = ann.send(b"\0\xff", to="garden", reply_to=first, media_url="file:a")
    eventually(lambda: [(e.title, e.unread) for e in ben.inbox()] == [("Our garden", 2)])
    assert next(ben.inbox()).last_message.id == second
    new, old = ben.history("garden")
    assert (new.body, new.text, new.reply_to) == (b"\0\xff", "\0\ufffd", first)
    assert (old.sender, old.text, old.mentions) == ("ann", "héllo 🌱", [columba.user_id("ben")])
    assert (old.expires_at - old.created_at).total_seconds() == 3600

    ben.typing("garden")
    ben.mark_read("garden")
    eventually(lambda: ann.receipts("garden", first) == {"ben": "read", "cy": "sent"})
    ann.edit("garden", first, "hello")
    ben.react("garden", first, "👍")
    ann.delete("garden", second)
    new, old = ben.history("garden")
    assert new.deleted
    assert (old.text, old.edited, old.reactions) == ("hello", True, {columba.user_id("ben"): "👍"})

    with pytest.raises(columba.Error, match="NOT_ALLOWED"):
        ben.add_members("garden", ["di"])
    ann.set_role("garden", "ben", "admin")
    ben.add_members("garden", ["di"])
    ben.remove_members("garden", ["cy"])
    roles = [(member.name, member.role) for member in ann.members("garden")]
    assert roles == [("ann", "owner"), ("ben", "admin"), ("di", "member")]


def test_nodes_check_the_acting_user(cluster):
    client = cluster.client()
    sent = client.as_user("al").send("private", to_user="bo")
    conversation, eve = columba.direct("al", "bo"), client.as_user("eve")
    assert [message.id for message in client.history(conversation)] == [sent]
    for call in (lambda: list(eve.history(conversation)), lambda: eve.receipts(conversation, sent)):
        with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION|NOT_A_MEMBER"):
            call()


def test_a_client_with_a_users_own_identity(cluster):
    with columba.Client("own", identity=cluster.token("own"), timeout=60) as new:
        identity = new.redeem_token()
    with columba.Client("own", identity=identity, timeout=60) as client:
        client.renew_identity(identity)
        client.send("mine", to_user="other")
        with pytest.raises(columba.Error, match="FORBIDDEN"):
            client.as_user("other").send("forged", to_user="own")


def test_concurrent_tasks_and_paging(cluster, eventually):
    async def main():
        async with columba.AsyncClient("pat", timeout=60) as pat:
            await pat.create_conversation("long", [f"u{i}" for i in range(1100)])
            assert len(await pat.members("long")) == 1101
            ids = sorted(await asyncio.gather(*(pat.send(str(i), to="long") for i in range(230))))
            assert [m.id async for m in pat.history("long", oldest_first=True)] == ids
            assert [m.id async for m in pat.history("long", limit=205)] == ids[::-1][:205]
            await asyncio.gather(*(pat.send("hi", to_user=f"u{i}") for i in range(105)))

    asyncio.run(main())
    pat = cluster.client("pat")
    eventually(lambda: len({entry.conversation for entry in pat.inbox()}) == 106)


def test_threads_share_a_client(cluster):
    client = cluster.client("tom")
    client.create_conversation("threads", ["tia"])
    with ThreadPoolExecutor(8) as pool:
        ids = list(pool.map(lambda i: client.send(str(i), to="threads"), range(100)))
    assert {m.id: int(m.text) for m in client.history("threads")} == {
        sent: i for i, sent in enumerate(ids)}


def test_a_failed_send_can_be_repeated(columba_cluster):
    client = columba_cluster.client("ann")
    with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION") as caught:
        client.send("once", to="later")
    error = pickle.loads(pickle.dumps(caught.value))
    client.create_conversation("later", ["ben"])
    for _ in range(2):
        client.send("once", to="later", message_id=error.message_id)
    with columba.Client(timeout=60) as by_environment:
        assert [m.id for m in by_environment.history("later")] == [error.message_id]


def test_a_send_that_is_repeated_late_goes_to_the_end(cluster):
    client = cluster.client("lotte")
    with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION") as caught:
        client.send("late", to="moving")
    client.create_conversation("moving", ["lars"])
    newer = client.send("newer", to="moving")
    time.sleep(2.5)  # the age at which an id is late
    (moved,) = {client.send("late", to="moving", message_id=caught.value.message_id) for _ in "12"}
    assert [m.id for m in client.history("moving")] == [moved, newer]


@pytest.mark.parametrize("call, error, words", [
    (lambda c: c.send("x", to="a\0b"), ValueError, "NUL"),
    (lambda c: c.send("x", to="\ud800"), ValueError, "surrogates"),
    (lambda c: c.send("x"), columba.Error, "INVALID"),
    (lambda c: c.send("x", to=5), TypeError, "to cannot be of type int"),
    (lambda c: c.send(None, to="a"), TypeError, "str or bytes"),
    (lambda c: c.send("x" * 70000, to="a"), columba.Error, "TOO_LARGE"),
    (lambda c: c.send("x", to="a", ttl=-1), ValueError, "out of range"),
    (lambda c: c.delete("a", "id"), TypeError, "UUID"),
    (lambda c: c.delete("a", None), TypeError, "UUID"),
    (lambda c: c.add_members("a", "ben"), TypeError, "list of users"),
    (lambda c: c.set_role("a", "ben", "king"), ValueError, "king"),
    (lambda c: list(c.history("a", limit=-1)), ValueError, "out of range"),
    (lambda c: c.as_user(None), ValueError, "user's name"),
    (lambda c: columba.Client().send("x", to="a"), ValueError, "needs a user"),
    (lambda c: columba.Client(timeout=float("nan")), ValueError, "timeout"),
    (lambda c: columba.Client(contacts="127.0.0.1:port"), columba.Error, "INVALID"),
    (lambda c: columba.Client(identity_file="missing"), columba.Error, "missing"),
])
def test_bad_input(cluster, call, error, words):
    with cluster.client("ann") as client, pytest.raises(error, match=words):
        call(client)


def test_a_view_keeps_its_client_open_until_it_is_closed(cluster):
    view = columba.Client(timeout=60).as_user("vi")
    gc.collect()
    view.connect()
    view.close()
    view.close()
    with pytest.raises(columba.Error, match="closed"):
        view.connect()


def test_a_forked_child_gets_an_error_and_leaves_the_parent_alone(cluster):
    client = cluster.client("fay")
    client.connect()
    child = os.fork()
    if child == 0:
        try:
            with client, pytest.raises(columba.Error, match="parent process"):
                client.connect()
            os._exit(0)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0
    client.send("still here", to_user="flo")


def test_an_async_client_survives_cancellation_and_its_first_loop(cluster):
    client = columba.AsyncClient("cat", timeout=60)

    async def cancel_then_send():
        task = asyncio.create_task(client.send("maybe", to_user="col"))
        for _ in range(2):
            await asyncio.sleep(0)
        assert task.cancel()
        return await client.send("surely", to_user="col")

    assert asyncio.run(cancel_then_send()) < asyncio.run(cancel_then_send())
    asyncio.run(client.close())


def test_a_moderator_deletes_without_being_a_member(cluster):
    spam = cluster.client("spammer").send("spam", to_user="victim")
    conversation, moderator = columba.direct("spammer", "victim"), cluster.client("moderator")
    with pytest.raises(columba.Error):
        moderator.as_user("victim").delete(conversation, spam, as_moderator=True)
    moderator.delete(conversation, spam, as_moderator=True)
    assert next(cluster.client("victim").history(conversation)).deleted


@pytest.mark.parametrize("count", [4, 1100])
def test_all_reactions_are_counted(cluster, eventually, count):
    star, room = cluster.client("star"), f"stage-{count}"
    fans = [f"fan-{n}" for n in range(count)]
    star.create_conversation(room, fans[:100])
    for first in range(100, count, 100):
        star.add_members(room, fans[first : first + 100])
    message = star.send("hello", to=room)
    for n, fan in enumerate(fans):
        star.as_user(fan).react(room, message, "+-"[n % 2])
    eventually(lambda: next(star.history(room)).reaction_counts == dict.fromkeys("+-", count // 2))
