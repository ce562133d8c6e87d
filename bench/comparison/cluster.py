"""What the scenarios need of a running cluster, and what the kernel counts for its processes."""

import contextlib
import dataclasses
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Protocol

from .command import Failure

NODES = 3
BODY_BYTES = 256
PAGE_MESSAGES = 50
ROW_REQUESTS = ("put", "get", "scan")

# The numeric fields of `columba-bench --format json`, and what the driver adds to them.
Phase = dict[str, float]


@dataclasses.dataclass(frozen=True)
class Plan:
    """The options of cluster-scripts/compare that shape a measurement."""

    conversations: int
    partitions: int
    warmup: float
    jit_warmup: float
    sustain: float
    steady: float
    seconds: float
    messages: int
    probes: int
    rates: list[int]
    incident_rate: int
    incident_percent: float
    memory: int
    evict: int
    patience: float

    @property
    def incident_load(self) -> str:
        if self.incident_percent:
            return f"{self.incident_percent:g}% of its rate"
        return f"{self.incident_rate:,} requests/s"

    @property
    def devices(self) -> int:
        return self.conversations // 500


class Cluster(Protocol):
    folder: Path

    def describe(self) -> str:
        """The version and libraries that are running."""

    def pids(self) -> list[int]: ...

    def warm_up(self, plan: Plan) -> float:
        """Returns the number of requests made."""

    def chat(self, plan: Plan, seconds: float, warmup_s: float, rate: int) -> Phase:
        """Measures the chat workload. A rate of 0 is the maximum."""

    def finish(self, plan: Plan) -> None:
        """Does the work that the nodes have put off, and waits for its end."""


def first_port() -> str:
    """Not Columba's default, so that a benchmark can run beside the quickstart's cluster."""
    return os.environ.get("COLUMBA_CLUSTER_PORT", "21411")


def wait_for(what: str, is_done: Callable[[], bool], seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds:g} s for {what}")
        time.sleep(0.2)


def proc_sum(pids: list[int], file: str, key: str) -> int:
    """Some sandboxes lack a counter, which is then 0."""
    total = 0
    for pid in pids:
        with contextlib.suppress(OSError, ValueError):
            words = Path(f"/proc/{pid}/{file}").read_text().split()
            total += int(words[words.index(key) + 1])
    return total


def cpu_us(pids: list[int]) -> float:
    """Of these processes and their children, running or finished."""
    ticks = 0
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            if int(pid) in pids or int(fields[1]) in pids:
                ticks += sum(map(int, fields[11:15]))
    return ticks * 1e6 / os.sysconf("SC_CLK_TCK")


def counters(pids: list[int]) -> dict[str, int]:
    """Bytes so far."""
    found = {"device": proc_sum(pids, "io", "write_bytes:")}
    with contextlib.suppress(OSError, ValueError):
        interfaces = Path("/proc/net/dev").read_text().replace(":", " ").split()
        found["network"] = int(interfaces[interfaces.index("lo") + 1])
    return found
