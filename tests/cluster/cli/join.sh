#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a machine that waits for its cluster loses nothing that was written to its directory
# meanwhile, and backups of that go on with the cluster. One that was away follows a member that has
# come since, and leads.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# One of a new cluster is stopped before all are there, and gets data then. The others must not
# begin without it.
start_node 1
start_node 3
stop TERM 3
is_away() {
	"$aryavarth" cluster --server "$url_1" 2>/dev/null | grep -q "^$host:7073 .* no\$"
}
check "it has gone" wait_for is_away
start_node 2
check "they wait for it" wait_for grep -q "address=$host:7073" "$work/log2"
expect 0 set --dir "$work/store3" own 1
expect 0 export --changes --dir "$work/store3"
backup=$(tail -n 1 "$work/out" |
	jq -r '"after=\(.seq)&store=\(.store)&timeline=\(.timeline)"')
start_node 3
check "they begin with its data" wait_for has_value 1 own 1
for machine in 1 2 3; do
	check "its backup goes on at $machine" ask_retrying 200 \
		"$(url_of "$machine")/changes?$backup"
done
for machine in 1 2 3; do
	stop KILL "$machine"
	rm -r "$work/store$machine"
done

start_node 1
start_node 2
check "it waits" wait_for grep -q "address=$host:7073" "$work/log2"
expect 0 set --dir "$work/store2" own 1
start_node 3
check "it says that it would lose data" wait_for grep -q 'has received data since' "$work/log2"
await_node_exit 2 3
expect 0 get --dir "$work/store2" own
assert_stdout 1
rm -r "$work/store2/logs"
start_node 2
check "then it joins" wait_for curl -s -f -X PUT -d 1 "$url_2/keys/a"

# The disk with the logs is missing. Nobody but a person can know whether it comes back.
stop TERM 2
mv "$work/store2/logs" "$work/logs"
cp "$work/store2/NODE" "$work/node"
start_node 2
await_node_exit 2 3
check "it says that they are missing" grep -q 'put the segments back' "$work/log2"
check "and does not begin anew" cmp "$work/node" "$work/store2/NODE"
rm -r "$work/store2/logs"
mv "$work/logs" "$work/store2/logs"
start_node 2
check "it goes on when they are there" wait_for curl -s -f -X PUT -d 1 "$url_2/keys/a"

# Machine 4 takes the place of 1 while 3 is away.
url_4=
old_peers=$peers
stop TERM 3
peers=$peers,$host:7074
start_node 4
check "it is let in" wait_for change_members replace "$host:7071" "$host:7074" --server "$url_2"
is_gone() {
	"$aryavarth" cluster --server "$url_2" >"$work/table" 2>/dev/null &&
		! grep -q "^$host:7071 " "$work/table"
}
check "the new one votes" wait_for is_gone
stop TERM 1
transfer_leadership 4 "$url_4"
check "it says so" wait_for grep -q "event=leader .*this=true" "$work/log4"
check "a write" wait_for ask_retrying 204 -X PUT -d 2 "$url_4/keys/a"
peers=$old_peers
start_node 3
check "the one that was away has it, too" wait_for has_value 3 a 2
finish
