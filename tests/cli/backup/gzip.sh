#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `restore` reads a compressed backup as it does a plain one, and the more complete one of
# NAME and NAME.gz. A gzip that runs during a backup drops no change.
# `backup` never changes or removes a compressed file, and its later backups come after it.
# Tier: asan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

# save DAY VALUE ARGUMENT...: sets the key, and makes a backup.
save() {
	expect 0 set --dir store key "$2"
	back_up_on_day "$1" "${@:3}"
}

# restores VALUE ARGUMENT...: sets $seq to the revision. The messages are in `warnings`.
restores() {
	rm -rf new
	expect 0 restore --dir new "${@:2}"
	seq=$(sed -n 's/^seq //p' out)
	cp err warnings
	expect 0 get --dir new key
	equals "the value from ${*:2}" "$(cat out)" "$1"
}

# refuses PATTERN ARGUMENT...
refuses() {
	expect 3 restore --dir never "${@:2}"
	assert_stderr "$1"
	check "a refused restore creates no store" [ ! -e never ]
}

# ---- One file, which is larger than all buffers. A lock makes the restore edit lines ----
head -c 400000 /dev/urandom >random
"$aryavarth" set --dir store large - <random
expect 0 set --dir store job.lock holder
save -3 one f
restores one f
first_seq=$seq
name=$(newest f)
cp "$name" early
save -3 two f
cp "$name" whole
gzip "$name"
cp "$name.gz" intact
restores two intact
restores one --at "$first_seq" f
# The compressed file finishes a restore that the plain one has begun.
serve --dir served --max-value-bytes 1000
expect 3 restore --server "$server_url" whole
assert_stderr 'the restore is incomplete'
stop_server TERM
serve --dir served
expect 0 restore --server "$server_url" f
expect 0 get --server "$server_url" large
check "the large value is restored" cmp -s out random
stop_server TERM
{ head -c 1000 whole | gzip; gzip </dev/null; tail -c +1001 whole | gzip; } >members.gz
restores two members.gz
mkdir script
cp intact script/1.jsonl.gz
cp early script/2.jsonl
restores two script

# ---- Damage never yields an older state unasked ----
for bytes in 5 200000 -1; do
	head -c $bytes intact >"$name.gz"
	refuses 'cut off' f
done
{ head -c -8 intact; printf 'bad size'; } >"$name.gz"
refuses 'nothing was restored' f
# The second member breaks off, just after a Mark.
{ gzip <early; head -c 5 intact; } >"$name.gz"
refuses "restore --at $first_seq $name.gz" f
restores one --at "$first_seq" "$name.gz"

# ---- Both files exist: gzip was interrupted, or its file is older ----
cp whole "$name"
restores two f
equals "the warnings" "$(cat warnings)" ''
gzip <early >"$name.gz"
restores two f
head -c -1 whole >"$name"
refuses 'nothing was restored' f

# ---- Both files exist: gunzip was interrupted, perhaps just after a Mark ----
cp intact "$name.gz"
for bytes in 0 200000 "$(wc -c <early)"; do
	head -c "$bytes" whole >"$name"
	restores two f
done
# The longer file is damaged at its end.
head -c -1 intact >"$name.gz"
refuses "shorter.* restore $name$" f
{ head -c -8 intact; printf 'bad size'; } >"$name.gz"
refuses 'nothing was restored' f
restores one "$name"
cp intact "$name.gz"
touch -d '2 days ago' "$name"
sed -n 's|^    find /backup \(.*gzip\)|find f \1|p' "$top/docs/operate/BACKUP.md" >recipe
sh recipe </dev/null 2>said || :
has said 'already exists'
restores two f
# Released versions append to such a file.
rm "$name.gz"
save -3 3 f
cp intact "$name.gz"
restores 3 f
rm "$name.gz"

# ---- gzip has read the newest file before a backup, and removes it afterwards ----
cp -r f before
plain=$(newest before)
gzip -k "$plain"
save -3 three before
rm "$plain"
restores three before

# ---- gzip runs in the middle of an append, and gets a torn tail ----
link_preload stuck_write
head -c 1100000 /dev/zero | tr '\0' v | "$aryavarth" set --dir busy large -
expect 0 set --dir busy key old
expect 0 backup --dir busy during
plain=$(newest during)
intent=$plain.append-$(wc -c <"$plain")
expect 0 set --dir busy key new
serve --dir busy
touch stuck
LD_PRELOAD="$work/stuck_write.so" STUCK_WRITE_FILE=stuck \
	"$aryavarth" backup --server "$server_url" during &
backup=$!
wait_for test -e "$intent"
printf '{"seq":' >>"$plain"
gzip "$plain"
rm stuck
check "the backup succeeds" wait $backup
stop_server TERM
restores new during
restores old "$plain.gz"

# ---- The newest file is compressed, with the torn tail and the intent record of a killed run ----
cp -r store rolled_back
save -3 four f
touch "$name.append-$(wc -c <"$name")"
printf '{"seq":' >>"$name"
gzip -f "$name" "$name".append-*
cksum f/*.gz >sums
restores four f
expect 0 set --dir other key other
for wrong in other rolled_back; do
	expect 3 backup --dir $wrong f
	assert_stderr 'all backups were kept'
done
save -2 five --keep 1 f
has_backups f 2
save -1 six --keep 1 f
has_backups f 3
equals "the compressed files" "$(cksum f/*.gz)" "$(cat sums)"
restores six f
restores one --at "$first_seq" f
gzip "$(newest f)"
save 0 seven f

# ---- Older compressed files without an intent record cost nothing ----
rm f/backup-000001-*
if strace -o /dev/null true 2>/dev/null; then
	for command in 'backup --dir store' 'restore --dir traced'; do
		# shellcheck disable=SC2086 # a list of words
		LSAN_OPTIONS=detect_leaks=0 strace -o trace -e trace=openat \
			"$aryavarth" $command f >out
		has trace backup-000004
		equals "the compressed backups that $command opens" \
			"$(count 'backup-00000[23].*gz' trace)" 0
	done
fi

# ---- A newer series has lower numbers, as version 0.4.0 made it beside compressed files ----
gzip "$(newest f)"
save 4 eight second
mv second/backup-* f
refuses 'has 2 series' f
cp -r f all_compressed
gzip all_compressed/*.jsonl
refuses 'has 2 series' all_compressed
save 5 nine f
save 5 ten f
restores ten f
finish
