"""What an application displays for users and conversations, read in batches."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from ._account import Account, Conversation, to_conversation
from ._connection import names
from ._interface import operation
from ._models import items
from ._native import CData, c_fields, c_string, lib, struct, to_fields, to_str


@dataclass(frozen=True)
class Profile:
    """As its user has set it, so do not trust `name` or `avatar`.

    Only that user and backends see `hide_presence`, and only backends see `suspended`.
    """

    name: str
    avatar: str
    fields: dict[str, str]
    hide_presence: bool
    suspended: bool


def copy_profiles(future: CData) -> dict[str, Profile]:
    found = lib.columba_future_profiles(future)
    return {to_str(c.user): Profile(to_str(c.display_name), to_str(c.avatar), to_fields(c.fields),
                                    c.hides_presence, c.is_suspended)
            for c in items(found.profiles, found.count)}


def copy_conversations(future: CData) -> dict[str, Conversation]:
    found = lib.columba_future_conversations(future)
    return {to_str(c.name): to_conversation(c, lib.columba_future_encryption(future, i))
            for i, c in enumerate(items(found.conversations, found.count))}


class Profiles(Account):
    async def _in_batches[T](self, copy: Callable[[CData], dict[str, T]], function: CData,
                             wanted: list[str]) -> dict[str, T]:
        found: dict[str, T] = {}
        distinct = list(map(c_string, dict.fromkeys(wanted)))
        for start in range(0, len(distinct), lib.COLUMBA_BATCH_MAX):
            batch = distinct[start:start + lib.COLUMBA_BATCH_MAX]
            found |= await self._fetch(copy, function, batch, len(batch))
        return found

    @operation
    async def set_profile(
        self,
        *,
        name: str | None = None,
        avatar: str | None = None,
        fields: Mapping[str, str] | None = None,
        hide_presence: bool | None = None,
    ) -> None:
        """Changes what is given; "" removes it. `fields` replaces all fields.

        A profile is not encrypted. `avatar` is a line of text, usually a URL.
        """
        await self._request(lib.columba_profile_set, struct(
            "profile_change", user=self._sender(), display_name=name, avatar=avatar,
            fields=c_fields(fields), sets_presence=hide_presence is not None,
            hides_presence=hide_presence))

    @operation
    async def profiles(self, users: Iterable[str]) -> dict[str, Profile]:
        """By user. A user who has set nothing, or has blocked the reader, has an empty profile."""
        return await self._in_batches(copy_profiles, lib.columba_profiles, names(users))

    @operation
    async def conversations(self, conversations: Iterable[str]) -> dict[str, Conversation]:
        """By name, without those that do not exist or that the caller may not read."""
        return await self._in_batches(copy_conversations, lib.columba_conversations,
                                      names(conversations, "conversations"))
