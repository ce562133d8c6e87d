"""Apache Cassandra from Maven Central, and three nodes of it in a temporary folder."""

import contextlib
import json
import os
import re
import shutil
import socket
import string
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from . import stores
from .cluster import (
    BODY_BYTES,
    NODES,
    PAGE_MESSAGES,
    ROW_REQUESTS,
    Phase,
    Plan,
    first_port,
    wait_for,
)
from .command import ROOT, Failure, run, say

VERSIONS = {"cassandra": "5.0.9", "driver": "4.19.4"}
FILES = ROOT / "bench/cassandra"
HEAP = ("-Xms3g", "-Xmx3g", "-XX:+AlwaysPreTouch")
IN_FLIGHT = 512
# Under full load, hundreds of request threads would starve the compiler's thread.
WARMUP_IN_FLIGHT = (4, 16, 4, 64, 4, 64, 4, 4)
# The warm-up goes on with these steps, until one cycle has gained less than this.
STEADY_CYCLE_IN_FLIGHT = (4, 4, IN_FLIGHT)
STEADY_GROWTH = 1.05
STEADY_CYCLES_MAX = 24
# The rate can stand still for minutes while the compilers work off their queues, and then jump.
# So they must also have used less than this share of one core in that cycle.
STEADY_COMPILER_SHARE = 0.1
START_MAX_S = 600
INSTALL = "cluster-scripts/packages --cassandra installs Java 17 and Maven"


def java_version() -> str:
    for program in ("java", "javac", "mvn"):
        if not shutil.which(program):
            raise Failure(f"{program} not found: {INSTALL}")
    version = run("java", "--version").split()[1]
    if version.split(".")[0] != "17":
        raise Failure(f"the first java in PATH is version {version}, not 17: {INSTALL}")
    return version


def jars_of(profile: str) -> Path:
    folder = stores.CACHE / "cassandra" / "-".join(VERSIONS.values()) / profile
    if not (folder / "complete").exists():
        say(f"fetching Cassandra's {profile} into {folder}")
        shutil.rmtree(folder, ignore_errors=True)
        run(
            "mvn",
            "--batch-mode",
            "--quiet",
            "--file",
            FILES / "pom.xml",
            f"-P{profile}",
            *(f"-D{name}={version}" for name, version in VERSIONS.items()),
            "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies",
            "-DincludeScope=runtime",
            f"-DoutputDirectory={folder}",
        )
        (folder / "complete").touch()
    return folder


def compile_java(name: str, jars: Path, folder: Path) -> None:
    paths = ("-cp", f"{jars}/*", "-sourcepath", FILES, "-d", folder)
    run("javac", "-proc:none", *paths, FILES / f"{name}.java")


def require_free(port: int) -> None:
    try:
        socket.create_server(("127.0.0.1", port)).close()
    except (OSError, OverflowError) as error:
        raise Failure(f"cannot use port {port} ({error}): set COLUMBA_CLUSTER_PORT") from error


def compiler_seconds(pid: int) -> float:
    """The CPU time of a JVM's compiler threads, whose names Linux cuts to 15 bytes."""
    ticks = 0
    for file in Path(f"/proc/{pid}/task").glob("*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, _, rest = file.read_text().rpartition(")")
            if name.endswith(" CompilerThre"):
                ticks += sum(map(int, rest.split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


class Cassandra:
    def __init__(self) -> None:
        if not first_port().isdecimal():
            raise Failure(f"COLUMBA_CLUSTER_PORT: '{first_port()}' is not a number")
        self.java = java_version()
        self.server = jars_of("server")
        self.driver = jars_of("driver")
        names = ("Population", "Prepare", "PrepareRows", "RowData", "Table")
        sources = (FILES / f"{name}.java" for name in names)
        self.digest = f"{VERSIONS['cassandra']}-{stores.digest_of(*sources)}"

    def server_options(self, classes: Path) -> list[str]:
        return [
            f"@{FILES}/jvm.options",
            "-cp",
            f"{self.server}/*:{classes}",
            f"-Dlogback.configurationFile={FILES}/logback.xml",
        ]

    def chat_store(self, plan: Plan) -> Path:
        def make(store: Path) -> None:
            compile_java("Prepare", self.server, store.parent)
            options = self.server_options(store.parent)
            run("java", "-Xmx3g", *options, "Prepare", store, plan.conversations, BODY_BYTES)

        return stores.kept(f"cassandra-{self.digest}-{plan.conversations}", make)

    def rows_store(self, plan: Plan) -> Path:
        def make(store: Path) -> None:
            compile_java("PrepareRows", self.server, store.parent)
            options = self.server_options(store.parent)
            run("java", "-Xmx3g", *options, "PrepareRows", store, plan.partitions)

        return stores.kept(f"cassandra-{self.digest}-{plan.partitions}-rows", make)

    def start_chat(self, plan: Plan) -> contextlib.AbstractContextManager[Nodes]:
        return self.start_prepared(self.chat_store(plan), plan)

    def start_rows(self, plan: Plan) -> contextlib.AbstractContextManager[Nodes]:
        return self.start_prepared(self.rows_store(plan), plan)

    @contextlib.contextmanager
    def start_prepared(self, store: Path, plan: Plan) -> Iterator[Nodes]:
        with stores.scratch() as folder, contextlib.ExitStack() as processes:
            for i in range(NODES):
                stores.copy(store, folder / f"node{i}")
            yield Nodes(self, plan, folder, processes)


class Nodes:
    def __init__(
        self, cassandra: Cassandra, plan: Plan, folder: Path, processes: contextlib.ExitStack
    ) -> None:
        self.cassandra = cassandra
        self.plan = plan
        self.folder = folder
        self.processes = processes
        ports = [int(first_port()) + i for i in range(2 + NODES)]
        for port in ports:
            require_free(port)
        self.port, self.storage_port, *self.jmx_ports = ports
        self.nodes = [self.start_node(i) for i in range(NODES)]
        self.wait_until_up()
        self.generator = self.start_generator()
        self.request("compactions")  # answered once the schema exists

    def spawn(
        self, name: str, *arguments: object, is_piped: bool = False
    ) -> subprocess.Popen[bytes]:
        with (self.folder / f"{name}.log").open("w") as log:
            process = self.processes.enter_context(
                subprocess.Popen(
                    ["java", *map(str, arguments)],
                    cwd=self.folder,
                    bufsize=0,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE if is_piped else log,
                    stderr=log,
                    start_new_session=True,
                )
            )
        self.processes.callback(process.wait)
        self.processes.callback(process.kill)
        return process

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def problem(self, name: str) -> str:
        """The first errors, because a failed node goes on to log its whole shutdown."""
        lines = self.log(name).splitlines()
        errors = [line for line in lines if re.search(r" ERROR |Exception\b", line)]
        return "\n".join(errors[:3] or lines[-5:])

    def start_node(self, i: int) -> subprocess.Popen[bytes]:
        settings = self.folder / f"node{i}.yaml"
        settings.write_text(
            string.Template((FILES / "cassandra.yaml").read_text()).substitute(
                address=f"127.0.0.{i + 1}",
                memory=self.plan.memory,
                client_port=self.port,
                storage_port=self.storage_port,
                token=2**64 * i // NODES - 2**63 + 1,
            )
        )
        return self.spawn(
            f"node{i}",
            *HEAP,
            *self.cassandra.server_options(self.folder),
            f"-javaagent:{next(self.cassandra.server.glob('jamm-*.jar'))}",
            f"-Dcassandra.config={settings.as_uri()}",
            f"-Dcassandra.storagedir={self.folder}/node{i}",
            f"-Dcassandra.jmx.local.port={self.jmx_ports[i]}",
            "org.apache.cassandra.service.CassandraDaemon",
        )

    def is_up(self, i: int) -> bool:
        log = self.log(f"node{i}")
        return "Startup complete" in log and len({*re.findall(r"\S+ is now UP", log)}) >= NODES - 1

    def wait_until_up(self) -> None:
        deadline = time.monotonic() + START_MAX_S
        while starting := [i for i in range(NODES) if not self.is_up(i)]:
            for i in starting:
                if self.nodes[i].poll() is not None or time.monotonic() > deadline:
                    raise Failure(f"a Cassandra node did not start: {self.problem(f'node{i}')}")
            time.sleep(0.5)

    def describe(self) -> str:
        return (
            f"Apache Cassandra {VERSIONS['cassandra']}, Java {self.cassandra.java}, "
            f"Java driver {VERSIONS['driver']}, "
            f"at least {self.plan.jit_warmup:g} s of JIT warm-up"
        )

    def pids(self) -> list[int]:
        return [node.pid for node in self.nodes]

    def compiler_seconds(self) -> float:
        return sum(map(compiler_seconds, [*self.pids(), self.generator.pid]))

    def request(self, command: str) -> Phase:
        assert self.generator.stdin and self.generator.stdout
        with contextlib.suppress(BrokenPipeError):
            self.generator.stdin.write(f"{command}\n".encode())
        line = self.generator.stdout.readline()
        if not line.startswith(b"{"):
            raise Failure(f"the load generator failed: {self.problem('generator')}")
        phase = {key: value for key, value in json.loads(line).items() if key != "mode"}
        if phase.get("errors"):
            say(self.log("generator").splitlines()[-1])
        return phase

    def start_generator(self) -> subprocess.Popen[bytes]:
        compile_java("Generator", self.cassandra.driver, self.folder)
        return self.spawn(
            "generator",
            *("-Xms1g", "-Xmx1g", "-XX:+UseParallelGC"),
            *("-cp", f"{self.cassandra.driver}/*:{self.folder}", "Generator"),
            *(self.port, self.plan.conversations, BODY_BYTES, PAGE_MESSAGES),
            *(each for node in zip(self.pids(), self.jmx_ports, strict=True) for each in node),
            is_piped=True,
        )

    def warm_up_until_steady(self, plan: Plan, commands: dict[str, str]) -> float:
        """Takes a command for each kind of request, and returns the number of requests made."""
        seconds = plan.jit_warmup / len(WARMUP_IN_FLIGHT) / len(commands)
        phases: list[Phase] = []

        def last_rate(steps: tuple[int, ...]) -> float:
            for in_flight in steps:
                for kind, command in commands.items():
                    line = command.format(seconds=seconds, in_flight=in_flight)
                    phases.append(self.request(line))
                    rate = phases[-1]["ops_per_s"]
                    say(f"  JIT warm-up: {rate:,.0f} {kind}/s, {in_flight} in flight")
            return sum(phase["ops_per_s"] for phase in phases[-len(commands) :])

        before = last_rate((*WARMUP_IN_FLIGHT, IN_FLIGHT))
        cycle_s = seconds * len(commands) * len(STEADY_CYCLE_IN_FLIGHT)
        for _ in range(STEADY_CYCLES_MAX):
            compiled_s = self.compiler_seconds()
            after = last_rate(STEADY_CYCLE_IN_FLIGHT)
            share = (self.compiler_seconds() - compiled_s) / cycle_s
            say(f"  JIT warm-up: the compilers used {share:.0%} of a core")
            if after <= STEADY_GROWTH * before and share < STEADY_COMPILER_SHARE:
                return sum(phase["ops"] for phase in phases)
            before = after
        raise Failure("Cassandra was not steady at the end of its warm-up: raise --jit-warmup")

    def warm_up(self, plan: Plan) -> float:
        return self.warm_up_until_steady(plan, {"requests": "chat {seconds} 0 0 {in_flight}"})

    def chat(self, plan: Plan, seconds: float, warmup_s: float, rate: int) -> Phase:
        return self.request(f"chat {seconds} {warmup_s} {rate} {IN_FLIGHT}")

    def warm_up_rows(self, plan: Plan) -> None:
        rest = f"{plan.partitions} {{seconds}} 0 {{in_flight}}"
        self.warm_up_until_steady(plan, {f"{of}s": f"rows {of} {rest}" for of in ROW_REQUESTS})

    def rows(self, plan: Plan, kind: str, seconds: float, warmup_s: float) -> Phase:
        return self.request(f"rows {kind} {plan.partitions} {seconds} {warmup_s} {IN_FLIGHT}")

    def finish_rows(self, plan: Plan) -> None:
        self.finish(plan)

    def finish(self, plan: Plan) -> None:
        self.request("flush")
        wait_for("compaction", lambda: not self.request("compactions")["pending"], plan.patience)
