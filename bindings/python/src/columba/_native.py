"""libcolumba, and the conversion of arguments and errors."""

import importlib
import math
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from uuid import UUID

type CData = Any
type FilePath = str | os.PathLike[str]

# setup.py generates this module from the C headers.
ffi: Any = importlib.import_module("columba._declarations").ffi
lib: Any = ffi.dlopen(str(Path(__file__).with_name("libcolumba.so")))


class Error(Exception):
    """A failure reported by the library or a node.

    `code` is a name from the error reference, such as "NOT_A_MEMBER". If `outcome_unknown` is set,
    a write may have been applied; repeat a send with `message_id` to store it only once.
    """

    retryable: bool = False
    outcome_unknown: bool = False
    retry_after: float = 0.0
    message_id: UUID | None = None
    stamp: int | None = None

    def __init__(self, code: str, text: str) -> None:
        super().__init__(code, text)
        self.code = code
        self.text = text

    def __str__(self) -> str:
        return f"{self.code}: {self.text}"


def to_str(pointer: CData) -> str:
    return str(ffi.string(pointer), errors="replace") if pointer else ""


def to_bytes(pointer: CData, size: int) -> bytes:
    return bytes(ffi.buffer(pointer, size)) if size else b""


def to_uuid(value: CData) -> UUID:
    return UUID(bytes=ffi.buffer(value.bytes)[:])


def to_optional_uuid(value: CData) -> UUID | None:
    result = to_uuid(value)
    return result if result.int else None


def to_fields(attribute: CData) -> dict[str, str]:
    fields = {}
    while attribute and attribute.name:
        fields[to_str(attribute.name)] = to_str(attribute.value)
        attribute += 1
    return fields


def make_error(code: int, text: CData = None) -> Error:
    name = to_str(lib.columba_error_name(code))
    return Error(name, to_str(text) or to_str(lib.columba_error_text(code)))


def to_error(info: CData) -> Error:
    error = make_error(info.code, info.text)
    error.retryable = info.retryable
    error.outcome_unknown = info.outcome_unknown
    error.retry_after = info.retry_after_ms / 1000
    return error


def open_handle(function: CData, *arguments: CData) -> CData:
    """Calls a constructor that returns NULL and fills its last argument on failure."""
    info = ffi.new("struct columba_error_info *")
    handle = function(*arguments, info)
    if not handle:
        raise to_error(info)
    return handle


def c_string(value: FilePath | None) -> CData:
    if value is None:
        return ffi.NULL
    encoded = value.encode() if isinstance(value, str) else os.fsencode(value)
    if b"\0" in encoded:  # C would cut it there, and act on another name
        raise ValueError("names, paths and passphrases must not contain a NUL character")
    return ffi.new("char[]", encoded)


def c_id(value: UUID | None) -> CData:
    return ffi.NULL if value is None else c_required_id(value)


def c_required_id(value: UUID) -> CData:
    if not isinstance(value, UUID):
        raise TypeError(f"a message id must be a uuid.UUID, not {type(value).__name__}")
    return ffi.new("struct columba_id *", [value.bytes])


def c_enum(prefix: str, name: str) -> int:
    try:
        return int(getattr(lib, f"COLUMBA_{prefix}_{name.upper()}"))
    except AttributeError:
        raise ValueError(f"unknown {prefix.lower()} value {name!r}") from None


def c_bytes(value: str | bytes, what: str) -> bytes:
    if not isinstance(value, str | bytes):
        raise TypeError(f"{what} must be str or bytes, not {type(value).__name__}")
    return value.encode() if isinstance(value, str) else value


def c_body(body: str | bytes) -> bytes:
    return c_bytes(body, "a message body")


def c_fields(fields: Mapping[str, str] | None) -> CData:
    if fields is None:
        return ffi.NULL
    if not isinstance(fields, Mapping):
        raise TypeError(f"fields must be a dict, not {type(fields).__name__}")
    pairs = []
    for name, value in fields.items():
        if not isinstance(name, str) or not isinstance(value, str):
            raise TypeError(f"the name and value of field {name!r} must be str")
        pairs.append([c_string(name), c_string(value)])
    array = ffi.new("struct columba_attribute[]", [*pairs, [ffi.NULL, ffi.NULL]])
    return ffi.gc(array, pairs.append)  # keeps them alive, as in struct()


def milliseconds(seconds: float) -> int:
    if not 0 < seconds <= 86400:
        raise ValueError(f"timeout must be above 0 and at most 86400 seconds, not {seconds}")
    return math.ceil(seconds * 1000)


def struct(kind: str, /, **fields: Any) -> CData:
    """Allocates a `struct columba_KIND` that keeps alive whatever its fields point to.

    None leaves a field zero. A trailing underscore is dropped from a name, as in `from_`.
    """
    result = ffi.new(f"struct columba_{kind} *")
    if hasattr(result, "size"):
        result.size = ffi.sizeof(result[0])
    referenced = []
    for name, value in fields.items():
        if value is None:
            continue
        if isinstance(value, str | Path):
            value = c_string(value)
        elif isinstance(value, bytes) and hasattr(result, size := f"{name.rstrip('_')}_bytes"):
            setattr(result, size, len(value))
            value = ffi.from_buffer(value)
        elif isinstance(value, list):
            referenced.append([c_string(each) for each in value])
            value = ffi.new("char *[]", referenced[-1]) if value else ffi.NULL
        referenced.append(value)
        try:
            setattr(result, name.removesuffix("_"), value)
        except OverflowError:
            raise ValueError(f"{name} is out of range: {value}") from None
        except TypeError:
            raise TypeError(f"{name} cannot be of type {type(fields[name]).__name__}") from None
    # The destructor only holds the list. One written in Python could swallow a KeyboardInterrupt.
    return ffi.gc(result, referenced.append)
