#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Load for a server that is a cache, and a model of LRU on the same trace.

    cache_load.py PORT DIR CACHE-BYTES TRAFFIC-BYTES zipfian|puts

zipfian: each client GETs a key, and PUTs it after a miss. puts: each request PUTs a new key.
Prints lines of a figure's name, a tab and its value. A wrong response is an error.
"""
import collections
import http.client
import itertools
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

CLIENTS = 8
KEYS = 10_000
SKEW = 0.99
BYTES_MIN = 1000
BYTES_MAX = 10_000_000

Request = tuple[int, int]  # the number of a key, and the size of its value


def make_trace(traffic_bytes: int, is_zipfian: bool) -> list[Request]:
    """Sizes are log-uniform, and independent of a key's popularity and of its name."""
    chance = random.Random(1)
    sizes = [round(BYTES_MIN * (BYTES_MAX / BYTES_MIN) ** chance.random()) for _ in range(KEYS)]
    keys = chance.sample(range(KEYS), KEYS)
    weights = list(itertools.accumulate(rank ** -SKEW for rank in range(1, KEYS + 1)))
    trace: list[Request] = []
    while traffic_bytes > 0:
        key = chance.choices(keys, cum_weights=weights)[0] if is_zipfian else len(trace)
        trace.append((key, sizes[key % KEYS]))
        traffic_bytes -= sizes[key % KEYS]
    return trace


def count_lru_hits(trace: list[Request], cache_bytes: int) -> int:
    held: collections.OrderedDict[int, int] = collections.OrderedDict()
    hits = used = 0
    for key, size in trace:
        if key in held:
            hits += 1
            held.move_to_end(key)
            continue
        held[key] = size
        used += size
        while used > cache_bytes:
            used -= held.popitem(last=False)[1]
    return hits


def measure_directory(path: str) -> int:
    """A file that is renamed meanwhile counts once."""
    sizes = {}
    for folder, _, names in os.walk(path):
        for name in names:
            try:
                status = os.stat(os.path.join(folder, name))
            except FileNotFoundError:
                continue
            sizes[status.st_ino] = status.st_size
    return sum(sizes.values())


def watch_directory(path: str, done: threading.Event) -> int:
    peak = 0
    while not done.wait(0.005):
        peak = max(peak, measure_directory(path))
    return peak


class Load:
    def __init__(self, port: int, trace: list[Request], is_zipfian: bool) -> None:
        self.port = port
        self.requests = iter(trace)
        self.is_zipfian = is_zipfian
        self.noise = random.Random(2).randbytes(BYTES_MAX + KEYS)

    def run_client(self) -> collections.Counter[str]:
        counts: collections.Counter[str] = collections.Counter()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)

        def ask(method: str, key: int, body: bytes | None) -> tuple[int, bytes]:
            connection.request(method, f"/keys/{key}", body)
            response = connection.getresponse()
            return response.status, response.read()

        for key, size in self.requests:
            value = self.noise[key % KEYS:key % KEYS + size]
            status, body = ask("GET", key, None) if self.is_zipfian else (404, b"")
            if status == 200 and body == value:
                counts["hits"] += 1
                continue
            if status != 404:
                sys.exit(f"GET of key {key}: status {status} and {len(body)} wrong bytes")
            status, body = ask("PUT", key, value)
            if status not in (201, 204, 507):
                sys.exit(f"PUT of key {key}: status {status}: {body!r}")
            counts["refused"] += status == 507
        return counts


def main() -> None:
    port, cache_bytes, traffic_bytes = (int(sys.argv[i]) for i in (1, 3, 4))
    is_zipfian = sys.argv[5] == "zipfian"
    trace = make_trace(traffic_bytes, is_zipfian)
    load = Load(port, trace, is_zipfian)
    done = threading.Event()
    begin = time.monotonic()
    with ThreadPoolExecutor(CLIENTS + 1) as pool:
        peak = pool.submit(watch_directory, sys.argv[2], done)
        try:
            clients = [pool.submit(load.run_client) for _ in range(CLIENTS)]
            counts = sum((client.result() for client in clients), collections.Counter[str]())
        finally:
            done.set()
    figures = {
        "requests": len(trace),
        "refused": counts["refused"],
        "MiB a second": traffic_bytes / 2**20 / (time.monotonic() - begin),
        "of size": peak.result() / cache_bytes,
        "of bound": peak.result() / (1.5 * cache_bytes + 64 * 2**20),
    }
    if is_zipfian:
        lru_hits = count_lru_hits(trace, cache_bytes)
        figures["hits"] = 100 * counts["hits"] / len(trace)
        figures["LRU hits"] = 100 * lru_hits / len(trace)
        figures["of LRU"] = counts["hits"] / lru_hits
    for name, figure in figures.items():
        print(f"{name}\t{figure}")


if __name__ == "__main__":
    main()
