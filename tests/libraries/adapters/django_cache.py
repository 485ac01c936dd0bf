# SPDX-License-Identifier: MIT
"""Promise: the Django backend keeps the contract of Django's caches.
Tier: real servers, from adapters.py. They have a default TTL, and a second shard."""
import asyncio
import contextlib
import decimal
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import aryavarth
from aryavarth.django import AryavarthCache
from django.contrib.sessions.backends.cache import KEY_PREFIX as SESSION
from django.core.exceptions import ImproperlyConfigured
from failures import PATIENCE_SECONDS, wait_for

SERVER = os.environ["ARYAVARTH_SERVER"]
LARGE = "x" * 1_100_000
HOUR = 3600


def backend(location: str | list[str] = "", params: Any = (), **options: Any) -> AryavarthCache:
    return AryavarthCache(location, dict(params, OPTIONS={"timeout": PATIENCE_SECONDS, **options}))


kv, cache = aryavarth.Client(), backend()


def hours_left(key: str) -> int | None:
    expires = kv.entry("django/:1:" + key).expires
    return expires and round((expires.timestamp() - time.time()) / HOUR)


class Cache(unittest.TestCase):
    def setUp(self) -> None:
        cache.clear()

    def behind_proxy(self, when: str, fault: str = "touch n1.dead") -> AryavarthCache:
        """A backend with two nodes. The command FAULT runs `before` or `after` each write."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "n.hook").write_text(f"[ $1 = {when} ] && {fault}")
        proxy = self.enterContext(
            subprocess.Popen([sys.executable, "-m", "hook_proxy", "n", SERVER], cwd=folder))
        self.addCleanup(proxy.kill)
        urls = folder / "n.urls"
        servers = wait_for("the proxy listens", lambda: urls.exists() and urls.read_text())
        return backend(servers.strip().split(","))

    def test_values_keep_their_types(self) -> None:
        for value in None, True, 0, -7, 2**70, 1.0, "1", b"1", "", {1: (2,)}, decimal.Decimal(1):
            cache.set("c#//..", value)
            self.assertEqual(repr(cache.get("c#//..", "missing")), repr(value))
            self.assertEqual(repr(cache.get_many(["c#//..", 5])), repr({"c#//..": value}))
            self.assertIn("c#//..", cache)
        self.assertEqual([cache.delete("c#//.."), cache.delete("c#//..")], [True, False])

    def test_the_server_gets_the_timeout_and_never_uses_its_default(self) -> None:
        hourly = backend(params={"TIMEOUT": HOUR})
        for timeout, hours in ([], 1), ([2 * HOUR + 0.5], 2), ([None], None), ([2**63], None):
            cache.delete("add")
            cache.set("touch", 1, 5 * HOUR)
            hourly.set("set", 1, *timeout)
            self.assertTrue(hourly.add("add", 1, *timeout) and hourly.touch("touch", *timeout))
            self.assertEqual([hours_left(key) for key in ("set", "add", "touch")], [hours] * 3)

    def test_a_timeout_of_zero_or_less_expires_at_once(self) -> None:
        for timeout in 0, -1:
            cache.set_many({"set": 1, "touch": 1, "taken": 1})
            cache.set("set", 2, timeout)
            self.assertTrue(cache.touch("touch", timeout) and cache.add("add", 2, timeout))
            self.assertFalse(cache.add("taken", 2, timeout))
            self.assertEqual(cache.get_many(["set", "touch", "add", "taken"]), {"taken": 1})

    def test_touch_renews_a_large_value_and_revives_nothing(self) -> None:
        self.assertFalse(cache.touch("k") or "k" in cache)
        cache.set("k", LARGE)
        self.assertTrue(cache.touch("k", HOUR) and cache.get("k") == LARGE)
        self.assertEqual(hours_left("k"), 1)

    def test_get_many_takes_many_keys_large_values_and_two_shards(self) -> None:
        stored = {"large": LARGE, "far": 1, **{f"é{i}": i for i in range(0, 1200, 50)}}
        cache.set_many(stored)
        self.assertTrue(cache.get_many(["large", *(f"é{i}" for i in range(1200)), "far"]) == stored)
        self.assertEqual(asyncio.run(cache.aget_many(["far"])), {"far": 1})

    def test_clear_spares_other_prefixes(self) -> None:
        caches = [backend(params={"KEY_PREFIX": name}) for name in ("", "a", "ab", "a:1", "a/b")]
        caches += [backend(params={"KEY_FUNCTION": lambda key, *_: key}, prefix=prefix)
                   for prefix in ("p", "p:", "p/q")]
        for each in caches:
            each.set("k", 1, version=2)
        for each in caches:
            self.assertEqual(each.get("k", version=2), 1)
            each.clear()
            self.assertIsNone(each.get("k", version=2))

    def test_an_empty_prefix_and_wrong_options_are_refused(self) -> None:
        self.assertRaises(ImproperlyConfigured, backend, prefix="")
        for kind in ImproperlyConfigured, TypeError:
            self.assertRaisesRegex(kind, "'tokn'.* token,", backend, tokn="typo")

    def test_incr_raises_for_a_missing_key_and_creates_none(self) -> None:
        for delta in 1, 0, -1, -5, 0.5:
            self.assertRaises(ValueError, cache.incr, "k", delta)
        self.assertNotIn("k", cache)

    def test_incr_takes_any_number_and_keeps_the_expiry(self) -> None:
        for start, delta in (0, 1), (5, 1), (5, -9), (-5, 1), (1.5, 1), (1, 2**70), (2**70, -2**70):
            for timeout, hours in (HOUR, 1), (None, None):
                cache.set("k", start, timeout)
                self.assertEqual([cache.incr("k", delta), cache.get("k"), hours_left("k")],
                                 [start + delta, start + delta, hours])

    def test_add_and_incr_are_atomic(self) -> None:
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(sum(pool.map(lambda _: backend().add("k", -21), range(8))), 1)
            self.assertCountEqual(pool.map(lambda _: backend().incr("k"), range(40)),
                                  range(-20, 20))

        async def count() -> list[int]:
            return await asyncio.gather(*(cache.aincr("k") for _ in range(5)))
        self.assertCountEqual(asyncio.run(count()), range(20, 25))

    def test_add_knows_after_a_lost_response_whether_it_has_won(self) -> None:
        for when in "before", "after":
            self.assertIs(self.behind_proxy(when).add(when, {}), True)
            self.assertIs(self.behind_proxy(when).add(when, {}), False)

    def test_add_raises_if_it_cannot_find_out(self) -> None:
        dying = self.behind_proxy("after", "kill -KILL $PPID")
        self.assertRaises(aryavarth.OutcomeUnknown, dying.add, "unknown", 1)

    def test_set_is_repeated_after_a_lost_response_but_incr_is_not(self) -> None:
        self.behind_proxy("before").set("k", 1)
        self.assertRaises(aryavarth.OutcomeUnknown, self.behind_proxy("after").incr, "k")
        self.assertEqual(cache.get("k"), 2)

    def test_saves_that_a_frozen_node_applies_late_undo_no_logout(self) -> None:
        with mock.patch.object(cache, "_client", wraps=kv) as client:
            self.assertTrue(cache.add(SESSION, {"user": 1}))
            self.assertFalse(cache.add(SESSION, {"user": 2}))
            self.assertEqual(cache.get(SESSION), {"user": 1})
            cache.set(SESSION, {"user": 3})
        cache.delete(SESSION)
        for write in client.set.call_args_list:
            with contextlib.suppress(aryavarth.PreconditionFailed):
                kv.set(*write.args, **write.kwargs)
        self.assertEqual(cache.get(SESSION), {})

    def test_touches_starve_no_save_and_none_of_its_tries_revives_a_session(self) -> None:
        def touch_and_set(*args, **options):
            cache.touch(SESSION)
            return aryavarth.Client.set(kv, *args, **options)

        cache.delete(SESSION)
        with mock.patch.object(cache._client, "set", side_effect=touch_and_set) as write:
            cache.set(SESSION, {"user": 1})
        self.assertEqual(cache.get(SESSION), {"user": 1})
        for late in write.call_args_list:
            cache.delete(SESSION)
            with contextlib.suppress(aryavarth.PreconditionFailed):
                kv.set(*late.args, **late.kwargs)
            self.assertIsNone(cache.get(SESSION))

    def test_a_save_is_not_repeated_after_a_logout(self) -> None:
        def lose(*args, **options):
            cache.delete(SESSION)
            raise aryavarth.OutcomeUnknown("lost")

        cache.set(SESSION, {"user": 1})
        with mock.patch.object(cache._client, "set", side_effect=lose) as write:
            cache.set(SESSION, {"user": 2})
        write.assert_called_once()

    def test_the_backends_of_all_threads_share_a_client(self) -> None:
        cache.close()
        with ThreadPoolExecutor(1) as pool:
            self.assertIs(pool.submit(backend).result()._client, cache._client)

    def test_errors_show_no_session_id(self) -> None:
        key = "secret-id"
        for failing in backend(token="limited"), backend(os.environ["STOPPED_SERVER"]):
            for call in failing.get, failing.set, failing.add, failing.touch, failing.delete:
                with self.assertRaises(aryavarth.AryavarthError) as caught:
                    call(key, 1)
                self.assertNotIn(key, "".join(traceback.format_exception(caught.exception)))


unittest.main()
