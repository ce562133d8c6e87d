"""What clients and devices share: the connection, conversations and members."""

import math
import os
import time
import weakref
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal
from uuid import UUID

from ._driver import log
from ._interface import Resource, operation
from ._jwt import Jwt, set_jwt, supply_jwts
from ._models import Member, ReceiptStatus, Role, enum_name, items, to_member, user_id
from ._native import (
    CData,
    FilePath,
    c_enum,
    c_fields,
    c_id,
    c_string,
    ffi,
    lib,
    make_error,
    milliseconds,
    open_handle,
    struct,
    to_error,
    to_str,
    to_uuid,
)

RETENTION_FOREVER = 2**32 - 1


def create_client(contacts: str | None, timeout: float, *, single_address: bool = False,
                  device: tuple[str, str] | None = None, **settings: FilePath | None) -> CData:
    """Each setting that is not None goes to the columba_options_set_ function of its name."""
    settings["contacts"] = contacts
    if settings["keyspace"] is None:
        settings["keyspace"] = os.environ.get("COLUMBA_KEYSPACE")
    values = {name: c_string(value) for name, value in settings.items() if value is not None}
    if "identity" in values and "identity_file" in values:
        log.warning("identity and identity_file are both given; only identity is used")
    values["timeout_ms"] = milliseconds(timeout)
    with ffi.gc(lib.columba_options_create(), lib.columba_options_destroy) as options:
        for name, value in values.items():
            if code := getattr(lib, f"columba_options_set_{name}")(options, value):
                raise make_error(code, lib.columba_options_error(options))
        if device and (code := lib.columba_options_set_device(options, *map(c_string, device))):
            raise make_error(code, lib.columba_options_error(options))
        if single_address:
            lib.columba_options_set_single_address(options)
        return open_handle(lib.columba_client_create, options)


def names(users: Iterable[str], what: str = "users") -> list[str]:
    if isinstance(users, str):
        raise TypeError(f"expected a list of {what}, such as [{users!r}]")
    return list(users)


def envelope(reply_to: UUID | None, mentions: Iterable[str], ttl: int | None) -> CData:
    if reply_to == UUID(int=0):
        raise ValueError("reply_to is the zero id of a queued message: use Device.reply(message)")
    ids = [lib.columba_user_id(c_string(user)) for user in names(mentions)]
    return struct("envelope", reply_to=c_id(reply_to)[0] if reply_to else None, lifetime_s=ttl,
                  mentions=ffi.new("struct columba_id[]", ids) if ids else None,
                  mention_count=len(ids))


class Connection(Resource):
    user: str | None
    _call: CData = ffi.NULL
    _secure: CData = ffi.NULL
    _suspended = False
    _jwt_set_at = -math.inf  # infinite where a function supplies them

    def _supply_jwts(self, jwt: Jwt | None) -> None:
        if callable(jwt):
            self._jwt_set_at = math.inf
            supply_jwts(self._driver, jwt)

    def _start(self) -> None:
        self._driver.start()
        weakref.finalize(self, self._driver.finalize)

    async def _fetch[T](self, copy: Callable[[CData], T], function: CData, *arguments: Any) -> T:
        future = function(self._driver.client, *arguments, self._call)
        return await self._driver.result(future, copy)

    async def _request(self, function: CData, *arguments: Any) -> None:
        await self._finish(function(self._driver.client, *arguments, self._call))

    async def _finish(self, future: CData) -> None:
        await self._driver.result(future, lambda _: None)

    def _change(self, conversation: str, users: Iterable[str], role: Role | None = None) -> CData:
        members = names(users)
        return struct("members_change", by=self.user, conversation=conversation, members=members,
                      member_count=len(members), role=role and c_enum("ROLE", role))

    @operation
    async def create_conversation(
        self,
        name: str | None,
        members: Iterable[str],
        *,
        title: str | None = None,
        avatar: str | None = None,
        fields: Mapping[str, str] | None = None,
        encryption: Literal["plain", "encrypted"] | None = None,
        join: bool = False,
    ) -> str:
        """Creates a conversation that the user owns, and returns its name. None generates a name.

        A name that exists fails with ALREADY_EXISTS, except for that of a direct conversation. With
        `join`, that conversation gains the missing members instead, whoever owns it.
        `encryption` makes the nodes reject messages of the other kind. "encrypted" is permanent,
        and is the default on a Device.
        """
        users = names(members)
        create = struct(
            "conversation_new", name=name, members=users, member_count=len(users), by=self.user,
            title=title, avatar=avatar, fields=c_fields(fields), may_join=join,
            generates_name=name is None, encryption=encryption and c_enum("ENCRYPTION", encryption))
        return await self._driver.result(
            lib.columba_conversation_create(self._driver.client, create, self._call),
            lambda future: to_str(lib.columba_future_conversation_name(future)))

    @operation
    async def update_conversation(
        self,
        conversation: str,
        *,
        title: str | None = None,
        avatar: str | None = None,
        fields: Mapping[str, str] | None = None,
        may_send: Literal["all", "admins"] | None = None,
        may_add: Literal["all", "admins"] | None = None,
        history_from: Literal["start", "joining"] | None = None,
        retention: int | None = None,
        encryption: Literal["plain", "encrypted"] | None = None,
    ) -> None:
        """Changes the settings that are given. `retention` is in seconds; 0 keeps messages.

        `fields` replaces all of the application's fields. A device encrypts the title and the
        avatar of an encrypted group. The nodes can read all other settings.
        """
        await self._request(lib.columba_conversation_set, struct(
            "conversation_change", by=self.user, conversation=conversation, title=title,
            avatar=avatar, fields=c_fields(fields),
            may_send=may_send and c_enum("WHO", may_send),
            may_add=may_add and c_enum("WHO", may_add),
            history=history_from and c_enum("HISTORY_FROM", history_from),
            encryption=encryption and c_enum("ENCRYPTION", encryption),
            retention_s=RETENTION_FOREVER if retention == 0 else retention))

    @operation
    async def members(self, conversation: str) -> list[Member]:
        """All members, sorted by name."""
        found: list[Member] = []

        def add_page(future: CData) -> bool:
            page = lib.columba_future_members(future)
            found.extend(map(to_member, items(page.members, page.count)))
            return bool(page.more)

        more = True
        while more:
            after = user_id(found[-1].name) if found else None
            more = await self._fetch(add_page, lib.columba_members, struct(
                "members_read", conversation=conversation, reader=self.user, after=c_id(after)))
        return sorted(found, key=lambda member: member.name)

    @operation
    async def add_members(self, conversation: str, users: Iterable[str]) -> None:
        """Adds users. Of encrypted messages, they can read those sent from now on."""
        change = self._change(conversation, users)
        if self._secure:
            await self._finish(lib.columba_secure_add(self._secure, change, self._call))
        else:
            await self._request(lib.columba_members_add, change)

    @operation
    async def remove_members(self, conversation: str, users: Iterable[str]) -> None:
        """Removes users. They can read nothing that is sent afterwards."""
        change = self._change(conversation, users)
        if self._secure:
            await self._finish(lib.columba_secure_remove(self._secure, change, self._call))
        else:
            await self._request(lib.columba_members_remove, change)

    @operation
    async def ban(self, conversation: str, users: Iterable[str]) -> None:
        """Removes users, members or not, so that nobody can add them. Admins and owners may."""
        change = self._change(conversation, users)
        if self._secure:
            await self._finish(lib.columba_secure_ban(self._secure, change, self._call))
        else:
            await self._request(lib.columba_members_ban, change)

    @operation
    async def unban(self, conversation: str, users: Iterable[str]) -> None:
        """Lifts bans. It adds nobody back."""
        await self._request(lib.columba_members_unban, self._change(conversation, users))

    @operation
    async def bans(self, conversation: str) -> list[str]:
        """The banned users, sorted by name. Admins and owners may ask."""
        found: list[str] = []

        def add_page(future: CData) -> CData:
            page = lib.columba_future_bans(future)
            found.extend(map(to_str, items(page.users, page.count)))
            return c_id(to_uuid(page.next)) if page.more else None

        after = ffi.NULL
        while after is not None:
            after = await self._fetch(add_page, lib.columba_bans, struct(
                "members_read", conversation=conversation, reader=self.user, after=after))
        return sorted(found)

    @operation
    async def set_role(self, conversation: str, user: str, role: Role) -> None:
        """Changes a member's role, which owners may do."""
        await self._request(lib.columba_members_set_role, self._change(conversation, [user], role))

    @operation
    async def typing(self, conversation: str) -> None:
        """Shows the user as typing. Repeat it every five seconds."""
        await self._request(lib.columba_typing, c_string(self.user), c_string(conversation))

    @operation
    async def receipts(self, conversation: str, message_id: UUID) -> dict[str, ReceiptStatus]:
        """How far a message has got, by recipient."""

        def copy(future: CData) -> dict[str, ReceiptStatus]:
            result = lib.columba_future_receipts(future)
            return {to_str(each.name): enum_name("receipt_status", each.status)
                    for each in items(result.receipts, result.count)}

        return await self._fetch(copy, lib.columba_receipts, c_string(conversation),
                                 c_id(message_id))

    @operation
    async def renew_identity(self, identity: str) -> None:
        """Reconnects with the text of a renewed identity, without saving it."""
        info = ffi.new("struct columba_error_info *")
        if lib.columba_client_set_identity(self._driver.client, c_string(identity), info):
            raise to_error(info)

    @operation
    async def set_jwt(self, jwt: str) -> None:
        """Replaces the JWT with another one for the same user and device."""
        await set_jwt(self._driver.client, jwt)
        self._jwt_set_at = max(self._jwt_set_at, time.monotonic())

    @operation
    async def suspend(self) -> None:
        """Closes the connections and releases a device's files. Calls fail until resume()."""
        self._suspended = True
        lib.columba_client_suspend(self._driver.client)

    @operation
    async def resume(self) -> None:
        """Reconnects. Raises IN_USE, and stays suspended, while another process has the files."""
        info = ffi.new("struct columba_error_info *")
        if lib.columba_client_resume(self._driver.client, info):
            raise to_error(info)
        self._suspended = False

    @operation
    async def network_changed(self) -> None:
        """Reconnects at once, instead of waiting for the old connection to time out."""
        lib.columba_client_network_changed(self._driver.client)
