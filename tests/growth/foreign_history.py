# SPDX-License-Identifier: MIT
"""The steps of tests/growth/foreign-history. A prefix has 20 changes, spread evenly over the
history of other keys, half of whose changes are deletes."""
import concurrent.futures
import datetime
import pathlib
import re
import statistics
import sys
import time
import uuid

from failures import expect_equal
from nodes import Site, json_lines

CHANGES = 20
READ_BYTES_MAX = 64e6
WAIT_SECONDS_MAX = 0.1
ROUND_BYTES = 6e6


def read_bytes(node):
    counts = pathlib.Path(f"/proc/{node.process.pid}/io").read_text()
    return int(re.search(r"rchar: (\d+)", counts)[1])


def stored_bytes(node):
    stats = node.ask("GET", "/stats").expect(200).json()
    return stats["history_bytes"] + stats["log_bytes"]


def settle(node):
    """Waits until the server has built its key indexes, and reads nothing more."""
    before = -1e6
    while (now := read_bytes(node)) - before > 1e5:
        before = now
        time.sleep(2)


def fill(node, size, value_bytes):
    """Returns the revision and the time before the changes. The foreign keys sort on both sides."""
    keys = [f"{('pro', 'prod2')[i % 2]}/{uuid.uuid4()}"
            for i in range(int(ROUND_BYTES / (value_bytes + 250)))]
    body = json_lines([*({"cmd": "Set", "key": key, "value": "s" * value_bytes} for key in keys),
                       *({"cmd": "Rm", "key": key} for key in keys)])
    for i in range(CHANGES):
        node.ask("PUT", f"/keys/prod/{i}", "good").expect(201, 204)
    good = node.revision(), datetime.datetime.now(datetime.timezone.utc).strftime("%FT%T.%fZ")
    for i in range(CHANGES):
        while stored_bytes(node) < size * (i + 1) / CHANGES:
            node.ask("POST", "/changes", body).expect(200)
        node.ask("PUT", f"/keys/prod/{i}", "broken").expect(200, 204)
    return good


def measure_reads(node, good):
    def count_lines(*words):
        return len(node.site.run(*words, "--server", node.url).stdout.splitlines())

    worst = 0
    for when in map(str, good):
        for words in (("log", "prod/", "--since", when), ("diff", "prod/", "--at", when),
                      ("undo", "--prefix", "prod/", "--at", when, "--dry-run")):
            before = read_bytes(node)
            expect_equal(count_lines(*words), CHANGES)
            used = read_bytes(node) - before
            print(f"  {' '.join(words)}: {used / 1e6:.1f} MB", flush=True)
            worst = max(worst, used)
    return worst


def measure_waits(node, revision):
    """Returns the longest wait of a `?history` while the undo of all keys is planned: its time
    beyond what it takes alone."""
    def time_history():
        begun = time.monotonic()
        node.ask("GET", "/keys/prod/0?history").expect(200)
        return time.monotonic() - begun

    alone = statistics.median(time_history() for _ in range(21))
    times = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        undo = pool.submit(node.site.run, "undo", "--at", str(revision), "--dry-run",
                           "--server", node.url)
        while not undo.done():
            times.append(time_history())
            time.sleep(0.05)
        expect_equal(len(undo.result().stdout.splitlines()), CHANGES)
    print(f"  ?history: {alone * 1e3:.0f} ms alone; beside an undo, median "
          f"{statistics.median(times) * 1e3:.0f} and at most {max(times) * 1e3:.0f} ms "
          f"({len(times)} requests)", flush=True)
    return max(times) - alone


def run(program, size, value_bytes):
    with Site(program, has_tokens=False) as site:
        site.is_checked = False
        node = site.node("node", "--history-bytes-max", "1T").serve()
        good = fill(node, size, value_bytes)
        settle(node)
        files = [*pathlib.Path(node.dir).glob("*/*.log")]
        indexes = sum(path.stat().st_size for path in pathlib.Path(node.dir).glob("*/*.keys"))
        print(f"{stored_bytes(node) / 1e6:.0f} MB in {len(files)} files, values of {value_bytes} "
              f"bytes, key indexes of {indexes / 1e6:.1f} MB:", flush=True)
        return [measure_reads(node, good) <= READ_BYTES_MAX,
                measure_waits(node, good[0]) <= WAIT_SECONDS_MAX]


sys.exit(not all([is_met for megabytes in sys.argv[2:] for value_bytes in (4000, 20)
                  for is_met in run(sys.argv[1], int(megabytes) * 1e6, value_bytes)]))
