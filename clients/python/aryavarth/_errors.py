# SPDX-License-Identifier: MIT
"""The errors of the client. A wrong argument raises TypeError or ValueError instead."""
from datetime import datetime
from typing import Any


class AryavarthError(Exception):
    """`problem` is the name of the server's problem, such as "no-leader", and `details` its JSON.
    `retry_after` is in seconds. `expires` is the expiry of a counter whose increment is
    "out-of-range": the end of a rate limit's window. Each is None if no response has told it."""

    def __init__(self, message: str, status: int | None = None, problem: str | None = None,
                 details: dict[str, Any] | None = None, retry_after: float | None = None,
                 expires: datetime | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.problem = problem
        self.details = details
        self.retry_after = retry_after
        self.expires = expires


class Unavailable(AryavarthError):
    """No node has served the call. Nothing was written, so it is safe to call again.

    A client that has had an answer before waits for a restart first: within the call's deadline,
    and for the first 3 seconds of an outage."""


class OutcomeUnknown(AryavarthError):
    """The write may or may not take effect."""


class PreconditionFailed(AryavarthError):
    """A compare-and-swap has found another revision."""


class NotAllowed(AryavarthError):
    """The token is missing or wrong, or lacks a permission."""


class TooLarge(AryavarthError):
    """A key, value, transaction or multi-get exceeds a limit."""


class RateLimited(AryavarthError):
    """The token's rate limit lasts beyond the deadline."""


class StorageFull(AryavarthError):
    """The disk, the memory or a quota is used up."""


class LivesElsewhere(AryavarthError):
    """Another shard owns some of the keys."""


class Locked(AryavarthError):
    """Another client holds the lock."""


class LockLost(AryavarthError):
    """The lock may have expired, or another client has released it."""


class DecodeError(AryavarthError):
    """The stored value does not have the requested format."""


_CLASSES: dict[str | int | None, type[AryavarthError]] = {
    "lives-elsewhere": LivesElsewhere, "lock-lost": LockLost, "quota-exceeded": StorageFull,
    401: NotAllowed, 403: NotAllowed, 412: PreconditionFailed, 413: TooLarge, 414: TooLarge,
    423: Locked, 429: RateLimited, 502: Unavailable, 503: Unavailable, 504: Unavailable,
    507: StorageFull,
}


def error_class(status: int, problem: str | None) -> type[AryavarthError]:
    return _CLASSES.get(problem) or _CLASSES.get(status) or AryavarthError


def is_temporary(error: AryavarthError) -> bool:
    return (isinstance(error, (Unavailable, OutcomeUnknown, RateLimited))
            or error.problem == "outcome-unknown")


def outcome_unknown(cause: AryavarthError) -> OutcomeUnknown:
    return OutcomeUnknown(f"the write may or may not take effect: {cause}", cause.status,
                          cause.problem, cause.details, cause.retry_after, cause.expires)
