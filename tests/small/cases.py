# SPDX-License-Identifier: MIT
"""The phases of a server in a small container: cases.py PROGRAM SEED ROUNDS CASE...

Each case is one test; see the script `run`."""
import collections
import concurrent.futures
import contextlib
import functools
import pathlib
import random
import shutil
import subprocess
import sys
import time
import traceback

from cgroups import Container, prepare_host
from contained import FULL, MIB, Caller, Contained, Refused, retry
from crowds import Crowds
from failures import expect_equal, wait_for
from mix import HEAVY, SHARED_KEY, SHARED_VALUE, USER_LINES, WEIGHTS, User, compact_json
from nodes import Site, next_address
from phases import PREFIXES, Phases, repeating, set_lines
from traffic import Certificate

USERS, STALLED_CLIENTS = 200, 30
# The default limits of one request.
VALUE_BYTES_MAX, BATCH_BYTES_MAX, BATCH_CHANGES_MAX, PATCH_BYTES_MAX = 64 * MIB, 4 * MIB, 10000, MIB
BATCH_KEYS = [f"shared/batch/{i:04}" for i in range(BATCH_CHANGES_MAX)]


def in_parallel(jobs):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda job: job(), jobs))


class Case(Phases):
    def __init__(self, site, cleanup, name, seed):
        kind, mib, key_bytes, *extras = name.split(":")
        assert extras in ([], ["crowds"]), f"{name} is no case"
        super().__init__(name, [], int(mib) * MIB, int(key_bytes))
        self.site, self.random = site, random.Random(f"{seed} {name}")
        self.is_cache, self.has_crowds = kind == "cache", bool(extras)
        site.is_checked = False
        site.set_tokens(USER_LINES)
        self.nodes = [Contained(site, f"{kind}{i}", Container(cleanup, i, self.limit), *options)
                      for i, options in enumerate(self.options_of_nodes(kind))]
        if kind != "plain":
            certificate = Certificate(site)
            for node in self.nodes:
                certificate.secure(node)
        self.users = [User(self.nodes, seed, i, self.is_cache) for i in range(USERS)]

    def options_of_nodes(self, kind):
        if kind != "cluster":
            # The cache is so large that only its memory makes it evict.
            cache = "--cache-bytes", str(32 * self.limit)
            return [{"node": (), "plain": (), "cache": cache}[kind]]
        peers = [next_address() for _ in range(3)]
        key = self.site.save("peer.key", self.site.run("cluster-key").stdout)
        pathlib.Path(key).chmod(0o600)
        return [("--peers", ",".join(peers), "--peer-address", peer, "--peer-key", key)
                for peer in peers]

    def run(self, rounds):
        with self.monitored():
            self.run_phases(self.start, *self.phases_of_fill())
            with repeating([user.step for user in self.users], 0):
                for _ in range(rounds):
                    phases = [self.bursts, self.jobs, self.kill, self.restart]
                    self.run_phases(*self.random.sample(phases, len(phases)))
                self.run_phases(self.every_kind)
            self.run_phases(self.audit, self.largest_value, self.largest_transaction,
                            self.largest_patch, self.long_lines, self.make_room)

    def phases_of_fill(self):
        if not self.has_crowds:
            return [self.fill]
        crowds = Crowds(self, self.random.choice(self.nodes))
        both = crowds.waiters, crowds.watchers
        return [crowds.create_keys, *both, crowds.fill_under_crowd, *both]

    def start(self):
        """Also creates the keys that later phases overwrite."""
        for node in self.nodes:
            node.start()
        self.expect_ready()
        self.ask("POST", "/changes", set_lines([*BATCH_KEYS, "largest"], "1")).expect(200)
        self.ask("POST", "/changes", b"".join(map(User.first_lines, self.users))).expect(200)
        self.ask("PUT", SHARED_KEY, SHARED_VALUE).expect(201, 204)

    def fill(self):
        super().fill()
        if self.is_cache:
            self.ask("PUT", SHARED_KEY, SHARED_VALUE).expect(201, 204)

    def order(self, kind, users):
        for user in users:
            user.orders.put(kind)
        wait_for(f"each {kind.__name__} has ended",
                 lambda: not any(user.orders.unfinished_tasks for user in users))

    def bursts(self):
        """All users send the same kind of request at once."""
        for kind in [User.upload, *self.random.sample(HEAVY[1:], 2)]:
            self.say("a burst of " + kind.__name__)
            self.order(kind, self.users)

    def jobs(self):
        # A cache keeps no history.
        in_parallel([self.compact, lambda: retry("a backup", self.back_up),
                     *[self.undo] * (not self.is_cache)])

    def compact(self):
        node = self.random.choice(self.nodes)
        expect_equal(self.ask("POST", "/compact", b"", node).expect(200).json()["result"], "ok")

    def back_up(self):
        folder = pathlib.Path(self.site.folder, "backup")
        done = self.site.run("backup", str(folder), "--server",
                             ",".join(node.admin_url for node in self.nodes), statuses=(0, 3))
        if done.returncode != 0:
            raise Refused(done.said)
        keys = subprocess.run(["grep", "-rho", '"key":"fill/1/[0-9]*', folder], check=True,
                              capture_output=True).stdout.split()
        if not self.is_cache:
            expect_equal(len(set(keys)), self.counts[1])
        shutil.rmtree(folder)

    def undo(self):
        keys = [self.key(i * PREFIXES) for i in range(self.keys_in(2 * MIB))]
        revision = self.ask("GET", "/changes?after=now").expect(200).lines()[-1]["seq"]
        self.ask("POST", "/changes", set_lines(keys, "bad")).expect(200)
        plan = self.ask("GET", f"/changes?undo={revision}&prefix=fill/0/").expect(200)
        expect_equal(sorted((line["key"], line["value"]) for line in plan.lines()[:-1]),
                     [(key, "good") for key in keys])
        self.ask("POST", "/changes", plan.body).expect(200)
        self.expect_value(keys[-1], b"good")

    def kill(self):
        """Kills the leader, which has begun a compaction."""
        node = self.nodes[0] if len(self.nodes) == 1 else wait_for("a node leads", self.find_leader)
        self.ask("POST", "/compact", b"", node, {"Prefer": "respond-async"}).expect(200, 202)
        time.sleep(self.random.random())
        node.kill()
        node.start()
        self.expect_ready()

    def find_leader(self):
        peer = self.ask("GET", "/cluster").expect(200).json()["leader"]
        return next((node for node in self.nodes if peer in node.options), None)

    def restart(self):
        node = self.random.choice(self.nodes)
        node.stop()
        node.start()
        self.expect_ready()

    def every_kind(self):
        """A server that refuses everything gives no wrong response either."""
        def succeed(kind):
            if not any(user.successes[kind] for user in self.users):
                self.order(kind, self.random.sample(self.users, 5))
                raise Refused("each one was refused")

        for kind in WEIGHTS:
            retry(kind.__name__, lambda: succeed(kind))

    def audit(self):
        refusals = sum((user.refusals for user in self.users), collections.Counter())
        self.say(f"{sum(user.successes.total() for user in self.users)} steps of users succeeded" +
                 "".join(f"; {reason}: {count}" for reason, count in refusals.most_common()))
        for user in self.users:
            user.close()
        in_parallel(user.check_keys for user in self.users)
        for node in self.nodes * (not self.is_cache):
            expect_equal(self.count_keys(node), self.counts)

    def expect_value(self, key, value):
        reply = self.ask("GET", "/keys/" + key).expect(200)
        assert reply.body == value, reply

    def largest_value(self):
        value = self.random.randbytes(VALUE_BYTES_MAX)
        self.ask("PUT", "/keys/largest", value).expect(201, 204)
        self.expect_value("largest", value)

    def largest_transaction(self):
        """The limit counts the records, so the values shrink until they fit."""
        for overhead in range(60, 300, 20):
            value = "v" * (BATCH_BYTES_MAX // BATCH_CHANGES_MAX - overhead)
            body = compact_json([{"cmd": "Set", "key": key, "value": value} for key in BATCH_KEYS])
            reply = self.ask("POST", "/changes", body, self.nodes[0])
            if reply.outcome() != "413 batch-too-large":
                break
        expect_equal(len(reply.expect(200).json()["seqs"]), BATCH_CHANGES_MAX)
        # A leader needs other buffers for a request that a follower has forwarded.
        for node in self.nodes[1:]:
            self.ask("POST", "/changes", body, node).expect(200)
        self.expect_value(BATCH_KEYS[-1], value.encode())

    def largest_patch(self):
        names = [f"{i:05x}" for i in range((PATCH_BYTES_MAX - 1) // len('"00000":1,'))]
        document, patch = (compact_json(dict.fromkeys(names, value)) for value in (1, 2))
        self.ask("PUT", "/keys/largest", document).expect(201, 204)
        for node in self.nodes:
            self.ask("PATCH", "/keys/largest", patch, node).expect(200)
        self.expect_value("largest", patch)

    def long_lines(self):
        """Each thread that reads a line of megabytes needs its own copy. Stalled clients hold most
        connections meanwhile."""
        value = b"v" * (BATCH_BYTES_MAX - 4096)
        body = compact_json([{"cmd": "Set", "key": "largest", "value": value.decode()}])

        def write():
            return self.ask("POST", "/changes", body).expect(200).json()["seqs"][0]

        def read_old():
            reply = self.ask("GET", f"/keys/largest?at={revision}")
            assert reply.expect(200, *[410] * self.is_cache).status == 410 or reply.body == value

        def write_and_follow():
            for _ in range(3):
                self.ask("GET", f"/changes?prefix=largest&after={write() - 1}").expect(200)

        revision, _ = write(), write()
        with contextlib.ExitStack() as stalled:
            for node in self.nodes * STALLED_CLIENTS:
                caller = stalled.enter_context(contextlib.closing(Caller([node], random)))
                with contextlib.suppress(Refused):
                    caller.send("PUT", "/keys/largest", b"v", {"Content-Length": 3000})
            in_parallel([write_and_follow, self.compact] +
                        [read_old, lambda: self.expect_value("largest", value)] * 6)

    def make_room(self):
        """New keys of another length get at least half of the memory that a delete frees."""
        self.ask("DELETE", "/keys?prefix=fill/2/").expect(200)
        expect_equal(self.count_keys()[2], 0)
        freed = self.counts[2] * self.key_bytes
        self.key_bytes += 20

        def add_keys():
            if not self.add_keys(self.keys_in(freed // 2)):
                raise Refused(FULL)

        retry("an import of new keys", add_keys)
        self.expect_value(self.key(self.filled - 1), b"good")


def passes(program, seed, rounds, name):
    try:
        with contextlib.ExitStack() as cleanup, Site(program) as site:
            Case(site, cleanup, name, seed).run(rounds)
    except Exception as error:
        traceback.print_exc(file=sys.stdout)
        print(f"seed {seed} FAILED: {name}: {error}", flush=True)
        return False
    print(f"seed {seed} ok: {name}", flush=True)
    return True


def main(program, seed, rounds, *names):
    if not prepare_host():
        return 0
    # Two cases at once, as each mostly waits for its CPU quota.
    with concurrent.futures.ProcessPoolExecutor(2, max_tasks_per_child=1) as pool:
        verdicts = list(pool.map(functools.partial(passes, program, seed, int(rounds)), names))
    print(f"{sum(verdicts)} passed, {verdicts.count(False)} failed")
    return not all(verdicts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
