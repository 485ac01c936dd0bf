# SPDX-License-Identifier: MIT
"""Requests that a follower forwards to a leader of another version.

The leader computes increments and patches, so an old leader means 503 `leader-too-old`. An old
follower replicates them as any other write. Prefix deletes and the renewals of locks work under
either leader."""
import json
import subprocess

from machines import wait_until
from network import command_in

PATIENCE_SECONDS = 120
COUNTER = "/keys/mixed/counter"
DOCUMENT = "/keys/mixed/document"
# More than a prefix delete removes in one step.
DOOMED_KEYS = 2500
# A lock is renewed after a third of this. The rest covers restarts and elections.
LOCK_SECONDS = 18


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


def check_prefix_delete(machines, follower):
    """A prefix delete at FOLLOWER removes exactly its keys on all MACHINES, and counts them. After
    a failure, as in an election, nobody knows how many are left to count."""
    keys = [f"doomed/{i}" for i in range(DOOMED_KEYS)] + ["doomed", "doomed0"]
    batch = json.dumps([{"cmd": "Set", "key": key, "value": "1"} for key in keys])

    def has_worked():
        if follower.ask("/changes", PATIENCE_SECONDS, "POST", batch)[0] != 200:
            return False
        status, _, body = follower.ask("/keys?prefix=doomed/", PATIENCE_SECONDS, "DELETE")
        if status not in (500, 503) and (status, body.strip()) != (
                200, b'{"deleted":%d}' % DOOMED_KEYS):
            raise Failure(f"machine {follower.number}: a prefix delete of {DOOMED_KEYS} keys gives "
                          f"{status} {body[:300]}")
        return status == 200

    if not wait_until(has_worked, PATIENCE_SECONDS):
        raise Failure(f"machine {follower.number}: no prefix delete succeeds")
    for machine in machines:
        if not wait_until(lambda: machine.ask("/keys?prefix=doomed", fields={
                "Accept": "text/plain"})[2].split() == [b"doomed", b"doomed0"], PATIENCE_SECONDS):
            raise Failure(f"machine {machine.number} has the wrong keys after a prefix delete")


def has_locks(program):
    return subprocess.run([program, "lock", "--help"], capture_output=True,
                          check=False).returncode == 0


class LockedJob:
    """A job under `aryavarth lock` of PROGRAM, which knows only the server of MACHINE."""

    def __init__(self, machine, program):
        self.machine, self.key = machine, f"job{machine.number}"
        command = command_in(machine.namespace, program, "lock", "--server", machine.url, "--ttl",
                             str(LOCK_SECONDS), self.key, "--", "cat")
        self.process = subprocess.Popen(command, pass_fds=[machine.namespace], text=True,
                                        stdin=subprocess.PIPE, stderr=subprocess.PIPE)

    def fail(self, message):
        raise Failure(f"the locked job at machine {self.machine.number} has ended with "
                      f"{self.process.returncode}: {message.strip()}")

    def revision(self):
        """Of the lock's last renewal."""
        def read():
            if self.process.poll() is not None:
                self.fail(self.process.communicate()[1])
            status, fields, _ = self.machine.ask(f"/keys/{self.key}.lock")
            tags.append(fields.get("ETag"))
            return status == 200
        tags = []
        if not wait_until(read, PATIENCE_SECONDS):
            raise Failure(f"machine {self.machine.number} shows no lock of its job")
        return tags[-1]

    def finish(self):
        """The job ends with its input, and the lock is released."""
        message = self.process.communicate(timeout=PATIENCE_SECONDS)[1]
        if self.process.returncode != 0:
            self.fail(message)
        expect(self.machine, "GET", f"/keys/{self.key}.lock", 404)
