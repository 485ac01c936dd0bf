#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: however often a value is read, no reply is stale or meant for another token or origin.
# That holds under writes, expiry, compaction, new tokens and origins, and failovers.
# ARYAVARTH_SEED sets the choices, ARYAVARTH_WORLDS how many rounds there are.
#
# hot_test.py compares GETs, multi-gets and lists with a model. A failure prints the seed and the
# last steps. Moves, undos and restores of cached values are in random_test.sh.
# Tier: tsan
seed=${ARYAVARTH_SEED:-$$}
rounds=${ARYAVARTH_WORLDS:-1}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

build=single
! has_cluster_support || build=clusters
detect_jwts
check "hot values are what the model says" \
	"$python" "$top/tests/together/hot_test.py" "$aryavarth" $build "$seed" "$rounds"
finish
