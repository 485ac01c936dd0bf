#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `move` brings a prefix to another server with everything that its values have. Whenever
# the command or the servers are killed, running it again completes the move. Meanwhile each key has
# one owner at most, and no acknowledged write is lost.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

a=http://$host:7081
b=http://$host:7082

# start_store N: starts server N, always at the same address.
start_store() {
	start "$1" --listen "$host:708$1" --threads 1
}

# Kills both servers, and starts them again.
kill_both() {
	signal KILL 1
	stop KILL 2
	await_exit 137 "$(pid_of 1)"
	start_store 1
	start_store 2
}

# put URL KEY VALUE: the server stores it.
put() {
	curl -qsSf -X PUT --data-binary "$3" -o /dev/null "$1/keys/$2" || fail "$1 does not take $2"
}

start_store 1
start_store 2

# ---- A prefix without keys moves at once ----
put "$a" other 1
expect 0 move photos/2027/ --server "$a" --to "$b"
check "move prints the new owner" grep -q "^photos/2027/ is now owned by $b" out
put "$b" photos/2027/1 new
expect 0 places --server "$a"
check "places names the owner" grep -q "^ *1  $b  *photos/2027/$" out
check "places names the owner of all other keys" grep -q "^ *[0-9]*  $a  *(others)$" out
expect 0 move photos/2027/ --server "$a" --to "$b"
serves photos/2027/1 new "$b"

# ---- What is refused leaves everything as it was ----
expect 3 move photos/ --server "$a" --to "$b"
assert_stderr 'has a longer prefix inside'
expect 0 move photos/2027/ --server "$a" --to "$a"
serves photos/2027/1 new "$a"
expect 3 move photos/ --server "$a" --to "http://$host:1"
expect 2 move photos/ --server "$a"
assert_stderr 'needs --to'
serves other 1 "$a"

# ---- A prefix with keys ----
seq 1 3000 | sed 's|.*|{"cmd":"Set","key":"docs/&","type":"text/plain","value":"&"}|' >lines
curl -qsSf -o /dev/null -X POST -T lines "$a/changes"
head -c 3000000 /dev/urandom >large
curl -qsSf -X PUT -T large -H 'Aryavarth-Meta-From: me' "$a/keys/docs/large?ttl=1d"
"$aryavarth" export --prefix docs/ --server "$a" | sed 's/"upload":[0-9]*,//' >before
expect 0 move docs/ --server "$a" --to "$b"
check "move prints the number of copied values" grep -q '^copied 3001 values' out
"$aryavarth" export --prefix docs/ --server "$b" | sed 's/"upload":[0-9]*,//' >after
check "everything has moved" cmp before after
check "the old copy is gone" sh -c "curl -qsS '$a/stats' | grep -q '\"keys\":3[,}]'"

# ---- A command on the directory names a key's owner ----
stop TERM 1
expect 3 get docs/1 --dir store1
assert_stderr "is owned by $b"
expect 3 get docs/1 --versions --dir store1
assert_stderr "is owned by $b"
expect 3 set docs/1 x --dir store1
assert_stderr "is owned by $b"
expect 0 get other --dir store1
assert_stdout 1
start_store 1

# ---- The servers are killed after each step, and the command ends there ----
# put_placement URL STATE MEMBERS: takes a step. $tag is the number in the reply.
put_placement() {
	curl -qsS -D head -o body -X PUT --data-binary "{\"x/\":{\"state\":\"$2\",$3}}" "$1/places"
	tag=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' head)
	[ -n "$tag" ] || fail "$2 at $1: $(cat body)"
}

# take_steps COUNT FROM TO: the first steps of a move of x/.
take_steps() {
	put_placement "$2" here "\"to\":\"$3\""
	move=$tag
	[ "$1" -ge 2 ] || return 0
	put_placement "$3" copying "\"at\":\"$2\",\"move\":$move"
	[ "$1" -ge 3 ] || return 0
	curl -qsS "$2/changes?prefix=x/&after=9007199254740991" >lines
	mark=$(sed -n '$s/^{"seq":\([0-9]*\),.*/\1/p' lines)
	# Half of the copy arrives.
	[ "$1" -ge 4 ] || head -n 5 lines >half
	[ "$1" -ge 4 ] || mv half lines
	curl -qsS -o body -X POST -T lines "$3/changes?move=$move"
	[ "$1" -ge 4 ] || return 0
	put_placement "$3" copying "\"at\":\"$2\",\"move\":$move,\"copied\":$mark"
	[ "$1" -ge 5 ] || return 0
	put_placement "$2" away "\"at\":\"$3\",\"move\":$move,\"copied\":$mark"
	[ "$1" -ge 6 ] || return 0
	put_placement "$3" here "\"move\":$move,\"copied\":$mark"
}

seq 1 20 | sed 's|.*|{"cmd":"Set","key":"x/&","value":"old"}|' >lines
curl -qsSf -o /dev/null -X POST -T lines "$a/changes"
from=$a
to=$b
for steps in 1 2 3 4 5 6; do
	put "$from" x/1 "before $steps"
	take_steps $steps "$from" "$to"
	kill_both
	# Until the fifth step, the old owner goes on.
	[ $steps -ge 5 ] || put "$from" x/1 "after $steps"
	expect 0 move x/ --server "$from" --to "$to"
	[ $steps -ge 5 ] || serves x/1 "after $steps" "$to"
	[ $steps -lt 5 ] || serves x/1 "before $steps" "$to"
	check "the target has all 20 keys" \
		[ "$(curl -qsS -H 'Accept: text/plain' "$to/keys?prefix=x/&count")" = 20 ]
	expect 0 places --server "$from"
	# And back.
	next=$from
	from=$to
	to=$next
done

# ---- The prefix is taken back while the last step is on its way ----
take_steps 5 "$from" "$to"
expect 3 move x/ --cancel --server "$from"
assert_stderr 'too late'
expect 3 move x/ --server "$to" --to "$from"
assert_stderr 'other direction'
expect 1 places --server "$from"
assert_stderr 'still has its old copy'
expect 0 move x/ --take-back --server "$from"
late="{\"x/\":{\"state\":\"here\",\"move\":$move,\"copied\":$mark}}"
check "the target refuses a late takeover" \
	ask 409 -X PUT -d "$late" "$to/places"
expect 0 places --server "$from"

# ---- The new server loses its disk before it owns the keys ----
take_steps 5 "$from" "$to"
number=${to##*708}
stop KILL "$number"
rm -r "store$number"
start_store "$number"
expect 1 places --server "$from"
assert_stderr 'was its disk lost'
check "an empty store does not say that keys are missing" \
	ask 503 "$from/keys/x/1"
expect 3 move x/ --server "$from" --to "$to"
assert_stderr 'use --take-back'
expect 0 move x/ --take-back --server "$from"
serves x/1 "before 6" "$from"
put "$from" x/1 again
expect 3 move x/ --take-back --server "$from"
assert_stderr 'has no copy'

# ---- A backup may be older than a move ----
curl -qsSf -o backup "$from/changes"
curl -qsSf -o /dev/null -X POST -T backup "$to/changes"
check "a restored store does not take all keys for its own" \
	ask 503 "$to/keys/x/1"
check "the problem is place-unknown" grep -q '/problems/place-unknown' body
expect 1 places --server "$to"
assert_stderr 'does not know which keys it owns'
away="{\"state\":\"away\",\"at\":\"$from\"}"
curl -qsSf -X PUT "$to/places" -d "{\"\":$away,\"other\":$away,\"photos/\":$away,\"x/\":$away}"
serves x/1 again "$to"
finish
