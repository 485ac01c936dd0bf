#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node that was down needs no snapshot install, although its peers have compacted,
# restarted and changed the leader. When it has caught up, all nodes compact without a further
# write. A node that has a copy of the store gets the entries after that copy.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1

# overwrite WORD: writes 10 KB with WORD, and replaces that value.
overwrite() {
	printf '%s%010000d' "$1" 0 >value
	check "a long value is stored" ask_retrying 204 -T value "$url_1/keys/document"
	check "a short value replaces it" ask_retrying 204 -X PUT -d short "$url_1/keys/document"
}

# is_dropped WORD: no node has WORD in its log.
is_dropped() {
	! grep -qs "$1" store[123]/logs/*.log
}

start_steady --compact-stale-bytes 8k
check "the first value is stored" ask_retrying 201 -X PUT -d first "$url_1/keys/document"
overwrite replicated
catch_up
check "nothing is spared while all nodes follow" wait_for is_dropped replicated

stop KILL 3
overwrite missed
stop TERM 2
start_node 2 --compact-stale-bytes 8k
check "node 2 is back" wait_for has_value 2 document short
"$aryavarth" compact --server "$url_1" >compacted &
compaction=$!
expect 0 compact --server "$url_2"
check "the leader compacts" wait "$compaction"
check "the compaction spares the entries that node 3 lacks" grep -q missed store1/logs/*.log
transfer_leadership 2 "$url_1"

start_node 3 --compact-stale-bytes 8k
check "node 3 catches up" wait_for has_value 3 document short
grep -q too_far_behind log3 && fail "node 3 has needed a snapshot install"
check "all nodes compact by themselves" wait_for is_dropped missed

# The new leader never hears of node 3 before that has a copy, which is younger than the leader's
# compaction.
stop TERM 3
transfer_leadership 1 "$url_2"
overwrite copied
check "node 2 has the value" wait_for has_value 2 document short
expect 0 compact --full --server "$url_1"
expect 0 compact --full --server "$url_2"
stop TERM 2
rm -rf store3/{logs,history,WATERMARK,SNAPSHOT}
cp -a store2/logs store3/
start_node 2
check "a write follows the copy" ask_retrying 204 -X PUT -d later "$url_1/keys/document"
start_node 3
check "node 3 gets that write" wait_for has_value 3 document later
finish
