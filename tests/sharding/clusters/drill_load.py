# SPDX-License-Identifier: MIT
"""The clients of drill.py, and a judge that knows which writes a restore may undo.

The history of a key must be linearizable between two restores of its shard. After a restore, it
goes on from a value that the key had after the last complete backup began."""
import collections
import json
import math
import time

from checker import find_fault
from failures import check_threads, wait_for
from history import IS, Operation
from load import Folder, Lister, Load, Writer

PAUSE_SECONDS = 0.06
# Long values let a kill interrupt the transfer of a backup.
FIXED_BYTES = 8192

# Operations that begin after `time` see the restored shard. `saved`: when its backup began.
Rollback = collections.namedtuple("Rollback", "shard saved time is_merge")


def lock_text(who):
    return json.dumps({"ID": who})


class User(Writer):
    """Also reads fixed keys, and asks for locks that another client holds."""
    pause_seconds = PAUSE_SECONDS

    def __init__(self, load):
        super().__init__(load)
        self.node = None  # if set, it gets all requests
        self.acts = 0

    def any_node(self):
        return self.node or super().any_node()

    def act(self):
        super().act()
        self.read_fixed(self.chance.choice(list(self.load.folders.values())))
        if self.load.held:
            self.try_lock(self.chance.choice(self.load.held))
        self.acts += 1

    def read_fixed(self, folder):
        key = self.chance.choice(folder.fixed)
        value = key.ljust(FIXED_BYTES, "-").encode()
        reply = self.send("GET", f"/keys/{key}")
        assert not reply or (reply.status, reply.text) == (200, value), (
            f"a wrong read of {key} at port {self.connection.port}: "
            f"{reply.status} {reply.text[:200]}")

    def try_lock(self, key):
        reply = self.send("PUT", f"/keys/{key}?lock", lock_text("rival"))
        assert not reply or (reply.status, reply.text.decode()) == (423, lock_text("holder")), \
            f"the lock of {key} is held, but a rival gets {reply.status} {reply.text}"
        self.counts["refused locks"] += bool(reply)


class SlowLister(Lister):
    pause_seconds = 10 * PAUSE_SECONDS


class DrillLoad(Load):
    """`held` has the keys whose locks the client "holder" has. It never releases them."""

    def __init__(self, site, prefixes):
        self.site, self.held, self.rollbacks = site, [], []
        self.folders = {prefix: Folder(prefix) for prefix in prefixes}
        self.fixed = {key for folder in self.folders.values() for key in folder.fixed}
        for folder in self.folders.values():
            site.fill(folder.fixed, size=FIXED_BYTES)
        self.clients = []
        for kind in [SlowLister] + 3 * [User]:
            self.clients.append(kind(self))
        self.prober = User(self)  # runs in the caller's thread

    def folders_of(self, shard):
        return [one for one in self.folders.values() if self.site.owner(one.name) is shard]

    def add_fixed_keys(self):
        for folder in self.folders.values():
            key = f"{folder.name}fixed{len(folder.fixed)}"
            self.site.fill([key], size=FIXED_BYTES)
            folder.fixed.append(key)

    def probe(self, nodes):
        """Sends each of NODES a read and a write for each shard. The other clients choose their
        nodes by chance, and could miss a short state."""
        for self.prober.node in nodes:
            for folder in self.folders.values():
                self.prober.read_fixed(folder)
                self.prober.put(self.prober.chance.choice(folder.registers))
            for key in self.held[-2:]:
                self.prober.try_lock(key)
        self.prober.node = None
        check_threads()

    def roll_back(self, shard, saved, is_merge=False):
        """Notes that SHARD will get a backup that began at SAVED or later. The shard must be dead,
        unless IS_MERGE. Returns when all earlier requests have ended."""
        now = time.monotonic()
        acts = {client: client.acts for client in self.all_of(User)}
        wait_for("the clients' requests have ended",
                 lambda: all(client.acts > count for client, count in acts.items()))
        self.rollbacks.append(Rollback(shard, saved, time.monotonic() if is_merge else now,
                                       is_merge))
        # Like a move, a restore changes the ETags.
        self.site.moves += [[folder.name, now] for folder in self.folders_of(shard)]

    def change_registers(self, shard):
        """Gives the clients new registers at SHARD, which no backup has. Returns the old ones."""
        old = []
        for folder in self.folders_of(shard):
            old += folder.registers
            folder.registers = [f"{key.partition('~')[0]}~{len(self.rollbacks)}"
                                for key in folder.registers]
        return old

    def read(self, keys):
        for key in keys:
            count = len(self.prober.history)
            wait_for(f"{key} is served",
                     lambda: self.prober.get(key) or len(self.prober.history) > count)

    def judge(self):
        self.stop(self.clients)
        check_threads()
        histories = collections.defaultdict(list)
        for client in [*self.clients, self.prober, self.read_all()]:
            self.site.counts += client.counts
            self.site.counts["operations"] += len(client.history)
            for operation in client.history:
                histories[operation.key].append(operation)
        for key, history in histories.items():
            owner = self.site.owner(key)
            check_history(history, [one for one in self.rollbacks if one.shard is owner])


def check_history(history, rollbacks):
    firsts, begin = {None}, -math.inf
    for rollback in [*rollbacks, None]:
        end = rollback.time if rollback else math.inf
        part = [one for one in history if begin <= one.begin < end]
        faults = {first: find_fault(part, first) for first in firsts}
        if all(faults.values()):
            fault = max(faults.values(), key=lambda one: one.end)
            near = [one for one in history if abs(one.begin - fault.begin) < 3]
            raise AssertionError(
                f"{fault.key} began with one of {firsts} at {begin:.6f}, and nothing explains "
                f"{fault}, among\n" + "\n".join(map(str, sorted(near, key=lambda one: one.begin))))
        if rollback:
            firsts, begin = restorable_values(part, firsts, rollback), end


def restorable_values(part, firsts, rollback):
    """The values that a key may have after ROLLBACK. Its history PART began with one of FIRSTS."""
    def values_within(begin, end):
        writes = [one for one in part if not one.is_read()]
        replaced = max((one.begin for one in writes if one.end < begin), default=-math.inf)
        return {value for value in firsts | {one.writes for one in writes if one.end >= replaced}
                if any(not find_fault([*part, Operation("", begin, IS, value, end=end)], first)
                       for first in firsts)}

    values = values_within(rollback.saved, rollback.time)
    if rollback.is_merge and None in values:  # a merge leaves a key alone that the backup lacks
        values |= values_within(rollback.time, rollback.time)
    return values
