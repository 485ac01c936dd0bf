# SPDX-License-Identifier: MIT
"""Locks."""
import time

from failures import wait_for
from gateway import forward, hang, lose_reply, problem
from remote import Remote
from trial import (NODE, PLAIN, Trial, everywhere, expires_in, has, in_background, on, own_error,
                   raises, same)


def token_of(lock: Remote) -> int:
    return lock.fencing_token()


def wait_until_lost(lock: Remote) -> None:
    wait_for("the holder is told", lambda: lock.lost() or time.sleep(0.1))
    same(lock.held(), False)


@everywhere
def a_lock_has_one_holder_and_a_growing_token(t: Trial) -> None:
    key, waiters = t.prefix + "c#//..", []

    def hold(lock: Remote) -> int:
        for rival in t.kv, *t.all_clients():
            with raises("Locked"):
                rival.lock(key, token_of, wait=0)
        waiters.append(in_background(t.kv.lock, key, token_of, ttl=900))
        lock.set({"a": 1}, meta={"b": "c"})
        expires_in(t.kv.entry(key + ".lock"), 900)
        same([lock.held(), lock.lost(), waiters[0].done()], [True, False, False])
        return token_of(lock)

    assert t.kv.lock(key, hold, ttl=900) < waiters[0].result()
    has(*t.kv.list(t.prefix), key=key, value={"a": 1}, meta={"b": "c"}, expires=None)


@everywhere
def a_body_that_raises_releases_the_lock(t: Trial) -> None:
    with own_error() as fail:
        t.kv.lock(t.key, fail)
    same(t.kv.count(t.prefix), 0)


@everywhere
def a_former_holder_cannot_write_or_release(t: Trial) -> None:
    def hold(lock: Remote) -> None:
        t.ask("DELETE", f"/keys/{t.key}?lock").expect(200)
        with raises("LockLost"):
            lock.set("while nobody holds it")
        t.ask("PUT", f"/keys/{t.key}?lock", "rival").expect(200)
        with raises("LockLost"):
            lock.set("while a rival holds it")

    with raises("LockLost"):
        t.kv.lock(t.key, hold, ttl=900)
    same([t.kv.entry(t.key), t.kv.get(t.key + ".lock", as_="text")], [None, "rival"])


@on(NODE)
def a_lock_excludes_the_command(t: Trial) -> None:
    command = "lock", t.key, "--wait", "0", "--server", t.nodes[0].admin_url, "--", "true"
    same(t.kv.lock(t.key, lambda _: t.site.run(*command, statuses=(0, 1)).returncode), 1)
    t.site.run(*command)


@on(PLAIN)
def a_waiter_uses_a_long_poll_until_its_wait_ends(t: Trial) -> None:
    t.ask("PUT", f"/keys/{t.key}?lock", "rival").expect(200)
    gateway, begin = t.gateway(), time.monotonic()
    with raises("Locked"):
        t.connect(gateway).lock(t.key, token_of, wait=3)
    assert time.monotonic() - begin > 2.9, "the waiter gave up early"
    # A long poll takes whole seconds, so a client may repeat its request in the last one.
    assert sum(at < begin + 1.9 for at in gateway.times) <= 2, gateway.requests


@on(PLAIN)
def a_lock_outlasts_its_ttl_despite_lost_replies(t: Trial) -> None:
    def hold(lock: Remote) -> None:
        token = token_of(lock)
        gateway.script = iter([lose_reply])
        time.sleep(9.5)
        lock.set("still mine")
        same([lock.held(), lock.lost(), token_of(lock)], [True, False, token])

    t.connect(gateway := t.gateway(lose_reply)).lock(t.key, hold, ttl=9, wait=0)
    assert "durability=always" in gateway.requests[0], gateway.requests


@on(PLAIN)
def a_holder_whose_renewal_hangs_knows_before_a_rival_has_the_lock(t: Trial) -> None:
    def hold(lock: Remote) -> None:
        gateway.script = iter(lambda: hang, None)
        same(t.kv.lock(t.key, lambda _: lock.held()), False)
        wait_until_lost(lock)
        gateway.script = iter([forward])

    # The lease may have begun with the first request, long before the one that succeeds.
    gateway = t.gateway(lose_reply, problem(503, "no-leader", retry_after=1))
    with raises("LockLost"):
        t.connect(gateway, timeout=900).lock(t.key, hold, ttl=5)


@on(PLAIN)
def a_renewal_does_not_revive_a_lost_lock(t: Trial) -> None:
    def hold(lock: Remote) -> None:
        t.ask("DELETE", f"/keys/{t.key}?lock").expect(200)
        wait_until_lost(lock)
        same(t.kv.count(t.prefix), 0)
        fail()

    with own_error() as fail:
        t.kv.lock(t.key, hold, ttl=900, interval=0.2)
