#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a cluster takes the backup of another store, and jumps above that store's revisions. On
# every node, an ETag of that store then gets 412, and a position in its change feed gets a Reset.
# That holds for a read replica, a node that was down, and after a restart or a compaction. `lag`
# counts records, not revisions. A token for one prefix causes no jump.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

cd "$work" || exit 1
far=$((1 << 31))

# revision URL: prints the ETag of the key at URL as a number.
revision() {
	curl -sf -o /dev/null -D - "$1" | sed -n 's/^etag: "\(.*\)".*/\1/ip'
}

# has_jumped N: node N knows no revision of the other store, nor a feed position before the jump.
has_jumped() {
	check "node $1 is ready" wait_for are_ready "$1"
	url=$(url_of "$1")
	check "node $1 refuses the old ETag" \
		ask_retrying 412 -X PUT -d stale -H "If-Match: \"$old\"" "$url/keys/p/50"
	check "node $1 has the same ETag" [ "$(revision "$url/keys/p/50")" = "$new" ]
	for after in "$own" "$old"; do
		check "node $1 has a feed" ask_retrying 200 "$url/changes?after=$after"
		check "node $1 resets a feed at $after" has body '"cmd":"Reset"' '"key":"p/100"'
	done
	check "node $1 continues a later feed" ask_retrying 200 "$url/changes?after=$new"
	check "the later feed has no Reset or Jump" [ "$(count -e Reset -e Jump body)" -eq 0 ]
}

# shows_lag URL PATTERN: the node at URL ends node 3's row, of seq, lag and connection, with this.
shows_lag() {
	"$aryavarth" cluster --server "$1" 2>/dev/null | grep -q "^$host:7073 .* $2\$"
}

seq 100 | sed 's|.*|{"cmd":"Set","key":"p/&","value":"v"}|' >lines
expect 0 import --dir other lines
serve --dir other
old=$(revision "$server_url/keys/p/50")
check "the other store has a backup" curl -sf -o backup "$server_url/changes"
stop_server TERM

# Node 1 is the only voter, so no election disturbs the test. Node 3 is down during the jump.
"$aryavarth" token alice write p/ >tokens 2>secret
peers=$host:7071
start_node 1
check "node 1 is ready" wait_for are_ready 1
peers=$peers,$host:7072,$host:7073
start_node 2
start_node 3 --tokens tokens
for joining in 2 3; do
	expect 0 cluster add "$host:707$joining" --copy --server "$url_1" --timeout-ms 20000
	check "node $joining is ready" wait_for are_ready $joining
done

check "a limited token imports" \
	ask_retrying 200 -H "Authorization: Bearer $(cat secret)" --data-binary @backup \
	"$url_3/changes"
check "the cluster stores its own value" ask_retrying 201 -X PUT -d 1 "$url_2/keys/own"
own=$(revision "$url_2/keys/own")
check "revision $own has not jumped" [ "$own" -lt 200 ]
check "node 3 has caught up" wait_for shows_lag "$url_1" "$own *0  yes"
stop TERM 3

check "a restore through a replica succeeds" ask_retrying 200 --data-binary @backup "$url_2/changes"
new=$(revision "$url_1/keys/p/50")
check "revision $new is far above $old" [ "$new" -gt $((old + far)) ]
check "an ETag of the cluster stays valid" \
	ask_retrying 204 -X PUT -d 2 -H "If-Match: \"$own\"" "$url_2/keys/own"
check "a repeated restore succeeds" ask_retrying 200 --data-binary @backup "$url_1/changes"
new=$(revision "$url_1/keys/p/50")
check "there is one Jump" [ "$(cat store1/logs/*.log | count -a '"cmd":"Jump"')" -eq 1 ]
for url in "$url_1" "$url_2"; do
	check "$url counts the Jump and 201 writes" wait_for shows_lag "$url" "$own *202  no"
done
check "the leader serves /metrics" ask_retrying 200 "$url_1/metrics"
check "the metrics report the same lag" has body "lag_records{member=\"$host:7073\"} 202\$"

start_node 3
for node in 1 2 3; do
	has_jumped $node
done
check "node 3 needed no copy" [ "$(count event=store_copied log3)" -eq 0 ]

# restart_all: starts each node again, and checks it.
restart_all() {
	for node in 3 2 1; do
		stop TERM $node
		expect 0 verify --dir store$node
	done
	start_node 1
	start_node 2
	start_node 3
	for node in 1 2 3; do
		has_jumped $node
	done
}

restart_all
for url in "$url_1" "$url_2" "$url_3"; do
	expect 0 compact --full --server "$url"
done
check "the merges have dropped the Jump" [ "$(cat store?/logs/*.log | count -a Jump)" -eq 0 ]
for node in 1 2 3; do
	has_jumped $node
done
restart_all
finish
