#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures the latency of a new cluster across emulated links, for the section `links`.

    round_trips.py aryavarth|etcd PROGRAM FOLDER quiet|loaded ROUND-TRIP-MS

Prints a line for each kind of request: its median in round trips, and its name. Needs root."""
import base64
import http.client
import json
import pathlib
import random
import secrets
import signal
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "cluster"))
from machines import HTTP_PORT, PEER_PORT, Machine, wait_until  # noqa: E402
from network import Network, enter  # noqa: E402
from relay import Link  # noqa: E402

NODES = 3
PATIENCE_SECONDS = 60
REQUESTS = 15  # of each client
READERS = 16
WRITERS = 4
VALUE = b"v" * 100


class Ours(Machine):
    read = "GET", "/keys/k"
    write = "PUT", "/keys/k", VALUE
    watch = "GET", "/changes?after=now&follow"
    value = VALUE  # as responses have it


class Etcd(Machine):
    value = base64.b64encode(VALUE)
    key = {"key": base64.b64encode(b"k").decode()}
    read = "POST", "/v3/kv/range", json.dumps(key)
    write = "POST", "/v3/kv/put", json.dumps({**key, "value": value.decode()})
    watch = "POST", "/v3/watch", json.dumps({"create_request": key})

    def __init__(self, program, folder, network, number, *rest):
        super().__init__(program, folder, network, number, *rest)
        peers = [f"http://{address}:{PEER_PORT}" for address in network.addresses]
        self.words = [
            "--name", str(number), "--data-dir", self.dir,
            "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
            "--listen-peer-urls", peers[number], "--initial-advertise-peer-urls", peers[number],
            "--initial-cluster", ",".join(f"{i}={peer}" for i, peer in enumerate(peers))]

    def is_ready(self):
        return self.ask("/health")[0] == 200

    def leads(self):
        status = json.loads(self.ask("/v3/maintenance/status", method="POST", body="{}")[2])
        return status["leader"] == status["header"]["member_id"]


class Client(http.client.HTTPConnection):
    """On the machine of its node, so that only the nodes' own traffic crosses a link."""

    def __init__(self, node):
        super().__init__("127.0.0.1", HTTP_PORT, timeout=PATIENCE_SECONDS)
        self.node = node
        enter(node.namespace)
        self.connect()

    def response(self):
        response = self.getresponse()
        assert response.status < 300, f"{response.status} {response.read()}"
        return response

    def read(self):
        self.request(*self.node.read)
        assert self.node.value in self.response().read()

    def write(self):
        self.request(*self.node.write)
        self.response().read()


def seconds_of(work):
    """The pause keeps requests out of step with the heartbeats, and with each other."""
    time.sleep(random.uniform(0.05, 0.15))
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def time_requests(node, request):
    client = Client(node)
    return [seconds_of(lambda: request(client)) for _ in range(REQUESTS)]


def time_events(node, leader):
    """From the start of a write at LEADER until its event at NODE."""
    watcher, writer = Client(node), Client(leader)
    watcher.request(*node.watch)
    events = (line for line in watcher.response() if node.value in line)

    def write_and_wait():
        writer.request(*leader.write)
        next(events)
    for _ in range(REQUESTS):
        yield seconds_of(write_and_wait)
        writer.response().read()


def measure_quiet(leader, follower):
    for name, node in (("the leader", leader), ("a follower", follower)):
        yield f"write at {name}", time_requests(node, Client.write)
        yield f"read at {name}", time_requests(node, Client.read)
        yield f"watch at {name}", time_events(node, leader)


def measure_loaded(leader, follower):
    def write():
        client = Client(leader)
        while not all(one.done() for one in readers):
            client.write()
    with ThreadPoolExecutor(READERS + WRITERS) as pool:
        readers = [pool.submit(time_requests, follower, Client.read) for _ in range(READERS)]
        for writer in [pool.submit(write) for _ in range(WRITERS)]:
            writer.result()
    yield "read at a follower", [seconds for one in readers for seconds in one.result()]


def main(server, program, folder, load, round_trip_ms):
    round_trip = int(round_trip_ms) / 1000
    network = Network(NODES, Link(delay=round_trip / 2, mbit=100))
    pathlib.Path(folder, "key").write_text(secrets.token_hex(32), encoding="ascii")
    kind = Etcd if server == "etcd" else Ours
    nodes = [kind(program, folder, network, i, [], []) for i in range(NODES)]
    for node in nodes:
        node.start()
    assert wait_until(lambda: all(one.is_ready() for one in nodes), PATIENCE_SECONDS), "no start"
    follower, _, leader = sorted(nodes, key=kind.leads)
    Client(leader).write()
    for name, seconds in (measure_loaded if load == "loaded" else measure_quiet)(leader, follower):
        print(f"{statistics.median(seconds) / round_trip:.3f} {name}")
    assert leader.leads(), "the leader has changed"
    for node in nodes:
        node.end(signal.SIGKILL)


if __name__ == "__main__":
    main(*sys.argv[1:])
