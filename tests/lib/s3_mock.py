#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Stands in for one bucket of S3: takes, lists and returns objects, and checks each signature.

    s3_mock.py FILE

Listens on a free port of 127.0.0.1, and writes its URL to FILE. The user is KEY with the password
SECRET, the region eu-west-1."""
import hashlib
import hmac
import http.server
import sys
import urllib.parse

USER, PASSWORD, REGION = "KEY", "SECRET", "eu-west-1"


def sign(key, text):
    return hmac.new(key, text.encode(), hashlib.sha256).digest()


class Bucket(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    objects = {}

    def is_signed(self):
        """Whether the request has the signature that its user would give it (AWS Signature 4)."""
        scheme, _, rest = self.headers.get("Authorization", "").partition(" ")
        given = dict(part.strip().split("=", 1) for part in rest.split(",") if "=" in part)
        if scheme != "AWS4-HMAC-SHA256" or not given.get("Credential", "").startswith(USER + "/"):
            return False
        scope = given["Credential"].split("/", 1)[1]
        day, region, service, _ = scope.split("/")
        names = given["SignedHeaders"].split(";")
        path, _, query = self.path.partition("?")
        fields = "".join(f"{name}:{' '.join(self.headers[name].split())}\n" for name in names)
        request = "\n".join([self.command, path, query, fields, ";".join(names),
                             self.headers["x-amz-content-sha256"]])
        text = "\n".join([scheme, self.headers["x-amz-date"], scope,
                          hashlib.sha256(request.encode()).hexdigest()])
        key = ("AWS4" + PASSWORD).encode()
        for part in (day, region, service, "aws4_request"):
            key = sign(key, part)
        return (region, service) == (REGION, "s3") and "host" in names and hmac.compare_digest(
            sign(key, text).hex(), given["Signature"])

    def reply(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self.is_signed():
            return self.reply(403)
        if "Content-Length" not in self.headers:
            return self.reply(411)
        self.objects[urllib.parse.unquote(self.path[1:])] = body
        return self.reply(200)

    def do_GET(self):
        if not self.is_signed():
            return self.reply(403)
        if self.path == "/?list-type=2":
            names = "".join(f"<Contents><Key>{name}</Key></Contents>" for name in self.objects)
            return self.reply(200, f"<ListBucketResult>{names}</ListBucketResult>\n".encode())
        body = self.objects.get(urllib.parse.unquote(self.path[1:]))
        return self.reply(404) if body is None else self.reply(200, body)


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket)
with open(sys.argv[1], "w", encoding="utf-8") as file:
    file.write(f"http://127.0.0.1:{server.server_port}\n")
server.serve_forever()
