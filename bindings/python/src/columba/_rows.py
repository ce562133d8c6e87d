"""The application's own data: rows, and compare-and-set values."""

from collections.abc import AsyncIterator, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from ._connection import Connection
from ._interface import operation, stream
from ._models import enum_name, items, to_time
from ._native import CData, c_bytes, c_enum, c_string, ffi, lib, struct, to_bytes, to_str

type Data = str | bytes


@dataclass(frozen=True)
class Column:
    """`rule` says which write wins; with "set", `value` is one element. `ttl` is in seconds.

    One name under two rules is two columns. "greatest" compares bytes, not numbers.
    """

    name: str
    value: Data = b""
    rule: Literal["last", "first", "greatest", "set"] = "last"
    ttl: int | None = None


@dataclass(frozen=True)
class StoredColumn(Column):
    value: bytes = b""
    stamp: int = field(default=0, kw_only=True)
    expires_at: datetime | None = field(default=None, kw_only=True)


@dataclass(frozen=True)
class Row:
    key: bytes
    columns: list[StoredColumn]

    @property
    def values(self) -> dict[str, bytes]:
        """By name, without sets. Read `columns` where one name has several rules."""
        return {each.name: each.value for each in self.columns if each.rule != "set"}

    def elements(self, name: str) -> set[bytes]:
        return {each.value for each in self.columns if (each.name, each.rule) == (name, "set")}


@dataclass(frozen=True)
class Value:
    """`revision` counts the changes. `data` is None if it was never written, or was removed."""

    revision: int
    data: bytes | None


@dataclass(frozen=True)
class Outcome[T]:
    """Of a conditional write. It is true if the write was applied."""

    applied: bool
    current: T

    def __bool__(self) -> bool:
        return self.applied


type Columns = Mapping[str, Data] | Iterable[Column]
type Selection = Iterable[str | Column]


@dataclass(frozen=True)
class Put:
    """A change for write_rows, with the arguments of put_row."""

    row: Data
    columns: Columns
    replace: bool = field(default=False, kw_only=True)


@dataclass(frozen=True)
class Delete:
    """A change for write_rows, with the arguments of delete_row."""

    row: Data
    columns: Selection | None = None
    permanently: bool = field(default=False, kw_only=True)


def listed[T](columns: Iterable[T]) -> list[T]:
    if isinstance(columns, str | bytes):
        raise TypeError(f"expected a list of columns, such as [{columns!r}]")
    return list(columns)


def c_columns(columns: Columns) -> tuple[CData, int]:
    if isinstance(columns, Mapping):
        columns = [Column(name, value) for name, value in columns.items()]
    owners = []
    for each in listed(columns):
        if not isinstance(each, Column):
            raise TypeError(f"expected a columba.Column, not {type(each).__name__}")
        owners.append(struct("row_column", name=each.name, rule=c_enum("RULE", each.rule),
                             value=c_bytes(each.value, f"column {each.name!r}"),
                             lifetime_s=each.ttl))
    if not owners:
        return ffi.NULL, 0
    array = ffi.new("struct columba_row_column[]", [each[0] for each in owners])
    return ffi.gc(array, owners.append), len(owners)  # keeps them alive, as in struct()


def selected(columns: Selection) -> list[Column]:
    return [Column(each) if isinstance(each, str) else each for each in listed(columns)]


def c_write(table: str, partition: Data, row: Data, columns: Columns, **fields: object) -> CData:
    array, count = c_columns(columns)
    return struct("row_write", table=table, partition=c_bytes(partition, "a partition key"),
                  row=c_bytes(row, "a row key"), columns=array, column_count=count, **fields)


def to_delete(columns: Selection | None) -> list[Column]:
    chosen = [] if columns is None else selected(columns)
    if columns is not None and not chosen:
        raise ValueError("columns is empty: omit it to delete the whole row")
    return chosen


def c_change(change: Put | Delete) -> CData:
    columns: Columns
    if isinstance(change, Put):
        action, columns = "replace" if change.replace else "put", change.columns
    elif isinstance(change, Delete):
        columns = to_delete(change.columns)
        action = ("delete_for_good" if change.permanently
                  else "delete_columns" if columns else "delete")
    else:
        raise TypeError(f"expected a columba.Put or columba.Delete, not {type(change).__name__}")
    array, count = c_columns(columns)
    return struct("row_change", action=c_enum("ROW_ACTION", action),
                  row=c_bytes(change.row, "a row key"), columns=array, column_count=count)


def check_given(what: str, given: object, count: int) -> None:
    """Only the default, (), stands for "none": a list that came out empty is a mistake."""
    if count == 0 and given != ():
        raise ValueError(f"{what} is empty: omit it, or give at least one column")


def to_read(columns: Iterable[str]) -> list[str]:
    wanted = listed(columns)
    check_given("columns", columns, len(wanted))
    return wanted


def c_bound(bound: Data | None, what: str) -> bytes | None:
    if bound is not None and not c_bytes(bound, what):
        raise ValueError(f"{what} is empty: omit it for the partition's {what}")
    return None if bound is None else c_bytes(bound, what)


def c_condition(exists: bool | None, has: Columns, lacks: Selection) -> CData:
    had, has_count = c_columns(has)
    lacked, lacks_count = c_columns(selected(lacks))
    check_given("has", has, has_count)
    check_given("lacks", lacks, lacks_count)
    presence = "either" if exists is None else "present" if exists else "absent"
    return struct("row_condition", presence=c_enum("ROW", presence), has=had, has_count=has_count,
                  lacks=lacked, lacks_count=lacks_count)


def c_range(table: str, partition: Data, start: Data | None, end: Data | None,
            **fields: object) -> CData:
    return struct("row_range", table=table, partition=c_bytes(partition, "a partition key"),
                  from_=c_bound(start, "start"), to=c_bound(end, "end"), **fields)


def to_column(c: CData) -> StoredColumn:
    return StoredColumn(to_str(c.name), to_bytes(c.value, c.value_bytes), enum_name("rule", c.rule),
                        stamp=c.stamp,
                        expires_at=to_time(c.expires_at_ms) if c.expires_at_ms else None)


def to_row(c: CData) -> Row:
    return Row(to_bytes(c.row, c.row_bytes), list(map(to_column, items(c.columns, c.column_count))))


def copy_page(future: CData) -> tuple[list[Row], bytes]:
    page = lib.columba_future_rows(future)
    return list(map(to_row, items(page.rows, page.row_count))), to_bytes(page.next, page.next_bytes)


def copy_row(future: CData) -> Outcome[Row | None]:
    page = lib.columba_future_rows(future)
    return Outcome(page.was_changed, to_row(page.rows) if page.row_count else None)


def copy_value(future: CData) -> Outcome[Value]:
    c = lib.columba_future_cas(future)
    data = to_bytes(c.value, c.value_bytes) if c.value else None
    return Outcome(c.was_changed, Value(c.revision, data))


class Rows(Connection):
    @operation
    async def put_row(self, table: str, partition: Data, row: Data, columns: Columns, *,
                      replace: bool = False, stamp: int | None = None) -> int:
        """Writes a dict of values or a list of Column, and returns the write timestamp.

        Other columns stay, unless `replace` is set. To repeat a failed write without undoing a
        later one, pass Error.stamp. With `stamp`, a write that loses to a later one raises
        TOO_LATE.
        """
        write = c_write(table, partition, row, columns, replaces=replace, stamp=stamp)
        return int(await self._fetch(lib.columba_future_stamp, lib.columba_row_put, write))

    @operation
    async def delete_row(self, table: str, partition: Data, row: Data,
                         columns: Selection | None = None, *, permanently: bool = False,
                         stamp: int | None = None) -> int:
        """Deletes columns and elements; by default, the whole row.

        After a deletion with `permanently`, puts to the row raise NOT_FOUND.
        """
        write = c_write(table, partition, row, to_delete(columns), for_good=permanently,
                        stamp=stamp)
        return int(await self._fetch(lib.columba_future_stamp, lib.columba_row_delete, write))

    @operation
    async def write_rows(self, table: str, partition: Data, changes: Iterable[Put | Delete], *,
                         stamp: int | None = None) -> int:
        """Changes up to 100 rows of one partition atomically, and returns the write timestamp."""
        owners = [c_change(each) for each in changes]
        array = ffi.new("struct columba_row_change[]", [each[0] for each in owners])
        batch = struct("row_changes", table=table, partition=c_bytes(partition, "a partition key"),
                       changes=ffi.gc(array, owners.append), change_count=len(owners), stamp=stamp)
        return int(await self._fetch(lib.columba_future_stamp, lib.columba_row_batch, batch))

    @operation
    async def put_row_if(self, table: str, partition: Data, row: Data, columns: Columns, *,
                         exists: bool | None = None, has: Columns = (), lacks: Selection = (),
                         replace: bool = False) -> Outcome[Row | None]:
        """put_row, if the row `exists` or not, `has` these values and `lacks` these columns.

        The outcome has the columns that the call names, as they are afterwards.
        After an error with `outcome_unknown`, read the row with `serial` before you repeat it.
        """
        write = c_write(table, partition, row, columns, replaces=replace)
        return await self._fetch(copy_row, lib.columba_row_put_if, write,
                                 c_condition(exists, has, lacks))

    @operation
    async def delete_row_if(self, table: str, partition: Data, row: Data,
                            columns: Selection | None = None, *, exists: bool | None = None,
                            has: Columns = (), lacks: Selection = (),
                            permanently: bool = False) -> Outcome[Row | None]:
        """delete_row, on the conditions of put_row_if."""
        write = c_write(table, partition, row, to_delete(columns), for_good=permanently)
        return await self._fetch(copy_row, lib.columba_row_delete_if, write,
                                 c_condition(exists, has, lacks))

    @operation
    async def delete_rows(self, table: str, partition: Data, *, start: Data | None = None,
                          end: Data | None = None) -> None:
        """delete_row for each row from `start` to before `end`, in one write."""
        await self._request(lib.columba_row_delete_range, c_range(table, partition, start, end))

    @operation
    async def get_row(self, table: str, partition: Data, row: Data, *,
                      columns: Iterable[str] = (), serial: bool = False) -> Row | None:
        """Reads a row. `serial` first completes any conditional write that was interrupted."""
        wanted = to_read(columns)
        read = struct("row_read", table=table, partition=c_bytes(partition, "a partition key"),
                      row=c_bytes(row, "a row key"), columns=wanted, column_count=len(wanted),
                      is_serial=serial)
        return (await self._fetch(copy_row, lib.columba_row_get, read)).current

    @stream
    async def scan_rows(self, table: str, partition: Data, *, start: Data | None = None,
                        end: Data | None = None, columns: Iterable[str] = (),
                        backwards: bool = False, limit: int | None = None) -> AsyncIterator[Row]:
        """Iterates over the rows from `start` to before `end`, by their keys' bytes."""
        wanted, cursor = to_read(columns), None
        while limit != 0 and cursor != b"":
            rows, cursor = await self._fetch(copy_page, lib.columba_row_scan, c_range(
                table, partition, start, end, cursor=cursor, backwards=backwards, columns=wanted,
                column_count=len(wanted), limit=limit and min(limit, lib.COLUMBA_PAGE_MAX_ROWS)))
            for row in rows:
                yield row
            limit = None if limit is None else limit - len(rows)

    @operation
    async def get_value(self, name: str) -> Value:
        """Reads a compare-and-set value."""
        return (await self._fetch(copy_value, lib.columba_cas_read, c_string(name))).current

    @operation
    async def compare_and_set(self, name: str, revision: int, data: Data | None) -> Outcome[Value]:
        """Sets a value if it has this revision; 0 means never written. None removes it."""
        return await self._fetch(copy_value, lib.columba_cas, struct(
            "cas_change", name=name, revision=revision,
            value=None if data is None else c_bytes(data, "a value")))
