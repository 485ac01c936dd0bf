#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Promise: the requests of a Worker can share one client, at any compatibility date. `run` starts
this test."""
import contextlib
import http.client
import json
import pathlib
import subprocess
import sys
import traceback
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from failures import PATIENCE_SECONDS, expect_equal, print_verdict
from nodes import ADMIN, Node, Site, next_address

# fetch knows no `cache`; only its value "no-store"; also "no-cache".
DATES = "2023-01-01", "2025-01-01", "2026-12-01"


@contextlib.contextmanager
def worker_at(date: str) -> Iterator[int]:
    command = [pathlib.Path(__file__).with_name("workerd.mjs"), "--serve", "app-worker.mjs", date]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield int(process.stdout.readline())


def check(port: int, node: Node, untrusted: Node) -> None:
    def call(name: str, address: str = node.address) -> object:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port,
                                                           PATIENCE_SECONDS)) as worker:
            worker.request("GET", f"/{name}?servers={address}&token={ADMIN}")
            return json.load(worker.getresponse())

    expect_equal([call(name) for name in ("incr", "get", "stream", "watch", "abandon", "incr")],
                 [1, 1, "streamed", "n", "left", 2])
    with ThreadPoolExecutor(5) as pool:
        expect_equal(list(pool.map(call, ["burst"] * 5)), [40] * 5)
        expect_equal(sorted(pool.map(call, ["lock"] * 5)), [1, 2, 3, 4, 5])
    # The timeout is endless, so these calls must not be repeated until their deadline.
    for address in next_address(), "https://" + untrusted.address:
        expect_equal([call(name, address) for name in ("get", "incr")], ["Unavailable"] * 2)
    node.stop()
    expect_equal([call("get"), call("incr")], ["Unavailable"] * 2)
    node.serve()
    expect_equal(call("incr"), 3)


def passes(site: Site, date: str, untrusted: Node) -> bool:
    findings = []
    try:
        with worker_at(date) as port:
            check(port, site.node(date).serve(), untrusted)
    except Exception as error:
        traceback.print_exc()
        findings.append(repr(error))
    return print_verdict(f"the requests of a Worker of {date} share a client", findings)


def main(program: str) -> None:
    with Site(program) as site:
        pem = site.save("certificate", subprocess.run(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -keyout -".split(),
            capture_output=True, check=True).stdout)
        untrusted = site.node("untrusted", "--tls-cert", pem, "--tls-key", pem).serve()
        verdicts = [passes(site, date, untrusted) for date in DATES]
    print(f"{verdicts.count(True)} passed, {verdicts.count(False)} failed")
    sys.exit(not all(verdicts))


main(*sys.argv[1:])
