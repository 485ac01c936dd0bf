# SPDX-License-Identifier: MIT
"""What the keys of random_test.py must have, computed from the documented rules alone."""
import collections
import json
import re

# The clock moves by whole hours, and each TTL ends at a half hour. So the time that the test
# itself takes decides nothing.
HOUR = 3600
MIB = 2**20
INT64 = range(-2**63, 2**63)


def compact(document):
    return json.dumps(document, separators=(",", ":")).encode()


def merged(target, patch):
    """JSON merge patch. A dict keeps the order of its members, as the server must."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for name, member in patch.items():
        if member is None:
            result.pop(name, None)
        else:
            result[name] = merged(result.get(name), member)
    return result


class Value(collections.namedtuple("Value", "body expires author is_lock",
                                   defaults=(None, None, False))):
    """EXPIRES: an offset of the clock, or None. AUTHOR is metadata, or None."""

    def number(self):
        """None: the value is not a counter."""
        is_number = re.fullmatch(b"-?[0-9]+", self.body) and int(self.body) in INT64
        return int(self.body) if is_number else None

    def is_json(self):
        try:
            json.loads(self.body.decode())
        except ValueError:
            return False
        return True


class Model:
    def __init__(self):
        self.values = {}
        self.clock = 0

    def is_live(self, value):
        return value.expires is None or value.expires > self.clock

    def get(self, key):
        return self.values.get(key)

    def put(self, key, value):
        """VALUE None removes the key."""
        if value is None or not self.is_live(value):
            self.values.pop(key, None)
        else:
            self.values[key] = value

    def expiry(self, ttl):
        return None if ttl is None else self.clock + ttl

    # The next three return the outcome of an update of KEY, and the value that KEY then has.

    def incremented(self, key, amount, bound, ttl):
        """The result must be from -BOUND to BOUND, unless that is None."""
        old = self.get(key)
        start = old or Value(b"0", self.expiry(ttl))
        if start.number() is None:
            return "409 not-a-number", old
        result = start.number() + amount
        if result not in (range(-bound, bound + 1) if bound else INT64):
            return "409 out-of-range", old
        return 200, start._replace(body=b"%d" % result)

    def touched(self, key, ttl):
        old = self.get(key)
        if old is None or len(old.body) > MIB:
            return 413 if old else 404, old
        return 204, old._replace(expires=self.expiry(ttl))

    def patched(self, key, patch, ttl):
        old = self.get(key)
        if old is None or len(old.body) > MIB:
            return 413 if old else 404, old
        if not old.is_json():
            return "409 not-json", old
        return 200, old._replace(body=compact(merged(json.loads(old.body), patch)),
                                 expires=self.expiry(ttl) if ttl else old.expires)

    def step_clock(self, seconds):
        """What has expired stays expired, also when the clock goes back."""
        self.clock += seconds
        self.values = {key: value for key, value in self.values.items() if self.is_live(value)}

    def below(self, *prefixes):
        return {key: value for key, value in self.values.items() if key.startswith(prefixes)}

    def restore(self, prefixes, earlier):
        for key in {*self.below(*prefixes), *earlier}:
            self.put(key, earlier.get(key))

    def undo(self, prefix, earlier):
        """Locks stay as they are."""
        for key in {*self.below(prefix), *earlier}:
            if not any(value and value.is_lock for value in (self.get(key), earlier.get(key))):
                self.put(key, earlier.get(key))
