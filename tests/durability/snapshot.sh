#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with a SNAPSHOT the program says what it says without one, whatever became of the file,
# the process or the logs in between. A damaged one is reported and not used. Damage to lines that
# were not read is reported while the server runs.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
export ARYAVARTH_CHECKPOINT_BYTES_MIN=1 ARYAVARTH_ROTATE_BYTES=200000

# figure NAME: what stats says it is.
figure() {
	run stats
	sed -n "s/^$1 //p" out
}

# All that the store has, as text, and its figures but those of the start.
portrait() {
	"$aryavarth" export 2>err || fail "cannot export"
	"$aryavarth" stats 2>>err | grep -v '^recover\|^disk\|^index_bytes'
}

# Fills replayed with the portrait that the store has when nothing but its lines is read.
replay() {
	cp data/logs/SNAPSHOT kept
	ARYAVARTH_CHECKPOINT_BYTES_MIN=0
	check "all lines are read" [ "$(figure recovered_records)" -gt 100 ]
	portrait >replayed
	ARYAVARTH_CHECKPOINT_BYTES_MIN=1
	mv kept data/logs/SNAPSHOT
}

# same WHAT: what was left is used, and the store without it is the same.
same() {
	check "$1: there is a snapshot" [ -e data/logs/SNAPSHOT ]
	check "$1: hardly a line is read" [ "$(figure recovered_records)" -le 2 ]
	portrait >used
	replay
	check "$1: it is the same store" cmp used replayed
}

# So long that a snapshot pays.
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
"$aryavarth" get 'a large one' | cmp - large || fail "the large value is another"

expect 0 import lines
expect 0 compact
same compaction

# After a kill, a start reads the last log, and no more.
serve
for n in 1 2 3 4 5; do
	curl -s -o /dev/null -X PUT -d "after $n" "$server_url/keys/after$n"
done
stop_server KILL
check "little is read after a kill" [ "$(figure recovered_records)" -le 9 ]
expect 0 get after5
assert_stdout 'after 5'
portrait >used
replay
check "a kill: it is the same store" cmp used replayed

# damage FILE AT: one bit of it is another.
damage() {
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	# shellcheck disable=SC2059
	printf "\\$(printf %o $((byte ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc 2>/dev/null
}

# Damage to it is told, and it is not used.
size=$(wc -c <data/logs/SNAPSHOT)
for at in 5 100 300 $((size / 2)) $((size - 1)); do
	cp data/logs/SNAPSHOT aside
	damage data/logs/SNAPSHOT "$at"
	check "one with byte $at damaged is not used" [ "$(figure recovered_records)" -gt 100 ]
	cp aside data/logs/SNAPSHOT
	damage data/logs/SNAPSHOT "$at"
	serve
	check "and that is told" grep -q 'event=snapshot_ignored reason=' serve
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
check "and why" grep -q "$first: damaged at offset" answer
check "a read is answered" [ "$(curl -s "$server_url/keys/after5")" = 'after 5' ]
stop_server TERM 3
expect 3 get after5
assert_stderr "$first: damaged at offset"
mv intact "data/logs/$first"
expect 0 verify
expect 0 get after5

finish
