#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Moves prefixes between real servers while clients write, read, list and follow below them, and
while servers and the command are killed.

    moves.py PROGRAM HOST machines MOVES SEED    one prefix, to and fro between two machines
    moves.py PROGRAM HOST cluster MOVES SEED     so many prefixes out of a cluster, whose leader
                                                 is killed in each step

Each writer has a key of its own, and writes rising numbers. So it knows what a read may return: at
least the last number that was acknowledged or read, and at most the last one that was sent. All
other keys never change, so each list and each state of a stream must have them."""
import collections
import http.client
import json
import os
import random
import subprocess
import sys
import tempfile
import threading
import time

from stores import PATIENCE_SECONDS, STEPS, Store

WRITERS = 4
VALUES = 1000


class Client(threading.Thread):
    """Takes one turn after the other, each at any machine."""

    def __init__(self, world, prefix):
        super().__init__(daemon=True)
        self.machines, self.prefix = world.machines, prefix
        self.random = random.Random(world.random.random())
        self.fixed = sorted("%s%d" % (prefix, i) for i in range(VALUES))
        self.counts = collections.Counter()
        self.is_over = False
        self.wrong = None

    def run(self):
        try:
            while not self.is_over:
                if not self.turn(self.random.choice(self.machines)):
                    time.sleep(0.02)
        except Exception as error:  # the test must fail, whatever it is
            self.wrong = "%s: %r" % (type(self).__name__, error)


class Writer(Client):
    def __init__(self, world, prefix, number):
        super().__init__(world, prefix)
        self.key = "%swriter%d" % (prefix, number)
        self.known = self.sent = 0
        self.open_writes = set()

    def turn(self, machine):
        if self.random.random() < 0.5:
            return self.read(machine)
        self.sent += 1
        status, _ = machine.ask("PUT", "/keys/" + self.key, str(self.sent))
        self.counts[status] += 1
        if status in (201, 204):
            self.known = self.sent
        elif status in (0, 500):
            # This write may still be on its way, and be stored after later ones.
            self.open_writes.add(self.sent)
        return status in (201, 204)

    def read(self, machine):
        status, body = machine.ask("GET", "/keys/" + self.key)
        self.counts[status] += 1
        if status not in (200, 404):
            return False
        value = int(body) if status == 200 else 0
        assert self.known <= value <= self.sent or value in self.open_writes, \
            "%s at %d is %d, but %d to %d are possible" % (
                self.key, machine.port, value, self.known, self.sent)
        self.open_writes.discard(value)
        self.known = value
        return True


class Lister(Client):
    """Lists all keys from a little before the prefix on, each page at another machine."""
    keys = ()
    token = ""

    def turn(self, machine):
        status, body = machine.ask("GET", "/keys?limit=300&start=%s&end=%s~%s" % (
            self.prefix[:-1], self.prefix, self.token))
        if status != 200:
            return False
        page = json.loads(body)
        self.keys += tuple(entry["key"] for entry in page["keys"])
        self.token = "&next=" + page["next"] if page["next"] else ""
        if not self.token:
            assert list(self.keys) == sorted(set(self.keys)), "a key comes twice, or too late"
            assert [key for key in self.keys if "writer" not in key] == self.fixed, \
                "a list has %d keys" % len(self.keys)
            self.keys = ()
            self.counts["lists"] += 1
        return False


class Follower(Client):
    """Keeps a copy of the prefix by a stream, and goes on after its last Mark."""

    def __init__(self, world, prefix):
        super().__init__(world, prefix)
        self.copy, self.seq = {}, 0

    def turn(self, machine):
        connection = machine.connect(2)
        try:
            connection.request("GET", "/changes?follow&prefix=%s&after=%d" % (
                self.prefix, self.seq))
            reply = connection.getresponse()
            if reply.status == 200:
                self.follow(reply)
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()
        return False

    def follow(self, reply):
        state = dict(self.copy)
        while not self.is_over and (text := reply.readline()).endswith(b"\n"):
            line = json.loads(text) if text.strip() else {"cmd": None}
            assert line["cmd"] != "Rm", "a stream says that %s was removed" % line["key"]
            if line["cmd"] == "Reset":
                state = {}
            elif line["cmd"] == "Set":
                state[line["key"]] = line["value"]
            elif line["cmd"] == "Mark":
                assert state.keys() >= self.copy.keys() and len(state) >= VALUES, \
                    "a stream has %d keys" % len(state)
                self.copy, self.seq = dict(state), line["seq"]
                self.counts["marks"] += 1


class World:
    def __init__(self, program, seed):
        self.program, self.random = program, random.Random(seed)
        self.stores, self.machines = [], []
        self.victims = {}  # by step: the store whose leader is killed, or None for the command
        self.command = None
        self.lock = threading.Lock()
        self.counts = collections.Counter()

    def add(self, host, port, count, folder):
        self.stores.append(Store(self.program, host, port, count, folder, self.at_step))
        self.machines += self.stores[-1].machines

    def at_step(self, step, send):
        with self.lock:
            if step not in self.victims:
                send()
                return
            store = self.victims[step]
            victim = store.leader() if store else self.command
            send()
            del self.victims[step]
            time.sleep(self.random.random() * 0.003)
            victim.kill()
            if store:
                victim.start()
            self.counts["kills"] += 1

    def fill(self, prefix):
        self.machines[0].insist("POST", "/changes", "".join(
            '{"cmd":"Set","key":"%s%d","value":"%s"}\n' % (prefix, i, "x" * 100)
            for i in range(VALUES)))

    def move(self, prefix, source, target):
        """Somebody runs the command again and again, until it has done its work."""
        for _ in range(40):
            with self.lock:
                for store in self.stores:
                    store.leader()
                self.command = subprocess.Popen(
                    [self.program, "move", prefix, "--server", source.url, "--to", target.url],
                    stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
            said = self.command.communicate()[1]
            if self.command.returncode == 0:
                self.counts["moves"] += 1
                return
        sys.exit("FAILED: the move does not end: " + said)

    def under_load(self, prefix, work):
        """Calls WORK among clients of PREFIX, and checks what they have at the end."""
        writers = [Writer(self, prefix, i) for i in range(WRITERS)]
        lister, follower = Lister(self, prefix), Follower(self, prefix)
        clients = writers + [lister, follower]
        for client in clients:
            client.start()
        work(lambda: not any(client.wrong for client in clients))
        for writer in writers:
            writer.is_over = True
            writer.join()
        with self.lock:
            for store in self.stores:
                store.leader()
        end = time.monotonic() + PATIENCE_SECONDS
        while not any(client.wrong for client in clients) and not (
                all(writer.read(machine) for writer in writers for machine in self.machines) and
                all(follower.copy.get(w.key, "0") == str(w.known) for w in writers) and
                follower.counts["marks"] > 0 and lister.counts["lists"] > 0):
            assert time.monotonic() < end, "the clients do not get the last values"
            time.sleep(0.1)
        for client in clients:
            client.is_over = True
            self.counts += client.counts
            assert not client.wrong, client.wrong

    def check_keys(self, store, count):
        """STORE has its values, and no others but those of writers and the places."""
        keys = json.loads(store.leader().insist("GET", "/stats"))["keys"]
        assert count * VALUES < keys <= count * (VALUES + WRITERS) + 1, \
            "%s has %d keys" % (store.url, keys)


def to_and_fro(world, moves):
    stores = list(world.stores)

    def work(is_well):
        for _ in range(moves):
            world.victims = {world.random.choice(list(STEPS)): world.random.choice(stores + [None])}
            world.move("p/", *stores)
            stores.reverse()
            if not is_well():
                break

    world.fill("p/")
    # From now on, the second store knows that the first one has all other keys.
    world.move("other/", *stores)
    world.under_load("p/", work)
    world.check_keys(stores[0], 1)
    world.check_keys(stores[1], 0)


def out_of_cluster(world, moves):
    cluster, target = world.stores
    world.move("other/", cluster, target)
    for number in range(moves):
        prefix = "p%03d/" % number
        world.fill(prefix)
        world.victims = dict.fromkeys(STEPS, cluster)
        world.under_load(prefix, lambda _: world.move(prefix, cluster, target))
        assert not world.victims, "these steps were not seen: %s" % list(world.victims)
    world.check_keys(cluster, 0)
    world.check_keys(target, moves)


def main():
    program, host, kind, moves, seed = sys.argv[1:]
    print("seed %s" % seed, flush=True)
    world = World(os.path.abspath(program), int(seed))
    with tempfile.TemporaryDirectory() as folder:
        try:
            world.add(host, 7080, 3 if kind == "cluster" else 1, folder)
            world.add(host, 7090, 1, folder)
            (out_of_cluster if kind == "cluster" else to_and_fro)(world, int(moves))
        finally:
            with world.lock:
                for machine in world.machines:
                    machine.kill()
    print(", ".join("%s: %d" % item for item in sorted(world.counts.items(), key=str)))


if __name__ == "__main__":
    main()
