#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `backup` runs again and again under writes, is killed at random, and the server loses its
# disk in between. Each `restore` gives the store at one moment, and no good backup is ever replaced
# by a bad one. ARYAVARTH_SEED sets the choices, ARYAVARTH_ROUNDS how many steps there are.
# Tier: tsan_soak
seed=${ARYAVARTH_SEED:-$$}
rounds=${ARYAVARTH_ROUNDS:-$((8 / ${ARYAVARTH_ONE_IN:-1} + 4))}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

strace -o "$work/trace" true 2>/dev/null || { echo "skipped: strace does not work"; exit 77; }
cd "$work" || exit 1
check "each restore gives a point-in-time state" \
	"$python" "$top/tests/cli/backup/random_backups.py" "$aryavarth" "$seed" "$rounds"
finish
