# SPDX-License-Identifier: MIT
"""Stands in for nodes that are ready, but are lost between a write and its reply:
    mute_nodes.py HOST PORT...
Prints the method and the path of each write."""
import contextlib
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Node(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        # Health checks end with a reset. Its traceback would get between the printed lines.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def reply(self) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def swallow(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", "0")))
        os.write(sys.stdout.fileno(), f"{self.command} {self.path}\n".encode())
        self.close_connection = True

    do_GET = do_HEAD = reply
    do_PUT = do_DELETE = do_POST = do_PATCH = swallow


for node in [ThreadingHTTPServer((sys.argv[1], int(port)), Node) for port in sys.argv[2:]]:
    threading.Thread(target=node.serve_forever).start()
