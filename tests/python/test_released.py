"""Every name of a released package still exists, and accepts the calls that it accepted.

Run as a program, this prints the installed package's interface: one name or signature a line.
"""

import dataclasses
import inspect
from collections.abc import Iterator
from pathlib import Path

import columba
import columba.testing

INTERFACES = Path(__file__).resolve().parents[1] / "compat/interfaces"
SPECIAL_METHODS = {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


def describe(name: str, value: object) -> Iterator[str]:
    if inspect.isfunction(value):
        parameters = inspect.signature(value).parameters.values()
        untyped = [each.replace(annotation=each.empty) for each in parameters]
        yield f"{name}{inspect.Signature(untyped)}"
    elif inspect.isclass(value):
        members = set(dir(value))
        if dataclasses.is_dataclass(value):
            # Only the package creates results, so they may gain fields.
            members.remove("__init__")
            members.update(field.name for field in dataclasses.fields(value))
        for member in sorted(members - (set(dir(Exception)) - SPECIAL_METHODS)):
            if member in SPECIAL_METHODS or not member.startswith("_"):
                yield from describe(f"{name}.{member}", getattr(value, member, None))
    else:
        yield name


def interface() -> Iterator[str]:
    for name in [*columba.__all__, "__version__"]:
        yield from describe(name, getattr(columba, name))
    yield from describe("testing.Cluster", columba.testing.Cluster)


def name_of(line: str) -> str:
    return line.partition("(")[0]


def parameters_of(line: str) -> tuple[list[str], dict[str, str]]:
    """The positional names in order, and each parameter's default, which is "" if it has none."""
    words = line.partition("(")[2].removesuffix(")").split(", ")
    defaults = dict(word.partition("=")[::2] for word in words if word not in ("", "*"))
    return list(defaults)[: words.index("*") if "*" in words else None], defaults


def is_compatible(old_line: str, new_line: str) -> bool:
    old_order, old = parameters_of(old_line)
    new_order, new = parameters_of(new_line)
    return (
        ("(" in old_line) == ("(" in new_line)
        and new_order[: len(old_order)] == old_order
        and all(name in new and default in ("", new[name]) for name, default in old.items())
        and all(default or name in old for name, default in new.items())
    )


def test_released_calls_are_still_accepted() -> None:
    today = {name_of(line): line for line in interface()}
    paths = sorted(INTERFACES.glob("*/python.txt"))
    assert paths
    for path in paths:
        for line in path.read_text().splitlines():
            assert name_of(line) in today, f"{path.parent.name} has {line}"
            assert is_compatible(line, today[name_of(line)]), f"{path.parent.name} has {line}"
    assert columba.MessageType(2) is columba.MessageType.IMAGE


if __name__ == "__main__":
    print("\n".join(interface()))
