# SPDX-License-Identifier: MIT
"""Runs the tests of what requests mean against every topology, with each kind of token.

    suite.py PROGRAM clusters|single [PART OF A TEST'S NAME]

It fails, too, if the API description has an operation or a parameter that no test sends."""
import sys
import unittest
import urllib.parse

import changes_test
import keys_test
import limits_test
import locks_test
import log_test
import multiget_test
import topologies
import updates_test
from case import USER, USER_LINE, Case
from nodes import DESCRIPTION, ONE_IN, Site

KINDS = (changes_test.Beginning, log_test.Log, log_test.Edges, keys_test.Keys, changes_test.Changes,
         locks_test.Locks, updates_test.Updates, updates_test.Limits, multiget_test.Multiget,
         multiget_test.Limits, limits_test.Limits)
# What the suite need not send, because it is about one node or about the topology itself.
NOT_ABOUT_KEYS = {
    "/", "/aryavarth.js", "/browse", "/cluster", "/compact", "/docs", "/healthz", "/livez",
    "/metrics", "/openapi.json", "/openapi.yaml", "/places", "/problems", "/problems/{slug}",
    "/readyz", "/stats", "/style.css", "/whoami", "move", "restoring"}
# These paths have the same handlers, so a parameter counts for both.
SAME_PATH = {"/keys-b64/{key64}": "/keys/{key}"}


def uses_of(method, path, names):
    """The operation, and each of the parameters NAMES. Those of GET count for HEAD."""
    common = f"{method.replace('HEAD', 'GET')} {SAME_PATH.get(path, path)}"
    return {f"{method} {path}"} | {f"{common}?{name}" for name in set(names) - NOT_ABOUT_KEYS}


def described_uses():
    uses = set()
    for path, method, item, operation in DESCRIPTION.operations():
        if path not in NOT_ABOUT_KEYS and method != "options":
            uses |= uses_of(method.upper(), path, (
                parameter["name"] for parameter in DESCRIPTION.parameters(item, operation)
                if parameter["in"] == "query"))
    return uses


def sent_uses():
    uses = set()
    for method, target in Case.sent:
        query = urllib.parse.parse_qs(target.partition("?")[2], keep_blank_values=True)
        uses |= uses_of(method, DESCRIPTION.place(method, target).name.partition(" ")[2], query)
    return uses


def cases(all_topologies, wanted):
    loader = unittest.TestLoader()
    for kind in KINDS:
        for first, topology in enumerate(all_topologies):
            for token in kind.tokens:
                names = [name for name in loader.getTestCaseNames(kind) if wanted in name]
                if token == USER:
                    # Each topology begins with another test, so that all tests get a JWT.
                    names = names[first % ONE_IN::ONE_IN] * topology.node.site.has_jwts
                yield from (kind(name, topology, token) for name in names)


def main(program, build, wanted=""):
    with Site(program) as site:
        site.set_tokens(USER_LINE * site.has_jwts + limits_test.token_lines(site.has_jwts)
                        + log_test.READER_LINE)
        all_topologies = topologies.start_all(site, build == "clusters")
        result = unittest.TextTestRunner().run(unittest.TestSuite(cases(all_topologies, wanted)))
        assert result.wasSuccessful() and result.testsRun > 0, "see above"
        missing = sorted(described_uses() - sent_uses())
        assert wanted or not missing, f"no test of the suite sends {missing}"
        for node in site.nodes:
            node.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
