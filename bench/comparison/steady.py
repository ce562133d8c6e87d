"""The scenario `steady`: one node takes sends at its maximum, for long enough to compact deeply."""

import statistics
import time

from .cluster import Phase, Plan, counters, cpu_us, proc_sum, wait_for
from .columba import UNTHROTTLED_RATE, Nodes
from .results import Note

MEMORY_LIMIT = "2GiB"
WINDOWS = 30
# A start replays what the kill left unflushed, which is anything up to four memtables.
KILLS = 5
# Later kills follow a count of sends, so that a faster build has no more to replay than a slower
# one. The count is scaled to the length of the run: 36,000 more for each kill after half an hour.
KILL_SENDS_SCALE = 20


def combined(windows: list[Phase]) -> Phase:
    ops = [window["ops"] for window in windows]
    return {
        "ops": sum(ops),
        "ops_per_s": sum(ops) / sum(window["seconds"] for window in windows),
        "node_cpu_us_per_op": statistics.fmean(
            (window["node_cpu_us_per_op"] for window in windows), ops
        ),
        "max_us": max(window["max_us"] for window in windows),
        "errors": sum(window["errors"] for window in windows),
    }


def usage(node: Nodes) -> Phase:
    """Since the process started."""
    return {"node_cpu_us": cpu_us(node.pids()), "device_bytes": counters(node.pids())["device"]}


def kill_and_start(node: Nodes) -> float:
    node.control("kill", 1)
    return node.timed_start()


def wait_for_recovered_events(node: Nodes, seconds: float) -> None:
    """Their count need not reach 0: deliveries that the kill interrupted add new pending events."""
    counts: list[float] = []

    def is_settled() -> bool:
        time.sleep(1)
        counts.append(node.total("counters_log_unfolded"))
        return counts[-3:] == [counts[-1]] * 3

    wait_for("the inboxes", is_settled, seconds)


def measure(node: Nodes, plan: Plan, note: Note) -> None:
    node.prepare(plan.conversations, ("send",))
    before = usage(node)
    windows = []
    for number in range(1, WINDOWS + 1):
        windows.append(node.load("send", plan.steady / WINDOWS))
        note(f"window_{number}", windows[-1])
    used = {name: value - before[name] for name, value in usage(node).items()}
    whole = combined(windows)
    note("second_half", combined(windows[WINDOWS // 2 :]))
    note("sustained", whole | {"device_bytes_per_op": used["device_bytes"] / whole["ops"]})
    note("memory", {"peak_bytes": 1024 * proc_sum(node.pids(), "status", "VmHWM:")})
    configuration = node.folder / "node1/columbad.yaml"
    defaults = configuration.read_text()
    node.configure("background_write_rate", UNTHROTTLED_RATE)  # from the restart on
    starts = [kill_and_start(node)]
    note("first_restart", {"restart_s": starts[0]})
    wait_for_recovered_events(node, plan.patience)
    node.on_each("flush")
    node.wait_for_compaction(plan.patience)
    costs = {
        f"{name}_per_op": (used[name] + deferred) / whole["ops"]
        for name, deferred in usage(node).items()
    }
    note("finished", costs | {"stored_bytes": node.table_bytes()})
    configuration.write_text(defaults)
    kill_and_start(node)
    for number in range(1, KILLS):
        sends = round(number * KILL_SENDS_SCALE * plan.steady)
        note(f"before_kill_{number + 1}", node.load("send", plan.patience, "--requests", sends))
        starts.append(kill_and_start(node))
    note("restarted", {"restart_s": statistics.median(starts), "slowest_restart_s": max(starts)})
