"""Listing, measuring, truncating and dropping the tables of rows."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from uuid import UUID

from ._connection import Connection
from ._interface import operation, stream
from ._models import items
from ._native import CData, c_bytes, c_string, lib, to_bytes, to_str, to_uuid


@dataclass(frozen=True)
class Partition:
    """`table` and `key` are None if it is unnamed. `id` is the owner of its records."""

    id: UUID
    table: str | None
    key: bytes | None


@dataclass(frozen=True)
class TableSummary:
    """`bytes` are those of one replica, before compression."""

    exists: bool
    partitions: int
    rows: int
    bytes: int
    is_estimate: bool


def to_partition(c: CData) -> Partition:
    if not c.table:
        return Partition(to_uuid(c.id), None, None)
    return Partition(to_uuid(c.id), to_str(c.table), to_bytes(c.key, c.key_bytes))


def copy_tables(future: CData) -> tuple[list[str], str]:
    page = lib.columba_future_tables(future)
    return list(map(to_str, items(page.tables, page.count))), to_str(page.next)


def copy_partitions(future: CData) -> tuple[list[Partition], str]:
    page = lib.columba_future_partitions(future)
    return list(map(to_partition, items(page.partitions, page.count))), to_str(page.next)


def copy_summary(future: CData) -> tuple[TableSummary, str]:
    c = lib.columba_future_table_summary(future)
    return TableSummary(c.exists, c.partitions, c.rows, c.bytes, c.is_estimate), to_str(c.next)


class Tables(Connection):
    async def _summarize(self, step: CData, table: str | None) -> TableSummary:
        cursor = None
        while True:
            summary, cursor = await self._fetch(
                copy_summary, step, c_string(table), c_string(cursor)
            )
            if not cursor:
                return summary

    @stream
    async def tables(self) -> AsyncIterator[str]:
        """Iterates over the tables that have a row or were truncated, in no useful order."""
        cursor, seen = None, set()
        while cursor != "":
            names, cursor = await self._fetch(copy_tables, lib.columba_tables, c_string(cursor))
            for name in names:
                if name not in seen:
                    seen.add(name)
                    yield name

    @stream
    async def partitions(self, table: str | None) -> AsyncIterator[Partition]:
        """Iterates over a table's partitions that have a row, or with None the unnamed ones."""
        cursor = None
        while cursor != "":
            page, cursor = await self._fetch(
                copy_partitions, lib.columba_partitions, c_string(table), c_string(cursor), 0
            )
            for partition in page:
                yield partition

    @operation
    async def name_partition(self, table: str, partition: str | bytes) -> None:
        """Names a partition that only releases before 0.6.0 have written."""
        key = c_bytes(partition, "a partition key")
        await self._request(lib.columba_partition_name, c_string(table), key, len(key))

    @operation
    async def table_stats(self, table: str | None) -> TableSummary:
        """Counts a table, or with None the unnamed partitions. A large one is estimated."""
        return await self._summarize(lib.columba_table_stats, table)

    @operation
    async def truncate_table(self, table: str) -> TableSummary:
        """Deletes all rows of a table, and returns their totals. It needs all nodes."""
        return await self._summarize(lib.columba_table_truncate, table)

    @operation
    async def drop_table(self, table: str) -> TableSummary:
        """truncate_table, after which the table is no longer listed."""
        return await self._summarize(lib.columba_table_drop, table)
