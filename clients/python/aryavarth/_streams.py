# SPDX-License-Identifier: MIT
"""Requests that last: uploads, downloads and watches."""
import inspect
from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator, Awaitable, Iterable
from contextlib import closing
from typing import Protocol, Union, runtime_checkable

from ._cluster import IDLE_SILENCE_SECONDS, PAUSE_SECONDS_MAX, PAUSE_SECONDS_MIN, Cluster
from ._connection import Connection
from ._errors import AryavarthError, Unavailable, is_temporary
from ._protocol import MISSING, Feed, Reply, Request, key_target, prefix_bytes, target
from ._runtime import now, sleep
from ._types import Change, Format
from ._values import CHUNK_BYTES, COMPRESSED, Inflater

NDJSON = "application/x-ndjson"
FEED_STALL_SECONDS = 35  # the server sends a heartbeat every 15 seconds


@runtime_checkable
class File(Protocol):
    def read(self, size: int, /) -> bytes | Awaitable[bytes]: ...


Source = Union[File, Iterable[bytes], AsyncIterable[bytes]]


class _SourceFailed(Exception):
    """Wraps the error of a source, which might look like one of the network."""


async def _chunks_of(source: Source) -> AsyncIterator[object]:
    if isinstance(source, File):
        while True:
            result = source.read(CHUNK_BYTES)
            if (chunk := await result if inspect.isawaitable(result) else result) == b"":
                return
            yield chunk
    elif isinstance(source, AsyncIterable):
        async for chunk in source:
            yield chunk
    else:
        for chunk in source:
            yield chunk


async def _body_of(source: Source) -> AsyncGenerator[bytes, None]:
    try:
        async for chunk in _chunks_of(source):
            if not isinstance(chunk, (bytes, bytearray, memoryview)):
                raise TypeError("a stream must be a binary file, or yield bytes")
            data = bytes(chunk)
            for start in range(0, len(data), CHUNK_BYTES):
                yield data[start:start + CHUNK_BYTES]
    except Exception as error:
        raise _SourceFailed(error) from None


async def upload(cluster: Cluster, target: str, headers: dict[str, str], source: Source,
                 stall: float) -> Reply:
    try:
        return await cluster.send(Request("PUT", target, headers, _body_of(source), stall=stall),
                                  now() + stall)
    except _SourceFailed as failure:
        error = failure.args[0]
    raise error


class Download:
    def __init__(self, cluster: Cluster, key: str, timeout: float | None) -> None:
        self._cluster = cluster
        self._stall = cluster.timeout(timeout)
        self._request = Request("GET", key_target(key), expected=MISSING, stall=self._stall,
                                is_download=True)
        self._connection: Connection | None = None

    async def open(self) -> AsyncIterator[bytes] | None:
        reply, connection = await self._cluster.open(self._request, now() + self._stall)
        if not reply.ok:
            self._cluster.keep(connection)
            return None
        self._connection = connection
        reply.seq()  # refuses the page of another server
        is_compressed = reply.headers.get("content-encoding", "").lower() in COMPRESSED
        return self._read(connection, Inflater() if is_compressed else None)

    async def _read(self, connection: Connection,
                    inflater: Inflater | None) -> AsyncIterator[bytes]:
        while chunk := await self._cluster.supervise(connection, connection.read, None):
            for piece in filter(None, inflater.feed(chunk) if inflater else [chunk]):
                yield piece
        self._connection = None
        self._cluster.keep(connection)
        if inflater:
            inflater.finish()

    def close(self) -> None:
        if self._connection:
            self._connection.close()


async def watch(cluster: Cluster, prefix: str, as_: Format | None, existing: bool,
                timeout: float | None) -> AsyncGenerator[Change, None]:
    feed = Feed(prefix, {} if existing else {"after": "now"}, as_)
    connection = None
    pause = PAUSE_SECONDS_MIN
    while not (connection and cluster.is_closed):
        position, retry_after = feed.position, None
        feed = Feed(prefix, position, as_)
        path = target("/changes", prefix=prefix_bytes(prefix), follow="true", **position)
        request = Request("GET", path, {"accept": NDJSON}, stall=FEED_STALL_SECONDS,
                          is_download=True)
        try:
            reply, connection = await cluster.open(request, cluster.deadline(timeout))
            with closing(connection):
                if not reply.headers.get("content-type", "").startswith(NDJSON):
                    raise reply.foreign()
                while chunk := await _read_feed(cluster, connection):
                    for line in feed.split(chunk):
                        for change in feed.take(line):
                            yield change
        except AryavarthError as error:
            if not connection or not is_temporary(error):
                raise
            retry_after = error.retry_after
        has_advanced = feed.position is not position
        pause = PAUSE_SECONDS_MIN if has_advanced else min(2 * pause, PAUSE_SECONDS_MAX)
        await sleep(cluster.runtime, retry_after or pause)


async def _read_feed(cluster: Cluster, connection: Connection) -> bytes:
    try:
        return await cluster.supervise(connection, connection.read, now() + FEED_STALL_SECONDS,
                                       IDLE_SILENCE_SECONDS)
    except Unavailable:
        connection.address.failed_at = now()
        raise
