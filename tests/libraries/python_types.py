# SPDX-License-Identifier: MIT
"""Promise: a type checker knows the arguments and results of both Python clients.
Tier: `script/lint mypy`, which also fails if a line with an ignored error has none."""
from aryavarth import AsyncClient, Client, Set


def blocking(kv: Client) -> int:
    kv.set("k", 1, tll=5)  # type: ignore[call-arg]
    kv.get("k", as_="xml")  # type: ignore[arg-type]
    kv.entry("k").seq  # type: ignore[union-attr]
    next(kv.list()).event  # type: ignore[attr-defined]
    next(kv.history("k")).by.strip()  # type: ignore[union-attr]
    next(kv.log("k", since="1d", on_partial=print)).size + 1  # type: ignore[operator]
    Client(counters="number")  # type: ignore[arg-type]
    kv.transaction([Set("k", 1, ttl="1h")])
    with kv as same, same.lock("k") as lock, open("file", "rb") as file:
        lock.lost.wait(1)
        return kv.set_stream("k", file) + lock.set(next(kv.watch()).event)


async def with_asyncio(kv: AsyncClient) -> int:
    await kv.incr("k", "1")  # type: ignore[arg-type]
    async with kv as same, same.lock("k") as lock, kv.get_stream("k") as chunks:
        await lock.lost.wait()
        return await kv.set_stream("copy", chunks or []) + (await anext(kv.history("k"))).seq
