# SPDX-License-Identifier: MIT
"""Runs the tests of requests and commands that span shards.

    shards.py PROGRAM [PART OF A TEST'S NAME]"""
import sys
import unittest

import shards_commands
import shards_history
import shards_requests
from nodes import Site
from sharded import Sharded


def main(program, wanted=""):
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{wanted}*"]
    with Site(program) as Sharded.site:
        result = unittest.TextTestRunner().run(unittest.TestSuite(
            map(loader.loadTestsFromModule, (shards_requests, shards_commands, shards_history))))
        assert result.wasSuccessful() and result.testsRun > 0, "see above"


if __name__ == "__main__":
    main(*sys.argv[1:])
