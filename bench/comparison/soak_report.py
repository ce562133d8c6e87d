"""The verdict on a soak test, its table and its plot."""

import statistics
from collections.abc import Iterator
from typing import NamedTuple

from .command import ROOT, Failure
from .manual import PAGE
from .markdown import figure, table, with_parts
from .plot import COLOURS, LEFT, WIDTH, Axis, line, svg, text
from .results import P99_MAX_US
from .soak import Record

PICTURE = ROOT / "docs/pictures/soak.svg"
# Caches are still filling in a shorter run.
TREND_MIN_S = 3600
# The generator skips the requests that it has not started by the end of a window.
SERVED_SHARE_MIN = 0.95
RIGHT, TOP, PANEL, GAP = WIDTH - 20, 50, 130, 40


class Series(NamedTuple):
    title: str
    field: str
    unit: float
    growth_max: float  # from the third quarter of the run to the last

    def values(self, record: Record) -> list[float]:
        return [window[self.field] / self.unit for window in record.windows]

    def quarters(self, record: Record) -> list[float]:
        values = self.values(record)
        size = len(values) // 4
        return [statistics.median(values[i * size : (i + 1) * size]) for i in range(4)]


SERIES = (
    Series("p99 of requests, ms", "p99_us", 1000, 1.5),
    Series("Memory of node 1, MiB", "memory_bytes", 2**20, 1.05),
    Series("Open files of node 1", "open_files", 1, 1.2),
)


def total(record: Record, field: str) -> int:
    return int(sum(window[field] for window in record.windows))


def served_share(record: Record) -> float:
    return total(record, "ops") / (record.rate * record.seconds)


def problems(record: Record) -> Iterator[str]:
    if record.missing:
        yield f"{record.missing:,} acknowledged messages were lost, altered or unreadable"
    if not record.intact:
        yield "no message was read back"
    if errors := total(record, "errors"):
        yield f"{errors:,} requests or deliveries failed"
    if record.seconds < TREND_MIN_S:
        return
    if served_share(record) < SERVED_SHARE_MIN:
        yield f"the cluster served only {served_share(record):.0%} of the load: lower --rate"
    for series in SERIES:
        *_, third, last = series.quarters(record)
        if last > series.growth_max * third:
            yield f"'{series.title}' still grew, from {figure(third)} to {figure(last)}"


def worst_window(record: Record) -> str:
    number, worst = max(enumerate(record.windows), key=lambda each: each[1]["p99_us"])
    began = record.windows[number - 1]["at_s"] if number else 0
    steps = [name for name, start, end in record.steps if start < worst["at_s"] and end > began]
    slow = sum(window["p99_us"] > P99_MAX_US for window in record.windows)
    return (
        f"**The worst window had a p99 of {figure(worst['p99_us'] / 1000)} ms,** "
        f"{f'during the step `{steps[0]}`' if steps else 'while no step was running'}. "
        f"The p99 exceeded {P99_MAX_US // 1000} ms in {slow} of the {len(record.windows)} windows."
    )


def report(record: Record) -> str:
    medians = table(
        ["Median", "First quarter", "Second", "Third", "Last"],
        [[series.title, *map(figure, series.quarters(record))] for series in SERIES],
    )
    return (
        f"{medians}\n\nThe load ran for {figure(record.seconds / 60)} minutes at "
        f"{record.rate:,} requests/s, and the cluster served {served_share(record):.1%} of it.\n"
        f"{total(record, 'ops'):,} requests succeeded and {total(record, 'errors'):,} failed.\n"
        f"Of the acknowledged messages, {record.intact:,} "
        f"were read back intact and {record.missing:,} were not.\n\n"
        f"{worst_window(record)}\n\n{record.setting}"
    )


def publish(record: Record) -> None:
    if not record.is_complete or record.seconds < TREND_MIN_S:
        raise Failure("--update needs a complete run of at least 60 minutes")
    if not record.commit or record.commit.endswith("-dirty"):
        raise Failure("--update needs the build of a commit: commit your changes before measuring")
    text = f"{report(record)} The build was commit `{record.commit}`."
    PAGE.write_text(with_parts(PAGE, {"soak": text}))
    PICTURE.write_text(plot(record))


def x_at(record: Record, seconds: float) -> float:
    return round(LEFT + (RIGHT - LEFT) * min(1, seconds / record.windows[-1]["at_s"]), 1)


def panel(record: Record, series: Series, top: int) -> Iterator[str]:
    values = [max(1, value) for value in series.values(record)]
    y = Axis(values, top + PANEL, top)
    for _, began, ended in record.steps:
        left, right = x_at(record, began), x_at(record, ended)
        size = f'width="{max(2, right - left):.1f}" height="{PANEL}"'
        yield f'<rect x="{left}" y="{top}" {size} fill="#f6e3c0"/>'
    for tick in y.ticks() or [max(values)]:
        yield line([(LEFT, y.at(tick)), (RIGHT, y.at(tick))], "#ddd")
        yield text(LEFT - 8, y.at(tick) + 4, figure(tick), "end")
    yield line([(LEFT, top), (LEFT, top + PANEL), (RIGHT, top + PANEL)], "#444")
    yield text(LEFT, top - 8, series.title, "start", 'font-weight="bold"')
    xs = [x_at(record, window["at_s"]) for window in record.windows]
    yield line([*zip(xs, map(y.at, values), strict=True)], COLOURS[0], 'stroke-width="2"')


def plot(record: Record) -> str:
    bottom = TOP + len(SERIES) * (PANEL + GAP) - GAP
    parts = [text(x_at(record, began), 18, name, "start") for name, began, _ in record.steps]
    for i, series in enumerate(SERIES):
        parts += panel(record, series, TOP + i * (PANEL + GAP))
    for sixth in range(7):
        seconds = record.seconds * sixth / 6
        parts.append(text(x_at(record, seconds), bottom + 18, figure(seconds / 60)))
    return svg(bottom + 50, [*parts, text((LEFT + RIGHT) / 2, bottom + 40, "Minutes")])
