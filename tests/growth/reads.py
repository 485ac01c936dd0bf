# SPDX-License-Identifier: MIT
"""Every read route and command, on the 20 keys of one prefix. LIMITS.md says which of them may
cost more in a larger store."""
import base64
import datetime
import json
import re
import time
import urllib.parse

import jwt_sign
from failures import expect_equal
from nodes import ADMIN, DESCRIPTION, ISSUER, json_lines, token_line
from traffic import begin, put, read_until

OWN_KEYS = [f"mine/{i:02}" for i in range(20)]
OWN_TOKEN = "me"
# With such values, the smaller store gets a key index and a hint file too.
FOREIGN_VALUE = "x" * 1100

# The targets have the fields that `fill` returns. Their cost must stay level.
KEY_QUERIES = ["", "?consistency=stale&fence", "?history", "?history&limit=1&next={recent}",
               "?at={old}", "?at={recent}"]
LEVEL_TARGETS = [
    *(path + query for path in ("/keys/mine/00", "/keys-b64/{key64}") for query in KEY_QUERIES),
    "/keys/mine/00?at={time}", "/keys/mine/01", "/keys/mine/01?at={old}",
    "/keys?key=mine/01&key_b64={key64}&include=value",
    *("/keys?prefix=mine/" + query for query in [
        "", "&include=meta,value,by", "&reverse", "&delimiter=/", "&delimiter=1&reverse",
        "&start=a&end=zz", "&after=mine/18&limit=1&next=&consistency=stale", "&count",
        "&count&include=bytes", "&count&shards=all", "&contains=E/1", "&contains=key&reverse"]),
    "/keys?prefix=mine/none", "/changes?prefix=mine/none",
    *("/changes?prefix=mine/" + query for query in [
        "", "&follow", "&after=now", "&after={recent}&store={store}&timeline={timeline}",
        "&lastEventId={recent}&consistency=stale", "&at={recent}", "&at={time}",
        "&undo={recent}&limit=5&next=", "&undo={time}", "&at={old}", "&undo={old}&deleted",
        "&diff={old}&until={recent}~&include=value"]),
    *("/history?prefix=mine/" + query for query in [
        "", "&since={old}&until={time}&by=admin&include=value&limit=5&next=&consistency=stale"]),
    "/whoami?required"]
# This reads all changes since the revision `old`.
LINEAR_TARGETS = ["/changes?prefix=mine/&after={old}"]
# These are not about keys, so only the admin asks, in one job.
OTHER_TARGETS = [
    "/", "/aryavarth.js", "/browse", "/compact", "/docs", "/metrics",
    "/openapi.json", "/openapi.yaml", "/places?consistency=stale", "/problems",
    "/problems/overloaded", "/stats?traffic&history&memory", "/style.css",
    *(path + "?verbose&reads&exclude=data" for path in ("/healthz", "/readyz"))]
# Further level targets, by their Accept header.
FORMATS = {"application/x-ndjson": "/keys?prefix=mine/", "text/plain": "/keys?prefix=mine/",
           "text/event-stream": "/changes?prefix=mine/",
           "text/event-stream;resync=allowed": "/changes?prefix=mine/&after={old}&store={store}"}

# The server's cost is counted for all commands. A start under callgrind takes a second, so the
# client's cost is counted only for those that go through a prefix.
PREFIX_COMMANDS = [
    "list --prefix mine/", "export --prefix mine/", "undo --prefix mine/ --at {recent} --dry-run",
    "watch mine/ --after 0 --limit 20", "move mine/ --to {other}"]
COMMANDS = [
    "get mine/00", "get mine/00 mine/02", "get mine/00 --at {old}", "get mine/00 --versions",
    "list --prefix mine/ --contains 1", "stat mine/00", "export --prefix mine/ --at {recent}",
    "log mine/", "diff mine/ --at {old} --values",
    "export --prefix mine/ --changes --after {recent}", "stats", "health", *PREFIX_COMMANDS,
    "places"]
# This stands for all commands with --dir, which open the store.
LOCAL_COMMAND = "export --prefix mine/ --dir {dir}"
LINEAR_READS = [*LINEAR_TARGETS, LOCAL_COMMAND, "places"]

NOT_RUN = {
    "is part of every job, because it ends the count": ["/livez", "/livez?verbose"],
    "selects a report or a shard, and no keys": ["/compact?run", "/places?peer"],
    "runs in the dimensions of a cluster": ["/cluster", "/cluster?progress", "/cluster?room",
                                            "cluster"],
    "writes": ["set", "rm", "incr", "expire", "patch", "import", "restore", "lock"],
    "reads the same feed as export --prefix": ["run"],
    "works on the whole store": ["serve", "compact", "verify", "salvage", "backup"],
    "uses no keys": ["cluster-key", "token", "version", "help"]}


def route_of(target):
    """The path as the API description has it."""
    return next(path for path, *_ in DESCRIPTION.operations()
                if re.fullmatch(re.sub(r"{\w+}", ".+", path), target.partition("?")[0]))


def check_completeness(site):
    """A query parameter counts like a route, because it may select another kind of read."""
    existing = set(re.findall(r"^  ([a-z-]+)  ", site.run("help").stdout.decode(), re.M))
    for path, method, item, operation in DESCRIPTION.operations():
        if method in ("get", "head"):
            existing |= {path} | {f"{path}?{one['name']}" for one in DESCRIPTION.parameters(
                item, operation) if one["in"] == "query"}
    listed = {command.split()[0] for command in COMMANDS}.union(*NOT_RUN.values())
    for target in LEVEL_TARGETS + LINEAR_TARGETS + OTHER_TARGETS:
        path, names = route_of(target), re.findall(r"[?&](\w+)", target)
        listed |= {path} | {f"{path}?{name}" for name in names}
    assert existing <= listed, f"reads.py neither runs nor excuses {sorted(existing - listed)}"
    assert listed <= existing, f"reads.py lists {sorted(listed - existing)}, which do not exist"


def allow_owners(site):
    """Returns the tokens that may use only the own keys."""
    site.set_tokens(token_line(OWN_TOKEN, "write", "mine/") +
                    f"{ISSUER} write jwt {{sub}}/\n" * site.has_jwts)
    return [OWN_TOKEN] + [jwt_sign.token("mine")] * site.has_jwts


def fill(node, size):
    """The foreign keys sort before and after the own ones, and are written before, between and
    after them. Only a few changes follow the revision `recent`, which is also the state at `time`.
    A third of the foreign keys follows the revision `old`."""
    def write(keys, value):
        node.ask("POST", "/changes", json_lines(
            {"cmd": "Set", "key": key, "value": value} for key in keys)).expect(200)

    foreign = [f"{'az'[i % 2]}{i:08}/key" for i in range(size)]
    for i in range(2):
        write(foreign[i::3], FOREIGN_VALUE)
        write(OWN_KEYS[i::2], "first")
    # An import keeps a value in parts, however short it is.
    node.ask("POST", "/changes", json_lines([
        {"cmd": "Part", "upload": 1, "part": 0, "value_b64": "MQ=="},
        {"cmd": "Set", "key": OWN_KEYS[1],
         "parts": {"upload": 1, "count": 1, "part_bytes": 1, "size": 1}},
        {"cmd": "Set", "key": "mine/deleted", "value": ""}])).expect(200)
    old = node.revision()
    write(foreign[2::3], FOREIGN_VALUE)
    mark = node.ask("GET", "/changes?after=now").expect(200).lines()[-1]
    now = datetime.datetime.now(datetime.timezone.utc)
    time.sleep(0.002)  # times in the log are in milliseconds
    write(OWN_KEYS[:1] + foreign[:2], "second")
    node.ask("DELETE", "/keys/mine/deleted").expect(200, 204)
    # The stop seals the segment. Its key index is built after the next write.
    node.stop()
    put(node.serve(), "last", "1")
    node.stop()
    return {"old": old, "recent": mark["seq"], "store": mark["store"], "timeline": mark["timeline"],
            "time": urllib.parse.quote(now.isoformat(timespec="milliseconds")), "dir": node.dir,
            "key64": base64.urlsafe_b64encode(OWN_KEYS[0].encode()).decode().rstrip("=")}


def get(node, target, token, accept="*/*"):
    if "follow" in target or "event-stream" in accept:
        fields = {"Authorization": "Bearer " + token, "Accept": accept}
        with begin(node, "GET", target, fields) as connection:
            read_until(connection, b'"Mark"')
    else:
        node.ask("GET", target, headers={"Accept": accept}, token=token).expect(200)


def count_routes(node, owners, fields):
    def get_as_everybody(target, accept="*/*"):
        """The OWNERS also ask without `prefix`, so that their permissions alone select the keys."""
        get(node, target, ADMIN, accept)
        for token in owners:
            for variant in {target, re.sub("prefix=mine/(&|$)", "", target)}:
                get(node, variant, token, accept)

    for target in LEVEL_TARGETS:
        with node.count(target):
            node.send("HEAD", target.format(**fields)).receive().expect(200)
            get_as_everybody(target.format(**fields))
    with node.count("POST /multiget"):
        for token in ADMIN, *owners:
            node.ask("POST", "/multiget?include=value", json.dumps(OWN_KEYS),
                     token=token).expect(200)
    for accept, target in FORMATS.items():
        with node.count(f"{target} as {accept}"):
            get_as_everybody(target.format(**fields), accept)
    for target in LINEAR_TARGETS:
        with node.count(target):
            get(node, target.format(**fields), OWN_TOKEN)
    with node.count("routes without keys"):
        for target in OTHER_TARGETS:
            get(node, target, ADMIN)
    # The count for copying the large pages varies from run to run, by more than twice.
    node.site.ignore_functions("__memcpy", "__memmove", job="routes without keys")


def count_commands(node, fields):
    for command in COMMANDS:
        words = (*command.format(**fields).split(), "--server", node.admin_url)
        with node.count(command):
            if command in PREFIX_COMMANDS:
                node.site.count_command("client of " + command, *words)
            else:
                node.site.run(*words)


def count_reads(node, size):
    """NODE gets SIZE foreign keys."""
    site = node.site
    check_completeness(site)
    owners = allow_owners(site)
    fields = fill(node.serve(), size) | {"other": site.node("other").serve().admin_url}
    site.count_command(LOCAL_COMMAND, *LOCAL_COMMAND.format(**fields).split())
    node.count_start()
    assert "event=snapshot_used " in node.messages(), "the start has used no hint file"
    count_routes(node, owners, fields)
    count_commands(node, fields)


def count_lists_of_names(node, size):
    """The own values have SIZE bytes. NODE owns them, and another shard proxies to it."""
    site = node.site
    allow_owners(site)
    proxy = site.node("proxy").serve()
    keys = [key.encode() for key in OWN_KEYS] + [b"mine/two\nlines", b"mine/\xff"]
    proxy.move("mine/", node.serve())
    for key in keys:
        put(node, urllib.parse.quote(key), b"x" * size)
    node.stop()
    node.count_start()
    for server in node, proxy:
        command = ("list", "--server", server.url.replace("//", f"//x:{OWN_TOKEN}@"))
        with node.count(f"list of names at {server.name}"):
            expect_equal(site.run(*command).stdout, b"\n".join(keys) + b"\n")
            expect_equal(site.run(*command, "--json").stdout.count(b'"seq":'), len(keys))
            get(server, "/keys", OWN_TOKEN, "text/plain")
            get(server, "/keys?prefix=mine/&count&include=bytes", OWN_TOKEN)
