#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if the target of `move` has keys below the prefix, does not reply or is full, the
# command says so. The owner keeps its keys and takes writes as before, and a later move succeeds.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

# state URL: prints a store's placement map, and all its changes except for the Mark.
state() {
	curl -qsS "$1/places"
	curl -qsS "$1/changes" | grep -v '"cmd":"Mark"'
}

# refused URL PATTERN OPTION...: p/ does not move from a to URL, and a still has its keys.
refused() {
	refused_url=$1
	refused_pattern=$2
	shift 2
	"$aryavarth" export --prefix p/ --server "$url_a" >before
	expect 3 move p/ --server "$url_a" --to "$refused_url" "$@"
	assert_stderr "$refused_pattern"
	expect 0 export --prefix p/ --server "$url_a"
	check "the keys are as they were: $refused_pattern" cmp before out
}

# takes_writes: a is the owner of p/.
takes_writes() {
	ask 204 -X PUT -d 'a value of a' "$url_a/keys/p/1"
	ask 200 "$url_a/places"
	! grep -q '"away"' body || fail "a has given the prefix away: $(cat body)"
}

start a
ask 201 -X PUT -d 'a value of a' "$url_a/keys/p/1"
state "$url_a" >state_a

# ---- The prefix is not UTF-8 ----
expect 2 move "$(printf 'p\377')" --server "$url_a" --to "$url_a"
assert_stderr 'must be valid UTF-8'
expect 0 move '' --server "$url_a" --to "$url_a"
check "the empty prefix has a name" grep -q '^the empty prefix is already owned' out

# ---- The target has keys of its own ----
start b
ask 201 -X PUT -d 'a value of b' "$url_b/keys/p/inner/1"
state "$url_b" >state_b
refused "$url_b" 'has keys of its own'
state "$url_b" | cmp - state_b || fail "the target has changed"

# ---- The target does not reply ----
kill -STOP "$pid_b"
refused "$url_b" 'timed out\|imeout' --timeout-ms 300
kill -CONT "$pid_b"
state "$url_a" | cmp - state_a || fail "a has changed"

# ---- The target owns a longer prefix ----
start c
move p/inner/ "$url_b" "$url_c"
state "$url_c" >state_c
refused "$url_c" 'has a longer prefix inside'
state "$url_c" | cmp - state_c || fail "the target with a longer prefix has changed"
state "$url_a" | cmp - state_a || fail "a has changed for a target with a longer prefix"

# ---- The disk of the target is full ----
stop KILL b
stop KILL c
rm -r storeb storec
# The free space does not show a limit on the size of files, so only the copy finds it.
head -c 200000 /dev/zero | ask 201 -X PUT --data-binary @- "$url_a/keys/p/large"
ulimit -S -f 64
start b
ulimit -S -f hard
refused "$url_b" 'No space left'
expect 0 places --server "$url_a"
! grep -q 'moves to' out || fail "the move was not given up"
ask 204 -X DELETE "$url_a/keys/p/large"
stop KILL b
start b --disk-reserve-bytes 1PiB
state "$url_a" >state_a
refused "$url_b" 'not ready.*disk'
state "$url_a" | cmp - state_a || fail "a has changed for a target that is full"
assert_key_count 0 "$url_b"
map_lacks "$url_b" copying
takes_writes

# ---- The target refuses a value of the copy ----
start c --max-value-bytes 5
refused "$url_c" 'max-value-bytes'
takes_writes
ask 200 "$url_c/keys/p/1"
is_body 'a value of a'
expect 0 places --server "$url_a"
check "places names the move" grep -q "moves to $url_c" out

# ---- The operator gives that move up ----
ask 201 -X PUT -d short "$url_a/keys/p/0"
ask 204 -X PUT -d 'a value of a' "$url_a/keys/p/1"
refused "$url_c" 'with --cancel'
ask 200 "$url_c/stats"
check "the target has a part of the copy" grep -q '"keys":2[,}]' body
expect 3 move p/ --take-back --server "$url_a"
expect 0 move p/ --cancel --server "$url_a"
expect 0 places --server "$url_a"
! grep -q 'moves to' out || fail "the move is still there"
ask 200 "$url_c/stats"
check "the copy is gone" grep -q '"keys":1[,}]' body
expect 3 move p/ --cancel --server "$url_a"
assert_stderr 'no move of this prefix'
expect 0 move p/ --server "$url_c" --to "$url_a"
check "the abandoned copy does not count" grep -q 'already' out

# ---- With room, the same target takes the prefix ----
stop TERM b
start b
move p/ "$url_a" "$url_b"
ask 200 "$url_b/keys/p/1"
is_body 'a value of a'
expect 0 places --server "$url_a"
finish
