"""loopback_relay.py PORT [OPTION…]: the relay, with Apple's hosts resolved to this loopback port.

The relay has no option for Apple's server.
"""

import socket
import sys

from columba_relay import apns
from columba_relay.main import main

apns.PORT = int(sys.argv.pop(1))
resolve = socket.getaddrinfo


def resolve_to_loopback(host, port, *arguments, **options):
    # The relay of 0.4.0, which writes a fixture, takes the port from here.
    is_apple = isinstance(host, str) and host.endswith(".push.apple.com")
    return resolve("127.0.0.1", apns.PORT if is_apple else port, *arguments, **options)


socket.getaddrinfo = resolve_to_loopback
main()
