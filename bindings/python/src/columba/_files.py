"""A client's files, which are streamed in chunks and live while something refers to them."""

import contextlib
import io
import mimetypes
import os
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

from ._account import Account
from ._interface import operation, stream
from ._models import Message
from ._native import (
    CData,
    Error,
    FilePath,
    c_string,
    ffi,
    lib,
    open_handle,
    struct,
    to_bytes,
    to_str,
)

Source = FilePath | bytes | IO[bytes]


@dataclass(frozen=True)
class Bucket:
    """An S3 bucket for files. `url` is https://HOST/BUCKET[/PREFIX].

    Give a key, with its `session_token` if it is temporary, or else a `credentials_file` in the
    format of AWS's tools, which is read for each request. With a `ca_file`, only the certificate
    authorities in that PEM file are trusted.
    """

    url: str
    key_id: str | None = None
    secret: str | None = field(default=None, repr=False)
    region: str | None = None
    session_token: str | None = field(default=None, repr=False)
    credentials_file: str | Path | None = None
    ca_file: str | Path | None = None


def c_bucket(bucket: Bucket | None) -> CData:
    return ffi.NULL if bucket is None else struct("bucket", **vars(bucket))


def opened(file: Source) -> contextlib.AbstractContextManager[IO[bytes]]:
    if isinstance(file, bytes):
        return io.BytesIO(file)
    if isinstance(file, str | os.PathLike):
        return Path(file).open("rb")
    if isinstance(file, io.TextIOBase) or not hasattr(file, "seek"):
        raise TypeError(f"expected a path, bytes or a binary file, not {type(file).__name__}")
    return contextlib.nullcontext(file)


def name_of(source: IO[bytes]) -> str:
    path = getattr(source, "name", None)
    return Path(path).name if isinstance(path, str) else "file"


def bytes_left(source: IO[bytes]) -> int:
    start = source.tell()
    end = source.seek(0, os.SEEK_END)
    source.seek(start)
    return end - start


class Files(Account):
    async def _store_file(self, transfer: CData, source: IO[bytes], size: int) -> None:
        await self._finish(lib.columba_upload_begin(transfer))
        for start in range(0, max(size, 1), lib.COLUMBA_FILE_CHUNK_BYTES):
            wanted = min(size - start, lib.COLUMBA_FILE_CHUNK_BYTES)
            if len(chunk := source.read(wanted)) != wanted:
                raise Error("IO", f"the file ended after {start + len(chunk)} of {size} bytes")
            await self._finish(lib.columba_upload_write(transfer, chunk, wanted))

    @operation
    async def upload(
        self,
        file: Source,
        conversation: str | None = None,
        *,
        to_user: str | None = None,
        name: str | None = None,
        type: str | None = None,
        bucket: Bucket | None = None,
        quota: int | None = None,
    ) -> str:
        """Stores a file, on the nodes or in `bucket`, and returns the `media_url` for send().

        `file` is a path, bytes or a seekable binary file. Use it within two hours; an avatar needs
        no recipient. `quota` limits the bytes of all the user's files. It needs a service identity.
        """
        if quota is not None and quota < 1:  # the library would take 0 for no limit
            raise ValueError(f"quota must be a positive number of bytes or None, not {quota}")
        with opened(file) as source:
            name = name or name_of(source)
            upload = struct("upload_new", from_=self._sender(), to=conversation, to_user=to_user,
                            name=name, type=type or mimetypes.guess_type(name)[0],
                            bytes=bytes_left(source), bucket=c_bucket(bucket), quota_bytes=quota)
            transfer = open_handle(lib.columba_upload_open, self._driver.client, upload, self._call)
            with self._driver.owning(transfer, lib.columba_transfer_close):
                try:
                    await self._store_file(transfer, source, upload.bytes)
                except Exception:
                    if self._driver.is_open:
                        with contextlib.suppress(Error):  # a sweep removes what is left
                            await self._finish(lib.columba_upload_discard(transfer))
                    raise
                return to_str(lib.columba_upload_url(transfer))

    @stream
    async def download(self, message: Message, *, offset: int = 0,
                       bucket: Bucket | None = None) -> AsyncIterator[bytes]:
        """Iterates over the chunks of a message's file, from the byte `offset` on."""
        if message.file is None:
            raise Error("NOT_FOUND", f"message {message.id} has no file")
        if not 0 <= offset <= message.file.size:
            raise ValueError(f"offset must be from 0 to {message.file.size}, not {offset}")
        transfer = open_handle(lib.columba_download_open, self._driver.client,
                               c_string(message.media_url), c_bucket(bucket), self._call)
        size = ffi.new("size_t *")
        with self._driver.owning(transfer, lib.columba_transfer_close):
            while offset < message.file.size:
                await self._finish(lib.columba_download_read(transfer, offset))
                data = lib.columba_download_data(transfer, size)
                offset += size[0]
                yield to_bytes(data, size[0])

    @operation
    async def sweep_files(self, *, bucket: Bucket | None = None) -> None:
        """Removes the files that nothing refers to, unless they wait for their first use.

        Nodes and gateways do this regularly. Only gateways sweep a bucket, so without one, call it
        yourself with `bucket`.
        """
        await self._request(lib.columba_files_sweep, struct("sweep", bucket=c_bucket(bucket)))
