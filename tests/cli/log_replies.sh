#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: log follows empty pages, and names each gap once, also one of a later version. log, diff
# and `undo --deleted` say that a server is too old. A scripted server gives the replies.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
cat >scripted.py <<'END'
import http.server, json, sys, urllib.parse

def page(changes, cursor, *partial):
    return 200, {"since": None, "partial": partial, "changes": changes, "next": cursor}

def problem(status, name, **more):
    return status, {"type": "/problems/" + name, "title": name, "status": status, **more}

OLD = {"reason": "retention", "since": "2027-01-01T00:00:00.000Z"}
EXPIRY = {"key_b64": "/w==", "seq": 9, "cmd": "Expire", "modified": "2027-01-04T14:02:11.900Z"}
REPLIES = {
    "/history pages ": page([], "1", OLD),
    "/history pages 1": page([EXPIRY | {"seq": 10, "by": "ann"}, EXPIRY], "2", OLD),
    "/history pages 2": page([], None, OLD, {"reason": "novel"}),
    "/history broken ": page([EXPIRY], "1"),
    "/history broken 1": (200, {"keys": [], "next": None}),
    "/changes old ": problem(400, "unknown-parameter"),
    "/changes tilde ": problem(400, "invalid-parameter", detail="undo must be a time ago"),
    "/changes late ": problem(400, "invalid-parameter", detail="the latest revision is 5"),
}

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        name = f"{url.path} {query.get('prefix')} {query.get('next', '')}"
        status, body = REPLIES.get(name, problem(404, "not-found"))
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

server = http.server.HTTPServer((sys.argv[1], 0), Handler)
print(f"url http://{sys.argv[1]}:{server.server_port}", flush=True)
server.serve_forever()
END
spawn scripted python3 scripted.py "$host"
at_exit 'end_children TERM'
wait_for grep -q '^url ' scripted
ARYAVARTH_SERVER=$(sed -n 's/^url //p' scripted)
export ARYAVARTH_SERVER

expect 0 log pages
assert_stdout '10  2027-01-04T14:02:11Z  ann  expire  \\xff
 9  2027-01-04T14:02:11Z  -    expire  \\xff\n'
equals "the gaps" "$(<err)" "aryavarth: the history begins at 2027-01-01T00:00:00.000Z: older \
changes are not kept
aryavarth: the log is partial: novel"
expect 0 log pages --limit 2
equals "the gaps of the newest changes" "$(<err)" ''
expect 3 log broken
has out expire
assert_stderr 'not a page of the log'

expect 3 log old
assert_stderr 'lacks the log of a prefix; upgrade the server'
expect 3 diff old --at 1h
assert_stderr 'lacks diff; upgrade the server'
expect 3 undo --prefix old --at 1h --deleted
assert_stderr 'lacks undo --deleted; upgrade the server'
expect 2 undo --prefix tilde --at 7~
assert_stderr 'up to 0.5.0 does not know the ~'
expect 2 undo --prefix late --at 7~
check "a new server is not called old" fails grep -q 0.5.0 "$work/err"
finish
