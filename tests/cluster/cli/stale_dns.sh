#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node closes a connection that is meant for another address, and logs why. So a cluster
# recovers from stale DNS by itself. A node's --peers may spell the others' addresses differently.
# Tier: tsan

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

# was_reached_as N ADDRESS: node N has logged a connection that was meant for ADDRESS.
was_reached_as() {
	grep -q "event=peer_misdirected from=127\.[0-9.]* dialled=\"$2\"" "$work/log$1"
}

check_writes() {
	for url in "$url_1" "$url_2" "$url_3"; do
		expect 0 set --server "$url" key "$1"
	done
}

make_preload_wrapper stale_dns
election_ms=60000
peers=$host:7071
STALE_DNS_FILE=$work/stale start_through stale_dns 1
check "node 1 is ready" wait_for are_ready 1

# The new nodes know node 1 only by another spelling.
for number in 2 3; do
	peers=[$host]:7071,$host:707$number
	start_node $number
	expect 0 cluster add "$host:707$number" --server "$url_1" --timeout-ms 20000
done
await_health
check_writes joined

# The leader dials each follower, and reaches the other one.
peers=$host:7071,$host:7072,$host:7073
stop KILL 2
stop KILL 3
: >"$work/stale"
start_node 2
start_node 3
check "node 2 names the cause" wait_for was_reached_as 2 "$host:7073"
check "node 3 names the cause" wait_for was_reached_as 3 "$host:7072"
rm "$work/stale"
await_health
check_writes recovered
check "no node counts as removed" fails grep event=removed "$work"/log[123]
finish
