#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: at each start, a server warns if it is open to other hosts without authentication, or if
# it listens on loopback inside a container. Otherwise it does not. A server without tokens also
# warns of the first request that comes through a reverse proxy.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1
unset container KUBERNETES_SERVICE_HOST

# warns EVENTS ARGUMENT...: a server with these arguments logs exactly these warnings.
warns() {
	wanted=$1
	shift
	serve --dir data "$@"
	stop_server TERM
	got=$(sed -n 's/.* level=warn event=\([a-z_]*\) hint=".*"$/\1/p' serve)
	check "serve $*: the warnings are '$got', not '$wanted'" [ "$got" = "$wanted" ]
}

# The second start finds a store.
warns no_authentication --listen 0.0.0.0:0 --insecure
warns no_authentication --listen 0.0.0.0:0 --insecure

touch tokens
openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt \
	2>/dev/null
set -- --listen 0.0.0.0:0 --insecure
warns tokens_unencrypted "$@" --tokens tokens
set -- "$@" --tls-cert tls.crt --tls-key tls.key
warns no_authentication "$@"
warns '' "$@" --tokens tokens
warns '' "$@" --tls-client-ca tls.crt

# This test may itself run in a container.
here=
[ ! -e /.dockerenv ] && [ ! -e /run/.containerenv ] || here=loopback_in_container
warns "$here" --insecure
for name in container KUBERNETES_SERVICE_HOST; do
	export "$name=x"
	warns loopback_in_container
	warns '' "$@" --tokens tokens
	unset "$name"
done

# ---- Behind a reverse proxy ----

# has_warned COUNT NAME: server NAME has warned of a proxy this often.
has_warned() {
	equals "the warnings of $2" "$(count 'level=warn event=proxy_without_tokens' "log$2")" "$1"
}

# The value is in the reply cache before the proxy asks for it.
for header in 'Forwarded: for=192.0.2.1' 'Via: 1.1 gateway' 'x-forwarded-for: 192.0.2.1' \
	'X-Forwarded-Host: kv.example.com' 'X-Forwarded-Proto: https' 'X-Real-IP: 192.0.2.1'; do
	start a --threads 1 --probe-listen "$host:0"
	key=$url_a/keys/hot
	expect 0 set hot value --server "$url_a"
	curl -sf "$key" "$key" "$key" "$key" >/dev/null
	ask 200 -H "$header" "$(sed -n 's/.*_for_probes address=\([^ ]*\).*/\1/p' loga)/readyz"
	has_warned 0 a
	curl -sf -H "$header" "$key" "$key" >/dev/null
	has_warned 1 a
	stop TERM a
done
proxied=(-H 'X-Forwarded-For: 192.0.2.1')

# The proxy's certificate admits all of its clients. --insecure speaks only of --listen.
start a --insecure --tls-cert tls.crt --tls-key tls.key --tls-client-ca tls.crt
ask 200 -k --cert tls.crt --key tls.key "${proxied[@]}" "https://${url_a#http://}/keys/hot"
has_warned 1 a
stop TERM a

# A shard with tokens proxies to one without.
start a
start b
expect 0 move hot --server "$url_a" --to "$url_b"
stop TERM a
"$aryavarth" token anyone read >tokens 2>/dev/null
start a --tokens tokens
ask 200 "${proxied[@]}" "$url_a/keys/hot"
has_warned 0 a
has_warned 0 b
stop TERM a
stop TERM b
finish
