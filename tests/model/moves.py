#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Moves a prefix to and fro between two servers while clients write and read below it, and while
servers and the command are killed.

    moves.py PROGRAM HOST MOVES [SEED]

Each client has a key of its own, and writes rising numbers. So it knows what a read may return: at
least the last number that was acknowledged or read, and at most the last one that was sent."""
import collections
import http.client
import os
import random
import subprocess
import sys
import tempfile
import threading
import time

CLIENTS = 4
VALUES = 3000
PORTS = (7081, 7082)


class Servers:
    def __init__(self, program, host, folder):
        self.program, self.host, self.folder = program, host, folder
        self.processes = {}
        for port in PORTS:
            self.start(port)

    def url(self, port):
        return "http://%s:%d" % (self.host, port)

    def start(self, port):
        with open("%s/log%d" % (self.folder, port), "a") as log:
            self.processes[port] = subprocess.Popen(
                [self.program, "serve", "--dir", "%s/%d" % (self.folder, port), "--listen",
                 "%s:%d" % (self.host, port), "--threads", "1"], stderr=log,
                stdout=subprocess.DEVNULL)
        while self.ask(port, "GET", "/readyz")[0] != 200:
            if self.processes[port].poll() is not None:
                sys.exit("server %d has ended; see %s" % (port, self.folder))
            time.sleep(0.05)

    def kill(self, port):
        self.processes[port].kill()
        self.processes[port].wait()

    def ask(self, port, method, path, body=None):
        """Returns status and body; status 0: there was no reply."""
        connection = http.client.HTTPConnection(self.host, port, timeout=30)
        try:
            connection.request(method, path, body)
            reply = connection.getresponse()
            return reply.status, reply.read()
        except (OSError, http.client.HTTPException):
            return 0, b""
        finally:
            connection.close()


class Client(threading.Thread):
    def __init__(self, number, servers, seed):
        super().__init__(daemon=True)
        self.path = "/keys/p/client%d" % number
        self.servers, self.random = servers, random.Random(seed * 100 + number)
        self.known = self.sent = 0
        self.counts = collections.Counter()
        self.is_over = False
        self.wrong = None

    def run(self):
        while not self.is_over and not self.wrong:
            port = self.random.choice(PORTS)
            if self.random.random() < 0.5:
                self.sent += 1
                status, _ = self.servers.ask(port, "PUT", self.path, str(self.sent))
                if status in (201, 204):
                    self.known = self.sent
            else:
                status, body = self.servers.ask(port, "GET", self.path)
                if status in (200, 404):
                    self.take(port, int(body) if status == 200 else 0)
            self.counts[status] += 1

    def take(self, port, value):
        if not self.known <= value <= self.sent:
            self.wrong = "%s at %d is %d, but %d to %d are possible" % (
                self.path, port, value, self.known, self.sent)
        self.known = value


def move(servers, prefix, source, target):
    """Begins the command."""
    return subprocess.Popen(
        [servers.program, "move", prefix, "--server", servers.url(source), "--to",
         servers.url(target)], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)


def disturb(servers, source, target, chance):
    """Moves the prefix. Sometimes the command or a server is killed meanwhile."""
    command = move(servers, "p/", source, target)
    victim = chance.choice([None, "command", source, target])
    time.sleep(chance.random() * 0.5 if victim else 0)
    if victim == "command":
        command.kill()
    elif victim:
        servers.kill(victim)
        servers.start(victim)
    command.communicate()


def run(servers, moves, seed):
    chance = random.Random(seed)
    lines = b"".join(b'{"cmd":"Set","key":"p/%d","value":"%s"}\n' % (i, b"x" * 100)
                     for i in range(VALUES))
    if servers.ask(PORTS[0], "POST", "/changes", lines)[0] != 200:
        sys.exit("the first server takes no lines")
    # From now on, the second server knows that the first one has all other keys.
    if move(servers, "other/", *PORTS).wait() != 0:
        sys.exit("the second server gets no prefix")
    clients = [Client(i, servers, seed) for i in range(CLIENTS)]
    for client in clients:
        client.start()
    source, target = PORTS
    for _ in range(moves):
        disturb(servers, source, target, chance)
        # Somebody runs it again, until it has done its work.
        for _ in range(20):
            command = move(servers, "p/", source, target)
            said = command.communicate()[1]
            if command.returncode == 0:
                break
        else:
            sys.exit("FAILED: the move does not end: " + said)
        source, target = target, source
        if any(client.wrong for client in clients):
            break
    for client in clients:
        client.is_over = True
    for client in clients:
        client.join()
    return clients, source


def main():
    program, host, moves = os.path.abspath(sys.argv[1]), sys.argv[2], int(sys.argv[3])
    seed = int(sys.argv[4]) if len(sys.argv) > 4 else random.SystemRandom().randrange(10**9)
    print("seed %d" % seed, flush=True)
    with tempfile.TemporaryDirectory() as folder:
        servers = Servers(program, host, folder)
        try:
            clients, owner = run(servers, moves, seed)
            wrong = [client.wrong for client in clients if client.wrong]
            for client in clients:
                status, body = servers.ask(owner, "GET", client.path)
                if status == 200:
                    client.take(owner, int(body))
                wrong += [client.wrong] if client.wrong else []
            found = int(servers.ask(owner, "GET", "/keys?count&prefix=p/")[1].strip(b'{"count:}\n'))
            expected = VALUES + sum(client.known > 0 for client in clients)
            if found != expected:
                wrong.append("there are %d keys, and not %d" % (found, expected))
        finally:
            for port in PORTS:
                servers.kill(port)
    counts = sum((client.counts for client in clients), collections.Counter())
    print("%d moves; replies by status: %s" % (moves, dict(sorted(counts.items()))))
    for text in wrong:
        print("FAILED: " + text)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
