# SPDX-License-Identifier: MIT
"""Reads and writes any number of keys for the Django backend, in pieces that fit into a request.

The limits of the server, a gateway and the token are unknown. So a piece that fails is split, down
to single requests, whose errors count. pieces.js does the same for Keyv."""
import time
from collections.abc import Iterator

from . import (AryavarthError, Client, Delete, Entry, LivesElsewhere, OutcomeUnknown, RateLimited,
               Set, TooLarge, Unavailable)

Write = Set | Delete
PIECE_KEYS = 1000
PIECE_BYTES = 512 * 1024  # as base64, it still fits nginx's default of 1 MiB
BURST_WRITES = 100  # of a token with a rate
MISFITS = TooLarge, LivesElsewhere
NO_ROOM = "out-of-memory", "too-many-bytes", "overloaded"
LONG_URL = 400, 414, 431  # how servers and gateways refuse one


def read_all(client: Client, keys: list[str]) -> dict[str, Entry]:
    """Returns the entries that exist. Sorting puts the keys of a shard side by side."""
    found = {}
    stack = [sorted(set(keys))]
    keys_max = PIECE_KEYS
    while stack:
        piece = stack.pop()
        size = keys_max
        if len(piece) <= size:
            try:
                entries = [client.entry(piece[0])] if len(piece) == 1 else client.get_many(piece)
                found.update({entry.key: entry for entry in entries if entry})
                continue
            except AryavarthError as error:
                size = (len(piece) + 1) // 2
                if len(piece) == 1 or not (isinstance(error, MISFITS)
                                           or error.status in LONG_URL):
                    raise
                if error.status in LONG_URL:
                    keys_max = size  # An old server needs the keys of each piece in the URL.
        stack += piece[size:], piece[:size]
    return found


def _cut(writes: list[Write]) -> list[list[Write]]:
    pieces: list[list[Write]] = []
    room = 0
    for write in writes:
        size = len(write.key)
        if isinstance(write, Set) and isinstance(write.value, bytes):
            size += len(write.value)
        if size > room or not pieces or len(pieces[-1]) == PIECE_KEYS:
            pieces.append([])
            room = PIECE_BYTES
        pieces[-1].append(write)
        room -= size
    if pieces and len(pieces[-1]) > BURST_WRITES:
        # A transaction can overdraw a token's rate. This write waits for that, not the app's next.
        pieces.append([pieces[-1].pop()])
    return pieces


def _split(piece: list[Write], error: AryavarthError) -> list[list[Write]]:
    """Returns the pieces to send in place of one that has failed, or none to give up."""
    if len(piece) == 1 or (isinstance(error, Unavailable) and error.problem not in NO_ROOM):
        return []
    if isinstance(error, LivesElsewhere):
        piece = sorted(piece, key=lambda write: write.key)
    # After any other error, a single write shows at once whether the store takes writes at all.
    first = 0 if isinstance(error, MISFITS) else 1
    half = (first + len(piece)) // 2
    return [part for part in (piece[:first], piece[first:half], piece[half:]) if part]


def _send(client: Client, piece: list[Write]) -> None:
    write = piece[0]
    if len(piece) > 1:
        client.transaction(piece)
    elif isinstance(write, Set):
        client.set(write.key, write.value, ttl=write.ttl, idempotent=True)
    else:
        client.delete(write.key, idempotent=True)


def write_all(client: Client, writes: list[Write]) -> Iterator[list[Write]]:
    """Yields each piece when it is stored. No key may occur twice. A write is repeated after a lost
    response."""
    stack = _cut(writes)[::-1]
    unknown: OutcomeUnknown | None = None
    may_be_overdrawn = False
    while stack:
        piece = stack.pop()
        try:
            _send(client, piece)
        except RateLimited as error:
            if not (may_be_overdrawn and error.retry_after):
                raise
            time.sleep(error.retry_after)
            stack.append(piece)
            may_be_overdrawn = False
            continue
        except AryavarthError as error:
            if not (parts := _split(piece, error)):
                if unknown and isinstance(error, Unavailable):
                    raise unknown from None
                raise
            stack += parts[::-1]
            unknown = error if isinstance(error, OutcomeUnknown) else unknown
        else:
            yield piece
        may_be_overdrawn = len(piece) > 1
