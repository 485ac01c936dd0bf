#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the nodes report the leader, missing peers and each node's revision in `cluster`, probes
# and metrics. A read is linearizable or fails; only ?consistency=stale needs no quorum.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# status_of ARGUMENT...: the status that curl gets; the body is in $work/body, the head in
# $work/head.
status_of() {
	curl -s -o "$work/body" -D "$work/head" -w '%{http_code}' "$@"
}

# answers STATUS ARGUMENT...: the status may have wildcards. On a busy host, an election may outlast
# a request. So a 503 is retried, and so is a write with an unknown outcome.
answers() {
	answers_status=$1
	shift
	for _ in 1 2 3 4 5 6 7 8; do
		answers_got=$(status_of "$@")
		# shellcheck disable=SC2254 # it is a pattern
		case $answers_got in
		$answers_status) return 0 ;;
		503) ;;
		500) grep -q outcome-unknown "$work/body" || return 1 ;;
		*) return 1 ;;
		esac
	done
	return 1
}

expect 0 cluster-key
check "a key has 64 digits" [ "$(count -x '[0-9a-f]\{64\}' "$work/out")" -eq 1 ]
cp "$work/out" "$work/key"
expect 0 cluster-key
check "cluster-key prints a new key each time" [ "$(cat "$work/out")" != "$(cat "$work/key")" ]

# One node is missing.
start_node 1 --peer-key "$work/key"
start_node 2 --peer-key "$work/key"
expect 1 health --server "$url_1"
assert_stderr "missing:.* $host:7073"
check "a node is live before the bootstrap" answers 200 "$url_1/livez"
check "/readyz gets 503 before the bootstrap" answers 503 "$url_1/readyz"
check "/readyz?reads gets 503 before the bootstrap" answers 503 "$url_1/readyz?reads"
check "a read gets 503 before the bootstrap" answers 503 "$url_1/keys/a"
check "/cluster gets 200 before the bootstrap" answers 200 "$url_1/cluster"
check "/cluster reports no leader yet" has body '"leader":null' "\"self\":\"$host:7071\""
expect 0 cluster --server "$url_1"
assert_stderr 'no leader'
check "the table shows the missing node" has out "^$host:7073 .* no\$"

has_one_leader() {
	"$aryavarth" cluster --server "$1" >"$work/out" &&
		[ "$(count ' leader ' "$work/out")" -eq 1 ]
}

# All nodes run.
start_node 3 --peer-key "$work/key"
for url in "$url_1" "$url_2" "$url_3"; do
	check "$url is ready" wait_for "$aryavarth" health --server "$url"
	check "$url accepts a write" wait_for answers '20?' -X PUT -d "$url" "$url/keys/$url"
	for other in "$url_1" "$url_2" "$url_3"; do
		check "$other serves the write" answers 200 "$other/keys/$url"
		check "the response has Aryavarth-Seq" has head '^aryavarth-seq: [1-9]'
		check "$other serves the change feed" answers 200 "$other/changes"
		check "the feed has the write at once" has body "\"key\":\"$url\""
	done
	check "$url reports one leader" wait_for has_one_leader "$url"
	check "the table marks one node as self" [ "$(count ' self$' "$work/out")" -eq 1 ]
done

# At every node, the response to a write has a revision that includes the write.
seq_in_head() {
	sed -n 's/^[Aa]ryavarth-[Ss]eq: \([0-9]*\).*/\1/p' "$work/head"
}
for url in "$url_1" "$url_2" "$url_3"; do
	check "a PUT succeeds" wait_for answers '20?' -X PUT -d 1 "$url/keys/gone"
	tag=$(sed -n 's/^[Ee][Tt]ag: "\([0-9]*\)".*/\1/p' "$work/head")
	check "Aryavarth-Seq includes the PUT" [ "$(seq_in_head)" -ge "$tag" ]
	check "a DELETE succeeds" answers 204 -X DELETE "$url/keys/gone"
	removed=$(seq_in_head)
	check "the DELETE has a later revision" [ "$removed" -gt "$tag" ]
	check "a second DELETE gets 404" answers 404 -X DELETE "$url/keys/gone"
	check "the 404's revision includes the first DELETE" [ "$(seq_in_head)" -ge "$removed" ]
	check "a transaction succeeds" answers 200 -d '[{"cmd":"Set","key":"gone","value":"2"}]' \
		"$url/changes"
	tag=$(jq '.seqs[0]' "$work/body")
	check "Aryavarth-Seq includes the transaction" [ "$(seq_in_head)" -ge "$tag" ]
	check "a delete by prefix succeeds" answers 200 -X DELETE "$url/keys?prefix=gone"
	check "the delete by prefix has a later revision" [ "$(seq_in_head)" -gt "$tag" ]
done
lists_members() {
	"$aryavarth" cluster --server "$url_1" --json >"$work/out" &&
		has out '"leader":"' ':7071",.*:7072",.*:7073",' >"$work/said"
}
check "all members are listed" wait_for lists_members
version=$("$aryavarth" version | cut -d' ' -f2)
check "each member has its version" \
	[ "$(grep -o "\"version\":\"$version\"" "$work/out" | wc -l)" -eq 3 ]
check "a linearizable count succeeds" answers 200 "$url_2/keys?consistency=linearizable&count"
check "the count has all keys" has body '{"count":3}'
check "an invalid consistency gets 400" answers 400 "$url_2/keys/a?consistency=no"
check "HEAD of a list succeeds" answers 200 -I "$url_3/keys?limit=1"
check "a feed after a future revision gets 200" answers 200 "$url_3/changes?after=1000000"
check "a future revision causes a Reset" has body '"cmd":"Reset"'
date='If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT'
check "an old If-Unmodified-Since gets 412" answers 412 -X DELETE -H "$date" "$url_3/keys/$url_1"
# The value changes all the time, but the date is that of no change.
date='If-Unmodified-Since: Fri, 31 Dec 2100 00:00:00 GMT'
counter() {
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		command curl -s -X PUT -d "$1" "$url_1/keys/hot" "$url_2/keys/hot" "$url_3/keys/hot"
	done
}
counter 1 &
writer=$!
for _ in 1 2 3 4 5 6 7 8 9 10; do
	for url in "$url_1" "$url_2" "$url_3"; do
		check "If-Unmodified-Since holds for a hot key at $url" \
			answers '20?' -X PUT -H "$date" -d 2 "$url/keys/hot"
	done
done
wait "$writer"
has_cluster_metrics() {
	answers 200 "$url_3/metrics" && has body '^aryavarth_cluster_has_leader 1$' \
		'^aryavarth_cluster_peers_connected 2$' \
		'^aryavarth_cluster_leader_changes_total [1-9]' >"$work/said"
}
check "the metrics describe the cluster" wait_for has_cluster_metrics

# Two nodes freeze. The third can serve only stale reads.
# shellcheck disable=SC2154 # start has set them
kill -s STOP "$pid_1" "$pid_2"
no_leader() {
	answers 503 "$url_3/readyz"
}
check "the isolated node is not ready" wait_for no_leader
check "/readyz names the missing leader" has body 'cluster failed: no leader'
check "the isolated node is live" answers 200 "$url_3/livez"
check "a linearizable read gets 503" answers 503 "$url_3/keys/$url_3"
check "the read's problem suggests a stale read" has body '/problems/no-leader' 'consistency=stale'
check "the 503 has Retry-After" has head '^retry-after: 1'
check "a write gets 503" answers 503 -X PUT -d lost "$url_3/keys/lost"
check "the write's problem is no-leader" has body '/problems/no-leader'
check "a stale read succeeds" answers 200 "$url_3/keys/$url_1?consistency=stale"
check "a stale list succeeds" answers 200 "$url_3/keys?consistency=stale"
check "a stale backup succeeds" answers 200 "$url_3/changes?consistency=stale"
check "/stats needs no leader" answers 200 "$url_3/stats"
check "/cluster needs no leader" answers 200 "$url_3/cluster"
check "/cluster reports no leader" has body '"leader":null'
kill -s CONT "$pid_1" "$pid_2"
check "node 3 is ready once its peers resume" wait_for are_ready 3
check "the refused write was not stored" wait_for answers 404 "$url_3/keys/lost"

# A single server has no cluster.
serve --dir "$work/alone"
expect 3 cluster --server "$server_url"
assert_stderr 'is not part of a cluster'
check "a single server accepts consistency=stale" answers 404 "$server_url/keys/a?consistency=stale"
check "a single server refuses an invalid consistency" \
	answers 400 "$server_url/keys/a?consistency=no"
check "a single server sends no Aryavarth-Seq" [ "$(count -i '^aryavarth-seq' "$work/head")" -eq 0 ]

# The server imports the cluster's backup. The cluster imports its own, and the server's.
check "the cluster serves a backup" answers 200 "$url_1/changes"
cp "$work/body" "$work/backup"
check "another node imports the backup" answers 200 --data-binary "@$work/backup" "$url_2/changes"
check "the single server imports the backup" \
	answers 200 --data-binary "@$work/backup" "$server_url/changes"
seq 100 | sed 's/.*/{"cmd":"Set","key":"more&","value":"&"}/' >"$work/more"
check "the single server imports 100 more keys" \
	answers 200 --data-binary "@$work/more" "$server_url/changes"
check "the single server stores its own key" answers 201 -X PUT -d 1 "$server_url/keys/foreign"
check "the single server serves a backup" answers 200 "$server_url/changes?prefix=foreign"
cp "$work/body" "$work/backup"
for url in "$url_1" "$url_2" "$url_3"; do
	check "$url imports the foreign backup" \
		answers 200 --data-binary "@$work/backup" "$url/changes"
	check "the cluster has the imported key" answers 200 "$url_1/keys/foreign"
	check "the imported key is deleted" answers 204 -X DELETE "$url_1/keys/foreign"
done
stop_server TERM
finish
