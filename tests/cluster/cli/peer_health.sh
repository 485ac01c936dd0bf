#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: machines that share a store say once which others are lost and back, and for which ones
# they wait if they are too few. One that was removed says so in its messages, in `cluster`, to
# probes and when it ends.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# says N EVENT: machine N says so, and only once.
says() {
	wait_for grep -q "event=$2" "$work/log$1" && [ "$(count "event=$2" "$work/log$1")" -eq 1 ]
}

start_all --peer-election-ms 1000
find_roles
lost=$host:707$other
stop KILL "$other"
for number in $leader $follower; do
	check "$number says who is lost" says "$number" "machine_lost address=$lost "
done
start_node "$other"
for number in $leader $follower; do
	check "$number says who is back" says "$number" "machine_back address=$lost\$"
done
check "they were a majority" [ "$(cat "$work"/log? | count waiting_for_majority)" -eq 0 ]

# Too few of them start.
for number in 1 2 3; do
	stop KILL "$number"
done
start_node 1
check "it says for which others it waits" \
	says 1 "waiting_for_majority missing=$host:7072,$host:7073 "
expect 1 health --server "$url_1"
assert_stderr "no leader; missing: $host:7072 $host:7073"
start_node 2
check "two are enough" wait_for are_ready 1
start_node 3

# One is removed.
check "three again" wait_for are_ready 3
check "one goes" wait_for change_members remove "$host:7073" --server "$url_1"
check "it says so" says 3 removed
expect 0 cluster --server "$url_3"
assert_stderr "$host:7073 was removed from the cluster"
check "also in the table" has out "^$host:7073 *removed "
expect 1 health --server "$url_3"
assert_stderr 'this node was removed'
curl -s -o "$work/body" -X PUT -d 1 "$url_3/keys/a"
check "no write" has body '"status":503'
check "for this reason" has body 'this node was removed'
stop TERM 3
check "and says it again" [ "$(count 'event=removed .*was removed from' "$work/log3")" -eq 2 ]
start_node 3
check "it says so again" says 3 removed
expect 0 cluster --server "$url_1"
check "the others are a cluster" [ "$(count "^$host" "$work/out")" -eq 2 ]
finish
