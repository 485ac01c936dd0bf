# SPDX-License-Identifier: MIT
"""Promise: with the manual's lines, an Express app and a Django app keep their sessions and fail no
request, while the leader is killed and during a rolling restart.
Tier: three real nodes, from adapters.py."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import urllib.request
from collections.abc import Iterator

from failures import PATIENCE_SECONDS, expect_equal, wait_for
from nodes import ADMIN, Node, Site, next_address
from preloads import TOP

HERE = pathlib.Path(__file__).parent
PYTHON = os.environ.get("PYTHON", sys.executable)
APPS = ("express-session", "node", "express-app.mjs"), ("Django", PYTHON, "django_app.py")
USERS = 3  # of each app
NOBODY = [None, None]


def manual_lines(heading: str) -> str:
    page = (TOP / "docs/use/CLIENTS.md").read_text()
    lines = re.search(rf"\n### {heading}\n.*?```\w+\n(.*?)```", page, re.DOTALL)[1]
    assert lines.count("\n") <= 5, f"{heading} needs more than 5 lines"
    return lines


@contextlib.contextmanager
def serve_app(heading: str, interpreter: str, file: str, env: dict[str, str]) -> Iterator[str]:
    """Yields the URL. Express saves a session after it has sent the status, so its log counts."""
    source, log = pathlib.Path(file), pathlib.Path(file + ".log")
    source.write_text(re.sub(r".* MANUAL\n", manual_lines(heading), (HERE / file).read_text()))
    with log.open("w") as errors, subprocess.Popen(
            [interpreter, source], env=env, stdout=subprocess.PIPE, stderr=errors) as process:
        try:
            yield f"http://127.0.0.1:{int(process.stdout.readline())}"
        finally:
            process.kill()
            assert not log.read_text(), f"{file} says: {log.read_text()}"


class Session:
    """Keeps its cookie after the logout, to see that the store has forgotten the session."""

    def __init__(self, url: str, user: str) -> None:
        self.url, self.user, self.cookie, self.visits = url, user, "", 0
        self.opener = urllib.request.OpenerDirector()
        self.opener.add_handler(urllib.request.HTTPHandler())
        self.ask(f"login?user={user}", [user, 0])

    def ask(self, action: str, wanted: list) -> None:
        request = urllib.request.Request(f"{self.url}/{action}", headers={"Cookie": self.cookie})
        with self.opener.open(request, timeout=PATIENCE_SECONDS) as reply:
            expect_equal(reply.status, 200)
            expect_equal(json.load(reply), wanted)
            self.cookie = self.cookie or reply.headers["Set-Cookie"].partition(";")[0]

    def visit(self) -> None:
        self.visits += 1
        for action in "write", "read":
            self.ask(action, [self.user, self.visits])

    def log_out(self) -> None:
        for action in "logout", "read":
            self.ask(action, NOBODY)


class User(threading.Thread):
    """Uses one lasting session and many short ones, without a pause."""

    def __init__(self, url: str) -> None:
        super().__init__(daemon=True)
        self.url, self.rounds, self.is_stopping = url, 0, False
        self.start()

    def run(self) -> None:
        lasting = Session(self.url, self.name)
        while not self.is_stopping:
            short = Session(self.url, f"{self.name}-{self.rounds}")
            lasting.visit()
            short.visit()
            short.log_out()
            self.rounds += 1

    def stop(self) -> None:
        self.is_stopping = True
        self.join()


def await_progress(users: list[User]) -> None:
    goals = {user: user.rounds + 2 for user in users}
    wait_for("all users go on", lambda: all(user.rounds >= goals[user] for user in users))


def leader_first(nodes: dict[str, Node]) -> list[Node]:
    ready = [node.wait_for_event("serving").wait_until_ready() for node in nodes.values()]
    leader = wait_for("a node is the leader",
                      lambda: nodes.get(ready[0].ask("GET", "/cluster").json().get("leader")))
    return sorted(ready, key=lambda node: node is not leader)


def keep_sessions(program: str) -> None:
    with Site(program) as site, contextlib.ExitStack() as stack:
        peers = [next_address() for _ in range(3)]
        nodes = {peer: site.node(peer, "--peers", ",".join(peers), "--peer-address", peer).start()
                 for peer in peers}
        order = leader_first(nodes)
        env = site.env | {"ARYAVARTH_SERVER": ",".join(node.url for node in order),
                          "ARYAVARTH_TOKEN": ADMIN, "NODE_NO_WARNINGS": "1"}
        urls = [stack.enter_context(serve_app(*app, env)) for app in APPS]
        users = [User(url) for url in urls * USERS]
        for user in users:
            stack.callback(user.stop)
        await_progress(users)
        assert all(order[0].list(f"prefix={prefix}") for prefix in ("sessions/", "django/"))

        leader = leader_first(nodes)[0]
        leader.kill()
        await_progress(users)
        leader.serve().wait_until_ready()

        # The clients move on in this order, so each restart hits the node that they use.
        for node in order[1:] + order[:1]:
            node.stop()
            node.serve().wait_until_ready()
            await_progress(users)
