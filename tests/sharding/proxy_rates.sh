#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: rates and the limit on streams hold through a proxying shard as they do directly. What a
# proxied request holds on both shards comes back when its client leaves. Commands wait for a rate.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

sign=$top/tests/lib/jwt_sign.py
need_jwts
cd "$work" || exit 1

python3 "$sign" jwks >app.jwks || { echo "skipped: there is no python3"; exit 77; }
{
	python3 "$sign" issuer
	echo 'app write jwt u/{sub}/'
	echo 'app write jwt u/teams/{groups}/ keys=1'
	echo "root admin $(printf root | sha256sum | cut -d ' ' -f 1)"
	echo "job write $(printf job | sha256sum | cut -d ' ' -f 1) u/job/ writes=100"
	echo 'anyone stats -'
} >tokens
ann=$(python3 "$sign" token ann)
start a --tokens tokens --user-writes 1 --user-streams 2
start b --tokens tokens --user-writes 1 --user-streams 2
ARYAVARTH_TOKEN=root move u/ "$url_a" "$url_b"

# lines PREFIX COUNT
lines() {
	seq "$2" | sed "s|.*|{\"cmd\":\"Set\",\"key\":\"$1&\",\"value\":\"\"}|"
}
# shellcheck disable=SC2317 # wait_for calls it
has_streams() {
	curl -qsS "$1/metrics" | grep -qx "aryavarth_user_streams $2"
}
# await_streams COUNT: on both shards.
await_streams() {
	check "a has $1 streams" wait_for has_streams "$url_a" "$1"
	check "b has $1 streams" wait_for has_streams "$url_b" "$1"
}
# hold TARGET ARGUMENT...: a request of ann through a, in the background.
holders=
hold() {
	hold_target=$1
	shift
	env curl -qs -o held --oauth2-bearer "$ann" "$@" "$url_a/$hold_target" &
	holders="$holders $!"
}

# batch PREFIX COUNT
batch() {
	lines "$@" | sed '1s/^/[/; $!s/$/,/; $s/$/]/'
}

# A command waits until its token may write again.
batch u/job/ 130 >changes
ask 200 --oauth2-bearer job --data-binary @changes "$url_a/changes"
ARYAVARTH_TOKEN=job expect 0 lock --server "$url_a" --wait 20 u/job/l -- true
lines u/job/ 10 >changes
ARYAVARTH_TOKEN=job expect 0 import changes --server "$url_a"

# The owner's refusal arrives with its Retry-After, although the proxy has seen no write of ann.
batch u/ann/ 1000 >changes
ask 200 --oauth2-bearer "$ann" --data-binary @changes "$url_b/changes"
ask 429 --oauth2-bearer "$ann" -X PUT "$url_a/keys/u/ann/k"
has head '^Retry-After: [89][0-9][0-9]'
ask 429 --oauth2-bearer "$ann" -X DELETE "$url_a/keys?prefix=u/ann/&shards=all"

lines u/ann/ 3 >changes
for kind in feed wait upload; do
	for _ in 1 2; do
		case $kind in
		feed) hold 'changes?prefix=u/ann/&follow' ;;
		wait) hold keys/u/ann/none -H 'Prefer: wait=60' ;;
		upload) hold changes --data-binary @changes ;;
		esac
	done
	await_streams 2
	ask 429 --oauth2-bearer "$ann" "$url_a/keys/u/ann/1?history"
	for holder in $holders; do
		end_process TERM "$holder" 143
	done
	holders=
	await_streams 0
done

# An owner without tokens slows lines down to the rate of the proxy, whatever the client sends.
start c
ARYAVARTH_TOKEN=root expect 0 move u/bob/ --server "$url_b" --to "$url_c" --force
lines u/bob/ 1000 >many
env curl -qs -o held --oauth2-bearer "$(python3 "$sign" token bob)" --data-binary @many \
	-H 'Aryavarth-Rate: 1000000 x' -H 'Connection: Aryavarth-Rate' "$url_b/changes" &
check 'the burst arrives' wait_for env curl -qsf "$url_c/keys/u/bob/100"
end_process TERM $! 143
check 'the upload ends' wait_for has_streams "$url_b" 0
ask 404 "$url_c/keys/u/bob/1000"

# It also counts each key of a prefix delete.
ARYAVARTH_TOKEN=root expect 0 move u/cy/ --server "$url_b" --to "$url_c" --force
batch u/cy/ 1000 >changes
ask 200 --data-binary @changes "$url_c/changes"
cy=$(python3 "$sign" token cy)
ask 200 --oauth2-bearer "$cy" -X DELETE "$url_b/keys?prefix=u/cy/"
ask 429 --oauth2-bearer "$cy" -X DELETE "$url_b/keys?prefix=u/cy/"
ask 429 --oauth2-bearer "$cy" -X PUT "$url_b/keys/u/cy/k"

# The quotas of 100 groups fit into the headers, and each of them holds.
ARYAVARTH_TOKEN=root expect 0 move u/teams/ --server "$url_b" --to "$url_c" --force
di=$(python3 "$sign" token di "{\"groups\":[$(seq -s , -f '"%036g"' 100)]}")
lines "u/teams/$(printf %036d 100)/" 2 >changes
ask 403 --oauth2-bearer "$di" --data-binary @changes "$url_b/changes"
is_problem quota-exceeded
ask 200 "$url_c/keys/u/teams/$(printf %036d 100)/1"

# The owner cannot know that the JWK is withdrawn, so the proxy must end the slowed upload.
ARYAVARTH_TOKEN=root expect 0 move u/eve/ --server "$url_b" --to "$url_c" --force
lines u/eve/ 1000 >many
env curl -qs -m 60 -o held --oauth2-bearer "$(python3 "$sign" token eve)" --data-binary @many \
	"$url_b/changes" &
check 'the burst of eve arrives' wait_for env curl -qsf "$url_c/keys/u/eve/100"
echo '{"keys":[]}' >new && mv new app.jwks
# The proxy may close the connection while curl still sends.
wait $! || :
check 'the upload gets a 401' grep -q '"status":401' held
check "a client's disconnect is not logged as a shard failure" sh -c '! grep _failed loga logb'
finish
