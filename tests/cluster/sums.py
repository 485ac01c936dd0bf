# SPDX-License-Identifier: MIT
"""Judges histories of read-modify-write operations and of snapshot reads.

Each update of a key adds an amount that no other update of that key adds: a power of 4. So a value
tells which updates it contains, and an update that counted twice gives a sum that nothing explains.
An acknowledged update is a compare-and-swap from its result less its amount to its result. The
values that clients saw also tell where an update with an unknown outcome belongs. That reduces the
history to one of a register, which checker.py judges.

Limit: the preconditions of updates with an unknown outcome are not checked."""
import bisect
import collections

from checker import find_fault
from history import IS, Operation

# An update that may have taken effect at any time after `begin`, or never.
Unsure = collections.namedtuple("Unsure", "key begin amount who", defaults=[""])
# A response said that `key` has `value` at revision `seq`. `is_write`: the request made it.
Revision = collections.namedtuple("Revision", "key seq value is_write", defaults=[False])


def place(operations, unsure):
    """Returns the updates UNSURE as compare-and-swaps, each before the first value of OPERATIONS
    that contains it. All are of one key, whose sum is None while it is missing."""
    if not unsure:
        return []
    seen = {value for one in operations if one.test == IS
            for value in (one.wanted, one.after(one.wanted)) if value}
    waiting = sorted(unsure, key=lambda one: one.begin)
    placed = []
    total = 0
    # -1 has all bits: an update that no value contains can still be the reason for a 412.
    for value in [*sorted(seen), -1]:
        for one in [one for one in waiting if one.amount & value]:
            waiting.remove(one)
            placed.append(Operation(one.key, one.begin, IS, total or None, total + one.amount,
                                    who=one.who))
            total += one.amount
        total = value
    return placed


def find_sum_fault(operations, unsure=()):
    """As find_fault, for a key that also had the updates UNSURE."""
    return find_fault([*operations, *place(operations, unsure)])


def find_revision_faults(revisions):
    """Describes each revision of REVISIONS that has two values, or that two writes claim."""
    claims = collections.defaultdict(list)
    for one in revisions:
        claims[one.key, one.seq].append(one)
    for (key, seq), some in claims.items():
        values = {one.value for one in some}
        if len(values) > 1:
            yield f"{key}: revision {seq} has several values: {values}"
        elif sum(one.is_write for one in some) > 1:
            yield f"{key}: several writes got the ETag {seq}"


def find_torn_snapshots(snapshots, revisions):
    """Describes each of SNAPSHOTS that is not of one moment: it has a revision of one key, but
    lacks an earlier one of another. A snapshot maps keys to revisions; 0: not written yet."""
    known = collections.defaultdict(list)
    for key, seq in sorted({(one.key, one.seq) for one in revisions}):
        known[key].append(seq)
    for snapshot in snapshots:
        newest = max(snapshot.values())
        for key, seq in snapshot.items():
            later = bisect.bisect_right(known[key], seq)
            if later < len(known[key]) and known[key][later] < newest:
                yield f"a multi-get lacks revision {known[key][later]} of {key}: {snapshot}"


def find_wrong_totals(balances):
    """Describes each of BALANCES, the accounts as one read saw them, whose sum is not 0."""
    return (f"the accounts of a multi-get do not add up to 0: {one}"
            for one in balances if sum(one) != 0)
