#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after the loss of a node, a disk, a shard or everything, the manual's commands bring
# three shards back, even if they are killed and repeated. Clients that stay connected read nothing
# wrong, and lose only the writes of a lost shard since its last backup. `restore --merge` leaves
# held locks alone. ARYAVARTH_DRILLS is the number of rounds (drill.py).
# Tier: tsan
rounds=${ARYAVARTH_DRILLS:-1}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

has_cluster_support || { echo "skipped: this build has no clusters"; exit 77; }
check "the drill passes" "$python" "$top/tests/sharding/clusters/drill.py" "$aryavarth" \
	"$rounds" "$seed"
finish
