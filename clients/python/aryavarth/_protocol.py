# SPDX-License-Identifier: MIT
"""Builds requests and reads replies, as the API description has them. No I/O."""
import base64
import json
import math
import re
import time
from collections.abc import AsyncIterator, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from email.utils import mktime_tz, parsedate_tz
from itertools import starmap
from typing import Any, Literal
from urllib.parse import quote_from_bytes

from ._errors import AryavarthError, LivesElsewhere, NotAllowed, TooLarge, error_class
from ._types import Change, Check, Delete, Entry, Format, Meta, Set, Ttl, When
from ._values import BYTES, JSON, decode, encode

Json = dict[str, Any]
EPOCH = datetime.fromtimestamp(0, timezone.utc)
MILLISECOND = timedelta(milliseconds=1)
META = "aryavarth-meta-"
CHANGES = "/changes"
MISSING = ("key-not-found",)
MULTI_GET = "/multiget"
MULTI_GET_KEYS_MAX = 1000
# Servers and proxies take 8 KiB by default. The rest is for the path of the address.
TARGET_BYTES_MAX = 7 * 1024
EVENTS: dict[str, Literal["set", "delete", "expire"]] = {
    "Set": "set", "Rm": "delete", "Expire": "expire"}
NOT_PLAIN = re.compile(rb"[^\t\n\r -~]")
# httpx or a gateway would normalize or refuse these paths.
ODD_KEY = re.compile(r"(^|/)\.{0,2}(/|$)|[\x00-\x1f\\\udc80-\udcff]")


@dataclass
class Request:
    method: str
    target: str
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes | AsyncIterator[bytes] = b""
    idempotent: bool = False
    expected: tuple[str | int, ...] = ()  # the problems and statuses that are results, not errors
    stall: float = 0  # a body may outlast the deadline, until it stalls for so many seconds
    is_download: bool = False  # the caller reads the body of a success
    is_urgent: bool = False  # it does not queue behind other calls
    is_idle: bool = False  # the server waits for a change, so its silence is normal

    @property
    def is_read(self) -> bool:
        """A read changes nothing, so it may be sent again."""
        return self.method == "GET" or self.target.startswith(MULTI_GET)


def key_bytes(key: str, may_be_empty: bool = False) -> bytes:
    if not isinstance(key, str):
        raise TypeError(f"a key or prefix must be a str, not {type(key).__name__}")
    if not key and not may_be_empty:
        raise ValueError("the key or prefix must not be empty")
    data = key.encode(errors="surrogateescape")
    if data.decode(errors="surrogateescape") != key:
        raise ValueError(f"the surrogates in {key!r} would name another key")
    return data


def prefix_bytes(prefix: str) -> bytes | None:
    return key_bytes(prefix, may_be_empty=True) or None


def target(path: str, **query: object) -> str:
    """Omits the parameters that are None."""
    text = "&".join(
        f"{name}={quote_from_bytes(value if isinstance(value, bytes) else str(value).encode())}"
        for name, value in query.items() if value is not None)
    return f"{path}?{text}" if text else path


def key_target(key: str, **query: object) -> str:
    data = key_bytes(key)
    if ODD_KEY.search(key):
        return target("/keys-b64/" + base64.urlsafe_b64encode(data).decode().rstrip("="), **query)
    return target("/keys/" + quote_from_bytes(data), **query)


def integer(name: str, value: int, least: float = -math.inf) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise TypeError(f"{name} must be an int")
    if value < least:
        raise ValueError(f"{name} must be at least {least}")
    return int(value)


def seconds(name: str, value: float | timedelta) -> float:
    number = value.total_seconds() if isinstance(value, timedelta) else value
    if not isinstance(number, (int, float)) or isinstance(number, bool):
        raise TypeError(f"{name} must be a number of seconds")
    if not 0 < number < math.inf:
        raise ValueError(f"{name} must be finite and more than 0 seconds")
    return number


def ttl_parameter(ttl: Ttl | None) -> int | str | None:
    if ttl is None or isinstance(ttl, str) or (type(ttl) is int and ttl > 0):
        return ttl
    return math.ceil(seconds("ttl", ttl))


def at_parameter(at: When | None, name: str = "at") -> int | str | None:
    if not isinstance(at, datetime):
        return at if at is None or isinstance(at, str) else integer(name, at, 0)
    if at.utcoffset() is None:
        raise ValueError(f"{name} must have a time zone")
    return at.astimezone(timezone.utc).isoformat(timespec="milliseconds")


def condition(if_seq: int | None, if_absent: bool = False,
              if_exists: bool = False) -> dict[str, str]:
    headers = {}
    if (if_seq is not None and integer("if_seq", if_seq, 0) > 0) or if_exists:
        headers["if-match"] = f'"{if_seq}"' if if_seq else "*"
    if if_absent or if_seq == 0:
        headers["if-none-match"] = "*"
    if len(headers) > 1:
        raise TypeError("the conditions contradict each other")
    return headers


def value_headers(type: str, meta: Meta | None) -> dict[str, str]:
    headers = {"content-type": type} | {META + name: text for name, text in (meta or {}).items()}
    for name, text in headers.items():
        if not re.fullmatch(r"[\w!#$%&'*+.^`|~-]+", name, re.ASCII):
            raise ValueError(f"{name!r} is not valid as the name of a header")
        if not re.fullmatch(r"[!-~]([ -~]*[!-~])?", text):
            raise ValueError(f"{name} must be printable ASCII, without spaces at its ends")
    return headers


def put_request(change: Set, **query: object) -> Request:
    body, type = encode(change.value)
    headers = value_headers(change.type or type, change.meta) | condition(change.if_seq)
    return Request("PUT", key_target(change.key, ttl=ttl_parameter(change.ttl), **query),
                   headers, body)


def _bytes_member(name: str, data: bytes) -> Json:
    if NOT_PLAIN.search(data):
        return {name + "_b64": base64.b64encode(data).decode()}
    return {name: data.decode()}


def _key_member(key: str) -> Json:
    """The usual key needs no encoding."""
    if type(key) is str and key and key.isascii() and key.isprintable():
        return {"key": key}
    return _bytes_member("key", key_bytes(key))


def change_json(change: Set | Delete | Check) -> Json:
    if not isinstance(change, (Set, Delete, Check)):
        raise TypeError("a transaction consists of Set, Delete and Check")
    members = _key_member(change.key)
    if isinstance(change, Set):
        data, type = encode(change.value)
        members["cmd"], members["type"] = "Set", change.type or type
        members |= _bytes_member("value", data)
        if change.meta:
            members["meta"] = dict(change.meta)
        if change.meta or change.type:
            encode([change.type, members.get("meta")])  # refuses what JSON would damage
        if change.ttl not in (None, "none"):
            members["ttl"] = ttl_parameter(change.ttl)
    else:
        members["cmd"] = "Rm" if isinstance(change, Delete) else "Check"
    if change.if_seq is not None:
        members["if_seq"] = integer("if_seq", change.if_seq, 0)
    return members


def transaction_request(changes: list[Json]) -> Request:
    """CHANGES are from `change_json`, which has checked them. `encode` would do so again."""
    body = json.dumps(changes, separators=(",", ":"), check_circular=False)
    return Request("POST", CHANGES, {"content-type": JSON}, body.encode())


def multi_get_requests(keys: list[str]) -> tuple[Request, Request | None]:
    """Returns a GET, and a POST if the GET's target is too long for a server or a proxy."""
    names = [key_bytes(key) for key in dict.fromkeys(keys)]
    if len(names) > MULTI_GET_KEYS_MAX:
        raise TooLarge(f"a multi-get takes at most {MULTI_GET_KEYS_MAX} keys, not {len(names)}; "
                       "split them")
    query = "".join("&key=" + quote_from_bytes(name) for name in names)
    get = Request("GET", "/keys?include=meta,value" + query)
    if len(get.target) <= TARGET_BYTES_MAX:
        return get, None
    body = json.dumps([_bytes_member("key", name) for name in names], separators=(",", ":"))
    return get, Request("POST", MULTI_GET + "?include=meta,value", {"content-type": JSON},
                        body.encode())


def _json_object(data: bytes) -> Json:
    """Returns {} for anything else."""
    try:
        value = json.loads(data)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}


def parse_time(value: str | int) -> datetime:
    if isinstance(value, int):
        return EPOCH + value * MILLISECOND
    return datetime.fromisoformat(value.replace("Z", "+00:00"))


def expiry_of(value: str | int | None) -> datetime | None:
    """Returns None unless a datetime holds VALUE. The change feed has years after 9999 too."""
    try:
        return parse_time(value) if value else None
    except (OverflowError, ValueError):
        return None


def bytes_of(item: Json, name: str) -> bytes | None:
    if name + "_b64" in item:
        return base64.b64decode(item[name + "_b64"])
    return str(item[name]).encode() if name in item else None


def key_of(item: Json, name: str = "key") -> str:
    return (bytes_of(item, name) or b"").decode(errors="surrogateescape")


def entry_of(item: Json, data: bytes | None, as_: Format | None, is_bounded: bool = True) -> Entry:
    """ITEM is from a list, a multi-get or the change feed."""
    key, type = key_of(item), item.get("type", BYTES)
    value = None if data is None else decode(key, data, type, item.get("encoding"), as_, is_bounded)
    return Entry(key, value, item["seq"], type, expiry_of(item.get("expires")),
                 item.get("meta", {}))


@dataclass
class Reply:
    server: str
    status: int
    headers: Mapping[str, str]
    body: bytes = b""
    sent_at: float = 0
    is_repeated: bool = False  # an earlier attempt may have taken effect

    @property
    def ok(self) -> bool:
        return 200 <= self.status < 300

    def foreign(self) -> AryavarthError:
        return AryavarthError(f"{self.server}: the response is not from Aryavarth; check the "
                              "address and the gateway", self.status)

    def json(self, member: str) -> Json:
        value = _json_object(self.body)
        if member not in value:
            raise self.foreign()
        return value

    def number(self, member: str) -> int:
        return int(self.json(member)[member])

    def existed(self) -> bool:
        if self.status not in (204, 404):
            raise self.foreign()
        return self.ok

    def seq(self) -> int:
        # A gateway that compresses may weaken the ETag, or add a suffix.
        if not (etag := re.fullmatch(r'(W/)?"(\d+)(-[a-z]+)?"', self.headers.get("etag", ""))):
            raise self.foreign()
        return int(etag[2])

    def value(self, key: str, as_: Format | None, is_bounded: bool = False) -> Any:
        return decode(key, self.body, self.headers.get("content-type"),
                      self.headers.get("content-encoding"), as_, is_bounded)

    def expires(self) -> datetime | None:
        return expiry_of(self.headers.get("aryavarth-expires"))

    def entry(self, key: str, as_: Format | None, is_bounded: bool = False) -> Entry:
        seq = self.seq()
        meta = {name.removeprefix(META): text for name, text in self.headers.items()
                if name.startswith(META)}
        return Entry(key, self.value(key, as_, is_bounded), seq,
                     self.headers.get("content-type", BYTES), self.expires(), meta)

    def retry_after(self) -> float | None:
        text = self.headers.get("retry-after", "")
        if text.isdecimal():
            return float(text)
        date = parsedate_tz(text)
        return max(0, mktime_tz(date) - time.time()) if date else None

    def error(self) -> AryavarthError:
        is_problem = self.headers.get("content-type", "").startswith("application/problem+json")
        details = _json_object(self.body) if is_problem else {}
        ours = re.fullmatch(r"(/.*)?/problems/([a-z-]+)", str(details.get("type")))
        problem = ours[2] if ours else None
        words = [str(details[name]) for name in ("title", "detail") if ours and name in details]
        return error_class(self.status, problem)(
            ": ".join([self.server, f"HTTP {self.status}", *words]), self.status, problem,
            details if ours else None, self.retry_after(), self.expires())


def parse_early_reply(server: str, data: bytes) -> Reply | None:
    """Returns None until DATA is complete. Only a body with a Content-Length is awaited."""
    head, end, body = data.partition(b"\r\n\r\n")
    status = re.match(rb"HTTP/1\.. ([345]\d\d)", head)
    headers = dict(re.findall(r"\r\n([^:]+): *([^\r]*)", head.decode("latin-1").lower()))
    size = headers.get("content-length", "")
    if not (status and end) or (size.isdecimal() and len(body) < int(size)):
        return None
    return Reply(server, int(status[1]), headers, body)


class Feed:
    """Parses one response of the change feed."""

    def __init__(self, prefix: str, position: Json, as_: Format | None) -> None:
        self._prefix = prefix
        self.position = position  # the parameters that resume after the last Mark
        self._as = as_
        self._partial = bytearray()
        self._parts: list[bytes] = []
        self._batch: list[tuple[Json, bytes | None]] = []  # each line, and its stored value

    def split(self, chunk: bytes) -> list[bytes]:
        """Returns the lines that CHUNK completes, without heartbeats."""
        *lines, rest = chunk.split(b"\n")
        if lines:
            lines[0] = bytes(self._partial) + lines[0]
            self._partial.clear()
        self._partial += rest
        return [line for line in lines if line.strip()]

    def take(self, line: bytes) -> Iterator[Change]:
        """Returns a batch at its Mark. The iterator decodes one value at a time, because the
        values of a batch may inflate to a thousand times their size."""
        item = _json_object(line)
        command = item.get("cmd")
        if command == "Mark":
            return starmap(self._change_of, self._end_batch(item))
        if command == "Part":
            del self._parts[item["part"]:]
            self._parts.append(bytes_of(item, "value") or b"")
        elif command == "Set":
            data = b"".join(self._parts) if "parts" in item else bytes_of(item, "value")
            self._parts = []
            self._batch.append((item | {"value": None, "value_b64": None}, data))
        elif command == "Reset" or command in EVENTS:
            self._batch.append((item, None))
        elif command is None:
            raise AryavarthError("the change feed has a malformed line")
        return iter(())

    def _change_of(self, item: Json, data: bytes | None) -> Change:
        if item["cmd"] == "Set":
            return Change(**vars(entry_of(item, data, self._as)), event="set")
        if item["cmd"] == "Reset":
            return Change(key_of(item, "prefix") or self._prefix, None, item["seq"], event="reset")
        return Change(key_of(item), None, item["seq"], event=EVENTS[item["cmd"]])

    def _end_batch(self, mark: Json) -> list[tuple[Json, bytes | None]]:
        if mark.get("elsewhere"):
            raise LivesElsewhere("another shard owns some of the watched keys; watch a prefix at "
                                 "the shard that owns it", problem="lives-elsewhere")
        if mark.get("partial"):
            raise NotAllowed("the token may read only some of the watched keys; watch its prefix",
                             problem="not-allowed")
        self.position = {"after": mark["seq"], "timeline": mark.get("timeline")}
        batch, self._batch = self._batch, []
        return batch
