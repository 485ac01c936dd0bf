#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a backup goes on at any node, also after compactions and elections. After the disks of
# all nodes are rolled back, it gets no increment, although the revision has caught up. Nor does
# it after `cluster recover` at a node that lagged. A node that was not rolled back stops, and keeps
# the lost writes.
# Tier: tsan
# shellcheck disable=SC2119 # start_all needs no arguments
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1

# put PREFIX COUNT
put() {
	for i in $(seq "$2"); do
		ask 201 -X PUT -d x "$url1/keys/$1$i" || fail "put $1$i"
	done
}

# saves NODE COUNT: a backup succeeds, and the folder then has COUNT files.
saves() {
	count=$2
	expect 0 backup --server "$(url_of "$1")" backups
	set -- backups/backup-*.jsonl
	[ $# -eq "$count" ] || fail "$# backups instead of $count"
}

stop_nodes() {
	for node in 1 2 3; do
		stop KILL "$node"
	done
}

# replica_stops: node 2 notices that it has other entries than the leader.
replica_stops() {
	start 2
	wait_for grep -q 'cluster_failed.*rolled back' log2 || { fail "node 2 goes on"; finish; }
	await_end 2
	check "node 2 exits with 3, not with $status" [ "$status" -eq 3 ]
	check "it says what to do" grep -q 'replace the node' log2
	expect 0 get --dir store2 gone1
}

start_all
put base 1
saves 1 1
stop_nodes
mkdir snapshot
cp -R store1 store2 store3 snapshot
start_all
put lost 3
expect 0 compact --server "$url2"
saves 2 1
saves 3 1

stop_nodes
rm -r store1 store2 store3
cp -R snapshot/* .
start_all
put new 12
saves 1 2
complained 'rolled back'
saves 2 2

stop_nodes
rm -r store1
mv snapshot/store1 .
expect 0 cluster recover store1
peers=$host:7071
start 1
put recovered 20
expect 3 backup --server "$url1" backups
complained 'and not store'

# ---- A read replica that is not rolled back ----
peers=$peers,$host:7072
rm -r store2
start 2
expect 0 cluster add "$host:7072" --copy --server "$url1" --timeout-ms 20000
stop TERM 1
cp -R store1 snapshot
start 1
put gone 1
ask 200 "$url2/keys/gone1" || fail "the replica has the write"
stop TERM 2

# A sole voter leads at once. So its next term has the same number as in its lost life, and only
# the timeline tells the entries apart. After a second start, the terms differ.
for starts in 1 2; do
	stop TERM 1
	rm -r store1
	cp -R snapshot/store1 .
	start 1
	if [ $starts = 2 ]; then
		check "node 1 leads" wait_for knows_leader 1
		stop TERM 1
		start 1
	fi
	put other 5
	replica_stops
done
finish
