# SPDX-License-Identifier: MIT
"""Promise: import, undo and rm reach every shard that owns their keys, and report each. shards.py
runs this."""
import datetime
import gzip
import json
import subprocess
import time
import unittest.mock

from failures import wait_for
from nodes import ADMIN, LIMITED, json_lines, log_line
from sharded import KEYS, Sharded, set_line

SPREAD = ["n/x", "m/x", "m/5/x", "t/x", "a/1/x"]
NEW = dict.fromkeys(SPREAD, "new")
LARGE = b"large" * 300_000


def part(upload, number, value):
    return {"cmd": "Part", "upload": upload, "part": number, "value": value}


def reset(prefix):
    return log_line(seq=0, time=1, cmd="Reset", prefix=prefix)


def mark(seq=9, **more):
    return log_line(seq=seq, time=1, **more, cmd="Mark", store=1)


class Command(Sharded):
    def words(self, words, node=None, token=ADMIN):
        return [*words, "--server", f"http://x:{token}@{(node or self.a).address}"]

    def command(self, status, *words, stdin=b"", **options):
        """Returns the standard output; `said` is the standard error."""
        done = self.site.run(*self.words(words, **options), statuses=[status], stdin=stdin)
        self.said = done.stderr
        return done.stdout.decode()

    def load(self, status, *contents, **options):
        paths = [self.site.save(f"input{i}", content) for i, content in enumerate(contents)]
        return self.command(status, "import", *paths, **options)


class Import(Command):
    def test_each_shard_gets_its_lines_in_any_format(self):
        changes = [set_line(key) for key in SPREAD] + [{"cmd": "Rm", "key": "z/x"}]
        lines = json_lines(changes)
        self.assertEqual(sorted(self.load(0, lines, b"\n").splitlines()), sorted([
            f"shard http://{self.a.address} sets 1 removes 1",
            f"shard http://{self.b.address} sets 2 removes 0",
            f"shard http://{self.c.address} sets 2 removes 0",
            "files 2", "lines 7", "sets 5", "removes 1", "skipped 1"]))
        self.assertEqual(self.changed(), {**NEW, "z/x": None})
        for i, encode in enumerate((
                lambda changes: gzip.compress(json_lines(changes)),
                lambda changes: json_lines(changes).decode().replace("\n", "\r\n").encode("utf-16"),
                lambda changes: json.dumps(changes, indent=1).encode(),
                lambda changes: "".join(map(json.dumps, changes)).encode("utf-8-sig"))):
            self.command(0, "import", "-", stdin=encode([set_line(key, str(i)) for key in SPREAD]))
            self.assertEqual(self.changed(), {**dict.fromkeys(SPREAD, str(i)), "z/x": None})
        self.assertIn("conflicts 5\n", self.load(0, json_lines(
            set_line(key, if_seq=0) for key in SPREAD)))

    def test_the_backup_of_a_store_without_shards_is_spread(self):
        source = self.site.node("source").serve()
        for key in SPREAD:
            source.ask("PUT", "/keys/" + key, LARGE + key.encode()).expect(201)
        backup = source.ask("GET", "/changes").body
        self.load(0, backup, backup)
        for key in SPREAD:
            self.assertEqual(self.a.ask("GET", "/keys/" + key).body, LARGE + key.encode())

    def test_interleaved_parts_follow_their_sets(self):
        def whole(key, upload):
            return {"cmd": "Set", "key": key,
                    "parts": {"upload": upload, "count": 2, "part_bytes": 2, "size": 4}}

        self.load(0, json_lines([part(1, 0, "aa"), part(2, 0, "cc"), part(1, 1, "bb"),
                                 set_line("n/x"), part(2, 1, "dd"), whole("t/x", 2),
                                 whole("m/x", 1), whole("m/y", 3), set_line("m/y")]))
        self.assertEqual([self.a.ask("GET", "/keys/" + key).body for key in ("m/x", "t/x", "m/y")],
                         [b"aabb", b"ccdd", b"new"])

    def test_a_bad_line_is_named(self):
        lines = json.dumps(set_line("t/x"), indent=1).encode() + b'\n\n{"cmd":"Set"}\n'
        self.load(3, lines)
        self.assertEqual(self.changed(), {})
        self.command(3, "import", "-", stdin=lines + json_lines([set_line("n/x")]))
        self.assertRegex(self.said, "line 7: .*the lines before it were applied")
        self.assertEqual(self.changed(), {"t/x": "new"})

    def test_a_shard_that_fails_does_not_stop_the_others(self):
        too_long = json_lines([set_line("n/y"), set_line("t/" + "k" * 2000)])
        report = self.load(1, json_lines(set_line(key) for key in SPREAD), too_long)
        self.assertIn(f"shard http://{self.c.address} failed\n", report)
        self.assertRegex(self.said, "input1, line 2: .*max-key-bytes")
        self.assertEqual(self.changed(), {**NEW, "n/y": "new"})
        self.c.kill()
        self.load(0, json_lines([set_line("m/y")]))
        report = self.command(1, "import", "-", "--timeout-ms", "900", stdin=json_lines(
            [set_line("t/y"), set_line("m/y", "later")]))
        self.assertIn("shard unknown failed\n", report)
        self.assertEqual(self.b.ask("GET", "/keys/m/y").body, b"later")

    def test_a_pipe_is_applied_while_it_is_open(self):
        with subprocess.Popen([self.site.program, *self.words(["import", "-"])], env=self.site.env,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
            def send(lines, wanted):
                process.stdin.write(lines)
                process.stdin.flush()
                wait_for("the lines are applied", lambda: self.values("prefix=m") == wanted)

            send(reset("m") + json_lines([set_line("m/5/k")]) + mark() + b'{"cmd":',
                 {"m/5/k": "new"})
            send(b'"Rm","key":"n/x"}\n' + reset("m/") + json_lines([set_line("m/k")]) + mark(10),
                 {"m/k": "new"})
        self.assertEqual(process.returncode, 0)

    def test_a_reset_replaces_the_keys_of_all_shards(self):
        self.load(3, json_lines([set_line("n/x")]) + reset("m/") + mark())
        self.assertRegex(self.said, "line 2: this Reset comes after other changes")
        self.command(3, "import", "-", stdin=reset("") + json_lines([set_line("m/k")]))
        self.assertRegex(self.said, "line 1: no Mark follows")
        self.assertEqual(self.changed(), {"n/x": "new"})
        self.load(0, reset("") + json_lines([set_line("m/k")]) + mark(), node=self.c)
        self.assertEqual(self.values(), {"m/k": "new"})

    def test_keys_of_one_shard_need_no_temporary_file(self):
        with unittest.mock.patch.dict(self.site.env, TMPDIR="/nonexistent"):
            self.load(0, json_lines([set_line("n/x")]))
            self.load(3, json_lines([set_line("n/x"), set_line("t/x")]))
        self.assertIn("TMPDIR", self.said)
        self.assertEqual(self.changed(), {"n/x": "new"})

    def test_the_feed_of_one_shard_deletes_nothing_in_another(self):
        before = self.a.revision()
        self.a.move("n/", self.b)
        removal = log_line(seq=5, time=1, cmd="Rm", key="n/x")
        for lines in (self.a.ask("GET", f"/changes?after={before}").body,
                      removal + mark(elsewhere=True),
                      reset("") + json_lines([set_line("m/k")]) + mark(elsewhere=True)):
            self.load(3, lines)
            self.assertIn("the changes of one shard", self.said)
        self.load(3, removal)
        self.assertIn("without the Mark", self.said)
        self.load(3, self.a.ask("GET", f"/changes?after={before}").body, node=self.b)
        self.assertIn("the changes of one shard", self.said)
        self.assertEqual(self.changed(), {})
        self.load(0, reset("") + self.c.ask("GET", "/changes").body,
                  json_lines([set_line("n/y")]), node=self.c)
        self.assertEqual(self.changed(), {"n/y": "new"})

    def test_a_restored_shard_takes_all_lines_itself(self):
        backup = self.c.ask("GET", "/changes").body
        self.c.lose_disk()
        self.c.serve()
        for _ in range(2):
            self.assertNotIn("shard", self.load(0, backup, node=self.c))
            self.c.ask("GET", "/keys/t/x").expect("503 place-unknown")
        lines = json_lines([set_line("t/x")])
        self.a.ask("POST", "/changes", lines).expect("503 place-unknown")

    def test_a_token_that_cannot_read_the_routes_reaches_one_owner(self):
        self.load(0, json_lines([set_line("a/1/x")]), token=LIMITED)
        self.load(3, json_lines([set_line("a/x"), set_line("a/1/y")]), token=LIMITED)
        self.assertRegex(self.said, "line 2: .*the permission stats")
        self.assertEqual(self.changed(), {"a/1/x": "new", "a/x": "new"})


class Undo(Command):
    def spoil(self):
        """Changes keys of each shard. Returns a time before that."""
        def tick():
            begun = time.time()
            wait_for("the clock has advanced", lambda: time.time() > begun + 0.003)

        tick()
        good = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
        tick()
        self.load(0, json_lines(set_line(key) for key in SPREAD + ["t/added"]))
        return good

    def test_each_shard_goes_back_to_one_time(self):
        self.a.ask("PUT", "/keys/m/y", LARGE).expect(204)
        good = self.spoil()
        self.a.ask("DELETE", "/keys/m/y").expect(204)
        plan = self.command(0, "undo", "--at", good, "--dry-run", "--prefix", "m/5").splitlines()
        self.assertEqual([json.loads(line)["key"] for line in plan], ["m/5/x"])
        report = self.command(0, "undo", "--at", good, "--prefix", "m")
        self.assertIn(f"shard http://{self.c.address} sets 1 removes 0 conflicts 0\n", report)
        self.assertTrue(report.endswith("sets 3\nremoves 0\nconflicts 0\n"), report)
        self.assertEqual(self.a.ask("GET", "/keys/m/y").body, LARGE)
        self.command(0, "undo", "--at", good, node=self.c)
        self.assertEqual(list(self.changed()), ["m/y"])
        self.assertIn("sets 0\n", self.command(0, "undo", "--at", "0s", "--prefix", ""))
        self.assertRegex(self.said, "covers all keys; to reverse it.* --at .*Z")

    def test_a_token_that_cannot_read_the_routes_is_told_what_stays(self):
        self.command(1, "undo", "--at", self.spoil(), "--prefix", "a/", token=LIMITED)
        self.assertIn("Their keys are not undone", self.said)

    def test_keys_of_one_shard_need_no_other(self):
        good = self.spoil()
        self.b.kill()
        self.assertEqual(self.command(0, "undo", "--at", good, "--prefix", "n/"),
                         "sets 1\nremoves 0\nconflicts 0\n")
        self.assertEqual(self.said, "")

    def test_a_revision_is_for_one_shard(self):
        revision = str(self.c.revision())
        at_b = str(self.b.revision())
        self.spoil()
        self.command(0, "undo", "--at", at_b, "--prefix", "m/")
        self.assertIn("Their keys are not undone", self.said)
        self.command(0, "undo", "--at", revision, "--prefix", "m/5/")
        self.assertEqual(self.values("prefix=m/5/x"), {"m/5/x": "old"})
        self.command(0, "undo", "--at", revision, node=self.c)
        self.assertEqual(sorted(self.changed()), ["a/1/x", "n/x"])

    def test_a_shard_that_fails_does_not_stop_the_others(self):
        good = self.spoil()
        self.a.move("n/", self.c)
        report = self.command(1, "undo", "--at", good)
        self.assertIn(f"shard http://{self.c.address} failed\n", report)
        self.assertIn("keys have moved to this shard since", self.said)
        self.assertIn("leaves out 'n/'", self.said)
        self.assertEqual(sorted(self.changed()), ["m/5/x", "n/x", "t/added", "t/x"])
        self.c.kill()
        self.command(1, "undo", "--at", good, "--prefix", "m/")
        self.assertIn("the keys below 'm/5/' are left out", self.said)

    def test_a_token_that_cannot_read_the_routes_reaches_one_owner(self):
        self.command(0, "undo", "--at", self.spoil(), "--prefix", "a/1/", token=LIMITED)
        self.assertNotIn("a/1/x", self.changed())


class Remove(Command):
    def test_a_prefix_is_removed_in_all_shards(self):
        self.command(0, "rm", "--prefix", "m")
        self.assertEqual(list(self.values()), [key for key in KEYS if key[0] != "m"])
        self.c.kill()
        self.command(3, "rm", "--all")
        self.assertRegex(self.said, "in the range .*keys deleted before that: 6")
