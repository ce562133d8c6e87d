"""A throwaway cluster for tests. pytest loads the `columba_cluster` fixture automatically."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Self

import pytest

from . import Client, Device

KEYSPACE = "chat"  # a new cluster's default one, whatever COLUMBA_KEYSPACE says
TIMEOUT = 60  # test machines are often overloaded


def _free_port() -> int:
    with socket.socket() as probe:
        # Each node has a loopback address of its own, so the port must be free on all of them.
        probe.bind(("", 0))
        return int(probe.getsockname()[1])


class Cluster:
    """Real nodes on loopback, with their own port, keys and temporary folder.

    `environment` holds the variables that point clients and the command-line tools at them.
    The change stream is on, unless COLUMBA_CLUSTER_EXTRA names other settings.
    """

    def __init__(self, nodes: int = 1) -> None:
        for program in ("columba-cluster", "columbactl"):
            if not shutil.which(program):
                raise RuntimeError(f"{program} is not on PATH: install Columba, or add build/bin "
                                   "and cluster-scripts of a built checkout to PATH")
        with contextlib.ExitStack() as cleanup:
            self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory("-columba")))
            keys, port = self.folder / "cluster/keys", _free_port()
            self.contacts = ",".join(f"127.0.0.{i + 1}:{port}" for i in range(nodes))
            self.identity_file = keys / "local.operator"
            self.issuer_file = keys / "testing.issuer"
            self.environment = {
                "COLUMBA_CLUSTER_DIR": str(keys.parent),
                "COLUMBA_CLUSTER_PORT": str(port),
                "COLUMBA_CONTACT": self.contacts,
                "COLUMBA_IDENTITY": str(self.identity_file),
                "COLUMBA_PLAIN_FILES": "1",
            }
            if not os.environ.get("COLUMBA_CLUSTER_EXTRA"):
                (self.folder / "extra.yaml").write_text("change_retention: 24h\n")
                self.environment["COLUMBA_CLUSTER_EXTRA"] = str(self.folder / "extra.yaml")
            cleanup.callback(self._destroy)
            self.run("columba-cluster", "up", str(nodes))
            self.run("columbactl", "keys", "issuer", "testing", "--in", str(keys))
            self._wait_for_format()
            self._cleanup = cleanup.pop_all()

    def _wait_for_format(self) -> None:
        """New nodes agree on their format by gossip, and reject the newest calls until then."""
        deadline = time.monotonic() + TIMEOUT
        command = ("columbactl", "--format", "json", "upgrade", "status")
        while (state := json.loads(self.run(*command))["state"]) != "done":
            if time.monotonic() > deadline:
                raise RuntimeError(f"the cluster's format is still {state} after {TIMEOUT} s")
            time.sleep(0.1)

    def _destroy(self) -> None:
        if (self.folder / "cluster/cluster").exists():
            self.run("columba-cluster", "destroy")

    def run(self, *command: str) -> str:
        """Returns the output of a program, as in run("columba-cluster", "kill", "1")."""
        inherited = {key: value for key, value in os.environ.items() if key != "COLUMBA_KEYSPACE"}
        done = subprocess.run(command, env=inherited | self.environment, capture_output=True,
                              text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{command[0]} exited with {done.returncode}: {done.stderr}")
        return done.stdout

    def client(self, user: str | None = None) -> Client:
        """A client that may act as any user. It is closed with the cluster."""
        return self._cleanup.enter_context(Client(
            user, contacts=self.contacts, identity_file=self.identity_file, keyspace=KEYSPACE,
            timeout=TIMEOUT))

    def token(self, user: str) -> str:
        """A sign-up token for one device of the user."""
        with self.client() as client:
            return client.create_token(user, self.issuer_file)

    def device(self, user: str, name: str = "python") -> Device:
        """A new encrypted device, signed up and connected. It is closed with the cluster."""
        device = self._cleanup.enter_context(Device(
            user, tempfile.mkdtemp(dir=self.folder), name=name, token=self.token(user),
            contacts=self.contacts, keyspace=KEYSPACE, timeout=TIMEOUT, plain_files=True))
        device.connect()
        return device

    def close(self) -> None:
        """Stops the nodes and deletes their data."""
        self._cleanup.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


@pytest.fixture
def columba_cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    """An empty one-node Columba cluster, which clients use by default during the test."""
    with Cluster() as cluster:
        monkeypatch.delenv("COLUMBA_KEYSPACE", raising=False)
        for name, value in cluster.environment.items():
            monkeypatch.setenv(name, value)
        yield cluster
