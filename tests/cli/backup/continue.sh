#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after `restore --continue`, the backups go on in the same folder and series. The old
# store's backups rotate, except those with later writes, and the old store is refused. A restore
# without --continue changes nothing in the folder.
# Tier: asan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

# save KEEP DAY...: a write and a backup into `f` on each of these days.
save() {
	for day in "${@:2}"; do
		expect 0 set --dir store state "day $day"
		back_up_on_day "$day" --keep "$1" f
	done
}

# begin: `store` has the daily backups 1 to 3 in `f`. The last has two states.
begin() {
	rm -rf store f
	cp -R first/store first/f .
}

# replace ARGUMENT...: `store` becomes `old`, and a restore takes its place.
replace() {
	rm -rf old
	mv store old
	expect 0 restore --continue --dir store "$@"
}

# restores VALUE ARGUMENT...
restores() {
	rm -rf drill
	expect 0 restore --dir drill "${@:2}"
	expect 0 get --dir drill state
	equals "the state of ${*:2}" "$(cat out)" "$1"
}

# names NUMBERS: the last restore has named exactly these backups as those that stay.
names() {
	equals 'the named files' "$(sed -n 's|.*   f/backup-0*\([0-9]*\)-.*|\1|p' err | xargs)" "$1"
}

seq_in() {
	sed -n 's/^{"seq":\([0-9]*\),.*"cmd":"Mark".*/\1/p' "$1" | head -n 1
}

fingerprint() {
	ls -AlR --full-time f
	find f -type f -exec cksum {} +
}

save 7 -3 -2 0
expect 0 set --dir store state accident
expect 0 backup --dir store f
mkdir first
cp -R store f first
second=$(basename f/backup-000002-*)
third=$(basename f/backup-000003-*)

# ---- A drill changes nothing, and its store is refused ----
fingerprint >before
restores accident f
fingerprint >after
check "a drill changes no file" cmp before after
expect 3 backup --dir drill f
assert_stderr 'restore --continue.*rename f or use a new folder'
expect 0 backup --dir store f

# ---- The series goes on, and the old backups rotate ----
begin
replace f
check "the restore warns of nothing: $(cat err)" [ ! -s err ]
has_backups f '1 2 3 4-move'
equals 'the series IDs' "$(grep -ho '"series":[0-9]*' f/backup-* | sort -u | wc -l)" 1
restores accident f
expect 3 backup --dir old f
assert_stderr "'aryavarth restore --continue' has given f to store"
mkdir offsite
cp f/backup-* offsite
save 3 0 1
has_backups f '2 3 4-move 5'
save 3 2 3
has_backups f '5 6 7'
restores 'day 3' f

# ---- A copy with both stores' files and without the note goes on, and keeps the old files ----
cp f/backup-* offsite
restores 'day 3' offsite
expect 3 backup --dir old offsite
back_up_on_day 4 --keep 1 offsite
has_backups offsite '1 2 3 8'

# ---- A note that has outlived its series means nothing ----
rm f/backup-*
expect 0 backup --dir old f
expect 0 backup --dir old f
has_backups f 1

# ---- The restore removes no backup, as it does not know --keep ----
begin
rm f/*
save 9 -9 -8 -7 -6 -5 -4 -3 -2
replace f
has_backups f '1 2 3 4 5 6 7 8 9'

# ---- After --at, the files with later writes stay, also after another restore ----
begin
replace --at "$(seq_in "f/$third")" f
names 3
restores 'day 0' f
restores accident "f/$third"
replace f
names 3
save 1 2
has_backups f '3 6'

# ---- A named file, and a second restore that takes the first one back ----
begin
replace "f/$second"
names 3
restores 'day 0' f
expect 0 set --dir store state between
expect 0 backup --dir store f
replace "f/$third"
names 4
save 1 2
has_backups f '4 6'
restores between f/backup-000004-*

# ---- A revision that two restored stores may have is refused ----
begin
# Each restore adds between 2^32 and 2^33 to the revision.
replace f
replace f
replace "f/$second"
replace f/backup-000005-*
expect 3 restore --dir never --at "$(seq_in f/backup-000005-*)" f
assert_stderr 'may mean a revision of store'
restores 'day 0' --at "$(seq_in f/backup-000006-*)" f

# ---- Compressed files are read, are named, and never rotate ----
begin
gzip "f/$second" "f/$third"
replace "f/$second.gz"
names 3
gunzip "f/$third.gz"
save 1 2
has_backups f '3 5'
check "the compressed file stays" [ -e "f/$second.gz" ]

# ---- A merge, into another store and into the folder's own ----
begin
expect 0 set --dir merged own key
expect 0 restore --continue --merge --dir merged f
restores accident f
expect 0 get --dir drill own
begin
expect 0 restore --continue --merge --dir store "f/$second"
names 3
restores 'day 0' f
save 1 2
has_backups f '3 5'

# ---- A folder without a series ID needs a clock that is not behind ----
begin
python3 "$top/tests/cli/backup/released_marks.py" f/backup-*
echo -86400 >clock
LD_PRELOAD="$work/wrong_clock.so" WRONG_CLOCK_FILE=clock expect 3 restore --continue --dir never f
assert_stderr 'clock is behind'
replace f
save 2 1
has_backups f '3 4-move 5'
restores 'day 1' f

# ---- A damaged note removes nothing ----
begin
replace f
sed -i '1s/store/Store/' f/continued
restores accident f
save 1 2
assert_stderr 'f/continued is damaged'
has_backups f '1 2 3 5'

# ---- A restore that is refused leaves the folder to its store ----
begin
cp "f/$third" f/copy.jsonl
expect 3 restore --continue --dir never f/copy.jsonl
assert_stderr 'does not have the name of a backup.*nothing was restored'
expect 3 restore --continue --dir merged f
assert_stderr 'the store has keys'
expect 3 restore --continue --dir never missing
check "no folder is created" [ ! -e missing ]
if obeys_permissions; then
	chmod -R a-w f
	expect 3 restore --continue --dir never f
	assert_stderr 'nothing was restored.*without --continue'
	chmod -R u+w f
fi
check "no store is created" [ ! -e never ]
check "there is no note" [ ! -e f/continued ]
expect 0 backup --dir store f
has_backups f '1 2 3'
finish
