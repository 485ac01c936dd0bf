#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A proxy that runs a shell command when the first PUT arrives, and only then passes the PUT on.

    hook_proxy.py URL FILE COMMAND

Proxies to the server at URL, listens on a free port of 127.0.0.1, and writes its own URL to FILE.
Prints the status of each PUT."""
import http.client
import http.server
import subprocess
import sys

commands = [sys.argv[3]]


class Proxy(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "PUT" and commands:
            subprocess.run(commands.pop(), shell=True, check=True)
        upstream = http.client.HTTPConnection(sys.argv[1].partition("//")[2])
        upstream.request(self.command, self.path, body or None, dict(self.headers))
        reply = upstream.getresponse()
        content = reply.read()
        upstream.close()
        if self.command == "PUT":
            print(reply.status, flush=True)
        self.send_response_only(reply.status)
        for name, value in reply.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = forward


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
with open(sys.argv[2], "w", encoding="utf-8") as file:
    file.write(f"http://127.0.0.1:{server.server_port}\n")
server.serve_forever()
