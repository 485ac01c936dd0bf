#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: while prefixes move and the servers and the command are killed, no read is older than an
# acknowledged write or an earlier read. No key is lost, or missing from a list or a watch.
# ARYAVARTH_MOVES is the number of moves between single servers, and ARYAVARTH_CLUSTER_MOVES of
# those out of a cluster. ARYAVARTH_SEED sets the choices.
# Tier: tsan_soak
moves=${ARYAVARTH_MOVES-}
cluster_moves=${ARYAVARTH_CLUSTER_MOVES:-1}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
moves=${moves:-$((3 / one_in_few + 1))}

command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }
mover=$top/tests/placement/model/moves.py
check "moves between single servers stay consistent" \
	python3 -B "$mover" "$aryavarth" "$host" machines "$moves" "$seed"
! has_cluster_support || check "moves out of a cluster stay consistent" \
	python3 -B "$mover" "$aryavarth" "$host" cluster "$cluster_moves" "$seed"
finish
