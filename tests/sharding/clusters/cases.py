#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Routes, requests and commands across three clusters of three, while nodes die and prefixes move.

    cases.py PROGRAM SEED [CASE...]

The cases share the nodes, and each has a prefix of its own. Without CASE, all of them run."""
import contextlib
import itertools
import json
import pathlib
import re
import sys
import threading
import time

import imports  # noqa: F401
from failures import check_threads, expect_equal, wait_for
from nodes import ONE_IN
from shards import BALANCER, NODES, ShardedSite, is_transient

# Some cases allow no failed request, so a busy host must not cause an election.
ELECTION_MS = 2000
ROUND_SECONDS = 3  # of a slow copy; a source holds its writes for 2 seconds at least
CASES = {}


def case(function):
    CASES[function.__name__] = function
    return function


def spread(site, prefix, count=300):
    """Gives PREFIX + "1/" and "3/" to the second shard, and "2/" to the third. The first keeps "0/"
    and "4/". Returns the keys, COUNT in each."""
    _, second, third = site.shards
    for part, target in (("1/", second), ("2/", third), ("3/", second)):
        site.move(prefix + part, target)
    parts = [[f"{prefix}{part}/{i:04}" for i in range(count)] for part in range(5)]
    for keys in parts:
        site.fill(keys)
    return [key for keys in parts for key in keys]


def values(site, prefix):
    """Reads all pages of a list. No key may come twice."""
    found, cursor = [], ""
    while cursor is not None:
        page = site.shards[0].leader().persist(
            "GET", f"/keys?prefix={prefix}&include=value&limit=1000{cursor}").expect(200).json()
        found += [(entry["key"], entry["value"]) for entry in page["keys"]]
        cursor = page["next"] and "&next=" + page["next"]
    assert len(dict(found)) == len(found), f"a key below {prefix} comes twice"
    return dict(found)


@contextlib.contextmanager
def interruption(site, shard, pattern, prefix, target, victim):
    """Holds the first request to SHARD that matches PATTERN in its balancer. Meanwhile PREFIX
    moves to TARGET, and the leader of VICTIM is killed."""
    ended = threading.Event()

    def interrupt(to, request):
        if to is shard and re.match(pattern, f"{request.method} {request.target}"):
            site.observer = None
            try:
                site.move(prefix, target)
                victim.leader().kill()
            finally:
                ended.set()

    site.observer = interrupt
    yield
    assert site.observer is None, f"{shard} got no request like {pattern}"
    wait_for("the interruption has ended", ended.is_set)
    check_threads()
    site.revive()


@contextlib.contextmanager
def kill_at(site, step, victim):
    """Kills the leader of VICTIM before a move first sends STEP."""
    def kill(_, request):
        if request.step() == step:
            site.observer = None
            victim.leader().kill()

    site.observer = kill
    yield
    assert site.observer is None, f"the move has not reached step {step}"
    site.revive()


# ---- Routes ----

@case
def balancer(site):
    """20 moves through round-robin balancers, and none needs a second run. A sample has six moves,
    one in each direction."""
    keys = [f"balancer/{i:02}" for i in range(50)]
    site.fill(keys)
    for number in range(max(6, 20 // ONE_IN)):
        target = site.shards[(1, 2, 0, 2, 1, 0)[number % 6]]
        site.move("balancer/", target, through=site.random.choice(site.shards[:1 + min(number, 2)]),
                  runs_max=1)
        expect_equal(values(site, "balancer/"), dict(zip(keys, keys)))


def name_by(site, naming):
    """Changes the addresses in all routes."""
    for shard in site.shards:
        site.run("places", "--set", str(shard.shard_id()), ",".join(shard.urls(naming)),
                 "--server", site.shards[0].urls(naming)[0])
    site.naming = naming
    site.check_maps()


@case
def dead_nodes(site):
    """With any one node of each shard dead, each key is served at the first try by each other
    node, and no increment arrives twice."""
    keys = spread(site, "dead/", 2)
    name_by(site, NODES)
    total = 0
    for dead in range(3):
        for shard in site.shards:
            shard.nodes[dead].kill()
        for shard in site.shards:
            shard.wait_until_ready()
        for node in (node for shard in site.shards for node in shard.living()):
            total += 1
            for key in keys[::2]:
                reply = node.request("POST", f"/keys/{key}.sum?incr")
                assert int(reply.expect(200, 201).body) == total, f"{reply}, not {total}"
                expect_equal(node.request("GET", f"/keys/{key}").expect(200).body, key.encode())
                node.request("PUT", f"/keys/{key}", key).expect(204)
            listed = node.request("GET", "/keys?prefix=dead/", None, {"Accept": "text/plain"})
            assert len(listed.expect(200).body.split()) == len(keys) + 5, str(listed)
        site.run("places", "--server", site.shards[dead].url)
        site.revive()
    name_by(site, BALANCER)


# ---- Requests and commands, with a move and a leader's death in the middle ----

@case
def batch(site):
    """A batch whose keys have one owner is stored whole, once, or not at all."""
    first, second, third = site.shards
    accounts = spread(site, "batch/", 3)[3:6]

    texts = ("x" * size for size in itertools.count(100))

    def send(node, keys, text):
        return node.request("POST", "/changes", json.dumps(
            [{"cmd": "Set", "key": key, "value": text} for key in keys]))

    def count_versions(key, size):
        reply = first.leader().persist("GET", f"/keys/{key}?history").expect(200)
        return sum(version.get("size") == size for version in reply.json()["versions"])

    for asked, source, target, victim in ((first, second, third, second),
                                          (first, third, second, second),
                                          (third, second, third, first)):
        before, text = values(site, "batch/1/"), next(texts)
        with interruption(site, source, r"POST /changes$", "batch/1/", target, victim):
            reply = send(site.random.choice(asked.nodes), accounts, text)
        assert reply.status == 200 or is_transient(reply), str(reply)
        after, stored = values(site, "batch/1/"), dict.fromkeys(accounts, text)
        assert after in {200: [stored], 503: [before]}.get(reply.status, [before, stored]), \
            f"{reply}, and the values are {after}"
        versions = count_versions(accounts[0], len(text))
        assert versions <= 1, f"the batch was stored {versions} times"
        for node in site.nodes:
            send(node, accounts, node.url).expect(200)
    before = values(site, "batch/")
    for node in site.nodes:
        reply = send(node, ["batch/2/0000", "batch/3/0000"], "apart").expect(409)
        assert b"lives-elsewhere" in reply.body, str(reply)
    expect_equal(values(site, "batch/"), before)


def names_shard(done, shard):
    assert done.returncode == 1 and shard.balancer.url in done.stdout.decode() + done.stderr, \
        done.said


@case
def import_file(site):
    """An import that exits with 0 has stored all keys. One that fails can be run again."""
    first, second, third = site.shards
    wanted = {key: "imported " + key for key in spread(site, "import/")}
    lines = [json.dumps({"cmd": "Set", "key": key, "value": wanted[key]}) + "\n" for key in wanted]
    site.random.shuffle(lines)
    path = pathlib.Path(site.folder, "import.jsonl")
    path.write_text("".join(lines))
    with interruption(site, second, r"POST /changes", "import/1/", third, second):
        done = site.attempt("import", str(path), "--server", first.url)
    if done.returncode != 0:
        names_shard(done, second)
        site.run("import", str(path), "--server", first.url)
    assert values(site, "import/") == wanted, f"values are missing after {done.said}"


@case
def undo(site):
    """An undo reaches all shards. History does not move, so it fails for a prefix that has moved
    since, and says so. It never deletes those keys."""
    first, second, third = site.shards
    keys = spread(site, "undo/", 100)

    def spoil():
        """Returns a time after all earlier writes, and before these."""
        moment = int(time.time() * 1000) + 2
        wait_for("the clock has passed that time", lambda: time.time() * 1000 > moment + 2)
        for part in range(5):
            site.fill([key for key in keys if key.startswith(f"undo/{part}/")], "spoilt")
        return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(moment // 1000)) + \
            f".{moment % 1000:03}Z"

    good = dict(zip(keys, keys))
    site.run("undo", "--at", spoil(), "--prefix", "undo/", "--server", third.url)
    expect_equal(values(site, "undo/"), good)
    when = spoil()
    with interruption(site, second, r"POST /changes", "undo/1/", third, second):
        done = site.attempt("undo", "--at", when, "--prefix", "undo/", "--server", first.url)
    assert done.returncode == (0 if values(site, "undo/") == good else 1), done.said
    done = site.attempt("undo", "--at", when, "--prefix", "undo/", "--server", first.url)
    found = values(site, "undo/")
    if found != good:
        names_shard(done, third)
    assert (found.keys() == good.keys() and
            all(found[key] == key or key.startswith("undo/1/") and found[key] == "spoilt"
                for key in keys)), f"the values are wrong after {done.said}"


def across_ranges(site, name, method, target, check):
    """Sends a request with shards=all several times. While it is at its second range, a range
    moves: that one, a later one, an earlier one, and a part of a later one."""
    first, second, third = site.shards
    for number, (part, to, victim) in enumerate((
            ("1/", third, second), ("3/", first, third), ("0/", third, second),
            ("4/00", second, second), ("1/01", first, third))):
        prefix = f"{name}{number}/"
        keys = spread(site, prefix)
        request = method, target.format(prefix) + "&shards=all"
        site.random.choice(site.nodes).persist(method, target.format(prefix)).expect(409)
        with interruption(site, second, f"{method} /keys\\?", prefix + part, to, victim):
            reply = site.random.choice(first.nodes).request(*request)
        if reply.status != 200:
            assert reply.status in (500, 503) and prefix.encode() in reply.body, \
                f"{reply}, which names no range"
            site.counts[f"failed {name}s"] += 1
        check(prefix, keys, reply, request)


@case
def count(site):
    """A count with shards=all is exact, or fails and names the range."""
    def check(_, keys, reply, request):
        again = [node.persist(*request) for node in site.nodes]
        for one in again + [reply] * (reply.status == 200):
            assert one.expect(200).json()["count"] == len(keys), f"{one}, not {len(keys)}"

    across_ranges(site, "count", "GET", "/keys?count&prefix={}", check)


@case
def removal(site):
    """A removal with shards=all leaves no key, or fails and can be repeated."""
    neighbours = spread(site, "removal/", 5)

    def check(prefix, keys, reply, request):
        if reply.status == 200:
            assert reply.json()["deleted"] == len(keys), f"{reply}, not {len(keys)}"
        else:
            site.random.choice(site.nodes).persist(*request).expect(200)
        assert not site.keys(prefix), f"keys are left after {reply}"
        expect_equal(site.keys("removal/"), neighbours)

    across_ranges(site, "removal", "DELETE", "/keys?prefix={}", check)


def restart(shard, change):
    """Restarts the nodes one by one. CHANGE makes the new options of the old ones."""
    for node in shard.nodes:
        node.stop()
        node.options = change(node.options)
        node.start()
        shard.leader()


@case
def full_source(site):
    """A cluster whose disks are all full gives a prefix away, also if it loses its leader."""
    _, second, third = site.shards
    keys = spread(site, "full/")
    restart(second, lambda options: (*options, "--disk-reserve-bytes", "1PiB"))
    second.is_full = True
    second.leader().persist("PUT", "/keys/full/1/more", "no room").expect(507)
    site.move("full/1/", third, runs_max=1)
    with kill_at(site, 5, second):
        site.move("full/3/", third)
    expect_equal(values(site, "full/"), dict(zip(keys, keys)))
    site.check_old_copies()
    second.leader().persist("PUT", "/keys/full/1/more", "room").expect(201)
    restart(second, lambda options: options[:-2])
    second.is_full = False


@case
def slow_target(site):
    """A client rewrites all values after each round of the copy, so no round is shorter than the
    last. The move pauses the writes and ends, unless the pause may not be long enough. Then it says
    so, and the writes go on."""
    first, second, third = site.shards
    site.move("slow/", second)
    keys, size = [f"slow/{i:02}" for i in range(60)], 20000
    numbers, possible = itertools.count(1), {0}
    victims = []

    def rewrite(send):
        number = next(numbers)
        reply = send("POST", "/changes", json.dumps(
            [{"cmd": "Set", "key": key, "value": str(number).ljust(size)} for key in keys]))
        if not is_transient(reply):
            reply.expect(200)
            possible.clear()
        if reply.status != 503:
            possible.add(number)

    def after_round(_, request):
        if request.step() == 4:
            rewrite(first.leader().request)
            if victims:
                victims.pop().leader().kill()

    site.fill(keys, "0".ljust(size))
    third.balancer.bytes_per_second = len(keys) * size / ROUND_SECONDS
    site.observer = after_round
    done = site.attempt("move", "slow/", "--server", first.url, "--to", third.url,
                        "--pause-max", "2s")
    advice = re.search(r"--pause-max to (\d+)s", done.stderr)
    assert done.returncode != 0 and advice, done.said
    rewrite(first.leader().persist)
    victims.append(second)
    done = site.move("slow/", third, "--pause-max", f"{2 * int(advice[1])}s", through=first,
                     runs_max=2)
    assert not victims and "backlog" in done.stderr, f"it shows no progress: {done.said}"
    site.observer = third.balancer.bytes_per_second = None
    found = values(site, "slow/")
    expect_equal(list(found), keys)
    stored = {int(value) for value in found.values()}
    assert len(stored) == 1 and stored <= possible, f"the values {stored} are not one of {possible}"


def main():
    program, seed, *names = sys.argv[1:]
    chosen = [CASES[name] for name in names or CASES]
    print(f"seed {seed}", flush=True)
    with ShardedSite(program, int(seed), ELECTION_MS) as site:
        _, second, third = (site.add() for _ in range(3))
        site.revive()
        site.move("second/", second)
        site.move("third/", third)
        for function in chosen:
            site.note(f"the case {function.__name__} begins")
            begin = time.monotonic()
            function(site)
            site.revive()
            check_threads()
            site.check_old_copies()
            print(f"{function.__name__}: passed in {time.monotonic() - begin:.1f} s", flush=True)
        site.run("places", "--server", second.url)
        site.print_counts()


if __name__ == "__main__":
    main()
