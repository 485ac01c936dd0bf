# SPDX-License-Identifier: MIT
"""A cache backend for Django: "BACKEND": "aryavarth.django.AryavarthCache".

Values are pickled, as in Django's own backends. Whoever can write below the prefix can run code in
the app."""
from __future__ import annotations

import contextlib
import functools
import hashlib
import pickle
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, cast
from urllib.parse import quote

from asgiref.sync import sync_to_async
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache  # type: ignore[import]
from django.core.exceptions import ImproperlyConfigured  # type: ignore[import]

from . import AryavarthError, Client, Delete, OutcomeUnknown, PreconditionFailed, Set, TooLarge
from ._breaker import OUTAGE, Breaker, GuardedClient
from ._pieces import Write, read_all, write_all

_OPTIONS = "prefix", "hash_keys", "IGNORE_EXCEPTIONS", "token", "timeout", "ca"
# The server's longest TTL, 100 years. Apps write larger numbers to mean "for ever".
_MAX_TTL = 3155760000
_CAS_TRIES = 3
# A dropped delete leaves a stale value. So it waits for a probe whose answer may be on its way.
_DELETE_WAIT_SECONDS = 0.05


class _UnknownOption(ImproperlyConfigured, TypeError):  # type: ignore[misc]
    """Django's error for a wrong setting, and Python's for an unknown argument."""


@functools.lru_cache(maxsize=None)
def _shared_client(servers: str, **options: Any) -> Client:
    """Django makes a backend for each thread or async context. Those of a process share their
    connections, and what they know of failed nodes."""
    return Client(servers=servers or None, **options)


@functools.lru_cache(maxsize=None)
def _shared_breaker(servers: str, **options: Any) -> Breaker:
    """Its client is not that of the other caches, which wait for a restart."""
    client = Client(servers=servers or None, **options)
    client._cluster.restart_seconds = 0
    return Breaker(client, options.get("timeout"))


def _is_session(key: object) -> bool:
    return str(key).startswith("django.contrib.sessions.")


def _is_counter(value: object) -> bool:
    return type(value) is int and abs(value) < 2**62


def _dump(value: object) -> Any:
    """An integer is not pickled, so that the server can increment it."""
    return value if _is_counter(value) else pickle.dumps(value, pickle.HIGHEST_PROTOCOL)


def _load(stored: object) -> Any:
    return pickle.loads(stored) if isinstance(stored, bytes) else stored


def _save_session(client: Client, name: str, stored: Any, ttl: float | str) -> None:
    """Fencing: a frozen node can apply a write much later, even after a logout. So the write
    names the revision that it replaces, if need be of a placeholder that reads as missing."""
    seq = 0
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


def _create(client: Client, name: str, stored: Any, ttl: float | str) -> bool:
    """Returns whether the key was absent."""
    # After a lost response, the ID tells this write from a rival's with the same value.
    meta = {"add-id": uuid.uuid4().hex}
    create = functools.partial(client.set, name, stored, ttl=ttl, meta=meta, if_absent=True)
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


class AryavarthCache(BaseCache):  # type: ignore[misc]
    """LOCATION has the servers. OPTIONS has `prefix`, `hash_keys` and `IGNORE_EXCEPTIONS`, and
    `token`, `timeout` and `ca` for the Client.

    In a cache the last writer wins, so every write but incr() is repeated after a lost response.

    add() and incr() are atomic, and incr() can raise OutcomeUnknown. A repeated delete may report
    that the key was missing. set_many() and delete_many() are not atomic.

    A frozen node can apply a write when it wakes, and so bring back an old value. Such a write
    brings back no data of a destroyed session, but can leave an empty one until its TTL ends.

    `prefix` must not be empty. A missing final slash is added.

    With `hash_keys`, the store gets the SHA-256 of each key. `prefix` and KEY_PREFIX stay readable.

    With `IGNORE_EXCEPTIONS`, a call that meets Unavailable or OutcomeUnknown is a miss: add(),
    touch() and delete() return False, set_many() returns the keys that may not be stored, and
    incr() raises ValueError. A call that writes or deletes a key of Django's sessions is always
    tried, and raises. clear() names no key, so its failure is ignored. The logger
    "aryavarth.django" gets a warning for each outage, and then one a minute.

    That option also shortens the default `timeout` to a second. If the store then answers a probe
    within half a second, the request gets ten seconds more. Otherwise calls miss at once, until
    the store answers."""

    def __init__(self, location: str | Sequence[str], params: dict[str, Any]) -> None:
        super().__init__(params)
        servers = location if isinstance(location, str) else ",".join(location)
        options = dict(params.get("OPTIONS", {}))
        if unknown := [repr(name) for name in options if name not in _OPTIONS]:
            raise _UnknownOption(f"unknown option {', '.join(unknown)}; "
                                 f"the options are {', '.join(_OPTIONS)}")
        prefix = options.pop("prefix", "django/")
        if not isinstance(prefix, str) or not prefix:
            raise ImproperlyConfigured("prefix must be a string that is not empty")
        # With the slash, clearing `app` spares `apple/`. The quoted KEY_PREFIX has no colon.
        self._scope = f"{prefix.removesuffix('/')}/{quote(str(self.key_prefix), safe='')}:"
        # Django's default key function begins with KEY_PREFIX, which the scope already has.
        self._redundant = "" if params.get("KEY_FUNCTION") else f"{self.key_prefix}:"
        self._hashes_keys = options.pop("hash_keys", False)
        is_ignoring = options.pop("IGNORE_EXCEPTIONS", False)
        self._breaker = _shared_breaker(servers, **options) if is_ignoring else None
        self._client = self._breaker.client if self._breaker else _shared_client(servers, **options)

    @contextlib.contextmanager
    def _store(self, written: Iterable[object] = (), wait: float = 0) -> Iterator[Client]:
        """Gives the client for one call, which changes the keys WRITTEN. An ignored failure ends
        the block, and the code after the block returns the miss."""
        if not self._breaker:
            yield self._client
            return
        has_session = any(map(_is_session, written))
        guarded = GuardedClient(self._breaker, self._scope + "probe", wait, is_forced=has_session)
        try:
            yield cast(Client, guarded)
        except OUTAGE as error:
            self._breaker.log(error)
            if has_session:
                raise

    def _key(self, key: object, version: int | None) -> str:
        made: str = self.make_key(key, version)
        if self._hashes_keys:
            # Django's warning about a key that memcached would refuse quotes the key.
            return self._scope + hashlib.sha256(made.encode(errors="surrogatepass")).hexdigest()
        self.validate_key(made)
        return self._scope + made.removeprefix(self._redundant)

    def _ttl(self, timeout: float | None) -> float | str:
        """Returns 0 for a value that expires at once."""
        if timeout is DEFAULT_TIMEOUT:
            timeout = self.default_timeout
        return "none" if timeout is None or timeout > _MAX_TTL else max(timeout, 0)

    def get(self, key: object, default: Any = None, version: int | None = None) -> Any:
        if _is_session(key):
            # The cookie shows that another worker has had an answer. Django would log its user out
            # if a new worker did not wait for a restart.
            self._client._cluster.outage.has_had_answer = True
        stored = None
        with self._store() as client:
            stored = client.get(self._key(key, version))
        return default if stored is None else _load(stored)

    def get_many(self, keys: Iterable[Any], version: int | None = None) -> dict[Any, Any]:
        named = [(key, self._key(key, version)) for key in keys]
        found = {}
        with self._store() as client:
            found = read_all(client, [name for _, name in named])
        return {key: _load(found[name].value) for key, name in named if name in found}

    def set(self, key: object, value: object, timeout: float | None = DEFAULT_TIMEOUT,
            version: int | None = None) -> None:
        name, stored, ttl = self._key(key, version), _dump(value), self._ttl(timeout)
        if not ttl:
            self.delete(key, version)
            return
        with self._store([key]) as client:
            if _is_session(key):
                _save_session(client, name, stored, ttl)
            else:
                client.set(name, stored, ttl=ttl, idempotent=True)

    def set_many(self, data: Mapping[Any, Any], timeout: float | None = DEFAULT_TIMEOUT,
                 version: int | None = None) -> list[Any]:
        ttl = self._ttl(timeout)
        names: dict[Any, str] = {}
        pending: dict[str, Write] = {}
        for key, value in data.items():
            if _is_session(key):
                self.set(key, value, timeout, version)
            else:
                name = names[key] = self._key(key, version)
                pending[name] = Set(name, _dump(value), ttl=ttl) if ttl else Delete(name)
        with self._store() as client:
            for piece in write_all(client, list(pending.values())):
                for write in piece:
                    del pending[write.key]
        return [key for key, name in names.items() if name in pending]

    def add(self, key: object, value: object, timeout: float | None = DEFAULT_TIMEOUT,
            version: int | None = None) -> bool:
        name, ttl = self._key(key, version), self._ttl(timeout)
        with self._store([key]) as client:
            if not ttl:
                return client.entry(name) is None
            if not (_is_session(key) and value):
                return _create(client, name, _dump(value), ttl)
            # A key is absent after a logout too, so a late creation must bring back no data.
            if is_added := _create(client, name, _dump({}), ttl):
                _save_session(client, name, _dump(value), ttl)
            return is_added
        return False

    def touch(self, key: object, timeout: float | None = DEFAULT_TIMEOUT,
              version: int | None = None) -> bool:
        name, ttl = self._key(key, version), self._ttl(timeout)
        if not ttl:
            return self.delete(key, version)
        with self._store([key]) as client:
            with contextlib.suppress(TooLarge):
                return client.expire(name, ttl, idempotent=True)
            # The server renews no value over 1 MiB. Compare-and-swap: a concurrent write wins.
            if entry := client.entry(name):
                with contextlib.suppress(PreconditionFailed):
                    client.set(name, entry.value, ttl=ttl, meta=entry.meta, if_seq=entry.seq,
                               idempotent=True)
            return entry is not None
        return False

    def incr(self, key: object, delta: int = 1, version: int | None = None) -> Any:
        def add_delta(stored: object) -> Any:
            if stored is None:
                raise ValueError(missing)
            return _dump(_load(stored) + delta)

        name = self._key(key, version)
        missing = f"Key '{name if self._hashes_keys else key}' not found"
        with self._store([key]) as client:
            if _is_counter(delta):
                # The server would count a missing key as 0. The bound admits only counters above
                # 0, and leaves the rest to compare-and-swap.
                try:
                    return client.incr(name, delta, min=delta + 1)
                except AryavarthError as error:
                    if error.problem not in ("out-of-range", "not-a-number"):
                        raise
            return _load(client.update(name, add_delta))
        raise ValueError(missing)

    def delete(self, key: object, version: int | None = None) -> bool:
        with self._store([key], _DELETE_WAIT_SECONDS) as client:
            return client.delete(self._key(key, version), idempotent=True)
        return False

    def delete_many(self, keys: Iterable[Any], version: int | None = None) -> None:
        keys = list(keys)
        names = dict.fromkeys(self._key(key, version) for key in keys)
        with self._store(keys, _DELETE_WAIT_SECONDS) as client:
            list(write_all(client, [Delete(name) for name in names]))

    def clear(self) -> None:
        with self._store(wait=_DELETE_WAIT_SECONDS) as client:
            client.delete_prefix(self._scope, idempotent=True)

    async def aincr(self, key: object, delta: int = 1, version: int | None = None) -> Any:
        """The inherited method is a get and a set, which is not atomic."""
        return await sync_to_async(self.incr)(key, delta, version)

    # The inherited methods for many keys send a request for each key.

    async def aget_many(self, keys: Iterable[Any], version: int | None = None) -> Any:
        return await sync_to_async(self.get_many)(keys, version)

    async def aset_many(self, data: Mapping[Any, Any], timeout: float | None = DEFAULT_TIMEOUT,
                        version: int | None = None) -> Any:
        return await sync_to_async(self.set_many)(data, timeout, version)

    async def adelete_many(self, keys: Iterable[Any], version: int | None = None) -> None:
        await sync_to_async(self.delete_many)(keys, version)
