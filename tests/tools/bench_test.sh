#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/bench waits for a busy cluster, but not for the heartbeats of an idle one. If it
# gives up, it says why, and shows the logs of the nodes.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
cp "$top/tests/bench/lib/processes.sh" .
# run PERCENT: waits for three nodes that together use so much of a processor, in simulated time.
cat >run <<'END'
set -euo pipefail
. ./processes.sh
unset SECONDS
SECONDS=0 work=. percent=$1
served_by[cluster]='1 2 3'
sleep() { SECONDS=$((SECONDS + 1)); }
cpu_us() { echo $((SECONDS * percent * 10000)); }
await_idle cluster 1000
END
touch cluster{1,2,3}.{out,err}
echo compacting >cluster2.err

check "heartbeats count as idle" bash run 9
! bash run 11 2>said || fail "a busy cluster counts as idle"
check "the last line says why" [ "$(tail -n 1 said)" = 'run: FAILED: cluster does not become idle' ]
check "the log of a node is shown" grep -q compacting said
finish
