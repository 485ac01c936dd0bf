# SPDX-License-Identifier: MIT
"""Watches."""
import json
import shutil
import time
from typing import Any

from failures import wait_for
from gateway import Step, cut, drop, forward, problem, reply
from nodes import Node, next_address
from remote import SECRET
from secure_site import PREFIX_TOKEN
from trial import (LARGE, NODE, PLAIN, Trial, column, everywhere, expires_in, has, in_background,
                   on, raises, same)


def feed(*lines: dict[str, Any]) -> Step:
    return reply(200, "".join(json.dumps(line) + "\n\n" for line in lines),
                 content_type="application/x-ndjson")


def hide(node: Node) -> int:
    """Stops NODE, which will start at a port that its clients do not know. Returns the old port."""
    node.stop()
    known, node.port = node.port, int(next_address().rpartition(":")[2])
    return known


def reveal(node: Node, port: int) -> None:
    node.stop()
    node.port = port
    node.serve()


@everywhere
def a_watch_reports_sets_deletes_and_expiries(t: Trial) -> None:
    seq = t.kv.set(t.key, [1], ttl=900, meta={"a": "b"})
    events = t.kv.watch(t.prefix)
    has(event := events.next(), event="set", key=t.key, value=[1], seq=seq, meta={"a": "b"},
        type="application/json")
    expires_in(event, 900)
    seq, = t.kv.transaction([{"delete": t.key}])
    has(events.next(), event="delete", key=t.key, seq=seq)
    t.kv.set(t.other, 1, ttl=1)
    event = events.next()  # the feed may coalesce the Set with its Expire
    has(events.next() if event["event"] == "set" else event, event="expire", key=t.other)


@everywhere
def a_watch_can_skip_the_existing_keys(t: Trial) -> None:
    t.kv.set(t.key, "old")
    first = in_background(t.kv.watch(t.prefix, existing=False).next)
    wait_for("the watch has begun",
             lambda: t.kv.set(t.other, "new") and (time.sleep(0.05) or first.done()))
    has(first.result(), key=t.other)


@on(PLAIN)
def a_watch_resumes_without_a_gap_or_a_repetition(t: Trial) -> None:
    gateway = t.gateway(forward, drop, reply(502), problem(503, "no-leader"), cut(20))
    t.kv.set(t.key, 1)
    events = t.connect(gateway).watch(t.prefix)
    has(events.next(), key=t.key)
    gateway.disconnect()
    t.kv.set(t.other, 2)
    has(events.next(), key=t.other)
    for request in gateway.requests[1:]:
        assert "after=" in request and "timeline=" in request, request


@on(PLAIN)
def a_watch_drops_a_batch_without_its_mark(t: Trial) -> None:
    mark = t.ask("GET", "/changes?after=now").lines()[-1]
    t.ask("PUT", "/keys/" + t.key, LARGE).expect(201)
    unfinished = {"cmd": "Set", "seq": mark["seq"] + 1, "key": t.other, "value": "unfinished"}
    # The cut comes after a whole Part.
    size = t.ask("GET", "/changes?prefix=" + t.prefix).body.index(b"\n") + 9
    events = t.connect(t.gateway(feed(mark, unfinished), cut(size))).watch(t.prefix, existing=False)
    has(events.next(), key=t.key, value=LARGE)


@on(PLAIN)
def a_watch_leaves_a_frozen_node(t: Trial) -> None:
    t.kv.set(t.key, 1)
    events = t.connect(gateway := t.gateway(), *t.nodes).watch(t.prefix)
    has(events.next(), value=1)
    gateway.is_frozen = True
    t.kv.set(t.key, 2)
    has(events.next(), value=2)


@on(PLAIN)
def a_watch_raises_if_it_cannot_begin_or_is_refused(t: Trial) -> None:
    with raises("Unavailable"):
        t.connect(next_address()).watch(t.prefix).next()
    with raises("NotAllowed"):
        t.connect(token=SECRET + "-unknown").watch(t.prefix).next()
    revoking = t.gateway(feed({"cmd": "Mark", "seq": 1}), problem(403, "not-allowed"))
    with raises("NotAllowed"):
        t.connect(revoking).watch(t.prefix).next()


@on(NODE)
def a_watch_raises_if_its_token_hides_keys(t: Trial) -> None:
    kv = t.connect(t.own_node(), token=PREFIX_TOKEN)
    kv.set(t.key, 1)
    with raises("NotAllowed"):
        kv.watch("").next()


@on(NODE)
def a_watch_that_is_closed_disconnects(t: Trial) -> None:
    kv = t.connect(node := t.own_node())
    kv.set(t.key, 1)
    kv.watch(t.prefix).next()
    kv.iterators.pop().close()
    wait_for("the watcher is gone", lambda: kv.set(t.key, 2)
             and b"\naryavarth_watchers 0\n" in node.ask("GET", "/metrics").body)


@on(NODE)
def a_watch_reports_a_reset_after_a_rollback(t: Trial) -> None:
    node = t.own_node()
    t.connect(node).set("p/kept", 1)
    node.stop()
    snapshot = shutil.copytree(node.dir, node.dir + ".snapshot")
    node.serve().ask("PUT", "/keys/p/lost", "1").expect(201)
    events = t.connect(node).watch("p/")
    same(column(events.take(2), "key"), ["p/kept", "p/lost"])
    reset = in_background(events.next)
    port, node.dir = hide(node), snapshot
    # This write takes the revision of the lost one, so only the timeline shows the rollback.
    node.serve().ask("PUT", "/keys/p/new", "1").expect(201)
    reveal(node, port)
    has(reset.result(), event="reset", key="p/")
    same(column(events.take(2), "key"), ["p/kept", "p/new"])


@on(NODE)
def a_watch_reports_a_reset_after_a_compaction(t: Trial) -> None:
    kv = t.connect(node := t.own_node())
    kv.transaction([{"set": key, "value": 1} for key in ("kept", "gone")])
    events = kv.watch("")
    events.take(2)
    port = hide(node)
    node.serve().ask("DELETE", "/keys/gone").expect(204)
    t.site.run("compact", "--full", "--server", node.admin_url)
    reveal(node, port)
    has(events.next(), event="reset", key="")
    has(events.next(), event="set", key="kept")


@on(NODE)
def a_watch_never_reports_moved_keys_as_deleted(t: Trial) -> None:
    first, second = t.own_node(), t.own_node()
    kv = t.connect(first)
    kv.set("p/moved/1", 1)
    spanning, inside = kv.watch("p/"), kv.watch("p/moved/")
    same([spanning.next()["value"], inside.next()["value"]], [1, 1])
    first.move("p/moved/", second)
    kv.set("p/stays", 1)
    for events in spanning, kv.watch("p/"):
        with raises("LivesElsewhere"):
            events.next()
    kv.set("p/moved/2", 2)
    has(inside.next(), event="reset")
    same(column(inside.take(2), "value"), [1, 2])
