import contextlib
import socket

from columba.testing import _free_port


def test_a_clusters_port_is_free_on_the_addresses_of_all_nodes():
    with contextlib.ExitStack() as held:
        taken = set()
        for _ in range(500):
            other = held.enter_context(socket.socket())
            other.bind(("127.0.0.2", 0))
            taken.add(other.getsockname()[1])
        assert taken.isdisjoint(_free_port() for _ in range(1000))
