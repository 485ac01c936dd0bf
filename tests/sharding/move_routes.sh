#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `move` names a shard by its ID and all its addresses, tells a stale route from an
# interrupted move, and leaves neither a copy nor a detour behind, whenever routes are repaired.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
url_e=

# id_of URL: prints the shard ID.
id_of() {
	curl -qsS -o /dev/null -D - "$1/places" | sed -n 's/^Aryavarth-Store: \([0-9]*\).*/\1/p'
}

# take_steps COUNT PREFIX FROM TO: the first 4 to 7 steps of a move.
take_steps() {
	source="\"at\":\"$3\",\"store\":$(id_of "$3")"
	target="\"$4\",\"store\":$(id_of "$4")"
	ask 200 "$4/changes?after=now"
	known=$(cut -d , -f 1 body | cut -d : -f 2)
	send_step "$3" "$2" here "\"to\":$target,\"move\":$((known + 1))"
	number=$tag
	numbers="\"move\":$tag,\"copied\":$tag"
	send_step "$4" "$2" copying "$source,\"move\":$number"
	curl -qsS -o lines "$3/changes?prefix=$2"
	ask 200 -X POST -T lines "$4/changes?move=$number"
	send_step "$4" "$2" copying "$source,$numbers"
	[ "$1" -lt 5 ] || send_step "$3" "$2" away "\"at\":$target,$numbers"
	[ "$1" -lt 6 ] || send_step "$4" "$2" here "$numbers"
	[ "$1" -lt 7 ] || send_step "$3" "$2" away "\"at\":$target,\"move\":$number"
}

# a and c also have the name localhost.
start a --listen 127.0.0.1:0
start b --listen "$host:7082"
start c --listen 127.0.0.1:0
ask 201 -X PUT -d v "$url_a/keys/p/1"

# ---- Several addresses ----
expect 3 move p/ --server "$url_a" --to "$url_b,$url_c"
assert_stderr "$url_b and $url_c are different stores"
expect 3 move p/ --server "$url_a,$url_c" --to "$url_b"
assert_stderr 'are different stores'
down=$(for port in 1 2 3 4 5 6 7 8; do printf 'http://%s:%s,' "$host" $port; done)
expect 3 move p/ --server "$url_a" --to "$down$url_b,http://$host:9"
assert_stderr 'at most 9 addresses'
expect 3 move p/ --server "$url_a" --to "$url_b,$(printf '%s/%0255d' "$url_b" 0 | cut -c -256)"
assert_stderr 'of 255 bytes each'
map_lacks "$url_a" state
expect 0 move p/ --server "$url_a,http://$host:10" --to "$down$url_b"
assert_stderr "$host:8.*this address was not checked"
map_has "$url_a" "\"p/\":{[^}]*\"$url_b\"[^}]*\"store\":$(id_of "$url_b")"
map_has "$url_b" "\"$url_a\",\"also\":\[\"http://$host:10\"\],\"store\":$(id_of "$url_a")"
serves p/1 v "$url_a"
# One address stands for all.
move q/ "$url_a" "$url_b"
map_has "$url_a" "\"q/\":{[^}]*\"http://$host:8\""
move q/ "$url_b" "$url_a"
map_has "$url_b" "\"http://$host:10\""
expect 0 move p/ --server "$url_a" --to "$url_a"
expect 0 move p/ --server "$url_a" --to "http://localhost:${url_a##*:}"
assert_stderr 'same store ID'
expect 0 places --server "$url_a" --set "$(id_of "$url_a")" "$url_a"

# ---- A frozen node gets no second request, and is the last address of the route ----
kill -STOP "$pid_c"
expect 0 move r/ --server "$url_a" --to "$url_c,$url_b" --timeout-ms 500
kill -CONT "$pid_c"
assert_stderr "$url_c: the request timed out; this address was not checked"
check "the node that replies comes first" grep -q "^r/ is now owned by $url_b" out
expect 0 places --server "$url_a" --set "$(id_of "$url_b")" "$url_b"
move r/ "$url_b" "$url_a"

# ---- Another store, which has a map, is at the owner's address ----
move p/ "$url_a" "$url_b"
stop TERM b
start d --listen "$host:7082"
ask 201 -X PUT -d foreign "$url_d/keys/p/1"
send_step "$url_d" z/ here "\"to\":\"http://$host:1\""
for to in "$url_c" "$url_d"; do
	expect 3 move p/ --server "$url_a" --to "$to" --force
	assert_stderr 'empty or another store'
done
map_lacks "$url_d" p/
stop TERM d
start b --listen "$host:7082"

# ---- A stale route names the target ----
take_steps 7 p/ "$url_b" "$url_c"
expect 0 move p/ --server "$url_a" --to "$url_b"
check "the prefix comes from its owner" grep -q '^copied 1 values' out
check "the source is idle" grep -q "^$url_c can be switched off" out
check "only the empty shard can be switched off" test "$(count 'switched off' out)" = 1
assert_key_count 0 "$url_c"
serves p/1 v "$url_c"
# An old copy on the way goes too.
take_steps 6 p/ "$url_b" "$url_c"
move p/ "$url_a" "$url_a"
assert_key_count 0 "$url_b"
assert_key_count 0 "$url_c"

# ---- A run that has nothing to move repairs the routes ----
move p/ "$url_a" "$url_b"
send_step "$url_a" p/ away "\"at\":\"$url_c\""
send_step "$url_c" p/ away "\"at\":\"$url_b\""
expect 0 move p/ --server "$url_a" --to "$url_b"
map_lacks "$url_a" "$url_c"

# ---- A repair drops the entry between steps 7 and 8 ----
take_steps 7 p/ "$url_b" "$url_a"
flatten_map "$url_b" "$url_a"
assert_key_count 1 "$url_b"
expect 0 move p/ --server "$url_b" --to "$url_a"
assert_key_count 0 "$url_b"
serves p/1 v "$url_b"

# ---- A part of the prefix ----
ask 201 -X PUT -d v "$url_a/keys/p/in/1"
move p/in/ "$url_a" "$url_b"
expect 3 move p/ --server "$url_a" --to "$url_b"
assert_stderr "'p/in/', which the target owns; move that to $url_a first"
expect 3 move p/ --server "$url_a" --to "$url_c"
assert_stderr "'p/in/', which another shard owns"
take_steps 7 p/in/ "$url_b" "$url_a"
move p/ "$url_a" "$url_b"
assert_key_count 2 "$url_b"
move p/ "$url_b" "$url_a"

# ---- No copy stays after a move that has ended early ----
for way in "--cancel --server $url_a" "--cancel --server $url_b" "--server $url_a --to $url_c"; do
	take_steps 4 p/ "$url_a" "$url_b"
	assert_key_count 2 "$url_b"
	# shellcheck disable=SC2086 # these are words
	expect 0 move p/ $way
	map_lacks "$url_a" '"to"'
	map_lacks "$url_b" copying
	assert_key_count 0 "$url_b"
done
move p/ "$url_c" "$url_a"
take_steps 4 p/ "$url_a" "$url_b"
stop TERM b
expect 0 move p/ --cancel --server "$url_a"
assert_stderr "use --cancel --server $url_b"
start b --listen "$host:7082"
expect 0 move p/ --cancel --server "$url_b"
assert_key_count 0 "$url_b"
take_steps 5 p/ "$url_a" "$url_b"
expect 3 move p/ --cancel --server "$url_b"
assert_stderr 'too late'
expect 3 move p/ --server "$url_a" --to "$url_c"
assert_stderr "was interrupted; complete it with --to $url_b"
expect 0 move p/ --take-back --server "$url_a"
map_lacks "$url_b" copying
assert_key_count 0 "$url_b"

# ---- The target has lost the copy, and a repair has raised the numbers of its route ----
take_steps 5 p/ "$url_a" "$url_b"
send_step "$url_b" p/ away "$source,\"move\":$number"
flatten_map "$url_b" "$url_a"
expect 3 move p/ --server "$url_a" --to "$url_b"
assert_stderr 'use --take-back'
expect 0 move p/ --take-back --server "$url_a"
serves p/1 v "$url_b"

# ---- But a target that has given the keys on is no reason to take them back ----
take_steps 6 p/ "$url_a" "$url_b"
# Else the move's repair would remove the old copy.
stop TERM a
move p/ "$url_b" "$url_c"
start a --listen "${url_a#http://}"
expect 3 move p/ --take-back --server "$url_a"
assert_stderr "has given them to $url_c"
expect 0 move p/ --server "$url_a" --to "$url_c"
assert_key_count 0 "$url_a"
expect 0 places --server "$url_a"

# ---- The source is a stale copy of the owner ----
stop TERM c
cp -r storec storee
start c --listen "${url_c#http://}"
start e
# refuses_stale SOURCE OWNER
refuses_stale() {
	expect 3 move p/ --server "$1" --to "$url_a"
	assert_stderr "$1 claims the prefix, but the target's routes lead to $2,"
	map_lacks "$1" '"to"'
	map_lacks "$url_a" copying
	serves p/1 v "$url_a"
}
# It has the owner's store ID and map.
refuses_stale "$url_e" "$url_c"
# The prefix has moved on, and the target reaches it through another shard.
move p/ "$url_c" "$url_b"
send_step "$url_a" p/ away "\"at\":\"$url_c\""
refuses_stale "$url_e" "$url_b"
# An alias of the source is not taken for another store.
move p/ "$url_b" "$url_c"
move p/ "http://localhost:${url_c##*:}" "$url_b"
expect 0 move p/ --server "$url_e" --to "$url_a" --force
assert_stderr 'stop that store'
assert_key_count 0 "$url_e"
finish
