#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node that waits for its cluster loses nothing that was written to its directory
# meanwhile, and the cluster continues its backups. A node that was down follows a leader that has
# joined since.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# Node 3 of a new cluster stops before the bootstrap, and then gets data. Its peers must wait for
# it.
start_node 1
start_node 3
stop TERM 3
is_away() {
	"$aryavarth" cluster --server "$url_1" 2>/dev/null | grep -q "^$host:7073 .* no\$"
}
check "node 3 is disconnected" wait_for is_away
start_node 2
check "node 2 waits for node 3" wait_for grep -q "address=$host:7073" "$work/log2"
expect 0 set --dir "$work/store3" own 1
expect 0 export --changes --dir "$work/store3"
backup=$(tail -n 1 "$work/out" |
	jq -r '"after=\(.seq)&store=\(.store)&timeline=\(.timeline)"')
start_node 3
check "the cluster starts with the data of node 3" wait_for has_value 1 own 1
for node in 1 2 3; do
	check "node $node continues the backup of node 3" ask_retrying 200 \
		"$(url_of "$node")/changes?$backup"
done
for node in 1 2 3; do
	stop KILL "$node"
	rm -r "$work/store$node"
done

start_node 1
start_node 2
check "node 2 waits for node 3" wait_for grep -q "address=$host:7073" "$work/log2"
expect 0 set --dir "$work/store2" own 1
start_node 3
check "node 2 logs that joining would lose data" \
	wait_for grep -q 'has received data since' "$work/log2"
await_node_exit 2 3
expect 0 get --dir "$work/store2" own
assert_stdout 1
rm -r "$work/store2/logs"
start_node 2
check "node 2 joins and accepts a write" wait_for curl -s -f -X PUT -d 1 "$url_2/keys/a"

# The disk with the logs is missing. Nobody but a person can know whether it comes back.
stop TERM 2
mv "$work/store2/logs" "$work/logs"
cp "$work/store2/NODE" "$work/node"
start_node 2
await_node_exit 2 3
check "node 2 logs that its segments are missing" grep -q 'put the segments back' "$work/log2"
check "node 2 keeps its NODE file" cmp "$work/node" "$work/store2/NODE"
rm -r "$work/store2/logs"
mv "$work/logs" "$work/store2/logs"
start_node 2
check "node 2 serves once the segments are back" wait_for curl -s -f -X PUT -d 1 "$url_2/keys/a"

# Node 4 replaces node 1 while node 3 is down.
url_4=
old_peers=$peers
stop TERM 3
peers=$peers,$host:7074
start_node 4
check "cluster replace succeeds" \
	wait_for change_members replace "$host:7071" "$host:7074" --server "$url_2"
is_gone() {
	"$aryavarth" cluster --server "$url_2" >"$work/table" 2>/dev/null &&
		! grep -q "^$host:7071 " "$work/table"
}
check "the replaced node leaves the cluster" wait_for is_gone
stop TERM 1
transfer_leadership 4 "$url_4"
check "node 4 logs its leadership" wait_for grep -q "event=leader .*this=true" "$work/log4"
check "node 4 accepts a write" wait_for ask_retrying 204 -X PUT -d 2 "$url_4/keys/a"
peers=$old_peers
start_node 3
check "node 3 catches up from the new leader" wait_for has_value 3 a 2
finish
