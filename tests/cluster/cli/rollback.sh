#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a backup goes on at any node, also after compactions and elections. After the disks of
# all nodes are rolled back, it gets no increment, although the revision has caught up. Nor does
# it after `cluster recover` at a node that lagged. A node that was not rolled back stops, and keeps
# the lost writes. It takes no entry and no copy from the leader.
# Tier: tsan_soak
# shellcheck disable=SC2119 # start_all needs no arguments
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1

# put PREFIX COUNT
put() {
	for i in $(seq "$2"); do
		ask_retrying 201 -X PUT -d x "$url_1/keys/$1$i"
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
	start_node 2
	wait_for grep -q 'cluster_failed.*rolled back' log2 || { fail "node 2 goes on"; finish; }
	await_node_exit 2 3
	check "node 2 logs that it must be replaced" grep -q 'replace the node' log2
	check "node 2 keeps the lost write" grep -rq '"key":"gone1"' store2/logs
	! grep -rq '"key":"other' store2/logs || fail "node 2 has writes of both timelines"
}

start_all
put base 1
saves 1 1
stop_nodes
mkdir snapshot
cp -R store1 store2 store3 snapshot
start_all
put lost 3
catch_up
expect 0 compact --server "$url_2"
saves 2 1
saves 3 1

stop_nodes
rm -r store1 store2 store3
cp -R snapshot/* .
start_all
put new 12
saves 1 2
assert_stderr 'rolled back'
saves 2 2

stop_nodes
rm -r store1
mv snapshot/store1 .
expect 0 cluster recover store1
peers=$host:7071
start_node 1
put recovered 20
expect 3 backup --server "$url_1" backups
assert_stderr 'and not store'

# ---- A read replica that is not rolled back ----
peers=$peers,$host:7072
rm -r store2
start_node 2
expect 0 cluster add "$host:7072" --copy --server "$url_1" --timeout-ms 20000
stop TERM 1
cp -R store1 snapshot
start_node 1
put gone 1
check "the replica has the write" ask_retrying 200 "$url_2/keys/gone1"
stop TERM 2
mv store2 replica

# diverge: rolls node 1 back, and gives node 2 the lost write.
diverge() {
	stop TERM 1
	rm -rf store1 store2
	cp -R snapshot/store1 .
	cp -R replica store2
	start_node 1
}

# A sole voter leads at once. So its next term has the same number as in its lost life, and only
# the timeline tells the entries apart.
diverge
put other 5
replica_stops
expect 0 get --dir store2 gone1

# The replica has crashed before it recorded any entry of the lost term as committed.
diverge
rm -f store2/WATERMARK store2/SNAPSHOT
segment=$(grep -l '"key":"gone1"' store2/logs/*.log)
line=$(grep -n '"cmd":"Term"' "$segment" | tail -n 1 | cut -d : -f 1)
sed -i "$line,\${/\"cmd\":\"Mark\"/d}" "$segment"
put other 5
replica_stops

# After a second start, the terms differ.
diverge
check "node 1 is the leader" wait_for claims_leadership 1
stop TERM 1
start_node 1
put other 5
replica_stops

# The leader can offer only a copy of its store.
diverge
put other 5
ask_retrying 204 -X DELETE "$url_1/keys/other1"
expect 0 compact --full --server "$url_1"
replica_stops
finish
