# SPDX-License-Identifier: MIT
"""What clients do during the faults, and the checks of what they saw."""
import collections
import contextlib
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator

from checker import find_fault
from history import IS, IS_NOT, NOTHING, Operation
from remote import Raised, Remote

WATCHED = "watched/"
REGISTERS = [WATCHED + name for name in ("c#", "..")]
LOCK_TTL = 3
# Between the calls of a worker. It keeps the load low.
PAUSE_SECONDS = 0.2

# From `begin` to `end`, the client said that it held the lock.
Tenure = collections.namedtuple("Tenure", "begin end token who")


@contextlib.contextmanager
def faults_allowed() -> Iterator[None]:
    try:
        yield
    except Raised as error:
        if error.kind not in ("OutcomeUnknown", "Unavailable", "LockLost"):
            raise


class Workload:
    """Each job makes one call, or a few. A client's name is that of its driver."""

    def __init__(self, seed: int) -> None:
        self.chance, self.serials = random.Random(seed), itertools.count()
        self.operations: list[Operation] = []
        self.tenures: list[Tenure] = []
        # The results of each client's increments. None: the outcome is unknown.
        self.increments: dict[str, list[int | None]] = collections.defaultdict(list)
        self.hold_until = 0.0  # makes the holder keep the lock through a fault
        self.held_at = 0.0

    def use_register(self, kv: Remote) -> None:
        """Reads a key, and then writes, deletes or swaps it."""
        key, who, begin = self.chance.choice(REGISTERS), kv.driver.name, time.monotonic()
        entry = kv.entry(key) or {"value": None, "seq": 0}
        self.operations.append(
            Operation(key, begin, IS, entry["value"], end=time.monotonic(), who=who))
        write = Operation(key, time.monotonic(), writes=f"v{next(self.serials)}", who=who)
        try:
            match self.chance.choice(["set", "swap", "swap", "delete"]):
                case "set":
                    kv.set(key, write.writes)
                case "swap":
                    write.test, write.wanted = IS, entry["value"]
                    kv.set(key, write.writes, if_seq=entry["seq"])
                case "delete":
                    write.writes = None
                    write.test = IS_NOT if kv.delete(key) else IS
        except Raised as error:
            if error.kind == "OutcomeUnknown":
                self.operations.append(write)
            if error.kind != "PreconditionFailed":
                raise
            write.test, write.writes = IS_NOT, NOTHING
        write.end = time.monotonic()
        self.operations.append(write)

    def increment(self, kv: Remote) -> None:
        results = self.increments[kv.driver.name]
        try:
            results.append(kv.incr("counters/" + kv.driver.name))
        except Raised as error:
            if error.kind == "OutcomeUnknown":
                results.append(None)
            raise

    def count_unacknowledged(self) -> collections.Counter[str]:
        """For each client, the increments that were stored without an acknowledgement."""
        known = {name: list(filter(None, results)) for name, results in self.increments.items()}
        return collections.Counter({name: max(some) - len(some) for name, some in known.items()})

    def add_key(self, kv: Remote) -> None:
        """No later write hides it if a watch misses one of these changes."""
        key = kv.add(WATCHED, str(next(self.serials)))
        time.sleep(PAUSE_SECONDS)
        if self.chance.random() < 0.5:
            kv.delete(key)

    def hold_lock(self, kv: Remote) -> None:
        def hold(lock: Remote) -> None:
            begin, end = time.monotonic(), None
            while end is None or end < max(begin + PAUSE_SECONDS, self.hold_until):
                now = time.monotonic()
                if not lock.held():
                    break
                self.held_at = end = now
                time.sleep(PAUSE_SECONDS)
            if end:
                self.tenures.append(Tenure(begin, end, lock.fencing_token(), kv.driver.name))

        kv.lock("lock", hold, ttl=LOCK_TTL)

    def check_history(self) -> Iterator[str]:
        for key in REGISTERS:
            if fault := find_fault([one for one in self.operations if one.key == key]):
                yield f"nothing explains {key}, {fault}"

    def check_counters(self, kv: Remote) -> Iterator[str]:
        for name, results in self.increments.items():
            value, known = int(kv.get("counters/" + name)), [one for one in results if one]
            figures = (f"the counter of {name} is {value}, after {len(known)} acknowledged "
                       f"increments and {results.count(None)} unknown")
            print(" ", figures)
            if not len(known) <= value <= len(results):
                yield figures
            if len(set(known)) < len(known):
                yield f"two increments of {name} have the same result"

    def check_tenures(self) -> Iterator[str]:
        for earlier, later in itertools.pairwise(sorted(self.tenures)):
            if later.begin < earlier.end or later.token <= earlier.token:
                yield f"{later} follows {earlier}"


class Worker(threading.Thread):
    """Repeats a job. Any error fails the test, unless a fault explains it.

    Locks are not fair. So a worker that `rests` pauses after a success, until the next phase."""

    def __init__(self, job: Callable[[Remote], None], kv: Remote, rests: bool) -> None:
        super().__init__(daemon=True, name=f"{job.__name__} of {kv.driver.name}")
        self.job, self.kv, self.rests, self.stopping = job, kv, rests, threading.Event()
        self.phase, self.successful_phase = 1, 0
        self.start()

    def has_succeeded(self) -> bool:
        """With a job that began in this phase."""
        return self.successful_phase == self.phase

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            if self.rests and self.has_succeeded():
                continue
            phase = self.phase
            with faults_allowed():
                self.job(self.kv)
                self.successful_phase = phase


class Takeover(threading.Thread):
    """HOLDER knows only the leader, so the fault ends its lease. RIVAL waits for the lock."""

    def __init__(self, holder: Remote, rival: Remote, key: str) -> None:
        super().__init__(daemon=True, name=f"the lock of {holder.driver.name}")
        self.holder, self.rival, self.key = holder, rival, key
        self.has_begun = False
        self.both_held: bool | None = None  # None: the rival has not had the lock yet
        self.start()

    def hold(self, lock: Remote) -> None:
        self.has_begun = True
        while self.both_held is None:
            with faults_allowed():
                self.both_held = self.rival.lock(self.key, lambda _: lock.held())

    def run(self) -> None:
        while not self.has_begun:
            with faults_allowed():
                self.holder.lock(self.key, self.hold, ttl=LOCK_TTL)


class Mirror(threading.Thread):
    """Applies the events of a watch, until it gets the key `last_key`."""

    def __init__(self, kv: Remote, last_key: str) -> None:
        super().__init__(daemon=True, name=f"the watch of {kv.driver.name}")
        self.kv, self.last_key = kv, last_key
        self.state: dict[str, str] = {}
        self.seq = 0
        self.start()

    def run(self) -> None:
        for event in iter(self.kv.watch(WATCHED).next, None):
            # A cluster loses no committed change, so it needs no Reset.
            assert event["event"] != "reset" and event["seq"] > self.seq, f"{event} at {self.seq}"
            if event["event"] == "set":
                self.state[event["key"]] = event["value"]
            else:
                self.state.pop(event["key"], None)
            self.seq = event["seq"]
            if event["key"] == self.last_key:
                return
