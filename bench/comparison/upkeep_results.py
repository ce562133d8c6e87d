"""The results of bench/upkeep, and their tables."""

import json
import math
from pathlib import Path
from typing import NamedTuple

from .command import ROOT, Failure
from .markdown import duration, figure, metric, table

PUBLISHED = ROOT / "docs/reference/upkeep.json"
SCALES = (1, 10)
TITLES = {
    "scrub": "One scrub",
    "writes": "{amount:,} sends, and their repair",
    "restart": "A clean restart, and its repair",
    "crash": "A crash after {amount:,} sends, and its repair",
    "repair": "`columbactl repair` of one node",
    "backup": "The first backup",
    "backup_again": "A backup after {amount:,} sends",
    "verify": "`columbactl backup verify`",
    "restore": "Restoring one node",
    "rebuild": "Rebuilding one node",
    "busy_rebuild": "Rebuilding under {amount:,} sends a second: that node alone",
    "erasure": "Erasing one user",
    "erasures": "Erasing {amount:,} users",
    "cleanup": "Going from three replicas to two, with cleanup",
    "share": "Restoring one node, with one replica",
    "manifests": "A backup beside 48 of {amount:,} tables",
}
# The manual's rows. Their cost grows with the store; `repair` costs about as much as a scrub.
WHOLE_STORE_TASKS = (
    "scrub",
    "backup",
    "verify",
    "restore",
    "rebuild",
    "erasure",
    "erasures",
    "cleanup",
)


class Result(NamedTuple):
    task: str
    scale: int
    build: str
    machine: str
    nodes: int
    body_bytes: int
    amount: int  # of what the task's title names
    stored_bytes: float  # by one node, before the task
    seconds: float
    read_bytes: float  # from files, by all nodes, like the next two
    written_bytes: float
    frames: float
    peak_bytes: float  # of the node that needed most, like the next two
    core_cpu_s: float = 0  # of the thread that runs the requests
    other_cpu_s: float = 0  # of all other threads


def is_valid(result: Result) -> bool:
    has_numbers = all(isinstance(each, int | float) and 0 <= each < math.inf for each in result[4:])
    is_known = result.task in TITLES and result.scale in SCALES
    return has_numbers and is_known and result.nodes > 0 and result.body_bytes > 0


def load(path: Path) -> list[Result]:
    try:
        results = [Result(**fields) for fields in json.loads(path.read_text())]
        if all(map(is_valid, results)):
            return results
    except (TypeError, ValueError):
        pass
    raise Failure(f"{path} is not a results file of bench/upkeep")


def save(results: list[Result], path: Path) -> None:
    """Of two results for the same body size, task and scale, it keeps the later."""
    latest = {(each.body_bytes, [*TITLES].index(each.task), each.scale): each for each in results}
    lines = ",\n".join(json.dumps(latest[key]._asdict()) for key in sorted(latest))
    draft = path.with_name(path.name + ".new")
    draft.write_text(f"[\n{lines}\n]\n")
    draft.replace(path)


def title_of(result: Result) -> str:
    return TITLES[result.task].format(amount=result.amount)


def ratios(results: list[Result]) -> list[list[str]]:
    """Those for which both measurements are there."""
    found = {(result.task, result.scale): result for result in results}
    rows = []

    def add(text: str, value: float, base: float) -> None:
        rows.append([text, f"{figure(value / max(base, 1))} ×"])

    for task, text in (
        ("writes", "Reads after the same sends, with ten times the history"),
        ("restart", "Reads after a clean restart, with ten times the history"),
        ("crash", "Reads after a crash, with ten times the history"),
        ("share", "Reads to restore the same share, with ten times the nodes"),
    ):
        if (small := found.get((task, 1))) and (large := found.get((task, 10))):
            add(text, large.read_bytes, small.read_bytes)
    for result in results:
        size = f"at {metric(result.stored_bytes, 'B')} a node"
        if result.task == "scrub":
            stored = result.nodes * result.stored_bytes
            add(f"Reads of a scrub against the stored data, {size}", result.read_bytes, stored)
        if result.task == "busy_rebuild":
            text = f"Writes of a rebuild under sends against the stored data, {size}"
            add(text, result.written_bytes, result.stored_bytes)
        if result.task == "erasures" and (one := found.get(("erasure", result.scale))):
            add(
                f"Reads and writes of {result.amount:,} erasures against one, {size}",
                result.read_bytes + result.written_bytes,
                one.read_bytes + one.written_bytes,
            )
    return rows


def section(results: list[Result]) -> str:
    """For one size of bodies."""
    rows = [
        [
            title_of(result),
            f"{result.nodes} × {metric(result.stored_bytes, 'B')}",
            metric(result.read_bytes, "B"),
            metric(result.written_bytes, "B"),
            figure(result.frames),
            f"{figure(result.peak_bytes / 2**20)} MiB",
            duration(result.seconds),
            f"{figure(result.core_cpu_s)} + {figure(result.other_cpu_s)} s",
        ]
        for result in results
    ]
    head = ["Task", "Nodes and data", "Read", "Written", "Frames", "Peak memory", "Time"]
    head.append("CPU of the core's thread + others")
    parts = [f"With bodies of {results[0].body_bytes:,} bytes:", table(head, rows)]
    if compared := ratios(results):
        parts.append(table(["Comparison", "Ratio"], compared))
    return "\n\n".join(parts)


def report(results: list[Result]) -> str:
    sizes = sorted({each.body_bytes for each in results})
    parts = [section([each for each in results if each.body_bytes == size]) for size in sizes]
    methods = {f"Measured with build {each.build}, on {each.machine}." for each in results}
    return "\n\n".join([*parts, "\n".join(sorted(methods))])


def summary(results: list[Result]) -> str:
    """The costs for each GB on a node, from the largest store of each body size."""
    sizes = sorted({each.body_bytes for each in results})
    largest = {
        (each.task, each.body_bytes): each
        for each in sorted(results, key=lambda each: each.stored_bytes)
        if each.task in WHOLE_STORE_TASKS and each.stored_bytes
    }

    def cell(result: Result | None) -> str:
        if not result:
            return "–"
        stored_gb = result.stored_bytes / 1e9
        cpu_s = max(result.core_cpu_s, result.other_cpu_s)
        return (
            f"{duration((cpu_s or result.seconds) / stored_gb)}{' of CPU' if cpu_s else ''}; "
            f"reads {metric(result.read_bytes / stored_gb, 'B')}, "
            f"writes {metric(result.written_bytes / stored_gb, 'B')}"
        )

    def method(own: list[Result]) -> str:
        runs = {f"{each.nodes} nodes of build {each.build}, on {each.machine}" for each in own}
        return (
            f"- With bodies of {own[0].body_bytes:,} bytes, a node stored up to "
            f"{metric(max(each.stored_bytes for each in own), 'B')}, and needed at most "
            f"{figure(max(each.peak_bytes for each in own) / 2**20)} MiB of memory. "
            f"Measured with {'; '.join(sorted(runs))}."
        )

    titles = {task: title_of(each) for (task, _), each in largest.items()}
    rows = [
        [titles[task], *(cell(largest.get((task, size))) for size in sizes)]
        for task in WHOLE_STORE_TASKS
        if task in titles
    ]
    runs = [[each for each in largest.values() if each.body_bytes == size] for size in sizes]
    head = ["Task, for each GB", *(f"Bodies of {size:,} bytes" for size in sizes)]
    return table(head, rows) + "\n\n" + "\n".join(method(own) for own in runs if own)


def times_against(results: list[Result], baseline: list[Result]) -> str:
    rows = [
        [
            title_of(new),
            metric(new.stored_bytes, "B"),
            duration(old.seconds),
            duration(new.seconds),
            figure(new.seconds / max(old.seconds, 0.001)),
        ]
        for new in results
        for old in baseline
        if (old.task, old.amount, old.nodes) == (new.task, new.amount, new.nodes)
        and old.body_bytes == new.body_bytes
        and math.isclose(old.stored_bytes, new.stored_bytes, rel_tol=0.2)
    ]
    if not rows:
        raise Failure("the baseline has none of these tasks at the same size: use the same options")
    return table(["Task", "Data on a node", "Baseline", "This run", "Ratio"], rows)
