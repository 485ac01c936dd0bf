#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Promise: the Python client is safe with threads, forks, cancellation and interrupts, and does not
depend on the habits of httpx.
Tier: one node, and mocks.

    tests/libraries/run [PROGRAM] python_test.py

A test gets the arguments that it names: `url` of the node, `site`, and `connect`. One that names
`connect` runs with Client, and again with AsyncClient."""
import asyncio
import contextlib
import inspect
import itertools
import os
import random
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from unittest import TestCase
from unittest.mock import patch

from failures import PATIENCE_SECONDS, expect_equal, print_verdict, wait_for
from nodes import HOST, Site
from preloads import TOP

PACKAGE = str(TOP / "clients/python")
sys.path.insert(0, PACKAGE)
import aryavarth  # noqa: E402
from aryavarth._addresses import parse_addresses  # noqa: E402
from aryavarth._calls import Calls  # noqa: E402
from aryavarth._cluster import Cluster  # noqa: E402
from aryavarth._outage import Outage  # noqa: E402
from aryavarth._protocol import Feed  # noqa: E402

SEED = int(os.environ.get("SEED", "1"))
SECRET = "s3cret"
STORED = b'HTTP/1.1 200 OK\r\nETag: "7"\r\nContent-Length: 0\r\n\r\n'
raises = TestCase().assertRaises


def client(servers, **options):
    return aryavarth.Client(servers, timeout=PATIENCE_SECONDS, **options)


def async_client(servers, **options):
    return aryavarth.AsyncClient(servers, timeout=PATIENCE_SECONDS, **options)


@contextlib.contextmanager
def awaited_client(servers, **options):
    """An AsyncClient whose plain calls look like those of a Client."""
    class Awaited:
        def __getattr__(self, name):
            return lambda *args, **more: loop.run_until_complete(getattr(kv, name)(*args, **more))

    kv, loop = async_client(servers, **options), asyncio.new_event_loop()
    with contextlib.closing(loop):
        yield Awaited()
        loop.run_until_complete(kv.aclose())
        loop.run_until_complete(loop.shutdown_asyncgens())


class Mock(contextlib.AbstractContextManager):
    """A server that calls RESPOND(socket, head) for each request, and reads no bodies."""

    def __init__(self, respond, tls=None):
        self.respond, self.tls = respond, tls
        self.heads, self.opened, self.closed = [], [], []
        self.listener = socket.create_server((HOST, 0))
        self.url = f"http{'s' * bool(tls)}://{HOST}:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept(),
                                 daemon=True).start()

    def serve(self, peer, address):
        self.opened.append(address)
        with contextlib.suppress(OSError):
            peer = self.tls.wrap_socket(peer, server_side=True) if self.tls else peer
            head = b""
            while byte := peer.recv(1):
                head += byte
                if head.endswith(b"\r\n\r\n"):
                    self.heads.append(head)
                    self.respond(peer, head)
                    head = b""
        peer.close()
        self.closed.append(address)

    def wait_until_closed(self):
        wait_for("all connections are closed", lambda: len(self.closed) == len(self.opened))

    def __exit__(self, *error):
        self.listener.shutdown(socket.SHUT_RDWR)


def make_certificate(site):
    """Returns the path of a new self-signed certificate, and a server's context with it."""
    path, key = site.folder + "/cert", site.folder + "/key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
                    "-addext", f"subjectAltName=IP:{HOST}", "-out", path, "-keyout", key],
                   check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(path, key)
    return path, context


def run_python(code, url):
    """Returns all that CODE prints, warnings too."""
    start = f"import aryavarth, asyncio, os, sys\nkv = aryavarth.Client(timeout={PATIENCE_SECONDS})"
    return subprocess.run(
        [sys.executable, "-W", "ignore::DeprecationWarning", "-c",
         start + "\n" + inspect.cleandoc(code)],
        env=os.environ | {"PYTHONPATH": PACKAGE, "ARYAVARTH_SERVER": url}, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_SECONDS).stdout


# ---- Threads and processes ----

def test_threads_share_a_client_and_get_their_own_replies(url):
    with client([url, url]) as kv, ThreadPoolExecutor(16) as pool:
        def work(number):
            kv.set(f"threads/{number}", number)
            expect_equal(kv.get(f"threads/{number}"), number)
            return kv.incr("threads")

        expect_equal(sorted(pool.map(work, range(100))), list(range(1, 101)))


def test_a_forked_child_opens_its_own_connection_and_spares_that_of_its_parent():
    def tell_port(peer, head):
        peer.sendall(STORED.replace(b"7", b"%d" % peer.getpeername()[1]))

    with Mock(tell_port) as mock:
        expect_equal(run_python("""
            aryavarth._connection.LIMITS.keepalive_expiry = None
            port = kv.entry("k").seq
            if os.fork():
                os.wait()
            print(kv.entry("k").seq == port)
            kv.close()""", mock.url), "False\nTrue\n")


def test_a_child_of_a_fork_without_pythons_hooks_has_its_own_threads(url):
    """uWSGI forks like this. PyDLL keeps the GIL during the call."""
    expect_equal(run_python("""
        import ctypes, time
        aryavarth._runtime.IDLE_THREAD_SECONDS = None
        kv.incr("uwsgi")
        time.sleep(0.1)  # No thread may wait for the GIL at such a fork.
        if ctypes.PyDLL(None).fork():
            os.wait()
        print(kv.incr("uwsgi", timeout=30), flush=True)
        os._exit(0)""", url), "2\n3\n")


def test_a_forked_child_that_exits_leaves_its_parents_lock(url):
    expect_equal(run_python("""
        with kv.lock("fork", ttl=3600):
            if os.fork() == 0:
                sys.exit()
            os.wait()
            print(kv.count("fork.lock"))""", url), "1\n")


def test_a_program_exits_quietly_with_open_watches_and_a_call_at_exit(url):
    expect_equal(run_python("""
        import atexit, threading, time
        kv.set("exit", 1)
        changes = kv.watch("exit")
        next(changes)
        async def main():
            async for change in aryavarth.AsyncClient(timeout=120).watch("exit"):
                break
        asyncio.run(main())
        while threading.active_count() > 1:
            time.sleep(0.05)
        atexit.register(lambda: print(kv.get("exit")))""", url), "1\n")


def test_more_watches_than_httpx_pools_starve_no_call_and_end_at_close(url):
    with ThreadPoolExecutor(110) as pool, client(url) as kv:
        kv.set("many", 1)
        watches = [kv.watch("many") for _ in range(110)]
        expect_equal({next(watch).value for watch in watches}, {1})
        rests = pool.map(list, watches)
        expect_equal(kv.get("many"), 1)
    expect_equal(list(rests), [[]] * 110)
    raises(aryavarth.Unavailable, kv.set, "many", 2)


def test_an_upload_does_not_run_far_ahead_of_its_receiver():
    chunks = iter([bytes(16384)] * 1000)
    is_over = threading.Event()

    def respond(peer, head):
        peer.sendall(STORED) if head.startswith(b"GET") else is_over.wait()

    with Mock(respond) as mock, client(mock.url) as kv:
        try:
            raises(aryavarth.AryavarthError, kv.set_stream, "k", chunks, timeout=1)
        finally:
            is_over.set()
    assert len(list(chunks)) > 950


def test_the_source_of_an_upload_runs_in_the_callers_thread(url):
    with client(url) as kv:
        kv.set_stream("source", (b"%d" % threading.get_ident() for _ in range(1)))
        expect_equal(int(kv.get("source")), threading.get_ident())


def test_an_interrupt_closes_the_connection_and_the_client_goes_on():
    def respond(peer, head):
        if head.startswith(b"GET"):
            peer.sendall(STORED)
        else:
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    signal.signal(signal.SIGINT, signal.default_int_handler)
    with Mock(respond) as mock, client(mock.url) as kv:
        raises(KeyboardInterrupt, kv.incr, "k")
        mock.wait_until_closed()
        expect_equal((kv.get("k"), len(mock.heads)), (b"", 2))


# ---- asyncio ----

async def test_a_call_that_is_cancelled_at_any_step_harms_no_later_call(url):
    async with async_client([url, url]) as kv:
        await kv.set("cancel/other", "other")
        for steps in range(60):
            task = asyncio.create_task(kv.set("cancel/key", steps))
            for _ in range(steps):
                await asyncio.sleep(0)
            was_running = task.cancel()
            await asyncio.wait([task])
            expect_equal((task.cancelled(), await kv.get("cancel/other")), (was_running, "other"))


async def test_calls_beyond_64_wait_unsent_and_cancellations_leak_no_slot():
    with Mock(lambda peer, head: None) as mock:
        async with async_client(mock.url) as kv:
            for sent in 64, 128:
                tasks = [asyncio.create_task(kv.get("k")) for _ in range(100)]
                await asyncio.to_thread(wait_for, "all are sent", lambda: len(mock.heads) >= sent)
                with raises(aryavarth.Unavailable):
                    await kv.incr("k", timeout=0.2)
                expect_equal(len(mock.heads), sent)
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)


async def test_the_waiters_of_one_lock_share_one_long_poll_and_delay_no_other_lock(url):
    async def take(key, **options):
        async with kv.lock(key, **options):
            pass

    async def spy(cluster, request, deadline):
        if request.is_idle:
            polls.append(request)
        reply = await send(cluster, request, deadline)
        answered.add(asyncio.current_task())
        return reply

    polls, answered, send = [], set(), Cluster.send
    with patch.object(Cluster, "send", spy):
        async with async_client(url) as kv:
            async with kv.lock("turns/a"), kv.lock("turns/b"):
                first = asyncio.create_task(take("turns/a"))
                await asyncio.to_thread(wait_for, "the first waiter polls", lambda: polls)
                tasks = [asyncio.create_task(take(f"turns/{name}")) for name in "aaaaaaaab"]
                with raises(aryavarth.Locked):
                    await take("turns/a", wait=0.1)
                await asyncio.to_thread(wait_for, "all wait", lambda: answered.issuperset(tasks))
                expect_equal(len(polls), 2)
                first.cancel()
                await asyncio.to_thread(wait_for, "the next waiter polls", lambda: len(polls) >= 3)
            await asyncio.gather(*tasks)


async def test_a_burst_of_writes_succeeds(url):
    async with async_client(url) as kv:
        sums = await asyncio.gather(*(kv.incr("burst") for _ in range(200)))
    expect_equal(sorted(sums), list(range(1, 201)))


async def test_a_cancelled_call_closes_its_connection():
    with Mock(lambda peer, head: None) as mock:
        async with async_client(mock.url) as kv:
            task = asyncio.create_task(kv.get("k"))
            await asyncio.to_thread(wait_for, "the request has come", lambda: mock.heads)
            task.cancel()
            await asyncio.to_thread(mock.wait_until_closed)


async def test_a_holder_that_is_cancelled_again_and_again_releases_its_lock(url):
    async def hold():
        async with kv.lock("cancelled", ttl=3600):
            is_held.set()
            await asyncio.Future()

    async with async_client(url) as kv:
        is_held, task = asyncio.Event(), asyncio.create_task(hold())
        await is_held.wait()
        while task.cancel():
            await asyncio.sleep(0)
        async with kv.lock("cancelled", ttl=3600, wait=PATIENCE_SECONDS):
            assert task.cancelled()


async def test_aclose_ends_a_waiting_watch(url):
    async with async_client(url) as kv:
        await kv.set("aclose", 1)
        changes = kv.watch("aclose")
        await anext(changes)
        task = asyncio.ensure_future(anext(changes, "end"))
        await kv.get("aclose")
    expect_equal(await task, "end")


def test_both_clients_outlive_an_event_loop(url):
    async def first(entries):
        return next(entries).key

    shared = async_client(url)
    for key in "loops/1", "loops/2":
        asyncio.run(shared.set(key, 1))
    with client(url) as kv:
        entries = kv.list("loops/")
        expect_equal((asyncio.run(first(entries)), next(entries).key), ("loops/1", "loops/2"))


# ---- httpx ----

def test_trickling_headers_or_bodies_end_at_the_deadline(connect):
    def trickle(peer, head):
        peer.sendall(STORED.replace(b": 0", b": 99999") if b"body" in head else STORED[:20])
        while True:
            peer.sendall(b"x")
            time.sleep(0.01)

    with Mock(trickle) as mock, connect(mock.url) as kv:
        for key in "head", "body":
            raises(aryavarth.Unavailable, kv.get, key, timeout=0.1)


def test_a_write_whose_name_lookup_outlasts_the_deadline_is_never_sent():
    def look_up(*args, real=socket.getaddrinfo):
        has_begun.set()
        may_go_on.wait()
        return real(*args)

    def times_out_in_lookup():
        raises(aryavarth.Unavailable, kv.incr, "k", timeout=0.05)
        return has_begun.is_set()

    has_begun, may_go_on = threading.Event(), threading.Event()
    with Mock(None) as mock, client(mock.url) as kv, patch("socket.getaddrinfo", look_up):
        wait_for("a lookup hangs", times_out_in_lookup)
        may_go_on.set()
        wait_for("the late connection is closed", lambda: mock.closed)
        expect_equal(mock.heads, [])


def test_a_write_succeeds_after_the_server_has_closed_an_idle_connection(connect, site):
    ca, context = make_certificate(site)
    for tls in None, context:
        with Mock(lambda peer, head: (peer.sendall(STORED), peer.close()), tls) as mock, \
                connect(mock.url, ca=ca) as kv:
            for _ in range(3):
                expect_equal(kv.set("k", ""), 7)
                mock.wait_until_closed()


def test_a_failed_handshake_is_unavailable_and_a_renewed_ca_is_trusted(connect, site):
    _, stranger = make_certificate(site)
    ca, _ = make_certificate(site)
    with Mock(lambda peer, head: peer.sendall(STORED), stranger) as mock, \
            connect(mock.url, ca=ca) as kv:
        raises(aryavarth.Unavailable, kv.set, "k", "")
        _, mock.tls = make_certificate(site)
        expect_equal(kv.set("k", ""), 7)


def test_a_call_waits_for_a_handshake_that_ends_but_not_for_a_certificate(connect, site):
    class HangUp:
        def wrap_socket(self, peer, **options):
            peer.recv(65536)
            raise ConnectionAbortedError

    async def spy(*arguments):
        waits.append(arguments)

    waits, (_, stranger) = [], make_certificate(site)
    ca, _ = make_certificate(site)
    for tls, count in (stranger, 0), (HangUp(), 1):
        with Mock(None, tls) as mock, connect(mock.url, ca=ca) as kv, \
                patch.object(Outage, "wait", spy):
            raises(aryavarth.Unavailable, kv.get, "k")
        expect_equal(len(waits), count)


def test_a_client_can_be_told_to_wait_for_no_restart():
    def respond(peer, head):
        body = b'{"type": "/problems/starting"}'
        peer.sendall(STORED if b"/up" in head else b"HTTP/1.1 503 \r\nConnection: close\r\n"
                     b"Content-Type: application/problem+json\r\n"
                     b"Content-Length: %d\r\n\r\n%s" % (len(body), body))

    with Mock(respond) as mock:
        kv = client(mock.url)
        kv._cluster.restart_seconds = 0
        kv.get("up")
        raises(aryavarth.Unavailable, kv.get, "k")
        expect_equal(len(mock.heads), 2)
    with kv, patch("aryavarth._outage.sleep", None):
        raises(aryavarth.Unavailable, kv.get, "k")


def test_an_early_refusal_ends_an_endless_upload(connect, url):
    with connect(url) as kv:
        for write, value in (kv.set_stream, itertools.repeat(bytes(9999))), (kv.set, bytes(2**24)):
            with raises(aryavarth.AryavarthError) as caught:
                write("refused", value, ttl="soon")
            expect_equal((caught.exception.problem, kv.get("refused")), ("invalid-parameter", None))


def test_a_request_goes_through_the_proxy(connect, url):
    with Mock(lambda peer, head: peer.sendall(STORED)) as proxy, \
            patch.dict(os.environ, http_proxy=proxy.url, no_proxy=""), connect(url) as kv:
        kv.get("c#")
        expect_equal(proxy.heads[0].split()[1].decode(), url + "/keys/c%23")


def test_the_variables_choose_a_proxy_as_in_curl():
    for url, variable, no_proxy, is_proxied in [
            ("http://kv", "HTTP_PROXY", "", False), ("http://kv", "https_proxy", "", False),
            ("https://kv", "HTTPS_PROXY", "", True), ("http://kv", "ALL_PROXY", "v", True),
            ("http://kv", "http_proxy", "*", False), ("http://a.kv", "http_proxy", "x, .KV", False),
            ("10.1.2.3:1", "http_proxy", "10.0.0.0/8", False),
            ("10.1.2.3:1", "http_proxy", "2.3,::1", True), ("[::1]:1", "http_proxy", "::1", False)]:
        with patch.dict(os.environ, {variable: "proxy:1", "NO_PROXY": no_proxy}, clear=True):
            assert bool(parse_addresses(url, None)[0].proxy) == is_proxied, (url, variable)


def test_no_error_shows_the_token(connect):
    def echo_token(peer, head):
        peer.sendall(head[head.index(b"Bearer"):])

    with Mock(echo_token) as mock:
        for token in SECRET + "\n", SECRET + "\nx", SECRET + "é", SECRET + "\\'":
            try:
                with connect(mock.url, token=token) as kv, \
                        raises(aryavarth.OutcomeUnknown) as caught:
                    kv.incr("k")
                error = caught.exception
            except ValueError as refusal:
                error = refusal
            assert SECRET not in "".join(traceback.format_exception(error)), error
        assert f"Bearer {SECRET}\r\n".encode() in mock.heads[0]


# ---- Properties ----

def random_bytes(rng):
    pieces = [*(bytes([byte]) for byte in b"//..%+#?&=; \\\0\n\"a\x7f\xff\xc3"), b"%2e", b"%2F",
              "é".encode(), "\ufeff".encode(), "\u2028".encode(), "😀".encode()]
    return b"".join(rng.choices(pieces, k=rng.randint(1, 5)))


def random_key(rng):
    return random_bytes(rng).decode(errors="surrogateescape")


def random_value(rng):
    scalar = rng.choice([None, False, rng.getrandbits(80), rng.random() * 1e30])
    return rng.choice([random_bytes(rng), random_bytes(rng).decode(errors="ignore"), scalar,
                       {random_key(rng): [scalar, random_key(rng)]}])


def test_random_keys_and_values_round_trip_by_every_path_and_any_split_of_the_feed(site):
    rng, node = random.Random(SEED), site.node("random").serve()
    model = {random_key(rng): random_value(rng) for _ in range(150)}
    model["parts"] = rng.randbytes(2**20 + 1)
    with client(node.url) as kv:
        for key, value in model.items():
            if rng.random() < 0.5:
                kv.set(key, value)
            else:
                kv.transaction([aryavarth.Set(key, value)])
        listed = list(kv.list())
        expect_equal({entry.key: entry.value for entry in listed}, model)
        expect_equal([kv.entry(entry.key) for entry in listed], listed)
        small = [entry for entry in listed if entry.key != "parts"]
        expect_equal(kv.get_many(entry.key for entry in small), small)
    body, feed = node.ask("GET", "/changes").body, Feed("", {}, None)
    cuts = [0, *sorted(rng.sample(range(len(body)), 50000)), len(body)]
    expect_equal({change.key: change.value for start, end in itertools.pairwise(cuts)
                  for line in feed.split(body[start:end]) for change in feed.take(line)}, model)


def test_a_random_address_is_parsed_or_refused_without_showing_its_password():
    rng = random.Random(SEED)
    for _ in range(2000):
        parts = ["http://", "user:", SECRET, "@", rng.choice(["kv", "[::1]"]), ":80", "/path"]
        parts.insert(rng.randrange(8), rng.choice([random_key(rng), *",:@[]²9"]))
        try:
            shown = repr(parse_addresses("".join(parts), None))
        except ValueError as error:
            shown = repr((error, error.__context__))
        assert SECRET not in shown, ascii(parts)


def test_a_value_that_json_would_change_is_refused(url):
    cycle = []
    cycle.append(cycle)
    with client(url) as kv:
        for value in [{1: 2}], {None: 1}, {1}, [b""], float("nan"), "\udcff", cycle:
            raises((TypeError, ValueError), kv.set, "unchanged", value)


def test_each_blocking_call_has_the_arguments_of_its_twin_and_passes_them_on(url):
    for name in (name for name in vars(Calls) if not name.startswith("_")):
        mine, twin = getattr(aryavarth.Client, name), getattr(Calls, name)
        signature = inspect.signature(twin)
        expect_equal((inspect.signature(mine).parameters, mine.__doc__),
                     (signature.parameters, twin.__doc__))
        given = {argument: argument for argument in signature.parameters}
        with patch.object(Calls, name) as spy:
            mine(**given | {"self": client(url)})
        args, keywords = spy.call_args
        expect_equal(signature.bind("self", *args, **keywords).arguments, given)


def run(test, **arguments):
    name = test.__name__.removeprefix("test_").replace("_", " ")
    wanted = {name: arguments[name] for name in inspect.signature(test).parameters}
    if wanted.get("connect") is awaited_client:
        name += " (asyncio)"
    signal.alarm(2 * PATIENCE_SECONDS)
    try:
        if work := test(**wanted):
            asyncio.run(work)
    except Exception as error:
        traceback.print_exc()
        return print_verdict(name, [f"{error!r:.500} with SEED={SEED}"])
    return print_verdict(name, [])


def main():
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("a test hangs"))
    with Site(sys.argv[1], has_tokens=False) as site, patch.dict(os.environ, site.env, clear=True):
        url = site.node("node").serve().url
        results = [run(test, url=url, site=site, connect=connect)
                   for name, test in globals().copy().items() if name.startswith("test_")
                   for connect in (client, awaited_client)
                   if connect is client or "connect" in inspect.signature(test).parameters]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return not all(results)


if __name__ == "__main__":
    sys.exit(main())
