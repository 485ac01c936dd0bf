# SPDX-License-Identifier: MIT
"""Lets this folder's programs import the harness, and the clients and checkers of tests/cluster."""
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / name) for name in ("lib", "contract", "cluster")]
