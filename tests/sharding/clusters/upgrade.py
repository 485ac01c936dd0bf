#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Shards that an earlier release has made work beside new ones, and are upgraded node by node,
while clients write, read, list and watch (load.py).

    tests/sharding/clusters/upgrade.py OLD-PROGRAM NEW-PROGRAM

OLD-PROGRAM has sharding, but no Jump: 3133ebc is such a release. The test runs twice. First the
leaders are upgraded last, then first. The last line is "N passed, N failed"."""
import os
import sys
import traceback

sys.dont_write_bytecode = True
import imports  # noqa: E402, F401
from failures import wait_for  # noqa: E402
from load import Load  # noqa: E402
from shards import ShardedSite  # noqa: E402

PREFIXES = ["b/", "c/", "d/", "e/", "f/", "g/", "z/"]
ELECTION_MS = 300


class Upgrade:
    """The old program makes two clusters and a single server. A third cluster is new."""

    def __init__(self, site, old):
        self.site, self.old = site, old
        site.is_checked = False  # the API description is not that of the old program
        self.first, self.second, self.single = (site.add(count, old) for count in (3, 1, 1))
        self.new = site.add()
        site.revive()
        # An earlier release lacks increments, or takes them for something else.
        probe = self.first.leader().persist("POST", "/keys/z/probe?incr")
        self.load = Load(site, PREFIXES, has_increments=probe.status in (200, 201))
        # Only a single server of the old program takes a prefix, so it becomes a cluster after.
        site.move("b/", self.second, program=old)
        site.move("d/", self.single, program=old)
        self.second.grow(old, 3)
        site.revive()
        site.move("new/", self.new)

    def move(self, prefix, target, **how):
        self.site.move(prefix, target, **how)
        self.load.let_work()

    def expect_hops(self, shard, key, wanted):
        for node in shard.nodes:
            hops = self.site.hops(node, key)
            assert hops == wanted, f"{key} takes {hops} hops from {node.url}, not {wanted}"

    def work_side_by_side(self):
        """The commands of both programs move prefixes between the shards of both."""
        self.move("c/", self.new)
        self.move("d/", self.new)
        self.move("e/", self.new)
        self.move("e/", self.single)
        self.move("f/", self.single)
        # The old command changes no route of a third shard. That leaves the way old, new, old.
        self.move("c/", self.single, program=self.old)
        self.expect_hops(self.first, "c/k/fixed00", 2)
        self.load.let_work(10)
        self.site.run("places", "--server", self.new.url, program=self.old)
        self.site.run("places", "--repair", "--server", self.new.url)
        self.site.check_hops()
        self.move("f/", self.new, program=self.old)

    def expect_refusal(self, target):
        """TARGET has an old node, so it refuses a prefix, and says what to do."""
        done = self.site.attempt("move", "d/", "--server", self.new.url, "--to", target.url)
        assert done.returncode != 0 and "upgrade" in done.stderr, done.said
        print(f"refused: {done.stderr.strip()}", flush=True)
        placement = self.new.placements().get("d/", {})
        assert "to" not in placement, f"the refused move goes on: {placement}"
        self.load.let_work()

    def let_lead(self, shard, node):
        def leads():
            self.site.attempt("cluster", "lead", node.peer, "--server", node.url)
            return shard.leader() is node

        wait_for(f"{node.url} leads", leads)

    def replace(self, node):
        node.stop()
        node.program = self.site.program
        self.site.revive()
        self.load.let_work(10)

    def upgrade(self, shard, is_leader_first):
        self.expect_refusal(shard)
        old = list(shard.nodes)
        while old:
            leader = shard.leader()
            old.sort(key=lambda node: (node is leader) == is_leader_first)
            node = old.pop()
            self.replace(node)
            if is_leader_first and len(old) == 2:
                self.let_lead(shard, node)
            if old:
                self.expect_refusal(shard)
            if len(old) == 2 and shard is self.first:
                self.move("g/", self.new)
        self.move("d/", shard)
        self.move("d/", self.new)

    def run(self, is_leader_first):
        with self.load:
            self.work_side_by_side()
            for shard in (self.first, self.second):
                self.upgrade(shard, is_leader_first)
            self.replace(self.single.nodes[0])
            self.move("c/", self.second)
            self.move("b/", self.first)
        self.site.run("places", "--repair", "--server", self.first.url)
        self.site.check_hops()
        self.site.check_maps()
        self.site.check_old_copies()
        self.site.print_counts()


def run(old, new, is_leader_first):
    """Whether all was well."""
    try:
        with ShardedSite(new, is_leader_first, ELECTION_MS) as site:
            Upgrade(site, os.path.abspath(old)).run(is_leader_first)
    except Exception:  # the other order must still run
        print(f"FAILED: {traceback.format_exc()}", flush=True)
        return False
    return True


def main():
    if len(sys.argv) != 3:
        sys.exit("usage: tests/sharding/clusters/upgrade.py OLD-PROGRAM NEW-PROGRAM")
    results = [run(*sys.argv[1:], is_leader_first) for is_leader_first in (False, True)]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return False in results


if __name__ == "__main__":
    sys.exit(main())
