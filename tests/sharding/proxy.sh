#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: every shard proxies a request to the key's owner, and returns the owner's response. If
# the owner is frozen, slow or down, the client learns whether its write may have been stored.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
mib=1048576
page=http://page.example

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost \
	-addext "subjectAltName=IP:$host" -keyout key.pem -out cert.pem 2>/dev/null
start a --cors-origin "$page" --tls-ca cert.pem
start b --cors-origin "$page" --max-value-bytes $((20 * mib))
move photos/ "$url_a" "$url_b"
here=$url_a/keys/photos
there=$url_b/keys/photos

# ---- Every method, and what a reply says ----

ask 201 -X PUT -d one -H 'Content-Type: text/x-one' -H 'Aryavarth-Meta-By: me' "$here/1"
has head '^location: /keys/photos/1'
ask 200 "$there/1"
is_body one
cp head direct
ask 200 "$here/1"
is_body one
for name in etag content-type content-length aryavarth-meta-by cache-control accept-ranges; do
	has head "$(grep -i "^$name:" direct | tr -d '\r')"
done
tag=$(sed -n 's/^[Ee][Tt]ag: \(.*\)\r/\1/p' head)
ask 200 -I "$here/1"
has head '^content-length: 3'
ask 304 -H "If-None-Match: $tag" "$here/1"
ask 206 -r 1-1 "$here/1"
is_body n
ask 416 -r 9-9 "$here/1"
ask 412 -X PUT -d two -H 'If-Match: "1"' "$here/1"
ask 204 -X PUT -d two -H "If-Match: $tag" "$here/1"
ask 400 -X PUT -d two "$here/1?ttl=x"
is_problem invalid-parameter
ask 201 -X POST -d added "$url_a/keys?prefix=photos/"
added=$(sed -n 's/^[Ll]ocation: \(.*\)\r/\1/p' head)
ask 200 "$url_b$added"
is_body added
ask 204 -X DELETE "$here/1"
ask 404 "$here/1"
is_problem key-not-found
ask 404 "$there/1"
ask 200 -X PUT -d me "$here/1?lock"
ask 423 -X PUT -d you "$there/1?lock"
ask 200 -X DELETE "$here/1?lock"

# An empty value, and one without a length.
ask 201 -X PUT -H 'Content-Length: 0' "$here/empty"
ask 200 "$here/empty"
is_body ''
echo chunked | ask 201 -T - "$here/chunked"
ask 200 "$there/chunked"
is_body chunked

# Gateways give every request a chunked body, also an empty one. A read stays a read.
for target in keys/photos/chunked 'keys?prefix=photos/c' 'changes?prefix=photos/c'; do
	ask 200 -X GET -T - "$url_a/$target" </dev/null
	grep -q chunked body || fail "a chunked GET of $target: $(cat body)"
done
ask 200 "$there/chunked"
is_body chunked

# All forms of a key, and the connection stays open.
for form in keys/photos/%C3%A4%20%2B%3F keys/photos%2F%c3%a4%20%2b%3f keys-b64/cGhvdG9zL8OkICs_; do
	ask 201 -X PUT -d "$form" "$url_a/$form"
	ask 200 "$url_b/keys/photos/%C3%A4%20%2B%3F"
	is_body "$form"
	ask 204 -X DELETE "$url_a/$form"
done
opened=$(curl -qsS -o body -o body -w '%{num_connects}' "$here/chunked" "$here/chunked")
[ "$opened" = 10 ] || fail "the connection does not stay open: $opened"

# Pages of other origins ask the first store, and both have the same id for the request.
ask 404 -H "Origin: $page" -H 'X-Request-Id: mine-1' "$here/none"
has head "^access-control-allow-origin: $page"
has head '^x-request-id: mine-1'
grep -q '"urn:request:mine-1"' body || fail "the request ID was not forwarded: $(cat body)"

# Each of the two stores has reasons for a Vary, and each is named once.
ask 200 -H 'X-Forwarded-Prefix: /front' "$url_a/keys?prefix=photos/&limit=1"
has head '^link: </front/keys?'
varies=$(sed -n 's/^[Vv]ary: \(.*\)\r/\1/p' head | sort | xargs)
[ "$varies" = 'Accept Origin X-Forwarded-Prefix' ] || fail "the reply varies with $varies"

# The other store may speak HTTPS.
start c --tls-cert cert.pem --tls-key key.pem
expect 0 move s/ --server "$url_a" --to "https://${url_c#http://}" --tls-ca cert.pem
ask 201 -X PUT -d secret "$url_a/keys/s/1"
ask 200 "$url_a/keys/s/1"
is_body secret

# ---- Long bodies ----

head -c $((9 * mib + 5)) /dev/urandom >long
ask 201 -T long "$here/long"
ask 200 "$here/long"
cmp -s long body || fail "a long value comes back changed"
has head "^content-length: $((9 * mib + 5))"
ask 206 -r 5000000-9000000 "$here/long"
tail -c +5000001 long | head -c 4000001 | cmp -s - body || fail "a long range has other bytes"
ask 204 -T - "$here/long" <long
ask 200 "$there/long"
cmp -s long body || fail "a long chunked value arrives changed"
head -c $((21 * mib)) /dev/zero >longer
ask 413 -T longer "$here/longer"
is_problem value-too-large

# A truncated upload stores nothing, with or without Content-Length.
mkfifo in
command curl -qsS -T - "$here/half" <in >said 2>&1 &
sender=$!
exec 3>in
head -c $((3 * mib)) long >&3
end_process KILL $sender
exec 3>&-
command curl -qsS --limit-rate 2M -T long "$here/half" >said 2>&1 &
sender=$!
sleep 1
end_process KILL $sender
ask 201 -X PUT -d after "$here/after"
ask 404 "$there/half"

# ---- Waiting and following ----

curl -qsS -H 'Prefer: wait=50' "$here/soon" >soon &
waiter=$!
curl -qsSN "$url_a/changes?prefix=photos/&follow&after=now" >stream &
follower=$!
check "the stream begins" wait_for grep -q Mark stream
ask 201 -X PUT -d now "$here/soon"
wait $waiter || fail "the wait fails"
[ "$(cat soon)" = now ] || fail "the wait ends with $(cat soon)"
check "the stream goes on" wait_for grep -q '"key":"photos/soon"' stream
end_process TERM $follower 143

# ---- A store that is stopped, and one that is gone ----

kill -STOP "$pid_b"
curl -qsS -X PUT -d maybe "$here/maybe" >stopped &
writer=$!
ask 503 "$here/after"
is_problem place-unreachable
has head '^retry-after: 1'
grep -q "$url_b" body || fail "the problem does not name the store: $(cat body)"
wait $writer
grep -q outcome-unknown stopped || fail "a write to a stopped store: $(cat stopped)"
kill -CONT "$pid_b"
ask 200 "$here/after"
is_body after
stop KILL b
ask 503 "$here/after"
is_problem place-unreachable
ask 503 -X PUT -d no "$here/after"
is_problem place-unreachable
ask 201 -X PUT -d yes "$url_a/keys/other"

kill -TERM "$pid_a"
status=0
wait "$pid_a" || status=$?
[ $status -eq 0 ] || fail "the first store ends with $status"
finish
