#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Promise: the recipes of APPS.md print what the page shows, in both languages. They keep their
promises if a session ends, a response is lost or the server is killed between their requests.

    tests/libraries/run [PROGRAM] manual.py

Each language runs the page's own blocks, and then calls their functions as this test asks. A
scripted gateway stands between that program and its node."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).parent / "both"))

from failures import PATIENCE_SECONDS, expect_equal, print_verdict, wait_for  # noqa: E402
from gateway import PATH, Gateway, after, drop, forward, lose_reply, problem  # noqa: E402
from nodes import Site  # noqa: E402
from preloads import TOP  # noqa: E402

# These follow the page's blocks. They read a call from each line, and print its outcome.
JAVASCRIPT_LOOP = """
import {createInterface} from 'node:readline'
const functions = {log_in: logIn, log_out: logOut, session, limit, deposit}
for await (const line of createInterface({input: process.stdin})) {
  const [name, ...args] = JSON.parse(line)
  console.log(JSON.stringify(await functions[name](...args).then(
    result => result ?? null, error => `raises ${error.name}`)))
}
"""
PYTHON_LOOP = """
import json, sys
for name, *args in map(json.loads, sys.stdin):
    try:
        print(json.dumps(globals()[name](*args)))
    except Exception as error:
        print(json.dumps(f"raises {type(error).__name__}"))
"""
LANGUAGES = {
    "js": ([os.environ.get("NODE", "node")], "app.mjs", JAVASCRIPT_LOOP),
    "python": ([os.environ.get("PYTHON", sys.executable), "-u"], "app.py", PYTHON_LOOP),
}
NOT_ALLOWED = problem(403, "not-allowed")


class App(contextlib.ExitStack):
    """The page's program in one language, with its own node."""

    def __init__(self, site, language):
        super().__init__()
        command, name, loop = LANGUAGES[language]
        page = (TOP / "docs/use/APPS.md").read_text()
        self.source = "".join(re.findall(rf"^```{language}\n(.*?)^```", page, re.M | re.S))
        self.node = site.node(language).serve()
        self.gateway = self.enter_context(contextlib.closing(Gateway(self.node, ())))
        self.process = self.enter_context(subprocess.Popen(
            [*command, site.save(name, (self.source + loop).encode())], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=site.env | {
                "ARYAVARTH_SERVER": self.gateway.url, "PYTHONPATH": str(TOP / "clients/python")}))
        self.lines = self.enter_context(ThreadPoolExecutor(1))
        self.callback(self.process.kill)

    def read_line(self):
        line = self.lines.submit(self.process.stdout.readline).result(PATIENCE_SECONDS)
        assert line, "the program has ended"
        return line.rstrip("\n")

    def call(self, *call, steps=()):
        """The gateway takes one of STEPS for each request. The call must use up a list of them."""
        self.gateway.script = iter(steps)
        os.write(self.process.stdin.fileno(), json.dumps(call).encode() + b"\n")
        outcome = json.loads(self.read_line())
        assert not isinstance(steps, list) or not list(self.gateway.script), f"{call}: {outcome}"
        return outcome

    def ask(self, *request):
        """A request that bypasses the gateway. Any thread may send it."""
        return self.node.send(*request).receive()

    def keys(self, prefix):
        return [item["key"] for item in self.ask("GET", f"/keys?prefix={prefix}").json()["keys"]]

    def has_ttl(self, key):
        return self.ask("GET", f"/keys/{key}").expect(200).field("Aryavarth-Expires") is not None

    def expiry(self, key):
        """As a Unix time."""
        lines = self.ask("GET", f"/changes?prefix={key}").lines()
        return next(line["expires"] / 1000 for line in lines if line.get("key") == key)

    def expire(self, key):
        self.ask("PATCH", f"/keys/{key}?ttl=1").expect(204)
        wait_for(f"{key} expires", lambda: self.ask("GET", f"/keys/{key}").status == 404)

    def restart(self):
        self.node.kill()
        self.node.serve()

    def log_in(self):
        """Returns the session's ID and its key."""
        self.ask("DELETE", "/keys?prefix=session/").expect(200)
        cookie = self.call("log_in", "bob")
        (key,) = self.keys("session/")
        return cookie, key

    def deposit(self, user, *steps):
        """Pays 30 into a new account, and returns the balance."""
        expect_equal(self.call("deposit", user, user, 30, steps=list(steps)), None)
        return self.balance(user)

    def balance(self, user):
        return self.ask("GET", f"/keys/bank/account/{user}").expect(200).json()


def the_page_shows_the_output(app):
    shown = re.findall(r"(?:#|//)> (.*)", app.source)
    assert shown
    for line in shown:
        printed = app.read_line()
        assert re.fullmatch(re.escape(line).replace(r"\.\.\.", ".+"), printed), (line, printed)


def a_request_renews_the_session(app):
    cookie, key = app.log_in()
    assert app.has_ttl(key)
    app.ask("PATCH", f"/keys/{key}?ttl=600").expect(204)
    earlier = app.expiry(key)
    expect_equal(app.call("session", cookie), {"user": "bob"})
    assert app.expiry(key) >= earlier + 1200


def the_store_never_sees_a_session_id(app):
    cookie, _ = app.log_in()
    app.call("session", cookie, {"cart": 1})
    assert cookie.encode() not in app.ask("GET", "/changes").body
    app.call("log_out", cookie)
    assert cookie not in "".join(app.gateway.requests)
    assert len(cookie) >= 43 and cookie != app.log_in()[0]


def a_wrong_cookie_is_no_error(app):
    app.log_in()
    for cookie in None, "", "../é?#", "x" * 5000:
        expect_equal(app.call("session", cookie), None)
        expect_equal(app.call("log_out", cookie), None)


def a_slow_request_revives_no_session(app):
    for end in app.expire, lambda key: app.ask("DELETE", f"/keys/{key}").expect(204):
        cookie, key = app.log_in()
        expect_equal(app.call("session", cookie), {"user": "bob"})

        def end_before_write(exchange):
            if exchange.command != "GET":
                end(key)
            forward(exchange)

        steps = itertools.repeat(end_before_write)
        expect_equal(app.call("session", cookie, {"cart": 1}, steps=steps), None)
        expect_equal(app.call("session", cookie), None)
        expect_equal(app.call("log_out", cookie), None)
        expect_equal(app.keys("session/"), [])


def a_failure_is_no_logout_and_loses_none(app):
    cookie, _ = app.log_in()
    expect_equal(app.call("session", cookie, steps=[lose_reply]), "raises OutcomeUnknown")
    app.restart()
    expect_equal(app.call("session", cookie), {"user": "bob"})
    expect_equal(app.call("log_out", cookie, steps=[drop, forward]), None)
    expect_equal(app.keys("session/"), [])


def retry_after_is_the_rest_of_the_window(app):
    expect_equal([app.call("limit", "bob") for _ in range(2)], [None, None])
    assert app.has_ttl("rate/bob")
    app.ask("PATCH", "/keys/rate/bob?ttl=1000").expect(204)
    end, start = app.expiry("rate/bob"), time.time()
    status, headers = app.call("limit", "bob")
    expect_equal(status, 429)
    assert end - time.time() <= int(headers["Retry-After"]) <= end - start + 2, headers
    expect_equal(app.expiry("rate/bob"), end)
    expect_equal(app.call("limit", "../bob?#"), None)
    app.expire("rate/bob")
    expect_equal(app.call("limit", "bob"), None)


def a_counter_without_ttl_is_repaired(app):
    app.ask("PUT", "/keys/rate/eve", "2").expect(201)
    expect_equal(app.call("limit", "eve"), [429, {"Retry-After": "60"}])
    assert app.has_ttl("rate/eve")


def the_limit_hides_no_failure(app):
    expect_equal(app.call("limit", "joe", steps=[lose_reply]), "raises OutcomeUnknown")


def a_deposit_survives_a_lost_request_or_response(app):
    expect_equal(app.deposit("request", forward, drop), 30)
    expect_equal(app.deposit("response", forward, lose_reply), 30)
    expect_equal(app.deposit("both", forward, drop, forward, lose_reply, forward, lose_reply), 30)
    assert app.has_ttl("bank/receipt/both") and not app.has_ttl("bank/account/both")


def a_deposit_survives_a_kill(app):
    def kill_before(exchange):
        app.restart()
        drop(exchange)

    def kill_before_response(exchange):
        with exchange.ask_node() as response:
            expect_equal(response.status, 200)
        kill_before(exchange)

    expect_equal(app.deposit("unsent", forward, kill_before), 30)
    expect_equal(app.deposit("stored", forward, kill_before_response), 30)


def a_late_attempt_pays_nothing(app):
    """The first attempt reaches the node just before the second one, or after it."""
    held = []

    def hold(exchange):
        held.append((exchange.command, exchange.path.removeprefix(PATH),
                     b"".join(exchange.chunks()), {"Content-Type": "application/json"}))
        drop(exchange)

    deliver = after(lambda: app.ask(*held.pop()).expect(200))
    expect_equal(app.deposit("before", forward, hold, forward, deliver), 30)
    expect_equal(app.deposit("after", forward, hold), 30)
    app.ask(*held.pop()).expect(412)


def another_writer_is_not_taken_for_the_receipt(app):
    def add_5(user):
        return after(lambda: app.ask("POST", f"/keys/bank/account/{user}?incr=5").expect(200, 201))

    expect_equal(app.deposit("busy", forward, add_5("busy"), forward, add_5("busy")), 40)
    # Both conditions fail, and the receipt's counts.
    expect_equal(app.deposit("paid", forward, lose_reply, forward, add_5("paid")), 35)


def a_deposit_that_gives_up_can_be_repeated(app):
    call = "deposit", "down", "down", 30
    expect_equal(app.call(*call, steps=[forward, drop] * 8), "raises OutcomeUnknown")
    steps = [forward, lose_reply, forward, NOT_ALLOWED]
    expect_equal(app.call(*call, steps=steps), "raises NotAllowed")
    expect_equal(app.deposit("down"), 30)


CASES = [
    the_page_shows_the_output,
    a_request_renews_the_session,
    the_store_never_sees_a_session_id,
    a_wrong_cookie_is_no_error,
    a_slow_request_revives_no_session,
    a_failure_is_no_logout_and_loses_none,
    retry_after_is_the_rest_of_the_window,
    a_counter_without_ttl_is_repaired,
    the_limit_hides_no_failure,
    a_deposit_survives_a_lost_request_or_response,
    a_deposit_survives_a_kill,
    a_late_attempt_pays_nothing,
    another_writer_is_not_taken_for_the_receipt,
    a_deposit_that_gives_up_can_be_repeated,
]


def run(site, language):
    """Returns the findings of each case."""
    findings = {}
    with App(site, language) as app:
        for case in CASES:
            found = findings[f"{language}: {case.__name__.replace('_', ' ')}"] = []
            try:
                case(app)
            except Exception as error:
                line = traceback.extract_tb(error.__traceback__)[1].lineno
                found.append(f"line {line}: {type(error).__name__}: {error}")
    return findings


def main(program):
    with Site(program, has_tokens=False) as site, ThreadPoolExecutor() as pool:
        modules = pathlib.Path(site.folder, "node_modules")
        modules.mkdir()
        (modules / "aryavarth").symlink_to(TOP)
        verdicts = [print_verdict(*case)
                    for cases in pool.map(lambda language: run(site, language), LANGUAGES)
                    for case in cases.items()]
    print(f"{sum(verdicts)} passed, {verdicts.count(False)} failed")
    sys.exit(not all(verdicts))


if __name__ == "__main__":
    main(*sys.argv[1:])
