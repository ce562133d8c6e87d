"""The scenario `incidents`: what clients see of faults and maintenance, at a light, fixed load."""

import dataclasses
import functools
import math
import os
import signal
import time
from collections.abc import Callable
from typing import NamedTuple

from .cluster import Phase, Plan, wait_for
from .columba import Nodes
from .results import Note


class Incident(NamedTuple):
    name: str  # of its phase
    title: str
    cause: Callable[[Nodes, Plan], object]


def restart(nodes: Nodes, _: Plan) -> None:
    nodes.control("stop", 3)
    nodes.control("start", 3)


def stall(nodes: Nodes, seconds: float) -> None:
    pid = int((nodes.folder / "node1/pid").read_text().split()[0])
    try:
        os.kill(pid, signal.SIGSTOP)
        time.sleep(seconds)
    finally:
        os.kill(pid, signal.SIGCONT)


def stutter(nodes: Nodes, plan: Plan) -> None:
    """A container behaves like this at its CPU limit."""
    end = time.monotonic() + plan.seconds
    while time.monotonic() < end:
        stall(nodes, 0.3)
        time.sleep(0.1)


def flood(nodes: Nodes, plan: Plan) -> None:
    timing = ("--seconds", plan.seconds, "--warmup", 0)
    nodes.bench("send", "--prefix", "bulk", "--body", 30_000, "--without-cpu", *timing)


def join(nodes: Nodes, plan: Plan) -> None:
    nodes.control("add", timeout_s=plan.patience)


# They run in this order on one cluster, so each finds the nodes as the last one left them.
INCIDENTS = (
    Incident("calm", "None", lambda *_: None),
    Incident("kill", "A node is killed", lambda nodes, _: nodes.control("kill", 2)),
    Incident("return", "A killed node returns", lambda nodes, _: nodes.control("start", 2)),
    Incident("restart", "A node restarts gracefully", restart),
    Incident("freeze", "A node freezes", lambda nodes, plan: stall(nodes, plan.seconds)),
    Incident("stutter", "A node runs for 100 ms of every 400", stutter),
    Incident("backup", "A full backup", lambda nodes, _: nodes.call("columbactl", "backup")),
    Incident("bulk", "One client sends 30 KB bodies at its maximum rate", flood),
    Incident("join", "A fourth node joins", join),
)


def observe(incident: Incident, nodes: Nodes, plan: Plan, note: Note) -> None:
    ledger = nodes.folder / f"ledger-{incident.name}"
    ledger.touch()
    # Each load opens new connections, whose first requests are slow.
    warmup_s = min(1, plan.seconds / 2)
    with nodes.under_load(
        functools.partial(note, incident.name),
        "chat",
        plan.patience + plan.seconds,
        *("--rate", plan.incident_rate, "--live", nodes.conversations // 500, "--ledger", ledger),
        warmup_s=warmup_s,
    ) as load:
        # The devices connect first. An incident during that time would go unmeasured.
        wait_for("the first sends", lambda: load.done() or ledger.stat().st_size > 0, plan.patience)
        time.sleep(warmup_s)
        incident.cause(nodes, plan)
        # Failure detection, hint replay and cold caches outlast the command.
        time.sleep(plan.seconds)


def load_counting_hedges(nodes: Nodes, seconds: float, rate: int) -> Phase:
    """Each call makes one request of these types; a read position begins with a page."""
    counts = [f"traffic_types_{name}_count" for name in ("SEND", "HISTORY_READ", "INBOX_READ")]
    before = nodes.total(*counts, "counters_speculative_reads", default=0)
    phase = nodes.load("chat", seconds, "--live", 0, "--rate", rate)
    requests = nodes.total(*counts, "counters_speculative_reads", default=0) - before
    return phase | {"extra_percent": 100 * (requests / max(phase["ops"], 1) - 1)}


def measure(nodes: Nodes, plan: Plan, note: Note) -> None:
    # The maximum rate leaves unflushed writes and pending events, as on a node in service.
    maximum = load_counting_hedges(nodes, plan.warmup, 0)
    note("warmup", maximum)
    if plan.incident_percent:
        rate = math.ceil(maximum["ops_per_s"] * plan.incident_percent / 100)
        plan = dataclasses.replace(plan, incident_rate=rate)
    # The backlog of the warm-up must not show in the calm window.
    note("settling", load_counting_hedges(nodes, plan.warmup, plan.incident_rate))
    for incident in INCIDENTS:
        observe(incident, nodes, plan, note)
