# SPDX-License-Identifier: MIT
"""same_box.py CASES PROGRAM OLD-PROGRAM...; see the script `same-box`."""
import collections
import contextlib
import pathlib
import re
import ssl
import subprocess
import sys
import time

from cgroups import Container, prepare_host
from contained import MIB, Contained
from nodes import ISSUER, Site
from phases import repeating
from same_box_loads import LOADS, Clients, NotServed
from traffic import Certificate

USER_LINES = f"{ISSUER} write jwt users/{{sub}}/\n{ISSUER} read jwt shared/\n"
# The bisection ends when its bounds are so close.
PRECISION = 1.04

# `refusal` is None if the load was served. `served` is that of NotServed.
Result = collections.namedtuple("Result", "refusal used_bytes served", defaults=[None])


class Box(Contained):
    def __init__(self, site, cleanup, program, mib):
        super().__init__(site, "box", Container(cleanup, "box", mib * MIB, cpus=2))
        self.program, self.socket_bytes = program, 0
        cleanup.callback(site.nodes.remove, self)

    def sample(self):
        self.socket_bytes = max(self.socket_bytes,
                                self.container.unreclaimable()[1] + self.container.kernel_bytes())

    def pause(self):
        time.sleep(0.1)
        self.sample()

    def used_bytes(self):
        """Samples would miss the short peaks of the heap."""
        self.sample()
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        kib = {name: int(number) for name, number in re.findall(r"(\w+):\s+(\d+) kB", status)}
        return 1024 * (kib["VmHWM"] - kib["RssFile"]) + self.socket_bytes

    def end(self, how):
        """The kernel may have killed an old release."""
        if self.program == self.site.program:
            super().end(how)
        elif self.process:
            self.process.kill()
            self.process.wait()


class Case:
    def __init__(self, site, certificate, mib, name):
        self.site, self.certificate, self.mib, self.load = site, certificate, mib, LOADS[name]

    def run(self, program, size):
        with contextlib.ExitStack() as cleanup:
            box = Box(self.site, cleanup, program, self.mib)
            if self.load.is_secure:
                self.certificate.secure(box)
            cleanup.callback(box.lose_disk)
            box.serve()
            try:
                with repeating([box.sample], 0.02):
                    self.load.run(Clients(box, cleanup), size)
            except (NotServed, ConnectionError, ssl.SSLError) as error:
                return Result(str(error), None, getattr(error, "served", None))
            return Result(None, box.used_bytes())

    def find_edge(self):
        """Returns the least size that this version does not serve, or else the largest size. Also
        returns the result at that size."""
        served, size = 0, self.load.largest
        result = self.run(self.site.program, size)
        while result.refusal and size > max(served * PRECISION, served + 1):
            # Mostly the edge is at the first client that was refused.
            if result.served == size - 1:
                break
            is_hint = served < (result.served or 0)
            middle = result.served + 1 if is_hint else (served + size) // 2
            if (trial := self.run(self.site.program, middle)).refusal:
                size, result = middle, trial
            else:
                served = middle
        assert size > 1, f"the load does not work: {result.refusal}"
        return size, result

    def passes(self, label, old_programs):
        size, own = self.find_edge()
        others = {version(program): self.run(program, size) for program in old_programs}
        is_worse = own.refusal and any(
            not old.refusal and old.used_bytes <= self.mib * MIB / 2 for old in others.values())
        results = (f"{name}: {one.refusal or f'served in {one.used_bytes / MIB:.0f} MiB'}"
                   for name, one in {"now": own, **others}.items())
        print(f"{'FAILED' if is_worse else 'ok'}: {label}, size {size}:", ", ".join(results),
              flush=True)
        return not is_worse


def version(program):
    return subprocess.check_output([program, "--version"], text=True).split()[1]


def main(cases, program, *old_programs):
    if not prepare_host():
        return True
    verdicts = []
    for case in cases.split(","):
        mib, *names = case.split(":")
        for name in names or LOADS:
            with Site(program) as site:
                site.set_tokens(USER_LINES)
                verdicts.append(Case(site, Certificate(site), int(mib), name)
                                .passes(f"{name} in {mib} MiB", old_programs))
    print(f"{sum(verdicts)} passed, {verdicts.count(False)} failed")
    return all(verdicts)


if __name__ == "__main__":
    sys.exit(not main(*sys.argv[1:]))
