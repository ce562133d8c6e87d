"""Threads, from the nodes and from a device's store."""

import asyncio
from collections.abc import Callable

import columba
import pytest
from columba.testing import Cluster


def test_a_client_pages_through_a_thread(cluster: Cluster) -> None:
    async def main() -> None:
        async with columba.AsyncClient(timeout=60) as service:
            ann = service.as_user("th-ann")
            await ann.create_conversation("th", ["th-ben"])
            parent = await ann.send("parent", to="th")
            gone, *replies = sorted(await asyncio.gather(
                *(ann.send("reply", to="th", reply_to=parent) for _ in range(205))))
            await ann.send("nested", to="th", reply_to=replies[-1])
            await ann.delete("th", gone)
            assert [m.id async for m in ann.replies("th", parent, oldest_first=True)] == replies
            newest = ann.replies("th", parent, limit=2, reply_counts=True)
            assert [m.reply_count async for m in newest] == [1, 0]
            first = await anext(ann.history("th", oldest_first=True, limit=1, reply_counts=True))
            assert (first.reply_count, first.reply_count_at_least) == (204, False)
            with pytest.raises(columba.Error, match="NOT_A_MEMBER"):
                await anext(service.as_user("th-eve").replies("th", parent))

    asyncio.run(main())


def test_an_encrypted_thread(cluster: Cluster, eventually: Callable) -> None:
    cy, di = cluster.device("th-cy"), cluster.device("th-di")
    number = cy.send("parent", to_user=di.user)
    parent = di.receive(60)
    room = parent.conversation
    first = di.reply(parent, "one")
    di.send("aside", to=room)
    di.reply(parent, "two")
    eventually(lambda: [m.text for m in cy.replies(number)] == ["two", "one"])
    di.delete(first)
    eventually(lambda: cy.history(room)[-1].reply_count == 1)
    cy.clear(room)
    assert cy.history(room) == []
    cy.flush()
    assert [m.text for m in di.replies(parent.number)] == ["two"]
