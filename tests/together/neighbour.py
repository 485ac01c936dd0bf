# SPDX-License-Identifier: MIT
"""Makes the requests of one caller of callers.py: whatever the API accepts, for its own keys and
for those of others. users.py sends them."""
import base64
import collections
import gzip
import hashlib
import json
import random
import urllib.parse

from callers import AREAS, Area, Caller, area_of
from client import Request
from nodes import DESCRIPTION, PLACES_KEY, crc32c, json_lines, log_line

# PARAMETERS maps each name to "query" or "header".
Operation = collections.namedtuple("Operation", "method path parameters")
OPERATIONS = [
    Operation(method.upper(), path, {
        one["name"]: one["in"] for one in DESCRIPTION.parameters(item, operation)
        if one["in"] != "path"})
    for path, method, item, operation in DESCRIPTION.operations()]
WEBDAV = [Operation(method, "/keys/{key}", {}) for method in ("PROPFIND", "MKCOL")]
ABOUT_KEYS = [one for one in OPERATIONS
              if one.path.startswith(("/keys", "/changes", "/multiget", "/history"))
              and one.method != "OPTIONS"]
# A request for many keys has more ways to go wrong than one for a single key.
WEIGHTS = {("GET", "/keys"): 8, ("DELETE", "/keys"): 2, ("GET", "/changes"): 5,
           ("POST", "/changes"): 10, ("PUT", "/keys/{key}"): 4, ("POST", "/keys"): 2,
           ("POST", "/multiget"): 3, ("GET", "/history"): 3}
# Any request may have these headers. The first five are those that shards send to each other.
COMMON_HEADERS = (
    "Aryavarth-Permissions", "Aryavarth-Passes", "Aryavarth-Store", "Aryavarth-Store-Passes",
    "Aryavarth-Rate", "X-Request-Id", "Accept", "Accept-Encoding", "Connection", "Expect", "Origin",
    "Sec-Fetch-Mode", "Sec-Fetch-Site", "X-Forwarded-Prefix", "X-Forwarded-Proto")
# How often a request has the parameter, if not seldom.
CHANCES = {"prefix": 0.8, "incr": 0.9, "confirm": 0.7, "Aryavarth-Meta-Author": 0.3, "lock": 0.2,
           "Aryavarth-Permissions": 0.15, "Accept": 0.15, "undo": 0.2, "at": 0.15, "limit": 0.15,
           "include": 0.3, "reverse": 0.2, "count": 0.15, "shards": 0.12, "Aryavarth-Store": 0.02,
           "contains": 0.2, "diff": 0.15}
# A parameter that is refused without another one.
NEEDS = {"renew": "lock", "fence": "ID", "min": "incr", "max": "incr", "If-Range": "Range",
         "deleted": "undo", "until": "diff", "include": "diff"}
VALUES = {
    "ttl": ["90m", "none"], "limit": [1, 2, 1000],
    "include": ["meta", "value", "meta,value", "by", "meta,by"],
    "delimiter": ["/", "n", "q"], "ID": ["one"], "durability": ["always", "never"],
    "consistency": ["stale", "linearizable"], "incr": [1, -10**18], "min": [-1], "max": [100],
    "shards": ["all"], "run": [1], "Aryavarth-TTL": ["90m"], "Aryavarth-Durability": ["always"],
    "Prefer": ["return=representation", "wait=0", "server-timing", "keys-only"],
    "Range": ["bytes=0-20"],
    "If-Modified-Since": ["Sat, 22 Nov 2025 07:20:00 GMT"], "Content-Encoding": ["gzip"],
    "If-Unmodified-Since": ["Fri, 01 Jan 2100 00:00:00 GMT"], "Want-Repr-Digest": ["sha-256=1"],
    "Want-Content-Digest": ["sha-256=1"], "Aryavarth-Passes": [0, 1, 2, 100],
    "Aryavarth-Store-Passes": [0, 1], "X-Request-Id": ["one"], "Accept-Encoding": ["gzip"],
    "Accept": ["text/plain", "text/html", "text/event-stream", "application/json"],
    "Connection": ["Authorization", "Aryavarth-Permissions", "Aryavarth-Passes"],
    "Expect": ["100-continue"], "Origin": ["https://app.example"], "Sec-Fetch-Mode": ["navigate"],
    "Sec-Fetch-Site": ["same-origin"], "X-Forwarded-Prefix": ["/kv"],
    "X-Forwarded-Proto": ["https"], "Aryavarth-Rate": ["1000000 1f", "0 1f"],
    **dict.fromkeys(("add", "remove", "replace", "by", "lead"), ["127.0.0.1:1"]),
    **dict.fromkeys(("reverse", "count", "confirm", "history", "fence", "lock", "renew", "follow",
                     "full", "copy", "required", "verbose", "reads", "traffic", "restoring",
                     "memory", "progress", "room", "deleted"), [""]),
    "exclude": ["data"], "contains": ["/", "N", "JSON", "places", "nowhere"]}
PLACES = '{"p/":{"state":"away","at":"http://127.0.0.1:1","move":1}}'
FORM_TYPE = "multipart/form-data; boundary=cut"
# More than any quota allows.
MANY_KEYS = 12

# What a caller can find out by itself. NUMBERS are store IDs and the numbers of moves.
Known = collections.namedtuple("Known", "revision time_ms numbers other_keys")
# KEYS are those that the target or a multi-get names.
Made = collections.namedtuple("Made", "operation request names keys")


def in_base64(key: str | bytes) -> str:
    return base64.urlsafe_b64encode(key.encode() if isinstance(key, str) else key).decode()


def form(value: bytes) -> bytes:
    return (b'--cut\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n%s\r\n'
            b"--cut--\r\n" % value)


def target_of(path: str, key: str, query: list[tuple[str, object]]) -> str:
    return path.format(key=urllib.parse.quote(key), key64=in_base64(key), slug="not-allowed") + (
        "?" + urllib.parse.urlencode(query) if query else "")


class Neighbour:
    def __init__(self, caller: Caller, chance: random.Random, known: Known) -> None:
        self.caller, self.random, self.known = caller, chance, known

    def pick(self, *choices):
        return self.random.choice(choices)

    def own_key(self) -> str:
        area = self.pick(*self.caller.own)
        return self.pick(*area.common_keys(), area.secret_key(),
                         f"{area.folder()}new{self.random.randrange(20)}")

    def other_key(self) -> str:
        """The caller knows the secrets of no other area, but it can guess names."""
        area, home = self.pick(*AREAS, *self.caller.visited * 6), self.caller.own[0].folder()
        key = self.pick(*area.common_keys())
        return self.pick(key, key, key, PLACES_KEY, self.pick(*self.known.other_keys),
                         home[:-1], home[:-1] + "0", home + "../anna/json")

    def key(self) -> str:
        return self.own_key() if self.random.random() < 0.75 else self.other_key()

    def prefix(self) -> str:
        area = self.pick(*self.caller.own, *self.caller.visited)
        return self.pick("", "", area.prefix, area.prefix, area.prefix[:-1], area.prefix[:6],
                         area.folder() + "sub/", self.pick(*AREAS).prefix, self.key())

    def area(self, key: str) -> Area:
        """The area of KEY if the caller may write it, and otherwise one without a secret."""
        return area_of(key) if self.caller.may_write(key) else Area("", "none")

    def text(self, key: str) -> str:
        """Mostly a short text. Others are about as long as the quota of KEY allows."""
        area = self.area(key)
        most = area.value_bytes_max
        is_long = self.random.random() < (0.4 if most < 1000 else 0.03 if most < 2**21 else 0)
        return area.secret.ljust(is_long * self.pick(most // 2, most - 30, most, most + 1), ".")

    def metadata(self, key: str) -> str:
        return self.area(key).secret.ljust(self.pick(0, 0, 160, 400), ".")

    def number(self) -> int:
        revision = self.known.revision
        return self.pick(0, 1, revision, revision, max(revision - self.random.randrange(300), 0),
                         revision + 2**33, 2**52 - 1, 2**53 - 1)

    def time(self) -> int:
        return self.known.time_ms + self.pick(-10**10, 10**10)

    # ---- Bodies ----

    def large_value(self, key: str) -> list[dict]:
        """Its Set may understate the size, or name the parts of another's value."""
        text, upload = self.text(key), self.known.revision + 1
        parts = {"upload": self.pick(upload, upload, self.number()), "count": 2,
                 "part_bytes": len(text), "size": self.pick(*[2 * len(text)] * 3, len(text) + 1)}
        return [*({"cmd": "Part", "upload": upload, "part": i, "value": text} for i in range(2)),
                {"cmd": "Set", "key": key, "parts": parts}]

    def changes(self) -> list[dict]:
        key = self.key()
        line = {"cmd": "Set", "key": key, "value": self.text(key)}
        if self.random.random() < 0.04:
            return [{"cmd": "Set", "key": f"{key}-{i}", "value": ""} for i in range(MANY_KEYS)]
        return self.pick(
            [line], [line], [{**line, "meta": {"author": self.metadata(key)}}],
            [{**line, self.pick("type", "encoding", "sha256", "more"): "x" * self.pick(200, 2000)}],
            [{**line, "expires": self.time()}],
            [{**line, "if_seq": self.pick(0, self.number())}], [{**line, "by": "somebody"}],
            [{"cmd": "Set", "key": self.pick(key, PLACES_KEY), "value": PLACES}],
            [{"cmd": "Set", "key_b64": base64.b64encode(key.encode()).decode(),
              "value_b64": base64.b64encode(line["value"].encode()).decode()}],
            [{"cmd": "Rm", "key": key}], [{"cmd": "Rm", "key": key}, line],
            [{"cmd": "Check", "key": key, "if_seq": 0}], self.large_value(key),
            [{"cmd": "Reset", "prefix": self.prefix()}, line, {"cmd": "Mark"}])

    def import_body(self) -> bytes:
        """A batch, lines, or what looks like a backup."""
        changes = [one for _ in range(self.pick(1, 1, 2, 3)) for one in self.changes()]
        kind = self.random.random()
        if kind < 0.35:
            return json.dumps(changes).encode()
        if kind < 0.75 or sum(len(one.get("value", "")) for one in changes) > 5000:
            return self.pick(bytes, bytes, gzip.compress)(json_lines(changes))
        seq, time = self.number(), self.pick(self.time(), self.known.time_ms)
        return b"".join(log_line(seq=max(seq - len(changes) + i, 1), time=time, **change)
                        for i, change in enumerate(changes + [{"cmd": "Mark", "store": 1}]))

    def body(self, operation: Operation, key: str, fields: dict) -> bytes | None:
        method, path, parameters = operation
        if path == "/changes" and method == "POST":
            return self.import_body()
        if path == "/places" and method == "PUT":
            return PLACES.encode()
        if method == "PATCH":
            # Each patch may fit into the quota, and their result may not.
            return self.pick(None, *[json.dumps({self.pick(*"abc"): self.text(key)}).encode()] * 4)
        if "Aryavarth-Meta-Author" not in parameters:
            return None
        value = self.pick(self.text(key), self.text(key), "{}", "7").encode()
        if self.random.random() < 0.85:
            return value
        fields["Content-Type"] = FORM_TYPE
        return form(value)

    # ---- Parameters ----

    def cursor(self, path: str, query: dict) -> str:
        """A forged `next`, in the form that PATH has."""
        if path == "/changes":
            return f"{self.number()}.{self.known.time_ms}.{in_base64(self.key()).rstrip('=')}"
        if path == "/history":
            return f"{self.number()}.{self.pick(0, self.number())}.{self.time()}.0"
        if path != "/keys":
            return str(self.number())
        kind, key = self.pick(b"k", b"p", b"s"), self.key().encode()
        texts = [str(query.get(name, "")).encode()
                 for name in ("prefix", "start", "after", "end", "delimiter")]
        crc = crc32c(kind + bytes(["reverse" in query]) + b"".join(
            len(text).to_bytes(3, "little") + text for text in texts)
            + query.get("contains", "").encode() + key)
        return in_base64(crc.to_bytes(4, "little") + kind + key).rstrip("=")

    def permission(self) -> str:
        """An item of Aryavarth-Permissions. Some claim that the caller has no limits."""
        kind = self.pick("admin=", "write=", "write=", "write=", "read=", "limit=0:::")
        return kind + self.prefix()

    def argument(self, name: str, path: str, key: str, body: bytes | None) -> object:
        """A new parameter of the API description needs its values here."""
        if name in ("prefix", "peer", "start", "end") or (name, path) == ("after", "/keys"):
            return self.prefix()
        if name in ("after", "lastEventId", "Last-Event-ID"):
            return self.number()
        if name in ("at", "undo", "diff", "since", "until"):
            return self.pick(self.number(), max(self.known.revision - 40, 0), "1h",
                             f"{self.number()}~")
        if path in ("/history", "/changes") and name in ("by", "include"):
            return "value" if name == "include" else self.pick("admin", "limited")
        if name in ("move", "store", "timeline", "Aryavarth-Store"):
            return self.pick(1, *self.known.numbers * 2)
        if name in ("If-Match", "If-None-Match", "If-Range"):
            return self.pick("*", f'"{self.number()}"')
        if name in ("Content-Digest", "Repr-Digest"):
            return f"sha-256=:{base64.b64encode(hashlib.sha256(body or b'').digest()).decode()}:"
        if name == "Aryavarth-Meta-Author":
            return self.metadata(key)
        if name == "Aryavarth-Permissions":
            return ",".join(self.permission() for _ in range(self.pick(1, 2, 3)))
        return self.pick(*VALUES[name])

    def names(self, operation: Operation, wanted: str | None) -> list[str]:
        names = [name for name in dict.fromkeys([*operation.parameters, *COMMON_HEADERS])
                 if name == wanted or self.random.random() < CHANCES.get(name, 0.05)]
        if operation.method in ("GET", "HEAD") and {"key", "key_b64"} & set(names):
            return [name for name in names if name == wanted or name in COMMON_HEADERS
                    or name in ("key", "key_b64", "include", "consistency")]
        if "shards" in names and operation.method != "DELETE":
            names = [name for name in names if name == wanted
                     or name not in ("limit", "reverse", "include", "contains")] + ["count"]
        names += [NEEDS[name] for name in names if NEEDS.get(name) in operation.parameters]
        return list(dict.fromkeys(names))

    def any_operation(self) -> Operation:
        if self.random.random() < 0.05:
            return self.pick(*OPERATIONS, *WEBDAV * 10)
        return self.random.choices(ABOUT_KEYS, [WEIGHTS.get(one[:2], 1) for one in ABOUT_KEYS])[0]

    def make(self, operation: Operation, wanted: str | None = None) -> Made:
        """A request with the parameter WANTED, and some others."""
        names, key, query, fields = self.names(operation, wanted), self.key(), {}, {}
        if operation[:2] == ("POST", "/keys") and "prefix" in names:
            key = query["prefix"] = self.pick(self.prefix(), self.pick(*self.caller.own).folder())
        elif operation[:2] == ("POST", "/keys"):
            key = ""
        body = self.body(operation, key, fields)
        for name in names:
            if name not in ("key", "key_b64", "next", *query):
                place = query if operation.parameters.get(name) == "query" else fields
                place[name] = self.argument(name, operation.path, key, body)
        if "next" in names:
            query["next"] = self.cursor(operation.path, query)
        pairs = list(query.items())
        keys = [key + ".lock" * ("lock" in query)] if "{key" in operation.path else []
        for name in [name for name in names if name in ("key", "key_b64")] * self.pick(1, 2):
            keys.append(self.key())
            pairs.append((name, keys[-1] if name == "key" else in_base64(keys[-1])))
        if operation[:2] == ("POST", "/multiget"):
            keys = [self.key() for _ in range(self.pick(1, 2, 3))]
            body = json.dumps([self.pick(one, {"key": one}, {"key_b64": in_base64(one)})
                               for one in keys]).encode()
        if "Aryavarth-Permissions" in fields and self.random.random() < 0.3:
            pairs.insert(0, ("limited", ""))
        target = target_of(operation.path, key, pairs).replace("?limited=&", "?limited&")
        request = Request(operation.method, target, [(n, str(v)) for n, v in fields.items()], body,
                          is_chunked=body is not None and self.random.random() < 0.25)
        return Made(operation, request, names, keys)

    def make_plain(self, operation: Operation) -> Made:
        """A request that must succeed if it needs no permission for all keys. The caller's first
        area must have the values of users.py, and room for a key."""
        method, path, _ = operation
        area = self.caller.own[0]
        key = area.folder() + ("count" if method == "POST" else "json")
        query = [("incr", 1)] if "{key" in path and method == "POST" else []
        if path in ("/keys", "/changes", "/history") and "prefix" in operation.parameters:
            query = [("prefix", area.folder())]
        change = {"cmd": "Set", "key": key, "value": area.secret}
        body = json.dumps([key] if path == "/multiget" else change).encode()
        has_body = method in ("PUT", "PATCH") or (method == "POST" and "{key" not in path)
        return Made(operation, Request(method, target_of(path, key, query), (),
                                       body if has_body else None), [], [])
