# SPDX-License-Identifier: MIT
"""Lets the programs of this folder import the nodes, clients and checkers of other tests."""
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "cluster"), str(TESTS / "placement" / "model")]
