# SPDX-License-Identifier: MIT
"""The calls that read and write keys."""
import datetime
import itertools
import json
import time

from failures import wait_for
from gateway import after, forward, reply
from remote import SECRET
from secure_site import PREFIX_TOKEN, QUOTA_TOKEN
from trial import (LARGE, NODE, PLAIN, Trial, column, everywhere, expires_in, has, in_background,
                   on, own_error, raises, same)


@everywhere
def a_key_is_set_read_and_deleted(t: Trial) -> None:
    same([t.kv.get(t.key, default="missing"), t.kv.entry(t.key)], ["missing", None])
    seq = t.kv.set(t.key, {"user": "ann"})
    same(t.ask("GET", "/keys/" + t.key).revision(), seq)
    has(t.kv.entry(t.key), key=t.key, value={"user": "ann"}, seq=seq, type="application/json",
        expires=None, meta={})
    same([t.kv.delete(t.key), t.kv.delete(t.key), t.kv.get(t.key)], [True, False, None])


@everywhere
def every_write_stores_ttl_type_and_metadata(t: Trial) -> None:
    stored = {"meta": {"author": "Ann, 100% \"sure\"", "x-1": "y"}, "type": "text/markdown"}
    t.kv.set(t.key, "# a", ttl=899.5, **stored)
    t.kv.transaction([{"set": t.other, "value": "# a", "ttl": "15m", **stored}])
    keys = [t.key, t.other, t.kv.add(t.prefix, "# a", ttl="15m", **stored)]
    for entry in *map(t.kv.entry, keys), *t.kv.get_many(keys), *t.kv.list(t.prefix):
        has(entry, value="# a", **stored)
        expires_in(entry, 900)


@everywhere
def a_failed_condition_raises_and_changes_nothing(t: Trial) -> None:
    stale = t.kv.set(t.key, 1, if_absent=True)
    seq = t.kv.set(t.key, 2, if_seq=stale)
    for condition in {"if_absent": True}, {"if_seq": 0}, {"if_seq": stale}:
        with raises("PreconditionFailed", status=412, problem="precondition-failed"):
            t.kv.set(t.key, 3, **condition)
    for wrong in stale, 0:
        with raises("PreconditionFailed"):
            t.kv.delete(t.key, if_seq=wrong)
    same(t.kv.delete(t.key, if_seq=seq), True)
    with raises("PreconditionFailed"):
        t.kv.set(t.key, 4, if_seq=seq)
    with raises("PreconditionFailed"):
        t.kv.set(t.key, 4, if_exists=True)
    t.kv.set(t.key, 5, if_seq=0)
    t.kv.set(t.key, 6, if_exists=True)


@everywhere
def a_multi_get_keeps_the_order_of_its_keys(t: Trial) -> None:
    t.kv.set(t.key, 1)
    t.kv.set(t.other, 2)
    same(column(t.kv.get_many([t.other, t.prefix, t.key, t.other]), "value"), [2, None, 1, 2])
    same(t.kv.get_many([]), [])


@everywhere
def incr_counts_within_its_bounds(t: Trial) -> None:
    same([t.kv.incr(t.key, ttl=900), t.kv.incr(t.key, 5), t.kv.incr(t.key, -3),
          t.kv.incr(t.key, 0), t.kv.get(t.key)], [1, 6, 3, 3, "3"])
    expires_in(t.kv.entry(t.key), 900)
    for by, bound in (-4, {"min": 0}), (1, {"max": 3}):
        with raises("AryavarthError", status=409, problem="out-of-range"):
            t.kv.incr(t.key, by, **bound)
    t.kv.set(t.other, "text")
    with raises("AryavarthError", problem="not-a-number"):
        t.kv.incr(t.other)


@everywhere
def a_json_counter_reads_as_a_number(t: Trial) -> None:
    kv = t.connect(counters="json")
    for key, ttl in (t.key, {}), (t.other, {"ttl": 900}):
        same([kv.incr(key, 10, **ttl), kv.update(key, lambda n: n + 5), kv.incr(key),
              kv.update(key, lambda n: n + 2**60), t.kv.incr(key)],
             [10, 15, 16, 2**60 + 16, 2**60 + 17])
        same([reader.get(key) for reader in t.all_clients()], [2**60 + 17] * 3)
    t.connect(counters="text").incr(text := t.prefix + "text")
    same([kv.incr(text), kv.get(text)], [2, "2"])
    for wrong in "JSON", True, None:
        with raises("misuse"):
            t.connect(counters=wrong)


@everywhere
def a_refused_increment_tells_when_its_counter_expires(t: Trial) -> None:
    t.kv.incr(t.key, ttl=900)
    with raises("AryavarthError", problem="out-of-range", expires=t.kv.entry(t.key)["expires"]):
        t.kv.incr(t.key, max=1)
    t.kv.incr(t.other)
    with raises("AryavarthError", problem="out-of-range", expires=None):
        t.kv.incr(t.other, max=1)


@on(PLAIN)
def a_copied_error_keeps_its_expiry(t: Trial) -> None:
    when = datetime.datetime(2100, 1, 1, tzinfo=datetime.timezone.utc)
    for header, expires in ("2100-01-01T00:00:00.000Z", when), ("soon", None):
        with raises("OutcomeUnknown", expires=expires):
            t.connect(t.gateway(reply(500, aryavarth_expires=header))).incr(t.key)


@everywhere
def patch_returns_the_merged_value(t: Trial) -> None:
    seq = t.kv.set(t.key, {"id": 2**60 + 1, "trial": True})
    same(t.kv.patch(t.key, {"trial": None, "plan": "é"}, if_seq=seq, ttl=900),
         {"id": 2**60 + 1, "plan": "é"})
    expires_in(t.kv.entry(t.key), 900)
    with raises("PreconditionFailed"):
        t.kv.patch(t.key, {"plan": "free"}, if_seq=seq)


@everywhere
def expire_changes_the_ttl_and_creates_nothing(t: Trial) -> None:
    same([t.kv.expire(t.key, 900), t.kv.entry(t.key)], [False, None])
    t.kv.set(t.key, b"\xff", meta={"a": "b"})
    same(t.kv.expire(t.key, 900), True)
    expires_in(t.kv.entry(t.key), 900)
    t.kv.expire(t.key, "none")
    has(t.kv.entry(t.key), value=b"\xff", meta={"a": "b"}, expires=None)


@everywhere
def add_returns_the_generated_key(t: Trial) -> None:
    for prefix in t.prefix + "jobs/", t.prefix + "c# +%41/", t.prefix + "\udcff":
        added = {t.kv.add(prefix, number): number for number in range(2)}
        same({entry["key"]: entry["value"] for entry in t.kv.list(prefix)}, added)


@everywhere
def a_transaction_applies_all_changes_or_none(t: Trial) -> None:
    seqs = t.kv.transaction([{"set": t.key, "value": 1, "if_seq": 0}, {"set": t.other, "value": 2}])
    for refused in {"check": t.key}, {"delete": t.key}, {"set": t.key, "value": 3}:
        with raises("PreconditionFailed"):
            t.kv.transaction([{"delete": t.other}, refused | {"if_seq": 0}])
    same(column(t.kv.get_many([t.key, t.other]), "seq"), seqs)
    t.kv.transaction([{"check": t.key, "if_seq": seqs[0]}, {"delete": t.other, "if_seq": seqs[1]}])
    same(column(t.kv.list(t.prefix), "key"), [t.key])


@everywhere
def update_repeats_its_function_after_a_conflict(t: Trial) -> None:
    seen = []

    def add_one(value: int) -> int:
        seen.append(value)
        if len(seen) < 3:
            t.kv.set(t.key, 10 * len(seen))
        return value + 1

    same([t.kv.update(t.key, add_one, default=0), t.kv.get(t.key), seen], [21, 21, [0, 10, 20]])
    with own_error() as fail:
        t.kv.update(t.key, fail)
    with raises("misuse"):
        t.kv.update(t.key, lambda _: None)
    same(t.kv.get(t.key), 21)


@everywhere
def concurrent_updates_lose_nothing(t: Trial) -> None:
    updates = [in_background(t.kv.update, t.key, lambda n: n + 1, default=0) for _ in range(5)]
    same(sorted(update.result() for update in updates), [1, 2, 3, 4, 5])


@everywhere
def update_keeps_metadata_type_and_expiry(t: Trial) -> None:
    t.kv.set(t.key, [1], ttl=900, meta={"a": "b"}, type="application/geo+json")
    before, = t.kv.list(t.prefix)
    t.kv.update(t.key, lambda old: old + [2])
    has(*t.kv.list(t.prefix), value=[1, 2], meta={"a": "b"}, type="application/geo+json",
        expires=before["expires"])
    t.kv.update(t.key, lambda old: old + "!", as_="text", ttl=9000)
    has(entry := t.kv.entry(t.key), value="[1,2]!", meta={"a": "b"})
    expires_in(entry, 9000)


@on(NODE)
def update_takes_a_large_value(t: Trial) -> None:
    t.kv.set(t.key, LARGE, ttl=900)
    t.kv.update(t.key, lambda old: old + b"!")
    has(entry := t.kv.entry(t.key), value=LARGE + b"!")
    expires_in(entry, 900)


@on(NODE)
def a_default_ttl_spares_a_key_without_expiry(t: Trial) -> None:
    kv = t.connect(t.own_node("--default-ttl", "900"))
    kv.set("set", 1)
    kv.update("updated", lambda _: 1)
    for entry in kv.get_many(["set", "updated"]):
        expires_in(entry, 900)
    kv.set("set", 1, ttl="none")
    kv.transaction([{"set": "updated", "value": 1, "ttl": "none"}])
    kv.update("updated", lambda n: n + 1)
    same(column(kv.list(""), "expires"), [None, None])


@everywhere
def list_takes_a_range_a_direction_and_a_limit(t: Trial) -> None:
    keys = [t.prefix + name for name in ("a", "b#", "c+", "d&")]
    t.kv.transaction([{"set": key, "value": 1} for key in keys])
    for options, wanted in (({"start": keys[1], "end": keys[3]}, keys[1:3]),
                            ({"reverse": True, "limit": 3}, keys[:0:-1]),
                            ({"reverse": False}, keys), ({"limit": 0}, [])):
        same(column(t.kv.list(t.prefix, **options), "key"), wanted)
    has(t.kv.list(t.prefix, values=False).next(), key=keys[0], value=None)
    same([t.kv.count(t.prefix), t.kv.delete_prefix(keys[1]), t.kv.count(t.prefix)], [4, 1, 3])


@on(NODE)
def list_history_and_log_read_all_pages(t: Trial) -> None:
    keys = [f"{t.prefix}{number:04}" for number in range(1010)]
    lines = [json.dumps({"cmd": "Set", "key": key, "value": ""}) + "\n"
             for key in keys + [t.key] * 1010]
    t.ask("POST", "/changes", "".join(lines)).expect(200)
    same(column(t.kv.list(t.prefix, limit=1005), "key"), keys[:1005])
    same(len(set(column(t.kv.history(t.key), "seq"))), 1010)
    same(column(t.kv.log(t.prefix), "key"), [t.key] * 1010 + keys[::-1])
    same(len(list(t.kv.log(t.prefix, limit=1005))), 1005)


@on(PLAIN)
def list_goes_on_after_an_empty_page(t: Trial) -> None:
    t.kv.transaction([{"set": key, "value": 1} for key in (t.key, t.other)])
    page = t.ask("GET", f"/keys?prefix={t.prefix}&limit=1").json() | {"keys": []}
    kv = t.connect(t.gateway(reply(200, json.dumps(page), content_type="application/json")))
    same(column(kv.list(t.prefix), "key"), [t.other])


@on(PLAIN)
def list_skips_an_omitted_value_that_is_gone(t: Trial) -> None:
    t.ask("PUT", "/keys/" + t.key, LARGE).expect(201)
    t.kv.set(t.other, 1)
    kv = t.connect(t.gateway(forward, after(lambda: t.kv.delete(t.key))))
    same(column(kv.list(t.prefix), "key"), [t.other])


@everywhere
def history_names_the_revisions_of_old_values(t: Trial) -> None:
    first = t.kv.set(t.key, {"draft": 1})
    time.sleep(0.01)  # the times of changes are whole milliseconds
    between = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=1)))
    time.sleep(0.01)
    t.kv.delete(t.key)
    t.kv.set(t.key, "brief", ttl=0.1)
    wait_for("the key expires",
             lambda: time.sleep(0.4) or t.kv.history(t.key).next()["event"] == "expire")
    versions = list(t.kv.history(t.key))
    same(column(versions, "event"), ["expire", "set", "delete", "set"])
    assert versions[3]["time"] < between < versions[2]["time"], versions
    for at in versions[3]["seq"], between, between.isoformat(timespec="milliseconds"):
        has(t.kv.entry(t.key, at=at), value={"draft": 1}, seq=first)
    same([t.kv.get(t.key, at=versions[2]["seq"]), list(t.kv.history(t.other))], [None, []])


@on(NODE)
def history_names_the_writers(t: Trial) -> None:
    t.kv.set(t.key, 1, ttl=0.1)
    wait_for("the key expires",
             lambda: time.sleep(0.4) or t.kv.history(t.key).next()["event"] == "expire")
    t.ask("PUT", "/keys/" + t.key, "2").expect(201)
    t.connect(token=PREFIX_TOKEN).delete(t.key)
    same(column(t.kv.history(t.key), "by"), ["program-prefix", "admin", None, "program"])


@everywhere
def log_tells_who_changed_what(t: Trial) -> None:
    first = t.kv.set(t.key, {"draft": 1})
    t.connect(token=PREFIX_TOKEN).set(t.other, b"\xff")
    t.kv.delete(t.key)
    deleted, binary, draft = t.kv.log(t.prefix, values=True)
    has(deleted, event="delete", key=t.key, by="program", size=None, value=None)
    has(binary, event="set", key=t.other, by="program-prefix", size=1, value=b"\xff")
    has(draft, seq=first, value={"draft": 1})
    same(column(t.kv.log(t.prefix, by="program"), "value"), [None, None])
    same(column(t.kv.log(t.prefix, since=first, until=f"{deleted['seq']}~"), "key"), [t.other])
    same(list(t.kv.log(t.prefix, until=draft["time"] - datetime.timedelta(milliseconds=1))), [])


@on(PLAIN)
def a_partial_log_is_refused_or_reported(t: Trial) -> None:
    def serving(*gaps: dict):
        change = {"key": t.key, "seq": 1, "cmd": "Rm", "modified": "2027-01-02T00:00:00.000Z"}
        pages = ({"partial": gaps, "changes": changes, "next": cursor}
                 for changes, cursor in (([], "1"), ([change], None)))
        return t.connect(t.gateway(*(reply(200, json.dumps(page), content_type="application/json")
                                     for page in pages)))

    old = {"reason": "excepted", "prefix": "busy/", "since": "2027-01-01T00:00:00.000Z"}
    same(column(serving(old).log(""), "key"), [t.key])
    changes = serving(old).log("", since="1d")
    has(changes.next(), key=t.key)
    with raises("AryavarthError", problem="past-not-kept"):
        changes.next()
    for reason, kind in ("elsewhere", "LivesElsewhere"), ("permission", "NotAllowed"), (
            "novel", "AryavarthError"):
        with raises(kind):
            serving({"reason": reason}).log("").next()
    same(serving(old, {"reason": "elsewhere"}).gaps("", since="1d"), [
        old | {"since": datetime.datetime(2027, 1, 1, tzinfo=datetime.timezone.utc)},
        {"reason": "elsewhere", "prefix": None, "since": None}])


@on(NODE)
def only_lists_counts_and_prefix_deletes_span_shards(t: Trial) -> None:
    first, second = t.own_node(), t.own_node()
    kv, keys = t.connect(first), ["p/a", "p/m/1", "p/z"]
    kv.transaction([{"set": key, "value": 1} for key in keys])
    first.move("p/m/", second)
    with raises("LivesElsewhere", status=409):
        kv.get_many(keys)
    with raises("LivesElsewhere"):
        kv.transaction([{"delete": key} for key in keys])
    same(column(kv.list("p/"), "key"), keys)
    same(column(kv.list("p/", reverse=True, limit=2), "key"), keys[:0:-1])
    same([kv.count("p/"), kv.delete_prefix("p/"), kv.count("p/")], [3, 3, 0])


@on(PLAIN)
def a_multi_get_or_transaction_is_never_split(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway())
    keys = [f"{t.prefix}{number:060}" for number in range(500)]
    same(len(kv.transaction([{"set": key, "value": 1} for key in keys])), 500)
    same(column(kv.get_many(keys), "value"), [1] * 500)
    same(len(gateway.requests), 2)


@everywhere
def a_prefix_token_works_below_its_prefix_only(t: Trial) -> None:
    kv = t.connect(token=PREFIX_TOKEN)
    kv.lock(t.key, lambda lock: lock.set(1))
    same([kv.update(t.key, lambda n: n + 1), kv.count(t.prefix), kv.watch(t.key).next()["value"],
          column(kv.list(t.prefix), "value"), kv.delete_prefix(t.prefix)], [2, 1, 2, [2], 1])
    for call in kv.get, kv.delete, kv.incr, lambda key: kv.lock(key, lambda _: None):
        with raises("NotAllowed", status=403, problem="not-allowed"):
            call("other/secret")
    with raises("NotAllowed", status=401):
        t.connect(token=SECRET + "-unknown").get(t.key)


@on(NODE)
def a_quota_raises_typed_errors(t: Trial) -> None:
    kv = t.connect(t.own_node(), token=QUOTA_TOKEN)
    kv.set("quota/1", 1)
    with raises("StorageFull", status=403, problem="quota-exceeded"):
        kv.set("quota/2", 1)
    with raises("TooLarge", status=413, problem="value-too-large"):
        kv.set("quota/1", "x" * 2000)


@on(PLAIN)
def a_wrong_argument_is_refused_before_any_request(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway())
    for value in float("nan"), [float("inf")], "\ud800", {"a"}, {"nested": b"bytes"}:
        with raises("misuse"):
            kv.set(t.key, value)
    # The last key would be stored as the bytes of "é".
    for call, key in itertools.product((kv.get, kv.delete, kv.delete_prefix),
                                       ("", None, 1, "\ud800", "\udcc3\udca9")):
        with raises("misuse"):
            call(key)
    for options in {"tll": 1}, {"ttl": 0}, {"ttl": -1}, {"meta": {"a": "b\r\nc: d"}}:
        with raises("misuse"):
            kv.set(t.key, 1, **options)
    with raises("misuse"):
        kv.transaction([{"delete": t.key, "if_sec": 1}])
    with raises("misuse"):
        kv.get(t.key, as_="xml")
    same(gateway.requests, [])
