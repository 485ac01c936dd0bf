# SPDX-License-Identifier: MIT
"""A server in a container, and requests to a server that may be overloaded or down."""
import contextlib
import subprocess
import time

from client import Client, Closed, CutOff, Request
from failures import PATIENCE_SECONDS, check_threads
from nodes import ADMIN, HOST, Node, next_address

MIB = 1 << 20
FULL = "507 memory-full"
# As in docker/kubernetes.yaml.
PROBE_TIMEOUT_SECONDS = 5


class Contained(Node):
    def __init__(self, site, name, container, *options):
        super().__init__(site, name, *options)
        self.container = container
        self.probe_address = next_address()
        self.probed = None  # the process that must answer probes
        self.slowest_probe = 0
        self.peak = 0, 0  # of Container.unreclaimable()
        self.peak_with_kernel = 0  # of their sum and Container.kernel_bytes()

    def command_line(self):
        """Without the options by which other tests depart from the defaults."""
        return self.container.wrap(
            self.program, "serve", "--dir", self.dir, "--listen", self.address, "--tokens",
            self.site.tokens, "--probe-listen", self.probe_address, *self.options)

    def start(self):
        self.probed = super().start().wait_for_event("listening_for_probes").process
        return self

    def end(self, how):
        self.probed = None
        try:
            super().end(how)
        finally:
            assert not self.container.oom_kills(), f"{self.name} is killed for lack of memory"

    def probe(self):
        """With curl, because a thread of this busy process could itself be seconds late."""
        process = self.probed
        if not process:
            return
        done = subprocess.run(
            ["curl", "-qfsSo/dev/null", f"-m{PROBE_TIMEOUT_SECONDS}", "-w%{time_total}",
             f"http://{self.probe_address}/livez"], env=self.site.env, capture_output=True)
        if self.probed is process:
            assert done.returncode == 0, f"/livez of {self.name} fails: {done.stderr.decode()}"
            self.slowest_probe = max(self.slowest_probe, float(done.stdout))

    def sample(self):
        use = self.container.unreclaimable()
        self.peak = max(self.peak, use, key=sum)
        self.peak_with_kernel = max(self.peak_with_kernel, sum(use) + self.container.kernel_bytes())


class Refused(Exception):
    """The request has failed in a way that is allowed. A write has changed nothing."""


class Unknown(Refused):
    """As Refused, but a write may have been stored, or may still be."""


class Caller:
    """One connection at a time, to a random one of NODES."""

    def __init__(self, nodes, random, token=ADMIN):
        self.nodes, self.random, self.token = nodes, random, token
        self.node, self.client = None, Client(0, HOST, PATIENCE_SECONDS)

    def close(self):
        self.client.close()

    @contextlib.contextmanager
    def connected(self):
        failure = Refused
        try:
            if not self.client.socket:
                self.node = self.random.choice(self.nodes)
                self.client.address = self.node.client.address
                self.client.tls = self.node.client.tls
                self.client.open()
            failure = Unknown
            yield
        except (OSError, Closed, CutOff) as error:
            self.close()
            assert not isinstance(error, TimeoutError), f"{self.node.name} does not respond"
            raise failure("no connection" if failure is Refused else "connection lost") from error

    def request(self, method, target, body, headers):
        return Request(method, target, self.node.fields(headers, self.token).items(), body)

    def ask(self, method, target, body=None, headers=None):
        with self.connected():
            answer = self.client.send(self.request(method, target, body, headers))
        # Without the JWT, which would fill the message of a failure.
        request = Request(method, target, (headers or {}).items())
        reply = self.node.checked(request, answer.status, answer.fields, answer.body)
        if reply.status in (429, 503):
            raise Refused(reply.outcome())
        if reply.outcome() == "500 outcome-unknown":
            raise Unknown(reply.outcome())
        return reply

    def send(self, method, target, body=None, headers=None):
        with self.connected():
            self.client.socket.sendall(self.request(method, target, body, headers).bytes())

    def abandon(self, *request):
        """Sends a request, reads nothing for a second, and leaves."""
        self.send(*request)
        time.sleep(1)
        self.close()


def retry(what, attempt):
    end = time.monotonic() + PATIENCE_SECONDS
    while True:
        check_threads()
        try:
            return attempt()
        except Refused as refusal:
            assert time.monotonic() < end, f"{what} never succeeds: {refusal}"
        time.sleep(0.1)
