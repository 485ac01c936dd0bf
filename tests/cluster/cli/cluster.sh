#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: every node of a cluster offers what a single server does: large values, transactions,
# preconditions, expiry, deletes by prefix, the change feed and compaction.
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
		ask_retrying 200 "$url/keys/$1"
		cmp "$work/body" "$2" || return 1
	done
}

# All nodes know who wrote, whichever of them was asked.
check "a write with a token succeeds" \
	ask_retrying 201 -H "Authorization: Bearer $(cat "$work/alice")" -X PUT -d x \
	"$follow_url/keys/named"
names_alice() {
	[ "$(cat "$work"/store?/logs/*.log | count '"key":"named".*"by":"alice"')" -eq 3 ]
}
check "every node records the token's name" wait_for names_alice

# Large values.
head -c 5000000 /dev/urandom >"$work/large"
check "a follower forwards a large value" ask_retrying 201 -T "$work/large" "$follow_url/keys/large"
check "all nodes have the large value" same_everywhere large "$work/large"
check "a range request gets 206" ask_retrying 206 -H 'Range: bytes=4999990-' "$other_url/keys/large"
leader_bytes() { curl -s "$lead_url/stats" | sed 's/.*"log_bytes":\([0-9]*\).*/\1/'; }
bytes_before=$(leader_bytes)
check "If-None-Match refuses a second upload" \
	ask_retrying 412 -H 'If-None-Match: *' -T "$work/large" "$other_url/keys/large"
check "no part of the refused upload is stored" \
	test "$(leader_bytes)" -lt $((bytes_before + 100000))

# Concurrent writes exceed the capacity of the connection to the leader.
head -c 400000 "$work/large" >"$work/medium"
many() {
	seq 60 | sed "s|.*|url = \"$follow_url/keys/many/&\"\nupload-file = \"$work/medium\"|" \
		>"$work/many"
	command curl -s -Z --parallel-max 60 -K "$work/many" >"$work/body" 2>"$work/err" &&
		[ ! -s "$work/body" ]
}
check "concurrent writes succeed" many
check "another follower counts the keys" ask_retrying 200 "$other_url/keys?prefix=many/&count"
check "the count has all 60 keys" has body '{"count":60}'

# An aborted upload leaves nothing behind.
live_bytes() {
	ask_retrying 200 "$lead_url/stats"
	sed 's/.*"live_bytes":\([0-9]*\).*/\1/' "$work/body"
}
check "a small value is stored" ask_retrying 201 -X PUT -d 123456789 "$follow_url/keys/next"
live=$(live_bytes)
has_grown() {
	[ "$(live_bytes)" -gt "$live" ]
}
# With the next write, all nodes hear that the client has gone. Its own line may be longer by
# some digits.
is_as_before() {
	ask_retrying 204 -X PUT -d "$(date +%N)" "$follow_url/keys/next"
	[ "$(live_bytes)" -le $((live + 100)) ]
}
command curl -s --limit-rate 2M -T "$work/large" "$follow_url/keys/gone" >"$work/gone" &
client=$!
check "the upload's parts are stored" wait_for has_grown
end_process KILL $client
check "the aborted upload's parts are dropped" wait_for is_as_before
check "the aborted upload creates no key" ask_retrying 404 "$follow_url/keys/gone"

# Transactions and preconditions.
check "a follower forwards a transaction" ask_retrying 200 "$follow_url/changes" \
	-d '[{"cmd":"Set","key":"a","value":"1","if_seq":0},
	{"cmd":"Set","key":"b","value":"2"},{"cmd":"Rm","key":"none"}]'
check "a transaction with a failing Check gets 412" ask_retrying 412 "$follow_url/changes" \
	-d '[{"cmd":"Set","key":"a","value":"3"},
	{"cmd":"Check","key":"b","if_seq":0}]'
check "the problem names the failing Check" has body '"index":1,"key":"b"'
printf 1 >"$work/one"
check "the failed transaction changes nothing" same_everywhere a "$work/one"
etag=$(curl -sI "$other_url/keys/a" | tr -d '\r' | sed -n 's/^ETag: //p')
check "one node's ETag matches on another" ask_retrying 204 -X PUT -d 1 -H "If-Match: $etag" \
	"$follow_url/keys/a"
check "the outdated ETag gets 412" \
	ask_retrying 412 -X PUT -d 1 -H "If-Match: $etag" "$lead_url/keys/a"
check "a write that asks for Server-Timing succeeds" \
	ask_retrying 204 -X PUT -d 1 -H 'Prefer: server-timing' "$follow_url/keys/a"
check "Server-Timing has the commit's phases" has head '^server-timing: queue;.*append;.*sync;'

# Expiry, and removal by prefix.
check "a value with a TTL is stored" ask_retrying 201 -X PUT -d x "$follow_url/keys/short?ttl=1"
for url in "$url_1" "$url_2" "$url_3"; do
	check "the value expires at $url" \
		ask_retrying 404 -H 'If-None-Match: *' -H 'Prefer: wait=20' "$url/keys/short"
done
check "a delete by prefix succeeds" ask_retrying 200 -X DELETE "$other_url/keys?prefix=many/"
check "the delete reports 60 keys" has body '{"deleted":60}'
check "another follower counts the prefix" ask_retrying 200 "$follow_url/keys?prefix=many/&count"
check "the prefix is empty" has body '{"count":0}'

# Each node compacts its own logs, and knows when it has done that.
catch_up
for url in "$url_1" "$url_2" "$url_3"; do
	check "a full compaction gets 200" ask_retrying 200 -X POST "$url/compact?full"
	check "the compaction reports ok" has body '"result":"ok"'
	check "a second compaction gets 200" ask_retrying 200 -X POST "$url/compact?full"
	check "the second compaction selects no segment" has body '"selected_logs":0'
done
check "the large value survives the compactions" same_everywhere large "$work/large"

# The change feed resumes at another node after the leader has stopped.
check "the leader serves the change feed" ask_retrying 200 "$lead_url/changes?after=now"
seq=$(sed 's/{"seq":\([0-9]*\).*/\1/' "$work/body")
check "a write before the failover succeeds" ask_retrying 204 -X PUT -d 5 "$follow_url/keys/a"
stop TERM "$leader"
check "a write after the failover succeeds" ask_retrying 204 -X PUT -d 6 "$follow_url/keys/b"
check "the other survivor serves the key" ask_retrying 200 "$other_url/keys/b"
check "the feed resumes at another node" ask_retrying 200 "$other_url/changes?after=$seq"
check "the resumed feed has both writes" \
	has body '"key":"a".*"value":"5"' '"key":"b".*"value":"6"' '"cmd":"Mark"'
check "the resumed feed has no other change" [ "$(wc -l <"$work/body")" -eq 3 ]
finish
