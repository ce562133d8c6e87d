"""The rows scenario, which is the same for Columba and Cassandra."""

import time
from pathlib import Path
from typing import Protocol

from .cluster import NODES, Phase, Plan, proc_sum
from .results import Note
from .stores import Evictor, large_files

# As in bench/rows.c and bench/cassandra/RowData.java.
PARTITION_ROWS = 60
ROW_BYTES = 256


class RowCluster(Protocol):
    folder: Path

    def pids(self) -> list[int]: ...

    def warm_up_rows(self, plan: Plan) -> None:
        """Makes requests of every kind."""

    def rows(self, plan: Plan, kind: str, seconds: float, warmup_s: float) -> Phase:
        """Measures the maximum rate of one of ROW_REQUESTS."""

    def finish_rows(self, plan: Plan) -> None:
        """Flushes, and waits for the compactions that are due."""


def workload(plan: Plan) -> str:
    data_mib = plan.partitions * PARTITION_ROWS * ROW_BYTES / 2**20
    cache = f"evicted every {plan.evict} s" if plan.evict else "unlimited"
    return (
        f"{plan.partitions:,} partitions of {PARTITION_ROWS} rows ({data_mib:,.0f} MiB), a cache "
        f"budget of {plan.memory} MiB, page cache {cache}; {plan.warmup:g} s of warm-up, then each "
        f"kind of request for {plan.sustain:g} s"
    )


def maximum(cluster: RowCluster, plan: Plan, kind: str, warmup_s: float) -> Phase:
    """With the bytes that came from the disk, which show whether the caches held the data."""
    before = proc_sum(cluster.pids(), "io", "read_bytes:")
    phase = cluster.rows(plan, kind, plan.sustain, warmup_s)
    read_bytes = proc_sum(cluster.pids(), "io", "read_bytes:") - before
    requests = phase["ops_per_s"] * (plan.sustain + warmup_s)
    return phase | {"read_bytes_per_op": read_bytes / max(1, requests)}


def measure(cluster: RowCluster, plan: Plan, note: Note) -> None:
    # Each load opens new connections, whose first requests are slow.
    warmup_s = min(2, plan.sustain / 2)
    stored = sum(large_files(cluster.folder).values())
    with Evictor(cluster.folder, plan.evict):
        cluster.warm_up_rows(plan)
        # Or the reads would share the cores with whatever the warm-up has left to compact.
        cluster.finish_rows(plan)
        note("get", maximum(cluster, plan, "get", warmup_s))
        note("scan", maximum(cluster, plan, "scan", warmup_s))
        puts = maximum(cluster, plan, "put", warmup_s)
        note("put", puts)
        start = time.monotonic()
        cluster.finish_rows(plan)
        finish_s = time.monotonic() - start
    load_s = plan.sustain + warmup_s
    finished = {
        "ops_per_s": puts["ops_per_s"] * load_s / (load_s + finish_s),
        "errors": puts["errors"],
        "finish_s": finish_s,
        "stored_bytes": stored / NODES,
    }
    note("finished", finished)
