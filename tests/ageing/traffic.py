# SPDX-License-Identifier: MIT
"""What clients and operators do to a server. Each function leaves the server with as much data as
it found, under new keys, and checks every response."""
import itertools
import json
import ssl
import subprocess

import jwt_sign
from client import Request
from failures import expect_equal, wait_for
from nodes import ADMIN, HOST, ISSUER, json_lines, token_line

DAY_SECONDS = 86400
# More than one Part.
LARGE_VALUE = b"0123456789abcdef" * 66000
# The smallest --rotate-bytes. Such a value fills a segment.
SEGMENT_BYTES = 512
USER_KEYS_MAX = 2
USER_LINE = f"{ISSUER} write jwt users/{{sub}}/ keys={USER_KEYS_MAX} value=1k\n"

# Of equal length, so that an old server has no more to store than a young one.
serials = (f"{number:08}" for number in itertools.count())


def put(node, key, value, query="", token=ADMIN):
    return node.ask("PUT", f"/keys/{key}{query}", value, token=token).expect(201).revision()


def expect_value(node, key, value, token=ADMIN):
    reply = node.ask("GET", "/keys/" + key, token=token).expect(200)
    assert reply.body == value, f"{key} has {reply.body[:100]} at {node.name}, not {value[:100]}"


def delete_prefix(node, prefix, count):
    deleted = node.ask("DELETE", "/keys?prefix=" + prefix).expect(200).json()["deleted"]
    assert deleted == count, f"{node.name} has deleted {deleted} keys of {prefix}, not {count}"


def compact(node):
    node.wait_until_quiet()
    run = node.ask("POST", "/compact", b"", {"Prefer": "wait=60"}).expect(200, 202).json()["run"]

    def report():
        return node.ask("GET", f"/compact?run={run}").expect(200).json()

    wait_for(f"{node.name} has compacted", lambda: report()["state"] == "idle")
    assert report()["result"] == "ok", f"the compaction of {node.name} gives {report()}"


def begin(node, method, target, fields=(), body=None):
    """Sends a request on a new connection. Returns the socket."""
    connection = node.client.connect()
    connection.sendall(Request(method, target, node.fields(dict(fields), ADMIN).items(),
                               body).bytes())
    return connection


def read_until(connection, text):
    received = b""
    while text not in received:
        more = connection.recv(4096)
        assert more, f"the response ends without {text}: {received}"
        received += more


def use_keys(node, prefix):
    """Uses each feature of keys once, and deletes the keys. The clients that wait, leave."""
    serial = next(serials)
    prefix += serial + "/"
    with begin(node, "GET", f"/changes?follow&prefix={prefix}") as watcher, \
            begin(node, "GET", f"/keys/{prefix}never", [("Prefer", "wait=60")]), \
            begin(node, "PUT", f"/keys/{prefix}cut", [("Content-Length", "99")], b"half"):
        read_until(watcher, b'"Mark"')
        keys = [prefix + "k" * (1 + (int(serial) + 50 * i) % 200) for i in range(4)]
        for key in keys:
            put(node, key, serial, "?ttl=1h")
            expect_value(node, key, serial.encode())
        read_until(watcher, f'"{keys[-1]}"'.encode())
    node.ask("POST", f"/keys/{prefix}count?incr=7").expect(200, 201)
    node.ask("PUT", f"/keys/{prefix}job?lock&ttl=1h", serial).expect(200, 201)
    node.ask("POST", "/changes", json.dumps([
        {"cmd": "Set", "key": prefix + "json", "value": '{"a":1}', "if_seq": 0},
        {"cmd": "Rm", "key": keys[0]}])).expect(200)
    node.ask("PATCH", f"/keys/{prefix}json", '{"b":2}').expect(200)
    found = node.ask("GET", f"/keys?key={prefix}json&key={prefix}count&include=value").expect(200)
    assert [one["value"] for one in found.json()["keys"]] == ['{"a":1,"b":2}', "7"], found.body
    node.ask("GET", "/keys/" + keys[0]).expect(404)
    expect_equal(len(node.list("prefix=" + prefix)), 6)
    delete_prefix(node, prefix, 6)


def use_large_value(node, prefix):
    key = prefix + next(serials)
    put(node, key, LARGE_VALUE)
    expect_value(node, key, LARGE_VALUE)
    with begin(node, "GET", "/keys/" + key) as download:
        read_until(download, b" 200 ")
    node.ask("DELETE", "/keys/" + key).expect(200, 204)


def rotate(node, count):
    """Needs a server with segments of SEGMENT_BYTES."""
    prefix = f"segment/{next(serials)}/"
    for i in range(count):
        put(node, f"{prefix}{i}", b"x" * SEGMENT_BYTES)
    assert node.stats()["logs"] >= count, f"{node.name} does not rotate"
    delete_prefix(node, prefix, count)


def replace_keys(node, prefix, key_bytes, count):
    """Writes and deletes keys of one length."""
    prefix += next(serials) + "/"
    lines = json_lines({"cmd": "Set", "key": f"{prefix}{i}".ljust(key_bytes, "k"), "value": ""}
                       for i in range(count))
    expect_equal(node.ask("POST", "/changes", lines).expect(200).json()["sets"], count)
    delete_prefix(node, prefix, count)


def warm_index(node, prefix=""):
    """Each stripe of the index allocates its table for its first key. A round takes about half of
    the smallest cache, so no key is evicted, however the commits are grouped."""
    for _ in range(2):
        replace_keys(node, prefix, 30, 4000)


class Credentials:
    """The token file and the JWK set of a site."""

    def __init__(self, site):
        self.site, self.token, self.secret = site, "nobody", jwt_sign.SECRET
        self.jwts = []  # signed with `secret`
        site.set_tokens(USER_LINE)

    def jwt(self, user):
        expiry = int(self.site.now()) + 7 * DAY_SECONDS
        self.jwts.append(jwt_sign.token(user, {"exp": expiry}, self.secret))
        return self.jwts[-1]

    def renew(self, *nodes):
        """Replaces a token and the issuer's key. The server caches 32,768 JWTs, and drops a
        revoked one when it refuses it. So each old JWT is sent again."""
        old, self.jwts = [self.token, *self.jwts], []
        self.token = "token-" + next(serials)
        self.secret = self.token.ljust(32, ".")
        self.site.set_tokens(USER_LINE + token_line(self.token, "read", self.token))
        self.site.save(ISSUER + ".jwks", jwt_sign.jwks(self.secret).encode())
        for node in nodes:
            node.allow_reload()
        for node, token in itertools.product(nodes, (self.token, self.jwt("somebody"))):
            wait_for(f"{node.name} accepts {token}",
                     lambda: node.ask("GET", "/whoami", token=token).status == 200)
        for node, token in itertools.product(nodes, old):
            node.ask("GET", "/whoami", token=token).expect(401)

    def visit(self, node):
        """A new user fills their quota, and watches their keys."""
        user = "user" + next(serials)
        prefix, token = f"users/{user}/", self.jwt(user)
        for i in range(USER_KEYS_MAX):
            put(node, f"{prefix}{i}", user, token=token)
        node.ask("PUT", f"/keys/{prefix}more", user, token=token).expect("403 quota-exceeded")
        expect_value(node, prefix + "0", user.encode(), token)
        feed = node.ask("GET", "/changes?prefix=" + prefix, token=token).expect(200).lines()
        assert [line["cmd"] for line in feed] == ["Set"] * USER_KEYS_MAX + ["Mark"], feed
        delete_prefix(node, prefix, USER_KEYS_MAX)


def make_certificate(*options):
    """Returns a new key and its certificate, in PEM. Python 3.13 requires the key usage."""
    return subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "90000", "-subj",
         "/CN=" + next(serials), "-addext", "keyUsage=digitalSignature,keyCertSign", "-keyout", "-",
         *options], check=True, capture_output=True).stdout


class Certificate:
    """A certificate for the host of a site, and its CA, which the commands and proxies trust."""

    def __init__(self, site):
        self.site, ca = site, make_certificate()
        self.ca_path = site.save("signer", ca)
        # A proxy keeps the connections of each text of its CAs for 30 seconds. With ever new texts,
        # their number would follow the speed of the test.
        self.ca_texts = itertools.cycle([ca, ca + b"\n"])
        self.replace_files()

    def secure(self, node):
        """Makes NODE, which has not started, serve HTTPS."""
        node.options += ("--tls-cert", self.path, "--tls-key", self.path)
        node.client.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        node.client.tls.check_hostname, node.client.tls.verify_mode = False, ssl.CERT_NONE
        return node

    def replace_files(self):
        self.pem = make_certificate("-CA", self.ca_path, "-CAkey", self.ca_path,
                                    "-addext", "subjectAltName=IP:" + HOST).decode()
        self.path = self.site.save("certificate", self.pem.encode())
        self.site.env["ARYAVARTH_TLS_CA"] = self.site.save("ca", next(self.ca_texts))

    def renew(self, *nodes):
        def is_served(node):
            with node.client.connect() as connection:
                return ssl.DER_cert_to_PEM_cert(connection.getpeercert(True)) in self.pem

        def ca_reads(node):
            return node.messages().count("event=ca_read ")

        before = {node: ca_reads(node) for node in nodes}
        self.replace_files()
        for node in nodes:
            node.allow_reload()
        for node in nodes:
            wait_for(f"{node.name} has the new certificate and CA",
                     lambda: ca_reads(node) > before[node] and is_served(node))
