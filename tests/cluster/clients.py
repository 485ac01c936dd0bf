# SPDX-License-Identifier: MIT
"""Clients that read and write a few keys on all machines, and note what they saw."""
import http.client
import json
import math
import random
import threading
import time

from history import ANY, IS, IS_NOT, NOTHING, Operation
from machines import HTTP_PORT
from network import enter

# Impatient clients ask a machine again that hangs, and may get an old answer when it goes on.
TIMEOUT_SECONDS = (0.7, 1.5, 5)
# A value is stored in parts if it is longer than 1 MiB.
LARGE_BYTES = 1200000
UNKNOWN = "/problems/outcome-unknown"


class Surprise(Exception):
    """An answer that the description does not allow here."""


class Client(threading.Thread):
    timeouts = TIMEOUT_SECONDS
    pause_seconds_max = 0.008
    large_share = 0.01  # of the PUTs

    def __init__(self, machine, number, keys, seed):
        super().__init__(daemon=True)
        self.machine = machine
        self.name = f"client {number} of machine {machine.number}"
        self.keys = keys
        self.chance = random.Random(seed)
        self.number = number
        self.count = 0
        self.seen = {}        # key: its value and entity tag, as last seen
        self.history = []
        self.written = []     # when writes succeeded
        self.surprise = None
        self.stopping = threading.Event()
        self.connection = None

    def reach_server(self):
        """Returns the host and port at which this thread finds its server."""
        enter(self.machine.namespace)
        return "127.0.0.1", HTTP_PORT

    def run(self):
        self.connection = http.client.HTTPConnection(*self.reach_server(),
                                                     timeout=self.chance.choice(self.timeouts))
        try:
            while not self.stopping.is_set():
                self.act()
                self.stopping.wait(self.chance.uniform(0, self.pause_seconds_max))
        except Surprise as surprise:
            self.surprise = surprise
        self.connection.close()

    def read_all(self, seconds):
        """Instead of start: reads each key until there is an answer."""
        missing = list(self.keys)
        end = time.monotonic() + seconds

        def act():
            self.get(missing[0])
            if self.history and self.history[-1].key == missing[0]:
                missing.pop(0)
            if not missing or time.monotonic() > end:
                self.stopping.set()
        self.act = act
        self.start()
        self.join()

    def act(self):
        key = self.chance.choice(self.keys)
        work = self.chance.choices(
            [self.get, self.put, self.create, self.replace, self.remove, self.remove_this,
             self.change_several], [30, 30, 8, 10, 6, 4, 12])[0]
        work(key)

    # ---- Requests ----

    def send(self, method, target, body=None, fields=None):
        """The reply, with its body as `text`; None: nobody knows whether it took effect; False: it
        did not."""
        try:
            if self.connection.sock is None:
                self.connection.connect()
        except OSError as error:
            self.on_failure(f"{method} {target}: {error!r}")
            self.connection.close()
            self.stopping.wait(0.05)
            return False
        try:
            self.connection.request(method, target, body, fields or {})
            reply = self.connection.getresponse()
            reply.text = reply.read()
        except (OSError, http.client.HTTPException) as error:
            self.on_failure(f"{method} {target}: {error!r}")
            self.connection.close()
            return None
        if reply.status >= 500:
            self.on_failure(f"{method} {target}: {reply.status} {reply.text[:400]}")
        if reply.status == 503:
            return False
        if reply.status == 500 and UNKNOWN.encode() in reply.text:
            return None
        return reply

    def on_failure(self, text):
        """A request got a 5xx or no reply, which is allowed beside faults."""

    def fresh(self):
        """A value that nobody else writes."""
        self.count += 1
        return f"{self.number}.{self.count}"

    def note(self, key, begin, reply, test, wanted=None, writes=NOTHING):
        if reply is False or (reply is None and writes is NOTHING):
            return
        end = math.inf if reply is None else time.monotonic()
        self.history.append(Operation(key, begin, test, wanted, writes, end, self.name))
        if reply is None:
            return
        if writes is not NOTHING:
            self.written.append(end)
        if writes is None or (writes is NOTHING and test == IS and wanted is None):
            self.seen.pop(key, None)
        elif reply.getheader("ETag") and (writes is not NOTHING or test == IS):
            self.seen[key] = (wanted if writes is NOTHING else writes, reply.getheader("ETag"))

    def expect(self, reply, *statuses):
        if reply and reply.status not in statuses:
            raise Surprise(f"{self.name}: {reply.status} {reply.text[:300]}")

    # ---- What clients do ----

    def get(self, key):
        begin = time.monotonic()
        reply = self.send("GET", f"/keys/{key}")
        self.expect(reply, 200, 404)
        if reply:
            value = reply.text.decode() if reply.status == 200 else None
            if value and len(value) == LARGE_BYTES:
                value = value.rstrip("-")
            self.note(key, begin, reply, IS, value)

    def put(self, key):
        value = self.fresh()
        is_large = self.chance.random() < self.large_share
        begin = time.monotonic()
        reply = self.send("PUT", f"/keys/{key}", value.ljust(LARGE_BYTES, "-") if is_large
                          else value)
        self.expect(reply, 201, 204)
        # 201 says that the key was new.
        test = ANY if not reply else IS if reply.status == 201 else IS_NOT
        self.note(key, begin, reply, test, None, value)

    def write_if(self, method, key, condition, wanted, value):
        begin = time.monotonic()
        reply = self.send(method, f"/keys/{key}", value, condition)
        self.expect(reply, 201, 204, 412)
        if reply and reply.status == 412:
            self.note(key, begin, reply, IS_NOT, wanted)
        else:
            self.note(key, begin, reply, IS, wanted, value)

    def create(self, key):
        self.write_if("PUT", key, {"If-None-Match": "*"}, None, self.fresh())

    def replace(self, key):
        if key in self.seen:
            value, tag = self.seen[key]
            self.write_if("PUT", key, {"If-Match": tag}, value, self.fresh())

    def remove_this(self, key):
        if key in self.seen:
            value, tag = self.seen[key]
            self.write_if("DELETE", key, {"If-Match": tag}, value, None)

    def remove(self, key):
        begin = time.monotonic()
        reply = self.send("DELETE", f"/keys/{key}")
        self.expect(reply, 204, 404)
        if reply and reply.status == 404:
            self.note(key, begin, reply, IS, None)
        else:
            self.note(key, begin, reply, IS_NOT if reply else ANY, None, None)

    def change_several(self, _):
        """Several keys at once, some with conditions."""
        changes = []
        parts = []  # of each key: test, wanted value, written value
        for key in self.chance.sample(self.keys, self.chance.randint(2, 4)):
            value = self.fresh() if self.chance.random() < 0.8 else None
            change = {"cmd": "Set", "key": key, "value": value} if value else {"cmd": "Rm",
                                                                               "key": key}
            part = (ANY, None, value)
            if key in self.seen and self.chance.random() < 0.3:
                change["if_seq"] = int(self.seen[key][1].strip('"'))
                part = (IS, self.seen[key][0], value)
            changes.append(change)
            parts.append(part)
        begin = time.monotonic()
        reply = self.send("POST", "/changes", json.dumps(changes))
        self.expect(reply, 200, 412)
        if reply and reply.status == 412:
            index = json.loads(reply.text)["index"]
            self.note(changes[index]["key"], begin, reply, IS_NOT, parts[index][1])
            return
        for change, part in zip(changes, parts):
            self.note(change["key"], begin, reply, *part)
