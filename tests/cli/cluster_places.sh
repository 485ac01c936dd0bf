#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a cluster gives a prefix away through any of its machines, and each of them passes
# requests on. It takes its first place only if all machines know places. A prefix does not move
# into a cluster whose numbers are behind.
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

unset http_proxy https_proxy
# On a busy machine the leader may change meanwhile, and then the command must be run again.
moves() {
	wait_for "$aryavarth" move "$@"
}

# refuses PATTERN ARGUMENT...: the command move fails, and says so.
refuses() {
	refusal=$1
	shift
	run move "$@"
	[ "$status" -eq 3 ] && grep -q -e "$refusal" "$work/err"
}

# gets STATUS ARGUMENT...: as ask, which must succeed.
gets() {
	check "status $*" ask "$@"
}

are_ready() {
	for machine; do
		find_url "$machine"
		curl -sf -o /dev/null "$(url_of "$machine")/readyz" || return
	done
}

start_all
check "all machines are ready" wait_for are_ready 1 2 3
know_roles
serve --dir "$work/single"
single=$server_url
gets 201 -X PUT -d one "$lead_url/keys/p/1"
gets 201 -X PUT -d two "$single/keys/q/1"

# ---- What is refused leaves everything as it was ----
check "a cluster gets no first prefix" \
	wait_for refuses 'is a cluster' q/ --server "$single" --to "$follow_url"
gets 200 "$single/places"
check "the store has no places" has body '^{}$'
gets 204 -X DELETE "$single/keys/q/1"
# After their start, two machines have not heard of the third one.
for number in 1 2 3; do
	stop TERM $number
done
start 1
start 2
check "two machines are ready" wait_for are_ready 1 2
check "all machines must know places" \
	wait_for refuses "$host:7073 is missing" p/ --server "$url1" --to "$single"
start 3
check "all machines are ready again" wait_for are_ready 1 2 3
for url in "$url1" "$url2" "$url3"; do
	gets 404 "$url/keys/aryavarth:places"
done

# ---- Through a machine that follows ----
know_roles
check "the prefix moves" moves p/ --server "$follow_url" --to "$single"
for url in "$url1" "$url2" "$url3" "$single"; do
	gets 204 -X PUT -d "$url" "$url/keys/p/1"
	gets 200 "$single/keys/p/1"
	check "$url has passed the write on" has body "^$url\$"
	check "places sees one cluster at $url" wait_for "$aryavarth" places --server "$url"
done
gets 201 -X PUT -d three "$single/keys/other"
gets 200 "$other_url/keys/other"
gets 409 -d '[{"cmd":"Set","key":"p/1","value":"x"}]' "$other_url/changes"

# ---- The way back is closed ----
check "the cluster is behind" \
	wait_for refuses 'cannot jump' p/ --server "$single" --to "$follow_url"
gets 200 "$lead_url/keys/p/1"

# ---- From one cluster to another, a reply has the owner's revision only ----
stop_server TERM
serve --dir "$work/single" --listen "${single#http://}" --peers "$host:7074" \
	--peer-address "$host:7074"
check "the first cluster reaches the second" \
	wait_for curl -sf -D "$work/head" "$lead_url/keys/p/1"
[ "$(grep -ci '^aryavarth-seq:' "$work/head")" = 1 ] || fail "revisions: $(cat "$work/head")"
finish
