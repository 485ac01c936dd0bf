#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: writes, batches, TTLs, large values, locks, undo, compaction, backup and restore, moves,
# kills and clock steps do together what a model says, and users with JWTs or tokens for some
# prefixes can neither disturb that, nor learn or change each other's keys, nor pass a quota.
# ARYAVARTH_SEED sets the choices, ARYAVARTH_WORLDS how many rounds there are.
# ARYAVARTH_ONE_IN lets the users send fewer requests.
#
# The steps run on three stores. The users send whatever the API description allows, also in a
# cluster and during moves. leaks.py searches each response for the secrets of others. A failure
# prints the seed and the last steps.
# Tier: tsan
seed=${ARYAVARTH_SEED:-$$}
rounds=${ARYAVARTH_WORLDS-}
one_in=${ARYAVARTH_ONE_IN:-1}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
rounds=${rounds:-$((2 / one_in_few + 1))}

build=single
! has_cluster_support || build=clusters
detect_jwts
check "the stores do what the model says" env ONE_IN="$one_in" \
	"$python" "$top/tests/together/random_test.py" "$aryavarth" $build "$seed" "$rounds"
finish
