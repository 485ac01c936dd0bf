# SPDX-License-Identifier: MIT
"""Promise: the Django backend's calls with many keys take few requests, `hash_keys` hides the keys,
and with IGNORE_EXCEPTIONS a store that is down is a miss, but loses no logout.
Tier: real servers, from adapters.py, behind a gateway. They have a default TTL, small transactions,
and a second shard."""
import asyncio
import contextlib
import itertools
import logging
import os
import time
import traceback
import types
import unittest
import warnings
from typing import Any
from unittest import mock

import aryavarth
import django
import gateway
from aryavarth import _breaker
from aryavarth.django import AryavarthCache, _shared_breaker
from django.conf import settings
from django.contrib.sessions.backends.cache import KEY_PREFIX, SessionStore
from django.http import HttpResponse
from django.template import Context, Engine
from django.test import RequestFactory
from django.views.decorators.cache import cache_page
from failures import PATIENCE_SECONDS, wait_for

NODE = types.SimpleNamespace(address=os.environ["ARYAVARTH_SERVER"].removeprefix("http://"))
STOPPED = os.environ["STOPPED_SERVER"]
SESSIONS = KEY_PREFIX + "secret", "django.contrib.sessions.cached_dbsecret"
FIFTY = {f"key{i}": {"price": i} for i in range(50)}
NEVER = 10 * PATIENCE_SECONDS  # as a Retry-After, it ends a request at once

settings.configure(SECRET_KEY="only for tests", ALLOWED_HOSTS=["*"], CACHES={"default": {
    "BACKEND": "aryavarth.django.AryavarthCache", "LOCATION": STOPPED,
    "OPTIONS": {"IGNORE_EXCEPTIONS": True}}})
django.setup()
logging.getLogger("aryavarth").addHandler(logging.NullHandler())
kv = aryavarth.Client(timeout=PATIENCE_SECONDS)


def backend(location: str = "", params: Any = (), **options: Any) -> AryavarthCache:
    return AryavarthCache(location, dict(params, OPTIONS={"timeout": PATIENCE_SECONDS, **options}))


class Case(unittest.TestCase):
    def setUp(self) -> None:
        kv.delete_prefix("django/")
        _shared_breaker.cache_clear()  # A new gateway may get the port of an earlier one.
        self.gateway = self.new_gateway()
        self.cache = backend(self.gateway.url)

    def new_gateway(self) -> gateway.Gateway:
        new = gateway.Gateway(NODE, [])
        self.addCleanup(new.close)
        return new

    def script(self, *steps: gateway.Step) -> None:
        self.gateway.script = iter(steps)

    def sent(self) -> list[str]:
        """Returns the requests since the last call, without probes."""
        requests, self.gateway.requests = self.gateway.requests, []
        return [request for request in requests if not request.endswith("probe")]


class ManyKeys(Case):
    def test_50_keys_take_one_request_and_2500_a_few(self) -> None:
        for count, writes, reads in (0, 0, 0), (50, 1, 1), (2500, 4, 3):
            data = {f"key{i}": [i] for i in range(count)}
            self.assertEqual([self.cache.set_many(data), len(self.sent())], [[], writes])
            self.assertEqual([self.cache.get_many(data), len(self.sent())], [data, reads])
            self.assertEqual([self.cache.delete_many(iter(data)), len(self.sent())], [None, writes])
            self.assertEqual(kv.count("django/"), 0)

    def test_the_async_calls_take_one_request(self) -> None:
        self.assertEqual(asyncio.run(self.cache.aset_many(FIFTY, None, 2)), [])
        self.assertEqual(kv.count("django/:2:"), 50)
        asyncio.run(self.cache.adelete_many(FIFTY, 2))
        self.assertEqual([kv.count("django/"), self.sent()], [0, ["POST /changes"] * 2])

    def test_the_last_value_of_a_repeated_key_wins(self) -> None:
        self.cache.set_many({1: "first", "1": "last", 2: None})
        self.assertEqual(self.cache.get_many([1, "1", 2]), {1: "last", "1": "last", 2: None})
        self.cache.delete_many([1, "1", 2, 2])
        self.assertEqual([kv.count("django/"), len(self.sent())], [0, 3])

    def test_timeouts_and_counters_are_those_of_set(self) -> None:
        for timeout, has_expiry in (3600, True), (None, False), (2**63, False):
            self.cache.set_many({"a": 1, "b": 2}, timeout)
            self.assertEqual(bool(kv.entry("django/:1:b").expires), has_expiry)
            self.assertEqual(kv.incr("django/:1:b"), 3)
        for timeout in 0, -1:
            self.cache.set("a", 1)
            self.assertEqual(self.cache.set_many({"a": 1, "b": 2}, timeout), [])
            self.assertEqual(kv.count("django/"), 0)

    def test_pieces_shrink_to_the_limits_of_the_server_and_a_gateway_and_to_one_shard(self) -> None:
        data = {key: key.ljust(4000) for key in ("a", "far", *map(str, range(200)), "far2")}
        for step in (gateway.forward, gateway.reply(413),
                     gateway.problem(503, "out-of-memory", retry_after=NEVER)):
            self.script(step)
            self.cache.set_many(data)
            self.assertLess(len(self.sent()), 40)
            self.assertTrue(self.cache.get_many(data) == data)
            self.cache.delete_many(data)
            self.assertEqual(kv.count("django/"), 0)
            self.sent()

    def test_a_server_without_post_multiget_gets_urls_that_fit_in_few_requests(self) -> None:
        def old_server(exchange: gateway.Exchange) -> None:
            is_new = "/multiget" in exchange.path
            (gateway.problem(404, "not-found") if is_new else gateway.forward)(exchange)

        data = {f"key{i}": i for i in range(2000)}
        self.cache.set_many(data)
        self.gateway.script = itertools.repeat(old_server)
        self.assertEqual(self.cache.get_many(data), data)
        self.assertLessEqual(sum(request.startswith("GET") for request in self.sent()), 10)

    def test_a_transaction_is_repeated_after_a_lost_response(self) -> None:
        for step in gateway.drop, gateway.lose_reply:
            for call, count in (self.cache.set_many, 50), (self.cache.delete_many, 0):
                self.script(step)
                call(FIFTY)
                self.assertEqual([kv.count("django/"), len(self.sent())], [count, 4])

    def test_errors_are_those_of_single_writes_and_a_lost_response_stays_unknown(self) -> None:
        with self.assertRaises(aryavarth.TooLarge), self.assertWarns(Warning):
            self.cache.set_many(FIFTY | {"x" * 2000: 1})
        self.sent()
        self.assertRaises(aryavarth.NotAllowed,
                          backend(self.gateway.url, token="limited").set_many, FIFTY)
        self.assertEqual(len(self.sent()), 2)
        self.script(gateway.lose_reply, gateway.problem(503, "no-leader", retry_after=NEVER))
        self.assertRaises(aryavarth.OutcomeUnknown, self.cache.set_many, FIFTY)

    def test_a_call_waits_only_for_a_rate_that_its_own_transaction_has_overdrawn(self) -> None:
        limited = gateway.problem(429, "too-many-requests", retry_after=NEVER)
        data = dict.fromkeys(range(101), 1)
        with mock.patch("aryavarth._pieces.time") as clock:
            self.script(gateway.forward, limited)
            self.cache.set_many(data)
            self.assertEqual(kv.count("django/"), 101)
            self.script(limited)
            self.assertRaises(aryavarth.RateLimited, self.cache.set_many, data)
        clock.sleep.assert_called_once_with(NEVER)

    def test_a_session_among_many_keys_is_fenced(self) -> None:
        for cache in self.cache, backend(hash_keys=True):
            with mock.patch.object(cache, "_client", wraps=kv) as client:
                cache.set_many(FIFTY | {SESSIONS[0]: {"user": 1}})
            self.assertEqual(cache.get(SESSIONS[0]), {"user": 1})
            cache.delete_many([*FIFTY, SESSIONS[0]])
            for name, arguments, options in client.mock_calls:
                with contextlib.suppress(aryavarth.PreconditionFailed):
                    getattr(kv, name)(*arguments, **options)
            self.assertIsNone(cache.get(SESSIONS[0]))


class HashKeys(Case):
    def test_no_url_key_warning_or_error_shows_a_cache_key(self) -> None:
        cache = backend(self.gateway.url, hash_keys=True)
        keys = SESSIONS[0], "secret with spaces \ud800" * 100
        with warnings.catch_warnings():
            warnings.simplefilter("error", django.core.cache.CacheKeyWarning)
            for key in keys:
                with self.assertRaises(ValueError) as caught:
                    cache.incr(key)
                self.assertNotIn("secret", "".join(traceback.format_exception(caught.exception)))
                self.assertTrue(cache.add(key, 1) and cache.touch(key) and cache.incr(key) == 2)
                self.assertEqual([cache.incr_version(key), cache.get(key)], [2, None])
            self.assertEqual(cache.get_many(keys, version=2), dict.fromkeys(keys, 2))
        names = [entry.key for entry in kv.list("django/")]
        self.assertEqual(len(names), 2)
        self.assertNotIn("secret", str([names, self.sent()]))

    def test_the_stored_key_is_stable(self) -> None:
        """Another digest would end all sessions at an upgrade."""
        backend(params={"KEY_FUNCTION": lambda key, *_: key}, hash_keys=True).set("abc", 1)
        self.assertEqual(kv.get("django/:ba7816bf8f01cfea414140de5dae2223"
                                "b00361a396177a9cb410ff61f20015ad"), 1)

    def test_clear_spares_other_prefixes(self) -> None:
        caches = [backend(params={"KEY_PREFIX": name}, hash_keys=True) for name in ("", "a", "ab")]
        for each in caches:
            each.set("k", 1)
        for each in caches:
            self.assertEqual(each.get("k"), 1)
            each.clear()
            self.assertIsNone(each.get("k"))


class IgnoreExceptions(Case):
    def ignoring(self, location: str = "", wait: float = PATIENCE_SECONDS) -> AryavarthCache:
        """With the default timeout, made shorter. A failed call waits WAIT for the probe."""
        patch = mock.patch.multiple(_breaker, SHORT_SECONDS=0.2, PROBE_WAIT_SECONDS=wait,
                                    LONG_SECONDS=PATIENCE_SECONDS)
        patch.start()
        self.addCleanup(patch.stop)
        return backend(location or self.gateway.url, IGNORE_EXCEPTIONS=True, timeout=None)

    def assert_misses(self, cache: AryavarthCache) -> None:
        self.assertEqual(
            [cache.add("k", 1), cache.get("k", 7), cache.get_many("ab"), cache.set("k", 1),
             cache.set_many({"a": 1, "b": 2}), cache.touch("k"), "k" in cache, cache.delete("k"),
             cache.delete_many("ab"), cache.clear(), cache.get_or_set("k", lambda: 7),
             cache.get(SESSIONS[0])],
            [False, 7, {}, None, ["a", "b"], False, False, False, None, None, 7, None])
        self.assertRaises(ValueError, cache.incr, "k")

    def test_a_stopped_store_is_a_miss_and_pages_work(self) -> None:
        self.assert_misses(self.ignoring(STOPPED))
        page = Engine(libraries={"cache": "django.templatetags.cache"}).from_string(
            "{% load cache %}{% cache 60 part %}hello{% endcache %}")
        view = cache_page(60)(lambda request: HttpResponse(page.render(Context())))
        self.assertEqual(view(RequestFactory().get("/")).content, b"hello")

    def test_other_errors_are_raised(self) -> None:
        self.assertRaises(aryavarth.NotAllowed,
                          backend(IGNORE_EXCEPTIONS=True, token="limited").get, "k")

    def test_only_the_caches_with_the_option_do_not_wait_for_a_restart(self) -> None:
        self.assertEqual(backend(IGNORE_EXCEPTIONS=True)._client._cluster.restart_seconds, 0)
        self.assertGreater(backend()._client._cluster.restart_seconds, 0)

    def test_a_new_worker_waits_for_a_restart_only_to_read_a_session(self) -> None:
        def restart(*_: object) -> None:
            self.addCleanup(gateway.Gateway(NODE, [], self.gateway.address).close)

        self.cache.set(SESSIONS[0], {"user": "ann"})
        self.gateway.close()
        worker = backend(self.gateway.url, timeout=PATIENCE_SECONDS + 1)  # a client of its own
        with mock.patch("aryavarth._outage.sleep", side_effect=restart):
            self.assertRaises(aryavarth.Unavailable, worker.get, "k")
            self.assertEqual(worker.get(SESSIONS[0]), {"user": "ann"})

    def test_a_write_or_delete_of_a_session_raises(self) -> None:
        cache = self.ignoring(STOPPED)
        for key in SESSIONS:
            for call, *arguments in (
                    (cache.set, key, 1), (cache.set, key, 1, 0), (cache.add, key, 1),
                    (cache.touch, key), (cache.delete, key), (cache.delete_many, ["k", key]),
                    (cache.set_many, {"k": 1, key: 1})):
                self.assertRaises(aryavarth.Unavailable, call, *arguments)
        self.assertRaises(aryavarth.Unavailable, SessionStore("x" * 32).flush)
        self.assertRaises(aryavarth.Unavailable, SessionStore().create)

    def test_a_frozen_store_gets_one_request_and_the_cache_comes_back_by_itself(self) -> None:
        cache = self.ignoring(wait=0)
        self.gateway.is_frozen = True
        self.assert_misses(cache)
        self.assert_misses(self.ignoring(wait=0))
        self.gateway.is_frozen = False
        self.assertLessEqual(len(self.sent()), 1)
        wait_for("the probe has an answer", lambda: not cache._breaker.is_open_after(0))
        self.cache.set("k", 1)
        self.assertEqual(self.ignoring().get("k"), 1)

    def test_a_logout_is_tried_while_other_calls_miss_and_so_is_a_call_after_a_fork(self) -> None:
        cache = backend(self.gateway.url, IGNORE_EXCEPTIONS=True)
        self.cache.set_many({SESSIONS[0]: 1, "k": 1})
        cache._breaker._open("probe", pause=NEVER)
        self.assertEqual([cache.delete("k"), cache.delete(SESSIONS[0])], [False, True])
        cache._breaker._probe._pid = 0
        self.assertEqual(cache.get("k"), 1)

    def timeouts(self, cache: AryavarthCache, call: str, *outcomes: object) -> list[float]:
        """The client's CALL has these OUTCOMES, and each failure counts as slow."""
        with (mock.patch.object(cache._client, call, side_effect=outcomes) as request,
              mock.patch.object(cache._breaker, "_slow", 0), contextlib.suppress(ValueError)):
            getattr(cache, call)("k", 1)
        return [each.kwargs["timeout"] for each in request.call_args_list]

    def test_a_request_that_is_only_slow_gets_more_time_unless_it_may_count_twice(self) -> None:
        cache = self.ignoring()
        for call, kind, tries in (
                ("get", aryavarth.Unavailable, 2), ("set", aryavarth.OutcomeUnknown, 2),
                ("set", aryavarth.RateLimited, 2), ("incr", aryavarth.Unavailable, 2),
                ("incr", aryavarth.OutcomeUnknown, 1)):
            self.assertEqual(self.timeouts(cache, call, kind("slow"), 1),
                             [0.2, PATIENCE_SECONDS][:tries])

    def test_an_explicit_timeout_is_not_extended(self) -> None:
        cache = backend(self.gateway.url, IGNORE_EXCEPTIONS=True, timeout=99)
        self.assertEqual(self.timeouts(cache, "get", aryavarth.Unavailable("slow"), 1), [99])

    def test_a_store_that_answers_only_probes_is_left_alone_for_a_while(self) -> None:
        cache, stalled = self.ignoring(), aryavarth.OutcomeUnknown("stalled")
        with mock.patch.object(_breaker, "time", wraps=time) as clock:
            clock.monotonic.side_effect = itertools.count(step=PATIENCE_SECONDS)
            self.assertEqual(len(self.timeouts(cache, "set", stalled, stalled)), 2)
        self.assertEqual(self.timeouts(cache, "set", 1), [])

    def test_a_frozen_node_of_a_cluster_loses_no_delete(self) -> None:
        cache = self.ignoring(f"{self.gateway.url},{self.new_gateway().url}")
        self.cache.set("k", 1)
        self.gateway.is_frozen = True
        cache.delete("k")
        self.assertEqual(kv.count("django/"), 0)

    def test_set_many_returns_only_the_keys_that_are_not_stored(self) -> None:
        self.script(gateway.forward, gateway.problem(503, "no-leader", retry_after=NEVER))
        cache = backend(self.gateway.url, IGNORE_EXCEPTIONS=True)
        self.assertEqual(cache.set_many(dict.fromkeys(range(1002), 1)), [1000, 1001])

    def test_an_outage_is_logged_once_and_without_keys(self) -> None:
        cache = backend(self.gateway.url, IGNORE_EXCEPTIONS=True)
        down = gateway.problem(503, "no-leader", {"detail": "secret"}, retry_after=NEVER)
        with (self.assertLogs("aryavarth.django", "WARNING") as log,
              mock.patch.multiple(_breaker, LOG_SECONDS=NEVER, NEW_OUTAGE_LOG_SECONDS=0)):
            cache._breaker._slow = NEVER
            self.script(down, down, gateway.forward, down)
            for _ in range(4):
                cache.get("secret")
        self.assertEqual(len(log.output), 2)
        self.assertIn("no-leader", log.output[0])
        self.assertNotIn("secret", str(log.output))


unittest.main()
