"""The soak test: hours of the chat workload, with faults and maintenance."""

import dataclasses
import math
import os
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from .cluster import Phase, proc_sum
from .columba import Nodes
from .command import say
from .markdown import figure

MEMORY_MIB = 768
# When each step begins, in twelfths of the run. Node 1 is never killed, so that a leak would show.
SLOTS = 12
STEPS = {1: "kill 2", 2: "backup", 3: "join", 6: "kill 3", 7: "backup", 9: "kill 2", 10: "backup"}
# A message is read back one slot after its send, long before it expires.
RETENTION_SLOTS = 3
RETENTION_MIN_S = 300
# Of the chat workload's requests. Each send is read back, and those reads are part of the load.
SEND_SHARE = 0.4
WINDOW_MAX_S = 60
JOIN_MAX_S = 3600


@dataclasses.dataclass
class Record:
    """All times are seconds since the load began."""

    setting: str
    seconds: float
    rate: int = 0
    windows: list[Phase] = dataclasses.field(default_factory=list)
    steps: list[tuple[str, float, float]] = dataclasses.field(default_factory=list)
    intact: int = 0
    missing: int = 0
    is_complete: bool = False
    commit: str = ""


def usage(nodes: Nodes) -> Phase:
    """Of node 1. The others' caches fill anew after a kill or the join, which would hide a leak."""
    pid = int((nodes.folder / "node1/pid").read_text().split()[0])
    return {
        "memory_bytes": 1024 * proc_sum([pid], "status", "VmRSS:"),
        "open_files": len(os.listdir(f"/proc/{pid}/fd")),
    }


class Soak:
    def __init__(self, nodes: Nodes, record: Record) -> None:
        self.nodes = nodes
        self.record = record
        self.slot_windows = math.ceil(record.seconds / SLOTS / WINDOW_MAX_S)
        self.window_s = record.seconds / SLOTS / self.slot_windows
        self.began = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self.began

    def chat(self, *flags: object) -> Phase:
        conversations = self.nodes.conversations
        return self.nodes.bench(
            *("chat", "--prepared", "--conversations", conversations, "--without-cpu"),
            *("--live", conversations // 500, "--seconds", self.window_s, "--warmup", 0, *flags),
        )

    def ledger(self, window: int) -> Path:
        return self.nodes.folder.parent / f"ledger-{window}"

    def verify(self, window: int, seconds: float = math.inf) -> None:
        """Spreads the reads over that time. By default they go as fast as they can."""
        file = self.ledger(window)
        rate = file.read_bytes().count(b"\n") / seconds
        result = self.nodes.bench("verify", "--ledger", file, "--rate", rate)
        self.record.intact += int(result["ops"])
        self.record.missing += int(result["errors"])
        file.unlink()

    def step(self, name: str) -> None:
        time.sleep(self.window_s / 3)  # until requests are in flight
        began = self.now()
        if name == "backup":
            self.nodes.call("columbactl", "backup", "--keep", 1)
        elif name == "join":
            self.nodes.control("add", timeout_s=JOIN_MAX_S)
        else:
            self.nodes.control(*name.split())
            time.sleep(self.window_s / 2)
            self.nodes.control("start", name.split()[1])
        self.record.steps.append((name, began, self.now()))
        say(f"  {name} took {self.now() - began:.0f} s")

    def window(self, number: int) -> None:
        earlier = number - self.slot_windows
        with ThreadPoolExecutor() as pool:
            reading = pool.submit(self.verify, earlier, self.window_s) if earlier >= 0 else None
            phase = self.chat("--rate", self.record.rate, "--ledger", self.ledger(number))
            if reading:
                reading.result()
        phase = {key: phase[key] for key in ("ops", "errors", "p99_us", "delivered_p99_us")}
        phase |= {"at_s": round(self.now(), 1)} | usage(self.nodes)
        self.record.windows.append(phase)
        say(", ".join(f"{key} {figure(value)}" for key, value in phase.items()))

    def prepare(self) -> None:
        retention_s = max(RETENTION_MIN_S, self.record.seconds * RETENTION_SLOTS / SLOTS)
        self.nodes.configure_new_nodes(f"{2 * MEMORY_MIB}MiB")
        self.nodes.call(
            "columbactl", "keyspace", "alter", "chat", "--retention", f"{retention_s:.0f}s"
        )
        if not self.record.rate:
            self.chat()  # fills the caches
            self.record.rate = math.ceil(self.chat()["ops_per_s"] / 2 / (1 + SEND_SHARE))

    def run(self, save: Callable[[], None]) -> None:
        self.prepare()
        self.began = time.monotonic()
        windows = SLOTS * self.slot_windows
        steps: list[Future[None]] = []
        operator = ThreadPoolExecutor(1)
        try:
            for number in range(windows):
                slot, offset = divmod(number, self.slot_windows)
                if offset == 0 and slot in STEPS:
                    steps.append(operator.submit(self.step, STEPS[slot]))
                self.window(number)
                save()
                for step in filter(Future.done, steps):
                    step.result()
            for number in range(windows - self.slot_windows, windows):
                self.verify(number)
            for step in steps:
                step.result()
        finally:
            # A step that is under way could otherwise start a node after the cluster's end.
            operator.shutdown(cancel_futures=True)
        self.nodes.call("columbactl", "backup", "verify")
        self.record.is_complete = True
