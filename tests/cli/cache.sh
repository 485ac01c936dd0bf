#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a server with --cache-bytes evicts what no GET has asked for, takes any number of writes,
# and never starts on somebody's data. tests/unit/store/cache has the waiting of writers.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$top/tests/lib/sharding.sh"
cd "$work" || exit 1

stat_of() {
	curl -qsS "$url_a/stats" | jq -r ".$1"
}
has_shrunk_to() {
	[ "$(stat_of live_bytes)" -le "$1" ]
}
has_key() {
	curl -qsS "$url_a/keys?prefix=$1" | jq -e '.keys | length > 0' >/dev/null
}
# put FILE GLOB CURL-ARGUMENT...: each key of GLOB is created.
put() {
	file=$1 glob=$2
	shift 2
	statuses=$(command curl -qs -w '%{http_code}\n' -T "$file" "$@" "$url_a/keys/$glob" |
		sort -u)
	[ "$statuses" = 201 ] || fail "PUT $glob: $(echo "$statuses" | head -n 3)"
}
# refused STATUS PATTERN ARGUMENT...: the server does not start.
refused() {
	wanted=$1 pattern=$2
	shift 2
	expect "$wanted" serve --dir storea --listen 127.0.0.1:0 "$@"
	assert_stderr "$pattern"
}

# ---- Only a cache becomes a cache ----
refused 2 'exclude each other' --cache-bytes 1M --peers 127.0.0.1:1 --peer-address 127.0.0.1:1
refused 2 'at least 1MiB' --cache-bytes 1048575
refused 2 'needs --cache-bytes' --become-cache
expect 0 set precious 1 --dir storea
echo mine >storea/CACHE
before=$(find storea -type f ! -name LOCK -exec cksum {} + | sort)
refused 3 'add --become-cache' --cache-bytes 1M
export ARYAVARTH_BECOME_CACHE=true
refused 3 'add --become-cache' --cache-bytes 1M
unset ARYAVARTH_BECOME_CACHE
check "a refusal changes no file" \
	[ "$(find storea -type f ! -name LOCK -exec cksum {} + | sort)" = "$before" ]
expect 0 rm precious --dir storea
refused 3 'add --become-cache' --cache-bytes 1M
expect 0 compact --dir storea --tombstone-seconds 0
check "only the history has the key" [ "$(cat storea/logs/*.log | count precious)" -eq 0 ]
refused 3 'add --become-cache' --cache-bytes 1M
expect 0 set precious 1 --dir storea
start a --cache-bytes 1M --become-cache
check "the log announces eviction" grep -q 'event=cache .*this store evicts' loga
check "/stats has the cache's size and durability" \
	[ "$(stat_of cache_bytes) $(stat_of durability)" = "1048576 interval" ]
for option in '"history":0,' '"tombstone-seconds":0,' '"compact-stale-bytes":131072,' \
	'"rotate-bytes":32768,' '"merge-bytes-max":65536,'; do
	check "a cache defaults to $option" grep -qF "$option" storea/OPTIONS
done

# ---- The largest value ----
head -c 131072 /dev/zero | tr '\0' v >eighth
{ cat eighth; printf v; } >larger
ask 201 -T eighth "$url_a/keys/eighth"
ask 413 -T larger "$url_a/keys/larger"
ask 413 -T - "$url_a/keys/larger" <larger
jq -Rc '{cmd: "Set", key: "larger", value: .}' larger >line
ask 413 -H 'Content-Type: application/x-ndjson' --data-binary @line "$url_a/changes"
jq -sc . line >array
ask 413 -H 'Content-Type: application/json' --data-binary @array "$url_a/changes"
ask 204 -X DELETE "$url_a/keys/eighth"

# ---- What counts as a read ----
start b
ask 201 -X PUT -d 1 "$url_a/keys/far/1"
move far/ "$url_a" "$url_b"
ask 200 -X PUT -d me "$url_a/keys/job?lock"
head -c 20000 eighth >small
put small '{get,head,unchanged,named,listed}'
ask 200 "$url_a/keys/get"
ask 200 -I "$url_a/keys/head"
ask 304 -H 'If-None-Match: *' "$url_a/keys/unchanged"
ask 200 "$url_a/keys?key=named"
ask 200 "$url_a/keys?prefix=listed&include=value"
ask 200 "$url_a/changes?after=0"
put small 'first[10-69]'
check "the cache shrinks" wait_for has_shrunk_to 1048576
for key in get head unchanged named job.lock; do
	check "$key is not evicted" has_key $key
done
has_key listed && fail "a list or a feed counts as a read"
# On one connection, the reply cache answers from the third GET on. The hot key is an old one, which
# the hand meets once in a lap. It may meet a new one at the end of a lap, and again at once.
set -- -qs
for round in $(seq 40); do
	set -- "$@" -o /dev/null "$url_a/keys/get" --next -o /dev/null -T small \
		"$url_a/keys/second${round}_[1-5]" --next
done
command curl "$@" -fs -o /dev/null "$url_a/keys/get" >/dev/null || fail "a hot key is evicted"
ask 200 "$url_a/keys/far/1"
ask 200 "$url_a/metrics"
check "the metrics count evictions" grep -q '^aryavarth_cache_evictions_total [1-9]' body
check "no history is kept" [ "$(stat_of history_bytes)" = 0 ]

# ---- Commands neither evict nor unmark ----
stop TERM a
expect 0 set more 1 --dir storea
expect 0 compact --dir storea
expect 0 verify --dir storea
check "segments stay small" [ -z "$(find storea/logs -size +1000k)" ]
expect 0 salvage storea salvaged
check "a salvaged store is not a cache" [ ! -e salvaged/CACHE ]

# ---- Uploads that together exceed the cache, and an import ----
start a --cache-bytes 12M --max-value-bytes 1G --durability never
check "an option overrides a default" [ "$(stat_of durability)" = never ]
head -c 1572864 /dev/urandom >large
put large 'large[1-40]' --no-progress-meter --parallel --parallel-immediate --parallel-max 20
printf v | cat large - >larger
ask 413 -T - "$url_a/keys/larger" <larger
base64 -w 0 large >encoded
for i in $(seq 16); do
	printf '{"cmd":"Set","key":"imported%s","value_b64":"' "$i"
	cat encoded
	echo '"}'
done >lines
expect 0 import lines --server "$url_a"
ask 200 "$url_a/keys/imported16"
check "the last value is whole" cmp -s body large
ask 200 "$url_a/keys/job.lock"
stop TERM a

# ---- A server without the option ends the cache ----
start a
check "the marker is gone" [ ! -e storea/CACHE ]
check "/stats reports no cache" [ "$(stat_of cache_bytes)" = 0 ]
stop TERM a
refused 3 'add --become-cache' --cache-bytes 1M
finish
