# SPDX-License-Identifier: MIT
"""A differential test: a release and this version run the same command lines on twin directories.

The release makes a directory of each kind. For each seed and kind, both programs get a copy, and
run the lines of command_lines.py. After each line, the exit status, the output, the names of the
files and the records of the log must be equal. If the data differ, the release's directory is
copied again, so that one difference causes no others. All differences are printed, in groups.

Times may differ by a minute. Durations and random IDs are left out. Both programs have the same
name, and so have both directories."""
import argparse
import collections
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
from datetime import datetime
from urllib.parse import quote

import command_lines
from failures import PATIENCE_SECONDS, wait_for
from nodes import HOST, Site, json_lines, log_line, next_address

NOBODY = 65534
# Most lines go to the kinds in which commands succeed.
KINDS = {"plain": 5, "compacted": 2, "limited": 1, "cache": 1, "shard": 2, "missing": 1, "empty": 1,
         "file": 0.3, "link": 0.3, "unwritable": 1, "unreadable": 0.3, "held": 0.5, "node": 1,
         "restoring": 1, "torn": 0.5, "damaged": 0.5, "full": 1, "nearly_full": 1}
# After some lines, few of the keys are left. The first write ends some kinds.
LINES_OF_A_COPY = {"missing": 3, "empty": 3, "torn": 3, "held": sys.maxsize}
CRASHES = [b"%d" % -signal.SIGABRT, b"%d" % -signal.SIGSEGV, b"hangs"]
TIME = re.compile(rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z|(?<!\d)[1-9]\d{12}(?!\d)")
RANDOM_ID = re.compile(rb'((?:store|store_id|timeline)"?[ :=]+"?)\d{6,}')
NOISE = [(re.compile(pattern), text) for pattern, text in [
    (rb'"crc":"\w{8}"', b'"crc":CRC'),
    (rb'(version"?[ :=]+"?)\d+\.\d+\.\d+', rb"\1VERSION"),
    (rb'((?:_ms|_us|seconds)"?[ :=]+)[\d.]{1,9}\b', rb"\1DURATION"),
    (rb"(process|pid)([ =])\d+", rb"\1\2PID"),
    (rb"aryavarth-[0-9a-f]{16}", b"aryavarth-ID"),
    (rb'((?:index_bytes|free_bytes|"others")"?[ :=]+)\d+', rb"\1N"),
    (rb"-[0-9a-f]{8}\.log", b"-CRC.log"),
    (rb"(bytes_after|written_bytes) \d+", rb"\1 N"),  # checksums have more or fewer digits
    (rb"(bytes_before) \d+", rb"\1 N"),  # a record that the open writes may come before or after
    (rb"\d+\.log at byte \d+(: No space left on device\D*)\d*", rb"N.log\1"),
    (rb'"durable":\d+,', b""),  # only the first record of a group commit has it
]]
# The changes since the release that the changelog lists: a pattern in the output of either program,
# and its replacement.
CHANGED = [(re.compile(pattern), text) for pattern, text in [
    (rb'(reserve_bytes"?[ :=]+)\d+', rb"\1N"),
    (rb"env\|docker\|json", b"env|json"),
    (rb"(aryavarth undo) .*--at WHEN.*", rb"\1"),
    (rb"(undo needs --at, such as --at 2h).*", rb"\1"),
    (rb"\d+ (more bytes|bytes are free)", rb"N \1"),
]]
# 0.5.0's `set` without --type drops the key's type. Now it keeps the type, or says that it is gone.
KEPT_TYPE = re.compile(r"\s*(text/|[^;]*[/+]json\s*(;|$))", re.IGNORECASE)
TYPE_IS_GONE = re.compile(rb"aryavarth: stored, but the key's type .* is gone.*\n")


def normalize(text):
    """Returns TEXT without noise, and the times in it as seconds."""
    text = RANDOM_ID.sub(rb"\1ID", text)  # one of 13 digits looks like a time
    times = [int(found) / 1000 if found.isdigit() else
             datetime.fromisoformat(found.decode()).timestamp() for found in TIME.findall(text)]
    text = TIME.sub(b"TIME", text)
    for pattern, replacement in NOISE + CHANGED:
        text = pattern.sub(replacement, text)
    return text, times


def without_segment_bounds(log):
    """Removes the first and the last line of each segment, and the revisions that they shift."""
    log = re.sub(rb'(?m)^.*"cmd":"(Seal|Log)".*\n', b"", log)
    return re.sub(rb'"(seq|upload)":\d+', b"", log)


def first_difference(old, new):
    """Returns the first lines of two texts that differ by more than noise, or None."""
    if old == new:
        return None
    for pair in itertools.zip_longest(old.split(b"\n"), new.split(b"\n"), fillvalue=b"(no line)"):
        if pair[0] == pair[1]:
            continue
        (a, a_times), (b, b_times) = map(normalize, pair)
        if a != b:
            start = max(0, len(os.path.commonprefix([a, b])) - 160)
            return a[start:start + 320], b[start:start + 320]
        if any(abs(x - y) > 60 for x, y in zip(a_times, b_times)):
            return pair[0][:320], pair[1][:320]
    return None


class Trap:
    """Listens where no command may connect, and counts the connections."""

    def __init__(self, address):
        self.address, self.count = address, 0
        self.socket = socket.create_server((HOST, int(address.split(":")[1])))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            with self.socket.accept()[0]:
                self.count += 1


def fill(node):
    """Gives NODE the keys that the lines name, with some history."""
    def put(key, value, fields=None, query=""):
        node.ask("PUT", f"/keys/{quote(key)}{query}", value, fields or {}).expect(201, 204)

    for key in b"gone", b"plain", b"doc", b"app/PORT":
        put(key, b"1")
    for key, (value, fields) in command_lines.STORED.items():
        put(key, value, fields)
    for key, value in command_lines.EXPIRING.items():
        put(key, value, query="?ttl=86400")
    changes = [{"cmd": "Set", "key": key.decode(), "value": "m"} for key in command_lines.MANY]
    node.ask("POST", "/changes", json_lines(changes)).expect(200)
    put(b"held.lock", b"me", query="?ttl=86400")
    node.ask("DELETE", "/keys/gone").expect(204)


def make_templates(site):
    """Returns the directory of each kind that has one of its own, and the trap."""
    def filled(name, *options):
        node = site.node(name, *options).serve().wait_until_ready()
        fill(node)
        return node

    nodes = [filled("plain"), filled("shard"), filled("compacted", "--rotate-bytes", "64KiB"),
             filled("cache", "--cache-bytes", "64MiB"),
             filled("limited", "--max-key-bytes", "4KiB", "--max-value-bytes", "2MiB",
                    "--history", "0", "--default-ttl", "1d"),
             # On a full disk, dropping history races with the command's exit.
             filled("full", "--rotate-bytes", "64KiB", "--history", "0")]
    other = site.node("other").serve()
    site.run("move", "away/", "--server", nodes[1].url, "--to", other.url)
    for node in nodes[2], nodes[-1]:
        site.run("compact", "--server", node.url)
    peers = [next_address() for _ in range(3)]
    members = [site.node(name, "--peers", ",".join(peers), "--peer-address", peer).start()
               for name, peer in zip(("node", "node2", "node3"), peers)]
    fill(members[0].wait_for_event("serving").wait_until_ready())
    for node in *nodes, other, *members:
        node.end(signal.SIGTERM)
    templates = {node.name: pathlib.Path(node.dir) for node in (*nodes, members[0])}
    for kind in "restoring", "torn", "damaged":
        templates[kind] = shutil.copytree(templates["plain"], pathlib.Path(site.folder, kind))
    append_restore_flag(templates["restoring"])
    with last_segment(templates["torn"]).open("ab") as log:
        log.write(b'{"cmd":"Set","key":"to')
    damaged = last_segment(templates["damaged"])
    damaged.write_bytes(damaged.read_bytes().replace(b"hello", b"jello"))
    # The shard's routes lead there, so the trap also catches a proxied request.
    return templates, Trap(other.address)


def last_segment(store):
    return max(store.glob("logs/*.log"), key=lambda path: int(re.search(r"\d+", path.name)[0]))


def append_restore_flag(store):
    segment = last_segment(store)
    records = segment.read_bytes().rstrip(b"\n") + b"\n"
    last = json.loads(records.splitlines()[-1])
    segment.write_bytes(records + log_line(
        seq=last["seq"] + 1, time=last["time"], cmd="Set", key="aryavarth:restoring",
        value="revision 5 of store 7"))


class Twin:
    """A program, and the folder in which it runs. The folder has the directory `store`."""

    def __init__(self, site, name, program):
        self.folder = pathlib.Path(site.folder, name)
        self.folder.mkdir()
        shutil.copy(program, self.folder / "aryavarth")
        self.store = self.folder / "store"
        self.env = {name: value for name, value in site.env.items() if "SAN_OPTIONS" in name} | {
            "PATH": "/usr/bin:/bin", "TMPDIR": "tmp",
            # An automatic compaction would race with the end of the command.
            "ARYAVARTH_COMPACT_STALE_BYTES": "0"}
        (self.folder / "tmp").mkdir()
        (self.folder / "tmp").chmod(0o777)
        self.user = None

    def remove(self):
        if self.store.is_mount():
            subprocess.run(["umount", self.store], check=True)
        subprocess.run(["rm", "-rf", self.store], check=True)

    def prepare(self, kind, source):
        """SOURCE: the directory to copy, if it exists."""
        self.remove()
        self.user = NOBODY if kind in ("unwritable", "unreadable") else None
        if kind == "file":
            self.store.write_bytes(b"no store")
        elif kind == "link":
            self.store.symlink_to(source.resolve())
        elif kind.endswith("full"):
            self.store.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", self.store],
                           check=True)
            shutil.copytree(source, self.store, dirs_exist_ok=True)
            with contextlib.suppress(OSError), open(self.store / "filler", "ab", 0) as filler:
                while True:
                    filler.write(bytes(1 << 20))
            if kind == "nearly_full":
                os.truncate(filler.name, os.path.getsize(filler.name) - (1 << 20))
        elif source.exists():
            shutil.copytree(source, self.store)
        if self.user:
            mode = "a+rX,go-w" if kind == "unwritable" else "go="
            subprocess.run(["chmod", "-R", mode, self.store], check=True)

    def run(self, words, stdin=b"", env=None, output="pipe"):
        """Returns the exit status, standard output and standard error."""
        with contextlib.ExitStack() as stack:
            stdout = subprocess.PIPE
            if output == "closed":
                reader, stdout = os.pipe()
                os.close(reader)
                stack.callback(os.close, stdout)
            elif output == "full":
                stdout = stack.enter_context(open("/dev/full", "wb"))
            try:
                done = subprocess.run(
                    ["./aryavarth", *words], cwd=self.folder, env=self.env | (env or {}),
                    input=stdin, stdout=stdout, stderr=subprocess.PIPE, user=self.user,
                    group=self.user, timeout=PATIENCE_SECONDS)
            except subprocess.TimeoutExpired:
                return b"hangs", b"", b""
        # The command may end before a compaction in the background fails.
        stderr = re.sub(rb"level=error event=compaction_failed .*\n", b"", done.stderr)
        return (b"%d" % done.returncode, done.stdout or b"",
                stderr.replace(bytes(self.folder), b"FOLDER"))

    def paths(self):
        """Segments come in the order of their numbers."""
        if not self.store.exists():
            return []
        return [self.store, *sorted(self.store.rglob("*"), key=lambda path: re.sub(
            r"(?<=/logs/)\d+", lambda number: number[0].zfill(20), str(path)))]

    def data(self):
        """The names of the files with the inherited options, and the records of all segments.
        Caches do not count: a full compaction now removes the key indexes, and each version removes
        another one's SNAPSHOT."""
        paths = [path for path in self.paths()
                 if path.suffix != ".keys" and path.name != "SNAPSHOT"]
        return (b"\n".join([*(bytes(path.relative_to(self.folder)) for path in paths),
                            *(path.read_bytes() for path in paths if path.name == "OPTIONS")]),
                b"".join(path.read_bytes().rstrip(b"\n") + b"\n"
                         for path in paths if path.suffix == ".log"))

    def stat(self, key):
        """Works on a copy without the restore flag. Even a read can repair a store."""
        if not self.store.is_dir():
            return {}
        copy = shutil.copytree(self.store, self.folder / "copy", dirs_exist_ok=True,
                               ignore=shutil.ignore_patterns("filler"))
        for words in ["rm", "aryavarth:restoring"], ["stat", "--json", "--", key]:
            done = subprocess.run(["./aryavarth", "--dir", "copy", *words], cwd=self.folder,
                                  env=self.env, capture_output=True)
        shutil.rmtree(copy)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    @contextlib.contextmanager
    def served(self, program):
        """Lets PROGRAM serve the store."""
        log = self.folder / "messages"
        with log.open("wb") as messages, subprocess.Popen(
                [program, "serve", "--dir", "store", "--listen", next_address()], cwd=self.folder,
                env=self.env, stderr=messages) as server:
            try:
                wait_for("the server runs", lambda: b"event=serving" in log.read_bytes())
                yield
            finally:
                server.kill()


class Comparison:
    def __init__(self, site, old, new):
        self.templates, self.trap = make_templates(site)
        os.chmod(site.folder, 0o755)
        self.old, self.new = Twin(site, "old", old), Twin(site, "new", new)
        self.groups = collections.defaultdict(list)
        self.statuses = collections.Counter()

    def compare(self, line, place):
        """Returns whether the twins still have the same data."""
        lost_type = line.untyped_key and self.old.stat(line.untyped_key).get("type")
        env = {name: value.replace("TRAP", self.trap.address) for name, value in line.env.items()}
        results = []
        for twin in self.old, self.new:
            self.trap.count = 0
            results.append([*twin.run(line.words, line.stdin, env, line.output),
                            b"%d" % self.trap.count, *twin.data()])
        command, status = line.words[0].decode(), results[0][0]
        self.statuses[command, status == b"0"] += 1
        names = "exit status", "standard output", "standard error", "connections", "files", "log"
        if command == "stat":
            results[1][1] = re.sub(rb"(?m)^by .*\n\Z", b"", results[1][1])
        if lost_type:
            results[1][2] = TYPE_IS_GONE.sub(b"", results[1][2])
        found = {name: pair for name, old, new in zip(names, *results)
                 if (pair := first_difference(old, new))}
        # Noise of different lengths would show in the sizes that later commands print.
        is_same = not {"files", "log"} & found.keys() and len(results[0][-1]) == len(results[1][-1])
        if lost_type and KEPT_TYPE.match(lost_type) and status == b"0":
            found.pop("log", None)
        # The release wrote the Parts of a large value before it checked the precondition.
        if command == "set" and status == b"1" and b'"cmd":"Part"' in found.get("log", [b""])[0]:
            del found["log"]
        # A segment ends between two group commits, whose bounds are chance.
        if any(b'"cmd":"Seal"' in text for text in found.get("log", [])) and not first_difference(
                *(without_segment_bounds(result[-1]) for result in results)):
            del found["log"]
            found.pop("files", None)
        # On a full disk, the release had no space for the first line of the next segment.
        if command == "compact" and "log" in found and found["log"][0] == b"" and not (
                first_difference(*(without_segment_bounds(result[-1]).rstrip(b"\n")
                                   for result in results))):
            del found["log"]
        # A full disk refuses a whole group commit, whose bounds are chance.
        if all(b"No space left on device;" in result[2] for result in results):
            found.pop("log", None)
        # An abort is no behaviour to keep.
        if results[1][0] in CRASHES:
            found["crash"] = results[0][2][:320], results[1][2][:320]
        elif status in CRASHES:
            found.clear()
        if found:
            # Lines that differ only in their keys and numbers are one group.
            name, pair = next((name, found[name]) for name in ("standard error", *found)
                              if name in found)
            shape = [re.sub(rb"'.*'|\".*\"|\d+", b"", text)[:60] for text in pair]
            self.groups[command, *found, *shape * (name == "standard error")].append(
                (place, line, found))
        return is_same

    def play(self, kind, seed, count):
        # On a small disk, a large active segment is sealed before or after the next write.
        source = self.templates.get(kind, self.templates[
            "full" if kind.endswith("full") else "plain"])
        if kind in ("missing", "empty"):
            source = source.with_name(kind)
            if kind == "empty":
                source.mkdir(exist_ok=True)
        generator = command_lines.Generator(f"{kind} {seed}",
                                            lambda key: self.old.stat(key).get("seq", 0))
        with contextlib.ExitStack() as stack:
            for number in range(count):
                if number % LINES_OF_A_COPY.get(kind, 15) == 0:
                    for twin in self.old, self.new:
                        twin.prepare(kind, source)
                        stack.callback(twin.remove)
                        if kind == "held":
                            stack.enter_context(twin.served(self.old.folder / "aryavarth"))
                is_same = self.compare(generator.line(), f"{kind}, seed {seed}, line {number}")
                if not is_same and kind.endswith("full"):
                    # A copy would not have the same free space.
                    for twin in self.old, self.new:
                        twin.prepare(kind, source)
                elif not is_same and kind != "held":
                    self.new.prepare(kind, self.old.store)

    def report(self):
        for (command, *_), cases in sorted(self.groups.items(), key=lambda group: group[0][0]):
            cases.sort(key=lambda case: len(str(case[1])))
            print(f"\n{command} differs in {len(cases)} lines, such as:")
            for place, line, _ in reversed(cases[:3]):
                print(f"  [{place}] {line}")
            for name, pair in cases[0][2].items():
                print(f"    {name}\n      old: {repr(pair[0])[1:]}\n      new: {repr(pair[1])[1:]}")
        print("\nsucceeded and failed in the release:", ", ".join(
            f"{command} {self.statuses[command, True]}+{self.statuses[command, False]}"
            for command in command_lines.Generator.WEIGHTS))
        print(f"{self.statuses.total()} command lines, {len(self.groups)} kinds of difference")


def main():
    parser = argparse.ArgumentParser(prog="same-as-release")
    parser.add_argument("old")
    parser.add_argument("new")
    parser.add_argument("seeds", nargs="?", type=int, default=1)
    parser.add_argument("--first", type=int, default=int(os.environ.get("ARYAVARTH_SEED", 1)))
    parser.add_argument("--lines", type=int, default=40, help="for each seed and unit of KINDS")
    parser.add_argument("--only", default=",".join(KINDS))
    options = parser.parse_args()
    with Site(options.old, has_tokens=False) as site:
        site.is_checked = False
        comparison = Comparison(site, options.old, options.new)
        for seed in range(options.first, options.first + options.seeds):
            for kind in options.only.split(","):
                comparison.play(kind, seed, round(options.lines * KINDS[kind]))
        comparison.report()
    return bool(comparison.groups)


if __name__ == "__main__":
    sys.exit(main())
