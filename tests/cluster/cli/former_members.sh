#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: more nodes come and go than a node can have peers at a time. Each former member gives
# back its threads and sockets, on the leader and on a follower.
# Tier: tsan
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# has_peers PID COUNT: the process has COUNT threads that send to peers, and COUNT that receive.
has_peers() {
	cat /proc/"$1"/task/*/comm >"$work/threads" 2>/dev/null
	[ "$(grep -c peer-out "$work/threads") $(grep -c peer-in "$work/threads")" = "$2 $2" ]
}

sockets() {
	find /proc/"$1"/fd -lname 'socket:*' 2>/dev/null | wc -l
}

has_no_more_sockets() {
	[ "$(sockets "$1")" -le "$2" ]
}

# visit ADDRESS: a read replica joins, reads through the leader, is removed, and is killed.
visit() {
	rm -rf "$work/store4"
	start 4 --peers "$peers,$1" --peer-address "$1"
	expect 0 cluster add "$1" --copy --server "$url1" --timeout-ms 20000
	check "$1 reads" wait_for ask 200 "$url4/keys/a"
	expect 0 cluster remove "$1" --server "$url1" --timeout-ms 20000
	stop KILL 4
	pids="$pid1 $pid2 $pid3"
}

start_steady
check "a value" ask 201 -X PUT -d 1 "$url1/keys/a"
sockets1=$(sockets "$pid1")
sockets2=$(sockets "$pid2")

for port in $(seq 7101 7131); do
	visit "$host:$port"
done
# An address that was forgotten comes back.
visit "$host:7101"

check "the leader has only its members" wait_for has_peers "$pid1" 2
check "and their sockets" wait_for has_no_more_sockets "$pid1" "$sockets1"
check "a follower has only its members" wait_for has_peers "$pid2" 2
check "and their sockets" wait_for has_no_more_sockets "$pid2" "$sockets2"

# Node 3 has node 2 in --peers. The follower has room for new members when it is the leader.
expect 0 cluster lead "$host:7073" --server "$url1" --timeout-ms 20000
expect 0 cluster remove "$host:7072" --server "$url1" --timeout-ms 20000
stop KILL 2
visit "$host:7132"
check "a former node of --peers has no thread" wait_for has_peers "$pid3" 1
finish
