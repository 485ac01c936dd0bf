#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the node that has data bootstraps the cluster, and the others get it by a snapshot
# install. So does a node that was down for too long. An interrupted install is finished later, and
# delays the shutdown of neither node.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# lists_equal N...: these nodes have the keys and ETags of $work/list.
lists_equal() {
	for node in "$@"; do
		ask_retrying 200 "$(url_of "$node")/keys?limit=1000"
		cmp "$work/body" "$work/list" || return 1
	done
}

# The limits of file size below need one large segment, whatever the file system.
export ARYAVARTH_ROTATE_BYTES=1GiB

# A single server, before there is a cluster.
head -c 30000000 /dev/urandom >"$work/large"
serve --dir "$work/store2"
check "a large value is stored" ask_retrying 201 -T "$work/large" "$server_url/keys/large"
check "key a is stored" ask_retrying 201 -X PUT -d 1 "$server_url/keys/a"
check "key b is stored" ask_retrying 201 -X PUT -d 2 "$server_url/keys/b"
check "key b is deleted" ask_retrying 204 -X DELETE "$server_url/keys/b"
check "the server lists its keys" ask_retrying 200 "$server_url/keys?limit=1000"
cp "$work/body" "$work/list"
stop_server TERM

# Node 2 waits for its peers, and can be stopped meanwhile.
start_node 1
start_node 2
check "node 2 logs the peer that it waits for" wait_for grep -q "address=$host:7073" "$work/log2"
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
check "the incomplete segment is removed" [ ! -e "$work/store3/logs/0.log" ]
start_node 3
check "the snapshot install begins" wait_for test -s "$work/store3/logs/0.log"
stop KILL 3
start_node 3
check "nodes 1 and 2 are ready" wait_for are_ready 1 2
check "node 3 is ready" wait_for are_ready 3
check "all nodes list the same keys" lists_equal 1 2 3

# Nodes 1 and 2 compact away the entries that node 3 lacks.
stop TERM 3
for value in 1 2 3; do
	check "key a is overwritten" ask_retrying 204 -X PUT -d "$value" "$url_1/keys/a"
done
check "key c is stored" ask_retrying 201 -X PUT -d 1 "$url_1/keys/c"
check "key c is deleted" ask_retrying 204 -X DELETE "$url_1/keys/c"
check "node 1 compacts" ask_retrying 200 -X POST "$url_1/compact?full"
check "node 2 compacts" ask_retrying 200 -X POST "$url_2/compact?full"
check "key d is stored" ask_retrying 201 -X PUT -d 4 "$url_1/keys/d"
check "node 1 lists its keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
start_node 3
check "node 3 installs a second snapshot" wait_for grep -q event=store_copied "$work/log3"
check "node 3 is ready after the second install" wait_for are_ready 3
check "the lists agree after the second install" lists_equal 1 2 3
check "node 3 serves the large value" ask_retrying 200 "$url_3/keys/large"
check "the large value is intact" cmp "$work/body" "$work/large"

# The same, and nothing is written after the compactions.
stop TERM 3
check "key d is set to 5" ask_retrying 204 -X PUT -d 5 "$url_1/keys/d"
check "key d is set to 6" ask_retrying 204 -X PUT -d 6 "$url_1/keys/d"
check "node 1 compacts" ask_retrying 200 -X POST "$url_1/compact?full"
check "node 2 compacts" ask_retrying 200 -X POST "$url_2/compact?full"
check "node 1 lists its keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
start_node 3
check "node 3 installs a third snapshot" wait_for grep -q event=store_copied "$work/log3"
check "node 3 is ready after the third install" wait_for are_ready 3
check "the lists agree after the third install" lists_equal 1 2 3

# The leader dies before node 3 has room for the snapshot. Node 3 lacks even its own last record,
# which a compaction has dropped.
check "the large value is deleted" ask_retrying 204 -X DELETE "$url_1/keys/large"
check "node 3 has the delete" ask_retrying 404 "$url_3/keys/large"
check "node 3 compacts" ask_retrying 200 -X POST "$url_3/compact?full"
stop TERM 3
check "key d is set to 7" ask_retrying 204 -X PUT -d 7 "$url_1/keys/d"
check "the large value is stored again" ask_retrying 201 -T "$work/large" "$url_1/keys/large"
check "key d is set to 8" ask_retrying 204 -X PUT -d 8 "$url_1/keys/d"
check "node 1 compacts" ask_retrying 200 -X POST "$url_1/compact?full"
check "node 2 compacts" ask_retrying 200 -X POST "$url_2/compact?full"
check "node 1 lists its keys" ask_retrying 200 "$url_1/keys?limit=1000"
cp "$work/body" "$work/list"
# shellcheck disable=SC3045 # bash and dash have it
ulimit -S -f 20000
start_node 3
# shellcheck disable=SC3045
ulimit -S -f unlimited
check "node 3 waits for disk space" wait_for grep -q event=waiting "$work/log3"
find_roles
stop KILL "$leader"
stop KILL 3
start_node 3
check "node 3 installs a snapshot without a leader" wait_for grep -q event=store_copied "$work/log3"
left=$((3 - leader))
check "both survivors are ready" wait_for are_ready "$left" 3
check "both survivors list all keys" lists_equal "$left" 3
check "the survivors accept a write" ask_retrying 204 -X PUT -d 9 "$url_3/keys/d"
for node in "$left" 3; do
	stop TERM "$node"
done

# Another process locks the store and delays the install until all peers are dead. The follower must
# still have its old data.
start_all
find_roles
check "the large value is deleted" ask_retrying 204 -X DELETE "$lead_url/keys/large"
check "the follower compacts" ask_retrying 200 -X POST "$follow_url/compact?full"
check "key d is set to 10" ask_retrying 204 -X PUT -d 10 "$lead_url/keys/d"
check "the follower has key d" ask_retrying 200 "$follow_url/keys/d"
stop TERM "$follower"
check "key d is set to 11" ask_retrying 204 -X PUT -d 11 "$lead_url/keys/d"
check "the large value is stored again" ask_retrying 201 -T "$work/large" "$lead_url/keys/large"
check "key d is set to 12" ask_retrying 204 -X PUT -d 12 "$lead_url/keys/d"
check "the other follower has key d" ask_retrying 200 "$other_url/keys/d"
check "the leader compacts" ask_retrying 200 -X POST "$lead_url/compact?full"
check "the other follower compacts" ask_retrying 200 -X POST "$other_url/compact?full"
signal STOP "$leader"
signal STOP "$other"
start_node "$follower"
check "the follower opens its store" wait_for grep -q event=serving "$work/log$follower"
# A process that waited for the old file could wake only after the node has locked it again.
rm "$work/store$follower/LOCK"
flock -o "$work/store$follower/LOCK" sleep 60 &
holder=$!
check "a process has the lock" wait_for grep -q -e ": FLOCK .* $holder " /proc/locks
signal CONT "$leader"
signal CONT "$other"
check "the follower needs a snapshot" wait_for grep -q event=too_far_behind "$work/log$follower"
cannot_copy() {
	grep event=copy_failed "$work/log$follower" | grep -q locked
}
check "the follower cannot install the snapshot" wait_for cannot_copy
stop KILL "$leader"
stop KILL "$other"
end_process TERM "$holder" 143
expect 0 cluster recover "$work/store$follower"

# Somebody forgot to stop that node, and the others come back.
start_node "$leader"
start_node "$other"
check "the follower logs that its store has a new cluster" \
	wait_for grep -q "given to a new cluster" "$work/log$follower"
grep -q "given to a new cluster" "$work/log$follower" || signal KILL "$follower"
await_node_exit "$follower" 3
expect 0 get --dir "$work/store$follower" d
check "the follower's directory keeps its last value" [ "$(cat "$work/out")" = 10 ]
finish
