"""The frames that a send takes on a ring of any size. See docs/reference/performance.md."""

MEMBERS = 2
# An assumption: frames for one peer share a socket write if they arise within this time.
BATCH_S = 0.001


def frames_per_send(nodes: int, replication: int) -> float:
    """Those that nodes receive: the request, and a request and a response for each peer."""
    has_no_inbox = (1 - min(1, replication / nodes)) ** MEMBERS
    inbox_peers = (nodes - 1) * (1 - has_no_inbox)
    return 1 + 2 * (min(replication, nodes) - 1) + 2 * inbox_peers


def socket_writes_per_send(nodes: int, replication: int, sends_per_s: float) -> float:
    """The more connections share the frames, the fewer frames find another to travel with."""
    frames = frames_per_send(nodes, replication)
    per_connection_s = sends_per_s * frames / max(1, nodes * (nodes - 1))
    return frames / (1 + per_connection_s * BATCH_S)
