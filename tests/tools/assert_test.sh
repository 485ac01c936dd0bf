#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a shell test fails if an assertion fails, if nothing handles a command's failure, or if a
# command is misspelt. The failure names the file, the line and the values.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

# A broken harness could hide its own faults, so this test fails by its exit status alone.
give_up() {
	echo "FAILED: $*"
	cat said
	exit 1
}

# try STATEMENTS: runs a test whose line 2 has them. Sets $status; its output is in `said`.
try() {
	printf '. "%s"\n%s\nfinish\n' "$top/tests/lib/shell.sh" "$1" >sample.sh
	status=0
	ARYAVARTH=$aryavarth bash sample.sh >said 2>&1 || status=$?
}

# passes STATEMENTS
passes() {
	try "$1"
	[[ $status = 0 ]] || give_up "this test exits with $status: $1"
}

# is_caught STATEMENTS [TEXT]: the test fails, and names its line 2 and TEXT.
is_caught() {
	try "$1"
	[[ $status != 0 && $status != 77 ]] || give_up "this test exits with $status: $1"
	grep -E 'sample.sh(:|: line )2\b' said | grep -qF -- "${2-}" ||
		give_up "this test does not name its line and '${2-}': $1"
}

cd "$work" || exit 1
serve --dir store

# Each assertion.
passes "ask 200 $server_url/livez; has head '^http/1.1 200'"
passes 'check "true holds" true; expect 0 version; exits 1 false; f() { false; }; fails f'
is_caught "ask 418 $server_url/livez" "200 instead of 418: $server_url/livez"
is_caught "ask 200 http://$host:1/" 'curl: (7)'
is_caught "ask 404 $server_url/keys/none; is_problem other" "no '\"/problems/other\"' in body"
is_caught "ask 201 -X PUT -d one $server_url/keys/a; serves a two $server_url" 'is one, not two'
is_caught 'keys=3; check "four keys" [ $keys -eq 4 ]' 'four keys: exit status 1: [ 3 -eq 4 ]'
is_caught 'expect 3 version' 'exit status 0 instead of 3'
is_caught 'expect 0 version; assert_stdout nothing' nothing
is_caught 'expect 2 unknown; assert_stderr "no such text"' 'no such text'
is_caught 'echo text >"$work/file"; has file text TEXT' "no 'TEXT' in file"
is_caught 'fails true'
is_caught 'exits 2 false' 'false is 1, not 2'
is_caught 'start a --dir /dev/null/store' "no event 'serving'"
is_caught 'start a; signal KILL a; stop TERM a' 'is 137, not 0'

# A failure that nothing handles, wherever it happens.
passes 'false || :; ! false; false && :; if false; then :; fi; [ "$(count a /dev/null)" = 0 ]'
is_caught 'grep -q a /dev/null' 'exit status 1: grep -q a /dev/null'
is_caught 'cd / && false' 'exit status 1: cd / && false'
is_caught 'check first true && false'
is_caught 'f() { false; true; }; f'
is_caught 'f() { false; true; }; check "each statement counts" f' 'each statement counts'
is_caught '(false; true)'
is_caught 'echo | while read -r; do false; true; done'
is_caught 'check "two errors are not equal" [ "$(cat none)" = "$(cat none)" ]'
is_caught 'count a none'
is_caught '{ false; true; } 2>/dev/null & wait'

# A misspelt command, also where its status is handled, and a bad expansion.
is_caught 'prnted nothing' 'no such command: prnted'
is_caught '! prnted nothing 2>/dev/null' 'no such command: prnted'
is_caught 'f() { ! prnted; }; wait_for f' 'no such command: prnted'
is_caught 'empty=; check "a sum" [ $((1 + $empty)) -eq 1 ]'

# An assertion that lacks an argument would have nothing to check.
for statement in 'check false' 'has "a pattern"' 'equals ""' 'exits 0' "serves a $server_url"; do
	is_caught "$statement" "${statement%% *} needs"
done
is_caught 'echo a >"$work/file"; has file ""' 'an empty pattern'
is_caught 'expect version' 'instead of version'

# wait_for tries assertions again, and its timeout counts.
passes 'f() { echo >>"$work/tries"; equals tries "$(wc -l <"$work/tries")" 3; }; wait_for f'
is_caught "wait_seconds=1; wait_for ask 418 $server_url/livez" wait_for
grep -q '200 instead of 418' said || give_up 'wait_for does not show its last try'
is_caught 'wait_for [ "$(echo 1)" -eq 1 ]' 'cannot change'

# No way to end a test hides a failure, and no test has a second `ask`.
is_caught 'echo | fail piped' piped
is_caught 'fail early; exit 0' early
is_caught 'fail early; exit 77' early
is_caught 'fail early; rm -r "$work"' early
is_caught 'trap "rm -r $work $test_failures" EXIT; fail early' early
is_caught 'ask() { :; }'

# A sanitizer's report counts, whatever becomes of its process.
try 'eval "${TSAN_OPTIONS##*:log_}"; echo "SUMMARY: ThreadSanitizer: data race" >"$path.1"'
[[ $status = 1 ]] && grep -q 'FAILED: .*data race' said || give_up "a sanitizer's report is lost"

# A test leaves neither files nor processes.
passes 'sleep 600 | sleep 600 & echo "$work $!" >left'
read -r folder process <left
[[ ! -e $folder && ! -e /proc/$process ]] || give_up "$folder or process $process is left"
finish
