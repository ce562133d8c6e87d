"""The time that upkeep takes on a node of any size. See docs/reference/performance.md."""

import math
from typing import NamedTuple

from .command import Failure
from .upkeep_results import Result

DAY_S = 86400
# The defaults of repair_rate and of half of scrub_interval, within which a node ends its scrub.
REPAIR_BYTES_PER_S = 16 * 2**20
SCRUB_MAX_S = 3.5 * DAY_S
# The defaults of background_write_rate and stream_rate.
BACKGROUND_BYTES_PER_S = 64 * 2**20
STREAM_BYTES_PER_S = 16 * REPAIR_BYTES_PER_S
# Of a thread's time, what clients leave to a task.
SPARE_CPU = 0.5
# An erasure may just miss one sweep, and is then still complete in half a month.
ERASURE_MAX_S = 7 * DAY_S


class Rates(NamedTuple):
    """Seconds for each byte that a node stores."""

    scrub: float  # as fast as it can
    paced_scrub: float
    erasure: float
    rebuild: float
    restore: float

    def scrub_s(self, node_bytes: float) -> float:
        return max(self.scrub * node_bytes, min(self.paced_scrub * node_bytes, SCRUB_MAX_S))

    def largest_node(self, recovery_s: float) -> tuple[float, str]:
        """Its bytes, and the task that limits it."""
        return min(
            (SCRUB_MAX_S / self.scrub, "a scrub"),
            (ERASURE_MAX_S / self.erasure, "an erasure"),
            (recovery_s / self.rebuild, "a rebuild"),
            (recovery_s / self.restore, "a restore"),
        )


def closest(results: list[Result], body_bytes: float, task: str, scenario: str) -> Result:
    """The largest store among those whose bodies are closest to that size."""
    found = [each for each in results if each.task == task and each.stored_bytes and each.seconds]
    if not found:
        raise Failure(f"the results lack '{task}': run bench/upkeep with --scenarios {scenario}")
    return min(
        found, key=lambda each: (abs(math.log(each.body_bytes / body_bytes)), -each.stored_bytes)
    )


def rates_of(
    results: list[Result],
    body_bytes: float,
    row_overhead_bytes: float,
    replication: int,
    backup_bytes_per_s: float,
) -> Rates:
    def rate(result: Result, cpu_share: float = 1) -> float:
        """A node has one core for its core's thread, and one for all other threads."""
        cpu_s = max(result.core_cpu_s, result.other_cpu_s)
        seconds = cpu_s / cpu_share if cpu_s else result.seconds  # older results have no CPU time
        # Smaller bodies mean more rows in the same bytes.
        rows = (result.body_bytes + row_overhead_bytes) / (body_bytes + row_overhead_bytes)
        return seconds / result.stored_bytes * max(1, rows)

    scrub = closest(results, body_bytes, "scrub", "scrub")
    restore = closest(results, body_bytes, "restore", "backup")
    erasure = closest(results, body_bytes, "erasures", "erasure")
    swept = erasure.read_bytes / erasure.nodes / erasure.stored_bytes
    # Beyond the backup of each replica, a restore reads only its own new tables.
    download = min(restore.read_bytes / restore.stored_bytes, restore.nodes) / backup_bytes_per_s
    return Rates(
        scrub=rate(scrub, SPARE_CPU),
        paced_scrub=scrub.read_bytes / scrub.nodes / scrub.stored_bytes / REPAIR_BYTES_PER_S,
        erasure=max(rate(erasure, SPARE_CPU), swept / BACKGROUND_BYTES_PER_S),
        rebuild=max(
            rate(closest(results, body_bytes, "rebuild", "rebuild")), 1 / STREAM_BYTES_PER_S
        ),
        restore=max(rate(restore), download) * max(1, replication / restore.nodes),
    )
