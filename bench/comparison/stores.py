"""Prepared stores, which are kept between runs, and the page cache that their copies may use."""

import contextlib
import hashlib
import os
import shutil
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from .command import say

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").resolve() / "columba"
TABLES = (".sst", "-Data.db")
SLICE_ALIGNMENT = 2**21  # the kernel evicts only whole folios


def digest_of(*files: Path) -> str:
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:8]


@contextlib.contextmanager
def scratch() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="columba-bench-") as folder:
        yield Path(folder).resolve()


def kept(name: str, make: Callable[[Path], None]) -> Path:
    """The store of that name. If there is none, `make` creates it at the path that it is given."""
    store = CACHE / "stores" / name
    if not store.exists():
        say(f"preparing {store}")
        start = time.monotonic()
        store.parent.mkdir(parents=True, exist_ok=True)
        with scratch() as folder, tempfile.TemporaryDirectory(dir=store.parent) as draft:
            make(folder / "store")
            # Moving between file systems can be interrupted, but renaming cannot.
            Path(shutil.move(folder / "store", draft)).rename(store)
        say(f"  prepared in {time.monotonic() - start:.0f} s")
    return store


def copy_file(source: str, target: str) -> None:
    """Leaves the file on the disk and in the page cache, so that every turn starts alike.

    A hard link would do for some tables, but a virtual disk reads recent writes faster.
    """
    shutil.copy2(source, target)
    with open(source, "rb") as original:  # or the kernel would reclaim it during the measurement
        os.posix_fadvise(original.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    with open(target, "rb", buffering=0) as file:
        while file.read(2**20):
            pass
        if file.tell() > 2**20:
            os.fsync(file)


def copy(store: Path, target: Path) -> None:
    shutil.copytree(store, target, copy_function=copy_file)


def large_files(folder: Path) -> dict[str, int]:
    """With their sizes, and without write-ahead logs, which evicting would force to be read."""
    sizes = {}
    for parent, folders, names in os.walk(folder):
        folders[:] = {*folders} - {"pg_wal", "commitlog"}
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                size = os.stat(f"{parent}/{name}").st_size
                if size > 2**16 and not name.endswith(".log"):
                    sizes[f"{parent}/{name}"] = size
    return sizes


class Evictor(threading.Thread):
    """Keeps the machine's spare memory from caching the nodes' files.

    Each second it evicts one slice of each file, so that nothing stays longer than `period_s`,
    unless that is 0. Unlike a cgroup this needs no privileges. It also sees tables come and go.
    """

    def __init__(self, folder: Path, period_s: int) -> None:
        super().__init__()
        self.folder = folder
        self.period_s = period_s
        self.seen = large_files(folder)
        self.stopping = threading.Event()

    def __enter__(self) -> Evictor:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        self.join()

    def evict(self, path: str, size: int, step: int) -> None:
        length = (size // self.period_s // SLICE_ALIGNMENT + 1) * SLICE_ALIGNMENT
        offset = (step + hash(path)) % self.period_s * length
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), offset, length, os.POSIX_FADV_DONTNEED)

    def run(self) -> None:
        step = 0
        while not self.stopping.wait(1):
            step += 1
            files = large_files(self.folder)
            self.seen = self.seen | files
            if self.period_s:
                for path, size in files.items():
                    self.evict(path, size, step)

    def compacted_bytes(self) -> int | None:
        """The size of the tables that have disappeared. None: this kind of store has no tables."""
        tables = [path for path in self.seen if path.endswith(TABLES)]
        gone = sum(self.seen[path] for path in tables if not os.path.exists(path))
        return gone if tables else None
