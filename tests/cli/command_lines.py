# SPDX-License-Identifier: MIT
"""Generates command lines with --dir for same_as_release.py. They have only the flags of 0.5.0."""
import dataclasses
import gzip
import random

MIB = 1 << 20
JSON, FORM = "application/json", "application/x-www-form-urlencoded"
MULTIPART = "multipart/form-data; boundary=x"
METADATA = {"Aryavarth-Meta-Owner": "ann", "Aryavarth-Meta-Long": "m" * 900}
PARTS = b'--x\r\nContent-Disposition: form-data; name="a"\r\n\r\n1\r\n--x--\r\n'


def typed(content_type, **more):
    return {"Content-Type": content_type} | more


# What each store has at first: a key's value, and the header fields of its PUT.
STORED = {
    b"plain": (b"hello", {}),
    b"empty": (b"", {}),
    b"binary": (bytes(range(256)), typed("application/octet-stream")),
    b"count": (b"41", {}),
    b"count/json": (b"7", typed(JSON)),
    b"count/most": (b"9223372036854775807", {}),
    b"doc": (b'{"a": 1, "b": {"c": [1, 2.50]}}', typed(JSON)),
    b"doc/untyped": (b'{"a":1}', {}),
    b"doc/broken": (b'{"a":', typed(JSON)),
    b"doc/meta": (b'{"a":1}', typed(JSON, **METADATA)),
    b"doc/gzip": (gzip.compress(b'{"a":1}', mtime=0), typed(JSON, **{"Content-Encoding": "gzip"})),
    b"brotli": (b"not really", {"Content-Encoding": "br"}),
    b"page": (b"<p>\xc3\xa4</p>\n" * 300, typed("text/html; charset=utf-8")),
    b"large": (b"x" * (MIB + 1), {}),
    b"half": (b"h" * (MIB // 2 + 9), {}),
    b"half2": (b"\xfe" * (MIB // 2 + 9), {}),
    b"app/PORT": (b"80", {}),
    b"app/DEBUG": (b"true", typed(JSON)),
    b"app/NAME": (b'"a \\"b\\""', typed(JSON)),
    b"app/TEXT": (b"two\nlines $HOME 'q'", typed("text/plain")),
    b"app/db/host": (b"db", {}),
    b"prod/PORT": (b"443", {}),
    b"nul/A": (b"a\0b", {}),
    b"away/n": (b"1", {}),
    b"away/A": (b"a", {}),
}
EXPIRING = {b"session": b"s", b"count/ttl": b"1", b"doc/ttl": b'{"a":1}'}
MANY = [b"many/%04d" % number for number in range(1100)]
ODD_KEYS = [
    b"", b".", b"..", b"a/../b", b"a/./b", b"../x", b"/", b"//", b"/a", b"a/", b"a//b", b"%",
    b"%2F", b"%00", b"a%20b", b"a b", b" ", b"a+b", b"?", b"a?ttl=1", b"a#b", b"a&b=c", b"a;b",
    b"a,b", b"a\\b", b'"', b"a\nb", b"a\r\nX: y", b"\t", b"\x1b[2J", b"\x7f", b"\xff\xfe",
    b"a\xc3", b"\xed\xa0\x80", "ключ/😀".encode(), b"-", b"-x", b"*", b"job.lock", b".lock",
    b"app/A.lock", b"held.lock", b"aryavarth:", b"aryavarth:x", b"aryavarth:places",
    b"aryavarth:restoring", b"http://a/b"]
LONG_KEYS = [byte * size for byte in (b"k", b"\xff") for size in (1024, 1025, 4096, 4097)] + [
    b"k" * 9000, b"%" * 30000, b"k" * 100000]
PREFIXES = [b"", b"app/", b"app", b"prod/", b"doc", b"count", b"many/", b"many/00", b"away/", b"a",
            b"nul/", b"none/", b"half", b"aryavarth:", b"new/"]
VALUES = [b"", b"v", b"0", b"-5", b"007", b" 1", b"1\n", b"true", b'"s"', b'{"a":2}', b"[1]",
          b"a=1&b=2", b"\xff\xfe", b"two\nlines", PARTS, b"revision 5 of store 7", b"y" * 100000]
INPUTS = [*VALUES, b"a\0b", bytes(range(256)) * 300, b"z" * MIB, b"z" * (MIB + 1),
          b"\x80" * (3 * MIB)]
PATCHES = [b"{}", b'{"a":2}', b'{"a":null}', b'{"b":{"d":"\\u00e4"}}', b'{"n":1e400}', b"[1]",
           b'{"n":12345678901234567890}', b'{"a":1,"a":2}', b"null", b"5", b"{", b"", b"\xff",
           b'{"a":"\\u0000"}', b'{"a":' * 3000 + b"1" + b"}" * 3000]
LONG_PATCHES = [b'{"p":"%s"}' % (b"p" * size) for size in (MIB // 2, MIB - 8, MIB)]
TYPES = [JSON, "text/plain", "text/plain; charset=utf-8", "image/png", "", FORM, MULTIPART,
         "multipart/form-data", "multipart/mixed; boundary=x", "MULTIPART/FORM-DATA; boundary=x",
         FORM + "; charset=utf-8", "application/octet-stream", "application/merge-patch+json",
         "application/x-ndjson", "nonsense", " a/b ", "a/b\t;c", "a/b\r\nX: y", "ä/ö", b"a/\xff",
         'a/b; c="d,e"', *("a/" + "t" * (size - 2) for size in (255, 256, 257, 1024, 20000))]
# No TTL ends during a run.
TTLS = ["1h", "3600", "1h30m", "7d", "none", "0", "36525d", "36526d", "-1", "1.5", "x", ""]
NUMBERS = ["0", "1", "-1", "5", "42", "+3", "007", "9223372036854775807", "-9223372036854775808",
           "9223372036854775808", "1.5", "1e3", " 1", "x", ""]
TIMES = ["0", "1", "5", "20", "40", "600", "1130", "1140", "1150", "99999", "9007199254740992",
         "1h", "400d", "2001-01-01", "2001-01-01T10:00+01:00", "2999-01-01", "now", "x", "-1"]
STORE_FLAGS = {"--durability": ["always", "interval", "never"], "--rotate-bytes": ["512", "1MiB"],
               "--memory-bytes": ["16MiB", "1GiB", "none"], "--checkpoint-bytes-min": ["0", "1"],
               "--disk-reserve-bytes": ["0", "1000TiB"], "--timeout-ms": ["1"],
               "--token-file": ["missing"], "--tls-ca": ["missing"]}
COMPACT_FLAGS = {"--history": ["0", "1h"], "--history-except": ["doc,count"],
                 "--history-bytes-max": ["1", "1GiB"], "--compact-percent": ["1", "100"],
                 "--compact-bytes-per-second": ["1GiB"], "--tombstone-seconds": ["0", "1h"],
                 "--merge-bytes-max": ["512"]}
LIMIT_FLAGS = {"--max-key-bytes": ["1", "5", "1025", "4KiB"],
               "--max-value-bytes": ["1", "2", "100", "1MiB", "1GiB"]}
# Options of a server or of its clients. TRAP stands for an address that nothing may connect to.
VARIABLES = {
    "http_proxy": "http://TRAP", "HTTP_PROXY": "http://TRAP", "https_proxy": "http://TRAP",
    "ALL_PROXY": "socks5://TRAP", "all_proxy": "http://TRAP", "TMPDIR": "missing",
} | {"ARYAVARTH_" + name: value for name, value in {
    "SERVER": "http://TRAP", "TOKEN": "secret", "TOKEN_FILE": "missing", "TOKENS": "missing",
    "LISTEN": "TRAP", "PROBE_LISTEN": "TRAP", "PEERS": "TRAP", "PEER_ADDRESS": "TRAP",
    "PEER_KEY": "missing", "DEFAULT_TTL": "1h", "READ_ONLY": "true", "CACHE_BYTES": "1MiB",
    "AWAIT_DATA": "true", "TLS_CERT": "missing", "TLS_KEY": "missing", "TLS_CA": "missing",
    "ACCESS_LOG": "true", "LOG_LEVEL": "debug", "HOST_NAMES": "example.com", "CORS_ORIGIN": "*",
    "MAX_TARGET_BYTES": "256", "MAX_HEADER_BYTES": "1KiB", "MAX_HEADER_FIELDS": "1",
    "BATCH_BYTES_MAX": "64KiB", "GZIP_BYTES_MIN": "1", "PREALLOCATE_BYTES": "1MiB",
    "SHUTDOWN_DELAY_MS": "600000", "THREADS": "nonsense", "WAIT_LOCK": "1h", "MAX_KEY_BYTES": "8",
    "MAX_VALUE_BYTES": "4", "DURABILITY": "never", "HISTORY": "0", "CONNECTIONS_MAX": "1",
}.items()}


@dataclasses.dataclass
class Line:
    words: list  # of bytes
    stdin: bytes
    env: dict
    output: str  # pipe, closed (a pipe without a reader) or full (/dev/full)
    untyped_key: bytes | None  # the key of a `set` without --type

    def __str__(self):
        words = [shorten(word) for word in self.words]
        if len(words) > 14:
            words[9:-4] = [f"...({len(words) - 13} more)"]
        return " ".join([*(f"{name}={value}" for name, value in self.env.items()), *words,
                         *[f"<{shorten(self.stdin)}"] * bool(self.stdin),
                         *[f">{self.output}"] * (self.output != "pipe")])


def shorten(word):
    text = repr(word[:40])[1:] + f"...({len(word)} bytes)" * (len(word) > 40)
    return text[1:-1] if word.replace(b"-", b"").isalnum() and len(word) <= 40 else text


class Generator:
    """REVISION_OF gives a key's revision, so that a compare-and-swap can succeed."""
    WEIGHTS = {"set": 7, "get": 6, "stat": 2, "rm": 4, "list": 3, "incr": 3, "expire": 2,
               "patch": 3, "undo": 2, "stats": 1, "compact": 1, "run": 2, "export": 2}

    def __init__(self, seed, revision_of):
        self.random, self.revision_of = random.Random(seed), revision_of
        self.pick = self.random.choice
        self.written = [b"new/a"]

    def line(self):
        self.flags, self.stdin, self.untyped_key = [], b"", None
        command, = self.random.choices(list(self.WEIGHTS), self.WEIGHTS.values())
        arguments = getattr(self, "make_" + command)()
        self.add_one_of(0.12, STORE_FLAGS)
        if command in ("set", "rm", "incr", "expire", "patch", "undo"):
            self.add_one_of(0.2, LIMIT_FLAGS)
            self.add_one_of(0.05, COMPACT_FLAGS | {"--compact-stale-bytes": ["0"]})
        env = {}
        if self.chance(0.25):
            env = dict(self.random.sample(sorted(VARIABLES.items()), self.pick([1, 1, 3, 8])))
        if "ARYAVARTH_SERVER" in env or self.chance(0.9):
            self.flags += ["--dir", "store"]
        else:
            env["ARYAVARTH_DIR"] = "store"
        words = [command, *self.flags, *["--"] * (command != "run"), *arguments]
        return Line([word if isinstance(word, bytes) else word.encode() for word in words],
                    self.stdin, env, self.pick(["pipe"] * 22 + ["closed", "closed", "full"]),
                    self.untyped_key)

    def chance(self, probability):
        return self.random.random() < probability

    def add(self, probability, flag, values=None):
        """Returns whether the flag was added."""
        if not self.chance(probability):
            return False
        self.flags += [flag] if values is None else [flag, self.pick(values)]
        return True

    def add_one_of(self, probability, flags):
        self.add(probability, *self.pick(list(flags.items())))

    def add_ttl(self, probability):
        self.add(probability, "--ttl", TTLS[:6] * 3 + TTLS)

    def add_condition(self, key):
        if self.chance(0.2):
            self.add(1, "--if-match", [str(self.revision_of(key))] * 6 + [
                "0", "0", "1", "99999", "18446744073709551615", "*", '"1"', "x"])

    def key(self, usual=b""):
        """Prefers the stored keys that begin with USUAL."""
        stored = [*STORED, *EXPIRING]
        fitting = [key for key in stored if key.startswith(usual)]
        return self.pick(self.pick([fitting] * (14 if usual else 4) + [
            stored, ODD_KEYS, self.written] * 2 + [
            ODD_KEYS, LONG_KEYS, [b"missing", b"new/b", b"away/new", b"gone"]]))

    def keys(self):
        if self.chance(0.7):
            return [self.key() for _ in range(self.pick([2, 3, 8]))]
        count = self.pick([999, 1000, 1000, 1001])
        return self.pick([MANY[:count], MANY[:count - 1] + [self.key()], [b"plain"] * count,
                          [key + b"\xff" * 1000 for key in MANY[:count]]])

    def prefix(self):
        return self.pick(self.pick([PREFIXES] * 7 + [ODD_KEYS] * 2 + [LONG_KEYS]))

    def value(self, arguments, inputs):
        if self.chance(0.65):
            return self.pick(arguments)
        self.stdin = self.pick(inputs)
        return "-"

    def make_set(self):
        key = self.key()
        self.written.append(key)
        if not self.add(0.5, "--type", TYPES):
            self.untyped_key = key
        self.add_ttl(0.25)
        self.add(0.12, "--if-absent")
        self.add_condition(key)
        return [key, self.value(VALUES, INPUTS)]

    def make_get(self):
        self.add(0.1, "--stale")
        self.add(0.2, "--json")
        if self.chance(0.3):
            self.add(0.05, "--at", TIMES)
            return self.keys()
        self.add(0.25, "--at", TIMES)
        self.add(0.2, "--versions")
        return [self.key()]

    def make_stat(self):
        self.add(0.1, "--stale")
        self.add(0.5, "--json")
        return [self.key()]

    def make_rm(self):
        self.add(0.3, "--dry-run")
        if self.add(0.04, "--all") | self.add(0.25, "--prefix", [self.prefix()]):
            return []
        keys = self.keys() if self.chance(0.3) else [self.key()]
        self.add_condition(keys[0])
        return keys

    def make_list(self):
        for flag in "--json", "--values":
            self.add(0.4, flag)
        self.add(0.1, "--stale")
        self.add(0.3, "--limit", ["0", "1", "3", "1000", "1001", "18446744073709551615"])
        self.add(0.25, "--contains", [b"", b"port", b"O", b"/0", self.key(), self.key()])
        return [] if self.add(0.2, "--prefix", [self.prefix()]) else [self.prefix()]

    def make_incr(self):
        key = self.key(b"count")
        self.written.append(key)
        self.add_ttl(0.25)
        self.add(0.2, "--min", NUMBERS)
        self.add(0.2, "--max", NUMBERS)
        self.add_condition(key)
        return [key, *[self.pick(NUMBERS)] * self.chance(0.6)]

    def make_expire(self):
        key = self.key()
        self.add_condition(key)
        return [key, self.pick(TTLS[:6] * 2 + TTLS)]

    def make_patch(self):
        key = self.key(b"doc")
        self.add_ttl(0.25)
        self.add_condition(key)
        return [key, self.value(PATCHES[:4] * 3 + PATCHES, PATCHES + LONG_PATCHES * 2)]

    def make_undo(self):
        self.add(0.97, "--at", TIMES + ["20", "40", "1130", "1140"] * 4)
        self.add(0.7, "--prefix", [self.prefix()])
        self.add(0.4, "--dry-run")
        return []

    def make_stats(self):
        self.add(0.5, "--json")
        return []

    def make_compact(self):
        self.add(0.4, "--full")
        self.add_one_of(0.4, COMPACT_FLAGS)
        return []

    def make_run(self):
        prefixes = [self.pick([b"app/", b"prod/", self.prefix()])
                    for _ in range(self.pick([1, 1, 2]))]
        # The command shows what it inherits, and that the store is free again.
        return [*prefixes, "--", *self.pick([
            ["env"], ["env"], ["sh", "-c", "exit 7"], ["./missing"], ["/"], ["ls", "/proc/self/fd"],
            ["grep", "^Sig[BI]", "/proc/self/status"],
            ["./aryavarth", "incr", "--dir", "store", "count"]])]

    def make_export(self):
        self.add(0.7, "--prefix", [self.prefix()])
        self.add(0.25, "--at", TIMES)
        if not self.add(0.3, "--format", ["env", "json"]) and self.add(0.4, "--changes"):
            self.add(0.6, "--after", ["0", "reset", "5", "1130", "99999", "now"])
            self.add(0.2, "--store", ["0", "7"])
        return []
