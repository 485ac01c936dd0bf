# SPDX-License-Identifier: MIT
"""The random queries of history_test.py. Each response must be exact, or say that it is partial.
It may say so only if the test has given it a cause."""
import collections
import random
import urllib.parse
from collections.abc import Callable

import leaks
from callers import SECRET
from failures import expect_equal
from history_model import (ATTRIBUTES, BEGINNING, Change, History, Horizon, Point, Selection,
                           bytes_of, member, time_of, time_text)
from model import HOUR
from nodes import ADMIN, Node, Reply

# Only ADMIN may write these keys, so no other token may learn the name.
HIDDEN = SECRET.encode() + b"/"
# The prefixes that each token may write. All tokens may read all keys.
WRITABLE = {ADMIN: (b"",), "ann": (b"p/",), "bob": (b"p/sub/", b"q/\xc3\xa4", b"tmp/1")}
EXCEPTED = (b"p/tmp/", b"tmp/", HIDDEN + b"tmp/")
PREFIXES = (b"", b"", b"", b"p", b"p/", b"p/", b"p/1", b"p/sub/", b"p/sub/bulk/1", b"p/tmp/",
            b"p/\xff", b"q/", b"q/\xc3", b"tmp/", b"tmp/1", HIDDEN, b"none/")
# Checking a response against the API description takes far longer than the request.
DESCRIBED_BYTES_MAX = 3000


class Reader:
    """Asks NODE, and knows which history NODE may have lost."""

    def __init__(self, node: Node, history: History, chance: random.Random,
                 tally: collections.Counter, tell: Callable[[str], None]) -> None:
        self.node, self.history, self.random, self.tally, self.tell = (
            node, history, chance, tally, tell)
        self.dropped: Horizon | None = None  # of all keys
        self.omitted: Horizon | None = None  # of the excepted prefixes

    def now(self) -> int:
        return int(self.node.site.now() * 1000)

    def horizon(self) -> Horizon:
        return Horizon(self.node.revision(), max(self.now(), self.history.changes[-1].time))

    def any_keys(self) -> tuple[str, Selection]:
        token = self.random.choice([ADMIN, *WRITABLE])
        choices = (Selection(prefix, WRITABLE[token]) for prefix in PREFIXES)
        return token, self.random.choice([keys for keys in choices if keys.overlaps(b"")])

    def any_point(self) -> Point:
        """Recent ones are more likely. An age ends at a quarter to the hour, when nothing
        happens."""
        changes = self.history.changes[-self.random.choice([5, 20, 20, 80, 10**6]):]
        change = self.random.choice(changes)
        time = min(change.time - self.random.randrange(2), self.now())
        age = self.random.randrange(3) * HOUR + HOUR // 4
        point = self.random.choice([
            *[Point(str(change.seq), seq=change.seq), Point(f"{change.seq}~", seq=change.first - 1),
              Point(time_text(time), time=time)] * 2,
            Point(f"{age}s", time=self.now() - age * 1000)])
        return self.any_point() if self.is_ambiguous(point) else point

    def is_ambiguous(self, point: Point) -> bool:
        """A cluster's clock may go back a little, so that a time occurs twice. And a revision whose
        Expire record is omitted has no time, by which the next values have expired or not."""
        changes, count = self.history.changes, self.history.resolve(point)[0]
        included = [point.includes(change) for change in changes]
        return included != sorted(included, reverse=True) or (
            point.time is None and changes[count - 1].cmd == "Expire"
            and changes[count - 1].key.startswith(EXCEPTED))

    def any_range(self) -> tuple[Point, Point | None]:
        """The end is None, or has at least one more change than the beginning."""
        first, last = sorted((self.any_point(), self.any_point()), key=self.history.resolve)
        is_empty = self.history.resolve(first)[0] == self.history.resolve(last)[0]
        return first, None if is_empty or self.random.random() < 0.4 else last

    def any_limit(self, count: int) -> int:
        """Splits COUNT entries into a few pages, some of which end exactly with the last."""
        return min(max(count // self.random.randint(1, 5) + self.random.randrange(2), 1), 1000)

    def ask(self, path: str, query: dict, token: str) -> Reply:
        target = path + "?" + urllib.parse.urlencode(
            {name: value for name, value in query.items() if value is not None},
            quote_via=urllib.parse.quote)
        self.tell(f"{self.node.name}, as {token}: {target}")
        reply = self.node.ask("GET", target, token=token)
        # The model is compared with all but the end of a long body.
        if token != ADMIN:
            assert not leaks.markers(leaks.head(reply.fields), reply.body[-2000:]), reply
        if len(reply.body) <= DESCRIBED_BYTES_MAX:
            reply.check()
        return reply

    # ---- The log ----

    def check_gap(self, gap: dict, keys: Selection, since: Point) -> Horizon:
        """Fails if GAP has no cause. Returns the last change that it may stand for."""
        horizon = {"retention": self.dropped, "excepted": self.omitted}.get(gap["reason"])
        prefix = bytes_of(gap, "prefix")
        assert since.is_before(horizon), f"{gap} has no cause"
        assert time_of(gap["since"]) <= horizon.time, f"{gap} ends after {horizon}"
        assert prefix in (EXCEPTED if gap["reason"] == "excepted" else [b""]), gap
        assert keys.overlaps(prefix), f"{gap} is about other keys"
        self.tally["log: " + gap["reason"]] += 1
        return Horizon(horizon.seq, time_of(gap["since"]))

    def check_beginning(self, page: dict, keys: Selection) -> None:
        """The history begins with the latest gap that affects all of KEYS."""
        causes = [self.dropped, self.omitted if keys.prefix.startswith(EXCEPTED) else None]
        time = time_of(page["since"]) if page["since"] else 0
        assert time <= max(cause.time if cause else 0 for cause in causes), page["since"]
        for gap in page["partial"]:
            if "since" in gap and keys.prefix.startswith(bytes_of(gap, "prefix")):
                assert time_of(gap["since"]) <= time, f"{gap} is after {page['since']}"

    def check_log(self, interrupt: Callable[[bool], None]) -> None:
        """Calls INTERRUPT between two pages, which may write if its argument is true."""
        (token, keys), (since, until) = self.any_keys(), self.any_range()
        since = BEGINNING if self.random.random() < 0.2 else since
        by = self.random.choice([None] * 6 + [*WRITABLE, "an"])
        with_values = self.random.random() < 0.3
        wanted = self.history.log(keys, since, until, by)
        query = {"prefix": keys.prefix, "since": None if since is BEGINNING else since.text,
                 "until": until and until.text, "by": by, "limit": self.any_limit(len(wanted)),
                 "include": "value" if with_values else None}
        found, gaps = [], []
        while True:
            page = self.ask("/history", query, token).expect(200).json()
            assert len(page["changes"]) <= query["limit"], "the page is too long"
            found += page["changes"]
            expect_equal({"reason": "permission"} in page["partial"], keys.is_filtered())
            gaps += [(bytes_of(gap, "prefix"), self.check_gap(gap, keys, since))
                     for gap in page["partial"] if gap["reason"] != "permission"]
            self.check_beginning(page, keys)
            if page["next"] is None:
                break
            assert page["next"] != query.get("next"), "the log does not advance"
            query["next"] = page["next"]
            interrupt(True)

        def may_lack(change: Change) -> bool:
            is_current = change.cmd == "Set" and self.history.latest[change.key] is change
            return not is_current and any(
                change.key.startswith(prefix) and change.seq <= end.seq and change.time <= end.time
                for prefix, end in gaps)

        seqs = {change["seq"] for change in found}
        expect_equal(found, [member("key", change.key) | change.version(with_values)
                             for change in wanted if change.seq in seqs or not may_lack(change)])
        self.tally["log: exact, in pages"] += "next" in query and not gaps

    # ---- The diff and the undo ----

    def may_refuse(self, keys: Selection, at: Point, until: Point | None) -> bool:
        """An omitted revision is refused for all keys, because its transaction is unknown."""
        kept = {change.seq for change in self.history.changes
                if not change.key.startswith(EXCEPTED)}
        return at.is_before(self.dropped) or any(
            point.is_before(self.omitted)
            and (keys.prefix.startswith(EXCEPTED)
                 or point.text.isdigit() and point.seq not in kept)
            for point in (at, until) if point)

    def read_stream(self, query: dict, token: str, keys: Selection, at: Point, until: Point | None,
                    interrupt: Callable[[bool], None]) -> tuple[list[dict], tuple] | None:
        """Returns the lines of all pages without their Marks, and the prefixes that they leave out.
        None: the history is gone."""
        lines, skipped = [], ()
        while True:
            reply = self.ask("/changes", query, token).expect(200, "410 past-not-kept")
            if reply.status == 410:
                assert self.may_refuse(keys, at, until), f"{reply} has no cause"
                self.tally["diff or undo: 410"] += 1
                return None
            *page, mark = reply.lines()
            names = reply.field("Aryavarth-History-Except")
            prefixes = tuple(map(urllib.parse.unquote_to_bytes, names.split(","))) if names else ()
            for prefix in prefixes:
                assert at.is_before(self.omitted), f"leaving out {prefix} has no cause"
                assert prefix in EXCEPTED and keys.overlaps(prefix), f"{prefix} has other keys"
                self.tally["diff or undo: excepted"] += 1
            expect_equal((mark["cmd"], mark.get("partial", False), "elsewhere" in mark),
                         ("Mark", bool(prefixes) or keys.is_filtered(), False))
            assert sum(line["cmd"] != "Part" for line in page) <= (query["limit"] or len(page))
            lines, skipped = lines + page, skipped + prefixes
            if "next" not in mark:
                return lines, skipped
            assert mark["next"] != query.get("next"), "the stream does not advance"
            query["next"] = mark["next"]
            interrupt(until is not None)

    def check_diff(self, interrupt: Callable[[bool], None], may_end: bool = True) -> None:
        (token, keys), (at, until) = self.any_keys(), self.any_range()
        until = until if may_end else None
        with_values = self.random.random() < 0.3
        wanted = self.history.diff(keys, at, until, self.now())
        query = {"prefix": keys.prefix, "diff": at.text, "until": until and until.text,
                 "limit": self.random.choice([None, self.any_limit(len(wanted)) + 1]),
                 "include": "value" if with_values else None}
        if result := self.read_stream(query, token, keys, at, until, interrupt):
            lines, skipped = result
            listed = {bytes_of(line, "key") for line in lines}
            expect_equal(lines, [
                {"cmd": "Diff", **member("key", key), "old": old and old.version(with_values),
                 "new": new and new.version(with_values)}
                for key, old, new in wanted if key in listed or not key.startswith(skipped)])
            self.tally["diff: exact, in pages"] += "next" in query and not skipped

    def check_undo(self, interrupt: Callable[[bool], None]) -> None:
        (token, keys), at = self.any_keys(), self.any_point()
        wanted = self.history.deleted(keys, at, self.now())
        query = {"prefix": keys.prefix, "undo": at.text, "deleted": "",
                 "limit": self.random.choice([None, self.any_limit(len(wanted)) + 10])}
        if result := self.read_stream(query, token, keys, at, None, interrupt):
            lines, skipped = result
            found = [(line["cmd"], line["if_seq"], bytes_of(line, "key"), body, attributes_of(line))
                     for line, body in with_bodies(lines)]
            listed = {bytes_of(line, "key") for line in lines}
            expect_equal(found, [("Set", 0, old.key, *old.content()) for old in wanted
                                 if old.key in listed or not old.key.startswith(skipped)])
            self.tally["undo: keys"] += bool(found)


def attributes_of(line: dict) -> dict:
    return {name: line[name] for name in ATTRIBUTES if name in line}


def with_bodies(lines: list[dict]) -> list[tuple[dict, bytes | None]]:
    """The changes among LINES. Each Set comes with its value, which may be in the Parts before."""
    changes, parts = [], b""
    for line in lines:
        parts += bytes_of(line, "value")
        if line["cmd"] != "Part":
            changes += [(line, parts if line["cmd"] == "Set" else None)] * (line["cmd"] != "Mark")
            parts = b""
    return changes
