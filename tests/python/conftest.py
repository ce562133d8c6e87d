import time

import pytest
from columba.testing import Cluster


@pytest.fixture(scope="session")
def shared_cluster():
    with Cluster() as cluster:
        yield cluster


@pytest.fixture
def cluster(shared_cluster, monkeypatch):
    """One cluster for most tests, which therefore use names of their own."""
    for name, value in shared_cluster.environment.items():
        monkeypatch.setenv(name, value)
    return shared_cluster


@pytest.fixture
def eventually():
    def wait(condition, describe=lambda: ""):
        deadline = time.monotonic() + 60
        while not condition():
            assert time.monotonic() < deadline, describe()
            time.sleep(0.05)

    return wait
