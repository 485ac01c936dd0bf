#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: one `backup` saves all shards. Its manifest has each key once, whatever moves, fails or
# is killed meanwhile, and a token that may only read is enough.
# ARYAVARTH_ONE_IN=1 tries a kill at each fsync.
# Tier: tsan_soak
one_in=${ARYAVARTH_ONE_IN:-4}
url_d=
url_e=
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

back() {
	back_status=$1
	shift
	expect "$back_status" backup --server "$url_a" "$@" f
}

files() {
	find "$@" -name 'backup-*.jsonl' | wc -l
}

# saved FOLDER: prints the keys of the states that the manifest names.
saved() {
	sed 's/{"shard":\([0-9]*\).*"seq":\([0-9]*\),"file":"\([^"]*\)".*/\1 \2 \3/' \
		"$1/manifest.jsonl" | while read -r shard seq file; do
		rm -rf one
		"$aryavarth" restore --dir one --at "$seq" "$1/shard-$shard"*/"$file" >/dev/null &&
			"$aryavarth" export --dir one
	done 2>/dev/null | grep -v '"aryavarth:places"' | sort
}

# has_saved NAME: the manifest has each key of NAME once.
has_saved() {
	saved f >saved.keys
	check "the manifest has the keys of $1" diff "$1.keys" saved.keys
}

# fails PATTERN: a backup fails so, and leaves the manifest.
fails() {
	cp f/manifest.jsonl manifest
	back 3
	assert_stderr "$1"
	check "the manifest stays" cmp manifest f/manifest.jsonl
}

# age FOLDER: a daily backup is due there.
age() {
	old=$(find "$1" -name 'backup-*.jsonl' | sort | tail -n 1)
	cp "$old" "$(echo "$old" | sed 's/backup-0/backup-1/; s/-[0-9]*-[0-9]*-[0-9]*T/-2001-01-01T/
		s/-move//')"
}

has_grown() {
	[ "$(cat "f/shard-$id_a"/*.jsonl | wc -c)" -gt "$1" ]
}

# ---- A store gets its first shards ----
start a
start b
start c
for key in own p/1 p/in/1 q/1 r/1; do
	put $key 1
done
back 0
record_keys single
before=$(sed -n '$s/{"seq":\([0-9]*\).*/\1/p' f/backup-*)
put own 2
distribute_prefixes
back 0 --keep 1
check "a backup is silent" [ ! -s err ]
check "the first backup as a shard begins no day" ls "f/shard-$id_a"/backup-*-move.jsonl
record_keys spread
has_saved spread
check "the manifest names the owner" \
	grep -q "\"shard\":$id_c,.*\"urls\":\"$url_c\",\"owns\":\[\"p/in/\"\]" f/manifest.jsonl
expect 0 restore --dir single --at "$before" f
expect 0 export --dir single
check "the backups from before stay" diff single.keys out

# ---- Increments, and a repair, which changes no owner ----
put p/1 2
ask 204 -X PUT -d "{\"p/in/\":{\"state\":\"away\",\"at\":\"$url_b\"}}" "$url_a/places"
back 0
expect 0 places --repair --server "$url_a"
back 0
check "each shard has one file" [ "$(files f/shard-*)" -eq 3 ]
record_keys changed
has_saved changed

# ---- Other folders and modes ----
back 3 --one-shard
assert_stderr 'backups of all shards'
expect 3 backup --dir single f
assert_stderr 'backups of all shards'
expect 0 backup --server "$url_b" --one-shard alone
expect 0 backup --server "$url_b" alone
check "the folder of one shard gets no other shard" \
	[ "$(find alone -name '*.jsonl' | wc -l)" -eq 1 ]
start d
start e
expect 0 set --server "$url_d" aryavarth:places "{\"p/\":{\"state\":\"away\",\"at\":\"$url_b\"}}"
expect 0 backup --server "$url_d" plain
check "a client's value is not taken for a placement map" \
	[ "$(find plain -name 'shard-*' | wc -l)" -eq 0 ]
expect 0 backup --server "$url_d" f
assert_stderr 'has no placement map'
expect 0 rm --server "$url_d" aryavarth:places
move x/ "$url_d" "$url_e"
expect 3 backup --server "$url_d" f
assert_stderr 'another store'
check "the other store has no folder" [ "$(find f -name 'shard-*' | wc -l)" -eq 3 ]
destroy_stores d e

# ---- A move between the backups of two shards ----
# The backup waits for the lock of b's folder, and has saved a by then.
for movement in "q/ $url_a $url_b" "q/ $url_b $url_a"; do
	size=$(cat "f/shard-$id_a"/*.jsonl | wc -c)
	exec 9<"f/shard-$id_b"
	flock 9
	"$aryavarth" backup --server "$url_a" f 2>meanwhile 9<&- &
	backup_pid=$!
	check "shard a is saved" wait_for has_grown "$size"
	# shellcheck disable=SC2086 # these are words
	move $movement
	exec 9<&-
	check "the backup begins again" wait $backup_pid
	check "the repeated backup is silent: $(cat meanwhile)" [ ! -s meanwhile ]
	has_saved changed
done

# ---- An interrupted move ----
send_step "$url_a" r/ here "\"to\":\"$url_c\""
number=$tag
from="\"at\":\"$url_a\",\"move\":$number"
send_step "$url_c" r/ copying "$from"
curl -qsS "$url_a/changes?prefix=r/" >feed
copied=\"copied\":$(sed -n '$s/{"seq":\([0-9]*\).*/\1/p' feed)
ask 200 -H 'Content-Type: application/x-ndjson' --data-binary @feed "$url_c/changes?move=$number"
send_step "$url_c" r/ copying "$from,$copied"
back 0
has_saved changed
send_step "$url_a" r/ away "\"at\":\"$url_c\",\"move\":$number,$copied"
fails "move of 'r/' has not ended"
send_step "$url_c" r/ here "\"move\":$number,$copied"
fails "move of 'r/' has not ended"
has_saved changed
move r/ "$url_a" "$url_c"
back 0
has_saved changed

# ---- A kill at each fsync, while keys move and the rotation removes files ----
if [ -n "$can_trace" ]; then
	move q/ "$url_a" "$url_b"
	put own 3
	put q/1 3
	record_keys moved
	age "f/shard-$id_a"
	age "f/shard-$id_b"
	mv f pristine
	when=1
	while cp -R pristine f && is_killed fsync $when backup --server "$url_a" --keep 1 f; do
		if cmp -s pristine/manifest.jsonl f/manifest.jsonl; then
			has_saved changed
		else
			has_saved moved
		fi
		rm -r f
		when=$((when + one_in))
	done
	check "the backup was killed" [ $when -gt 1 ]
	has_saved moved
	check "the backups from before the shards rotate too" [ "$(files f -maxdepth 1)" -eq 0 ]
fi

# ---- Two series in the folder of a shard ----
second=f/shard-$id_b/backup-999999-2001-01-01T000000Z-1.jsonl
: >"$second"
fails "shard-$id_b has 2 series"
rm "$second"

# ---- A damaged manifest ----
record_keys last
sed -i 's/"seq":/"seq":1/' f/manifest.jsonl
expect 3 restore --dir none f
assert_stderr 'manifest.jsonl is damaged.*one by one'
back 0
assert_stderr 'manifest.jsonl is damaged'
has_saved last

# ---- Tokens ----
line() {
	echo "$1 $2 $(printf %s "$1" | sha256sum | cut -c -64) ${3-}"
}
{
	line reader read
	line some read p/
	line admin admin
} >tokens
for shard in a b c; do
	stop TERM $shard
	eval "start $shard --listen \${url_$shard#http://} --tokens tokens"
done
expect 0 backup --server "http://x:reader@${url_b#http://}" f
check "no token is in the manifest" [ "$(count reader f/manifest.jsonl)" -eq 0 ]
has_saved last
export ARYAVARTH_TOKEN=some
fails 'may not read all keys'
ARYAVARTH_TOKEN="admin"

# ---- A retired shard ----
move p/in/ "$url_c" "$url_b"
move r/ "$url_c" "$url_b"
destroy_stores c
back 0
check "two shards are left" [ "$(wc -l <f/manifest.jsonl)" -eq 2 ]
has_saved last

# ---- A shard that is down, or has lost its disk ----
put own 4
destroy_stores b
fails "shard $id_b: .*${url_b#http://}"
check "the other shard is saved" grep -qr '"key":"own".*"value":"4"' "f/shard-$id_a"
start b --listen "${url_b#http://}"
fails "shard $id_b: "
expect 3 backup --server "$url_b" f
assert_stderr 'was its disk lost'
has_saved last

# ---- The restore needs admin, and one password serves for all shards ----
destroy_stores b
start b --tokens tokens
unset ARYAVARTH_TOKEN
expect 3 restore f "$id_b=http://x:reader@${url_b#http://}"
assert_stderr 'permission admin'
expect 0 restore f "$id_b=http://x:admin@${url_b#http://}"
expect 0 get --server "http://x:admin@${url_a#http://}" p/in/1
finish
