# SPDX-License-Identifier: MIT
"""The two clients: the shared calls, on asyncio or on threads."""
import asyncio
import functools
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from datetime import timedelta
from typing import Any, Concatenate, ParamSpec

from ._addresses import Ca, Servers
from ._calls import Calls
from ._cluster import Cluster
from ._connection import AsyncConnection, BlockingConnection
from ._lease import Lease
from ._runtime import T, Tasks, Threads, finish, iterate
from ._streams import Download
from ._types import Meta, Set, Ttl

P = ParamSpec("P")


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


def _blocking(call: Callable[Concatenate[Calls, P], Awaitable[T]]
              ) -> Callable[Concatenate["Client", P], T]:
    @functools.wraps(call)
    def method(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return finish(call(self._calls, *args, **kwargs))
    return method


def _iterating(call: Callable[Concatenate[Calls, P], AsyncIterator[T]]
               ) -> Callable[Concatenate["Client", P], Generator[T, None, None]]:
    @functools.wraps(call)
    def method(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> Generator[T, None, None]:
        return iterate(call(self._calls, *args, **kwargs))
    return method


class Client:
    """A blocking client. Threads may share it, and it works after a fork.

    `servers` has the addresses of a cluster's nodes, as a list or with commas. `ca` is the file of
    a private CA, or an SSLContext. The defaults are ARYAVARTH_SERVER, ARYAVARTH_TOKEN and
    ARYAVARTH_TLS_CA. `timeout` is the deadline of each call, in seconds."""

    def __init__(self, servers: Servers | None = None, *, token: str | None = None,
                 timeout: float = 10, ca: Ca | None = None) -> None:
        self._cluster = Cluster(Threads(), BlockingConnection, servers, token, timeout, ca)
        self._calls = Calls(self._cluster)

    get = _blocking(Calls.get)
    entry = _blocking(Calls.entry)
    get_many = _blocking(Calls.get_many)
    set = _blocking(Calls.set)
    set_stream = _blocking(Calls.set_stream)
    add = _blocking(Calls.add)
    delete = _blocking(Calls.delete)
    delete_prefix = _blocking(Calls.delete_prefix)
    incr = _blocking(Calls.incr)
    patch = _blocking(Calls.patch)
    expire = _blocking(Calls.expire)
    transaction = _blocking(Calls.transaction)
    update = _blocking(Calls.update)
    count = _blocking(Calls.count)
    list = _iterating(Calls.list)
    history = _iterating(Calls.history)
    watch = _iterating(Calls.watch)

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
        the end of the block if the lock was lost. The `interval` of renewals is `ttl` / 3."""
        lock = Lock(self._cluster, key, ttl, interval, timeout, threading.Event())
        finish(lock._enter(wait))
        try:
            yield lock
        finally:
            finish(lock._leave())
        lock._raise_if_lost()

    def close(self) -> None:
        """Closes all connections. Watches end, and other calls fail."""
        self._cluster.close()

    def __enter__(self: T) -> T:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class AsyncClient(Calls):
    """A client for asyncio, with the arguments of Client. A cancelled write may take effect."""

    def __init__(self, servers: Servers | None = None, *, token: str | None = None,
                 timeout: float = 10, ca: Ca | None = None) -> None:
        self._tasks = Tasks()
        super().__init__(Cluster(self._tasks, AsyncConnection, servers, token, timeout, ca))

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
        the end of the block if the lock was lost. The `interval` of renewals is `ttl` / 3."""
        lock = AsyncLock(self._cluster, key, ttl, interval, timeout, asyncio.Event())
        await lock._enter(wait)
        try:
            yield lock
        finally:
            await lock._leave()
        lock._raise_if_lost()

    async def aclose(self) -> None:
        """Closes all connections. Watches end, and other calls fail."""
        self._cluster.close()
        await self._tasks.settle()

    async def __aenter__(self: T) -> T:
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.aclose()
