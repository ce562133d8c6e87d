"""Filled nodes for bench/upkeep, and the counting of what they do."""

import contextlib
import dataclasses
import json
import math
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from . import upkeep_results
from .cluster import wait_for
from .columba import UNTHROTTLED_RATE, Build, Nodes
from .command import Failure, say
from .markdown import duration, metric
from .turn import machine

CONVERSATIONS = 1000
ROW_OVERHEAD_BYTES = 20  # about, in a compacted table
# A larger cache would hide the reads of the smaller store.
SETTINGS = "block_cache_size: 8MiB\nrepair_pause: 500ms\n"
QUIET_S = 1.5  # longer than repair_pause
IDLE_BYTES = 2**16  # the audit log, and the like
TICKS_PER_S = os.sysconf("SC_CLK_TCK")


@dataclasses.dataclass(frozen=True)
class Run:
    build: Build
    output: Path
    node_bytes: float  # at scale 1, like `tables`
    tables: int
    body_bytes: int
    erasures: int
    patience_s: float


class Usage(NamedTuple):
    read_bytes: float
    written_bytes: float
    frames: float
    peak_bytes: float
    core_cpu_s: float
    other_cpu_s: float


class Sample(NamedTuple):
    """Of one node. The kernel counts sockets as files, so the node's own counts are subtracted."""

    pid: int
    kernel: dict[str, int]
    info: dict[str, Any]

    def since(self, before: Sample) -> Usage:
        is_same = self.pid == before.pid

        def kernel(key: str) -> int:
            return self.kernel[key] - (before.kernel[key] if is_same else 0)

        def own(key: str) -> int:
            return int(self.info["shell"][key] - (before.info["shell"][key] if is_same else 0))

        return Usage(
            max(0, kernel("rchar") - own("bytes_received")),
            max(0, kernel("wchar") - own("bytes_sent")),
            own("frames_received"),
            self.kernel["VmHWM"] * 1024,
            kernel("core_ticks") / TICKS_PER_S,
            max(0, kernel("ticks") - kernel("core_ticks")) / TICKS_PER_S,
        )


def cpu_ticks(stat: str) -> int:
    """User and system time, which are fields 14 and 15 in proc(5)."""
    return sum(map(int, Path(stat).read_text().rpartition(")")[2].split()[11:13]))


def kernel_counts(pid: int) -> dict[str, int]:
    text = Path(f"/proc/{pid}/io").read_text() + Path(f"/proc/{pid}/status").read_text()
    lines = (line.replace(":", " ").split() for line in text.splitlines())
    counts = {each[0]: int(each[1]) for each in lines if each[0] in ("rchar", "wchar", "VmHWM")}
    # The core runs on the main thread.
    counts["core_ticks"] = cpu_ticks(f"/proc/{pid}/task/{pid}/stat")
    counts["ticks"] = cpu_ticks(f"/proc/{pid}/stat")
    return counts


def usage_between(before: list[Sample], after: list[Sample]) -> Usage:
    changes = map(Sample.since, after, before, strict=False)
    read, written, frames, peaks, core, other = zip(*changes, strict=True)
    return Usage(sum(read), sum(written), sum(frames), max(peaks), max(core), max(other))


class Store:
    def __init__(self, run: Run, scale: int, nodes: Nodes) -> None:
        self.run = run
        self.scale = scale
        self.nodes = nodes
        self.began_s = time.monotonic()
        self.config = nodes.folder / "node1/columbad.yaml"
        self.backups = nodes.folder / "backup"

    def ctl(self, *words: object) -> str:
        timeout_ms = math.ceil(self.run.patience_s * 1000)
        return self.nodes.call("columbactl", "--timeout", timeout_ms, "--format", "json", *words)

    def has_option(self, key: str) -> bool:
        return f"{key}:" in self.nodes.call("columbad", "--config", self.config, "--print-config")

    def wait_for(self, what: str, is_done: Callable[[], bool]) -> None:
        """Asks ever less often, because the requests are counted too."""
        began_s = time.monotonic()

        def after_a_pause() -> bool:
            time.sleep((time.monotonic() - began_s) / 50)
            return is_done()

        wait_for(what, after_a_pause, self.run.patience_s)

    @contextlib.contextmanager
    def settings(self, **values: str) -> Iterator[None]:
        files = {file: file.read_text() for file in self.nodes.folder.glob("node*/columbad.yaml")}
        for file, text in files.items():
            file.write_text(text + "".join(f"{key}: {value}\n" for key, value in values.items()))
        self.ctl("reload")
        yield
        for file, text in files.items():
            file.write_text(text)
        self.ctl("reload")

    def samples(self) -> list[Sample]:
        found = []
        for number, text in enumerate(self.nodes.on_each("info"), 1):
            pid = int((self.nodes.folder / f"node{number}/pid").read_text().split()[0])
            found.append(Sample(pid, kernel_counts(pid), json.loads(text)))
        return found

    def settle(self) -> None:
        """Waits until repair and compaction have nothing left to do."""

        def is_quiet() -> bool:
            before = self.samples()
            time.sleep(QUIET_S)
            after = self.samples()
            usage = usage_between(before, after)
            is_due = any(each.info["counters"]["comparisons_left"] for each in before + after)
            return not is_due and usage.read_bytes + usage.written_bytes < IDLE_BYTES * len(after)

        self.wait_for("the nodes to become idle", is_quiet)

    def bench(self, *words: object) -> None:
        common = ("--body", self.run.body_bytes, "--warmup", 0, "--timeout", 600_000)
        if errors := self.nodes.bench(*words, *common).get("errors"):
            raise Failure(f"{errors:,.0f} requests of columba-bench failed")

    def add_history(self, prefix: str, conversations: int, messages: int) -> None:
        """An import costs a fraction of the same sends, because it reaches no inbox."""
        shape = ("--conversations", conversations, "--messages", messages)
        self.bench("read", "--prefix", prefix, *shape, "--requests", 1)

    def fill(self, data_bytes: float) -> None:
        """`data_bytes` counts one replica."""
        say(f"importing {metric(data_bytes, 'B')}")
        messages = data_bytes / CONVERSATIONS / (self.run.body_bytes + ROW_OVERHEAD_BYTES)
        with self.settings(background_write_rate=UNTHROTTLED_RATE):
            self.add_history("bench", CONVERSATIONS, math.ceil(messages))
            self.nodes.on_each("flush")
            self.nodes.on_each("compact")
        with self.settings(repair_rate=UNTHROTTLED_RATE):
            self.settle()

    def stored_bytes(self) -> float:
        return self.nodes.total("engine_bytes_on_disk") / len(self.nodes.addresses)

    def record(self, task: str, amount: int, stored: float, seconds: float, usage: Usage) -> None:
        result = upkeep_results.Result(
            task,
            self.scale,
            self.run.build.commit or self.run.build.digest,
            machine().rpartition(" with ")[0],
            len(self.nodes.addresses),
            self.run.body_bytes,
            amount,
            round(stored),
            round(seconds, 3),
            *usage,
        )
        upkeep_results.save([*upkeep_results.load(self.run.output), result], self.run.output)
        say(f"{task}: {metric(usage.read_bytes, 'B')} read in {duration(seconds)}")

    @contextlib.contextmanager
    def measure(self, task: str, amount: int = 0) -> Iterator[None]:
        """Times the block. The counts also include the background work that follows it."""
        stored, before = self.stored_bytes(), self.samples()
        for sample in before:
            Path(f"/proc/{sample.pid}/clear_refs").write_text("5")  # resets the peak: proc(5)
        began_s = time.monotonic()
        yield
        seconds = time.monotonic() - began_s
        self.settle()
        self.record(task, amount, stored, seconds, usage_between(before, self.samples()))


@contextlib.contextmanager
def started(run: Run, scale: int, count: int, replicas: int, memory_limit: str) -> Iterator[Store]:
    with run.build.cluster(count) as nodes:
        nodes.configure_new_nodes(memory_limit)
        with open(nodes.env["COLUMBA_CLUSTER_EXTRA"], "a") as extra:
            extra.write(SETTINGS)
        nodes.control("up", count, "--rf", replicas)
        store = Store(run, scale, nodes)
        store.wait_for("the newest format", lambda: not nodes.total("risk_upgrade_pending"))
        store.settle()
        yield store
