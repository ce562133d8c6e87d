"""An SVG plot of latency against throughput, on logarithmic axes."""

import html
import itertools
import math
import statistics
from collections.abc import Iterator
from typing import NamedTuple

from .markdown import figure
from .results import Turn, by_contender, is_reached

WIDTH, HEIGHT = 860, 440
LEFT, RIGHT, TOP, BOTTOM = 70, 640, 60, 385
# Okabe and Ito's palette, which colour-blind readers can tell apart.
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9")
DASHED = 'stroke-dasharray="5 4"'


class Point(NamedTuple):
    rate: float
    p50_ms: float
    p99_ms: float
    is_reached: bool


class Axis:
    def __init__(self, values: list[float], start: float, end: float) -> None:
        values = values or [1]
        self.low, self.high = min(values) / 1.4, max(values) * 1.4
        self.start, self.end = start, end

    def ticks(self) -> list[float]:
        steps = (step * 10.0**power for power in range(-3, 9) for step in (1, 2, 5))
        return [tick for tick in steps if self.low <= tick <= self.high]

    def at(self, value: float) -> float:
        share = math.log(value / self.low) / math.log(self.high / self.low)
        return round(self.start + share * (self.end - self.start), 1)


def points_of(turns: list[Turn]) -> Iterator[Point]:
    probes = [
        phase for turn in turns for name, phase in turn.phases.items() if name.startswith("rate_")
    ]
    for phase in sorted(probes, key=lambda each: each["rate_per_s"]):
        rate, p50, p99 = (max(1, phase[key]) for key in ("rate_per_s", "p50_us", "p99_us"))
        yield Point(rate, p50 / 1000, p99 / 1000, is_reached(phase))


def text(x: float, y: float, words: str, anchor: str = "middle", more: str = "") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}" {more}>{html.escape(words)}</text>'


def line(points: list[tuple[float, float]], colour: str, more: str = "") -> str:
    path = " ".join(f"{x},{y}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke="{colour}" {more}/>'


def svg(height: int, parts: list[str]) -> str:
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
            f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13">',
            '<rect width="100%" height="100%" fill="white"/>',
            *parts,
            "</svg>\n",
        ]
    )


def grid(x: Axis, y: Axis) -> Iterator[str]:
    for tick in x.ticks():
        yield line([(x.at(tick), TOP), (x.at(tick), BOTTOM)], "#ddd")
        yield text(x.at(tick), BOTTOM + 18, figure(tick))
    for tick in y.ticks():
        yield line([(LEFT, y.at(tick)), (RIGHT, y.at(tick))], "#ddd")
        yield text(LEFT - 8, y.at(tick) + 4, figure(tick), "end")
    yield line([(LEFT, TOP), (LEFT, BOTTOM), (RIGHT, BOTTOM)], "#444")
    yield text(LEFT, 24, "Latency in the chat workload", "start", 'font-weight="bold"')
    yield text((LEFT + RIGHT) / 2, HEIGHT - 12, "Requests offered per second")
    yield text(-(TOP + BOTTOM) / 2, 18, "Latency, ms", more='transform="rotate(-90)"')


def curve(points: list[Point], x: Axis, y: Axis, colour: str) -> Iterator[str]:
    reached = [point for point in points if point.is_reached]
    p50 = [(x.at(point.rate), y.at(point.p50_ms)) for point in reached]
    p99 = [(x.at(point.rate), y.at(point.p99_ms)) for point in reached]
    for places, style, fill in ((p50, DASHED, "white"), (p99, 'stroke-width="2"', colour)):
        medians = [
            (cx, statistics.median(cy for _, cy in rounds))
            for cx, rounds in itertools.groupby(places, key=lambda place: place[0])
        ]
        yield line(medians, colour, style)
        for cx, cy in places:
            yield f'<circle cx="{cx}" cy="{cy}" r="3.5" fill="{fill}" stroke="{colour}"/>'
    for point in points:
        if not point.is_reached:
            yield text(x.at(point.rate), TOP - 4, "×", more=f'fill="{colour}" font-size="20"')


def legend(colours: dict[str, str]) -> Iterator[str]:
    entries = [(name, colour, 'stroke-width="6"') for name, colour in colours.items()]
    entries += [("p99", "#444", 'stroke-width="2"'), ("p50", "#444", DASHED)]
    yield text(RIGHT + 20, TOP - 6, "× rate not reached, or errors", "start")
    for i, (name, colour, style) in enumerate(entries, 1):
        y = TOP + 22 * i
        yield line([(RIGHT + 20, y), (RIGHT + 44, y)], colour, style)
        yield text(RIGHT + 52, y + 4, name, "start")


def plot(turns: list[Turn]) -> str:
    curves = {name: [*points_of(group)] for name, group in by_contender(turns).items()}
    colours = dict(zip(curves, itertools.cycle(COLOURS), strict=False))
    points = [*itertools.chain(*curves.values())]
    x = Axis([point.rate for point in points], LEFT, RIGHT)
    y = Axis(
        [ms for point in points if point.is_reached for ms in (point.p50_ms, point.p99_ms)],
        BOTTOM,
        TOP,
    )
    lines = (part for name in curves for part in curve(curves[name], x, y, colours[name]))
    return svg(HEIGHT, [*grid(x, y), *legend(colours), *lines])
