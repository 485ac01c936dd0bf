#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the programs of examples/python pass the cases of programs_test.py.
# With the argument `node`, it tries those of examples/node.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema httpx
PYTHONPATH+=:$top/clients/python
"$python" "$top/tests/examples/programs_test.py" "${ARYAVARTH:-$PWD/aryavarth}" "${1:-python}"
