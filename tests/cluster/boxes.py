# SPDX-License-Identifier: MIT
"""A cluster whose nodes each have a memory limit of their own, and its clients."""
import collections
import contextlib
import http.client
import json
import os
import signal
import time

from cgroups import Container
from checker import find_fault
from clients import Client
from failures import PATIENCE_SECONDS, check_threads
from nodes import HOST, Node, next_address

MIB = 1 << 20
KEYS = [f"key{i}" for i in range(12)]
# Long keys fill the memory soon. A batch is one transaction.
KEY_BYTES, BATCH_KEYS = 1000, 250
BATCH_BYTES = KEY_BYTES * BATCH_KEYS
# Longer than the 10 s after which a write without progress gets its response.
REQUEST_SECONDS = 20
ELECTION_SECONDS_MAX = 30
NO_RESPONSE = "no response"
# The kinds of service that a guest tries.
READ, OVERWRITE, CREATE = SERVICES = "read", "overwrite", "new key"


def keys_bytes_max(memory_mib):
    """The bound for new keys, as LIMITS.md states it."""
    return max(memory_mib * 0.95 - 28, memory_mib / 2) * MIB


def batch_of_keys(prefix):
    return json.dumps([{"cmd": "Set", "key": f"{prefix}{i}".ljust(KEY_BYTES, "-"), "value": "1"}
                       for i in range(BATCH_KEYS)]).encode()


class Boxed(Node):
    """A node with default options in a container. CLEANUP is an ExitStack."""

    def __init__(self, site, cleanup, number, peers, memory_mib):
        super().__init__(site, f"n{number}", "--peers", ",".join(peers),
                         "--peer-address", peers[number])
        self.number, self.peer_address, self.memory_mib = number, peers[number], memory_mib
        self.container = Container(cleanup, self.name, memory_mib * MIB, cpus=2)
        cleanup.callback(self.halt)

    def command_line(self):
        return self.container.wrap(self.program, "serve", "--dir", self.dir, "--listen",
                                   self.address, *self.options)

    def halt(self):
        """Unlike kill(), raises nothing that would hide the failure of the test."""
        if self.is_up:
            self.is_up = False
            self.process.kill()
            self.process.wait()

    def set_memory(self, mib):
        self.memory_mib = mib
        self.container.set("limit_in_bytes" if self.container.version == 1 else "max", mib * MIB)

    def check_alive(self):
        assert self.process.poll() is None, (
            f"node {self.name} with {self.memory_mib} MiB " +
            ("was killed by the kernel" if self.container.oom_kills()
             else f"has ended with {self.process.returncode}"))

    def attempt(self, method, target, body=None):
        """Returns the outcome, and the reply if there is one."""
        try:
            pending = self.send(method, target, body)
            if pending.sock:
                pending.sock.settimeout(REQUEST_SECONDS)
            reply = pending.receive()
        except (OSError, http.client.HTTPException):
            return NO_RESPONSE, None
        return reply.outcome(), reply

    def read_json(self, target):
        """None: the node has not answered with 200."""
        outcome, reply = self.attempt("GET", target)
        return reply.json() if outcome == "200" else None

    def is_ready(self):
        return self.attempt("GET", "/readyz")[0] == "200"


class Guest(Client):
    """Makes a history in which 507 means that nothing has changed. It also tries each of the
    SERVICES with keys of its own, and notes when they worked."""
    timeouts = [1.5]
    pause_seconds_max = 0.15
    large_share = 0

    def __init__(self, node, seed):
        super().__init__(node, node.number, KEYS, f"{seed} {node.number}")
        self.own_key = f"/keys/guest/{node.number}"
        self.served = {service: [] for service in SERVICES}
        self.failures = []  # pairs of a time and a text

    def reach_server(self):
        return HOST, self.machine.port

    def send(self, method, target, body=None, fields=None):
        reply = super().send(method, target, body, fields)
        return False if reply and reply.status == 507 else reply

    def on_failure(self, text):
        self.failures.append((time.monotonic(), text))

    def act(self):
        super().act()
        self.try_service(READ, "GET", self.own_key)
        self.try_service(OVERWRITE, "PUT", self.own_key, self.fresh())
        new_key = f"{self.own_key}/{self.fresh()}"
        if self.try_service(CREATE, "PUT", new_key, "1"):
            self.send("DELETE", new_key)

    def try_service(self, service, *request):
        reply = self.send(*request)
        self.expect(reply, 200, 201, 204)
        if reply:
            self.served[service].append(time.monotonic())
        return reply

    def failure_before(self, moment):
        return next((text for when, text in reversed(self.failures) if when <= moment), "none")


class Cluster:
    def __init__(self, site, cleanup, memories_mib, seed):
        peers = [next_address() for _ in memories_mib]
        self.site, self.cleanup, self.quorum = site, cleanup, len(peers) // 2 + 1
        self.nodes = [Boxed(site, cleanup, number, peers, mib)
                      for number, mib in enumerate(memories_mib)]
        self.guests = [Guest(node, seed) for node in self.nodes]
        self.begin = time.monotonic()

    def say(self, text):
        print(f"{time.monotonic() - self.begin:6.1f} s: {text}", flush=True)

    def check(self):
        """Fails if something has gone wrong in the background."""
        check_threads()
        for node in self.nodes:
            if node.is_up:
                node.check_alive()
        for guest in self.guests:
            assert not guest.surprise, guest.surprise

    def wait_for(self, what, find, seconds=PATIENCE_SECONDS):
        """Returns the first true result of FIND."""
        end = time.monotonic() + seconds
        while not (found := find()):
            self.check()
            assert time.monotonic() < end, f"waited {seconds} s in vain until {what}"
            time.sleep(0.05)
        return found

    def wait_until_ready(self, nodes):
        for node in nodes:
            self.wait_for(f"{node.name} is ready", node.is_ready)

    def start(self):
        for node in self.nodes:
            node.start()
        self.wait_until_ready(self.nodes)
        for guest in self.guests:
            self.insist("PUT", guest.own_key, "1")
            guest.start()
            self.cleanup.callback(guest.stopping.set)

    def views(self):
        return {node: view for node in self.nodes
                if node.is_up and (view := node.read_json("/cluster"))}

    def term(self):
        return max(view["term"] for view in self.wait_for("a node answers", self.views).values())

    def leader(self):
        def find():
            claims = {view["term"]: node for node, view in self.views().items()
                      if view["leader"] == node.peer_address}
            return claims and claims[max(claims)]
        return self.wait_for("there is a leader", find, ELECTION_SECONDS_MAX)

    def let_lead(self, node):
        def leads():
            if self.leader() is node:
                return True
            self.site.run("cluster", "lead", node.peer_address, "--server", node.url,
                          statuses=range(4))
            return False
        self.wait_for(f"{node.name} leads", leads)

    def insist(self, method, target, body=None, node=None, seconds=PATIENCE_SECONDS):
        """Repeats a request at NODE, or at the leader, until it succeeds. Returns the reply."""
        outcomes = collections.Counter()
        end = time.monotonic() + seconds
        while True:
            outcome, reply = (node or self.leader()).attempt(method, target, body)
            if outcome.startswith("2"):
                return reply
            outcomes[outcome] += 1
            self.check()
            assert outcome == NO_RESPONSE or reply.status >= 500, reply
            assert time.monotonic() < end, \
                f"{method} {target[:60]} has failed for {seconds} s: {dict(outcomes)}"
            time.sleep(0.1)

    def wait_for_guests(self, nodes, services=SERVICES):
        """Until each of SERVICES has worked twice at each of NODES, so that one has begun now."""
        now = time.monotonic()
        for node in nodes:
            for service in services:
                times = self.guests[node.number].served[service]
                self.wait_for(f"{node.name} serves a {service}",
                              lambda: len(times) > 1 and times[-2] > now)

    def check_history(self):
        """Ends the guests. Returns the number of their operations."""
        for guest in self.guests:
            guest.stopping.set()
        for guest in self.guests:
            guest.join()
        operations = [one for guest in self.guests for one in guest.history]
        for node in self.nodes:
            last = Guest(node, 0)
            last.pause_seconds_max = 0.01
            last.read_all(PATIENCE_SECONDS)
            assert len(last.history) == len(KEYS), f"node {node.name} does not answer"
            operations += last.history
        self.check()
        for key in KEYS:
            history = sorted((one for one in operations if one.key == key), key=lambda o: o.begin)
            if fault := find_fault(history):
                path = self.site.save(f"{key}.history", "\n".join(map(str, history)).encode())
                raise AssertionError(f"{key}: nothing explains this answer: {fault}; see {path}")
        return len(operations)

    def check_agreement(self):
        """Stops the nodes, whose directories must then have the same values."""
        def agree():
            pages = [node.read_json("/keys?consistency=stale&limit=1000") for node in self.nodes]
            return pages[0] and all(page and page["keys"] == pages[0]["keys"] for page in pages)
        self.insist("PUT", "/keys/end", "1")
        self.wait_for("all nodes have the same keys", agree)
        for node in self.nodes:
            node.end(signal.SIGTERM)
        exports = {self.site.run("export", "--dir", node.dir).stdout for node in self.nodes}
        assert len(exports) == 1, "the exports of the nodes differ"


def run_case(name, site, play):
    """Calls PLAY with an ExitStack. Returns whether it has passed. A failure keeps the files."""
    site.keeps_files = True
    try:
        with site, contextlib.ExitStack() as cleanup:
            play(cleanup)
    except AssertionError as failure:
        logs = os.path.join(site.folder, "*.messages")
        print(f"FAILED: {name}: {failure}; the logs are {logs}", flush=True)
        return False
    print(f"ok {name}", flush=True)
    return True
