# SPDX-License-Identifier: MIT
"""Promise: the watch of examples/ misses no change, and its lock has one holder, which learns of
a loss. Both outlast a server that is killed.

    watch_lock_test.py PROGRAM HOST:PORT python|node
"""
import hashlib
import http.server
import json
import os
import queue
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

PROGRAM, ADDRESS, LANGUAGE = sys.argv[1:]
EXAMPLES = Path(__file__).resolve().parents[2] / "examples" / LANGUAGE
RUNNER, ENDING = {"python": (sys.executable, "py"), "node": ("node", "mjs")}[LANGUAGE]
DEADLINE = 120
# Programs that import the lock, and write after its release. They exit with 7 if that is refused.
LATE_WRITE = {
    "python": ["-B", "-c", f"""from lock import Lock
with Lock('http://{ADDRESS}', 'a b/job', 'for-app') as lock:
    pass
raise SystemExit(7 + lock.write(b'late'))"""],
    "node": ["--input-type=module", "-e", f"""import {{Lock}} from './lock.mjs'
const lock = new Lock('http://{ADDRESS}', 'a b/job', {{token: 'for-app'}})
await lock.acquire()
await lock.release()
process.exit(7 + await lock.write('late'))"""],
}
os.environ["no_proxy"] = "*"
for name in [name for name in os.environ if name.startswith("ARYAVARTH_")]:
    del os.environ[name]


def ask(method, path, body=None):
    request = urllib.request.Request(f"http://{ADDRESS}/{path}", body,
                                     {"Authorization": "Bearer for-root"}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read()
    except OSError:
        return 0, b""


def put(key, value, query=""):
    assert ask("PUT", f"keys/{urllib.parse.quote(key)}{query}", value)[0] in (201, 204)


def until(holds):
    end = time.monotonic() + DEADLINE
    while not holds():
        assert time.monotonic() < end, "it never came"
        time.sleep(0.05)


def revision():
    return json.loads(ask("GET", "changes?after=now")[1].splitlines()[-1])["seq"]


class Example(subprocess.Popen):
    def __init__(self, name, *words, token="for-app", address=ADDRESS):
        settings = {"ARYAVARTH_SERVER": f"http://{address}", "ARYAVARTH_TOKEN": token}
        super().__init__([RUNNER, EXAMPLES / f"{name}.{ENDING}", *words], encoding="utf-8",
                         env=os.environ | settings, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.lines = queue.Queue()
        self.reader = threading.Thread(target=self.read_lines)
        self.reader.start()

    def read_lines(self):
        for line in self.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put("the end")

    def line(self):
        return self.lines.get(timeout=DEADLINE)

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
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / "tokens").write_text("".join(
            f"{name} {permission} {hashlib.sha256(f'for-{name}'.encode()).hexdigest()} {prefix}\n"
            for name, permission, prefix in [("root", "admin", ""), ("app", "write", "a%20b/")]))
        self.serve()
        self.addCleanup(self.kill)

    def serve(self, store="data"):
        self.server = subprocess.Popen(
            [PROGRAM, "serve", "--dir", self.folder / store, "--listen", ADDRESS, "--threads", "2",
             "--tokens", self.folder / "tokens"], stderr=subprocess.DEVNULL)
        until(lambda: ask("GET", "readyz")[0] == 200)

    def kill(self):
        self.server.kill()
        self.server.wait()

    def start(self, *words, **options):
        example = Example(*words, **options)
        self.addCleanup(example.close)
        return example

    def assert_fails(self, example, reason):
        self.assertEqual((example.line(), example.wait(DEADLINE)), ("the end", 1))
        self.assertIn(reason, example.stderr.read())


class Watch(Case):
    def test_follows_values_of_each_kind_over_a_restart(self):
        large = "".join(f"{n}ä" for n in range(200000))
        values = {"a b/large": large, "a b/empty": "", "a b/bytes": "\0", "a b/ä": "1\n\u20282"}
        for key, value in values.items():
            put(key, value.encode())
        put("other", b"1")
        put(b"a b/\xff", b"1")
        watch = self.start("watch", "a b/")
        self.assertTrue(watch.changes(4) == values)
        put("a b/brief", b"1")
        self.assertEqual(watch.changes(1), {"a b/brief": "1"})
        put("a b/brief", b"1", "?ttl=1")
        self.assertEqual(watch.changes(1), {"a b/brief": None})
        self.kill()
        self.serve()
        ask("DELETE", "keys/a%20b/empty")
        self.assertEqual(watch.changes(1), {"a b/empty": None})

    def test_finds_deletes_that_a_compaction_or_a_new_disk_hides(self):
        for key in "xyz":
            put(f"a b/{key}", b"1")
        watch = self.start("watch", "a b/")
        watch.changes(3)
        position = revision()
        watch.freeze()
        self.kill()
        self.serve()
        ask("DELETE", "keys/a%20b/x")
        put("a b/y", b"2")
        self.assertLess(ask("POST", "compact?full", b"")[0], 300)
        until(lambda: b'"Reset"' in ask("GET", f"changes?after={position}")[1])
        watch.send_signal(signal.SIGCONT)
        self.assertEqual(watch.changes(2), {"a b/x": None, "a b/y": "2"})

        position = revision()
        watch.freeze()
        self.kill()
        self.serve("new")
        put("a b/z", b"3")
        while revision() <= position:
            put("other", b"1")
        watch.send_signal(signal.SIGCONT)
        self.assertEqual(watch.changes(2), {"a b/y": None, "a b/z": "3"})

    def test_resumes_at_the_last_mark_and_outlasts_a_503(self):
        first = (b'{"seq":4,"cmd":"Set","key":"k","value":"1"}\n\n'
                 b'{"seq":5,"cmd":"Mark","timeline":7}\n'
                 b'{"seq":6,"cmd":"Set","key":"k","value":"2"}\n{"seq":7,"cmd":"Ma')
        answers = [(200, first), (503, b""), (401, b"revoked")]
        queries = []

        class Feed(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                query = dict(urllib.parse.parse_qsl(self.path.partition("?")[2]))
                queries.append((query.get("after"), query.get("timeline")))
                status, body = answers.pop(0)
                self.send_response_only(status)
                self.end_headers()
                self.wfile.write(body)

        with http.server.HTTPServer(("127.0.0.1", 0), Feed) as feed:
            threading.Thread(target=feed.serve_forever).start()
            self.addCleanup(feed.shutdown)
            watch = self.start("watch", "", address=f"127.0.0.1:{feed.server_port}")
            self.assertEqual(watch.changes(1), {"k": "1"})
            self.assert_fails(watch, "401 revoked")
            feed.shutdown()
        self.assertEqual(queries, [(None, None), ("5", "7"), ("5", "7")])

    def test_refuses_a_token_for_a_part_of_the_prefix(self):
        put("a b/x", b"1")
        self.assert_fails(self.start("watch", "a"), "only a part")


class Lock(Case):
    KEY = "keys/a%20b/job"

    def lock(self, ttl="3600", **options):
        return self.start("lock", "a b/job", ttl, "0.2", **options)

    def fencing_token(self, holder):
        text, _, number = holder.line().rpartition(" ")
        self.assertEqual(text, "acquired, fencing token")
        return int(number)

    def await_renewal(self):
        before = revision()
        until(lambda: revision() > before + 1)

    def test_renews_over_a_restart_and_hands_over(self):
        first = self.lock()
        token = self.fencing_token(first)
        self.assertEqual(first.line(), "written")
        self.assertNotIn(b'"423"', ask("GET", "metrics")[1])
        second = self.lock()
        until(lambda: b'"423"' in ask("GET", "metrics")[1])
        self.kill()
        self.serve()
        self.await_renewal()
        self.assertTrue(first.lines.empty() and second.lines.empty())
        first.terminate()
        self.assertEqual(first.wait(DEADLINE), 0)
        next_token = self.fencing_token(second)
        self.assertGreater(next_token, token)
        self.assertEqual(second.line(), "written")
        self.assertEqual(ask("GET", self.KEY)[1], b"written with fencing token %d" % next_token)
        second.terminate()
        self.assertEqual((second.wait(DEADLINE), ask("GET", f"{self.KEY}.lock")[0]), (0, 404))

    def test_notices_a_lock_that_is_gone_or_taken(self):
        for method, body, left in [("DELETE", None, 404), ("PUT", b"thief", 200)]:
            holder = self.lock()
            self.fencing_token(holder)
            self.assertEqual(holder.line(), "written")
            ask(method, f"{self.KEY}.lock", body)
            self.assertEqual((holder.line(), holder.wait(DEADLINE)), ("lost", 3))
            self.assertEqual(ask("GET", f"{self.KEY}.lock")[0], left)

    def test_writes_nothing_without_the_lock(self):
        status = subprocess.call([RUNNER, *LATE_WRITE[LANGUAGE]], cwd=EXAMPLES, timeout=DEADLINE)
        self.assertEqual((status, ask("GET", self.KEY)[0]), (7, 404))

    def test_gives_up_by_its_own_clock(self):
        holder = self.lock(ttl="2")
        self.fencing_token(holder)
        self.kill()
        self.assertEqual(holder.wait(DEADLINE), 3)

    def test_refuses_a_wrong_token(self):
        self.assert_fails(self.lock(token="wrong"), "401")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
