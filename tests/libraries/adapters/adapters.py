# SPDX-License-Identifier: MIT
"""Starts the servers for the tests of the adapters, and runs these. `run` prepares the folder."""
import subprocess
import sys
import traceback
from collections.abc import Callable

from failover import HERE, PYTHON, keep_sessions, manual_lines
from failures import PATIENCE_SECONDS, print_verdict
from nodes import ADMIN, Site

FAR_KEYS = "split/far", "keyv/many:far", "django/:1:far"  # on the second shard
OPTIONS = "--default-ttl", "9h", "--batch-bytes-max", "256KiB"
COMMANDS = {
    "the types fit the frameworks'":
        "tsc --strict --noEmit --target es2022 --module nodenext --skipLibCheck types.ts".split(),
    "Keyv's test suite": ["node", "keyv-suite.mjs"],
    "the manual's lines for Keyv": [
        "node", "--input-type=module", "-e",
        manual_lines("Keyv") + "console.log((await cache.get('home')).title)"],
    "the contracts of express-session and Keyv": ["node", "stores.mjs"],
    "a logout in Express stands": ["node", "logout.mjs"],
    "Keyv's calls with many keys": ["node", "pieces.mjs"],
    "the contract of Django's caches": [PYTHON, HERE / "django_cache.py"],
    "Django's options, and its calls with many keys": [PYTHON, HERE / "django_options.py"],
}


def passes(name: str, test: Callable[..., None], *arguments: object) -> bool:
    try:
        test(*arguments)
    except Exception:
        return print_verdict(name, [traceback.format_exc()])
    return print_verdict(name, [])


def run(command: list[str], env: dict[str, str]) -> None:
    done = subprocess.run(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=5 * PATIENCE_SECONDS)
    assert done.returncode == 0, done.stdout


def main(program: str) -> None:
    with Site(program) as site:
        near, far = (site.node(name, *OPTIONS).serve() for name in ("near", "far"))
        for key in FAR_KEYS:
            near.move(key, far)
        stopped = site.node("stopped").serve()
        stopped.stop()
        env = site.env | {"ARYAVARTH_SERVER": near.url, "ARYAVARTH_TOKEN": ADMIN,
                          "STOPPED_SERVER": stopped.url}
        verdicts = [passes(name, run, command, env) for name, command in COMMANDS.items()]
    verdicts.append(passes("apps keep their sessions", keep_sessions, program))
    print(f"{verdicts.count(True)} passed, {verdicts.count(False)} failed")
    sys.exit(not all(verdicts))


main(*sys.argv[1:])
