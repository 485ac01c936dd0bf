#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Randomized model of route repair. Three stores, an enclosing and a nested prefix; moves, cancels
and repairs run at once, request by request. Commands die, and their last request arrives late or
never. places.py explores the steps of one move exhaustively; this model adds the routes.

At each moment: a key has one owner at most, with the last acknowledged value; no step of a move is
accepted by a store that has seen a later one; routes have no loop, except during a handover. In the
end: moves that run again finish, and one repair leaves direct routes and no needless entry.

    routes.py [--small] [BUG|-]

`-` stands for the rules as they are. With a BUG, the program must find what goes wrong; --list
names the bugs. Each history has a fixed seed. src/app/shards has the repair."""
import random
import sys
from collections import namedtuple

HERE, COPYING, AWAY = "here", "copying", "away"
NAMES = "abc"
# Each prefix also stands for one key: "" for those outside of "q".
PREFIXES = ("", "q")
# `peer`: the ID of the owner, or of the target (HERE).
Entry = namedtuple("Entry", "state peer move copied", defaults=("", 0, 0))

BUGS = {
    "no-if-match": "a repair writes although the map has changed since it was read",
    "one-read": "a repair reads each map only once",
    "lower-move": "an entry that takes the place of others keeps its own move number",
    "touch-moving": "a repair rewrites an entry that is moving",
    "abandon-any": "a repair abandons a copy whose move is still running",
    "drop-early": "a repair removes a source's old copy before the takeover",
    "any-away": "move takes every route to its target for an interrupted move",
    "keep-entries": "a repair drops no entry",
}


class Wrong(Exception):
    pass


def is_moving(entry):
    return entry.state == COPYING or entry.copied > 0 or (entry.state == HERE and entry.peer != "")


def find(entries, key):
    return entries.get(key) or entries.get("") or Entry(HERE)


def keys_of(prefix):
    return [key for key in PREFIXES if key.startswith(prefix)]


class Store:
    """The rules of the commit thread. A request returns None if it is refused."""

    def __init__(self, entries, bug):
        self.entries, self.bug = entries, bug
        self.seq = self.revision = 1
        self.values = dict.fromkeys(PREFIXES, 0)
        self.changed = dict.fromkeys(PREFIXES, 0)
        self.latest = dict.fromkeys(PREFIXES, 0)  # only for the check: the last move of each key

    def install(self, entries):
        self.seq += 1
        self.entries, self.revision = entries, self.seq
        return self.seq

    def put(self, prefix, entry):
        for key in keys_of(prefix):
            if key == prefix or key not in self.entries:
                self.latest[key] = max(self.latest[key], entry.move)
        return self.install({**self.entries, prefix: entry})

    def is_at(self, prefix, state, move):
        entry = self.entries.get(prefix)
        return entry is not None and (entry.state, entry.move) == (state, move)

    def has_nested(self, prefix):
        return prefix == "" and "q" in self.entries

    def get(self):
        return self.entries, self.revision

    def begin(self, prefix, target, above):
        if find(self.entries, prefix).state != HERE:
            return None
        if self.has_nested(prefix):
            if self.entries["q"][:2] != (HERE, ""):
                return None
            self.entries = {}
        self.seq = max(self.seq, above)
        return self.put(prefix, Entry(HERE, target, self.seq + 1))

    def cancel(self, prefix, move):
        return self.put(prefix, Entry(HERE, "", move)) if self.is_at(prefix, HERE, move) else None

    def claim(self, prefix, source, move):
        match = find(self.entries, prefix)
        if match.state == HERE or move <= match.move or self.has_nested(prefix) or \
                (prefix not in self.entries and match.state == AWAY and match.copied):
            return None
        return self.put(prefix, Entry(COPYING, source, move))

    def read(self, prefix):
        return {key: self.values[key] for key in keys_of(prefix)}, self.seq

    def copy(self, prefix, move, values, upto):
        if not self.is_at(prefix, COPYING, move) or self.has_nested(prefix):
            return None
        self.values.update(values)
        self.seq = max(self.seq, upto)
        return self.put(prefix, self.entries[prefix]._replace(copied=upto))

    def give(self, prefix, target, move, upto):
        if not self.is_at(prefix, HERE, move) or self.entries[prefix].peer != target or \
                self.has_nested(prefix) or any(self.changed[k] > upto for k in keys_of(prefix)):
            return None
        return self.put(prefix, Entry(AWAY, target, move, upto))

    def take_over(self, prefix, move, upto):
        if not self.is_at(prefix, COPYING, move) or self.entries[prefix].copied != upto or \
                self.has_nested(prefix):
            return None
        return self.put(prefix, Entry(HERE, "", move))

    def drop(self, prefix, owner, move):
        """The source gives up its old copy, or the target abandons its new one."""
        if not self.is_at(prefix, AWAY, move) and not self.is_at(prefix, COPYING, move):
            return None
        return self.put(prefix, Entry(AWAY, owner, move))

    def remove(self, prefix, move):
        for key in keys_of(prefix):
            entry = find(self.entries, key)
            if entry.move == move and entry.state != HERE and \
                    (entry.state == COPYING or not entry.copied):
                self.values[key] = None
        return self.seq

    def rewrite(self, wanted, revision):
        """The repair write."""
        old = self.entries
        if revision != self.revision and self.bug != "no-if-match":
            return None
        for key in PREFIXES:
            before, after = find(old, key), find(wanted, key)
            if (before.state == HERE) != (after.state == HERE):
                return None
            if (is_moving(before) or is_moving(after)) and self.bug != "touch-moving" and \
                    (before != after or (key in old) != (key in wanted)):
                return None
        new = {}
        for prefix, entry in wanted.items():
            covered = [key for key in keys_of(prefix) if key == prefix or key not in wanted]
            if self.bug == "lower-move":
                covered = [prefix]
            new[prefix] = entry._replace(move=max(find(old, key).move for key in covered))
        return self.install(new)


# ---- The commands: generators that yield (store, request, arguments...) and get the reply ----

def move(bug, prefix, source, target):
    there = find((yield target, "get")[0], prefix)
    for _ in NAMES:
        entries, _ = yield source, "get"
        entry = find(entries, prefix)
        if entry.state == HERE:
            break
        is_interrupted = entry.copied or (there.move == entry.move and there.state != AWAY)
        if entry.state == AWAY and entry.peer == target and (is_interrupted or bug == "any-away"):
            if prefix not in entries:
                return
            if there.state == COPYING and there.move == entry.move:
                if not (yield target, "take_over", prefix, entry.move, entry.copied):
                    return
            elif there.move < entry.move + (there.state != HERE):
                return  # `there` was read first, so only its number proves a takeover
            if (yield source, "drop", prefix, target, entry.move):
                yield source, "remove", prefix, entry.move
            return
        source = entry.peer
    if entry.state != HERE or source == target:
        return
    number = yield source, "begin", prefix, target, there.move
    if not number or not (yield target, "claim", prefix, source, number):
        return
    values, upto = yield source, "read", prefix
    if (yield target, "copy", prefix, number, values, upto) and \
            (yield source, "give", prefix, target, number, upto) and \
            (yield target, "take_over", prefix, number, upto) and \
            (yield source, "drop", prefix, target, number):
        yield source, "remove", prefix, number


def cancel(prefix, source):
    entry = (yield source, "get")[0].get(prefix)
    if entry and entry.state == HERE and entry.peer:
        yield source, "cancel", prefix, entry.move


def plan(bug, entries, owners):
    wanted = {}
    for prefix in PREFIXES:
        entry, outer = find(entries, prefix), wanted.get("")
        if is_moving(entry) and bug != "touch-moving" or (outer and is_moving(outer)):
            if prefix in entries:
                wanted[prefix] = entry
            continue
        entry = Entry(HERE) if entry.state == HERE else Entry(AWAY, owners[prefix] or entry.peer)
        if entry != outer or (bug == "keep-entries" and prefix in entries):
            wanted[prefix] = entry
    return wanted


def is_obsolete(bug, entry, theirs):
    """Whether ENTRY has a copy for a move that is over. THEIRS is the owner's entry, or None."""
    if entry.state == COPYING:
        return theirs and (not theirs.peer or theirs.move != entry.move or bug == "abandon-any")
    return entry.copied and (theirs and theirs.move >= entry.move or bug == "drop-early")


def repair(bug, names):
    """NAMES: the stores that reply, in the order in which the survey finds them."""
    seen = {}
    for name in names:
        seen[name] = yield name, "get"
    for name in names if bug != "one-read" else ():
        if (yield name, "get") != seen[name]:
            return
    owners = {}
    for key in PREFIXES:
        found = [name for name in names if find(seen[name][0], key).state == HERE]
        if len(found) > 1:
            return
        owners[key] = found[0] if found else None
    for name in names:
        entries, revision = seen[name]
        for prefix, entry in entries.items():
            if is_obsolete(bug, entry, owners[prefix] and find(seen[owners[prefix]][0], prefix)) \
                    and (yield name, "drop", prefix, entry.peer, entry.move):
                yield name, "remove", prefix, entry.move
        yield name, "rewrite", plan(bug, entries, owners), revision


# ---- Histories ----

class World:
    def __init__(self, bug):
        self.bug, self.steps = bug, []
        self.truth = dict.fromkeys(PREFIXES, 0)
        self.stores = {"a": Store({}, bug), "b": Store({"": Entry(AWAY, "a")}, bug),
                       "c": Store({"": Entry(AWAY, "b")}, bug)}

    def entry(self, name, key):
        return find(self.stores[name].entries, key)

    def owners(self, key):
        return [name for name in NAMES if self.entry(name, key).state == HERE]

    def advance(self, command, request):
        """Delivers REQUEST of COMMAND. Returns its next request, or None."""
        reply = getattr(self.stores[request[0]], request[1])(*request[2:])
        self.steps.append((request, reply))
        if request[1] not in ("get", "read"):
            self.check()
        try:
            return command.send(reply)
        except StopIteration:
            return None

    def run(self, command):
        request = next(command)
        while request:
            request = self.advance(command, request)

    def write(self, key):
        for store in (self.stores[name] for name in self.owners(key)):
            store.seq += 1
            store.changed[key] = store.seq
            store.values[key] = self.truth[key] = self.truth[key] + 1

    def check(self):
        for key in PREFIXES:
            owners = self.owners(key)
            if len(owners) > 1:
                raise Wrong("%s own '%s'" % (" and ".join(owners), key))
            if owners and self.stores[owners[0]].values[key] != self.truth[key]:
                raise Wrong("%s owns '%s' without its last value" % (owners[0], key))
            for name in NAMES:
                if self.entry(name, key).move < self.stores[name].latest[key]:
                    raise Wrong("%s would accept a late step for '%s'" % (name, key))
            for name in NAMES if owners else ():
                if name not in owners and self.entry(name, key).peer not in owners and \
                        self.entry(self.entry(name, key).peer, key).peer not in owners:
                    raise Wrong("the routes of '%s' have a loop" % key)

    def settle(self, rng):
        """What an operator does in the end, and what must hold then."""
        for prefix in PREFIXES * 2:
            for name in NAMES:
                entry = self.stores[name].entries.get(prefix)
                if entry and entry.state == AWAY and entry.copied:
                    self.run(move(self.bug, prefix, name, entry.peer))
                self.run(cancel(prefix, name))
        if not all(self.owners(key) for key in PREFIXES):
            raise Wrong("a key has no owner, and running the command again does not help")
        target = rng.choice(NAMES)
        self.run(move(self.bug, "q", rng.choice(NAMES), target))
        if self.owners("q") != [target]:
            raise Wrong("a move to %s that runs alone does not finish" % target)
        for _ in range(2):  # an abandoned copy changes the map, so the repair begins again
            self.run(repair(self.bug, NAMES))
        for name in NAMES:
            entries = self.stores[name].entries
            for key in PREFIXES:
                entry = find(entries, key)
                if is_moving(entry) or [entry.peer or name] != self.owners(key):
                    raise Wrong("%s has no direct route for '%s'" % (name, key))
            if "q" in entries and self.owners("") == self.owners("q"):
                raise Wrong("%s has a needless entry" % name)


def play(world, rng):
    """Commands run one after the other, but some stall, and go on much later or never."""
    stalled = []
    for _ in range(14):
        kind, prefix = rng.random(), rng.choice(("", "q", "q"))
        if stalled and kind < 0.35:
            command, request = stalled.pop(rng.randrange(len(stalled)))
        else:
            if kind < 0.68:
                command = move(world.bug, prefix, *rng.sample(NAMES, 2))
            elif kind < 0.73:
                command = cancel(prefix, rng.choice(NAMES))
            else:
                command = repair(world.bug, rng.sample(NAMES, rng.choice((2, 3, 3, 3))))
            request = next(command)
        while request and rng.random() > 0.12:
            if rng.random() < 0.04:
                world.write(rng.choice(PREFIXES))
            request = world.advance(command, request)
        if request:
            stalled.append((command, request))
    world.settle(rng)


def main():
    words = [word for word in sys.argv[1:] if word != "--small"]
    if "--list" in words:
        for name, text in BUGS.items():
            print("%-16s %s" % (name, text))
        return 0
    bug = words[0] if words and words[0] != "-" else None
    if bug and bug not in BUGS:
        print("there is no bug '%s'; see --list" % bug)
        return 2
    count = 1000 if "--small" in sys.argv and not bug else 60000
    for seed in range(count):
        world = World(bug)
        try:
            play(world, random.Random(seed))
        except Wrong as wrong:
            print("".join("    %s: %s\n" % step for step in world.steps), end="")
            print("history %d: %s" % (seed, wrong))
            return 1
    print("%d histories: ok" % count)
    return 0


if __name__ == "__main__":
    sys.exit(main())
