# SPDX-License-Identifier: MIT
"""The restart of a client's only server, and connections that have died meanwhile. A gateway stands
for the server, because a gateway starts at once, however busy the host is."""
import threading
import time

from failover_cases import ENDLESS, writes
from gateway import Exchange, after, forward, lose_reply, problem
from nodes import next_address
from trial import PLAIN, Trial, in_background, on, raises, same, source

RESTART_SECONDS = 3


@on(PLAIN)
def calls_wait_for_a_restart(t: Trial) -> None:
    gateway = t.gateway(address=next_address())
    kv = t.connect(gateway, "http://" + next_address())
    changes = kv.watch(t.other)
    kv.set(t.other, "before")
    same(changes.next()["value"], "before")
    gateway.close()
    time.sleep(1.1)  # A write that crosses the close has an unknown outcome.
    calls = [in_background(kv.incr, t.key) for _ in range(5)] + [
        in_background(kv.count, t.other), in_background(kv.lock, t.key, lambda lock: lock.held()),
        in_background(kv.set_stream, t.other, source(b"after"))]
    time.sleep(0.2)
    t.gateway(address=gateway.address)
    same(sorted(call.result() for call in calls[:5]), [1, 2, 3, 4, 5])
    same([calls[5].result(), calls[6].result(), changes.next()["seq"]],
         [1, True, calls[7].result()])


@on(PLAIN)
def an_upload_waits_for_a_restart(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway(address=next_address()))
    kv.get(t.key)
    gateway.close()
    t.kv.get(t.key)  # meanwhile, the event loop sees the close
    upload = in_background(kv.set_stream, t.key, source(b"a", b"b"))
    time.sleep(0.3)
    t.gateway(address=gateway.address)
    upload.result()
    same(t.kv.get(t.key), b"ab")


@on(PLAIN)
def only_the_start_of_an_outage_is_awaited(t: Trial) -> None:
    def seconds_to_fail(count: int) -> float:
        begin = time.monotonic()
        for _ in range(count):
            with raises("Unavailable"):
                kv.get(t.key)
        return time.monotonic() - begin

    address = next_address()
    kv = t.connect(f"http://{address}/store", timeout=ENDLESS)
    for _ in range(2):
        gateway = t.gateway(address=address)
        kv.get(t.key)
        gateway.close()
        assert seconds_to_fail(1) >= RESTART_SECONDS - 0.01
    assert seconds_to_fail(10) < 9 * RESTART_SECONDS
    with raises("Unavailable"):
        kv.incr(t.key)


@on(PLAIN)
def a_restart_is_polled_if_its_retry_after_exceeds_the_timeout(t: Trial) -> None:
    refusals = [problem(503, slug, retry_after=ENDLESS) for slug in ("shutting-down", "starting")]
    kv = t.connect(t.gateway(*refusals, forward, *refusals))
    for _ in refusals:
        with raises("Unavailable", retry_after=ENDLESS):
            kv.incr(t.key)
    same([kv.incr(t.key), kv.incr(t.key)], [1, 2])


@on(PLAIN)
def a_restart_is_awaited_for_a_retry_after_within_the_timeout(t: Trial) -> None:
    """A gateway would answer an earlier try with 502, and the outcome would be unknown."""
    kv = t.connect(gateway := t.gateway(forward, problem(503, "shutting-down", retry_after=1)))
    same([kv.incr(t.key), kv.incr(t.key)], [1, 2])
    assert gateway.times[2] - gateway.times[1] >= 0.99


@on(PLAIN)
def a_write_after_a_silence_avoids_dead_connections(t: Trial) -> None:
    together = threading.Barrier(4)
    kv = t.connect(gateway := t.gateway(*[after(together.wait)] * together.parties))
    for read in [in_background(kv.get, f"{t.key}{i}") for i in range(together.parties)]:
        read.result()
    gateway.dead = set(gateway.sockets)
    time.sleep(1.1)
    same(kv.incr(t.key), 1)


@on(PLAIN)
def a_write_on_a_reused_connection_is_sent_once(t: Trial) -> None:
    """The fetch of some runtimes repeats a request if a reused connection ends without a reply."""
    def lose_writes(exchange: Exchange) -> None:
        (forward if exchange.command == "GET" else lose_reply)(exchange)

    kv = t.connect(gateway := t.gateway(then=lose_writes))
    empty = [lambda kv: kv.set(t.key, ""), lambda kv: kv.set_stream(t.key, source())]
    for write in writes(t) + empty:
        kv.get(t.key)
        gateway.requests.clear()
        with raises("OutcomeUnknown"):
            write(kv)
        same(len([one for one in gateway.requests if not one.startswith("GET")]), 1)
