"""A build of Columba, and nodes of it in a temporary folder."""

import contextlib
import json
import math
import os
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from . import stores
from .cluster import NODES, ROW_REQUESTS, Phase, Plan, counters, first_port, wait_for
from .command import ROOT, Failure, attempt, run, say

SCRIPT = "cluster-scripts/columba-cluster"
MAINTENANCE_MAX_S = 1200
UNTHROTTLED_RATE = "1GiB"
TAKEOVER_DELAY_MIN = "100ms"


def build_folder(name: str) -> Path:
    if name == "this":
        return Path(os.environ.get("COLUMBA_BUILD_DIR", ROOT / "build"))
    if (Path(name) / "build/bin").is_dir():
        return Path(name) / "build"
    if (Path(name) / "bin").is_dir():
        return Path(name)
    if attempt("git", "-C", ROOT, "cat-file", "-e", f"{name}^{{commit}}").returncode != 0:
        raise Failure(f"'{name}' is neither a build folder nor a commit of this repository")
    say(f"building {name}, unless it is cached")
    return Path(run(ROOT / "tests/compat/release", name).strip()) / "build"


class Build:
    def __init__(self, name: str) -> None:
        """The name is `this`, a commit, or a folder with bin/ or build/bin/."""
        self.folder = build_folder(name).resolve()
        self.source = self.folder.parent if (self.folder.parent / SCRIPT).exists() else ROOT
        for program in ("columbad", "columbactl", "columba-bench"):
            if not (self.folder / "bin" / program).exists():
                raise Failure(
                    f"{self.folder}/bin/{program} not found: build first, with "
                    "cmake --preset release && cmake --build --preset release"
                )
        self.preparer = self
        self.digest = stores.digest_of(self.folder / "bin/columbad")
        head = attempt("git", "-C", self.folder, "describe", "--always", "--dirty", "--abbrev=8")
        # The build of a named commit lies outside any repository.
        named = attempt("git", "-C", ROOT, "rev-parse", "--verify", "--short=8", f"{name}^0")
        self.commit = head.stdout.strip() or named.stdout.strip()

    def environment(self) -> dict[str, str]:
        # A copied build would otherwise load the library from where it was built.
        return {"COLUMBA_BUILD_DIR": str(self.folder), "LD_LIBRARY_PATH": str(self.folder / "lib")}

    @contextlib.contextmanager
    def cluster(self, count: int = NODES) -> Iterator[Nodes]:
        with stores.scratch() as folder:
            nodes = Nodes(self, folder / "cluster", count)
            try:
                yield nodes
            finally:
                if (nodes.folder / "cluster").exists():
                    nodes.control("destroy")

    @contextlib.contextmanager
    def start(self, count: int = NODES, memory_limit: str = "") -> Iterator[Nodes]:
        with self.cluster(count) as nodes:
            if memory_limit:
                nodes.configure_new_nodes(memory_limit)
            nodes.control("up", count)
            yield nodes

    def store(self, conversations: int, preparation: tuple[object, ...]) -> Path:
        """A stopped and compacted cluster, after columba-bench has run with these arguments."""

        def make(store: Path) -> None:
            with self.preparer.start() as nodes:
                nodes.prepare(conversations, preparation)
                nodes.materialise(MAINTENANCE_MAX_S)
                nodes.on_each("compact")
                nodes.control("down")
                (nodes.folder / "origin").write_text(str(nodes.folder))
                nodes.folder.rename(store)

        # The port is stored in the ring.
        words = ("columba", self.preparer.digest, first_port(), conversations, *preparation)
        return stores.kept("-".join(str(word).lstrip("-") for word in words), make)

    @contextlib.contextmanager
    def start_prepared(
        self, conversations: int, preparation: tuple[object, ...], memory_mib: int = 0
    ) -> Iterator[Nodes]:
        store = self.store(conversations, preparation)
        with self.cluster() as nodes:
            nodes.conversations, nodes.shape = conversations, preparation[1:]
            stores.copy(store, nodes.folder)
            origin = (store / "origin").read_text()
            for file in nodes.folder.glob("node*/columbad.yaml"):
                file.write_text(file.read_text().replace(origin, str(nodes.folder)))
            if memory_mib:
                nodes.budget(memory_mib)
            nodes.control("up")
            if self.preparer.digest != self.digest:
                nodes.finalize()
            yield nodes

    def chat_store(self, plan: Plan) -> Path:
        return self.store(plan.conversations, ("chat",))

    def start_chat(self, plan: Plan) -> contextlib.AbstractContextManager[Nodes]:
        return self.start_prepared(plan.conversations, ("chat",), plan.memory)

    def rows_store(self, plan: Plan) -> Path:
        return self.store(plan.partitions, ("rows",))

    def start_rows(self, plan: Plan) -> contextlib.AbstractContextManager[Nodes]:
        return self.start_prepared(plan.partitions, ("rows",), plan.memory)


def numbers_of(report: dict[str, Any], prefix: str = "") -> Phase:
    """Flattens a report: {"put": {"errors": 0}} becomes {"put_errors": 0}."""
    phase: Phase = {}
    for key, value in report.items():
        if isinstance(value, dict):
            phase |= numbers_of(value, f"{prefix}{key}_")
        elif isinstance(value, int | float):
            phase[prefix + key] = value
    return phase


class Nodes:
    def __init__(self, build: Build, folder: Path, count: int) -> None:
        self.build = build
        self.folder = folder
        self.conversations = 0
        self.shape: tuple[object, ...] = ()
        self.addresses = [f"127.0.0.{i + 1}:{first_port()}" for i in range(count)]
        self.env = (
            os.environ
            | build.environment()
            | {
                "COLUMBA_CLUSTER_DIR": str(folder),
                "COLUMBA_CLUSTER_PORT": first_port(),
                "COLUMBA_CONTACT": ",".join(self.addresses),
                "COLUMBA_IDENTITY": str(folder / "keys/local.operator"),
            }
        )
        self.env.pop("COLUMBA_KEYSPACE", None)

    def control(self, *arguments: object, timeout_s: float | None = None) -> None:
        # The script has a limit of its own for a ring change.
        wait = {"COLUMBA_CLUSTER_WAIT": str(math.ceil(timeout_s))} if timeout_s else {}
        run(self.build.source / SCRIPT, *arguments, env=self.env | wait, timeout_s=timeout_s)

    def timed_start(self) -> float:
        """Starts the stopped nodes, and returns the seconds until they are up."""
        began = time.monotonic()
        self.control("up")
        return time.monotonic() - began

    def call(self, program: str, *arguments: object) -> str:
        return run(self.build.folder / "bin" / program, *arguments, env=self.env)

    def on_each(self, command: str) -> list[str]:
        words = ("--timeout", 1000 * MAINTENANCE_MAX_S, "--format", "json", command, "--node")
        with ThreadPoolExecutor() as pool:
            return [*pool.map(lambda node: self.call("columbactl", *words, node), self.addresses)]

    def total(self, *fields: str, default: float | None = None) -> float:
        reports = [numbers_of(json.loads(text)) for text in self.on_each("info")]
        if default is not None:
            reports = [dict.fromkeys(fields, default) | report for report in reports]
        return sum(report[field] for report in reports for field in fields)

    def configure(self, key: str, value: object) -> None:
        """Does nothing for a build that lacks the key."""
        for file in self.folder.glob("node*/columbad.yaml"):
            if key in self.call("columbad", "--config", file, "--print-config"):
                others = re.sub(rf"(?m)^{key}:.*", "", file.read_text())
                file.write_text(f"{others}\n{key}: {value}\n")

    def budget(self, memory_mib: int) -> None:
        # The limit covers memtables and full queues too.
        self.configure("memory_limit", f"{2 * memory_mib}MiB")

    def configure_new_nodes(self, memory_limit: str) -> None:
        extra = self.folder.parent / "extra.yaml"
        extra.write_text(f"memory_limit: {memory_limit}\n")
        self.env["COLUMBA_CLUSTER_EXTRA"] = str(extra)

    def finalize(self) -> None:
        """Retries, because the nodes refuse until gossip has spread each other's release."""
        command = (self.build.folder / "bin/columbactl", "upgrade", "finalize")
        wait_for(
            "`columbactl upgrade finalize` to succeed",
            lambda: attempt(*command, env=self.env).returncode == 0,
            30,
        )

    def pids(self) -> list[int]:
        return [int(file.read_text().split()[0]) for file in self.folder.glob("node*/pid")]

    def describe(self) -> str:
        program = self.build.folder / "bin/columbad"
        options = b"".join(file.read_bytes() for file in self.folder.glob("node1/**/OPTIONS-*"))
        version = re.search(rb"rocksdb_version=(\S+)", options)
        shared = re.search(r"=> (/.*librocksdb\S*)", attempt("ldd", program, env=self.env).stdout)
        # Only assert() puts the name of this header into the library.
        has_assertions = (
            b"util/autovector.h\0" in Path(shared[1] if shared else program).read_bytes()
        )
        return (
            f"{self.call('columbad', '--version').splitlines()[0]} (SHA-256 {self.build.digest}), "
            f"RocksDB {version[1].decode() if version else 'of unknown version'}, "
            f"{'shared' if shared else 'static'}, "
            f"assertions {'on' if has_assertions else 'off'}"
        )

    def bench(self, *arguments: object) -> Phase:
        generator = build_folder("this").resolve()
        result = attempt(
            *("env", "-C", self.folder, f"LD_LIBRARY_PATH={generator}/lib"),
            *(generator / "bin/columba-bench", "--format", "json", *arguments),
            env=self.env,
        )
        phase = numbers_of(json.loads(result.stdout or "{}"))
        # Failed requests make it exit with 2, but they are a result.
        if result.returncode != 0 and not phase.get("errors"):
            problem = (result.stderr or result.stdout).strip()
            raise Failure(f"columba-bench exited with {result.returncode}: {problem}")
        if result.stderr:
            say(result.stderr.strip())
        return phase

    def prepare(self, conversations: int, preparation: tuple[object, ...]) -> None:
        self.conversations = conversations
        if preparation == ("rows",):
            fill = ("--only", "fill", "--partitions", conversations, "--timeout", 120_000)
            if errors := self.bench("rows", *fill)["errors"]:
                raise Failure(f"{errors:,.0f} rows could not be prepared")
            return
        self.bench(
            *preparation,
            *("--conversations", conversations, "--live", 0, "--timeout", 120_000),
            *("--warmup", 0, "--seconds", 0.01, "--rate", 1),
        )

    def load(self, mode: str, seconds: float, *flags: object, warmup_s: float = 0) -> Phase:
        """Measures a command of columba-bench on the prepared conversations."""
        pids = self.pids()
        before = counters(pids)
        phase = self.bench(
            *(mode, "--prepared", "--conversations", self.conversations, *self.shape),
            *("--seconds", seconds, "--warmup", warmup_s, *flags),
        )
        for name, after in counters(pids).items():
            # The kernel would count a warm-up too.
            if after > before[name] and phase["ops"] and not warmup_s:
                phase[f"{name}_bytes_per_op"] = (after - before[name]) / phase["ops"]
        return phase

    @contextlib.contextmanager
    def under_load(
        self,
        record: Callable[[Phase], None],
        mode: str,
        limit_s: float,
        *flags: object,
        warmup_s: float,
    ) -> Iterator[Future[Phase]]:
        """Runs a load until the block ends, and records it even if the block fails."""
        with stores.scratch() as folder, ThreadPoolExecutor() as pool:
            until = ("--without-cpu", "--until", folder / "stop")
            load = pool.submit(self.load, mode, limit_s, *flags, *until, warmup_s=warmup_s)
            try:
                yield load
            finally:
                (folder / "stop").touch()
                record(load.result())

    def warm_up(self, plan: Plan) -> float:
        return self.chat(plan, plan.warmup, 0, 0)["ops"]

    def chat(self, plan: Plan, seconds: float, warmup_s: float, rate: int) -> Phase:
        return self.load("chat", seconds, "--live", plan.devices, "--rate", rate, warmup_s=warmup_s)

    def warm_up_rows(self, plan: Plan) -> None:
        for kind in ROW_REQUESTS:
            self.rows(plan, kind, plan.warmup / len(ROW_REQUESTS), 0)

    def rows(self, plan: Plan, kind: str, seconds: float, warmup_s: float) -> Phase:
        return self.bench(
            *("rows", "--only", kind, "--partitions", plan.partitions, "--consistency", "QUORUM"),
            *("--seconds", seconds, "--warmup", warmup_s),
        )

    def finish_rows(self, plan: Plan) -> None:
        """Unthrottled, as Cassandra's compactions are. The next load has the usual rate again."""
        files = {file: file.read_text() for file in self.folder.glob("node*/columbad.yaml")}
        self.configure("background_write_rate", UNTHROTTLED_RATE)
        self.on_each("reload")
        wait_for("hints", lambda: not self.total("counters_hints"), plan.patience)
        self.on_each("flush")
        self.wait_for_compaction(plan.patience)
        for file, text in files.items():
            file.write_text(text)
        self.on_each("reload")

    def wait_for_inboxes(self, seconds: float) -> None:
        """After a start, which materialises all pending events."""
        wait_for("the inboxes", lambda: not self.total("counters_log_unfolded"), seconds)

    def materialise(self, seconds: float) -> None:
        """Brings every message into its inboxes and into table files."""
        queues = ("counters_outbox_entries", "counters_hints")
        wait_for("fan-out and hints", lambda: not self.total(*queues), seconds)
        # A running node keeps pending events in memory for as long as it has room.
        self.on_each("flush")
        self.control("down")
        self.control("up")
        self.wait_for_inboxes(seconds)
        self.on_each("flush")

    def finish(self, plan: Plan) -> None:
        """Restarts first, so that the time includes no wait for a rate limit or a timer."""
        self.configure("background_write_rate", UNTHROTTLED_RATE)
        # A replica that stored a message only after its fan-out keeps the outbox entry this long.
        self.configure("takeover_delay", TAKEOVER_DELAY_MIN)
        self.control("down")
        self.control("up")
        self.materialise(plan.patience)
        self.wait_for_compaction(plan.patience)

    def wait_for_compaction(self, seconds: float) -> None:
        wait_for("compaction", lambda: not self.total("engine_compaction_pending_bytes"), seconds)

    def table_bytes(self) -> float:
        """Flushes, and returns the mean size of a node's table files."""
        self.on_each("flush")
        # The directory also holds the output of compactions that are under way.
        return self.total("engine_bytes_on_disk") / len(self.addresses)
