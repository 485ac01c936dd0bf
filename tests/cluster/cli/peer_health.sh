#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node logs once that a peer is lost or back, and which peers it needs for a quorum. A
# removed node reports its removal in its log, in `cluster`, to probes and at its shutdown.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# says N EVENT: node N logs EVENT exactly once.
says() {
	wait_for grep -q "event=$2" "$work/log$1" && [ "$(count "event=$2" "$work/log$1")" -eq 1 ]
}

start_all --peer-election-ms 1000
find_roles
lost=$host:707$other
stop KILL "$other"
for number in $leader $follower; do
	check "node $number logs the lost peer" says "$number" "machine_lost address=$lost "
done
start_node "$other"
for number in $leader $follower; do
	check "node $number logs the peer's return" says "$number" "machine_back address=$lost\$"
done
check "no node has logged a lost quorum" \
	[ "$(cat "$work"/log? | count waiting_for_majority)" -eq 0 ]

# Too few nodes start for a quorum.
for number in 1 2 3; do
	stop KILL "$number"
done
start_node 1
check "node 1 logs the peers that it waits for" \
	says 1 "waiting_for_majority missing=$host:7072,$host:7073 "
expect 1 health --server "$url_1"
assert_stderr "no leader; missing: $host:7072 $host:7073"
start_node 2
check "two nodes are a quorum" wait_for are_ready 1
start_node 3

# A node is removed.
check "node 3 is ready again" wait_for are_ready 3
check "cluster remove succeeds" wait_for change_members remove "$host:7073" --server "$url_1"
check "node 3 logs its removal" says 3 removed
expect 0 cluster --server "$url_3"
assert_stderr "$host:7073 was removed from the cluster"
check "the table shows node 3 as removed" has out "^$host:7073 *removed "
expect 1 health --server "$url_3"
assert_stderr 'this node was removed'
curl -s -o "$work/body" -X PUT -d 1 "$url_3/keys/a"
check "the removed node refuses a write" has body '"status":503'
check "the problem names the removal" has body 'this node was removed'
stop TERM 3
check "node 3 logs its removal again at shutdown" \
	[ "$(count 'event=removed .*was removed from' "$work/log3")" -eq 2 ]
start_node 3
check "node 3 logs its removal after a restart" says 3 removed
expect 0 cluster --server "$url_1"
check "the cluster has two members left" [ "$(count "^$host" "$work/out")" -eq 2 ]
finish
