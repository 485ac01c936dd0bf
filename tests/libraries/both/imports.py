# SPDX-License-Identifier: MIT
"""Lets Python find the helpers of other tests: certificates, topologies and the checker."""
import sys

from preloads import TOP

sys.path += [str(TOP / "tests" / name) for name in ("ageing", "together", "cluster")]
