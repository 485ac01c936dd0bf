# SPDX-License-Identifier: MIT
"""memory_full.py PROGRAM node|undo|cluster; see memory_full.sh."""
import json
import sys

from failures import wait_for
from nodes import Site, json_lines, next_address

MIB = 1 << 20
FULL = "507 memory-full"
SMALL = ("--memory-bytes", "16M")


def key_of(i):
    return f"{i % 8}/{i:0900}"


def stats_of(node):
    return node.ask("GET", "/stats?memory").expect(200).json()


def fill(node):
    """The keys of one group commit are overestimated, so single writes take the rest."""
    lines = json_lines({"cmd": "Set", "key": key_of(i), "value": "1"} for i in range(12000))
    node.send("POST", "/changes", lines).receive().expect(FULL)
    assert any(node.ask("PUT", f"/keys/{i:090}", "1").status == 507 for i in range(1000))


def expect_only_new_keys_refused(node):
    new, old = "/keys/" + "n" * 100, "/keys/" + key_of(0)
    batch = json.dumps([{"cmd": "Set", "key": "n" * 100, "value": "1"}])
    assert "delete keys" in node.ask("PUT", new, "1").expect(FULL).json()["detail"]
    node.send("PUT", new, bytes(2 * MIB)).receive().expect(FULL)
    node.ask("POST", new + "?incr").expect(FULL)
    node.ask("POST", "/keys?prefix=" + "n" * 100, "1").expect(FULL)
    node.ask("POST", "/changes", batch, {"Content-Type": "application/json"}).expect(FULL)
    node.ask("PUT", old, bytes(2 * MIB)).expect(204)
    node.ask("PUT", old + "?ttl=1h", "1").expect(204)
    node.ask("POST", old + "?incr").expect(200)
    node.site.run("lock", "job.lock", "--server", node.url, "--", "true")
    node.ask("GET", "/readyz").expect(200)


def full_node(site):
    node = site.node("full", *SMALL).serve()
    assert f"event=resources memory_bytes={16 * MIB} " in node.messages()
    fill(node)
    expect_only_new_keys_refused(node)
    assert node.messages().count("event=memory_full ") == 1
    stats = stats_of(node)
    assert 0.99 < stats["memory_keys_bytes"] / stats["memory_keys_bytes_max"] < 1.01, stats

    backup, copy = site.folder + "/backup", site.node("copy", "--memory-bytes", "none")
    site.run("backup", backup, "--server", node.url)
    site.run("restore", backup, "--dir", copy.dir, *SMALL)
    more = json_lines({"cmd": "Set", "key": key_of(-i), "value": "1"} for i in range(1, 999))
    done = site.run("import", "-", "--dir", copy.dir, *SMALL, stdin=more, statuses=(3,))
    assert "raise the memory limit" in done.stderr, done.said
    copy.serve().ask("POST", "/changes", more).expect(200)
    assert stats_of(copy)["memory_limit_bytes"] == 0

    node.move("1/", site.node("target").serve())
    node.wait_for_event("memory_has_room").ask("PUT", "/keys/new", "1").expect(201)


def undo_in_full_node(site):
    """The deleted keys sort before those that have taken their memory."""
    node = site.node("full", *SMALL).serve()
    old = json_lines({"cmd": "Set", "key": f"-/{i:0900}", "value": "1"} for i in range(8000))
    good = node.ask("POST", "/changes", old).expect(200).json()["seq"]
    node.ask("DELETE", "/keys?prefix=-/").expect(200)
    fill(node)
    done = site.run("undo", "--at", str(good), "--server", node.url)
    assert b"sets 8000\n" in done.stdout and b"conflicts 0\n" in done.stdout, done.said
    assert stats_of(node)["keys"] == 8000


def full_cluster(site):
    peers = [next_address() for _ in range(3)]
    nodes = [site.node(f"n{i}", "--peers", ",".join(peers), "--peer-address", peer,
                       "--peer-election-ms", "2s", "--memory-bytes", "20M").start()
             for i, peer in enumerate(peers)]
    for node in nodes:
        node.wait_for_event("serving").wait_until_ready()
    leader = nodes.pop(peers.index(nodes[0].ask("GET", "/cluster").json()["leader"]))
    small = nodes[0]
    small.stop()
    small.start(*SMALL).wait_for_event("serving").wait_until_ready()
    fill(small)
    expect_only_new_keys_refused(small)
    small.wait_for_event("memory_exceeded")
    assert stats_of(leader)["memory_keys_bytes"] > 9.9 * MIB
    wait_for("the follower has all keys",
             lambda: stats_of(small)["keys"] == stats_of(leader)["keys"])
    small.ask("DELETE", "/keys?prefix=1/").expect(200)
    small.ask("PUT", "/keys/new", "1").expect(201)


with Site(sys.argv[1], has_tokens=False) as own:
    {"node": full_node, "undo": undo_in_full_node, "cluster": full_cluster}[sys.argv[2]](own)
