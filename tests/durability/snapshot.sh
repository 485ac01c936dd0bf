#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a store has the same contents with and without its hint file (SNAPSHOT), whatever
# happened to the file, the process or the log. A damaged hint file is reported and ignored. The
# scrub reports damage in records that the start has skipped.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
export ARYAVARTH_CHECKPOINT_BYTES_MIN=1 ARYAVARTH_ROTATE_BYTES=200000

# stat_of NAME: what stats says it is.
stat_of() {
	run stats
	sed -n "s/^$1 //p" out
}

# Prints the store's export and statistics, except those of the start.
portrait() {
	"$aryavarth" export 2>err || fail "cannot export"
	"$aryavarth" stats 2>>err | grep -v '^recover\|^disk\|^index_bytes'
}

# Fills replayed with the portrait that the store has when nothing but its lines is read.
replay() {
	cp data/logs/SNAPSHOT kept
	ARYAVARTH_CHECKPOINT_BYTES_MIN=0
	check "all lines are read" [ "$(stat_of recovered_records)" -gt 100 ]
	portrait >replayed
	ARYAVARTH_CHECKPOINT_BYTES_MIN=1
	mv kept data/logs/SNAPSHOT
}

# same WHAT: the start uses the hint file, and a full replay gives the same store.
same() {
	check "$1: there is a hint file" [ -e data/logs/SNAPSHOT ]
	check "$1: hardly a line is read" [ "$(stat_of recovered_records)" -le 2 ]
	portrait >used
	replay
	check "$1: a full replay gives the same store" cmp used replayed
}

# Enough data that a hint file is written.
padding=$(head -c 3000 /dev/zero | tr '\0' 'p')
i=0
while [ $i -lt 1500 ]; do
	i=$((i + 1))
	value="the value of line $i $padding"
	echo "{\"cmd\":\"Set\",\"key\":\"key$((i * 7 % 1000))\",\"value\":\"$value\"}"
	[ $((i % 5)) -ne 0 ] || echo "{\"cmd\":\"Rm\",\"key\":\"key$((i % 1000))\"}"
done >lines
expect 0 import lines
head -c 5000000 /dev/zero | tr '\0' 'z' >large
"$aryavarth" set 'a large one' - <large || fail "cannot set a large value"
same import
"$aryavarth" get 'a large one' | cmp - large || fail "the large value has changed"

expect 0 import lines
expect 0 compact
same compaction

# After a kill, a start reads the last log, and no more.
serve
for n in 1 2 3 4 5; do
	curl -s -o /dev/null -X PUT -d "after $n" "$server_url/keys/after$n"
done
stop_server KILL
check "little is read after a kill" [ "$(stat_of recovered_records)" -le 9 ]
expect 0 get after5
assert_stdout 'after 5'
portrait >used
replay
check "after a kill, a full replay gives the same store" cmp used replayed

# damage FILE AT: flips one bit.
damage() {
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	# shellcheck disable=SC2059
	printf "\\$(printf %o $((byte ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc 2>/dev/null
}

# A damaged hint file is reported and ignored.
size=$(wc -c <data/logs/SNAPSHOT)
for at in 5 100 300 $((size / 2)) $((size - 1)); do
	cp data/logs/SNAPSHOT aside
	damage data/logs/SNAPSHOT "$at"
	check "a hint file with byte $at damaged is ignored" \
		[ "$(stat_of recovered_records)" -gt 100 ]
	cp aside data/logs/SNAPSHOT
	damage data/logs/SNAPSHOT "$at"
	serve
	check "the server logs snapshot_ignored" grep -q 'event=snapshot_ignored reason=' serve
	stop_server TERM
	mv aside data/logs/SNAPSHOT
done

# Damage to a line that nobody has read: reads go on, writes do not, and it says why.
first=$(find data/logs -name '*.log' | sed 's/.*\///; s/\.log//' | sort -n | head -n 1).log
check "the first log is longer than what tells it from others" \
	[ "$(wc -c <"data/logs/$first")" -gt 10000 ]
cp "data/logs/$first" intact
printf '#' | dd of="data/logs/$first" bs=1 seek=1000 conv=notrunc 2>/dev/null
serve
check "the damage is logged" wait_for has serve "event=damage_found error=\"$first: damaged"
ask 503 "$server_url/readyz"
code=$(curl -s -o answer -w '%{http_code}' -X PUT -d x "$server_url/keys/k")
check "a write is answered 503" [ "$code" = 503 ]
check "the 503 names the damaged segment" grep -q "$first: damaged at offset" answer
check "a read is answered" [ "$(curl -s "$server_url/keys/after5")" = 'after 5' ]
stop_server TERM 3
expect 3 get after5
assert_stderr "$first: damaged at offset"
mv intact "data/logs/$first"
expect 0 verify
expect 0 get after5

finish
