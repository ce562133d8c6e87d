"""Erasure, by the procedure of `columbactl erase`: a task on one node after the other."""

import json
import unicodedata
from typing import Any

from ._connection import Connection
from ._interface import operation
from ._native import CData, Error, c_string, lib, to_str, to_uuid

POLL_S = 0.2
HINT_POLLS_MAX = 150  # a short outage's hints are delivered by then


def incomplete(reason: str) -> Error:
    error = Error("UNAVAILABLE", f"the erasure is incomplete, so repeat it: {reason}")
    error.retryable = True
    return error


def c_name(name: str) -> CData:
    """Nodes get only the name's hash, so they would report success for one that cannot exist."""
    if not name or not unicodedata.is_normalized("NFC", name):
        raise ValueError(f"expected a name in Unicode's form NFC, not {name!r}")
    return c_string(name)


class Erasure(Connection):
    _keyspace: str | None

    async def _admin(self, node: str | None, command: str, *arguments: str) -> Any:
        return await self._fetch(lambda future: json.loads(to_str(lib.columba_future_json(future))),
                                 lib.columba_admin, c_string(node), c_string(command),
                                 list(map(c_string, arguments)), len(arguments))

    async def _nodes(self) -> dict[str, str]:
        try:
            nodes = (await self._admin(None, "status"))["nodes"]
        except Error as error:
            if error.code != "NOT_SUPPORTED":
                raise
            raise Error("FORBIDDEN", "erasing needs an operator identity, and no as_user") from None
        for node in nodes:
            if node["state"] not in ("up", "suspect"):
                raise incomplete(f"{node['name']} is down")
        return {node["name"]: node["host_id"] for node in nodes}

    async def _wait_for_hints(self, node: str) -> None:
        """A hint holds text, and could deliver it to a node that has already been swept."""
        for _ in range(HINT_POLLS_MAX):
            if not (await self._admin(node, "hints", "list"))["nodes"]:
                return
            await self._driver.sleep(POLL_S)
        raise incomplete(f"{node} still has hints to deliver")

    async def _erase_on(self, node: str, order: list[str]) -> None:
        started = (await self._admin(node, "erase", *order))["task"]
        while (task := await self._admin(node, "tasks", "show", started))["state"] == "running":
            await self._driver.sleep(POLL_S)
        if task["state"] != "done":
            raise incomplete(f"the task on {node} has the state {task['state']}: "
                             f"{task.get('text')}")

    async def _erase(self, scope: str, subject: CData) -> None:
        order = [scope, str(to_uuid(subject)), *filter(None, [self._keyspace])]
        nodes = await self._nodes()
        for node in nodes:
            await self._wait_for_hints(node)
        for node in nodes:
            await self._erase_on(node, order)
        if await self._nodes() != nodes:
            raise incomplete("the cluster's nodes have changed")

    @operation
    async def erase_user(self, user: str, *, messages: bool = False) -> None:
        """Permanently erases a user and, with `messages`, what they sent.

        It needs an operator identity and every node, and returns when each node has compacted its
        store. After any error, repeat it. IN_USE: another erasure is running.
        """
        await self._erase("user-and-messages" if messages else "user",
                          lib.columba_user_id(c_name(user)))

    @operation
    async def erase_conversation(self, conversation: str) -> None:
        """Permanently erases a conversation, as erase_user() does a user."""
        await self._erase("conversation", lib.columba_conversation_id(c_name(conversation)))
