#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: only the daily backups count for --keep, whatever makes other full backups necessary.
# The folder stays bounded if every call needs one.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

# Each of these makes the next call need a full backup.
drop_tombstone() {
	expect 0 set --dir store scratch 1
	expect 0 rm --dir store scratch
	expect 0 compact --dir store --full --tombstone-seconds 0 --history 0
}
# shellcheck disable=SC2317 # called as an event
damage() {
	truncate -s -9 "$(newest f)"
}
# shellcheck disable=SC2317
run_script() {
	expect 0 set --dir store scratch 1
	"$aryavarth" export --changes --dir store >f/1.jsonl
}

expect 0 set --dir store key 1
for day in -2 -1 0; do
	back_up_on_day $day --keep 3 f
done
for event in drop_tombstone damage drop_tombstone run_script drop_tombstone drop_tombstone; do
	$event
	back_up_on_day 0 --keep 3 f
done
has_backups f '1 2 3 7-move 8-move 9-move'

# ---- A day on which every call needs a full backup ----
for day in 1 1 2 2; do
	drop_tombstone
	back_up_on_day $day --keep 3 f
done
has_backups f '3 9-move 10 11-move 12 13-move'

# ---- A clock that jumps back and forth begins one day ----
for day in 400 2 400 2; do
	back_up_on_day $day --keep 3 f
done
has_backups f '10 11-move 12 13-move 14'
finish
