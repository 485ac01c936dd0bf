#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a command or a proxying shard that refuses a certificate names the cause and its remedy.
# The certificates are real, because the cause is read from the installed libcurl's message.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1

# Only `openssl ca` takes dates in every version.
cat >ca.conf <<END
[ca]
default_ca = own
[own]
database = index
serial = serial
new_certs_dir = .
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = any
[any]
commonName = supplied
END
: >index
new_key=(-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes)
openssl req -x509 "${new_key[@]}" -days 2 -subj /CN=ca -keyout ca.key -out ca.crt 2>openssl.log
openssl req -x509 "${new_key[@]}" -days 2 -subj /CN=foreign -addext "subjectAltName=IP:$host" \
	-keyout foreign.key -out foreign.crt 2>openssl.log

# sign FILE NAME FIRST-YEAR LAST-YEAR
sign() {
	openssl req "${new_key[@]}" -subj "/CN=$1" -addext "subjectAltName=$2" -keyout "$1.key" \
		-out "$1.csr" 2>openssl.log
	openssl ca -batch -config ca.conf -create_serial -cert ca.crt -keyfile ca.key -in "$1.csr" \
		-startdate "${3}0101000000Z" -enddate "${4}0101000000Z" -out "$1.crt" 2>openssl.log
}
sign right "IP:$host" 2000 2200
sign named DNS:kv.example.com 2000 2200
sign expired "IP:$host" 2000 2001
sign early "IP:$host" 2199 2200

address=$host:7171
start a --tls-ca ca.crt
start b --listen "$address" --tls-cert right.crt --tls-key right.key
ask 201 -X PUT -d v "$url_a/keys/p/1"
expect 0 move p/ --server "$url_a" --to "https://$address" --tls-ca ca.crt

expect 3 backup --server "$address" backups
assert_stderr 'this port speaks HTTPS; write https://'

# explains CERTIFICATE PATTERN MENTIONS: with this certificate at b, a command and shard a say
# PATTERN. MENTIONS is 1 if they suggest --tls-ca, and otherwise 0.
explains() {
	stop TERM b
	start b --listen "$address" --tls-cert "$1.crt" --tls-key "$1.key"
	expect 3 get p/1 --server "https://$address" --tls-ca ca.crt
	assert_stderr "$2"
	equals "the command's mentions of --tls-ca" "$(count -e --tls-ca err)" "$3"
	ask 503 "$url_a/keys/p/1"
	has body "$2"
	equals "the shard's mentions of --tls-ca" "$(count -e --tls-ca body)" "$3"
}
explains named 'is for another host name; use that name in the URL' 0
explains expired 'has expired; renew it' 0
explains early 'is not yet valid; check .* clock' 0
explains foreign 'tls-ca FILE trusts other certificates' 1
stop TERM a
stop TERM b
finish
