#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A disaster recovery drill on three shards: a cluster of three, and two single servers. Each round
loses a node, a disk, a shard and everything, and merges a backup into a live shard, in random
order. The operator follows SHARDING.md and SHARD-RECOVERY.md. Each command is killed and repeated.
Clients use all addresses meanwhile (drill_load.py).

    drill.py PROGRAM ROUNDS SEED

The seed fixes the losses, but not the timing."""
import itertools
import os
import random
import shutil
import signal
import subprocess
import sys
import time
import timeit

import imports  # noqa: F401
from drill_load import DrillLoad, lock_text
from failures import PATIENCE_SECONDS, check_sanitizers, wait_for
from shards import NODES, ShardedSite

AWAIT_DATA = "--await-data"
ELECTION_MS = 300
# A command may also fail by itself, because a busy host causes elections and timeouts.
FAILURES_MAX = 5


class Drill:
    def __init__(self, site, load):
        self.site, self.load, self.random = site, load, site.random
        self.delays = random.Random(site.random.random())  # timing decides how many are drawn
        self.cluster = max(site.shards, key=lambda shard: len(shard.nodes))
        self.folder = os.path.join(site.folder, "backup")
        self.saved = None  # when the last complete backup began
        self.locks = 0
        self.start_seconds = min(timeit.repeat(lambda: site.run("--version"), number=1, repeat=3))

    # ---- Commands ----

    def run_for(self, seconds, words):
        """Returns the exit status and the output of a command that is killed after SECONDS."""
        with subprocess.Popen([self.site.program, *words], env=self.site.env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as process:
            try:
                output = process.communicate(timeout=seconds)[0]
            except subprocess.TimeoutExpired:
                process.kill()
                output = process.communicate()[0]
        said = f"aryavarth {' '.join(words)} exits with {process.returncode}\n{output[-3000:]}"
        self.site.note(said)
        check_sanitizers(f"aryavarth {words[0]}", output)
        assert process.returncode in (0, 1, 3, -signal.SIGKILL), said
        self.site.counts[f"kills of {words[0]}"] += process.returncode < 0
        return process.returncode, said

    def finish(self, *words, again=(), is_done=lambda said: False, probed=(), seconds=None):
        """Kills a command later and later, until a run succeeds. So the kills spread over the run
        on a host of any speed. The first kill comes after SECONDS. Later runs also get the options
        AGAIN, and IS_DONE may accept their output. After each run, a client tries one of the nodes
        PROBED. Returns when the last run began."""
        seconds = seconds or self.start_seconds * self.delays.uniform(0.6, 1.4)
        failures = 0
        for run in itertools.count():
            begin = time.monotonic()
            status, said = self.run_for(seconds, [*words, *(again if run else ())])
            self.load.probe([self.delays.choice(probed)] if probed else [])
            if status == 0 or run and is_done(said):
                return begin
            if status > 0:
                failures += 1
                self.site.counts[f"failures of {words[0]}"] += 1
                for shard in self.site.shards:
                    shard.leader()
            else:
                seconds *= self.delays.uniform(1.2, 2.2)
            assert failures < FAILURES_MAX and seconds < 4 * PATIENCE_SECONDS, said

    def back_up(self, shard):
        self.load.add_fixed_keys()
        self.saved = self.finish("backup", "--server", shard.url, self.folder)

    def lock(self, method, key, who):
        node = self.site.owner(key).leader()
        node.persist(method, f"/keys/{key}?lock", lock_text(who)).expect(200, 201)

    def back_up_locks(self, shard, count):
        """Makes two backups, and returns COUNT new keys of SHARD. An earlier holder has their
        locks in the first backup. It releases the first lock after the second backup, and the
        others before."""
        name = self.load.folders_of(shard)[0].name
        keys = [f"{name}a-job{self.locks + i}" for i in range(count)]
        self.locks += count
        for key in keys:
            self.lock("PUT", key, "earlier")
        self.back_up(shard)
        for key in keys[1:]:
            self.lock("DELETE", key, "earlier")
        self.back_up(shard)
        self.lock("DELETE", keys[0], "earlier")
        return keys

    def check_lock(self, key, who):
        reply = self.site.owner(key).leader().persist("GET", f"/keys/{key}.lock")
        assert ((reply.status, reply.body.decode()) == (200, lock_text(who)) if who else
                reply.status == 404), f"{who or 'nobody'} should hold the lock, but {reply}"

    # ---- Losses ----

    def start_empty(self, nodes):
        for node in nodes:
            shutil.rmtree(node.dir)
            node.start()

    def lose_node(self):
        node = self.random.choice([self.cluster.leader(), self.random.choice(self.site.nodes)])
        node.kill()
        self.load.probe(self.site.nodes)
        node.start()

    def lose_disk(self):
        node = self.random.choice(self.cluster.nodes)
        node.kill()
        self.start_empty([node])
        node.persist("GET", "/livez").expect(200)
        self.load.probe([node])
        others = ",".join(one.url for one in self.cluster.nodes if one is not node)
        self.finish("cluster", "replace", node.peer, node.peer, "--server", others, probed=[node],
                    is_done=lambda said: "nothing to replace" in said)
        wait_for("the cluster is healthy", lambda: not self.site.attempt(
            "cluster", "--check", "--server", others).returncode)

    def destroy(self, shards):
        """Kills SHARDS, some writes after their last backup. Another backup is interrupted."""
        self.load.let_work()
        backup = ["backup", "--server", shards[0].url, self.folder]
        begin = time.monotonic()
        if self.run_for(self.start_seconds * self.delays.uniform(1, 3), backup)[0] == 0:
            self.saved = begin
        for shard in shards:
            for node in shard.nodes:
                node.kill()
        for shard in shards:
            self.load.roll_back(shard, self.saved)

    def check_empty(self, nodes):
        """Clients and cron know nothing of the loss, and find the empty NODES."""
        for node in nodes:
            node.persist("GET", "/readyz?exclude=data").expect(200)
        self.load.probe(self.site.nodes)
        for node in nodes:
            node.request("GET", "/readyz").expect(503)
        self.site.run("backup", "--server", self.random.choice(self.site.shards).url, self.folder,
                      statuses=[3])

    def restore(self, shards, by_server=False):
        """Loses SHARDS, and restores them. The last one may get new addresses."""
        ids = [shard.shard_id() for shard in shards]
        _, free = self.back_up_locks(shards[0], 2)
        self.destroy(shards)
        readdressed = shards[-1] if self.random.random() < 0.5 else None
        for node in readdressed.nodes if readdressed else []:
            node.port ^= 8192  # the other of its two ports
        nodes = [node for shard in shards for node in shard.nodes]
        self.start_empty(nodes)
        self.check_empty(nodes)
        if by_server:
            url = shards[0].url
            self.finish("restore", "--server", url, self.folder, again=["--merge"], probed=nodes)
            repair = ["--set", str(ids[0]), url] if readdressed else ["--repair"]
            self.finish("places", *repair, "--server", url, probed=nodes)
        else:
            targets = [f"{old}={shard.url}" if shard is readdressed else shard.url
                       for old, shard in zip(ids, shards)]
            self.finish("restore", self.folder, *targets, probed=nodes)
        self.check_lock(free, None)

    def lose_shard(self):
        self.restore([self.random.choice(self.site.shards)], self.random.random() < 0.5)

    def lose_everything(self):
        self.restore(self.random.sample(self.site.shards, len(self.site.shards)))

    def merge(self):
        """The backups give one held lock to an earlier holder, and release another. A third lock
        is free. The manual lets a merge replay old values, so the clients change to other keys."""
        shard = self.random.choice(self.site.shards)
        *held, free = self.back_up_locks(shard, 3)
        for key in held:
            self.lock("PUT", key, "holder")
        self.load.held += held
        old = self.load.change_registers(shard)
        self.load.roll_back(shard, self.saved, is_merge=True)
        target = self.random.choice([["--server", shard.url], [shard.url]])
        self.finish("restore", "--merge", self.folder, *target, probed=shard.nodes)
        self.load.read(old)
        self.check_lock(free, None)

    def play_round(self):
        events = [self.lose_node, self.lose_disk, self.lose_shard, self.lose_everything, self.merge]
        for event in self.random.sample(events, len(events)):
            print(f"{time.monotonic():.3f} {event.__name__}", flush=True)
            self.site.note(event.__name__)
            event()
            self.site.revive()
            self.finish("places", "--server", self.random.choice(self.site.shards).url,
                        seconds=PATIENCE_SECONDS)
            self.load.read(key for one in self.load.folders.values() for key in one.registers)
            for key in self.load.held:
                self.check_lock(key, "holder")
            self.load.let_work()


def start_shards(site):
    """Only the first start of the first shard lacks --await-data."""
    counts = site.random.sample([3, 1, 1], 3)
    first = site.add(counts[0])
    others = [site.add(count, options=[AWAIT_DATA]) for count in counts[1:]]
    site.fill(["first"])
    for node in first.nodes:
        node.options += (AWAIT_DATA,)
    for prefix, shard in zip(["b/", "c/"], others):
        shard.leader().persist("GET", "/readyz?exclude=data").expect(200)
        site.move(prefix, shard)
    site.revive()


def main():
    program, rounds, seed = sys.argv[1:]
    print(f"seed {seed}", flush=True)
    with ShardedSite(program, int(seed), ELECTION_MS, NODES) as site:
        start_shards(site)
        with DrillLoad(site, ["a/", "b/", "c/"]) as load:
            drill = Drill(site, load)
            for _ in range(int(rounds)):
                drill.play_round()
        site.check_maps()
        site.print_counts()


if __name__ == "__main__":
    main()
