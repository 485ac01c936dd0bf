# SPDX-License-Identifier: MIT
"""What the cases in a container share: phases with their peaks of memory, and the fill."""
import contextlib
import random
import re
import threading
import time

from contained import FULL, MIB, Caller, retry
from failures import expect_equal

# What a key takes beside its length, by the manual.
KEY_OVERHEAD_BYTES = 48
# The keys of the fill take turns among so many prefixes. So a prefix delete frees no whole page.
PREFIXES = 8


def set_lines(keys, value):
    return "".join(f'{{"cmd":"Set","key":"{key}","value":"{value}"}}\n' for key in keys).encode()


@contextlib.contextmanager
def repeating(steps, pause):
    """Repeats each of STEPS in a thread of its own. Only the first failure is reported."""
    begun, done, failed = threading.Event(), threading.Event(), threading.Event()

    def repeat(step):
        begun.wait()
        try:
            while not done.wait(pause):
                step()
        except Exception:
            if not failed.is_set():
                failed.set()
                raise

    threads = [threading.Thread(target=repeat, args=[step], daemon=True) for step in steps]
    for thread in threads:
        thread.start()
    begun.set()
    try:
        yield
    except BaseException:
        failed.set()
        raise
    finally:
        done.set()
    for thread in threads:
        thread.join()


class Phases:
    """NODES have one store, and each has LIMIT bytes of memory."""
    is_cache = False

    def __init__(self, name, nodes, limit, key_bytes):
        self.name, self.nodes, self.limit, self.key_bytes = name, nodes, limit, key_bytes
        self.filled = 0  # the keys of the fill that were acknowledged
        self.counts = []  # of each prefix after the fill, in which a refused import has a share

    def say(self, text):
        print(f"  {self.name}: {text}", flush=True)

    def ask(self, method, target, body=None, node=None, headers=None):
        """An idempotent request of the operator."""
        with contextlib.closing(Caller([node] if node else self.nodes, random)) as caller:
            return retry(f"{method} {target}", lambda: caller.ask(method, target, body, headers))

    def metric(self, name, node=None):
        """Returns the sum over all labels."""
        text = self.ask("GET", "/metrics", node=node).expect(200).body.decode()
        return sum(map(int, re.findall(rf"^aryavarth_{name}(?:{{.*}})? (\d+)$", text, re.M)))

    @contextlib.contextmanager
    def monitored(self, probe_pause=1):
        with repeating([node.probe for node in self.nodes], probe_pause), \
                repeating([node.sample for node in self.nodes], 0.05):
            yield
        self.say(f"the slowest /livez took {max(node.slowest_probe for node in self.nodes):.1f} s")

    def run_phases(self, *phases):
        for phase in phases:
            start = time.monotonic()
            for node in self.nodes:
                node.peak, node.peak_with_kernel = (0, 0), 0
            try:
                phase()
            finally:
                anonymous, sockets = max((node.peak for node in self.nodes), key=sum)
                self.say(f"{phase.__name__:20}{time.monotonic() - start:5.1f} s, peak "
                         f"{anonymous / MIB:.1f} MiB anonymous + {sockets / MIB:.1f} MiB sockets")

    def expect_ready(self):
        for node in self.nodes:
            self.ask("GET", "/readyz", node=node).expect(200)

    def key(self, number):
        return f"fill/{number % PREFIXES}/{number:08}".ljust(self.key_bytes, "k")

    def keys_in(self, index_bytes):
        return index_bytes // (self.key_bytes + KEY_OVERHEAD_BYTES)

    def add_keys(self, count):
        """Returns whether the server has taken all."""
        lines = set_lines(map(self.key, range(self.filled, self.filled + count)), "good")
        if self.ask("POST", "/changes", lines).expect(200, FULL).status != 200:
            return False
        self.filled += count
        return True

    def add_keys_until_refused(self):
        count = self.keys_in(2 * MIB)
        while count > 0:
            if not self.add_keys(count):
                count //= 8

    def count_keys(self, node=None):
        return [self.ask("GET", f"/keys?count&prefix=fill/{i}/", node=node).expect(200)
                .json()["count"] for i in range(PREFIXES)]

    def fill(self):
        count = self.keys_in(2 * MIB)
        if self.is_cache:
            while self.ask("GET", "/stats").expect(200).json()["evicted"] < 2 * count:
                assert self.add_keys(count), "the cache refuses keys"
        else:
            self.add_keys_until_refused()
        self.counts = self.count_keys()
        assert self.is_cache or sum(self.counts) >= self.filled, (self.counts, self.filled)
        self.expect_ready()
        self.check_share()

    def promised_bytes(self):
        """For keys, by the manual."""
        return self.limit - 28 * MIB - self.limit // 20

    def check_share(self):
        expect_equal(self.metric("memory_limit_bytes"), self.limit)
        share, keys = self.metric("memory_keys_bytes") / self.limit, sum(self.counts)
        self.say(f"{keys} keys fit, and the index has {share:.1%} of the memory")
        # A cache has just evicted some keys.
        least = (0.85 if self.limit >= 1024 * MIB else 0.5) * (0.9 if self.is_cache else 1)
        assert share >= least, f"the index has less than {least:.0%} of the memory"
        promised = self.keys_in(self.promised_bytes())
        assert keys >= 0.8 * promised, f"the manual promises about {promised} keys"
