# SPDX-License-Identifier: MIT
"""Promise: the log and the diff of a prefix come from its owner, have only that shard's keys, and
say what they lack. shards.py runs this."""
from case import USER, USER_LINE
from failures import wait_for
from model import MIB
from nodes import ADMIN, LIMITED, Node, token_line
from sharded import Sharded


class History(Sharded):
    def log(self, node: Node, query: str, token: str = ADMIN) -> tuple[list[str], list[str]]:
        """The keys of the changes, and the reasons why the log is partial."""
        page = node.ask("GET", "/history?" + query, token=token).expect(200).json()
        self.assertIsNone(page["next"])
        return ([change["key"] for change in page["changes"]],
                [gap["reason"] for gap in page["partial"]])

    def diff(self, node: Node, query: str, token: str = ADMIN) -> tuple[list[str], list[str]]:
        """The keys that differ, and the flags of the Mark."""
        *lines, mark = node.ask("GET", "/changes?" + query, token=token).expect(200).lines()
        return ([line["key"] for line in lines],
                [flag for flag in ("elsewhere", "partial") if mark.get(flag)])

    def write(self, *keys: str) -> None:
        for key in keys:
            self.a.ask("PUT", "/keys/" + key, b"new").expect(201, 204)

    def restart_with(self, token_lines: str, *nodes: Node) -> None:
        self.site.set_tokens(token_lines)
        self.addCleanup(self.site.set_tokens, "")
        for node in nodes:
            node.stop()
            node.serve()

    def test_history_follows_the_routes_to_one_owner(self) -> None:
        start = self.c.revision()
        self.write("m/5/x", "t/x")
        self.assertEqual(self.log(self.a, f"prefix=m/5/&since={start}"), (["m/5/x"], []))
        self.assertEqual(self.diff(self.a, f"prefix=m/5/&diff={start}"), (["m/5/x"], []))

    def test_history_of_several_shards_has_the_keys_of_one(self) -> None:
        start = self.a.revision()
        self.write("a/x", "a/1/x", "n/x")
        self.assertEqual(self.log(self.a, f"prefix=a/&since={start}"), (["a/x"], ["elsewhere"]))
        self.assertEqual(self.diff(self.a, f"prefix=a/&diff={start}"), (["a/x"], ["elsewhere"]))
        self.assertEqual(self.log(self.a, f"prefix=n/&since={start}"), (["n/x"], []))

    def test_the_owner_of_a_proxied_history_learns_the_prefixes_of_the_caller(self) -> None:
        """The token may write only some keys with the prefix, and the owner has all of them."""
        self.restart_with(token_line("narrow", "write", "t/x"), self.a, self.c)
        start = self.c.revision()
        self.write("t/x", "t/y")
        self.assertEqual(self.log(self.a, f"prefix=t/&since={start}", "narrow"),
                         (["t/x"], ["permission"]))
        self.assertEqual(self.diff(self.a, f"prefix=t/&diff={start}", "narrow"),
                         (["t/x"], ["partial"]))

    def test_a_diff_ends_when_its_client_leaves(self) -> None:
        """The diff is longer than the buffers of the sockets on its way."""
        if not self.site.has_jwts:
            self.skipTest("the program was built without libjose")
        self.restart_with(USER_LINE, self.a, self.b)
        start = self.b.revision()
        for number in range(20):
            self.b.ask("PUT", f"/keys/a/1/{number}", b"\xff" * MIB).expect(201)
        for node in self.b, self.a:
            def has_streams(count: int, node: Node = node) -> bool:
                return b"\naryavarth_user_streams %d\n" % count in node.ask("GET", "/metrics").body

            connection = node.send("GET", f"/changes?prefix=a/1/&diff={start}&include=value",
                                   token=USER)
            with connection.getresponse() as reply:
                self.assertEqual((reply.status, has_streams(1)), (200, True))
            connection.close()
            wait_for("the diff has ended", lambda: has_streams(0) and has_streams(0, self.b))

    def test_history_says_nothing_of_the_shards_of_other_keys(self) -> None:
        self.b.move("a/1/", self.a)
        start = self.a.revision()
        self.write("a/x", "n/x")
        self.a.move("n/", self.c)
        self.c.move("t/", self.a)
        self.assertEqual(self.log(self.a, f"since={start}", LIMITED), (["a/x"], ["permission"]))

    def test_history_stays_behind_when_keys_move(self) -> None:
        start, target_start = self.a.revision(), self.c.revision()
        self.write("n/x", "z/x")
        self.a.move("n/", self.c)
        moved = self.c.revision()
        self.write("n/y")
        for _ in "before a compaction", "and after":
            self.assertEqual(self.log(self.a, f"since={start}"), (["z/x"], ["elsewhere"]))
            self.assertEqual(self.diff(self.a, f"diff={start}"), (["z/x"], ["elsewhere"]))
            for node in self.a, self.c:
                self.assertEqual(self.log(node, "prefix=n/"), (["n/y"], ["moved"]))
                self.assertEqual(self.log(node, f"prefix=n/&since={moved}"), (["n/y"], []))
                self.assertEqual(self.diff(node, f"prefix=n/&diff={moved}"), (["n/y"], []))
                node.ask("GET", f"/changes?prefix=n/&diff={target_start}").expect(
                    "410 past-not-kept")
                node.ask("POST", "/compact").expect(200)

    def test_history_begins_anew_when_keys_come_back(self) -> None:
        self.write("n/x")
        self.a.move("n/", self.c)
        self.c.move("n/", self.a)
        self.write("n/y")
        self.assertEqual(self.log(self.a, "prefix=n/"), (["n/y"], ["moved"]))
        self.assertEqual(self.log(self.a, "prefix=z/"), (["z/y", "z/x"], []))
