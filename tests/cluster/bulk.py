# SPDX-License-Identifier: MIT
"""Workloads that send megabytes across the links of a liveness.Cluster. Each gets the node that its
requests go to. Values are random, so that no compression makes them small."""
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import secrets
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from liveness import NODES, PATIENCE_SECONDS

MB = 1000000
VALUE_BYTES = 50000
# What a move, a new node and a follower that was away must transfer: seconds of the narrow link.
STORE_BYTES = 5 * MB
FAILOVER_SECONDS_MAX = 30


@contextlib.contextmanager
def timed(cluster, what):
    begin = time.monotonic()
    try:
        yield
    finally:
        cluster.findings.figures.append(f"{what} {time.monotonic() - begin:.1f} s")


def make_changes(cluster, size):
    """The caller must store them."""
    changes = [{"cmd": "Set", "key": f"bulk/{i}", "value": secrets.token_hex(VALUE_BYTES // 2)}
               for i in range(size // VALUE_BYTES)]
    cluster.values.update({one["key"]: one["value"].encode() for one in changes})
    return changes


def put(size, cluster, node):
    value = cluster.values["bulk/large"] = os.urandom(size)
    with timed(cluster, "PUT"):
        cluster.ask(node, "PUT", "/keys/bulk/large", value)


def transact(size, cluster, node):
    body = json.dumps(make_changes(cluster, size))
    with timed(cluster, "transaction"):
        cluster.ask(node, "POST", "/changes", body)


def import_file(size, cluster, node):
    path = pathlib.Path(cluster.folder, "import.jsonl")
    path.write_text("".join(json.dumps(one) + "\n" for one in make_changes(cluster, size)), "ascii")
    with timed(cluster, "import"):
        cluster.command(node, "import", str(path))


def move(cluster, node):
    """To a single server across the link, and back."""
    shard = cluster.start_server(0)
    import_file(STORE_BYTES, cluster, cluster.leader)
    cluster.wait_for("the other shard is ready", shard.is_ready)
    with timed(cluster, "move out"):
        cluster.command(node, "move", "bulk/", "--to", shard.url)
    cluster.check_values(shard)
    with timed(cluster, "move back"):
        cluster.command(node, "move", "bulk/", "--to", node.url)


def add_node(cluster, node):
    new = cluster.start_server(NODES + 1)
    import_file(STORE_BYTES, cluster, cluster.leader)
    cluster.wait_for("the new node is connected", lambda: cluster.leader.said("event=stranger"))
    with timed(cluster, "join"):
        cluster.command(node, "cluster", "add", new.peer_address)
        cluster.wait_for("the new node votes", lambda: cluster.leader.said("event=member_votes"))
        cluster.wait_for("the new node is ready", new.is_ready)
    cluster.nodes.append(new)
    cluster.copies[new] = ["store_copied"]
    cluster.start_clients(new)


def catch_up(cluster, node):
    """NODE is down during an import. Its clients return when it is ready, as by a load balancer."""
    cluster.stop_clients([node])
    cluster.kill(node)
    import_file(STORE_BYTES, cluster, cluster.leader)
    with timed(cluster, "catch-up"):
        node.start()
        cluster.wait_for("the follower is ready", node.is_ready)
        cluster.ask(node, "HEAD", f"/keys/{list(cluster.values)[-1]}?consistency=stale")
        cluster.start_clients(node)
        cluster.read(node, "bulk/0")


def change_link(cluster, node, **changes):
    link = dataclasses.replace(cluster.network.link, **changes)
    cluster.network.shape(cluster.leader.number, node.number, link)
    cluster.network.shape(node.number, cluster.leader.number, link)


def reroute(cluster, node):
    """The round trip of NODE jumps to 300 ms, just before it forwards a large value."""
    change_link(cluster, node, delay=0.15, mbit=5)
    put(2 * MB, cluster, node)


def lag(cluster, node):
    """NODE needs 16 s for a value that a quorum has. Its own writes do not wait for that,
    nor does the holder of a lock."""
    cluster.stop_clients([node])
    # The usual queue would hold four packets, and may drop the pings of a whole second.
    change_link(cluster, node, mbit=0.5, is_fair=True)
    cluster.values["late"] = b"x" * MB
    cluster.ask(cluster.leader, "PUT", "/keys/late", cluster.values["late"])
    with timed(cluster, "PUT"):
        cluster.ask(node, "PUT", "/keys/early", b"x")
    with timed(cluster, "lock"):
        for method, query in ("PUT", "&ttl=1h"), ("PUT", "&renew&ttl=1h"), ("DELETE", ""):
            cluster.ask(node, method, "/keys/job?lock" + query, b"holder")
    cluster.ask(node, "HEAD", "/keys/late?consistency=stale", statuses=(404,))
    change_link(cluster, node)
    cluster.start_clients(node)


def stop_leader(cluster, node):
    """The leader gets SIGTERM while the link carries a transaction of NODE, which must succeed."""
    cluster.stop_clients([cluster.leader])
    goal = cluster.network.bytes_sent(node.number) + MB // 5
    size = MB if cluster.network.link.loss else 3 * MB  # seconds, but within the shutdown timeout
    reply = ThreadPoolExecutor().submit(transact, size, cluster, node)
    cluster.wait_for("the node sends", lambda: cluster.network.bytes_sent(node.number) > goal)
    cluster.may_fail.set()
    with timed(cluster, "stop"):
        cluster.kill(cluster.leader, signal.SIGTERM)
    reply.result()
    cluster.nodes.remove(cluster.leader)


# ---- A leader that cannot replicate ----

def freeze(_cluster, leader, _followers):
    leader.pause()


def cut(cluster, leader, followers):
    for follower in followers:
        cluster.network.cut(leader.number, follower.number)
        cluster.network.cut(follower.number, leader.number)


def drop_large_packets(cluster, leader, followers):
    """An MTU black hole, through which handshakes and heartbeats fit."""
    link = dataclasses.replace(cluster.network.link, mtu=1000)
    for follower in followers:
        cluster.network.shape(leader.number, follower.number, link)


def fail_over(fault, cluster, leader):
    """FAULT strikes within the first frame of a large value. The followers must go on alone."""
    followers = [one for one in cluster.nodes if one is not leader]
    value = os.urandom(3 * MB)
    goal = cluster.network.bytes_sent(leader.number) + MB // 10
    reply = ThreadPoolExecutor().submit(leader.ask, "/keys/bulk/large", PATIENCE_SECONDS, "PUT",
                                        value)
    cluster.wait_for("the leader sends", lambda: cluster.network.bytes_sent(leader.number) > goal)
    cluster.may_fail.set()
    fault(cluster, leader, followers)
    with timed(cluster, "failover"):
        cluster.wait_for("a follower leads", lambda: any(one.leads() for one in followers),
                         FAILOVER_SECONDS_MAX)
        cluster.wait_for_writes(followers, FAILOVER_SECONDS_MAX)
    leader.resume()
    cluster.network.heal()
    status = reply.result()[0]
    cluster.wait_for_writes(cluster.nodes)
    is_stored = status == 201 or (status != 503 and cluster.read(leader, "bulk/large") is not None)
    cluster.values["bulk/large"] = value if is_stored else None


ROLES = ("leader", "follower")
# name: the function, and the roles of the nodes that it can get
WORKLOADS = {
    "put-16mb": (functools.partial(put, 16 * MB), ROLES),
    "import": (functools.partial(import_file, 10 * MB), ROLES),
    "move": (move, ROLES),
    "new-node": (add_node, ROLES),
    "catch-up": (catch_up, ["follower"]),
    "reroute": (reroute, ["follower"]),
    "lag": (lag, ["follower"]),
    "stop": (stop_leader, ROLES),
    "transaction": (functools.partial(transact, 3 * MB), ROLES),
    "put-1mb": (functools.partial(put, MB), ROLES),
    "frozen": (functools.partial(fail_over, freeze), ["leader"]),
    "cut": (functools.partial(fail_over, cut), ["leader"]),
    "black-hole": (functools.partial(fail_over, drop_large_packets), ["leader"]),
}
