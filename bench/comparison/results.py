"""The raw results of a comparison: a JSON list of turns."""

import dataclasses
import json
import math
from collections.abc import Callable
from pathlib import Path

from .cluster import Phase
from .command import ROOT, Failure

PUBLISHED = ROOT / "docs/reference/performance.json"
P99_MAX_US = 100_000

# Records a phase under a name.
Note = Callable[[str, Phase], None]


@dataclasses.dataclass
class Turn:
    contender: str
    run: str  # when the run began
    round: int
    machine: str
    workload: str
    build: str = ""
    failure: str = ""
    phases: dict[str, Phase] = dataclasses.field(default_factory=dict)
    scenario: str = "cached"
    digest: str = ""  # changes with the server's program, or with how it is run
    commit: str = ""

    def key(self) -> tuple[str, str, str, int]:
        return self.contender, self.scenario, self.run, self.round

    def is_clean(self) -> bool:
        """Errors at an offered rate only show that the rate is too high."""
        phases = [phase for name, phase in self.phases.items() if not name.startswith("rate_")]
        return not self.failure and not errors_note(phases)


def save(turns: list[Turn], path: Path) -> None:
    lines = ",\n".join(json.dumps(dataclasses.asdict(turn)) for turn in turns)
    draft = path.with_name(path.name + ".new")
    draft.write_text(f"[\n{lines}\n]\n")
    draft.replace(path)


def is_valid(turn: Turn) -> bool:
    texts = (turn.contender, turn.run, turn.machine, turn.workload, turn.build, turn.failure)
    return (
        all(isinstance(text, str) for text in (*texts, turn.scenario))
        and isinstance(turn.round, int)
        and all(all(map(math.isfinite, phase.values())) for phase in turn.phases.values())
    )


def load(path: Path) -> list[Turn]:
    try:
        turns = [Turn(**fields) for fields in json.loads(path.read_bytes())]
        if not turns or not all(map(is_valid, turns)):
            raise ValueError("it has no turn, or a field is missing or invalid")
    except (ValueError, TypeError, AttributeError) as error:
        cause = error if isinstance(error, ValueError) else "it has other fields"
        raise Failure(
            f"{path} is not a results file of cluster-scripts/compare: {cause}"
        ) from error
    return turns


def by_contender(turns: list[Turn]) -> dict[str, list[Turn]]:
    """In order of appearance. Different builds under one name are numbered, never averaged."""
    groups: dict[str, list[Turn]] = {}
    for turn in turns:
        builds = [
            *dict.fromkeys(
                each.build for each in turns if each.contender == turn.contender and each.build
            )
        ]
        suffix = f" #{builds.index(turn.build) + 1}" if turn.build and len(builds) > 1 else ""
        groups.setdefault(turn.contender + suffix, []).append(turn)
    return groups


def of_scenario(turns: list[Turn], *names: str) -> list[Turn]:
    return [turn for turn in turns if turn.scenario in names]


def require_comparable(turns: list[Turn]) -> None:
    for name in {turn.scenario for turn in turns}:
        workloads = {turn.workload for turn in of_scenario(turns, name)}
        if len(workloads) > 1:
            raise Failure(f"cannot compare different workloads: {' and '.join(sorted(workloads))}")


def errors_note(phases: list[Phase]) -> str:
    errors = sum(
        value for phase in phases for key, value in phase.items() if key.endswith("errors")
    )
    return f"; **{errors:,.0f} errors**" if errors else ""


def is_reached(phase: Phase) -> bool:
    """Behind its rate, a phase's latency only says how long the phase was."""
    is_on_pace = phase["ops_per_s"] >= 0.9 * phase["rate_per_s"]
    return is_on_pace and phase["p99_us"] > 0 and not phase["errors"]


def is_timely(phase: Phase) -> bool:
    return is_reached(phase) and phase["p99_us"] < P99_MAX_US
