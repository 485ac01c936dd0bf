#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the linearizability checker of tests/cluster/run detects each kind of wrong response, and
# accepts every correct history.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python unittest
histories=$((${ARYAVARTH_ONE_IN:-1} > 15 ? 5000 : 20000))
"$python" "$top/tests/cluster/checker_test.py" $histories
"$python" "$top/tests/cluster/sums_test.py"
finish
