#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an import gives the same keys, validation and output on a server as in a directory, and
# names the line that was refused.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1

# Many lines about few keys, values and removals; the last one of each key counts.
awk 'BEGIN {
	srand(4)
	large = "0123456789abcdef"
	while (length(large) < 20000)
		large = large large
	for (n = 0; n < 10000; n++) {
		key = int(rand() * 30)
		value = n (rand() < 0.05 ? large : "")
		if (rand() < 0.2)
			print "{\"cmd\":\"Rm\",\"key\":\"k/" key "\"}"
		else
			print "{\"Set\":{\"key\":\"k/" key "\",\"type\":\"a/" n % 3 \
				"\",\"value\":\"" value "\"}}"
	}
}' >many
cat >odd <<'END'
{"cmd":"Get","key":"k/1"}
{"cmd":"Set","key_b64":"AP8lIC8=","value_b64":"AAH/"}
{"cmd":"Set","key":"%2F","value":""}

{"cmd":"Set","key":"ключ","type":"text/plain; charset=\"utf-8\"","value":"значение"}
END
expect 0 import --dir local many odd
cp out wanted
serve --dir remote --max-value-bytes 4MiB
expect 0 import --server "$server_url" many odd
check "a remote import prints the same counts" cmp wanted out
check "a remote import prints no warning" [ ! -s err ]
status=0
"$aryavarth" import --server "$server_url" - <many >out 2>err || status=$?
check "an import from standard input succeeds" [ $status -eq 0 ]
ARYAVARTH_SERVER=$server_url run import odd
check "an import with ARYAVARTH_SERVER succeeds" [ $status -eq 0 ]
check "no directory is made" [ ! -e data ]

# A bad line: nothing is applied.
echo '{"cmd":"Set","key":"good","value":"1"}' >good
echo '{"cmd":"Set"' >bad
expect 3 import --server "$server_url" good bad
assert_stderr '^aryavarth: bad, line 1: .*; nothing was applied$'
expect 1 get good --server "$server_url"
# All that a value has, under a key that no path can name.
cat >facts <<'END'
{"cmd":"Set","key":"a/../b","type":"a/b","encoding":"br","expires":9007199254740991,"value":"v"}
{"cmd":"Set","key":"meta","meta":{"a":"b"},"value":"v"}
END
expect 0 import --server "$server_url" facts
expect 0 import --dir local facts
cat good bad >both
status=0
"$aryavarth" import --server "$server_url" - <both >out 2>err || status=$?
check "standard input is applied up to its bad line" [ $status -eq 3 ]
assert_stderr '^aryavarth: -, line 2: .*; the lines before it were applied$'
expect 0 rm good --server "$server_url"

# A backup by somebody who may not read all keys says so, and so does its restore.
printf '{"cmd":"Set","key":"part","value":"1"}\n{"cmd":"Mark","partial":true}\n' >partial
for where in "--dir partly" "--server $server_url"; do
	# shellcheck disable=SC2086 # two words
	expect 0 import $where partial
	assert_stderr '^aryavarth: this backup is not complete: '
done
curl -sf -o answer -X POST -T partial "$server_url/changes" ||
	fail "the POST of a partial backup failed"
check "the response marks the import as partial" grep -q '"partial":true' answer
expect 0 rm part --server "$server_url"

# A pipe may pause: what has come is applied, and nothing is lost, however long it takes. The server
# would end a request that is silent for five seconds.
stop_server TERM
serve --dir remote --max-value-bytes 4MiB --body-timeout-ms 5000
mkfifo pipe
echo >blank
"$aryavarth" import --server "$server_url" --timeout-ms 2000 blank - <pipe >out 2>err &
import_pid=$!
exec 3>pipe
sleep 6
echo '{"cmd":"Set","key":"paused/1","value":"1"}' >&3
check "a line is applied before the next one comes" \
	wait_for "$aryavarth" get paused/1 --server "$server_url"
printf '{"cmd":"Set","key":"paused/2","value":"2"}\n{"cmd":"Set","key":' >&3
check "a line is applied while the next is incomplete" \
	wait_for "$aryavarth" get paused/2 --server "$server_url"
sleep 3
echo '"paused/3","value":"3"}' >&3
sleep 7
echo '{"cmd":"Set","key":"paused/4","value":"4"}' >&3
exec 3>&-
status=0
wait $import_pid || status=$?
check "pauses that are longer than the time limits do no harm" [ $status -eq 0 ]
check "all four writes are counted" grep -q '^sets 4$' out
expect 0 get paused/4 --server "$server_url"
for n in 1 2 3 4; do
	expect 0 rm "paused/$n" --server "$server_url"
done

# What only the server knows to be too large is told with its line. A busy host may need longer
# than the short time limit for so long a line.
stop_server TERM
serve --dir remote --max-value-bytes 4MiB
head -c 4194305 /dev/zero | tr '\0' x >text
{
	printf '{"cmd":"Set","key":"large","value":"'
	cat text
	printf '"}\n'
} >large
expect 3 import --server "$server_url" large
assert_stderr '^aryavarth: large, line 1: http://.*the value has 4194305 bytes.*--max-value-bytes'
stop_server TERM
expect 0 export --dir local
cp out wanted
expect 0 export --dir remote
check "both stores hold the same" cmp wanted out
check "the compared exports have over 20 lines" [ "$(wc -l <out)" -gt 20 ]
expect 0 verify --dir remote

# No server; a full disk, which takes removals.
expect 3 import --server http://127.0.0.1:1 good
assert_stderr '^aryavarth: http://.*; nothing was applied$'
serve --dir remote --disk-reserve-bytes 1048576GiB
echo '{"cmd":"Rm","key":"k/1"}' >removal
expect 0 import --server "$server_url" removal
expect 3 import --server "$server_url" removal good
assert_stderr \
	'^aryavarth: good, line 1: http.*No space left.*; the lines before .*, and perhaps some'
stop_server TERM

finish
