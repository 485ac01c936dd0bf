# SPDX-License-Identifier: MIT
"""Network emulation without netem: carries packets between tun devices, with delay, limited
bandwidth and loss. The kernel's own TCP sees such a link, with slow start and retransmissions.

network.py runs this file as a process, so that no client's thread holds up a packet. The arguments
are descriptors: a connection that brings the links, and each machine's tun device."""
import contextlib
import dataclasses
import heapq
import itertools
import math
import multiprocessing.connection
import os
import random
import select
import sys
import time

MTU = 1500
# As in a router, a packet is dropped if it would wait longer for the link.
QUEUE_SECONDS = 0.1
# A wake-up costs more than a packet. So with many packets under way, the relay works in batches.
BATCH_PACKETS = 64
BATCH_SECONDS = 0.001


@dataclasses.dataclass(frozen=True)
class Link:
    """One direction between two machines."""
    delay: float = 0        # in seconds: half of the round trip
    mbit: float = math.inf  # a second
    loss: float = 0         # the share of the packets
    jitter: float = 0       # a share of the delay; packets then overtake each other
    mtu: int = MTU          # larger packets vanish, and their sender is not told
    is_fair: bool = False   # packets below the MTU pass the queue, which drops nothing


class Relay:
    def __init__(self, orders, tuns):
        self.orders = orders
        self.tuns = tuns
        self.links = {}      # of each path, which is a source and a target
        self.idle_at = {}    # path: when its queue will be empty
        self.under_way = []  # a heap of the arrival time, a serial number, the target, the packet
        self.serials = itertools.count()
        self.chance = random.Random(0)

    def run(self):
        while True:
            if len(self.under_way) > BATCH_PACKETS:
                time.sleep(BATCH_SECONDS)
            rest = max(0, self.under_way[0][0] - time.monotonic()) if self.under_way else None
            for ready in select.select([self.orders, *self.tuns], [], [], rest)[0]:
                if ready is self.orders:
                    self.links.update(self.orders.recv())
                    self.orders.send("done")
                else:
                    self.receive(self.tuns.index(ready))
            self.deliver()

    def receive(self, source):
        now = time.monotonic()
        with contextlib.suppress(BlockingIOError):
            for _ in range(BATCH_PACKETS):
                packet = os.read(self.tuns[source], MTU)
                path = source, packet[19] - 1  # by the last byte of the IPv4 destination
                if packet[0] >> 4 == 4 and path in self.links:
                    self.enqueue(path, packet, now)

    def enqueue(self, path, packet, now):
        link = self.links[path]
        start = max(now, self.idle_at.get(path, now))
        if ((start - now > QUEUE_SECONDS and not link.is_fair) or len(packet) > link.mtu
                or self.chance.random() < link.loss):
            return
        sent = self.idle_at[path] = start + len(packet) * 8e-6 / link.mbit
        if link.is_fair and len(packet) < MTU:
            sent = now
        arrival = sent + link.delay * (1 + self.chance.uniform(-link.jitter, link.jitter))
        heapq.heappush(self.under_way, (arrival, next(self.serials), path[1], packet))

    def deliver(self):
        now = time.monotonic()
        while self.under_way and self.under_way[0][0] <= now:
            _, _, target, packet = heapq.heappop(self.under_way)
            try:
                os.write(self.tuns[target], packet)
            except OSError:
                pass  # a full queue loses packets, as a real one does


if __name__ == "__main__":
    first, *others = map(int, sys.argv[1:])
    with contextlib.suppress(EOFError, KeyboardInterrupt):  # the test has ended
        Relay(multiprocessing.connection.Connection(first), others).run()
