# SPDX-License-Identifier: MIT
"""TCP servers that stand between a client and a node."""
import contextlib
import socket
import threading

from nodes import HOST, Node


class Listener:
    """Calls `serve` for each connection, in a thread of its own."""

    def __init__(self, address: str = HOST + ":0") -> None:
        self.sockets: list[socket.socket] = []
        self.accepted = 0
        self.listener = socket.create_server((HOST, int(address.rpartition(":")[2])))
        self.address = f"{HOST}:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def serve(self, connection: socket.socket) -> None:
        raise NotImplementedError

    def accept(self) -> None:
        def run(connection: socket.socket) -> None:
            with connection, contextlib.suppress(OSError):
                self.serve(connection)

        with self.listener, contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                self.sockets.append(connection)
                self.accepted += 1
                threading.Thread(target=run, args=[connection], daemon=True).start()

    def disconnect(self) -> None:
        for one in list(self.sockets):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.sockets.insert(0, self.listener)
        self.disconnect()


class Tunnel(Listener):
    """Passes TLS through. While `is_open` is clear, it holds the node's responses back."""

    def __init__(self, node: Node) -> None:
        super().__init__()
        self.node, self.url, self.is_open = node, "https://" + self.address, threading.Event()
        self.is_open.set()

    def serve(self, connection: socket.socket) -> None:
        def copy(source: socket.socket, target: socket.socket) -> None:
            with contextlib.suppress(OSError):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while data := source.recv(65536):
                    if target is connection:
                        self.is_open.wait()
                    target.sendall(data)
            with contextlib.suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)

        with socket.create_connection((HOST, self.node.port)) as upstream:
            threading.Thread(target=copy, args=(connection, upstream), daemon=True).start()
            copy(upstream, connection)
