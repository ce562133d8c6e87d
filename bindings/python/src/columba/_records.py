"""Listing, scanning and following a whole keyspace."""

from collections.abc import AsyncIterator, Iterable
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from ._connection import Connection
from ._driver import log
from ._interface import operation, stream
from ._models import Message, enum_name, items, to_message
from ._native import CData, Error, c_enum, ffi, lib, struct, to_bytes, to_str, to_uuid
from ._tables import Partition, to_partition

POLL_S = 0.2  # each poll asks every node

TEXTS = {"name", "title", "deleted_sender", "display_name", "avatar", "banned_name"}
IDS = {"delivered_up_to", "read_up_to", "uncounted_up_to", "cleared_up_to", "pinned_by", "last"}
NUMBERS = {"membership_version", "epoch", "retention_s", "channel_since", "flags", "truncated"}
CHOICES = {
    "kind": ["", "direct", "group", "broadcast"],
    "history": ["", "start", "joining"],
    "may_send": ["", "all", "admins"],
    "encryption": ["", "plain", "encrypted"],
    "may_add": ["", "all", "admins"],
    "role": ["", "member", "admin", "owner"],
    "membership": ["", "left", "joined", "joined_before_channel"],
    "rule": ["unset", "allow", "ask", "block"],
}


@dataclass(frozen=True)
class Field:
    """As it is stored. `key` tells the entries of a repeated field apart."""

    name: str
    key: bytes
    value: bytes
    stamp: int
    expires_at_ms: int


@dataclass(frozen=True)
class Record:
    """The whole current state of one thing, which `type`, `owner` and `key` identify.

    `message` is None for other types, and once the message has expired. `partition` names a row's
    table and partition, unless that is unnamed.
    """

    type: str
    owner: UUID
    key: bytes
    conversation: str | None
    message: Message | None
    fields: list[Field]
    partition: Partition | None = None

    @property
    def values(self) -> dict[str, Any]:
        """The fields by name, with texts, numbers, ids and choices decoded.

        A repeated field is a dict by key. A row's removed columns are None.
        """
        values: dict[str, Any] = {}
        for field in self.fields:
            if not field.key:
                values[field.name] = decode(field.name, field.value)
            elif field.name in ("last", "elements"):
                value = field.value[1:] if field.value.startswith(b"\0") else None
                values.setdefault(field.name, {})[field.key] = value
            else:
                values.setdefault(field.name, {})[field.key] = field.value
        return values


@dataclass(frozen=True)
class Changes:
    """Save `position` after processing the records. Changes of `nodes_unread` follow later."""

    records: list[Record]
    position: str
    more: bool
    nodes_unread: int


def decode(name: str, value: bytes) -> object:
    if name in TEXTS:
        return value.decode(errors="replace")
    if name == "fields":
        texts = value.decode(errors="replace").split("\0")
        return dict(zip(texts[::2], texts[1::2], strict=False))
    if name in IDS:
        return UUID(bytes=value) if len(value) == 16 else None
    if name in CHOICES:
        return dict(enumerate(CHOICES[name])).get(int.from_bytes(value), value)
    if name in NUMBERS or name.endswith("_ms"):
        return int.from_bytes(value)
    return any(value) if name.startswith(("is_", "hides_")) else value


def to_record(c: CData) -> Record:
    conversation = to_str(c.conversation)
    fields = [Field(to_str(f.name), to_bytes(f.key, f.key_bytes), to_bytes(f.value, f.value_bytes),
                    f.stamp, f.expires_at_ms) for f in items(c.fields, c.field_count)]
    return Record(enum_name("record_type", c.type), to_uuid(c.owner), to_bytes(c.key, c.key_bytes),
                  conversation or None, to_message(c.message, conversation) if c.message else None,
                  fields, to_partition(c.partition) if c.partition else None)


def copy_page(future: CData) -> Changes:
    page = lib.columba_future_records(future)
    return Changes(list(map(to_record, items(page.records, page.count))), to_str(page.position),
                   page.more, page.nodes_unread)


def copy_names(future: CData) -> tuple[list[str], bool]:
    page = lib.columba_future_names(future)
    return list(map(to_str, items(page.names, page.count))), page.more


def c_types(types: Iterable[str]) -> int:
    if isinstance(types, str):
        raise TypeError(f"expected a list of types, such as [{types!r}]")
    return sum({1 << c_enum("RECORD", name) for name in types})


class Records(Connection):
    async def _names(self, kind: int) -> AsyncIterator[str]:
        catalog = ffi.gc(lib.columba_catalog_create(kind), lib.columba_catalog_destroy)
        more = True
        while more:
            names, more = await self._fetch(copy_names, lib.columba_catalog_next, catalog)
            for name in names:
                yield name

    async def _page(self, function: CData, position: str | None, types: int) -> Changes:
        return await self._fetch(copy_page, function,
                                 struct("records_read", position=position, types=types))

    @stream
    def list_conversations(self) -> AsyncIterator[str]:
        """Iterates over the names of all conversations, in no useful order."""
        return self._names(lib.COLUMBA_CATALOG_CONVERSATIONS)

    @stream
    def list_users(self) -> AsyncIterator[str]:
        """Iterates over the current and former members of all conversations, each once."""
        return self._names(lib.COLUMBA_CATALOG_USERS)

    @stream
    async def scan_records(self, types: Iterable[str] = ()) -> AsyncIterator[Record]:
        """Iterates over all records, or those of some types, such as ["message"]."""
        wanted, position, more = c_types(types), None, True
        while more:
            page = await self._page(lib.columba_scan, position, wanted)
            for record in page.records:
                yield record
            position, more = page.position, page.more

    @operation
    async def change_position(self) -> str:
        """The change stream's current position. To keep a copy, take it before scan_records()."""
        return (await self._page(lib.columba_changes, None, 0)).position

    @stream
    async def changes(self, position: str, types: Iterable[str] = (), *,
                      follow: bool = False) -> AsyncIterator[Changes]:
        """Iterates over pages of the records that changed after `position`, each at least once.

        With `follow` it never ends, and waits out failures. After POSITION_EXPIRED, start again
        with change_position() and scan_records().
        """
        if not position:  # the library would skip to the present
            raise ValueError("changes needs a position: take one with change_position()")
        wanted, is_failing = c_types(types), False
        while True:
            try:
                page = await self._page(lib.columba_changes, position, wanted)
            except Error as error:
                if not (follow and error.retryable):
                    raise
                if not is_failing:
                    log.warning("cannot read changes, retrying: %s", error)
                is_failing = True
            else:
                if page.records or page.position != position:
                    yield page
                position, is_failing = page.position, False
                if page.more:
                    continue
                if not follow:
                    return
            await self._driver.sleep(POLL_S)
