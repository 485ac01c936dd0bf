# SPDX-License-Identifier: MIT
"""Measures the processor time of Django's set_many or delete_many, for the section `clients`.

    django_cost.py set_many|delete_many URL REDIS-PORT KEY ROUNDS

Prints "ROUND aryavarth|Redis MICROSECONDS" for each turn. Without arguments, prints versions."""
import platform
import sys
import time
from typing import Any

import django
import httpx
import redis
from django.conf import settings
from django.core.cache import caches

CALLS = 20
KEYS = 50
WARM_UP_ROUNDS = 2
REDIS_BACKEND = "django.core.cache.backends.redis.RedisCache"


def take_turn(cache: Any, call: str, data: dict[str, Any]) -> float:
    """Returns the seconds of one call. Each call has keys to change."""
    used = 0.0
    keys = list(data)
    for _ in range(CALLS):
        start = time.process_time()
        cache.set_many(data)
        middle = time.process_time()
        cache.delete_many(keys)
        used += middle - start if call == "set_many" else time.process_time() - middle
    assert not cache.get_many(keys)
    cache.set_many(data)
    assert cache.get_many(keys) == data
    return used / CALLS


def main(call: str, url: str, port: str, key: str, rounds: str) -> None:
    settings.configure(CACHES={
        "default": {"BACKEND": "django.core.cache.backends.dummy.DummyCache"},
        "aryavarth": {"BACKEND": "aryavarth.django.AryavarthCache", "LOCATION": url},
        "Redis": {"BACKEND": REDIS_BACKEND, "LOCATION": f"redis://127.0.0.1:{port}"}})
    data = {f"{key}/{i}": {"name": f"item {i}", "price": i} for i in range(KEYS)}
    names = ["aryavarth", "Redis"]
    for number in range(1 - WARM_UP_ROUNDS, int(rounds) + 1):
        names.reverse()
        for name in names:
            seconds = take_turn(caches[name], call, data)
            if number > 0:
                print(number, name, seconds * 1e6)


if len(sys.argv) > 1:
    main(*sys.argv[1:])
else:
    print(f"- The rows for Django: Python {platform.python_version()}, "
          f"Django {django.__version__}, httpx {httpx.__version__}, redis-py {redis.__version__}.")
