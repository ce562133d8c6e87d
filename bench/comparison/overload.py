"""The scenario `overload`: incidents that leave the cluster no spare capacity, or no quorum."""

import dataclasses
import math
import os
import time

from .cluster import Plan, wait_for
from .columba import Nodes
from .command import say
from .incidents import INCIDENTS, Incident, observe
from .results import Note

LIGHT_SHARE = 0.15
FLOOD_TIMES_MAXIMUM = 3
FLOOD_TIMES_SECONDS = 12
# A p99 is normal below this, or below three times the calm one on a slow machine.
NORMAL_P99_US = 100_000
NORMAL_WINDOWS = 3

AT_HALF_LOAD = [each for each in INCIDENTS if each.name in ("calm", "kill", "return", "restart")]


def cut_off(nodes: Nodes, plan: Plan) -> None:
    """Node 1 has lost node 2 already. A device that only waits for the end misses any target."""
    nodes.control("partition", "1|3")
    try:
        time.sleep(3 * plan.seconds)
    finally:
        nodes.control("heal")


def recovery_s(nodes: Nodes, plan: Plan, rate: int, normal_us: float) -> float:
    """The time until the first of several normal windows in a row; at most `plan.patience`."""
    start = normal_since = time.monotonic()
    normal = 0
    while normal < NORMAL_WINDOWS and normal_since - start < plan.patience:
        window = nodes.load("chat", min(1, plan.seconds), "--live", 0, "--rate", rate)
        normal += 1
        if window["errors"] or window["p99_us"] > normal_us:
            normal, normal_since = 0, time.monotonic()
    return normal_since - start


def measure(nodes: Nodes, plan: Plan, note: Note) -> None:
    maximum = nodes.load("chat", plan.warmup, "--live", 0)
    note("warmup", maximum)
    light = math.ceil(maximum["ops_per_s"] * LIGHT_SHARE)
    settling = nodes.load("chat", plan.warmup, "--live", 0, "--rate", light)
    note("settling", settling)

    if os.geteuid() == 0:
        incident = Incident("cut_off", "A node is cut off from the others", cut_off)
        # Clients that connect before any partition use node 1's address, and would share its fate.
        nodes.control("partition", "1|2")
        observe(incident, nodes, dataclasses.replace(plan, incident_rate=light), note)
    else:
        say("a partition needs root: the cut-off node is not measured")

    half = dataclasses.replace(plan, incident_rate=math.ceil(maximum["ops_per_s"] / 2))
    for incident in AT_HALF_LOAD:
        observe(incident, nodes, half, note)
        if incident.name != "kill":
            wait_for("hint replay", lambda: not nodes.total("counters_hints"), plan.patience)

    flood = math.ceil(maximum["ops_per_s"] * FLOOD_TIMES_MAXIMUM)
    seconds = FLOOD_TIMES_SECONDS * plan.seconds
    note("flood", nodes.load("chat", seconds, "--live", 0, "--without-cpu", "--rate", flood))
    normal_us = max(NORMAL_P99_US, 3 * settling["p99_us"])
    note("recovered", {"recovery_s": recovery_s(nodes, plan, light, normal_us)})
