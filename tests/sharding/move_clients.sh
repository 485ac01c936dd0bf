#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: no client takes a move for a delete. A watch ends and resyncs at the new owner, a long
# poll is proxied, and an undo leaves moved keys alone.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
start a --listen 127.0.0.1:0
start b

lacks() {
	! grep -q -e "$2" "$1" || fail "$1 has '$2': $(grep -e "$2" "$1" | head -n 3)"
}

last_mark() {
	sed -n 's/^{"seq":\([0-9]*\),.*"cmd":"Mark".*/\1/p' "$1" | tail -n 1
}

has_watchers() {
	curl -qsS "$url_a/metrics" | grep -q "^aryavarth_watchers $1\$"
}

# A kill during a store's first placement leaves this behind. The move still works.
ask 201 -X PUT -d '{}' "$url_b/keys/aryavarth:places"
ask 201 -X PUT -d old "$url_a/keys/p/1"
ask 201 -X PUT -d stays "$url_a/keys/other"
ask 200 "$url_a/changes"
before=$(last_mark body)

# ---- Clients that are there while the prefix moves ----
curl -qsS -m 70 --retry 5 -o waited -H 'Prefer: wait=60' "$url_a/keys/p/new" &
waiter=$!
curl -qsS -N -m 60 -o stream "$url_a/changes?prefix=p/&follow" &
stream=$!
curl -qsS -N -m 60 -o events -H 'Accept: text/event-stream' "$url_a/changes?prefix=p/1" &
events=$!
curl -qsS -m 70 -o poll -H 'Prefer: wait=60' "$url_a/changes?prefix=p/&after=$before" &
poll=$!
curl -qsS -N -m 60 -o wider "$url_a/changes?prefix=p&follow" &
check "all four watchers are connected" wait_for has_watchers 4
check "the stream of more keys is up to date" wait_for grep -q '"Mark"' wider
lacks wider elsewhere
check "the stream is up to date" wait_for grep -q '"Mark"' stream
move p/ "$url_a" "$url_b"
check "the stream ends" wait $stream
check "the event stream ends" wait $events
check "the long poll of the feed ends" wait $poll
check "the long poll ends with a Mark to resume from" [ "$(last_mark poll)" -ge "$before" ]
for file in stream events poll; do
	lacks $file '"Rm"'
done
check "a stream of more keys says that it lacks some" wait_for grep -q '"elsewhere":true' wider
ask 409 "$url_b/keys?count&prefix=p"
check "a count names the other store" grep -q "every other key is owned by $url_a" body
ask 201 -X PUT -d come "$url_b/keys/p/new"
check "the request for a key goes on waiting at the new store" wait $waiter
check "the waiting request gets the value" [ "$(cat waited)" = come ]
ask 200 "$url_a/changes?prefix=p/&after=$(last_mark stream)"
check "the resumed feed has a Reset" grep -q '"cmd":"Reset"' body
check "the resumed feed has the moved keys" grep -q '"key":"p/1"' body

# ---- The history begins with the move ----
ask 200 "$url_b/changes?after=now"
after=$(last_mark body)
ask 204 -X PUT -d new "$url_b/keys/p/1"
ask 204 -X PUT -d changed "$url_a/keys/other"
for url in "$url_a" "$url_b"; do
	ask 410 "$url/keys/p/1?at=1h"
	ask 410 "$url/changes?undo=1h&prefix=p/"
	ask 410 "$url/changes?at=1h&prefix=p/"
	ask 200 "$url/keys/p/1?at=$after"
	is_body old
	ask 200 "$url/changes?undo=$after&prefix=p/"
	check "an undo has the value after the move" grep -q '"key":"p/1".*"value":"old"' body
	ask 200 "$url/keys/p/1?history"
	check "versions say since when they are known" grep -q '"since":"20' body
done
ask 410 "$url_b/changes?undo=1h"
for parameter in undo at; do
	ask 200 "$url_a/changes?$parameter=$before"
	check "the old store has its own keys" grep -q '"key":"other".*"value":"stays"' body
	lacks body '"key":"p/'
	[ $parameter = at ] || lacks body aryavarth:places
done
check "a whole state says that it is a shard's" grep -q 'aryavarth:places.*unknown' body

# ---- A backup that another program has written anew is still one ----
ask 200 "$url_a/changes?prefix=p"
sed 's/,"/, "/g' body >backup
expect 0 import --dir restored backup

# ---- One store under two names ----
expect 0 places --server "http://localhost:${url_a##*:}"
finish
