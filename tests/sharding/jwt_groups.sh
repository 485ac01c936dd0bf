#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with default options, a JWT with 200 groups has the keys and the quotas of exactly those
# groups: directly, and over two hops to an owner that has no tokens. /whoami says why more groups
# give no prefix.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/quota.sh
. "$(dirname "$0")/../lib/quota.sh"

signer=$(cd "$(dirname "$0")/../lib" && pwd)/jwt_sign.py
need_jwts
cd "$work" || exit 1
{
	python3 "$signer" issuer
	token_line root admin
	echo 'app write jwt p/teams/{groups}/notes/ keys=2'
	echo 'app write jwt p/teams/{groups}/files/ value=5'
	echo 'app read jwt p/news/{groups}/'
	echo 'app read jwt p/%7B0-1%7D/'
} >tokens
python3 "$signer" jwks >app.jwks

# token_with COUNT FORMAT: a token with so many groups, and with 2 KiB of other claims.
token_with() {
	python3 "$signer" token ann "{\"amr\":[\"pwd\"],\"x\":\"$(bytes 2048)\",
		\"groups\":[$(seq -s , -f "\"$2\"" "$1" -1 1)]}"
}
uuid=%08g-89ab-4def-8123-456789abcdef

# check_groups TOKEN FORMAT: FORMAT gives the segments of the token's groups.
check_groups() {
	token=$1
	first=$(seq -f "$2" 1 1) last=$(seq -f "$2" 200 200) other=$(seq -f "$2" 201 201)
	for key in "teams/$other/notes/secret" "teams/$last/secret" news/pwd/secret \
		"news/$last/1"; do
		gets 201 root PUT "keys/p/$key" -d 1
	done
	gets 201 "$token" PUT "keys/p/teams/$first/notes/1" -d 1 -D head
	revision=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' head)
	gets 403 "$token" PUT "keys/p/teams/$other/notes/1" -d 1
	gets 200 "$token" POST changes \
		-d "[$(set_of "p/teams/$last/notes/1" 123456),$(set_of "p/teams/$last/notes/2")]"
	is_full "$token" POST changes -d "[$(set_of "p/teams/$last/notes/3")]"
	gets 413 "$token" POST changes -d "[$(set_of "p/teams/$last/files/1" 123456)]"
	gets 403 "$token" POST changes -d "[$(set_of "p/teams/$other/notes/1")]"

	for target in 'keys?prefix=p/' 'changes?prefix=p/&after=0'; do
		gets 200 "$token" GET "$target"
		has body "p/teams/$last/notes/2"
		has body "p/news/$last/1"
		check "$target has only the user's keys" [ "$(count secret body)" -eq 0 ]
	done
	echo "$token" >token
	expect 0 watch p/ --after "$revision" --limit 1 --server "$url" --token-file token
	check "the watch has the next change" grep -q "p/teams/$last/notes/1" "$work/out"

	gets 200 "$token" GET "changes?prefix=p/teams/&undo=$revision"
	mv body lines
	gets 200 "$token" POST changes -T lines
	has_keys 0 "p/teams/$last/notes/"
	gets 200 "$token" DELETE 'keys?prefix=p/teams/'
	has_keys 2 p/teams/
	gets 200 root DELETE 'keys?prefix=p/'
}

start a --tokens tokens
start b --tokens tokens
start c
url=$url_a
entra=$(token_with 200 "$uuid")
check "the token has ${#entra} bytes" [ ${#entra} -gt 13000 ]
check_groups "$entra" "$uuid"

# Shard a knows nothing of the second move, so its requests go through b.
expect 0 move p/ --server "http://x:root@${url_a#http://}" --to "http://x:root@${url_b#http://}"
expect 0 move p/ --server "http://x:root@${url_b#http://}" --to "$url_c" --force
check_groups "$entra" "$uuid"
check_groups "$(token_with 200 '/\u00e4 \u00f6/a, b/%03g')" '~2F~C3~A4~20~C3~B6~2Fa~2C~20b~2F%03g'
# A command sends a token of up to 8 KiB as a password.
token_with 200 %03g-and-more >token
check "the token is short" [ "$(wc -c <token)" -le 8192 ]
gets 201 root PUT keys/p/news/200-and-more/1 -d 1
expect 0 list --prefix p/ --server "$url" --token-file token
check "the list has the key" grep -q 200-and-more "$work/out"

gets 400 "$entra" GET 'keys?prefix=p/' -H 'Aryavarth-Permissions: ranges=1,read=p/news/{1-2}/'
has body 'do not fit the token'

gets 200 "$entra" GET whoami
check "all claims are used" [ "$(count unused_claims body)" -eq 0 ]
gets 200 "$(token_with 201 "$uuid")" GET whoami
has body '"unused_claims":\[{"claim":"groups","reason":"too_many","detail":"[^"]* 200 [^"]*"}\]'
check "no group is quoted" [ "$(count 89ab body)" -eq 0 ]
finish
