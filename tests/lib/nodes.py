# SPDX-License-Identifier: MIT
"""The harness of the Python tests: real servers, and the program's commands.

    with Site(program) as site:
        node = site.node("first").serve()
        node.ask("PUT", "/keys/k", "v").expect(201)

A test fails if a response differs from the API description, a server ends by itself, a sanitizer
reports, or a thread raises an exception. python.sh sets the path for the imports."""
import contextlib
import hashlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import jwt_sign
from client import Client, Request
from description import Description
from exchanges import Exchange
from failures import PATIENCE_SECONDS, check_sanitizers, check_threads, thread_errors, wait_for
from preloads import TOP, link_preload

# This run's own loopback address, as in own_host.sh. So no other test has its ports.
HOST = "127." + ".".join(str(os.getpid() // unit % 250 + 1) for unit in (62500, 250, 1))
# No port is used twice, because its first node may still run. The range is above the ports of
# common services, and below those that the kernel assigns.
PORTS = iter(range(12001, 32768))
# ARYAVARTH_ONE_IN, which the scripts pass by another name, because servers read such variables.
ONE_IN = int(os.environ.get("ONE_IN", "1"))
# The tokens. LIMITED may write the keys below PREFIX, which the key with the places begins with.
# GETTER may only get those keys.
ADMIN, LIMITED, GETTER, PREFIX = "admin", "limited", "getter", "a"
PLACES_KEY = "aryavarth:places"
# So high that the speed of a test decides nothing.
USER_RATES = ("--user-writes", "100000", "--user-streams", "1000")
# The name of the identity provider in the token file.
ISSUER = "app"

DESCRIPTION = Description(json.loads((TOP / "openapi/aryavarth.json").read_bytes()))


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


def next_address():
    return f"{HOST}:{next(PORTS)}"


class Reply(Exchange):
    """`test` has the node's URL."""

    def __str__(self):
        return f"{super().__str__()} at {self.test} gives {self.status} {self.body[:400]}"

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

    def check(self) -> "Reply":
        findings = DESCRIPTION.check(self)
        assert not findings, f"{self}: {findings}"
        return self

    def expect(self, *outcomes):
        """Each of OUTCOMES is a status, or a text as outcome() returns it."""
        assert self.status in outcomes or self.outcome() in outcomes, f"{self}, not {outcomes}"
        return self


class Site:
    """The nodes of one test. They have the same folder, tokens and clock."""
    is_checked = True  # whether responses are checked, which is too slow for a load generator
    keeps_files = False  # after a failure

    def __init__(self, program, has_tokens=True):
        self.program = os.path.abspath(program)
        self.folder = tempfile.mkdtemp(prefix="aryavarth-site.")
        self.nodes = []
        # The settings of whoever runs the tests are not part of them.
        self.env = {name: value for name, value in os.environ.items()
                    if not name.startswith("ARYAVARTH_")} | {"no_proxy": "*"}
        self.clock_offset = 0
        self.tokens = None  # the path of the token file
        if has_tokens:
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
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        thread_errors.clear()
        return self

    def __exit__(self, kind, error, trace):
        has_failed = True
        try:
            # The stack kills the other nodes even if one fails its checks.
            with contextlib.ExitStack() as stack:
                for node in self.nodes:
                    stack.callback(node.kill)
            if error is None:
                check_threads()
                has_failed = False
        finally:
            for node in self.nodes * has_failed:
                print(f"node {node.name} said:", *node.messages().splitlines()[-15:], sep="\n")
            if has_failed and self.keeps_files:
                print(f"{self.folder} has the files of this run", flush=True)
            else:
                shutil.rmtree(self.folder)

    def save(self, name, content):
        path = os.path.join(self.folder, name)
        with open(path + ".new", "wb") as file:
            file.write(content)
        os.replace(path + ".new", path)
        return path

    def node(self, name, *options):
        return Node(self, name, *options)

    def control_clock(self):
        """From here on, programs start with the clock of step_clock()."""
        self.env.update(LD_PRELOAD=link_preload("wrong_clock", self.program, self.folder),
                        WRONG_CLOCK_FILE=self.save("clock", b"0"))

    def step_clock(self, seconds):
        self.clock_offset += seconds
        self.save("clock", b"%d" % self.clock_offset)

    def now(self):
        return time.time() + self.clock_offset

    def run(self, *words, statuses=(0,), stdin=b"", program=None):
        """Runs a command of the program, which must exit with one of STATUSES. In the result,
        `stdout` is bytes, `stderr` is text, and `said` describes the run."""
        done = subprocess.run([program or self.program, *words], env=self.env, input=stdin,
                              capture_output=True, timeout=2 * PATIENCE_SECONDS)
        done.stderr = done.stderr.decode(errors="replace")
        command = f"aryavarth {' '.join(words)}"
        done.said = (f"{command} exits with {done.returncode}\n"
                     f"{done.stdout[-1500:].decode(errors='replace')}{done.stderr[-1500:]}")
        check_sanitizers(command, done.stderr)
        assert done.returncode in statuses, f"expected one of {statuses}, but {done.said}"
        return done


class Node:
    """A server. A change of `program`, `options`, `env` or `port` counts from the next start."""

    def __init__(self, site, name, *options):
        self.site, self.name, self.program, self.options = site, name, site.program, options
        self.env = {}  # besides the variables of the site
        self.port = next(PORTS)
        self.dir = os.path.join(site.folder, name)
        self.client = Client(self.port, HOST, PATIENCE_SECONDS)
        self.process = None
        self.is_up = False  # whether the test has started the node, and not ended it
        self.log = site.save(name + ".messages", b"")
        self.log_offset = 0  # of the last start
        site.nodes.append(self)

    @property
    def address(self):
        return f"{HOST}:{self.port}"

    @property
    def url(self):
        return f"{'https' if self.client.tls else 'http'}://{self.address}"

    @property
    def admin_url(self):
        return self.url.replace("//", f"//x:{ADMIN}@")

    def command_line(self):
        tokens = ("--tokens", self.site.tokens, *USER_RATES) if self.site.tokens else ()
        return [self.program, "serve", "--dir", self.dir, "--listen", self.address, *tokens,
                "--threads", "1", "--idle-timeout-ms", "1h", *self.options]

    def start(self, *more_options):
        """Does not wait for the server; serve() does."""
        assert not self.is_up, f"node {self.name} is started twice"
        self.client.close()
        self.client.address = HOST, self.port
        with open(self.log, "ab") as log:
            self.log_offset = log.tell()
            self.process = subprocess.Popen(
                [*self.command_line(), *more_options], env=self.site.env | self.env,
                stdin=subprocess.DEVNULL, stderr=log)
        self.is_up = True
        return self

    def check_alive(self):
        assert self.process.poll() is None, \
            f"node {self.name} has ended with {self.process.returncode}"

    def wait_for_event(self, event):
        def has_come():
            self.check_alive()
            return f"event={event} " in self.messages()

        wait_for(f"{self.name} reports {event}", has_come)
        return self

    def serve(self):
        return self.start().wait_for_event("serving")

    def wait_until_ready(self):
        wait_for(f"{self.name} is ready", lambda: self.ask("GET", "/readyz").status == 200)
        return self

    def messages(self):
        """The log messages since the last start."""
        with open(self.log, "rb") as log:
            log.seek(self.log_offset)
            return log.read().decode(errors="replace")

    def end(self, how):
        """Sends the signal HOW, unless the test has ended the node already."""
        if not self.is_up:
            return
        self.is_up = False
        was_alive = self.process.poll() is None
        self.process.send_signal(how)
        try:
            status = self.process.wait(PATIENCE_SECONDS)
        finally:
            self.process.kill()
        check_sanitizers(f"node {self.name}", self.messages())
        assert was_alive, f"node {self.name} has ended by itself, with {status}"
        assert how == signal.SIGKILL or status == 0, f"node {self.name} stops with {status}"

    def kill(self):
        self.end(signal.SIGKILL)

    def stop(self):
        assert self.is_up, f"node {self.name} is not running"
        self.end(signal.SIGTERM)

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.dir)

    def fields(self, headers, token):
        bearer = {"Authorization": "Bearer " + token} if self.site.tokens else {}
        return {"Host": self.address, **bearer, **(headers or {})}

    def send(self, method, target, body=None, headers=None, token=ADMIN):
        """Sends a request on a new connection. A list as BODY has the chunks of a chunked body."""
        return Pending(self, method, target, body, self.fields(headers, token))

    def ask(self, method, target, body=None, headers=None, token=ADMIN):
        """Keeps its connection, unless the body is chunked. That is much faster than send(), but
        only for one thread at a time."""
        if isinstance(body, list):
            return self.send(method, target, body, headers, token).receive()
        return self.exchange(Request(method, target, self.fields(headers, token).items(),
                                     body.encode() if isinstance(body, str) else body))

    def exchange(self, request):
        answer = self.client.send(request)
        return self.checked(request, answer.status, answer.fields, answer.body)

    def checked(self, request, status, fields, body):
        """Returns the reply, which the API description must allow."""
        reply = Reply(self.url, request.method, request.target, request.fields, status, fields,
                      body)
        return reply.check() if self.site.is_checked else reply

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


class Pending(http.client.HTTPConnection):
    """A connection whose request is sent, and whose response is not yet read."""

    def __init__(self, node, method, target, body, fields):
        super().__init__(node.address, timeout=PATIENCE_SECONDS)
        self.node, self.sent = node, Request(method, target, fields.items())
        # A refusal may come before all of the body is sent.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self.request(method, target, iter(body) if isinstance(body, list) else body, fields)

    def receive(self):
        """Returns the reply, and closes the connection."""
        with contextlib.closing(self):
            answer = self.getresponse()
            return self.node.checked(self.sent, answer.status, answer.getheaders(), answer.read())
