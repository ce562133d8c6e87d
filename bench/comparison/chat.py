"""The chat scenario, which is the same for every contender."""

import math
import time
from collections.abc import Callable

from .cluster import NODES, Cluster, Phase, Plan
from .results import Note, is_timely
from .stores import Evictor, large_files

FIRST_PROBE_SHARE = 0.6
# The search starts below the measured maximum, but a store that is still warming up can beat it.
CEILING_SHARE = 1.2
PROBES_EXTRA_MAX = 3


def search(passes: Callable[[int], bool], maximum: float, probes: int) -> None:
    """Halves the rate until one passes, then bisects. Failures at the start earn extra probes."""
    good, bad = 0.0, CEILING_SHARE * maximum
    rate = FIRST_PROBE_SHARE * maximum
    halvings = 0
    for done in range(probes + PROBES_EXTRA_MAX):
        if done >= probes + halvings:
            return
        if passes(math.ceil(rate)):
            good = rate
        else:
            bad = rate
            halvings += not good
        rate = math.sqrt(good * bad) if good else bad / 2


def measure(cluster: Cluster, plan: Plan, note: Note) -> None:
    probes: list[Phase] = []
    # Each load opens new connections, whose first requests are slow.
    warmup_s = min(2, plan.seconds / 2)

    def passes(rate: int) -> bool:
        probes.append(cluster.chat(plan, plan.seconds, warmup_s, rate))
        note(f"rate_{rate}", probes[-1])
        return is_timely(probes[-1])

    stored = sum(large_files(cluster.folder).values())
    with Evictor(cluster.folder, plan.evict) as evictor:
        warmed = cluster.warm_up(plan)
        peak = cluster.chat(plan, plan.sustain, warmup_s, 0)
        note("sustained", peak)
        for rate in plan.rates:
            passes(rate)
        if not plan.rates:
            search(passes, max(1, peak["ops_per_s"]), plan.probes)
        timely = filter(is_timely, probes)
        note("timely", max(timely, key=lambda each: each["ops_per_s"], default={"ops_per_s": 0}))
        start = time.monotonic()
        cluster.finish(plan)
        finish_s = time.monotonic() - start
    # Every request of the turn has left work behind, so each bears an equal share of it.
    share = peak["ops"] / max(1, warmed + peak["ops"] + sum(each["ops"] for each in probes))
    finished = {
        "ops_per_s": peak["ops"] / (peak["seconds"] + share * finish_s),
        "errors": peak["errors"],
        "finish_s": finish_s,
        "stored_bytes": stored / NODES,
    }
    if (compacted := evictor.compacted_bytes()) is not None:
        finished["compacted_bytes"] = compacted / NODES
    note("finished", finished)
