#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Explores what can happen while a prefix moves between stores, in every order: clients write,
remove and read; stores are killed or lose their power; replies get lost and requests arrive late;
people run the command again, also with another target. At each moment the prefix must have one
owner at most, with the last acknowledged value, and another run of the command must be able to
finish the move. src/store/placement/migration.c has the rules of the stores, src/app/commands/move.c the
command.

    places.py [--small] [BUG|-] [CASE]

`-` stands for the rules as they are. With a BUG, the program must find what goes wrong; --list
names the bugs. --small explores a part of the cases in some seconds.

One key stands for all keys below the prefix."""
import sys
import time
from collections import deque, namedtuple

HERE, COPYING, AWAY = "here", "copying", "away"

# What is in the log. `value` 0: there is none. `last`: seq of its last change. `peer`: the store to
# which the prefix moves (HERE), or its owner.
Log = namedtuple("Log", "value last state peer move copied")
# `safe`: the part of the log that a power failure leaves. `seq`: the last one that was used.
# `floor`: readers of changes who have less get everything anew. `changed`: no change of the prefix
# has a higher seq, as far as this process knows. `held`: writes are refused.
Store = namedtuple("Store", "log safe seq floor changed held")
# `run`: the number of the present run of the command. `waits`: for the reply to this request.
Command = namedtuple("Command", "run waits source target move mark copies")
State = namedtuple("State", "stores command net truth reader budget")
Budget = namedtuple("Budget", "writes runs restarts reads setbacks")

BUGS = {
    "early-check": "a write looks at the place when it arrives, not when it is committed",
    "trust-the-pause": "the owner gives the prefix away because writes pause, whatever was copied",
    "target-first": "the new store takes the prefix over before the old one has given it away",
    "no-move-number": "requests of an earlier move are carried out",
    "same-number": "after a lost reply, the copy is repeated with the same number",
    "no-reset": "a copy that begins anew leaves what an earlier one has brought",
    "no-proof": "the new store takes the prefix over whatever it has copied",
    "read-once": "a read looks at the place only before it looks up the value",
    "resume": "a move goes on with the copy of an earlier one",
    "unsynced-step": "a power failure can take back that the prefix was given away",
    "no-jump": "readers of changes do not hear that a power failure took some back",
}


class Wrong(Exception):
    pass


def replace(state, name, store):
    return state._replace(stores=tuple((n, store if n == name else s) for n, s in state.stores))


def write_log(store, is_synced, **fields):
    """Adds a line to the log. All lines before a synced one are on disk with it."""
    seq = store.seq + 1
    log = store.log._replace(**fields)
    return store._replace(log=log, seq=seq, safe=log if is_synced else store.safe)


def write_value(store, value):
    seq = store.seq + 1
    return write_log(store, False, value=value, last=seq)._replace(changed=seq)


# ---- What a store does with a request. Returns the store and its reply. ----

def begin(store, _bug, target, above):
    log = store.log
    if log.state == HERE:
        store = store._replace(seq=max(store.seq, above), held=False)
        move = store.seq + 1
        return write_log(store, True, move=move, peer=target)._replace(changed=move), ("ok", move)
    if log.state == AWAY and log.peer == target:
        return store, ("given", log.move, log.copied)
    return store, ("refused",)


def claim(store, bug, source, move):
    log = store.log
    if log.state == HERE or (move <= log.move and bug != "no-move-number"):
        return store, ("refused",)
    goes_on = bug == "resume" and log.state == COPYING and log.peer == source
    copied = log.copied if goes_on else 0
    return write_log(store, True, state=COPYING, peer=source, move=move, copied=copied), \
        ("ok", copied)


def read(store, _bug, after):
    """GET /changes: with 0 everything, and else what has changed since. The Mark ends it."""
    log = store.log
    if after == 0 or after < store.floor:
        return store, ("ok", ("all", log.value), store.seq)
    return store, ("ok", ("set", log.value) if log.last > after else None, store.seq)


def copy(store, bug, move, change, mark):
    """POST /changes: the lines come with numbers, and those of the store go on above them."""
    if bug != "no-move-number" and (store.log.state != COPYING or store.log.move != move):
        return store, ("refused",)
    if change:
        kind, value = change
        if kind == "all" and value == 0 and bug == "no-reset":
            value = store.log.value
        store = store._replace(seq=max(store.seq, mark))
        store = write_log(store, True, value=value, last=store.seq + 1)
    return store, ("ok",)


def note(store, bug, move, upto):
    if store.log.state != COPYING or (store.log.move != move and bug != "no-move-number"):
        return store, ("refused",)
    return write_log(store._replace(seq=max(store.seq, upto)), True, copied=upto), ("ok",)


def give(store, bug, move, upto, copies):
    if store.log.state != HERE or (store.log.move != move and bug != "no-move-number"):
        return store, ("refused",)
    if upto > store.seq:
        return store, ("refused",)
    if store.changed > upto and not (bug == "trust-the-pause" and copies > 1):
        return store._replace(held=True), ("late",)
    return write_log(store, bug != "unsynced-step", state=AWAY, copied=upto)._replace(
        held=False), ("ok",)


def take_over(store, bug, move, upto):
    """An owner that has given the prefix away can take it back, as long as it has its copy."""
    log = store.log
    if bug == "no-move-number":
        fits = log.state != HERE
    else:
        fits = log.state != HERE and log.move == move and upto > 0 and \
            (log.copied == upto or (bug == "no-proof" and log.state == COPYING))
    if not fits:
        return store, ("ok",) if log.state == HERE else ("refused",)
    store = write_log(store, True, state=HERE, peer="", copied=0)
    return store._replace(changed=store.seq, held=False), ("ok",)


def clean(store, _bug, move):
    if store.log.state != AWAY or store.log.move != move:
        return store, ("refused",)
    return write_log(store, False, value=0, last=store.seq + 1, copied=0), ("ok",)


REQUESTS = {"begin": begin, "claim": claim, "read": read, "copy": copy, "note": note,
            "give": give, "take_over": take_over, "clean": clean}


# ---- The command ----

def send(state, kind, target, *args, **fields):
    """The command sends a request, and waits for the reply."""
    command = state.command._replace(waits=kind, **fields)
    net = tuple(sorted(state.net + ((kind, target, command.run, args),)))
    return state._replace(command=command, net=net)


def go_on(state, bug, reply):
    """The command has got REPLY, and sends the next request."""
    c = state.command
    if reply[0] == "refused":
        return state._replace(command=c._replace(waits=""))
    if c.waits == "begin" and reply[0] == "given":
        return send(state, "take_over", c.target, reply[1], reply[2], move=reply[1])
    if c.waits == "begin":
        return send(state, "claim", c.target, c.source, reply[1], move=reply[1])
    if c.waits == "claim":
        return send(state, "read", c.source, reply[1])
    if c.waits == "read":
        return send(state, "copy", c.target, c.move, reply[1], reply[2], mark=reply[2],
                    copies=c.copies + 1)
    if c.waits == "copy":
        return send(state, "note", c.target, c.move, c.mark)
    is_first = bug == "target-first" and c.waits == "note"
    if is_first or (c.waits == "give" and reply[0] == "ok" and bug != "target-first"):
        return send(state, "take_over", c.target, c.move, c.mark)
    if c.waits == "note" or (c.waits == "take_over" and bug == "target-first"):
        return send(state, "give", c.source, c.move, c.mark, c.copies)
    if c.waits == "give" and reply[0] == "late" and c.copies < 3:
        return send(state, "read", c.source, c.mark)
    if c.waits == "take_over":
        return send(state, "clean", c.source, c.move)
    return state._replace(command=c._replace(waits=""))


def deliver(state, bug, place, is_lost):
    kind, name, run, args = state.net[place]
    state = state._replace(net=state.net[:place] + state.net[place + 1:])
    store = dict(state.stores)[name]
    if kind == "late":   # a write that has passed the check
        return note_truth(replace(state, name, write_value(store, *args)), args[0])
    store, reply = REQUESTS[kind](store, bug, *args)
    state = replace(state, name, store)
    if run == state.command.run and state.command.waits == kind and not is_lost:
        state = go_on(state, bug, reply)
    return state


def run_command(state, source, target):
    state = state._replace(command=Command(state.command.run + 1, "", source, target, 0, 0, 0))
    return send(state, "begin", source, target, dict(state.stores)[target].log.move)


# ---- Everything that can happen ----

def note_truth(state, value):
    """VALUE is the last acknowledged one. A read in progress may return it, too."""
    reader = state.reader
    if reader:
        reader = reader[:2] + (reader[2] | {value},) + reader[3:]
    return state._replace(truth=value, reader=reader)


def lose_power(store, bug):
    """What was not synced is gone. Its numbers are not used again, and readers begin anew."""
    seq = store.seq + 1
    floor = store.floor if bug == "no-jump" or store.log == store.safe else seq
    return store._replace(log=store.safe, seq=seq, floor=floor, changed=seq, held=False)


def happen_to_stores(state, bug, first):
    budget = state.budget
    for name, store in state.stores:
        is_owner = store.log.state == HERE
        if store.held:
            yield "the pause of %s ends" % name, replace(state, name, store._replace(held=False))
        if budget.restarts:
            fewer = state._replace(budget=budget._replace(restarts=budget.restarts - 1))
            yield "%s is killed" % name, replace(
                fewer, name, store._replace(held=False, changed=store.seq))
            cut = lose_power(store, bug)
            after = replace(fewer, name, cut)
            # The owner may lose writes that it has not promised to keep.
            yield "%s loses its power" % name, \
                note_truth(after, cut.log.value) if is_owner else after
        # Whoever sets a store back has stopped its server, and the command with it.
        if not budget.setbacks or state.net:
            continue
        fewer = state._replace(budget=budget._replace(setbacks=budget.setbacks - 1),
                               command=state.command._replace(waits=""))
        if is_owner and name == "a":
            yield "a is set back to before the move", \
                note_truth(replace(fewer, name, first), first.log.value)
        if store.log.state == COPYING:
            log = store.log._replace(value=0, copied=0)
            yield "%s is set back to before the copy" % name, \
                replace(fewer, name, store._replace(log=log, safe=log))


def happen_to_clients(state, bug):
    budget = state.budget
    for name, store in state.stores:
        if store.log.state != HERE:
            continue
        fewer = state._replace(budget=budget._replace(writes=budget.writes - 1))
        for value in (budget.writes, 0) if budget.writes and not store.held else ():
            if bug == "early-check":
                yield "a write arrives at %s" % name, fewer._replace(
                    net=tuple(sorted(state.net + (("late", name, -1, (value,)),))))
            else:
                yield "%s gets %s" % (name, value or "a removal"), note_truth(
                    replace(fewer, name, write_value(store, value)), value)
        if budget.reads and not state.reader:
            yield "a read begins at %s" % name, state._replace(
                reader=(name, store.log.move, frozenset([state.truth]), None),
                budget=budget._replace(reads=budget.reads - 1))


def happen_to_reader(state, bug):
    name, move, allowed, found = state.reader
    log = dict(state.stores)[name].log
    if found is None:
        yield "the read looks up %s" % log.value, state._replace(
            reader=(name, move, allowed, ("value", log.value)))
    elif bug != "read-once" and log.state != HERE:
        yield "the read begins anew elsewhere", state._replace(reader=None)
    elif found[1] not in allowed:
        raise Wrong("a read at %s returned %s, and not one of %s" % (name, found[1],
                                                                    sorted(allowed)))
    else:
        yield "the read ends", state._replace(reader=None)


def happen(state, bug, moves, first):
    command = state.command
    for place, (kind, name, run, _) in enumerate(state.net):
        yield "%s gets %s" % (name, kind), deliver(state, bug, place, False)
        if run == command.run:
            yield "%s gets %s, and the reply is lost" % (name, kind), \
                deliver(state, bug, place, True)
    if bug == "same-number" and command.waits == "copy" and command.copies < 3:
        yield "the command copies once more", send(state, "read", command.source, 0)
    if state.budget.runs:
        for source, target in moves:
            yield "somebody moves the prefix from %s to %s" % (source, target), run_command(
                state._replace(budget=state.budget._replace(runs=state.budget.runs - 1)),
                source, target)
    yield from happen_to_stores(state, bug, first)
    yield from happen_to_clients(state, bug)
    if state.reader:
        yield from happen_to_reader(state, bug)


# ---- What must hold ----

def check(state, bug, known, is_set_back):
    owners = [name for name, store in state.stores if store.log.state == HERE]
    if len(owners) > 1:
        raise Wrong("%s own the prefix" % " and ".join(owners))
    for name in owners:
        value = dict(state.stores)[name].log.value
        if value != state.truth:
            raise Wrong("%s owns the prefix and has %s, but %s was acknowledged last" % (
                name, value, state.truth))
    # If the new store was set back, an operator lets the old one take the prefix back.
    has_copy = any(store.log.state == AWAY and store.log.copied and store.log.value == state.truth
                   for _, store in state.stores)
    if not owners and not (is_set_back and has_copy) and not can_finish(state, bug, known):
        raise Wrong("nobody owns the prefix, and running the command again does not help")


def can_finish(state, bug, known):
    if state.stores not in known:
        known[state.stores] = False
        for source, store in state.stores:
            if store.log.state != AWAY:
                continue
            after = run_command(state._replace(net=()), source, store.log.peer)
            while after.net:
                after = deliver(after, bug, 0, False)
            if any(s.log.state == HERE for _, s in after.stores):
                known[state.stores] = True
    return known[state.stores]


def explore(bug, budget, moves):
    """Returns how many states there are, what is wrong, and how it came to that."""
    owned = Log(9, 5, HERE, "", 0, 0)
    first = Store(owned, owned, 5, 0, 5, False)
    empty = Log(0, 0, AWAY, "a", 0, 0)
    other = Store(empty, empty, 1, 0, 1, False)
    start = State((("a", first), ("b", other), ("c", other)),
                  Command(0, "", "", "", 0, 0, 0), (), 9, None, budget)
    seen, queue, known = {start: None}, deque([start]), {}
    while queue:
        state = queue.popleft()
        try:
            check(state, bug, known, state.budget.setbacks < budget.setbacks)
            for what, after in happen(state, bug, moves, first):
                if after not in seen:
                    seen[after] = (state, what)
                    queue.append(after)
        except Wrong as wrong:
            steps = []
            while seen[state]:
                state, what = seen[state]
                steps.append(what)
            return len(seen), str(wrong), steps[::-1]
    return len(seen), None, []


# Name, whether it is small, the budget, and the moves that people try.
CASES = [
    ("a write and a read", True, Budget(1, 1, 0, 1, 0), [("a", "b")]),
    ("a write and a restart", True, Budget(1, 2, 1, 0, 0), [("a", "b")]),
    ("an older copy", True, Budget(1, 2, 0, 0, 1), [("a", "b")]),
    ("one target", False, Budget(2, 2, 1, 1, 0), [("a", "b")]),
    ("two restarts", False, Budget(2, 2, 2, 0, 0), [("a", "b")]),
    ("two targets", False, Budget(2, 3, 0, 0, 0), [("a", "b"), ("a", "c")]),
    ("there and back", False, Budget(2, 3, 0, 0, 0), [("a", "b"), ("b", "a")]),
    ("on to a third", False, Budget(1, 3, 1, 0, 0), [("a", "b"), ("b", "c")]),
    ("away and back", False, Budget(1, 3, 0, 0, 0), [("a", "b"), ("a", "c"), ("c", "a")]),
]


def main():
    words = sys.argv[1:]
    if "--list" in words:
        for name, text in BUGS.items():
            print("%-16s %s" % (name, text))
        return 0
    is_small = "--small" in words
    words = [word for word in words if word != "--small"]
    bug = words[0] if words and words[0] != "-" else None
    if bug and bug not in BUGS:
        print("there is no bug '%s'; see --list" % bug)
        return 2
    for name, is_small_case, budget, moves in CASES:
        if (is_small and not is_small_case) or (len(words) > 1 and words[1] not in name):
            continue
        begun = time.monotonic()
        count, wrong, steps = explore(bug, budget, moves)
        print("%-24s %9d states, %5.1f s: %s" % (name, count, time.monotonic() - begun,
                                                  wrong or "ok"), flush=True)
        if wrong:
            print("".join("    %s\n" % step for step in steps), end="")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
