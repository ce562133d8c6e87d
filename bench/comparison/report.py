"""The Markdown report: medians, and the first contender's ratio to each of the others."""

import statistics
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from . import operations, steady
from .incidents import INCIDENTS
from .markdown import figure, table
from .results import Turn, by_contender, errors_note, of_scenario


class Row(NamedTuple):
    scenario: str
    title: str
    phase: str
    field: str = "ops_per_s"
    unit: float = 1


CPU = "node_cpu_us_per_op"
WRITTEN = "device_bytes_per_op"
HEADLINE = Row("chat", "Maximum requests/s, counting deferred work", "finished")
CHAT = [
    HEADLINE,
    Row("chat", "Maximum requests/s as clients see it", "sustained"),
    Row("chat", "CPU per request on all servers, µs", "sustained", CPU),
    Row("chat", "CPU per request on the busiest server, µs", "sustained", "busiest_cpu_us_per_op"),
]
QUOTA = [
    row._replace(scenario="quota", title=row.title.replace("/s", "/s with quotas")) for row in CHAT
]
CHAT_DETAILS = [
    Row("chat", "Requests/s with p99 under 100 ms", "timely"),
    Row("chat", "Prepared data per node, MB", "finished", "stored_bytes", 1e6),
    Row("chat", "Tables compacted per node, MB", "finished", "compacted_bytes", 1e6),
]
ROWS = [
    Row("rows", "Puts/s, counting deferred work", "finished"),
    *(
        row
        for kind, name in (("put", "Puts"), ("get", "Gets"), ("scan", "Scans of 50 rows"))
        for row in (
            Row("rows", f"{name}/s", kind),
            Row("rows", f"p99 of a {kind} at that rate, ms", kind, "p99_us", 1000),
            Row("rows", f"CPU per {kind} on all servers, µs", kind, CPU),
            Row("rows", f"Disk reads per {kind}, KB", kind, "read_bytes_per_op", 1000),
        )
    ),
    Row("rows", "Prepared data per node, MB", "finished", "stored_bytes", 1e6),
]
STEADY = [
    Row("steady", "sends/s in the second half", "second_half"),
    Row("steady", "slowest send, ms", "sustained", "max_us", 1000),
    Row("steady", "p99 in the first window, ms", "window_1", "p99_us", 1000),
    Row("steady", "p99 in the last window, ms", f"window_{steady.WINDOWS}", "p99_us", 1000),
    Row("steady", "disk writes per send with deferred work, bytes", "finished", WRITTEN),
    Row("steady", "CPU per send with deferred work, µs", "finished", CPU),
    Row("steady", "data at the end, GB", "finished", "stored_bytes", 1e9),
    Row("steady", "peak memory, MiB", "memory", "peak_bytes", 2**20),
    Row("steady", "start after `kill -9` at the end, s", "first_restart", "restart_s"),
]
UNIFORM = [
    *STEADY,
    Row("steady", "disk writes per send during the load, bytes", "sustained", WRITTEN),
    Row("steady", f"median start after {steady.KILLS} kills, s", "restarted", "restart_s"),
    Row("steady", "the slowest of those starts, s", "restarted", "slowest_restart_s"),
    Row("wide", "sends/s", "sustained"),
    Row("wide", "node CPU per send, µs", "sustained", CPU),
    Row("grown", "sends/s", "sustained"),
    Row("grown", "pages/s straight after the sends", "pages_after"),
    Row("groups", "sends/s", "sustained"),
    Row("cached", "sends/s", "sustained"),
    Row("cached", "pages/s after the sends", "pages_after"),
    Row("cached", "peak memory per node, MiB", "memory", "peak_bytes", 2**20),
    Row("cached", "start after `kill -9`, s", "pages_uncached", "restart_s"),
    Row("cached", "pages/s with the history cache disabled", "pages_uncached"),
    Row("inbox", "loads/s, one at a time", "loads"),
    Row("join", "p99 of sends at half load, ms", "before", "p99_us", 1000),
    Row("join", "the same during the join, ms", "during", "p99_us", 1000),
    Row("join", "duration, s", "joined", "finish_s"),
]
OVERLOAD = [
    Row("overload", "maximum requests/s", "warmup"),
    Row("overload", "delivery p99 with a cut-off node, ms", "cut_off", "delivered_p99_us", 1000),
    Row("overload", "p99 at half load, ms", "calm", "p99_us", 1000),
    Row("overload", "the same when a node is killed, ms", "kill", "p99_us", 1000),
    Row("overload", "the same when it returns, ms", "return", "p99_us", 1000),
    Row("overload", "the same in a restart, ms", "restart", "p99_us", 1000),
    Row("overload", "requests/s served in a flood", "flood"),
    Row("overload", "time until the p99 is normal after the flood, s", "recovered", "recovery_s"),
]
INCIDENT_COLUMNS = [
    Row("incidents", "p50, ms", "", "p50_us", 1000),
    Row("incidents", "p99, ms", "", "p99_us", 1000),
    Row("incidents", "Slowest, ms", "", "max_us", 1000),
    Row("incidents", "Delivery p99, ms", "", "delivered_p99_us", 1000),
    Row("incidents", "Measured for, s", "", "seconds"),
]


def values(row: Row, turns: list[Turn]) -> list[float]:
    phases = (turn.phases.get(row.phase, {}) for turn in of_scenario(turns, row.scenario))
    return [phase[row.field] / row.unit for phase in phases if row.field in phase]


def spread(row: Row, turns: list[Turn]) -> str:
    numbers = values(row, turns)
    if not numbers:
        return "–"
    extremes = f" ({figure(min(numbers))}–{figure(max(numbers))})" if len(numbers) > 1 else ""
    middle = statistics.median(numbers)
    text = "none found" if row.phase == "timely" and not middle else figure(middle)
    return text + extremes


def cell(row: Row, turns: list[Turn]) -> str:
    phases = [turn.phases.get(row.phase, {}) for turn in of_scenario(turns, row.scenario)]
    return spread(row, turns) + ("" if row.field.endswith("_bytes") else errors_note(phases))


def statistic(row: Row, turns: list[Turn]) -> str:
    """What a cell's value is. The median of two rounds is their mean, and discards no outlier."""
    rounds = len(values(row, turns))
    few = {0: "", 1: "One round", 2: "Mean of two rounds"}
    return few.get(rounds, f"Median of {rounds} rounds")


def statistics_of(row: Row, groups: dict[str, list[Turn]]) -> str:
    """Names each contender whose statistic differs from the first one's."""
    (_, first), *others = (
        (name, text) for name, own in groups.items() if (text := statistic(row, own))
    )
    exceptions = (f"{name}: {text.lower()}" for name, text in others if text != first)
    return "; ".join([first, *exceptions])


def ratio(row: Row, first: list[Turn], other: list[Turn]) -> str:
    """Of the medians, so that it follows from the columns beside it."""
    ours, theirs = values(row, first), values(row, other)
    if not ours or not theirs or not statistics.median(theirs):
        return "–"
    return figure(statistics.median(ours) / statistics.median(theirs))


def title(row: Row, rows: list[Row]) -> str:
    if all(each.scenario == row.scenario for each in rows):
        return row.title if row.title.startswith("p99") else row.title[0].upper() + row.title[1:]
    return f"`{row.scenario}`: {row.title}"


def figures(rows: list[Row], turns: list[Turn], *, brief: bool = False) -> str:
    """With `brief`, a statistic that all rows share stands once, below the table."""
    groups = by_contender(of_scenario(turns, *(row.scenario for row in rows)))
    if not groups:
        return ""
    first, *others = groups
    header = ["Measure", "Statistic", *groups, *(f"{first} ÷ {other}" for other in others)]
    lines = [
        [
            title(row, rows),
            statistics_of(row, groups),
            *(cell(row, group) for group in groups.values()),
            *(ratio(row, groups[first], groups[other]) for other in others),
        ]
        for row in rows
        if values(row, turns)
    ]
    if not brief or len({line[1] for line in lines}) != 1:
        return table(header, lines)
    header, *shorter = ([measure, *rest] for measure, _, *rest in [header, *lines])
    return f"{table(header, shorter)}\n\n{lines[0][1]}."


def incidents(turns: list[Turn]) -> str:
    """Failures are summed over the rounds, because a median would hide them."""
    groups = by_contender(of_scenario(turns, "incidents"))
    rows = [
        [
            f"{incident.title} ({name})" if len(groups) > 1 else incident.title,
            *(spread(column._replace(phase=incident.name), own) for column in INCIDENT_COLUMNS),
            f"{sum(errors):,.0f}",
        ]
        for incident in INCIDENTS
        for name, own in groups.items()
        if (errors := values(Row("incidents", "", incident.name, "errors"), own))
    ]
    head = ["Incident", *(column.title for column in INCIDENT_COLUMNS), "Failures"]
    return table(head, rows) if rows else ""


def distinct(texts: Iterable[str]) -> str:
    return "; ".join(dict.fromkeys(filter(None, texts)))


def rounds_of(turns: list[Turn]) -> str:
    """Names each contender that ran another number of rounds than the first."""
    (_, first), *others = ((name, len(own)) for name, own in by_contender(turns).items())
    exceptions = (f"{count} for {name}" for name, count in others if count != first)
    return ", but ".join(filter(None, (str(first), " and ".join(exceptions))))


def notes(turns: list[Turn]) -> Iterator[str]:
    runs = len({turn.run for turn in turns})
    yield (
        f"Measured on {distinct(turn.run[:10] for turn in turns)}"
        f"{f', in {runs} separate runs,' if runs > 1 else ''} with "
        f"{distinct(turn.machine for turn in turns)}.\n"
    )
    for name, own in by_contender(turns).items():
        commit = next((f", commit `{turn.commit}`" for turn in own if turn.commit), "")
        yield f"- **{name}**: {distinct(turn.build for turn in own) or 'did not start'}{commit}."
    for scenario in dict.fromkeys(turn.scenario for turn in turns):
        own = of_scenario(turns, scenario)
        rounds = rounds_of(own)
        yield f"- `{scenario}`: {distinct(turn.workload for turn in own)}. Rounds: {rounds}."
        for turn in own:
            if failure := " ".join(turn.failure.split()):
                yield f"  **Round {turn.round} of {turn.contender} is incomplete:** {failure[:300]}"


def comparison(turns: list[Turn]) -> str:
    parts = (
        figures(CHAT + CHAT_DETAILS, turns),
        figures(QUOTA, turns),
        figures(ROWS, turns),
        figures(UNIFORM + OVERLOAD, turns),
        incidents(turns),
        operations.report(turns),
        "\n".join(notes(turns)),
    )
    return "\n\n".join(filter(None, parts))
