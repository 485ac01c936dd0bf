# SPDX-License-Identifier: MIT
"""Promise: batches, change feeds, history and undo mean the same in every topology. suite.py runs
this."""
import json
import time

from case import Case
from nodes import LIMITED, PLACES_KEY, PREFIX, json_lines, log_line

JUMP = 2**32


def summary(lines):
    return [(line["cmd"], line.get("key", "").rpartition("/")[2]) for line in lines]


class Beginning(Case):
    """This comes first, because other tests restore backups."""

    def test_undo_does_not_reach_behind_the_arrival_of_the_keys(self):
        for parameter in "undo", "at":
            self.ask("GET", f"/changes?prefix={PREFIX}/first&{parameter}=1d").expect(
                self.outcome_of("a time before the keys came"))


class Changes(Case):
    def set_line(self, name, value, **more):
        return {"cmd": "Set", "key": self.prefix + name, "value": value, **more}

    def test_a_batch_is_atomic(self):
        old = self.put("old", b"0")
        batch = [self.set_line("new", "1", if_seq=0), {"cmd": "Rm", "key": self.prefix + "old"}]
        check = {"cmd": "Check", "key": self.prefix + "missing", "if_seq": old}
        refused = self.post_changes(json.dumps(batch + [check]).encode()).expect(412)
        self.assertEqual((refused.json()["index"], self.names()), (2, ["old"]))
        done = self.post_changes(json.dumps(batch).encode(), "?durability=always").expect(200)
        self.assertEqual(self.names(), ["new"])
        self.assertEqual(self.key("GET", "new").revision(), done.json()["seqs"][0])

    def test_lines_are_applied_up_to_a_bad_one(self):
        lines = json_lines([self.set_line("1", "v"), self.set_line("2", "v", if_seq=1)])
        self.assertEqual(self.post_changes(lines).expect(200).json()["conflicts"], 1)
        lines = json_lines([self.set_line("3", "v"), {"cmd": "Set"}, self.set_line("4", "v")])
        self.assertEqual(self.post_changes(lines).expect("400 bad-change").json()["line"], 2)
        self.assertEqual(self.names(), ["1", "3"])

    def test_a_feed_goes_on_after_its_mark(self):
        self.put("1", b"v")
        lines = self.changes().expect(200).lines()
        self.assertEqual(summary(lines), [("Set", "1"), ("Mark", "")])
        self.put("2", b"v")
        self.key("DELETE", "1").expect(204)
        mark = lines[-1]
        lines = self.changes(f"after={mark['seq']}&store={mark['store']}").expect(200).lines()
        self.assertEqual(summary(lines), [("Set", "2"), ("Rm", "1"), ("Mark", "")])
        self.changes("consistency=stale").expect(200)
        self.changes(f"after={mark['seq']}&store={mark['store'] ^ 1}").expect("409 other-store")
        resume = f"after={mark['seq']}&store={mark['store']}&timeline="
        self.changes(f"{resume}{mark['timeline']}").expect(200)
        self.changes(f"{resume}{mark['timeline'] ^ 1}").expect("409 changes-forgotten")
        self.ask("HEAD", f"/changes?prefix={self.prefix}").expect(200)

    def test_asking_for_the_revision_keeps_the_connection(self):
        revision = self.put("k", b"v")
        connection = self.send("GET", f"/changes?prefix={self.prefix}&after=now", None, {})
        self.addCleanup(connection.close)
        reply = connection.getresponse()
        mark = json.loads(reply.read())
        self.assertEqual((mark["cmd"], reply.will_close), ("Mark", False))
        self.assertGreaterEqual(mark["seq"], revision)

    def test_a_watch_gets_each_write(self):
        for query, accept in ("follow&after=", "*/*"), ("lastEventId=", "text/event-stream"):
            connection = self.send("GET", f"/changes?prefix={self.prefix}&{query}"
                                   f"{self.put('k', b'old')}", None, {"Accept": accept})
            self.addCleanup(connection.close)
            stream = connection.getresponse()
            self.assertEqual(stream.status, 200)
            revision = self.put("k", b"new")
            line = next(line for line in stream if b'"Set"' in line)
            change = json.loads(line[line.index(b"{"):])
            self.assertEqual((change["seq"], change["value"]), (revision, "new"))

    def test_a_backup_of_the_prefix_restores_it(self):
        self.put("k?ttl=1d", b"\xffv", {"Aryavarth-Meta-Author": "Ada"})
        before = self.list("include=meta,value").json()["keys"][0]
        backup = self.changes().expect(200).body
        self.key("DELETE", "k").expect(204)
        self.post_backup(backup).expect(200)
        after = self.list("include=meta,value").json()["keys"][0]
        self.assertGreater(after.pop("seq"), before.pop("seq"))
        self.assertEqual({**after, "modified": 0}, {**before, "modified": 0})

    def test_an_export_is_whole_or_warns(self):
        self.put("k", b"v")
        node = self.topology.node
        done = node.site.run("export", "--server", f"http://x:{self.token}@{node.address}")
        has_key = f'"{self.prefix}k"'.encode() in done.stdout
        self.assertEqual(has_key, self.outcome_of("an export of all keys") == "has it")
        self.assertEqual("shard" in done.stderr, not has_key, done.stderr)

    def test_history_has_each_version(self):
        first = self.put("k", b"one")
        self.put("k", b"two")
        self.key("DELETE", "k").expect(204)
        page = self.key("GET", "k?history&limit=2").expect(200).json()
        self.assertEqual([version["cmd"] for version in page["versions"]], ["Rm", "Set"])
        page = self.key("GET", "k?history&limit=2&next=" + page["next"]).expect(200).json()
        self.assertEqual([version["seq"] for version in page["versions"]], [first])
        self.assertEqual(self.value(f"k?at={first}"), b"one")
        self.assertEqual(summary(self.changes(f"at={first}").expect(200).lines()),
                         [("Set", "k"), ("Mark", "")])

    def test_an_export_of_the_past_may_be_compressed(self):
        reply = self.changes(f"at={self.put('k', b'x' * 2000)}", {"Accept-Encoding": "gzip"})
        self.assertEqual(reply.expect(200).field("Content-Encoding"), "gzip")

    def test_undo_leads_back_and_spares_later_writes(self):
        for name in "changed", "removed", "raced":
            good = self.put(name, b"good")
        for name in "changed", "added", "raced":
            self.put(name, b"bad")
        self.key("DELETE", "removed").expect(204)
        first = self.changes(f"undo={good}&limit=3").expect(200)
        rest = self.changes(f"undo={good}&limit=3&next={first.lines()[-1]['next']}").expect(200)
        self.put("raced", b"later")
        conflicts = [self.post_changes(page.body).expect(200).json()["conflicts"]
                     for page in (first, rest)]
        self.assertEqual(sum(conflicts), 1)
        self.assertEqual({name: self.value(name) for name in self.names()},
                         {"changed": b"good", "removed": b"good", "raced": b"later"})

    def test_only_a_token_for_all_keys_makes_revisions_jump(self):
        outcome, _, jump = self.outcome_of("a backup with higher revisions").partition(" and ")
        before = self.put("k", b"v")
        about = {"seq": before + JUMP, "time": int(time.time() * 1000)}
        backup = log_line(**about, **self.set_line("far", "v")) + log_line(
            **about, cmd="Mark", store=1)
        self.post_backup(backup).expect(outcome)
        self.assertEqual(self.value("far"), b"v")
        self.assertEqual(self.put("k", b"v") - before > JUMP, bool(jump))

    def test_a_token_for_a_prefix_cannot_write_the_places(self):
        line = {"cmd": "Set", "key": PLACES_KEY, "value": '{"x/":{"state":"here"}}'}
        node = self.topology.node
        before = node.ask("GET", "/places").expect(200).body
        for body in log_line(seq=1, time=1, **line), json_lines([line]), json.dumps([line]):
            node.ask("POST", "/changes", body, token=LIMITED).expect(403)
        self.assertEqual(node.ask("GET", "/places").expect(200).body, before)
        self.put("k", b"is served")
