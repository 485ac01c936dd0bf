# SPDX-License-Identifier: MIT
"""Many clients on raw sockets, which read only when the test says so."""
import re
import resource
import socket
import time

from failures import PATIENCE_SECONDS
from nodes import ADMIN, HOST

FILES_MAX = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (FILES_MAX, FILES_MAX))


def send_head(node, request, headers=None, token=ADMIN, is_narrow=False):
    """Returns the socket. A narrow one leaves all unread bytes to the server."""
    client = socket.socket()
    if is_narrow:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.settimeout(PATIENCE_SECONDS)
    client.connect((HOST, node.port))
    if node.client.tls:
        client = node.client.tls.wrap_socket(client)
    fields = "".join(f"{name}: {value}\r\n" for name, value in node.fields(headers, token).items())
    client.sendall(f"{request} HTTP/1.1\r\n{fields}\r\n".encode())
    return client


def read_until(client, text):
    """Returns what has come, which lacks TEXT if the connection has ended first."""
    received, deadline = bytearray(), time.monotonic() + PATIENCE_SECONDS
    try:
        while text not in received[-70000:] and (more := client.recv(65536)):
            received += more
            # The marks of a watch keep the socket from timing out.
            assert time.monotonic() < deadline, f"{text[:40]} has not come"
    except ConnectionResetError:
        pass
    return received


def status_of(client):
    """0: the connection has ended without a response."""
    return int(read_until(client, b"\r\n\r\n")[9:12] or 0)


def metric(node, name):
    text = node.send("GET", "/metrics").receive().expect(200).body.decode()
    return int(re.search(rf"^aryavarth_{re.escape(name)} (\d+)$", text, re.M)[1])


def refusals(node, kind):
    return metric(node, f'memory_refusals_total{{kind="{kind}"}}')
