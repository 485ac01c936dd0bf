# SPDX-License-Identifier: MIT
"""One HTTP connection, blocking or for asyncio.

Each has an httpx transport of its own, so that it can be aborted alone and never waits for a pool.
httpx's `trace` extension reveals the socket, and whether a request was sent."""
import functools
import inspect
import math
import socket
import ssl
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

import httpx

from ._addresses import Address
from ._errors import TooLarge
from ._protocol import CHANGES, Reply, Request, parse_early_reply
from ._runtime import Job, Runtime, T, iterate, now
from ._values import CHUNK_BYTES

# A server or gateway may soon close a connection that was idle for longer.
LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=1, keepalive_expiry=4)
UNSENT_BYTES_MAX = 16384
URL_BYTES_MAX = 65536  # of httpx
BODY_METHODS = "POST", "PUT", "PATCH"


@functools.lru_cache(maxsize=16)
def _transaction_url(base: str) -> httpx.URL:
    """httpx parses a URL slowly. Other URLs are not cached: they have keys, which may be secret."""
    return httpx.URL(base + CHANGES)


def is_network_error(error: BaseException) -> bool:
    """httpx lets some errors of TLS, and of its library anyio, pass as they are."""
    return (isinstance(error, (httpx.TransportError, OSError))
            or type(error).__module__.startswith("anyio"))


def is_tls_refusal(error: BaseException | None) -> bool:
    """A certificate or a protocol was refused. A connection that just ends does not count."""
    while error and not isinstance(error, ssl.SSLError):
        error = error.__cause__ or error.__context__
    return type(error) in (ssl.SSLError, ssl.SSLCertVerificationError) and "EOF" not in str(error)


class _Refused(Exception):
    """Ends an upload, with the server's early reply."""


class Connection(ABC):
    def __init__(self, runtime: Runtime, address: Address, tls: ssl.SSLContext) -> None:
        self.runtime = runtime
        self.owner = runtime.owner()
        self.address = address
        self.has_sent = False  # the server may have got the current request
        self.progress_at = -math.inf  # of the current upload or response
        self.is_closed = False
        self.is_rejected = False  # by TLS, so another try would end alike
        self.used_at = time.time()  # the wall clock also counts the pause of a virtual machine
        self._has_replied = False  # on the current socket
        self._job: Job[Any] | None = None
        self._stream: Any = None  # httpcore's network stream
        self._open(verify=tls, limits=LIMITS, proxy=address.proxy)

    @abstractmethod
    def _open(self, **options: Any) -> None: ...

    @abstractmethod
    async def _send(self, request: Request, seconds: float) -> httpx.Response: ...

    @abstractmethod
    async def read(self) -> bytes:
        """Returns the next chunk of the response, or b"" at its end."""

    @abstractmethod
    def _abort(self) -> None: ...

    def start(self, work: Callable[[], Awaitable[T]]) -> Job[T]:
        job = self._job = Job(self.runtime, work)
        return job

    def rest(self) -> None:
        """Forgets the finished request."""
        self._job = None
        self.progress_at = -math.inf
        self.has_sent = False

    def close(self) -> None:
        """Never waits. If `has_sent` is false afterwards, the request will never be sent."""
        was_closed, self.is_closed = self.is_closed, True
        if not was_closed:
            self._abort()

    async def exchange(self, request: Request, seconds: float) -> Reply:
        """Leaves the body of a successful download to `read`. SECONDS limits each single wait."""
        sent_at, self.used_at = now(), time.time()
        if not isinstance(request.body, bytes):
            request = replace(request, body=self._until_refused(request.body, seconds))
        try:
            response = await self._send(request, seconds)
        except _Refused as refusal:
            reply: Reply = refusal.args[0]
            return reply
        self._has_replied = True
        self.address.is_suspect = False
        reply = Reply(self.address.base, response.status_code, dict(response.headers.items()),
                      sent_at=sent_at)
        self.progress_at = self.address.heard_at = now()
        if not (request.is_download and reply.ok):
            chunks = []
            while chunk := await self.read():
                self.progress_at = self.address.heard_at = now()
                chunks.append(chunk)
            reply.body = b"".join(chunks)
        return reply

    async def _until_refused(self, body: AsyncIterator[bytes],
                             seconds: float) -> AsyncIterator[bytes]:
        """httpx would send the whole body first, and lose the reply if the server hangs up."""
        async for chunk in body:
            # A new socket may be readable because of a TLS session ticket.
            if self._has_replied and self._stream.get_extra_info("is_readable"):
                data = b""
                while not (reply := parse_early_reply(self.address.base, data)):
                    result = self._stream.read(CHUNK_BYTES, seconds)
                    more = await result if inspect.isawaitable(result) else result
                    if not more or len(data) > CHUNK_BYTES:
                        raise ConnectionResetError("the server has ended the upload")
                    data += more
                raise _Refused(reply)
            self.progress_at = now()
            yield chunk

    def _build(self, request: Request, body: bytes | Iterator[bytes] | AsyncIterator[bytes],
               seconds: float, trace: object) -> httpx.Request:
        base, target = self.address.base, request.target
        if len(base) + len(target) > URL_BYTES_MAX:
            raise TooLarge("the keys do not fit into a URL")
        url = _transaction_url(base) if target == CHANGES else httpx.URL(base + target)
        headers = {"Host": url.netloc.decode(), "user-agent": "aryavarth-python", **request.headers}
        if self.address.authorization:
            headers["authorization"] = self.address.authorization
        timeouts = {"connect": seconds, "write": seconds, "read": seconds}
        extensions = {"timeout": timeouts, "trace": trace}
        if not isinstance(body, bytes):
            return httpx.Request(request.method, url, headers=headers, content=body,
                                 extensions=extensions)
        # With `stream`, httpx adds no header, and builds the request faster.
        if body or request.method in BODY_METHODS:
            headers["Content-Length"] = str(len(body))
        return httpx.Request(request.method, url, headers=headers, stream=httpx.ByteStream(body),
                             extensions=extensions)

    def _trace(self, event: str, info: dict[str, Any]) -> None:
        if event == "http11.send_request_headers.started":
            # Set, then test: `close` and its caller do the reverse in another thread.
            self.has_sent = info["request"].method != b"CONNECT"
            if self.is_closed:
                raise ConnectionAbortedError()
        elif event.endswith(("connect_tcp.complete", "start_tls.complete")):
            self._stream = info["return_value"]
            self._has_replied = False
            tcp = self._stream.get_extra_info("socket")
            # With httpx 0.23, Nagle's algorithm would delay each body by 40 ms.
            tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            # On a slow link, a large send buffer would hide the progress of an upload.
            with suppress(AttributeError, OSError):
                tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT, UNSENT_BYTES_MAX)


class BlockingConnection(Connection):
    def _open(self, **options: Any) -> None:
        self._transport = httpx.HTTPTransport(**options)
        self._is_busy = False

    def _use(self, step: Callable[[], T]) -> T:
        """Only the thread that uses a socket may close it, as its descriptor is soon reused."""
        self._is_busy = True
        try:
            if self.is_closed:
                raise ConnectionAbortedError()
            return step()
        finally:
            self._is_busy = False
            if self.is_closed and self._stream:
                self._stream.close()

    async def _send(self, request: Request, seconds: float) -> httpx.Response:
        body = request.body
        built = self._build(request, body if isinstance(body, bytes) else iterate(body), seconds,
                            self._trace)
        response = self._use(lambda: self._transport.handle_request(built))
        self._chunks = response.iter_raw()
        return response

    async def read(self) -> bytes:
        return self._use(lambda: next(self._chunks, b""))

    def _abort(self) -> None:
        if self._stream is None:
            return
        # After a fork, a shutdown would also end the parent's connection.
        if self._is_busy and self.owner == self.runtime.owner():
            with suppress(OSError):
                # SSLSocket.shutdown would let the other thread go on in plain text.
                socket.socket.shutdown(self._stream.get_extra_info("socket"), socket.SHUT_RDWR)
        else:
            self._stream.close()


class AsyncConnection(Connection):
    def _open(self, **options: Any) -> None:
        self._transport = httpx.AsyncHTTPTransport(**options)

    async def _trace_async(self, event: str, info: dict[str, Any]) -> None:
        self._trace(event, info)

    async def _send(self, request: Request, seconds: float) -> httpx.Response:
        response = await self._transport.handle_async_request(
            self._build(request, request.body, seconds, self._trace_async))
        self._chunks = response.aiter_raw()
        return response

    async def read(self) -> bytes:
        async for chunk in self._chunks:
            return chunk
        return b""

    def _abort(self) -> None:
        # The socket of another event loop is left to the garbage collector.
        if self.owner != self.runtime.owner():
            return
        if self._job:
            self._job.cancel()
            self._job.done.set()
        if self._stream:
            Job(self.runtime, self._stream.aclose)
