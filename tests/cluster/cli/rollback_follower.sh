#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a follower whose disk was rolled back catches up without an election, and counts for the
# quorum again.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1

# put KEY: node 3 is down, so the write needs the acknowledgement of node 2.
put() {
	ask_retrying 201 -X PUT -d x "$url_1/keys/$1"
}

# roll_back KEY: node 2, which is stopped, starts from the snapshot, and gets KEY.
roll_back() {
	rm -r store2
	cp -R snapshot store2
	start_node 2
	wait_for grep -q event=store_copied log2 || { fail "node 2 is stuck"; finish; }
	check "node 2 has $1" wait_for has_value 2 "$1" x
}

start_steady
stop KILL 3
stop KILL 2
cp -R store2 snapshot
start_node 2
check "node 2 follows" wait_for grep -q event=leader log2
put first
grep -q too_far_behind log2 && fail "a restart has caused a snapshot install"
stop KILL 2
roll_back first

put second
stop KILL 2
check "a full compaction succeeds" ask_retrying 200 -X POST "$url_1/compact?full&consistency=stale"
roll_back second
put third
check "there was no election" [ "$(count event=leader log1)" -eq 1 ]
finish
