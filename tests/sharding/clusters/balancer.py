# SPDX-License-Identifier: MIT
"""A round-robin load balancer for HTTP/1.1. It chooses a node for each request, also within one
connection, and skips nodes that refuse connections. It never sends a request twice.

Limit: a request must begin a read from the socket, so clients may not pipeline."""
import itertools
import json
import re
import select
import socket
import threading
import time

from nodes import HOST, PORTS

REQUEST_LINE = re.compile(rb"([A-Z]{3,7}) (/\S*) HTTP/1\.1\r\n")
READ_BYTES = 32768


class Request:
    """A request that is not yet sent to a node. The balancer's observer may set `node`, and
    `after`, a function that runs before the client gets the response or loses its connection.
    If `after` raises OSError, the response is lost."""

    def __init__(self, client, data):
        self.node = self.after = None
        while b"\r\n\r\n" not in data:
            data += receive(client)
        head, _, body = data.partition(b"\r\n\r\n")
        self.method, self.target = (part.decode() for part in REQUEST_LINE.match(head).groups())
        self.fields = {name.lower(): value.strip() for name, _, value in (
            line.partition(":") for line in head.decode().split("\r\n")[1:])}
        self.placements = None
        if (self.method, self.target) == ("PUT", "/places") and "if-match" not in self.fields:
            while len(body) < int(self.fields["content-length"]):
                body += receive(client)
            self.placements = json.loads(body)
        self.data = head + b"\r\n\r\n" + body

    def step(self):
        """The step of a move as ARCHITECTURE.md numbers them, "repair", or None."""
        if self.method == "POST" and re.match(r"/changes\?.*move=", self.target):
            return 3 if "durability=" in self.target else 8
        if (self.method, self.target) != ("PUT", "/places"):
            return None
        if self.placements is None:
            return "repair"
        assert len(self.placements) == 1, f"a whole map has no If-Match: {self.placements}"
        placement, = self.placements.values()
        if "to" in placement:
            return 1
        if "move" not in placement:
            return None
        if "copied" in placement:
            return {"copying": 4, "away": 5, "here": 6}[placement["state"]]
        return {"copying": 2, "away": 7}.get(placement["state"])

    def end(self):
        after, self.after = self.after, None
        if after:
            after()


def receive(connection):
    data = connection.recv(READ_BYTES)
    if not data:
        raise ConnectionResetError
    return data


class Balancer:
    """Calls OBSERVE with each Request, in the thread of its connection."""

    def __init__(self, nodes, observe):
        self.address, self.nodes, self.observe = (HOST, next(PORTS)), nodes, observe
        self.url = "http://%s:%d" % self.address
        self.turns = itertools.count()
        self.bytes_per_second = None  # towards the nodes, for each connection
        self.listener = self.acceptor = None

    def open(self):
        self.listener = socket.create_server(self.address)
        self.acceptor = threading.Thread(target=self.accept, daemon=True)
        self.acceptor.start()

    def close(self):
        """Refuses new connections."""
        self.listener.shutdown(socket.SHUT_RDWR)
        self.acceptor.join()
        self.listener.close()

    def accept(self):
        while True:
            try:
                client = self.listener.accept()[0]
            except OSError:
                return
            threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client:
            try:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                data = receive(client)
                while True:
                    request = Request(client, data)
                    self.observe(request)
                    try:
                        data = self.relay(client, request)
                    finally:
                        request.end()
            except OSError:
                pass

    def connect(self, request):
        first = next(self.turns) % len(self.nodes)
        for node in [request.node] if request.node else self.nodes[first:] + self.nodes[:first]:
            try:
                return socket.create_connection((HOST, node.port))
            except ConnectionRefusedError:
                pass
        raise ConnectionRefusedError

    def send(self, server, data):
        server.sendall(data)
        if self.bytes_per_second:
            time.sleep(len(data) / self.bytes_per_second)

    def relay(self, client, request):
        """Relays REQUEST and its response. Returns the first bytes of the next request."""
        with self.connect(request) as server, select.epoll() as poller:
            server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.send(server, request.data)
            poller.register(server, select.EPOLLIN)
            poller.register(client, select.EPOLLIN)
            while True:
                if server.fileno() in dict(poller.poll()):
                    data = receive(server)
                    if not data.startswith(b"HTTP/1.1 100 "):
                        request.end()
                    client.sendall(data)
                elif REQUEST_LINE.match(data := receive(client)):
                    return data
                else:
                    self.send(server, data)
