"""Turns: one contender in one scenario, on a cluster of its own."""

import datetime
import os
import platform
import re
import shutil
import tempfile
import time
import traceback
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from . import chat, operations, quota, results, rows, steady
from .cassandra import Cassandra
from .cluster import Phase, Plan
from .columba import Build
from .command import Failure, run, say
from .markdown import figure
from .postgresql import PostgreSQL
from .results import Note, Turn
from .scenarios import SCENARIOS

NAMES = ("chat", "quota", "rows", "steady", *SCENARIOS, "operations")
SHOWN = ("ops_per_s", "p99_us", "node_cpu_us_per_op", "errors", "finish_s", "restart_s")
System = Build | Cassandra | PostgreSQL


class Contender(NamedTuple):
    label: str
    system: System
    rounds: int


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    file_system = run("df", "--output=fstype", tempfile.gettempdir()).split()[-1]
    free = shutil.disk_usage(tempfile.gettempdir()).free
    return (
        f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else platform.machine()}), "
        f"{memory / 2**30:.0f} GiB of memory, {file_system} with {free / 2**30:.0f} GiB free"
    )


def workload(name: str, plan: Plan) -> str:
    if scenario := SCENARIOS.get(name):
        return f"{scenario.conversations(plan):,} {scenario.text.format(plan=plan)}"
    if name == "rows":
        return rows.workload(plan)
    if name == "steady":
        return (
            f"{plan.conversations:,} conversations on one node with a `memory_limit` of "
            f"{steady.MEMORY_LIMIT}, sends for {plan.steady:g} s in {steady.WINDOWS} windows"
        )
    if name == "operations":
        return f"timed commands run for {plan.seconds:g} s"
    cache = f"evicted every {plan.evict} s" if plan.evict else "unlimited"
    rates = f"rates {plan.rates}" if plan.rates else f"at least {plan.probes} rates"
    rest = (
        f" with {quota.cores():g} cores for each server and for the generator"
        if name == "quota"
        else f", {rates} for {plan.seconds:g} s each"
    )
    return (
        f"{plan.conversations:,} conversations, {plan.devices:,} devices, a cache budget of "
        f"{plan.memory} MiB, page cache {cache}; {plan.warmup:g} s of warm-up, "
        f"{plan.sustain:g} s at the maximum{rest}"
    )


def entrants(name: str, contenders: list[Contender]) -> list[Contender]:
    builds = [each for each in contenders if isinstance(each.system, Build)]
    wide = [each for each in contenders if not isinstance(each.system, PostgreSQL)]
    others = {"chat": contenders, "quota": contenders, "rows": wide, "operations": builds[:1]}
    return others.get(name, builds)


def schedule(names: list[str], contenders: list[Contender]) -> Iterator[tuple[str, int, Contender]]:
    for index in range(max((each.rounds for each in contenders), default=0)):
        for name in names:
            # Alternating the order cancels a steady drift in the machine's speed.
            for contender in entrants(name, contenders)[:: -1 if index % 2 else 1]:
                if index < contender.rounds:
                    yield name, index + 1, contender


def prepare(name: str, system: System, plan: Plan) -> None:
    if name in ("chat", "quota"):
        system.chat_store(plan)
    elif name == "rows":
        assert not isinstance(system, PostgreSQL)
        system.rows_store(plan)
    elif scenario := SCENARIOS.get(name):
        assert isinstance(system, Build)
        system.store(scenario.conversations(plan), scenario.preparation)


def play(system: System, plan: Plan, turn: Turn, note: Note) -> None:
    if turn.scenario in ("chat", "quota"):
        with system.start_chat(plan) as cluster:
            turn.build = cluster.describe()
            chat.measure(cluster, plan, note, has_quotas=turn.scenario == "quota")
        return
    if turn.scenario == "rows":
        assert not isinstance(system, PostgreSQL)
        with system.start_rows(plan) as table:
            turn.build = table.describe()
            rows.measure(table, plan, note)
        return
    assert isinstance(system, Build)
    if scenario := SCENARIOS.get(turn.scenario):
        conversations = scenario.conversations(plan)
        memory_mib = plan.memory if scenario.has_budget else 0
        with system.start_prepared(conversations, scenario.preparation, memory_mib) as nodes:
            turn.build = nodes.describe()
            scenario.measure(nodes, plan, note)
    elif turn.scenario == "steady":
        with system.start(1, steady.MEMORY_LIMIT) as node:
            turn.build = node.describe()
            steady.measure(node, plan, note)
    else:
        with system.start() as nodes:
            turn.build = nodes.describe()
        operations.measure(system, plan, note)


class Run:
    """The results in one file. A turn that is complete there is not repeated."""

    def __init__(self, file: Path) -> None:
        self.file = file
        self.turns = results.load(file) if file.exists() else []
        self.began = self.turns[0].run if self.turns else datetime.datetime.now().isoformat()
        self.machine = self.turns[0].machine if self.turns else machine()

    def enter(self, turn: Turn) -> bool:
        """Puts the turn in the place of an earlier attempt. False: that attempt stands."""
        for i, old in enumerate(self.turns):
            if old.key() == turn.key():
                if old.is_clean() and (old.workload, old.digest) == (turn.workload, turn.digest):
                    return False
                self.turns[i] = turn
                return True
        self.turns.append(turn)
        return True

    def take_turn(self, name: str, number: int, contender: Contender, plan: Plan) -> None:
        system = contender.system
        turn = Turn(contender.label, self.began, number, self.machine, workload(name, plan))
        turn.scenario, turn.digest, turn.failure = name, system.digest, "interrupted"
        turn.commit = system.commit if isinstance(system, Build) else ""
        if isinstance(system, Cassandra):
            turn.digest += f"-{plan.jit_warmup:g}"
        if not self.enter(turn):
            return
        say(f"{name}, round {number}: {contender.label}")
        os.sync()  # the last turn's deleted files are discarded now, not during this one
        start = time.monotonic()

        def note(title: str, phase: Phase) -> None:
            turn.phases[title] = phase
            results.save(self.turns, self.file)
            shown = [key for key in SHOWN if key in phase] or [*phase][:3]
            text = ", ".join(f"{key} {figure(phase[key])}" for key in shown)
            say(f"  {time.monotonic() - start:4.0f} s  {title}: {text}")

        try:
            play(system, plan, turn, note)
            turn.failure = ""
        except Exception as error:  # whatever it is, the other turns are still worth having
            turn.failure = str(error) or repr(error)
            say(turn.failure if isinstance(error, Failure | OSError) else traceback.format_exc())
        finally:
            results.save(self.turns, self.file)
