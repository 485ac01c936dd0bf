# SPDX-License-Identifier: MIT
"""The life of each kind of server: lives.py PROGRAM HOST FOLDER SCALE [KIND...]

A life is a series of phases in one process. Each phase repeats one step, and is one test."""
import itertools
import os
import ssl
import sys
import traceback

import traffic
from level import MIB, find_growth
from nodes import ADMIN, Site, json_lines, wait_for
from probed import Probed
from topologies import ELECTION
from traffic import DAY_SECONDS, SEGMENT_BYTES, compact, expect_value, put, serials

# Pages of the log are no memory of the server, but count as resident if they are mapped.
UNMAPPED = ("--map-bytes-max", "0")
SMALL_SEGMENTS = ("--rotate-bytes", str(SEGMENT_BYTES), "--preallocate-bytes", "0")
# For servers whose clock is not stepped. They would keep all of the test for days.
NO_HISTORY = ("--history", "0", "--tombstone-seconds", "0")
# So that each run compacts at the same moments.
NO_AUTOMATIC_COMPACTION = ("--compact-stale-bytes", "0")
RESTART_SLACK_BYTES = 4 * MIB
# The steps of the warm-up for moves, and the limit of store/placement/takeovers.c.
MOVES, TAKEOVERS_MAX = 8, 100


class Life:
    def __init__(self, kind, site, scale):
        self.kind, self.site, self.scale = kind, site, scale
        self.verdicts = []

    def judge(self, phase, findings):
        self.verdicts.append(not findings)
        print(f"{'FAILED' if findings else 'ok'} {self.kind}: {phase}", *findings, sep="\n    ",
              flush=True)

    def repeat(self, phase, nodes, step, warm_up):
        self.judge(phase, find_growth(nodes, step, warm_up * self.scale))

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

    def back_up(self, node, *options):
        """Each day has a full backup, and an incremental one."""
        folder = os.path.join(self.site.folder, "backups")
        for _ in range(2):
            traffic.use_keys(node, "saved/")
            self.site.run("backup", folder, "--server", node.admin_url, *options)


def pass_day(node):
    """A value expires, and the oldest history and tombstones are dropped."""
    key = "expiring/" + next(serials)
    revision = put(node, key, key, "?ttl=1h")
    node.site.step_clock(DAY_SECONDS)
    node.ask("GET", "/keys/" + key).expect(404)
    compact(node)
    return key, revision


def live_as_node(life):
    site = life.site
    site.control_clock()
    credentials, certificate = traffic.Credentials(site), traffic.Certificate(site)
    node = Probed(site, "node", *certificate.options, *SMALL_SEGMENTS, *NO_AUTOMATIC_COMPACTION,
                  "--history", "3d")
    node.admin_url = f"https://x:{ADMIN}@{node.address}"
    node.client.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    node.client.tls.check_hostname, node.client.tls.verify_mode = False, ssl.CERT_NONE
    traffic.warm_index(node.serve())

    def rotations():
        traffic.rotate(node, 20)
        key, revision = pass_day(node)
        expect_value(node, f"{key}?at={revision}", key.encode())

    def keys():
        traffic.use_keys(node, "")
        traffic.use_large_value(node, "")
        pass_day(node)

    def reloads():
        certificate.renew(node)
        credentials.renew(node)

    def users():
        for _ in range(10):
            credentials.visit(node)
        credentials.renew(node)
        pass_day(node)

    def backups():
        life.back_up(node, "--tls-ca", certificate.path)
        pass_day(node)

    life.repeat("rotations and compactions", [node], rotations, 30)
    life.repeat("keys, large values and watchers", [node], keys, 10)
    life.repeat("reloads", [node], reloads, 10)
    life.repeat("users", [node], users, 10)
    life.repeat("backups", [node], backups, 8)
    life.restart(node)


def live_as_cache(life):
    node = Probed(life.site, "cache", "--cache-bytes", "1MiB", *UNMAPPED).serve()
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
    life.restart(node)


class Cluster:
    """Two voters. No timeout starts an election, so the test knows the leader."""

    def __init__(self, site):
        self.site, self.peers = site, []
        self.leader = self.member("first").serve().wait_until_ready()
        self.follower = self.add("second")
        self.voters = [self.leader, self.follower]

    def member(self, name):
        peer = self.site.next_address()
        node = Probed(self.site, name, "--peers", ",".join([*self.peers[:2], peer]),
                      "--peer-address", peer, *ELECTION, *NO_HISTORY, *UNMAPPED)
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
        """A linearizable read first, so that the follower lacks nothing that is dropped."""
        self.follower.ask("GET", "/keys/none").expect(404)
        for node in self.voters:
            compact(node)


def live_as_cluster(life):
    cluster = Cluster(life.site)
    traffic.warm_index(cluster.leader)

    def keys():
        for node in cluster.voters:
            traffic.use_keys(node, "")
        traffic.use_large_value(cluster.follower, "")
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

    life.repeat("keys, large values and watchers", cluster.voters, keys, 8)
    life.repeat("elections", cluster.voters, elections, 10)
    # Half a million entries, which no compaction has merged. Small posts keep the peak low.
    lines = json_lines([{"cmd": "Set", "key": "busy", "value": "1"}]) * 2000
    for _ in range(250):
        cluster.leader.ask("POST", "/changes", lines).expect(200)
    life.restart(cluster.follower)
    cluster.compact()
    life.repeat("members", cluster.voters, members, 10)


def live_as_shard(life):
    home, other = shards = [Probed(life.site, name, *NO_HISTORY, *UNMAPPED).serve()
                            for name in ("home", "other")]
    put(home, "away/first", "1")
    home.move("away/", other)
    for prefix in "", "away/":
        traffic.warm_index(home, prefix)
    # New prefixes add to the map until the warm-up is long enough to fill its list of takeovers.
    prefixes = serials if MOVES * life.scale > TAKEOVERS_MAX else itertools.cycle("abc")
    key_sizes = itertools.cycle(range(200, 1000, 24))

    def moves():
        prefix = f"moving/{next(prefixes)}/"
        key = prefix + next(serials)
        put(home, key, key)
        for source, target in (home, other), (other, home):
            source.move(prefix, target)
            expect_value(source, key, key.encode())
        traffic.delete_prefix(home, prefix, 1)
        for node in shards:
            compact(node)

    def proxy():
        traffic.use_keys(home, "away/")
        traffic.use_large_value(home, "away/")
        for node in shards:
            compact(node)

    def backups():
        life.back_up(home)
        for node in shards:
            compact(node)

    def key_lengths():
        key_bytes = next(key_sizes)
        traffic.replace_keys(home, "", key_bytes, MIB // key_bytes)
        compact(home)

    life.repeat("proxied keys, large values and watchers", shards, proxy, 8)
    life.repeat("moves", shards, moves, MOVES)
    life.repeat("backups", shards, backups, 5)
    life.repeat("keys of changing lengths", [home], key_lengths, 4)
    life.restart(home)


LIVES = {"node": live_as_node, "cache": live_as_cache, "cluster": live_as_cluster,
         "shard": live_as_shard}


def main(program, host, folder, scale, *kinds):
    verdicts = []
    for kind in kinds or LIVES:
        os.mkdir(os.path.join(folder, kind))
        life = Life(kind, Site(program, host, os.path.join(folder, kind)), int(scale))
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
