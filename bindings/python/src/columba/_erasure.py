"""Erasure of users and conversations."""

from typing import Literal

from ._connection import Connection
from ._interface import operation
from ._native import CData, lib, struct, to_bytes

POLL_S = 0.2

State = Literal["none", "pending", "complete"]
STATES: tuple[State, ...] = ("none", "pending", "complete")


def copy_state(future: CData) -> State:
    return STATES[int(lib.columba_future_erase_state(future))]


def copy_cursor(future: CData) -> bytes | None:
    progress = lib.columba_future_erase(future)
    return None if progress.is_done else to_bytes(progress.cursor, progress.cursor_bytes)


class Erasure(Connection):
    async def _erase(self, **subject: object) -> None:
        cursor = None
        while True:
            order = struct("erase_order", cursor=cursor, **subject)
            if (cursor := await self._fetch(copy_cursor, lib.columba_erase, order)) is None:
                return
            await self._driver.sleep(POLL_S)

    @operation
    async def erase_user(self, user: str, *, messages: bool = False) -> None:
        """Permanently erases a user and, with `messages`, what they sent.

        It needs an operator identity and every node, and returns when each node has compacted its
        store. After any error, repeat it. IN_USE: another erasure is running.
        """
        await self._erase(user=user, with_messages=messages)

    @operation
    async def erase_conversation(self, conversation: str) -> None:
        """Permanently erases a conversation, as erase_user() does a user."""
        await self._erase(conversation=conversation)

    @operation
    async def submit_erasure(
        self, *, user: str | None = None, conversation: str | None = None, messages: bool = False
    ) -> None:
        """Hides a user or a conversation, and queues the rest of its permanent erasure.

        It needs an operator identity. After any error, repeat it.
        """
        order = struct("erase_order", user=user, conversation=conversation, with_messages=messages)
        await self._fetch(copy_state, lib.columba_erase_submit, order)

    @operation
    async def erasure_state(
        self, *, user: str | None = None, conversation: str | None = None, messages: bool = False
    ) -> State:
        """Returns the state of the latest submit_erasure() with these arguments."""
        order = struct("erase_order", user=user, conversation=conversation, with_messages=messages)
        return await self._fetch(copy_state, lib.columba_erase_status, order)
