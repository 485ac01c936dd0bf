# SPDX-License-Identifier: MIT
"""shared_box.py PROGRAM CASE; see shared_box.sh."""
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

from cgroups import Container, prepare_host
from crowd import metric, read_until, send_head, status_of
from failures import expect_equal, wait_for
from nodes import Node, Site, json_lines

MIB = 1 << 20
FULL = "507 memory-full"


class Boxed(Node):
    def __init__(self, site, cleanup, name, mib, *options):
        super().__init__(site, name, *options)
        self.container = Container(cleanup, name, mib * MIB, cpus=2)
        self.batches = 0

    def command_line(self):
        return self.container.wrap(self.program, "serve", "--dir", self.dir, "--listen",
                                   self.address, *self.options)

    def resize(self, mib):
        self.container.set("limit_in_bytes" if self.container.version == 1 else "max", mib * MIB)

    def add_keys(self):
        """Adds about a MiB of keys. Returns whether the server has taken all."""
        self.batches += 1
        lines = json_lines({"cmd": "Set", "key": f"{self.batches}/{i:0990}", "value": "1"}
                           for i in range(1000))
        return self.send("POST", "/changes", lines).receive().expect(200, FULL).status == 200

    def fill(self):
        """Returns the MiB that the keys then take."""
        while self.add_keys():
            pass
        return metric(self, "memory_keys_bytes") // MIB

    def switches_of(self, name):
        """How often the threads with NAME have gone to sleep."""
        tasks = pathlib.Path(f"/proc/{self.process.pid}/task").iterdir()
        return [re.search(r"^voluntary_ctxt_switches:.*", (task / "status").read_text(), re.M)[0]
                for task in tasks if (task / "comm").read_text() == name + "\n"]

    def is_asleep(self, name):
        before = self.switches_of(name)
        time.sleep(1.2)
        return before and self.switches_of(name) == before


def idle(site, cleanup):
    """The import begins at once, so the server must judge by its first sample."""
    node = Boxed(site, cleanup, "node", 1024).serve()
    wait_for("the idle server takes no samples", lambda: node.is_asleep("memory"))
    wait_for("its event loop sleeps", lambda: node.is_asleep("http"))
    node.resize(200)
    with hold_100_mib(node) as other:
        other.stdout.readline()
        assert 50 < node.fill() < 85
    expect_equal((other.returncode, node.container.oom_kills()), (0, 0))
    expect_equal(metric(node, "memory_limit_bytes"), 200 * MIB)


def changed_limit(site, cleanup):
    node = Boxed(site, cleanup, "auto", 256).serve()
    fixed = Boxed(site, cleanup, "fixed", 256, "--memory-bytes", "200M").serve()
    for mib, keys_mib in (64, 32), (80, 47):
        node.resize(mib), fixed.resize(mib)
        wait_for("the limit is followed", lambda: metric(node, "memory_limit_bytes") == mib * MIB)
        assert keys_mib - 1 <= node.fill() <= keys_mib + 1
    node.wait_for_event("memory_limit_changed")
    time.sleep(1.2)  # a small server's monitor would be asleep now
    assert not node.is_asleep("memory"), "the next write would meet the old limit"
    expect_equal(metric(fixed, "memory_limit_bytes"), 200 * MIB)


def hold_100_mib(node):
    holder = "import sys; held = b'x' * (100 << 20); print(flush=True); sys.stdin.read()"
    return subprocess.Popen(node.container.wrap(sys.executable, "-c", holder),
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def neighbor(site, cleanup):
    node = Boxed(site, cleanup, "node", 200)
    with hold_100_mib(node) as other:
        other.stdout.readline()
        assert 50 < node.serve().fill() < 85
        assert "other programs use the memory" in node.messages()
        site.run("lock", "job.lock", "--server", node.url, "--", "true")
        node.ask("GET", "/readyz").expect(200)
    expect_equal((other.returncode, node.container.oom_kills()), (0, 0))
    wait_for("new keys are taken again", node.add_keys)
    node.wait_for_event("memory_has_room")


def export(site, cleanup):
    """The limit is the manual's for 64 MiB of keys."""
    node = Boxed(site, cleanup, "node", 117).serve()
    assert all(node.add_keys() for _ in range(64))
    done = subprocess.run(node.container.wrap(node.program, "export", "--server", node.url),
                          env=site.env, stdout=subprocess.PIPE, check=True)
    expect_equal((done.stdout.count(b'"Set"'), node.container.oom_kills()), (64000, 0))


def socket_bytes(node):
    """What the server's sockets have not sent, the closed ones included."""
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
    return sum(int(row[4].partition(":")[0], 16) for row in rows
               if row[1].endswith(f":{node.port:04X}"))


def downloads(site, cleanup):
    """A closed connection has no limit, so its client can leave many small responses unread."""
    for mib, size, headers in (1024, 2 * MIB, {}), (64, 16000, {"Connection": "close"}):
        node = Boxed(site, cleanup, f"node{mib}", mib).serve()
        node.ask("PUT", "/keys/photo", bytes(size)).expect(201)
        clients = []
        for count in range(600 if mib > 64 else 6000):
            clients.append(send_head(node, "GET /keys/photo", headers, is_narrow=True))
            assert clients[-1].recv(1)
            if count % 100 == 99:
                assert socket_bytes(node) < mib * MIB * 0.6, (mib, count, socket_bytes(node))
        for client in clients:
            client.close()
        wait_for("the server serves", lambda: status_of(send_head(node, "GET /keys/photo")) == 200)
        expect_equal(node.container.oom_kills(), 0)


def proxied_watchers(site, cleanup):
    """Each needs buffers of its own for a large change. Those that find no room are ended."""
    def watch(count):
        line = "GET /changes?prefix=far/&follow&after=now"
        opened = (send_head(node, line) for _ in range(count))
        return [client for client in opened if status_of(client) == 200]

    def count_served(clients, end):
        owner.ask("PUT", "/keys/far/news", b"v" * 50000 + end).expect(201, 204)
        return sum(b"v" + end in read_until(client, b"v" + end) for client in clients)

    node, owner = Boxed(site, cleanup, "proxy", 64).serve(), site.node("owner").serve()
    node.move("far/", owner)
    clients = watch(150)
    expect_equal(count_served(clients, b"first"), 150)
    clients += watch(500)
    assert 300 < len(clients) < 650, len(clients)
    assert count_served(clients, b"second") >= 32
    for client in clients:
        client.close()
    wait_for("a watcher resumes", lambda: b"vsecond" in read_until(
        send_head(node, "GET /changes?prefix=far/", {"Connection": "close"}), b"vsecond"))
    expect_equal(node.container.oom_kills(), 0)


def hidden_meminfo(site, _):
    """As with ProcSubset=pid of systemd, which the package's unit must not have."""
    class Sandboxed(Node):
        def command_line(self):
            hide = 'mount -t tmpfs none /sys/fs/cgroup; mount -B /dev/null /proc/meminfo; exec "$@"'
            return ["unshare", "--mount", "sh", "-ec", hide, "sh", *super().command_line()]

    unit = pathlib.Path(__file__).parents[2] / "debian/aryavarth.service"
    assert not unit.exists() or "ProcSubset" not in unit.read_text()
    expect_equal(metric(Sandboxed(site, "node").serve(), "memory_limit_bytes"),
                 os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE"))


if not prepare_host():
    sys.exit(77)
with contextlib.ExitStack() as stack, Site(sys.argv[1], has_tokens=False) as own:
    globals()[sys.argv[2]](own, stack)
