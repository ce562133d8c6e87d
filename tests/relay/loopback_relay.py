"""loopback_relay.py PORT [OPTION…]: the relay, with Apple's hosts resolved to this loopback port.

The APNs library has no setting for its server.
"""

import socket
import sys

from columba_relay.main import main

apns_port = int(sys.argv.pop(1))
resolve = socket.getaddrinfo


def resolve_to_loopback(host, port, *arguments, **options):
    port = apns_port if host.endswith(".push.apple.com") else port
    return resolve("127.0.0.1", port, *arguments, **options)


socket.getaddrinfo = resolve_to_loopback
main()
