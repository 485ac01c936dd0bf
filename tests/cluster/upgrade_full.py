# SPDX-License-Identifier: MIT
"""upgrade_full.py OLD-PROGRAM NEW-PROGRAM; see the script `upgrade-full`."""
import os
import sys

from boxes import (BATCH_BYTES, BATCH_KEYS, KEY_BYTES, MIB, OVERWRITE, READ, Cluster, batch_of_keys,
                   keys_bytes_max, run_case)
from cgroups import prepare_host
from nodes import Site

LARGE_MIB, SMALL_MIB = 256, 64
# Beyond the bound of a small node and its margins, even after a batch is deleted in each check.
BATCHES = int((keys_bytes_max(SMALL_MIB) + 6 * MIB) / BATCH_BYTES)


class FullUpgrade(Cluster):
    def __init__(self, site, cleanup, new):
        super().__init__(site, cleanup, [LARGE_MIB] * 3, 1)
        self.new = new
        self.large, *self.small = self.nodes
        self.batches = BATCHES  # that are not deleted

    def fill(self):
        self.let_lead(self.large)
        for batch in range(BATCHES):
            self.insist("POST", "/changes", batch_of_keys(f"bulk/{batch}/"), self.large)

    def replace(self, node):
        self.wait_until_ready(self.nodes)
        node.stop()
        node.program = self.new
        if node in self.small:
            node.set_memory(SMALL_MIB)
        node.serve()
        self.wait_until_ready(self.nodes)
        if node in self.small:
            stats = self.insist("GET", "/stats?memory", node=node).json()
            assert stats["memory_keys_bytes"] > stats["memory_keys_bytes_max"] + 2 * MIB, \
                f"{node.name} is not beyond its bound: {stats}"

    def check_under(self, leader):
        """An overwrite and a prefix delete at a follower must reach each node's own store."""
        self.let_lead(leader)
        follower = next(node for node in self.small if node is not leader)
        self.batches -= 1
        key, value = "/keys/" + "bulk/0/0".ljust(KEY_BYTES, "-"), b"%d" % self.batches
        self.insist("PUT", key, value, follower)
        self.insist("DELETE", f"/keys?prefix=bulk/{self.batches}/", node=follower)
        rest = {"count": self.batches * BATCH_KEYS}
        for node in self.nodes:
            self.wait_for(f"{node.name} has the delete", lambda: node.read_json(
                "/keys?prefix=bulk/&count&consistency=stale") == rest)
            self.wait_for(f"{node.name} has the overwrite", lambda: self.insist(
                "GET", key + "?consistency=stale", node=node).body == value)
        self.wait_for_guests(self.nodes, (READ, OVERWRITE))
        self.say("overwrites and deletes reach " + ", ".join(
            f"{'new' if node.program == self.new else 'old'} {node.memory_mib} MiB" +
            " leader" * (node is leader) for node in self.nodes))

    def expect_no_new_keys(self):
        self.let_lead(self.large)
        self.wait_for_guests(self.nodes, (READ, OVERWRITE))

        def decide():
            outcome, _ = self.large.attempt("POST", "/changes", batch_of_keys("bulk/new/"))
            return outcome if outcome.startswith(("2", "507")) else None
        outcome = self.wait_for("new keys are taken or refused", decide)
        assert outcome == "507 memory-full", \
            f"both followers are beyond their bounds, but new keys get {outcome}"

    def play(self, is_large_first):
        self.start()
        self.fill()
        for node in self.nodes if is_large_first else reversed(self.nodes):
            self.replace(node)
            for leader in self.large, self.small[-1]:
                self.check_under(leader)
        self.expect_no_new_keys()
        self.insist("DELETE", "/keys?prefix=bulk/", node=self.small[0])
        self.wait_for_guests(self.nodes)
        operations = self.check_history()
        self.site.program = self.new
        self.check_agreement()
        self.say(f"{operations} operations are linearizable")


def run(old, new, is_large_first):
    site = Site(old, has_tokens=False)
    site.is_checked = False  # an old program has an older API description
    return run_case(f"the large node is upgraded {'first' if is_large_first else 'last'}", site,
                    lambda cleanup: FullUpgrade(site, cleanup, new).play(is_large_first))


def main():
    if not prepare_host():
        return 77
    old, new = map(os.path.abspath, sys.argv[1:])
    results = [run(old, new, is_large_first) for is_large_first in (False, True)]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return False in results


if __name__ == "__main__":
    sys.exit(main())
