# SPDX-License-Identifier: MIT
"""Promise: the change feed hides old values from readers; see old_secrets_test.sh.

    old_secrets_test.py PROGRAM"""
import base64
import json
import sys

from nodes import ADMIN, Node, Site, token_line

READER, MIXED = "reader", "mixed"
LARGE = b"large-secret" * 100000


def read_events(node: Node, target: str, headers: dict[str, str], token: str) -> list[dict]:
    """The Server-Sent Events up to the first Mark."""
    watch = node.send("GET", target, None, {"Accept": "text/event-stream", **headers}, token)
    events = []
    for line in watch.getresponse():
        events += [json.loads(line[5:])] if line.startswith(b"data:") else []
        if events and events[-1]["cmd"] == "Mark":
            break
    watch.close()
    return events


def resume(node: Node, after: int, token: str) -> dict[str, list[dict]]:
    """The lines that each kind of request gets."""
    target = "/changes?prefix=app/"
    return {
        "lines": node.ask("GET", f"{target}&after={after}", token=token).expect(200).lines(),
        "long poll": node.ask("GET", f"{target}&after={after}", None, {"Prefer": "wait=1"},
                              token).expect(200).lines(),
        "header": read_events(node, target, {"Last-Event-ID": str(after)}, token),
        "parameter": read_events(node, f"{target}&lastEventId={after}", {}, token),
    }


def values(lines: list[dict]) -> list[str]:
    return [line["value"] for line in lines if "value" in line]


def has_large(lines: list[dict]) -> bool:
    return any(b"large-secret" in base64.b64decode(line.get("value_b64", "")) for line in lines)


def check(node: Node, first: int, recent: int) -> None:
    for token, expected in ((READER, ["own-2", "db-2", "new-2"]),
                            (MIXED, ["own-1", "own-2", "db-2", "new-2"]),
                            (ADMIN, ["own-1", "own-2", "db-1", "gone", "db-2", "new-1", "new-2"])):
        for kind, lines in resume(node, first, token).items():
            assert values(lines) == expected, (node.name, token, kind, values(lines))
            assert [line["key"] for line in lines if line["cmd"] == "Rm"] == \
                ["app/root", "app/large"], (node.name, token, kind)
            assert not has_large(lines), (node.name, token, kind)
    for after in range(first, recent):
        got = values(node.ask("GET", f"/changes?prefix=app/&after={after}", token=READER).lines())
        assert not {"own-1", "db-1", "gone"} & set(got), (node.name, after, got)
    for kind, lines in resume(node, recent, READER).items():
        assert values(lines) == ["new-1", "new-2"], (node.name, kind, values(lines))


with Site(sys.argv[1]) as site:
    site.control_clock()
    site.set_tokens(token_line(READER, "read", "app/") + token_line(MIXED, "read", "app/") +
                    token_line(MIXED, "write", "app/own/"))
    proxy, owner = site.node("proxy").serve(), site.node("owner").serve()
    proxy.ask("PUT", "/keys/app/first", b"\xff").expect(201)
    proxy.move("app/", owner)
    first = owner.ask("PUT", "/keys/app/first", b"\xfe").revision()
    for key, value in (("own/key", "own-1"), ("own/key", "own-2"), ("db", "db-1"),
                       ("root", "gone"), ("large", LARGE), ("db", "db-2"), ("root", None),
                       ("large", None)):
        owner.ask("PUT" if value else "DELETE", "/keys/app/" + key, value).expect(201, 204)
    recent = owner.revision()
    site.step_clock(400 * 86400)
    for value in "new-1", "new-2":
        owner.ask("PUT", "/keys/app/new", value).expect(201, 204)
    for node in owner, proxy:
        check(node, first, recent)
