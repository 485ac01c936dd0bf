# SPDX-License-Identifier: MIT
"""A circuit breaker for the Django backend, so that a frozen store costs one short timeout.

A request that fails slowly opens the breaker. Requests then fail at once, while a thread probes the
store. The probe's answer closes the breaker. A store that refuses connections needs no breaker."""
import contextlib
import functools
import logging
import math
import os
import threading
import time
from collections.abc import Callable
from typing import Any

from . import AryavarthError, Client, OutcomeUnknown, RateLimited, Unavailable

OUTAGE = Unavailable, OutcomeUnknown
SHORT_SECONDS = 1.0  # the timeout, unless the app has chosen one
PROBE_WAIT_SECONDS = 0.5  # for a sign that the store is only slow, or has another node
LONG_SECONDS = 10.0  # the timeout after that sign
SLOW_SECONDS = 0.1  # a failure that takes less is cheap enough to happen in each call
LOG_SECONDS, NEW_OUTAGE_LOG_SECONDS = 60, 1  # at least between two log messages

logger = logging.getLogger("aryavarth.django")


class Probe(threading.Thread):
    """Calls READ after PAUSE seconds, and again while READ fails after SLOW seconds or more."""

    def __init__(self, read: Callable[[], object], slow: float, pause: float) -> None:
        super().__init__(name="aryavarth-probe", daemon=True)
        self._read, self._slow, self._pause = read, slow, pause
        self._pid = os.getpid()
        self.has_answer = False

    def run(self) -> None:
        time.sleep(self._pause)
        while not self.has_answer:
            start = time.monotonic()
            try:
                self._read()
            except OUTAGE:
                if time.monotonic() - start < self._slow:
                    return
                continue
            except AryavarthError:
                pass  # A refusal is an answer too.
            self.has_answer = True

    def is_running_after(self, seconds: float) -> bool:
        """A thread does not survive a fork, and uWSGI forks without telling Python."""
        if self._pid != os.getpid() or not self.is_alive():
            return False
        self.join(seconds)
        return self.is_alive()


class Breaker:
    """Threads share it without a lock, which might stay locked after a fork. A race costs only a
    second probe or log message."""

    def __init__(self, client: Client, timeout: float | None) -> None:
        self.client = client
        self._may_extend = timeout is None
        self._timeout = timeout or SHORT_SECONDS
        self._slow = min(SLOW_SECONDS, self._timeout / 2)
        self._probe: Probe | None = None
        self._logged_at = -math.inf
        self._has_recovered = False

    def is_open_after(self, seconds: float) -> bool:
        return self._probe is not None and self._probe.is_running_after(seconds)

    def _open(self, key: str, pause: float = 0) -> Probe:
        if self._probe and self.is_open_after(0):
            return self._probe
        read = functools.partial(self.client.entry, key, timeout=self._timeout)
        probe = Probe(read, self._slow, pause)
        with contextlib.suppress(RuntimeError):  # Python 3.12 starts no thread in an atexit handler
            probe.start()
        self._probe = probe
        return probe

    def send(self, request: Callable[..., Any], is_idempotent: bool, probe_key: str) -> Any:
        """The short timeout also cuts off a large value, a failover, or the wait for a token's
        rate. So if the store answers, REQUEST gets a second try with the long timeout."""
        start = time.monotonic()
        try:
            result = request(timeout=self._timeout)
        except RateLimited as error:
            if not self._may_extend:
                raise
            result = self._repeat(request, error, probe_key)
        except OUTAGE as error:
            if time.monotonic() - start < self._slow:
                raise
            probe = self._open(probe_key)
            if (not self._may_extend or probe.is_running_after(PROBE_WAIT_SECONDS)
                    or not probe.has_answer
                    or not (is_idempotent or isinstance(error, Unavailable))):
                raise
            result = self._repeat(request, error, probe_key)
        self._has_recovered = True
        return result

    def _repeat(self, request: Callable[..., Any], first: AryavarthError, probe_key: str) -> Any:
        start = time.monotonic()
        try:
            return request(timeout=LONG_SECONDS)
        except OUTAGE:
            if time.monotonic() - start >= LONG_SECONDS / 2:
                # The probe is no guide here: a store with a stalled disk still answers reads.
                self._open(probe_key, pause=LONG_SECONDS)
            if isinstance(first, OutcomeUnknown):
                raise first from None
            raise

    def log(self, error: AryavarthError) -> None:
        pause = NEW_OUTAGE_LOG_SECONDS if self._has_recovered else LOG_SECONDS
        if time.monotonic() - self._logged_at >= pause:
            self._logged_at, self._has_recovered = time.monotonic(), False
            # The text of a response might name a key.
            reason = f"HTTP {error.status} {error.problem or ''}" if error.status else str(error)
            logger.warning("The cache is down, so reads miss and writes are dropped. %s: %s",
                           type(error).__name__, reason.strip())


class GuardedClient:
    """Stands in for the breaker's client during one call of the cache. While the breaker is open,
    a request waits for WAIT seconds, and then fails. With IS_FORCED, requests are sent all the
    same, until one meets the outage."""

    def __init__(self, breaker: Breaker, probe_key: str, wait: float, is_forced: bool) -> None:
        self._breaker, self._probe_key = breaker, probe_key
        self._wait, self._is_forced = wait, is_forced

    def __getattr__(self, name: str) -> Callable[..., Any]:
        return functools.partial(self._call, getattr(self._breaker.client, name))

    def _call(self, method: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        if not self._is_forced and self._breaker.is_open_after(self._wait):
            raise Unavailable("the store does not answer")
        try:
            return self._breaker.send(functools.partial(method, *arguments, **options),
                                      options.get("idempotent", False), self._probe_key)
        except OUTAGE:
            self._is_forced = False
            raise
