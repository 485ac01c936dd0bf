#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: nodes join a running cluster, leave it, and replace others, also one that has lost its
# disk. If the quorum is lost for good, a survivor starts a new cluster.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

url_4=
url_5=
url_7=
start_steady
check "a value is stored" ask_retrying 201 -X PUT -d 1 "$url_2/keys/old"

# is_role N ROLE: member N has it, as node 1 knows.
is_role() {
	"$aryavarth" cluster --server "$url_1" >"$work/table" 2>/dev/null &&
		grep -q "^$host:707$1 *$2 " "$work/table"
}
votes() {
	is_role "$1" follower || is_role "$1" leader
}
is_gone() {
	"$aryavarth" cluster --server "$url_1" >"$work/table" 2>/dev/null &&
		! grep -q "^$host:707$1 " "$work/table"
}

# A new process takes the place of an old one.
mv "$work/log2" "$work/old_log"
# shellcheck disable=SC2154 # start has set it
(wait_for grep -q 'event=waiting ' "$work/log2" && kill "$pid_2") &
stopper=$!
start_node 2 --wait-lock 60s
check "the new process waits for the old one" wait "$stopper"
check "the new process has the data" wait_for ask_retrying 200 "$url_2/keys/old"

# hold N: the store of node N cannot be opened until $holder has ended.
hold() {
	(flock 9 && exec tail -f /dev/null) 9>>"$work/store$1/LOCK" &
	holder=$!
	check "the store is held" wait_for is_held "$1"
}
is_held() {
	! flock -n "$work/store$1/LOCK" true
}

# A node that is still opening its store does not count for the quorum.
stop TERM 2
hold 2
start_node 2 --wait-lock 60s
expect 3 cluster remove "$host:7073" --server "$url_1" --timeout-ms 20000
assert_stderr "too few voters"
kill "$holder"
check "node 2 serves once its store is unlocked" wait_for ask_retrying 200 "$url_2/keys/old"

# Nodes join.
expect 3 cluster add "$host:7074" --server "$url_1" --timeout-ms 20000
assert_stderr "$host:7074 does not answer"
peers=$peers,$host:7074
start_node 4
check "cluster add succeeds" wait_for change_members add "$host:7074" --server "$url_2"
check "node 4 votes when it has caught up" wait_for votes 4
check "node 4 has the data" wait_for ask_retrying 200 "$url_4/keys/old"
check "node 4 accepts writes" ask_retrying 201 -X PUT -d 1 "$url_4/keys/new"
expect 3 cluster add "$host:7074" --server "$url_1" --timeout-ms 20000
assert_stderr "is a member already"
cp -r "$work/store4" "$work/store6"
hold 6
peers=$peers,$host:7076
start_node 6 --wait-lock 60s
peers=${peers%,*}
expect 3 cluster add "$host:7076" --server "$url_1" --timeout-ms 20000
assert_stderr "$host:7076 has a copy of the directory of $host:7074"
stop KILL 6
kill "$holder"

# A node of another cluster cannot join.
members=$peers
peers=$host:7077
start_node 7
check "node 7 forms its own cluster" wait_for ask_retrying 201 -X PUT -d 1 "$url_7/keys/own"
stop TERM 7
peers=$members,$host:7077
start_node 7
peers=$members
expect 3 cluster add "$host:7077" --server "$url_1" --timeout-ms 20000
assert_stderr "$host:7077 .*\(another cluster\|an empty directory\)"
expect 3 cluster replace "$host:7073" "$host:7073" --server "$url_1" --timeout-ms 20000
assert_stderr "nothing to replace"
stop KILL 7

# A replaced node leaves once its successor has the data. As the leader, it first transfers the
# leadership.
expect 0 cluster lead "$host:7073" --server "$url_1" --timeout-ms 20000
peers=$peers,$host:7075
start_node 5
check "cluster replace succeeds" \
	wait_for change_members replace "$host:7073" "$host:7075" --server "$url_1"
check "node 5 votes" wait_for votes 5
check "node 3 leaves the cluster" wait_for is_gone 3
expect 0 cluster lead "$host:7071" --server "$url_1" --timeout-ms 20000
expect 3 cluster remove "$host:7073" --server "$url_1" --timeout-ms 20000
assert_stderr "$host:7073 is not a member"
expect 0 cluster remove "$host:7074" --server "$url_4" --timeout-ms 20000
check "node 4 leaves the cluster" wait_for is_gone 4
stop KILL 3
stop KILL 4

# A node loses its disk.
expect 3 cluster replace "$host:7075" "$host:7075" --server "$url_1" --timeout-ms 20000
assert_stderr "is running and has its data"
stop KILL 5
is_silent() {
	"$aryavarth" cluster replace "$host:7075" "$host:7075" --server "$url_1" \
		--timeout-ms 20000 2>&1 | grep -q "$host:7075 does not answer"
}
check "node 5 does not answer" wait_for is_silent
expect 0 cluster --server "$url_1"
check "node 5 is still a member" grep -q "^$host:7075 " "$work/out"
rm -r "$work/store5"
start_node 5
check "the wiped node logs the command to run" \
	wait_for grep -q "cluster replace $host:7075 $host:7075" "$work/log5"
curl -s "$url_5/keys/new" >"$work/body"
check "the wiped node tells clients what it waits for" \
	has body "/problems/starting.*waits for .*'replace'"
check "the wiped node replaces itself" \
	wait_for change_members replace "$host:7075" "$host:7075" --server "$url_1"
check "node 5 votes again" wait_for votes 5
check "node 5 has the data again" wait_for ask_retrying 200 "$url_5/keys/new"

# Only one node survives.
stop KILL 1
stop KILL 2
stop KILL 5
expect 0 cluster recover "$work/store2"
check "cluster recover prints the last revision" \
	grep -q 'has all writes up to seq [1-9]' "$work/out"
check "cluster recover warns about moves" grep -q "older than a move.*aryavarth places" "$work/out"
rm -r "$work/store1"
peers=$host:7071,$host:7072
# A new cluster of two needs an election. Only node 2 can start one.
start_node 1
election_ms=
start_node 2
check "the recovered cluster has the data" wait_for ask_retrying 200 "$url_1/keys/new"
check "the recovered cluster accepts writes" wait_for curl -s -f -X PUT -d 1 "$url_1/keys/newer"
expect 0 cluster remove "$host:7071" --server "$url_1" --timeout-ms 20000
check "the last node accepts writes alone" ask_retrying 204 -X PUT -d 2 "$url_2/keys/newer"
finish
