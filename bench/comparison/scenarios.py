"""The scenarios that only builds of Columba run, each on a prepared store."""

import functools
import time
from collections.abc import Callable
from typing import NamedTuple

from . import incidents, overload
from .cluster import NODES, Plan, proc_sum
from .columba import Nodes
from .results import Note

HISTORY_MESSAGES = 60
# Bounds a load that ends at a count, in case its requests fail.
SENDS_PER_S_MIN = 1000


def wide(nodes: Nodes, plan: Plan, note: Note) -> None:
    note("warmup", nodes.load("send", plan.warmup))
    note("sustained", nodes.load("send", plan.sustain))


def grown(nodes: Nodes, plan: Plan, note: Note) -> None:
    limit_s = plan.patience + plan.messages / SENDS_PER_S_MIN
    note("sustained", nodes.load("send", limit_s, "--requests", plan.messages))
    note("pages_after", nodes.load("read", plan.seconds))


def cached(nodes: Nodes, plan: Plan, note: Note) -> None:
    # Five reads of each conversation fill the replicas' history caches.
    nodes.load("read", plan.patience, "--requests", 5 * nodes.conversations)
    note("fresh_pages", nodes.load("read", plan.seconds))
    sends = nodes.load("send", plan.sustain)
    note("sustained", sends)
    note("pages_after", nodes.load("read", plan.seconds))
    note("memory", {"peak_bytes": 1024 * proc_sum(nodes.pids(), "status", "VmHWM:") / NODES})
    for node in range(1, NODES + 1):
        nodes.control("kill", node)
    nodes.configure("history_cache_size", 0)
    restart_s = nodes.timed_start()
    nodes.wait_for_inboxes(plan.patience)
    stored = nodes.conversations * HISTORY_MESSAGES + sends["ops"]
    sends["table_bytes_per_message"] = nodes.table_bytes() / stored
    note("pages_uncached", nodes.load("read", plan.seconds) | {"restart_s": restart_s})


def inbox(nodes: Nodes, plan: Plan, note: Note) -> None:
    note("loads", nodes.load("inbox", plan.seconds, warmup_s=plan.seconds / 4))


def join(nodes: Nodes, plan: Plan, note: Note) -> None:
    # A short burst ends before the first flush, and so overstates what the nodes sustain.
    peak = nodes.load("send", plan.sustain)
    note("sustained", peak)
    nodes.control("down")
    # A fresh copy, so that every build streams the same data and owes no flush or compaction.
    with nodes.build.start_prepared(nodes.conversations, WITH_HISTORY) as fresh:
        join_under_load(fresh, peak["ops_per_s"] // 2 + 1, plan, note)


def join_under_load(nodes: Nodes, rate: float, plan: Plan, note: Note) -> None:
    half = ("--rate", rate, "--without-cpu")
    note("before", nodes.load("send", plan.seconds, *half, warmup_s=plan.seconds / 2))
    during = functools.partial(note, "during")
    with nodes.under_load(during, "send", plan.patience, "--rate", rate, warmup_s=1):
        time.sleep(1)  # the generator's warm-up
        start = time.monotonic()
        incidents.join(nodes, plan)
        note("joined", {"finish_s": time.monotonic() - start})


class Scenario(NamedTuple):
    measure: Callable[[Nodes, Plan, Note], None]
    divisor: int  # of Plan.conversations
    preparation: tuple[object, ...]  # arguments of columba-bench
    text: str
    has_budget: bool = False  # Plan.memory applies
    conversations_min: int = 1

    def conversations(self, plan: Plan) -> int:
        return max(self.conversations_min, plan.conversations // self.divisor)


WITH_HISTORY = ("read", "--messages", HISTORY_MESSAGES)
AFTER_WARMUP = "sends for {plan.sustain:g} s after the first {plan.warmup:g} s"
SCENARIOS = {
    "wide": Scenario(wide, 1, ("send",), "conversations, " + AFTER_WARMUP),
    "grown": Scenario(
        grown, 10, ("send",), "conversations, {plan.messages:,} sends, pages for {plan.seconds:g} s"
    ),
    "groups": Scenario(wide, 50, ("send", "--members", 30), "groups of 30, " + AFTER_WARMUP),
    "cached": Scenario(
        cached,
        100,
        WITH_HISTORY,
        "conversations, sends for {plan.sustain:g} s, pages for {plan.seconds:g} s",
    ),
    "inbox": Scenario(inbox, 200, ("inbox",), "conversations of one user, for {plan.seconds:g} s"),
    "join": Scenario(
        join,
        100,
        WITH_HISTORY,
        "conversations, a fourth node at half the maximum of {plan.sustain:g} s",
    ),
    "incidents": Scenario(
        incidents.measure,
        10,
        ("chat",),
        "conversations, a cache budget of {plan.memory} MiB; {plan.warmup:g} s of warm-up, then "
        "{plan.incident_load} until {plan.seconds:g} s after each incident",
        has_budget=True,
        conversations_min=500,  # for one device
    ),
    "overload": Scenario(
        overload.measure,
        10,
        ("chat",),
        "conversations, a cache budget of {plan.memory} MiB; {plan.warmup:g} s of warm-up, and "
        "each load lasts until {plan.seconds:g} s after its incident",
        has_budget=True,
        conversations_min=500,
    ),
}
