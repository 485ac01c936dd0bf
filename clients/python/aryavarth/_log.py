# SPDX-License-Identifier: MIT
"""Reads the pages of GET /history, the log of a prefix."""
from collections.abc import Callable

from ._errors import AryavarthError, LivesElsewhere, NotAllowed
from ._protocol import EVENTS, Json, bytes_of, entry_of, key_of, parse_time
from ._types import Format, Gap, LogEntry

HINT = "; to accept a partial log, pass on_partial"


def log_entry_of(item: Json, as_: Format | None) -> LogEntry:
    entry = entry_of(item, bytes_of(item, "value"), as_)
    return LogEntry(EVENTS[item["cmd"]], entry.seq, parse_time(item["modified"]),
                    by=key_of(item, "by") or None, key=entry.key, size=item.get("size"),
                    value=entry.value)


def _error_of(gap: Gap) -> AryavarthError:
    if gap.reason == "elsewhere":
        return LivesElsewhere("another shard owns a part of this prefix" + HINT,
                              problem="lives-elsewhere")
    if gap.reason == "permission":
        return NotAllowed("the token may write only a part of this prefix" + HINT,
                          problem="not-allowed")
    until = f" up to {gap.since.isoformat()}" if gap.since else ""
    return AryavarthError(f"the log lacks changes{until} ({gap.reason}){HINT}",
                          problem="past-not-kept")


class Gaps:
    """Tells ON_PARTIAL of each gap once. Without that function, a gap is an error."""

    def __init__(self, on_partial: Callable[[Gap], object] | None) -> None:
        self._on_partial = on_partial
        self._known: list[Gap] = []

    def note(self, page: Json) -> None:
        """Raises for a gap that is not limited to old changes."""
        for item in page["partial"]:
            gap = Gap(item["reason"], key_of(item, "prefix") or None,
                      parse_time(item["since"]) if item.get("since") else None)
            if gap in self._known:
                continue
            self._known.append(gap)
            if self._on_partial:
                self._on_partial(gap)
            elif gap.since is None:
                raise _error_of(gap)

    def check_none(self) -> None:
        if self._known and not self._on_partial:
            raise _error_of(self._known[0])
