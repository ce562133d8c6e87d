"""The model of cluster-scripts/sizing. docs/reference/performance.md explains it."""

import math
import statistics
from typing import NamedTuple

from . import frame_model, upkeep_model, upkeep_results
from .cluster import BODY_BYTES, NODES
from .command import ROOT, Failure
from .markdown import duration, figure, metric, table, with_parts
from .results import Turn, by_contender, of_scenario
from .upkeep_results import Result

PAGE = ROOT / "docs/reference/performance.md"
CPU_USE = 0.5
DISK_USE = 0.5
# With I/O threads, the core's thread does at most half of the work. At CPU_USE, four cores never
# ask more of it than one can give.
USABLE_CORES_MAX = 4
RING_NODES_MAX = 1024
# Beyond this size, each doubling of a node's store rewrites every message once more.
LEVEL0_BYTES = 4 * 2**30
# An assumption: compaction writes 80 MB per CPU second.
REWRITE_CPU_US_PER_BYTE = 0.0125
# A socket write and its reception, as profiled on 24 nodes.
SOCKET_WRITE_CPU_US = 12
# Of the requests of the scenario `chat`.
CHAT_SENDS = 0.4
CHAT_PAGES = 0.25


class Costs(NamedTuple):
    """Of all three nodes together, except table_bytes."""

    send_cpu_us: float
    page_cpu_us: float
    table_bytes: float
    device_bytes: float
    send_network_bytes: float
    page_network_bytes: float
    uncached_page_cpu_us: float
    measured_store_bytes: float = 0  # of the node in `steady`; its rewrites are in the costs
    other_cpu_us: float = 0  # for each send: inbox loads, read positions, groups and delivery
    socket_write_cpu_us: float = 0


class Demand(NamedTuple):
    messages_per_day: float
    body_bytes: float = BODY_BYTES
    retention_days: float = 30
    replication: int = 3
    peak_factor: float = 3
    pages_per_message: float = 0.2
    node_cores: int = 2
    node_disk_tb: float = 8
    cache_hit_rate: float = 0.5
    recovery_hours: float = 24
    backup_mb_per_s: float = 100


class Size(NamedTuple):
    sends_per_s: float
    pages_per_s: float
    busy_cores: float
    stored_bytes: float
    nodes_for_cpu: int
    nodes_for_disk: int
    nodes: int
    device_bytes_per_s: float
    network_bytes_per_s: float
    rewrites: int
    frames: float  # of a send


def costs_of(turns: list[Turn]) -> Costs:
    """The medians of the first contender."""
    used = of_scenario(turns, "cached", "wide", "steady")
    name = next(iter(by_contender(used or turns)))
    own = by_contender(turns)[name]

    def median(phase: str, field: str, scenario: str = "cached") -> float:
        phases = (turn.phases.get(phase, {}) for turn in of_scenario(own, scenario))
        found = [each[field] for each in phases if field in each]
        if not found:
            raise Failure(
                f"the results of '{name}' lack {field} in phase {phase}: "
                f"let cluster-scripts/compare finish the scenario '{scenario}', with Columba as "
                "the first contender and with TMPDIR on a disk"
            )
        return statistics.median(found)

    sends = "wide" if of_scenario(own, "wide") else "cached"
    costs = Costs(
        send_cpu_us=median("sustained", "node_cpu_us_per_op", sends),
        page_cpu_us=median("pages_after", "node_cpu_us_per_op"),
        table_bytes=median("sustained", "table_bytes_per_message"),
        device_bytes=median("sustained", "device_bytes_per_op", sends),
        send_network_bytes=median("sustained", "network_bytes_per_op", sends),
        page_network_bytes=median("fresh_pages", "network_bytes_per_op"),
        uncached_page_cpu_us=median("pages_uncached", "node_cpu_us_per_op"),
        socket_write_cpu_us=SOCKET_WRITE_CPU_US,
    )
    if of_scenario(own, "steady"):
        # One node lacks the traffic between replicas, and a short run the compaction.
        cpu_us = NODES * median("finished", "node_cpu_us_per_op", "steady")
        costs = costs._replace(
            send_cpu_us=max(costs.send_cpu_us, cpu_us),
            device_bytes=NODES * median("finished", "device_bytes_per_op", "steady"),
            measured_store_bytes=median("finished", "stored_bytes", "steady"),
        )
    if of_scenario(own, "chat"):
        pages_us = CHAT_PAGES * (costs.page_cpu_us + costs.uncached_page_cpu_us) / 2
        rest_us = median("sustained", "node_cpu_us_per_op", "chat") - pages_us
        costs = costs._replace(other_cpu_us=max(0, rest_us / CHAT_SENDS - costs.send_cpu_us))
    return costs


def row_overhead_bytes(costs: Costs) -> float:
    return max(0, costs.table_bytes - BODY_BYTES)


def size_for(demand: Demand, costs: Costs, node_bytes_max: float = math.inf) -> Size:
    sends = demand.messages_per_day / 86400 * demand.peak_factor
    pages = sends * demand.pages_per_message
    # The same load in operations like the measured ones.
    weight = max(1, demand.body_bytes / BODY_BYTES)
    send_units = sends * weight * max(1, demand.replication / NODES)
    page_units = pages * weight * max(1, (demand.replication // 2 + 1) / (NODES // 2 + 1))
    row_bytes = demand.body_bytes + row_overhead_bytes(costs)
    stored = demand.messages_per_day * demand.retention_days * demand.replication * row_bytes
    for_disk = math.ceil(stored / DISK_USE / (demand.node_disk_tb * 1e12))
    for_data = max(for_disk, math.ceil(stored / node_bytes_max), demand.replication)
    node_bytes = stored / for_data
    rewrites = max(0, round(math.log2(node_bytes / max(LEVEL0_BYTES, costs.measured_store_bytes))))
    rewritten = sends * demand.replication * row_bytes * rewrites
    hits = demand.cache_hit_rate
    page_us = hits * costs.page_cpu_us + (1 - hits) * costs.uncached_page_cpu_us
    cores = (
        send_units * costs.send_cpu_us + page_units * page_us + rewritten * REWRITE_CPU_US_PER_BYTE
    ) / 1e6
    cores += sends * costs.other_cpu_us / 1e6
    # More nodes write to more sockets, which may take more nodes again.
    ring, for_cpu, socket_cores = 0, 0, 0.0
    while ring < (wanted := min(max(for_cpu, for_data), RING_NODES_MAX)):
        ring = wanted
        writes = frame_model.socket_writes_per_send(ring, demand.replication, sends)
        socket_cores = sends * writes * costs.socket_write_cpu_us / 1e6
        usable = min(demand.node_cores, USABLE_CORES_MAX)
        for_cpu = math.ceil((cores + socket_cores) / CPU_USE / usable)
    return Size(
        sends,
        pages,
        cores + socket_cores,
        stored,
        for_cpu,
        for_disk,
        max(for_cpu, for_data),
        send_units * costs.device_bytes + rewritten,
        send_units * costs.send_network_bytes + page_units * costs.page_network_bytes,
        rewrites,
        frame_model.frames_per_send(ring, demand.replication),
    )


def rates_for(demand: Demand, costs: Costs, upkeep: list[Result]) -> upkeep_model.Rates:
    return upkeep_model.rates_of(
        upkeep,
        demand.body_bytes,
        row_overhead_bytes(costs),
        demand.replication,
        demand.backup_mb_per_s * 1e6,
    )


def estimate(demand: Demand, costs: Costs, upkeep: list[Result]) -> str:
    rates = rates_for(demand, costs, upkeep)
    node_bytes_max, limit = rates.largest_node(demand.recovery_hours * 3600)
    size = size_for(demand, costs, node_bytes_max)
    node_bytes = size.stored_bytes / size.nodes

    def shared(total: float, unit: str) -> str:
        return f"{metric(total, unit)}; {metric(total / size.nodes, unit)} per node"

    measured = ["Data behind the measured cost of a send", metric(costs.measured_store_bytes, "B")]
    rows = [
        [
            "Messages",
            f"{demand.messages_per_day:,.0f} a day of {demand.body_bytes:g} bytes, "
            f"kept for {demand.retention_days:g} days, replication factor {demand.replication}",
        ],
        [
            f"Peak, at {demand.peak_factor:g} × the mean",
            f"{figure(size.sends_per_s)} sends/s and {figure(size.pages_per_s)} pages/s",
        ],
        ["Compactions of a message, beyond those of the measured node", f"{size.rewrites}"],
        ["Frames for a send", figure(size.frames)],
        ["Busy cores at the peak", figure(size.busy_cores)],
        ["Stored data", shared(size.stored_bytes, "B")],
        *([measured] if costs.measured_store_bytes else []),
        [f"Nodes for CPU, {CPU_USE:.0%} busy", f"{size.nodes_for_cpu:,}"],
        [f"Nodes for disk, {DISK_USE:.0%} full", f"{size.nodes_for_disk:,}"],
        ["Largest practical node", f"{metric(node_bytes_max, 'B')}, limited by {limit}"],
        ["Nodes for upkeep", f"{math.ceil(size.stored_bytes / node_bytes_max):,}"],
        ["**Nodes**", f"**{size.nodes:,}**"],
        ["Cores", f"{size.nodes * demand.node_cores:,}; {demand.node_cores} per node"],
        ["Disk", shared(size.nodes * demand.node_disk_tb * 1e12, "B")],
        ["Smallest disk for a node", metric(node_bytes / DISK_USE, "B")],
        ["Disk writes at the peak", shared(size.device_bytes_per_s, "B/s")],
        ["Network at the peak", shared(size.network_bytes_per_s * 8, "bit/s")],
        ["Time for a scrub", duration(rates.scrub_s(node_bytes))],
        ["Time for a sweep of all pending erasures", duration(rates.erasure * node_bytes)],
        ["Time to rebuild a node", duration(rates.rebuild * node_bytes)],
        ["Time to restore all nodes at once", duration(rates.restore * node_bytes)],
    ]
    if demand.node_cores > USABLE_CORES_MAX:
        rows.append(["Cores counted per node", f"{USABLE_CORES_MAX}: run several nodes per host"])
    if size.nodes > RING_NODES_MAX:
        rows.append(
            [
                f"Clusters of at most {RING_NODES_MAX:,} nodes",
                f"{math.ceil(size.nodes / RING_NODES_MAX):,}",
            ]
        )
    return table(["Quantity", "Estimate"], rows)


def large_plan(costs: Costs, upkeep: list[Result]) -> str:
    demand = Demand(100e9, node_cores=USABLE_CORES_MAX)
    rates = rates_for(demand, costs, upkeep)
    node_bytes_max, limit = rates.largest_node(demand.recovery_hours * 3600)
    size = size_for(demand, costs, node_bytes_max)
    return (
        f"For 100 billion messages a day, kept for {demand.retention_days:g} days, "
        f"`cluster-scripts/sizing 100e9 --node-cores {demand.node_cores}` calculates "
        f"{metric(size.stored_bytes, 'B')} "
        f"on {size.nodes:,} nodes. CPU needs {size.nodes_for_cpu:,} of them. "
        f"Upkeep needs {math.ceil(size.stored_bytes / node_bytes_max):,}, limited by {limit}."
    )


def parts_for(turns: list[Turn], upkeep: list[Result]) -> dict[str, str]:
    return {
        "example": estimate(Demand(100e6, retention_days=180), costs_of(turns), upkeep),
        "plan": large_plan(costs_of(turns), upkeep),
        "upkeep": upkeep_results.summary(upkeep),
    }


def page_for(turns: list[Turn], upkeep: list[Result]) -> str:
    return with_parts(PAGE, parts_for(turns, upkeep))
