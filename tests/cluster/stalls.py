# SPDX-License-Identifier: MIT
"""Detects stalls of the host, after which even a correct cluster elects a leader.

A canary thread on each processor sleeps, syncs a file beside the nodes' stores, and notes when that
took too long. It shares no lock or socket with a node, so a node that hangs excuses nothing."""
import os
import tempfile
import threading
import time

SLEEP_SECONDS = 0.04
# The default election timeout, less a heartbeat interval, the longest round trip and a full queue.
STALL_SECONDS = 0.2
# A request gets its 503 after four election timeouts without a leader.
EFFECT_SECONDS = 3


class Stalls:
    """Needs a process that is otherwise idle, and has the priority of the nodes."""

    def __init__(self):
        self.spans = []
        for processor in os.sched_getaffinity(0):
            threading.Thread(target=self.watch, args=[processor], daemon=True).start()

    def watch(self, processor):
        os.sched_setaffinity(0, {processor})
        with tempfile.TemporaryFile() as file:
            end = time.monotonic()
            while True:
                time.sleep(SLEEP_SECONDS)
                os.pwrite(file.fileno(), b"x", 0)
                os.fdatasync(file)
                begin, end = end, time.monotonic()
                if end - begin > STALL_SECONDS:
                    self.spans.append((begin, end))

    def before(self, moment):
        """The seconds of the longest stall that can explain a failure at MOMENT, or 0."""
        return max((end - begin for begin, end in self.spans
                    if begin <= moment <= end + EFFECT_SECONDS), default=0)
