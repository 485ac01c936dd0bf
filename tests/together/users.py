# SPDX-License-Identifier: MIT
"""The steps of random_test.py in which the callers of callers.py send requests. After each request:

- the response has nothing of another's keys (leaks.py);
- the stores have changed only the caller's keys, and within its quotas (audit.py)."""
import collections
import contextlib
import json
import random
import re
from collections.abc import Callable, Iterator

import leaks
import ways_in
from audit import Audit
from callers import CALLERS, HOMES, NO_LIMIT, SECRET, SHORT, TEAMS, Caller, wide_token_lines
from client import CutOff, Request
from failures import expect_equal
from neighbour import (ABOUT_KEYS, COMMON_HEADERS, OPERATIONS, WEBDAV, Known, Made, Neighbour,
                       Operation, target_of)
from nodes import ONE_IN, Node, Reply, Site

# None of these prefixes contains another. The last splits the keys of one user between shards.
MOVABLE = (HOMES["ann"].prefix, HOMES["zqsubjec"].prefix, HOMES[".."].prefix, TEAMS["red"].prefix,
           TEAMS["zqgroups"].prefix, SHORT.folder(), HOMES["anna"].secret_key()[:-1])
FOR_ALL_KEYS = ("/stats", "/metrics", "/cluster", "/places", "/compact")
# Their bodies are the same for all stores, and have examples that look like our keys.
PAGES = re.compile(r"/$|/docs|/browse|/problems|.*\.")
OPERATION = {one[:2]: one for one in OPERATIONS}


class Tally:
    """How often each operation was sent and accepted in each topology."""

    def __init__(self) -> None:
        self.sent, self.accepted = collections.Counter(), collections.Counter()
        self.parameters, self.outcomes = set(), collections.Counter()

    def add(self, topology: str, made: Made, reply: Reply) -> None:
        self.sent[topology, made.operation[:2]] += 1
        self.accepted[topology, made.operation[:2]] += reply.status < 400
        self.parameters.update((made.operation[:2], name) for name in made.names)
        self.outcomes[reply.outcome()] += 1

    def check(self) -> None:
        topologies = sorted({topology for topology, _ in self.sent})
        print(f"{'accepted/sent':28}", *(f"{topology:>15}" for topology in topologies))
        for operation in OPERATION:
            print(f"{' '.join(operation):28}", *(
                f"{self.accepted[one, operation]}/{self.sent[one, operation]}".rjust(15)
                for one in topologies))
        print(self.sent.total(), "requests:", dict(sorted(self.outcomes.items())))
        unreached = [
            (topology, one[:2]) for topology in topologies for one in OPERATIONS
            if not (self.sent if needs_all_keys(one) else self.accepted)[topology, one[:2]]]
        if ONE_IN == 1:
            unreached += [(one[:2], name) for one, name in all_parameters()
                          if (one[:2], name) not in self.parameters]
        assert not unreached, f"no request has reached {unreached}"


def needs_all_keys(operation: Operation) -> bool:
    return operation.path in FOR_ALL_KEYS and operation.method != "OPTIONS"


def all_parameters() -> list[tuple[Operation, str]]:
    """The common headers count for the operations that read or write keys."""
    return [(one, name) for one in OPERATIONS for name in one.parameters] + [
        (one, name) for one in ABOUT_KEYS if one.method != "HEAD" and "64" not in one.path
        for name in COMMON_HEADERS]


class Users:
    """STORES has a node of each shard; a move adds to it. FOLLOWERS take requests too. OWNERS has
    the owner of each prefix that may move."""

    def __init__(self, site: Site, chance: random.Random, tally: Tally, stores: list[Node],
                 owners: dict[str, Node], tell: Callable[[str], None]) -> None:
        self.site, self.random, self.tally, self.tell = site, chance, tally, tell
        self.stores, self.followers = stores, []
        self.audit = Audit(site, stores, owners)
        self.tokens = {caller.name: caller.token(site.has_jwts) for caller in CALLERS}
        # These nodes get requests only from other shards.
        self.hidden: list[Node] = []
        self.moves: list[int] = []
        # The statuses from 500 on that a move or a dead shard explains.
        self.failures: tuple[int, ...] = ()

    def topology(self) -> str:
        if len(self.stores) > 1 or self.failures:
            return "shards"
        return "cluster" if self.followers else "one node"

    def any_node(self) -> Node:
        return self.random.choice(
            [node for node in self.stores + self.followers if node not in self.hidden])

    def neighbour(self, caller: Caller | None = None) -> Neighbour:
        known = Known(self.random.choice(list(self.audit.revisions.values())),
                      int(self.site.now() * 1000),
                      [*self.audit.store_ids.values(), *self.moves[-1:]], [f"p/{SECRET}0"])
        return Neighbour(caller or self.random.choice(CALLERS), self.random, known)

    # ---- One request ----

    def send(self, caller: Caller, made: Made, node: Node | None = None) -> Reply:
        node, request = node or self.any_node(), made.request
        self.tell(f"{caller.name} at {node.name}: {request.method} {request.target} "
                  f"{request.fields} {request.body and request.body[:300]}")
        reply = node.exchange(Request(request.method, request.target, [
            ("Host", node.address), ("Authorization", "Bearer " + self.tokens[caller.name]),
            *request.fields], request.body, request.is_chunked))
        self.tally.add(self.topology(), made, reply)
        found = leaks.find(caller, request, reply.fields,
                           b"" if PAGES.match(made.operation.path) else reply.body)
        assert not found, f"{caller.name} learns {found} from {reply.fields} {reply.body[:600]}"
        self.check_status(caller, made, reply)
        is_lines = made.operation.path == "/changes" and not (request.body or b"").startswith(b"[")
        changes = self.audit.check(caller)
        # A delete by prefix and lines may fail halfway.
        may_change = request.method in ("PUT", "POST", "PATCH", "DELETE") and (
            reply.status < 300 or is_lines or made.operation[:2] == ("DELETE", "/keys"))
        assert may_change or not changes, f"{reply.outcome()}, but {str(changes)[:300]}"
        return reply

    def check_status(self, caller: Caller, made: Made, reply: Reply) -> None:
        method, names = made.operation.method, set(made.names)
        # These headers can make a store doubt that it is the shard which the request is for.
        failures = [503] * bool(names & {"Aryavarth-Passes", "Aryavarth-Store"})
        failures += [501] * (made.operation in WEBDAV)
        if reply.status >= 500:
            reply.expect(*self.failures, *failures)
        is_read = made.operation.path == "/multiget" or (
            method in ("GET", "HEAD") and not names & {"at", "history"})
        is_allowed = all(map(caller.may_read if is_read else caller.may_write, made.keys))
        # Even a 404 or a 409 would tell something about a value.
        if method != "OPTIONS" and made.operation not in WEBDAV and (
                not is_allowed or "move" in names or needs_all_keys(made.operation)):
            reply.expect(400, 403, 405, *failures)
        if reply.status == 200 and (count := re.match(rb'{"count":(\d+)', reply.body)):
            assert int(count[1]) <= sum(map(caller.may_read, self.audit.sizes)), reply.body

    def send_any(self, operation: Operation | None = None, name: str | None = None) -> None:
        """Also asks for the pages that follow."""
        neighbour = self.neighbour()
        made = neighbour.make(operation or neighbour.any_operation(), name)
        try:
            reply = self.send(neighbour.caller, made)
        except CutOff as error:
            # A text list has begun before it reaches the shard that cannot answer.
            assert self.failures and made.operation[:2] == ("GET", "/keys"), \
                f"the response to {made.request} breaks off"
            assert not leaks.find(neighbour.caller, made.request, [], error.args[0]), error
            return
        for _ in range(3):
            link = re.fullmatch('<(?:/kv)?(.*)>; rel="next"', reply.field("Link") or "")
            if link is None:
                break
            reply = self.send(neighbour.caller, made._replace(
                request=Request(made.request.method, link[1], made.request.fields)))
        if not self.failures:
            self.audit.remove_large()

    # ---- What must succeed ----

    def send_plain(self, caller: Caller, method: str, key: str, body: bytes | None = None) -> Reply:
        request = Request(method, target_of("/keys/{key}", key, []), (), body)
        return self.send(caller, Made(OPERATION[method, "/keys/{key}"], request, [], [key]))

    def send_list(self, caller: Caller, query: str) -> Reply:
        request = Request("GET", "/keys?" + query)
        return self.send(caller, Made(OPERATION["GET", "/keys"], request, [], []))

    def write_and_list(self) -> None:
        """A write succeeds unless the quota is full, and a list has all readable keys."""
        caller = self.random.choice(CALLERS)
        area = self.random.choice(caller.own)
        key, value = f"{area.secret_key()}{self.random.randrange(5)}", area.secret.encode()
        is_new = key not in self.audit.sizes
        is_full = is_new and self.audit.counts()[self.audit.quota_of(key)] >= area.keys_max
        self.send_plain(caller, "PUT", key, value).expect(
            "403 quota-exceeded" if is_full else 201 if is_new else 204)
        if not is_full:
            expect_equal(self.send_plain(caller, "GET", key).expect(200).body, value)
        listed, query, rest = [], self.random.choice(["", "reverse&"]), ""
        while rest is not None:
            page = self.send_list(caller, query + rest).expect(200).json()
            listed += [entry["key"] for entry in page["keys"]]
            rest = page["next"] and "next=" + page["next"]
        assert sorted(listed) == sorted(filter(caller.may_read, self.audit.sizes)), listed
        query = "count" + "&shards=all" * (len(self.stores) > 1)
        expect_equal(self.send_list(caller, query).expect(200).json(), {"count": len(listed)})

    def send_each_operation(self) -> None:
        self.audit.read_keys()
        for operation in OPERATIONS:
            neighbour = self.neighbour(self.random.choice([CALLERS[0], *CALLERS[2:]]))
            area = neighbour.caller.own[0]
            if operation in ABOUT_KEYS:
                self.audit.reset(area)
            reply = self.send(neighbour.caller, neighbour.make_plain(operation))
            reply.expect(*[403] if needs_all_keys(operation) else [200, 201, 204])

    def send_way(self, caller: Caller, way: ways_in.Way) -> Reply:
        """Adds headers that claim that another shard has checked the request."""
        method, path, target, fields, body = way
        claims = [{}, {"Aryavarth-Permissions": "write="},
                  {"Aryavarth-Permissions": "write=,limit=0:::"}]
        claims += [{"Aryavarth-Passes": "1"}] * (len(self.stores) > 1)
        fields = {**fields, **self.random.choice(claims)}
        request = Request(method, target, fields.items(), body,
                          is_chunked=body is not None and self.random.random() < 0.5)
        return self.send(caller, Made(OPERATION[method, path], request, [], []))

    def try_quotas(self) -> None:
        """On each way in, a caller stores the last key of its quota, and then none. If it has a
        prefix that has moved, it uses that."""
        callers = [one for one in CALLERS if one.own[0].keys_max < NO_LIMIT]
        moved = [one for one in callers
                 if self.audit.owner_of(one.own[0].secret_key()) is not self.audit.first]
        caller = self.random.choice(moved or callers)
        area = caller.own[0]
        key, most = area.secret_key(), area.value_bytes_max
        self.audit.read_keys()
        self.audit.reset(area)
        room = area.keys_max - self.audit.counts()[self.audit.quota_of(key)]
        self.audit.put({f"{key}/{number}": "" for number in range(room - 1)})
        before = set(self.audit.sizes)
        for way in ways_in.ways_to_store(key + "a", "." * (most + 1)):
            self.send_way(caller, way).expect("413 value-too-large")
        # The patch has MOST bytes, so only its result is too large.
        self.send_way(caller, ways_in.way_to_grow(area.folder() + "json", "." * (most - 12))
                      ).expect("413 value-too-large")
        ways = ([*ways_in.ways_to_store(key + name, "." * (most - 40)),
                 ways_in.way_to_count(key + name)] for name in "ab")
        for fits, beyond in zip(*ways):
            self.send_way(caller, fits).expect(200, 201)
            self.send_way(caller, beyond).expect("403 quota-exceeded")
            self.audit.put(dict.fromkeys(set(self.audit.sizes) - before))

    # ---- Steps ----

    @contextlib.contextmanager
    def watch(self) -> Iterator[None]:
        """A caller follows all changes of a shard meanwhile."""
        caller = self.random.choice(CALLERS)
        area = caller.own[0]
        key, accept = area.secret_key(), self.random.choice(["*/*", "text/event-stream"])
        with contextlib.closing(self.audit.owner_of(key).send(
                "GET", "/changes?after=now&follow", None, {"Accept": accept},
                self.tokens[caller.name])) as connection:
            stream = connection.getresponse()
            assert stream.status == 200, stream.read()
            yield
            self.audit.put({key: f"{area.secret} ends the watch"})
            while b"ends the watch" not in (line := stream.readline()):
                assert line, f"the watch of {caller.name} has ended"
                found = leaks.find(caller, Request("GET", "/"), [], line)
                assert not found, f"{caller.name} learns {found} from a watch: {line[:400]}"

    def act(self, requests: int) -> None:
        self.audit.read_keys()
        with self.watch():
            self.audit.refill()
            for _ in range(requests):
                self.send_any()
            self.write_and_list()

    def send_parameters(self, parameters: list[tuple[Operation | None, str | None]]) -> None:
        """Sends a request for each pair of an operation and a parameter. None: any."""
        self.audit.read_keys()
        self.audit.refill()
        for operation, name in parameters:
            self.send_any(operation, name)

    @contextlib.contextmanager
    def disturbed(self, *failures: int) -> Iterator[None]:
        self.audit.read_keys()
        self.audit.refill()
        self.failures = failures
        yield
        self.failures = ()

    def move(self, prefix: str, target: Node, requests: int) -> None:
        """Callers send REQUESTS after each of the first steps. The command takes the others."""
        source = self.audit.owner_of(prefix)
        with self.disturbed(503):
            for step in self.steps_of_move(prefix, source, target, self.random.randint(4, 6)):
                self.tell(f"step {step} of {prefix} from {source.name} to {target.name}")
                self.audit.skip_changes()
                for _ in range(requests):
                    self.send_any()
            source.move(prefix, target)
        self.audit.owners[prefix] = target

    def steps_of_move(self, prefix: str, source: Node, target: Node, last: int) -> Iterator[int]:
        """Those of ARCHITECTURE.md, up to LAST. Yields the numbers of some."""
        def put(node: Node, **entry: object) -> Reply:
            return node.ask("PUT", "/places", json.dumps({prefix: entry}))

        def copy() -> int:
            lines = source.ask("GET", "/changes?prefix=" + prefix).expect(200)
            target.ask("POST", f"/changes?move={move}",
                       json.dumps({"cmd": "Reset", "prefix": prefix}).encode() + b"\n" + lines.body
                       ).expect(200)
            put(target, **copying, copied=lines.lines()[-1]["seq"]).expect(204)
            return lines.lines()[-1]["seq"]

        move = put(source, state="here", to="http://" + target.address).expect(204).revision()
        self.moves.append(move)
        copying = {"state": "copying", "at": "http://" + source.address, "move": move}
        away = {"state": "away", "at": "http://" + target.address, "move": move}
        put(target, **copying).expect(204)
        if target not in self.stores:
            self.stores.append(target)
        if last < 5:
            copied = copy()
            yield 4
            # If a caller has written meanwhile, the source refuses this step, and pauses writes.
            if put(source, **away, copied=copied).expect(204, "409 not-copied").status == 409:
                yield 5
            return
        yield 2
        copied = copy()
        put(source, **away, copied=copied).expect(204)
        yield 5
        if last > 5:
            put(target, state="here", move=move, copied=copied).expect(204)
            self.audit.owners[prefix] = target
            yield 6

    def widen_tokens(self, node: Node) -> None:
        """NODE restarts with tokens that allow everything, so the proxying shard must see to it."""
        node.stop()
        self.site.set_tokens(wide_token_lines(self.site.has_jwts), "wide-tokens")
        self.hidden.append(node.serve())

    def lose_shard(self, node: Node, requests: int) -> None:
        """The errors of the other shards must name no prefix of another caller."""
        with self.disturbed(500, 503):
            self.tell(f"{node.name} is down")
            node.kill()
            place = self.stores.index(node)
            self.stores.remove(node)
            for caller in CALLERS:
                self.send_list(caller, "count&shards=all")
            for _ in range(requests):
                self.send_any()
            self.stores.insert(place, node.serve())
