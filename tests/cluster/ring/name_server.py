"""usage: name_server.py ADDRESS FOLDER

A DNS server for a test's own network. The file FOLDER/NAME holds the IPv4 address of NAME.
"""

import socket
import struct
import sys
from pathlib import Path

TYPE_A = b"\0\1"
NO_ERROR, NO_SUCH_NAME = 0x8580, 0x8583


def respond(query, folder):
    labels, end = [], 12
    while query[end]:
        labels.append(query[end + 1 : end + 1 + query[end]].decode().lower())
        end += 1 + query[end]
    file = folder / ".".join(labels)
    flags, record = NO_SUCH_NAME, b""
    if file.is_file():
        flags = NO_ERROR
        if query[end + 1 : end + 3] == TYPE_A:
            address = socket.inet_aton(file.read_text().strip())
            record = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + address
    header = query[:2] + struct.pack("!5H", flags, 1, bool(record), 0, 0)
    return header + query[12 : end + 5] + record


with socket.socket(type=socket.SOCK_DGRAM) as server:
    server.bind((sys.argv[1], 53))
    while True:
        packet, sender = server.recvfrom(512)
        server.sendto(respond(packet, Path(sys.argv[2])), sender)
