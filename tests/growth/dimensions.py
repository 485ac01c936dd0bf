# SPDX-License-Identifier: MIT
"""The ways in which a store gets large: dimensions.py PROGRAM SCALE [DIMENSION...]

A dimension is a function that builds a store of a given size, and counts the cost of some jobs. It
runs with two sizes. Each job is one test."""
import contextlib
import itertools
import json
import pathlib
import select
import shutil
import sys
import time
import traceback

from bounds import LEVEL, LINEAR, TIMES, find_excess
from counted import Counted, CountingSite
from failures import expect_equal, print_verdict
from lives import NO_AUTOMATIC_COMPACTION, SMALL_SEGMENTS
from nodes import ADMIN, json_lines, next_address, token_line
from reads import LINEAR_READS, count_lists_of_names, count_reads
from topologies import ELECTION
from traffic import SEGMENT_BYTES, begin, expect_value, put, read_until

# How each job may grow: the instructions of each function, its opened files, and optionally all its
# instructions. All other jobs must stay level.
BOUNDS = {
    **dict.fromkeys(["start", "start without a hint file", "history", "backup", "daily backup",
                     "restore"], (LINEAR, LINEAR)),
    **dict.fromkeys(["stop", "stop that writes a hint file", "compaction", "first put", "metrics",
                     "connect", "put for all watchers", *LINEAR_READS], (LINEAR, LEVEL)),
    "import": (LINEAR, LEVEL, 12)}
REQUESTS = 30  # of each kind
# No timer ends a job.
COMMON = ("--gather-us-max", "0", "--shutdown-timeout-ms", "10m",
          # On a disk, segments grow with the store, and so does their number. That number has its
          # own dimension.
          "--rotate-bytes", "1GiB")
# By default, the size of a store decides whether it gets a hint file.
OPTIONS = (*COMMON, "--checkpoint-bytes-min", "1T")
WITH_HINT_FILE = (*COMMON, "--checkpoint-bytes-min", "1")
# By default, a cache syncs on a timer.
CACHE = ("--cache-bytes", "2GiB", "--durability", "always")
# Heartbeats are counted, so they are rare. But a node that starts waits for the next one.
CLUSTER = (*ELECTION, "--peer-heartbeat-ms", "200", *NO_AUTOMATIC_COMPACTION)
KEYS_PER_SEGMENT = 5
# Each upload waits for a sync, so on a disk a longer import could outlast the client's timeout.
UPLOADS_PER_REQUEST = 1000
# The server ends a long poll after this time at the latest.
LONG_POLL_SECONDS = 50
# A long poll that is silent for this long after its write has not been woken.
WAKE_SECONDS = 15
PREFIXES_MAX = 1000
# A segment or an archive file gets a key index from 1 MiB on. Two such values are enough.
HALF_MIB = b"x" * 530000
RADIX_LINES = 512
# From 8 MiB of log on, a start uses a second thread. Both sizes of a cluster stay below that.
CLUSTER_SCALE_MAX = 2


class HostTooSlow(Exception):
    """A timeout of the server may have fallen into a job, so the counts prove nothing."""


def post(node, changes):
    node.ask("POST", "/changes", json_lines(changes)).expect(200)


def compact(node):
    """Sends no polls, whose number would depend on the speed of the host."""
    node.ask("POST", "/compact", b"").expect(200, 202)
    node.wait_until_idle()
    report = node.ask("GET", "/compact").expect(200).json()
    assert report["result"] == "ok" and report["bytes_after"] < report["bytes_before"], report


def add_ballast(node):
    """So that a small store takes the paths of a large one: it gets a hint file and key indexes,
    which have enough lines for radix sort."""
    post(node, [{"cmd": "Set", "key": f"ballast/{i}", "value": ""} for i in range(RADIX_LINES)] * 2)
    for key in "abab":
        node.ask("PUT", "/keys/ballast/" + key, HALF_MIB).expect(200, 201, 204)


def add_keys(node, size):
    """Each key has a prefix of its own, and an older version."""
    post(node, [{"cmd": "Set", "key": f"{i:08}/key", "value": "1"} for i in range(size)] * 2)


def expect_segments(node, count):
    stats = node.ask("GET", "/stats").expect(200).json()
    assert stats["logs"] >= count, f"{node.name} has fewer than {count} segments: {stats}"


def add_segments(node, size):
    """Each segment has one value, and half of them are replaced."""
    add_ballast(node)
    node.stop()
    node.options = (*OPTIONS, *SMALL_SEGMENTS)
    node.serve().wait_until_ready()
    for i in range(size):
        node.ask("PUT", f"/keys/{i // 2:08}", b"x" * SEGMENT_BYTES).expect(200, 201, 204)
    expect_segments(node, size)
    node.options = OPTIONS


def count_both_starts(node):
    """The first start reads the log, and the second one the hint file."""
    node.stop()
    options, node.options = node.options, WITH_HINT_FILE
    node.count_start("start without a hint file")
    node.count_stop("stop that writes a hint file")
    node.options = options
    node.count_start()
    assert "event=snapshot_used " in node.messages(), "the start has used no hint file"


def count_requests(node, token=ADMIN):
    """The requests are the same at each size."""
    keys = [f"mine/{i:02}" for i in range(REQUESTS)]

    def get(target):
        return node.ask("GET", target, token=token).expect(200)

    # The first write begins a segment, and then the builder of key indexes looks at each file.
    with node.count("first put"):
        put(node, "mine/first", "1", token=token)
    with node.count("put"):
        revisions = [put(node, key, key * 10, "?ttl=1d", token) for key in keys]
    with node.count("get"):
        for key in keys:
            expect_value(node, key, key.encode() * 10, token)
    with node.count("list"):
        for key in keys:
            expect_equal(len(get("/keys?prefix=" + key).json()["keys"]), 1)
            expect_equal(get("/keys?count&prefix=" + key).json()["count"], 1)
    with node.count("changes"):
        for _ in keys:
            expect_equal(len(get(f"/changes?prefix=mine/&after={revisions[-2]}").lines()), 2)
    with node.count("history"):
        expect_equal(len(get(f"/keys/{keys[0]}?history").json()["versions"]), 1)
    with node.count("delete"):
        for key in keys:
            node.ask("DELETE", "/keys/" + key, token=token).expect(200, 204)
    with node.count("probe"):
        for _ in keys:
            get("/readyz")
    with node.count("metrics"):
        node.ask("GET", "/metrics").expect(200)


def count_service(node, token=ADMIN):
    count_requests(node, token)
    with node.count("compaction"):
        compact(node)
    node.count_stop()


def keys(site, size):
    node = Counted(site, *OPTIONS, *NO_AUTOMATIC_COMPACTION).serve()
    add_ballast(node)
    add_keys(node, size)
    count_both_starts(node)
    with node.count("list of prefixes"):
        for _ in range(REQUESTS):
            expect_equal(len(node.ask("GET", "/keys?delimiter=/&limit=5").json()["prefixes"]), 5)
    count_service(node)


def foreign_keys(site, size):
    count_reads(Counted(site, *WITH_HINT_FILE, *NO_AUTOMATIC_COMPACTION), size)


def value_bytes(site, size):
    count_lists_of_names(Counted(site, *OPTIONS), size)
    # The log's reader moves each line that a read has cut. It moves no byte twice, but the count
    # grows like a square until a line is as long as a read.
    site.ignore_functions("__memcpy", "__memmove", job="start")
    # From a few MB of log on, a start allocates all stripes of the index in advance.
    site.ignore_functions("resize", job="start")


def large_values(site, size):
    """An import keeps a value in parts, however short it is. Half of the values are replaced."""
    node = Counted(site, *OPTIONS, *NO_AUTOMATIC_COMPACTION).serve()
    add_ballast(node)
    uploads = range(1, size * 3 // 2)
    for first in range(0, len(uploads), UPLOADS_PER_REQUEST):
        post(node, [change for i in uploads[first:first + UPLOADS_PER_REQUEST] for change in (
            {"cmd": "Part", "upload": i, "part": 0, "value_b64": "MQ=="},
            {"cmd": "Set", "key": f"large/{i % size:08}",
             "parts": {"upload": i, "count": 1, "part_bytes": 1, "size": 1}})])
    count_both_starts(node)
    with node.count("get of a large value"):
        for i in range(REQUESTS):
            expect_value(node, f"large/{i:08}", b"1")
    count_service(node)


def segments(site, size):
    node = Counted(site, *OPTIONS).serve()
    add_segments(node, size)
    count_both_starts(node)
    count_service(node)


def cache_segments(site, size):
    """The cache is far from full, so it neither evicts nor compacts by itself."""
    node = Counted(site, *OPTIONS, role=CACHE).serve()
    add_segments(node, size)
    node.stop()
    node.count_start()
    count_service(node)


def start_cluster(site, size):
    """Returns a leader and a read replica. The only voter needs no timeout to win its election,
    and the replica runs the code of a follower. Keys and Raft entries grow with the segments."""
    peers = [next_address() for _ in range(2)]
    leader, replica = (
        Counted(site, *OPTIONS, name=name, role=(
            "--peers", ",".join(peers[:i + 1]), "--peer-address", peers[i], *CLUSTER))
        for i, name in enumerate(["leader", "replica"]))
    add_keys(leader.serve().wait_until_ready(), KEYS_PER_SEGMENT * size)
    add_segments(leader, size)
    leader.stop()
    leader.serve().wait_until_ready()
    replica.start().wait_for_event("listening")
    site.run("cluster", "add", peers[1], "--copy", "--server", leader.admin_url)
    replica.wait_for_event("serving").wait_until_ready()
    expect_segments(replica, size)
    return leader, replica


def count_member(node, replica):
    def has_replicated():
        """A linearizable read waits until the replica has applied all writes."""
        return replica.ask("GET", "/keys/none").expect(404, 503).status == 404

    node.stop()
    node.count_start()
    node.is_settled = has_replicated
    with node.count("cluster status"):
        node.ask("GET", "/cluster?progress&room").expect(200)
        node.site.run("cluster", "--server", node.admin_url)
    count_service(node)


def leader_segments(site, size):
    count_member(*start_cluster(site, size))


def replica_segments(site, size):
    _, replica = start_cluster(site, size)
    count_member(replica, replica)


def archive_files(site, size):
    """The compaction that is counted adds one more file, with its key index."""
    def overwrite():
        for value in HALF_MIB, HALF_MIB, b"1":
            node.ask("PUT", "/keys/hot", value).expect(200, 201, 204)

    def count_key_indexes():
        return len(list(pathlib.Path(node.dir, "history").glob("*-*.keys")))

    node = Counted(site, *OPTIONS, *NO_AUTOMATIC_COMPACTION, "--history-bytes-max", "1T").serve()
    for _ in range(size):
        overwrite()
        compact(node)
    node.stop()
    assert count_key_indexes() == size, f"the disk needs {3 * size} MiB of free space"
    node.count_start()
    overwrite()
    count_service(node)
    expect_equal(count_key_indexes(), size + 1)


def prefixes(site, size):
    """A shard's placement map, in which neighbours have different owners."""
    node, other = Counted(site, *OPTIONS).serve(), site.node("other").serve()
    put(node, "away/key", "1")
    node.move("away/", other)
    old = node.ask("GET", "/places").expect(200)
    owners = [f"http://{next_address()}" for _ in range(2)]
    more = {f"away/{i:04}/": {"state": "away", "at": owners[i % 2]} for i in range(1, size)}
    node.ask("PUT", "/places", json.dumps({**old.json(), **more}),
             {"If-Match": old.field("ETag")}).expect(204)
    expect_equal(len(node.ask("GET", "/places").json()), size)
    node.stop()
    node.count_start()
    with node.count("proxied get"):
        for _ in range(REQUESTS):
            expect_value(node, "away/key", b"1")
    count_service(node)


def tokens(site, size):
    """Each token has a prefix and limits. The one that is used stands in the middle."""
    lines = [token_line(f"user{i:08}", "write", f"{i:08}/ keys=100 writes=100000")
             for i in range(size)]
    lines[size // 2] = token_line("me", "write", "mine/ keys=100 writes=100000")
    site.set_tokens("".join(lines))
    node = Counted(site, *OPTIONS)
    node.count_start()
    # The server keeps the tokens, and its timer has no file to compare with them each second.
    pathlib.Path(site.tokens).unlink()
    count_service(node, "me")


def watchers(site, size):
    """Each user watches a common prefix and an own one, until the stop."""
    def watch(prefix):
        connection = stack.enter_context(begin(node, "GET", "/changes?follow&prefix=" + prefix))
        read_until(connection, b'"Mark"')
        return connection

    node = Counted(site, *OPTIONS)
    node.count_start()
    with contextlib.ExitStack() as stack:
        with node.count("connect"):
            common = [watch("common/") for _ in range(size)]
            own = [watch(f"{i:08}/") for i in range(size)]
        with node.count("put for all watchers"):
            put(node, "common/key", "1")
            for connection in common:
                read_until(connection, b'"common/key"')
        with node.count("put for one watcher"):
            for i in range(REQUESTS):
                put(node, f"{i:08}/key", "1")
                read_until(own[i], b'/key"')
        count_service(node)


def long_polls(site, size):
    """Each user waits for a common key, for an own key, and for a change below an own prefix."""
    def poll(target):
        # All at once would overload a server under valgrind, which would then shed some.
        if next(polls) % 20 == 0:
            node.send("GET", "/readyz").receive().expect(200)
        return stack.enter_context(
            begin(node, "GET", target, [("Prefer", f"wait={LONG_POLL_SECONDS}")]))

    def need_time(seconds):
        """Skips the dimension if a long poll may time out within SECONDS."""
        limit = LONG_POLL_SECONDS - seconds
        if time.monotonic() - begun >= limit:
            raise HostTooSlow(f"the jobs took more than {limit} seconds")

    def expect_woken(connection):
        """Gives up before the server's timeout, whose response could have the value too."""
        need_time(WAKE_SECONDS)
        connection.settimeout(WAKE_SECONDS)
        read_until(connection, b"changed")

    node = Counted(site, *OPTIONS, "--connections-max", str(4 * size + REQUESTS))
    node.count_start()
    begun, polls = time.monotonic(), itertools.count()
    with contextlib.ExitStack() as stack:
        # Not counted, because the speed of the host decides how many share a turn of the loop.
        common = [poll("/keys/common") for _ in range(size)]
        own = [poll(f"/keys/{i:08}") for i in range(size + REQUESTS)]
        feeds = [poll(f"/changes?after=now&prefix={i:08}/") for i in range(size)]
        for connection in feeds:
            read_until(connection, b"\r\n\r\n")
        count_requests(node)
        with node.count("put for one watcher"):
            for i in range(REQUESTS):
                put(node, f"{i:08}", "changed")
                expect_woken(own.pop(0))
        with node.count("put for all watchers"):
            put(node, "common", "changed")
            for connection in common:
                expect_woken(connection)
        responses = select.poll()
        for connection in own + feeds:
            responses.register(connection, select.POLLIN)
        ended = responses.poll(0)
        need_time(0)
        assert not ended, f"{len(ended)} long polls have ended before the stop"
        node.count_stop()
        need_time(0)
    # To resume a connection, libmicrohttpd walks over all that are suspended: see http/suspend.h.
    site.ignore_functions("0x", "resume_suspended_connections")
    # The cost of a call is bounded, but the speed of the host decides the number of calls.
    site.ignore_functions("ary_timer_wheel_wait_ms")


def backups(site, size):
    """The folder has a full backup for each day. They are copies of one."""
    site.control_clock()
    node = site.node("saved").serve()
    folder = pathlib.Path(site.folder, "backups")
    backup = ("backup", str(folder), "--server", node.admin_url, "--keep", str(size))
    put(node, "first", "1")
    site.run(*backup)
    first, = folder.glob("backup-000001-*")
    for number in range(2, size + 1):
        shutil.copy(first, folder / first.name.replace("000001", f"{number:06}", 1))
    put(node, "second", "2")
    site.count_command("backup", *backup)
    site.step_clock(86400)
    site.count_command("daily backup", *backup)
    expect_equal(len(list(folder.glob("backup-*"))), size)
    assert not first.exists(), f"{first} is kept"
    site.count_command("restore", "restore", str(folder), "--dir", site.folder + "/restored")
    expect_equal(site.run("get", "second", "--dir", site.folder + "/restored").stdout, b"2")


def csv_rows(site: CountingSite, size: int) -> None:
    """The last cell has as many lines as the table has rows."""
    rows = "".join(f'{i:08};"a ""b""; c"\r\n' for i in range(size))
    lines = "line\n" * size
    table = site.save("table.csv", f'key;value\r\n{rows}last;"{lines}"'.encode())
    store = ("--dir", site.folder + "/imported")
    site.count_command("import", "import", table, *store)
    expect_equal(site.run("get", "last", *store).stdout, lines.encode())
    # The index rehashes nothing until its stripes are full, at some thousand keys.
    site.ignore_functions("resize", "rehash")


# The smaller size of each dimension.
SIZES = {keys: 1000, large_values: 600, segments: 80, archive_files: 30, prefixes: 100,
         tokens: 200, watchers: 30, backups: 40, leader_segments: 80, replica_segments: 80,
         long_polls: 50, cache_segments: 80, foreign_keys: 2000, value_bytes: 4000,
         csv_rows: 1000}
# With other numbers of foreign keys, the last block of the log may be too short for a key index.
SCALES_MAX = {prefixes: PREFIXES_MAX // TIMES // SIZES[prefixes], foreign_keys: 1,
              leader_segments: CLUSTER_SCALE_MAX, replica_segments: CLUSTER_SCALE_MAX}
# The dimensions whose timers cost more, in units of TIMER_INSTRUCTIONS_PER_SECOND.
TIMERS = {leader_segments: 3, replica_segments: 3, long_polls: 3}


def measure(dimension, size, program):
    with CountingSite(program) as site:
        dimension(site, size)
        return site.costs


def compare(dimension, scale, program):
    """Returns a verdict for each job."""
    scale = min(scale, SCALES_MAX.get(dimension, scale))
    size = SIZES[dimension] * scale
    timers = TIMERS.get(dimension, 1)
    name = f"{size} and {size * TIMES} {dimension.__name__}"
    try:
        small, large = (measure(dimension, one, program) for one in (size, size * TIMES))
    except HostTooSlow as error:
        print(f"skipped {name}: {error}", flush=True)
        return []
    except (AssertionError, OSError) as error:
        traceback.print_exc(file=sys.stdout)
        return [print_verdict(name, [str(error)])]
    return [print_verdict(
        f"{name}, {job}: {small[job].instructions.total()} and {large[job].instructions.total()} "
        f"instructions, {small[job].opened_files} and {large[job].opened_files} opened files",
        find_excess(small[job], large[job], scale, timers, *BOUNDS.get(job, (LEVEL, LEVEL))))
        for job in small]


def main(program, scale, *names):
    by_name = {dimension.__name__: dimension for dimension in SIZES}
    verdicts = []
    for dimension in [by_name[name] for name in names] or SIZES:
        verdicts += compare(dimension, int(scale), program)
    print(f"{sum(verdicts)} passed, {verdicts.count(False)} failed")
    return not all(verdicts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
