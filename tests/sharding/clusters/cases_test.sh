#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with one node of each of three clusters dead, every key is served through every other
# node, and moves through round-robin balancers need no second run. ARYAVARTH_CASES names other
# cases of cases.py, or is `all`. They interrupt requests and commands by a move and a kill.
# Tier: tsan
cases=${ARYAVARTH_CASES:-balancer dead_nodes}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

has_cluster_support || { echo "skipped: this build has no clusters"; exit 77; }
# shellcheck disable=SC2086 # a list of words
check "the cases pass" env ONE_IN="$one_in_few" \
	"$python" "$top/tests/sharding/clusters/cases.py" "$aryavarth" "$seed" ${cases#all}
finish
