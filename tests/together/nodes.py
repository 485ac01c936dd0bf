# SPDX-License-Identifier: MIT
"""Real servers for the tests in this folder. Every reply is checked against the API description."""
import hashlib
import http.client
import json
import os
import shutil
import subprocess
import time

import jwt_sign
from client import Client, Request
from description import Description
from exchanges import Exchange
from preloads import link_preload

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
# ARYAVARTH_ONE_IN, which the scripts pass by another name, because servers read such variables.
ONE_IN = int(os.environ.get("ONE_IN", "1"))
# Only a test that fails waits so long.
PATIENCE_SECONDS = 120
# The tokens. LIMITED may write the keys below PREFIX, which the key with the places begins with.
# GETTER may only get those keys.
ADMIN, LIMITED, GETTER, PREFIX = "admin", "limited", "getter", "a"
PLACES_KEY = "aryavarth:places"
# So high that the speed of a test decides nothing.
USER_RATES = ("--user-writes", "100000", "--user-streams", "1000")
# The name of the identity provider in the token file.
ISSUER = "app"

with open(os.path.join(TOP, "openapi", "aryavarth.json"), encoding="utf-8") as described:
    DESCRIPTION = Description(json.load(described))


def json_lines(changes):
    return "".join(json.dumps(change) + "\n" for change in changes).encode()


def crc32c(text: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in text:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 * (crc & 1))
    return crc ^ 0xFFFFFFFF


def log_line(**fields):
    """A line as a backup has it, with its CRC-32C."""
    text = json.dumps(fields, separators=(",", ":"))[:-1].encode()
    return text + b',"crc":"%08x"}\n' % crc32c(text)


def token_line(name: str, permission: str, rest: str) -> str:
    """The token is its NAME. REST has the prefix and the limits."""
    return f"{name} {permission} {hashlib.sha256(name.encode()).hexdigest()} {rest}\n"


def wait_for(what, is_done):
    end = time.monotonic() + PATIENCE_SECONDS
    while not is_done():
        assert time.monotonic() < end, f"waited in vain until {what}"
        time.sleep(0.005)


class Reply(Exchange):
    def json(self):
        return json.loads(self.body)

    def lines(self):
        return [json.loads(line) for line in self.body.splitlines() if line]

    def revision(self):
        return int(self.field("ETag").strip('"'))

    def outcome(self):
        """The status, with the name of the problem if there is one."""
        if self.body and self.field("Content-Type") == "application/problem+json":
            return f"{self.status} {self.json()['type'].rpartition('/')[2]}"
        return str(self.status)

    def expect(self, *outcomes):
        """Each of OUTCOMES is a status, or a text as outcome() returns it."""
        assert self.status in outcomes or self.outcome() in outcomes, \
            f"{self} gives {self.status} {self.body[:400]}, not {outcomes}"
        return self


class Site:
    """The nodes of one test. They have the same tokens and clock, and ports at HOST."""

    def __init__(self, program, host, folder):
        self.program, self.host, self.folder = program, host, folder
        self.nodes = []
        self.port = 7000
        self.env = dict(os.environ)
        self.clock_offset = 0
        self.has_jwts = os.environ["HAS_JWTS"] == "yes"
        self.save(ISSUER + ".jwks", jwt_sign.jwks().encode())
        self.set_tokens("")

    def set_tokens(self, more_lines: str, name: str = "tokens") -> None:
        """For the nodes that start from here on."""
        self.tokens = self.save(name, "".join([
            token_line(ADMIN, "admin", ""), token_line(LIMITED, "write", PREFIX),
            token_line(GETTER, "get", PREFIX), f"{jwt_sign.ISSUER_LINE}\n" * self.has_jwts,
            more_lines]).encode())

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        for node in self.nodes:
            if error is not None:
                print(f"node {node.name} said:", *node.messages().splitlines()[-15:], sep="\n")
            node.kill()

    def save(self, name, content):
        path = os.path.join(self.folder, name)
        with open(path + ".new", "wb") as file:
            file.write(content)
        os.replace(path + ".new", path)
        return path

    def next_address(self):
        self.port += 1
        return f"{self.host}:{self.port}"

    def node(self, name, *options):
        self.nodes.append(Node(self, name, options))
        return self.nodes[-1]

    def control_clock(self):
        """From here on, programs start with the clock of step_clock()."""
        self.env.update(LD_PRELOAD=link_preload("wrong_clock", self.program, self.folder),
                        WRONG_CLOCK_FILE=self.save("clock", b"0"))

    def step_clock(self, seconds):
        self.clock_offset += seconds
        self.save("clock", b"%d" % self.clock_offset)

    def now(self):
        return time.time() + self.clock_offset

    def run(self, *words):
        """Runs a command of the program, which must succeed."""
        done = subprocess.run([self.program, *words], env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=PATIENCE_SECONDS)
        assert done.returncode == 0, f"aryavarth {' '.join(words)}: {done.stderr.decode()}"
        return done


class Node:
    def __init__(self, site, name, options):
        self.site, self.name, self.options = site, name, options
        self.address = site.next_address()
        self.admin_url = f"http://x:{ADMIN}@{self.address}"
        self.dir = os.path.join(site.folder, name)
        self.process = None
        self.env = {}  # besides the variables of the site
        self.client = Client(site.port, site.host, PATIENCE_SECONDS)

    def start(self, *more_options):
        """Returns when the store is open."""
        self.client.close()
        with open(self.dir + ".messages", "wb") as messages:
            self.process = subprocess.Popen(
                [self.site.program, "serve", "--dir", self.dir, "--listen", self.address,
                 "--tokens", self.site.tokens, "--threads", "1", "--idle-timeout-ms", "1h",
                 *USER_RATES, *self.options, *more_options],
                env={**self.site.env, **self.env}, stdin=subprocess.DEVNULL, stderr=messages)
        return self

    def wait_for_event(self, event):
        def has_come():
            assert self.process.poll() is None, f"node {self.name} has ended"
            return f"event={event} " in self.messages()

        wait_for(f"{self.name} reports {event}", has_come)
        return self

    def serve(self):
        return self.start().wait_for_event("serving")

    def wait_until_ready(self):
        wait_for(f"{self.name} is ready", lambda: self.ask("GET", "/readyz").status == 200)
        return self

    def messages(self):
        with open(self.dir + ".messages", errors="replace") as file:
            return file.read()

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE_SECONDS) == 0, f"node {self.name} does not end well"

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.dir)

    def send(self, method, target, body=None, headers=None, token=ADMIN):
        """Returns the connection. A list as BODY has the chunks of a chunked body."""
        connection = http.client.HTTPConnection(self.address, timeout=PATIENCE_SECONDS)
        try:
            connection.request(method, target, iter(body) if isinstance(body, list) else body,
                               {"Authorization": "Bearer " + token, **(headers or {})})
        except (BrokenPipeError, ConnectionResetError):
            pass  # a refusal may come before all of the body is sent
        return connection

    def ask(self, method, target, body=None, headers=None, token=ADMIN):
        """Keeps its connection, unless the body is chunked. That is much faster than send()."""
        if isinstance(body, list):
            return receive(self.send(method, target, body, headers, token), method, target, headers)
        fields = {"Host": self.address, "Authorization": "Bearer " + token, **(headers or {})}
        answer = self.client.send(Request(method, target, fields.items(),
                                          body.encode() if isinstance(body, str) else body))
        return checked(method, target, headers, answer.status, answer.fields, answer.body)

    def revision(self):
        return self.ask("GET", "/changes?after=now").expect(200).lines()[-1]["seq"]

    def list(self, query):
        """The entries of all pages."""
        entries, rest = [], ""
        while rest is not None:
            page = self.ask("GET", f"/keys?{query}{rest}").expect(200).json()
            entries += page["keys"]
            rest = page["next"] and "&next=" + page["next"]
        return entries

    def move(self, prefix, target):
        self.site.run("move", prefix, "--server", self.admin_url, "--to", target.admin_url)


def receive(connection, method, target, headers=None):
    """Takes CONNECTION, and returns the reply to its request."""
    try:
        answer = connection.getresponse()
        return checked(method, target, headers, answer.status, answer.getheaders(), answer.read())
    finally:
        connection.close()


def checked(method, target, headers, *response):
    """RESPONSE is status, fields and body. Returns the reply, which the description must allow."""
    reply = Reply("together", method, target, list((headers or {}).items()), *response)
    findings = DESCRIPTION.check(reply)
    assert not findings, f"{reply}: {findings}"
    return reply
