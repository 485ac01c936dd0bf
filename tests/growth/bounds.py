# SPDX-License-Identifier: MIT
"""Decides whether a cost has grown faster than its job, between two sizes.

Each function is compared with itself. So the constant costs of the others hide nothing, and a
failure names the function."""
TIMES = 10  # the larger size, in units of the smaller
# By which factor a cost may grow. Both leave room for a logarithm, and for a table that doubles or
# a search that halves at some size. A square grows by 100.
LEVEL, LINEAR = 3, 2 * TIMES
# What one function may cost beyond that, at the scale 1.
SLACK_INSTRUCTIONS, SLACK_FILES = 100000, 4
# On a slow host, more timers fall into a job. At the scale 1, the dearest function of an idle
# server costs half of this: it looks for revoked tokens among the watchers.
TIMER_INSTRUCTIONS_PER_SECOND = 32000


def find_excess(small, large, scale, timers, instructions_bound, files_bound, total_bound=None):
    """SMALL and LARGE are the Costs of one job. TIMERS multiplies the slack for timers. Returns a
    text for each bound that is exceeded."""
    slack = scale * (SLACK_INSTRUCTIONS + timers * TIMER_INSTRUCTIONS_PER_SECOND * large.seconds)
    findings = [f"{name}: {small.instructions[name]} instructions became {count}"
                for name, count in large.instructions.most_common()
                if count > instructions_bound * small.instructions[name] + slack]
    if large.opened_files > files_bound * small.opened_files + SLACK_FILES:
        findings.append(f"{small.opened_files} opened files became {large.opened_files}")
    if total_bound and large.instructions.total() > total_bound * small.instructions.total():
        findings.append(f"the whole job costs more than {total_bound} times as much")
    return findings
