# SPDX-License-Identifier: MIT
"""Streams of large values."""
import pathlib
import re
import time

from gateway import cut, hang, lose_reply, problem, reply
from nodes import next_address
from remote import Driver
from trial import (LARGE, PLAIN, TIMEOUT, Trial, everywhere, expires_in, has, on, own_error, raises,
                   same, source)


@everywhere
def a_value_is_streamed_up_and_down(t: Trial) -> None:
    chunks = []
    same(t.kv.get_stream(t.key, chunks.append), False)
    seq = t.kv.set_stream(t.key, source(LARGE[:9], b"", LARGE[9:]), ttl=900, meta={"a": "b"},
                          type="image/png", if_absent=True)
    has(entry := t.kv.list(t.key, values=False).next(), seq=seq, meta={"a": "b"}, type="image/png")
    expires_in(entry, 900)
    with raises("PreconditionFailed"):
        t.kv.set_stream(t.key, source(), if_absent=True)
    same([t.kv.get_stream(t.key, chunks.append), b"".join(chunks)], [True, LARGE])
    t.kv.set_stream(t.key, source(), if_seq=seq)
    same(t.kv.get(t.key), b"")


@everywhere
def a_source_that_raises_stores_nothing(t: Trial) -> None:
    chunks = source(100000)
    with own_error() as fail:
        t.kv.set_stream(t.key, lambda: chunks() or fail())
    same(t.kv.entry(t.key), None)


@on(PLAIN)
def an_upload_is_not_kept_in_memory(t: Trial) -> None:
    def peak_mib_after(mib: int) -> float:
        kv.set_stream(t.key, source(*[2**20] * mib))
        status = pathlib.Path(f"/proc/{driver.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024

    with Driver(t.driver.name, t.site.env) as driver:
        kv = driver.connect(servers=t.gateway(then=reply(201, "", etag='"1"')).url, timeout=TIMEOUT)
        before, after = peak_mib_after(1), peak_mib_after(200)
    assert after - before < 150, f"the memory has grown from {before} to {after} MiB"


@on(PLAIN)
def an_upload_skips_a_dead_or_frozen_node(t: Trial) -> None:
    frozen = t.gateway()
    frozen.is_frozen = True
    t.connect("http://" + next_address(), frozen, *t.nodes).set_stream(t.key, source(b"a", b"b"))
    same(t.kv.get(t.key), b"ab")


@on(PLAIN)
def an_upload_is_not_repeated_once_its_source_was_read(t: Trial) -> None:
    for step, kind in (lose_reply, "OutcomeUnknown"), (problem(503, "no-leader"), "Unavailable"):
        gateway = t.gateway(step)
        with raises(kind):
            t.connect(gateway).set_stream(t.key, source(b"a", b"b"))
        same([len(gateway.requests), t.kv.get(t.key)], [1, b"ab"])


@on(PLAIN)
def a_download_that_is_cut_or_stalls_raises(t: Trial) -> None:
    t.kv.set(t.key, b"x" * 1000)
    gateway = t.gateway(then=cut(500, hang))
    kv = t.connect(gateway)
    # The first chunk must come before the rest is sent.
    with raises("Unavailable"):
        kv.get_stream(t.key, lambda _: gateway.disconnect())
    same(len(gateway.requests), 1)
    with raises("Unavailable"):
        kv.get_stream(t.key, lambda _: None, timeout=1)
    with own_error() as fail:
        kv.get_stream(t.key, fail)


@on(PLAIN)
def an_upload_that_makes_progress_outlasts_the_timeout(t: Trial) -> None:
    chunks = source(*[1] * 24)
    t.kv.set_stream(t.key, lambda: time.sleep(0.25) or chunks(), timeout=5)
    same(t.kv.get(t.key), b"x" * 24)


@on(PLAIN)
def a_slow_consumer_outlasts_the_timeout(t: Trial) -> None:
    t.kv.set_stream(t.key, source(500000))
    events, entries = t.kv.watch(t.other, timeout=5), t.kv.list(t.prefix, values=False, timeout=5)
    t.kv.set(t.other, 1)
    same([events.next()["value"], entries.next()["key"]], [1, t.key])
    sizes = []
    t.kv.get_stream(t.key, lambda chunk: time.sleep(0 if sizes else 6) or sizes.append(len(chunk)),
                    timeout=5)
    t.kv.set(t.other, 2)
    same([sum(sizes), events.next()["value"], entries.next()["key"]], [500000, 2, t.other])
