# SPDX-License-Identifier: MIT
"""Clusters as shards, on one loopback address, and the commands that an operator runs on them."""
import collections
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback

from balancer import Balancer
from stores import PATIENCE_SECONDS, Machine

# Small segments, so that compactions run, restarts stay quick, and a long run needs little space.
OPTIONS = ["--rotate-bytes", "2MiB", "--compact-stale-bytes", "4MiB",
           "--history-bytes-max", "16MiB"]
PLACES_KEY = "aryavarth:places"
# How routes name a shard. A relay is a balancer for one node, and is down while that node is. It
# lets a test see the requests when the routes have an address for each node.
BALANCER, RELAYS, NODES = "balancer", "relays", "nodes"
RUNS_MAX = 30


class Failure(Exception):
    """The program has broken a promise."""


def demand(is_so, otherwise):
    if not is_so:
        raise Failure(otherwise)


def wait_for(what, find):
    """Returns the first true result of FIND."""
    end = time.monotonic() + PATIENCE_SECONDS
    while not (found := find()):
        demand(time.monotonic() < end, f"waited in vain until {what}")
        time.sleep(0.01)
    return found


class Reply(collections.namedtuple("Reply", "request status headers body")):
    """Status 0: there was no response, or it broke off."""

    def __str__(self):
        return f"{self.request} gives {self.status} {self.body[:400]}"

    def json(self):
        return json.loads(self.body)

    def lines(self):
        return [json.loads(line) for line in self.body.splitlines() if line]

    def is_transient(self):
        return self.status in (0, 503) or self.status == 500 and b"outcome-unknown" in self.body

    def expect(self, *statuses):
        demand(self.status in statuses, f"{self}, not {statuses}")
        return self


class Node(Machine):
    def __init__(self, shard, program, port, options):
        site = self.site = shard.site
        self.url = f"http://{site.host}:{port}"
        self.dir = pathlib.Path(site.folder, str(port))
        self.peer = f"{site.host}:{port + 3}"
        self.relay = Balancer(site.host, port + 6, [self], shard.observe)
        self.is_up = False
        super().__init__(program, site.host, port, site.folder, options)

    def start(self):
        if not self.is_up:
            super().start()
            self.relay.open()
            self.is_up = True

    def check_alive(self):
        demand(self.process.poll() is None, f"{self.url} has ended with {self.process.returncode}")

    def end(self, how=signal.SIGKILL):
        if self.is_up:
            self.check_alive()
            self.is_up = False
            self.process.send_signal(how)
            self.relay.close()
            self.site.note(f"{how.name} for {self.url}")
            demand(self.process.wait(PATIENCE_SECONDS) in (0, -how), f"{self.url} ends badly")

    def request(self, method, target, body=None, headers=None):
        name = f"{method} {self.url}{target}"
        with contextlib.closing(self.connect(PATIENCE_SECONDS)) as connection:
            try:
                connection.request(method, target, body, headers or {})
                reply = connection.getresponse()
                return Reply(name, reply.status, reply.headers, reply.read())
            except (OSError, http.client.HTTPException) as error:
                return Reply(name, 0, {}, repr(error).encode())

    def persist(self, *request):
        """Repeats an idempotent request until its response is final, as a client should."""
        end = time.monotonic() + PATIENCE_SECONDS
        while (reply := self.request(*request)).is_transient():
            self.check_alive()
            demand(time.monotonic() < end, f"for too long, {reply}")
            time.sleep(0.01)
        return reply


class Shard:
    def __init__(self, site, program, count, options):
        self.site, self.name = site, "ABCDEF"[len(site.shards)]
        self.port = 7100 + 10 * len(site.shards)
        self.nodes, self.options = [], [*OPTIONS, *options]
        self.is_full = False  # then its nodes are never ready
        self.balancer = Balancer(site.host, self.port, self.nodes, self.observe)
        self.balancer.open()
        self.grow(program, count)

    def __repr__(self):
        return self.name

    def grow(self, program, count):
        """Starts nodes until there are COUNT. A single server becomes the first of a cluster."""
        peers = [f"{self.site.host}:{self.port + 4 + i}" for i in range(count)]
        for i, peer in enumerate(peers):
            options = [] if count == 1 else [
                "--peers", ",".join(peers), "--peer-address", peer,
                "--peer-election-ms", str(self.site.election_ms), "--peer-heartbeat-ms", "20"]
            if i < len(self.nodes):
                self.nodes[i].end(signal.SIGTERM)
                self.nodes[i].command += options
                self.nodes[i].start()
            else:
                self.nodes.append(Node(self, program, self.port + 1 + i, self.options + options))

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


class Site:
    """All shards of a test. `owners` has the shard that should own each prefix. `observer` is
    called with the shard and the request, for each request through a balancer or relay."""

    def __init__(self, program, host, seed, election_ms, naming=BALANCER):
        self.program, self.host, self.naming = os.path.abspath(program), host, naming
        self.election_ms = max(election_ms, int(os.environ.get("TEST_ELECTION_MS_MIN") or 0))
        self.random = random.Random(seed)
        self.folder = tempfile.mkdtemp(prefix="clusters.")
        self.shards, self.owners = [], {}
        self.observer = None
        self.lock = threading.RLock()  # for killing and starting nodes
        self.counts = collections.Counter()
        self.moves = []  # the prefix of each move, and when it ended
        self.errors = []  # of other threads

    def __enter__(self):
        os.environ["no_proxy"] = "*"
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        threading.excepthook = lambda uncaught: self.errors.append("".join(
            traceback.format_exception(uncaught.exc_value)))
        return self

    def __exit__(self, kind, error, trace):
        self.observer = None
        with self.lock:
            for node in self.nodes():
                try:
                    node.end()
                except Failure as failure:
                    self.errors.append(str(failure))
            for shard in self.shards:
                shard.balancer.close()
            self.shards = []
        if error is None and not self.errors:
            shutil.rmtree(self.folder)
            return
        print(f"{self.folder} has the nodes' files, and the journal of commands and kills",
              flush=True)
        if error is None:
            self.check_threads()

    def note(self, text):
        with open(os.path.join(self.folder, "journal"), "a", encoding="utf-8") as journal:
            journal.write(f"{time.monotonic():.3f} {datetime.datetime.now():%T.%f} {text}\n")

    def check_threads(self):
        demand(not self.errors, "\n".join(self.errors[:3]))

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

    def nodes(self):
        return [node for shard in self.shards for node in shard.nodes]

    def owner(self, key):
        return self.owners[longest_match(self.owners, key)]

    def revive(self):
        with self.lock:
            for node in self.nodes():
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

    def run(self, *words, program=None):
        done = subprocess.run([program or self.program, *words], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=2 * PATIENCE_SECONDS)
        done.said = (f"aryavarth {' '.join(words)} exits with {done.returncode}\n"
                     f"{done.stdout[-1500:]}{done.stderr[-1500:]}")
        self.note(done.said)
        demand(done.returncode in (0, 1, 3), done.said)
        return done

    def succeed(self, *words, program=None):
        done = self.run(*words, program=program)
        demand(done.returncode == 0, done.said)
        return done

    def move(self, prefix, target, *options, through=None, program=None, runs_max=RUNS_MAX):
        """Runs `move` at the shard THROUGH or the owner. After a failure, runs it again as its
        message says. Returns the last run."""
        server = (through or self.owner(prefix)).url
        noted = [prefix, float("inf")]
        self.moves.append(noted)
        for run in range(1, runs_max + 1):
            done = self.run("move", prefix, "--server", server, "--to", target.url, *options,
                            program=program)
            if done.returncode == 0:
                break
            demand(run < runs_max, f"the move does not end in {run} runs: {done.said}")
            self.counts["reruns"] += 1
            advice = re.search(r"again with --server (http[\w:/.,]*\d)", done.stderr)
            server = advice[1] if advice else server
            self.check_threads()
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
        self.succeed("places", "--server", self.owner("").url)
        for shard in set(self.owners.values()):
            for node in shard.nodes:
                for prefix, owner in self.owners.items():
                    hops = self.hops(node, prefix + "~")
                    demand(hops == (owner is not shard),
                           f"{prefix!r} of {owner} takes {hops} hops from {node.url}")

    def check_maps(self):
        """Each entry begins a range whose owner differs from that of the enclosing range."""
        ranges = {prefix for prefix, owner in self.owners.items()
                  if prefix == "" or owner is not self.owner(prefix[:-1])}
        for shard in set(self.owners.values()):
            placements = shard.placements()
            demand(placements.keys() <= ranges,
                   f"the ranges are {sorted(ranges)}, but {shard} has {placements}")
            for prefix, placement in placements.items():
                owner = self.owner(prefix)
                demand(placement["state"] == "here" if owner is shard else
                       [placement.get("at"), *placement.get("also", [])] == owner.urls() and
                       placement.get("store") == owner.shard_id(),
                       f"{owner} owns {prefix!r}, but {shard} has {placements}")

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
            demand(stored == owned[shard] + 1,
                   f"{shard} owns {owned[shard]} keys, and stores {stored - 1}")

    def print_counts(self):
        print(", ".join(f"{name}: {count}" for name, count in sorted(self.counts.items())),
              flush=True)
