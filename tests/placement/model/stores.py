# SPDX-License-Identifier: MIT
"""Stores for moves.py. Each has one machine or three, and a front: the address under which the
command and the other stores reach it. The front sees the steps of a move."""
import http.client
import json
import random
import re
import socket
import subprocess
import sys
import threading
import time

# What the command sends in the steps that ARCHITECTURE.md lists under "Sharding".
STEPS = {
    1: rb'"state":"here","to"',
    2: rb'"state":"copying"[^}]*"move":\d+}',
    3: rb'POST /changes\?durability',
    4: rb'"state":"copying"[^}]*"copied"',
    5: rb'"state":"away"[^}]*"copied"',
    6: rb'"state":"here","move"',
    7: rb'"state":"away"[^}]*"move":\d+}',
    8: rb'POST /changes\?move',
}
PATIENCE_SECONDS = 120


class Machine:
    def __init__(self, program, host, port, folder, more):
        self.host, self.port = host, port
        self.log = "%s/log%d" % (folder, port)
        self.command = [program, "serve", "--dir", "%s/%d" % (folder, port), "--listen",
                        "%s:%d" % (host, port), "--threads", "1"] + more
        self.start()

    def start(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stderr=log, stdout=subprocess.DEVNULL)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def connect(self, seconds=30):
        return http.client.HTTPConnection(self.host, self.port, timeout=seconds)

    def ask(self, method, path, body=None):
        """Returns status and body; status 0: there was no reply."""
        connection = self.connect()
        try:
            connection.request(method, path, body)
            reply = connection.getresponse()
            return reply.status, reply.read()
        except (OSError, http.client.HTTPException):
            return 0, b""
        finally:
            connection.close()

    def insist(self, method, path, body=None):
        """Returns the body of the first reply with status 200."""
        end = time.monotonic() + PATIENCE_SECONDS
        while True:
            status, reply = self.ask(method, path, body)
            if status == 200:
                return reply
            if self.process.poll() is not None or time.monotonic() > end:
                with open(self.log) as log:
                    sys.exit("FAILED: %s at %d: %d %s\n%s" % (
                        path, self.port, status, reply[:300], log.read()[-2000:]))
            time.sleep(0.05)


class Store:
    """The front has PORT, and the machines have the next ones. The front calls AT_STEP with the
    number of a step, and with a function that lets its request through."""

    def __init__(self, program, host, port, count, folder, at_step):
        self.url = "http://%s:%d" % (host, port)
        self.at_step = at_step
        self.peers = ["%s:%d" % (host, port + 4 + i) for i in range(count)]
        self.machines = [
            Machine(program, host, port + 1 + i, folder,
                    ["--peers", ",".join(self.peers), "--peer-address", peer] if count > 1 else [])
            for i, peer in enumerate(self.peers)]
        self.listener = socket.create_server((host, port))
        threading.Thread(target=self.accept, daemon=True).start()

    def leader(self):
        """Returns the machine that decides the writes, as soon as all are ready."""
        while True:
            for machine in self.machines:
                machine.insist("GET", "/readyz")
            if len(self.machines) == 1:
                return machine
            name = json.loads(machine.insist("GET", "/cluster"))["leader"]
            if name is not None:
                return self.machines[self.peers.index(name)]

    def accept(self):
        while True:
            client = self.listener.accept()[0]
            threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client:
            for machine in random.sample(self.machines, len(self.machines)):
                try:
                    server = socket.create_connection((machine.host, machine.port))
                except OSError:
                    continue
                with server:
                    back = threading.Thread(target=self.pump, args=(server, client, {}),
                                            daemon=True)
                    back.start()
                    self.pump(client, server, STEPS)
                    back.join()
                return

    def pump(self, source, target, steps):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            while data := source.recv(65536):
                step = next((n for n in steps if re.search(steps[n], data[:400])), None)
                if step is None:
                    target.sendall(data)
                else:
                    self.at_step(step, lambda: target.sendall(data))
        except OSError:
            pass
        for end in (source, target):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
