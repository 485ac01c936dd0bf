# SPDX-License-Identifier: MIT
"""The tests that the script `cgroup2` runs in its virtual machine: guest.py PROGRAM MIB [TEST...]

Each test has a new server and a new cgroup, so that one failure hides no other."""
import contextlib
import subprocess
import sys
import time
import traceback

from cgroups import Container
from contained import FULL, MIB, Contained, Refused, retry
from crowds import Crowds
from failures import expect_equal, wait_for
from nodes import Site
from phases import Phases

# Long keys fill the memory soonest.
KEY_BYTES = 1000
LOWERED_BYTES = 64 * MIB
FOLLOW_SECONDS_MAX = 10


class Guest(Phases):
    def __init__(self, site, cleanup, name, limit):
        site.is_checked = False
        self.container = Container(cleanup, "guest", limit, cpus=1)
        expect_equal(self.container.version, 2)
        self.node = Contained(site, "node", self.container)
        super().__init__(name, [self.node], limit, KEY_BYTES)
        self.crowds = Crowds(self, self.node)

    def run(self, test):
        # Each probe starts curl, which takes long in an emulator.
        with self.monitored(probe_pause=2):
            self.start()
            self.run_phases(*test(self))

    def start(self):
        self.node.start()
        self.expect_ready()
        expect_equal(self.metric("memory_limit_bytes"), self.limit)
        self.crowds.create_keys()
        self.crowds.create_download()

    def downloads(self):
        return [self.crowds.stalled_downloads, self.crowds.slow_downloads,
                self.crowds.closing_downloads]

    def crowd(self):
        return [self.crowds.waiters, self.crowds.watchers]

    def resize(self):
        """The fill shows that the server obeys the lowered limit."""
        return [self.lower_limit, self.fill, self.raise_limit]

    def full(self):
        return [self.beside_neighbour, self.fill, *self.downloads(), *self.crowd()]

    def set_limit(self, limit):
        if limit == self.limit:
            return
        self.limit, start = limit, time.monotonic()
        self.container.set("max", limit)

        def has_followed():
            found = self.metric("memory_limit_bytes")
            assert found == limit or time.monotonic() - start < FOLLOW_SECONDS_MAX, \
                f"the server keeps a limit of {found // MIB} MiB, instead of {limit // MIB}"
            return found == limit

        wait_for("the server follows the limit", has_followed)
        self.say(f"the server follows to {limit // MIB} MiB in {time.monotonic() - start:.1f} s")

    def lower_limit(self):
        self.set_limit(max(self.limit, 2 * LOWERED_BYTES))
        self.set_limit(LOWERED_BYTES)

    def expect_room(self):
        def add_keys():
            if not self.add_keys(self.keys_in(MIB)):
                raise Refused(FULL)

        retry("an import of new keys", add_keys)

    def raise_limit(self):
        self.set_limit(2 * self.limit)
        self.expect_room()
        self.fill()

    def beside_neighbour(self):
        """Another process in the cgroup holds a third of the memory. That process is dd, which
        fills its buffer, and then blocks on its pipe."""
        command = self.container.wrap("dd", "if=/dev/zero", f"bs={self.limit // 3}", "count=1",
                                      "iflag=fullblock")
        with subprocess.Popen(command, stdout=subprocess.PIPE) as neighbour:
            try:
                assert neighbour.stdout.read(1), "the neighbour gets no memory"
                self.add_keys_until_refused()
                assert neighbour.poll() is None, "the neighbour is killed"
                used = self.metric("memory_keys_bytes")
                self.say(f"new keys are refused at {used / MIB:.1f} MiB of keys")
                self.ask("PUT", "/keys/report?lock&ttl=60", b"holder").expect(200)
            finally:
                neighbour.kill()
        # In the smallest containers, the keys may have reached their share all the same.
        if used + 2 * MIB < self.promised_bytes():
            self.expect_room()


TESTS = {test.__name__: test
         for test in (Guest.downloads, Guest.crowd, Guest.resize, Guest.full)}


def passes(program, mib, test):
    name = f"{mib}:{test}"
    try:
        with contextlib.ExitStack() as cleanup, Site(program) as site:
            Guest(site, cleanup, name, int(mib) * MIB).run(TESTS[test])
    except Exception as error:
        traceback.print_exc(file=sys.stdout)
        print(f"FAILED: {name}: {error}", flush=True)
        return False
    print(f"ok: {name}", flush=True)
    return True


def main(program, mib, *tests):
    verdicts = [passes(program, mib, test) for test in tests or TESTS]
    print(f"the guest has run {len(verdicts)} tests", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
