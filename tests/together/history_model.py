# SPDX-License-Identifier: MIT
"""What the log, the diff and the undo of deleted keys must say, by the documented rules alone."""
import base64
import bisect
import dataclasses
import datetime

from model import MIB

EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)
MILLISECOND = datetime.timedelta(milliseconds=1)
ATTRIBUTES = ("type", "encoding", "expires", "meta")


def time_text(time: int) -> str:
    return (EPOCH + time * MILLISECOND).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def time_of(text: str) -> int:
    return (datetime.datetime.fromisoformat(text) - EPOCH) // MILLISECOND


def member(name: str, data: bytes) -> dict[str, str]:
    """DATA as the member NAME of a JSON object."""
    text = data.decode(errors="replace")
    if text.encode() == data and "\0" not in text:
        return {name: text}
    return {name + "_b64": base64.b64encode(data).decode()}


def bytes_of(about: dict, name: str) -> bytes:
    """The member NAME of ABOUT, in either encoding. Empty if there is none."""
    return about[name].encode() if name in about else base64.b64decode(about.get(name + "_b64", ""))


@dataclasses.dataclass(frozen=True)
class Change:
    """Times are in milliseconds. FIRST and LAST are the revisions that bound its transaction."""
    seq: int
    time: int
    cmd: str
    key: bytes
    by: str | None
    body: bytes | None = dataclasses.field(repr=False)
    attributes: dict
    first: int
    last: int

    def is_live(self, time: int) -> bool:
        return self.cmd == "Set" and self.attributes.get("expires", time + 1) > time

    def content(self) -> tuple:
        return self.body, self.attributes

    def version(self, with_value: bool) -> dict:
        version = {"seq": self.seq, "cmd": self.cmd, "modified": time_text(self.time),
                   **self.attributes, **({"by": self.by} if self.by else {})}
        if "expires" in version:
            version["expires"] = time_text(version["expires"])
        if self.cmd == "Set":
            version["size"] = len(self.body)
            if with_value and len(self.body) <= MIB:
                version |= member("value", self.body)
        return version


@dataclasses.dataclass(frozen=True)
class Horizon:
    """No change after this revision and time may have been dropped."""
    seq: int
    time: int


@dataclasses.dataclass(frozen=True)
class Point:
    """A WHEN, as TEXT has it. It is a revision SEQ or a TIME, and the other is None."""
    text: str
    seq: int | None = None
    time: int | None = None

    def includes(self, change: Change) -> bool:
        return change.seq <= self.seq if self.time is None else change.time <= self.time

    def is_before(self, horizon: Horizon | None) -> bool:
        return horizon is not None and (
            self.seq < horizon.seq if self.time is None else self.time <= horizon.time)


BEGINNING = Point("0", seq=0)


@dataclasses.dataclass(frozen=True)
class Selection:
    """The keys with PREFIX, for a token that may write the prefixes WRITABLE."""
    prefix: bytes
    writable: tuple[bytes, ...]

    def has(self, key: bytes) -> bool:
        return key.startswith(self.prefix) and key.startswith(self.writable)

    def overlaps(self, prefix: bytes) -> bool:
        return any(self.has(key) and key.startswith(prefix)
                   for key in (prefix, self.prefix, *self.writable))

    def is_filtered(self) -> bool:
        return not self.prefix.startswith(self.writable)


class History:
    """Every change that a store has ever had."""

    def __init__(self) -> None:
        self.changes: list[Change] = []
        self.latest: dict[bytes, Change] = {}

    def add(self, change: Change) -> None:
        self.changes.append(change)
        self.latest[change.key] = change

    def log(self, keys: Selection, since: Point, until: Point | None,
            by: str | None) -> list[Change]:
        return [change for change in reversed(self.changes)
                if keys.has(change.key) and by in (None, change.by) and not since.includes(change)
                and (until is None or until.includes(change))]

    def resolve(self, point: Point) -> tuple[int, int]:
        """How many changes the state at POINT has, and the time by which its values expire."""
        changes = self.changes
        count = bisect.bisect(changes, False, key=lambda change: not point.includes(change))
        while 0 < count < len(changes) and changes[count].seq <= changes[count - 1].last:
            count += 1
        return count, point.time or (changes[count - 1].time if count else 0)

    def values(self, keys: Selection, count: int, time: int) -> dict[bytes, Change]:
        latest = {change.key: change for change in self.changes[:count] if keys.has(change.key)}
        return {key: change for key, change in latest.items() if change.is_live(time)}

    def diff(self, keys: Selection, at: Point, until: Point | None,
             now: int) -> list[tuple[bytes, Change | None, Change | None]]:
        """With UNTIL, an expiry counts only from its Expire record."""
        first, time = self.resolve(at)
        last, last_time = self.resolve(until) if until else (len(self.changes), now)
        old, new = self.values(keys, first, time), self.values(keys, last, last_time)
        names = {change.key for change in self.changes[first:last]} if until else {*old, *new}
        return [(key, old.get(key), new.get(key)) for key in sorted(names)
                if (key in old and old[key].content()) != (key in new and new[key].content())]

    def deleted(self, keys: Selection, at: Point, now: int) -> list[Change]:
        """The values that an undo of deleted keys brings back."""
        return [old for key, old, new in self.diff(keys, at, None, now)
                if new is None and old.is_live(now) and not key.endswith(b".lock")]
