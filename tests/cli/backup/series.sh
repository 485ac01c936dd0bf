#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `restore` and `backup` refuse a folder with several series of backups, name the newest
# file of each, and change nothing. Within one series the number decides, whatever the clock did.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

# save FOLDER KEEP DAY...: a write and a daily backup on each of these days.
save() {
	folder=$1 keep=$2
	shift 2
	for day; do
		expect 0 set --dir store state "$folder $day"
		back_up_on_day "$day" --keep "$keep" "$folder"
	done
}

# as_released FOLDER COPY: copies the backups, with the Marks of a version that has no series IDs.
as_released() {
	cp -R "$1" "$2"
	python3 "$top/tests/cli/backup/released_marks.py" "$2"/*.jsonl
}

# restores VALUE ARGUMENT...
restores() {
	value=$1
	shift
	rm -rf new
	expect 0 restore --dir new "$@"
	expect 0 get --dir new state
	check "restore $* gives '$value', not '$(cat out)'" [ "$(cat out)" = "$value" ]
}

# refused FOLDER...: a copy of all these is refused.
refused() {
	rm -rf copy
	mkdir copy
	for folder; do
		cp "$folder"/*.jsonl copy
	done
	cksum copy/* >before
	for command in 'restore --dir never' 'backup --dir store --keep 1'; do
		# shellcheck disable=SC2086 # these are words
		expect 3 $command copy
		assert_stderr "has $# series"
		for folder; do
			assert_stderr " copy/$(basename "$(newest "$folder")")"
		done
	done
	cksum copy/* >after
	check "no backup of $* changes" cmp before after
	check "no store is created" [ ! -e never ]
}

save low 7 -9 -8
cp -R store snapshot
save high 2 -9 -8 -7 -6 -5
has_backups high '4 5'
save next 7 -4
as_released low old_low
as_released high old_high
as_released next old_next

# ---- The same store: the numbers overlap, or the revisions contradict them ----
refused low high next
refused old_low old_next
refused old_high old_next
expect 3 restore --dir never --at 1s copy
assert_stderr 'has 2 series'
restores 'next -4' "copy/$(basename "$(newest next)")"

# ---- After a rollback, the revisions agree with the numbers ----
rm -r store
mv snapshot store
save rolled 7 -3
refused old_high rolled
save rolled_early 7 -20
refused high rolled_early

# ---- Another store ----
rm -r store
save other 7 -2
as_released other old_other
refused old_high old_other

# ---- One series, with a clock that goes back, and in a copy that never deletes ----
mkdir offsite
for day in 30 20 -30; do
	save single 1 $day
	cp single/*.jsonl offsite
done
rm offsite/backup-000002-*
has_backups offsite '1 3'
restores 'single -30' offsite
as_released offsite old_offsite
restores 'single -30' old_offsite
finish
