#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a restore of several backups is refused if they, or their lines, are in the wrong order.
# It is taken if they are in the right one, or if some come twice.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1

# post FILE...: sends all of them as one body. $status is that of the reply, which is in `answer`.
post() {
	cat "$@" >body
	status=$(curl -s -o answer -w '%{http_code}' -X POST -T body "$server_url/changes")
}

# Ten hourly backups. A shell has the last one before the second one.
serve --dir source
seq=0
for n in 1 2 3 4 5 6 7 8 9 10; do
	curl -sf -o /dev/null -X PUT --data-binary "$n" "$server_url/keys/counter" ||
		fail "PUT counter"
	curl -sf -o /dev/null -X PUT --data-binary "$n" "$server_url/keys/only/$n" ||
		fail "PUT only/$n"
	curl -sf -o "inc-$n" "$server_url/changes?after=$seq" ||
		fail "the incremental backup failed"
	seq=$(tail -n 1 inc-$n | sed 's/^{"seq":\([0-9]*\).*/\1/')
done
curl -sf -o full "$server_url/changes" || fail "the full backup failed"
stop_server TERM
in_order='inc-1 inc-2 inc-3 inc-4 inc-5 inc-6 inc-7 inc-8 inc-9 inc-10'
# shellcheck disable=SC2086 # several files
cat $in_order >all
sort -u full >sorted
tac full >turned

expect 3 import --dir new inc-*
assert_stderr '^aryavarth: inc-2, line 3: newer changes .*; .* give files .*; nothing was applied$'
expect 3 import --dir new sorted
assert_stderr '^aryavarth: sorted, line [0-9]*: newer .*; keep the lines .*; nothing was applied$'
expect 3 import --dir new turned
assert_stderr '^aryavarth: turned, line 3: seq .* 1 line above; .*; nothing was applied$'
check "lines out of order create no store" [ ! -e new ]
# shellcheck disable=SC2086
expect 0 import --dir new $in_order
expect 0 get --dir new counter
assert_stdout 10
expect 0 import --dir new all all
expect 0 import --dir new inc-3 all
expect 0 get --dir new counter
assert_stdout 10
status=0
"$aryavarth" import --dir new - <sorted >out 2>err || status=$?
check "standard input out of order is refused" [ $status -eq 3 ]
assert_stderr '^aryavarth: -, line [0-9]*: .*; keep the lines '

# If a file has several backups, the last one tells how new it is.
cat inc-3 inc-5 >pieces
expect 0 import --dir new pieces inc-6 all
expect 3 import --dir new all pieces
assert_stderr '^aryavarth: pieces, line 6: newer changes'

# A server takes lines as they come, and names the one that is too old.
serve --dir copy
expect 3 import --server "$server_url" inc-*
expect 1 get --server "$server_url" counter
post inc-*
check "the server refuses backups out of order" [ "$status" = 400 ]
check "the response names the line" grep -q '"line":[1-9]' answer
post sorted
check "the server refuses sorted lines" [ "$status" = 400 ]
# shellcheck disable=SC2086
post $in_order
check "the server accepts backups in order" [ "$status" = 200 ]
expect 0 import --server "$server_url" all all
expect 0 get --server "$server_url" counter
assert_stdout 10
expect 0 list --server "$server_url" --prefix only/
check "all ten keys are restored" [ "$(wc -l <out)" -eq 10 ]
stop_server TERM

# Of different stores, the last one counts.
serve --dir other
curl -sf -o /dev/null -X PUT --data-binary other "$server_url/keys/counter" || fail "PUT counter"
curl -sf -o other.lines "$server_url/changes" || fail "the other store's backup failed"
stop_server TERM
expect 0 import --dir both all other.lines
expect 0 get --dir both counter
assert_stdout other
finish
