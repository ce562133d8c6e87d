"""Figures, tables, and the generated parts of the manual's pages."""

import math
from collections.abc import Sequence
from pathlib import Path

from .command import Failure


def figure(value: float) -> str:
    """Three significant digits."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def metric(value: float, unit: str) -> str:
    power = min(5, int(math.log10(max(value, 1)) // 3))
    return f"{figure(value / 1000**power)} {('', 'k', 'M', 'G', 'T', 'P')[power]}{unit}"


def duration(seconds: float) -> str:
    for unit, unit_s in ("days", 86400), ("hours", 3600), ("min", 60):
        if seconds >= 2 * unit_s:
            return f"{figure(seconds / unit_s)} {unit}"
    return f"{figure(seconds)} s"


def table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    lines = [
        "| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in [head, *rows]
    ]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def with_parts(page: Path, parts: dict[str, str]) -> str:
    """The page's content, with each text between the markers of its name."""
    content = page.read_text()
    for name, text in parts.items():
        before, begin, rest = content.partition(f"<!-- {name}: begin -->\n")
        _, end, after = rest.partition(f"<!-- {name}: end -->")
        if not end:
            raise Failure(f"{page} lacks <!-- {name}: begin --> or <!-- {name}: end -->")
        content = f"{before}{begin}{text}\n{end}{after}"
    return content
