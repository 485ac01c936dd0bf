# SPDX-License-Identifier: MIT
"""Clients that send each request to another node, and the judge of what they saw.

Each prefix that may move has a *folder* of keys, PREFIX + "k/", in which no other prefix begins.
A folder has fixed keys that nobody writes, registers, and counters (tests/cluster/sums.py)."""
import collections
import contextlib
import http.client
import json
import time
import types

from checker import find_fault
from clients import Client
from failures import check_threads, wait_for
from history import IS, IS_NOT, NOTHING, Operation
from sums import Revision, Unsure, find_revision_faults, find_sum_fault
from updaters import Series, seq_of

FIXED = 40
REGISTERS = 4
PAUSE_SECONDS = 0.02


class Folder:
    def __init__(self, prefix):
        self.name = prefix + "k/"
        self.fixed = [f"{self.name}fixed{i:02}" for i in range(FIXED)]
        self.registers = [f"{self.name}register{i}" for i in range(REGISTERS)]
        self.counters = Series(self.name + "counter")


class Visitor(Client):
    pause_seconds = PAUSE_SECONDS

    def __init__(self, load):
        super().__init__(types.SimpleNamespace(number="any"), len(load.clients), [],
                         load.site.random.random())
        self.load, self.site = load, load.site
        self.connections = {}
        self.revisions = []
        self.counts = collections.Counter()

    def run(self):
        while not self.stopping.wait(self.chance.uniform(0, 2 * self.pause_seconds)):
            self.act()
        for connection in self.connections.values():
            connection.close()

    def any_node(self):
        nodes = self.site.nodes
        return self.chance.choice([node for node in nodes if node.is_up] or nodes)

    def send(self, *request):
        node = self.any_node()
        process, self.connection = node.process, self.connections.get(node)
        # A write on the connection to a killed process would have an unknown outcome.
        if self.connection is None or self.connection.process is not process:
            self.connection = self.connections[node] = node.connect()
            self.connection.process = process
        is_mixed = any(one.program != self.site.program for one in self.site.nodes)
        reply = super().send(*request)
        # An earlier release does not proxy a batch, and the route may lead through one.
        if reply and reply.status == 409 and is_mixed:
            return False if b"lives-elsewhere" in reply.text else reply
        return reply


class Writer(Visitor):
    """Reads, writes, compares and swaps, deletes, and sends batches."""

    def __init__(self, load):
        super().__init__(load)
        self.seen_since = {}  # key: when the request began that got its ETag

    def act(self):
        self.keys = self.chance.choice(self.load.busy_folders()).registers
        super().act()

    def note(self, key, begin, reply, test, wanted=None, writes=NOTHING):
        # A move changes the ETag, and not the value. After one, 412 says nothing of the value.
        if test == IS_NOT and wanted is not None and self.site.has_moved(key, self.seen_since[key]):
            del self.seen[key]
            return
        super().note(key, begin, reply, test, wanted, writes)
        if reply and reply.status != 412 and reply.getheader("ETag") and key in self.seen:
            self.seen_since[key] = begin
            self.revisions.append(Revision(key, seq_of(reply), self.seen[key][0],
                                           writes is not NOTHING))


class Incrementer(Visitor):
    def __init__(self, load):
        super().__init__(load)
        self.unsure = []

    def act(self):
        key, amount, _ = self.chance.choice(self.load.busy_folders()).counters.take()
        begin = time.monotonic()
        reply = self.send("POST", f"/keys/{key}?incr={amount}")
        self.expect(reply, 200, 201)
        if reply is None:
            self.unsure.append(Unsure(key, begin, amount, self.name))
        elif reply:
            total = int(reply.text)
            self.note(key, begin, reply, IS, total - amount or None, total)
            self.counts["increments"] += 1
            if seq_of(reply):
                self.revisions.append(Revision(key, seq_of(reply), str(total), True))


class Lister(Visitor):
    """Lists all keys of all shards: as text, or in pages in either order, each at any node."""
    pause_seconds = 5 * PAUSE_SECONDS

    def act(self):
        order = self.chance.choice(["text", "", "&reverse"])
        keys = self.list_text() if order == "text" else self.list_pages(order)
        if keys is None:
            return
        assert keys == sorted(set(keys), reverse=order == "&reverse"), \
            f"a list ({order}) has a key twice, or out of order: {keys}"
        missing = self.load.fixed.difference(keys)
        assert not missing, f"a list ({order}) lacks {sorted(missing)[:5]}"
        self.counts["lists"] += 1

    def list_text(self):
        reply = self.send("GET", "/keys", None, {"Accept": "text/plain"})
        self.expect(reply, 200)
        return reply.text.decode().replace("%3A", ":").split() if reply else None

    def list_pages(self, order):
        keys, cursor = [], ""
        while not self.stopping.is_set():
            reply = self.send("GET", f"/keys?limit={self.chance.randint(20, 200)}{order}{cursor}")
            self.expect(reply, 200)
            if not reply:
                self.stopping.wait(PAUSE_SECONDS)
                continue
            page = json.loads(reply.text)
            keys += [entry["key"] for entry in page["keys"]]
            if page["next"] is None:
                return keys
            cursor = "&next=" + page["next"]
        return None


class Watcher(Visitor):
    """Mirrors a folder by its change feed, and resumes after its last Mark at any node."""

    def __init__(self, load, folder):
        super().__init__(load)
        self.folder = folder
        self.mirror, self.seq = {}, 0  # key: its revision

    def act(self):
        with contextlib.closing(self.any_node().connect(1)) as connection:
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection.request(
                    "GET", f"/changes?follow&prefix={self.folder.name}&after={self.seq}")
                reply = connection.getresponse()
                if reply.status == 200:
                    self.follow(reply)
                elif reply.status != 503:
                    raise AssertionError(f"a watch of {self.folder.name} after {self.seq} gets "
                                         f"{reply.status} {reply.read()}")

    def follow(self, reply):
        state = dict(self.mirror)
        while not self.stopping.is_set() and (text := reply.readline()).endswith(b"\n"):
            line = json.loads(text) if text.strip() else {"cmd": None}
            if line["cmd"] == "Reset":
                state = {}
                self.counts["Resets"] += 1
            elif line["cmd"] == "Set":
                self.note_set(line, state)
            elif line["cmd"] == "Rm":
                assert line["key"] in self.folder.registers, f"a watch has {line}"
                state.pop(line["key"], None)
            elif line["cmd"] == "Mark":
                missing = set(self.folder.fixed).difference(state)
                assert not missing, f"a watch lacks {sorted(missing)[:5]} at {line}"
                self.mirror, self.seq = dict(state), line["seq"]
                self.counts["Marks"] += 1

    def note_set(self, line, state):
        key, seq = line["key"], line["seq"]
        assert key not in state or key not in self.folder.fixed and state[key] < seq, \
            f"a watch has {key} at {state.get(key)}, and again at {seq}"
        state[key] = seq
        if "value" in line:
            self.revisions.append(Revision(key, seq, line["value"]))


class Load:
    """Fills the folders of PREFIXES. Its clients run within `with`, whose end judges them."""

    def __init__(self, site, prefixes, has_increments=True):
        self.site = site
        self.folders = {prefix: Folder(prefix) for prefix in prefixes}
        self.fixed = {key for folder in self.folders.values() for key in folder.fixed}
        self.clients = []
        for folder in self.folders.values():
            site.fill(folder.fixed)
            self.clients.append(Watcher(self, folder))
        for kind in [Lister] + 3 * [Writer] + 2 * has_increments * [Incrementer]:
            self.clients.append(kind(self))

    def busy_folders(self):
        """Half of the requests go to the prefix that moves."""
        moving = self.folders.get(self.site.moves[-1][0]) if self.site.moves else None
        return [*self.folders.values(), *[moving] * (len(self.folders) if moving else 0)]

    def all_of(self, *kinds):
        return [client for client in self.clients if isinstance(client, kinds)]

    def __enter__(self):
        for client in self.clients:
            client.start()
        return self

    def __exit__(self, kind, error, trace):
        try:
            if error is None:
                self.let_work()
                self.judge()
        finally:
            self.stop(self.clients)

    def let_work(self, writes=2):
        """Returns when each writer has made so many more writes, and another list has ended."""
        goals = {one: len(one.written) + writes for one in self.all_of(Writer, Incrementer)}
        lister, = self.all_of(Lister)
        lists = lister.counts["lists"]
        wait_for("a list has ended", lambda: lister.counts["lists"] > lists)
        wait_for("all writers have been served",
                 lambda: all(len(one.written) >= goal for one, goal in goals.items()))

    @staticmethod
    def stop(clients):
        for client in clients:
            client.stopping.set()
        for client in clients:
            client.join()

    def judge(self):
        self.stop(self.all_of(Writer, Incrementer, Lister))
        last = self.read_all()
        for watcher in self.all_of(Watcher):
            wait_for(f"the watch of {watcher.folder.name} has the last revisions",
                     lambda: watcher.mirror == self.revisions_in(watcher.folder))
        self.stop(self.clients)
        check_threads()
        histories, unsure = collections.defaultdict(list), collections.defaultdict(list)
        for client in [*self.clients, last]:
            self.site.counts += client.counts
            self.site.counts["operations"] += len(client.history)
            for operation in client.history:
                histories[operation.key].append(operation)
        for update in (one for client in self.all_of(Incrementer) for one in client.unsure):
            unsure[update.key].append(update)
            self.site.counts["unsure increments"] += 1
        for key, history in histories.items():
            fault = find_sum_fault(history, unsure[key]) if key in unsure else find_fault(history)
            if fault:
                near = [one for one in history if abs(one.begin - fault.begin) < 1]
                raise AssertionError(
                    f"{key} is not linearizable: nothing explains {fault}, among\n" +
                    "\n".join(map(str, sorted(near, key=lambda one: one.begin))))
        for fault in find_revision_faults(one for c in self.clients for one in c.revisions):
            raise AssertionError(fault)

    def revisions_in(self, folder):
        reply = self.site.owner(folder.name).leader().persist(
            "GET", f"/changes?prefix={folder.name}").expect(200)
        return {line["key"]: line["seq"] for line in reply.lines() if line["cmd"] == "Set"}

    def read_all(self):
        """Returns a client that has read each key that was written. Checks the fixed keys."""
        reader = Visitor(self)
        for folder in self.folders.values():
            counters = folder.counters.keys()
            for key in [*folder.fixed, *folder.registers, *counters]:
                begin = time.monotonic()
                reply = reader.any_node().persist("GET", f"/keys/{key}").expect(200, 404)
                value = reply.body.decode().rstrip("-") if reply.status == 200 else None
                if key in folder.fixed:
                    assert value == key, str(reply)
                else:
                    reader.history.append(Operation(
                        key, begin, IS, int(value) if value and key in counters else value,
                        end=time.monotonic(), who="the last reader"))
        return reader
