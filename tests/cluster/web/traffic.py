"""Everything that a gateway exchanges with its clients and with the nodes, recorded by strace."""
import itertools
import re
from collections import defaultdict
from pathlib import Path

CALL = re.compile(r"(read|recv|write|send)\w*\(\d+<([^>]+)>, (.*)\) += (\d+)$")


def recorder(name):
    """A command prefix. With -D the traced program keeps the process id."""
    return ["strace", "-D", "-ff", "-qq", "-z", "-y", "-xx", "-s", "10000000",
            "-o", f"{name}.trace", "-e", "trace=/^(read|write|send|recv)(v|to|from|msg)?$"]


def unescaped(text):
    return bytes.fromhex(text.replace("\\x", ""))


def streams(name):
    """The bytes of each direction of each connection."""
    found = defaultdict(bytearray)
    for trace in Path().glob(f"{name}.trace.*"):
        for call in filter(None, map(CALL.match, trace.read_text().splitlines())):
            verb, descriptor, arguments, count = call.groups()
            if unescaped(descriptor).startswith(b"socket:"):
                data = unescaped("".join(re.findall(r'"([^"]*)"', arguments)))
                assert len(data) >= int(count), "strace has abbreviated a call"
                found[descriptor, verb in ("read", "recv")] += data[:int(count)]
    return list(found.values())


def websocket_payload(stream):
    """The unmasked data frames after an upgrade (RFC 6455, 5.2); empty for other streams."""
    head, _, frames = stream.partition(b"\r\n\r\n")
    if not head.startswith((b"GET /tunnel", b"HTTP/1.1 101")):
        return b""
    payload, at = bytearray(), 0
    while at + 2 <= len(frames):
        first, second = frames[at:at + 2]
        assert first & 0x7f in (0, 2, 8, 9, 10), "a compressed or unknown frame cannot be searched"
        mask_at = at + 2 + {126: 2, 127: 8}.get(second & 0x7f, 0)
        length = int.from_bytes(frames[at + 2:mask_at], "big") or second & 0x7f
        start = mask_at + (4 if second & 0x80 else 0)
        at = start + length
        if not first & 8:
            mask = itertools.cycle(frames[mask_at:start] or b"\0")
            payload += bytes(byte ^ next(mask) for byte in frames[start:at])
    return payload
