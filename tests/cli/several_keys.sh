#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: list --values shows each value on one harmless line. rm deletes several keys, and its
# --dry-run says what it would do. A server and a directory give the same output and statuses.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"

cd "$work" || exit 1
serve --dir remote --durability never
cat >lines <<'END'
{"cmd":"Set","key":"v/binary","value_b64":"AP8="}
{"cmd":"Set","key":"v/empty","value":""}
{"cmd":"Set","key":"v/lines","value":"ä\n\u001b[2J"}
{"cmd":"Set","key_b64":"di//","value":"odd"}
END
seq 1001 2100 | sed 's/.*/{"cmd":"Set","key":"n&","value":"&"}/' >>lines
both 0 import lines
head -c 1100000 /dev/zero >large
input=large
both 0 set v/large -
both 0 set v/minus -5

both 0 list v/ --values
printf '%s\t%s\n' v/binary '(binary, 2 bytes)' v/empty '' v/large '(large, 1100000 bytes)' \
	v/lines 'ä\x0a\x1b[2J' v/minus -5 'v/\xff' odd >rows
check "each value has one line" diff rows out
both 3 list v/ --values --json
assert_stderr '^Value left out.*: v/large$'
equals "the exact values" "$(jq -sc 'map(.value // .value_b64)' out)" \
	'["AP8=","",null,"ä\n\u001b[2J","-5","odd"]'
both 0 list n --values --limit 1050
check "the pages join up to the limit" cmp out <(seq 1001 2050 | sed 's/.*/n&\t&/')
expect 0 watch --server "$server_url" --prefix v/m --after 0 --limit 1
assert_stdout 'set v/minus\n'

# Neither a dry run nor a wrong command line deletes anything.
both 1 rm --dry-run n1001 missing n1002 n1001
assert_stdout 'would delete n1001\nwould delete n1002\n'
assert_stderr '^Key not found: missing$'
both 0 rm --dry-run --if-match @n1001 n1001
both 1 rm --dry-run --if-match 99999 n1001
assert_stderr '^Revision does not match: n1001$'
both 2 rm n1001 n1002 --if-match 1
both 2 rm n1001 ''
both 0 rm --dry-run --all
equals "the keys of a dry run" "$(count '^would delete ' out)" 1106

both 0 rm n1001 n1002 n1001
assert_stdout ''
both 1 rm n1003 missing n1004
assert_stderr '^Key not found: missing$'
both 0 list n --limit 1
assert_stdout 'n1005\n'

# Only the server knows its limit for keys, so it refuses after the first delete.
expect 3 rm --server "$server_url" n1005 "$(printf '%09000d' 0)" n1006
assert_stderr '^Stopped at this key: 000'
expect 0 list --server "$server_url" n --limit 1
assert_stdout 'n1006\n'
stop_server TERM
finish
