# SPDX-License-Identifier: MIT
"""The second client of random_test.py. Its token is for one prefix, and it sends whatever the API
accepts, for its own keys and for those of others."""
import base64
import json
import urllib.parse

from nodes import DESCRIPTION, LIMITED, PLACES_KEY, PREFIX, json_lines, log_line

# Only the keys and values of the first client have this in them.
SECRET = "private"
OPERATIONS = [
    (method.upper(), path, [parameter["name"] for parameter in DESCRIPTION.parameters(item, one)
                            if parameter["in"] == "query"])
    for path, method, item, one in DESCRIPTION.operations()
    if method not in ("head", "options") and ("{slug}" not in path and "." not in path)]
ABOUT_KEYS = [one for one in OPERATIONS if one[1].startswith(("/keys", "/changes"))]
PLACES = '{"p/":{"state":"away","at":"http://127.0.0.1:1","move":1}}'
# How often a request has the parameter, if not seldom.
CHANCES = {"prefix": 0.7, "incr": 0.9, "ttl": 0.4, "follow": 0, "key": 0, "key_b64": 0}


def is_own(key):
    return key.startswith(PREFIX) and key != PLACES_KEY


def in_base64(key):
    return base64.urlsafe_b64encode(key.encode()).decode()


class Neighbour:
    def __init__(self, site, random, other_keys):
        self.site, self.random, self.other_keys = site, random, other_keys

    def key(self):
        return self.random.choice([f"{PREFIX}/1", f"{PREFIX}/2", f"{PREFIX}/1.lock", PREFIX,
                                   PLACES_KEY, self.random.choice(self.other_keys)])

    def number(self, revision):
        return self.random.choice([0, 1, revision, revision + 2**33, 2**52 - 1, 2**53 - 1])

    def time(self):
        return int(self.site.now() + self.random.choice([0, 0, -10**7, 10**7])) * 1000

    def change(self):
        key = self.key()
        return self.random.choice([
            {"cmd": "Set", "key": self.random.choice([key, PLACES_KEY]), "value": PLACES},
            {"cmd": "Set", "key": key, "expires": self.time(), "value": "v"},
            {"cmd": "Rm", "key": key},
            {"cmd": "Check", "key": key, "if_seq": 0},
            {"cmd": "Reset", "prefix": self.random.choice(["", PREFIX, PREFIX + "/", "p/"])}])

    def changes(self, revision):
        """A batch, lines, or what looks like a backup."""
        changes = [self.change() for _ in range(self.random.choice([1, 1, 2, 3]))]
        seq, time = self.number(revision), self.time()
        backup = [log_line(seq=max(seq - len(changes) + i, 1), time=time, **change)
                  for i, change in enumerate(changes + [{"cmd": "Mark", "store": 1}])]
        return self.random.choice([json.dumps(changes).encode(), json_lines(changes),
                                   b"".join(backup), b"".join(backup)])

    def argument(self, name, revision):
        if name in ("prefix", "start", "end"):
            return self.random.choice(["", PREFIX, PREFIX + "/", "p/", self.key()])
        if name in ("after", "at", "undo", "move", "store", "lastEventId"):
            return self.random.choice([self.number(revision), "1h"])
        return {"ttl": "1h", "limit": 2, "include": "meta,value", "delimiter": "/", "ID": "one",
                "durability": "always", "consistency": "stale", "min": -1, "max": 1}.get(name, "")

    def multi_get(self):
        keys = [self.key() for _ in range(self.random.choice([1, 2, 3]))]
        query = [self.random.choice([("key", key), ("key_b64", in_base64(key))]) for key in keys]
        return "GET", "/keys?include=value&" + urllib.parse.urlencode(query), None, keys

    def body(self, method, path, revision):
        if path == "/changes" and method == "POST":
            return self.changes(revision)
        if method == "PATCH":
            return self.random.choice([None, PLACES.encode()])
        is_increment = method == "POST" and "{key" in path
        return PLACES.encode() if method in ("PUT", "POST") and not is_increment else None

    def request(self, revision):
        """Method, target, body, and the keys that the target names. Streams are left out, because
        they do not end."""
        kind = self.random.random()
        if kind < 0.1:
            return self.multi_get()
        if kind < 0.45:
            method, path, names = "POST", "/changes", ["move"]
        else:
            method, path, names = self.random.choice(self.random.choice([OPERATIONS, ABOUT_KEYS]))
        key = self.key()
        target = path.format(key=urllib.parse.quote(key), key64=in_base64(key))
        query = {name: self.argument(name, revision) for name in names
                 if self.random.random() < CHANCES.get(name, 0.15)}
        keys = [key + ".lock" * ("lock" in query)] if "{key" in path else []
        return (method, f"{target}?{urllib.parse.urlencode(query)}",
                self.body(method, path, revision), keys)

    def act(self, node, nodes, tell):
        """Sends some requests to NODE. They must change nothing at NODES that others depend on, and
        show nothing of others. The caller checks the values."""
        before = [(one.revision(), one.ask("GET", "/places").body) for one in nodes]
        for _ in range(14):
            method, target, body, keys = self.request(node.revision())
            tell(f"limited: {method} {target} {body}")
            reply = node.ask(method, target, body, token=LIMITED)
            assert reply.status < 500, f"{reply} gives {reply.body}"
            # Even a 404 or a 409 would tell something about a value.
            if not all(map(is_own, keys)):
                reply.expect(400, 403, 405)
            # A refusal may repeat what the request has named.
            assert SECRET.encode() not in reply.body or reply.status >= 400, \
                f"{reply} shows {reply.body[:400]}"
        for one, (revision, places) in zip(nodes, before):
            assert one.revision() - revision < 1000, f"the revisions of {one.name} have jumped"
            assert one.ask("GET", "/places").body == places, f"{one.name} has other places"
