#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after a disk is rolled back, no backup gets an increment, although the revision has
# caught up. Nor does one after a salvage. A restart and a compaction cost no full backup.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck disable=SC2154 # set by shell.sh

cd "$work" || exit 1

# put PREFIX COUNT
put() {
	curl -fsS -o /dev/null -X PUT -d x "$server_url/keys/$1[1-$2]" >/dev/null || fail "put $1"
}

# saves COUNT [OPTION...]: a backup succeeds, and the folder then has COUNT files.
saves() {
	count=$1
	shift
	[ $# -gt 0 ] || set -- --server "$server_url"
	expect 0 backup "$@" backups
	set -- backups/backup-*.jsonl
	[ $# -eq "$count" ] || fail "$# backups instead of $count"
}

put_back() {
	stop_server TERM
	rm -r data
	cp -R snapshot data
}

roll_back() {
	put_back
	serve --dir data
}

# archive: runs archive.sh, with a folder as its bucket.
archive() {
	sed "s|^server=.*|server=$server_url|; s|^bucket=.*|bucket=file://\$PWD/bucket|" \
		"$top/examples/backup/archive.sh" | S3_USER=a:b sh 2>err
}

serve --dir data
put base 2
saves 1
stop_server TERM
expect 0 compact --dir data
saves 1 --dir data
serve --dir data
put more 2
saves 1

# The snapshot of a running server, in the middle of a timeline.
cp -R data snapshot
put lost 3
saves 1
mkdir script
check "backup.sh makes a full backup" \
	sh "$top/examples/backup/backup.sh" begin script "$server_url"
check "backup.sh adds an increment" \
	sh "$top/examples/backup/backup.sh" add script "$server_url"
mkdir bucket
sed -n '$s/.*"store":\([0-9]*\).*/\1/p' script/*.jsonl >store
echo 0 >seq
check "archive.sh makes a full backup" archive
check "archive.sh adds an increment" archive
resume=$(tail -n 1 script/*.jsonl |
	sed 's/{"seq":\([0-9]*\),.*"timeline":\([0-9]*\),.*/after=\1\&timeline=\2/')
roll_back
expect 3 backup --server "$server_url" backups
put new 6
saves 2
assert_stderr 'rolled back.* backups/backup-000001-'
sh "$top/examples/backup/backup.sh" add script "$server_url" 2>err && fail "backup.sh has appended"
assert_stderr 'status 409'
archive && fail "archive.sh has appended"
assert_stderr 409
curl -sS "$server_url/changes?$resume&store=$(cat store)" >problem
check "the problem names the timeline" grep -q 'changes-forgotten.*"timeline":[1-9]' problem
check "the problem has the text that a released backup matches" \
	grep -q 'is of another timeline here; was the disk rolled back?' problem
curl -fsS "$server_url/changes?$resume" >feed
check "a mirror gets a Reset" grep -q '"cmd":"Reset"' feed

# The same snapshot again, and a backup of the directory.
roll_back
put other 9
stop_server TERM
saves 3 --dir data
assert_stderr 'rolled back'
expect 0 restore --dir restored backups
expect 0 list --dir data
mv out keys
expect 0 list --dir restored
check "the restored keys are those of the store" cmp keys out

# Damage costs one full backup.
echo damage >data/TIMELINES
serve --dir data
saves 4
put last 1
saves 4

# A command that only reads must not use up the lost revision, although a hint file is due. The call
# that warns spares the file with the lost write.
head -c 3000000 /dev/zero >large
curl -fsS -T large "$server_url/keys/large" || fail "put large"
rm -r snapshot
cp -R data snapshot
put gone 1
saves 4
put_back
expect 0 list --dir data --checkpoint-bytes-min 1
serve --dir data
put kept 1
saves 3 --server "$server_url" --keep 1
assert_stderr 'rolled back'
check "the lost write is still there" grep -q '"key":"gone1"' backups/backup-000004-*

# A salvage drops a write, and makes another store.
put damaged 1
saves 3
stop_server TERM
sed -i 's/"damaged1"/"damaged2"/' data/logs/*.log
run salvage data salvaged
serve --dir salvaged
expect 3 backup --server "$server_url" backups
assert_stderr 'and not store'
stop_server TERM
finish
