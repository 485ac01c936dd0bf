# SPDX-License-Identifier: MIT
"""The list of cases, and what a case works with. A trial is one case with one client on one store.
Trials run concurrently, so each has a prefix of its own."""
import contextlib
import functools
import itertools
import os
import random
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import wire
from failures import PATIENCE_SECONDS, expect_equal
from gateway import Gateway, Step
from nodes import HOST, PREFIX, Node, Reply
from remote import SECRET, Driver, Raised, Remote

SEED = int(os.environ.get("ARYAVARTH_SEED") or random.randrange(2**32))
# No call reaches this deadline, however busy the host is.
TIMEOUT = PATIENCE_SECONDS / 2
# Lists omit such a value, and the feed sends it in Parts.
LARGE = random.Random(0).randbytes(2**20 + 999)
NODE, CLUSTER, SHARDS, PLAIN = "a node", "three nodes", "two shards", "a node without TLS"

Case = Callable[["Trial"], None]
CASES: list[tuple[Case, str]] = []
serials = itertools.count()
asking = threading.Lock()
in_background: Callable[..., Future] = ThreadPoolExecutor(1000).submit


def on(*stores: str) -> Callable[[Case], None]:
    """A decorator that adds a case to the list."""
    return lambda case: CASES.extend((case, store) for store in stores)


everywhere = on(NODE, CLUSTER, SHARDS)


class Trial(contextlib.ExitStack):
    def __init__(self, driver: Driver, drivers: list[Driver], nodes: list[Node]) -> None:
        super().__init__()
        self.driver, self.drivers, self.nodes, self.site = driver, drivers, nodes, nodes[0].site
        self.prefix = f"{PREFIX}/{next(serials)}/"
        self.key, self.other = self.prefix + "key", self.prefix + "other"

    @functools.cached_property
    def kv(self) -> Remote:
        return self.connect()

    def connect(self, *servers: Node | Gateway | str, driver: Driver | None = None,
                **options: Any) -> Remote:
        defaults = {"servers": [getattr(one, "url", one) for one in servers or self.nodes],
                    "token": SECRET, "timeout": TIMEOUT}
        return self.enter_context(
            contextlib.closing((driver or self.driver).connect(**defaults | options)))

    def all_clients(self) -> list[Remote]:
        return [self.connect(driver=driver) for driver in self.drivers]

    def gateway(self, *script: Step, then: Step | None = None,
                address: str = HOST + ":0") -> Gateway:
        """THEN takes all requests after SCRIPT. Needs the store PLAIN."""
        steps = itertools.chain(script, itertools.repeat(then) if then else ())
        return self.enter_context(contextlib.closing(Gateway(self.nodes[0], steps, address)))

    def own_node(self, *options: str) -> Node:
        node = self.site.node(f"own-{next(serials)}", *options)
        self.callback(node.kill)
        return node.serve()

    def ask(self, *request: Any) -> Reply:
        """A request that bypasses the clients."""
        with asking:
            return self.nodes[0].ask(*request)


def normalized(value: Any) -> Any:
    """JavaScript cannot tell 1.0 from 1, and reorders members. Python takes True for 1."""
    if isinstance(value, dict):
        return {name: normalized(value[name]) for name in sorted(value)}
    if isinstance(value, (list, tuple)):
        return [normalized(item) for item in value]
    if isinstance(value, bool) or isinstance(value, float) and abs(value) > wire.SAFE_INTEGER_MAX:
        return type(value).__name__, value
    return value


def same(found: Any, wanted: Any) -> None:
    expect_equal(normalized(found), normalized(wanted))


def has(found: dict[str, Any], **wanted: Any) -> None:
    same({name: found.get(name) for name in wanted}, wanted)


def column(entries: Iterable[dict[str, Any] | None], name: str) -> list[Any]:
    return [entry and entry[name] for entry in entries]


def source(*chunks: bytes | int) -> Callable[[], bytes | int | None]:
    """For set_stream. A number stands for so many bytes."""
    return functools.partial(next, iter(chunks), None)


def expires_in(entry: dict[str, Any], seconds: int) -> None:
    left = entry["expires"].timestamp() - time.time()
    assert seconds - PATIENCE_SECONDS < left <= seconds + 1, f"{entry} expires in {left} s"


@contextlib.contextmanager
def raises(*kinds: str, **fields: Any) -> Iterator[None]:
    try:
        yield
    except Raised as error:
        if error.kind not in kinds:
            raise
        has(vars(error), **fields)
    else:
        raise AssertionError(f"expected {' or '.join(kinds)}, but the call succeeded")


@contextlib.contextmanager
def own_error() -> Iterator[Callable[..., None]]:
    """Yields a function that raises. Its error must come out of the client's call."""
    def fail(*_: Any) -> None:
        raise InterruptedError

    with contextlib.suppress(InterruptedError):
        yield fail
        raise AssertionError("the function was not called")
