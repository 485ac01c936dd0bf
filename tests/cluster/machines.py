# SPDX-License-Identifier: MIT
"""The servers of a cluster, each on a machine of its own."""
import glob
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import time

from network import command_in, enter, in_thread

sys.path.append(os.path.join(os.path.dirname(__file__), "../lib"))
from preloads import link_preload  # noqa: E402

HTTP_PORT = 8080
PEER_PORT = 7070
END_BYTES = 256 * 1024


def link_faults(program, folder):
    """The libraries with which a server has a slow disk or a wrong clock; see their sources."""
    return [link_preload(name, program, folder) for name in ("slow_sync", "wrong_clock")]


class Machine:
    """One server, with its directory DIR/NUMBER. What it says goes to DIR/NUMBER.log.
    MEMBERS: its cluster has only so many of the network's machines; with 0, it is a single server.
    IS_PUBLIC: the other machines can send it requests too."""

    def __init__(self, program, folder, network, number, options, libraries, members=None,
                 is_public=False):
        self.number = number
        self.namespace = network.machines[number]
        self.dir = os.path.join(folder, str(number))
        self.log = self.dir + ".log"
        self.peer_address = f"{network.addresses[number]}:{PEER_PORT}"
        self.url = f"http://{network.addresses[number] if is_public else '127.0.0.1'}:{HTTP_PORT}"
        peers = ",".join(f"{address}:{PEER_PORT}" for address in network.addresses[:members])
        listen = [f"0.0.0.0:{HTTP_PORT}", "--insecure"] if is_public else [str(HTTP_PORT)]
        self.program = program
        self.words = ["serve", "--dir", self.dir, "--listen", *listen, *options]
        if peers:
            self.words += ["--peers", peers, "--peer-address", self.peer_address,
                           "--peer-key", os.path.join(folder, "key")]
        self.process = None
        self.ends_by = None  # the signal
        self.set_clock(0)
        self.set_sync_delay(0)
        self.environment = {
            **os.environ, "LD_PRELOAD": " ".join(libraries),
            "SLOW_SYNC_FILE": self.dir + ".sync", "WRONG_CLOCK_FILE": self.dir + ".clock"}

    def write_setting(self, name, text):
        """The server may read it at any time."""
        path = f"{self.dir}.{name}"
        with open(path + ".new", "w", encoding="ascii") as file:
            file.write(text)
        os.rename(path + ".new", path)

    def set_clock(self, ahead_seconds):
        self.write_setting("clock", f"{ahead_seconds:+d}\n")

    def set_sync_delay(self, milliseconds):
        self.write_setting("sync", f"{milliseconds}\n")

    def start(self):
        command = command_in(self.namespace, self.program, *self.words)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, pass_fds=[self.namespace], stderr=log,
                                            stdout=log, stdin=subprocess.DEVNULL,
                                            env=self.environment)

    def damage(self, chance):
        """Changes a letter in the logs, but not at their end: what was written in the last moment
        before a kill may be damaged without a sign."""
        places = [(path, os.path.getsize(path) - END_BYTES)
                  for path in glob.glob(os.path.join(self.dir, "logs", "*.log"))]
        places = [(path, size) for path, size in places if size > 0]
        if not places:
            return False
        path, size = chance.choice(places)
        with open(path, "r+b") as log:
            log.seek(chance.randrange(size))
            log.write(b"~")
        return True

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def tell_to_end(self, how):
        """Sends signal HOW, unless the server has ended by itself."""
        self.ends_by = how if self.process.poll() is None else None
        if self.ends_by:
            self.process.send_signal(how)

    def wait_for_end(self, seconds=30):
        """None, or what was wrong with the end."""
        try:
            status = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.send_signal(signal.SIGABRT)
            self.process.wait()
            return f"machine {self.number} did not end within {seconds} s"
        # SIGTERM may come before the program has prepared for it.
        if self.ends_by and status in (0, -self.ends_by):
            return None
        return f"machine {self.number} ended with {status}: see {self.log}"

    def end(self, how):
        self.tell_to_end(how)
        return self.wait_for_end()

    def ask(self, target, seconds=5, method="GET", body=None, fields=None):
        """The status, fields and body of a reply; status 0: there is none."""
        def work():
            enter(self.namespace)
            connection = http.client.HTTPConnection("127.0.0.1", HTTP_PORT, timeout=seconds)
            try:
                connection.request(method, target, body, fields or {})
                reply = connection.getresponse()
                return reply.status, reply.headers, reply.read()
            except (OSError, http.client.HTTPException) as error:
                return 0, {}, str(error).encode()
            finally:
                connection.close()
        return in_thread(work)

    def is_ready(self):
        return self.ask("/readyz", 1)[0] == 200

    def leads(self):
        """As far as its own messages tell."""
        return self.said(r" this=(\w+)")[-1:] == ["true"]

    def said(self, pattern):
        """The places in its messages that match PATTERN."""
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return re.findall(pattern, log.read())

    def present_lines(self):
        """The newest line of each key in its files, which no server has open."""
        newest = {}
        for path in glob.glob(os.path.join(self.dir, "logs", "*")):
            with open(path, "rb") as log:
                for line in log:
                    if re.match(rb'{"seq":\d+,"time":\d+,"cmd":"(Set|Rm|Expire)"', line):
                        record = json.loads(line)
                        if record["seq"] >= newest.get(record["key"], (0,))[0]:
                            newest[record["key"]] = (record["seq"], line)
        return {key: line for key, (_, line) in newest.items()}


def wait_until(is_so, seconds):
    end = time.monotonic() + seconds
    while not is_so():
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True
