#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --tls-ca, neither a command nor a proxying server trusts the system's authorities.
# Without it, both do. The test has a directory of system authorities of its own.
# Tier: tsan_soak
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1

for name in public private; do
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
		-subj "/CN=$name" -addext "subjectAltName=IP:$host" -keyout $name.key \
		-out $name.crt 2>openssl.log || fail "openssl: $(cat openssl.log)"
done
mkdir system
cp public.crt system/ca-certificates.crt
cp public.crt "system/$(openssl x509 -noout -hash -in public.crt).0"
mount --bind system /etc/ssl/certs || exit 1

start b --tls-cert public.crt --tls-key public.key
owner=https://${url_b#http://}
expect 0 health --server "$owner"
expect 0 health --server "$owner" --tls-ca public.crt
expect 3 list --server "$owner" --tls-ca private.crt
assert_stderr certificate

# proxies STATUS ARGUMENT...: store a, started with these arguments, replies so for a key of b.
proxies() {
	stop TERM a
	start a "${@:2}"
	ask "$1" "$url_a/keys/p/1"
}
start a
ask 201 -X PUT -d v "$url_a/keys/p/1"
move p/ "$url_a" "$owner"
ask 200 "$url_a/keys/p/1"
proxies 200 --tls-ca public.crt
proxies 503 --tls-ca private.crt
is_problem place-unreachable

finish
