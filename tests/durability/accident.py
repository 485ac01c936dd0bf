# SPDX-License-Identifier: MIT
"""accident.py PROGRAM TYPE:MIB:PERCENT NODES; see accident.sh."""
import contextlib
import shutil
import sys

from failures import wait_for
from nodes import Site, next_address
from volumes import MIB, volume_of


def percent_full(node):
    usage = shutil.disk_usage(node.dir)
    return 100 * usage.used // (usage.used + usage.free)


def target_of(i):
    """The two prefixes alternate, so that each merge must copy half of its segment."""
    return f"/keys/{('lost', 'kept')[i % 2]}/{i}"


def value_of(i):
    return b"%09d " % i * (150_000 if i % 200 < 2 else 6000)


def start(nodes):
    for node in nodes:
        node.start()
    for node in nodes:
        node.wait_for_event("serving").wait_until_ready()


def is_compacted(node, live_bytes):
    stats = node.ask("GET", "/stats").expect(200).json()
    return (stats["history_bytes"] > live_bytes / 3
            and node.ask("GET", "/compact").expect(200).json()["state"] == "idle")


def undo_accident(site, nodes, mib, percent):
    first, count = nodes[0], 0
    start(nodes)
    while percent_full(first) < percent:
        first.ask("PUT", target_of(count), value_of(count)).expect(201)
        count += 1
    before = first.revision()
    live_bytes = first.ask("GET", "/stats").json()["live_bytes"]
    first.ask("DELETE", "/keys?prefix=lost/").expect(200)
    for node in nodes:
        wait_for(f"{node.name} has compacted", lambda: is_compacted(node, live_bytes))
    # An upload that cannot fit costs no history, also through a follower.
    for node in nodes * (mib <= 64):
        node.send("PUT", "/keys/film", bytes(mib * MIB // 2)).receive().expect(507)
    for node in nodes:
        node.stop()
    start(nodes)
    for node in nodes:
        assert node.ask("GET", "/stats").json()["history_since"] is None, node.name
    site.run("undo", "--prefix", "lost/", "--at", str(before), "--server", nodes[-1].url)
    for node in nodes:
        for i in range(count):
            assert node.ask("GET", target_of(i)).expect(200).body == value_of(i), target_of(i)
        assert "event=disk_full" not in node.messages(), node.name
    print(f"{len(nodes)} x {mib} MiB, {percent} % full: {count} values are there,",
          f"{percent_full(first)} % full")


def main(program, volume, node_count):
    kind, mib, percent = volume.split(":")
    peers = [next_address() for _ in range(int(node_count))]
    with Site(program, has_tokens=False) as site, contextlib.ExitStack() as volumes:
        site.is_checked = False
        nodes = []
        for i, peer in enumerate(peers):
            options = ("--peers", ",".join(peers), "--peer-address", peer) * (len(peers) > 1)
            nodes.append(site.node(f"n{i}", *options))
            volumes.enter_context(volume_of(nodes[-1], kind, int(mib)))
        undo_accident(site, nodes, int(mib), int(percent))


main(*sys.argv[1:])
