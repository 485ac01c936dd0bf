# SPDX-License-Identifier: MIT
"""The life of each kind of server: lives.py PROGRAM SCALE [KIND...]

A life is a series of phases in one process. Each phase repeats one step, and is one test."""
import itertools
import os
import sys
import traceback

import traffic
from failures import print_verdict, wait_for
from level import HOLDINGS, MIB, SLACK, find_growth
from nodes import Site, json_lines, next_address
from probed import Probed
from topologies import ELECTION
from traffic import DAY_SECONDS, SEGMENT_BYTES, compact, expect_value, put, serials

SMALL_SEGMENTS = ("--rotate-bytes", str(SEGMENT_BYTES), "--preallocate-bytes", "0")
# For servers whose clock is not stepped. They would keep all of the test for days.
NO_HISTORY = ("--history", "0", "--tombstone-seconds", "0")
# So that each run compacts at the same moments.
NO_AUTOMATIC_COMPACTION = ("--compact-stale-bytes", "0")
STEADY = (*SMALL_SEGMENTS, *NO_HISTORY, *NO_AUTOMATIC_COMPACTION)
RESTART_SLACK_BYTES = 4 * MIB
# The steps of the warm-up for moves, and the limit of store/placement/takeovers.c.
MOVES, TAKEOVERS_MAX = 10, 100


class Life:
    def __init__(self, kind, site, scale):
        self.kind, self.site, self.scale = kind, site, scale
        site.is_checked = False  # the check would take most of the time
        self.verdicts = []
        self.credentials, self.certificate = traffic.Credentials(site), traffic.Certificate(site)

    def server(self, name, *options):
        return self.certificate.secure(Probed(self.site, name, *options))

    def judge(self, phase, findings):
        self.verdicts.append(print_verdict(f"{self.kind}: {phase}", findings))

    def repeat(self, phase, nodes, step, warm_up, measures=SLACK):
        self.judge(phase, find_growth(nodes, step, warm_up * self.scale, measures))

    def restart(self, node):
        key = "kept/" + next(serials)
        put(node, key, key)
        running = node.peak_bytes()
        node.stop()
        expect_value(node.serve().wait_until_ready(), key, key.encode())
        starting = node.peak_bytes()
        peaks = f"{node.name} ran in {running} bytes, and restarted in {starting}"
        print(" ", peaks)
        self.judge("restart", [peaks] * (starting > running + RESTART_SLACK_BYTES))

    def back_up(self, node):
        """Each day has a full backup, and an incremental one."""
        folder = os.path.join(self.site.folder, "backups")
        for _ in range(2):
            traffic.use_keys(node, "saved/")
            self.site.run("backup", folder, "--server", node.admin_url)

    def serve_people(self, nodes, clean_up):
        """The phase of operators and users. They ask the first of NODES."""
        def step():
            self.certificate.renew(*nodes)
            for _ in range(3):
                self.credentials.visit(nodes[0])
            self.credentials.renew(*nodes)
            self.back_up(nodes[0])
            clean_up()

        self.repeat("reloads, users and backups", nodes, step, 10)


def pass_day(node):
    """A value expires, and the oldest history and tombstones are dropped."""
    key = "expiring/" + next(serials)
    revision = put(node, key, key, "?ttl=1h")
    node.site.step_clock(DAY_SECONDS)
    node.ask("GET", "/keys/" + key).expect(404)
    compact(node)
    return key, revision


def live_as_node(life):
    life.site.control_clock()
    node = life.server("node", *SMALL_SEGMENTS, *NO_AUTOMATIC_COMPACTION, "--history", "3d")
    traffic.warm_index(node.serve())

    def rotations():
        traffic.rotate(node, 20)
        key, revision = pass_day(node)
        expect_value(node, f"{key}?at={revision}", key.encode())

    def keys():
        traffic.use_keys(node, "")
        traffic.use_large_value(node, "")
        pass_day(node)

    life.repeat("rotations and compactions", [node], rotations, 30)
    life.repeat("keys, large values and watchers", [node], keys, 10)
    life.serve_people([node], lambda: pass_day(node))
    life.restart(node)


def live_as_cache(life):
    node = life.server("cache", "--cache-bytes", "1MiB").serve()
    traffic.warm_index(node)

    def evictions():
        evicted = node.stats()["evicted"]
        for i in range(24):
            key = next(serials) + "k" * (8 * i)
            put(node, key, key.ljust(50000), "?ttl=1h")
        expect_value(node, key, key.ljust(50000).encode())
        wait_for("the cache evicts", lambda: node.stats()["evicted"] > evicted)
        traffic.use_keys(node, "")
        compact(node)

    life.repeat("evictions", [node], evictions, 20)
    # An eviction would take keys from the users.
    node.ask("DELETE", "/keys?prefix=0").expect(200)
    life.serve_people([node], lambda: compact(node))
    life.restart(node)


class Cluster:
    """Two voters. No timeout starts an election, so the test knows the leader."""

    def __init__(self, life):
        self.life, self.site, self.peers = life, life.site, []
        self.leader = self.member("first").serve().wait_until_ready()
        self.follower = self.add("second")
        self.voters = [self.leader, self.follower]

    def member(self, name):
        peer = next_address()
        node = self.life.server(name, "--peers", ",".join([*self.peers[:2], peer]),
                                "--peer-address", peer, *ELECTION, *STEADY)
        node.peer = peer
        self.peers.append(peer)
        return node

    def change(self, query):
        """The leader refuses a change until the one before is complete."""
        wait_for(f"the leader accepts {query}", lambda: self.leader.ask(
            "POST", "/cluster?" + query).expect(200, 202, 409).status != 409)

    def add(self, name, query=""):
        node = self.member(name).start().wait_for_event("listening")
        self.change(f"add={node.peer}{query}")
        return node.wait_for_event("serving").wait_until_ready()

    def report(self, node):
        return node.ask("GET", "/cluster").expect(200).json()

    def elect(self):
        self.change("lead=" + self.follower.peer)
        self.leader, self.follower = self.follower, self.leader
        wait_for(f"{self.leader.name} is the leader", lambda: all(
            self.report(node)["leader"] == self.leader.peer for node in self.voters))

    def pass_value(self, writer, reader):
        key = "passed/" + next(serials)
        put(writer, key, key)
        expect_value(reader, key, key.encode())
        writer.ask("DELETE", "/keys/" + key).expect(200, 204)

    def host_replica(self):
        replica = self.add("replica", "&copy")
        self.pass_value(replica, replica)
        self.change("remove=" + replica.peer)
        wait_for("the replica is removed", lambda: len(self.report(self.leader)["members"]) == 2)
        replica.lose_disk()
        replica.client.close()
        self.site.nodes.remove(replica)

    def compact(self):
        """A linearizable read first, so that the follower lacks nothing that would be spared."""
        self.follower.ask("GET", "/keys/none").expect(404)
        for node in self.voters:
            compact(node)


def live_as_cluster(life):
    cluster = Cluster(life)
    traffic.warm_index(cluster.leader)

    def keys():
        for node in cluster.voters:
            traffic.use_keys(node, "")
        traffic.use_large_value(cluster.follower, "")
        traffic.rotate(cluster.follower, 10)
        cluster.compact()

    def elections():
        # The warm-up fills the list of the last 64 timelines.
        for _ in range(8):
            cluster.elect()
            cluster.pass_value(cluster.follower, cluster.leader)
        cluster.compact()

    def members():
        cluster.host_replica()
        cluster.compact()

    life.repeat("keys, large values, watchers and rotations", cluster.voters, keys, 8)
    life.repeat("elections", cluster.voters, elections, 10)
    life.repeat("members", cluster.voters, members, 20)
    life.serve_people([cluster.follower, cluster.leader], cluster.compact)
    # Half a million entries, which no compaction has merged. Small posts keep the peak low.
    lines = json_lines([{"cmd": "Set", "key": "busy", "value": "1"}]) * 2000
    for _ in range(250):
        cluster.leader.ask("POST", "/changes", lines).expect(200)
    life.restart(cluster.follower)


def live_as_shard(life):
    home, other = shards = [life.server(name, *STEADY).serve() for name in ("home", "other")]
    for prefix in "away/", "users/":
        put(home, prefix + "first", "1")
        home.move(prefix, other)
    for prefix in "", "away/":
        traffic.warm_index(home, prefix)
    # New prefixes add to the map until the warm-up is long enough to fill its list of takeovers.
    prefixes = serials if MOVES * life.scale > TAKEOVERS_MAX else itertools.cycle("abc")
    key_sizes = itertools.cycle(range(200, 1000, 24))

    def compact_both():
        for node in shards:
            compact(node)

    def moves():
        prefix = f"moving/{next(prefixes)}/"
        key = prefix + next(serials)
        put(home, key, key)
        for source, target in (home, other), (other, home):
            source.move(prefix, target)
            expect_value(source, key, key.encode())
        traffic.delete_prefix(home, prefix, 1)
        compact_both()

    def proxy():
        traffic.use_keys(home, "away/")
        traffic.use_large_value(home, "away/")
        traffic.rotate(home, 10)
        compact_both()

    def key_lengths():
        key_bytes = next(key_sizes)
        traffic.replace_keys(home, "", key_bytes, MIB // key_bytes)
        compact(home)

    life.repeat("proxied keys, large values, watchers and rotations", shards, proxy, 8)
    life.repeat("moves", shards, moves, MOVES)
    life.serve_people(shards, compact_both)
    # The buffer for a group commit keeps its largest size. It would double as the keys get longer.
    traffic.use_large_value(home, "")
    # The work of this step follows the length.
    life.repeat("keys of changing lengths", [home], key_lengths, 4, HOLDINGS)
    life.restart(home)


LIVES = {"node": live_as_node, "cache": live_as_cache, "cluster": live_as_cluster,
         "shard": live_as_shard}


def main(program, scale, *kinds):
    verdicts = []
    for kind in kinds or LIVES:
        life = Life(kind, Site(program), int(scale))
        try:
            with life.site:
                LIVES[kind](life)
        except AssertionError as error:
            traceback.print_exc(file=sys.stdout)
            life.judge("a request or a command", [str(error)])
        verdicts += life.verdicts
    print(f"{sum(verdicts)} passed, {verdicts.count(False)} failed")
    return not all(verdicts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
