# SPDX-License-Identifier: MIT
"""broken_feed.py PROGRAM: see broken_feed.sh."""
import contextlib
import json
import pathlib
import socket
import struct
import sys
import threading

from failures import expect_equal, wait_for
from nodes import HOST, Site, json_lines

# A fault comes after so many bytes of a response. `backup` has then written some to its disk.
FAULT_OFFSET = 400_000
# The rest of the increment does not fit into the sockets' buffers, so the server is still reading.
# With over 1,000 changes, its feed then takes a second pass, for the changes made meanwhile.
KEYS, VALUE = 1200, "v" * 2500


def relay(source, target, limit=sys.maxsize):
    while limit > 0 and (data := source.recv(min(limit, 65536))):
        target.sendall(data)
        limit -= len(data)


class Backups:
    """A folder that lacks a large increment, and a TCP proxy between `backup` and the server."""

    def __init__(self, site):
        self.site, self.node = site, site.node("store").serve()
        self.folder = pathlib.Path(site.folder, "backups")
        self.node.ask("PUT", "/keys/gone", "soon").expect(201)
        site.run("backup", "--server", self.node.address, str(self.folder))
        changes = [{"cmd": "Set", "key": f"key/{n}", "value": VALUE} for n in range(KEYS)]
        self.node.ask("POST", "/changes", json_lines(changes)).expect(200)
        self.faults = []  # for the next responses; each gets the sockets of server and client
        self.statuses = []  # of the responses so far
        self.listener = socket.create_server((HOST, 0))
        threading.Thread(target=self.proxy, daemon=True).start()

    def proxy(self):
        while True:
            with self.listener.accept()[0] as client, socket.socket() as server:
                server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
                server.connect((HOST, self.node.port))
                server.sendall(client.recv(65536).replace(b"\r\n", b"\r\nConnection: close\r\n", 1))
                start = server.recv(len("HTTP/1.1 200"), socket.MSG_PEEK | socket.MSG_WAITALL)
                self.statuses.append(int(start[-3:]))
                (self.faults.pop(0) if self.faults else relay)(server, client)

    def purge_tombstone(self, server, client):
        relay(server, client, FAULT_OFFSET)
        self.node.ask("DELETE", "/keys/gone").expect(204)
        self.site.run("compact", "--full", "--server", self.node.address)
        try:
            relay(server, client)
        except ConnectionResetError:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    def purge_in_each_pass(self, count):
        """Returns a fault that purges a tombstone in each of the first COUNT passes of a feed."""
        def fault(server, client):
            purges, last = 0, b""
            with contextlib.suppress(ConnectionError):
                while data := server.recv(65536):
                    client.sendall(data)
                    if b'"key/0"' in last + data and purges < count:
                        purges += 1
                        self.node.ask("PUT", "/keys/brief", "").expect(201)
                        self.node.ask("DELETE", "/keys/brief").expect(204)
                        self.site.run("compact", "--full", "--server", self.node.address)
                    last = (last + data)[-len('"key/0'):]
        return fault

    def run(self, faults, *words, status):
        self.faults = faults
        return self.site.run(*words, "--server", f"{HOST}:{self.listener.getsockname()[1]}",
                             statuses=[status])

    def back_up(self, faults, *options, status=0):
        return self.run(faults, "backup", *options, str(self.folder), status=status)

    def contents(self):
        return [path.read_bytes() for path in sorted(self.folder.glob("backup-*"))]

    def check_restore(self):
        restored = f"{self.site.folder}/restored"
        self.site.run("restore", "--dir", restored, str(self.folder))
        expect_equal(self.site.run("export", "--dir", restored).stdout,
                     self.site.run("export", "--server", self.node.address).stdout)


def close_in_body(server, client):
    relay(server, client, FAULT_OFFSET)


def close_before_headers(server, client):
    pass


def close_after_heartbeat(server, client):
    client.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n"
                   b"Transfer-Encoding: chunked\r\n\r\n1\r\n\n\r\n")


def stall(server, client):
    with contextlib.suppress(ConnectionError):
        relay(server, client, FAULT_OFFSET)
        client.recv(1)


def compaction_during_an_increment_causes_a_full_backup(backups):
    before = backups.contents()
    expect_equal(backups.back_up([backups.purge_tombstone]).stderr, "")
    expect_equal(backups.statuses, [200, 409, 200])
    expect_equal(backups.contents()[:-1], before)
    backups.check_restore()


def repeated_increment_is_saved_once(backups):
    expect_equal(backups.back_up([close_in_body]).stderr, "")
    expect_equal([text.count(b'"key/0"') for text in backups.contents()], [1])
    backups.check_restore()


def second_break_fails_and_changes_no_backup(backups):
    before = backups.contents()
    done = backups.back_up([close_before_headers, close_in_body], status=3)
    assert "memory" not in done.stderr, done.said
    expect_equal(backups.statuses, [200, 200])
    expect_equal(backups.contents(), before)


def break_in_a_pause_points_to_memory(backups):
    done = backups.back_up([close_after_heartbeat] * 2, status=3)
    assert "may lack memory" in done.stderr, done.said


def timeout_is_not_repeated(backups):
    done = backups.back_up([stall], "--timeout-ms", "2000", status=3)
    assert "timed out" in done.stderr, done.said
    expect_equal(wait_for("the server responds", lambda: backups.statuses), [200])


def export_names_the_cause_of_a_break(backups):
    mark = json.loads(backups.contents()[0].splitlines()[-1])
    words = "export", "--changes", "--after", str(mark["seq"]), "--store", str(mark["store"])
    for faults, cause in (([close_in_body, stall], "transfer closed"),
                          ([backups.purge_tombstone], "no longer available")):
        done = backups.run(faults, *words, status=3)
        assert cause in done.stderr, done.said
        expect_equal(done.stdout.count(b'"key/0"'), 1)


def full_download_has_five_attempts(backups):
    backups.node.ask("DELETE", "/keys/gone").expect(204)
    backups.site.run("compact", "--full", "--server", backups.node.address)
    before = backups.contents()
    for done in (backups.back_up([relay, backups.purge_in_each_pass(5)], status=3),
                 backups.run([backups.purge_in_each_pass(5)], "export", "--changes", status=3)):
        assert "purged tombstones during each of 5 downloads" in done.stderr, done.said
    expect_equal(backups.contents(), before)
    backups.back_up([relay, backups.purge_in_each_pass(4)])
    backups.check_restore()


for test in (compaction_during_an_increment_causes_a_full_backup, repeated_increment_is_saved_once,
             second_break_fails_and_changes_no_backup, timeout_is_not_repeated,
             break_in_a_pause_points_to_memory, export_names_the_cause_of_a_break,
             full_download_has_five_attempts):
    print(test.__name__, flush=True)
    with Site(sys.argv[1], has_tokens=False) as site:
        test(Backups(site))
