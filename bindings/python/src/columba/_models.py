"""Results. They are copies, and stay valid after their client is closed."""

from collections import Counter
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from enum import IntEnum
from typing import Any, Literal
from uuid import UUID

from ._native import (
    CData,
    Error,
    c_string,
    ffi,
    lib,
    make_error,
    to_bytes,
    to_error,
    to_optional_uuid,
    to_str,
    to_uuid,
)

Role = Literal["member", "admin", "owner"]
ReceiptStatus = Literal["sent", "delivered", "read"]

EPOCH = datetime.fromtimestamp(0, UTC)
TIME_MAX_MS = 253402300799999  # the end of 9999, where datetime ends too


class MessageType(IntEnum):
    """An application may use further numbers, up to 255."""

    TEXT = 1
    IMAGE = 2
    FILE = 3
    AUDIO = 4
    VIDEO = 5
    SYSTEM = 6


@dataclass(frozen=True)
class File:
    """As its sender describes it: do not use `name` as a path, or serve it as `type`."""

    name: str
    type: str
    size: int


@dataclass(frozen=True)
class Message:
    """`mentions` and the keys of `reactions` are user ids: see user_id().

    If `problem` is set, the body could not be read and is empty. `reactions` holds about the
    first thousand; `reaction_counts` counts all by text, with rare or encrypted ones under "".
    """

    id: UUID
    conversation: str
    sender: str
    body: bytes
    created_at: datetime
    encrypted: bool
    edited: bool
    deleted: bool
    reply_to: UUID | None
    mentions: list[UUID]
    reactions: dict[UUID, str]
    media_url: str | None
    expires_at: datetime | None
    problem: Error | None
    reaction_counts: dict[str, int] = field(default_factory=dict, kw_only=True)
    type: int = field(default=MessageType.TEXT, kw_only=True)
    pinned: bool = field(default=False, kw_only=True)
    columns: dict[str, bytes] = field(default_factory=dict, kw_only=True)
    reply_count: int = field(default=0, kw_only=True)
    """A Client counts only with `reply_counts=True`, and may stop: see `reply_count_at_least`."""
    reply_count_at_least: bool = field(default=False, kw_only=True)

    @property
    def file(self) -> File | None:
        """The uploaded file that `media_url` names."""
        return file_of(self.media_url)

    @property
    def text(self) -> str:
        """The body as UTF-8, with U+FFFD in place of invalid bytes."""
        return self.body.decode(errors="replace")


@dataclass(frozen=True)
class Story:
    """What the row's sender did. "earlier" stands for encrypted messages from before this device.

    `users` names up to 100 of the `total` affected. `title` is the new one, if it is known.
    """

    kind: Literal["created", "joined", "left", "renamed", "encrypted", "earlier"]
    users: list[str]
    total: int
    title: str


@dataclass(frozen=True)
class StoredMessage(Message):
    """A message in a device store, where `number` identifies it. `id` is zero until it is sent."""

    number: int
    state: Literal["received", "queued", "sending", "stored", "delivered", "read", "failed"]
    failure: Error | None
    moderated: bool = field(default=False, kw_only=True)
    """It was deleted by a backend or an admin, and not by its sender."""
    resend: Literal["waiting", "failed"] | None = field(default=None, kw_only=True)
    """The device has asked the sender for its text or, without a `problem`, for its last edit."""
    story: Story | None = field(default=None, kw_only=True)
    """It is no message, but a row that `with_story` has added."""


@dataclass(frozen=True)
class View:
    """A conversation on a device, newest message first. `typing` is for display: "ann, bob"."""

    messages: list[StoredMessage]
    typing: str


@dataclass(frozen=True)
class InboxEntry:
    conversation: str
    title: str
    unread: int
    last_message: Message | None
    archived: bool
    pinned: bool
    left: bool
    added_by: str = ""
    """Who added the user to a group. Show it with `title`, which a stranger may have chosen."""
    request: bool = field(default=False, kw_only=True)
    marked_unread: bool = field(default=False, kw_only=True)
    muted_until: datetime | None = field(default=None, kw_only=True)
    draft: str = field(default="", kw_only=True)
    allows_sharing: bool = field(default=False, kw_only=True)
    """On a device: what is written now can be shared with later members."""


@dataclass(frozen=True)
class Member:
    name: str
    role: Role
    delivered_up_to: UUID | None
    read_up_to: UUID | None


@dataclass(frozen=True)
class Status:
    """`queued` and `failed` count outgoing messages and changes; `error` is the latest problem."""

    state: Literal["offline", "catching_up", "live", "needs_link", "stopped"]
    queued: int
    failed: int
    error: Error | None


@dataclass(frozen=True)
class Person:
    """A user's devices. `linked` says whether the asking device is linked to its own user."""

    name: str
    devices: list[str]
    digits: str
    verified: bool
    linked: bool
    problem: str | None


@dataclass(frozen=True)
class Notice:
    """A change of a user's devices or, with `problem`, something that the device rejected."""

    user: str
    text: str
    problem: bool


def user_id(name: str) -> UUID:
    """The id by which mentions and reactions refer to a user."""
    return to_uuid(lib.columba_user_id(c_string(name)))


def direct(user: str, other: str) -> str:
    """The name of the direct conversation between two users."""
    name = ffi.new("char[]", lib.COLUMBA_NAME_MAX_BYTES + 1)
    if not lib.columba_direct_name(c_string(user), c_string(other), name):
        raise Error("INVALID", "a direct conversation needs two different, valid user names")
    return to_str(name)


def file_of(media_url: str | None) -> File | None:
    c = ffi.new("struct columba_attachment *")
    if not media_url or lib.columba_attachment_of(c_string(media_url), c):
        return None
    return File(to_str(c.name), to_str(c.type), c.bytes)


def enum_name(kind: str, value: int) -> Any:
    """COLUMBA_STORE_CATCHING_UP becomes "catching_up"."""
    return ffi.string(ffi.cast(f"enum columba_{kind}", value)).split("_", 2)[-1].lower()


def items(array: CData, count: int) -> list[CData]:
    return [array[i] for i in range(count)]


def to_time(unix_ms: int) -> datetime:
    return EPOCH + timedelta(milliseconds=min(unix_ms, TIME_MAX_MS))


def to_reaction_counts(c: CData) -> dict[str, int]:
    if not (total := c.reaction_totals):
        return dict(Counter(to_str(r.text) for r in items(c.reactions, c.reaction_count)))
    counts = {}
    while total.count:
        counts[to_str(total.text)] = total.count
        total += 1
    return counts


def to_message(c: CData, conversation: str) -> Message:
    problem = make_error(c.problem, c.problem_text) if c.problem else None
    is_ciphertext = c.type == lib.COLUMBA_TYPE_SECURE
    if is_ciphertext and not problem:
        problem = Error("WRONG_KEY", "the message is end-to-end encrypted: read it with a Device")
    return Message(
        id=to_uuid(c.id),
        conversation=conversation,
        sender=to_str(getattr(c, "from")),
        body=b"" if problem else ffi.buffer(c.body, c.body_bytes)[:],
        created_at=to_time(c.created_at_ms),
        encrypted=c.is_encrypted or is_ciphertext,
        edited=c.edit_number > 0,
        deleted=c.is_deleted,
        reply_to=to_optional_uuid(c.envelope.reply_to),
        mentions=[to_uuid(user) for user in items(c.envelope.mentions, c.envelope.mention_count)],
        reactions={to_uuid(r.user): to_str(r.text) for r in items(c.reactions, c.reaction_count)},
        media_url=to_str(c.media_url) or None,
        expires_at=to_time(c.expires_at_ms) if c.expires_at_ms else None,
        problem=problem,
        reaction_counts=to_reaction_counts(c),
        type=c.type,
        pinned=to_optional_uuid(c.pinned_by) is not None,
        columns={to_str(each.name): to_bytes(each.value, each.value_bytes)
                 for each in items(c.columns, c.column_count) if not each.problem},
        reply_count=c.reply_count,
        reply_count_at_least=c.reply_count_is_at_least,
    )


def to_story(c: CData) -> Story:
    return Story(enum_name("story_kind", c.kind), list(map(to_str, items(c.users, c.user_count))),
                 c.total, to_str(c.title))


def to_stored_message(c: CData, conversation: CData) -> StoredMessage:
    return StoredMessage(
        **vars(to_message(c.message, to_str(conversation.name))),
        number=c.number,
        state=enum_name("message_state", c.state),
        failure=make_error(c.failure, c.failure_text) if c.failure else None,
        moderated=c.is_moderated,
        resend=enum_name("resend", c.resend) if c.resend else None,
        story=to_story(c.story) if c.story else None,
    )


def to_inbox_entry(c: CData, last_message: Message | None) -> InboxEntry:
    """Accepts a columba_inbox_entry or a columba_stored_conversation."""
    return InboxEntry(to_str(c.name), to_str(c.title), c.unread, last_message, c.is_archived,
                      c.is_pinned, c.has_left, to_str(c.added_by), request=c.is_request,
                      marked_unread=c.is_marked_unread, draft=to_str(c.draft),
                      allows_sharing=getattr(c, "allows_sharing", False),
                      muted_until=to_time(c.muted_until_ms) if c.muted_until_ms else None)


def to_member(c: CData) -> Member:
    return Member(to_str(c.name), enum_name("role", c.role), to_optional_uuid(c.delivered_up_to),
                  to_optional_uuid(c.read_up_to))


def to_status(c: CData) -> Status:
    error = to_error(c.error) if c.error.code else None
    return Status(enum_name("store_state", c.state), c.queued, c.failed, error)


def to_person(c: CData) -> Person:
    devices = [to_str(device.name) for device in items(c.devices, c.device_count)]
    return Person(to_str(c.user), devices, to_str(c.digits), c.is_verified, c.is_linked,
                  to_str(c.problem) or None)
