# SPDX-License-Identifier: MIT
"""Promise: the log of a prefix and its diff mean the same in every topology, and name the cause of
a refusal. suite.py runs this, before the tests that restore backups."""
import base64
import json

from case import Case
from model import MIB
from nodes import GETTER, LIMITED, PREFIX, token_line

READER = "reader"
READER_LINE = token_line(READER, "read", "")
# Each bad request, and what its problem must say.
MISTAKES = {
    "/history?limit=0": "limit must be",
    "/history?limit=1001": "from 1 to 1000",
    "/history?since=yesterday": "since must be a time ago",
    "/history?until=2999-01-01": "until is in the future",
    "/history?since=1h~": "since must be",
    "/history?since=2&until=1": "until comes before since",
    "/history?since=1h&until=2h": "until comes before since",
    "/history?since=9000000000000000": "since is after the latest revision",
    "/history?by=": "by must be the name of a writer",
    "/history?include=meta": "include must be value",
    "/history?next=1.2.3": "next must be what the previous page gave",
    "/history?at=1": "accepts prefix, since, until",
    "/changes?diff=yesterday": "diff must be a time ago",
    "/changes?diff=9000000000000000": "the latest revision is",
    "/changes?diff=0s&until=2999-01-01": "until is in the future",
    "/changes?diff=0s&include=meta": "include must be value",
    "/changes?diff=0s&limit=0": "limit must be",
    "/changes?diff=0s&limit=1&next=1": "next must be what the previous page gave",
    "/changes?diff=0s&undo=0s": "undo",
    "/changes?diff=0s&follow": "accepts diff, until",
    "/changes?diff=0s&deleted": "deleted needs undo",
    "/changes?undo=0s&until=0s": "until and include need diff",
    "/changes?include=value": "until and include need diff",
    "/changes?undo=0s&deleted=maybe": "deleted",
}


class LogCase(Case):
    def log(self, query: str) -> dict:
        return self.ask("GET", f"/history?prefix={self.prefix}&{query}").expect(200).json()

    def pages(self, query: str) -> list[list[dict]]:
        pages = [self.log(query)]
        while pages[-1]["next"]:
            pages.append(self.log(f"{query}&next={pages[-1]['next']}"))
        return [page["changes"] for page in pages]


class Log(LogCase):
    def test_the_log_says_who_changed_what(self) -> None:
        first, second = self.put("k", b"one"), self.put("k", b"\xff")
        self.key("DELETE", "k").expect(204)
        page = self.log(f"since={first}~&by={self.author}&include=value&consistency=linearizable")
        self.assertEqual([(change["cmd"], change["by"], change.get("value"),
                           change.get("value_b64")) for change in page["changes"]],
                         [("Rm", self.author, None, None), ("Set", self.author, None, "/w=="),
                          ("Set", self.author, "one", None)])
        self.assertEqual((page["partial"], page["next"]), ([], None))
        self.assertEqual([[change["seq"] for change in changes]
                          for changes in self.pages(f"until={second}&limit=1")],
                         [[second], [first]])
        self.ask("HEAD", f"/history?prefix={self.prefix}").expect(200)

    def test_a_diff_says_what_differs_and_an_undo_brings_back_the_deleted(self) -> None:
        for name in "changed", "removed":
            good = self.put(name, b"good")
        bad = self.put("changed", b"bad")
        self.key("DELETE", "removed").expect(204)
        self.put("added", b"new")
        for until, wanted in ("", [(None, "new"), ("good", "bad"), ("good", None)]), (
                f"&until={bad}", [("good", "bad")]):
            lines = self.changes(f"diff={good}&include=value{until}").expect(200).lines()
            self.assertEqual([tuple(line[side] and line[side]["value"] for side in ("old", "new"))
                              for line in lines[:-1]], wanted)
        self.post_changes(self.changes(f"undo={good}&deleted").expect(200).body).expect(200)
        self.assertEqual(self.values(), {"added": "new", "changed": "bad", "removed": "good"})


class Edges(LogCase):
    tokens = (LIMITED,)

    def test_the_log_is_partial_before_the_arrival_of_the_keys(self) -> None:
        self.prefix = f"{PREFIX}/first"
        outcome = self.outcome_of("a time before the keys came")
        self.changes("diff=1d").expect(outcome)
        page = self.log("since=1d")
        reason = {"proxy": "moved", "restored": "restored"}.get(self.topology.name)
        self.assertEqual(page["partial"],
                         [{"reason": reason, "since": page["since"]}] * (outcome != "200"))
        self.assertEqual(page["since"] is None, outcome == "200")

    def test_a_bad_parameter_is_named(self) -> None:
        for target, cause in MISTAKES.items():
            reply = self.ask("GET", f"{target}&prefix={self.prefix}").expect(400)
            self.assertIn(cause, reply.json()["detail"], target)
        first, second = self.put("k", b"one"), self.put("k", b"two")
        reply = self.changes(f"diff={second}&until={first}").expect("400 invalid-parameter")
        self.assertIn("until comes before diff", reply.json()["detail"])

    def test_history_needs_the_permission_write(self) -> None:
        for self.token, prefix in (READER, self.prefix), (GETTER, self.prefix), (LIMITED, "other/"):
            for target in "/history?", "/changes?diff=0s&", "/changes?undo=0s&deleted&":
                self.ask("GET", f"{target}prefix={prefix}").expect("403 not-allowed")

    def test_a_range_may_end_inside_the_transaction_that_it_begins_with(self) -> None:
        seqs = self.post_changes(json.dumps([{"cmd": "Set", "key": self.prefix + name, "value": ""}
                                             for name in "123"])).expect(200).json()["seqs"]
        page = self.log(f"since={seqs[2]}~&until={seqs[1]}")
        self.assertEqual([change["seq"] for change in page["changes"]], [seqs[1], seqs[0]])

    def test_a_page_ends_at_its_limit(self) -> None:
        self.post_changes(json.dumps([{"cmd": "Set", "key": f"{self.prefix}{i}", "value": ""}
                                      for i in range(101)])).expect(200)
        for query, sizes in ("", [100, 1]), ("limit=101", [101]), ("limit=1000", [101]):
            self.assertEqual(list(map(len, self.pages(query))), sizes)

    def test_a_page_ends_after_a_mebibyte_and_has_no_large_value(self) -> None:
        for size in 1, MIB, MIB + 1:
            self.put("k", b"v" * size)
        self.assertEqual([[(change["size"], len(change.get("value", ""))) for change in changes]
                          for changes in self.pages("include=value")],
                         [[(MIB + 1, 0), (MIB, MIB)], [(1, 1)]])
        self.key("DELETE", "k").expect(204)

    def test_values_of_control_characters_come_in_base64(self) -> None:
        """As JSON text, the line of this diff would have 12 MiB."""
        good = self.put("k", b"\1" * MIB)
        self.put("k", b"\2" * MIB)
        line = self.changes(f"diff={good}&include=value").expect(200).lines()[0]
        self.assertEqual([base64.b64decode(line[side]["value_b64"]) for side in ("old", "new")],
                         [b"\1" * MIB, b"\2" * MIB])
        self.key("DELETE", "k").expect(204)
