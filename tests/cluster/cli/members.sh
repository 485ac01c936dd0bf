#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: three machines that share a store say who leads, who is missing and how far each is, to
# people, probes and Prometheus. Each of them answers reads with all acknowledged writes, or says
# that it cannot; only ?consistency=stale does without the others.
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

# answers STATUS ARGUMENT...: the status may have wildcards. On a busy machine the members may elect
# another leader, and that may take longer than a request waits. So a 503 is asked again, and a
# write of which nobody knows whether it was stored.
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
check "each key is another one" [ "$(cat "$work/out")" != "$(cat "$work/key")" ]

# One is missing.
start_node 1 --peer-key "$work/key"
start_node 2 --peer-key "$work/key"
expect 1 health --server "$url_1"
assert_stderr "missing:.* $host:7073"
check "alive without a cluster" answers 200 "$url_1/livez"
check "and not ready" answers 503 "$url_1/readyz"
check "not even for reads" answers 503 "$url_1/readyz?reads"
check "no keys yet" answers 503 "$url_1/keys/a"
check "nobody leads yet" answers 200 "$url_1/cluster"
check "which it says" has body '"leader":null' "\"self\":\"$host:7071\""
expect 0 cluster --server "$url_1"
assert_stderr 'no leader'
check "who is missing" has out "^$host:7073 .* no\$"

one_leads() {
	"$aryavarth" cluster --server "$1" >"$work/out" &&
		[ "$(count ' leader ' "$work/out")" -eq 1 ]
}

# All are there.
start_node 3 --peer-key "$work/key"
for url in "$url_1" "$url_2" "$url_3"; do
	check "ready: $url" wait_for "$aryavarth" health --server "$url"
	check "a write through each" wait_for answers '20?' -X PUT -d "$url" "$url/keys/$url"
	for other in "$url_1" "$url_2" "$url_3"; do
		check "is seen through $other" answers 200 "$other/keys/$url"
		check "with a place" has head '^aryavarth-seq: [1-9]'
		check "a backup has it" answers 200 "$other/changes"
		check "at once" has body "\"key\":\"$url\""
	done
	check "one leads" wait_for one_leads "$url"
	check "this is who answers" [ "$(count ' self$' "$work/out")" -eq 1 ]
done

# The reply to a write says from which number on a machine has it, whichever machine was asked.
seq_in_head() {
	sed -n 's/^[Aa]ryavarth-[Ss]eq: \([0-9]*\).*/\1/p' "$work/head"
}
for url in "$url_1" "$url_2" "$url_3"; do
	check "a value to remove" wait_for answers '20?' -X PUT -d 1 "$url/keys/gone"
	tag=$(sed -n 's/^[Ee][Tt]ag: "\([0-9]*\)".*/\1/p' "$work/head")
	check "its number" [ "$(seq_in_head)" -ge "$tag" ]
	check "the removal" answers 204 -X DELETE "$url/keys/gone"
	removed=$(seq_in_head)
	check "has a later number" [ "$removed" -gt "$tag" ]
	check "it is gone already" answers 404 -X DELETE "$url/keys/gone"
	check "since that number" [ "$(seq_in_head)" -ge "$removed" ]
	check "several at once" answers 200 -d '[{"cmd":"Set","key":"gone","value":"2"}]' \
		"$url/changes"
	tag=$(jq '.seqs[0]' "$work/body")
	check "have their number" [ "$(seq_in_head)" -ge "$tag" ]
	check "a removal by prefix" answers 200 -X DELETE "$url/keys?prefix=gone"
	check "too" [ "$(seq_in_head)" -gt "$tag" ]
done
lists_members() {
	"$aryavarth" cluster --server "$url_1" --json >"$work/out" &&
		has out '"leader":"' ':7071",.*:7072",.*:7073",' >"$work/said"
}
check "all members are there" wait_for lists_members
version=$("$aryavarth" version | cut -d' ' -f2)
check "with their versions" [ "$(grep -o "\"version\":\"$version\"" "$work/out" | wc -l)" -eq 3 ]
check "a list" answers 200 "$url_2/keys?consistency=linearizable&count"
check "counts all" has body '{"count":3}'
check "a wrong consistency" answers 400 "$url_2/keys/a?consistency=no"
check "a HEAD" answers 200 -I "$url_3/keys?limit=1"
check "changes after one that is still to come" answers 200 "$url_3/changes?after=1000000"
check "are those of another store" has body '"cmd":"Reset"'
date='If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT'
check "a date is compared" answers 412 -X DELETE -H "$date" "$url_3/keys/$url_1"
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
		check "it holds on $url" answers '20?' -X PUT -H "$date" -d 2 "$url/keys/hot"
	done
done
wait "$writer"
has_figures() {
	answers 200 "$url_3/metrics" && has body '^aryavarth_cluster_has_leader 1$' \
		'^aryavarth_cluster_peers_connected 2$' \
		'^aryavarth_cluster_leader_changes_total [1-9]' >"$work/said"
}
check "the metrics know the cluster" wait_for has_figures

# Two of them stand still. The third can say only what it has.
# shellcheck disable=SC2154 # start has set them
kill -s STOP "$pid_1" "$pid_2"
no_leader() {
	answers 503 "$url_3/readyz"
}
check "not ready any more" wait_for no_leader
check "for this reason" has body 'cluster failed: no leader'
check "still alive" answers 200 "$url_3/livez"
check "no certain read" answers 503 "$url_3/keys/$url_3"
check "for this reason" has body '/problems/no-leader' 'consistency=stale'
check "try again" has head '^retry-after: 1'
check "no write" answers 503 -X PUT -d lost "$url_3/keys/lost"
check "for this reason" has body '/problems/no-leader'
check "what it has" answers 200 "$url_3/keys/$url_1?consistency=stale"
check "a list of that" answers 200 "$url_3/keys?consistency=stale"
check "a backup of that" answers 200 "$url_3/changes?consistency=stale"
check "its figures" answers 200 "$url_3/stats"
check "the cluster" answers 200 "$url_3/cluster"
check "has no leader" has body '"leader":null'
kill -s CONT "$pid_1" "$pid_2"
check "all is well again" wait_for are_ready 3
check "nothing was stored" wait_for answers 404 "$url_3/keys/lost"

# A store on one machine has no cluster.
serve --dir "$work/alone"
expect 3 cluster --server "$server_url"
assert_stderr 'is not part of a cluster'
check "consistency is no matter" answers 404 "$server_url/keys/a?consistency=stale"
check "but checked" answers 400 "$server_url/keys/a?consistency=no"
check "no place" [ "$(count -i '^aryavarth-seq' "$work/head")" -eq 0 ]

# It takes the cluster's backup. The cluster takes back its own, and that of another store.
check "a backup" answers 200 "$url_1/changes"
cp "$work/body" "$work/backup"
check "comes back through any" answers 200 --data-binary "@$work/backup" "$url_2/changes"
check "and elsewhere" answers 200 --data-binary "@$work/backup" "$server_url/changes"
seq 100 | sed 's/.*/{"cmd":"Set","key":"more&","value":"&"}/' >"$work/more"
check "a hundred others" answers 200 --data-binary "@$work/more" "$server_url/changes"
check "a value of its own" answers 201 -X PUT -d 1 "$server_url/keys/foreign"
check "its backup" answers 200 "$server_url/changes?prefix=foreign"
cp "$work/body" "$work/backup"
for url in "$url_1" "$url_2" "$url_3"; do
	check "is taken" answers 200 --data-binary "@$work/backup" "$url/changes"
	check "with its value" answers 200 "$url_1/keys/foreign"
	check "which goes again" answers 204 -X DELETE "$url_1/keys/foreign"
done
stop_server TERM
finish
