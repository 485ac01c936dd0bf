#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: while a prefix moves to and fro between two servers, which are killed, and so is the
# command, no read goes back behind an acknowledged write or an earlier read, and no key gets lost.
# ARYAVARTH_MOVES says how many moves, ARYAVARTH_SEED sets the choices.
moves=${ARYAVARTH_MOVES:-4}
seed=${ARYAVARTH_SEED:-$$}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }
# An address of its own for each run, so that no other test has the ports.
host=127.$(($$ / 62500 % 250 + 1)).$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))
check "the servers keep their promises" \
	python3 "$top/tests/model/moves.py" "$aryavarth" "$host" "$moves" "$seed"
finish
