#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the log of a prefix, its diff and the undo of its deleted keys are exact, or say that
# they are partial, and say so only with a cause. That holds under transactions, expiry, large
# values, compactions and kills, on a follower and a read replica, and with a token for a prefix.
# ARYAVARTH_SEED sets the choices, ARYAVARTH_WORLDS how many rounds there are.
#
# A model has every change, and knows which compactions may have dropped some. A failure prints the
# seed and the last steps.
# Tier: tsan_soak
seed=${ARYAVARTH_SEED:-$$}
rounds=${ARYAVARTH_WORLDS:-2}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

build=single
! has_cluster_support || build=clusters
detect_jwts
check "the history is what the model says" \
	"$python" "$top/tests/together/history_test.py" "$aryavarth" $build "$seed" "$rounds"
finish
