#!/usr/bin/env python3
"""between.py TO_HOST TO_PORT FILE [ALTER]: whoever sits between a client and a node.

Prints the port it listens on, passes on what comes, and writes all of it into FILE. With ALTER the
byte at that place of what the node says is changed, on every connection.
"""
import socket
import sys
import threading

host, port, path = sys.argv[1], int(sys.argv[2]), sys.argv[3]
alter = int(sys.argv[4]) if len(sys.argv) > 4 else None
heard = open(path, "wb", buffering=0)


def carry(source, sink, place):
    passed = 0
    while True:
        try:
            data = bytearray(source.recv(65536))
        except OSError:
            data = b""
        if not data:
            break
        if place is not None and passed <= place < passed + len(data):
            data[place - passed] ^= 1
        passed += len(data)
        heard.write(data)
        try:
            sink.sendall(data)
        except OSError:
            break
    for end in (source, sink):
        try:
            end.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass


listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
while True:
    client, _ = listener.accept()
    node = socket.create_connection((host, port))
    threading.Thread(target=carry, args=(client, node, None), daemon=True).start()
    threading.Thread(target=carry, args=(node, client, alter), daemon=True).start()
