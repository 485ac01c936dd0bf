#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: without libcurl's CA file, commands, the proxy and the fetch of a JWK set trust
# SSL_CERT_FILE, or else the CA file of another kind of system. --tls-ca and ca= replace those too.
# The test has an /etc of its own.
# Tier: tsan_soak
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1
unset SSL_CERT_FILE
debian=etc/ssl/certs/ca-certificates.crt
fedora=etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem

for name in right wrong; do
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj "/CN=$name" \
		-addext "subjectAltName=IP:$host" -keyout $name.key -out $name.crt \
		2>openssl.log || fail "openssl: $(cat openssl.log)"
done
modulus=$(openssl rsa -in right.key -noout -modulus | cut -d = -f 2 | basenc --base16 -d |
	basenc --base64url -w 0 | tr -d =)
mkdir -p etc/ssl/certs etc/pki/tls/certs "${fedora%/*}"
for name in alternatives ld.so.cache passwd; do
	[ ! -e /etc/$name ] || cp -RP /etc/$name etc
done
mount --bind etc /etc || exit 1

start b --tls-cert right.crt --tls-key right.key
owner=https://${url_b#http://}

is_trusted() {
	expect 0 list --server "$owner"
}
is_distrusted() {
	expect 3 list --server "$owner" "$@"
	assert_stderr 'trusts other certificates'
}

# ---- Commands ----

is_distrusted
for bundle in $fedora etc/pki/tls/certs/ca-bundle.crt etc/ssl/ca-bundle.pem etc/ssl/cert.pem; do
	cp right.crt "$bundle"
	is_trusted
	rm "$bundle"
done

# libcurl's own file comes first, unless it is a dangling link.
cp wrong.crt $debian
cp right.crt $fedora
SSL_CERT_FILE=right.crt is_distrusted
ln -sf missing $debian
is_trusted
rm $debian

# SSL_CERT_FILE comes next, unless it is missing too.
SSL_CERT_FILE=wrong.crt is_distrusted
SSL_CERT_FILE=missing.crt is_trusted
cp wrong.crt $fedora
SSL_CERT_FILE=right.crt is_trusted

cp right.crt $fedora
SSL_CERT_FILE=right.crt is_distrusted --tls-ca wrong.crt

# ---- The proxy ----

start a
ask 201 -X PUT -d v "$url_a/keys/p/1"
move p/ "$url_a" "$owner"
ask 200 "$url_a/keys/p/1"
stop TERM a
start a --tls-ca wrong.crt
ask 503 "$url_a/keys/p/1"
is_problem place-unreachable

# ---- JWK sets ----

detect_jwts
[ "$HAS_JWTS" = yes ] || finish
expect 0 set --server "$owner" p/jwks '{"keys":[{"kty":"RSA","e":"AQAB","n":"'"$modulus"'"}]}'
cat >tokens <<END
issuer system https://system.example/ api $owner/keys/p/jwks?_=system
issuer private https://private.example/ api $owner/keys/p/jwks?_=private ca=wrong.crt
END
start c --tokens tokens --tls-ca wrong.crt
check "the system's CAs verify a provider" wait_for grep -q 'event=jwks_fetched.*=system' logc
check "ca= replaces the system's CAs" \
	wait_for grep -q 'event=jwks_not_fetched.*=private.*certificate' logc

finish
