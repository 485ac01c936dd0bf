# SPDX-License-Identifier: MIT
"""A lock with a TTL that is renewed in the background, as `aryavarth lock` holds it."""
import asyncio
import math
import secrets
import threading
from contextlib import suppress
from datetime import timedelta
from typing import Generic, TypeVar

from ._cluster import Cluster
from ._errors import AryavarthError, Locked, LockLost, OutcomeUnknown, is_temporary
from ._protocol import MISSING, Reply, Request, key_bytes, key_target, put_request, seconds
from ._runtime import Job, now, sleep
from ._types import Set
from ._values import JSON, encode

Event = TypeVar("Event", bound=threading.Event | asyncio.Event)
TRUSTED_SHARE = 0.9  # of the TTL; the rest allows for clock drift, and for the holder to stop
LONG_POLL_SECONDS = 30
RETRY_SECONDS = 0.1
ABANDON_SECONDS = 1  # for the release after a failed acquisition


class Lease(Generic[Event]):
    """`fencing_token` is greater than that of each earlier holder. The event `lost` is set when the
    lock may be gone, before its TTL ends."""

    def __init__(self, cluster: Cluster, key: str, ttl: float | timedelta, interval: float | None,
                 timeout: float | None, lost: Event) -> None:
        key_bytes(key)
        self.key = key
        self.lost = lost
        self.fencing_token = 0
        self._cluster = cluster
        self._owner = cluster.runtime.owner()
        self._lock_key = key.removesuffix(".lock") + ".lock"
        self._ttl = math.ceil(seconds("ttl", ttl))
        self._interval = self._ttl / 3 if interval is None else seconds("interval", interval)
        self._timeout = cluster.timeout(timeout)
        self._id = secrets.token_hex(16)
        self._confirmed_at = now()  # the server's TTL has begun no earlier
        self._may_be_ours = False
        self._has_left = False
        self._stop = cluster.runtime.flag()

    @property
    def held(self) -> bool:
        """Goes by the clock, so it is right at once after a pause of the process.

        False once the server says that the lock is gone, or when no renewal is confirmed for 90 %
        of the TTL."""
        return not self._has_left and not self.lost.is_set() and now() < self._end()

    def _end(self) -> float:
        return self._confirmed_at + TRUSTED_SHARE * self._ttl

    def _due(self) -> float:
        return min(self._confirmed_at + self._interval, self._end())

    async def _send(self, method: str, deadline: float, **query: object) -> Reply:
        return await self._cluster.send(Request(
            method, key_target(self._lock_key, lock="true", **query), {"content-type": JSON},
            encode({"ID": self._id})[0], idempotent=True, expected=(423, "lock-lost"),
            is_urgent=query.get("renew") == "true"), deadline)

    async def _put(self, renew: str, deadline: float) -> Reply:
        # If a power failure lost the write, the server would give the lock to a second client.
        return await self._send("PUT", deadline, renew=renew, ttl=self._ttl, durability="always")

    async def _enter(self, wait: float | None) -> None:
        if wait is not None and not wait >= 0:
            raise ValueError("wait must be 0 or more seconds")
        try:
            await self._acquire(math.inf if wait is None else now() + wait)
            self._renewal = Job(self._cluster.runtime, self._keep)
        except BaseException as error:
            if self._may_be_ours or not isinstance(error, Exception):
                await self._release(min(self._timeout, ABANDON_SECONDS))
            raise

    async def _acquire(self, end: float) -> None:
        is_waiting = False
        while True:
            try:
                if await self._try():
                    return
            except AryavarthError as error:
                self._may_be_ours |= isinstance(error, OutcomeUnknown)
                pause = error.retry_after or RETRY_SECONDS
                may_wait = is_waiting and is_temporary(error) and not self._cluster.is_closed
                if not may_wait or now() + pause >= end:
                    raise
                await sleep(self._cluster.runtime, pause)
                continue
            if now() >= end:
                raise Locked(f"another client holds the lock of {self.key!r}", 423)
            is_waiting = True
            await self._await_release(end)

    async def _try(self) -> bool:
        reply = await self._put("false", now() + self._timeout)
        self._may_be_ours |= reply.ok or reply.is_repeated
        if not reply.ok:
            return False
        self.fencing_token = reply.number("seq")
        # An earlier attempt may have acquired the lock. Only a renewal surely restarts the TTL.
        if now() >= self._due():
            reply = await self._put("true", now() + self._timeout)
            if not reply.ok:
                return False
            self._confirmed_at = reply.sent_at
        if not self.held:
            raise LockLost(f"acquiring the lock of {self.key!r} took its whole TTL; raise the ttl")
        return True

    async def _await_release(self, end: float) -> None:
        """The tasks that wait for one lock take turns on one connection."""
        slot = self._cluster.runtime.slots(self._lock_key, 1)
        if slot and not await slot.acquire(min(end - now(), LONG_POLL_SECONDS)):
            return
        try:
            await self._long_poll(min(end - now(), LONG_POLL_SECONDS))
        finally:
            if slot:
                slot.release()

    async def _long_poll(self, limit: float) -> None:
        """A long poll takes whole seconds. If it fails, the next acquisition tells why."""
        if limit >= 1:
            headers = {"if-none-match": "*", "prefer": f"wait={int(limit)}"}
            poll = Request("GET", key_target(self._lock_key), headers, expected=(304, *MISSING),
                           is_idle=True)
            with suppress(AryavarthError):
                if not (await self._cluster.send(poll, now() + limit + self._timeout)).ok:
                    return
        await sleep(self._cluster.runtime, min(limit, RETRY_SECONDS))

    async def _keep(self) -> None:
        due = self._due()
        try:
            while not await self._stop.wait(due - now()) and self.held:
                end = self._end()
                try:
                    # This deadline leaves time for another try, at another node.
                    reply = await self._put("true", min(end, now() + self._ttl / 3))
                    if not reply.ok or not self.held:
                        return
                    reply.number("seq")  # refuses the page of another server
                    self._confirmed_at = reply.sent_at
                    due = self._due()
                except AryavarthError as error:
                    due = min(end, now() + (error.retry_after or RETRY_SECONDS))
        finally:
            if not self._has_left:
                self.lost.set()

    async def _release(self, limit: float) -> bool:
        """Returns whether the lock was gone already. A cancellation does not stop the job."""
        job = Job(self._cluster.runtime, lambda: self._send("DELETE", now() + limit))
        with suppress(AryavarthError):
            if await job.done.wait(limit) and not (reply := job.result()).is_repeated:
                return not reply.ok or reply.number("deleted") == 0
        return False

    async def _leave(self) -> None:
        if self._owner != self._cluster.runtime.owner():
            return  # after a fork, the lock stays the parent's
        if not self.held:
            self.lost.set()
        self._has_left = True
        self._stop.set()
        self._renewal.cancel()
        if await self._release(min(self._timeout, self._ttl)):
            self.lost.set()

    def _raise_if_lost(self) -> None:
        if self.lost.is_set():
            raise LockLost(f"the lock of {self.key!r} was lost", problem="lock-lost")

    async def _write(self, change: Set, timeout: float | None) -> int:
        if self.key == self._lock_key:
            raise ValueError("a key that ends in .lock is the lock itself, and takes no value")
        request = put_request(change, ID=self._id, fence="true")
        if not self.held:
            self.lost.set()
        self._raise_if_lost()
        try:
            return (await self._cluster.send(request, self._cluster.deadline(timeout))).seq()
        except LockLost:
            self.lost.set()
            raise
