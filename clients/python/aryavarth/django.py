# SPDX-License-Identifier: MIT
"""A cache backend for Django: "BACKEND": "aryavarth.django.AryavarthCache".

Values are pickled, as in Django's own backends. Whoever can write below the prefix can run code in
the app."""
from __future__ import annotations

import contextlib
import functools
import pickle
import uuid
from collections.abc import Iterable, Sequence
from typing import Any
from urllib.parse import quote

from asgiref.sync import sync_to_async
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache  # type: ignore[import]
from django.core.exceptions import ImproperlyConfigured  # type: ignore[import]

from . import (AryavarthError, Client, Entry, LivesElsewhere, OutcomeUnknown, PreconditionFailed,
               TooLarge)

# The query of a multi-get. Servers and proxies take 8 KiB by default.
_MAX_QUERY_BYTES = 7000
# The server's longest TTL, 100 years. Apps write larger numbers to mean "for ever".
_MAX_TTL = 3155760000
_CAS_TRIES = 3


@functools.lru_cache(maxsize=None)
def _shared_client(servers: str, **options: Any) -> Client:
    """Django makes a backend for each thread or async context. Those of a process share their
    connections, and what they know of failed nodes."""
    return Client(servers=servers or None, **options)


def _is_session(key: object) -> bool:
    return str(key).startswith("django.contrib.sessions.")


def _is_counter(value: object) -> bool:
    return type(value) is int and abs(value) < 2**62


def _dump(value: object) -> Any:
    """An integer is not pickled, so that the server can increment it."""
    return value if _is_counter(value) else pickle.dumps(value, pickle.HIGHEST_PROTOCOL)


def _load(stored: object) -> Any:
    return pickle.loads(stored) if isinstance(stored, bytes) else stored


class AryavarthCache(BaseCache):  # type: ignore[misc]
    """LOCATION has the servers. OPTIONS has `prefix`, and the other arguments of Client.

    In a cache the last writer wins, so every write but incr() is repeated after a lost response.

    add() and incr() are atomic, and incr() can raise OutcomeUnknown. A repeated delete may report
    that the key was missing.

    A frozen node can apply a write when it wakes, and so bring back an old value. Such a write
    brings back no data of a destroyed session, but can leave an empty one until its TTL ends.

    `prefix` must not be empty. A missing final slash is added."""

    def __init__(self, location: str | Sequence[str], params: dict[str, Any]) -> None:
        super().__init__(params)
        servers = location if isinstance(location, str) else ",".join(location)
        options = dict(params.get("OPTIONS", {}))
        prefix = options.pop("prefix", "django/")
        if not isinstance(prefix, str) or not prefix:
            raise ImproperlyConfigured("prefix must be a string that is not empty")
        # With the slash, clearing `app` spares `apple/`. The quoted KEY_PREFIX has no colon.
        self._scope = f"{prefix.removesuffix('/')}/{quote(str(self.key_prefix), safe='')}:"
        # Django's default key function begins with KEY_PREFIX, which the scope already has.
        self._redundant = "" if params.get("KEY_FUNCTION") else f"{self.key_prefix}:"
        self._client = _shared_client(servers, **options)

    def _key(self, key: object, version: int | None) -> str:
        made: str = self.make_key(key, version)
        self.validate_key(made)
        return self._scope + made.removeprefix(self._redundant)

    def _ttl(self, timeout: float | None) -> float | str:
        """Returns 0 for a value that expires at once."""
        if timeout is DEFAULT_TIMEOUT:
            timeout = self.default_timeout
        return "none" if timeout is None or timeout > _MAX_TTL else max(timeout, 0)

    def get(self, key: object, default: Any = None, version: int | None = None) -> Any:
        stored = self._client.get(self._key(key, version))
        return default if stored is None else _load(stored)

    def get_many(self, keys: Iterable[Any], version: int | None = None) -> dict[Any, Any]:
        keys = list(keys)
        entries = self._entries([self._key(key, version) for key in keys])
        return {key: _load(entry.value) for key, entry in zip(keys, entries) if entry}

    def _entries(self, keys: list[str]) -> list[Entry | None]:
        query = "&key=".join(quote(key, safe="", errors="replace") for key in keys)
        if len(query) > _MAX_QUERY_BYTES and len(keys) > 1:
            half = len(keys) // 2
            return self._entries(keys[:half]) + self._entries(keys[half:])
        try:
            return self._client.get_many(keys)
        except (TooLarge, LivesElsewhere):
            return [self._client.entry(key) for key in keys]

    def set(self, key: object, value: object, timeout: float | None = DEFAULT_TIMEOUT,
            version: int | None = None) -> None:
        name, stored, ttl = self._key(key, version), _dump(value), self._ttl(timeout)
        if not ttl:
            self.delete(key, version)
        elif _is_session(key):
            self._save_session(name, stored, ttl)
        else:
            self._client.set(name, stored, ttl=ttl, idempotent=True)

    def _save_session(self, name: str, stored: Any, ttl: float | str) -> None:
        """Fencing: a frozen node can apply a write much later, even after a logout. So the write
        names the revision that it replaces, if need be of a placeholder that reads as missing."""
        client, seq = self._client, 0
        for _ in range(_CAS_TRIES):
            entry = client.entry(name)
            if seq and not entry:
                return  # A logout has come since the last try.
            with contextlib.suppress(PreconditionFailed, OutcomeUnknown):
                seq = entry.seq if entry else client.set(name, None, ttl=60, if_absent=True)
                client.set(name, stored, ttl=ttl, if_seq=seq)
                return
        # The other requests of a busy session must not starve this one.
        try:
            client.set(name, stored, ttl=ttl, if_exists=True, idempotent=True)
        except PreconditionFailed:
            if not seq:
                raise

    def add(self, key: object, value: object, timeout: float | None = DEFAULT_TIMEOUT,
            version: int | None = None) -> bool:
        client, name, ttl = self._client, self._key(key, version), self._ttl(timeout)
        if not ttl:
            return client.entry(name) is None
        if _is_session(key) and value:
            # A key is absent after a logout too, so a late creation must bring back no data.
            if is_added := self.add(key, {}, timeout, version):
                self.set(key, value, timeout, version)
            return is_added
        # After a lost response, the ID tells this write from a rival's with the same value.
        meta = {"add-id": uuid.uuid4().hex}
        create = functools.partial(client.set, name, _dump(value), ttl=ttl, meta=meta,
                                   if_absent=True)
        try:
            create()
        except PreconditionFailed:
            return False
        except OutcomeUnknown:
            with contextlib.suppress(AryavarthError):
                create(idempotent=True)
                return True
            with contextlib.suppress(AryavarthError):
                if entry := client.entry(name):
                    return entry.meta == meta
            raise
        return True

    def touch(self, key: object, timeout: float | None = DEFAULT_TIMEOUT,
              version: int | None = None) -> bool:
        client, name, ttl = self._client, self._key(key, version), self._ttl(timeout)
        if not ttl:
            return self.delete(key, version)
        with contextlib.suppress(TooLarge):
            return client.expire(name, ttl, idempotent=True)
        # The server renews no value over 1 MiB. Compare-and-swap: a concurrent write wins.
        if entry := client.entry(name):
            with contextlib.suppress(PreconditionFailed):
                client.set(name, entry.value, ttl=ttl, meta=entry.meta, if_seq=entry.seq,
                           idempotent=True)
        return entry is not None

    def incr(self, key: object, delta: int = 1, version: int | None = None) -> Any:
        def add_delta(stored: object) -> Any:
            if stored is None:
                raise ValueError(f"Key '{key}' not found")
            return _dump(_load(stored) + delta)

        client, name = self._client, self._key(key, version)
        if _is_counter(delta):
            # The server would count a missing key as 0. The bound admits only counters above 0,
            # and leaves the rest to compare-and-swap.
            try:
                return client.incr(name, delta, min=delta + 1)
            except AryavarthError as error:
                if error.problem not in ("out-of-range", "not-a-number"):
                    raise
        return _load(client.update(name, add_delta))

    def delete(self, key: object, version: int | None = None) -> bool:
        return self._client.delete(self._key(key, version), idempotent=True)

    def clear(self) -> None:
        self._client.delete_prefix(self._scope, idempotent=True)

    async def aincr(self, key: object, delta: int = 1, version: int | None = None) -> Any:
        """The inherited method is a get and a set, which is not atomic."""
        return await sync_to_async(self.incr)(key, delta, version)

    async def aget_many(self, keys: Iterable[Any], version: int | None = None) -> Any:
        """The inherited method sends a request for each key."""
        return await sync_to_async(self.get_many)(keys, version)
