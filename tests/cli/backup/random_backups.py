# SPDX-License-Identifier: MIT
"""random_backups.py PROGRAM ADDRESS SEED ROUNDS: see random.sh. Works in the current folder.

One client writes without a pause. Step N is a batch that moves money between two accounts, adds
series/N, deletes an older key of the series, and sets `step` to N. Now and then a large value is
replaced between two steps. So `step` says what every other key must have.
"""
import collections
import glob
import http.client
import json
import os
import random
import re
import shutil
import subprocess
import sys
import threading

PROGRAM, ADDRESS, SEED, ROUNDS = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
ACCOUNTS, SERIES, LARGE_EVERY, KEEP = 8, 50, 400, 2
TIMEOUT_SECONDS = 120
# The system calls at which a backup is killed, and how many of each a call may make.
CALLS = {"pwrite64": 4, "fdatasync": 2, "fsync": 3, "unlinkat": 4, "renameat,renameat2": 1,
         "recvfrom": 3, "ftruncate": 2}
counts = collections.Counter()


def transfer(step):
    choice = random.Random(f"{SEED} {step}")
    return (*choice.sample(range(ACCOUNTS), 2), choice.randrange(1, 100))


def large_value(step):
    return f"{step:10}" * 110_000


class Model:
    """The balances after each step. A step is the same whenever it is made."""

    def __init__(self):
        self.history = [[1000] * ACCOUNTS]
        self.lock = threading.Lock()

    def balances(self, step):
        with self.lock:
            while len(self.history) <= step:
                payer, payee, amount = transfer(len(self.history))
                self.history.append(list(self.history[-1]))
                self.history[-1][payer] -= amount
                self.history[-1][payee] += amount
            return self.history[step]

    def batch(self, step):
        accounts = range(ACCOUNTS) if step == 1 else transfer(step)[:2]
        values = {f"account/{n}": self.balances(step)[n] for n in accounts}
        values.update({f"series/{step}": step, "step": step})
        changes = [{"cmd": "Set", "key": key, "value": str(value)} for key, value in values.items()]
        if step > SERIES:
            changes.append({"cmd": "Rm", "key": f"series/{step - SERIES}"})
        return json.dumps(changes)

    def check(self, *where):
        """The store WHERE is as it was at one moment. Returns its step."""
        lines = [json.loads(line) for line in run("export", *where).stdout.splitlines()]
        keys = {line["key"]: line.get("value") for line in lines if line["cmd"] == "Set"}
        step = int(keys["step"])
        large = run("get", *where, "large").stdout if keys.pop("large", 0) != 0 else None
        wanted = {f"account/{n}": str(value) for n, value in enumerate(self.balances(step))}
        wanted.update({f"series/{n}": str(n) for n in range(max(1, step - SERIES + 1), step + 1)})
        assert keys == {**wanted, "step": str(step)}, f"this is not step {step}: {keys}"
        # The large value of step N is written just before that step.
        due = {last - last % LARGE_EVERY for last in (step, step + 1)}
        assert large in [large_value(n) if n > 0 else None for n in due], f"large at step {step}"
        counts["restores"] += 1
        return step


def run(*words, status=0):
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True,
                          timeout=TIMEOUT_SECONDS)
    assert done.returncode == status, f"{words} ends with {done.returncode}: {done.stderr}"
    return done


class Server:
    def __init__(self, model):
        self.model, self.process, self.writer = model, None, None
        self.step = 0  # the last one that was acknowledged
        self.has_stepped = threading.Event()

    def start(self):
        self.process = subprocess.Popen(
            [PROGRAM, "serve", "--dir", "store", "--listen", ADDRESS, "--threads", "1",
             "--tombstone-seconds", "0", "--history", "0", "--rotate-bytes", "1MiB"],
            stderr=subprocess.PIPE, text=True)
        assert any("event=serving" in line for line in self.process.stderr), "no server"
        threading.Thread(target=self.process.stderr.read, daemon=True).start()

    def resume_writes(self, step):
        self.step = step
        self.writer = threading.Thread(target=self.write, daemon=True)
        self.writer.start()
        self.await_step()

    def await_step(self):
        self.has_stepped.clear()
        assert self.has_stepped.wait(TIMEOUT_SECONDS), "the writes have stopped"

    def write(self):
        connection = http.client.HTTPConnection(ADDRESS, timeout=TIMEOUT_SECONDS)

        def ask(method, target, body):
            connection.request(method, target, body, {"Content-Type": "application/json"})
            reply = connection.getresponse()
            assert reply.status < 300, reply.read()
            reply.read()

        try:
            while True:
                if (self.step + 1) % LARGE_EVERY == 0:
                    ask("PUT", "/keys/large", large_value(self.step + 1))
                ask("POST", "/changes", self.model.batch(self.step + 1))
                self.step += 1
                self.has_stepped.set()
        except (OSError, http.client.HTTPException):
            connection.close()  # the server was killed

    def kill(self):
        self.process.kill()
        self.process.wait()
        if self.writer is not None:
            self.writer.join()


class World:
    def __init__(self):
        self.choice = random.Random(SEED)
        self.model = Model()
        self.server = Server(self.model)
        self.saved = 0  # the step that the folder is known to have
        self.intact = 0  # how many backups the folder is known to have, at most KEEP
        self.summary = ""  # what the last restore has printed
        self.backup = ["backup", "--server", ADDRESS, "--keep", str(KEEP), "folder"]

    def files(self):
        return sorted(glob.glob("folder/backup-*.jsonl"))

    def restore(self, *words):
        shutil.rmtree("restored", ignore_errors=True)
        self.summary = run("restore", "--dir", "restored", *words).stdout
        return self.model.check("--dir", "restored")

    def check_folder(self):
        step = self.restore("folder")
        assert step >= self.saved, f"the folder had step {self.saved}, and has {step}"
        self.saved = step
        assert len(self.files()) >= self.intact, "a backup is gone"
        self.intact = min(len(self.files()), KEEP)

    def back_up(self):
        step = self.server.step
        assert run(*self.backup).stderr == ""
        self.saved = max(self.saved, step)

    def pass_a_day(self):
        newest = self.files()[-1]
        if not glob.glob(newest + ".append-*"):
            os.rename(newest, re.sub(r"-\d{4}-\d\d-\d\dT", "-2001-01-01T", newest))

    def kill_backup(self):
        call = self.choice.choice(sorted(CALLS))
        when = self.choice.randint(1, CALLS[call])
        intents = set(glob.glob("folder/*.append-*"))
        done = subprocess.run(
            ["strace", "-o", "trace", "-e", f"inject={call}:signal=KILL:when={when}", PROGRAM,
             *self.backup], env={**os.environ, "LSAN_OPTIONS": "detect_leaks=0"},
            timeout=TIMEOUT_SECONDS)
        assert done.returncode in (0, -9), f"a backup ends with {done.returncode}"
        counts["backups that were killed"] += done.returncode != 0
        # A kill can also come within a write.
        for intent in set(glob.glob("folder/*.append-*")) - intents:
            name, offset = intent.split(".append-")
            counts["appends that were interrupted"] += 1
            os.truncate(name, self.choice.randint(int(offset), os.path.getsize(name)))

    def kill_server_in_backup(self):
        """The server dies as soon as the backup has created its download, or has ended."""
        if os.path.exists("folder/.incoming"):
            os.remove("folder/.incoming")
        with subprocess.Popen([PROGRAM, *self.backup], stderr=subprocess.DEVNULL) as backup:
            while backup.poll() is None and not os.path.exists("folder/.incoming"):
                os.sched_yield()
            for _ in range(self.choice.randrange(2000)):
                os.sched_yield()
            self.server.kill()
        assert backup.returncode in (0, 3), f"a backup ends with {backup.returncode}"
        counts["backups whose server died"] += backup.returncode != 0

    def restart_server(self):
        self.kill_server_in_backup()
        self.server.start()
        self.server.resume_writes(int(run("get", "--server", ADDRESS, "step").stdout))

    def lose_disk(self):
        self.kill_server_in_backup()
        shutil.rmtree("store")
        self.server.start()
        for _ in range(2):
            assert "new folder" in run(*self.backup, status=3).stderr
            self.pass_a_day()
        self.check_folder()
        for name in self.files()[:-1]:
            assert self.restore(name) <= self.saved
        run("restore", "--server", ADDRESS, "folder")
        assert self.model.check("--server", ADDRESS) == self.saved
        run(*self.backup, status=3)
        shutil.rmtree("folder")
        self.intact = 0
        self.server.resume_writes(self.saved)
        self.back_up()

    def back_up_twice(self):
        with subprocess.Popen([PROGRAM, *self.backup]) as other:
            self.back_up()
        assert other.returncode == 0

    def compact(self):
        run("compact", "--server", ADDRESS)

    def restore_earlier(self):
        """A revision within a batch, or between two calls, gives the last state before it."""
        with open(self.files()[-1], "rb") as file:
            marks = [int(seq) for seq in re.findall(rb'"seq":(\d+),[^\n]*"Mark"', file.read())]
        at = self.choice.randint(marks[0], marks[-1])
        self.restore("--at", str(at), "folder")
        assert f"seq {max(seq for seq in marks if seq <= at)}\n" in self.summary

    def play(self):
        steps = {self.back_up: 4, self.kill_backup: 8, self.back_up_twice: 1, self.pass_a_day: 2,
                 self.compact: 1, self.restart_server: 1, self.lose_disk: 1,
                 self.restore_earlier: 1}
        self.server.start()
        self.server.resume_writes(0)
        self.back_up()
        plan = self.choice.choices(list(steps), list(steps.values()), k=ROUNDS)
        for step in [*plan, self.lose_disk]:
            counts[step.__name__] += 1
            step()
            self.check_folder()
            self.server.await_step()


print(f"seed {SEED}", flush=True)
world = World()
try:
    world.play()
finally:
    world.server.kill()
    print(f"transfers {len(world.model.history)}",
          *(f"{name} {count}" for name, count in sorted(counts.items())), sep="\n")
