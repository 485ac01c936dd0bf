# SPDX-License-Identifier: MIT
"""Increments and patches in a cluster in which only some nodes know them. The leader computes them,
so an old leader means 503 `leader-too-old`. An old follower replicates them as any other write."""
import json
import subprocess

from machines import wait_until
from network import command_in

PATIENCE_SECONDS = 120
COUNTER = "/keys/mixed/counter"
DOCUMENT = "/keys/mixed/document"


class Failure(Exception):
    """A promise is broken."""


def expect(machine, method, target, status, text=b"", body=None):
    """Returns the fields and the body of the response, which must have STATUS and contain TEXT."""
    got, fields, content = machine.ask(target, PATIENCE_SECONDS, method, body)
    if got != status or text not in content:
        raise Failure(f"machine {machine.number}: {method} {target}: expected {status} {text}, "
                      f"but got {got} {content[:300]}")
    return fields, content


def lacks_updates(machine):
    """Changes nothing: a program with updates finds no such key."""
    return machine.ask("/keys/mixed/missing?ttl=1", PATIENCE_SECONDS, "PATCH")[0] == 405


def read_all(machines):
    """The value, ETag and expiry of the counter and the document, the same on all MACHINES."""
    found = set()
    for machine in machines:
        replies = [expect(machine, "GET", target, 200) for target in (COUNTER, DOCUMENT)]
        found.add(tuple((body, fields["ETag"], fields["Aryavarth-Expires"])
                        for fields, body in replies))
    if len(found) > 1:
        raise Failure(f"the machines differ: {found}")
    return found.pop()


def transfer_leadership(machine, program):
    """Whether `cluster lead` has made MACHINE the leader. An old leader may not know it."""
    command = command_in(machine.namespace, program, "cluster", "lead", machine.peer_address,
                         "--server", machine.url)
    done = subprocess.run(command, pass_fds=[machine.namespace], stdout=subprocess.DEVNULL,
                          check=False)
    return done.returncode == 0 and wait_until(machine.leads, PATIENCE_SECONDS)


def check_old_leader(machines, new):
    """The followers NEW refuse updates, which change nothing, and still take other writes."""
    for machine in new:
        for target, body in ((COUNTER, "10"), (DOCUMENT, '{"a":1}')):
            machine.ask(target, PATIENCE_SECONDS, "DELETE")
            expect(machine, "PUT", target, 201, body=body)
        before = read_all(machines)
        for method, target, body in (("POST", f"{COUNTER}?incr", None),
                                     ("PATCH", f"{COUNTER}?ttl=1h", None),
                                     ("PATCH", DOCUMENT, '{"b":2}')):
            expect(machine, method, target, 503, b"/problems/leader-too-old", body)
        if read_all(machines) != before:
            raise Failure("an update that got 503 has changed a key")


def check_new_leader(machines, new):
    """Updates at each of NEW work, and all MACHINES have their results."""
    for machine in new:
        (count, _, _), (document, _, _) = read_all(machines)
        count = b"%d" % (int(count) + 1)
        member = {count.decode(): True}
        expect(machine, "POST", f"{COUNTER}?incr", 200, count + b"\n")
        fields, _ = expect(machine, "PATCH", f"{COUNTER}?ttl=1h", 204)
        expect(machine, "PATCH", DOCUMENT, 200, body=json.dumps(member))
        counter, (patched, _, _) = read_all(machines)
        if (counter != (count, fields["ETag"], fields["Aryavarth-Expires"])
                or json.loads(patched) != {**json.loads(document), **member}):
            raise Failure(f"after updates, the machines have {counter} and {patched}")


def check_updates(machines, program, let_lead):
    """Some of MACHINES run PROGRAM, and the others an older one, of which one leads afterwards.
    LET_LEAD makes a machine the leader by other means than `cluster lead`."""
    new = [one for one in machines if one.program == program]
    old = [one for one in machines if one.program != program]
    if not lacks_updates(old[0]):
        return
    leader = next((one for one in old if one.leads()), old[0])
    let_lead(leader)
    check_old_leader(machines, new)
    is_transferred = transfer_leadership(new[0], program)
    let_lead(new[0])
    check_new_leader(machines, new)
    print("updates get 503 under an old leader, and work after",
          "`cluster lead`" if is_transferred else "an election", flush=True)
    transfer_leadership(leader, program)
    let_lead(leader)
