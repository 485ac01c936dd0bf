#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `cluster lead` transfers the leadership, whichever node is asked, and fails no write. An
# ineligible target is refused with the reason.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

start_steady

# Somebody writes all the time.
while [ ! -e "$work/enough" ]; do
	curl -s -o /dev/null -w '%{http_code}\n' -X PUT -d 1 "$follow_url/keys/hot"
done >"$work/statuses" &
writer=$!

# lets N URL: node N is the leader when the command is done.
lets() {
	expect 0 cluster lead "$host:707$1" --server "$2" --timeout-ms 20000
	check "node $1 is the leader" has out "^$host:707$1 *leader "
}
lets "$follower" "$lead_url"
lets "$other" "$other_url"
lets "$leader" "$follow_url"
lets "$leader" "$other_url"
: >"$work/enough"
wait "$writer"
check "no write has failed" [ "$(count -v '^20[14]$' "$work/statuses")" -eq 0 ]

expect 3 cluster lead "$host:7079" --server "$lead_url" --timeout-ms 20000
assert_stderr "$host:7079 is not a member"
expect 2 cluster lead --server "$lead_url"
assert_stderr 'needs one address'
check "two changes in one request get 400" \
	ask_retrying 400 -X POST "$lead_url/cluster?lead=a:1&remove=a:1"
stop KILL "$other"
is_missed() {
	"$aryavarth" cluster --server "$lead_url" | grep -q "^$host:707$other .* no\b"
}
check "the leader has lost the connection" wait_for is_missed
expect 3 cluster lead "$host:707$other" --server "$lead_url" --timeout-ms 20000
assert_stderr "$host:707$other is not connected"
check "writes go on" ask_retrying 204 -X PUT -d 2 "$lead_url/keys/hot"
finish
