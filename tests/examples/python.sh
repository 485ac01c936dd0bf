#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the watch and the lock of examples/python keep what watch_lock_test.py says.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
# shellcheck source=tests/lib/own_host.sh
. "$top/tests/lib/own_host.sh"
need_python unittest
"$python" "$top/tests/examples/watch_lock_test.py" "${ARYAVARTH:-$PWD/aryavarth}" \
	"$(own_host):7301" python
