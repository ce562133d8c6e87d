"""A device behind the bridge of any release, for the tests of recovery."""

import ctypes
import itertools
import json
import os
import shutil
import sqlite3
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

ids = itertools.count(1)
running: list["Device"] = []


class CallError(Exception):
    def __init__(self, method: str, error: Any) -> None:
        super().__init__(f"{method}: {error}")
        self.code = error["code"]


def until(get: Callable[[], object], expected: object = True) -> None:
    deadline = time.monotonic() + 90
    while (got := get()) != expected:
        assert time.monotonic() < deadline, f"expected {expected}, got {got}"
        time.sleep(0.001)
        for device in running:
            device.lib.columba_bridge_dispatch(device.handle, 0)
            device.take()


def outlast_log(*users: str) -> None:
    """Returns when the users' logs have lost all events. A node trims none in its first minute."""
    def columba(*words: str) -> str:
        return subprocess.check_output(["columba", "--timeout", "60000", *words], text=True)

    def loses_marker() -> bool:
        columba("sync", "probe", "--device", "phone")
        columba("send", "--from", "host", "--to-user", "probe", "marker")
        for user in (*users, "probe"):
            columba("inbox", user)  # events enter a log, and begin to age, when it is read
        end = time.monotonic() + 10
        until(lambda: time.monotonic() > end)
        return "marker" not in columba("--format", "json", "sync", "probe", "--device", "phone")

    assert any(loses_marker() for _ in range(30)), "the log is never trimmed"


class Device:
    def __init__(self, bridge: str, work: str, user: str) -> None:
        self.bridge, self.user, self.name = bridge, user, f"device{next(ids)}"
        self.folder = Path(work, self.name)
        self.folder.mkdir()
        self.responses: dict[int, Any] = {}
        # It has no session then, but its user's identity still reads and writes rows.
        self.is_removed = False
        self.open()

    def open(self) -> None:
        self.lib = ctypes.CDLL(self.bridge)
        self.lib.columba_bridge_open.restype = ctypes.c_void_p
        self.lib.columba_bridge_next.restype = ctypes.c_char_p
        identity = Path(os.environ["COLUMBA_IDENTITY"]).with_name(f"{self.user}.user").read_text()
        options = {"folder": str(self.folder), "user": self.user, "device": self.name,
                   "identity": identity, "contacts": os.environ["COLUMBA_CONTACT"],
                   "timeoutMs": 60000}
        if b"plainFiles" in Path(self.bridge).read_bytes():  # 0.6.0 lacks the option
            options["plainFiles"] = True
        handle = self.lib.columba_bridge_open(json.dumps(options).encode(), None, 0)
        self.handle = ctypes.c_void_p(handle)
        running.append(self)
        if self.is_removed:
            assert self.error_of("connect") == "UNLINKED"
        else:
            self("connect")

    def close(self) -> None:
        running.remove(self)
        self.lib.columba_bridge_close(self.handle)

    def copy(self) -> Path:
        """Restarts the device, and in between copies its files."""
        self.close()
        copy = self.folder.with_name(f"copy{next(ids)}")
        shutil.copytree(self.folder, copy)
        self.open()
        return copy

    def restore(self, copy: Path) -> None:
        """Opens a closed device from a copy."""
        shutil.rmtree(self.folder)
        shutil.copytree(copy, self.folder)
        self.open()

    def take(self) -> None:
        while text := self.lib.columba_bridge_next(self.handle):
            output = json.loads(text)
            if "event" not in output:
                self.responses[output["id"]] = output

    def __call__(self, method: str, **arguments: object) -> Any:
        """Repeats a call that fails because a node is down."""
        deadline = time.monotonic() + 90
        while error := (response := self.once(method, arguments)).get("error"):
            if not error["retryable"] or time.monotonic() > deadline:
                raise CallError(method, error)
        return response.get("result")

    def once(self, method: str, arguments: object,
             meanwhile: Callable[[], object] = lambda: None) -> Any:
        call = next(ids)
        self.lib.columba_bridge_call(self.handle, call, method.encode(),
                                     json.dumps(arguments).encode(), None, 0)
        self.lib.columba_bridge_dispatch(self.handle, 0)
        meanwhile()
        self.take()
        until(lambda: call in self.responses)
        return self.responses.pop(call)

    def error_of(self, method: str, **arguments: object) -> str | None:
        try:
            self(method, **arguments)
        except CallError as error:
            return error.code
        return None

    def say(self, to: str, text: str) -> int:
        failed = self("status")["failed"]
        number = self("send", to=to, text=text)["number"]
        assert self("flush")["failed"] == failed, self.messages(to)[0]
        return number

    def messages(self, conversation: str) -> list[Any]:
        return self("list", kind="messages", conversation=conversation, limit=5000)["items"]

    def texts(self, conversation: str) -> set[str]:
        return {each["text"] for each in self.messages(conversation)} - {""}

    def link(self, other: "Device") -> None:
        self("link", device=other.name, digits=other("person")["digits"])

    def share(self, other: "Device") -> None:
        self("shareArchive", device=other.name)
        other("joinArchive")

    def sql(self, table: str, statement: str) -> list[Any]:
        """Restarts the device, and in between runs this on the file that has the table."""
        self.close()
        rows = []
        for path in [each for each in self.folder.rglob("*") if each.is_file()]:
            if path.exists() and path.read_bytes().startswith(b"SQLite"):
                with closing(sqlite3.connect(path)) as file, file:
                    if file.execute(f"PRAGMA table_info({table})").fetchall():
                        rows = file.execute(statement).fetchall()
        self.open()
        return rows

    def age(self) -> None:
        """Makes the renewal of snapshots and the last round of a recovery due."""
        self.sql("snapshots", "UPDATE snapshots SET at_s = 0")
        self.sql("missed", "UPDATE archive SET recovery = min(recovery, 3)")
