"""Debian's PostgreSQL: a primary and two standbys in a temporary folder, driven by pgbench."""

import base64
import contextlib
import math
import os
import random
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import stores
from .cluster import BODY_BYTES, NODES, Phase, Plan, cpu_us, proc_sum, wait_for
from .command import ROOT, Failure, attempt, run, say

FILES = ROOT / "bench/postgresql"
CLIENTS = 64
BODY = base64.b64encode(random.Random(1).randbytes(BODY_BYTES)).decode()[:BODY_BYTES]
# The server refuses to run as root.
AS_OWNER = () if os.geteuid() else ("runuser", "-u", "postgres", "--")
BULK_LOAD = "-c fsync=off -c wal_level=minimal -c max_wal_senders=0 -c maintenance_work_mem=512MB"


def phase_of(log: str, seconds: float, warmup_s: float) -> Phase:
    """From pgbench's line for each request. With a rate, its latency starts when it was due."""
    rows = (line.split() for line in log.splitlines())
    results = [(row[2], int(row[4]) * 10**6 + int(row[5])) for row in rows]
    times = [(end - int(took), end) for took, end in results if took.isdecimal()]
    start = min((due for due, _ in times), default=0) + warmup_s * 1e6
    # Slow connecting shortens the load.
    last = max((end for _, end in times), default=0)
    seconds = min(seconds, (last - start) / 1e6) if last > start else seconds
    latencies = sorted(end - due for due, end in times if due >= start) or [0]
    done = sum(start <= end < start + seconds * 1e6 for _, end in times)
    return {
        "ops": done,
        "ops_per_s": done / seconds,
        "seconds": seconds,
        "p50_us": latencies[len(latencies) // 2],
        "p99_us": latencies[len(latencies) * 99 // 100],
        "errors": len(results) - len(times),
    }


class PostgreSQL:
    def __init__(self) -> None:
        servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
        if not servers:
            raise Failure("PostgreSQL not found: install Debian's package postgresql")
        self.programs = servers[-1].parent
        self.digest = stores.digest_of(servers[-1], FILES / "prepare.sql")

    def chat_store(self, plan: Plan) -> Path:
        def make(store: Path) -> None:
            servers = Servers(self.programs, store.parent)
            servers.take_folder()
            servers.call("initdb", "--no-sync", "--no-locale", "-U", "postgres", servers.data[0])
            with servers.running(0, BULK_LOAD):
                variables = (f"-vconversations={plan.conversations}", f"-vbody={BODY}")
                servers.psql(0, *variables, "-f", FILES / "prepare.sql")
            # A standby cannot start from a checkpoint of the minimal WAL level.
            with servers.running(0, ""):
                pass
            servers.data[0].rename(store)

        return stores.kept(f"postgresql-{self.digest}-{plan.conversations}", make)

    @contextlib.contextmanager
    def start_chat(self, plan: Plan) -> Iterator[Servers]:
        store = self.chat_store(plan)
        with stores.scratch() as folder, contextlib.ExitStack() as running:
            servers = Servers(self.programs, folder)
            for i, data in enumerate(servers.data):
                stores.copy(store, data)
                settings = (FILES / "postgresql.conf").read_text()
                if i > 0:
                    (data / "standby.signal").touch()
                    settings += f"primary_conninfo = '{servers.address(0)}'\n"
                (data / "postgresql.conf").write_text(settings)
            servers.take_folder()
            for i in range(NODES):
                running.enter_context(servers.running(i, f"-c shared_buffers={plan.memory}MB"))
            wait_for("the standbys", lambda: servers.all_standbys("sync_state = 'quorum'"), 60)
            # Each load has new server processes, which take seconds to map small pages.
            if not servers.has_huge_pages():
                pages = int(servers.psql(0, "-c", "SHOW shared_memory_size_in_huge_pages"))
                say(
                    "PostgreSQL has no huge pages, so its rates will be too low: "
                    f"run `sudo sysctl vm.nr_hugepages={NODES * pages}` first"
                )
            yield servers


class Servers:
    """They have no password, so they listen only on Unix sockets in a private folder."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self.programs = programs
        self.folder = folder
        self.data = [folder / f"node{i}" for i in range(NODES)]

    def take_folder(self) -> None:
        if AS_OWNER:
            run("chown", "-R", "postgres:", self.folder)

    def call(self, program: str, *arguments: object) -> None:
        run(*AS_OWNER, "env", "-C", self.folder, self.programs / program, *arguments)

    def address(self, i: int) -> str:
        return f"host={self.folder} port={i + 1} user=postgres dbname=postgres"

    @contextlib.contextmanager
    def running(self, i: int, options: str) -> Iterator[None]:
        data, log = self.data[i], self.folder / f"node{i}.log"
        options += f" -h '' -k {self.folder} -p {i + 1}"
        try:
            self.call("pg_ctl", "start", "-D", data, "-l", log, "-o", options)
            yield
        except Failure as error:
            raise Failure(f"{error}\n{log.name}: {attempt('tail', '-n2', log).stdout}") from error
        finally:
            if (data / "postmaster.pid").exists():
                self.call("pg_ctl", "stop", "-D", data, "--timeout=600")

    def psql(self, i: int, *arguments: object) -> str:
        flags = ("-XAt", "-vON_ERROR_STOP=1")
        return run(self.programs / "psql", *flags, *arguments, self.address(i)).strip()

    def all_standbys(self, condition: str) -> bool:
        query = f"SELECT count(*) FROM pg_stat_replication WHERE {condition}"
        return int(self.psql(0, "-c", query)) == NODES - 1

    def has_huge_pages(self) -> bool:
        return all(proc_sum([pid], "status", "HugetlbPages:") for pid in self.pids())

    def describe(self) -> str:
        return (
            f"PostgreSQL {self.psql(0, '-c', 'SHOW server_version')}, {CLIENTS} connections, "
            f"{'with' if self.has_huge_pages() else 'without'} huge pages"
        )

    def pids(self) -> list[int]:
        return [int((data / "postmaster.pid").read_text().split()[0]) for data in self.data]

    def warm_up(self, plan: Plan) -> float:
        return self.chat(plan, plan.warmup, 0, 0)["ops"]

    def chat(self, plan: Plan, seconds: float, warmup_s: float, rate: int) -> Phase:
        # pgbench takes whole seconds, and they include connecting.
        total_s = max(2, math.ceil(seconds + warmup_s))
        before_us = cpu_us(self.pids())
        with stores.scratch() as logs:
            run(
                self.programs / "pgbench",
                "--no-vacuum",
                "--protocol=prepared",
                f"--client={CLIENTS}",
                f"--time={total_s}",
                *([f"--rate={rate}"] if rate else []),
                f"--define=conversations={plan.conversations}",
                f"--define=body={BODY}",
                f"--file={FILES}/requests.sql",
                "--log",
                f"--log-prefix={logs}/requests",
                self.address(0),
            )
            log = next(logs.iterdir()).read_text()
        each_us = (cpu_us(self.pids()) - before_us) / max(1, log.count("\n"))
        phase = phase_of(log, seconds, warmup_s)
        return phase | {"rate_per_s": rate, "node_cpu_us_per_op": each_us}

    def finish(self, plan: Plan) -> None:
        self.psql(0, "-c", "CHECKPOINT")
        end = self.psql(0, "-c", "SELECT pg_current_wal_flush_lsn()")
        wait_for("the standbys", lambda: self.all_standbys(f"replay_lsn >= '{end}'"), plan.patience)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda i: self.psql(i, "-c", "CHECKPOINT"), range(1, NODES)))
