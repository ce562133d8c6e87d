"""The scenarios of bench/upkeep. bench/README.md describes them."""

import hashlib
import json
import math
import os
import shutil
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from . import stores
from .cluster import NODES
from .columba import UNTHROTTLED_RATE
from .command import Failure, say
from .upkeep_store import CONVERSATIONS, Run, Store, Usage, kernel_counts, started, usage_between

SENDS = 50
SENDS_PER_S = 200
RECENT_SENDS = 20_000  # more than a node remembers for a crash
KEPT_BACKUPS = 48
MEMORY_LIMIT = "2GiB"
LEAST_MEMORY_LIMIT = "256MiB"


def send(store: Store) -> None:
    amount = ("--requests", SENDS, "--in-flight", 1)
    store.bench("send", "--prepared", "--conversations", CONVERSATIONS, *amount)


def stop_and_start(store: Store) -> None:
    store.nodes.control("down")
    store.nodes.control("up")


def repaired_through_s(store: Store) -> float:
    """Of the range that is furthest behind."""
    times: dict[str, int] = {}
    for node in store.nodes.addresses:
        for each in json.loads(store.ctl("repair", "status", "--node", node))["ranges"]:
            times[each["token"]] = max(times.get(each["token"], 0), each["through_ms"] or 0)
    return min(times.values()) / 1000


def scrub(store: Store) -> None:
    with store.settings(repair_rate=UNTHROTTLED_RATE), store.measure("scrub"):
        if not store.has_option("scrub_interval"):
            stop_and_start(store)  # such a build compares everything after a start
            store.settle()
            return
        # Every range is then due once, because a scrub is quicker than the import was.
        began_s = time.time()
        age_s = math.floor(began_s - repaired_through_s(store))
        age_s = min(age_s, math.floor(time.monotonic() - store.began_s))
        with store.settings(scrub_interval=f"{max(age_s, 1)}s"):
            store.wait_for("the scrub", lambda: repaired_through_s(store) >= began_s)


def writes(store: Store) -> None:
    with store.settings(repair_rate=UNTHROTTLED_RATE), store.measure("writes", SENDS):
        send(store)


def restart(store: Store) -> None:
    with store.settings(repair_rate=UNTHROTTLED_RATE), store.measure("restart"):
        stop_and_start(store)


def crash(store: Store) -> None:
    """A crash costs the conversations of the last writes, which here are not the imported ones."""
    recent = ("--prefix", "recent", "--conversations", 1000, "--requests", RECENT_SENDS)
    with store.settings(repair_rate=UNTHROTTLED_RATE):
        store.nodes.bench("send", *recent, "--body", 16, "--warmup", 0)
        store.settle()
        with store.measure("crash", RECENT_SENDS):
            store.nodes.control("kill", 1)
            store.nodes.control("start", 1)


def repair(store: Store) -> None:
    with store.measure("repair"):
        store.ctl("repair", "--node", "node1")


def restore(store: Store, task: str) -> None:
    """Into another folder, so that the cluster stays as it is."""
    with stores.scratch() as folder, open(folder / "log", "w") as log:
        config = folder / "columbad.yaml"
        config.write_text(store.config.read_text().replace(str(store.config.parent), str(folder)))
        program = store.run.build.folder / "bin/columbad"
        words = [str(word) for word in (program, "--config", config, "--restore", store.backups)]
        # The counts of this process include those of the children that it has waited for.
        began_s, before = time.monotonic(), kernel_counts(os.getpid())
        with subprocess.Popen(words, env=store.nodes.env, stdout=log, stderr=log) as child:
            try:
                while not (ended := os.wait4(child.pid, os.WNOHANG))[0]:
                    if time.monotonic() > began_s + store.run.patience_s:
                        raise Failure(f"waited {store.run.patience_s:g} s for the restore")
                    time.sleep(0.02)
            finally:
                child.kill()
        seconds, after = time.monotonic() - began_s, kernel_counts(os.getpid())
        _, status, resources = ended
        if status != 0:
            raise Failure(f"the restore failed: {(folder / 'log').read_text()[-2000:]}")
    read, written = (after[key] - before[key] for key in ("rchar", "wchar"))
    cpu_s = round(resources.ru_utime + resources.ru_stime, 3)  # counted as if on one thread
    usage = Usage(read, written, 0, resources.ru_maxrss * 1024, cpu_s, 0)
    store.record(task, 0, store.stored_bytes(), seconds, usage)


def backup(store: Store) -> None:
    with store.measure("backup"):
        store.ctl("backup", "--label", "first")
    with store.settings(repair_rate=UNTHROTTLED_RATE):
        send(store)
        store.settle()
    with store.measure("backup_again", SENDS):
        store.ctl("backup", "--label", "second")
    with store.measure("verify"):
        store.ctl("backup", "verify")
    restore(store, "restore")
    for folder in store.backups.glob("node*"):
        shutil.rmtree(folder)


def erase_in_background(store: Store, users: list[str]) -> None:
    def submit(user: str) -> None:
        store.ctl("erase", "user", user, "--messages", "--yes", "--background")

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(submit, users))
    store.ctl("erase", "sweep")
    for user in {users[0], users[-1]}:
        state = json.loads(store.ctl("erase", "status", "user", user, "--messages"))["state"]
        if state != "complete":
            raise Failure(f"the erasure of {user} is '{state}' after the sweep")


def erasure(store: Store) -> None:
    first, *others = (f"erased-{number}-0" for number in range(store.run.erasures + 1))
    if not store.has_option("erasure_delay"):
        say("this build sweeps once for each user, so only one is erased")
        with store.measure("erasure"):
            store.ctl("erase", "user", first, "--messages", "--yes")
        return
    with store.measure("erasure"):
        erase_in_background(store, [first])
    with store.measure("erasures", len(others)):
        erase_in_background(store, others)


def rebuild_first_node(store: Store) -> None:
    store.nodes.control("stop", 1)
    store.nodes.control("rebuild", 1)
    store.wait_for("the rebuild", lambda: not store.nodes.total("node_rebuilding"))
    store.ctl("flush", "--node", "node1")


def rebuild(store: Store) -> None:
    with store.measure("rebuild"):
        rebuild_first_node(store)


def busy_rebuild(store: Store) -> None:
    """Small memtables give a small store as many levels as a large one has."""
    config = store.config.read_text()
    store.config.write_text(config + "memtable_size: 4MiB\n")
    store.nodes.conversations = CONVERSATIONS
    flags = ("--rate", SENDS_PER_S, "--body", store.run.body_bytes)
    stored, before, began_s = store.stored_bytes(), store.samples(), time.monotonic()
    with store.nodes.under_load(lambda _: None, "send", store.run.patience_s, *flags, warmup_s=0):
        rebuild_first_node(store)
    seconds = time.monotonic() - began_s
    store.settle()
    usage = usage_between(before[:1], store.samples()[:1])
    store.record("busy_rebuild", SENDS_PER_S, stored, seconds, usage)
    store.config.write_text(config)
    stop_and_start(store)


def cleanup(store: Store) -> None:
    def is_settled() -> bool:
        ring = json.loads(store.ctl("topology", "show"))
        return all(node["settled"] == ring["version"] for node in ring["nodes"])

    with store.settings(repair_rate=UNTHROTTLED_RATE), store.measure("cleanup"):
        store.ctl("alter", "replication", f"dc1={NODES - 1}")
        store.ctl("topology", "wait")
        store.wait_for("the cleanup", is_settled)


def share(run: Run, scale: int) -> None:
    with started(run, scale, scale, 1, "1GiB") as store:
        store.fill(run.node_bytes * scale)
        store.ctl("backup")
        restore(store, "share")


def add_older_backups(store: Store, tables: int) -> None:
    """Copies of a real manifest, lengthened with tables that do not exist."""
    store.ctl("backup", "--label", "real")
    manifest = json.loads((store.backups / "node1/real.json").read_text())
    del manifest["hash"]
    version = next(iter(manifest["versions"].values()))
    for number in range(tables):
        name, digest = f"{100_000 + number}.sst", f"{number:064x}"
        manifest["files"].append({"name": name, "bytes": 2**26, "hash": digest})
        manifest["versions"][digest] = version
    for number in range(KEPT_BACKUPS):
        manifest.update(label=f"older{number}", taken_ms=manifest["taken_ms"] - 3_600_000)
        text = json.dumps(manifest, sort_keys=True, separators=(",", ":"))
        digest = hashlib.blake2b(text.encode(), digest_size=32).hexdigest()
        path = store.backups / f"node1/older{number}.json"
        path.write_text(json.dumps(manifest | {"hash": digest}))


def manifests(run: Run, scale: int) -> None:
    with started(run, scale, 1, 1, LEAST_MEMORY_LIMIT) as store:
        add_older_backups(store, run.tables * scale)
        with store.measure("manifests", run.tables * scale):
            store.ctl("backup")


# They run in this order on one cluster, because the later ones change its tables.
SHARED: dict[str, Callable[[Store], None]] = {
    each.__name__: each
    for each in (
        *(scrub, writes, restart, crash, repair, backup),
        *(erasure, rebuild, busy_rebuild, cleanup),
    )
}
SEPARATE = {"share": share, "manifests": manifests}
SCENARIOS = [*SHARED, *SEPARATE]


def measure(run: Run, scale: int, scenarios: list[str]) -> None:
    if shared := [scenario for name, scenario in SHARED.items() if name in scenarios]:
        with started(run, scale, NODES, NODES, MEMORY_LIMIT) as store:
            store.add_history("erased", run.erasures + 1, 1)
            store.fill(run.node_bytes * scale)
            for scenario in shared:
                scenario(store)
    for name, separate in SEPARATE.items():
        if name in scenarios:
            separate(run, scale)
