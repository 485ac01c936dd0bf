#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: log, diff, stat and `undo --deleted` tell who has changed what, and bring it back, on a
# server and in its directory. What clients have written stays text. Standard error names each gap.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
for token in 'root admin' 'deploy write p/' 'web write p/web/' 'app read' 'probe get'; do
	# shellcheck disable=SC2086 # several words
	"$aryavarth" token --add tokens $token >"${token%% *}"
done
serve --tokens tokens --durability never --history-except busy/
export ARYAVARTH_SERVER=$server_url ARYAVARTH_TOKEN_FILE=root

# post TOKEN TEXT: a transaction if TEXT is an array.
post() {
	printf '%s\n' "$2" >posted
	ask 200 -H "Authorization: Bearer $(<"$1")" -X POST -T posted "$server_url/changes"
}
# prints TEXT: as assert_stdout, with TIME for each time in whole seconds.
prints() {
	sed -i 's/[0-9-]\{10\}T[0-9:]\{8\}Z/TIME/' out
	assert_stdout "$1"
}
newest() {
	"$aryavarth" log --limit 1 | cut -d ' ' -f 1
}

# ---- log ----
expect 0 log
assert_stdout ''
post deploy '[{"cmd":"Set","key":"p/A","value":"4"},{"cmd":"Set","key":"p/B","value":"1"}]'
post root '{"cmd":"Set","key":"other","value":"1"}'
post web '{"cmd":"Set","key":"p/web/\n\u001b","value":"a\tb\u001b[2J"}'
post deploy '[{"cmd":"Rm","key":"p/B"},{"cmd":"Set","key":"p/A","value":"8"}]'
all='7  TIME  deploy  set     p/A
6  TIME  deploy  delete  p/B
5  TIME  web     set     p/web/\\x0a\\x1b
3  TIME  deploy  set     p/B
2  TIME  deploy  set     p/A\n'
for options in p/ '--prefix p/' 'p/ --since 1d' 'p/ --token-file deploy'; do
	# shellcheck disable=SC2086 # several words
	expect 0 log $options
	prints "$all"
	equals "what log $options says" "$(<err)" ''
done
expect 0 log p/ --since 3 --until 7~ --values
prints '5  TIME  web  set     p/web/\\x0a\\x1b\ta\\x09b\\x1b[2J\n'
expect 0 log --by deploy --limit 2 --values
prints '7  TIME  deploy  set     p/A\t8\n6  TIME  deploy  delete  p/B\n'
expect 0 log p/A --json --values --limit 1
has out '^{"key":"p/A","seq":7,"cmd":"Set","size":1,.*"by":"deploy","value":"8"}$'
expect 0 log p/ --token-file web
prints '5  TIME  web  set     p/web/\\x0a\\x1b\n'
assert_stderr 'partial: the token may write only some'
expect 3 log p/ --token-file app
expect 2 log --since yesterday
assert_stderr '^aryavarth: --since must be'
expect 2 history p/
assert_stderr "did you mean 'log'"

# ---- stat ----
expect 0 stat p/A --token-file deploy
equals "the last line of stat" "$(tail -n 1 out)" 'by deploy'
head -n -1 out >anonymous
for token in app probe; do
	expect 0 stat p/A --token-file $token
	check "stat shows no writer to $token" cmp out anonymous
	equals "what stat says to $token" "$(<err)" ''
done

# ---- diff ----
expect 0 diff p/ --at 4
assert_stdout 'changed  p/A\ndeleted  p/B\nadded    p/web/\\x0a\\x1b\n'
expect 0 diff p/ --at 7~ --values
assert_stdout 'changed  p/A\n-4\n+8\ndeleted  p/B\n-1\n'
expect 0 diff p/web/ --at 4 --values
assert_stdout 'added    p/web/\\x0a\\x1b\n+a\tb\\x1b[2J\n'
expect 2 diff p/
assert_stderr "'aryavarth log' lists"
expect 3 diff p/ --at 4 --token-file app

head -c 1100000 /dev/zero >large
# A control character takes six bytes in JSON, so this value makes the longest line.
head -c 1048576 /dev/zero | tr '\0' '\1' >long
post root '{"cmd":"Set","key":"v/binary","value_b64":"/w=="}
{"cmd":"Set","key":"v/lines","value":"a\nb\r\nc\n"}
{"cmd":"Set","key":"v/type","value":"\"}],","meta":{"a":"}"}}'
"$aryavarth" set w/long - <long
before=$(newest)
post root '{"cmd":"Set","key":"v/binary","value":"text"}
{"cmd":"Set","key":"v/encoded","value":"zz","encoding":"br"}
{"cmd":"Set","key":"v/lines","value":"a\nB\r\nc"}
{"cmd":"Set","key":"v/type","value":"\"}],","type":"text/plain"}'
"$aryavarth" set v/large - <large
tr '\1' '\2' <long | "$aryavarth" set w/long -
expect 0 diff v/ --at "$before" --values
assert_stdout 'changed  v/binary\n(not shown: binary, 1 byte -> text, 4 bytes)
added    v/encoded\n(not shown: encoded, 2 bytes)
added    v/large\n(not shown: large, 1100000 bytes)
changed  v/lines\n@@ -1,3 +1,3 @@\n a\n-b\\x0d\n-c\n+B\\x0d\n+c\n\\ No newline at end of value
changed  v/type\n(type: none -> text/plain)\n(meta: {"a":"}"} -> none)\n(the value is the same)\n'
expect 0 diff w/ --at "$before" --values
has out '^changed  w/long$'
expect 0 log v/large --values --json
assert_stderr 'large values are left out'

# ---- undo --deleted, and a filter of the plan that does the same ----
before=$(newest)
for how in deleted filter; do
	expect 0 rm --prefix v/
	expect 0 set v/lines later
	expect 0 set v/new later
	expect 0 undo --prefix v/ --at "$before" --deleted --dry-run
	equals "the plan's writes" "$(count -v '"cmd":"Part"' out)" 4
	if [ $how = deleted ]; then
		expect 0 undo --prefix v/ --at "$before" --deleted
		assert_stdout 'sets 4\nremoves 0\nconflicts 0\n'
	else
		expect 0 undo --prefix v/ --at "$before" --dry-run
		grep -e '"if_seq":0,' -e '"cmd":"Part"' out >missing
		expect 0 import missing
	fi
	expect 0 diff v/ --at "$before"
	assert_stdout 'changed  v/lines\nadded    v/new\n'
	expect 0 get v/large
	check "the large value is back" cmp -s out large
done

# ---- Several pages, and a reader that leaves ----
before=$(newest)
post root "$(seq -f '{"cmd":"Set","key":"many/%0100g","value":""}' 2100)"
expect 0 log many/
equals "the keys of all pages" "$(sed 's|.*many/0*||' out)" "$(seq 2100 -1 1)"
expect 0 log many/ --limit 1001
equals "the lines up to the limit" "$(wc -l <out)" 1001
for command in log "diff --at $before"; do
	# shellcheck disable=SC2086 # several words
	equals "the first line" "$("$aryavarth" $command many/ 2>err | head -n 1 | count many/)" 1
	equals "what $command says at a closed pipe" "$(<err)" ''
done

# ---- Gaps ----
expect 0 set busy/a 1
expect 0 set busy/a 2
stop_server TERM
unset ARYAVARTH_SERVER ARYAVARTH_TOKEN_FILE
expect 0 compact --compact-percent 1
expect 0 log busy/
assert_stderr "the history of 'busy/' begins at 2.*--history-except"

# ---- The directory ----
expect 0 log p/
prints "$all"
expect 0 stat p/A
has out '^by deploy$'
expect 2 undo p/ --at 7~ --deleted
assert_stderr 'Type --prefix before the prefix'
expect 0 undo --prefix p/ --at 7~ --deleted
assert_stdout 'sets 1\nremoves 0\nconflicts 0\n'
expect 0 diff p/ --at 7~
assert_stdout 'changed  p/A\n'
expect 0 log p/ --limit 1
has out 'Z  -  set     p/B$'
expect 0 stat p/B
equals "the writers of a value without one" "$(count '^by' out)" 0
expect 0 compact --full
expect 0 log p/
assert_stderr 'the history begins at 2.*not kept'
expect 3 diff p/ --at 4
finish
