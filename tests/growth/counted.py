# SPDX-License-Identifier: MIT
"""Runs the program under valgrind's callgrind, and counts the instructions of each function."""
import collections
import contextlib
import pathlib
import re
import shlex
import time

from failures import wait_for
from nodes import Node, Site

Cost = collections.namedtuple("Cost", "instructions opened_files seconds")

# callgrind writes its counts, and begins at 0, when the server answers GET /livez.
CUT = "ary_admin_livez"
# Heartbeats and samples of the host's memory are not counted, because the speed of the host decides
# in which job they come.
PERIODIC = ("ary_watcher_on_timer", "ary_cgroup_read_memory")
# All files of stores and backups are opened by this function.
OPEN = "ary_file_open"
CALLGRIND = ("valgrind", "--quiet", "--tool=callgrind", "--vgdb=no", "--compress-strings=no",
             "--separate-recs=1", "--dump-before=" + CUT,
             *("--toggle-collect=" + name for name in PERIODIC), "--collect-atstart=yes")
# These count as one function, because the state of the heap decides which of them has the work.
ALLOCATOR = re.compile(r"_int_|(sys)?malloc|calloc|realloc|free$|unlink_chunk|tcache")


def read_cost(path, begun):
    """Removes the file. The format is in callgrind's manual: a line `calls=` is followed by the
    cost of the callee, and any other line of numbers has a cost of the function itself."""
    instructions, opened_files = collections.Counter(), 0
    lines = iter(path.read_text().splitlines())
    for line in lines:
        name, _, value = line.partition("=")
        if name == "fn":
            function = "the allocator" if ALLOCATOR.match(value) else value
        elif name == "cfn":
            callee = value
        elif name == "calls":
            opened_files += int(value.split()[0]) * (callee == OPEN)
            next(lines)
        elif re.fullmatch(r"[-+*\d]+ \d+", line):
            instructions[function] += int(line.split()[1])
    path.unlink()
    assert instructions, f"{path} has no counts"
    return Cost(instructions, opened_files, time.monotonic() - begun)


class CountingSite(Site):
    def __init__(self, program):
        super().__init__(program)
        code = pathlib.Path(program).read_bytes()
        for symbol in CUT, *PERIODIC, OPEN:
            assert symbol.encode() + b"\0" in code, f"the program has no symbol {symbol}"
        self.costs = {}  # by the name of the job
        self.counts = pathlib.Path(self.folder, "counts")
        command = shlex.join([*CALLGRIND, f"--callgrind-out-file={self.counts}", self.program])
        self.wrapper = self.save("wrapper", f'#!/bin/sh\nexec {command} "$@"\n'.encode())
        pathlib.Path(self.wrapper).chmod(0o755)

    def count_command(self, job, *words):
        begun = time.monotonic()
        self.run(*words, program=self.wrapper)
        self.costs[job] = read_cost(self.counts, begun)

    def ignore_functions(self, *prefixes, job=None):
        """In JOB, or in all jobs counted so far. A function without a symbol has its address as its
        name."""
        for cost in [self.costs[job]] if job else self.costs.values():
            for name in [name for name in cost.instructions if name.startswith(prefixes)]:
                del cost.instructions[name]


class Counted(Node):
    """A server that is filled at full speed, and then restarted under callgrind."""

    def __init__(self, site, *options, name="counted", role=()):
        super().__init__(site, name, *options)
        self.role = role  # options that stay when a test replaces `options`
        self.is_settled = lambda: True  # whether other nodes have ended their part of a job
        self.dumps = 0
        self.begun = 0  # no count that is still to be taken is older

    def start(self):
        return super().start(*self.role)

    def thread_states(self):
        """Each thread's state, and how often it has left the processor."""
        try:
            return [re.findall(r"^(?:State|\w+_ctxt_switches):\s*(\w+)", path.read_text(), re.M)
                    for path in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/status")]
        except (FileNotFoundError, ProcessLookupError):
            return None  # a thread has just ended

    def wait_until_idle(self):
        """A job includes its background work, such as key indexes. That has ended if all threads
        sleep at one moment: in two looks, and with no context switch in between."""
        def is_idle():
            self.check_alive()
            states = self.thread_states()
            return (states and all(state[0] == "S" for state in states) and
                    states == self.thread_states())

        wait_for(f"{self.name} is idle", is_idle)

    def take_cost(self):
        """Returns the cost since the last call."""
        wait_for(f"{self.name} is settled", self.is_settled)
        self.wait_until_idle()
        begun, self.begun = self.begun, time.monotonic()
        self.ask("GET", "/livez").expect(200)
        self.dumps += 1
        return read_cost(self.site.counts.with_suffix(f".{self.dumps}"), begun)

    def count_start(self, job="start"):
        self.dumps, self.begun = 0, time.monotonic()
        self.program = self.site.wrapper
        self.serve()
        self.program = self.site.program
        self.site.costs[job] = self.take_cost()
        assert self.site.costs[job].opened_files > 0, "callgrind has seen no file opened"

    def stop(self):
        self.wait_until_idle()
        super().stop()

    @contextlib.contextmanager
    def count(self, job):
        self.take_cost()
        yield
        self.site.costs[job] = self.take_cost()

    def count_stop(self, job="stop"):
        self.take_cost()
        self.stop()
        self.site.costs[job] = read_cost(self.site.counts, self.begun)
