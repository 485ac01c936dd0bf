#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a JWT of 8 KiB with the longest name works through a shard that proxies, as it does
# directly. Its name stays whole in the feed, the history, the log and a backup. A move needs the
# same issuers and keys on both shards.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

need_jwts
cd "$work" || exit 1
sign() {
	python3 "$top/tests/lib/jwt_sign.py" "$@"
}

issuer=$(printf %064d 0)
author=$issuer.$(printf %0255d 0 | sed 's/0/~7C/g')
mkdir a c
cat >a/tokens <<END
issuer $issuer https://id.example/ my-audience app.jwks
$issuer write jwt teams/{groups}/ value=4M
root admin $(printf root | sha256sum | cut -d ' ' -f 1)
END
cp a/tokens c/tokens
sign jwks >a/app.jwks
sign jwks 'a secret that only the third shard has' >c/app.jwks
export ARYAVARTH_TOKEN=root

# The subject and 100 groups fill the token.
team=$(printf %053d 1)
token=$(sign token "$(printf %0255d 0 | tr 0 '|')" \
	"{\"groups\":[$(seq -s , -f '"%053g"' 100)],\"x\":\"$(printf %037d 0)\"}")
check "the token has ${#token} bytes" [ ${#token} -eq 8192 ]

start a --tokens a/tokens
cp -r a b
start b --tokens b/tokens --access-log
start c --tokens c/tokens
run move teams/ --server "$url_a" --to "$url_c"
assert_stderr 'different tokens'
move teams/ "$url_a" "$url_b"

# has_author COUNT FILE: so many lines of FILE have the whole name.
has_author() {
	check "$2 has the author $1 times" [ "$(count "\"by\":\"$author\"" "$2")" -eq "$1" ]
}

head -c 1100000 /dev/zero >large
for url in "$url_b" "$url_a"; do
	key=$url/keys/teams/$team/${url##*:}
	set -- --oauth2-bearer "$token"
	ask 201 "$@" -T large "$key"
	ask 204 "$@" -X PUT -d 1 "$key"
	ask 200 -u "any:$token" "$key"
	ask 403 "$@" "$url/keys/teams/other/"
	ask 200 "$@" "$url/keys?prefix=teams/"
	check "the list has the key" grep -q "${url##*:}" body
	ask 200 "$@" "$key?history"
	check "the history has the author" grep -q "\"by\":\"$author\"" body
	ask 401 --oauth2-bearer "${token%????}AAAA" "$key"
	has head 'WWW-Authenticate: Bearer error="invalid_token"'
done
ask 200 "$@" "$url_a/changes?prefix=teams/"
has_author 2 body

ask 201 "$@" -T large "$url_a/keys/teams/$team/large"

# Only the proxy withdraws the key, while a client waits through it.
echo '{"keys":[]}' >a/app.jwks
ask 401 "$@" -m 15 -H 'Prefer: wait=50' "$url_a/keys/teams/$team/missing"
stop TERM b
check "the access log has the whole name" grep -q "who=$author " logb
cat storeb/logs/*.log >log
has_author 5 log
expect 0 compact --dir storeb
expect 0 verify --dir storeb
expect 0 backup --dir storeb backup
expect 0 restore --dir restored backup
cat storeb/logs/*.log >log
has_author 3 log
finish
