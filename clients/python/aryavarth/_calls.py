# SPDX-License-Identifier: MIT
"""The calls that Client and AsyncClient share."""
import builtins
import copy
import inspect
import random
import re
from collections.abc import AsyncGenerator, Callable, Iterable, Mapping
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import Any

from ._cluster import Cluster
from ._errors import AryavarthError, PreconditionFailed, TooLarge, is_temporary
from ._log import Gaps, log_entry_of
from ._protocol import (EPOCH, EVENTS, MILLISECOND, MISSING, Json, Reply, Request, at_parameter,
                        bytes_of, change_json, condition, entry_of, integer, key_bytes, key_of,
                        key_target, multi_get_requests, parse_time, prefix_bytes, put_request,
                        target, transaction_request, ttl_parameter, value_headers)
from ._runtime import now, sleep
from ._streams import Source, upload, watch
from ._types import (Change, Check, Counters, Delete, Entry, Format, Gap, LogEntry, Meta, Set, Ttl,
                     Version, When)
from ._values import BYTES, check_format, encode, format_of

PAGE_KEYS = 1000
TTL_MAX = timedelta(days=100 * 365.25)  # of the server
UPLOAD_STALL_SECONDS = 120  # the buffers of a slow link hide progress for long
BACKOFF_SECONDS_MIN, BACKOFF_SECONDS_MAX = 0.005, 0.25
JITTER = random.SystemRandom()  # leaves the program's seeded generator alone


class Calls:
    def __init__(self, cluster: Cluster, counters: Counters = "text") -> None:
        if counters not in ("text", "json"):
            raise ValueError('counters must be "text" or "json"')
        self._cluster = cluster
        self._counters = counters

    async def _send(self, request: Request, timeout: float | None) -> Reply:
        return await self._cluster.send(request, self._cluster.deadline(timeout))

    async def get(self, key: str, default: Any = None, *, as_: Format | None = None,
                  at: When | None = None, timeout: float | None = None) -> Any:
        """Returns the value, or `default` if the key is missing. The stored type decides between
        str, JSON and bytes, unless `as_` does. `at` makes it a point-in-time read."""
        entry = await self._read(key, as_, at, self._cluster.deadline(timeout))
        return entry.value if entry else default

    async def entry(self, key: str, *, as_: Format | None = None, at: When | None = None,
                    timeout: float | None = None) -> Entry | None:
        """Returns the value with its revision and metadata, or None if the key is missing."""
        return await self._read(key, as_, at, self._cluster.deadline(timeout))

    async def _read(self, key: str, as_: Format | None, at: When | None,
                    deadline: float) -> Entry | None:
        check_format(as_)
        request = Request("GET", key_target(key, at=at_parameter(at)), expected=MISSING)
        reply = await self._cluster.send(request, deadline)
        return reply.entry(key, as_) if reply.ok else None

    async def get_many(self, keys: Iterable[str], *, as_: Format | None = None,
                       timeout: float | None = None) -> builtins.list[Entry | None]:
        """Reads up to 1,000 different keys of one shard as a snapshot. Returns None in place of a
        missing key. With a server up to 0.5.0, the keys must fit into a URL."""
        check_format(as_)
        if isinstance(keys, str):
            raise TypeError("get_many takes a list of keys")
        if not (keys := list(keys)):
            return []
        found = {}
        for item in await self._multi_get(keys, self._cluster.deadline(timeout)):
            if (data := bytes_of(item, "value")) is None:
                raise TooLarge(f"the value of {key_of(item)!r} is too large for get_many; use get")
            found[key_of(item)] = entry_of(item, data, as_, is_bounded=False)
        return [found.get(key) for key in keys]

    async def _multi_get(self, keys: builtins.list[str], deadline: float) -> builtins.list[Json]:
        """A refused POST is not remembered, because the next node or shard may be newer."""
        get, post = multi_get_requests(keys)
        if post:
            try:
                return list((await self._cluster.send(post, deadline)).json("keys")["keys"])
            except AryavarthError as error:
                # An older server, or a gateway, may still take the GET.
                if is_temporary(error) or (error.problem and error.status != 404):
                    raise
        return list((await self._cluster.send(get, deadline)).json("keys")["keys"])

    async def set(self, key: str, value: Any, *, ttl: Ttl | None = None, meta: Meta | None = None,
                  type: str | None = None, if_seq: int | None = None, if_absent: bool = False,
                  if_exists: bool = False, idempotent: bool = False,
                  timeout: float | None = None) -> int:
        """Stores a str as text, bytes as they are, and the rest as JSON. Returns the revision.
        `idempotent` allows sending the write again after a lost response."""
        request = put_request(Set(key, value, ttl=ttl, meta=meta, type=type))
        request.headers |= condition(if_seq, if_absent, if_exists)
        request.idempotent = idempotent
        return (await self._send(request, timeout)).seq()

    async def set_stream(self, key: str, source: Source, *, ttl: Ttl | None = None,
                         meta: Meta | None = None, type: str | None = None,
                         if_seq: int | None = None, if_absent: bool = False,
                         if_exists: bool = False, timeout: float | None = None) -> int:
        """Stores a binary file or chunks of bytes. `timeout` limits the time without progress."""
        path = key_target(key, ttl=ttl_parameter(ttl))
        headers = value_headers(type or BYTES, meta) | condition(if_seq, if_absent, if_exists)
        stall = self._cluster.timeout(timeout, UPLOAD_STALL_SECONDS)
        return (await upload(self._cluster, path, headers, source, stall)).seq()

    async def add(self, prefix: str, value: Any, *, ttl: Ttl | None = None,
                  meta: Meta | None = None, type: str | None = None,
                  timeout: float | None = None) -> str:
        """Stores the value under a generated key, and returns the key. Such keys sort by time."""
        body, default_type = encode(value)
        path = target("/keys", prefix=prefix_bytes(prefix), ttl=ttl_parameter(ttl))
        headers = value_headers(type or default_type, meta) | {"prefer": "return=representation"}
        return key_of((await self._send(Request("POST", path, headers, body), timeout)).json("seq"))

    async def delete(self, key: str, *, if_seq: int | None = None, idempotent: bool = False,
                     timeout: float | None = None) -> bool:
        """Returns whether the key existed."""
        request = Request("DELETE", key_target(key), condition(if_seq), idempotent=idempotent,
                          expected=MISSING)
        return (await self._send(request, timeout)).existed()

    async def delete_prefix(self, prefix: str, *, idempotent: bool = False,
                            timeout: float | None = None) -> int:
        """Deletes the keys with this prefix in all shards, not atomically. Returns their number.
        Refuses an empty prefix."""
        path = target("/keys", prefix=key_bytes(prefix), shards="all")
        reply = await self._send(Request("DELETE", path, idempotent=idempotent), timeout)
        return reply.number("deleted")

    async def incr(self, key: str, by: int = 1, *, ttl: Ttl | None = None, min: int | None = None,
                   max: int | None = None, timeout: float | None = None) -> int:
        """Adds to a counter atomically, and returns the sum. `ttl` applies only to a new key.
        Beyond `min` or `max`, the error has the problem "out-of-range", and `expires`."""
        for bound in min, max:
            integer("min or max", bound or 0)
        path = key_target(key, incr=integer("by", by), ttl=ttl_parameter(ttl), min=min, max=max)
        headers = {"prefer": "counter=json"} if self._counters == "json" else {}
        reply = await self._send(Request("POST", path, headers), timeout)
        if not re.fullmatch(rb"-?\d+\s*", reply.body):
            raise reply.foreign()
        return int(reply.body)

    async def patch(self, key: str, members: Mapping[str, Any], *, ttl: Ttl | None = None,
                    if_seq: int | None = None, timeout: float | None = None) -> Any:
        """Applies a JSON merge patch, in which None removes a member. Returns the new value.
        The key must exist."""
        if not isinstance(members, Mapping):
            raise TypeError("a patch must be a dict")
        headers = {"content-type": "application/merge-patch+json"} | condition(if_seq)
        request = Request("PATCH", key_target(key, ttl=ttl_parameter(ttl)), headers,
                          encode(dict(members))[0])
        return (await self._send(request, timeout)).value(key, "json")

    async def expire(self, key: str, ttl: Ttl, *, idempotent: bool = False,
                     timeout: float | None = None) -> bool:
        """Gives the key a new TTL. Returns False if the key is missing.
        The TTL "none" removes the expiry."""
        if ttl is None:
            raise TypeError('expire needs a ttl; "none" removes the TTL')
        request = Request("PATCH", key_target(key, ttl=ttl_parameter(ttl)), idempotent=idempotent,
                          expected=MISSING)
        return (await self._send(request, timeout)).existed()

    async def transaction(self, changes: Iterable[Set | Delete | Check], *,
                          timeout: float | None = None) -> builtins.list[int | None]:
        """Applies all changes or none. Returns their revisions: None where nothing was written."""
        request = transaction_request([change_json(change) for change in changes])
        return list((await self._send(request, timeout)).json("seqs")["seqs"])

    async def update(self, key: str, fn: Callable[[Any], Any], *, default: Any = None,
                     as_: Format | None = None, ttl: Ttl | None = None,
                     timeout: float | None = None) -> Any:
        """Stores and returns `fn(value)`, in a compare-and-swap loop. So `fn` may run several
        times. It gets a copy of `default` for a missing key. Metadata and expiry stay.
        An expiry after the year 9999, or in over 100 years for a large value, becomes none."""
        deadline = self._cluster.deadline(timeout)
        backoff = BACKOFF_SECONDS_MIN
        while True:
            start = now()
            old = await self._read(key, as_, None, deadline)
            value = fn(old.value if old else copy.deepcopy(default))
            if inspect.isawaitable(value):
                value = await value
            if value is None:
                raise TypeError("the function of update must return the new value")
            try:
                await self._swap(old, Set(key, value, ttl=ttl, if_seq=0), deadline)
                return value
            except PreconditionFailed:
                # A write that the deadline interrupts would have an unknown outcome.
                if now() + backoff + 2 * (now() - start) >= deadline:
                    raise
            await sleep(self._cluster.runtime, JITTER.uniform(0, backoff))
            backoff = min(2 * backoff, BACKOFF_SECONDS_MAX)

    async def _swap(self, old: Entry | None, new: Set, deadline: float) -> None:
        if old:
            data, type = encode(new.value)
            new = replace(new, value=data, meta=old.meta, if_seq=old.seq,
                          type=old.type if format_of(old.type) == format_of(type) else type)
        if old and old.expires and new.ttl is None:
            # Only a transaction takes an exact expiry, but only a PUT takes a large value.
            change = change_json(new) | {"expires": (old.expires - EPOCH) // MILLISECOND}
            try:
                (await self._cluster.send(transaction_request([change]), deadline)).json("seqs")
                return
            except TooLarge:
                left = max(old.expires - datetime.now(timezone.utc), MILLISECOND)
                new = replace(new, ttl="none" if left > TTL_MAX else left)
        elif old and new.ttl is None:
            new = replace(new, ttl="none")
        (await self._cluster.send(put_request(new), deadline)).seq()

    async def list(self, prefix: str = "", *, as_: Format | None = None, start: str | None = None,
                   end: str | None = None, reverse: bool = False, limit: int | None = None,
                   values: bool = True,
                   timeout: float | None = None) -> AsyncGenerator[Entry, None]:
        """Yields the entries in byte order, from `start` up to but without `end`. It is not a
        snapshot. `timeout` limits the time without progress."""
        check_format(as_)
        stall = self._cluster.timeout(timeout)
        left = 2 ** 63 if limit is None else integer("limit", limit, 0)
        query = {"prefix": prefix_bytes(prefix), "start": prefix_bytes(start or ""),
                 "end": None if end is None else key_bytes(end, may_be_empty=True),
                 "reverse": "true" if reverse else None,
                 "include": "meta,value" if values else "meta"}
        cursor = None
        while left > 0:
            path = target("/keys", limit=min(left, PAGE_KEYS), next=cursor, **query)
            page = (await self._send(Request("GET", path, stall=stall), stall)).json("keys")
            for item in page["keys"]:
                data = bytes_of(item, "value")
                entry = (await self._read_omitted(key_of(item), as_, stall)
                         if values and data is None else entry_of(item, data, as_))
                if entry:
                    left -= 1
                    yield entry
            if (cursor := page["next"]) is None:
                return

    async def _read_omitted(self, key: str, as_: Format | None, stall: float) -> Entry | None:
        """Reads a value that a list has omitted for its size."""
        request = Request("GET", key_target(key), expected=MISSING, stall=stall)
        reply = await self._send(request, stall)
        return reply.entry(key, as_, is_bounded=True) if reply.ok else None

    async def count(self, prefix: str = "", *, timeout: float | None = None) -> int:
        """Returns the number of keys with this prefix, in all shards."""
        path = target("/keys", count="true", prefix=prefix_bytes(prefix), shards="all")
        return (await self._send(Request("GET", path), timeout)).number("count")

    async def history(self, key: str, *,
                      timeout: float | None = None) -> AsyncGenerator[Version, None]:
        """Yields the changes of the key, newest first."""
        cursor = None
        while True:
            path = key_target(key, history="true", next=cursor)
            page = (await self._send(Request("GET", path), timeout)).json("versions")
            for item in page["versions"]:
                yield Version(EVENTS[item["cmd"]], item["seq"], parse_time(item["modified"]),
                              by=key_of(item, "by") or None)
            if (cursor := page["next"]) is None:
                return

    async def log(self, prefix: str = "", *, since: When | None = None, until: When | None = None,
                  by: str | None = None, limit: int | None = None, values: bool = False,
                  as_: Format | None = None, on_partial: Callable[[Gap], object] | None = None,
                  timeout: float | None = None) -> AsyncGenerator[LogEntry, None]:
        """Yields the kept changes of all keys with this prefix, newest first: after `since`, up to
        and including `until`, and of the writer `by`. With `values`, each "set" has its value,
        unless that is large: see `get(key, at=seq)`. `timeout` limits the time without progress.

        `on_partial` accepts a partial log, and is called once for each gap. Without it, the call
        raises LivesElsewhere if another shard owns some of the keys, and NotAllowed if the token
        may write only some. If `since` is before the start of the history, it raises the problem
        "past-not-kept" after the last change."""
        check_format(as_)
        stall = self._cluster.timeout(timeout)
        left = 2 ** 63 if limit is None else integer("limit", limit, 0)
        query = {"prefix": prefix_bytes(prefix), "since": at_parameter(since, "since"),
                 "until": at_parameter(until, "until"), "include": "value" if values else None,
                 "by": None if by is None else key_bytes(by, may_be_empty=True)}
        cursor, gaps = None, Gaps(on_partial)
        while left > 0:
            path = target("/history", limit=min(left, PAGE_KEYS), next=cursor, **query)
            page = await self._read_log_page(path, stall)
            gaps.note(page)
            for item in page["changes"]:
                left -= 1
                yield log_entry_of(item, as_)
            if (cursor := page["next"]) is None:
                break
        if since is not None and left > 0:
            gaps.check_none()

    async def _read_log_page(self, path: str, stall: float) -> Json:
        try:
            return (await self._send(Request("GET", path, stall=stall), stall)).json("changes")
        except AryavarthError as error:
            if error.status != 404 or not error.problem:
                raise
            raise AryavarthError("the server lacks the log of a prefix; upgrade the server",
                                 error.status, error.problem, error.details) from None

    def watch(self, prefix: str = "", *, as_: Format | None = None, existing: bool = True,
              timeout: float | None = None) -> AsyncGenerator[Change, None]:
        """Yields the existing keys, and then each change until the client is closed. It connects
        when the iteration begins, and resumes by itself. `timeout` applies to connecting.

        It never shows only a part of the prefix. It raises LivesElsewhere if another shard owns
        some of the keys, and NotAllowed if the token covers only some."""
        check_format(as_)
        return watch(self._cluster, prefix, as_, existing, timeout)
