#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the harness of the Python tests passes the cases of nodes_test.py.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
"$python" "$top/tests/tools/nodes_test.py" "${ARYAVARTH:-$PWD/aryavarth}"
