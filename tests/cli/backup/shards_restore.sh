#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: one `restore` brings back the lost shards, all or some, with each key once and with
# working routes. It writes nothing unless all checks pass, and can be repeated after any failure.
# ARYAVARTH_ONE_IN=1 tries a kill at each request.
# Tier: tsan_soak
one_in=${ARYAVARTH_ONE_IN:-14}
url_d=
url_e=
pid_e=
url_t=
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# refuses STATUS PATTERN ARGUMENT...: restore says so, and a, the first target, stays empty.
refuses() {
	refusal=$2
	refusal_status=$1
	shift 2
	expect "$refusal_status" restore "$@"
	assert_stderr "$refusal"
	ask 200 "$url_a/places"
	is_body '{}'
}

# time_of FOLDER ID: prints the time of the newest state of that shard.
time_of() {
	ms=$(cat "$1/shard-$2"/*.jsonl | sed -n '$s/.*"time":\([0-9]*\).*/\1/p')
	date -u -d "@${ms%???}.${ms#"${ms%???}"}" +%Y-%m-%dT%H:%M:%S.%3NZ
}

start a
start b
start c
for key in own p/1 p/in/1 q/1; do
	put $key 1
done
expect 0 set --server "$url_a" --ttl 1h p/ttl 1
distribute_prefixes
expect 0 backup --server "$url_a" f
record_keys early
early=$(time_of f "$id_c")
put p/in/1 2
expect 0 rm --server "$url_a" p/1
move q/ "$url_a" "$url_b"
expect 0 backup --server "$url_a" f
record_keys late
# Shard a is saved first, so at this time only its backup knows of the move.
between=$(time_of f "$id_a")
old_a=$url_a
old_b=$url_b
old_c=$url_c

# ---- Refusals ----
restore_all 3 f
assert_stderr 'never lost'
replace_stores a b c
refuses 3 "shard $id_c was at $old_c, and owned \[\"p/in/\"\]" f "$id_a=$url_a" "$id_b=$url_b"
refuses 2 'names no shard' f "$id_a=$url_a" "1=$url_b"
refuses 2 'same shard' f "$id_a=$url_a" "$old_a=$url_b"
# An old address needs no scheme, even if that was https.
cp -r f secure
OLD=$old_a PYTHONPATH=$top/tests/cli/backup python3 -B - >secure/manifest.jsonl <<'EOF'
import os
from released_marks import crc32c
for line in open("f/manifest.jsonl"):
    line = line.rpartition(',"crc"')[0].replace(os.environ["OLD"], "https://a0:8080")
    print(f'{line},"crc":"{crc32c(line.encode()):08x}"}}')
EOF
refuses 2 'same shard' secure "$id_a=$url_a" "a0:8080=$url_b"
refuses 2 'names no shard' secure "$id_a=$url_a" "http://a0:8080=$url_b"
refuses 2 'at most 9' f "$id_a=$url_a$(printf ",$url_a/%s" 1 2 3 4 5 6 7 8 9)"
refuses 2 'without those options' f "$id_a=$url_a" --server "$url_a"
refuses 3 'same store' f "$id_a=$url_a" "$id_b=$url_b" "$id_c=$url_a"
refuses 3 'different stores' f "$id_a=$url_a,$url_b"
refuses 3 'different stores' f "$id_a=$url_a,$url_a/no-store,$url_b"
refuses 3 'no manifest' "f/shard-$id_a" "$id_a=$url_a"
set -- "$id_a=$url_a" "$id_b=$url_b" "$id_c=$url_c"
refuses 2 'give --at a time' f "$@" --at 5
refuses 3 'later than --at' f "$@" --at 1d
if [ "$between" != "$(time_of f "$id_b")" ]; then
	refuses 3 "do not fit.*owner of 'q/' is missing" f "$@" --at "$between"
fi
cp -R f damaged
sed -i 's/"value":"2"/"value":"3"/' "damaged/shard-$id_c"/*.jsonl
refuses 3 checksum damaged "$@"
rm "damaged/shard-$id_c"/*.jsonl
refuses 3 'is missing' damaged "$@"
sed -i "/\"shard\":$id_c/d" damaged/manifest.jsonl
refuses 3 'manifest.jsonl is damaged' damaged "$1" "$2"
sed 1d f/manifest.jsonl >damaged/manifest.jsonl
refuses 3 'manifest.jsonl is damaged' damaged --server "$url_a"
# A second series in the folder of a shard, and one beside the manifest.
cp -R f mixed
for file in "mixed/shard-$id_a"/backup-000001-*; do
	cp "$file" "$(echo "$file" | sed 's/-[0-9]*-[0-9]*-[0-9]*T/-2001-01-01T/')"
done
refuses 3 "shard-$id_a has 2 series" mixed "$@" --at "$early"
refuses 3 "shard-$id_a has 2 series" mixed --server "$url_a"
expect 0 backup --server "$url_b" unsharded
cp -R f/. unsharded
refuses 3 'unsharded has 2 series' unsharded --server "$url_a"
assert_stderr 'unsharded/manifest.jsonl'
expect 0 set --server "$url_c" mine 1
refuses 3 "shard $id_c: the store has keys" f "$@"
expect 0 rm --server "$url_c" mine

# ---- A point in time ----
restore_all 0 f --at "$early"
has_keys early

# ---- The recipe: by old addresses, and nine for one shard ----
replace_stores a b c
expect 0 restore f "$old_a=$url_a$(printf ",$url_a/%s" 1 2 3 4 5 6 7 8)" "$old_b=$url_b" \
	"$old_c=$url_c"
has_keys late
put own 'since the restore'
record_keys written
restore_all 0 f
assert_stderr 'serves already'
has_keys written

# ---- The same folder goes on, and keeps the backups from before ----
expect 0 backup --server "$url_a" --keep 1 f
check "each shard has a second folder" [ "$(find f -name 'shard-*' | wc -l)" -eq 6 ]

# ---- One shard beside living ones ----
put p/in/1 3
record_keys newest
old_b=$url_b
stop TERM b
expect 3 backup --server "$url_a" f
start b --listen "${old_b#http://}"
# A route of an earlier version has no shard ID, and may lead through the lost shard.
send_step "$url_b" q away "\"at\":\"$url_c\""
dead_c=$(echo "$url_c" | sed 's/:[0-9]*$/:1/')
replace_stores c
expect 0 restore f "$id_c=$dead_c,$url_c"
map_lacks "$url_a" "\"at\":\"$dead_c\""
has_keys newest
expect 0 backup --server "$url_a" f
# The keys of q/ move after the backup, and must not come back to b.
move q/ "$url_b" "$url_c"
put q/1 4
record_keys moved
destroy_stores b
start b --listen "${old_b#http://}"
expect 0 restore f "$url_b"
has_keys moved

# ---- A backup from within a move, and a target that fails and is replaced ----
send_step "$url_a" own here "\"to\":\"$url_c\""
send_step "$url_c" own copying "\"at\":\"$url_a\",\"move\":$tag"
expect 0 backup --server "$url_a" f
destroy_stores a b c
start a
start b --max-value-bytes 1 --max-key-bytes 2
start c
restore_all 3 f
assert_stderr "shard $id_b is incomplete"
ask 503 "$url_a/keys/own"
replace_stores b
restore_all 0 f
has_keys moved

# ---- No repair lets a shard serve a part of its backup ----
replace_stores a b
destroy_stores c
start c --disk-reserve-bytes 1PiB
restore_all 3 f
expect 1 places --server "$url_a" --set "$id_c" "$url_c"
assert_stderr 'the restore is incomplete'
ask 503 "$url_c/keys/p/in/1"
stop TERM c
start c
restore_all 0 f
has_keys moved

# ---- A kill at any request ----
when=1
while [ -n "$can_trace" ] && replace_stores a b c &&
	is_killed sendto $when restore f "$id_a=$url_a" "$id_b=$url_b" "$id_c=$url_c"; do
	restore_all 0 f
	has_keys moved
	when=$((when + one_in))
done
[ -z "$can_trace" ] || check "the restore was killed" [ $when -gt 1 ]

# ---- The old host of a restored shard comes back ----
# stale PATTERN URLS: a backup from there fails so, and leaves the manifest.
stale() {
	cp g/manifest.jsonl manifest
	expect 3 backup --server "$2" g
	assert_stderr "$1"
	check "the manifest stays" cmp manifest g/manifest.jsonl
}

# resume NAME: starts that store again, at its address.
resume() {
	eval "start $1 --listen \${url_$1#http://}"
}

restore_all 0 f
expect 0 backup --server "$url_a" g
# A test restore of all shards is a store of its own.
start d
start e
start t
expect 0 restore g "$id_a=$url_d" "$id_b=$url_e" "$id_c=$url_t"
destroy_stores d e t
has_keys moved
start d
expect 3 restore g "$id_b=$url_d"
assert_stderr "shard $id_b still serves at $url_b"
ask 200 "$url_d/places"
is_body '{}'
stop TERM b
expect 0 restore g "$id_b=$url_d"
resume b
for urls in "$url_b" "$url_a" "$url_d" "$url_d,$url_b"; do
	stale "two stores for shard $id_b" "$urls"
done
stop TERM b
# The successor is saved, but is in no manifest yet.
put p/1 successor
stop TERM c
stale "shard $id_c" "$url_a"
resume c
stop TERM d
resume b
stale 'is a stale store' "$url_b"
stale 'is a stale store' "$url_a"
stop TERM b
start e
expect 0 restore g "$id_b=$url_e"
ask 200 "$url_a/keys/p/1"
is_body successor
expect 0 backup --server "$url_a" g
# A restored store can be stale, too.
destroy_stores e
resume d
stale 'is a stale store' "$url_d"
replace_stores d
expect 0 restore g "$id_b=$url_d"
expect 0 backup --server "$url_a" g
resume b
expect 0 backup --server "$url_a" g
stale "two stores for shard $id_b" "$url_b"
stop TERM d
stale 'is a stale store' "$url_b"
resume d
# Only a route leads to the stale store.
ask 204 -X PUT -d "{\"q/x\":{\"state\":\"away\",\"at\":\"$url_b\",\"store\":$id_b}}" "$url_a/places"
stale "two stores for shard $id_b" "$url_a"
stop TERM b
expect 0 places --repair --server "$url_a"

# ---- The successor has another shard ID, as its backup had none ----
expect 0 backup --server "$url_a" replaced
expect 0 export --changes --server "$url_d"
sed 's/,\\"self\\":[0-9]*//; s/,"crc":"[^"]*"//; s/"seq":[0-9]*,//' out >old.backup
stop TERM d
start e
expect 0 import --server "$url_e" old.backup
expect 0 places --replace "$id_b" "$url_e" --server "$url_a"
expect 0 backup --server "$url_a" replaced
id_e=$(id_of "$url_e")
destroy_stores e
resume d
expect 3 backup --server "$url_d" replaced
assert_stderr "may be a stale store: a route gives its keys to shard $id_e"
expect 0 places --replace "$id_e" "$url_d" --server "$url_a"
expect 0 backup --server "$url_a" replaced

# ---- A frozen node is not asked again, as each request would cost a timeout ----
# asks_e COUNT ARGUMENT...: the program succeeds, and connects to e at most so often.
asks_e() {
	asks_max=$1
	shift
	check "$1 succeeds" env LSAN_OPTIONS=detect_leaks=0 strace -f -o connects -e trace=connect \
		"$aryavarth" "$@" >out
	asked=$(count "htons(${url_e##*:})" connects)
	check "$1 has asked the frozen node $asked times" [ "$asked" -le "$asks_max" ]
}

if [ -n "$can_trace" ]; then
	start e
	kill -STOP "$pid_e"
	asks_e 1 backup --server "$url_e,$url_a" h
	replace_stores d
	asks_e 1 restore g "$id_b=$url_e,$url_d"
	replace_stores d
	asks_e 1 restore --server "$url_e,$url_d" g
	destroy_stores e
fi
destroy_stores d
resume b

# ---- The command of a store without shards restores the first, and names the others ----
replace_stores a
expect 0 restore --server "$url_a" f
assert_stderr "only the first of these shards"
assert_stderr "shard $id_b was at"

# ---- All shards into one store ----
replace_stores a
sed 's/{"shard":\([0-9]*\),"store":\([0-9]*\).*/shard-\1-\2/' f/manifest.jsonl >folders
while read -r folder; do
	expect 0 restore --server "$url_a" --merge "f/$folder"
done <folders
ask 204 -X PUT -d '{"":{"state":"here"}}' "$url_a/places"
contents "$url_a" >merged.keys
check "one store has all keys" diff moved.keys merged.keys
finish
