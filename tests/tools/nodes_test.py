# SPDX-License-Identifier: MIT
"""Promise: tests/lib/nodes.py fails a test for each failure that the test itself does not look at.
It never gives two nodes the same address.

    nodes_test.py PROGRAM"""
import contextlib
import os
import shlex
import sys
import threading
import unittest

from client import Request
from failures import expect_equal
from nodes import Site, next_address

PROGRAM = sys.argv.pop(1)


class Failures(unittest.TestCase):
    @contextlib.contextmanager
    def failing_site(self, pattern):
        with self.assertRaisesRegex(AssertionError, pattern):
            with Site(PROGRAM, has_tokens=False) as site:
                yield site

    def racy_program(self, site):
        script = ("#!/bin/sh\necho 'WARNING: ThreadSanitizer: data race' >&2\n"
                  f'exec {shlex.quote(site.program)} "$@"\n')
        path = site.save("racy", script.encode())
        os.chmod(path, 0o755)
        return path

    def test_a_server_that_dies_fails_the_test(self):
        with self.failing_site("node first has ended by itself") as site:
            process = site.node("first").serve().process
            process.kill()
            process.wait()

    def test_a_report_of_a_server_that_is_killed_fails_the_test(self):
        with self.failing_site("node first has a sanitizer's report") as site:
            node = site.node("first")
            node.program = self.racy_program(site)
            node.serve()

    def test_a_report_of_a_command_that_succeeds_fails_the_test(self):
        with self.failing_site("--version has a sanitizer's report") as site:
            site.run("--version", program=self.racy_program(site))

    def test_an_exception_in_a_thread_fails_the_test(self):
        with self.failing_site("a thread has failed.*expected 2, but found 1"):
            thread = threading.Thread(target=expect_equal, args=(1, 2))
            thread.start()
            thread.join()

    def test_a_response_that_is_not_described_fails_the_test(self):
        with self.failing_site("status 418 is not described") as site:
            site.node("first").checked(Request("GET", "/livez"), 418, [], b"")


class Addresses(unittest.TestCase):
    def test_ten_thousand_addresses_all_differ(self):
        self.assertEqual(len({next_address() for _ in range(10000)}), 10000)


unittest.main(buffer=True)
