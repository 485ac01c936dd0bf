#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the server follows its provider's keys, whatever the provider answers, and starts while
# the provider is down. It refuses a URL that others could answer. A flood has 10,000 tokens with
# unknown keys, divided by ARYAVARTH_ONE_IN.
# Tier: tsan
one_in=${ARYAVARTH_ONE_IN:-1}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

need_jwts
cd "$work" || exit 1

# refuses JWKS PATTERN: the server does not start with this end of an issuer line, and says why. It
# refuses --peers next, so it would fetch nothing even if it took the line.
refuses() {
	echo "issuer app https://id.example/ api $1" >tokens
	expect 2 serve --dir store --listen 127.0.0.1:0 --tokens tokens --peers none
	assert_stderr "line 1: .*$2"
}
for host in id.example 127.0.0.1.example localhost.example 128.0.0.1 '[::2]'; do
	refuses "HTTP://$host/jwks" 'only a loopback address'
done
refuses http://127.0.0.1@id.example/jwks 'a user or a password'
refuses https://a:b@id.example/jwks 'a user or a password'
refuses 'https://[id.example/' 'not a valid URL'
refuses 'https://id.example/jwks ca=missing.pem' missing.pem
refuses 'https://id.example/jwks ca=tokens' 'no certificate'
: >empty.pem
refuses 'https://id.example/jwks ca=empty.pem' 'empty.pem has no certificate'
printf '%s\n' '-----BEGIN CERTIFICATE-----' MIIB >cut.pem
refuses 'https://id.example/jwks ca=cut.pem' 'cut.pem has a certificate that is damaged or cut off'

check "the server follows the provider" env ONE_IN="$one_in" \
	"$python" "$top/tests/jwt/fetch.py" "$aryavarth"
finish
