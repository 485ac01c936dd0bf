#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `places --repair` gives a restored shard what its backup owned and no other shard owns.
# --set and --replace change a shard's addresses in all routes, and never make a second owner.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/repair.sh
. "$(dirname "$0")/../lib/repair.sh"

# save NAME URL: makes a backup.
save() {
	ask 200 "$2/changes"
	mv body "$1.backup"
}

# restore NAME URL [BACKUP]: starts an empty store NAME at URL, and imports a backup.
restore() {
	rm -rf "store$1"
	start_at "$1" "$2"
	ask 200 -X POST -T "${3-$1}.backup" "$2/changes"
}

start_at a "$a"
start_at b "$b"
start_at c "$c"
for key in other p/1 q/1 r/1; do
	ask 201 -X PUT -d "$key" "$a/keys/$key"
done
move p/ "$a" "$b"
move q/ "$a" "$c"
id_b=$(id_of "$b")
save early "$a"
save early_b "$b"
move r/ "$a" "$b"
ask 204 -X PUT -d later "$a/keys/r/1"
save b "$b"
save c "$c"

# ---- A restored shard serves its own keys again. A typed map cannot give them away. ----
stop TERM b
restore b "$b"
ask 409 -X PUT -d "{\"\":{\"state\":\"away\",\"at\":\"$a\"}}" "$b/places"
expect 1 places --server "$a"
assert_stderr 'was restored.*--repair'
expect 0 places --repair --server "$a"
has out "$b was restored, and serves again"
has_routes "$b" ">$a,p/>here,q/>$c,r/>here"
serves r/1 later "$a" "$b" "$c"

# ---- A backup from before a move gets no keys while their owner is silent, and then not those ----
stop TERM a
stop TERM b
restore a "$a" early
expect 1 places --repair --server "$a"
assert_stderr 'when all other shards reply'
ask 503 "$a/keys/other"
start_at b "$b"
expect 0 places --repair --server "$a"
serves r/1 later "$a" "$b" "$c"
serves other other "$a" "$b" "$c"
assert_key_count 1 "$a"

# ---- A test restore takes no keys from the shard that is alive ----
restore d "$d" b
for words in --repair "--set $id_b $d" "--replace $id_b $d" ''; do
	# shellcheck disable=SC2086 # these are words
	expect 1 places $words --server "$d"
	assert_stderr "two stores for shard $id_b"
done
ask 503 "$d/keys/p/1"
stop TERM d

# ---- Keys that came after the backup have no owner, and the command says so ----
stop TERM b
restore b "$b" early_b
expect 1 places --repair --server "$b"
assert_stderr "'r/' is lost.*places --repair --force"
serves p/1 p/1 "$a" "$b" "$c"
for url in "$a" "$b" "$c"; do
	for target in keys/r/1 'keys?count&shards=all'; do
		ask 503 "$url/$target"
		check "$target says why" grep -q 'place-unreachable.*no shard owns the key' body
	done
	ask 503 -X PUT -d new "$url/keys/r/1"
done
expect 1 places --repair --server "$a"
assert_stderr "'r/' is lost"
expect 1 places --server "$a"

# ---- The operator accepts the loss, but not while a shard is silent ----
expect 2 places --force --server "$a"
stop TERM c
expect 1 places --repair --force --server "$a"
ask 503 "$a/keys/r/1"
start_at c "$c"
expect 0 places --repair --force --server "$c"
has out "^$b owns 'r/', whose keys are lost"
ask 404 "$a/keys/r/1"
ask 201 -X PUT -d new "$c/keys/r/1"
serves r/1 new "$a" "$b"
expect 0 places --server "$a"

# ---- A lost prefix around another shard's keys needs that decision first ----
move r/in/ "$a" "$c"
stop TERM b
restore b "$b" early_b
expect 1 places --repair --server "$b"
assert_stderr "'r/' is lost"
expect 0 places --repair --force --server "$b"
has out "^$b owns 'r/', whose keys are lost"
has_routes "$b" ">$a,p/>here,q/>$c,r/>here,r/in/>$c"
expect 0 places --server "$a"

# ---- All shards are restored, one at a new address. The later move wins. ----
stop TERM a
stop TERM b
stop TERM c
restore a "$a" early
restore b "$d"
restore c "$c"
expect 0 places --set "$id_b" "$d" --server "$a"
has_routes "$a" "p/>$d,q/>$c,r/>$d"
serves r/1 later "$a" "$c" "$d"
assert_key_count 1 "$a"
assert_key_count 2 "$d"
expect 0 places --server "$c"

# ---- --set ----
for words in "--set 1" "--replace 1" "$b" "--repair $b" "--set 1 --replace 2 $b" \
	"--set 1 ftp://x"; do
	# shellcheck disable=SC2086 # these are words
	expect 2 places $words --server "$a"
done
before=$(map_revisions "$a" "$c" "$d")
expect 1 places --set "$id_b" "$d,$c" --server "$a"
assert_stderr "$d and $c are different stores"
expect 1 places --set "$id_b" "$c,$d" --server "$a"
assert_stderr "$c is shard $(id_of "$c"), not $id_b"
expect 1 places --set "$id_b" "$d,$b" --server "$a"
assert_stderr "$b.*nothing was changed"
# shellcheck disable=SC2046 # a list of numbers
expect 1 places --set "$id_b" "$d$(printf ",$b/%s" $(seq 2 10))" --server "$a"
assert_stderr 'can have at most 9 addresses'
# shellcheck disable=SC2046 # a list of numbers
expect 1 places --set "$id_b" "$d$(printf ",$b/%s" $(seq 2 9))" --server "$a"
assert_stderr "$b/2: .*nothing was changed"
expect 0 places --set "$id_b" "$d,$d" --server "$a"
check "these calls of --set change no map" [ "$(map_revisions "$a" "$c" "$d")" = "$before" ]
stop TERM b
start b --listen 127.0.0.1:0
alias=http://localhost:${url_b##*:}
expect 0 places --set "$id_b" "$url_b,$alias" --server "$c"
for url in "$a" "$c"; do
	map_has "$url" "\"at\":\"$url_b\",\"also\":\[\"$alias\"\],\"store\":$id_b"
done
# A new route gets all addresses, although the move has named only one.
move s/ "$a" "$url_b"
check "all routes have both addresses" [ "$(curl -qsS "$c/places" | grep -o "$alias" | wc -l)" = 3 ]
move s/ "$a" "$a"
stop TERM b
start_at b "$b"
expect 0 places --set "$id_b" "$b" --server "$c"

# ---- A dead second address is a warning, and another store there is an error ----
send_step "$a" p/ away "\"at\":\"$b\",\"also\":[\"$d\"],\"store\":$id_b"
expect 0 places --server "$a"
has out "^shard $id_b is at $b,$d$"
assert_stderr "$d"
restore d "$d" c
expect 1 places --server "$a"
assert_stderr "$d is shard $(id_of "$c"), but a route expects shard $id_b"
stop TERM d

# ---- --replace: the backup is of a version that has no shard IDs ----
stop TERM b
sed 's/,\\"self\\":[0-9]*//; s/,"crc":"[^"]*"//; s/"seq":[0-9]*,//' b.backup >old.backup
restore b "$b" old
check "the successor has another ID" [ "$(id_of "$b")" != "$id_b" ]
expect 1 places --repair --server "$a"
assert_stderr 'places --replace'
expect 1 places --replace "$(id_of "$c")" "$b" --server "$a"
assert_stderr 'two stores'
expect 0 places --replace "$id_b" "$b" --server "$a"
map_has "$c" "\"at\":\"$b\",\"store\":$(id_of "$b")"
serves p/1 p/1 "$a" "$b" "$c"
expect 0 places --server "$a"

# ---- The source is lost while the target has a complete copy, which may be newer ----
save a "$a"
send_step "$a" other here "\"to\":\"$c\",\"move\":$(map_revisions "$c" | tr -dc 0-9)"
number=$tag
send_step "$c" other copying "\"at\":\"$a\",\"move\":$number"
send_step "$c" other copying "\"at\":\"$a\",\"move\":$number,\"copied\":$number"
send_step "$a" other away "\"at\":\"$c\",\"move\":$number,\"copied\":$number"
expect 1 places --repair --server "$b"
assert_stderr "$a has given 'other' away"
save handed "$a"
stop TERM a
restore a "$a"
expect 1 places --repair --server "$b"
assert_stderr "$c has a copy that may be newer"

# ---- A backup that has the same copy gets it back, and the target is fenced ----
stop TERM a
restore a "$a" handed
expect 0 places --repair --server "$b"
serves other other "$a" "$b" "$c"
ask 409 -X PUT -d "{\"other\":{\"state\":\"here\",\"move\":$number,\"copied\":$number}}" "$c/places"
finish
