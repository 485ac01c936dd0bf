#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a follower that has missed a change of the placement map catches up before it refuses the
# writes of a move, or sends a proxied request back.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# knows_versions: the leader has heard the versions of all three.
knows_versions() {
	[ "$(curl -s "$url_1/cluster" | grep -o '"version":"[^"]' | wc -l)" -eq 3 ]
}

# misses MEMBERS: node 2 is frozen while the leader takes a step with these MEMBERS for p/.
misses() {
	signal STOP 2
	check "the leader accepts the step $1" \
		ask_retrying 204 -X PUT -d "{\"p/\":{$1}}" "$url_1/places"
}

# answers STATUS PATH ARGUMENT...: node 2 thaws with this request in its socket, and replies STATUS.
answers() {
	wanted=$1
	path=$2
	shift 2
	: >"$work/trace"
	command curl -sv -o "$work/body" -w '%{http_code}' "$@" "$url_2$path" \
		>"$work/status" 2>"$work/trace" &
	client=$!
	check "the request is sent" wait_for grep -q '^> Host' "$work/trace"
	signal CONT 2
	wait "$client"
	[ "$(cat "$work/status")" = "$wanted" ] ||
		fail "$path: $(cat "$work/status"), not $wanted: $(cat "$work/body")"
}

# Slow syncs keep node 2 behind for a while after it thaws.
make_slow_wrapper 50
start_steady
stop TERM 2
start_through slow 2
await_health
check "the leader has heard all nodes" wait_for knows_versions
copying='"state":"copying","at":"http://127.0.0.1:1"'

misses "$copying,\"move\":1"
answers 200 /stats -H 'Aryavarth-Passes: 1'
misses "$copying,\"move\":2"
answers 200 '/changes?move=2' -d '{"cmd":"Set","key":"p/1","value":"a"}'
misses "$copying,\"move\":2,\"copied\":2"
misses '"state":"here","move":2,"copied":2'
answers 204 /keys/p/1 -X PUT -d b -H 'Aryavarth-Passes: 1' -H 'Expect: 100-continue'
finish
