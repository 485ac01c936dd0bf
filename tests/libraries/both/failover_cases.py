# SPDX-License-Identifier: MIT
"""Addresses, connections, deadlines and retries. remote.py looks for the token in every error."""
import contextlib
import time
from collections.abc import Callable
from typing import Any

from gateway import (Exchange, Gateway, after, cut, drop, forward, freeze, hang, lose_reply,
                     problem, reply)
from nodes import next_address
from remote import SECRET, Driver, Raised, Remote, check_secrecy
from trial import PLAIN, TIMEOUT, Trial, column, on, raises, same, source

NO_LEADER = problem(503, "no-leader")
# After each of these, a write may have been stored.
AMBIGUOUS = [drop, reply(502), reply(503, retry_after=0), reply(504),
             problem(500, "outcome-unknown"), problem(503, "no-leader", {"deleted": 1}),
             reply(503, '{"title":"upstream"}', content_type="application/problem+json")]
# Longer than the test waits for a call. So a client must not wait for this deadline.
ENDLESS = 900


def writes(t: Trial) -> list[Callable[[Remote], Any]]:
    return [lambda kv: kv.set(t.key, {}), lambda kv: kv.patch(t.key, {"a": 1}),
            lambda kv: kv.expire(t.key, 900), lambda kv: kv.update(t.key, lambda _: 1),
            lambda kv: kv.incr(t.key), lambda kv: kv.delete(t.key), lambda kv: kv.add(t.prefix, 1),
            lambda kv: kv.transaction([{"set": t.key, "value": 1}]),
            lambda kv: kv.delete_prefix(t.prefix)]


@on(PLAIN)
def the_environment_names_servers_token_and_ca(t: Trial) -> None:
    env = t.site.env | {"ARYAVARTH_SERVER": f"{next_address()},{t.nodes[0].address}",
                        "ARYAVARTH_TOKEN": SECRET}
    del env["ARYAVARTH_TLS_CA"]
    with Driver(t.driver.name, env) as driver:
        same(driver.connect(timeout=TIMEOUT).incr(t.key), 1)
        with raises("Unavailable"):
            driver.connect(servers=t.own_node().url, timeout=ENDLESS).incr(t.key)


@on(PLAIN)
def the_first_password_serves_all_addresses_and_is_never_shown(t: Trial) -> None:
    dead = f"http://me:{SECRET}@{next_address()}"
    kv = t.connect(servers=f"{dead},{t.gateway().url}/", token="overridden")
    same(kv.incr(t.key), 1)
    check_secrecy(kv.show() + t.kv.show())
    with raises("Unavailable"):
        t.connect(dead).get(t.key)
    for options in {"servers": dead + "port"}, {"token": SECRET + "\nx"}, {"tokn": SECRET}:
        with raises("misuse"):
            t.connect(**options).get(t.key)


@on(PLAIN)
def connections_are_kept(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway())
    same(gateway.accepted, 0)
    for write in writes(t) * 2:
        write(kv)
        kv.get(t.other)
    # fetch alternates between two connections.
    assert gateway.accepted <= 4, f"{gateway.accepted} connections"


@on(PLAIN)
def the_close_of_an_idle_connection_fails_no_write(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway())
    for count in 1, 2, 3:
        same(kv.incr(t.key), count)
        gateway.disconnect()
        t.kv.get(t.key)  # meanwhile, the event loop sees the close


@on(PLAIN)
def a_write_goes_on_if_nothing_was_stored(t: Trial) -> None:
    for step in NO_LEADER, problem(507, "disk-full"):
        refusing = t.gateway(then=step)
        kv = t.connect("http://" + next_address(), refusing, *t.nodes)
        same([kv.incr(t.key), kv.incr(t.key), kv.delete(t.key)], [1, 2, True])
        same(len(refusing.requests), 1)


@on(PLAIN)
def a_write_whose_reply_is_lost_is_sent_once(t: Trial) -> None:
    def lose_writes(exchange: Exchange) -> None:
        (forward if exchange.command == "GET" else lose_reply)(exchange)

    first, second = t.gateway(then=lose_writes), t.gateway(then=lose_writes)
    kv = t.connect(first, second)
    for count, write in enumerate(writes(t), 1):
        with raises("OutcomeUnknown"):
            write(kv)
        same(sum(not one.startswith("GET") for one in first.requests + second.requests), count)


@on(PLAIN)
def an_ambiguous_reply_leaves_a_write_unknown(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway(*AMBIGUOUS, cut(1)))
    for count in range(1, len(AMBIGUOUS) + 2):
        with raises("OutcomeUnknown"):
            kv.incr(t.key, 100)
        same(len(gateway.requests), count)
    same(kv.get(t.key), "100")


@on(PLAIN)
def a_read_or_idempotent_write_goes_on_after_any_failure(t: Trial) -> None:
    for number, step in enumerate([*AMBIGUOUS, lose_reply, cut(1)], 100):
        gateway = t.gateway(then=step)
        t.connect(gateway, *t.nodes).set(t.key, number, idempotent=True)
        same(t.connect(gateway, *t.nodes).get(t.key), number)
    kv = t.connect(t.gateway(*[lose_reply, forward] * 4))
    same(column(kv.list(t.prefix), "key"), [t.key])
    kv.expire(t.key, 900, idempotent=True)
    kv.delete(t.key, idempotent=True)
    kv.delete_prefix(t.prefix, idempotent=True)


@on(PLAIN)
def a_read_of_the_past_goes_on_after_a_node_without_the_history(t: Trial) -> None:
    def forgetful(detail: str = "") -> Gateway:
        return t.gateway(problem(410, "past-not-kept", {"detail": detail}))

    t.kv.set(t.key, "old")
    seq = t.kv.entry(t.key)["seq"]
    t.kv.set(t.key, "new")
    kv = t.connect(first := forgetful(), next_address(), *t.nodes)
    # The node has not failed, so it gets the next request.
    same([kv.get(t.key, at=seq), kv.get(t.key), len(first.requests)], ["old", "new", 2])
    for last in forgetful("last"), t.gateway(then=NO_LEADER), next_address():
        with raises("AryavarthError", status=410, details={
                "type": "/problems/past-not-kept", "title": "past-not-kept", "status": 410,
                "detail": "first"}):
            t.connect(forgetful("first"), last, timeout=ENDLESS).get(t.key, at=seq)
    with raises("AryavarthError", status=410, problem=None):
        t.connect(t.gateway(reply(410)), *t.nodes).get(t.key, at=seq)


@on(PLAIN)
def an_idempotent_write_that_never_succeeds_stays_unknown(t: Trial) -> None:
    for refusal in problem(503, "no-leader", retry_after=ENDLESS), problem(507, "disk-full"):
        with raises("OutcomeUnknown"):
            t.connect(t.gateway(lose_reply, then=refusal)).set(t.key, 1, idempotent=True)


@on(PLAIN)
def a_404_or_redirect_of_a_gateway_is_an_error(t: Trial) -> None:
    target = t.gateway()
    for status in 404, 302, 307:
        kv = t.connect(t.gateway(then=reply(status, location=f"{target.url}/keys/{t.key}")))
        for call in (kv.get, kv.entry, kv.delete, lambda key: kv.expire(key, 1),
                     lambda key: kv.get_stream(key, len)):
            # fetch reports a redirect like a failed connection.
            with raises("AryavarthError", "Unavailable", problem=None):
                call(t.key)
    same(target.requests, [])


@on(PLAIN)
def retry_after_is_obeyed(t: Trial) -> None:
    busy = t.gateway(problem(503, "no-leader", retry_after=1))
    limiting = t.gateway(problem(429, "too-many-requests", retry_after=1))
    same([t.connect(busy).incr(t.key), t.connect(limiting, *t.nodes).incr(t.key)], [1, 2])
    for first, second in busy.times, limiting.times:
        assert second - first > 0.95, f"the pause was {second - first} s"


@on(PLAIN)
def a_hopeless_call_raises_at_once(t: Trial) -> None:
    for kind, status, slug, pause in (("RateLimited", 429, "too-many-requests", 2 * ENDLESS),
                                      ("Unavailable", 503, "no-leader", 2 * ENDLESS),
                                      ("StorageFull", 507, "disk-full", 1)):
        gateway = t.gateway(problem(status, slug, retry_after=pause))
        with raises(kind, status=status, problem=slug, retry_after=pause,
                    details={"type": "/problems/" + slug, "title": slug, "status": status}):
            t.connect(gateway, timeout=ENDLESS).incr(t.key)
    with raises("Unavailable"):
        t.connect(next_address(), next_address(), timeout=ENDLESS).incr(t.key)


@on(PLAIN)
def retries_back_off_until_the_deadline(t: Trial) -> None:
    with raises("Unavailable"):
        t.connect(gateway := t.gateway(then=NO_LEADER), timeout=1).get(t.key)
    assert len(gateway.requests) < 10, gateway.requests


@on(PLAIN)
def a_write_is_not_sent_again_if_the_deadline_would_cut_off_its_refusal(t: Trial) -> None:
    def refuse_slowly(exchange: Exchange) -> None:
        time.sleep(7.5)
        NO_LEADER(exchange)

    with raises("Unavailable", problem="no-leader"):
        t.connect(t.gateway(then=refuse_slowly)).incr(t.key, timeout=15)


@on(PLAIN)
def a_read_ends_at_its_deadline(t: Trial) -> None:
    def trickle(exchange: Exchange) -> None:
        while exchange.wfile.write(b"x"):
            time.sleep(0.1)

    t.kv.set(t.key, "x" * 10 * ENDLESS)
    for step in hang, cut(1, hang), cut(1, trickle):
        with raises("Unavailable"):
            t.connect(t.gateway(then=step), timeout=ENDLESS).get(t.key, timeout=0.5)


@on(PLAIN)
def a_write_is_unknown_at_its_deadline(t: Trial) -> None:
    with raises("OutcomeUnknown"):
        t.connect(gateway := t.gateway(hang), *t.nodes).incr(t.key, timeout=4)
    same([len(gateway.requests), t.kv.entry(t.key)], [1, None])


@on(PLAIN)
def an_update_that_always_conflicts_ends_at_its_deadline(t: Trial) -> None:
    with contextlib.suppress(Raised):
        t.kv.update(t.key, lambda _: t.kv.set(t.key, "rival"), timeout=0.5)
        raise AssertionError("the update succeeded")


@on(PLAIN)
def a_frozen_node_delays_one_read(t: Trial) -> None:
    kv = t.connect(frozen := t.gateway(forward, freeze), *t.nodes, timeout=ENDLESS)
    same([kv.incr(t.key), kv.get(t.key), kv.incr(t.key), kv.get(t.key)], [1, "1", 2, "2"])
    same(len(frozen.requests), 2)


@on(PLAIN)
def a_node_that_freezes_leaves_one_write_unknown(t: Trial) -> None:
    kv = t.connect(frozen := t.gateway(freeze), *t.nodes, timeout=ENDLESS)
    with raises("OutcomeUnknown"):
        kv.incr(t.key)
    same([kv.incr(t.key), len(frozen.requests)], [1, 1])


@on(PLAIN)
def a_node_that_freezes_ends_an_upload(t: Trial) -> None:
    with raises("OutcomeUnknown"):
        t.connect(t.gateway(freeze), *t.nodes, timeout=ENDLESS).set_stream(t.key, source(b"a"))


@on(PLAIN)
def a_node_that_froze_earlier_gets_no_write(t: Trial) -> None:
    kv = t.connect(frozen := t.gateway(), *t.nodes, timeout=ENDLESS)
    kv.incr(t.key)
    frozen.is_frozen = True
    time.sleep(1.1)
    same([kv.incr(t.key), len(frozen.requests)], [2, 1])


@on(PLAIN)
def a_slow_write_at_a_live_node_is_awaited(t: Trial) -> None:
    same(t.connect(t.gateway(after(lambda: time.sleep(4.5))), *t.nodes).incr(t.key), 1)


@on(PLAIN)
def a_write_is_awaited_while_no_address_replies(t: Trial) -> None:
    def stall() -> None:
        first.is_frozen = second.is_frozen = True
        time.sleep(5)
        first.is_frozen = False

    first, second = t.gateway(after(stall)), t.gateway()
    same(t.connect(first, second).incr(t.key), 1)
