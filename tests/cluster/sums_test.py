# SPDX-License-Identifier: MIT
"""Promise: the checks of updates and snapshots find each kind of wrong answer, and accept each
history that has an explanation. They are held against a search through all orders."""
import itertools
import math
import random
import unittest

from history import IS, IS_NOT, Operation
from sums import (Revision, Unsure, find_revision_faults, find_sum_fault, find_torn_snapshots,
                  find_wrong_totals)


def add(begin, end, amount, result):
    return Operation("k", begin, IS, result - amount or None, result, end)


def get(begin, end, value, test=IS):
    return Operation("k", begin, test, value or None, end=end)


def lost(begin, amount):
    return Unsure("k", begin, amount)


def split(history):
    return ([one for one in history if isinstance(one, Operation)],
            [one for one in history if isinstance(one, Unsure)])


def is_order(order):
    value = None
    latest_begin = -math.inf
    for one in order:
        latest_begin = max(latest_begin, one.begin)
        if isinstance(one, Unsure):
            value = (value or 0) + one.amount
        elif one.end < latest_begin or not one.passes(value):
            return False
        else:
            value = one.after(value)
    return True


def has_order(known, unsure):
    return any(is_order(order)
               for count in range(len(unsure) + 1)
               for some in itertools.combinations(unsure, count)
               for order in itertools.permutations([*known, *some]))


def random_history(chance):
    """What a server gives that now and then errs in the time or the number of an effect."""
    history = []
    seen = [0]
    total = 0
    for i in range(chance.randint(2, 5)):
        begin = 2 * i - chance.randint(-2, 5)
        end = max(begin, 2 * i + chance.randint(-2, 5))
        kind = chance.choice([add, add, lost, lost, get, IS_NOT])
        if kind in (add, lost):
            total += 4 ** i * chance.choice([1] * 8 + [0, 2] + [0] * 4 * (kind is lost))
        if kind is lost:
            history.append(lost(begin, 4 ** i))
        elif kind is IS_NOT:
            history.append(get(begin, end, chance.choice(seen), IS_NOT))
        else:
            history.append(add(begin, end, 4 ** i, total or 4 ** i) if kind is add
                           else get(begin, end, total))
            seen.append(total)
    return history


class SumsTest(unittest.TestCase):
    def check(self, is_right, *history):
        fault = find_sum_fault(*split(history))
        self.assertEqual(fault is None, is_right, f"found: {fault}")

    def test_overlapping_increments_take_effect_in_any_order(self):
        self.check(True, add(0, 5, 1, 5), add(1, 6, 4, 4), get(2, 3, 4), get(7, 8, 5))

    def test_increments_against_the_clock_are_found(self):
        self.check(False, add(0, 1, 1, 5), add(2, 3, 4, 4))

    def test_two_increments_of_one_value_are_found(self):
        self.check(False, add(0, 9, 1, 1), add(0, 9, 4, 4))

    def test_result_twice_is_found(self):
        self.check(False, add(0, 9, 1, 5), add(0, 9, 4, 5))

    def test_lost_increment_is_found(self):
        self.check(False, add(0, 1, 1, 1), add(2, 3, 4, 5), get(4, 5, 1))

    def test_doubled_increment_is_found_beside_any_unknown_ones(self):
        self.check(False, lost(0, 4), lost(0, 16), add(1, 2, 1, 2))
        self.check(False, lost(0, 1), lost(0, 4), get(1, 2, 2))

    def test_increment_that_got_503_is_found(self):
        self.check(False, lost(0, 16), add(1, 2, 4, 5))

    def test_increment_without_answer_may_come_late_or_never(self):
        history = [lost(0, 1), lost(0, 4), get(1, 2, 0), add(3, 4, 16, 20)]
        self.check(True, *history, get(5, 6, 20))
        self.check(True, *history, get(5, 6, 21))
        self.check(False, *history, get(5, 6, 17))

    def test_increment_without_answer_cannot_come_early(self):
        self.check(False, get(0, 1, 1), lost(2, 1))

    def test_refusal_that_rests_on_an_increment_that_was_not_stored_is_found(self):
        self.check(False, lost(0, 1), get(1, 2, 1), get(3, 4, 0))

    def test_failed_precondition_needs_another_update(self):
        history = [add(0, 1, 1, 1), get(3, 4, 1, IS_NOT)]
        self.check(False, *history)
        self.check(True, *history, lost(2, 4))
        self.check(False, *history, lost(2, 4), get(5, 6, 1))

    def test_answers_are_those_of_a_search_through_all_orders(self):
        chance = random.Random(1)
        answers = []
        for _ in range(3000):
            history = random_history(chance)
            answers.append(has_order(*split(history)))
            self.assertEqual(find_sum_fault(*split(history)) is None, answers[-1],
                             "\n".join(map(str, history)))
        self.assertGreater(min(answers.count(True), answers.count(False)), 500)


class RevisionsTest(unittest.TestCase):
    def count(self, *revisions):
        return len(list(find_revision_faults(revisions)))

    def test_reads_may_repeat_the_revision_of_a_write(self):
        self.assertEqual(self.count(Revision("a", 7, 5, True), Revision("a", 7, 5),
                                    Revision("a", 8, 5, True), Revision("b", 7, 1, True)), 0)

    def test_etag_of_an_earlier_result_of_the_round_is_found(self):
        self.assertEqual(self.count(Revision("a", 7, 1, True), Revision("a", 7, 5)), 1)

    def test_etag_for_two_writes_is_found(self):
        self.assertEqual(self.count(Revision("a", 7, 5, True), Revision("a", 7, 5, True)), 1)


class SnapshotsTest(unittest.TestCase):
    def test_only_the_states_between_two_writes_are_snapshots(self):
        revisions = [Revision(key, seq, seq) for seq, key in enumerate("abab", 1)]
        accepted = [(a, b) for a in (0, 1, 3) for b in (0, 2, 4)
                    if not list(find_torn_snapshots([{"a": a, "b": b}], revisions))]
        self.assertEqual(accepted, [(0, 0), (1, 0), (1, 2), (3, 2), (3, 4)])

    def test_half_a_transfer_is_found(self):
        self.assertEqual(len(list(find_wrong_totals([[0, 0], [-5, 5], [-5, 0]]))), 1)


if __name__ == "__main__":
    unittest.main()
