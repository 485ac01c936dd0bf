#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the machine that has data begins a cluster with it, and the others copy it. A machine
# that was away for too long copies it again. Whatever breaks off a copy, it is finished later, and
# it does not hold up the end of either machine.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# lists_equal N...: these machines have the keys and ETags of $work/list.
lists_equal() {
	for machine in "$@"; do
		ask_retrying 200 "$(url_of "$machine")/keys?limit=1000" &&
			cmp "$work/body" "$work/list" ||
			return 1
	done
}

# One machine alone, as before there was a cluster.
head -c 30000000 /dev/urandom >"$work/large"
serve --dir "$work/store2"
check "a large value" ask_retrying 201 -T "$work/large" "$server_url/keys/large"
check "a small one" ask_retrying 201 -X PUT -d 1 "$server_url/keys/a"
check "another one" ask_retrying 201 -X PUT -d 2 "$server_url/keys/b"
check "one is removed" ask_retrying 204 -X DELETE "$server_url/keys/b"
check "all keys" ask_retrying 200 "$server_url/keys?limit=1000"
cp "$work/body" "$work/list"
stop_server TERM

# It waits for the others, and ends if it is told to.
start_node 1
start_node 2
check "says for whom it waits" wait_for grep -q "address=$host:7073" "$work/log2"
stop TERM 1

# Somebody makes sure that the directory of the new one is empty. Then the one that copies has no
# room for all, and ends.
start_node 1
rm -r "$work/store1/"*
# shellcheck disable=SC3045 # bash and dash have it
ulimit -S -f 20000
start_node 3
# shellcheck disable=SC3045
ulimit -S -f unlimited
await_node_exit 3 3
for command in list verify; do
	expect 3 $command --dir "$work/store3"
	assert_stderr 'only a part of a store'
done

# It is killed at the beginning of the next attempt, most often before it has all.
check "the file that failed is gone" [ ! -e "$work/store3/logs/0.log" ]
start_node 3
check "a copy begins" wait_for test -s "$work/store3/logs/0.log"
stop KILL 3
start_node 3
check "the first ones are there" wait_for are_ready 1 2
check "the third one, too" wait_for are_ready 3
check "all have all" lists_equal 1 2 3

# Two go on. What the third one lacks is then gone from their logs.
stop TERM 3
for value in 1 2 3; do
	check "a new value" ask_retrying 204 -X PUT -d "$value" "$url_1/keys/a"
done
check "a key that comes" ask_retrying 201 -X PUT -d 1 "$url_1/keys/c"
check "and goes" ask_retrying 204 -X DELETE "$url_1/keys/c"
check "a compaction" ask_retrying 200 -X POST "$url_1/compact?full"
check "another one" ask_retrying 200 -X POST "$url_2/compact?full"
check "the last value" ask_retrying 201 -X PUT -d 4 "$url_1/keys/d"
check "all keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
start_node 3
check "the third one copies again" wait_for grep -q event=store_copied "$work/log3"
check "and is ready" wait_for are_ready 3
check "all have all again" lists_equal 1 2 3
check "the large value" ask_retrying 200 "$url_3/keys/large"
check "is whole" cmp "$work/body" "$work/large"

# The same, and nothing is written after the compactions.
stop TERM 3
check "a value that goes" ask_retrying 204 -X PUT -d 5 "$url_1/keys/d"
check "the last value" ask_retrying 204 -X PUT -d 6 "$url_1/keys/d"
check "a compaction" ask_retrying 200 -X POST "$url_1/compact?full"
check "another one" ask_retrying 200 -X POST "$url_2/compact?full"
check "all keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
start_node 3
check "the third one copies once more" wait_for grep -q event=store_copied "$work/log3"
check "and is ready again" wait_for are_ready 3
check "all have all in the end" lists_equal 1 2 3

# The machine that leads is lost before the third one has room for its copy. The third one has not
# even its own last record, because a compaction has dropped that.
check "the large value goes" ask_retrying 204 -X DELETE "$url_1/keys/large"
check "on the third one, too" ask_retrying 404 "$url_3/keys/large"
check "a compaction" ask_retrying 200 -X POST "$url_3/compact?full"
stop TERM 3
check "a value that goes" ask_retrying 204 -X PUT -d 7 "$url_1/keys/d"
check "the large one comes again" ask_retrying 201 -T "$work/large" "$url_1/keys/large"
check "the last value" ask_retrying 204 -X PUT -d 8 "$url_1/keys/d"
check "a compaction" ask_retrying 200 -X POST "$url_1/compact?full"
check "another one" ask_retrying 200 -X POST "$url_2/compact?full"
check "all keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
# shellcheck disable=SC3045 # bash and dash have it
ulimit -S -f 20000
start_node 3
# shellcheck disable=SC3045
ulimit -S -f unlimited
check "the third one has no room" wait_for grep -q event=waiting "$work/log3"
find_roles
stop KILL "$leader"
stop KILL 3
start_node 3
check "it copies without a leader" wait_for grep -q event=store_copied "$work/log3"
left=$((3 - leader))
check "the two are ready" wait_for are_ready "$left" 3
check "both have all" lists_equal "$left" 3
check "a write" ask_retrying 204 -X PUT -d 9 "$url_3/keys/d"
for machine in "$left" 3; do
	stop TERM "$machine"
done

# All others are lost before the next copy begins, because another process has the store then. What
# would be replaced is still there.
start_all
find_roles
check "the large value goes" ask_retrying 204 -X DELETE "$lead_url/keys/large"
check "a compaction" ask_retrying 200 -X POST "$follow_url/compact?full"
check "a value that all have" ask_retrying 204 -X PUT -d 10 "$lead_url/keys/d"
check "this one, too" ask_retrying 200 "$follow_url/keys/d"
stop TERM "$follower"
check "a value that goes" ask_retrying 204 -X PUT -d 11 "$lead_url/keys/d"
check "the large one comes again" ask_retrying 201 -T "$work/large" "$lead_url/keys/large"
check "the last value" ask_retrying 204 -X PUT -d 12 "$lead_url/keys/d"
check "all have it" ask_retrying 200 "$other_url/keys/d"
check "a compaction" ask_retrying 200 -X POST "$lead_url/compact?full"
check "another one" ask_retrying 200 -X POST "$other_url/compact?full"
signal STOP "$leader"
signal STOP "$other"
start_node "$follower"
check "its store is open" wait_for grep -q event=serving "$work/log$follower"
# A process that waited for the old file could wake only after the node has locked it again.
rm "$work/store$follower/LOCK"
flock -o "$work/store$follower/LOCK" sleep 60 &
holder=$!
check "a process has the lock" wait_for grep -q -e ": FLOCK .* $holder " /proc/locks
signal CONT "$leader"
signal CONT "$other"
check "it must copy again" wait_for grep -q event=too_far_behind "$work/log$follower"
cannot_copy() {
	grep event=copy_failed "$work/log$follower" | grep -q locked
}
check "and cannot" wait_for cannot_copy
stop KILL "$leader"
stop KILL "$other"
end_process TERM "$holder" 143
expect 0 cluster recover "$work/store$follower"

# Somebody forgot to stop that machine, and the others come back.
start_node "$leader"
start_node "$other"
check "it says why" wait_for grep -q "given to a new cluster" "$work/log$follower"
grep -q "given to a new cluster" "$work/log$follower" || signal KILL "$follower"
await_node_exit "$follower" 3
expect 0 get --dir "$work/store$follower" d
check "it has its last value" [ "$(cat "$work/out")" = 10 ]
finish
