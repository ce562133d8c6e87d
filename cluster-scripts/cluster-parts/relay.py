#!/usr/bin/env python3
"""relay.py DEVICE MS PERCENT: a long way, for packets that are routed to it.

Makes the network device, and gives each packet that is sent there back to the system MS
milliseconds later; so many of a hundred are lost. The device goes when this ends.
"""
import collections
import fcntl
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x0001 | 0x1000
WAITING_MAX = 50000  # more are lost, as in a router
name, delay, loss = sys.argv[1], float(sys.argv[2]) / 1000, float(sys.argv[3]) / 100

device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), TUN_WITHOUT_HEADER))
waiting = collections.deque()  # when, packet: all are equally late
while True:
    patience = max(0, waiting[0][0] - time.monotonic()) if waiting else None
    if select.select([device], [], [], patience)[0]:
        packet = os.read(device, 65536)
        if random.random() >= loss and len(waiting) < WAITING_MAX:
            waiting.append((time.monotonic() + delay, packet))
    while waiting and waiting[0][0] <= time.monotonic():
        try:
            os.write(device, waiting.popleft()[1])
        except OSError:
            pass  # as on a real way: it is lost
