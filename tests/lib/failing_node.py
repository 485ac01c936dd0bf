#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A mock of a shard's node that fails in the way that the first part of the path names.

    failing_node.py FILE

Listens on a free port of 127.0.0.1, and writes its URL to FILE. Prints the method, the path, the
size of the body and Aryavarth-Store of each request.

    /frozen/...     never replies
    /stuck/...      freezes when it gets a write
    /busy/...       works, but only after the proxy's timeout
    /broken/...     closes the connection instead of a reply
    /no-leader/...  replies with that problem
    /works/...      replies with 200 and a Location below its X-Forwarded-Prefix

All that are not frozen reply to a ping (/livez) with 200."""
import http.server
import sys
import time

frozen = {"frozen"}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, status, body, name, value):
        self.send_response_only(status)
        self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        stores = ",".join(self.headers.get_all("Aryavarth-Store", []))
        sys.stdout.write(f"{self.command} {self.path} {len(body)} {stores}\n")
        sys.stdout.flush()
        way = self.path.split("/")[1]
        if way not in frozen and self.path.endswith("/livez"):
            self.reply(200, b"ok\n", "Content-Type", "text/plain")
        elif way == "no-leader":
            self.reply(503, b'{"type":"/problems/no-leader"}',
                       "Content-Type", "application/problem+json")
        elif way in ("works", "busy"):
            time.sleep(7 if way == "busy" else 0)
            self.reply(200, b"mock", "Location", self.headers["X-Forwarded-Prefix"] + "/keys/x")
        else:
            if way in ("frozen", "stuck"):
                frozen.add(way)
                self.rfile.read()
            self.close_connection = True

    do_GET = do_PUT = do_POST = do_DELETE = serve


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[1], "w", encoding="utf-8") as file:
    print(f"http://127.0.0.1:{server.server_port}", file=file)
server.serve_forever()
