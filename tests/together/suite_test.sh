#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a request means the same to one node, a follower, a read replica, a store that proxies it
# and a restored store, also with a token for one prefix or a JWT. case.py has the differences.
# ARYAVARTH_ONLY=TEXT runs only the tests that have TEXT in their names. With the JWT, one test in
# ARYAVARTH_ONE_IN runs in each topology.
# Tier: tsan_soak
only=${ARYAVARTH_ONLY-}
one_in=${ARYAVARTH_ONE_IN:-1}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

build=single
! has_cluster_support || build=clusters
detect_jwts
check "every topology gives the same responses" env ONE_IN="$one_in" \
	"$python" "$top/tests/together/suite.py" "$aryavarth" $build "$only"
finish
