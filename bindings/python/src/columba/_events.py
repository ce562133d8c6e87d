"""A user's events, for a client. A Device's store consumes its events itself."""

import time
from collections.abc import AsyncIterator, Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Literal
from uuid import UUID

from ._account import Account
from ._connection import names
from ._driver import log
from ._interface import stream
from ._models import Message, enum_name, items, to_message, to_time
from ._native import CData, Error, c_string, lib, open_handle, struct, to_optional_uuid, to_str

RETRY_S = 0.5
WITH_MESSAGE = {"message", "deleted", "edited", "reaction", "column", "pinned", "unpinned"}


@dataclass(frozen=True)
class Membership:
    """`users` names up to 100 of the `total` affected. After "settings", reload conversation()."""

    kind: Literal["added", "removed", "role", "settings"]
    users: list[str]
    total: int


@dataclass(frozen=True)
class Event:
    """The types are those of the HTTP API, in lower case, and these:

    "column": `actor` changed a column of `message`. "online", "offline": the watched `actor` was
    last seen `at`. "caught_up": further events are live. "other": reload the conversation.
    """

    type: Literal[
        "message", "deleted", "edited", "reaction", "column", "pinned", "unpinned", "hidden",
        "marker", "delivered", "read", "typing", "members", "joined", "left", "channel",
        "inbox_updated", "cleared", "online", "offline", "unfollowed", "gap", "caught_up", "other",
    ]
    conversation: str | None = None
    message_id: UUID | None = None
    message: Message | None = None
    actor: str | None = None
    own: bool = False
    change_id: UUID | None = None
    at: datetime | None = None
    membership: Membership | None = None


def to_membership(c: CData) -> Membership:
    return Membership(enum_name("membership_kind", c.kind),
                      list(map(to_str, items(c.users, c.user_count))), c.total)


def to_event(c: CData) -> Event:
    kind = enum_name("session_event_type", c.type)
    message = to_message(c.message, to_str(c.name)) if kind in WITH_MESSAGE else None
    is_about_user = kind in ("members", "joined", "left")
    return Event(
        type="inbox_updated" if kind == "chosen" else kind,
        conversation=to_str(c.name) or None,
        message_id=None if is_about_user else to_optional_uuid(c.message.id),
        message=message,
        actor=message.sender if message and kind == "message" else to_str(c.by) or None,
        own=c.is_own,
        change_id=to_optional_uuid(c.change),
        at=to_time(c.at_ms) if c.at_ms else None,
        membership=to_membership(c.membership) if c.membership else None,
    )


def copy_page(future: CData) -> tuple[list[Event], bool]:
    page = lib.columba_future_session(future)
    return list(map(to_event, items(page.events, page.count))), page.is_complete


def watch_all(session: CData, users: Iterable[str]) -> None:
    for user in names(users):
        if code := lib.columba_session_watch(session, c_string(user)):
            raise Error(to_str(lib.columba_error_name(code)),
                        f"cannot watch {user!r}: give up to {lib.COLUMBA_WATCHED_MAX} valid names")


class Events(Account):
    async def _next_page(self, session: CData, deadline: float) -> tuple[list[Event], bool] | None:
        """None: the deadline has passed. A failure that lasts until then is raised."""
        failure = None
        while (left := deadline - time.monotonic()) > 0:
            future = lib.columba_session_next(session, self._call)
            try:
                return await self._driver.result(future, copy_page, left)
            except TimeoutError:
                return None
            except Error as error:
                if not error.retryable:
                    raise
                if failure is None:
                    log.warning("cannot receive events, retrying: %s", error)
                failure = error
            await self._driver.sleep(RETRY_S)
        if failure:
            raise failure
        return None

    @stream
    async def events(self, device: str, *, watch: Iterable[str] = (),
                     timeout: float | None = None) -> AsyncIterator[Event]:
        """Iterates over all of the user's events, until none comes for `timeout` seconds.

        The nodes remember how far `device` has read; a new one starts at "caught_up". Stored events
        arrive at least once. A second loop for the same device ends the first with DISPLACED.
        `watch` names users whose presence is reported.
        """
        patience = float("inf") if timeout is None else timeout
        session = open_handle(lib.columba_session_open, self._driver.client,
                              struct("session_new", user=self._sender(), device=device))
        with self._driver.owning(session, lib.columba_session_destroy):
            watch_all(session, watch)
            is_live, deadline = False, time.monotonic() + patience
            while page := await self._next_page(session, deadline):
                events, is_complete = page
                if is_complete and not is_live:
                    is_live = True
                    events.append(Event("caught_up"))
                for event in events:
                    yield event
                    deadline = time.monotonic() + patience
            if not is_live:
                raise Error("TIMEOUT", f"the device has not caught up within {timeout} s")
            await self._finish(lib.columba_session_close(session, self._call))
