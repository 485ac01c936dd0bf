# SPDX-License-Identifier: MIT
"""memory_clients.py PROGRAM CASE; see memory_clients.sh."""
import select
import sys
import time

import jwt_sign
from crowd import metric, read_until, refusals, send_head, status_of
from failures import expect_equal, wait_for
from nodes import ISSUER, Site, json_lines

MIB = 1 << 20
FULL = "507 memory-full"
# Clients get 11.7 MiB of this limit, and 6 MiB when it is full of keys. A socket is charged 1.5 or
# 4 KiB, by the kernel.
SMALL = ("--memory-bytes", "16M", "--durability", "never")
WATCH = "GET /changes?follow&after=now&prefix=news"


def add_keys(node, count):
    """Each takes about a KiB."""
    lines = json_lines({"cmd": "Set", "key": f"k/{i:0970}", "value": "1"} for i in range(count))
    return node.send("POST", "/changes", lines).receive()


def have_ended(clients):
    """Returns those of CLIENTS that the server has answered or closed."""
    poller = select.poll()
    for client in clients:
        poller.register(client, select.POLLIN)
    ready = {number for number, _ in poller.poll(0)}
    return [client for client in clients if client.fileno() in ready]


def wait(node, count):
    """Returns COUNT long polls, of which each waits or is refused."""
    clients = [send_head(node, "GET /keys/result", {"Prefer": "wait=300"}) for _ in range(count)]
    # The one event loop takes its requests in order.
    for _ in range(3):
        node.send("GET", "/livez").receive().expect(200)
    return clients


def expect_lock_and_write_get_in(node):
    node.site.run("lock", "job.lock", "--server", node.admin_url, "--", "true")
    node.send("PUT", "/keys/result", "42").receive().expect(201)


def waiters(site):
    node = site.node("node", *SMALL).serve()
    clients = wait(node, 700)
    # A connection is charged in full until its request is read, and 16 are accepted at once. So
    # close to the limit, the clients come one by one.
    for _ in range(50):
        clients += wait(node, 1)
    expect_equal(refusals(node, "waiter"), 0)
    clients += wait(node, 249)
    wait_for("waiters are refused", lambda: refusals(node, "waiter"))
    node.wait_for_event("memory_short")
    expect_lock_and_write_get_in(node)
    statuses = [status_of(client) for client in clients]
    expect_equal(statuses[:750], [200] * 750)
    expect_equal(statuses.count(503), refusals(node, "waiter"))
    expect_equal(statuses.count(503) + statuses.count(200), len(clients))


def reserve(site):
    node = site.node("node", "--connections-max", "20").serve()
    clients = wait(node, 20)
    late = node.send("GET", "/keys/result", None, {"Prefer": "wait=300"})
    late.receive().expect("503 too-many-connections")
    expect_lock_and_write_get_in(node)
    expect_equal([status_of(client) for client in clients], [200] * 20)
    assert "event=memory_short" not in node.messages()


def watch(node, count, is_narrow=False):
    """Returns the watchers that are admitted before the first refusal."""
    clients = []
    while len(clients) < count:
        client = send_head(node, WATCH, is_narrow=is_narrow)
        if not read_until(client, b"}\n").startswith(b"HTTP/1.1 200"):
            break
        clients.append(client)
    return clients


def count_served(node, clients, value):
    node.send("PUT", "/keys/news", value).receive().expect(201, 204)
    return sum(value.encode() in read_until(client, value.encode()) for client in clients)


def watchers(site):
    node = site.node("node", *SMALL).serve()
    clients = watch(node, 6000)
    most = len(clients)
    assert 2100 < most < 5400, most
    expect_equal(refusals(node, "watcher"), 1)
    node.send("GET", "/changes?prefix=news").receive().expect(200)
    expect_equal(count_served(node, clients, "first"), most)
    while len(clients) > most * 0.73:
        clients.pop().close()
    add_keys(node, 4000).expect(200)
    expect_equal(count_served(node, clients, "second"), len(clients))
    expect_equal(refusals(node, "eviction"), 0)
    add_keys(node, 9000).expect(FULL)
    wait_for("watchers yield to the keys", lambda: metric(node, "watchers") < most * 0.58)
    oldest = clients[:int(most * 0.47)]
    expect_equal(count_served(node, oldest, "third"), len(oldest))


def unread_watchers(site):
    node = site.node("node", *SMALL).serve()
    reader, = watch(node, 1)
    stalled = watch(node, 900, is_narrow=True)
    for number in range(4):
        node.send("PUT", f"/keys/news{number}", "v" * 65536).receive().expect(201)
        assert metric(node, "memory_clients_bytes") < 13 * MIB
    assert b'"news3"' in read_until(reader, b'"news3"')
    wait_for("stalled watchers are reset", lambda: refusals(node, "eviction"))
    assert metric(node, "watchers") > len(stalled) / 10
    assert metric(node, "memory_clients_bytes") < 13 * MIB


def reader_among_stalled(site):
    """Small changes are shared. Each watcher reads a large one into a chunk of its own."""
    for limit, count, size in ("32M", 900, 65536), ("64M", 200, 900000):
        node = site.node(limit, "--memory-bytes", limit, "--reply-timeout-ms", "1h").serve()
        reader, = watch(node, 1)
        stalled = watch(node, count, is_narrow=True)
        expect_equal(len(stalled), count)
        for number in range(4):
            node.send("PUT", f"/keys/news{number}", "v" * size).receive().expect(201)
        assert b'"news3"' in read_until(reader, b'"news3"')
        assert size > 65536 or node.ask("GET", "/stats").json()["flight_bytes"] < 4 * MIB


def idle_connections(site):
    node = site.node("node", *SMALL).serve()
    begun = time.monotonic()
    clients = [send_head(node, "GET /keys/a") for _ in range(270)]
    assert all(b" 404 " in read_until(client, b"}\n") for client in clients)
    add_keys(node, 9000).expect(FULL)
    wait_for("idle connections yield to the keys", lambda: len(have_ended(clients)) > 50)
    # While memory is short, every connection is closed after 5 idle seconds.
    assert len(have_ended(clients)) < 200 or time.monotonic() - begun > 5


def uploads(site):
    """Uploads that stall hold their memory until somebody is refused."""
    node = site.node("node", *SMALL).serve()
    stalled = [send_head(node, "PUT /keys/a", {"Content-Length": 9 * MIB}) for _ in range(8)]
    wait_for("the uploads hold their memory",
             lambda: node.ask("GET", "/stats").json()["flight_bytes"] == 8 * MIB)
    wait_for("an upload gets the memory of the stalled ones",
             lambda: node.send("PUT", "/keys/b", bytes(2 * MIB)).receive().status == 201)
    assert have_ended(stalled) and refusals(node, "request") and refusals(node, "eviction")


def user(site):
    site.set_tokens(f"{ISSUER} write jwt users/{{sub}}/\n")

    def upload(node, count, size):
        """Returns the uploads that are not refused."""
        clients = [send_head(node, f"PUT /keys/users/ann/{i}",
                             {"Content-Length": size, "Expect": "100-continue"},
                             jwt_sign.token("ann")) for i in range(count)]
        return [client for client in clients if status_of(client) == 100]

    node = site.node("roomy", "--memory-bytes", "64M", "--user-streams", "8").serve()
    expect_equal(len(upload(node, 17, MIB)), 16)
    wait_for("the uploads have ended", lambda: metric(node, "connections") < 2)
    expect_equal(len(upload(node, 129, 100)), 128)

    node = site.node("tight", "--connections-max", "100", "--user-streams", "8").serve()
    clients = [client for _ in range(128) for client in upload(node, 1, 100)]
    assert 70 <= len(clients) <= 76, len(clients)
    node.ask("PUT", "/keys/users/bob/note", "1", token=jwt_sign.token("bob")).expect(201)


with Site(sys.argv[1], has_tokens=sys.argv[2] == "user") as own:
    globals()[sys.argv[2]](own)
