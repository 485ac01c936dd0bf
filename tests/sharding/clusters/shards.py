# SPDX-License-Identifier: MIT
"""Clusters as shards, on one loopback address, and the commands that an operator runs on them."""
import collections
import datetime
import http.client
import json
import os
import random
import re
import threading
import time

from balancer import Balancer
from failures import PATIENCE_SECONDS, check_threads, wait_for
from nodes import PLACES_KEY, Node, Reply, Site, next_address

# Small segments, so that compactions run, restarts stay quick, and a long run needs little space.
OPTIONS = ["--rotate-bytes", "2MiB", "--compact-stale-bytes", "4MiB",
           "--history-bytes-max", "16MiB"]
# How routes name a shard. A relay is a balancer for one node, and is down while that node is. It
# lets a test see the requests when the routes have an address for each node.
BALANCER, RELAYS, NODES = "balancer", "relays", "nodes"
RUNS_MAX = 30


def is_transient(reply):
    return reply.status in (0, 503) or reply.outcome() == "500 outcome-unknown"


class Member(Node):
    """A node of a shard. Any thread may send it requests, also while it is killed."""

    def __init__(self, shard, program):
        super().__init__(shard.site, f"{shard}{len(shard.nodes) + 1}", *shard.options)
        self.program, self.peer = program, next_address()
        self.relay = Balancer([self], shard.observe)

    def start(self):
        if not self.is_up:
            super().start()
            self.relay.open()

    def end(self, how):
        if self.is_up:
            self.site.note(f"{how.name} for {self.name} at {self.url}")
            try:
                super().end(how)
            finally:
                self.relay.close()

    def connect(self, seconds=30):
        return http.client.HTTPConnection(self.address, timeout=seconds)

    def request(self, method, target, body=None, headers=None):
        """Status 0: there was no response, or it broke off."""
        try:
            return self.send(method, target, body, headers).receive()
        except (OSError, http.client.HTTPException) as error:
            return Reply(self.url, method, target, [], 0, [], repr(error).encode())

    def persist(self, *request):
        """Repeats an idempotent request until its response is final, as a client should."""
        end = time.monotonic() + PATIENCE_SECONDS
        while is_transient(reply := self.request(*request)):
            self.check_alive()
            assert time.monotonic() < end, f"for too long, {reply}"
            time.sleep(0.01)
        return reply


class Shard:
    def __init__(self, site, program, count, options):
        self.site, self.name = site, "ABCDEF"[len(site.shards)]
        self.nodes, self.options = [], [*OPTIONS, *options]
        self.is_full = False  # then its nodes are never ready
        self.balancer = Balancer(self.nodes, self.observe)
        self.balancer.open()
        self.grow(program, count)

    def __repr__(self):
        return self.name

    def grow(self, program, count):
        """Starts nodes until there are COUNT. A single server becomes the first of a cluster."""
        for node in self.nodes:
            node.stop()
        while len(self.nodes) < count:
            self.nodes.append(Member(self, program))
        for node in self.nodes:
            node.options += () if count == 1 else (
                "--peers", ",".join(one.peer for one in self.nodes), "--peer-address", node.peer,
                "--peer-election-ms", str(self.site.election_ms),
                "--peer-heartbeat-ms", str(max(20, self.site.election_ms // 20)))
            node.start()

    def observe(self, request):
        self.site.observe(self, request)

    def urls(self, naming=None):
        return {BALANCER: [self.balancer.url], RELAYS: [node.relay.url for node in self.nodes],
                NODES: [node.url for node in self.nodes]}[naming or self.site.naming]

    @property
    def url(self):
        return ",".join(self.urls())

    def living(self):
        return [node for node in self.nodes if node.is_up]

    def leader(self):
        """Returns the leader, as soon as all running nodes name the same."""
        def agreed():
            names = {node.persist("GET", "/cluster").expect(200).json()["leader"]
                     for node in self.living()}
            return next((node for node in self.living() if names == {node.peer}), None)

        if len(self.nodes) == 1:
            return self.nodes[0]
        return wait_for(f"{self} has a leader", agreed)

    def wait_until_ready(self):
        self.leader()
        for node in [] if self.is_full else self.living():
            node.persist("GET", "/readyz").expect(200)

    def placements(self):
        return self.leader().persist("GET", "/places").expect(200).json()

    def shard_id(self):
        return next(iter(self.placements().values()))["self"]


def longest_match(prefixes, key):
    return max((prefix for prefix in prefixes if key.startswith(prefix)), key=len, default=None)


class ShardedSite(Site):
    """All shards of a test. `owners` has the shard that should own each prefix. `observer` is
    called with the shard and the request, for each request through a balancer or relay."""
    keeps_files = True

    def __init__(self, program, seed, election_ms, naming=BALANCER):
        super().__init__(program, has_tokens=False)
        self.naming = naming
        self.election_ms = max(election_ms, int(os.environ.get("TEST_ELECTION_MS_MIN") or 0))
        self.random = random.Random(seed)
        self.shards, self.owners = [], {}
        self.observer = None
        self.lock = threading.RLock()  # for killing and starting nodes
        self.counts = collections.Counter()
        self.moves = []  # the prefix of each move, and when it ended

    def __exit__(self, *error):
        self.observer = None
        with self.lock:
            for shard in self.shards:
                shard.balancer.close()
            self.shards = []
            super().__exit__(*error)

    def note(self, text):
        """The journal has the commands, the steps of moves and the kills."""
        with open(os.path.join(self.folder, "journal"), "a", encoding="utf-8") as journal:
            journal.write(f"{time.monotonic():.3f} {datetime.datetime.now():%T.%f} {text}\n")

    def observe(self, shard, request):
        observer = self.observer
        if request.step():
            self.note(f"step {request.step()} at {shard}: {request.placements or ''}")
        if observer:
            observer(shard, request)

    def add(self, count=3, program=None, options=()):
        self.shards.append(Shard(self, program or self.program, count, options))
        self.owners.setdefault("", self.shards[0])
        return self.shards[-1]

    def owner(self, key):
        return self.owners[longest_match(self.owners, key)]

    def revive(self):
        with self.lock:
            for shard in self.shards:
                for node in shard.nodes:
                    node.start()
            for shard in self.shards:
                shard.wait_until_ready()

    def fill(self, keys, value=None, size=0):
        """Writes KEYS, which have one owner. Without VALUE, each key is its own value. Dashes pad
        a value to SIZE."""
        self.owner(keys[0]).leader().persist("POST", "/changes", "".join(
            json.dumps({"cmd": "Set", "key": key, "value": (value or key).ljust(size, "-")}) + "\n"
            for key in keys)).expect(200)

    # ---- Commands ----

    def run(self, *words, **options):
        done = super().run(*words, **options)
        self.note(done.said)
        return done

    def attempt(self, *words, program=None):
        """Runs a command that may fail."""
        return self.run(*words, statuses=(0, 1, 3), program=program)

    def move(self, prefix, target, *options, through=None, program=None, runs_max=RUNS_MAX):
        """Runs `move` at the shard THROUGH or the owner. After a failure, runs it again as its
        message says. Returns the last run."""
        server = (through or self.owner(prefix)).url
        noted = [prefix, float("inf")]
        self.moves.append(noted)
        for run in range(1, runs_max + 1):
            done = self.attempt("move", prefix, "--server", server, "--to", target.url, *options,
                                program=program)
            if done.returncode == 0:
                break
            assert run < runs_max, f"the move does not end in {run} runs: {done.said}"
            self.counts["reruns"] += 1
            advice = re.search(r"again with --server (http[\w:/.,]*\d)", done.stderr)
            server = advice[1] if advice else server
            check_threads()
            self.revive()
        noted[1] = time.monotonic()
        self.owners.update({one: target for one in [prefix, *self.owners]
                            if one.startswith(prefix)})
        self.counts["moves"] += 1
        return done

    def has_moved(self, key, since):
        """Whether KEY may have got a new revision by a move, after the time SINCE."""
        return any(key.startswith(prefix) and end >= since for prefix, end in self.moves)

    # ---- Checks, while nothing else runs ----

    def hops(self, node, key):
        """How many times a read of KEY at NODE is proxied."""
        seen = set()
        mark = f"hops-{self.random.getrandbits(64)}"

        def count(shard, request):
            if request.fields.get("x-request-id") == mark:
                seen.add(shard)

        self.observer = count
        node.persist("GET", f"/keys/{key}", None, {"X-Request-Id": mark}).expect(200, 404)
        self.observer = None
        return len(seen)

    def check_hops(self):
        self.run("places", "--server", self.owner("").url)
        for shard in set(self.owners.values()):
            for node in shard.nodes:
                for prefix, owner in self.owners.items():
                    hops = self.hops(node, prefix + "~")
                    assert hops == (owner is not shard), \
                        f"{prefix!r} of {owner} takes {hops} hops from {node.url}"

    def check_maps(self):
        """Each entry begins a range whose owner differs from that of the enclosing range."""
        ranges = {prefix for prefix, owner in self.owners.items()
                  if prefix == "" or owner is not self.owner(prefix[:-1])}
        for shard in set(self.owners.values()):
            placements = shard.placements()
            assert placements.keys() <= ranges, \
                f"the ranges are {sorted(ranges)}, but {shard} has {placements}"
            for prefix, placement in placements.items():
                owner = self.owner(prefix)
                # A route ends with the addresses that were down when it was written.
                urls = [placement.get("at", ""), *placement.get("also", [])]
                assert (placement["state"] == "here" if owner is shard else
                        sorted(urls) == sorted(owner.urls()) and
                        placement.get("store") == owner.shard_id()), \
                    f"{owner} owns {prefix!r}, but {shard} has {placements}"

    def keys(self, prefix=""):
        reply = self.owner("").leader().persist("GET", f"/keys?prefix={prefix}", None,
                                                {"Accept": "text/plain"})
        return [key for key in reply.expect(200).body.decode().replace("%3A", ":").split()
                if key != PLACES_KEY]

    def check_old_copies(self):
        """Each shard stores the keys that it owns, its placement map, and nothing else."""
        owned = collections.Counter(map(self.owner, self.keys()))
        for shard in self.shards:
            stored = shard.leader().persist("GET", "/stats").json()["keys"]
            assert stored == owned[shard] + 1, \
                f"{shard} owns {owned[shard]} keys, and stores {stored - 1}"

    def print_counts(self):
        print(", ".join(f"{name}: {count}" for name, count in sorted(self.counts.items())),
              flush=True)
