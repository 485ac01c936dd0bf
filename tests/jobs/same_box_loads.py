# SPDX-License-Identifier: MIT
"""The loads of the script `same-box`. A load raises NotServed at its first refusal."""
import collections
import json
import ssl

import jwt_sign
from crowd import read_until, send_head
from nodes import ADMIN, json_lines

KIB = 1024
NEWS = b"the-news"
# LARGEST is just below the default of an option, or a fixed limit. IS_SECURE: with TLS.
Load = collections.namedtuple("Load", "run largest is_secure", defaults=[False])


class NotServed(Exception):
    served = None  # how many clients were served before the one that was refused


def each(items, action):
    """Calls ACTION for the item of each client, and returns the results."""
    results = []
    try:
        for item in items:
            results.append(action(item))
    except (NotServed, ConnectionError, ssl.SSLError) as error:
        refusal = NotServed(error)
        refusal.served = len(results)
        raise refusal from None
    return results


def expect(client, *statuses, text=b""):
    """Reads the head of a response, and then up to TEXT. Returns CLIENT."""
    received = read_until(client, b"\r\n\r\n")
    if (status := int(received[9:12] or 0)) not in statuses:
        raise NotServed(f"status {status}" if status else "no response")
    if text not in received:
        expect_more(client, text)
    return client


def expect_more(client, text):
    if text not in read_until(client, text):
        raise NotServed("disconnected")


class Clients:
    """Those of one run. `box.pause()` lets the server catch up, and measures it."""

    def __init__(self, box, cleanup):
        self.box, self.cleanup = box, cleanup

    def open(self, request, headers=None, token=ADMIN):
        return self.cleanup.enter_context(send_head(self.box, request, headers, token))

    def begin(self, request, size, token=ADMIN):
        return self.open(request, {"Content-Length": size}, token)

    def put(self, key, value):
        with self.begin(f"PUT /keys/{key}", len(value)) as client:
            client.sendall(value)
            expect(client, 201, 204)

    def upload(self, requests, body):
        """Each of REQUESTS is a request line and a token. All bodies are under way at once."""
        clients = each(requests, lambda request: self.begin(request[0], len(body), request[1]))
        for part in body[:-KIB], body[-KIB:]:
            each(clients, lambda client: client.sendall(part))
            self.box.pause()
        each(clients, lambda client: expect(client, 200, 201))

    def move_news(self):
        """From now on, the box proxies all requests for the news."""
        owner = self.box.site.node("owner")
        self.cleanup.callback(self.box.site.nodes.remove, owner)
        self.cleanup.callback(owner.lose_disk)
        self.box.move("shared/", owner.serve())

    def wait(self, tokens, padding=b""):
        clients = each(tokens, lambda token: self.open("GET /keys/shared/news",
                                                       {"Prefer": "wait=50"}, token))
        self.box.pause()
        self.put("shared/news", padding + NEWS)
        self.box.pause()
        each(clients, lambda client: expect(client, 200, text=NEWS))

    def watch(self, tokens, padding=b""):
        clients = each(tokens, lambda token: expect(
            self.open("GET /changes?prefix=shared/&after=now&follow", token=token), 200,
            text=b'"Mark"'))
        # A long value comes in base64, so the news is a change of its own.
        if padding:
            self.put("shared/padding", padding)
        self.put("shared/news", NEWS)
        self.box.pause()
        each(clients, lambda client: expect_more(client, NEWS))


def users(count):
    return [jwt_sign.token(f"user{i}") for i in range(count)]


def connections(clients, count):
    """A pool: each connection is kept for a second request."""
    clients.put("shared/news", NEWS)
    pool = each(range(count),
                lambda _: expect(clients.open("GET /keys/shared/news"), 200, text=NEWS))
    again = f"GET /livez HTTP/1.1\r\nHost: {clients.box.address}\r\n\r\n".encode()
    each(pool, lambda client: client.sendall(again) or expect(client, 200))


def waiters(clients, count):
    clients.wait([ADMIN] * count)


def watchers(clients, count):
    clients.watch([ADMIN] * count)


def proxied(await_news, padding=b""):
    def load(clients, count):
        clients.move_news()
        await_news(clients, [ADMIN] * count, padding)
    return load


def uploads_of(size):
    return lambda clients, count: clients.upload(
        [(f"PUT /keys/{i}", ADMIN) for i in range(count)], bytes(size))


def long_line(clients, kib):
    """An import stores the line, and a change feed reads it."""
    line = json_lines([{"cmd": "Set", "key": "long", "value": "v" * kib * KIB}])
    clients.upload([("POST /changes", ADMIN)], line)
    expect(clients.open("GET /changes"), 200, text=b'"Mark"')


def imports_of(size):
    line = json_lines([{"cmd": "Set", "key": "long", "value": "v" * size}])
    return lambda clients, count: clients.upload([("POST /changes", ADMIN)] * count, line)


def jwt_waiters(clients, count):
    clients.wait(users(count))


def jwt_watchers(clients, count):
    clients.watch(users(count))


def jwt_uploads(clients, count):
    clients.upload([(f"PUT /keys/users/user{i}/photo", token)
                    for i, token in enumerate(users(count))], bytes(200 * KIB))


def one_users_uploads(clients, count):
    clients.upload([(f"PUT /keys/users/user0/{i}", *users(1)) for i in range(count)],
                   json.dumps(["note"] * KIB).encode())


LOADS = {
    "connections": Load(connections, 990),
    "waiters": Load(waiters, 990),
    "watchers": Load(watchers, 9900),
    "proxied_waiters": Load(proxied(Clients.wait), 990),
    "proxied_large_waits": Load(proxied(Clients.wait, b"x" * 60 * KIB), 990),
    "proxied_watchers": Load(proxied(Clients.watch), 990),
    "proxied_large_watches": Load(proxied(Clients.watch, b"x" * 200 * KIB), 990),
    "uploads": Load(uploads_of(200 * KIB), 330),
    "large_uploads": Load(uploads_of(3072 * KIB), 100),
    "long_line": Load(long_line, 32000),
    "long_lines": Load(imports_of(512 * KIB), 32),
    "short_lines": Load(imports_of(2 * KIB), 32),
    "tls_connections": Load(connections, 990, True),
    "tls_waiters": Load(waiters, 990, True),
    "tls_watchers": Load(watchers, 9900, True),
    "tls_uploads": Load(uploads_of(200 * KIB), 330, True),
    "jwt_waiters": Load(jwt_waiters, 990),
    "jwt_watchers": Load(jwt_watchers, 9900),
    "jwt_uploads": Load(jwt_uploads, 330),
    "one_users_uploads": Load(one_users_uploads, 100),
}
