#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `restore --continue` works through a server, while backups go on firing. It can be killed
# at any step and repeated, and a full folder never costs a state. It refuses a backup of all
# shards, which goes on without it.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# restores VALUE ARGUMENT...
restores() {
	rm -rf drill
	expect 0 restore --dir drill "${@:2}"
	expect 0 get --dir drill state
	equals "the state of ${*:2}" "$(cat out)" "$1"
}

# `f` has the states `good`, at the revision $good, and `accident`. The store `new` is missing.
begin() {
	rm -rf f new
	cp -R first f
}

# fails_at CALL FILE ARGUMENT...: runs the program. Each such call for FILE finds the disk full.
fails_at() {
	status=0
	LSAN_OPTIONS=detect_leaks=0 strace -o /dev/null -P "$work/$2" -e trace="${1%%:*}" \
		-e inject="$1:error=ENOSPC" "$aryavarth" "${@:3}" >out 2>err || status=$?
}

start a
put state good
expect 0 backup --server "$url_a" first
good=$(sed -n 's/^{"seq":\([0-9]*\),.*"cmd":"Mark".*/\1/p' first/backup-*)
put state accident
expect 0 backup --server "$url_a" first

# ---- Through a server, while the timer fires ----
begin
start b --await-data
(until [ -e restored ]; do "$aryavarth" backup --server "$url_b" f 2>/dev/null || :; done) &
timer=$!
expect 0 restore --continue --server "$url_b" f
touch restored
await_exit 0 $timer
expect 0 set --server "$url_b" state new
expect 0 backup --server "$url_b" f
check "the backup is silent: $(cat err)" [ ! -s err ]
equals 'the number of backups' "$(find f -name 'backup-*' | wc -l)" 2
restores new f
expect 3 backup --server "$url_a" f
assert_stderr 'has given f to store'
expect 3 restore --continue --server "$url_b" f
assert_stderr 'the store has keys'
destroy_stores b

if [ -n "$can_trace" ]; then
	# ---- Killed at each rename and fsync, and repeated ----
	for call in renameat fsync; do
		for ((n = 1; ; n++)); do
			[ $call = renameat ] || is_sampled || continue
			begin
			is_killed $call $n restore --continue --at "$good" --dir new f || break
			run restore --continue --at "$good" --dir new f
			# Only a restore whose first backup has its name cannot be repeated.
			[ $status = 0 ] || assert_stderr 'the store has keys'
			restores good f
			restores accident f/backup-000001-*
			expect 0 backup --dir new f
		done
		equals "the status without a kill at $call" $status 0
		check "there was a call $call" [ $n -gt 2 ]
	done

	# ---- A full folder stops the command before the restore ----
	begin
	fails_at pwrite64 f/.incoming restore --continue --dir new f
	equals 'the status' $status 3
	assert_stderr 'nothing was restored.*without --continue'
	expect 1 get --dir new state
	expect 0 backup --server "$url_a" f

	# ---- The note fits, but the first backup does not ----
	begin
	fails_at pwrite64:when=2+ f/.incoming restore --continue --at "$good" --dir new f
	equals 'the status' $status 0
	assert_stderr 'has no backup yet'
	expect 3 backup --server "$url_a" f
	expect 3 restore --dir never f
	assert_stderr "add --at $good\\. For the later writes, restore f/backup-000001-"
	restores good --at "$good" f
	cp -R f pending
	cp -R new written
	expect 0 backup --dir new f
	restores good f
	# The repeated command replays nothing over the writes of clients.
	expect 0 set --dir written state later
	cp -R pending twice
	expect 0 restore --continue --at "$good" --dir written pending
	restores later pending
	# A second restore replaces the first, which has no backup.
	expect 0 restore --continue --dir second twice/backup-000001-*
	expect 3 backup --dir new twice
	restores accident twice
fi

# ---- Shards ----
start b
move p/ "$url_a" "$url_b"
put p/key 1
id_b=$(id_of "$url_b")
expect 0 backup --server "$url_a" all
expect 0 backup --one-shard --server "$url_b" one
replace_stores b
for arguments in "all $id_b=$url_b" "all --dir never" "all/shard-$id_b --server $url_b"; do
	# shellcheck disable=SC2086 # these are words
	expect 2 restore --continue $arguments
	assert_stderr 'needs no --continue'
done
expect 0 restore --continue --server "$url_b" one
# The newest backup is now that of a shard before its repair.
replace_stores b
expect 0 restore --continue --server "$url_b" one
equals 'the number of backups' "$(find one -name 'backup-*' | wc -l)" 3
expect 0 places --set "$id_b" "$url_b" --server "$url_a"
expect 0 places --repair --server "$url_b"
serves p/key 1 "$url_a"
put p/key 2
for folder in one all; do
	expect 0 backup --server "$url_b" $folder
	check "$folder has the new write" grep -rq '"key":"p/key","value":"2"' $folder
done
finish
