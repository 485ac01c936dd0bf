# SPDX-License-Identifier: MIT
"""Promise: increments, TTL renewals and merge patches mean the same in every topology. suite.py
runs this."""
import base64
import gzip

from case import Case
from failures import expect_equal
from keys_test import digest_of
from nodes import ADMIN, GETTER, LIMITED, PLACES_KEY
from topologies import FOREIGN_KEY

MERGE = {"Content-Type": "application/merge-patch+json"}
MIB = 2**20


def nested(depth):
    return b'{"a":' * depth + b"1" + b"}" * depth


def padded(size):
    """A JSON object of SIZE bytes."""
    return b'{"a":"' + b"x" * (size - 8) + b'"}'


class Updating(Case):
    def incr(self, name, query="incr", headers=None):
        return self.key("POST", f"{name}?{query}", None, headers)

    def patch(self, name, body, headers=None):
        return self.key("PATCH", name, body, {**MERGE, **(headers or {})})


class Updates(Updating):
    def test_a_counter_begins_at_zero(self):
        first = self.incr("k", "incr&durability=always").expect(200)
        self.assertEqual((first.body, first.field("Aryavarth-Durability")), (b"1\n", "always"))
        self.assertEqual(self.incr("k", "incr=-43").expect(200).body, b"-42\n")
        last = self.incr("k", "incr=0").expect(200)
        read = self.key("GET", "k").expect(200)
        self.assertEqual((last.body, read.body, read.revision(), read.field("Content-Type")),
                         (b"-42\n", b"-42", last.revision(), "text/plain; charset=utf-8"))

    def test_only_the_increment_that_creates_a_counter_can_make_it_json(self):
        as_json = {"Prefer": "counter=json"}
        for name, first, second, expected in (("json", as_json, None, "application/json"),
                                              ("text", None, as_json, "text/plain; charset=utf-8")):
            self.incr(name, "incr=10&ttl=1h", first).expect(200)
            self.assertEqual(self.incr(name, "incr", second).expect(200).body, b"11\n")
            read = self.key("GET", name).expect(200)
            self.assertEqual((read.body, read.field("Content-Type")), (b"11", expected))

    def test_a_rate_limit_keeps_its_window(self):
        end = self.incr("k", "incr=2&max=3&ttl=1h").expect(200).field("Aryavarth-Expires")
        self.assertIsNotNone(end)
        for query, outcome in (("incr&max=3&ttl=1d", 200), ("incr&max=3", "409 out-of-range"),
                               ("incr=-4&min=0", "409 out-of-range"), ("incr=-3&min=0", 200)):
            self.assertEqual(self.incr("k", query).expect(outcome).field("Aryavarth-Expires"), end)
        self.incr("missing", "incr=-1&min=0").expect("409 out-of-range")
        self.assertEqual(self.values(), {"k": "0"})

    def test_concurrent_increments_each_get_their_own_result(self):
        target = f"/keys/{self.prefix}k?incr&max=4"
        replies = [connection.receive().expect(200, "409 out-of-range")
                   for connection in [self.send("POST", target) for _ in range(6)]]
        applied = [reply for reply in replies if reply.status == 200]
        self.assertEqual(sorted(int(reply.body) for reply in applied), [1, 2, 3, 4])
        # Each Set has given its ETag to the one increment whose result it has stored.
        self.assertEqual(
            sorted((reply.revision(), int(reply.body)) for reply in applied if reply.field("ETag")),
            [(seq, int(self.value(f"k?at={seq}"))) for seq in sorted(
                version["seq"] for version in self.key("GET", "k?history").json()["versions"])])

    def test_a_precondition_makes_a_retry_safe(self):
        reply = None
        for method, query, body in (("POST", "?incr", None), ("PATCH", "?ttl=1h", None),
                                    ("PATCH", "", b'{"a":1}')):
            condition = {"If-Match": reply.field("ETag")} if reply else {"If-None-Match": "*"}
            reply = self.key(method, "k" + query, body, condition).expect(200, 204)
            self.key(method, "k" + query, body, condition).expect("412 precondition-failed")
        self.assertEqual(self.key("GET", "k").revision(), reply.revision())

    def test_a_ttl_is_renewed_and_removed(self):
        about = {"Content-Type": "image/png", "Content-Encoding": "gzip",
                 "Aryavarth-Meta-Author": "Ada", "Repr-Digest": digest_of(b"\xff\0")}
        old = self.key("PUT", "k?ttl=1h", b"\xff\0", about).expect(201)
        new = self.key("PATCH", "k?durability=always", None, {"Aryavarth-TTL": "1d"}).expect(204)
        self.assertGreater(new.revision(), old.revision())
        self.assertGreater(new.field("Aryavarth-Expires"), old.field("Aryavarth-Expires"))
        read = self.key("GET", "k", None, {"Accept-Encoding": "gzip"}).expect(200)
        about.update((name, new.field(name)) for name in ("ETag", "Aryavarth-Expires"))
        self.assertEqual(({name: read.field(name) for name in about}, read.body),
                         (about, b"\xff\0"))
        self.key("PATCH", "k?ttl=none", []).expect(204)
        self.assertIsNone(self.key("HEAD", "k").expect(200).field("Aryavarth-Expires"))

    def test_a_merge_patch_keeps_the_text_of_the_rest(self):
        self.put("k", b'{"z": 0.10, "trial": true, "id": 12345678901234567890, "o": {"a": 1}}')
        self.patch("k", b'{"trial":null}', {"Content-Type": "application/json"}).expect(200)
        self.patch("k", b'{"o":{"a":1E2}}',
                   {"Content-Type": "application/x-www-form-urlencoded"}).expect(200)
        done = self.patch("k?ttl=1h", [b'{"b":', b"1.50}"]).expect(200)
        read = self.key("GET", "k").expect(200)
        self.assertEqual(read.body,
                         b'{"z": 0.10, "id": 12345678901234567890, "o": {"a": 1E2}, "b": 1.50}')
        self.assertIsNotNone(read.field("Aryavarth-Expires"))
        self.assertEqual(*((one.body, one.revision(), one.field("Aryavarth-Expires"))
                           for one in (done, read)))

    def test_the_digest_of_a_patch_is_verified(self):
        self.put("k", b"{}")
        digest = {"Content-Digest": digest_of(b'{"a":1}')}
        self.key("PATCH", "k", b'{"a":2}', digest).expect("400 digest-mismatch")
        self.key("PATCH", "k", b'{"a":1}', digest).expect(200)

    def test_attributes_stay_but_not_the_digest_of_other_bytes(self):
        about = {"Content-Type": "application/x-mine", "Aryavarth-Meta-Author": "Ada"}
        for old, query, patch, new in ((b"1", "?incr", None, b"2"),
                                       (b"{}", "", nested(1), nested(1))):
            end = self.key("PUT", "k?ttl=1h", old, {**about, "Repr-Digest": digest_of(old)}).expect(
                201, 204).field("Aryavarth-Expires")
            self.key("PATCH" if patch else "POST", "k" + query, patch).expect(200)
            read = self.key("GET", "k").expect(200)
            wanted = {**about, "Aryavarth-Expires": end, "Repr-Digest": None}
            self.assertEqual({name: read.field(name) for name in wanted}, wanted)
            self.assertEqual(read.body, new)

    def test_any_bytes_are_the_key_of_an_update(self):
        path = "/keys-b64/" + base64.urlsafe_b64encode(self.prefix.encode() + b"../\xff").decode()
        self.ask("POST", path + "?incr=7", None, {"Aryavarth-TTL": "1h"}).expect(200)
        self.assertIsNotNone(self.ask("PATCH", path, b'{"a":1}').expect(200).field(
            "Aryavarth-Expires"))
        self.assertEqual(self.ask("GET", path).expect(200).body, b'{"a":1}')

    def test_feed_history_and_undo_see_ordinary_sets(self):
        good = self.put("k", b"1")
        revisions = []
        for method, query, body, value in (("POST", "?incr", None, "2"),
                                           ("PATCH", "?ttl=1h", None, "2"),
                                           ("PATCH", "", b'{"a":1}', '{"a":1}')):
            revisions.append(self.key(method, "k" + query, body).expect(200, 204).revision())
            line = self.changes(f"after={revisions[-1] - 1}").expect(200).lines()[0]
            self.assertEqual([line[name] for name in ("cmd", "seq", "value", "by")],
                             ["Set", revisions[-1], value, self.author])
        self.assertEqual([(version["cmd"], version["seq"], version["by"])
                          for version in self.key("GET", "k?history").json()["versions"]][::-1],
                         [("Set", seq, self.author) for seq in [good] + revisions])
        self.post_changes(self.changes(f"undo={good}").expect(200).body).expect(200)
        read = self.key("GET", "k").expect(200)
        self.assertEqual((read.body, read.field("Aryavarth-Expires")), (b"1", None))

    def test_a_lock_stays_a_lock(self):
        self.key("PUT", "k?lock&ttl=1h", b"me").expect(200)
        self.key("PATCH", "k.lock?ttl=none").expect(204)
        self.key("PATCH", "k?lock&ttl=1h").expect("400 unknown-parameter")
        self.assertEqual(self.key("PUT", "k?lock", b"you").expect(423).body, b"me")
        # Without a TTL, only the mark makes this value a lock.
        self.key("DELETE", "k?lock").expect(200)

    def test_an_update_needs_the_permission_to_write_its_key(self):
        node = self.topology.node
        key, token = (self.prefix, GETTER) if self.token == ADMIN else (FOREIGN_KEY, self.token)
        node.ask("POST", f"/keys/{key}?incr", token=token).expect("403 not-allowed")
        node.ask("PATCH", f"/keys/{key}?ttl=1", token=token).expect("403 not-allowed")

    def test_no_update_changes_the_placement_map(self):
        target, outcome = f"/keys/{PLACES_KEY}", self.outcome_of("an update of the placement map")
        before = self.topology.node.ask("GET", target)
        self.ask("PATCH", target + "?ttl=1").expect(outcome)
        self.ask("PATCH", target, b'{"a/":null}').expect(outcome)
        if outcome == "403 not-allowed":  # otherwise it would create the key, as a PUT does
            self.ask("POST", target + "?incr").expect(outcome)
        after = self.topology.node.ask("GET", target)
        self.assertEqual((after.status, after.field("ETag")), (before.status, before.field("ETag")))


class Limits(Updating):
    """Limits and wrong requests do not depend on the token, so one token is enough."""
    tokens = (LIMITED,)

    def test_a_counter_is_a_64_bit_integer(self):
        self.put("k", b" 9223372036854775806\n")
        self.assertEqual(self.incr("k").expect(200).body, b"9223372036854775807\n")
        self.incr("k").expect("409 out-of-range")
        self.assertEqual(self.incr("k", f"incr={-2**63}").expect(200).body, b"-1\n")
        self.incr("k", f"incr={-2**63}").expect("409 out-of-range")
        for text in b"", b"1.0", b"%d" % 2**63:
            self.put("k", text)
            self.incr("k").expect("409 not-a-number")

    def test_a_wrong_update_changes_nothing(self):
        revisions = [self.put("json", b"{}"),
                     self.put("packed", gzip.compress(b"{}"), {"Content-Encoding": "gzip"}),
                     self.put("text", b"{")]
        self.key("POST", "k?incr", b"5").expect("400 unexpected-body")
        self.incr("k", "incr=1.5").expect("400 invalid-parameter")
        self.assertEqual(self.key("POST", "k?max=5").expect(405).field("Allow"),
                         "GET, HEAD, PUT, POST, DELETE, OPTIONS, PATCH")
        self.key("PATCH", "k?ttl=1h").expect("404 key-not-found")
        self.patch("k", b"{}").expect("404 key-not-found")
        for body in None, b"[]":
            self.patch("json", body).expect("400 bad-patch")
        refused = self.patch("json", b"[]", {"Content-Type": "application/json-patch+json"})
        self.assertEqual(refused.expect(415).field("Accept-Patch"), MERGE["Content-Type"])
        for name in "packed", "text":
            self.patch(name, b"{}").expect("409 not-json")
        self.assertEqual([entry["seq"] for entry in self.list().json()["keys"]], revisions)

    def test_value_patch_and_result_may_have_one_mib(self):
        self.put("k", b"{}")
        self.patch("k", padded(MIB) + b" ").expect("413 value-too-large")
        expect_equal(self.patch("k", padded(MIB)).expect(200).body, padded(MIB))
        last = self.key("PATCH", "k?ttl=1h").expect(204).revision()
        self.patch("k", b'{"b":1}').expect("413 value-too-large")
        self.assertEqual(self.key("HEAD", "k").revision(), last)
        self.assertEqual(self.patch("k", b'{"a":null}').expect(200).body, b"{}")

    def test_a_longer_value_must_be_put_again(self):
        self.put("k", padded(MIB + 1))
        refused = self.key("PATCH", "k?ttl=1h").expect("413 value-too-large")
        self.assertIn("PUT", refused.json()["detail"])
        self.patch("k", b'{"a":null}').expect("413 value-too-large")
        self.incr("k").expect("409 not-a-number")
        self.key("DELETE", "k").expect(204)

    def test_value_and_patch_may_be_nested_64_deep(self):
        self.put("k", nested(64))
        self.assertEqual(self.patch("k", nested(64)).expect(200).body, nested(64))
        self.patch("k", nested(65)).expect("400 bad-patch")
        self.put("k", nested(65))
        self.patch("k", b"{}").expect("409 not-json")
