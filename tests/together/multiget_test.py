# SPDX-License-Identifier: MIT
"""Promise: a multi-get means the same in every topology. suite.py runs this."""
import base64
import gzip
import json

from case import Case
from nodes import GETTER, LIMITED, PLACES_KEY, PREFIX
from topologies import FOREIGN_KEY

MIB = 2**20


class Getting(Case):
    def target(self, *names):
        return "/keys?" + "&".join(f"key={self.prefix}{name}" for name in names)

    def get(self, names, query="include=value"):
        return self.ask("GET", f"{self.target(*names)}&{query}")

    def post(self, names, query="include=value", headers=None):
        keys = json.dumps([self.prefix + name for name in names])
        return self.ask("POST", f"/multiget?{query}", keys, headers)


class Multiget(Getting):
    def test_a_post_reads_what_a_get_reads(self):
        self.put("a?ttl=1h", b"\xff")
        self.put("b", b"2" * 100_000)
        names, query = ["b", "missing", "a", "b"], "include=meta,value"
        page = self.get(names, query).expect(200).body
        self.assertEqual(self.post(names, query, {"Prefer": "wait=5"}).expect(200).body, page)
        packed = self.post(names, query + "&consistency=stale", {"Accept-Encoding": "gzip"})
        self.assertEqual(gzip.decompress(packed.expect(200).body), page)
        self.ask("OPTIONS", f"/multiget?{query}&consistency=stale").expect(204)

    def test_each_key_of_a_post_needs_the_permission_get_and_the_same_shard(self):
        self.put("k", b"v")
        own = self.topology.node.ask("POST", "/multiget", f'["{self.prefix}k"]', token=GETTER)
        self.assertEqual(len(own.expect(200).json()["keys"]), 1)
        self.ask("POST", "/multiget", json.dumps([self.prefix + "k", FOREIGN_KEY])).expect(
            self.outcome_of("a multi-get inside and outside the prefix"))

    def test_keys_come_as_in_a_list_but_in_the_order_of_the_request(self):
        self.put("a?ttl=1h", b"\xff", {"Aryavarth-Meta-Author": "Ada"})
        self.put("b", b"2")
        self.put("%FF", b"3")
        a, b, odd = self.list("include=meta,value").json()["keys"]
        named = base64.urlsafe_b64encode(self.prefix.encode() + b"\xff").decode()
        page = self.get(["b", "missing", "a", "b"], f"key_b64={named}&include=meta,value")
        self.assertEqual(page.expect(200).json(),
                         {"keys": [b, a, odd], "prefixes": [], "next": None})
        self.assertEqual(self.get(["b"], "consistency=stale").expect(200).json()["keys"],
                         [{name: b[name] for name in ("key", "seq", "size")}])

    def test_an_optimistic_transaction(self):
        self.put("from", b"10")
        self.put("rate", b"3")
        seqs = [entry["seq"] for entry in self.get(["from", "rate", "to"]).json()["keys"]]
        batch = json.dumps([
            {"cmd": "Set", "key": self.prefix + "from", "value": "7", "if_seq": seqs[0]},
            {"cmd": "Check", "key": self.prefix + "rate", "if_seq": seqs[1]},
            {"cmd": "Set", "key": self.prefix + "to", "value": "3", "if_seq": 0}])
        writing = self.topology.owner.send("POST", "/changes", batch, token=self.token)
        self.assertIn([entry["value"] for entry in self.get(["from", "to"]).json()["keys"]],
                      (["10"], ["7", "3"]))
        writing.receive().expect(200)
        self.assertEqual([entry["value"] for entry in self.get(["to", "from"]).json()["keys"]],
                         ["3", "7"])

    def test_each_key_needs_the_permission_get_and_the_same_shard(self):
        self.put("k", b"v")
        node, target = self.topology.node, self.target("k")
        self.assertEqual(len(node.ask("GET", target, token=GETTER).expect(200).json()["keys"]), 1)
        self.ask("GET", f"{target}&key={FOREIGN_KEY}").expect(
            self.outcome_of("a multi-get inside and outside the prefix"))
        self.ask("GET", f"/keys?key={PLACES_KEY}").expect(
            self.outcome_of("a key outside the prefix"))


class Limits(Getting):
    """Limits and wrong requests do not depend on the token, so one token is enough."""
    tokens = (LIMITED,)

    def test_a_multi_get_is_no_list(self):
        for query in f"prefix={self.prefix}", "start=a", "count", "delimiter=/":
            self.get(["k"], query).expect("400 invalid-parameter")

    def test_a_request_may_name_1000_keys(self):
        self.put("k", b"v")
        others = "&".join([f"key={PREFIX}/"] * 999)
        self.assertEqual(len(self.get(["k"], others).expect(200).json()["keys"]), 1)
        self.get(["k", "k"], others).expect("400 invalid-parameter")

    def test_a_post_may_name_1000_keys_in_2_mib(self):
        self.put("k", b"v")
        names = [f"{number:0900}" for number in range(999)] + ["k"]
        self.post([*names, "k"]).expect("400 invalid-parameter")
        body = json.dumps([self.prefix + name for name in names]).ljust(2 * MIB)
        self.assertEqual(len(self.ask("POST", "/multiget", body).expect(200).json()["keys"]), 1)
        self.ask("POST", "/multiget", body + " ").expect("413 value-too-large")

    def test_a_response_is_one_page(self):
        self.put("small", b"v")
        self.put("full", b"v" * MIB)
        self.put("large", b"v" * (MIB + 1))
        entries = self.get(["large", "small", "full"]).expect(200).json()["keys"]
        self.assertEqual([(entry["size"], len(entry.get("value", ""))) for entry in entries],
                         [(MIB + 1, 0), (1, 1), (MIB, MIB)])
        self.get(["full", "small"]).expect("413 response-too-large")
        self.post(["full", "small"]).expect("413 response-too-large")
        self.ask("DELETE", "/keys?prefix=" + self.prefix).expect(200)
