# SPDX-License-Identifier: MIT
"""One user's value stops no list and no watch."""
import datetime
import gzip
import json
import zlib
from typing import Any

from gateway import after, cut, forward, reply
from trial import LARGE, NODE, PLAIN, Trial, column, everywhere, has, on, raises, same

MIB = 2**20
MEMBER = gzip.compress(bytes(MIB))
# Each member is far below the limit.
BOMB = MEMBER * 64 + gzip.compress(b"!")
LARGE_GZIP = gzip.compress(LARGE, 0)
TEXT, JSON = "text/plain", "application/json"


def put(t: Trial, key: str, body: bytes, encoding: str = "gzip", kind: str = TEXT) -> None:
    fields = {"Content-Type": kind} | ({"Content-Encoding": encoding} if encoding else {})
    t.ask("PUT", "/keys/" + key, body, fields).expect(201, 204)


def expire_at(t: Trial, milliseconds: int) -> None:
    change = {"cmd": "Set", "key": t.key, "value": "a", "type": TEXT, "expires": milliseconds,
              "meta": {"__proto__": "b"}}
    t.ask("POST", "/changes", json.dumps([change])).expect(200)


@on(NODE)
def an_expiry_beyond_all_dates_is_none(t: Trial) -> None:
    expire_at(t, 2**53 - 1)
    for entry in t.kv.entry(t.key), t.kv.list(t.key).next(), t.kv.watch(t.key).next():
        has(entry, value="a", expires=None, meta={"__proto__": "b"})
    same(t.kv.update(t.key, lambda old: old + "b"), "ab")


@on(NODE)
def update_never_shortens_a_far_expiry(t: Trial) -> None:
    expire_at(t, 253402300799999)
    t.kv.update(t.key, lambda old: old + "b")
    has(t.kv.watch(t.key).next(), value="ab",
        expires=datetime.datetime(9999, 12, 31, 23, 59, 59, 999000, datetime.timezone.utc))
    # No transaction takes this value, and no PUT such a TTL.
    kv = t.connect(node := t.own_node("--batch-bytes-max", "65536"))
    change = {"cmd": "Set", "key": t.key, "value": "", "expires": 253402300799999}
    node.ask("POST", "/changes", json.dumps([change])).expect(200)
    kv.update(t.key, lambda _: "x" * 70000)
    has(kv.entry(t.key), value="x" * 70000, expires=None)


@on(PLAIN)
def a_gzip_bomb_comes_as_its_stored_bytes(t: Trial) -> None:
    put(t, t.key, BOMB)
    t.kv.set(t.other, "next")
    for entries in t.kv.list(t.prefix), t.kv.watch(t.prefix).take(2):
        assert column(entries, "value") == [BOMB, "next"]
    with raises("DecodeError"):
        t.kv.list(t.key, as_="text").next()


@on(PLAIN)
def a_watch_decodes_one_value_at_a_time(t: Trial) -> None:
    """All values of a batch at once could take a thousand times their stored size."""
    put(t, t.key, gzip.compress(b"1"))
    put(t, t.other, gzip.compress(b"{"))
    has((events := t.kv.watch(t.prefix, as_="json")).next(), value=1)
    with raises("DecodeError"):
        events.next()


@on(PLAIN)
def only_lists_and_watches_stop_inflating_and_only_beyond_64_mib(t: Trial) -> None:
    spaces = gzip.compress(b" " * MIB) * 63 + gzip.compress(b" " * (MIB - 1) + b"1")
    put(t, t.key, spaces, kind=JSON)
    put(t, t.other, spaces + gzip.compress(b"2"), kind=JSON)
    same([t.kv.list(t.key).next()["value"], t.kv.get(t.other),
          t.kv.get_many([t.other])[0]["value"]], [1, 12, 12])


@on(PLAIN)
def json_that_would_take_gigabytes_or_minutes_comes_as_bytes(t: Trial) -> None:
    values = b'["%s"]' % (b"{" * 2**22), b"9" * 100001, b"9" * (MIB + 1)
    for number, value in enumerate(values):
        put(t, f"{t.prefix}{number}", value, "", JSON)
    found = column(t.kv.list(t.prefix), "value")
    assert found == list(values), list(map(type, found))
    assert t.kv.watch(t.prefix + "1").next()["value"] == values[1]


@on(PLAIN)
def a_large_value_with_a_wrong_or_unknown_encoding_stays_as_stored(t: Trial) -> None:
    stored = ((LARGE, "gzip"), (LARGE_GZIP[:-99], "gzip"), (LARGE, "br"),
              (gzip.compress(LARGE_GZIP, 0), "gzip, gzip"))
    for number, (body, encoding) in enumerate(stored):
        put(t, f"{t.prefix}{number}", body, encoding)
    found = column(t.kv.list(t.prefix), "value")
    same([one == body for one, (body, _) in zip(found, stored, strict=True)], [True] * 4)


@everywhere
def a_list_inflates_a_large_value(t: Trial) -> None:
    put(t, t.key + "/longer", zlib.compress(b"a"), "deflate")
    put(t, t.key, LARGE_GZIP, kind="image/x-raw")
    assert column(t.kv.list(t.prefix), "value") == [LARGE, "a"]


@on(PLAIN)
def a_list_survives_what_happens_to_an_omitted_value(t: Trial) -> None:
    def listed(*steps: Any) -> list[Any]:
        return column(t.connect(t.gateway(forward, *steps)).list(t.prefix), "value")

    put(t, t.key, LARGE, "")
    assert listed(after(lambda: put(t, t.key, BOMB))) == [BOMB]
    put(t, t.key, LARGE_GZIP)
    assert listed(cut(400000)) == [LARGE]
    if t.driver.name == "JavaScript":  # only this client asks the change feed
        assert listed(reply(403)) == [LARGE]
    assert listed(after(lambda: t.kv.delete(t.key))) == []
