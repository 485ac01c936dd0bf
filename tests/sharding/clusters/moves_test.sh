#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: prefixes move in all directions among three clusters whose leaders are killed, and the
# history stays linearizable. No list or watch has a key twice or lacks one, no old ETag matches,
# and the routes heal. ARYAVARTH_SHARD_MOVES is the least number of moves. ARYAVARTH_ROUTES has
# `balancer`, `relays` or both (moves.py). On a slow host, set TEST_ELECTION_MS_MIN.
# Tier: tsan_soak
moves=${ARYAVARTH_SHARD_MOVES-}
routes=${ARYAVARTH_ROUTES:-balancer}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
moves=${moves:-$((5 / one_in_few + 1))}

has_cluster_support || { echo "skipped: this build has no clusters"; exit 77; }
for naming in $routes; do
	check "moves keep their promises with the routes: $naming" "$python" \
		"$top/tests/sharding/clusters/moves.py" "$aryavarth" "$naming" "$moves" "$seed"
done
finish
