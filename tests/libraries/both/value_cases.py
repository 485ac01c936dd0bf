# SPDX-License-Identifier: MIT
"""Keys and values: each client reads what any client or tool has written."""
import base64
import gzip
import random
import subprocess
import threading
import zlib
from typing import Any

from remote import Remote
from trial import LARGE, NODE, SEED, Trial, column, everywhere, on, raises, same

ODD_KEYS = ["c#", "a+b", ".", "..", "../x", "x/./y", "x/..", "a//b", "/", "/x", "x/", "%2e%2e", "%",
            "a%2Fb", "q?x=1&y", " a b ", "a\\b", "\t\r\n", "\0", "é😀", "e\u0301", "\ufeffx",
            "\ufffd", "\udcff\udc80", "\udced\udca0\udc80", "__proto__"]
ODD_VALUES = ["", "3", "null", '{"a":1}', "\ufeffBOM", "a\r\n\0\u2028\x85😀", "é" * 40000, b"",
              b"text", b"[1]", bytes(range(256)), None, True, False, 0, -1.5, 1e-7, 1.2345e20,
              1e300, 2**53 - 1, 2**53 + 1, -2**63, 10**30, [], {}, ["\ud800"],
              {"deep": [{"id": 2**64 + 1}], "text": 'a\\"12345678901234567890', "f": 0.1 + 0.2},
              {"__proto__": {"a": 1}, "12345678901234567890": 2**60}]
ALPHABET = "ab09./%+#?&=;:@ \\\"'\0\n\x7f\x80é\u2028\ufeff😀"
# Keys such as ".." have no prefix, so their trials take turns.
unprefixed = threading.Lock()


def random_text(chance: random.Random) -> str:
    return "".join(chance.choices(ALPHABET, k=chance.randrange(8)))


def random_json(chance: random.Random, depth: int = 3) -> Any:
    items = [random_json(chance, depth - 1) for _ in range(chance.randint(0, depth))]
    return chance.choice([
        items, {random_text(chance): item for item in items}, random_text(chance),
        chance.choice([None, True, False]), chance.randint(-2**70, 2**70) >> chance.randrange(30),
        chance.uniform(-1, 1) * 10.0**chance.randint(-25, 25)])


def expect_stored(kv: Remote, prefix: str, wanted: dict[str, Any], **options: Any) -> None:
    """All kinds of read must agree."""
    same({key: kv.get(key, default="missing", **options) for key in wanted}, wanted)
    for entries in (kv.get_many(list(wanted), **options), kv.list(prefix, **options),
                    kv.watch(prefix, **options).take(len(wanted))):
        same({entry["key"]: entry["value"] for entry in entries}, wanted)


def round_trip(t: Trial, values: dict[str, Any]) -> None:
    t.kv.transaction([{"set": key, "value": value} for key, value in values.items()])
    same(column(t.kv.get_many(list(values)), "value"), list(values.values()))
    for key, value in values.items():
        t.kv.set(key, value)
    expect_stored(t.kv, t.prefix, values)
    for reader in t.all_clients():
        same({entry["key"]: entry["value"] for entry in reader.list(t.prefix)}, values)


@on(NODE)
def an_odd_key_is_stored_as_its_bytes(t: Trial) -> None:
    with unprefixed:
        for key in ODD_KEYS:
            seq = t.kv.set(key, 1)
            path = base64.urlsafe_b64encode(key.encode(errors="surrogateescape")).decode()
            same(t.ask("GET", "/keys-b64/" + path.rstrip("=")).expect(200).revision(), seq)
            same(t.kv.list(key, limit=1).next()["key"], key)


@everywhere
def odd_keys_and_values_round_trip(t: Trial) -> None:
    keys = ODD_KEYS + list(map(str, range(len(ODD_VALUES) - len(ODD_KEYS))))
    round_trip(t, {t.prefix + key: value for key, value in zip(keys, ODD_VALUES, strict=True)})


@on(NODE)
def random_keys_and_values_round_trip(t: Trial) -> None:
    chance, values = random.Random(f"{SEED} {t.driver.name}"), {}
    for _ in range(8):
        binary = chance.randbytes(chance.randrange(8)).decode(errors="surrogateescape")
        values[t.prefix + binary] = random_json(chance)
        values[t.prefix + random_text(chance)] = [random_json(chance) for _ in range(20)]
        values[t.prefix + random_text(chance)] = chance.randbytes(chance.randrange(8))
    round_trip(t, values)


@everywhere
def a_counter_is_exact_in_64_bits(t: Trial) -> None:
    t.kv.set(t.key, 2**53 - 2)
    same([kv.incr(t.key) for kv in t.all_clients()], [2**53 - 1, 2**53, 2**53 + 1])
    same([t.kv.get(t.key), t.kv.incr(t.key, 2, max=2**53 + 3)], [2**53 + 1, 2**53 + 3])
    same([t.kv.incr(t.other, 1 - 2**63), t.kv.get(t.other, as_="json")], [1 - 2**63] * 2)


@on(NODE)
def values_are_stored_as_other_tools_expect(t: Trial) -> None:
    for value, *stored in (("é", "text/plain; charset=utf-8", "é".encode()),
                           (b"\xff", "application/octet-stream", b"\xff"),
                           ({"a": [1, None]}, "application/json", b'{"a":[1,null]}')):
        t.kv.set(t.key, value)
        response = t.ask("GET", "/keys/" + t.key)
        same([response.field("Content-Type"), response.body], stored)


@everywhere
def the_stored_type_decides_the_decoding(t: Trial) -> None:
    wanted = {}
    for kind, encoding, body, value in (
            ("Application/JSON; charset=utf-8", None, b"\xef\xbb\xbf [1]\n", [1]),
            ("application/ld+json", None, b'"a"', "a"),
            ("application/json", None, b"{broken", b"{broken"),
            ("application/json", None, b"NaN", b"NaN"),
            ("application/json", None, b"", b""),
            ("application/json-seq", None, b"1", b"1"),
            ("text/csv", None, b"1", "1"),
            ('text/plain; charset="US-ASCII"', None, b"a", "a"),
            ("text/plain; charset=iso-8859-1", None, b"\xc3\xa9", b"\xc3\xa9"),
            ("text/plain", None, b"\xff", b"\xff"),
            ("application/json", "gzip", gzip.compress(b"[1]"), [1]),
            ("text/plain", "deflate", zlib.compress(b"a"), "a")):
        wanted[key := f"{t.prefix}{len(wanted)}"] = value
        fields = {"Content-Type": kind} | ({"Content-Encoding": encoding} if encoding else {})
        t.ask("PUT", "/keys/" + key, body, fields).expect(201)
    expect_stored(t.kv, t.prefix, wanted)


@on(NODE)
def a_read_can_be_told_how_to_decode_what_tools_wrote(t: Trial) -> None:
    text, url = '{"a": "é"}', t.nodes[0].admin_url
    keys = [t.prefix + name for name in ("set", "form", "upload")]
    t.site.run("set", keys[0], text, "--server", url)
    for key, option in (keys[1], "-d@-"), (keys[2], "-T-"):
        subprocess.run(["curl", "-qfsS", "--cacert", t.site.certificate.ca_path, "-XPUT", option,
                        f"{url}/keys/{key}"], input=text.encode(), env=t.site.env, check=True)
    for kind, value in ("text", text), ("json", {"a": "é"}), ("bytes", text.encode()):
        expect_stored(t.kv, t.prefix, dict.fromkeys(keys, value), as_=kind)
    expect_stored(t.kv, t.prefix, {key: t.kv.get(key) for key in keys})
    t.kv.set(t.key, b"\xff")
    for kind in "text", "json":
        with raises("DecodeError"):
            t.kv.get(t.key, as_=kind)
        with raises("DecodeError"):
            t.kv.watch(t.key, as_=kind).next()


@everywhere
def only_a_multi_get_refuses_a_large_value(t: Trial) -> None:
    t.kv.set(t.key, LARGE)
    t.kv.set(t.other, "small")
    for entries in t.kv.list(t.prefix), t.kv.watch(t.prefix).take(2):
        same(column(entries, "value"), [LARGE, "small"])
    with raises("TooLarge"):
        t.kv.get_many([t.key, t.other])
