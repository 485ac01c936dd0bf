# SPDX-License-Identifier: MIT
"""Promise: requests for keys and lists mean the same in every topology. suite.py runs this."""
import base64
import gzip
import hashlib
import random
import time

from case import Case
from failures import expect_equal, wait_for
from nodes import json_lines
from topologies import FOREIGN_KEY, FOREIGN_VALUE

LARGE = random.Random(1).randbytes(1_200_000)


def digest_of(value):
    return f"sha-256=:{base64.b64encode(hashlib.sha256(value).digest()).decode()}:"


class Keys(Case):
    def test_a_value_is_stored_replaced_and_removed(self):
        created = self.key("PUT", "k?durability=always", b"one").expect(201)
        self.assertEqual(created.field("Location"), f"/keys/{self.prefix}k")
        replaced = self.key("PUT", "k", b"\0\xfftwo").expect(204)
        self.assertGreater(replaced.revision(), created.revision())
        read = self.key("GET", "k").expect(200)
        self.assertEqual((read.body, read.revision()), (b"\0\xfftwo", replaced.revision()))
        self.assertEqual(self.key("GET", "k?consistency=stale").expect(200).body, read.body)
        self.assertEqual(self.key("HEAD", "k").expect(200).field("Content-Length"), "5")
        self.key("DELETE", "k?durability=always").expect(204)
        self.key("DELETE", "k").expect("404 key-not-found")
        self.key("HEAD", "k").expect(404)

    def test_an_empty_chunked_body_does_not_change_the_method(self):
        self.put("k", b"precious")
        self.assertEqual(self.key("GET", "k", []).expect(200).body, b"precious")
        self.key("HEAD", "k", []).expect(200)
        self.key("GET", "missing", []).expect(404)
        self.assertEqual((self.value("k"), self.names()), (b"precious", ["k"]))
        self.key("DELETE", "k", []).expect(204)
        self.put("empty", [])
        self.assertEqual((self.value("empty"), self.names()), (b"", ["empty"]))

    def test_any_bytes_are_a_key(self):
        self.put("a%20b%3F%25", b"encoded")
        path = "/keys-b64/" + base64.urlsafe_b64encode(self.prefix.encode() + b"../\xff").decode()
        self.ask("PUT", path, b"odd").expect(201)
        self.ask("HEAD", path).expect(200)
        self.assertEqual(self.ask("GET", path).expect(200).body, b"odd")
        self.ask("DELETE", path).expect(204)
        self.assertEqual(self.names(), ["a b?%"])

    def test_compare_and_swap(self):
        first = self.put("k", b"1", {"If-None-Match": "*"})
        self.key("PUT", "k", b"2", {"If-None-Match": "*"}).expect("412 precondition-failed")
        self.key("GET", "k", None, {"If-None-Match": f'"{first}"'}).expect(304)
        second = self.put("k", b"3", {"If-Match": f'"{first}"'})
        self.key("PUT", "k", b"4", {"If-Match": f'"{first}"'}).expect(412)
        self.key("DELETE", "k", None, {"If-Match": f'"{first}"'}).expect(412)
        self.assertEqual(self.value("k"), b"3")
        self.key("DELETE", "k", None, {"If-Match": f'"{second}"'}).expect(204)

    def test_type_encoding_and_metadata_come_back(self):
        packed = gzip.compress(b"{}")
        about = {"Content-Type": "application/json", "Content-Encoding": "gzip",
                 "Aryavarth-Meta-Author": "Ada"}
        self.put("k", packed, about)
        read = self.key("GET", "k", None, {"Accept-Encoding": "gzip"}).expect(200)
        self.assertEqual(({name: read.field(name) for name in about}, read.body), (about, packed))
        self.put("plain", b"text")
        self.assertEqual(self.key("GET", "plain").field("Content-Type"),
                         self.topology.owner.ask("GET", f"/keys/{self.prefix}plain")
                         .field("Content-Type"))

    def test_a_digest_is_checked(self):
        self.key("PUT", "k", b"jello", {"Content-Digest": digest_of(b"hello")}).expect(
            "400 digest-mismatch")
        self.assertIsNone(self.value("k"))
        self.put("k", b"hello", {"Content-Digest": digest_of(b"hello")})
        read = self.key("GET", "k", None, {"Want-Repr-Digest": "sha-256=1"})
        self.assertEqual(read.field("Repr-Digest"), digest_of(b"hello"))

    def test_a_large_value_comes_whole_and_in_ranges(self):
        self.put("k", [LARGE[:70_000], LARGE[70_000:]])
        expect_equal(self.value("k"), LARGE)
        part = self.key("GET", "k", None, {"Range": "bytes=262000-263000"}).expect(206)
        self.assertEqual(part.body, LARGE[262000:263001])
        self.key("GET", "k", None, {"Range": "bytes=2000000-"}).expect(416)
        self.key("DELETE", "k").expect(204)

    def test_a_value_expires(self):
        self.put("long?ttl=1d", b"stays")
        self.post_changes(json_lines([{"cmd": "Set", "key": self.prefix + "short", "value": "goes",
                                       "expires": int(time.time() * 1000) + 50}])).expect(200)
        wait_for("the value has expired", lambda: self.value("short") is None)
        self.assertIsNone(self.value("short?consistency=stale"))
        self.assertEqual(self.names("consistency=stale"), ["long"])
        self.assertEqual(self.list("count").json(), {"count": 1})
        self.assertIn("expires", self.list("include=meta").json()["keys"][0])
        self.assertEqual(self.ask("GET", f"/keys?key={self.prefix}short").json()["keys"], [])
        self.key("PATCH", "short?ttl=1h").expect(404)
        counted = self.key("POST", "short?incr").expect(200)
        self.assertEqual((counted.body, counted.field("Aryavarth-Expires")), (b"1\n", None))

    def test_a_read_waits_for_a_write(self):
        target = f"/keys/{self.prefix}k"
        known = self.put("k", b"old")
        waiting = self.send("GET", target, None,
                            {"Prefer": "wait=60", "If-None-Match": f'"{known}"'})
        self.put("k", b"new")
        self.assertEqual(waiting.receive().expect(200).body, b"new")

    def test_lists_select_and_page(self):
        names = ["a", "b/1", "b/2", "c", "d"]
        for name in names:
            self.put(name, name.encode())
        self.assertEqual(self.names("reverse"), names[::-1])
        self.assertEqual(self.names(f"start={self.prefix}b/2&end={self.prefix}d"), ["b/2", "c"])
        self.assertEqual(self.names(f"after={self.prefix}b/2"), ["c", "d"])
        self.assertEqual(self.names(f"contains={self.prefix}B/"), ["b/1", "b/2"])
        self.assertEqual(self.list("delimiter=/").json()["prefixes"], [self.prefix + "b/"])
        self.assertEqual([entry["value"] for entry in self.list("include=value").json()["keys"]],
                         names)
        self.assertEqual(self.list("", {"Accept": "text/plain"}).body.decode().split(),
                         [self.prefix + name for name in names])
        self.assertEqual(self.list("count").json(), {"count": 5})
        self.ask("HEAD", f"/keys?prefix={self.prefix}").expect(200)
        page = self.list("limit=3").json()
        self.assertEqual(len(page["keys"]), 3)
        self.assertEqual(self.names("limit=3&next=" + page["next"]), ["c", "d"])

    def test_a_count_has_the_bytes_of_its_keys(self):
        self.assertEqual(self.list("count&include=bytes").json(), {"count": 0, "bytes": 0})
        for size in 5000, 1000:
            self.put("a", b"v" * size)
        for query in "count&include=bytes", "count&include=bytes&shards=all":
            self.assertIn(self.list(query).json()["bytes"], range(1001, 1500))

    def test_the_server_chooses_rising_keys(self):
        target = f"/keys?prefix={self.prefix}&ttl=1h&durability=always"
        paths = [self.ask("POST", target, b"%d" % i).expect(201).field("Location") for i in (0, 1)]
        self.assertEqual(paths, [f"/keys/{self.prefix}{name}" for name in self.names()])
        self.assertEqual(self.ask("GET", paths[1]).expect(200).body, b"1")

    def test_a_prefix_is_removed(self):
        for name in "x/1", "x/2", "y":
            self.put(name, b"v")
        removed = self.ask("DELETE", f"/keys?prefix={self.prefix}x/&confirm&durability=always")
        self.assertEqual(removed.expect(200).json(), {"deleted": 2})
        self.assertEqual(self.names(), ["y"])

    def test_a_range_is_counted_and_removed_in_all_shards(self):
        for name in "1234":
            self.put(name, b"v")
        self.assertEqual(self.list(f"count&shards=all&after={self.prefix}1").json(), {"count": 3})
        target = f"/keys?prefix={self.prefix}&start={self.prefix}2&end={self.prefix}4"
        self.ask("DELETE", target).expect("400 invalid-parameter")
        removed = self.ask("DELETE", target + "&shards=all&durability=always").expect(200)
        self.assertEqual((removed.json(), removed.field("Aryavarth-Durability"), self.names()),
                         ({"deleted": 2}, "always", ["1", "4"]))

    def test_a_wrong_request_changes_nothing(self):
        self.key("PUT", "k?ttl=soon", b"v").expect(400)
        self.key("PUT", "k?tll=5", b"v").expect(400)
        self.key("POST", "k", b"v").expect(405)
        refused = self.key("GET", "k", None, {"X-Request-Id": "order-66"}).expect(404)
        self.assertEqual(refused.json()["instance"], "urn:request:order-66")

    def test_a_read_ignores_only_harmless_parameters(self):
        self.put("k?ttl=none", b"v")
        self.assertEqual(self.value("k?v=2&utm_source=mail"), b"v")
        for query in "att=2h", "incr", "cas=1":
            self.key("GET", "k?" + query).expect("400 unknown-parameter")

    def test_other_keys_need_their_own_permission(self):
        outcome = self.outcome_of("a key outside the prefix")
        for target in f"/keys/{FOREIGN_KEY}", f"/keys/{FOREIGN_KEY}?history", "/keys?prefix=other/":
            self.ask("GET", target).expect(outcome)
        self.assertEqual(FOREIGN_VALUE in self.ask("GET", "/changes?prefix=o").body,
                         outcome == "200")
        self.assertEqual(FOREIGN_KEY.encode() in self.ask(
            "GET", "/keys", None, {"Accept": "text/plain"}).expect(200).body, outcome == "200")
        self.ask("PUT", f"/keys/other/{self.prefix}", b"v").expect(201 if outcome == "200" else 403)
