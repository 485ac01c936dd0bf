# SPDX-License-Identifier: MIT
"""A cluster with default options whose liveness is checked: no election, no 5xx and no needless
copy of the store. Clients make small reads and writes at every node, which must be linearizable."""
import dataclasses
import json
import os
import pathlib
import re
import secrets
import signal
import subprocess
import threading
import time

from checker import find_fault
from clients import Client
from machines import Machine, wait_until
from mixed import Failure
from network import Network, command_in

NODES = 3
CLIENTS = 2  # of each node
KEYS = [f"key{i}" for i in range(6)]
PATIENCE_SECONDS = 300
COPY_EVENTS = r"event=(too_far_behind|healing|copy_failed|store_copied)"


@dataclasses.dataclass
class Findings:
    outages: list = dataclasses.field(default_factory=list)  # of liveness: when, and what
    errors: list = dataclasses.field(default_factory=list)   # of safety, which no stall excuses
    figures: list = dataclasses.field(default_factory=list)
    warnings: list = dataclasses.field(default_factory=list)  # of the nodes

    def add_outage(self, text):
        self.outages.append((time.monotonic(), f"{time.strftime('%T', time.gmtime())} {text}"))


class SmallClient(Client):
    timeouts = [PATIENCE_SECONDS]
    pause_seconds_max = 0.2
    large_share = 0

    def __init__(self, cluster, node):
        super().__init__(node, len(cluster.clients), KEYS, len(cluster.clients))
        self.cluster = cluster
        self.slowest = {"read": 0, "write": 0}

    def send(self, method, target, body=None, fields=None):
        begin = time.monotonic()
        reply = super().send(method, target, body, fields)
        kind = "read" if method == "GET" else "write"
        self.slowest[kind] = max(self.slowest[kind], time.monotonic() - begin)
        return reply

    def on_failure(self, text):
        if not self.cluster.may_fail.is_set():
            self.cluster.findings.add_outage(f"{self.cluster.name(self.machine)}: {text}")


class Cluster:
    """Its network has one spare machine."""

    def __init__(self, program, folder, link):
        self.program = program
        self.folder = folder
        self.network = Network(NODES + 1, link)
        self.findings = Findings()
        self.may_fail = threading.Event()  # the test has made the leader fail, or is over
        self.servers = []  # the nodes, and any other
        self.nodes = []
        self.clients = []
        self.copies = {}   # node: the COPY_EVENTS that it must have logged in the end
        self.values = {}   # the bulk data that was acknowledged
        self.leader = self.follower = self.term = None

    def name(self, server):
        return f"node {server.number}{' (leader)' * (server is self.leader)}"

    def wait_for(self, what, is_so, seconds=PATIENCE_SECONDS):
        """Gives up at the first outage, after which the event may never come."""
        if not wait_until(lambda: self.findings.outages or is_so(), seconds):
            raise Failure(f"waited {seconds} s in vain until {what}")
        if self.findings.outages:
            raise Failure(f"did not wait until {what}")

    def start_server(self, members, *options):
        server = Machine(self.program, self.folder, self.network, len(self.servers), options, [],
                         members, is_public=True)
        server.start()
        self.servers.append(server)
        return server

    def start(self):
        pathlib.Path(self.folder, "key").write_text(secrets.token_hex(32), encoding="ascii")
        self.nodes = [self.start_server(NODES) for _ in range(NODES)]
        self.wait_for("all nodes are ready", lambda: all(one.is_ready() for one in self.nodes))
        state = self.state(self.nodes[0])
        self.term = state["term"]
        self.follower, _, self.leader = sorted(
            self.nodes, key=lambda one: one.peer_address == state["leader"])
        self.copies = {one: one.said(COPY_EVENTS) for one in self.nodes}
        threading.Thread(target=self.watch_leader, daemon=True).start()
        for node in self.nodes:
            self.start_clients(node)
        self.wait_for_writes(self.nodes)

    def start_clients(self, node):
        for _ in range(CLIENTS):
            self.clients.append(SmallClient(self, node))
            self.clients[-1].start()

    def stop_clients(self, nodes):
        clients = [one for one in self.clients if one.machine in nodes]
        for client in clients:
            client.stopping.set()
        for client in clients:
            client.join()

    def wait_for_writes(self, nodes, seconds=PATIENCE_SECONDS):
        """Until each of NODES has acknowledged a small write that began after this call."""
        since = time.monotonic()
        self.wait_for("small writes succeed", lambda: set(nodes) <= {
            client.machine for client in self.clients for one in client.history[-20:]
            if not one.is_read() and since < one.begin and one.end <= time.monotonic()}, seconds)

    # ---- Requests and commands, which must succeed ----

    def ask(self, server, method, target, body=None, statuses=(200, 201)):
        status, _, content = server.ask(target, PATIENCE_SECONDS, method, body)
        if status not in statuses:
            raise Failure(f"{self.name(server)}: {method} {target}: {status} {content[:400]}")
        return None if status == 404 else content

    def state(self, node):
        return json.loads(self.ask(node, "GET", "/cluster"))

    def read(self, server, key):
        return self.ask(server, "GET", f"/keys/{key}", statuses=(200, 404))

    def command(self, node, *words):
        """Runs on the machine of NODE, which is its --server."""
        done = subprocess.run(
            command_in(node.namespace, self.program, *words, "--server", node.url),
            pass_fds=[node.namespace], stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=PATIENCE_SECONDS, env={"PATH": os.environ["PATH"]}, check=False)
        if done.returncode != 0:
            raise Failure(f"{self.name(node)}: `{' '.join(words)}` exits with {done.returncode}: "
                          f"{done.stderr.strip()[-600:]}")

    # ---- Checks ----

    def check_leader(self):
        state = self.state(self.leader)
        if (state["term"], state["leader"]) != (self.term, self.leader.peer_address):
            raise Failure(f"election: node {self.leader.number} led term {self.term}, and now "
                          f"reports term {state['term']} with leader {state['leader']}")

    def watch_leader(self):
        """Finds the moment of an election, to compare it with the host's stalls."""
        try:
            while not self.may_fail.wait(0.2):
                self.check_leader()
        except Failure as failure:
            if not self.may_fail.is_set():
                self.findings.add_outage(failure)

    def check_metrics(self):
        """Finds the 5xx that a command has hidden by a retry."""
        for server in self.servers:
            counts = re.findall(r'aryavarth_http_requests_total(?!.*/readyz).*code="5.*} [1-9].*',
                                self.ask(server, "GET", "/metrics").decode())
            if counts:
                raise Failure(f"{self.name(server)} counts {', '.join(counts)}")

    def check_values(self, server):
        """One linearizable read makes the stale reads after it current, and saves round trips."""
        self.read(server, next(iter(self.values)))
        for key, value in self.values.items():
            if self.read(server, f"{key}?consistency=stale") != value:
                self.findings.errors.append(f"{self.name(server)}: {key} is not as written")

    def check_end(self):
        for node in self.nodes:
            self.check_values(node)
        self.wait_for_writes(self.nodes)
        self.stop_clients(self.nodes)
        if not self.may_fail.is_set():
            self.check_leader()
            self.check_metrics()
        for node, expected in self.copies.items():
            if node.said(COPY_EVENTS) != expected:
                raise Failure(f"needless copy: {self.name(node)} logged {node.said(COPY_EVENTS)}, "
                              f"not {expected}")

    def check_history(self):
        operations = [one for client in self.clients for one in client.history]
        self.findings.errors += [str(one.surprise) for one in self.clients if one.surprise]
        for key in KEYS:
            fault = find_fault([one for one in operations if one.key == key])
            if fault:
                self.findings.errors.append(f"{key}: nothing explains this answer: {fault}")
        self.findings.figures.append(f"{len(operations)} small operations")
        for kind in ("read", "write"):
            seconds = max((one.slowest[kind] for one in self.clients), default=0)
            self.findings.figures.append(f"slowest {kind} {seconds:.2f} s")

    def kill(self, server, how=signal.SIGKILL):
        problem = server.end(how)
        if problem:
            self.findings.errors.append(problem)

    def close(self):
        self.may_fail.set()
        for server in self.servers:
            lines = server.said(r".*(?:level=warn(?! event=no_auth)|level=error|event=leader ).*")
            self.findings.warnings += [f"{self.name(server)}: {line}" for line in lines[-10:]]
        for server in self.servers:
            if server.process.returncode is None:
                self.kill(server)
        self.stop_clients(self.servers)
