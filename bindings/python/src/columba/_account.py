"""A user's pins, contact rules, inbox settings and devices, for clients and devices alike."""

from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal
from uuid import UUID

from ._connection import Connection
from ._interface import operation
from ._models import TIME_MAX_MS, enum_name, items, to_time
from ._native import (
    CData,
    c_enum,
    c_id,
    c_required_id,
    c_string,
    lib,
    struct,
    to_fields,
    to_str,
    to_uuid,
)

ContactRule = Literal["allowed", "asks", "blocked", "unset"]


@dataclass(frozen=True)
class Presence:
    online: bool
    last_seen: datetime | None


@dataclass(frozen=True)
class Conversation:
    """The settings are those of update_conversation()."""

    name: str
    title: str
    kind: Literal["direct", "group", "broadcast"]
    created_at: datetime
    channel: bool
    history_from: Literal["start", "joining"]
    may_send: Literal["all", "admins"]
    may_add: Literal["all", "admins"]
    retention: int
    avatar: str
    fields: dict[str, str]
    encryption: Literal["unset", "plain", "encrypted"] = field(default="unset", kw_only=True)


@dataclass(frozen=True)
class StoredFile:
    """`quota_size` is what it counts toward the quota. Only its messages know its name."""

    id: UUID
    size: int
    quota_size: int
    uploaded_at: datetime
    conversation: str


def copy_files(future: CData) -> tuple[list[StoredFile], UUID | None]:
    page = lib.columba_future_files(future)
    files = [StoredFile(to_uuid(c.id), c.bytes, c.quota_bytes, to_time(c.uploaded_at_ms),
                        to_str(c.conversation)) for c in items(page.files, page.count)]
    return files, to_uuid(page.next) if page.more else None


def to_presence(c: CData) -> Presence:
    return Presence(c.is_online, to_time(c.last_seen_ms) if c.last_seen_ms else None)


def to_conversation(c: CData, encryption: int) -> Conversation:
    return Conversation(
        to_str(c.name), to_str(c.title), enum_name("kind", c.kind), to_time(c.created_at_ms),
        c.is_channel, enum_name("history_from", c.history).removeprefix("from_"),
        enum_name("who", c.may_send), enum_name("who", c.may_add), c.retention_s, to_str(c.avatar),
        to_fields(c.fields), encryption=enum_name("encryption", encryption))


def copy_conversation(future: CData) -> Conversation:
    return to_conversation(lib.columba_future_conversation(future),
                           lib.columba_future_encryption(future, 0))


def muted_until_ms(muted: bool | datetime | None) -> int:
    if isinstance(muted, datetime):
        return round(muted.timestamp() * 1000)
    if muted is not None and not isinstance(muted, bool):
        raise TypeError(f"muted must be a bool or a datetime, not {type(muted).__name__}")
    return TIME_MAX_MS if muted else 0


class Account(Connection):
    def _sender(self) -> str:
        if self.user is None:
            raise ValueError("this call needs a user: use Client(user) or client.as_user(user)")
        return self.user

    async def _modify(self, function: CData, kind: str, conversation: str, message: UUID,
                      **fields: object) -> None:
        await self._request(function, struct(
            f"message_{kind}", from_=self._sender(), conversation=conversation,
            message=c_required_id(message)[0], **fields))

    async def _choose(self, choice: CData) -> None:
        await self._request(lib.columba_inbox_set, choice)

    async def _set_rule(self, user: str, rule: ContactRule) -> None:
        await self._request(lib.columba_contact_set, c_string(self._sender()), c_string(user),
                            c_enum("CONTACT", rule))

    async def _block(self, user: str, blocked: bool) -> None:
        await self._set_rule(user, "blocked" if blocked else "unset")

    @operation
    async def conversation(self, name: str) -> Conversation:
        """A conversation's settings."""
        return await self._fetch(copy_conversation, lib.columba_conversation_get, c_string(name))

    @operation
    async def pin(self, conversation: str, message_id: UUID, pinned: bool = True) -> None:
        """Pins or unpins a message for all members."""
        await self._modify(lib.columba_pin, "pin", conversation, message_id,
                           is_taken_down=not pinned)

    @operation
    async def update_inbox(
        self,
        conversation: str,
        *,
        archived: bool | None = None,
        pinned: bool | None = None,
        marked_unread: bool | None = None,
        muted: bool | datetime | None = None,
        draft: str | None = None,
    ) -> None:
        """Changes the user's own settings that are given, on all devices. `muted` may be an end."""
        given = {"archived": archived, "pinned": pinned, "marked_unread": marked_unread,
                 "muted": muted, "draft": draft}
        flags = sum(c_enum("INBOX_SET", name) for name in given if given[name] is not None)
        await self._choose(struct(
            "inbox_choice", user=self._sender(), conversation=conversation, set=flags,
            is_archived=archived, is_pinned=pinned, is_marked_unread=marked_unread,
            muted_until_ms=muted_until_ms(muted), draft=draft))

    @operation
    async def accept_request(self, conversation: str) -> None:
        """Turns a message request into an ordinary conversation."""
        await self._choose(struct("inbox_choice", user=self._sender(), conversation=conversation,
                                  set=lib.COLUMBA_INBOX_SET_ACCEPTED))

    @operation
    async def block(self, user: str, blocked: bool = True) -> None:
        """Blocks or unblocks a user."""
        await self._block(user, blocked)

    @operation
    async def set_contact_rule(self, user: str, rule: ContactRule) -> None:
        """With "asks", conversations that this user starts are message requests."""
        await self._set_rule(user, rule)

    @operation
    async def set_default_contact_rule(self, rule: ContactRule) -> None:
        """Sets the rule for all users without one of their own."""
        await self._request(lib.columba_strangers_set, c_string(self._sender()),
                            c_enum("CONTACT", rule))

    @operation
    async def contact_rules(self) -> dict[str, ContactRule]:
        """The rules by user, with the default rule under ""."""
        rules: dict[str, ContactRule] = {}

        def add_page(future: CData) -> UUID | None:
            page = lib.columba_future_contacts(future)
            for each in items(page.contacts, page.count):
                rules[to_str(each.name)] = enum_name("contact_rule", each.rule)
            return to_uuid(page.next) if page.more else None

        after: UUID | None = UUID(int=0)
        while after is not None:
            after = await self._fetch(add_page, lib.columba_contacts, struct(
                "contacts_read", user=self._sender(), after=c_required_id(after)[0]))
        return rules

    @operation
    async def presence(self, user: str) -> Presence:
        """Whether one of a user's devices is receiving events."""
        return await self._fetch(lambda future: to_presence(lib.columba_future_presence(future)),
                                 lib.columba_presence_get, c_string(user))

    @operation
    async def devices(self) -> dict[str, Presence]:
        """The user's linked devices, by name."""

        def copy(future: CData) -> dict[str, Presence]:
            found = lib.columba_future_devices(future)
            return {to_str(c.name): to_presence(c) for c in items(found.devices, found.count)}

        return await self._fetch(copy, lib.columba_devices, c_string(self._sender()))

    @operation
    async def set_push_token(self, device: str, token: str | None) -> None:
        """Registers one of the user's devices for push notifications. None turns them off."""
        await self._request(lib.columba_device_set_push, c_string(self._sender()), c_string(device),
                            c_string(token))

    @operation
    async def files(self) -> list[StoredFile]:
        """The files that count toward the user's quota, encrypted or not."""
        files: list[StoredFile] = []
        after = None
        while True:
            page, after = await self._fetch(copy_files, lib.columba_files_list,
                                            c_string(self._sender()), c_id(after))
            files += page
            if after is None:
                return files

    @operation
    async def delete_file(self, file: UUID | str) -> None:
        """Removes one of the user's files, by its id or its media URL, even if messages have it."""
        which = {"url": file} if isinstance(file, str) else {"id": c_required_id(file)[0]}
        await self._request(lib.columba_file_delete,
                            struct("file_deletion", user=self._sender(), **which))
