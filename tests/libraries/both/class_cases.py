# SPDX-License-Identifier: MIT
"""What a program may do with the clients' classes. A driver cannot show it, so a script does."""
import subprocess

from failures import PATIENCE_SECONDS
from preloads import TOP
from remote import COMMANDS
from trial import PLAIN, Trial, on

JAVASCRIPT = """
import assert from 'node:assert/strict'
const load = name => import(`${process.argv[1]}?${name}`)
const isFrozen = process.argv[2] === 'frozen'
if (isFrozen) Object.preventExtensions(globalThis)
const [first, second] = [await load('first'), await load('second')]
assert.equal(first.Locked === second.Locked, !isFrozen)
assert.equal(new second.Locked('').name, 'Locked')
assert.ok(new second.Locked('') instanceof second.AryavarthError)
"""
PYTHON = """
import copy, datetime, pickle, aryavarth
when = datetime.datetime.now(datetime.timezone.utc)
error = aryavarth.Locked("message", 423, expires=when)
for twin in pickle.loads(pickle.dumps(error)), copy.copy(error):
    assert (type(twin), twin.args, twin.expires) == (aryavarth.Locked, ("message",), when)
assert {aryavarth.Version("set", 1, when, by="ann")} == {aryavarth.Version("set", 1, when)}
"""


@on(PLAIN)
def errors_and_versions_survive_being_copied(t: Trial) -> None:
    def run(*words: str) -> None:
        subprocess.run([COMMANDS[t.driver.name][0], *words], check=True, timeout=PATIENCE_SECONDS,
                       cwd=TOP / "clients/python")

    if t.driver.name == "JavaScript":
        for state in "open", "frozen":
            run("--input-type=module", "-e", JAVASCRIPT,
                (TOP / "clients/javascript/errors.js").as_uri(), state)
    elif t.driver.name == "Client":
        run("-B", "-c", PYTHON)
