# SPDX-License-Identifier: MIT
"""The episodes of a cluster in unequal boxes; see the script `unequal`."""
import argparse
import collections
import contextlib
import errno
import itertools
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import types

from boxes import (BATCH_BYTES, BATCH_KEYS, MIB, SERVICES, Cluster, batch_of_keys, keys_bytes_max,
                   run_case)
from cgroups import prepare_host
from nodes import Site
from volumes import volume_of

EPISODES = "accidents", "shortage", "values", "keys"
PAUSE_SECONDS_MAX = 5
# A write that a full quorum cannot commit fails after 10 s. The next ones must then get 507.
REFUSAL_SECONDS_MAX = 15
# For a full cluster to come back after a restart, or to delete a part of its data.
RECOVERY_SECONDS_MAX = 30
# Elections while nothing changes. A busy host may cause some.
ELECTIONS_MAX = 2
VALUE = b"v" * BATCH_BYTES
# Bulk data is deleted in so many parts.
FOLDERS = 8
# A node surely has room if so much of its capacity is free: its reserve of 8 MiB, and a margin.
ROOM_BYTES = 16 * MIB
# Keys within this distance of a node's bound may be refused or accepted.
KEYS_MARGIN_BYTES = 5 * MIB


class Neighbor:
    """Another program on a node's volume."""

    def __init__(self, folder):
        self.folder, self.path = folder, os.path.join(folder, "other.log")
        self.volume_bytes = shutil.disk_usage(folder).free
        self.bytes = 0
        self.stopping, self.thread = threading.Event(), None

    def take(self, spare_bytes):
        """Takes all space but SPARE_BYTES. With 0, that includes the blocks kept for root."""
        with open(self.path, "ab") as file:
            for size in 16 * MIB, MIB, 64 << 10, 1 << 10:
                while not spare_bytes or shutil.disk_usage(self.folder).free >= spare_bytes + size:
                    try:
                        os.posix_fallocate(file.fileno(), self.bytes, size)
                    except OSError as error:
                        if error.errno != errno.ENOSPC:
                            raise
                        break
                    self.bytes += size

    def run_away(self, spare_bytes):
        """Goes on taking whatever the node frees."""
        def work():
            while not self.stopping.wait(0.1):
                self.take(spare_bytes)
        self.take(spare_bytes)
        self.stopping.clear()
        self.thread = threading.Thread(target=work, daemon=True)
        self.thread.start()

    def leave(self):
        if self.thread:
            self.stopping.set()
            self.thread.join()
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.path)
        self.thread, self.bytes = None, 0

    def capacity_bytes(self):
        return self.volume_bytes - self.bytes


def mount_volume(cleanup, node, mib):
    """Returns the volume's folder. An image in a tmpfs is charged to whoever allocates it."""
    folder = node.dir
    cleanup.enter_context(volume_of(node, "ext4", mib))
    with open(folder + ".img", "r+b") as image:
        os.posix_fallocate(image.fileno(), 0, mib * MIB)
    return folder


def names(nodes):
    return " ".join(node.name for node in nodes)


class Unequal(Cluster):
    def __init__(self, site, cleanup, count, seed, arguments):
        self.chance, self.arguments = random.Random(f"{count} {seed}"), arguments
        # Beside a quorum of 96 MiB, the keys are more than a node of 64 MiB can hold.
        memories = [64, *self.chance.choices((72, 88, 96), k=count - 2),
                    self.chance.randrange(128, 257, 32)]
        super().__init__(site, cleanup, self.chance.sample(memories, count), seed)
        self.neighbors = {}
        for node, mib in zip(self.nodes, self.chance.sample(range(128, 200, 8), count)):
            self.neighbors[node] = Neighbor(mount_volume(cleanup, node, mib))
            node.dir = os.path.join(node.dir, "store")
            cleanup.callback(self.neighbors[node].leave)
            cleanup.callback(node.halt)
            self.say(f"{node.name} has {mib} MiB of disk and {node.memory_mib} MiB of memory")
        self.able = []  # the nodes that run, have room and have caught up
        self.owed = {}  # a node and a service that it owes: the time up to which that is checked
        self.pause_seconds = 0  # the longest so far
        self.batches = 0  # of bulk data that is acknowledged, each of BATCH_BYTES
        self.has_keys = False  # whether the bulk data is in keys, or in values
        self.keys_bytes_peak = 0

    # ---- What the cluster owes ----

    def check(self):
        super().check()
        now = time.monotonic()
        for (node, service), since in self.owed.items():
            guest = self.guests[node.number]
            times = [since, *(when for when in guest.served[service] if when > since)]
            for begin, end in itertools.pairwise([*times, now]):
                assert end - begin <= PAUSE_SECONDS_MAX, (
                    f"{node.name} has served no {service} for {end - begin:.1f} s, from "
                    f"{begin - self.begin:.1f} s on, although a quorum has room for "
                    f"{self.batches * BATCH_BYTES / MIB:.1f} MiB of bulk data. Its client's "
                    f"last failure: {guest.failure_before(end)}")
                self.pause_seconds = max(self.pause_seconds, end - begin)
            self.owed[node, service] = times[-1]

    def set_able(self, nodes):
        """If NODES are a quorum, they owe all services. A pause that has begun goes on counting."""
        self.check()
        self.able = [node for node in self.nodes if node in nodes]
        pairs = itertools.product(self.able, SERVICES) if len(self.able) >= self.quorum else []
        self.owed = {pair: self.owed.get(pair, time.monotonic()) for pair in pairs}

    def excuse(self, *nodes):
        self.set_able(set(self.able) - set(nodes))

    def heal(self, nodes):
        for node in nodes:
            self.neighbors[node].leave()
            if not node.is_up:
                node.start()
        self.wait_until_ready(nodes)
        self.set_able({*self.able, *nodes})
        self.say(f"caught up, with room: {names(self.able)}")

    def hold(self, seconds):
        end = time.monotonic() + seconds
        self.wait_for("the time is over", lambda: time.monotonic() > end, seconds + 1)

    # ---- Faults ----

    def fill_disk(self, node):
        """A neighbor leaves nothing, or half of the reserve."""
        spare_mib = self.chance.choice((0, 4))
        self.excuse(node)
        self.neighbors[node].run_away(spare_mib * MIB)
        self.say(f"another program leaves {spare_mib} MiB of the disk of {node.name}")

    def take_down(self, node):
        how = self.chance.choice((signal.SIGTERM, signal.SIGKILL))
        self.excuse(node)
        self.say(f"{node.name} gets {how.name}")
        node.end(how)

    def restart(self, node):
        self.take_down(node)
        node.serve()

    def resize(self, node):
        """The log may still have all earlier keys, so a lower limit must fit them. The largest
        limit stays the largest."""
        self.take_down(node)
        limits = (128, 192, 256) if node.memory_mib >= 128 else (64, 72, 88, 96)
        fitting = [mib for mib in limits if mib != node.memory_mib and
                   (mib > node.memory_mib or keys_bytes_max(mib) >= self.keys_bytes_peak)]
        node.set_memory(self.chance.choice(fitting or [node.memory_mib]))
        self.say(f"{node.name} starts with {node.memory_mib} MiB of memory")
        node.serve()

    # ---- Other programs ----

    def accidents(self):
        def fill_and_restart(node):
            self.fill_disk(node)
            self.restart(node)
        deck = [(self.fill_disk, True), *self.chance.sample(
            [(self.take_down, True), (self.resize, False), (fill_and_restart, True),
             (self.fill_disk, False), (self.take_down, False)], 5)]
        for fault, hits_leader in itertools.islice(itertools.cycle(deck), self.arguments.accidents):
            if len(self.able) == self.quorum:
                self.heal([self.chance.choice([n for n in self.nodes if n not in self.able])])
            leader = self.leader()
            followers = [node for node in self.able if node is not leader]
            follower = self.chance.choice(followers)
            self.say(f"{leader.name} leads")
            fault(leader if hits_leader and leader in self.able else follower)
            for _ in range(8):
                self.insist("PUT", "/keys/draft", VALUE, self.chance.choice(self.able))
            self.hold(self.arguments.hold / 3)
            self.wait_for_guests(self.able)
        self.insist("DELETE", "/keys/draft", node=self.able[0])

    def shortage(self):
        """A node may still give up its history, so values can pass for a while."""
        self.has_keys = False
        leader = self.leader()
        followers = [node for node in self.nodes if node is not leader]
        for short in self.chance.sample(followers, self.quorum), self.nodes:
            for node in short:
                if not self.neighbors[node].thread:
                    self.fill_disk(node)
            self.fill()
        term = self.term()
        self.hold(self.arguments.hold)
        self.check_elections(term, ELECTIONS_MAX)
        self.say("a quorum gets its space back")
        self.heal(self.chance.sample(self.nodes, self.quorum))
        self.wait_for_guests(self.able)
        self.delete_bulk()

    def check_elections(self, term_before, count_max):
        term = self.term()
        assert term - term_before <= count_max, \
            f"the term has gone from {term_before} to {term} for lack of room"

    # ---- The cluster's own data ----

    def has_room(self, node):
        """Keys are on the disk twice: in the log, and in the hint file. Beside values, the log may
        keep some stale data of earlier episodes."""
        size = (self.batches + 1) * BATCH_BYTES * 1.1
        if self.has_keys and size + KEYS_MARGIN_BYTES > keys_bytes_max(node.memory_mib):
            return False
        size *= 2 if self.has_keys else 1.25
        return size + ROOM_BYTES <= self.neighbors[node].capacity_bytes()

    def limit_of(self, node):
        """Bulk data of more bytes is surely too much for NODE. Deletes need some of its reserve."""
        if self.has_keys:
            return keys_bytes_max(node.memory_mib) + KEYS_MARGIN_BYTES
        neighbor = self.neighbors[node]
        return neighbor.volume_bytes if neighbor.thread else neighbor.capacity_bytes() - 4 * MIB

    def add_batch(self):
        """Returns the outcome. A batch that has failed is sent again."""
        self.excuse(*(node for node in self.able if not self.has_room(node)))
        node = self.able[self.batches % len(self.able)] if self.owed else self.leader()
        key = f"bulk/{self.batches % FOLDERS}/{self.batches}/"
        outcome, _ = (node.attempt("POST", "/changes", batch_of_keys(key)) if self.has_keys
                      else node.attempt("PUT", f"/keys/{key}", VALUE))
        self.batches += outcome.startswith("2")
        limit = sorted(map(self.limit_of, self.nodes))[-self.quorum]
        assert self.batches * BATCH_BYTES <= limit, (
            f"the cluster has taken {self.batches * BATCH_BYTES / MIB:.1f} MiB of "
            f"{'keys' if self.has_keys else 'values'}, which no quorum has room for")
        return outcome

    def fill(self):
        """Adds bulk data until it has got only 507 for a second. Returns the last outcome."""
        term = self.term()
        outcomes, stored = [], time.monotonic()
        while True:
            outcomes.append(self.add_batch())
            if outcomes[-1].startswith("2"):
                outcomes, stored = [], time.monotonic()
                continue
            if not self.owed and [one[:3] for one in outcomes[-10:]] == ["507"] * 10:
                break
            seconds = PAUSE_SECONDS_MAX if self.owed else REFUSAL_SECONDS_MAX
            is_refused = not self.owed and outcomes[-1].startswith("507")
            assert is_refused or time.monotonic() - stored < seconds, (
                f"after {self.batches * BATCH_BYTES / MIB:.1f} MiB, "
                f"{'a quorum has room, but ' * bool(self.owed)}writes have got "
                f"{dict(collections.Counter(outcomes))} for {seconds} s")
            time.sleep(0.1)
        self.say(f"{outcomes[-1]} after {self.batches * BATCH_BYTES / MIB:.1f} MiB")
        self.check_elections(term, len(self.nodes) + ELECTIONS_MAX)
        if self.has_keys:
            self.keys_bytes_peak = max(self.keys_bytes_peak, self.batches * BATCH_BYTES * 1.1)
        return outcomes[-1]

    def expect_full_service(self, is_overwritable=False):
        """The leader of a full cluster has all acknowledged data, and serves what takes no room."""
        if is_overwritable:
            self.insist("PUT", self.guests[0].own_key, "1", seconds=PAUSE_SECONDS_MAX)
        reply = self.insist("GET", "/keys?prefix=bulk/&count", seconds=PAUSE_SECONDS_MAX)
        count = reply.json()["count"]
        wanted = self.batches * (BATCH_KEYS if self.has_keys else 1)
        assert count >= wanted, f"{wanted} keys were acknowledged, but {count} exist"

    def delete_bulk(self):
        for folder in range(FOLDERS):
            self.insist("DELETE", f"/keys?prefix=bulk/{folder}/", seconds=RECOVERY_SECONDS_MAX)
        self.batches = 0
        self.say("the bulk data is deleted")

    def restart_and_delete(self):
        down = self.chance.sample(self.nodes, self.chance.choice((1, len(self.nodes))))
        for node in down:
            self.take_down(node)
        for node in down:
            node.start()
        for node in down:
            node.wait_for_event("serving")
        self.insist("GET", self.guests[0].own_key, seconds=RECOVERY_SECONDS_MAX)
        self.expect_full_service()
        self.delete_bulk()
        # The neighbors stay, so the deletes alone must make the room.
        self.wait_until_ready(self.nodes)
        self.set_able(self.nodes)
        self.wait_for_guests(self.nodes)

    def values(self):
        """Other programs hold most of each volume, so that less has to be written."""
        self.has_keys = False
        for node, mib in zip(self.nodes, self.chance.sample(range(24, 72, 8), len(self.nodes))):
            self.neighbors[node].take(mib * MIB)
            self.say(f"{node.name} has {self.neighbors[node].capacity_bytes() // MIB} MiB of disk")
        self.let_lead(max(self.nodes, key=self.limit_of))
        self.fill()
        self.expect_full_service()
        self.restart_and_delete()

    def keys(self):
        self.has_keys = True
        self.let_lead(max(self.nodes, key=self.limit_of))
        self.expect_full_service(is_overwritable=self.fill() == "507 memory-full")
        node = sorted(self.nodes, key=self.limit_of)[-self.quorum]
        self.take_down(node)
        node.set_memory(node.memory_mib + 8)
        self.say(f"{node.name} starts with {node.memory_mib} MiB of memory")
        node.serve()
        self.insist("GET", self.guests[0].own_key, seconds=RECOVERY_SECONDS_MAX)
        self.fill()
        self.restart_and_delete()

    def play(self):
        self.start()
        self.set_able(self.nodes)
        episodes = self.arguments.only.split(",")
        for episode in self.chance.sample(episodes, len(episodes)):
            self.say(f"-- {episode}")
            # The timing of one episode must not change the steps of the next.
            seed = self.chance.random()
            getattr(self, episode)()
            self.chance.seed(seed)
            self.heal(self.nodes)
            self.wait_for_guests(self.nodes)
        self.set_able([])
        term, operations = self.term(), self.check_history()
        self.check_agreement()
        self.say(f"{operations} operations are linearizable, in {term} terms; the longest pause "
                 f"was {self.pause_seconds:.1f} s")


def read_arguments():
    parser = argparse.ArgumentParser(prog="tests/cluster/unequal")
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("seeds", nargs="?", type=int, default=1, help="runs of each size")
    parser.add_argument("--first", type=int, default=1, help="the seed of the first run")
    parser.add_argument("--nodes", default="3,5", help="the sizes of the clusters")
    parser.add_argument("--only", default=",".join(EPISODES), help="the episodes")
    parser.add_argument("--accidents", type=int, default=4, help="the steps of that episode")
    parser.add_argument("--hold", type=float, default=3,
                        help="seconds with all disks full; an accident lasts a third of that")
    arguments = parser.parse_intermixed_args()
    if not set(arguments.only.split(",")) <= set(EPISODES):
        parser.error(f"the episodes are {', '.join(EPISODES)}")
    return arguments


def can_make_boxes():
    """Says why not. The images of the volumes may stay in memory, where a sync never stalls."""
    folder = tempfile.gettempdir()
    if not prepare_host():
        return False
    tempfile.tempdir = folder
    with tempfile.TemporaryDirectory() as trial:
        try:
            with volume_of(types.SimpleNamespace(dir=trial + "/volume"), "ext4", 8):
                return True
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"skipped: cannot mount an ext4 image: {error}")
            return False


def run(arguments, count, seed):
    name = f"seed {seed} with {count} nodes"
    print(name, flush=True)
    site = Site(arguments.program, has_tokens=False)
    return run_case(name, site,
                    lambda cleanup: Unequal(site, cleanup, count, seed, arguments).play())


def main():
    arguments = read_arguments()
    if not can_make_boxes():
        return 77
    results = [run(arguments, int(count), seed)
               for seed in range(arguments.first, arguments.first + arguments.seeds)
               for count in arguments.nodes.split(",")]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return False in results


if __name__ == "__main__":
    sys.exit(main())
