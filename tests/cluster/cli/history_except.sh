#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: no node archives an excepted value or an abandoned upload. A node that copies the store
# learns which history is missing, also without --history-except.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

head -c 2100k /dev/urandom >"$work/large"
start_steady --history-except busy/ --compact-stale-bytes 0
ask_retrying 201 -T "$work/large" "$url_1/keys/busy/1"
ask_retrying 200 "$url_1/changes?after=now"
seq=$(jq .seq "$work/body")
# The digest is checked after the parts are stored.
ask_retrying 400 -T "$work/large" "$url_1/keys/quiet" \
	-H "Content-Digest: sha-256=:$(head -c 32 /dev/zero | base64):"
ask_retrying 204 -X PUT -d small "$url_1/keys/busy/1"
catch_up
check "both uploads have parts" test "$(cat "$work"/store3/logs/*.log | grep -c '"part":0,')" -ge 2

has_dropped_parts() {
	ask_retrying 200 -X POST "$(url_of "$1")/compact"
	! grep -q '"Part"' "$work/store$1"/logs/*.log
}
for node in 1 2 3; do
	check "node $node drops the parts" wait_for has_dropped_parts $node
	ask_retrying 200 "$(url_of $node)/stats"
	has body '"history_bytes":0,'
done

stop TERM 3
rm -r "$work/store3"
start_node 3
is_replaced() {
	change_members replace "$host:7073" "$host:7073" --server "$url_1" &&
		grep -q event=store_copied "$work/log3"
}
check "node 3 copies the store" wait_for is_replaced
ask_retrying 410 "$url_3/keys/busy/1?at=$seq"
ask_retrying 404 "$url_3/keys/quiet?at=$seq"

finish
