"""A user's device: identity, end-to-end encryption and the device store, in one folder."""

import os
import tempfile
import time
from collections.abc import AsyncIterator, Iterable
from pathlib import Path
from uuid import UUID

from ._client import Client
from ._connection import create_client, envelope
from ._driver import log
from ._encryption import Encryption
from ._events import Event, to_event
from ._interface import Async, Blocking, operation, shared_stream, stream
from ._jwt import Jwt, first_jwt
from ._models import (
    InboxEntry,
    Message,
    MessageType,
    Status,
    StoredMessage,
    View,
    direct,
    to_inbox_entry,
    to_status,
    to_stored_message,
)
from ._native import (
    CData,
    Error,
    FilePath,
    c_body,
    c_id,
    c_string,
    ffi,
    lib,
    make_error,
    open_handle,
    struct,
    to_str,
)
from ._profiles import Profiles
from ._reports import Reporting

# The default of `name`, which stands for none.
UNNAMED = "python"


def save_identity(client: Client, path: Path) -> None:
    # A token works only once, so find out first whether the folder is writable.
    with tempfile.NamedTemporaryFile(dir=path.parent, buffering=0) as file:
        file.write(client.redeem_token().encode())
        os.fsync(file.fileno())
        os.link(file.name, path)


def row_limit(limit: int) -> int:
    if not 1 <= limit <= lib.COLUMBA_LIST_MAX_ROWS:
        raise ValueError(f"limit must be from 1 to {lib.COLUMBA_LIST_MAX_ROWS}, not {limit}")
    return limit


class BaseDevice(Encryption, Profiles, Reporting):
    user: str

    def __init__(
        self,
        user: str,
        folder: FilePath,
        *,
        name: str = UNNAMED,
        token: str | None = None,
        passphrase: str | None = None,
        plain_files: bool = False,
        encrypted: bool = True,
        contacts: str | None = None,
        gateway: str | None = None,
        jwt: Jwt | None = None,
        ca_file: FilePath | None = None,
        single_address: bool = False,
        identity_file: FilePath | None = None,
        keyspace: str | None = None,
        timeout: float = 10,
        allow_moderation: bool = False,
        trust_plain: bool = False,
    ) -> None:
        """Opens or creates the device `name` of `user` in `folder`. This works offline.

        Without `name`, a new device takes the one in its JWT, or else a random one, and keeps it.
        To learn which, a `jwt` function is called at once.

        If the folder has no identity yet, `token` is exchanged for one, which blocks and needs a
        node. `passphrase` encrypts the keys and messages in the folder. A new folder needs one,
        unless `plain_files` is set. With `encrypted=False` the nodes can read what the device
        sends. With `allow_moderation`, the server can remove encrypted messages from the device.
        With `trust_plain`, it writes without encryption where the nodes report the setting
        "plain". The other arguments are those of Client.
        """
        if token and gateway and jwt is None:
            raise Error("INVALID", "a gateway needs jwt=; token= is only for a sign-up token")
        self.user = user
        self._timeout = timeout
        self._unflushed: dict[str, int] = {}  # by conversation, the first number since flush()
        # For each incoming() loop, the number of its unacknowledged message and who handles it.
        self._claims: dict[object, tuple[int, object]] = {}
        self._logged_code = ""
        Path(folder).mkdir(mode=0o700, parents=True, exist_ok=True)
        saved = Path(folder, "identity")
        if token and not saved.exists():
            with Client(user, contacts=contacts, identity=token, keyspace=keyspace,
                        gateway=gateway, jwt=jwt, ca_file=ca_file, single_address=single_address,
                        timeout=timeout) as client:
                save_identity(client, saved)
        if identity_file is None and saved.exists():
            identity_file = saved
        given = None if name == UNNAMED else name
        needs_name = given is None and not Path(folder, "store").exists()
        self._driver = self._driver_type(create_client(
            contacts, timeout, identity_file=identity_file, keyspace=keyspace, gateway=gateway,
            jwt=first_jwt(jwt, needs_claims=needs_name), ca_file=ca_file,
            single_address=single_address))
        try:
            self._supply_jwts(jwt)
            owner = {"user": user, "device": given, "passphrase": passphrase}
            if encrypted:
                self._open_app(struct(
                    "app_new", folder=Path(folder), client=self._driver.client, **owner,
                    flags=(plain_files * lib.COLUMBA_APP_PLAIN_FILES
                           | allow_moderation * lib.COLUMBA_APP_ALLOWS_MODERATION
                           | trust_plain * lib.COLUMBA_APP_TRUSTS_PLAIN)))
            else:
                self._open_store(struct(
                    "store_new", path=Path(folder, "store"), **owner,
                    flags=(plain_files * lib.COLUMBA_STORE_PLAIN_FILE
                           | lib.COLUMBA_STORE_WITHOUT_KEYS)))
            self.name = to_str(lib.columba_store_device(self._store))
            self._incoming = lib.columba_store_incoming_all(self._store, 1)
            self._driver.resources.callback(lib.columba_list_destroy, self._incoming)
        except BaseException:
            self._driver.resources.close()
            raise
        self._start()

    def _open_app(self, options: CData) -> None:
        app = open_handle(lib.columba_app_open, options)
        self._driver.resources.callback(lib.columba_app_close, app)
        parts = lib.columba_app_parts_get(app)
        self._secure, self._store = parts.keys, parts.store

    def _open_store(self, options: CData) -> None:
        self._store = open_handle(lib.columba_store_open, self._driver.client, options)
        self._driver.resources.callback(lib.columba_store_close, self._store)

    def _write(self, function: CData, *arguments: object) -> None:
        if code := function(self._store, *arguments):
            raise make_error(code, lib.columba_store_error(self._store))

    def _list(self, function: CData, *arguments: object) -> CData:
        """Creates a C list, for a `with` statement that destroys it."""
        rows = function(self._store, *arguments)
        if not rows:
            raise Error("INVALID", to_str(lib.columba_store_error(self._store)))
        return ffi.gc(rows, lib.columba_list_destroy)

    def _center(self, rows: CData, around: int | UUID | None) -> None:
        if isinstance(around, UUID):
            code = lib.columba_list_move_to_id(rows, c_id(around))
        else:
            code = lib.columba_list_move_to(rows, around or 0)
        if code:
            raise make_error(code, lib.columba_store_error(self._store))

    def _update(self, rows: CData) -> range:
        lib.columba_list_update(rows, ffi.NULL)
        if problem := to_str(lib.columba_store_error(self._store)):
            raise Error("IO", problem)
        return range(lib.columba_list_count(rows))

    def _messages(self, rows: CData) -> list[StoredMessage]:
        return [
            to_stored_message(lib.columba_list_message(rows, i),
                              lib.columba_list_conversation(rows, i))
            for i in self._update(rows)
        ]

    def _status(self) -> Status:
        status = ffi.new("struct columba_store_status *")
        lib.columba_store_status_get(self._store, status)
        return to_status(status)

    def _checked_status(self) -> Status:
        """Raises errors that waiting will not cure, and logs the others once."""
        status = self._status()
        error = status.error
        # The status keeps a rejection until the login with the next JWT has succeeded.
        renewing = time.monotonic() < self._jwt_set_at + self._timeout
        if error and (status.state == "stopped" or (error.code == "UNTRUSTED" and not renewing)):
            raise error
        if error and error.code != self._logged_code:
            log.warning("%s", error)
        self._logged_code = error.code if error else ""
        return status

    @operation
    async def status(self) -> Status:
        """The state of the connection and of the outgoing queue."""
        return self._status()

    @operation
    async def connect(self) -> None:
        """Waits until the device has caught up. From then on, others can encrypt for it.

        A device that must be linked first returns too, and its status is then "needs_link".
        """
        await self._request(lib.columba_connect)
        if not await self._driver.until(
                lambda: self._checked_status().state in ("live", "needs_link"), self._timeout):
            raise self._status().error or Error("TIMEOUT", "the device is still catching up")

    def _enqueue(self, body: str | bytes, to: str | None, to_user: str | None,
                 parent: int | None = None, **fields: object) -> int:
        number = ffi.new("uint64_t *")
        message = struct("message_send", body=c_body(body), to=to, to_user=to_user, **fields)
        if parent is None:
            self._write(lib.columba_store_send, message, number)
        else:
            self._write(lib.columba_store_reply, parent, message, number)
        self._unflushed.setdefault(to or direct(self.user, to_user or ""), number[0])
        return int(number[0])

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
        type: int = MessageType.TEXT,
    ) -> int:
        """Queues a message on disk and returns its number. It is sent once, in the background."""
        return self._enqueue(body, to, to_user, media_url=media_url, type=type,
                             envelope=envelope(reply_to, mentions, ttl))

    @operation
    async def reply(self, message: Message, body: str | bytes) -> int:
        """Queues a reply in the message's conversation. The message may itself be queued."""
        if isinstance(message, StoredMessage) and not message.id.int:
            return self._enqueue(body, message.conversation, None, parent=message.number)
        return self._enqueue(body, message.conversation, None,
                             envelope=envelope(message.id, (), None))

    @operation
    async def edit(self, number: int, body: str | bytes) -> None:
        """Queues a new body for one of the user's messages."""
        encoded = c_body(body)
        self._write(lib.columba_store_edit, number, encoded, len(encoded))

    @operation
    async def delete(self, number: int, *, for_me: bool = False) -> None:
        """Queues the deletion of a message, for everyone or only for the user."""
        self._write(lib.columba_store_delete, number, for_me)

    @operation
    async def react(self, number: int, reaction: str | None) -> None:
        """Queues the user's one reaction to a message. None removes it."""
        self._write(lib.columba_store_react, number, c_string(reaction))

    @operation
    async def evidence(self, message: StoredMessage) -> str:
        """The message's text and signature for a later report(), whatever its sender does."""
        return await self._driver.result(lib.columba_store_evidence(self._store, message.number),
                                         lambda future: to_str(lib.columba_future_evidence(future)))

    @operation
    async def report(
        self, message: StoredMessage, reason: str = "", *, evidence: str | None = None
    ) -> None:
        """Reveals this one message to the backend, with proof of its sender. It is not queued."""
        if evidence is None:
            await self._finish(lib.columba_store_report(self._store, message.number,
                                                        c_string(reason), ffi.NULL, ffi.NULL))
        else:
            await self._report(message.conversation, message.id, user=message.sender, reason=reason,
                               evidence=evidence)

    @operation
    async def retry(self, number: int) -> None:
        """Queues a failed message or change again."""
        self._write(lib.columba_store_retry, number)

    @operation
    async def cancel(self, number: int) -> None:
        """Discards a message or change that has failed or was not sent yet."""
        self._write(lib.columba_store_cancel, number)

    @operation
    async def mark_read(self, conversation: str, up_to: UUID | None = None) -> None:
        """Moves the read position forward, by default to the newest message."""
        self._write(lib.columba_store_mark_read, c_string(conversation), c_id(up_to))

    @operation
    async def resend(self, user: str) -> None:
        """Approves that the user's new device gets this one's messages of the last 14 days."""
        self._write(lib.columba_store_resend, c_string(user))

    @operation
    async def allow_sharing(self, conversation: str, allowed: bool, *,
                            text: str | None = None) -> None:
        """Decides for all members whether messages from now on can be shared with later members.

        `text` is the message that tells the group.
        """
        self._write(lib.columba_store_allow_sharing, c_string(conversation), allowed,
                    c_string(text))

    @operation
    async def share_history(self, conversation: str, user: str, *, limit: int,
                            text: str | None = None) -> int:
        """Gives a member up to `limit` of the newest shareable messages, and returns how many.

        `text` is the message that tells the group.
        """
        share = struct("history_share", conversation=conversation, user=user, limit=limit,
                       text=text)
        return await self._driver.result(lib.columba_store_share_history(self._store, share),
                                         lambda future: int(lib.columba_future_shared(future)))

    @operation
    async def allow_plain(self, conversation: str, allowed: bool = True) -> None:
        """Lets this device write there without encryption. Call it before the first send."""
        self._write(lib.columba_store_allow_plain, c_string(conversation), allowed)

    @operation
    async def clear(self, conversation: str) -> None:
        """Permanently removes the messages so far, from all devices of this user alone."""
        self._write(lib.columba_store_clear, c_string(conversation))

    @operation
    async def flush(self, timeout: float | None = None) -> Status:
        """Waits until the queue is empty. After TIMEOUT, the rest stays queued.

        Raises the error of a message that was queued since the last flush and has failed.
        """
        timeout = self._timeout if timeout is None else timeout
        if not await self._driver.until(lambda: not self._checked_status().queued, timeout):
            reasons = self._failures("sending")
            raise Error("TIMEOUT", f"messages or changes still queued: {self._status().queued}"
                        + (f"; {reasons[0]}" if reasons else ""))
        if failures := self._take_failures():
            raise failures[0]
        return self._status()

    def _failures(self, state: str) -> list[Error]:
        failures = []
        for conversation, first in self._unflushed.items():
            with self._list(lib.columba_store_messages, c_string(conversation),
                            lib.COLUMBA_LIST_MAX_ROWS) as rows:
                failures += [each.failure for each in reversed(self._messages(rows))
                             if each.failure and each.state == state and each.number >= first]
        return failures

    def _take_failures(self) -> list[Error]:
        failures = self._failures("failed") if self._status().failed else []
        self._unflushed = {}
        return failures

    def _is_disconnected(self) -> bool:
        status = self._status()  # a device that is still connecting is offline without an error
        return status.state in ("offline", "stopped") and status.error is not None

    async def _drain(self) -> None:
        if self._suspended:
            return
        await self._driver.until(lambda: not self._status().queued or self._is_disconnected(),
                                 self._timeout)
        if queued := self._status().queued:
            log.warning("messages or changes queued until the device is next opened: %d", queued)
        for failure in self._take_failures():
            log.warning("a message was not sent: %s", failure)

    def _next_unclaimed(self) -> StoredMessage | None:
        # A caller's own claim is of a loop that it has left, and that is not collected yet.
        caller = self._driver.caller()
        taken = {number for number, owner in self._claims.copy().values() if owner is not caller}
        lib.columba_list_set_limit(self._incoming, len(taken) + 1)
        messages = self._messages(self._incoming)
        return next((each for each in messages if each.number not in taken), None)

    def _next_incoming(self, allow_plain: bool) -> StoredMessage | None:
        if self._suspended:
            return None
        while message := self._next_unclaimed():
            if not message.problem and (message.encrypted or allow_plain or not self._secure):
                return message
            log.warning("skipped a message from %r in %r: %s", message.sender, message.conversation,
                        message.problem or "it is not encrypted; allow_plain=True accepts it")
            self._write(lib.columba_store_acknowledge, message.number)
        self._checked_status()
        return None

    async def _receive(self, timeout: float | None, allow_plain: bool) -> StoredMessage | None:
        await self._driver.until(lambda: self._next_incoming(allow_plain), timeout)
        return self._next_incoming(allow_plain)

    @shared_stream
    async def incoming(
        self, *, timeout: float | None = None, allow_plain: bool = False
    ) -> AsyncIterator[StoredMessage]:
        """Iterates over other users' new messages, until none comes for `timeout` seconds.

        Asking for the next message acknowledges the previous one, so a message whose handler is
        interrupted comes again. An encrypted device skips messages that it cannot decrypt and,
        without `allow_plain`, unencrypted ones, which a node could have forged.

        Threads or tasks that iterate at the same time get different messages.
        """
        loop = object()
        try:
            while message := await self._receive(timeout, allow_plain):
                self._claims[loop] = (message.number, self._driver.caller())
                yield message
                self._write(lib.columba_store_acknowledge, message.number)
                del self._claims[loop]
        finally:
            if self._claims.pop(loop, None):
                self._driver.notify()

    @operation
    async def receive(
        self, timeout: float | None = None, *, allow_plain: bool = False
    ) -> StoredMessage:
        """Returns the next message of incoming(), already acknowledged, or raises TIMEOUT."""
        message = await self._receive(timeout, allow_plain)
        if message is None:
            raise Error("TIMEOUT", f"no message arrived within {timeout} s")
        self._write(lib.columba_store_acknowledge, message.number)
        return message

    def _has_gaps(self, rows: CData) -> bool:
        indexes = self._update(rows)
        if lib.columba_list_is_loading(rows):
            return True
        if not indexes:
            return bool(lib.columba_list_has_more(rows))
        return any(lib.columba_list_message(rows, i).is_hole_before for i in indexes)

    @operation
    async def history(
        self, conversation: str, *, limit: int = 50, fetch: bool = False,
        around: int | UUID | None = None, with_story: bool = False,
    ) -> list[StoredMessage]:
        """The newest messages on the device, newest first. `fetch` first loads missing ones.

        With `around`, a message's number or id, half of them are newer than that message.
        `with_story` adds rows that say who joined, left or renamed the conversation.
        """
        name = c_string(conversation)
        if fetch:  # the store would retry an unknown conversation without saying so
            await self._request(lib.columba_conversation_get, name)
        function = lib.columba_store_story if with_story else lib.columba_store_messages
        with self._list(function, name, row_limit(limit)) as rows:
            self._center(rows, around)
            if fetch and not await self._driver.until(lambda: not self._has_gaps(rows),
                                                      self._timeout):
                raise Error("TIMEOUT", f"could not fetch the history of {conversation!r}")
            return self._messages(rows)

    @operation
    async def replies(self, number: int, *, limit: int = 50) -> list[StoredMessage]:
        """A thread: the direct replies to a message that are on the device, newest first."""
        with self._list(lib.columba_store_thread, number, row_limit(limit)) as rows:
            return self._messages(rows)

    @operation
    async def search(
        self, text: str, *, conversation: str | None = None, limit: int = 50
    ) -> list[StoredMessage]:
        """The messages on the device that contain all words of `text`, newest first."""
        with self._list(lib.columba_store_search, c_string(text), c_string(conversation),
                        row_limit(limit)) as rows:
            return self._messages(rows)

    @operation
    async def inbox(self, *, limit: int = 100, requests: bool = False) -> list[InboxEntry]:
        """The conversations on the device, or its message requests, the latest activity first."""
        function = lib.columba_store_requests if requests else lib.columba_store_conversations
        with self._list(function, row_limit(limit)) as rows:
            found = [lib.columba_list_conversation(rows, i) for i in self._update(rows)]
            return [to_inbox_entry(row, to_stored_message(row.newest, row) if row.newest else None)
                    for row in found]

    @stream
    async def watch(
        self, conversation: str, *, limit: int = 50, timeout: float | None = None,
        with_story: bool = False,
    ) -> AsyncIterator[View]:
        """Yields the newest messages now and after each change, until none comes for `timeout` s.

        Changes are messages, edits, deletions, reactions, pins, receipts and typing. A new
        encrypted message can appear with a `problem` first, and with its text in a later view.
        """
        function = lib.columba_store_story if with_story else lib.columba_store_messages
        rows = self._list(function, c_string(conversation), row_limit(limit))
        ffi.gc(rows, None)  # the collector would destroy it without the lock

        def typing() -> str:
            found = lib.columba_list_conversation(rows, 0)
            return to_str(found.typing) if found else ""

        def has_changed() -> bool:
            self._checked_status()
            return bool(lib.columba_list_update(rows, ffi.NULL)) or typing() != view.typing

        with self._driver.owning(rows, lib.columba_list_destroy):
            while True:
                view = View(self._messages(rows), typing())
                yield view
                if not await self._driver.until(has_changed, timeout):
                    return

    @operation
    async def membership_events(self) -> list[Event]:
        """The changes of members, roles and settings since the last call; at most the newest 64."""
        found = []
        while event := lib.columba_store_next_membership(self._store):
            found.append(to_event(event))
        return found

    async def _choose(self, choice: CData) -> None:
        self._write(lib.columba_store_choose, choice)

    async def _block(self, user: str, blocked: bool) -> None:
        self._write(lib.columba_store_block, c_string(user), blocked)


class Device(BaseDevice, Blocking):
    """A blocking, thread-safe device. A background thread sends and receives for it."""


class AsyncDevice(BaseDevice, Async):
    """Device for asyncio: await its methods, and iterate with `async for`."""
