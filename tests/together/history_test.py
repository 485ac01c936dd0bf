# SPDX-License-Identifier: MIT
"""Promise: the log, the diff and the undo of deleted keys are exact, or say that they are partial.

    history_test.py PROGRAM clusters|single SEED ROUNDS

Each round has the next seed, and new nodes: one node if the seed is even, else a cluster of three.
This file has the steps that change the store. After each write, the change feed gives the revisions
and times, and must have just the changes that the test has made."""
import collections
import glob
import json
import random
import sys
import urllib.parse
from collections.abc import Callable

import topologies
from failures import expect_equal, wait_for
from history_model import Change, History, bytes_of, member
from history_queries import EXCEPTED, HIDDEN, WRITABLE, Reader, attributes_of, with_bodies
from model import HOUR
from nodes import ADMIN, Site, token_line
from random_test import new_site
from writes import LARGE_BYTES

KEYS = [folder + name for folder in (b"p/", b"p/sub/", b"q/", b"q/\xc3\xa4", HIDDEN, *EXCEPTED)
        for name in (b"1", b"12", b"\xff\xfe")] + [b"p", b"p/", b"p0", b"p/\xff"]
BULK = b"p/sub/bulk/"
# Few, so that a key often gets the value that it has had before.
BODIES = (b"", b"one", b"two", "\"\u00e4\"\n".encode(), b"\xff\x00", b"\x00", b"long" * 500)
# No compaction starts by itself, so that the test knows what may have been dropped.
OPTIONS = ("--rotate-bytes", "1MiB", "--compact-stale-bytes", "0",
           "--history-except", b",".join(EXCEPTED).decode())
# A run must have met each of these.
OUTCOMES = ("log: exact, in pages", "log: retention", "log: excepted", "diff: exact, in pages",
            "diff or undo: 410", "diff or undo: excepted", "undo: keys", "Expire")
# The new values of some keys. None: the key is deleted.
Writes = dict[bytes, bytes | None]


def token_lines() -> str:
    return "".join(token_line(name, "read", "") + "".join(
        token_line(name, "write", prefix.decode()) for prefix in prefixes)
        for name, prefixes in WRITABLE.items() if name != ADMIN)


class Round:
    def __init__(self, site: Site, is_cluster: bool, chance: random.Random,
                 tally: collections.Counter, tell: Callable[[str], None]) -> None:
        self.site, self.random, self.tally, self.tell = site, chance, tally, tell
        site.is_checked = False  # Reader.ask checks the short responses
        site.control_clock()
        site.set_tokens(token_lines())
        if is_cluster:
            nodes = [topology.node for topology in topologies.cluster(site, *OPTIONS)]
        else:
            nodes = [topologies.fill(site.node("single", *OPTIONS).serve())]
        self.history, self.seq = History(), 0
        self.readers = [Reader(node, self.history, chance, tally, tell) for node in nodes]
        self.node, self.is_cluster = nodes[0], is_cluster
        self.record(ADMIN, None)
        # A node that joins a cluster starts without history.
        for reader in self.readers * is_cluster:
            reader.dropped = reader.horizon()

    # ---- Writes ----

    def record(self, token: str, writes: Writes | None, is_atomic: bool = False) -> int:
        """Adds the new changes to the model, and returns their number. Besides expiries, they must
        be WRITES, unless that is None."""
        lines = self.node.ask("GET", f"/changes?after={self.seq}").expect(200).lines()
        self.seq = lines[-1]["seq"]
        changes = with_bodies(lines)
        written = [(line, body) for line, body in changes if line["cmd"] != "Expire"]
        if writes is not None:
            expect_equal({bytes_of(line, "key"): body for line, body in written}, writes)
        for line, body in changes:
            is_written = line["cmd"] != "Expire"
            ends = (written[0][0], written[-1][0]) if is_atomic and is_written else (line, line)
            self.history.add(Change(
                line["seq"], line["time"], line["cmd"], bytes_of(line, "key"),
                token if is_written else None, body, attributes_of(line),
                *(end["seq"] for end in ends)))
            self.tally[line["cmd"]] += 1
        return len(written)

    def has_value(self, key: bytes) -> bool:
        return key in self.history.latest and self.history.latest[key].cmd == "Set"

    def any_writer(self) -> tuple[str, list[bytes]]:
        token = self.random.choice([ADMIN, *WRITABLE])
        return token, [key for key in KEYS if key.startswith(WRITABLE[token])]

    def any_ttl(self) -> int | None:
        return self.random.choice([None, None, None, HOUR // 2, 3 * HOUR // 2])

    def put(self, body: bytes | None = None) -> None:
        token, keys = self.any_writer()
        key, ttl = self.random.choice(keys), self.any_ttl()
        body = body or self.random.choice(BODIES)
        fields = self.random.choice([{}, {}, {}, {"Content-Type": "text/plain"},
                                     {"Aryavarth-Meta-Author": "Ada"}, {"Content-Encoding": "br"}])
        self.node.ask("PUT", f"/keys/{urllib.parse.quote(key)}" + (f"?ttl={ttl}" if ttl else ""),
                      body, fields, token).expect(201, 204)
        self.record(token, {key: body})

    def put_large(self) -> None:
        """The large values differ only in their last part."""
        self.put(b"\xff" * LARGE_BYTES + self.random.choice([b"1", b"2"]))

    def delete(self) -> None:
        token, keys = self.any_writer()
        key = self.random.choice(keys)
        self.node.ask("DELETE", "/keys/" + urllib.parse.quote(key), token=token).expect(204, 404)
        self.record(token, {key: None} if self.has_value(key) else {})

    def use_lock(self) -> None:
        is_held = self.has_value(b"p/1.lock")
        self.node.ask("DELETE" if is_held else "PUT", "/keys/p/1?lock", b"holder",
                      token="ann").expect(200)
        self.record("ann", {b"p/1.lock": None if is_held else b"holder"})

    def delete_prefix(self) -> None:
        prefix = self.random.choice([b"p/", b"p/1", b"q/", BULK + b"1", b"tmp/"])
        self.node.ask("DELETE", "/keys?prefix=" + prefix.decode()).expect(200)
        self.record(ADMIN, {key: None for key in self.history.latest
                            if key.startswith(prefix) and self.has_value(key)})

    def any_transaction(self, keys: list[bytes]) -> tuple[Writes, str]:
        writes = {key: None if self.has_value(key) and self.random.random() < 0.4
                  else self.random.choice(BODIES) for key in keys}
        return writes, json.dumps([
            {"cmd": "Rm", **member("key", key)} if body is None else
            {"cmd": "Set", **member("key", key), **member("value", body),
             **({"ttl": ttl} if (ttl := self.any_ttl()) else {})} for key, body in writes.items()])

    def transact(self) -> None:
        token, keys = self.any_writer()
        writes, body = self.any_transaction(self.random.sample(keys, self.random.randint(2, 6)))
        self.node.ask("POST", "/changes", body, token=token).expect(200)
        self.record(token, writes, is_atomic=True)

    def transact_in_bulk(self) -> None:
        """So many keys that a key index has several pages."""
        writes, body = self.any_transaction(
            [BULK + b"%d/%s" % (number, b"long name " * 5)
             for number in self.random.sample(range(200), 100)])
        self.node.ask("POST", "/changes", body, token="bob").expect(200)
        self.record("bob", writes, is_atomic=True)

    def step_clock(self) -> None:
        """The diffs race with the Expire records. The next write comes after all of them."""
        self.tell("the clock moves by an hour")
        self.site.step_clock(HOUR)
        for _ in range(0 if self.is_cluster else 3):
            self.readers[0].check_diff(lambda _: None, may_end=False)
        wait_for("the store follows the clock", self.tick)

    def tick(self) -> bool:
        """Returns whether a write gets the present hour. A cluster first needs a quorum for it."""
        self.node.ask("PUT", "/keys/tick", b"").expect(201, 204)
        self.record(ADMIN, {b"tick": b""})
        return self.site.now() - self.history.changes[-1].time / 1000 < HOUR / 2

    # ---- Compactions and kills ----

    def expect_compaction(self, reader: Reader, is_full: bool) -> None:
        reader.omitted = reader.horizon()
        reader.dropped = reader.omitted if is_full else reader.dropped

    def compact(self, reader: Reader | None = None, is_full: bool = False) -> None:
        reader = reader or self.random.choice(self.readers)
        self.tell(f"{reader.node.name}: compaction" + ", full" * is_full)
        reader.node.ask("POST", "/compact" + "?full" * is_full).expect(200)
        self.expect_compaction(reader, is_full)

    def kill_during(self, reader: Reader, *request: str) -> None:
        self.tell(f"{reader.node.name}: kill during {request[1]}")
        connection = reader.node.send(*request)
        # Lets the request get under way.
        for _ in range(self.random.randrange(8)):
            reader.node.ask("GET", "/livez")
        reader.node.kill()
        connection.close()
        reader.node.serve().wait_until_ready()

    def kill_during_compaction(self, reader: Reader | None = None) -> None:
        reader = reader or self.random.choice(self.readers)
        self.kill_during(reader, "POST", "/compact")
        self.expect_compaction(reader, False)

    def kill_during_transaction(self) -> None:
        """Only for one node: a leader might commit the transaction at any later time."""
        writes, body = self.any_transaction(self.random.sample(KEYS, 5))
        self.kill_during(self.readers[0], "POST", "/changes", body)
        assert self.record(ADMIN, None, is_atomic=True) in (0, len(writes))

    # ---- The round ----

    def query(self) -> None:
        reader = self.random.choice(self.readers)

        def interrupt(may_write: bool) -> None:
            luck = self.random.random()
            if luck < 0.02:
                self.compact(reader)
            elif luck < 0.025:
                self.kill_during_compaction(reader)
            elif luck < 0.15 and may_write:
                self.put()

        self.random.choice([reader.check_log, reader.check_log, reader.check_diff,
                            reader.check_diff, reader.check_undo])(interrupt)

    def compact_fully_between_pages(self) -> None:
        for reader in self.readers:
            earlier = reader.dropped
            while reader.dropped is earlier:
                self.random.choice([reader.check_log, reader.check_diff])(
                    lambda _, reader=reader: self.compact(reader, is_full=True))

    def await_key_indexes(self) -> None:
        for reader in self.readers:
            wait_for(f"{reader.node.name} has a key index",
                     lambda reader=reader: glob.glob(reader.node.dir + "/history/*.keys"))

    def play(self, counts: dict[Callable[[], None], int]) -> None:
        steps = [step for step, count in counts.items() for _ in range(count)]
        self.random.shuffle(steps)
        for step in steps:
            step()

    def run(self) -> None:
        """The queries meet a small log, then key indexes, and then a history that is gone."""
        common = {self.put: 25, self.delete: 8, self.use_lock: 2, self.transact: 10,
                  self.delete_prefix: 1, self.step_clock: 1, self.query: 60}
        rough = {self.put_large: 1, self.compact: 2, self.kill_during_compaction: 1,
                 self.kill_during_transaction: 0 if self.is_cluster else 1}
        self.play(common)
        self.play({self.transact_in_bulk: 2, self.put_large: 2, self.transact: 10})
        self.put()  # a full segment is sealed by the next write
        self.await_key_indexes()
        self.play(common)
        self.play(common | rough | {self.transact_in_bulk: 1})
        self.compact_fully_between_pages()
        self.play(common | rough)


def main(program: str, build: str, first_seed: str, rounds: str) -> None:
    tally = collections.Counter()
    for seed in range(int(first_seed), int(first_seed) + int(rounds)):
        print("seed", seed, flush=True)
        story = collections.deque(maxlen=20)
        with new_site(program, story) as site:
            Round(site, build == "clusters" and seed % 2 == 1, random.Random(seed), tally,
                  story.append).run()
    print(dict(tally))
    expect_equal([outcome for outcome in OUTCOMES if tally[outcome] == 0], [])


if __name__ == "__main__":
    main(*sys.argv[1:])
