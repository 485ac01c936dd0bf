#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `backup` saves a server or a directory, rotates only intact backups, and refuses all that
# would spoil them. `restore` brings back the state that was asked for, or changes nothing.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"

cd "$work" || exit 1
umask 022

put() {
	expect 0 set --server "$url_a" "$@"
}

# back STATUS [OPTION...]: backs store a up into the folder `b`.
back() {
	back_status=$1
	shift
	expect "$back_status" backup --server "$url_a" "$@" b
}

newest() {
	find b -name 'backup-*.jsonl' | sort | tail -n 1
}

# has_backup_numbers NUMBER...: the folder has exactly these backups.
has_backup_numbers() {
	got=$(find b -name 'backup-*.jsonl' | sort | sed 's/b.backup-0*\([0-9]*\).*/\1/' | xargs)
	check "the backups are $*, not $got" [ "$got" = "$*" ]
}

# dated DATE: the newest backup was the daily one of that day.
dated() {
	mv "$(newest)" "$(newest | sed "s/-[0-9]*-[0-9]*-[0-9]*T/-$1T/; s/-move//")"
}

# corrupt_record FILE TEXT: damages the last TEXT in FILE.
corrupt_record() {
	printf '~' | dd of="$1" bs=1 conv=notrunc 2>/dev/null \
		seek="$(grep -a -b -o -- "$2" "$1" | tail -n 1 | cut -d : -f 1)"
}

# restores EXPORT ARGUMENT...: a restore into a new directory gives this export.
restores() {
	restores_wanted=$1
	shift
	rm -rf new
	expect 0 restore --dir new "$@"
	"$aryavarth" export --dir new >got
	check "restore $* gives $restores_wanted" cmp -s "$restores_wanted" got
}

# remember FILE: exports store a.
remember() {
	"$aryavarth" export --server "$url_a" >"$1"
}

# refused PATTERN ARGUMENT...: the backup into `b` fails, says why, and changes no backup.
refused() {
	refused_why=$1
	shift
	cksum b/* >before
	expect 3 backup --keep 1 "$@" b
	assert_stderr "$refused_why"
	cksum b/* >after
	check "nothing changes after '$refused_why'" cmp before after
	check "no download is left after '$refused_why'" [ ! -e b/.incoming ]
}

# ---- Full backups and increments ----
start a --tombstone-seconds 0 --history 0
back 0
check "cron has nothing to mail" [ -z "$(cat out err)" ]
restores /dev/null b
put --ttl 1h --type a/b one 1
put gone soon
back 0
remember first
expect 0 restore --dir first_dir b
first_time=$(sed -n 's/^time //p' out)
first_seq=$(sed -n 's/^seq //p' out)
put two 2
expect 0 rm --server "$url_a" gone
back 0
remember second
has_backup_numbers 1
check "the files are private" [ -z "$(find b -perm /077)" ]
restores second b
restores first --at "$first_time" b
restores first --at "$first_seq" "$(newest)"
ln -s b link
restores second link
expect 0 import --dir imported "$(newest)"
expect 3 restore --dir never --at 2001-01-01 b
assert_stderr 'later than --at'
expect 2 restore --dir never --at soon b
expect 3 restore --dir never missing
expect 3 restore --dir never first_dir
assert_stderr 'has no backup'
check "a refused restore creates no store" [ ! -e never ]

# ---- Input that is intact, but not a backup file ----
ln -s "$(newest)" file_link
restores second file_link
printf BZh9 >packed.bz2
gzip -k second
for input in 'packed.bz2 is compressed' 'second is an export' 'second.gz is an export'; do
	expect 3 restore --dir never "${input%% *}"
	assert_stderr "$input"
	check "'$input' is the only message" [ "$(wc -l <err)" = 1 ]
done
mkfifo pipe
for input in pipe -; do
	expect 2 restore --dir never "$input"
	assert_stderr 'not standard input or a pipe'
done
expect 2 backup --server "$url_a" -
check "no folder is named -" [ ! -e ./- ]
expect 0 restore --dir last_dir b
last_seq=$(sed -n 's/^seq //p' out)
restores second --at "$last_seq" b
expect 3 restore --dir never --at $((last_seq + 1)) b
assert_stderr "ends at revision $last_seq;"

# ---- A store that has keys ----
expect 0 set --dir first_dir mine 1
expect 3 restore --dir first_dir b
assert_stderr 'has keys.*--merge'
expect 1 get --dir first_dir two
expect 0 restore --dir first_dir --merge b
expect 0 list --dir first_dir
assert_stdout 'mine\none\ntwo\n'
expect 3 restore --server "$url_a" b
assert_stderr 'has keys.*--merge'

# ---- Rotation, beside foreign files and whatever the dates say ----
echo notes | tee b/notes.jsonl b/backup-old.jsonl.gz b/README >/dev/null
for day in 2001-01-01 2999-01-01; do
	dated $day
	back 0 --keep 2
done
has_backup_numbers 2 3
put three 3
back 0 --keep 2
has_backup_numbers 2 3
remember third
touch -t 200001010000 "$(newest)"
restores third b
check "foreign files stay" [ "$(cat b/notes.jsonl b/README | xargs)" = 'notes notes' ]

# ---- 409 changes-forgotten ----
expect 0 rm --server "$url_a" two
expect 0 compact --server "$url_a" --full
back 0 --keep 2
has_backup_numbers 2 3 4
remember fourth
restores fourth b

# ---- Damage ----
put five 5
back 0
damaged=$(newest)
cp "$damaged" intact
for damage in line mark cut no_mark; do
	case $damage in
	line) corrupt_record "$damaged" five ;;
	mark) corrupt_record "$damaged" Mark ;;
	cut) truncate -s -9 "$damaged" ;;
	no_mark) sed -i '$d' "$damaged" ;;
	esac
	expect 3 restore --dir never b
	assert_stderr 'nothing was restored'
	# shellcheck disable=SC2046 # the words of the advice
	restores fourth $(sed -n 's/.*to get it, restore //p' err)
	cp intact "$damaged"
done
corrupt_record "$damaged" one
expect 3 restore --dir never b
assert_stderr 'restore --at [0-9]* b/backup-000003'
check "damage creates no store" [ ! -e never ]
cp "$damaged" broken
back 0 --keep 2
assert_stderr 'newest backup is damaged'
assert_stderr 'does not count'
has_backup_numbers 2 3 4 5
check "nothing is added to a damaged backup" cmp broken "$damaged"
: >"$(newest)"
back 0 --keep 2
has_backup_numbers 2 3 4 5 6
dated 2001-01-01
back 0 --keep 2
has_backup_numbers 6 7

# ---- A second call ----
exec 9<b/.lock
flock 9
refused 'another backup or restore' --server "$url_a" --timeout-ms 1
expect 3 restore --server "$url_a" --timeout-ms 1 b
assert_stderr 'another backup or restore'
exec 9<&-
callers=
for _ in 1 2 3 4; do
	"$aryavarth" backup --server "$url_a" b &
	callers="$callers $!"
done
for caller in $callers; do
	check "concurrent backups succeed" wait "$caller"
done

# ---- A directory; an older copy of it; a token for a part; another store ----
stop TERM a
refused 'earlier ones were kept' --server "$url_a"
cp -R storea older
expect 0 set --dir storea six 6
expect 0 backup --dir storea b
has_backup_numbers 6 7
"$aryavarth" export --dir storea >sixth
restores sixth b
"$aryavarth" token all write >tokens 2>all.token
"$aryavarth" token some write o >>tokens 2>some.token
"$aryavarth" token reader read >>tokens 2>reader.token
start a --tokens tokens
some=http://some:$(cat some.token)@${url_a#http://}
start b
for due in no yes; do
	[ $due = no ] || dated 2001-01-01
	refused 'node that is behind' --dir older
	refused 'may not read all keys' --server "$some"
	refused '[Tt]oken' --server "$url_a"
	refused 'not store.*new folder' --server "$url_b"
	refused 'not store.*new folder' --dir new
done
expect 3 restore --server "$some" --merge b
assert_stderr 'token is for some keys'
expect 3 restore --server "$url_a" --token-file reader.token --merge b
assert_stderr 'nothing was applied'
check "a refused token gets no advice to repeat" [ "$(wc -l <err)" = 1 ]
cp "$(newest)" intact
: >"$(newest)"
mv b/backup-000006-* aside
refused 'not store' --server "$url_b"
cp intact "$(newest)"
stop TERM a

# ---- An interrupted restore ----
expect 0 set --dir storea long 0123456789
expect 0 backup --dir storea b
"$aryavarth" export --dir storea >seventh
expect 3 restore --dir never --max-value-bytes 9 b
assert_stderr 'nothing was applied'
start c --max-value-bytes 9
expect 3 restore --server "$url_c" b
assert_stderr 'jsonl, line [0-9]'
assert_stderr 'incomplete.*refuse it again'
stop TERM c
start c
expect 0 restore --server "$url_c" --merge b
expect 0 export --server "$url_c"
check "--merge finishes the restore" cmp seventh out
stop TERM c

# ---- The cost of a call, and a full disk ----
start a
can_trace=$(strace -o trace echo yes 2>/dev/null)
if [ -n "$can_trace" ]; then
	put daily 1
	young=$(newest)
	dated 2001-01-01
	LSAN_OPTIONS=detect_leaks=0 strace -o trace -e inject=pwrite64:error=ENOSPC:when=5 \
		"$aryavarth" backup --server "$url_a" --keep 1 b 2>err &&
		fail "a backup succeeds on a full disk"
	assert_stderr 'No space.*changes are saved'
	remember seventh
	mv "$(newest)" "$young"
fi
head -c 12000000 /dev/urandom >large
ask 201 -T large "$url_a/keys/large"
check "a backup fails at the file size limit" sh -c "trap '' XFSZ; ulimit -f 1000
	! '$aryavarth' backup --server $url_a b 2>err"
assert_stderr 'earlier ones were kept'
restores seventh b
back 0
put small 1
if [ -n "$can_trace" ]; then
	LSAN_OPTIONS=detect_leaks=0 strace -o trace -e trace=pread64,pwrite64 \
		"$aryavarth" backup --server "$url_a" b
	bytes=$(awk '{ sum += $NF } END { print sum }' trace)
	check "the trace has the reads" [ "$bytes" -gt 0 ]
	check "an increment costs $bytes bytes of 16 MB" [ "$bytes" -lt 8000000 ]
fi
rm -r new
expect 0 restore --dir new b
expect 0 get --dir new large
check "a large value comes back" cmp -s out large
for option in '' --merge; do
	check "a restore fails at the file size limit" sh -c "trap '' XFSZ; ulimit -f 10000
		! '$aryavarth' restore --dir cramped $option b 2>err"
	assert_stderr "incomplete.*run the same command again"
done

# ---- The scrub of a large file, and a clock that jumps ----
stop TERM a
link_preload wrong_clock
# back_at SECONDS: backs the directory up, with a clock that is ahead by so much.
back_at() {
	echo "$1" >clock
	check "a backup succeeds with the clock $1 s ahead" \
		env LD_PRELOAD="$work/wrong_clock.so" WRONG_CLOCK_FILE=clock "$aryavarth" backup \
		--dir storea b 2>>err
}
corrupt_record "$(newest)" '"part":20,'
: >err
for minutes in 15 30 45 60; do
	back_at $((minutes * 60))
done
assert_stderr 'newest backup is damaged'
has_backup_numbers 7 8 9
expect 0 set --dir storea clock back
back_at -200000
has_backup_numbers 7 8 9 10
rm -r new
expect 0 restore --dir new b
expect 0 get --dir new clock
start a

# ---- Shards ----
put cars/1 red
back 0
move cars/ "$url_a" "$url_b"
expect 0 backup --server "$url_a" --one-shard b
back 0
check "the folder of one shard gets no manifest" [ ! -e b/manifest.jsonl ]
check "the backup of one shard is silent" [ ! -s err ]
expect 3 restore --server "$url_b" b
rm -r storec
start c
expect 0 restore --server "$url_c" b
assert_stderr 'replace a lost shard.*places --repair.*Only to merge.*"here"'
expect 3 restore --server "$url_c" b
assert_stderr '--merge'
expect 0 restore --server "$url_c" --merge b
ask 204 -X PUT -d "{\"cars/\":{\"state\":\"away\",\"at\":\"$url_b\"}}" "$url_c/places"
ask 200 "$url_c/keys/small"
ask 200 "$url_c/keys/cars/1"
finish
