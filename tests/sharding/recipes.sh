#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the recipes of SHARDING.md spread UUIDs and retire a shard, also if a process is
# lost between their lines.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
cd "$work" || exit 1

# has_keys URL COUNT: the shard has so many keys itself, and serves all 16.
has_keys() {
	expect 0 export --server "$1"
	check "$1 has $2 keys" [ "$(count '"key":"user/' out)" -eq "$2" ]
	ask 200 -H 'Accept: text/plain' "$1/keys?count&prefix=user/&shards=all"
	is_body 16
}

# restart NAME URL: kills the store, and starts it again at its address.
restart() {
	stop KILL "$1"
	start "$1" --listen "${2#http://}"
}

start a --listen "$host:7080"
start b --listen "$host:7081"
for digit in 0 1 2 3 4 5 6 7 8 9 a b c d e f; do
	ask 201 -X PUT -d 1 "$url_a/keys/user/${digit}1e7c3a0-5b1d-4c6e-9f2a-0d8b7e6c5a41"
done

recipe=$(sed -n 's/^    \(for digit in .*\)/\1/p' "$top/docs/operate/SHARDING.md")
check "the page has the recipe" [ -n "$recipe" ]
A=$url_a B=$url_b
export A B
aryavarth() {
	[ "$2" != "$last_prefix" ] && "$aryavarth" "$@" >out 2>err
}
last_prefix=user/c
eval "$recipe"
restart b "$url_b"
has_keys "$url_b" 4
last_prefix=
eval "$recipe"
has_keys "$url_a" 8
has_keys "$url_b" 8

for digit in 8 9 a b c d e f; do
	move "user/$digit" "$url_b" "$url_a"
done
restart a "$url_a"
expect 0 places --repair --server "$url_b"
check "the shard is not needed" grep -q "$url_b can be switched off" out
stop TERM b
expect 0 places --server "$url_a"
has_keys "$url_a" 16
finish
