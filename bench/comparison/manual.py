"""The parts of the manual that are written from results, all of one build on one processor."""

import dataclasses
import re
import statistics
from pathlib import Path

from . import operations, report, results, sizing, upkeep_results
from .command import ROOT, Failure
from .markdown import figure, table, with_parts
from .plot import plot
from .report import Row
from .results import Turn, by_contender, of_scenario

PAGE = sizing.PAGE
PICTURE = ROOT / "docs/pictures/comparison.svg"
SCENARIOS = ("chat", "quota", "rows", "steady", "incidents", "overload", "operations", "cached")
CONVERSATIONS = 1_000_000
ROUNDS_MIN = 3
UNMEASURED = "Not measured with this build."


def processor(turn: Turn) -> str:
    return re.sub(r", \d+ GiB of memory.*", "", turn.machine)


def alike(turns: list[Turn]) -> list[Turn]:
    """Leaves out what may differ between the runs of one build: its digest, and the free disk."""
    return [
        dataclasses.replace(
            turn,
            build=re.sub(r" \(SHA-256 \w+\)", "", turn.build),
            machine=re.sub(r" with \d+ GiB free", "", turn.machine),
        )
        for turn in turns
    ]


def headlines(turns: list[Turn]) -> list[Row]:
    """The light load is the lowest rate that `chat` offered."""
    phases = (phase for turn in of_scenario(turns, "chat") for phase in turn.phases.values())
    rate = int(min(filter(None, (phase.get("rate_per_s") for phase in phases)), default=0))
    light = f"at {rate:,} chat requests a second, ms"
    return [
        Row("chat", "**Chat requests a second, all work counted**", "finished"),
        Row("quota", "The same with an equal quota of CPU for each server", "finished"),
        Row("chat", f"Median latency {light}", f"rate_{rate}", "p50_us", 1000),
        Row("chat", f"p99 {light}", f"rate_{rate}", "p99_us", 1000),
        Row("chat", "Stored chat data on each server, MB", "finished", "stored_bytes", 1e6),
        Row("rows", "Puts of rows a second, all work counted", "finished"),
        Row("rows", "Gets of rows a second", "get"),
    ]


def summary(turns: list[Turn]) -> str:
    groups = by_contender(turns)
    lines = [
        [row.title, *(report.cell(row, own) for own in groups.values())]
        for row in headlines(turns)
        if report.values(row, turns)
    ]
    return (
        f"Three servers of each database and the load generator shared {processor(turns[0])}.\n\n"
        + table(["Measure", *groups], lines)
    )


def retries(turns: list[Turn]) -> str:
    """Empty without the scenario `incidents`."""
    rows = (
        Row("incidents", "", "settling", "extra_percent"),
        Row("incidents", "", "warmup", "extra_percent"),
        Row("incidents", "", "warmup"),
    )
    found = [report.values(row, turns) for row in rows]
    light, full, rate = (figure(statistics.median(each)) if each else "–" for each in found)
    sentence = (
        f"Hedging and speculative reads add {light}% to the requests at a light load, "
        f"and {full}% at the maximum of {rate} requests a second."
    )
    return sentence if any(found) else ""


def method(turns: list[Turn]) -> str:
    return "\n".join(report.notes(turns))


def pages(turns: list[Turn]) -> dict[Path, str]:
    texts: dict[Path, str] = {}
    parts = {
        "summary": summary(turns),
        "chat": report.figures(report.CHAT, turns, brief=True),
        "quota": report.figures(report.QUOTA, turns, brief=True),
        "rows": report.figures(report.ROWS, turns, brief=True),
        "overload": report.figures(report.OVERLOAD, turns, brief=True),
        "steady": report.figures(report.STEADY, turns, brief=True),
        "incidents": report.incidents(turns),
        "retries": retries(turns),
        "operations": operations.report(turns),
        "method": method(turns),
        **sizing.parts_for(turns, upkeep_results.load(upkeep_results.PUBLISHED)),
    }
    if chat := of_scenario(turns, "chat"):
        texts[PICTURE] = plot(chat)
        parts["chat"] += f"\n\n![Latency against throughput](../pictures/{PICTURE.name})"
    texts[PAGE] = with_parts(PAGE, {name: text or UNMEASURED for name, text in parts.items()})
    return texts


def require_same(what: str, turns: list[Turn], values: list[str]) -> None:
    if len(set(values)) > 1:
        found = report.distinct(
            f"'{turn.scenario}' has {value}" for turn, value in zip(turns, values, strict=True)
        )
        raise Failure(f"--update needs one {what}, but {found}. Repeat the scenarios that differ")


def require_one_build(turns: list[Turn]) -> None:
    require_same("processor", turns, [processor(turn) for turn in turns])
    own = [turn for turn in turns if turn.build.startswith("columbad")]
    if any(not turn.commit or turn.commit.endswith("-dirty") for turn in own):
        raise Failure("--update needs the build of a commit: commit your changes before measuring")
    require_same("commit", own, [turn.commit for turn in own])
    # Not the program's digest, which also changes with the compiler and the build's folder.
    require_same("RocksDB", own, [turn.build.partition("RocksDB ")[2] for turn in own])
    require_same("label for Columba", own, [turn.contender for turn in own])


def require_fair(turns: list[Turn]) -> None:
    """Each of Cassandra's turns takes a long warm-up, so it may have any number of rounds."""
    quick = [turn for turn in turns if not turn.build.startswith("Apache Cassandra")]
    long = of_scenario(turns, "chat", "quota", "steady")
    if not all(turn.workload.startswith(f"{CONVERSATIONS:,} ") for turn in long):
        raise Failure(f"--update needs {CONVERSATIONS:,} conversations in chat, quota and steady")
    for scenario in SCENARIOS:
        own = of_scenario(turns, scenario)
        if len({turn.run for turn in own}) > 1:
            raise Failure(f"--update needs one run of '{scenario}': repeat its --output")
        if by_contender(own).keys() != {turn.contender for turn in own}:
            raise Failure(f"a build changed during '{scenario}': repeat that scenario")
        if len({len(group) for group in by_contender(of_scenario(quick, scenario)).values()}) > 1:
            raise Failure(f"--update needs equal rounds for all contenders in '{scenario}'")
    if any(len(own) < ROUNDS_MIN for own in by_contender(of_scenario(quick, "chat")).values()):
        raise Failure(f"--update needs at least {ROUNDS_MIN} rounds of the chat scenario")


def merged(published: list[Turn], new: list[Turn]) -> list[Turn]:
    """A scenario that was measured again replaces its published turns."""
    if not of_scenario(new, *SCENARIOS):
        raise Failure(f"--update needs one of the scenarios {', '.join(SCENARIOS)}")
    turns = [
        turn
        for name in SCENARIOS
        for turn in of_scenario(new, name) or of_scenario(published, name)
    ]
    require_fair(turns)
    require_one_build(turns)
    return alike(turns)


def publish(new: list[Turn]) -> None:
    turns = merged(results.load(results.PUBLISHED), new)
    for path, text in pages(turns).items():
        path.write_text(text)
    results.save(turns, results.PUBLISHED)
