"""Equal quotas of CPU for each server and for the load generator, as if each had a machine."""

import contextlib
import os
import threading
from collections.abc import Iterator
from pathlib import Path

from .cluster import NODES, Cluster
from .command import Failure

MOUNT = Path("/sys/fs/cgroup")
# A process that has used its quota stalls for the rest of the period.
PERIOD_US = 10_000
POLL_S = 0.05


def cores() -> float:
    return len(os.sched_getaffinity(0)) / (NODES + 1)


def own_group() -> tuple[Path, bool]:
    """The folder of this process's group in the CPU controller, and whether that is cgroup v2."""
    lines = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    for _, controllers, group in lines:
        if "cpu" in controllers.split(","):
            return MOUNT / controllers / group.lstrip("/"), False
    return MOUNT / lines[-1][2].lstrip("/"), True


def family(root: int) -> list[int]:
    """The process and its descendants."""
    children = []
    for file in Path(f"/proc/{root}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            children += file.read_text().split()
    return [root, *(pid for child in children for pid in family(int(child)))]


def members(group: Path) -> set[int]:
    return {*map(int, (group / "cgroup.procs").read_text().split())}


def move(pids: list[int], group: Path) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            (group / "cgroup.procs").write_text(str(pid))


@contextlib.contextmanager
def limited_group(name: str) -> Iterator[Path]:
    """In cgroup v2, a group that has processes can give its children no controller."""
    home, is_v2 = own_group()
    group = (MOUNT if is_v2 else home) / f"columba-bench-{os.getpid()}-{name}"
    quota_us = round(cores() * PERIOD_US)
    v1 = {"cpu.cfs_period_us": f"{PERIOD_US}", "cpu.cfs_quota_us": f"{quota_us}"}
    with contextlib.ExitStack() as undo:
        try:
            group.mkdir()
            undo.callback(group.rmdir)
            for file, text in ({"cpu.max": f"{quota_us} {PERIOD_US}"} if is_v2 else v1).items():
                (group / file).write_text(text)
        except OSError as error:
            raise Failure(
                f"cannot set a quota of CPU in {group} ({error.strerror}): "
                "the scenario `quota` needs root and the cgroup controller `cpu`"
            ) from error
        try:
            yield group
        finally:
            while pids := members(group):
                move([*pids], home)


def place(cluster: Cluster, groups: list[Path]) -> None:
    """Gives each server that has no group an empty one. Its later children inherit that."""
    with contextlib.suppress(OSError, IndexError):  # a server is just starting or stopping
        for pid in cluster.pids():
            if not any(pid in members(group) for group in groups):
                empty = [group for group in groups if not members(group)]
                move(family(pid), empty[0])


@contextlib.contextmanager
def equal_shares(cluster: Cluster) -> Iterator[None]:
    """The driver and all that it starts count as the generator. Servers may restart meanwhile."""
    stopping = threading.Event()

    def watch() -> None:
        while not stopping.wait(POLL_S):
            place(cluster, servers)

    with contextlib.ExitStack() as groups:
        servers = [groups.enter_context(limited_group(f"server{i}")) for i in range(NODES)]
        move(family(os.getpid()), groups.enter_context(limited_group("generator")))
        place(cluster, servers)
        if not all(map(members, servers)):
            raise Failure("a server could not be moved into its cgroup")
        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            yield
        finally:
            stopping.set()
            watcher.join()
