#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Moves plain and nested prefixes in all directions among three clusters of three. Meanwhile
clients write, increment, read, list and watch (load.py), leaders are killed around each step
(kills.py), and `places --repair` runs at random moments.

    moves.py PROGRAM balancer|relays MOVES SEED

With `balancer`, a route has the address of a round-robin balancer. With `relays`, it has an address
for each node. MOVES is at least 6. The seed fixes the moves, but not the timing."""
import collections
import concurrent.futures
import itertools
import random
import sys
import threading
import time

import imports  # noqa: F401
from failures import check_threads
from kills import POINTS, Killer
from load import Load
from shards import ShardedSite

# "a/x/y" and "m" end within a name. The keys below "home/" and "z/" stay at the second and the
# first shard, but the third may come to own nothing.
MOVING = ["a/", "a/x/", "a/x/y", "b/", "c/", "c/x/", "m"]
STAYING = ["home/", "z/"]
ELECTION_MS = 150
REPAIR_PAUSE_SECONDS = 2


class Repairer(threading.Thread):
    """A repair may fail while shards change or lose their leaders, but must do no harm."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site, self.random = site, random.Random(site.random.random())
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.wait(self.random.uniform(0, REPAIR_PAUSE_SECONDS)):
            shard = self.random.choice(self.site.shards)
            done = self.site.attempt("places", "--repair", "--server", shard.url)
            self.site.counts["repairs" if done.returncode == 0 else "failed repairs"] += 1


class Witness:
    """Keeps ETags and feed positions from before each move, and tries them on every node after."""

    def __init__(self, site, load):
        self.site, self.load = site, load
        self.kept = collections.defaultdict(list)

    def folders(self, prefix):
        return [folder for name, folder in self.load.folders.items() if name.startswith(prefix)]

    def before(self, prefix):
        for folder in self.folders(prefix):
            node = self.site.random.choice(self.site.nodes)
            key = self.site.random.choice(folder.fixed)
            etag = node.persist("GET", f"/keys/{key}").expect(200).field("ETag")
            mark = node.persist("GET", f"/changes?after=now&prefix={folder.name}").expect(200)
            self.kept[folder].append((key, etag, mark.lines()[-1]["seq"]))

    def after(self, prefix):
        """Each node gets what was kept last, and one node also something older."""
        choice, nodes, folders = self.site.random.choice, self.site.nodes, self.folders(prefix)
        trials = [(node, folder, self.kept[folder][-1])
                  for node, folder in zip(nodes, itertools.cycle(folders))]
        trials += [(choice(nodes), folder, choice(self.kept[folder])) for folder in folders]
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(lambda trial: self.check(*trial), trials))
        self.site.counts["old ETags and positions"] += len(trials)

    @staticmethod
    def check(node, folder, kept):
        key, etag, seq = kept
        node.persist("PUT", f"/keys/{key}", "wrong", {"If-Match": etag}).expect(412)
        read = node.persist("GET", f"/keys/{key}", None, {"If-None-Match": etag}).expect(200)
        assert read.revision() > seq, f"{read} at revision {read.revision()}, not above {seq}"
        feed = node.persist("GET", f"/changes?after={seq}&prefix={folder.name}").expect(200)
        assert feed.lines()[0]["cmd"] == "Reset", f"no Reset: {feed}"


def choose_move(site, directions):
    """Returns a prefix whose keys have one owner, and a target, in the least used direction."""
    moves = [(prefix, target) for prefix in MOVING for target in site.shards
             if target is not site.owner(prefix) and
             len({site.owner(one) for one in MOVING if one.startswith(prefix)}) == 1]
    site.random.shuffle(moves)
    return min(moves, key=lambda move: directions[site.owner(move[0]), move[1]] // (
        1 if len(+directions) < 6 else 4))


def move_with_kills(site, load, count):
    killer, witness = Killer(site), Witness(site, load)
    directions = collections.Counter()
    site.observer = killer
    # A short run goes on until it has covered each direction and each point.
    for number in range(count + 2 * len(POINTS)):
        missing = [point for point in POINTS if not site.counts[f"kills at {point}"]]
        missing += [pair for pair in itertools.permutations(site.shards, 2) if not directions[pair]]
        if number >= count and not missing:
            break
        prefix, target = choose_move(site, directions)
        source = site.owner(prefix)
        if any(one != prefix and one.startswith(prefix) for one in target.placements()):
            # The kills have ended the last repair, or the target owns nothing and got none.
            site.attempt("places", "--repair", "--server", target.url)
        witness.before(prefix)
        killer.arm(source, target, 2 if missing else site.random.choice([1, 1, 2]))
        site.move(prefix, target, through=site.random.choice(site.shards))
        killer.disarm()
        site.revive()
        witness.after(prefix)
        check_threads()
        directions[source, target] += 1
        site.counts[f"moves {source} to {target}"] += 1
        site.counts["nested moves"] += any(
            one != prefix and (one.startswith(prefix) or prefix.startswith(one)) for one in MOVING)
    assert not missing, f"these points and directions were not covered: {missing}"
    site.observer = None


def main():
    program, naming, count, seed = sys.argv[1:]
    print(f"seed {seed}", flush=True)
    begin = time.monotonic()
    with ShardedSite(program, int(seed), ELECTION_MS, naming) as site:
        _, second, third = (site.add() for _ in range(3))
        site.revive()
        for prefix, target in (("home/", second), ("b/", second), ("m", third), ("c/x/", third)):
            site.move(prefix, target)
        site.counts.clear()
        with Load(site, MOVING + STAYING) as load:
            repairer = Repairer(site)
            repairer.start()
            try:
                move_with_kills(site, load, int(count))
            finally:
                Load.stop([repairer])
            # Nothing but the repair at the end of this move puts the routes in order.
            site.move("last/", third)
        site.check_hops()
        site.check_maps()
        site.check_old_copies()
        site.counts["seconds"] = round(time.monotonic() - begin)
        site.print_counts()


if __name__ == "__main__":
    main()
