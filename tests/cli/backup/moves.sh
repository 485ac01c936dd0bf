#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: at each step of a move, the newest backups of the shards together have all keys, and
# none has lines of keys that it has given away. `restore` and `move` say what a target cannot take.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

back() {
	expect 0 backup --server "$url_a" --one-shard --keep 2 fa
	expect 0 backup --server "$url_b" --one-shard --keep 2 fb
}

# lines COUNT FOLDER KEY: the newest backup has so many lines of the key.
lines() {
	check "$2 has $1 lines of $3" [ "$(count "\"key\":\"$3\"" "$(newest "$2")")" = "$1" ]
}

# step URL PREFIX MEMBERS: one step of a move.
step() {
	ask 204 -X PUT -d "{\"$2\":{$3}}" "$1/places"
}

etag() {
	sed -n 's/^etag: "\([0-9]*\)".*/\1/Ip' "$work/head"
}

# copy PREFIX: steps 1 to 4 of a move from a to b. Sets $number and $copied.
copy() {
	step "$url_a" "$1" "\"state\":\"here\",\"to\":\"$url_b\""
	number=$(etag)
	copying="\"state\":\"copying\",\"at\":\"$url_a\",\"move\":$number"
	step "$url_b" "$1" "$copying"
	curl -qsS "$url_a/changes?prefix=$1" >feed
	copied=$(tail -n 1 feed | sed 's/{"seq":\([0-9]*\).*/\1/')
	ask 200 -H 'Content-Type: application/x-ndjson' --data-binary @feed \
		"$url_b/changes?move=$number"
	step "$url_b" "$1" "$copying,\"copied\":$copied"
}

# ---- A whole move between two backups ----
start a
start b
for key in p/1 q/1 r/1 s/1 own; do
	expect 0 set --server "$url_a" $key 1
done
back
move p/ "$url_a" "$url_b"
back
lines 0 fa p/1
has_backups fa '1 2-move'
expect 0 restore fb --dir storec
expect 0 restore fa --dir storec --merge
start c
step "$url_c" '' '"state":"here"'
ask 200 "$url_c/keys/p/1"
stop TERM c
expect 0 restore fa --server "$url_a" --merge

# ---- A store that refuses for good ----
for file in fa/backup-000001-*; do
	expect 3 restore "$file" --server "$url_a" --merge
	assert_stderr 'nothing was applied'
	check "there is no advice to repeat" [ "$(wc -l <err)" = 1 ]
done

# ---- Backups between the steps of a move ----
copy q/
away="\"state\":\"away\",\"at\":\"$url_b\",\"move\":$number"
step "$url_a" q/ "$away,\"copied\":$copied"
back
lines 1 fa q/1
step "$url_b" q/ "\"state\":\"here\",\"move\":$number,\"copied\":$copied"
step "$url_a" q/ "$away"
back
lines 0 fa q/1
lines 1 fb q/1
expect 0 set --server "$url_a" before 1
printf '{"cmd":"Reset","prefix":"q/"}\n{"cmd":"Mark"}\n' >reset
ask 200 -H 'Content-Type: application/x-ndjson' --data-binary @reset "$url_a/changes?move=$number"
expect 0 rm --server "$url_a" own
back
lines 0 fa q/1
has_backups fa '1 3-move 4-move'
expect 0 restore fa --dir cleaned
check "the lines around the clean-up stay" grep -qx 'removes 1' out
lines 1 fa before

# ---- A cancelled move ----
copy r/
back
expect 0 move r/ --server "$url_a" --cancel
back
lines 0 fb r/1
lines 1 fa r/1

# ---- Extra backups neither put off the daily one, nor outlive the older daily ones ----
for file in fa/backup-000001-*; do
	mv "$file" "$(echo "$file" | sed 's/-[0-9]*-[0-9]*-[0-9]*T/-2001-01-01T/')"
done
back
has_backups fa '1 3-move 4-move 5'
expect 0 set --server "$url_a" after 1
cp -R fa daily
mv "$(newest fa)" "$(newest fa | sed 's/-[0-9]*-[0-9]*-[0-9]*T/-2001-01-02T/')"
back
has_backups fa '5 6'

# ---- A cache as the target ----
head -c 60000 /dev/zero | tr '\0' x >value
for i in $(seq 16); do
	ask 201 -T value "$url_a/keys/big/$i"
done
rm -r storec
start c --cache-bytes 1M
expect 0 move s/ --server "$url_a" --to "$url_c"
assert_stderr 'is a cache.*can be evicted'
expect 3 move big/ --server "$url_a" --to "$url_c"
assert_stderr 'larger than 90% of the cache.*--cancel'
ask 200 "$url_c/keys/s/1"
expect 0 rm --server "$url_a" big/16
move big/ "$url_a" "$url_c"
stop TERM c
rm -r storec
start c --cache-bytes 1M
expect 0 restore daily --server "$url_c"
assert_stderr 'is a cache.*evicts'
stop TERM c
expect 0 restore daily --merge --dir storec
assert_stderr 'storec is a cache.*evicts'

# ---- A directory ----
stop TERM a
rm -r fa
expect 0 backup --dir storea fa
assert_stderr 'is a shard.*use --server'
expect 0 rm --dir storea before
expect 0 backup --dir storea fa
check "the next backup repeats no warning" [ ! -s err ]
has_backups fa 1
lines 2 fa before
finish
