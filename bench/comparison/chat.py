"""The scenarios `chat` and `quota`, which are the same for every contender."""

import contextlib
import math
import time
from collections.abc import Callable

from . import quota
from .cluster import NODES, Cluster, Phase, Plan, cpu_us
from .results import Note, is_timely
from .stores import Evictor, large_files

FIRST_PROBE_SHARE = 0.6
STEP = 1.25
STEP_MIN = 1.07
RESOLUTION = 1.05
PROBES_EXTRA_MAX = 4


def search(passes: Callable[[int], bool], peak: float, probes: int) -> None:
    """A staircase, up after a pass and down after a failure, and then bisection above its top.

    Bisection alone would take one stall of the machine for a ceiling.
    """
    tried: dict[int, bool] = {}

    def probe(rate: float) -> bool:
        whole = math.ceil(rate)
        while whole in tried:  # a rate names its phase
            whole += 1
        tried[whole] = passes(whole)
        return tried[whole]

    rate, step, has_passed = FIRST_PROBE_SHARE * peak, STEP, False
    while len(tried) < probes + (0 if any(tried.values()) else PROBES_EXTRA_MAX):
        was_rising, has_passed = has_passed, probe(rate)
        if has_passed:
            rate *= step
        elif any(tried.values()):
            step = max(STEP_MIN, math.sqrt(step)) if was_rising else step
            rate /= step
        else:
            rate /= step ** len(tried)
    for _ in range(PROBES_EXTRA_MAX if any(tried.values()) else 0):
        good = max(each for each in tried if tried[each])
        bad = min((each for each in tried if each > good), default=good * STEP**2)
        if bad <= good * RESOLUTION:
            return
        probe(math.sqrt(good * bad))


def maximum(cluster: Cluster, plan: Plan, warmup_s: float) -> Phase:
    """With the CPU time of the busiest server, which is the limit on separate machines."""
    before = {pid: cpu_us([pid]) for pid in cluster.pids()}
    phase = cluster.chat(plan, plan.sustain, warmup_s, 0)
    used = [cpu_us([pid]) - earlier for pid, earlier in before.items()]
    if any(used):
        phase["busiest_cpu_us_per_op"] = phase["node_cpu_us_per_op"] * max(used) / sum(used)
    return phase


def connecting_s(plan: Plan) -> float:
    """Each load opens new connections, whose first requests are slow."""
    return min(2, plan.seconds / 2)


def try_rates(cluster: Cluster, plan: Plan, note: Note, peak: Phase) -> float:
    """Returns the number of requests made."""
    probes: list[Phase] = []

    def passes(rate: int) -> bool:
        probes.append(cluster.chat(plan, plan.seconds, connecting_s(plan), rate))
        note(f"rate_{rate}", probes[-1])
        return is_timely(probes[-1])

    for rate in plan.rates:
        passes(rate)
    if not plan.rates:
        search(passes, max(1, peak["ops_per_s"]), plan.probes)
    timely = filter(is_timely, probes)
    note("timely", max(timely, key=lambda each: each["ops_per_s"], default={"ops_per_s": 0}))
    return sum(each["ops"] for each in probes)


def measure(cluster: Cluster, plan: Plan, note: Note, has_quotas: bool = False) -> None:
    """Quotas begin after the warm-up. Their stalls would decide latency, so no rates are tried."""
    stored = sum(large_files(cluster.folder).values())
    with Evictor(cluster.folder, plan.evict) as evictor:
        others = cluster.warm_up(plan)
        with quota.equal_shares(cluster) if has_quotas else contextlib.nullcontext():
            peak = maximum(cluster, plan, connecting_s(plan))
            note("sustained", peak)
            if not has_quotas:
                others += try_rates(cluster, plan, note, peak)
            start = time.monotonic()
            cluster.finish(plan)
            finish_s = time.monotonic() - start
    # Every request of the turn has left work behind, so each bears an equal share of it.
    share = peak["ops"] / max(1, others + peak["ops"])
    finished = {
        "ops_per_s": peak["ops"] / (peak["seconds"] + share * finish_s),
        "errors": peak["errors"],
        "finish_s": finish_s,
        "stored_bytes": stored / NODES,
    }
    if (compacted := evictor.compacted_bytes()) is not None:
        finished["compacted_bytes"] = compacted / NODES
    note("finished", finished)
