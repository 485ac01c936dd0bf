# SPDX-License-Identifier: MIT
"""Multi-gets whose keys do not fit into a URL."""
from gateway import Gateway, lose_reply, problem, reply
from nodes import GETTER
from remote import Raised
from secure_site import PREFIX_TOKEN
from trial import NODE, PLAIN, Trial, column, everywhere, on, raises, same
from value_cases import ODD_KEYS


def keys_of(t: Trial, count: int) -> list[str]:
    """Each takes 100 bytes of a URL, or 104 if its slashes are encoded."""
    return [(t.prefix + str(number)).ljust(95, "x") for number in range(count)]


def methods(gateway: Gateway) -> list[str]:
    return [request.split()[0] for request in gateway.requests]


@everywhere
def a_multi_get_reads_a_thousand_keys(t: Trial) -> None:
    odd = [t.prefix + key for key in ODD_KEYS]
    keys = keys_of(t, 1000 - len(odd)) + odd
    stored = {key: number for number, key in enumerate(keys) if number % 50 == 0 or key in odd}
    t.kv.transaction([{"set": key, "value": value} for key, value in stored.items()])
    keys += odd
    same(column(t.kv.get_many(keys), "value"), list(map(stored.get, keys)))


@on(PLAIN)
def a_multi_get_of_more_keys_names_the_limit(t: Trial) -> None:
    kv = t.connect(gateway := t.gateway())
    try:
        kv.get_many(keys_of(t, 1001))
    except Raised as error:
        same([error.kind, "at most 1000 keys" in error.shown, gateway.requests],
             ["TooLarge", True, []])
    else:
        raise AssertionError("the call succeeded")


@on(PLAIN)
def only_a_long_multi_get_is_a_post_and_is_sent_again(t: Trial) -> None:
    t.kv.set((keys := keys_of(t, 75))[0], 1)
    for count, method in (65, "GET"), (75, "POST"):
        kv = t.connect(gateway := t.gateway(lose_reply, reply(502)))
        same(kv.get_many(keys[:count])[0]["value"], 1)
        same(methods(gateway), [method] * 3)


@on(PLAIN)
def a_refused_post_is_followed_by_a_get_and_forgotten(t: Trial) -> None:
    t.kv.set((keys := keys_of(t, 75))[0], 1)
    old_server = problem(404, "no-such-resource")
    for refusal in old_server, *map(reply, (200, 403, 404, 405, 413, 501)):
        kv = t.connect(gateway := t.gateway(refusal))
        same([kv.get_many(keys)[0]["value"] for _ in range(2)], [1, 1])
        same(methods(gateway), ["POST", "GET", "POST"])
    with raises("TooLarge", status=414):
        t.connect(t.gateway(old_server)).get_many(keys_of(t, 100))


@on(NODE)
def a_long_multi_get_has_the_errors_of_a_short_one(t: Trial) -> None:
    first, second, keys = t.own_node(), t.own_node(), keys_of(t, 100)
    for token in PREFIX_TOKEN, GETTER:
        kv = t.connect(first, token=token)
        same(kv.get_many(keys), [None] * 100)
        with raises("NotAllowed", problem="not-allowed"):
            kv.get_many([*keys, "other/secret"])
    first.move(keys[0], second)
    with raises("LivesElsewhere"):
        t.connect(first).get_many(keys)
