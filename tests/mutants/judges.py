"""The tests that judge mutations: each cmocka test by itself, each scene, each seed, each cluster."""
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import select
import signal
import subprocess
import sys
import tempfile
import time

from tree import BUILDS, MUTANTS_MAX, SWITCH, output_of

# One that takes longer than this without any mutation does not judge.
CPU_SECONDS_MAX = 10
LONG_SECONDS_MAX = 120
LONG_CPU_SECONDS = 3  # as a rule
SANITIZED_CPU_SECONDS_MAX = 0.1  # without sanitizers
# They are about the build or about the tests, or the same as others at greater length.
NO_JUDGES = (r"package|installed|examples|core_cost|mls_(header|constant_time)"
             r"|golden_counters|sim_(usage|.*determinism|seeds|ring_several)"
             r"|cluster_(quickstart|chaos.*)")
PROGRAMS = "columba", "columbactl", "columbad"

Run = collections.namedtuple("Run", "has_passed reached seconds cpu_seconds")


def numbers_in(marks):
    found, at = set(), marks.find(1)
    while at >= 0:
        found.add(at)
        at = marks.find(1, at + 1)
    return found


class Test:
    """What it takes without any mutation, and which ones it comes by then."""

    def __init__(self, preset, name, command, variables):
        self.preset, self.name, self.command, self.variables = preset, name, command, variables
        self.cpu_seconds, self.seconds = CPU_SECONDS_MAX / 4, 15
        self.comes_by = set()

    def limits(self):
        """Seconds of CPU and of the clock after which it is in a loop, or waits in vain."""
        return 0.25 + 4 * self.cpu_seconds, 3 + 3 * self.seconds + 12 * self.cpu_seconds

    def is_steady(self, run):
        """That a failure is no accident of a busy machine."""
        return self.seconds < 0.1 + 4 * self.cpu_seconds and run.seconds < self.limits()[1] \
            and not self.name.startswith(("shell_", "library", "engine", "transcript"))

    def start(self, folder, numbers, output=subprocess.DEVNULL, **variables):
        environment = {**os.environ, "TMPDIR": folder, "MUTANTS_REACHED": f"{folder}/reached",
                       "MUTANTS": ",".join(map(str, numbers)),
                       "MUTANTS_CPU_MS": str(int(1000 * self.limits()[0])),
                       "COLUMBA_PROGRAM": str(BUILDS[self.preset] / "bin/columba"),
                       **self.variables, **variables}
        return subprocess.Popen(self.command, cwd=folder, env=environment, stdin=subprocess.DEVNULL,
                                stdout=output, stderr=output, process_group=0)

    def wait(self, process, cores):
        """It has a core for as long as it may be computing. Then it waits, and the next begins."""
        ended = os.pidfd_open(process.pid)
        select.select([ended], [], [], 0.03 + 2 * self.cpu_seconds)
        cores.release()
        # Asked first: a test of a cluster takes its nodes down.
        for seconds, how in (self.limits()[1], signal.SIGTERM), (5, signal.SIGKILL):
            is_over = select.select([ended], [], [], seconds)[0]
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL if is_over else how)  # and what it leaves
        os.close(ended)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        return usage.ru_utime + usage.ru_stime

    def run(self, cores, numbers=()):
        """With these mutations. The caller has taken one of the cores, which this gives back."""
        with tempfile.TemporaryDirectory(prefix="m", ignore_cleanup_errors=True) as folder, \
                open(f"{folder}/reached", "w+b", buffering=0) as reached:
            reached.truncate(MUTANTS_MAX)
            begin = time.monotonic()
            process = self.start(folder, numbers)
            cpu_seconds = self.wait(process, cores)
            has_passed = process.returncode == 0
            return Run(has_passed, reached.read() if has_passed else b"",
                       time.monotonic() - begin, cpu_seconds)

    def measure(self, cores):
        """What is to be known of it, or nothing if it cannot judge."""
        cores.acquire()
        run = self.run(cores)
        return run.has_passed and [run.seconds, run.cpu_seconds, sorted(numbers_in(run.reached))]

    def state(self):
        """What its measures hold for."""
        files = [pathlib.Path(word) for word in self.command]
        # Scripts find the programs by themselves, and those hold the mutations' numbers.
        files += [BUILDS[self.preset] / "bin" / name for name in PROGRAMS]
        return str([self.command, self.variables,
                    [file.stat().st_mtime_ns for file in files if file.is_file()]])

    def cases(self):
        """A program of cmocka's as one for each of its tests."""
        if not pathlib.Path(self.command[0]).name.startswith("test_"):
            return [self]
        chosen = {**self.variables, "LD_PRELOAD": str(SWITCH)}
        with tempfile.TemporaryDirectory() as folder:
            said = self.start(folder, (), subprocess.PIPE, **chosen, MUTANTS_CASE="list")
            names = re.findall(r"(?m)^case (.*)", said.communicate()[0].decode(errors="replace"))
        return [Test(self.preset, f"{self.name} {name}", self.command,
                     {**chosen, "MUTANTS_CASE": str(at)}) for at, name in enumerate(names)]

    def sanitized(self):
        """The same of the other build, which comes by the same."""
        command = [word.replace(f"{BUILDS['release']}/", f"{BUILDS['asan']}/")
                   for word in self.command]
        test = UnmeasuredTest("asan", f"{self.name}, sanitized", command,
                              {**self.variables, "ASAN_OPTIONS": "symbolize=0",
                               "UBSAN_OPTIONS": "symbolize=0"})
        test.cpu_seconds = 0.05 + 8 * self.cpu_seconds
        test.seconds, test.comes_by = self.seconds + test.cpu_seconds, self.comes_by
        return test


class UnmeasuredTest(Test):
    def is_steady(self, run):
        """Nobody has seen it pass yet."""
        return False


class LongTest(Test):
    """One of real processes. What its nodes take is not counted with it."""

    def limits(self):
        return LONG_SECONDS_MAX, min(LONG_SECONDS_MAX, 60 + 3 * self.seconds)

    def is_steady(self, run):
        return False

    def measure(self, cores):
        known = super().measure(cores)
        return known and [known[0], max(known[1], LONG_CPU_SECONDS), known[2]]


def parts_of(name, command, variables, labels, seeds):
    """A test as the smallest ones that run by themselves."""
    if "cluster" in labels:
        return [LongTest("release", name, command, variables)]
    if "sim" in labels:
        program, _, first, _, count, *extras = command
        return [Test("release", f"{name} {seed}", [program, "--seed", str(seed), *extras], {})
                for seed in range(int(first), int(first) + min(int(count), seeds))]
    if name == "golden_mishaps":
        program, *scenes = command
        return [Test("release", f"{name} {pathlib.Path(scene).stem}",
                     [program, "--last", *scenes[:count]], {})
                for count, scene in enumerate(scenes, 1)]
    return Test("release", name, command, variables).cases()


def listed(options):
    """Those that are run ordinarily, and may judge."""
    tests = output_of("ctest", "--test-dir", BUILDS["release"], "--show-only=json-v1", "-R",
                      options.tests or ".", "-LE", "slow|tidy" + ("" if options.long else "|cluster"))
    for test in json.loads(tests)["tests"]:
        properties = {it["name"]: it["value"] for it in test["properties"]}
        variables = dict(it.split("=", 1) for it in properties.get("ENVIRONMENT", ()))
        if not re.fullmatch(NO_JUDGES, test["name"]):
            yield from parts_of(test["name"], test["command"], variables,
                                properties.get("LABELS", ()), options.seeds)


def measured(tests, cores, threads, path):
    """Those that can judge, the quickest first. What is known of them is kept in `path`."""
    known = dict(map(json.loads, path.read_text().splitlines())) if path.exists() else {}

    def can_judge(test):
        measures = known.get(test.state())
        if measures is None:
            measures = test.measure(cores)
            with open(path, "a", encoding="utf-8") as file:
                file.write(json.dumps([test.state(), measures]) + "\n")
        if measures:
            test.seconds, test.cpu_seconds, test.comes_by = *measures[:2], set(measures[2])
        else:
            print(f"mutants: takes long, or does not pass anyway: {test.name}", file=sys.stderr)
        return measures

    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        tests = [test for test, can in zip(tests, pool.map(can_judge, tests)) if can]
    return sorted(tests, key=lambda test: test.cpu_seconds + test.seconds / 50)
