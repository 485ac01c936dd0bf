# SPDX-License-Identifier: MIT
"""The requests of users with JWTs. Each user is the only writer of its keys, and checks every
response against its model of them."""
import collections
import contextlib
import json
import queue
import random
import threading
import zlib

import jwt_sign
from contained import FULL, MIB, Caller, Refused, Unknown, retry
from failures import expect_equal
from nodes import ISSUER, json_lines

USER_LINES = f"{ISSUER} write jwt users/{{sub}}/ value=2M\n{ISSUER} read jwt shared/\n"
SHARED_KEY, SHARED_VALUE = "/keys/shared/large", bytes(range(251)) * 5000
PAUSE_SECONDS_MAX = 4

# A history query may read a whole segment, and all wait for one thread. Many would take minutes.
history_turn = threading.Lock()


def compact_json(value):
    return json.dumps(value, separators=(",", ":")).encode()


def fingerprint(value):
    return value and (value[:24], len(value), zlib.crc32(value))


class Register:
    """The model of a key. None stands for a missing key."""

    def __init__(self, key, is_cache):
        self.key, self.path, self.is_cache = key, "/keys/" + key, is_cache
        self.value = None
        self.pending = []  # of writes with an unknown outcome, each of which may take effect once

    def observe(self, value):
        found = fingerprint(value)
        if found != self.value and not (value is None and self.is_cache):
            assert found in self.pending, \
                f"{self.key} has {found}, not {self.value} or one of {self.pending}"
            self.pending.remove(found)
        self.value = found

    def store(self, value):
        self.value = fingerprint(value)

    @contextlib.contextmanager
    def writing(self, value, doubtful=Unknown):
        try:
            yield
        except doubtful:
            self.pending.append(fingerprint(value))
            raise


class User(Caller):
    def __init__(self, nodes, seed, number, is_cache):
        # The choice of nodes follows the timing, so it must not use up the numbers of `choices`.
        super().__init__(nodes, random.Random(f"{seed} {number} nodes"))
        self.choices = random.Random(f"{seed} {number}")
        self.name, self.prefix, self.is_cache = str(number), f"users/{number}/", is_cache
        self.registers = [Register(self.prefix + name, is_cache) for name in
                          ("small", "large", "spare", "brief", "document", "pair/1", "pair/2")]
        self.small, self.large, self.spare, self.brief, self.document, *self.pair = self.registers
        self.members = dict.fromkeys(map(str, range(40000 if number % 20 == 0 else 100)), 1)
        self.count = self.unknown_increments = self.serial = 0
        self.orders = queue.Queue()  # kinds of request to send without a pause
        self.successes, self.refusals = collections.Counter(), collections.Counter()
        self.sign_in()

    def sign_in(self):
        self.token = jwt_sign.token(self.name, {"jti": self.new_value(500).decode()})

    def new_value(self, size=30):
        self.serial += 1
        return f"{self.name}-{self.serial}".encode().ljust(size, b".")

    def first_lines(self):
        """Returns an import that creates the user's keys."""
        values = {self.prefix + "n": "0"}
        for register in self.registers:
            value = compact_json(self.members) if register is self.document else b"first"
            register.store(value)
            values[register.key] = value.decode()
        return json_lines({"cmd": "Set", "key": key, "value": values[key]} for key in values)

    def check_keys(self):
        for register in self.registers:
            retry("a GET", lambda: self.read(register))
        self.close()

    def step(self):
        kind, = self.choices.choices(list(WEIGHTS), WEIGHTS.values())
        try:
            order = self.orders.get(timeout=self.choices.uniform(0, PAUSE_SECONDS_MAX))
        except queue.Empty:
            self.attempt(kind)
        else:
            self.attempt(order)
            self.orders.task_done()

    def attempt(self, kind):
        try:
            kind(self)
            self.successes[kind] += 1
        except Refused as refusal:
            self.refusals[str(refusal)] += 1

    def read(self, register):
        reply = self.ask("GET", register.path).expect(200, 404)
        register.observe(reply.body if reply.status == 200 else None)

    def write(self, register, value, query="", headers=None):
        with register.writing(value):
            reply = self.ask("PUT", register.path + query, value, headers)
        reply.expect(201, 204, *[412] * bool(headers), *[FULL] * (not self.is_cache))
        if reply.status in (201, 507):
            register.observe(None)
        if reply.status in (201, 204):
            register.store(value)
        return reply

    def get(self):
        self.read(self.choices.choice(self.registers))

    def put(self):
        value = self.new_value(self.choices.choice([30, 1000, 30000]))
        query = self.choices.choice(["", "?ttl=1d"])
        return value, self.write(self.small, value, query).revision()

    def upload(self):
        size, = self.choices.choices([60000, 300000, MIB, MIB + 1], [4, 2, 1, 1])
        self.write(self.large, self.new_value(size))

    def download(self):
        reply = self.ask("GET", SHARED_KEY).expect(200, *[404] * self.is_cache)
        assert reply.status == 404 or reply.body == SHARED_VALUE, reply

    def compare_and_swap(self):
        condition = {"If-Match": f'"{self.put()[1]}"'}
        reply = self.write(self.small, self.new_value(), "", condition)
        assert reply.status == 204 or self.small.pending or self.is_cache, reply
        self.write(self.small, self.new_value(), "", condition).expect(412)

    def recreate(self):
        with self.spare.writing(None):
            if self.ask("DELETE", self.spare.path).expect(204, 404).status == 404:
                self.spare.observe(None)
        self.spare.store(None)
        self.write(self.spare, self.new_value())

    def expire(self):
        try:
            self.write(self.brief, self.new_value(), "?ttl=1")
        finally:
            self.brief.pending.append(None)

    def generate_key(self):
        target = f"/keys?prefix={self.prefix}queue/"
        created = self.ask("POST", target, b"1").expect(201, *[FULL] * (not self.is_cache))
        self.ask("DELETE", target).expect(200)
        if created.status == 201:
            self.ask("GET", created.field("Location")).expect(404)

    def increment(self):
        try:
            count = int(self.ask("POST", f"/keys/{self.prefix}n?incr", b"").expect(200, 201).body)
        except Unknown:
            self.unknown_increments += 1
            raise
        least = 1 if self.is_cache else self.count + 1
        assert least <= count <= self.count + 1 + self.unknown_increments, (count, self.count)
        self.unknown_increments -= max(0, count - self.count - 1)
        self.count = count

    def patch(self):
        change = {"0": self.new_value().decode()}
        result = compact_json(self.members | change)
        with self.document.writing(result):
            reply = self.ask("PATCH", self.document.path, compact_json(change))
        if reply.expect(200, *[404] * self.is_cache).status == 404:
            self.write(self.document, compact_json(self.members))
        else:
            expect_equal(reply.body, result)
            self.document.store(result)

    def transaction(self):
        value = self.new_value(self.choices.choice([30, 30, 100000]))
        changes = [{"cmd": "Set", "key": one.key, "value": value.decode()} for one in self.pair]
        with self.pair[0].writing(value), self.pair[1].writing(value):
            self.ask("POST", "/changes", compact_json(changes)).expect(200)
        for register in self.pair:
            register.store(value)

    def import_lines(self):
        value = self.new_value(5000)
        line = {"cmd": "Set", "key": self.small.key, "value": value.decode()}
        # An import is not atomic, so a refusal may follow the write.
        with self.small.writing(value, Refused):
            self.ask("POST", "/changes", json_lines([line])).expect(200)
        self.small.store(value)

    def read_pair(self, query):
        page = self.ask("GET", f"/keys?{query}&include=value").expect(200).json()
        values = {entry["key"]: entry["value"].encode() for entry in page["keys"]}
        for register in self.pair:
            if register.key in values or not page.get("next"):
                register.observe(values.get(register.key))
        return set(values.values())

    def multi_get(self):
        values = self.read_pair("&".join("key=" + register.key for register in self.pair))
        assert len(values) <= 1, f"user {self.name} sees half of a transaction"

    def list_values(self):
        self.read_pair(f"prefix={self.prefix}pair/")

    def list_keys(self):
        page = self.ask("GET", "/keys?prefix=shared/batch/&limit=1000").expect(200).json()
        numbers = [int(entry["key"].rpartition("/")[2]) for entry in page["keys"]]
        expect_equal(numbers, sorted(set(numbers)) if self.is_cache else
                     list(range(max(len(numbers), 1))))

    def lock(self):
        path, holder = f"/keys/{self.prefix}job?lock", compact_json({"ID": self.name})
        self.ask("PUT", path + "&ttl=1h", holder).expect(200)
        self.ask("DELETE", path, holder).expect(200)

    def watch(self):
        target = f"/changes?prefix={self.small.key}&after={self.put()[1] - 1}&follow"
        lines = self.ask("GET", target).expect(200).lines()
        values = [line["value"].encode() for line in lines if line["cmd"] == "Set"]
        self.small.observe(values[-1] if values else None)

    def long_poll(self):
        headers = {"If-None-Match": f'"{self.put()[1]}"', "Prefer": "wait=1"}
        reply = self.ask("GET", self.small.path, None, headers).expect(200, 304, 404)
        assert reply.status == 304 or self.small.pending or self.is_cache, reply

    def ask_history(self, target):
        """Overwrites a value, whose revision completes TARGET. Returns the value and the reply."""
        if not history_turn.acquire(blocking=False):
            raise Refused("not sent")
        try:
            value, revision = self.put()
            self.put()
            return value, self.ask("GET", f"{target}{revision}").expect(200, *[410] * self.is_cache)
        finally:
            history_turn.release()

    def read_old_value(self):
        value, reply = self.ask_history(self.small.path + "?at=")
        assert reply.status == 410 or reply.body == value, reply

    def plan_undo(self):
        value, reply = self.ask_history(f"/changes?prefix={self.small.key}&undo=")
        assert reply.status == 410 or reply.lines()[0]["value"] == value.decode(), reply

    def leave(self):
        self.abandon(*self.choices.choice([
            ("GET", SHARED_KEY), ("GET", "/changes?prefix=shared/&follow"),
            ("PUT", self.large.path, bytes(MIB // 2), {"Content-Length": MIB})]))

    def reconnect(self):
        self.close()
        self.sign_in()
        self.get()


# The kinds that take much memory.
HEAVY = [User.upload, User.download, User.patch, User.transaction, User.import_lines,
         User.list_keys, User.leave]
LIGHT = [User.compare_and_swap, User.recreate, User.expire, User.generate_key, User.increment,
         User.multi_get, User.list_values, User.lock, User.watch, User.long_poll]
WEIGHTS = {User.get: 30, User.put: 10, User.reconnect: 5, User.read_old_value: 0.1,
           User.plan_undo: 0.1} | dict.fromkeys(HEAVY, 1) | dict.fromkeys(LIGHT, 2)
