# SPDX-License-Identifier: MIT
"""What goes wrong while clients work, chosen by chance."""
import random
import signal
import time


class Faults:
    """Some of them at once: each begins, and ends after a while."""

    def __init__(self, machines, network, program, seed, only=None):
        self.program = program  # some machines may still have an older one
        self.machines = machines
        self.network = network
        self.chance = random.Random(seed)
        self.done = []      # their names, in order
        self.problems = []
        self.running = []   # when it ends, what it is about, how to end it
        self.damaged = None  # the machine that was damaged last
        self.kinds = [(self.kill, 5), (self.stop, 2), (self.pause, 4), (self.cut, 4),
                      (self.isolate, 2), (self.delay, 3), (self.restart_all, 1),
                      (self.slow_disk, 2), (self.wrong_clock, 2), (self.deafen, 5),
                      (self.damage, 2)]
        if any(one.program != program for one in machines):
            # An older program does not heal.
            self.kinds = [(self.upgrade, 4), *self.kinds[:-1]]
        if only:
            self.kinds = [kind for kind in self.kinds if kind[0].__name__ in only.split(",")]

    def run(self, seconds):
        """At last, one machine is out of reach for so long that the system hardly looks for it."""
        end = time.monotonic() + seconds * 3 / 4
        while time.monotonic() < end:
            self.pass_time(min(self.chance.uniform(0.3, 3), end - time.monotonic()))
            kinds, weights = zip(*self.kinds)
            self.chance.choices(kinds, weights)[0]()
        self.heal()
        self.upgrade_all()
        self.isolate()
        time.sleep(seconds / 4)
        self.heal()

    def heal(self):
        for _, _, undo in sorted(self.running, key=lambda one: one[0]):
            undo()
        self.running = []

    def pass_time(self, seconds):
        end = time.monotonic() + seconds
        while self.running and min(self.running, key=lambda one: one[0])[0] < end:
            first = min(self.running, key=lambda one: one[0])
            time.sleep(max(0, first[0] - time.monotonic()))
            self.running.remove(first)
            first[2]()
        time.sleep(max(0, end - time.monotonic()))

    def begin(self, name, subject, seconds, undo):
        self.done.append(name)
        self.running.append((time.monotonic() + seconds, subject, undo))

    def is_free(self, subject):
        return all(other != subject for _, other, _ in self.running)

    def free_machine(self):
        """Often the one that leads, as it matters most."""
        free = [one for one in self.machines if self.is_free(one)]
        leaders = [one for one in free if one.leads()]
        if leaders and self.chance.random() < 0.5:
            return leaders[0]
        return self.chance.choice(free) if free else None

    def free_path(self):
        places = range(len(self.machines))
        paths = [(i, j) for i in places for j in places if i != j and self.is_free((i, j))]
        return self.chance.choice(paths) if paths else None

    def free_part(self, name):
        """That part of a machine, which may have other faults meanwhile."""
        parts = [(name, place) for place in range(len(self.machines))
                 if self.is_free((name, place))]
        return self.chance.choice(parts) if parts else None

    def end_machine(self, how, name):
        machine = self.free_machine()
        if machine:
            self.note(machine.end(how))
            self.begin(f"{name} {machine.number}", machine, self.chance.uniform(0, 4),
                       machine.start)

    def note(self, problem):
        if problem:
            self.problems.append(problem)

    # ---- The kinds ----

    def kill(self):
        self.end_machine(signal.SIGKILL, "kill")

    def stop(self):
        self.end_machine(signal.SIGTERM, "stop")

    def pause(self):
        machine = self.free_machine()
        if machine:
            machine.pause()
            self.begin(f"pause {machine.number}", machine, self.chance.uniform(0.2, 5),
                       machine.resume)

    def damage(self):
        """A machine finds a changed letter in its logs, and gets the line from the others. They
        must have it, so no other machine is damaged until this one is ready again."""
        machine = self.free_machine()
        if machine:
            is_mended = self.damaged in (None, machine) or self.damaged.is_ready()
            self.note(machine.end(signal.SIGKILL))
            name = "kill"
            if is_mended and machine.damage(self.chance):
                name, self.damaged = "damage", machine
            self.begin(f"{name} {machine.number}", machine, self.chance.uniform(0, 2),
                       machine.start)

    def upgrade(self):
        """One machine gets the new program."""
        old = [one for one in self.machines if one.program != self.program and self.is_free(one)]
        if old:
            self.done.append(f"upgrade {old[0].number}")
            self.note(old[0].end(signal.SIGTERM))
            old[0].program = self.program
            old[0].start()

    def upgrade_all(self):
        while any(one.program != self.program for one in self.machines):
            self.upgrade()

    def cut(self):
        path = self.free_path()
        if path:
            self.network.cut(*path)
            self.begin("cut {}>{}".format(*path), path, self.chance.uniform(0.5, 6),
                       lambda: self.network.join(*path))

    def isolate(self):
        """No other machine reaches this one, or is reached by it."""
        alone = self.chance.randrange(len(self.machines))
        paths = [path for other in range(len(self.machines)) if other != alone
                 for path in ((alone, other), (other, alone)) if self.is_free(path)]
        self.cut_all(paths, self.chance.uniform(0.5, 6))

    def cut_all(self, paths, seconds):
        for path in paths:
            self.network.cut(*path)
            self.begin("cut {}>{}".format(*path), path, seconds,
                       lambda path=path: self.network.join(*path))

    def deafen(self):
        """The leader still reaches the others, but hears nothing. So its last writes have an
        unknown outcome for it, and the next leader commits them."""
        deaf = next((one.number for one in self.machines if self.is_free(one) and one.leads()), 0)
        paths = [(other, deaf) for other in range(len(self.machines))
                 if other != deaf and self.is_free((other, deaf))]
        self.cut_all(paths, self.chance.uniform(0.8, 2))

    def delay(self):
        path = self.free_path()
        if path:
            self.network.delay(*path, self.chance.choice([0.01, 0.05, 0.2]))
            self.begin("delay {}>{}".format(*path), path, self.chance.uniform(1, 6),
                       lambda: self.network.hurry(*path))

    def slow_disk(self):
        """Syncs of one machine take longer."""
        disk = self.free_part("disk")
        if disk:
            machine = self.machines[disk[1]]
            machine.set_sync_delay(self.chance.choice([20, 100, 400]))
            self.begin(f"slow disk {machine.number}", disk, self.chance.uniform(1, 6),
                       lambda: machine.set_sync_delay(0))

    def wrong_clock(self):
        """Another machine is to lead."""
        clock = self.free_part("clock")
        if clock:
            machine = self.machines[clock[1]]
            machine.set_clock(self.chance.choice([-18000, -90, 2, 90, 18000]))
            self.begin(f"wrong clock {machine.number}", clock, self.chance.uniform(1, 8),
                       lambda: machine.set_clock(0))

    def restart_all(self):
        """As when the power fails, or by somebody's command."""
        self.heal()
        how = self.chance.choice([signal.SIGKILL, signal.SIGTERM])
        self.done.append("restart all")
        for machine in self.machines:
            machine.tell_to_end(how)
        for machine in self.machines:
            self.note(machine.wait_for_end())
        for machine in self.machines:
            machine.start()
