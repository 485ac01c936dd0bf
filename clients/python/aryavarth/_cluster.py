# SPDX-License-Identifier: MIT
"""Client-side failover: chooses the address, keeps the deadline, and decides what is sent again."""
import math
import os
import re
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import NoReturn
from weakref import WeakValueDictionary

from ._addresses import Address, Ca, Servers, parse_addresses, tls_context
from ._connection import Connection, is_network_error, is_tls_refusal
from ._errors import AryavarthError, Unavailable, is_temporary, outcome_unknown
from ._outage import RESTART_SECONDS, Outage, is_restarting
from ._protocol import Reply, Request, seconds
from ._runtime import Job, Runtime, T, now, sleep

SILENCE_SECONDS = 1.0  # after this time without a sign of life, a node gets a ping
IDLE_SILENCE_SECONDS = 5.0  # the same for a watch or a long poll
PING_SECONDS = 2.0
OTHER_PING_SECONDS = 1.0
POLL_SECONDS = 0.05
PAUSE_SECONDS_MIN, PAUSE_SECONDS_MAX = 0.05, 1.0
IDLE_CONNECTIONS_MAX = 64  # for each address
QUEUE_SHARE = 0.8  # of a call's time, for the wait for a slot; the rest is for the response
PING = Request("GET", "/livez")


class Retries:
    """The failures of one request. Its methods raise when the request must end."""

    def __init__(self, cluster: "Cluster", request: Request, deadline: float) -> None:
        self.request = request
        self.end = deadline  # no attempt begins later
        self.unknown: AryavarthError | None = None  # of an attempt that may have taken effect
        self._cluster = cluster
        self._forgotten: AryavarthError | None = None  # of the first node that lacks the history
        self._latest: dict[Address, AryavarthError] = {}
        self._is_temporary = False  # a failure of this round may pass
        self._was_refused = False  # an address has taken no connection in this round
        self._pause = PAUSE_SECONDS_MIN

    def note(self, address: Address, error: AryavarthError, was_sent: bool,
             was_connected: bool, is_rejected: bool = False) -> None:
        if error.problem == "past-not-kept":  # each node has its own history
            self._forgotten = self._forgotten or error
            return
        status = error.status
        is_node_failure = status is None or status >= 500
        if is_node_failure:
            address.failed_at = now()
            address.is_suspect = status is None or error.problem == "shutting-down"
        # A gateway's 503 proves nothing: some send it when they lose the connection.
        stored_nothing = not is_node_failure or (status in (503, 507) and bool(error.problem))
        is_partial = "deleted" in (error.details or {}) and is_node_failure
        if not self.request.is_read and was_sent and (is_partial or not stored_nothing):
            self.unknown = error
        is_spent = was_sent and not isinstance(self.request.body, bytes)
        if (is_spent or (self.unknown and not self.request.idempotent)
                or not (is_node_failure or status == 429)):
            self.fail(error)
        self._latest[address] = error
        self._was_refused |= not was_connected and not is_rejected
        if self._cluster.restart_seconds or not is_restarting(error):
            self._is_temporary |= was_connected and is_temporary(error)

    def _asked_pause(self, error: AryavarthError) -> float:
        """Most restarts take much less time than their Retry-After. But an early try may meet a
        gateway's 502, so it is only for a call that cannot wait that long."""
        asked = error.retry_after or 0
        tries_early = (self._cluster.outage.has_had_answer and is_restarting(error)
                       and now() + asked >= self.end)
        return 0 if tries_early else asked

    async def pause(self) -> None:
        """Waits for the next round of all addresses."""
        cluster, errors = self._cluster, self._latest.values()
        if self._forgotten:
            self.fail()
        if self._is_temporary:
            pause = max([self._pause, *map(self._asked_pause, errors)])
            if now() + pause >= self.end:
                self.fail()
            self._pause = min(2 * self._pause, PAUSE_SECONDS_MAX)
            await sleep(cluster.runtime, pause)
        elif not (self._was_refused and not any(error.status for error in errors)
                  and await cluster.outage.wait(cluster.runtime, cluster.restart_seconds,
                                                self.end)):
            self.fail()
        self._is_temporary = self._was_refused = False

    def fail(self, error: AryavarthError | None = None) -> NoReturn:
        if self.unknown:
            raise outcome_unknown(self.unknown)
        errors = list(self._latest.values())
        raise (error or self._forgotten
               or next((each for each in reversed(errors) if each.status), None)
               or Unavailable("; ".join(map(str, errors)) or "the deadline has passed"))


class Cluster:
    """Threads share it by atomic list operations, as a lock might stay locked after a fork."""

    def __init__(self, runtime: Runtime, connection_class: type[Connection],
                 servers: Servers | None, token: str | None, timeout: float | None,
                 ca: Ca | None) -> None:
        self.runtime = runtime
        self.addresses = parse_addresses(servers, token)
        self.is_closed = False
        self.outage = Outage()
        self.restart_seconds = RESTART_SECONDS  # 0: no call waits for a restart
        self._timeout = None if timeout is None else seconds("timeout", timeout)
        self._ca = ca or os.getenv("ARYAVARTH_TLS_CA")
        self._connection_class = connection_class
        self._idle: dict[Address, list[Connection]] = {each: [] for each in self.addresses}
        self._connections: WeakValueDictionary[int, Connection] = WeakValueDictionary()

    def timeout(self, timeout: float | None, default: float = 10) -> float:
        return (self._timeout or default) if timeout is None else seconds("timeout", timeout)

    def deadline(self, timeout: float | None) -> float:
        return now() + self.timeout(timeout)

    def close(self) -> None:
        self.is_closed = True
        for reference in self._connections.valuerefs():
            if connection := reference():
                connection.close()

    def _take(self, address: Address, is_for_write: bool = False) -> Connection:
        """httpx sees a close that has arrived. But after a silence, the close may be on its way,
        or lost while this process was suspended. So a write then gets a new connection."""
        with suppress(IndexError):
            while (connection := self._idle[address].pop()).owner != self.runtime.owner():
                connection.close()
            if not is_for_write or abs(time.time() - connection.used_at) < SILENCE_SECONDS:
                return connection
            connection.close()
        connection = self._connection_class(self.runtime, address, tls_context(address, self._ca))
        self._connections[id(connection)] = connection
        if self.is_closed:
            connection.close()
        return connection

    def keep(self, connection: Connection) -> None:
        idle = self._idle[connection.address]
        connection.rest()
        if len(idle) < IDLE_CONNECTIONS_MAX:
            idle.append(connection)
        else:
            connection.close()

    async def send(self, request: Request, deadline: float) -> Reply:
        reply, connection = await self.open(request, deadline)
        self.keep(connection)
        return reply

    async def open(self, request: Request, deadline: float) -> tuple[Reply, Connection]:
        """The caller must keep or close the connection."""
        retries = Retries(self, request, deadline)
        is_exempt = request.is_urgent or request.is_idle or not isinstance(request.body, bytes)
        slots = None if is_exempt else self.runtime.slots()
        while True:
            if slots and not await slots.acquire(QUEUE_SHARE * (deadline - now())):
                retries.fail(Unavailable("too many calls wait; make fewer at once"))
            try:
                if result := await self._try_each(retries, deadline):
                    return result
            finally:
                if slots:
                    slots.release()
            await retries.pause()

    async def _try_each(self, retries: Retries, deadline: float) -> tuple[Reply, Connection] | None:
        request = retries.request
        for address in sorted(self.addresses, key=lambda each: each.failed_at):
            if self.is_closed:
                retries.fail(Unavailable("the client is closed"))
            if now() >= retries.end:
                retries.fail()
            connection = self._take(address, is_for_write=not request.is_read)
            is_pinging = self._needs_ping(address, request)
            try:
                if is_pinging:
                    await self._attempt(connection, PING, deadline)
                    connection.rest()
                    is_pinging = False
                reply = await self._attempt(connection, request, deadline)
            except Unavailable as failure:
                retries.note(address, failure, connection.has_sent and not is_pinging,
                             connection.has_sent, connection.is_rejected)
                continue
            error = None if reply.ok or reply.status in request.expected else reply.error()
            if error is None or not is_restarting(error):
                self.outage.end()
            if error is None or error.problem in request.expected:
                reply.is_repeated = retries.unknown is not None
                return reply, connection
            self.keep(connection)
            retries.note(address, error, was_sent=True, was_connected=True)
            if not request.is_read and not request.idempotent:
                # If the deadline cut off the next refusal, the outcome would be unknown.
                retries.end = min(retries.end, deadline - 1.25 * (now() - reply.sent_at))
            if reply.status == 429:
                break
        return None

    def _needs_ping(self, address: Address, request: Request) -> bool:
        """A write to a node that has frozen or stopped earlier would have an unknown outcome."""
        is_doubtful = address.heard_at < max(address.failed_at, now() - SILENCE_SECONDS)
        return not isinstance(request.body, bytes) or (not request.is_read and (
            address.is_suspect or (len(self.addresses) > 1 and is_doubtful)))

    async def _attempt(self, connection: Connection, request: Request, deadline: float) -> Reply:
        limit = max(request.stall, deadline - now(), POLL_SECONDS)
        # An upload has no deadline, and its source may be bound to the caller's thread.
        return await self.supervise(
            connection, lambda: connection.exchange(request, limit),
            deadline if isinstance(request.body, bytes) else None,
            IDLE_SILENCE_SECONDS if request.is_idle else SILENCE_SECONDS, request.stall)

    async def supervise(self, connection: Connection, work: Callable[[], Awaitable[T]],
                        deadline: float | None, silence: float = math.inf, stall: float = 0) -> T:
        """Runs WORK on CONNECTION: as a job, or directly if there is no DEADLINE. Any failure
        closes the connection. A failure of the network or the node raises Unavailable.
        The node is pinged after SILENCE seconds. STALL is as in Request."""
        try:
            if connection.is_closed or connection.owner != self.runtime.owner():
                raise ConnectionAbortedError("the connection is closed")
            job = None
            if deadline is not None:
                with suppress(RuntimeError):  # Python 3.12 starts no thread in an atexit handler
                    job = connection.start(work)
            if deadline is None or job is None:
                return await self._run_directly(connection, work, silence)
            await self._await(job, connection, deadline, silence, stall)
            if connection.is_closed:
                raise ConnectionAbortedError("the client is closed")
            return job.result()
        except BaseException as error:
            connection.close()
            if not is_network_error(error):
                raise
            connection.is_rejected = is_tls_refusal(error)
            # httpx quotes a malformed response, which may echo the token.
            reason = re.split(r":? (bytearray\(|b['\"])", str(error))[0] or type(error).__name__
        # Without a context, because httpx's errors may refer to the request, with its token.
        raise Unavailable(f"{connection.address.base}: {reason}")

    async def _run_directly(self, connection: Connection, work: Callable[[], Awaitable[T]],
                            silence: float) -> T:
        async def close_if_frozen() -> None:
            while not await done.wait(silence):
                last = connection.progress_at
                if (now() - last >= silence and await self._is_frozen(connection.address)
                        and not await done.wait(0) and connection.progress_at == last):
                    connection.close()

        done = self.runtime.flag()
        try:
            if len(self.addresses) > 1 and silence < math.inf:
                with suppress(RuntimeError):  # as in `supervise`
                    Job(self.runtime, close_if_frozen)
            return await work()
        finally:
            done.set()

    async def _await(self, job: Job[T], connection: Connection, deadline: float, silence: float,
                     stall: float) -> None:
        address = connection.address
        probe: Job[bool] | None = None
        probed_at = now()
        wait = silence
        while not await job.done.wait(min(wait, deadline - now())):
            deadline = max(deadline, connection.progress_at + stall)
            if now() >= deadline:
                raise TimeoutError("no response in time")
            if probe and await probe.done.wait(0):
                if probe.result():
                    raise TimeoutError("the node is frozen")
                probe, probed_at = None, now()
            if len(self.addresses) > 1:
                due = max(probed_at, address.heard_at) + silence - now()
                if not probe and due <= 0:
                    probe = Job(self.runtime, lambda: self._is_frozen(address))
                wait = POLL_SECONDS if probe else due

    async def _is_frozen(self, address: Address) -> bool:
        """A node that refuses connections may be finishing its requests before a stop. If no other
        node replies either, the link is slow."""
        start = now()
        if await self._ping(address, PING_SECONDS) or now() - start < PING_SECONDS:
            return False
        for other in sorted(self.addresses, key=lambda each: each.failed_at):
            if other is not address and await self._ping(other, OTHER_PING_SECONDS):
                return address.heard_at < start
        return False

    async def _ping(self, address: Address, limit: float) -> bool:
        connection = self._take(address)
        with suppress(Unavailable):
            await self.supervise(connection, lambda: connection.exchange(PING, 2 * limit),
                                 now() + limit)
            self.keep(connection)
            return True
        return False
