#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a multi-get is proxied if one other shard owns all its keys, and a token gets no more by
# that. The shard that owns a key decides whether to accept what only a cache accepts.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

start a
start b --cache-bytes 1G
for key in own p/ann/1 p/bob/1 q/1; do
	ask 201 -X PUT -d "of $key" "$url_a/keys/$key"
done
move p/ "$url_a" "$url_b"
move q/ "$url_a" "$url_b"

ask 200 -H 'Accept: text/plain' "$url_a/keys?key=q/1&key=p/none&key_b64=cC9hbm4vMQ"
is_body "$(printf 'q/1\np/ann/1')"
ask 200 -I "$url_a/keys?key=q/1&key=p/ann/1"
ask 200 "$url_a/keys?$(seq -f 'key=q/%g' -s '&' 700)&include=value"
check "the value comes through the proxy" grep -q '"value":"of q/1"' body
ask 409 "$url_a/keys?key=q/1&key=own"
is_problem lives-elsewhere
ask 200 "$url_a/keys?key=own"

# After the second move, the map of a names two shards for keys that have one owner.
start c
move r/ "$url_a" "$url_c"
ask 409 "$url_a/keys?key=r/1&key=q/1"
is_problem lives-elsewhere
move r/ "$url_c" "$url_b"
ask 200 -H 'Accept: text/plain' "$url_a/keys?key=r/1&key=q/1"
is_body q/1

ask 200 "$url_a/keys/q/1?v=2"
is_body 'of q/1'
ask 201 -X PUT -d artifact "$url_a/keys/q/2?slug=x"
ask 400 -X PUT -d artifact "$url_a/keys/own?slug=x"
ask 400 -X PUT -d artifact "$url_b/keys/own?slug=x"
ask 404 -X PROPFIND -d '<propfind/>' "$url_a/keys/q/x/"
ask 201 -X MKCOL "$url_a/keys/q/x/"
ask 501 -X MKCOL "$url_a/keys/own/"
ask 501 -X MKCOL "$url_b/keys/own/"

# The owner has no tokens.
"$aryavarth" token ann get p/ann/ >tokens 2>token
stop TERM a
start a --tokens tokens --listen "${url_a#http://}"
ask 200 -u "x:$(cat token)" "$url_a/keys?key=p/ann/1&key=p/ann/2&include=value"
check "the token gets its value" grep -q '"value":"of p/ann/1"' body
ask 403 -u "x:$(cat token)" "$url_a/keys?key=p/ann/1&key=p/bob/1"
ask 403 -u "x:$(cat token)" -H 'Aryavarth-Permissions: get=p/ann/1' "$url_a/keys?key=p/ann/2"
ask 401 "$url_a/keys?key=p/ann/1"
ask 200 -u "x:$(cat token)" -T - -X POST "$url_a/multiget?include=value" <<<'["p/ann/1"]'
check "a chunked POST gets the value" grep -q '"value":"of p/ann/1"' body
ask 403 -u "x:$(cat token)" -d '["p/ann/1","p/bob/1"]' "$url_a/multiget"
# A read never has an unknown outcome.
stop KILL b
ask 503 -u "x:$(cat token)" -d '["p/ann/1"]' "$url_a/multiget"
is_problem place-unreachable
finish
