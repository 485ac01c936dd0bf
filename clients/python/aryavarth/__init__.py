# SPDX-License-Identifier: MIT
"""The client of the Aryavarth key-value store. CLIENTS.md is its manual.

    kv = aryavarth.Client()
    kv.set("session/42", {"user": "ann"}, ttl=900)
"""
from ._clients import AsyncClient, AsyncLock, Client, Lock
from ._errors import (AryavarthError, DecodeError, LivesElsewhere, Locked, LockLost, NotAllowed,
                      OutcomeUnknown, PreconditionFailed, RateLimited, StorageFull, TooLarge,
                      Unavailable)
from ._types import Change, Check, Delete, Entry, Gap, LogEntry, Set, Version

__all__ = [
    "AryavarthError", "AsyncClient", "AsyncLock", "Change", "Check", "Client", "DecodeError",
    "Delete", "Entry", "Gap", "LivesElsewhere", "Lock", "LockLost", "Locked", "LogEntry",
    "NotAllowed", "OutcomeUnknown", "PreconditionFailed", "RateLimited", "Set", "StorageFull",
    "TooLarge", "Unavailable", "Version",
]
