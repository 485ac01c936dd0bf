#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: when a token of `token --expires` expires, it gets 401, and its idle watches and waits
# end. That needs no change of the token file, and also holds for keys of another shard.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1

for when in soon 0s 90 2020-01-01 2100-01-01T12:00 9999999w; do
	expect 2 token --expires $when web read
	assert_stdout ''
done
expect 2 token --expires 90d anyone read
expect 2 token web read shop/ expires=90d
assert_stderr 'use --expires'
expect 0 token --expires 2100-01-01T14:00+02:00 web read
has out ' - expires=2100-01-01T12:00:00.000Z$'

"$aryavarth" token --add tokens --expires 90d web write near/ far/ >web.token
"$aryavarth" token --add tokens root admin >root.token

# Shard b owns far/, and has no tokens. Shard a has its tokens from a pipe, and polls no file.
start b
start a
move far/ "$url_a" "$url_b"
stop TERM a
link_preload wrong_clock
exec {pipe}< <(cat tokens)
LD_PRELOAD=$work/wrong_clock.so WRONG_CLOCK_FILE=clock start a --tokens /dev/fd/$pipe \
	--listen "${url_a#http://}"
web=http://web:$(<web.token)@${url_a#http://}
root=http://root:$(<root.token)@${url_a#http://}

ask 201 -X PUT -d v "$web/keys/near/hot"
version=$(sed -n 's/^etag: \(.*\)\r/\1/ip' head)
ask 200 -X PUT -d root "$root/keys/near/lock?lock&ttl=1000d"
# The value gets into the reply cache.
curl -s "$web/keys/near/hot#[1-5]" >/dev/null

# begin NAME ARGUMENT...: sends a long request, and creates NAME.ended when it has ended.
begin() {
	(
		curl -sN -o "$1" "${@:2}" || :
		touch "$1.ended"
	) &
}
begin watch -H 'Accept: text/event-stream' "$web/changes?prefix=near/"
begin proxied -H 'Accept: text/event-stream' "$web/changes?prefix=far/"
begin poll -H "If-None-Match: $version" -H 'Prefer: wait=60' "$web/keys/near/hot"
begin waiter -H 'If-None-Match: *' -H 'Prefer: wait=60' "$web/keys/near/lock.lock"
begin other -H 'Accept: text/event-stream' "$root/changes?prefix=near/"
for name in watch proxied other; do
	check "$name begins" wait_for test -s $name
done

equals "early warnings" "$(count event=token_expir loga)" 0
echo $((84 * 86400)) >clock
await_event loga token_expiring "$(pid_of a)"
has loga 'event=token_expiring name=web expires='
equals "the requests that end early" "$(find . -name '*.ended')" ''

echo $((91 * 86400)) >clock
for name in watch proxied poll waiter; do
	check "$name ends" wait_for test -e $name.ended
done
has poll 'the token expired at'
has waiter 'the token expired at'
check "the watch of another token goes on" [ ! -e other.ended ]
ask 401 "$web/keys/near/hot"
ask 401 "$web/keys/far/1"
expect 3 get --server "$url_a" --token-file web.token near/hot
assert_stderr 'the token expired at'
equals "the log messages" "$(grep -o 'event=token_expir[a-z]*' loga | xargs)" \
	'event=token_expiring event=token_expired'

finish
