#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a shard is served while any of its addresses works. An emptied or a foreign store at an
# address is neither read nor written, and no write arrives twice.
# Tier: tsan
lib=$(cd "$(dirname "$0")/../lib" && pwd)
# shellcheck source=tests/lib/shell.sh
. "$lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
# The replies of the mock are made up, so tests/contract must not get them.
unset EXCHANGES
python3 "$lib/failing_node.py" mock_url >arrived &
start a
start b
start c
url_e=
start e
move p/ "$url_a" "$url_b"
ask 201 -X PUT -d foreign "$url_c/keys/p/1"
ask 204 -X PUT -d '{"z/":{"state":"here","to":"http://127.0.0.1:1"}}' "$url_c/places"
ask 201 -X PUT -d one "$url_b/keys/p/1"
ask 201 -X PUT -d own "$url_a/keys/own"
check "the mock listens" wait_for grep -q http mock_url
mock=$(cat mock_url)

# header NAME: prints that header of the last reply.
header() {
	sed -n "s/^$1: \(.*\)\r/\1/Ip" head
}
ask 200 "$url_b/places"
id=$(header Aryavarth-Store)


# set_route URL PREFIX FIRST MORE...: tells the store at URL that shard $id has these addresses.
set_route() {
	entry="\"$2\":{\"state\":\"away\",\"store\":$id,\"at\":\"$3\""
	map_url=$1/places
	shift 3
	also=$(printf ',"%s"' "$@")
	[ $# -eq 0 ] || entry="$entry,\"also\":[${also#,}]"
	ask 204 -X PUT -d "{$entry}}" "$map_url"
}

# route URL...: gives a these addresses for p/, and restarts a, so that it begins with the first.
route() {
	set_route "$url_a" p/ "$@"
	stop TERM a
	start a
}

# assert_received PATTERN COUNT: so many requests like PATTERN have reached the mock.
assert_received() {
	[ "$(count -- "$1" arrived)" = "$2" ] || fail "not $2 times '$1': $(cat arrived)"
}

# ---- Frozen addresses. Their timeouts pass while the other cases run. ----
set_route "$url_b" r/ "$mock/frozen/r" "$mock/works/r"
set_route "$url_b" w/ "$mock/frozen/w" "$mock/works/w"
curl -sS "$url_b/keys/r/1" >frozen_read &
reader=$!
curl -sS -X PUT -d x "$url_b/keys/w/1" >frozen_write &
writer=$!
set_route "$url_b" d/ "$mock/frozen/d" "$mock/works/d"
curl -sS -X DELETE "$url_b/keys?prefix=d/" >frozen_delete &
deleter=$!
set_route "$url_b" s/ "$mock/stuck/s" "$mock/works/s"
curl -sS -X PUT -d x "$url_b/keys/s/1" >stuck_write &
stuck_writer=$!
set_route "$url_b" b/ "$mock/busy/b"
curl -sS -X PUT -d x "$url_b/keys/b/1" >busy_write &
busy_writer=$!
curl -sS "$url_b/keys/b/2" >busy_read &
busy_reader=$!
set_route "$url_b" l/ "$mock/busy/l" "$mock/works/l"
curl -sS "$url_b/keys/l/1" >/dev/null &
hasty_reader=$!

# ---- A dead address, a foreign store and an emptied one come before the owner ----
dead=http://127.0.0.1:1
head -c 5000000 /dev/urandom >large
# through_all STATUS PATH ARGUMENT...: the request passes the three bad addresses.
through_all() {
	route "$dead" "$url_c" "$url_e" "$url_b"
	wanted=$1
	path=$2
	shift 2
	ask "$wanted" "$@" "$url_a$path"
	curl -sS "$url_a/metrics" >metrics
	check "$path fails over 3 times" grep -qx 'aryavarth_proxy_failovers_total 3' metrics
}
through_all 200 /keys/p/1
is_body one
through_all 200 /keys/p/1 -I
through_all 201 /keys/p/large -T large
through_all 201 /keys/p/piped -T - <large
through_all 200 /keys/p/piped
check "the large value is whole" cmp body large
through_all 200 '/keys/p/n?incr' -X POST
through_all 200 '/keys?start=o' -H 'Accept: text/plain'
is_body "$(printf 'own\np/1\np/large\np/n\np/piped')"
through_all 200 '/changes?prefix=p/n&after=0' -H 'Prefer: wait=20'
check "the feed is the owner's" grep -q '"key":"p/n"' body
route "$url_c" "$url_b"
command curl -sN -H 'Accept: text/event-stream' "$url_a/changes?prefix=p/n&after=0" >events &
watcher=$!
check "a watch fails over" wait_for grep -q '"key":"p/n"' events
kill "$watcher"
through_all 200 '/places?peer=p/'
[ "$(header Aryavarth-Store)" = "$id" ] || fail "the peer is not $id: $(cat head)"

ask 200 "$url_a/keys/p/n"
is_body 1
ask 200 "$url_a/metrics"
for line in 'failovers_total 3' 'requests_total{outcome="replied"} 2' \
	'request_duration_seconds_count 2'; do
	check "the metrics have $line" grep -qxF "aryavarth_proxy_$line" body
done
ask 200 -H 'Accept: text/plain' "$url_c/keys?prefix=p/"
is_body p/1
ask 200 -H 'Accept: text/plain' "$url_e/keys"
is_body ''

through_all 200 '/keys?prefix=p/l' -X DELETE
is_body '{"deleted":1}'
through_all 200 '/keys?prefix=p/p&shards=all' -X DELETE
is_body '{"deleted":1}'

# ---- No address works ----
route "$url_c"
ask 503 -X PUT -d x "$url_a/keys/p/1"
is_problem place-unknown
check "the error names the shard" grep -q "not shard $id" body
[ -z "$(header Aryavarth-Store-Mismatch)" ] || fail "the proxy claims to be the wrong store"
route "$dead" "$url_c"
# The second request begins with the address that has replied.
for detail in "$dead: .*; $url_c: another store" "$url_c: another store answers; $dead: "; do
	ask 503 "$url_a/keys/p/1"
	is_problem place-unreachable
	check "the error names both addresses" grep -q "$detail" body
done
[ "$(count event=address_failed loga)" = 2 ] || fail "not one event an address: $(cat loga)"

# ---- A write fails over only if it had no effect ----
route "$mock/no-leader" "$mock/broken" "$mock/works"
ask 200 "$url_a/places"
ask 500 -X PUT -d value -H "Aryavarth-Store: $(header Aryavarth-Store)" "$url_a/keys/p/once"
is_problem outcome-unknown
assert_received "^PUT /no-leader/keys/p/once 5 $id\$" 1
assert_received "^PUT /broken/keys/p/once 5 $id\$" 1
assert_received '/works/keys/p/once' 0
ask 200 -X PUT -d value "$url_a/keys/p/next"
has head '^Location: /keys/x'
assert_received /keys/p/next 1
route "$mock/no-leader" "$mock/broken" "$mock/works"
ask 200 "$url_a/keys/p/read"
is_body mock
route "$mock/no-leader" "$mock/works"
ask 503 -T large "$url_a/keys/p/long"
is_problem no-leader
assert_received /keys/p/long 1

# ---- After a timeout, requests begin elsewhere ----
wait "$reader" "$writer" "$deleter" "$stuck_writer" "$busy_writer" "$busy_reader" "$hasty_reader"
check "a read fails over" grep -qx mock frozen_read
check "a write fails over after a ping" grep -qx mock frozen_write
assert_received '^GET /frozen/w/livez' 1
assert_received '^PUT /works/w/keys/w/1 1 ' 1
check "a delivered write gets outcome-unknown" grep -q outcome-unknown stuck_write
assert_received /keys/s/1 1
check "a write waits for a node that answers pings" grep -qx mock busy_write
assert_received /keys/b/1 1
check "a read without another address waits" grep -qx mock busy_read
assert_received '^GET /busy/l/livez' 0
check "a delete by prefix fails over" grep -qx mock frozen_delete
assert_received '^GET /frozen/d/livez' 1
assert_received '^DELETE ' 1
ask 200 "$url_b/keys/r/2"
ask 200 -X PUT -d x "$url_b/keys/w/2"
ask 200 -X PUT -d x "$url_b/keys/s/2"
assert_received ' /frozen/' 3
assert_received ' /stuck/' 3 # the write, a ping before it, and one beside it

# ---- A kept-alive connection to a node that has died gets no write ----
route "$url_b" "$mock/works"
ask 204 -X PUT -d two "$url_a/keys/p/1"
stop KILL b
ask 200 -X PUT -d three "$url_a/keys/p/1"
is_body mock
finish
