#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: what a store on one machine does, three machines that share one do, whichever of them a
# client asks: large values, batches, conditions, expiry, removals by prefix, changes, compaction.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# One token has a name. Everybody else may do everything, too.
"$aryavarth" token alice write >"$work/tokens" 2>"$work/alice"
echo 'anyone admin -' >>"$work/tokens"
# An automatic compaction would change what the requested ones find.
start_steady --tokens "$work/tokens" --compact-stale-bytes 0

# same_everywhere KEY FILE
same_everywhere() {
	for url in "$url_1" "$url_2" "$url_3"; do
		ask_retrying 200 "$url/keys/$1" && cmp "$work/body" "$2" || return 1
	done
}

# All machines know who wrote, whichever of them was asked.
check "a write with a token" ask_retrying 201 -H "Authorization: Bearer $(cat "$work/alice")" \
	-X PUT -d x "$follow_url/keys/named"
names_alice() {
	[ "$(cat "$work"/store?/logs/*.log | count '"key":"named".*"by":"alice"')" -eq 3 ]
}
check "all lines have its name" wait_for names_alice

# Large values.
head -c 5000000 /dev/urandom >"$work/large"
check "a large value through a follower" ask_retrying 201 -T "$work/large" "$follow_url/keys/large"
check "is the same everywhere" same_everywhere large "$work/large"
check "a part of it" ask_retrying 206 -H 'Range: bytes=4999990-' "$other_url/keys/large"
leader_bytes() { curl -s "$lead_url/stats" | sed 's/.*"log_bytes":\([0-9]*\).*/\1/'; }
bytes_before=$(leader_bytes)
check "it is not there yet" ask_retrying 412 -H 'If-None-Match: *' -T "$work/large" \
	"$other_url/keys/large"
check "and no part of it is stored" test "$(leader_bytes)" -lt $((bytes_before + 100000))

# Many at once are more than the connection to the leader takes.
head -c 400000 "$work/large" >"$work/medium"
many() {
	seq 60 | sed "s|.*|url = \"$follow_url/keys/many/&\"\nupload-file = \"$work/medium\"|" \
		>"$work/many"
	command curl -s -Z --parallel-max 60 -K "$work/many" >"$work/body" 2>"$work/err" &&
		[ ! -s "$work/body" ]
}
check "many values at once" many
check "all are there" ask_retrying 200 "$other_url/keys?prefix=many/&count"
check "all of them" has body '{"count":60}'

# A client that goes leaves nothing behind.
live_bytes() {
	ask_retrying 200 "$lead_url/stats" && sed 's/.*"live_bytes":\([0-9]*\).*/\1/' "$work/body"
}
check "a small value" ask_retrying 201 -X PUT -d 123456789 "$follow_url/keys/next"
live=$(live_bytes)
has_grown() {
	[ "$(live_bytes)" -gt "$live" ]
}
# With the next write, all machines hear that the client has gone. Its own line may be longer by
# some digits.
is_as_before() {
	ask_retrying 204 -X PUT -d "$(date +%N)" "$follow_url/keys/next" &&
		[ "$(live_bytes)" -le $((live + 100)) ]
}
command curl -s --limit-rate 2M -T "$work/large" "$follow_url/keys/gone" >"$work/gone" &
client=$!
check "parts arrive" wait_for has_grown
end_process KILL $client
check "they are dropped" wait_for is_as_before
check "there is no value" ask_retrying 404 "$follow_url/keys/gone"

# Batches and conditions.
check "a batch" ask_retrying 200 "$follow_url/changes" \
	-d '[{"cmd":"Set","key":"a","value":"1","if_seq":0},
	{"cmd":"Set","key":"b","value":"2"},{"cmd":"Rm","key":"none"}]'
check "one that fails" ask_retrying 412 "$follow_url/changes" \
	-d '[{"cmd":"Set","key":"a","value":"3"},
	{"cmd":"Check","key":"b","if_seq":0}]'
check "says why" has body '"index":1,"key":"b"'
printf 1 >"$work/one"
check "and changes nothing" same_everywhere a "$work/one"
etag=$(curl -sI "$other_url/keys/a" | tr -d '\r' | sed -n 's/^ETag: //p')
check "the ETag of one machine" ask_retrying 204 -X PUT -d 1 -H "If-Match: $etag" \
	"$follow_url/keys/a"
check "holds on all, once" ask_retrying 412 -X PUT -d 1 -H "If-Match: $etag" "$lead_url/keys/a"
check "where time goes" ask_retrying 204 -X PUT -d 1 -H 'Prefer: server-timing' "$follow_url/keys/a"
check "is known" has head '^server-timing: queue;.*append;.*sync;'

# Expiry, and removal by prefix.
check "a value that expires" ask_retrying 201 -X PUT -d x "$follow_url/keys/short?ttl=1"
for url in "$url_1" "$url_2" "$url_3"; do
	check "is gone in time" ask_retrying 404 -H 'If-None-Match: *' -H 'Prefer: wait=20' \
		"$url/keys/short"
done
check "many are removed" ask_retrying 200 -X DELETE "$other_url/keys?prefix=many/"
check "all of them" has body '{"deleted":60}'
check "everywhere" ask_retrying 200 "$follow_url/keys?prefix=many/&count"
check "none is left" has body '{"count":0}'

# Each machine compacts its own logs, and knows when it has done that.
catch_up
for url in "$url_1" "$url_2" "$url_3"; do
	check "a compaction" ask_retrying 200 -X POST "$url/compact?full"
	check "works" has body '"result":"ok"'
	check "another one" ask_retrying 200 -X POST "$url/compact?full"
	check "finds nothing" has body '"selected_logs":0'
done
check "the value is still there" same_everywhere large "$work/large"

# Changes go on at another machine, after the leader has stopped.
check "the changes" ask_retrying 200 "$lead_url/changes?after=now"
seq=$(sed 's/{"seq":\([0-9]*\).*/\1/' "$work/body")
check "a change" ask_retrying 204 -X PUT -d 5 "$follow_url/keys/a"
stop TERM "$leader"
check "a change without it" ask_retrying 204 -X PUT -d 6 "$follow_url/keys/b"
check "is seen elsewhere" ask_retrying 200 "$other_url/keys/b"
check "changes since then" ask_retrying 200 "$other_url/changes?after=$seq"
check "are all there" has body '"key":"a".*"value":"5"' '"key":"b".*"value":"6"' '"cmd":"Mark"'
check "and nothing else" [ "$(wc -l <"$work/body")" -eq 3 ]
finish
