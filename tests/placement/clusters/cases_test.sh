#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: with one node of each of three clusters dead, every key is served through every other
# node, and moves through round-robin balancers need no second run. ARYAVARTH_CASES names other
# cases of cases.py, or is `all`. They interrupt requests and commands by a move and a kill.
# Tier: tsan_soak
cases=${ARYAVARTH_CASES:-balancer dead_nodes}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }
can_share || { echo "skipped: this build has no clusters"; exit 77; }
# shellcheck disable=SC2086 # a list of words
check "the cases pass" python3 -B "$top/tests/placement/clusters/cases.py" "$aryavarth" \
	"$(own_host)" "$seed" ${cases#all}
finish
