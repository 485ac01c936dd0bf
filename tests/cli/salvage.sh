#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: salvage copies what is intact to a new store, says what is lost, and never changes the
# damaged one.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

said() {
	grep -q -e "$1" out || {
		fail "salvage does not say '$1':"
		sed 's/^/  | /' out
	}
}

# offset_of TEXT: the offset of TEXT in the log.
offset_of() {
	grep -abo "$1" data/logs/0.log | head -n 1 | cut -d: -f1
}

# damage TEXT: changes a byte of TEXT in the log.
damage() {
	printf 'X' | dd of=data/logs/0.log bs=1 seek="$(offset_of "$1")" conv=notrunc 2>/dev/null
}

for n in 1 2 3 4; do
	expect 0 set "key$n" "value$n"
done
expect 0 set key2 later2
expect 0 set key3 gone3
expect 0 rm key4
head -c 1500000 /dev/zero >zeros
expect 0 set large small
"$aryavarth" set large - <zeros || fail "a large value cannot be set"
cp -Rp data intact

# An intact store is copied whole, and keeps its revisions.
expect 0 salvage data copy
assert_stdout 'lines 25\nkeys 4\nlosses 0\n'
expect 0 list --json
cp out wanted-list
expect 0 list --json --dir copy
check "the values keep their revisions" cmp out wanted-list
expect 0 verify --dir copy

# The newest value of a key is lost, so the one before it is back.
damage gone3
cksum data/logs/* data/WATERMARK >before
for words in 'get key1' verify; do
	# shellcheck disable=SC2086
	expect 3 $words
	assert_stderr "'aryavarth help salvage'"
done
expect 1 salvage data new
said '^0\.log: damaged from byte [0-9]* to [0-9]*: seq [0-9]* is lost$'
said '^  perhaps a Set with seq [0-9]* of key key3; the key now has its value of seq [0-9]*$'
said '^losses 1$'
assert_stderr '^aryavarth: some data is lost, and new has the rest'
cksum data/logs/* data/WATERMARK >after
check "the damaged store is not changed" cmp before after
expect 0 get --dir new key3
assert_stdout value3
expect 0 get --dir new key2
assert_stdout later2
expect 1 get --dir new key4
expect 0 set --dir new key5 value5
expect 0 verify --dir new

# What was there before is not called incomplete, and the missing directory is the right one.
expect 3 salvage data no/such/new
assert_stderr '^aryavarth: cannot create directory no/such/new: No such file or directory$'
echo text >notes
expect 3 salvage data notes
check "salvage does not advise removing an existing target" \
	[ "$(count 'remove it' "$work/err")" -eq 0 ]

# A removal is lost, and the list says that the key is back.
rm -rf data new
cp -Rp intact data
damage '"Rm"'
expect 1 salvage data new
said 'of key key4; the key now has its value of seq [0-9]*$'
expect 0 get --dir new key4
assert_stdout value4

# A value in parts is lost if one part is.
rm -rf data new
cp -Rp intact data
damage '"part":2,'
expect 1 salvage data new
said '^0\.log: part 2 of the large value with seq [0-9]* is lost, and so is the value of key large;'
expect 0 get --dir new large
assert_stdout small

# The line of a key that was written again is not a loss for that key.
rm -rf data new
cp -Rp intact data
damage value2
expect 1 salvage data new
said 'of key key2; a later write of this key is there$'

# A log is missing.
rm -rf data new
expect 0 set a 1 --rotate-bytes 512 --compact-stale-bytes 0
for n in 1 2 3 4 5 6 7 8; do
	expect 0 set "key$n" "a value that is long enough to fill a log soon: $n" \
		--rotate-bytes 512 --compact-stale-bytes 0
done
rm data/logs/1.log
expect 1 salvage data new
said '^1\.log is missing: lines from seq [0-9]* to [0-9]* are lost$'
expect 0 get --dir new key8

# What cannot be salvaged, and where.
expect 2 salvage data new
assert_stderr 'new is not empty'
expect 2 salvage data data/new
assert_stderr 'NEW-DIR must not be in DIR'
check "nothing is created in DIR" [ ! -e data/new ]
expect 3 salvage nothing other
assert_stderr 'no store at nothing'
check "a missing source creates no target" [ ! -e other ]
expect 2 salvage data
assert_stderr 'aryavarth salvage DIR NEW-DIR'
serve --dir copy
expect 3 salvage copy other
assert_stderr 'stop it first'
stop_server TERM

# A large part of a log was overwritten, from the middle of a key on. What looks like the rest of
# the key is longer than any key.
seq 2000 | sed 's/.*/{"cmd":"Set","key":"many&","value":"&"}/' >many
expect 0 import --dir wide many
key_offset=$(grep -abo '"many100"' wide/logs/0.log | cut -d: -f1)
head -c 70000 /dev/zero | tr '\0' '\377' |
	dd of=wide/logs/0.log bs=70000 seek=$((key_offset + 3)) oflag=seek_bytes conv=notrunc \
		2>/dev/null
expect 1 salvage wide rest
expect 0 get --dir rest many2000
assert_stdout '2000'

# A store that only may be read.
if obeys_permissions; then
	chmod -R a-w data
	expect 1 salvage data other
	chmod -R u+w data
fi
finish
