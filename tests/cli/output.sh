#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a failed write to standard output is an error. It has a message, unless the reader has
# closed the pipe, as head does.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
expect 0 set key value
head -c 300000 /dev/urandom >big
"$aryavarth" set big - <big || fail "set big"

if [ -c /dev/full ]; then
	for words in 'get key' 'get big' list 'list --json' stats compact verify export \
		'import -' help 'help set' 'help --man' version; do
		status=0
		# shellcheck disable=SC2086
		"$aryavarth" $words >/dev/full 2>err </dev/null || status=$?
		check "$words >/dev/full ends with 3, not $status" [ $status -eq 3 ]
		check "$words >/dev/full says why" \
			grep -q 'standard output: No space left on device' err
	done
fi

# A reader that goes away.
{
	status=0
	"$aryavarth" get big 2>err || status=$?
	echo $status >status
} | head -c 1 >first
check "a closed pipe ends with 3, not $(cat status)" [ "$(cat status)" -eq 3 ]
check "a closed pipe causes no message: $(cat err)" [ ! -s err ]
awk 'BEGIN {
	for (i = 0; i < 20000; i++)
		printf "{\"Set\":{\"key\":\"%d\",\"value\":\"\"}}\n", i
}' >many
expect 0 import --dir many-keys many
for words in 'list --dir many-keys' 'export --dir many-keys'; do
	# shellcheck disable=SC2086
	"$aryavarth" $words 2>err | head -n 1 >first
	check "$words | head prints a line" [ "$(wc -l <first)" -eq 1 ]
	check "$words | head says nothing: $(cat err)" [ ! -s err ]
done

# On a terminal nothing is printed behind the progress of long work: not what was found so far, and
# not why it ended.
on_terminal() {
	script -qc "'$aryavarth' $*" /dev/null </dev/null >terminal
	tr -d '\r\n' <terminal | grep -q '%\|[0-9] MiB' || fail "$* shows no progress"
	# As a terminal shows it: each return begins the line again.
	! tr '\r' '\n' <terminal | grep -q '%.\|[0-9] MiB.' || fail "$* prints behind its progress"
}
if has_command script; then
	head -c 60000000 /dev/zero | "$aryavarth" set --dir long --rotate-bytes 32MiB zeros - ||
		fail "set zeros"
	on_terminal verify --dir long
	serve --dir long --rotate-bytes 32MiB --durability never
	on_terminal backup --server "$server_url" saved
	check "backup shows its own progress" grep -q 'backing up.*saved all keys' terminal
	on_terminal export --changes --server "$server_url" '>/dev/null'
	stop_server TERM
	serve --dir restored --durability never
	on_terminal restore --server "$server_url" saved
	check "a restore into a server shows its progress" grep -q importing terminal
	source_url=$server_url source_pid=$server_pid
	serve --dir moved --durability never
	on_terminal move z --server "$source_url" --to "$server_url"
	stop_server TERM
	server_pid=$source_pid
	stop_server TERM
	rm -r saved restored moved
	rm -f long/logs/SNAPSHOT
	printf X | dd of=long/logs/1.log bs=1 seek=20000000 conv=notrunc 2>err
	on_terminal get --dir long zeros
	rm -r long
fi

# Some file systems say only at the close that a disk is full.
if strace -o trace true 2>/dev/null; then
	status=0
	LSAN_OPTIONS=detect_leaks=0 strace -qq -o trace -P "$work/full" \
		-e inject=close:error=ENOSPC "$aryavarth" get key >full 2>err || status=$?
	check "a disk that is full at the close ends with 3, not $status" [ $status -eq 3 ]
	assert_stderr 'cannot write to standard output'
fi

# Standard output that is closed: no file of the store may be taken for it.
cksum data/logs/* >before
status=0
"$aryavarth" get key >&- 2>err || status=$?
check "closed standard output ends with 3, not $status" [ $status -eq 3 ]
status=0
"$aryavarth" set other value >&- 2>&- <&- || status=$?
check "set needs no streams" [ $status -eq 0 ]
expect 0 get key
assert_stdout 'value'
expect 0 get other
assert_stdout 'value'
finish
