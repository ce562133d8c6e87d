"""The parts of the manual that are written from the results of one run."""

from pathlib import Path

from . import report, results, sizing
from .command import ROOT, Failure
from .markdown import with_part
from .plot import plot
from .results import Turn, by_contender, of_scenario

COMPARISON = ROOT / "docs/reference/comparison.md"
PERFORMANCE = ROOT / "docs/reference/performance.md"
PICTURE = ROOT / "docs/pictures/comparison.svg"
CONVERSATIONS = 1_000_000
ROUNDS_MIN = 3


def chat_pages(turns: list[Turn]) -> dict[Path, str]:
    table = report.comparison([turn for turn in turns if turn.scenario != "steady"])
    part = f"![Latency against throughput](../pictures/{PICTURE.name})\n\n{table}"
    texts = {
        PICTURE: plot(of_scenario(turns, "chat")),
        COMPARISON: with_part(COMPARISON, "comparison", part),
    }
    if part := report.performance(turns):
        texts[PERFORMANCE] = with_part(PERFORMANCE, "figures", part)
    return texts


def steady_pages(turns: list[Turn]) -> dict[Path, str]:
    part = report.comparison(of_scenario(turns, "steady"))
    return {sizing.PAGE: sizing.page_for(turns), COMPARISON: with_part(COMPARISON, "steady", part)}


# By scenario. Each takes an hour, so each has a results file and can be measured without the other.
PAGES = {"chat": chat_pages, "steady": steady_pages}


def require_fair(turns: list[Turn]) -> None:
    long = of_scenario(turns, *PAGES)
    if not long or not all(turn.workload.startswith(f"{CONVERSATIONS:,} ") for turn in long):
        raise Failure(f"--update needs chat or steady, with {CONVERSATIONS:,} conversations")
    if len({turn.run for turn in turns}) > 1:
        raise Failure("--update needs one run: add to a run by repeating its --output")
    if by_contender(turns).keys() != {turn.contender for turn in turns}:
        raise Failure("a build changed during the run: repeat its earlier scenarios")
    for scenario in {turn.scenario for turn in turns}:
        own = of_scenario(turns, scenario)
        if len({len(group) for group in by_contender(own).values()}) > 1:
            raise Failure(f"--update needs equal rounds for all contenders in '{scenario}'")
    if any(len(own) < ROUNDS_MIN for own in by_contender(of_scenario(turns, "chat")).values()):
        raise Failure(f"--update needs at least {ROUNDS_MIN} rounds of the chat scenario")


def publish(turns: list[Turn]) -> None:
    require_fair(turns)
    for scenario, pages in PAGES.items():
        if of_scenario(turns, scenario):
            for path, text in pages(turns).items():
                path.write_text(text)
            results.save(turns, results.PUBLISHED[scenario])
