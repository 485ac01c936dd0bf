# SPDX-License-Identifier: MIT
"""Measures the goodput of an overloaded server; see the script `overload`.

A closed loop finds the capacity, and an open loop then sends three times as much. The server has a
fifth of a CPU, so that this client is fast enough. The lists are compressed, so that they cost much
more than a TLS handshake, which no 503 can save.

The speed of a shared host drifts between the two loops. So the cases take turns for several rounds,
and a case's goodput is its median. Probes and writes must work in every round."""
import asyncio
import collections
import contextlib
import re
import resource
import secrets
import statistics
import sys
import time

from cgroups import Container
from nodes import HOST, Node, Site, json_lines
from traffic import Certificate

LIST = "GET /keys?prefix=items/&include=value&limit=1000"
TIMEOUT_SECONDS, PROBE_TIMEOUT_SECONDS, CAPACITY_SECONDS = 2, 5, 5
GOODPUT_MIN = 0.7
ROUNDS = 3


class Throttled(Node):
    container = None

    def command_line(self):
        return self.container.wrap(*super().command_line())


class Clients:
    """With KEEPS_ALIVE, a request takes an idle connection if there is one."""

    def __init__(self, node, keeps_alive):
        self.node, self.keeps_alive, self.idle = node, keeps_alive, []

    async def connect(self):
        return await asyncio.open_connection(HOST, self.node.port, ssl=self.node.client.tls)

    async def ask(self, request, seconds):
        """Returns the status, or "timeout"."""
        writer = None
        try:
            async with asyncio.timeout(seconds):
                reader, writer = self.idle.pop() if self.idle else await self.connect()
                writer.write(f"{request} HTTP/1.1\r\nHost: {HOST}\r\n"
                             "Accept-Encoding: gzip\r\nContent-Length: 0\r\n\r\n".encode())
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                if length := re.search(r"Content-Length: (\d+)", head):
                    await reader.readexactly(int(length[1]))
            if self.keeps_alive and "Connection: close" not in head:
                self.idle.append((reader, writer))
                writer = None
            return int(head.split()[1])
        except TimeoutError:
            return "timeout"
        except (OSError, EOFError):
            return "closed"
        finally:
            if writer:
                writer.transport.abort()

    async def capacity(self):
        async def repeat():
            count = 0
            while time.monotonic() < start + CAPACITY_SECONDS:
                count += await self.ask(LIST, 60) == 200
            return count

        start = time.monotonic()
        return sum(await asyncio.gather(*(repeat() for _ in range(4)))) / (time.monotonic() - start)

    async def offer(self, request, rate, seconds, timeout):
        """Counts the results. A request's TIMEOUT counts from the time for which it was planned."""
        start, tasks = time.monotonic(), []
        for i in range(int(rate * seconds)):
            due = start + i / rate
            if due > time.monotonic():
                await asyncio.sleep(due - time.monotonic())
            tasks.append(asyncio.create_task(self.ask(request, due + timeout - time.monotonic())))
        return collections.Counter(await asyncio.gather(*tasks))


async def measure(node, keeps_alive, seconds):
    """Returns the goodput, and whether all probes, all writes and a later list have succeeded."""
    clients, others = Clients(node, keeps_alive), Clients(node, False)
    capacity = await clients.capacity()
    lists, probes, writes = await asyncio.gather(
        clients.offer(LIST, 3 * capacity, seconds, TIMEOUT_SECONDS),
        others.offer("GET /livez", 1, seconds, PROBE_TIMEOUT_SECONDS),
        others.offer("POST /keys/counter?incr=1", 1, seconds, 30))
    after = await others.ask(LIST, TIMEOUT_SECONDS)
    for _, writer in clients.idle:
        writer.transport.abort()
    goodput = lists[200] / seconds / capacity
    print(f"{node.name}: {goodput:.0%} of {capacity:.1f} lists a second; lists {dict(lists)}, "
          f"probes {dict(probes)}, writes {dict(writes)}, afterwards {after}", flush=True)
    return goodput, probes[200] == writes[200] == seconds and after == 200


def run_case(program, scheme, connections, seconds):
    with contextlib.ExitStack() as cleanup, Site(program, has_tokens=False) as site:
        node = Throttled(site, f"{scheme}-{connections}")
        node.container = Container(cleanup, node.name, 1 << 30, cpus=0.2)
        if scheme == "https":
            Certificate(site).secure(node)
        node.serve().ask("PUT", "/keys/counter", "0").expect(201)
        changes = ({"cmd": "Set", "key": f"items/{i}", "value": secrets.token_hex(300)}
                   for i in range(1000))
        node.ask("POST", "/changes", json_lines(changes)).expect(200)
        return asyncio.run(measure(node, connections == "keep-alive", seconds))


def judge(case, rounds):
    goodputs, successes = zip(*rounds)
    median = statistics.median(goodputs)
    is_good = median >= GOODPUT_MIN and all(successes)
    print(f"{'ok' if is_good else 'FAILED'}: {'-'.join(case)}: a median of {median:.0%}, and other "
          f"requests succeeded in {sum(successes)} of {len(rounds)} rounds")
    return is_good


def main(program, seconds):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    cases = [(scheme, connections)
             for scheme in ("http", "https") for connections in ("new", "keep-alive")]
    rounds = [{case: run_case(program, *case, int(seconds)) for case in cases}
              for _ in range(ROUNDS)]
    results = [judge(case, [each[case] for each in rounds]) for case in cases]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return not all(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
