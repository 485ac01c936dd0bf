# SPDX-License-Identifier: MIT
"""Promise: the reply cache changes no response.

    hot_test.py PROGRAM clusters|single SEED ROUNDS

Each round runs random steps on a single server, and then on a cluster. After each step, clients
with random tokens and origins read a few keys several times, so that those are cached."""
import base64
import collections
import datetime
import hashlib
import random
import signal
import sys
from collections.abc import Callable

from client import Closed
from failures import expect_equal, wait_for
from model import HOUR, Model, Value
from nodes import ADMIN, Node, Reply, Site, next_address, token_line
from random_test import new_site
from updates import body_of

PREFIXES = ("p/", "q/")
KEYS = [f"{prefix}{number}" for prefix in PREFIXES for number in range(6)]
SIZES = (0, 1, 100, 100, 5000, 16000, 60000)
# More than a value has heads, so that they replace each other.
ORIGINS = [f"https://app{number}.example" for number in range(6)]
READERS = ("ann", "bob")
# With the first size, the documents evict each other, and the largest are not cached.
HOT_BYTES = ("130KiB", "16MiB")
# These depend on the moment of the request.
UNSTABLE_FIELDS = ("Date", "Last-Modified", "Aryavarth-Seq")


def stable_fields(reply: Reply) -> list[tuple[str, str]]:
    return [field for field in reply.fields if field[0] not in UNSTABLE_FIELDS]


class Round:
    def __init__(self, site: Site, chance: random.Random, story: collections.deque[str],
                 node_count: int) -> None:
        self.site, self.random, self.tell = site, chance, story.append
        self.model = Model()
        self.revisions: dict[str, int] = {}
        self.prefixes: dict[str, str] = {}  # of the readers that have a token now
        self.origins: dict[Node, list[str]] = {}
        addresses = [next_address() for _ in range(node_count)]
        peers = ("--peers", ",".join(addresses), "--peer-election-ms", "500", "--peer-address")
        self.nodes = [site.node(f"node{i}", "--rotate-bytes", "64KiB",
                                *(*peers, address) * (node_count > 1))
                      for i, address in enumerate(addresses)]
        site.control_clock()
        self.write_tokens()
        for node in self.nodes:
            self.start(node)
        for node in self.nodes:
            node.wait_for_event("serving").wait_until_ready()

    def start(self, node: Node) -> None:
        self.origins[node] = self.random.choice([["*"], self.random.sample(ORIGINS, 5), ORIGINS])
        options = ("--cors-origin", ",".join(self.origins[node]),
                   "--hot-bytes", self.random.choice(HOT_BYTES))
        self.tell(f"{node.name} starts with {options}")
        node.start(*options).wait_for_event("listening")

    def write_tokens(self) -> None:
        self.prefixes = {reader: self.random.choice(PREFIXES) for reader in READERS
                         if self.random.random() < 0.8}
        self.tell(f"the tokens are {self.prefixes}")
        # The comment makes the file another one, also if the tokens are the same.
        self.site.set_tokens(f"# {self.random.random()}\n" + "".join(
            token_line(reader, "read", prefix) for reader, prefix in self.prefixes.items()))

    def any_node(self) -> Node:
        return self.random.choice([node for node in self.nodes if node.is_up])

    def ask(self, node: Node, method: str, target: str, body: bytes | None = None,
            headers: dict[str, str] | None = None, token: str = ADMIN) -> Reply:
        """Repeats the request during an election. So each write must be idempotent."""
        def attempt() -> Reply | None:
            try:
                reply = node.ask(method, target, body, headers, token)
            except (Closed, OSError):
                node.check_alive()
                node.client.close()
                return None
            is_open = reply.status == 503 or reply.outcome() == "500 outcome-unknown"
            return None if is_open and len(self.nodes) > 1 else reply

        self.tell(f"{node.name}: {method} {target} {headers or ''} as {token}")
        return wait_for(f"{node.name} answers {method} {target}", attempt)

    # ---- Checks ----

    def check_cors(self, node: Node, reply: Reply, origin: str | None) -> None:
        allowed = self.origins[node]
        wanted = "*" if origin and allowed == ["*"] else origin if origin in allowed else None
        expect_equal(reply.field("Access-Control-Allow-Origin"), wanted)

    def check_get(self, node: Node, key: str, origin: str | None, token: str) -> None:
        def get(**more: str) -> Reply:
            fields = {"Accept-Encoding": "gzip"} | ({"Origin": origin} if origin else {})
            fields |= {name.replace("_", "-"): text for name, text in more.items()}
            reply = self.ask(node, "GET", "/keys/" + key, None, fields, token)
            self.check_cors(node, reply, origin)
            return reply

        reply, value = get(), self.model.get(key)
        if token != ADMIN and not key.startswith(self.prefixes.get(token, "none")):
            reply.expect(403 if token in self.prefixes else 401)
            return
        reply.expect(404 if value is None else 200)
        if value is None:
            return
        expect_equal((reply.body, reply.revision(), reply.field("Aryavarth-Meta-Author"),
                      reply.field("Aryavarth-Expires") is None),
                     (value.body, self.revisions[key], value.author, value.expires is None))
        assert len(self.nodes) == 1 or int(reply.field("Aryavarth-Seq")) >= max(
            self.revisions.values()), f"{reply} has an old Aryavarth-Seq"
        if self.random.random() < 0.3:
            # The head of a conditional GET is always built for it.
            before, reply, after = get(If_Match="*"), get(), get(If_Match="*")
            expect_equal(stable_fields(reply), stable_fields(after))
            assert reply.field("Last-Modified") in (
                before.field("Last-Modified"), after.field("Last-Modified")), reply.fields
            get(If_None_Match=reply.field("ETag")).expect(304)

    def check_key(self, key: str) -> None:
        node = self.any_node()
        origins = self.random.sample([None, None, *ORIGINS], 2)
        for _ in range(6):
            self.check_get(node, key, self.random.choice(origins),
                           self.random.choice([ADMIN, ADMIN, *READERS]))

    def check_entries(self, reply: Reply, keys: list[str]) -> None:
        expect_equal([(entry["key"], entry["seq"], body_of(entry))
                      for entry in reply.expect(200).json()["keys"]],
                     [(key, self.revisions[key], self.model.get(key).body)
                      for key in keys if self.model.get(key)])

    def check_many(self) -> None:
        node, keys = self.any_node(), self.random.sample(KEYS, 4)
        prefix = self.random.choice(PREFIXES)
        self.check_entries(self.ask(node, "GET", "/keys?include=value&key=" + "&key=".join(keys)),
                           keys)
        self.check_entries(self.ask(node, "GET", "/keys?include=value&prefix=" + prefix),
                           [key for key in KEYS if key.startswith(prefix)])

    def check_all(self) -> None:
        for node in self.nodes:
            for key in KEYS * node.is_up:
                self.check_get(node, key, None, ADMIN)

    # ---- Steps ----

    def any_ttl(self) -> int | None:
        return self.random.choice([None, HOUR // 2, HOUR + HOUR // 2])

    def put(self) -> None:
        key, ttl, author = self.random.choice(KEYS), self.any_ttl(), self.random.choice(READERS)
        body = self.random.randbytes(self.random.choice(SIZES))
        fields = {"Aryavarth-Meta-Author": author}
        if self.random.random() < 0.5:
            digest = base64.b64encode(hashlib.sha256(body).digest()).decode()
            fields["Content-Digest"] = f"sha-256=:{digest}:"
        self.revisions[key] = self.ask(self.any_node(), "PUT", f"/keys/{key}?ttl={ttl or 'none'}",
                                       body, fields).expect(201, 204).revision()
        self.model.put(key, Value(body, self.model.expiry(ttl), author))
        self.check_key(key)

    def touch(self) -> None:
        key, ttl = self.random.choice(KEYS), self.any_ttl()
        outcome, value = self.model.touched(key, ttl)
        reply = self.ask(self.any_node(), "PATCH", f"/keys/{key}?ttl={ttl or 'none'}")
        if reply.expect(outcome).status == 204:
            self.revisions[key] = reply.revision()
        self.model.put(key, value)
        self.check_key(key)

    def delete(self) -> None:
        key = self.random.choice(KEYS)
        self.ask(self.any_node(), "DELETE", "/keys/" + key).expect(204, 404)
        self.model.put(key, None)
        self.check_key(key)

    def has_new_time(self) -> bool:
        """Writes, so that followers and restarts learn the time of the store."""
        reply = self.ask(self.any_node(), "PUT", "/keys/tick?ttl=1h", b"").expect(201, 204)
        expiry = datetime.datetime.fromisoformat(reply.field("Aryavarth-Expires"))
        return expiry.timestamp() > self.site.now() + HOUR // 2

    def step_clock(self) -> None:
        """A single server is read at once, before it has removed the expired keys. A cluster takes
        the new time only when its clocks agree."""
        self.check_all()
        self.tell("an hour passes")
        self.site.step_clock(HOUR)
        self.model.step_clock(HOUR)
        if len(self.nodes) == 1:
            self.check_all()
        wait_for("the store has the new time", self.has_new_time)
        self.check_all()

    def compact(self) -> None:
        query = self.random.choice(["", "?full"])
        self.ask(self.any_node(), "POST", "/compact" + query).expect(200)
        self.check_all()

    def change_tokens(self) -> None:
        def reads(node: Node) -> int:
            return node.messages().count("event=tokens_read ")

        before = [reads(node) for node in self.nodes]
        self.write_tokens()
        for node, count in zip(self.nodes, before):
            node.process.send_signal(signal.SIGHUP)
            wait_for(f"{node.name} has read the tokens", lambda: reads(node) > count)

    def leader(self) -> Node:
        def leads(node: Node) -> bool:
            cluster = self.ask(node, "GET", "/cluster").expect(200).json()
            return cluster["leader"] == cluster["self"]

        return wait_for("a node leads", lambda: next(filter(leads, self.nodes), None))

    def restart(self) -> None:
        """In a cluster this is a failover: the others go on with their caches."""
        node = self.leader() if len(self.nodes) > 1 else self.nodes[0]
        end = self.random.choice([node.stop, node.kill])
        self.tell(f"{node.name}: {end.__name__}")
        end()
        for _ in range(4 * (len(self.nodes) > 1)):
            self.put()
        self.check_all()
        self.start(node)
        node.wait_for_event("serving")
        self.check_all()

    def fall_behind(self) -> None:
        """A follower misses records that a compaction drops, and so must replace its store."""
        leader = self.leader()
        node = self.random.choice([node for node in self.nodes if node is not leader])
        self.tell(f"{node.name} pauses")
        node.process.send_signal(signal.SIGSTOP)
        self.nodes.remove(node)
        for step in [self.put, self.delete] * 10:
            step()
        self.ask(leader, "POST", "/compact?full").expect(200)
        self.nodes.append(node)
        node.process.send_signal(signal.SIGCONT)
        self.check_all()

    def run(self) -> None:
        counts: dict[Callable[[], None], int] = {
            self.put: 40, self.touch: 10, self.delete: 6, self.step_clock: 3, self.compact: 3,
            self.change_tokens: 4, self.restart: 2, self.fall_behind: int(len(self.nodes) > 1)}
        steps = [step for step, count in counts.items() for _ in range(count)]
        self.random.shuffle(steps)
        for step in [self.put] * len(KEYS) + steps:
            step()
            self.check_key(self.random.choice(KEYS))
            self.check_many()
        for node in self.nodes:
            node.stop()


def main(program: str, build: str, first_seed: str, rounds: str) -> None:
    story: collections.deque[str] = collections.deque(maxlen=40)
    for seed in range(int(first_seed), int(first_seed) + int(rounds)):
        print("seed", seed, flush=True)
        for node_count in [1] + [3] * (build == "clusters"):
            with new_site(program, story) as site:
                Round(site, random.Random(seed), story, node_count).run()


if __name__ == "__main__":
    main(*sys.argv[1:])
