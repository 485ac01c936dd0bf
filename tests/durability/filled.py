# SPDX-License-Identifier: MIT
"""filled.py PROGRAM TYPE:MIB CASE; see filled.sh."""
import http.client
import random
import shutil
import socket
import sys

from failures import wait_for
from nodes import Site
from volumes import MIB, volume_of

RECORD_BYTES = 100_000
# btrfs allocates this for its metadata, once it has data.
BTRFS_METADATA_BYTES = 128 * MIB


def put(node, number):
    """The log has the value in base64."""
    return node.ask("PUT", f"/keys/k/{number}", b"%09d " % number * (RECORD_BYTES * 3 // 40))


def add(node, total_bytes):
    count = int(total_bytes) // RECORD_BYTES
    for number in range(count):
        put(node, number).expect(201)
    return count


def overwrite(node, numbers, total_bytes):
    choice = random.Random(1)
    for _ in range(total_bytes // RECORD_BYTES):
        put(node, choice.choice(numbers)).expect(204)


def brim(site, node, capacity, has_quota):
    node.serve()
    count = 0
    while (reply := put(node, count)).status == 201:
        count += 1
    reply.expect(507)
    stats = node.ask("GET", "/stats").json()
    print(f"{100 * stats['live_bytes'] // capacity} % of {capacity // MIB} MiB are values")
    assert stats["live_bytes"] + stats["disk_reserve_bytes"] > 0.93 * capacity, stats
    assert stats["disk_reserve_bytes"] < max(10 * MIB, capacity // (10 if has_quota else 30))
    node.ask("GET", "/readyz").expect(503)
    node.kill()
    node.start().wait_for_event("serving")
    node.ask("GET", "/keys/k/0").expect(200)
    for number in range(0, count, 4):
        node.ask("DELETE", f"/keys/k/{number}").expect(204)
    wait_for("the node is ready", lambda: node.ask("GET", "/readyz").status == 200)
    overwrite(node, [number for number in range(count) if number % 4], capacity // 2)


def stuck_download(site, node, capacity, has_quota):
    node.serve()
    count = add(node, 0.6 * capacity)
    host, port = node.address.rsplit(":", 1)
    reader = http.client.HTTPConnection(host, int(port), timeout=60)
    reader.connect()
    reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)
    reader.request("GET", f"/changes?at={node.revision()}")
    download = reader.getresponse()
    assert download.status == 200
    overwrite(node, range(count), capacity)
    try:
        download.read()
    except (http.client.IncompleteRead, ConnectionError):
        return
    raise AssertionError("the download has ended as if it were whole")


def oversized(site, node, capacity, has_quota):
    """The segments have a sixth of the volume each, as 0.4.0 wrote them."""
    earlier = site.node("earlier", "--rotate-bytes", str(capacity // 6))
    earlier.serve()
    count = add(earlier, 0.76 * capacity)
    earlier.stop()
    shutil.copytree(earlier.dir, node.dir, dirs_exist_ok=True)
    shutil.rmtree(earlier.dir)
    node.serve()
    overwrite(node, range(count), capacity // 2)
    assert "event=segment_too_large" not in node.messages()


def main(program, volume, case):
    kind, mib = volume.split(":")
    with Site(program, has_tokens=False) as site:
        site.is_checked = False
        node = site.node("n")
        with volume_of(node, kind, int(mib)):
            capacity = int(mib) * MIB if kind == "quota" else shutil.disk_usage(node.dir).free
            capacity -= BTRFS_METADATA_BYTES * (kind == "btrfs")
            globals()[case](site, node, capacity, kind == "quota")
            assert "event=read_only" not in node.messages()
            node.stop()


main(*sys.argv[1:])
