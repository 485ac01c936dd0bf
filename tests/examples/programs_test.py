# SPDX-License-Identifier: MIT
"""Promise: the watch of examples/ misses no change, and its lock has one holder, which learns of
a loss. Both outlast a server that is killed. The work queue loses no job of a killed worker.

    programs_test.py PROGRAM python|node
"""
import http.server
import json
import os
import queue
import signal
import subprocess
import sys
import threading
import unittest
import urllib.parse
from pathlib import Path

from failures import PATIENCE_SECONDS, expect_equal, wait_for
from nodes import ADMIN, Site, next_address, token_line

PROGRAM, LANGUAGE = sys.argv[1:]
EXAMPLES = Path(__file__).resolve().parents[2] / "examples" / LANGUAGE
RUNNER, ENDING = {"python": (sys.executable, "py"), "node": ("node", "mjs")}[LANGUAGE]
# Programs that write after the release of their lock. They exit with 7 if that is refused.
LATE_WRITE = {
    "python": ["-c", """import aryavarth
with aryavarth.Client().lock('a b/job') as lock:
    pass
try:
    lock.set('late')
except aryavarth.LockLost:
    raise SystemExit(7)"""],
    "node": ["--input-type=module", "-e", """import {connect, LockLost} from 'aryavarth/client'
const lock = await connect().lock('a b/job', async lock => lock)
await lock.set('late').catch(error => process.exit(error instanceof LockLost ? 7 : 1))"""],
}


class Example(subprocess.Popen):
    def __init__(self, env, name, *words):
        super().__init__([RUNNER, EXAMPLES / f"{name}.{ENDING}", *words], encoding="utf-8", env=env,
                         stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.lines = queue.Queue()
        self.reader = threading.Thread(target=self.read_lines)
        self.reader.start()

    def read_lines(self):
        for line in self.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put("the end")

    def line(self):
        return self.lines.get(timeout=PATIENCE_SECONDS)

    def changes(self, count):
        return {one["key"]: one["value"] for one in (json.loads(self.line()) for _ in range(count))}

    def freeze(self):
        self.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.pid, os.WSTOPPED)

    def close(self):
        self.kill()
        self.reader.join()
        sys.stderr.write(self.stderr.read())
        self.__exit__(None, None, None)


class Case(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(Site(PROGRAM, has_tokens=False))
        self.site.tokens = self.site.save("tokens", (
            token_line(ADMIN, "admin", "") + token_line("for-app", "write", "a%20b/")).encode())
        self.node = self.site.node("data", "--threads", "2").serve()
        self.addCleanup(self.node.client.close)

    def ask(self, method, path, body=None):
        return self.node.ask(method, "/" + path, body)

    def get(self, path):
        return self.ask("GET", path).expect(200).body

    def put(self, key, value, query=""):
        self.ask("PUT", f"keys/{urllib.parse.quote(key)}{query}", value).expect(201, 204)

    def restart(self):
        self.node.kill()
        self.node.serve()

    def env(self, token="for-app", url=None):
        # As in a cluster whose first node is down.
        servers = url or f"{next_address()},{self.node.address}"
        return self.site.env | {"ARYAVARTH_SERVER": servers, "ARYAVARTH_TOKEN": token}

    def start(self, *words, **options):
        example = Example(self.env(**options), *words)
        self.addCleanup(example.close)
        return example

    def assert_fails(self, example, reason):
        self.assertEqual((example.line(), example.wait(PATIENCE_SECONDS)), ("the end", 1))
        self.assertIn(reason, example.stderr.read())


class Watch(Case):
    def test_follows_values_of_each_kind_over_a_restart(self):
        large = "".join(f"{n}ä" for n in range(200000))
        values = {"a b/large": large, "a b/empty": "", "a b/bytes": "\0", "a b/ä": "1\n\u20282"}
        for key, value in values.items():
            self.put(key, value.encode())
        self.put("other", b"1")
        self.put(b"a b/\xff", b"1")
        watch = self.start("watch", "a b/")
        expect_equal(watch.changes(4), values)
        self.put("a b/brief", b"1")
        self.assertEqual(watch.changes(1), {"a b/brief": "1"})
        self.put("a b/brief", b"1", "?ttl=1")
        self.assertEqual(watch.changes(1), {"a b/brief": None})
        self.restart()
        self.ask("DELETE", "keys/a%20b/empty").expect(204)
        self.assertEqual(watch.changes(1), {"a b/empty": None})

    def test_finds_deletes_that_a_compaction_or_a_new_disk_hides(self):
        for key in "xyz":
            self.put(f"a b/{key}", b"1")
        watch = self.start("watch", "a b/")
        watch.changes(3)
        position = self.node.revision()
        watch.freeze()
        self.restart()
        self.ask("DELETE", "keys/a%20b/x").expect(204)
        self.put("a b/y", b"2")
        self.ask("POST", "compact?full", b"").expect(200, 202)
        wait_for("a Reset comes", lambda: b'"Reset"' in self.get(f"changes?after={position}"))
        watch.send_signal(signal.SIGCONT)
        self.assertEqual(watch.changes(2), {"a b/x": None, "a b/y": "2"})

        position = self.node.revision()
        watch.freeze()
        self.node.lose_disk()
        self.node.serve()
        self.put("a b/z", b"3")
        while self.node.revision() <= position:
            self.put("other", b"1")
        watch.send_signal(signal.SIGCONT)
        self.assertEqual(watch.changes(2), {"a b/y": None, "a b/z": "3"})

    def test_resumes_at_the_last_mark_and_outlasts_a_503(self):
        first = (b'{"seq":4,"cmd":"Set","key":"k","value":"1"}\n\n'
                 b'{"seq":5,"cmd":"Mark","timeline":7}\n'
                 b'{"seq":6,"cmd":"Set","key":"k","value":"2"}\n{"seq":7,"cmd":"Ma')
        revoked = b'{"type":"/problems/unauthorized","detail":"revoked"}'
        answers = [(200, first), (503, b""), (401, revoked)]
        queries = []

        class Feed(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                query = dict(urllib.parse.parse_qsl(self.path.partition("?")[2]))
                queries.append((query.get("after"), query.get("timeline")))
                status, body = answers.pop(0)
                self.send_response_only(status)
                subtype = "x-ndjson" if status == 200 else "problem+json"
                self.send_header("Content-Type", f"application/{subtype}")
                self.end_headers()
                self.wfile.write(body)

        with http.server.HTTPServer(("127.0.0.1", 0), Feed) as feed:
            threading.Thread(target=feed.serve_forever).start()
            self.addCleanup(feed.shutdown)
            watch = self.start("watch", "", url=f"http://127.0.0.1:{feed.server_port}")
            self.assertEqual(watch.changes(1), {"k": "1"})
            self.assert_fails(watch, "revoked")
            feed.shutdown()
        self.assertEqual(queries, [(None, None), ("5", "7"), ("5", "7")])

    def test_refuses_a_token_for_a_part_of_the_prefix(self):
        self.put("a b/x", b"1")
        self.assert_fails(self.start("watch", "a"), "may read only")


class Lock(Case):
    KEY = "keys/a%20b/job"

    def lock(self, ttl="3600", **options):
        return self.start("lock", "a b/job", ttl, "0.2", **options)

    def fencing_token(self, holder):
        text, _, number = holder.line().rpartition(" ")
        self.assertEqual(text, "acquired, fencing token")
        return int(number)

    def await_renewal(self):
        before = self.node.revision()
        wait_for("the lock is renewed", lambda: self.node.revision() > before + 1)

    def test_renews_over_a_restart_and_hands_over(self):
        first = self.lock()
        token = self.fencing_token(first)
        self.assertEqual(first.line(), "written")
        self.assertNotIn(b'"423"', self.get("metrics"))
        second = self.lock()
        wait_for("the second client is refused", lambda: b'"423"' in self.get("metrics"))
        self.restart()
        self.await_renewal()
        self.assertEqual([*first.lines.queue, *second.lines.queue], [])
        first.terminate()
        self.assertEqual(first.wait(PATIENCE_SECONDS), 0)
        next_token = self.fencing_token(second)
        self.assertGreater(next_token, token)
        self.assertEqual(second.line(), "written")
        self.assertEqual(self.get(self.KEY), b"written with fencing token %d" % next_token)
        second.terminate()
        self.assertEqual(second.wait(PATIENCE_SECONDS), 0)
        self.ask("GET", f"{self.KEY}.lock").expect(404)

    def test_notices_a_lock_that_is_gone_or_taken(self):
        for method, body, left in [("DELETE", None, 404), ("PUT", b"thief", 200)]:
            holder = self.lock()
            self.fencing_token(holder)
            self.assertEqual(holder.line(), "written")
            self.ask(method, f"{self.KEY}.lock", body).expect(204)
            self.assertEqual((holder.line(), holder.wait(PATIENCE_SECONDS)), ("lost", 3))
            self.ask("GET", f"{self.KEY}.lock").expect(left)

    def test_writes_nothing_without_the_lock(self):
        self.assertEqual(subprocess.call([RUNNER, *LATE_WRITE[LANGUAGE]], cwd=EXAMPLES,
                                         env=self.env(), timeout=PATIENCE_SECONDS), 7)
        self.ask("GET", self.KEY).expect(404)

    def test_gives_up_by_its_own_clock(self):
        holder = self.lock(ttl="2")
        self.fencing_token(holder)
        self.node.kill()
        self.assertEqual(holder.wait(PATIENCE_SECONDS), 3)

    def test_refuses_a_wrong_token(self):
        self.assert_fails(self.lock(token="wrong"), "401")


class Worker(Case):
    def worker(self, **options):
        return self.start("worker", "a b", "3600", **options)

    def put_job(self, name, seconds):
        self.put(f"a b/jobs/{name}", json.dumps({"name": name, "seconds": seconds}))

    def assert_runs(self, worker, name):
        self.assertEqual([worker.line(), worker.line()], [f"started {name}", f"done {name}"])

    def await_keys(self, *keys):
        wait_for(f"only {keys} are left",
                 lambda: tuple(entry["key"] for entry in self.node.list("prefix=")) == keys)

    def test_takes_over_the_job_of_a_killed_worker_when_its_lease_expires(self):
        self.put_job("long", 3600)
        first = self.worker()
        self.assertEqual(first.line(), "started long")
        first.kill()
        self.assertEqual(first.line(), "the end")
        self.put_job("short", 0)
        second = self.worker()
        self.assert_runs(second, "short")
        self.await_keys("a b/jobs/long", "a b/leases/long.lock")

        # In place of an hour's wait, the job and its lease get shorter.
        self.put_job("long", 0)
        self.assertIn("expires", self.node.list("prefix=a%20b/leases/&include=meta")[0])
        lease = "keys/a%20b/leases/long"
        self.ask("PUT", f"{lease}?lock&renew&ttl=1", self.get(f"{lease}.lock")).expect(200)
        self.assert_runs(second, "long")
        self.await_keys()

    def test_stops_and_keeps_the_job_whose_lease_is_lost(self):
        self.put_job("long", 3600)
        worker = self.start("worker", "a b", "3")
        self.assertEqual(worker.line(), "started long")
        self.ask("DELETE", "keys/a%20b/leases/long?lock")
        self.assertEqual(worker.line(), "started long")

    def test_sets_a_failed_job_aside_and_outlasts_a_restart(self):
        job = b"\xff" * 3200000  # too large for a transaction
        self.put("a b/jobs/bad", job)
        worker = self.worker()
        self.await_keys("a b/failed/bad")
        self.assertEqual(self.get("keys/a%20b/failed/bad"), job)
        self.restart()
        self.put_job("good", 0)
        self.assert_runs(worker, "good")

    def test_refuses_a_wrong_token(self):
        self.assert_fails(self.worker(token="wrong"), "401")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
