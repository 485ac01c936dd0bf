# SPDX-License-Identifier: MIT
"""The two clients: the shared calls, on asyncio or on threads."""
import asyncio
import builtins
import threading
from collections.abc import AsyncIterator, Callable, Generator, Iterable, Iterator, Mapping
from contextlib import asynccontextmanager, closing, contextmanager
from datetime import timedelta
from typing import Any

from ._addresses import Ca, Servers
from ._calls import Calls
from ._cluster import Cluster
from ._connection import AsyncConnection, BlockingConnection
from ._lease import Lease
from ._runtime import T, Tasks, Threads, finish, iterate
from ._streams import Download, Source
from ._types import (Change, Check, Counters, Delete, Entry, Format, Gap, LogEntry, Meta, Set, Ttl,
                     Version, When)


class Lock(Lease[threading.Event]):
    """A lock of a Client, with `held`, `lost` and `fencing_token`."""

    def set(self, value: Any, *, ttl: Ttl | None = None, meta: Meta | None = None,
            type: str | None = None, timeout: float | None = None) -> int:
        """Writes the locked key with fencing: raises LockLost unless the lock is still held."""
        return finish(self._write(Set(self.key, value, ttl=ttl, meta=meta, type=type), timeout))


class AsyncLock(Lease[asyncio.Event]):
    """A lock of an AsyncClient, with `held`, `lost` and `fencing_token`."""

    async def set(self, value: Any, *, ttl: Ttl | None = None, meta: Meta | None = None,
                  type: str | None = None, timeout: float | None = None) -> int:
        """Writes the locked key with fencing: raises LockLost unless the lock is still held."""
        return await self._write(Set(self.key, value, ttl=ttl, meta=meta, type=type), timeout)


class Client:
    """A blocking client. Threads may share it, and it works after a fork.

    `servers` has the addresses of a cluster's nodes, as a list or with commas. `ca` is the file of
    a private CA, or an SSLContext. The defaults are ARYAVARTH_SERVER, ARYAVARTH_TOKEN and
    ARYAVARTH_TLS_CA. `timeout` is the deadline of each call, by default 10 seconds.

    `counters` is the type of a counter that `incr` creates. With "json", it reads as an int. With
    "text", it reads as a str. A server up to 0.5.0 always creates text.

    For a client certificate, pass an SSLContext as `ca`. http_proxy, https_proxy, all_proxy and
    no_proxy choose a proxy as they do for curl.

    The client waits for the network in daemon threads, so uWSGI needs --enable-threads. After a
    fork, as with `gunicorn --preload`, the child opens its own connections. A held lock stays with
    the parent.

    A write refuses a value that JSON would damage, such as NaN, or bytes in a dict. A value that
    does not parse as its type says comes as bytes. Keys are decoded with `surrogateescape`.

    Lists and watches bound the decoding. A value that inflates beyond 64 MiB comes as its stored
    bytes. JSON comes as bytes if it has over 4 million opening brackets and braces. With `as_`
    "text" or "json", such a value is a DecodeError."""

    def __init__(self, servers: Servers | None = None, *, token: str | None = None,
                 timeout: float | None = None, ca: Ca | None = None,
                 counters: Counters = "text") -> None:
        self._cluster = Cluster(Threads(), BlockingConnection, servers, token, timeout, ca)
        self._calls = Calls(self._cluster, counters)

    # These repeat the signatures of Calls, because some editors cannot see through a wrapper.

    def get(self, key: str, default: Any = None, *, as_: Format | None = None,
            at: When | None = None, timeout: float | None = None) -> Any:
        """Returns the value, or `default` if the key is missing. The stored type decides between
        str, JSON and bytes, unless `as_` does. `at` makes it a point-in-time read."""
        return finish(self._calls.get(key, default, as_=as_, at=at, timeout=timeout))

    def entry(self, key: str, *, as_: Format | None = None, at: When | None = None,
              timeout: float | None = None) -> Entry | None:
        """Returns the value with its revision and metadata, or None if the key is missing."""
        return finish(self._calls.entry(key, as_=as_, at=at, timeout=timeout))

    def get_many(self, keys: Iterable[str], *, as_: Format | None = None,
                 timeout: float | None = None) -> builtins.list[Entry | None]:
        """Reads up to 1,000 different keys of one shard as a snapshot. Returns None in place of a
        missing key. With a server up to 0.5.0, the keys must fit into a URL."""
        return finish(self._calls.get_many(keys, as_=as_, timeout=timeout))

    def set(self, key: str, value: Any, *, ttl: Ttl | None = None, meta: Meta | None = None,
            type: str | None = None, if_seq: int | None = None, if_absent: bool = False,
            if_exists: bool = False, idempotent: bool = False,
            timeout: float | None = None) -> int:
        """Stores a str as text, bytes as they are, and the rest as JSON. Returns the revision.
        `idempotent` allows sending the write again after a lost response."""
        return finish(self._calls.set(key, value, ttl=ttl, meta=meta, type=type, if_seq=if_seq,
                                      if_absent=if_absent, if_exists=if_exists,
                                      idempotent=idempotent, timeout=timeout))

    def set_stream(self, key: str, source: Source, *, ttl: Ttl | None = None,
                   meta: Meta | None = None, type: str | None = None, if_seq: int | None = None,
                   if_absent: bool = False, if_exists: bool = False,
                   timeout: float | None = None) -> int:
        """Stores a binary file or chunks of bytes. `timeout` limits the time without progress."""
        return finish(self._calls.set_stream(key, source, ttl=ttl, meta=meta, type=type,
                                             if_seq=if_seq, if_absent=if_absent,
                                             if_exists=if_exists, timeout=timeout))

    def add(self, prefix: str, value: Any, *, ttl: Ttl | None = None, meta: Meta | None = None,
            type: str | None = None, timeout: float | None = None) -> str:
        """Stores the value under a generated key, and returns the key. Such keys sort by time."""
        return finish(self._calls.add(prefix, value, ttl=ttl, meta=meta, type=type,
                                      timeout=timeout))

    def delete(self, key: str, *, if_seq: int | None = None, idempotent: bool = False,
               timeout: float | None = None) -> bool:
        """Returns whether the key existed."""
        return finish(self._calls.delete(key, if_seq=if_seq, idempotent=idempotent,
                                         timeout=timeout))

    def delete_prefix(self, prefix: str, *, idempotent: bool = False,
                      timeout: float | None = None) -> int:
        """Deletes the keys with this prefix in all shards, not atomically. Returns their number.
        Refuses an empty prefix."""
        return finish(self._calls.delete_prefix(prefix, idempotent=idempotent, timeout=timeout))

    def incr(self, key: str, by: int = 1, *, ttl: Ttl | None = None, min: int | None = None,
             max: int | None = None, timeout: float | None = None) -> int:
        """Adds to a counter atomically, and returns the sum. `ttl` applies only to a new key.
        Beyond `min` or `max`, the error has the problem "out-of-range", and `expires`."""
        return finish(self._calls.incr(key, by, ttl=ttl, min=min, max=max, timeout=timeout))

    def patch(self, key: str, members: Mapping[str, Any], *, ttl: Ttl | None = None,
              if_seq: int | None = None, timeout: float | None = None) -> Any:
        """Applies a JSON merge patch, in which None removes a member. Returns the new value.
        The key must exist."""
        return finish(self._calls.patch(key, members, ttl=ttl, if_seq=if_seq, timeout=timeout))

    def expire(self, key: str, ttl: Ttl, *, idempotent: bool = False,
               timeout: float | None = None) -> bool:
        """Gives the key a new TTL. Returns False if the key is missing.
        The TTL "none" removes the expiry."""
        return finish(self._calls.expire(key, ttl, idempotent=idempotent, timeout=timeout))

    def transaction(self, changes: Iterable[Set | Delete | Check], *,
                    timeout: float | None = None) -> builtins.list[int | None]:
        """Applies all changes or none. Returns their revisions: None where nothing was written."""
        return finish(self._calls.transaction(changes, timeout=timeout))

    def update(self, key: str, fn: Callable[[Any], Any], *, default: Any = None,
               as_: Format | None = None, ttl: Ttl | None = None,
               timeout: float | None = None) -> Any:
        """Stores and returns `fn(value)`, in a compare-and-swap loop. So `fn` may run several
        times. It gets a copy of `default` for a missing key. Metadata and expiry stay.
        An expiry after the year 9999, or in over 100 years for a large value, becomes none."""
        return finish(self._calls.update(key, fn, default=default, as_=as_, ttl=ttl,
                                         timeout=timeout))

    def list(self, prefix: str = "", *, as_: Format | None = None, start: str | None = None,
             end: str | None = None, reverse: bool = False, limit: int | None = None,
             values: bool = True, timeout: float | None = None) -> Generator[Entry, None, None]:
        """Yields the entries in byte order, from `start` up to but without `end`. It is not a
        snapshot. `timeout` limits the time without progress."""
        return iterate(self._calls.list(prefix, as_=as_, start=start, end=end, reverse=reverse,
                                        limit=limit, values=values, timeout=timeout))

    def count(self, prefix: str = "", *, timeout: float | None = None) -> int:
        """Returns the number of keys with this prefix, in all shards."""
        return finish(self._calls.count(prefix, timeout=timeout))

    def history(self, key: str, *, timeout: float | None = None) -> Generator[Version, None, None]:
        """Yields the changes of the key, newest first."""
        return iterate(self._calls.history(key, timeout=timeout))

    def log(self, prefix: str = "", *, since: When | None = None, until: When | None = None,
            by: str | None = None, limit: int | None = None, values: bool = False,
            as_: Format | None = None, on_partial: Callable[[Gap], object] | None = None,
            timeout: float | None = None) -> Generator[LogEntry, None, None]:
        """Yields the kept changes of all keys with this prefix, newest first: after `since`, up to
        and including `until`, and of the writer `by`. With `values`, each "set" has its value,
        unless that is large: see `get(key, at=seq)`. `timeout` limits the time without progress.

        `on_partial` accepts a partial log, and is called once for each gap. Without it, the call
        raises LivesElsewhere if another shard owns some of the keys, and NotAllowed if the token
        may write only some. If `since` is before the start of the history, it raises the problem
        "past-not-kept" after the last change."""
        return iterate(self._calls.log(prefix, since=since, until=until, by=by, limit=limit,
                                       values=values, as_=as_, on_partial=on_partial,
                                       timeout=timeout))

    def watch(self, prefix: str = "", *, as_: Format | None = None, existing: bool = True,
              timeout: float | None = None) -> Generator[Change, None, None]:
        """Yields the existing keys, and then each change until the client is closed. It connects
        when the iteration begins, and resumes by itself. `timeout` applies to connecting.

        It never shows only a part of the prefix. It raises LivesElsewhere if another shard owns
        some of the keys, and NotAllowed if the token covers only some."""
        return iterate(self._calls.watch(prefix, as_=as_, existing=existing, timeout=timeout))

    @contextmanager
    def get_stream(self, key: str, *,
                   timeout: float | None = None) -> Iterator[Iterator[bytes] | None]:
        """Gives the chunks of a value, or None. `timeout` limits the time without progress."""
        with closing(Download(self._cluster, key, timeout)) as download:
            chunks = finish(download.open())
            yield None if chunks is None else iterate(chunks)

    @contextmanager
    def lock(self, key: str, *, ttl: float | timedelta = 30, wait: float | None = None,
             interval: float | None = None, timeout: float | None = None) -> Iterator[Lock]:
        """Holds and renews the key's lock. Raises Locked after `wait` seconds. Raises LockLost at
        the end of the block if the lock was lost. The `interval` of renewals is `ttl` / 3.
        By default it waits without end; `wait=0` tries once."""
        lock = Lock(self._cluster, key, ttl, interval, timeout, threading.Event())
        finish(lock._enter(wait))
        try:
            yield lock
        finally:
            finish(lock._leave())
        lock._raise_if_lost()

    def close(self) -> None:
        """Closes all connections. Watches end, and other calls fail.
        The client cannot be used again."""
        self._cluster.close()

    def __enter__(self: T) -> T:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class AsyncClient(Calls):
    """A client for asyncio, with the arguments of Client. A cancelled write may take effect.

    `set_stream` also takes an async iterable. It reads an ordinary file on the event loop."""

    def __init__(self, servers: Servers | None = None, *, token: str | None = None,
                 timeout: float | None = None, ca: Ca | None = None,
                 counters: Counters = "text") -> None:
        self._tasks = Tasks()
        super().__init__(Cluster(self._tasks, AsyncConnection, servers, token, timeout, ca),
                         counters)

    @asynccontextmanager
    async def get_stream(self, key: str, *, timeout: float | None = None
                         ) -> AsyncIterator[AsyncIterator[bytes] | None]:
        """Gives the chunks of a value, or None. `timeout` limits the time without progress."""
        with closing(Download(self._cluster, key, timeout)) as download:
            yield await download.open()

    @asynccontextmanager
    async def lock(self, key: str, *, ttl: float | timedelta = 30, wait: float | None = None,
                   interval: float | None = None,
                   timeout: float | None = None) -> AsyncIterator[AsyncLock]:
        """Holds and renews the key's lock. Raises Locked after `wait` seconds. Raises LockLost at
        the end of the block if the lock was lost. The `interval` of renewals is `ttl` / 3.
        By default it waits without end; `wait=0` tries once."""
        lock = AsyncLock(self._cluster, key, ttl, interval, timeout, asyncio.Event())
        await lock._enter(wait)
        try:
            yield lock
        finally:
            await lock._leave()
        lock._raise_if_lost()

    async def aclose(self) -> None:
        """Closes all connections. Watches end, and other calls fail.
        The client cannot be used again."""
        self._cluster.close()
        await self._tasks.settle()

    async def __aenter__(self: T) -> T:
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.aclose()
