# SPDX-License-Identifier: MIT
"""Promise: dead values leave the files within --history-max; see history_max_test.sh.

    history_max_test.py PROGRAM server|restarts|cluster"""
import base64
import contextlib
import json
import pathlib
import re
import socket
import sys

from failures import wait_for
from nodes import HOST, Node, Site, next_address

HOUR, DAY = 3600, 86400
# With the default --history of seven days, the period is one day.
BOUND = ("--history-max", "9d")
LARGE_COUNT = 100000
ARCHIVED = {"replaced", "deleted", "binary", "large", "expired"}


def secret(name: str) -> bytes:
    return f"<secret:{name}>".encode()


def find_secrets(node: Node, folder: str = "") -> set[str]:
    """Searches again if a compaction renames or removes a file meanwhile."""
    def list_files() -> list[pathlib.Path]:
        return sorted(path for path in pathlib.Path(node.dir, folder).rglob("*") if path.is_file())

    while True:
        with contextlib.suppress(FileNotFoundError):
            paths = list_files()
            text = b"".join(path.read_bytes() for path in paths)
            if paths == list_files():
                break
    for encoded in re.findall(rb'_b64":"([^"]*)"', text):
        text += base64.b64decode(encoded)
    return {name.decode() for name in set(re.findall(rb"<secret:(\w+)>", text))}


def metric(node: Node, name: str) -> int:
    text = node.ask("GET", "/metrics").expect(200).body.decode()
    return int(re.search(rf"^aryavarth_{re.escape(name)} (\d+)$", text, re.M)[1])


def runs(node: Node) -> int:
    return metric(node, 'compactions_total{result="ok"}')


def await_period(site: Site, node: Node) -> None:
    """Waits until NODE has noted that no value in its segments died before the last step."""
    path = pathlib.Path(node.dir, "COMPACTED")
    wait_for(f"{node.name} ends a period",
             lambda: json.loads(path.read_bytes())["since"] > (site.now() - HOUR) * 1000)


def await_secrets(node: Node, expected: set[str], folder: str = "") -> None:
    wait_for(f"{node.name}/{folder} has only {expected}",
             lambda: find_secrets(node, folder) == expected)


def write_secrets(node: Node) -> None:
    """Leaves the current value "kept", the dead values ARCHIVED, and an aborted upload."""
    for key, value in (("kept", secret("kept")), ("a", secret("replaced")), ("a", b"new"),
                       ("b", secret("deleted")), ("b", None),
                       ("c", b"\xff" + secret("binary")), ("c", None),
                       ("d", secret("large") * LARGE_COUNT), ("d", None),
                       ("e?ttl=1", secret("expired"))):
        node.ask("PUT" if value else "DELETE", "/keys/" + key, value).expect(201, 204)
    wait_for("the value expires", lambda: metric(node, 'writes_total{op="expire"}') == 1)
    stale_bytes = metric(node, "log_stale_bytes")
    with socket.create_connection((HOST, node.port)) as upload:
        upload.sendall(f"PUT /keys/f HTTP/1.1\r\nHost: {node.address}\r\n"
                       "Content-Length: 9000000\r\n\r\n".encode() + secret("aborted") * LARGE_COUNT)
        await_secrets(node, ARCHIVED | {"kept", "aborted"})
    wait_for("the upload is dropped", lambda: metric(node, "log_stale_bytes") > stale_bytes + 1e6)


def check_bound(site: Site, nodes: list[Node]) -> None:
    site.step_clock(DAY)
    for node in nodes:
        await_period(site, node)
        assert find_secrets(node, "logs") == {"kept"}, find_secrets(node, "logs")
    site.step_clock(7 * DAY - HOUR)
    for node in nodes:
        await_period(site, node)
        assert find_secrets(node, "history") >= ARCHIVED, find_secrets(node, "history")
    site.step_clock(2 * HOUR)
    for node in nodes:
        await_secrets(node, {"kept"})
        assert metric(node, "history_overdue") == 0 and "history_overdue" not in node.messages()
        assert node.ask("GET", "/keys/kept").body == secret("kept")


def server(site: Site) -> None:
    """The dead values are a tiny part of one segment, and most of another."""
    options = ("--rotate-bytes", "2MiB", "--merge-bytes-max", "2MiB", "--compact-stale-bytes", "0")
    bounded, plain = site.node("bounded", *options, *BOUND).serve(), site.node("plain").serve()
    bounded.ask("PUT", "/keys/tiny", secret("deleted")).expect(201)
    bounded.ask("PUT", "/keys/ballast", b"x" * 3000000).expect(201)
    bounded.ask("DELETE", "/keys/tiny").expect(204)
    write_secrets(bounded)
    write_secrets(plain)
    check_bound(site, [bounded])
    site.step_clock(400 * DAY)
    plain.stop()
    plain.serve().wait_until_ready()
    await_period(site, bounded)
    assert runs(bounded) == 1, "a store without dead values is not compacted"
    assert find_secrets(plain, "logs") == ARCHIVED | {"kept", "aborted"} and runs(plain) == 0
    assert metric(plain, "history_overdue") == 0
    assert not pathlib.Path(plain.dir, "COMPACTED").exists()


def restarts(site: Site) -> None:
    def replace(name: str) -> None:
        for value in secret(name), b"new":
            node.ask("PUT", "/keys/a", value).expect(201, 204)

    def restart(seconds: int, *options: str) -> None:
        node.kill()
        site.step_clock(seconds)
        node.options = options
        node.serve()

    node = site.node("node").serve()
    replace("before")
    restart(400 * DAY, *BOUND)
    await_period(site, node)
    assert find_secrets(node, "history") == {"before"}, "the option counts from its first start"

    replace("restarted")
    for _ in range(3):
        restart(7 * HOUR, *BOUND)
        assert find_secrets(node, "logs") == {"restarted"} and runs(node) == 0
    restart(4 * HOUR, *BOUND)
    await_period(site, node)
    assert find_secrets(node, "logs") == set()

    # A server that was down does not begin --history anew.
    replace("stopped")
    restart(5 * DAY, *BOUND)
    await_period(site, node)
    assert "stopped" in find_secrets(node, "history")
    restart(4 * DAY - HOUR, *BOUND)
    await_secrets(node, set())
    node.ask("PUT", "/keys/b?ttl=1d", secret("expired")).expect(201)
    restart(400 * DAY, *BOUND)
    await_secrets(node, set())

    restart(400 * DAY)
    replace("unbounded")
    wait_for("the file goes", lambda: not pathlib.Path(node.dir, "COMPACTED").exists())
    restart(0, *BOUND)
    await_period(site, node)
    assert find_secrets(node) == {"unbounded"}, "a time without the option costs no history"


def cluster(site: Site) -> None:
    addresses = [next_address() for _ in range(3)]
    nodes = [site.node(name, "--peers", ",".join(addresses[:i + 1]), "--peer-address", addresses[i],
                       "--peer-election-ms", "2000", *BOUND)
             for i, name in enumerate(("leader", "follower", "absent"))]
    leader, follower, absent = nodes
    leader.serve().wait_until_ready()
    for node, address in zip(nodes[1:], addresses[1:]):
        node.start().wait_for_event("listening")
        site.run("cluster", "add", address, "--server", leader.url)
        node.wait_until_ready()
    leader.ask("PUT", "/keys/early", secret("deleted")).expect(201)
    await_secrets(absent, {"deleted"})
    absent.stop()
    leader.ask("DELETE", "/keys/early").expect(204)
    write_secrets(leader)
    wait_for("the follower drops the upload",
             lambda: metric(follower, "log_stale_bytes") > 2500000)
    check_bound(site, [leader, follower])
    assert follower.messages().count("event=store_copied") == 1, "only to join"
    absent.start().wait_for_event("store_copied")
    await_secrets(absent, {"kept"})


with Site(sys.argv[1], has_tokens=False) as site:
    site.control_clock()
    {"server": server, "restarts": restarts, "cluster": cluster}[sys.argv[2]](site)
