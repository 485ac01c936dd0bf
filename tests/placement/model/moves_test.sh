#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: while prefixes move between servers that are killed, and so is the command, no read goes
# back behind an acknowledged write or an earlier read, and no key gets lost, or is missing in a
# list or a stream. ARYAVARTH_MOVES says how often one moves to and fro, ARYAVARTH_CLUSTER_MOVES how
# many leave a cluster. ARYAVARTH_SEED sets the choices.
# Tier: tsan_soak
moves=${ARYAVARTH_MOVES-}
cluster_moves=${ARYAVARTH_CLUSTER_MOVES:-1}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
moves=${moves:-$((3 / one_in_few + 1))}

command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }
mover=$top/tests/placement/model/moves.py
check "single machines keep their promises" \
	python3 -B "$mover" "$aryavarth" "$host" machines "$moves" "$seed"
! has_cluster_support || check "and so does a cluster" \
	python3 -B "$mover" "$aryavarth" "$host" cluster "$cluster_moves" "$seed"
finish
