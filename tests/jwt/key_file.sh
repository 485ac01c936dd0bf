#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the server does not start with a wrong JWK set. The timer of JWT.md installs only a
# whole set, wherever it is interrupted. The page's sign-in without a provider prints what it shows.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"
# shellcheck source=tests/lib/page.sh
. "$(dirname "$0")/../lib/page.sh"

need_jwts
cd "$work" || exit 1

# The first block is not fenced as `sh`, because blocks.sh also runs without libjose. The test's own
# server, on a free port, takes the place of the page's.
mkdir trial
cd trial || exit 1
page=docs/use/JWT.md
# shellcheck disable=SC2016 # for the page
sed -e 's/^```shell$/```sh/' -e 's/^aryavarth \(serve .*\) 2>server.log &$/\1/' -e '/^sleep 1$/d' \
	-e 's/^url=.*/url=$server_url/' -e 's/^curl /curl -sS /' "$top/$page" >page.md
run_blocks page.md
check "$page has a sign-in to run" [ "$compared" -ge 10 ]
stop_server TERM
cd "$work" || exit 1

mkdir etc bin
sed -n 's/^    \(issuer\|app\) /\1 /p' "$top/docs/use/JWT.md" | head -n 4 |
	sed 's|https://[^ ]*/openid-configuration$|app.jwks|' >etc/tokens
grep -q '^issuer .* app.jwks$' etc/tokens || exit 1

# refuses PATTERN: the server does not start, and says why.
refuses() {
	expect 2 serve --dir store --listen 127.0.0.1:0 --tokens etc/tokens
	assert_stderr "$1"
}
refuses 'line 1: .*etc/app.jwks'
echo '<html>' >etc/app.jwks
refuses 'etc/app.jwks: line 1, column 1: the JWK set is not valid JSON'
python3 "$top/tests/lib/jwt_sign.py" jwks | iconv -t UTF-16 >etc/app.jwks
serve --dir wide --tokens etc/tokens
check "a JWK set may be UTF-16" grep -q 'event=jwks_read .* keys=[1-9]' serve
stop_server TERM
rm etc/app.jwks
mkfifo etc/app.jwks
refuses 'must be a regular file'
rm etc/app.jwks

# A store stands in for the provider.
serve --dir provider
python3 "$top/tests/lib/jwt_sign.py" jwks >whole
timer=$(recipe use/JWT.md Keys cron | sed -n "s|^[*/0-9 ]* cd /etc/aryavarth|cd etc|p")

# fetch [BODY]: runs the timer's command. The provider answers with BODY, or else with 404.
fetch() {
	key=missing
	if [ $# -gt 0 ]; then
		key=jwks
		expect 0 set jwks "$1" --server "$server_url"
	fi
	JWKS=$server_url/keys/$key PATH=$work/bin:$PATH sh -c "$timer" 2>/dev/null
}

check "the timer installs a set" fetch "$(cat whole)"
cp etc/app.jwks installed
for body in '' '<html>' '{"keys":[]}' '{"error":"busy"}' "$(head -c 40 whole)"; do
	fetch "$body" && fail "the timer accepts '$body'"
done
fetch && fail "the timer accepts a 404"

# The shell dies just before each step. The file must be durable before it is renamed.
for step in curl jq sync mv; do
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\nkill -9 $PPID\n' >"bin/$step"
	chmod +x "bin/$step"
	fetch '{"keys":[{"kty":"RSA"}]}' && fail "the timer has no step $step"
	rm "bin/$step"
	check "the set is whole after a kill before $step" cmp -s installed etc/app.jwks
done
check "the timer goes on after a kill" fetch "$(cat whole)"
stop_server TERM

serve --dir store --tokens etc/tokens
curl -sS --oauth2-bearer "$(python3 "$top/tests/lib/jwt_sign.py" token 'auth0|5f' \
	'{"groups":["a"]}')" "$server_url/whoami" >out
check "the page's lines work" grep -q '"write":\["teams/a/","users/auth0~7C5f/"\]' out

# A watch whose token ends says why, and nothing else.
ann=$(python3 "$top/tests/lib/jwt_sign.py" token ann)
ARYAVARTH_TOKEN=$ann expect 0 set users/ann/k 1 --server "$server_url"
ARYAVARTH_TOKEN=$ann "$ARYAVARTH" watch users/ann/ --after 0 --server "$server_url" >seen 2>why &
watcher=$!
check "the watch has begun" wait_for test -s seen
python3 "$top/tests/lib/jwt_sign.py" jwks 'another secret, also of 32 bytes' >next
mv next etc/app.jwks
await_exit 3 $watcher
check "the watch names only its token" test "$(cut -d : -f 5 why)" = ' Token required'
finish
