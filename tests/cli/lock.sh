#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: only one process opens a store. A second one is refused, and told which process has it.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

expect 0 set k old --dir "$work/store"
serve --dir "$work/store"
cksum "$work"/store/logs/* >"$work/before"
for words in 'get k' 'set k v' 'rm k' list stats compact verify export 'import -' \
	'serve --listen 127.0.0.1:0'; do
	# shellcheck disable=SC2086
	expect 3 $words --dir "$work/store"
	assert_stdout ''
	assert_stderr "\\b$server_pid\\b"
done
expect 3 get k --dir "$work/store"
assert_stderr '--server URL'
cksum "$work"/store/logs/* >"$work/after"
check "refused processes change no segment" cmp "$work/before" "$work/after"
check "the server still answers" curl -sf "$server_url/readyz" -o "$work/ready"
stop_server TERM
expect 0 set k v --dir "$work/store"

# refused: a second server and a reader are, by whatever way they come; the first one is named.
refused() {
	expect 3 serve --listen 127.0.0.1:0 --dir "$1"
	assert_stderr "$named"
	expect 3 get k --dir "$1"
	assert_stderr "$named"
	expect 3 verify --dir "$1"
	assert_stderr "$named"
}

# The lock holds without its file, with another one in its place, and by another path.
serve --dir "$work/store"
named='fuser'
[ ! -r /proc/locks ] || named="\\b$server_pid\\b"
rm "$work/store/LOCK"
refused "$work/store"
echo 1 >"$work/store/LOCK"
refused "$work/store"
mkdir "$work/links"
ln -s .. "$work/links/up"
refused "$work/links/up/store"
mv "$work/store" "$work/moved"
refused "$work/moved"
check "the server goes on" curl -sf -X PUT --data-binary new "$server_url/keys/k" -o "$work/reply"
stop_server TERM
expect 0 get k --dir "$work/moved"
assert_stdout 'new'
mv "$work/moved" "$work/store"

# A script may lock the outer folder itself, to wait for its turn.
if has_command flock; then
	check "set works under flock(1) on the directory" \
		flock "$work/store" "$aryavarth" set k v --dir "$work/store"
fi
expect 0 set k v --dir "$work/store"

# The lock of a killed process does not stay.
serve --dir "$work/store"
stop_server KILL
expect 0 get k --dir "$work/store"
assert_stdout 'v'
finish
