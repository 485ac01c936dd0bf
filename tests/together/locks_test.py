# SPDX-License-Identifier: MIT
"""Promise: locks mean the same in every topology. suite.py runs this."""
from case import Case

ONE, TWO = b'{"ID":"one"}', b'{"ID":"two"}'


class Locks(Case):
    def test_a_lock_has_one_holder(self):
        self.key("PUT", "k?lock&ttl=1h", b"me").expect(200)
        for method, text in ("PUT", b"you"), ("PUT", b"me"), ("DELETE", b"you"):
            self.assertEqual(self.key(method, "k?lock", text).expect(423).body, b"me")
        self.key("DELETE", "k?lock", b"me").expect(200)
        self.key("PUT", "k?lock", b"you").expect(200)

    def test_the_holder_of_an_id_may_ask_again(self):
        for text, status in (ONE, 200), (ONE, 200), (TWO, 423):
            self.key("PUT", "k?lock", text).expect(status)

    def test_only_the_holder_renews(self):
        first = self.key("PUT", "k?lock&ttl=1h", b"me").expect(200).json()
        self.key("PUT", "k?lock&renew&ttl=1d", b"you").expect(423)
        renewed = self.key("PUT", "k?lock&renew&ttl=1d", b"me").expect(200).json()
        self.assertGreater(renewed["expires"], first["expires"])
        self.key("DELETE", "k?lock").expect(200)
        self.key("PUT", "k?lock&renew&ttl=1d", b"me").expect(409)

    def test_a_writer_that_lost_its_lock_is_fenced(self):
        self.key("PUT", "k?lock&fence", TWO).expect(200)
        self.put("k?ID=two&fence", b"new")
        self.key("PUT", "k?ID=one", b"old").expect(409)
        self.key("DELETE", "k?lock&fence", TWO).expect(200)
        self.key("PUT", "k?ID=one&fence", b"old").expect(409)
        self.assertEqual(self.value("k?fence"), b"new")

    def test_increments_and_patches_are_fenced(self):
        self.key("PUT", "k?lock", TWO).expect(200)
        updates = (("POST", "k?incr&", None, 200), ("PATCH", "k?ttl=1h&", None, 204),
                   ("PATCH", "k?", b'{"a":1}', 200))
        for method, target, body, status in updates:
            self.key(method, target + "ID=one", body).expect("409 lock-lost")
            self.key(method, target + "ID=two&fence", body).expect(status)
        self.key("POST", "k?incr&ID=two&fence").expect("409 not-a-number")
        self.key("DELETE", "k?lock", TWO).expect(200)
        for method, target, body, _ in updates:
            self.key(method, target + "ID=two&fence", body).expect("409 lock-lost")
        self.assertEqual(self.key("PATCH", "k?ID=two", b'{"b":2}').expect(200).json(),
                         {"a": 1, "b": 2})

    def test_a_plain_value_is_no_lock(self):
        self.put("Gemfile.lock", b"pinned")
        self.key("DELETE", "Gemfile?lock").expect(409)
        self.assertEqual(self.value("Gemfile.lock"), b"pinned")

    def test_undo_leaves_locks_alone(self):
        self.key("PUT", "released?lock", b"run 1").expect(200)
        good = self.put("k", b"good")
        self.key("DELETE", "released?lock", b"run 1").expect(200)
        self.key("PUT", "held?lock", b"run 2").expect(200)
        self.put("k", b"bad")
        self.post_changes(self.changes(f"undo={good}").expect(200).body).expect(200)
        self.assertEqual({name: self.value(name) for name in self.names()},
                         {"k": b"good", "held.lock": b"run 2"})
