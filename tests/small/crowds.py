# SPDX-License-Identifier: MIT
"""Crowds: as many waiters (long polls), watchers or downloads as a server admits.

Below the defaults of its options, a server may refuse or drop a client only while memory is short.
Here that means that at least half of the limit has been in use during the phase, with socket
buffers and the kernel's objects. Anonymous memory and socket buffers together must stay within the
limit. Cgroup v1 does not enforce that, so each phase checks it."""
import collections
import contextlib
import http.client
import json
import random
import re
import resource
import select
import socket
import ssl
import time

from client import Request
from contained import MIB, Caller, Refused, retry
from failures import PATIENCE_SECONDS, expect_equal, wait_for
from nodes import ADMIN
from phases import repeating, set_lines

# The defaults of --connections-max and --watchers-max, and the longest wait.
CONNECTIONS_MAX, WATCHERS_MAX, WAIT_SECONDS = 1000, 10000, 50
# Other clients, such as the nodes of a cluster, may have some of those connections.
SLACK = 50
NO_CONNECTION, NO_WATCHER = "503 too-many-connections", "503 too-many-watchers"
AWAITED, LOCK, DOWNLOAD = "/keys/crowd/awaited", "/keys/crowd/job?lock", "/keys/crowd/download"
WATCHED = [f"crowd/watched/{i}" for i in range(4)]
FEED = "/changes?prefix=crowd/watched/&after=now&follow"
# A body of up to 4 KiB always fits, by the manual.
SMALL_BYTES, LARGE_BYTES, DOWNLOAD_BYTES, DOWNLOADS = 4000, 64 * 1024, 2 * MIB, 600
# With so small a receive buffer, a watcher's unread bytes stay with the server. A download keeps
# the default, with which the server's send buffer grows until it holds the whole response.
WINDOW_BYTES = 8192
# A whole record of TLS. A slow download reads so much ten times a second.
READ_BYTES = 16384
# How long a complete crowd goes on stalling. The server counts a second as a stall.
STALL_SECONDS = 3


class Member:
    """A connection that has sent one GET, and reads only when told to."""

    def __init__(self, node, target, headers=None):
        self.received, self.is_closed, self.since = b"", False, time.monotonic()
        self.socket = socket.socket()
        try:
            self.socket.settimeout(PATIENCE_SECONDS)
            if target == FEED:
                self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, WINDOW_BYTES)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.socket.connect(node.client.address)
            if node.client.tls:
                self.socket = node.client.tls.wrap_socket(self.socket)
            self.socket.sendall(Request("GET", target, node.fields(headers, ADMIN).items()).bytes())
        except BaseException:
            self.socket.close()
            raise
        self.socket.setblocking(False)

    def read(self):
        """Reads once, without waiting. Keeps only the first bytes."""
        try:
            more = self.socket.recv(READ_BYTES)
        except (BlockingIOError, ssl.SSLWantReadError):
            return
        except OSError:
            more = b""
        self.is_closed = not more
        if len(self.received) < 2 * SMALL_BYTES:
            self.received += more

    def wait_for_input(self, seconds):
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return poll.poll(1000 * seconds)

    def read_until(self, is_done):
        """Also returns if the server has closed the connection."""
        end = time.monotonic() + PATIENCE_SECONDS
        while not (is_done() or self.is_closed):
            assert self.wait_for_input(max(end - time.monotonic(), 0)), \
                f"a client waits in vain, after {self.received[:400]}"
            self.read()

    def body(self):
        return self.received.partition(b"\r\n\r\n")[2]

    def has_response(self):
        """A feed has begun with its first Mark."""
        head, is_complete, body = self.received.partition(b"\r\n\r\n")
        if head.startswith(b"HTTP/1.1 304"):
            return bool(is_complete)
        size = re.search(rb"(?i)\ncontent-length: (\d+)", head)
        return is_complete and (len(body) >= int(size[1]) if size else b'"Mark"' in body)

    def status(self):
        return self.received[9:12].decode() or ("closed" if self.is_closed else "no response")

    def outcome(self):
        """Waits for the response. Returns its status, with the name of a refusal."""
        self.read_until(self.has_response)
        if not self.has_response():
            return "closed"
        if self.status() == "503":
            return "503 " + json.loads(self.body())["type"].rpartition("/")[2]
        return self.status()


class Crowd(contextlib.AbstractContextManager):
    def __init__(self, node):
        self.node, self.members, self.poll = node, {}, select.epoll()

    def __exit__(self, *_):
        for member in self:
            member.socket.close()
        self.poll.close()

    def __iter__(self):
        return iter(list(self.members.values()))

    def __len__(self):
        return len(self.members)

    def add(self, target, headers=None):
        member = Member(self.node, target, headers)
        self.members[member.socket.fileno()] = member
        self.poll.register(member.socket, select.EPOLLIN)
        return member

    def remove(self, member):
        self.poll.unregister(member.socket)
        del self.members[member.socket.fileno()]
        member.socket.close()

    def read(self):
        """Lets each member read once, if something has arrived. Returns those members."""
        ready = [self.members[fd] for fd, _ in self.poll.poll(0, len(self) + 1)]
        for member in ready:
            member.read()
        return ready


class Reader:
    """A watcher that keeps up."""

    def __init__(self, node):
        with node.client.connect() as connection:
            connection.sendall(Request("GET", FEED, node.fields({}, ADMIN).items()).bytes())
            # The response keeps the connection open.
            self.feed = http.client.HTTPResponse(connection)
        self.feed.begin()
        if self.feed.status != 200:
            self.close()
            raise Refused(f"a watcher gets {self.feed.status}")

    def close(self):
        self.feed.close()

    def expect_change(self, key, value):
        end = time.monotonic() + PATIENCE_SECONDS
        for line in self.feed:
            # Heartbeats keep the socket's timeout from expiring.
            assert time.monotonic() < end, f"a watcher that reads waits in vain for {key}"
            if line.strip() and (change := json.loads(line))["cmd"] != "Mark":
                expect_equal((change["key"], change["value"]), (key, value.decode()))
                return
        raise AssertionError("the server has disconnected a watcher that reads")


def describe(outcomes):
    return ", ".join(f"{outcome}: {count}" for outcome, count in outcomes.most_common())


class Crowds:
    """The phases with crowds, all at one NODE of CASE, which is a Phases."""

    def __init__(self, case, node):
        self.case, self.node, self.serial = case, node, 0
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))

    def ask(self, method, target, body=None):
        return self.case.ask(method, target, body, self.node)

    def ask_once(self, method, target, body=None):
        """On a new connection, which the server must not refuse."""
        with contextlib.closing(Caller([self.node], random)) as caller:
            try:
                return caller.ask(method, target, body)
            except Refused as refusal:
                raise AssertionError(f"a crowd locks out {method} {target}: {refusal}") from None

    def new_value(self, size):
        self.serial += 1
        return f"value-{self.serial}".encode().ljust(size, b".")

    def create_keys(self):
        """A full store takes no new keys."""
        self.ask("POST", "/changes", set_lines(WATCHED, "first")).expect(200)
        self.ask("PUT", AWAITED, b"first").expect(201, 204)

    def expect_short_memory(self, what):
        self.node.sample()
        used = self.node.peak_with_kernel
        text = f"{what}, with {used / MIB:.1f} of {self.case.limit // MIB} MiB in use"
        assert used >= self.case.limit / 2, text
        self.case.say(text)

    def check_refusal(self, kind, admitted, default):
        """KIND is "connections" or "watchers". The limit of open files may lower its DEFAULT."""
        what = f"{admitted} {kind} are admitted"
        lowered = re.search(rf"event={kind}_limited .*\b{kind}=(\d+)", self.node.messages())
        if admitted >= (int(lowered[1]) if lowered else default) - SLACK:
            self.case.say(what)
            return
        self.expect_short_memory(what)
        assert self.case.metric("memory_refusals_total", self.node), "no refusal is counted"
        self.node.wait_for_event("memory_short")

    def gather_waiters(self, crowd):
        """Returns once a waiter is refused. An admitted waiter gets no sign of that. So after every
        few, a request on another connection lets the server catch up."""
        revision = self.ask("PUT", AWAITED, b"old").expect(201, 204).revision()
        headers = {"If-None-Match": f'"{revision}"', "Prefer": f"wait={WAIT_SECONDS}"}
        while not (refused := [one for one in crowd.read() if one.received or one.is_closed]):
            assert len(crowd) < 2 * CONNECTIONS_MAX, "no waiter is refused"
            for _ in range(8):
                crowd.add(AWAITED, headers)
            self.ask_once("GET", "/livez").expect(200)
        for member in refused:
            expect_equal(member.outcome(), NO_CONNECTION)
            crowd.remove(member)

    def gather_watchers(self, crowd, count=WATCHERS_MAX + SLACK):
        """Returns whether a watcher was refused before the crowd had COUNT members."""
        while len(crowd) < count:
            member = crowd.add(FEED)
            if (outcome := member.outcome()) != "200":
                assert outcome in (NO_WATCHER, NO_CONNECTION), f"a new watcher gets {outcome}"
                crowd.remove(member)
                return True
        return False

    def check_recovery(self):
        """After a crowd has left, the server has stayed within its limit, and admits clients."""
        anonymous, sockets = self.node.peak
        # Cgroup v2 lets sockets exceed the limit by a little, and then kills.
        assert self.node.container.version == 2 or anonymous + sockets <= self.case.limit, \
            f"{anonymous / MIB:.1f} MiB anonymous + {sockets / MIB:.1f} MiB sockets are too much"
        wait_for("the crowd has left", lambda: self.case.metric("watchers", self.node) == 0 and
                 self.case.metric("connections", self.node) < SLACK)
        retry("a new watcher", lambda: Reader(self.node)).close()
        self.ask("PUT", AWAITED, b"again").expect(201, 204)

    def waiters(self):
        """While waiters are refused, a lock's holder and the awaited write get in at the first
        attempt. Each admitted waiter then gets the value."""
        value = self.new_value(SMALL_BYTES)
        self.ask("PUT", LOCK + "&ttl=1h", b"holder").expect(200)
        with Crowd(self.node) as crowd:
            self.gather_waiters(crowd)
            self.ask_once("PUT", LOCK + "&renew&ttl=1h", b"holder").expect(200)
            expect_equal(self.ask_once("DELETE", LOCK, b"holder").expect(200).json()["deleted"], 1)
            self.ask_once("PUT", AWAITED, value).expect(204)
            outcomes = collections.Counter(member.outcome() for member in crowd)
            # The refusals of the last few may have been under way.
            assert outcomes.pop(NO_CONNECTION, 0) < 8 and set(outcomes) == {"200"}, \
                f"of {len(crowd)} waiters, some lack the value: {describe(outcomes)}"
            expect_equal({member.body() for member in crowd if member.status() == "200"}, {value})
            self.check_refusal("connections", outcomes["200"], CONNECTIONS_MAX)
        self.check_recovery()

    def watchers(self):
        """All admitted watchers get a small change. Then they stop reading, and large changes
        arrive. The oldest and the youngest watcher go on reading, and get each change."""
        with Crowd(self.node) as crowd, contextlib.ExitStack() as stack:
            def add_reader():
                reader = retry("a watcher", lambda: Reader(self.node))
                return stack.enter_context(contextlib.closing(reader))

            readers = [add_reader()]
            assert self.gather_watchers(crowd), "no watcher is refused"
            self.check_refusal("watchers", len(crowd) + 1, WATCHERS_MAX)
            value = self.new_value(20)
            self.ask_once("PUT", "/keys/" + WATCHED[0], value).expect(201, 204)
            readers[0].expect_change(WATCHED[0], value)
            for member in crowd:
                member.read_until(lambda: value in member.received)
            missed = sum(value not in member.received for member in crowd)
            assert not missed, f"{missed} of {len(crowd)} watchers miss a small change"
            # The youngest reader takes the place of a few others.
            for member in list(crowd)[-8:]:
                crowd.remove(member)
            readers.append(add_reader())
            self.send_large_changes(readers)
            time.sleep(STALL_SECONDS)
            self.send_large_changes(readers)
            left = self.case.metric("watchers", self.node) - len(readers)
            self.case.say(f"{left} of {len(crowd)} stalled watchers are still connected")
        self.check_recovery()

    def send_large_changes(self, readers):
        for key in WATCHED:
            value = self.new_value(LARGE_BYTES)
            self.ask("PUT", "/keys/" + key, value).expect(201, 204)
            for reader in readers:
                reader.expect_change(key, value)

    def fill_under_crowd(self):
        """Keys come first: they reach their share, at the cost of watchers and waiters."""
        dropped = collections.Counter()

        def drop(crowd, member, what):
            if not dropped:
                self.expect_short_memory("the first client is dropped")
            dropped[what] += 1
            crowd.remove(member)

        def look():
            for member in watchers.read():
                if member.is_closed:
                    drop(watchers, member, "watchers disconnected")
            for member in waiters.read():
                if not (member.received or member.is_closed):
                    continue
                outcome = member.outcome()
                # A cache may evict the awaited key.
                assert outcome[:3] in ("304", "503", *["404"] * self.case.is_cache), \
                    f"a waiter gets {outcome}"
                if outcome in ("404", NO_CONNECTION) or \
                        time.monotonic() - member.since >= WAIT_SECONDS:
                    waiters.remove(member)
                else:
                    drop(waiters, member, f"waiters answered early with {outcome}")

        with Crowd(self.node) as watchers, Crowd(self.node) as waiters:
            # Either kind alone could take all the room.
            self.gather_watchers(watchers, 100)
            self.gather_waiters(waiters)
            self.gather_watchers(watchers)
            self.case.say(f"the fill begins with {len(watchers)} watchers, {len(waiters)} waiters")
            with repeating([look], 0.05):
                self.case.fill()
            self.case.say(describe(dropped) or "no client is dropped")
        self.check_recovery()

    def create_download(self):
        self.ask("PUT", DOWNLOAD, bytes(DOWNLOAD_BYTES)).expect(201, 204)

    def download(self):
        assert self.ask("GET", DOWNLOAD).expect(200).body == bytes(DOWNLOAD_BYTES)

    def stalled_downloads(self):
        self.hold_downloads(is_reading=False)

    def slow_downloads(self):
        """These make progress, so the server cannot reset them as stalled."""
        self.hold_downloads(is_reading=True)

    def closing_downloads(self):
        """A socket that the server has closed keeps its unsent bytes."""
        self.hold_downloads(is_reading=False, headers={"Connection": "close"})

    def hold_downloads(self, is_reading, headers=None):
        """The server may refuse or reset any of the downloads. They begin one after the other,
        because load shedding would refuse half of a burst."""
        with Crowd(self.node) as crowd:
            def pause(seconds):
                end = time.monotonic() + seconds
                while time.monotonic() < end:
                    time.sleep(0.1)
                    if is_reading:
                        crowd.read()

            while len(crowd) < DOWNLOADS:
                self.node.check_alive()
                crowd.add(DOWNLOAD, headers).wait_for_input(0.1)
                if len(crowd) % 20 == 0:
                    pause(0.1)
            pause(STALL_SECONDS)
            self.ask("PUT", AWAITED, b"meanwhile").expect(201, 204)
            # With ample memory, stalled downloads may keep --flight-bytes-max until their timeout.
            if not is_reading and self.case.limit < 1024 * MIB:
                self.download()
            crowd.read()
            statuses = collections.Counter(
                member.outcome() if member.status() == "503" else member.status()
                for member in crowd)
            self.case.say("the downloads began with " + describe(statuses))
            assert "200" in statuses, "no download is admitted"
            assert all(re.match("200|503|closed|no response", status) for status in statuses)
        self.check_recovery()
        self.download()
