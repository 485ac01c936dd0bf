# SPDX-License-Identifier: MIT
"""Measures the processor time of a `get` and of a bare httpx call, for the section `clients`.

    client_cost.py sync|async URL,... KEY ROUNDS

Prints "ROUND aryavarth|bare MICROSECONDS" for each turn."""
import asyncio
import sys
import time
from collections.abc import Iterator

import httpx

import aryavarth

CALLS = 100
WARM_UP_ROUNDS = 2


def timed_calls(rounds: int) -> Iterator[bool]:
    """Yields for each call whether it is a bare one, and prints what the turns have cost."""
    names = ["aryavarth", "bare"]
    for number in range(1 - WARM_UP_ROUNDS, rounds + 1):
        names.reverse()
        for name in names:
            start = time.process_time()
            yield from [name == "bare"] * CALLS
            if number > 0:
                print(number, name, (time.process_time() - start) * 1e6 / CALLS)


def measure(servers: str, key: str, url: str, rounds: int) -> None:
    with aryavarth.Client(servers=servers) as kv, httpx.Client(trust_env=False) as bare:
        for is_bare in timed_calls(rounds):
            value = bare.get(url).json() if is_bare else kv.get(key)
            assert value["user"] == "ann"


async def measure_async(servers: str, key: str, url: str, rounds: int) -> None:
    async with (aryavarth.AsyncClient(servers=servers) as kv,
                httpx.AsyncClient(trust_env=False) as bare):
        for is_bare in timed_calls(rounds):
            value = (await bare.get(url)).json() if is_bare else await kv.get(key)
            assert value["user"] == "ann"


def main(mode: str, servers: str, key: str, rounds: str) -> None:
    url = f"{servers.split(',')[0]}/keys/{key}"
    if mode == "async":
        asyncio.run(measure_async(servers, key, url, int(rounds)))
    else:
        measure(servers, key, url, int(rounds))


if __name__ == "__main__":
    main(*sys.argv[1:])
