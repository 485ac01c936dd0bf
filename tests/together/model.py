# SPDX-License-Identifier: MIT
"""What the keys of random_test.py must have, computed from the documented rules alone."""
import collections

# The clock moves by whole hours, and each TTL ends at a half hour. So the time that the test
# itself takes decides nothing.
HOUR = 3600

# EXPIRES: an offset of the clock, or None. AUTHOR is metadata, or None.
Value = collections.namedtuple("Value", "body expires author is_lock", defaults=(None, None, False))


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
