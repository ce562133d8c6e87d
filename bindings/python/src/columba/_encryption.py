"""A device's operations on its keys: linking, verification, files and the history archive."""

import mimetypes
from pathlib import Path

from ._account import Account
from ._interface import operation
from ._models import Message, Notice, Person, to_person
from ._native import CData, Error, FilePath, c_string, ffi, lib, make_error, struct, to_str


class Encryption(Account):
    _store: CData

    def _keys(self) -> CData:
        if not self._secure:
            raise Error("INVALID", "this call needs keys: open the device with encrypted=True")
        return self._secure

    @operation
    async def person(self, user: str | None = None) -> Person:
        """A user's devices and safety digits; without a user, the digits that link this device."""
        return await self._driver.result(
            lib.columba_secure_person(self._keys(), c_string(user), self._call),
            lambda future: to_person(lib.columba_future_secure_person(future)))

    @operation
    async def verify(self, user: str, digits: str) -> None:
        """Marks a user as verified, or raises WRONG_KEY if their digits differ from ours."""
        await self._finish(
            lib.columba_secure_verify(self._keys(), c_string(user), c_string(digits), self._call))

    @operation
    async def link(self, device: str, digits: str, *, without_archive: bool = False) -> None:
        """Admits another device of the user, by the digits from its person().

        It joins this device's archive by itself, and so gets the history, unless `without_archive`.
        """
        link = (lib.columba_secure_link_without_archive if without_archive
                else lib.columba_secure_link)
        await self._finish(link(self._keys(), c_string(device), c_string(digits), self._call))

    @operation
    async def unlink(self, device: str) -> None:
        """Permanently removes another device of the user, from conversations and from the nodes."""
        await self._finish(lib.columba_secure_unlink(self._keys(), c_string(device), self._call))

    @operation
    async def reset_devices(self) -> None:
        """Makes this the user's only device, after the others were lost. Contacts are notified."""
        await self._finish(lib.columba_secure_reset(self._keys(), self._call))

    @operation
    async def unlink_all(self) -> None:
        """Leaves the user without a device, so that nobody encrypts for a lost one any more."""
        await self._finish(lib.columba_secure_unlink_all(self._keys(), self._call))

    @operation
    async def notices(self) -> list[Notice]:
        """Security notices since the last call. Show them to the user."""
        found = []
        while notice := lib.columba_secure_next_notice(self._keys()):
            found.append(Notice(to_str(notice.user), to_str(notice.text), notice.is_problem))
        return found

    @operation
    async def upload(self, path: FilePath, conversation: str | None = None, *,
                     ttl: int | None = None) -> str:
        """Stores an encrypted file on the nodes, and returns a secret `media_url` for send().

        The file stays while a message refers to it, or expires after `ttl` seconds. With a
        `conversation` it works offline: the file then waits in the queue with its message.
        """
        upload = struct("secure_upload", path=Path(path), type=mimetypes.guess_type(path)[0],
                        conversation=conversation, lifetime_s=ttl)
        return await self._driver.result(
            lib.columba_secure_attach(self._keys(), upload, self._call),
            lambda future: to_str(lib.columba_future_secure_file(future).url))

    @operation
    async def download(self, message: Message, folder: FilePath) -> Path:
        """Saves a message's file in `folder`. It never overwrites a file."""
        download = struct("secure_download", url=message.media_url, folder=Path(folder))
        return await self._driver.result(
            lib.columba_secure_save(self._keys(), download, self._call),
            lambda future: Path(to_str(lib.columba_future_secure_file(future).path)))

    @operation
    async def create_archive(self) -> str:
        """Saves encrypted history to the nodes from now on, and returns its recovery key once."""
        await self._finish(lib.columba_archive_create(self._store, self._call))
        await self._finish(lib.columba_archive_sync(self._store, self._call))
        key = ffi.new("char[]", lib.COLUMBA_RECOVERY_KEY_TEXT_BYTES)
        if code := lib.columba_archive_key(self._store, key):
            raise make_error(code)
        return to_str(key)

    @operation
    async def forget_archive_key(self) -> None:
        """Erases a recovery key that an earlier release has stored on this device."""
        await self._finish(lib.columba_archive_forget_key(self._store, self._call))

    @operation
    async def sync_archive(self) -> None:
        """Waits until the archive has everything that this device has."""
        await self._finish(lib.columba_archive_sync(self._store, self._call))

    @operation
    async def archive_is_current(self) -> bool:
        """Whether the recovery key restores everything that this device has, or is sent."""
        status = ffi.new("struct columba_archive_status *")
        lib.columba_archive_status_get(self._store, status)
        return bool(status.is_current)

    @operation
    async def join_archive(self, recovery_key: str) -> None:
        """Loads the user's archived history, and continues that backup on this device.

        It also recovers what was sent to the user's lost devices since they last saved. If all
        are lost, call reset_devices() and sync_archive() afterwards.
        """
        await self._finish(
            lib.columba_archive_join(self._store, c_string(recovery_key), self._call))
