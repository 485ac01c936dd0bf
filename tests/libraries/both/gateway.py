# SPDX-License-Identifier: MIT
"""A reverse proxy that fails by a script. Each request takes the next step of the script, and is
forwarded if none is left. Pings (/livez) take no step."""
import contextlib
import http.client
import http.server
import json
import math
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from listener import Listener
from nodes import HOST, Node

# Each gateway has its node below this path, which a client must therefore keep.
PATH = "/store"
HOP_BY_HOP = "connection", "content-length", "transfer-encoding"


class Exchange(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Gateway"

    def serve(self) -> None:
        assert self.path.startswith(PATH + "/"), self.path
        gateway, step = self.server, forward
        if self.connection in gateway.dead:
            return drop(self)
        if self.path != PATH + "/livez":
            gateway.requests.append(f"{self.command} {self.path.removeprefix(PATH)}")
            gateway.times.append(time.monotonic())
            step = next(gateway.script, forward)
        (hang if gateway.is_frozen else step)(self)

    do_GET = do_HEAD = do_PUT = do_POST = do_PATCH = do_DELETE = serve

    def chunks(self) -> Iterator[bytes]:
        """Of the request's body."""
        if "Transfer-Encoding" not in self.headers:
            yield self.rfile.read(int(self.headers.get("Content-Length", 0)))
            return
        while (line := self.rfile.readline()) != b"0\r\n":
            if not line:
                raise ConnectionError
            yield self.rfile.read(int(line, 16) + 2)[:-2]
        self.rfile.readline()

    @contextlib.contextmanager
    def ask_node(self) -> Iterator[http.client.HTTPResponse]:
        body = b"".join(self.chunks()) or None
        with contextlib.closing(http.client.HTTPConnection(self.server.node.address)) as node:
            # Without compression, a step can count the bytes of a response.
            node.request(self.command, self.path.removeprefix(PATH), body, {
                name: value for name, value in self.headers.items()
                if name.lower() not in (*HOP_BY_HOP, "accept-encoding")})
            self.server.sockets.append(node.sock)
            yield node.getresponse()

    def send_head(self, status: int, fields: Iterable[tuple[str, Any]]) -> None:
        self.send_response_only(status)
        for name, value in fields:
            self.send_header(name, value)
        self.end_headers()


Step = Callable[[Exchange], None]


class Gateway(Listener):
    def __init__(self, node: Node, script: Iterable[Step], address: str = HOST + ":0") -> None:
        self.node, self.script, self.is_frozen = node, iter(script), False
        self.dead: set[socket.socket] = set()  # closed, but the client learns it only on use
        self.requests: list[str] = []
        self.times: list[float] = []  # of the requests
        super().__init__(address)  # last, because a client may be waiting for this address
        self.url = f"http://{self.address}{PATH}"

    def serve(self, connection: socket.socket) -> None:
        with contextlib.suppress(http.client.IncompleteRead):
            Exchange(connection, connection.getpeername(), self)


def drop(exchange: Exchange) -> None:
    exchange.close_connection = True


def hang(exchange: Exchange) -> None:
    """Sends nothing, until the client leaves."""
    exchange.rfile.read()
    drop(exchange)


def freeze(exchange: Exchange) -> None:
    exchange.server.is_frozen = True
    hang(exchange)


def forward(exchange: Exchange, size: float = math.inf, then: Step = drop) -> None:
    """After SIZE bytes of the response's body, THEN takes over."""
    with exchange.ask_node() as response:
        exchange.send_head(response.status, response.getheaders())
        while size > 0 and (chunk := response.read1(min(size, 65536))):
            if exchange.server.is_frozen:
                return hang(exchange)
            size -= len(chunk)
            exchange.wfile.write(
                b"%x\r\n%s\r\n" % (len(chunk), chunk) if response.chunked else chunk)
        if size == 0:
            then(exchange)
        elif response.chunked:
            exchange.wfile.write(b"0\r\n\r\n")


def cut(size: int, then: Step = drop) -> Step:
    return lambda exchange: forward(exchange, size, then)


def lose_reply(exchange: Exchange) -> None:
    """The node carries the request out."""
    with exchange.ask_node() as response:
        response.read()
    drop(exchange)


def after(action: Callable[[], Any]) -> Step:
    """Forwards the request after ACTION."""
    def step(exchange: Exchange) -> None:
        action()
        forward(exchange)

    return step


def reply(status: int, body: str = "<h1>Gateway</h1>", **fields: Any) -> Step:
    """The node does not get the request. An underscore in FIELDS stands for a hyphen."""
    fields = {"content_type": "text/html", "content_length": len(body)} | fields

    def step(exchange: Exchange) -> None:
        for _ in exchange.chunks():
            pass
        exchange.send_head(status, ((name.replace("_", "-"), fields[name]) for name in fields))
        exchange.wfile.write(body.encode())

    return step


def problem(status: int, slug: str, members: dict[str, Any] | None = None, **fields: Any) -> Step:
    body = {"type": "/problems/" + slug, "title": slug, "status": status} | (members or {})
    return reply(status, json.dumps(body), content_type="application/problem+json", **fields)
