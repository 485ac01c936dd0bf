# SPDX-License-Identifier: MIT
"""Decides whether a server stays level while a step is repeated.

The steps are measured at ages that double: after N, 2N and 4N steps. The first N are the warm-up.
A measure at an age is its floor, the minimum over some steps, so nothing in flight counts. Buffers
and thread pools grow at moments that depend on timing, but only a few times. A leak grows between
all ages, also if it is an array that doubles. So a measure that has grown twice is measured after
8N and 16N steps too, and fails if it has grown each time."""
import collections

KIB, MIB = 1 << 10, 1 << 20
# A floor is taken of half as many steps as the warm-up has, within these limits.
WINDOW_MIN, WINDOW_MAX = 4, 16
DOUBLINGS_MIN, DOUBLINGS_MAX = 2, 4
# By how much a measure may rise from the first age to the second. It doubles with the ages.
SLACK = {"heap bytes": KIB, "heap blocks": 3, "anonymous bytes": 256 * KIB,
         "resident bytes": 2 * MIB, "mappings": 3, "descriptors": 1, "threads": 1, "files": 3,
         "file bytes": 16 * KIB, "allocations": 20, "allocated bytes": 64 * KIB, "file reads": 10}
# These are counted for each step. Timers add to them, so their slack also has this part of the
# first floor.
WORK, WORK_SLACK = ("allocations", "allocated bytes", "file reads"), 0.1
HOLDINGS = [name for name in SLACK if name not in WORK]

Age = collections.namedtuple("Age", "steps floors blocks_by_size")


def measure(nodes, step, window, steps):
    """Takes WINDOW steps, which end at the age STEPS. Returns an Age for each node."""
    samples = {node: [] for node in nodes}
    for _ in range(window):
        before = {node: node.work() for node in nodes}
        step()
        for node in nodes:
            work = {name: count - before[node][name] for name, count in node.work().items()}
            node.wait_until_quiet()
            samples[node].append({**work, **node.holdings()})
    return {node: Age(steps, {name: min(one[name] for one in samples[node]) for name in SLACK},
                      node.blocks_by_size()) for node in nodes}


def grows(name, ages):
    floors = [age.floors[name] for age in ages]
    slack = SLACK[name] + floors[0] * WORK_SLACK * (name in WORK)
    return all(new > old + slack * 2**i for i, (old, new) in enumerate(zip(floors, floors[1:])))


def describe(name, ages):
    first, last = ages[0], ages[-1]
    growth = last.floors[name] - first.floors[name]
    text = (f"{name}{' for each step' * (name in WORK)} grew by {growth}: " +
            ", ".join(f"{age.floors[name]} after {age.steps} steps" for age in ages))
    if name == "heap blocks":
        text += "".join(f", {count} more blocks of {size} bytes" for size, count
                        in (last.blocks_by_size - first.blocks_by_size).most_common(3))
    return text


def find_growth(nodes, step, warm_up, names):
    """Repeats STEP, at least four times WARM_UP. Returns a text for each of NAMES that grows."""
    assert warm_up >= WINDOW_MIN, f"a warm-up of {warm_up} steps is too short"
    window = min(max(warm_up // 2, WINDOW_MIN), WINDOW_MAX)
    ages, done = {node: [] for node in nodes}, 0
    for doublings in range(DOUBLINGS_MAX + 1):
        steps = warm_up << doublings
        for _ in range(steps - done - window):
            step()
        for node, age in measure(nodes, step, window, steps).items():
            ages[node].append(age)
        done = steps
        growing = [(node, name) for node in nodes for name in names if grows(name, ages[node])]
        if doublings >= DOUBLINGS_MIN and not growing:
            break
    for node in nodes:
        print(f"  {node.name}, after {warm_up} to {done} steps:", "; ".join(
            f"{name} " + " ".join(str(age.floors[name]) for age in ages[node]) for name in SLACK))
    return [f"{node.name}: {describe(name, ages[node])}" for node, name in growing]
