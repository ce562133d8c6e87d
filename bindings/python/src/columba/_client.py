"""The stateless client, for backends and scripts."""

import copy
from collections.abc import AsyncIterator, Iterable
from pathlib import Path
from typing import Literal, Self
from uuid import UUID

from ._connection import create_client, envelope
from ._erasure import Erasure
from ._events import Events
from ._files import Files
from ._interface import Async, Blocking, operation, stream
from ._jwt import Jwt, first_jwt
from ._models import (
    InboxEntry,
    Message,
    MessageType,
    items,
    to_inbox_entry,
    to_message,
)
from ._native import (
    CData,
    FilePath,
    c_body,
    c_bytes,
    c_enum,
    c_id,
    c_required_id,
    c_string,
    ffi,
    lib,
    struct,
    to_str,
    to_uuid,
)
from ._profiles import Profiles
from ._records import Records
from ._reports import Reports
from ._rows import Rows
from ._tables import Tables

PAGE_ROWS = 200


def copy_identity(future: CData) -> str:
    return to_str(lib.columba_future_identity(future))


class BaseClient(Events, Files, Profiles, Rows, Tables, Records, Erasure, Reports):
    def __init__(
        self,
        user: str | None = None,
        *,
        contacts: str | None = None,
        gateway: str | None = None,
        jwt: Jwt | None = None,
        device: tuple[str, str] | None = None,
        ca_file: FilePath | None = None,
        single_address: bool = False,
        identity_file: FilePath | None = None,
        identity: str | None = None,
        keyspace: str | None = None,
        key_file: FilePath | None = None,
        consistency: str = "default",
        timeout: float = 10,
    ) -> None:
        """Sends and reads as `user`, with its identity's permissions. It connects when needed.

        `contacts` is "HOST[:PORT],...", and `identity` the text of an identity file. Defaults come
        from COLUMBA_CONTACT, COLUMBA_IDENTITY and COLUMBA_KEYSPACE. With `key_file`, bodies are
        encrypted with that application key. `timeout` is per request, in seconds, with retries.

        With the URL of a `gateway`, it needs only `jwt`: a token, or a function that returns a
        fresh one and is called in a thread. `ca_file` has the PEM certificates to trust for the
        gateway. If the token names only the user, `device` is this installation's name and its
        secret of 22 to 128 random ASCII characters. Set `single_address` if the contacts are TCP
        load balancers.
        """
        self._owner: BaseClient | None = None
        self.user = user
        self._call = struct("call", consistency=c_enum("CONSISTENCY", consistency))
        self._driver = self._driver_type(create_client(
            contacts, timeout, identity_file=identity_file, identity=identity, keyspace=keyspace,
            key_file=key_file, gateway=gateway, jwt=first_jwt(jwt), ca_file=ca_file,
            device=device, single_address=single_address))
        self._supply_jwts(jwt)
        self._start()

    def as_user(self, user: str, device: str | None = None) -> Self:
        """For a service: a client with only this user's permissions, which the nodes enforce.

        Its calls fail once `device` is unlinked. It shares this client's connections, so closing
        either closes both.
        """
        if not user:  # a failed login must not turn into an administrator
            raise ValueError(f"as_user needs a user's name, not {user!r}")
        view = copy.copy(self)
        view._owner = self._owner or self  # collecting the owner would close the connections
        view.user = user
        view._call = struct("call", as_user=user, as_device=device,
                            consistency=self._call.consistency)
        return view

    @operation
    async def connect(self) -> None:
        """Reaches a node now, to report a wrong address or identity early."""
        await self._request(lib.columba_connect)

    @operation
    async def send(
        self,
        body: str | bytes,
        *,
        to: str | None = None,
        to_user: str | None = None,
        reply_to: UUID | None = None,
        mentions: Iterable[str] = (),
        ttl: int | None = None,
        media_url: str | None = None,
        message_id: UUID | None = None,
        type: int = MessageType.TEXT,
        keep_id: bool = False,
    ) -> UUID:
        """Sends to the conversation `to`, or directly `to_user`, and returns the stored id.

        The message expires after `ttl` seconds. To repeat a failed send, pass Error.message_id.
        It is stored once, under a new id if newer messages have arrived meanwhile. Set `keep_id`
        for a body that is bound to its id; if it is late, it may then count as read.
        """
        message = struct("message_send", from_=self._sender(), to=to, to_user=to_user,
                         body=c_body(body), media_url=media_url, message=c_id(message_id),
                         envelope=envelope(reply_to, mentions, ttl), type=type,
                         move_after_ms=lib.COLUMBA_MOVE_NEVER if keep_id else 0)
        return await self._fetch(lambda future: to_uuid(lib.columba_future_message(future)),
                                 lib.columba_send, message)

    @operation
    async def edit(self, conversation: str, message_id: UUID, body: str | bytes) -> None:
        """Replaces the body of one of the user's messages."""
        await self._modify(lib.columba_edit, "edit", conversation, message_id, body=c_body(body))

    @operation
    async def delete(
        self,
        conversation: str,
        message_id: UUID,
        *,
        for_me: bool = False,
        as_moderator: bool = False,
    ) -> None:
        """Deletes a message for everyone, or hides it from the user.

        With `as_moderator`, a service deletes anybody's message without being a member.
        """
        await self._modify(lib.columba_delete, "delete", conversation, message_id,
                           only_for_me=for_me,
                           flags=lib.COLUMBA_DELETE_AS_MODERATOR if as_moderator else 0)

    @operation
    async def react(self, conversation: str, message_id: UUID, reaction: str | None) -> None:
        """Sets the user's one reaction to a message. None removes it."""
        await self._modify(lib.columba_react, "react", conversation, message_id, reaction=reaction)

    @operation
    async def mark_read(self, conversation: str, up_to: UUID | None = None) -> None:
        """Moves the read position forward, by default to the newest message."""
        await self._request(lib.columba_mark_read, c_string(self._sender()),
                            c_string(conversation), c_id(up_to))

    @operation
    async def mark_delivered(self, conversation: str, up_to: UUID) -> None:
        """Reports messages as delivered to the user, which events() does by itself."""
        await self._request(lib.columba_mark_delivered, c_string(self._sender()),
                            c_string(conversation), c_required_id(up_to))

    @operation
    async def set_column(
        self, conversation: str, message_id: UUID, name: str, value: str | bytes
    ) -> None:
        """Sets one of Message.columns, which any member may do. An empty value removes it."""
        await self._modify(lib.columba_set_column, "column", conversation, message_id, name=name,
                           value=c_bytes(value, "a column's value"))

    @operation
    async def unlink(self, device: str) -> None:
        """Permanently removes one of the user's devices from the nodes."""
        await self._request(lib.columba_device_unlink, c_string(self._sender()), c_string(device))

    @operation
    async def clear(self, conversation: str, up_to: UUID | None = None) -> None:
        """Permanently hides messages from the user alone, by default up to the newest."""
        await self._request(lib.columba_conversation_clear, c_string(self._sender()),
                            c_string(conversation), c_id(up_to))

    @operation
    async def suspend_user(self, user: str, suspended: bool = True) -> None:
        """For a service: within 5 s, all calls by or as the user fail with SUSPENDED."""
        await self._request(lib.columba_user_suspend, c_string(user), suspended)

    async def _history(self, conversation: str, limit: int | None, before: UUID | None,
                       after: UUID | None, oldest_first: bool,
                       **selection: object) -> AsyncIterator[Message]:
        def copy_page(future: CData) -> tuple[list[Message], UUID | None]:
            page = lib.columba_future_history(future)
            rows = [to_message(row, conversation) for row in items(page.messages, page.count)]
            return rows, to_uuid(page.next) if page.more else None

        while limit != 0:
            messages, following = await self._fetch(copy_page, lib.columba_history, struct(
                "history_read", conversation=conversation, reader=self.user, before=c_id(before),
                after=c_id(after), oldest_first=oldest_first, **selection,
                limit=min(limit or PAGE_ROWS, PAGE_ROWS)))
            for message in messages:
                yield message
            if following is None:
                return
            before, after = (before, following) if oldest_first else (following, after)
            limit = None if limit is None else limit - len(messages)

    @stream
    def history(
        self,
        conversation: str,
        *,
        limit: int | None = None,
        before: UUID | None = None,
        after: UUID | None = None,
        oldest_first: bool = False,
        only_pinned: bool = False,
        type: int | None = None,
        reply_counts: bool = False,
    ) -> AsyncIterator[Message]:
        """Iterates over messages, newest first, and fetches pages as needed."""
        return self._history(conversation, limit, before, after, oldest_first,
                             only_pinned=only_pinned, type=type, with_reply_counts=reply_counts)

    @stream
    def replies(
        self,
        conversation: str,
        message_id: UUID,
        *,
        limit: int | None = None,
        before: UUID | None = None,
        after: UUID | None = None,
        oldest_first: bool = False,
        reply_counts: bool = False,
    ) -> AsyncIterator[Message]:
        """Like history(), for a thread: the direct replies to a message, without deleted ones."""
        return self._history(conversation, limit, before, after, oldest_first,
                             replies_to=c_required_id(message_id), with_reply_counts=reply_counts)

    @stream
    async def inbox(
        self, which: Literal["all", "unread", "main", "pinned", "archived", "requests"] = "all"
    ) -> AsyncIterator[InboxEntry]:
        """Iterates over the user's conversations, the most recently active first."""

        def copy_page(future: CData) -> tuple[list[InboxEntry], CData]:
            page = lib.columba_future_inbox(future)
            rows = []
            for row in items(page.entries, page.count):
                preview = to_message(row.preview, to_str(row.name)) if row.preview else None
                rows.append(to_inbox_entry(row, preview))
            return rows, ffi.new("struct columba_inbox_cursor *", page.next) if page.more else None

        cursor = ffi.NULL
        while cursor is not None:
            entries, cursor = await self._fetch(copy_page, lib.columba_inbox, struct(
                "inbox_read", user=self._sender(), list=c_enum("INBOX", which), cursor=cursor,
                with_previews=True, with_titles=True))
            for entry in entries:
                yield entry

    @operation
    async def create_token(
        self, user: str, issuer_file: FilePath, *, minutes: int = 15, days: int | None = None
    ) -> str:
        """A sign-up token, usable once within `minutes`, for an identity that lasts `days`."""
        return await self._fetch(copy_identity, lib.columba_token, struct(
            "token_wish", issuer=Path(issuer_file).read_text("utf-8"), user=user, minutes=minutes,
            days=days))

    @operation
    async def redeem_token(self) -> str:
        """Exchanges the token that was given as `identity` for the text of a user's identity."""
        future = lib.columba_token_use(self._driver.client, c_string(self.user), ffi.NULL)
        return await self._driver.result(future, copy_identity)


class Client(BaseClient, Blocking):
    """A blocking, thread-safe client without local state or end-to-end encryption."""


class AsyncClient(BaseClient, Async):
    """Client for asyncio: await its methods, and iterate with `async for`."""
