# SPDX-License-Identifier: MIT
"""The arguments and results of the calls."""
from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal, Union

Counters = Literal["text", "json"]
Format = Literal["text", "json", "bytes"]
Meta = Mapping[str, str]
Ttl = Union[float, timedelta, str]  # seconds, or a text such as "15m" or "none"
When = Union[int, datetime, str]  # a revision, a time, or a text such as "2h" or "42~"


@dataclass(frozen=True)
class Entry:
    """A value with its revision `seq`, its Content-Type, its expiry and its metadata.
    An expiry after the year 9999 appears as None."""
    key: str
    value: Any
    seq: int
    type: str | None = None
    expires: datetime | None = None
    meta: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Change(Entry):
    """An event of a watch. Only "set" has a value. At "reset", discard all keys that begin with
    `key`: a "set" follows for each key that still exists."""
    event: Literal["set", "delete", "expire", "reset"]


@dataclass(frozen=True)
class Version:
    """A change in the history of a key. `get(key, at=seq)` reads the value of a "set".
    `by` is the writer, such as a token's name, or None. Comparisons leave it out."""
    event: Literal["set", "delete", "expire"]
    seq: int
    time: datetime
    by: str | None = field(default=None, compare=False, kw_only=True)


@dataclass(frozen=True, kw_only=True)
class LogEntry(Version):
    """A change in the log of a prefix. Only a "set" has a `size`, and on request a `value`."""
    key: str
    size: int | None = None
    value: Any = None


@dataclass(frozen=True)
class Gap:
    """Why a log is partial: "retention", "excepted", "restored", "moved", "elsewhere",
    "permission", or a future reason. With a `prefix`, only keys with it are affected. With `since`,
    only changes up to that time are."""
    reason: str
    prefix: str | None = None
    since: datetime | None = None


@dataclass(frozen=True)
class Set:
    """Writes a key in a transaction."""
    key: str
    value: Any
    _: KW_ONLY
    ttl: Ttl | None = None
    meta: Meta | None = None
    type: str | None = None
    if_seq: int | None = None


@dataclass(frozen=True)
class Delete:
    """Deletes a key in a transaction."""
    key: str
    if_seq: int | None = None


@dataclass(frozen=True)
class Check:
    """Fails a transaction unless the key has this revision. 0 means that the key is missing."""
    key: str
    if_seq: int
