# SPDX-License-Identifier: MIT
"""What the tests of suite.py have in common, and all differences between the topologies."""
import itertools
import unittest

import jwt_sign
from nodes import ADMIN, ISSUER, LIMITED, PREFIX

# A JWT with the permissions of LIMITED.
USER, USER_NAME = jwt_sign.token("ann"), ISSUER + ".ann"
USER_LINE = f"{ISSUER} write jwt {PREFIX} keys=100000 value=1G\n"

# The outcome of a request: for the first name that fits, which is "limited token", that of a
# topology, "JWT", or "otherwise". docs/reference/LIMITS.md has the same table for users.
DIFFERENCES = {
    "POST /changes with a backup": {
        "proxy": "409 lives-elsewhere", "JWT": "403 not-allowed", "otherwise": "200"},
    "a time before the keys came": {
        "proxy": "410 past-not-kept", "restored": "410 past-not-kept", "otherwise": "200"},
    "a backup with higher revisions": {"limited token": "200", "otherwise": "200 and a jump"},
    "an export of all keys": {"proxy": "lacks the prefix, and warns", "otherwise": "has it"},
    "a key outside the prefix": {"limited token": "403 not-allowed", "otherwise": "200"},
    "a multi-get inside and outside the prefix": {
        "limited token": "403 not-allowed", "proxy": "409 lives-elsewhere", "otherwise": "200"},
    "an update of the placement map": {
        "limited token": "403 not-allowed", "proxy": "403 not-allowed",
        "otherwise": "404 key-not-found"},
}


class Case(unittest.TestCase):
    """A test has keys of its own: those below `prefix`."""
    numbers = itertools.count()
    sent = set()
    tokens = (ADMIN, LIMITED, USER)

    def __init__(self, name, topology, token):
        super().__init__(name)
        self.topology, self.token = topology, token
        self.author = USER_NAME if token == USER else token
        self.prefix = f"{PREFIX}/{next(self.numbers)}/"

    def __str__(self):
        return f"{self._testMethodName} ({self.topology.name}, as {self.author})"

    def outcome_of(self, request):
        row = DIFFERENCES[request]
        names = ["limited token"] * (self.token != ADMIN) + [self.topology.name]
        names += ["JWT"] * (self.token == USER) + ["otherwise"]
        return next(row[name] for name in names if name in row)

    def send(self, method, target, body=None, headers=None):
        self.sent.add((method, target))
        return self.topology.node.send(method, target, body, headers, self.token)

    def ask(self, method, target, body=None, headers=None):
        self.sent.add((method, target))
        return self.topology.node.ask(method, target, body, headers, self.token)

    def key(self, method, name, body=None, headers=None):
        """NAME is a key below the prefix, and may have a query."""
        return self.ask(method, f"/keys/{self.prefix}{name}", body, headers)

    def put(self, name, value, headers=None):
        """Returns the revision."""
        return self.key("PUT", name, value, headers).expect(201, 204).revision()

    def value(self, name):
        """None: there is no such key."""
        reply = self.key("GET", name).expect(200, "404 key-not-found")
        return reply.body if reply.status == 200 else None

    def list(self, query="", headers=None):
        return self.ask("GET", f"/keys?prefix={self.prefix}&{query}", None, headers).expect(200)

    def names(self, query=""):
        return [entry["key"][len(self.prefix):] for entry in self.list(query).json()["keys"]]

    def values(self):
        return {entry["key"][len(self.prefix):]: entry["value"]
                for entry in self.list("include=value").json()["keys"]}

    def changes(self, query="", headers=None):
        return self.ask("GET", f"/changes?prefix={self.prefix}&{query}", None, headers)

    def post_changes(self, body, query=""):
        return self.ask("POST", "/changes" + query, body)

    def post_backup(self, body):
        """Where the node refuses a backup, it must have changed nothing, and the owner gets it.
        A JWT may restore none, so the token of the file with its permissions does."""
        outcome = self.outcome_of("POST /changes with a backup")
        if outcome == "200":
            return self.post_changes(body)
        before = self.list().body
        self.post_changes(body).expect(outcome)
        self.assertEqual(self.list().body, before)
        return self.topology.owner.ask("POST", "/changes", body,
                                       token=LIMITED if self.token == USER else self.token)
