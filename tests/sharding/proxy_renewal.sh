#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a proxy and a running command follow the changes of --tls-ca, and a command those of
# --token-file. A bad file keeps the old CAs, and a withdrawn CA counts for no connection. A restart
# of an owner with HTTPS costs no request.
# Tier: tsan
lib=$(cd "$(dirname "$0")/../lib" && pwd)
# shellcheck source=tests/lib/shell.sh
. "$lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$lib/sharding.sh"

cd "$work" || exit 1
unset EXCHANGES
owner=https://$host:7081
for ca in old new; do
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
		-subj "/CN=$ca" -addext "subjectAltName=IP:$host" -keyout $ca.key \
		-out $ca.crt 2>openssl.log || fail "openssl: $(cat openssl.log)"
done

# own CA ARGUMENT...: starts or restarts the owner, with the certificate of CA.
own() {
	ca=$1
	shift
	[ -z "$pid_b" ] || stop TERM b
	start b --listen "$host:7081" --tls-cert "$ca.crt" --tls-key "$ca.key" "$@"
}

# trust EVENT: replaces the file of --tls-ca by standard input, and waits for the proxy's EVENT.
trust() {
	events=$(count "event=$1" loga)
	cat >next.crt
	mv next.crt trust.crt
	check "the proxy logs $1" wait_for \
		awk "/event=$1/ { count++ } END { exit count <= $events }" loga
}

# sees FILE VALUE: a write of VALUE through the proxy reaches the watch that prints to FILE.
sees() {
	ask 204 -X PUT -d "$2" "$key"
	check "$1 has $2" wait_for grep -q "\"$2\"" "$1"
}

# ---- A server starts without the file ----
start a --tls-ca trust.crt
check "a missing file is logged" grep -q event=ca_not_read loga
own old
trust ca_read <old.crt
key=$url_a/keys/p/1
ask 201 -X PUT -d one "$key"
expect 0 move p/ --server "$url_a" --to "$owner" --tls-ca trust.crt
"$aryavarth" watch p/ --json --after 0 --server "$owner" --tls-ca trust.crt >direct 2>watch.log &
watching=$!
sees direct two

# ---- The owner has closed the keep-alive connections ----
own old
ask 204 -X PUT -d three "$key"
own old
ask 204 -X DELETE "$key"
# These long polls leave more connections than libcurl would try for a read.
curl -s -Z --parallel-immediate -H 'Prefer: wait=1' "$url_a/keys/p/none[1-8]" >/dev/null 2>&1
own old
ask 404 "$key"
ask 201 -X PUT -d four "$key"

# ---- A bad file keeps the old CA, also for new connections ----
{ cat new.crt; head -c 300 old.crt; } | trust ca_refused
own old
sees direct five

# ---- A CA is added ----
exits 18 curl -sN "$url_a/changes?follow&prefix=p/" >proxied &
following=$!
sees proxied six
cat old.crt new.crt | trust ca_read
sees proxied seven

# ---- A CA is withdrawn, while its connections are open ----
expect 0 places --server "$url_a" --tls-ca old.crt
trust ca_read <new.crt
ask 503 "$key"
is_problem place-unreachable
check "the proxied watch ends" wait_for grep -q 'event=reply_cut_off.*CAs have changed' loga
# The command still reaches both shards, but that is not enough.
expect 1 places --server "$url_a" --tls-ca old.crt
assert_stderr "$url_a: .*certificate.*its route for 'p/' does not work"
own new
wait $following
sees direct eight
kill $watching

# ---- A token is replaced ----
"$aryavarth" token first admin >tokens 2>secret
own new --tokens tokens
# shellcheck disable=SC2016 # the command's shell expands it
"$aryavarth" watch p/ --after 0 --server "$owner" --tls-ca trust.crt --token-file secret \
	--exec 'echo "$ARYAVARTH_TOKEN" >>used' 2>watch.log &
check "the first token is used" wait_for grep -qFf secret used
"$aryavarth" token second admin >tokens 2>secret
own new --tokens tokens
expect 0 set p/2 nine --server "$owner" --tls-ca trust.crt --token-file secret
check "the second token is used" wait_for grep -qFf secret used
kill $!
finish
