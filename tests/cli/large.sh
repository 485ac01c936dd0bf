#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a value up to --max-value-bytes comes back byte for byte from a directory, a server, and
# an export and import. That takes only the memory of a few parts. An oversized or aborted upload
# leaves nothing but stale bytes.
# LARGE_TEST_MIB is the size of the largest value: 40, and at least 6.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# A sanitizer needs memory of its own.
instrumented=no
if grep -q -e __asan_init -e __tsan_init "$aryavarth"; then
	instrumented=yes
fi

# flat WHAT PID: process PID has never had more memory than some parts take.
flat() {
	peak=$(sed -n 's/^VmHWM:[^0-9]*\([0-9]*\) kB/\1/p' "/proc/$2/status")
	[ $instrumented = yes ] || [ "${peak:-999999}" -lt 32768 ] || fail "$1: $peak KiB of memory"
}

# set_from STATUS KEY FILE OPTION...: sets KEY from a file.
set_from() {
	wanted=$1 key=$2 file=$3
	shift 3
	status=0
	"$aryavarth" set "$key" - "$@" <"$file" >out 2>err || status=$?
	[ "$status" -eq "$wanted" ] || fail "set $key ends with $status: $(cat err)"
}

# is_stored KEY FILE OPTION...: KEY has the bytes of FILE.
is_stored() {
	key=$1 file=$2
	shift 2
	"$aryavarth" get "$key" "$@" >got 2>err || fail "get $key: $(cat err)"
	cmp -s got "$file" || fail "$key has other bytes than $file ($*)"
}

# stat_of NAME: that figure of the store.
stat_of() {
	"$aryavarth" stats | sed -n "s/^$1 //p"
}

mib=1048576
large=$((${LARGE_TEST_MIB:-40} * mib))
for size in $mib $((mib + 1)) $((2 * mib)) $((5 * mib + 3)); do
	head -c "$size" /dev/urandom >"v$size"
	set_from 0 "k$size" "v$size"
done
head -c $large /dev/urandom >value
for size in $mib $((mib + 1)) $((2 * mib)) $((5 * mib + 3)); do
	is_stored "k$size" "v$size"
done

# When most of a large value has gone in, look at the memory of the command that takes it.
mkfifo in
"$aryavarth" set large - <in >out 2>err &
setter=$!
exec 3>in
cat value >&3
flat 'set' $setter
exec 3>&-
wait $setter || fail "set of a large value: $(cat err)"
is_stored large value

# A value in parts is listed, replaced and removed as any other.
expect 0 list
assert_stdout 'k1048576\nk1048577\nk2097152\nk5242883\nlarge\n'
set_from 0 k1048577 "v$((2 * mib))"
is_stored k1048577 "v$((2 * mib))"
expect 0 rm k2097152
expect 1 get k2097152
expect 0 verify

# Too long: by a byte, by a lot, by any size of the store's parts.
before=$(stat_of live_bytes)
set_from 2 long value --max-value-bytes $((large - 1))
assert_stderr "standard input has more than $((large - 1)) bytes (--max-value-bytes)"
set_from 2 long value --max-value-bytes 1000
set_from 0 long value --max-value-bytes $large
expect 0 rm long
expect 1 get long
check "refused uploads add no live bytes" [ "$(stat_of live_bytes)" -eq "$before" ]
expect 0 compact --full
check "a compaction drops refused uploads" [ "$(log_bytes data)" -lt $((before + 65536)) ]

# Killed in the middle: nothing is left of it.
"$aryavarth" set cut - <in >out 2>err &
setter=$!
exec 3>in
head -c $((3 * mib)) value >&3
has_stored_parts() {
	[ "$(log_bytes data)" -gt $((before + 2 * mib)) ]
}
wait_for has_stored_parts
end_process KILL $setter
exec 3>&-
expect 1 get cut
check "an aborted upload adds no live bytes" [ "$(stat_of live_bytes)" -eq "$before" ]
is_stored large value

# Out and in again. A part may be cut off its Set, or be missing: then nothing is applied.
expect 0 export
mv out all.export
longest=$(awk '/"cmd":"Part"/ && length > n { n = length } END { print n }' all.export)
check "a part has at least 256 KiB" [ "$longest" -gt 340000 ]
check "a part has at most 256 KiB" [ "$longest" -lt 360000 ]
# A sample leaves the largest value to the imports of the logs and into a server, below.
exported=all.export
if ((one_in_few > 1)); then
	exported=some.export
	"$aryavarth" export --prefix k >$exported
fi
expect 0 import --dir again $exported
for key in 1048577 5242883; do
	"$aryavarth" get "k$key" >wanted
	is_stored "k$key" wanted --dir again
done
[ $exported != all.export ] || is_stored large value --dir again
expect 0 export --dir again
sed 's/"upload":[0-9]*/"upload":N/' $exported >all.wanted
sed 's/"upload":[0-9]*/"upload":N/' out | cmp -s - all.wanted || fail "exports differ"
expect 0 export --prefix k5
grep -v '"part":1,' out >lacking
expect 3 import --dir lacking lacking
assert_stderr 'nothing was applied'
check "no store was made" [ ! -e lacking/logs ]
# The logs themselves are such lines, too.
expect 0 import --dir logs data/logs/*.log
is_stored large value --dir logs

# So are those of a store of which a compaction has dropped the parts of what was replaced: what a
# key has at last counts.
cat >begun <<'END'
{"cmd":"Set","key":"big","value":"before"}
{"cmd":"Part","upload":7,"part":2,"value":"c"}
{"cmd":"Set","key":"big","parts":{"upload":7,"count":3,"part_bytes":1,"size":3}}
{"cmd":"Part","upload":8,"part":0,"value":"a"}
{"cmd":"Part","upload":8,"part":2,"value":"c"}
{"cmd":"Set","key":"gone","parts":{"upload":8,"count":3,"part_bytes":1,"size":3}}
END
printf '{"cmd":"Set","key":"big","value":"small"}\n{"cmd":"Rm","key":"gone"}\n' >ended
expect 3 import --dir replaced begun
assert_stderr \
	'^aryavarth: begun, line 3: the Set precedes some of its Part .*; nothing was applied$'
expect 0 import --dir replaced begun ended
expect 0 get big --dir replaced
assert_stdout small
expect 1 get gone --dir replaced
status=0
"$aryavarth" import --dir replaced - <begun >out 2>err || status=$?
check "a truncated import exits with 3" [ $status -eq 3 ]
assert_stderr '^aryavarth: -, line 3: the Set precedes'
expect 0 get big --dir replaced
assert_stdout before
# The server writes each part by itself, so the first log ends before the last part of `big`.
serve --dir rotated --durability never --rotate-bytes 4MiB --batch-bytes-max 64KiB
for value in big keep1 keep2 keep3; do
	check "$value is stored" [ "$(head -c 3300000 /dev/zero | curl -s -o /dev/null -T - \
		-w '%{http_code}' "$server_url/keys/$value")" = 201 ]
done
stop_server TERM
upload=$(grep -a -o '"upload":[0-9]*,"part":0,' rotated/logs/0.log | head -n 1)
upload=${upload%0,}
expect 0 set --dir rotated big small
expect 0 compact --dir rotated --merge-bytes-max 8MiB
check "a compaction has left the last part" grep -q "$upload"12 rotated/logs/1.log
check "the compaction has dropped the first part" \
	[ "$(cat rotated/logs/*.log | count "${upload}0,")" = 0 ]
expect 0 import --dir compacted rotated/logs/*.log
expect 0 get big --dir compacted
assert_stdout small

# A server streams the value part by part.
serve --dir data --max-value-bytes $((large * 3 / 2))
is_stored large value --server "$server_url"
flat 'serve' "$server_pid"
curl -s -I "$server_url/keys/large" | tr -d '\r' >head.whole
check "HEAD tells the size" grep -qix "content-length: $large" head.whole
# A range over the border of two parts, one inside a part, and the last bytes.
for range in $((mib - 5)):10 $((3 * mib + 17)):1000 $((large - 9)):9; do
	first=${range%:*} size=${range#*:}
	curl -s -r "$first-$((first + size - 1))" -D head.range -o got "$server_url/keys/large"
	tail -c +$((first + 1)) value | head -c "$size" | cmp -s - got ||
		fail "range $range has wrong bytes"
	check "range $range has its Content-Range" \
		grep -q "bytes $first-$((first + size - 1))/$large" head.range
done
check "a range behind the end is refused" [ "$(curl -s -o got -w '%{http_code}' \
	-r $large- "$server_url/keys/large")" = 416 ]
etag=$(sed -n 's/^[Ee][Tt]ag: //p' head.whole)
check "If-None-Match gets 304" [ "$(curl -s -o got -w '%{http_code}' -H "If-None-Match: $etag" \
	"$server_url/keys/large")" = 304 ]
# Uploads with and without Content-Length.
check "a large body is taken" [ "$(command curl -s -o got -w '%{http_code}' -T value \
	"$server_url/keys/large")" = 204 ]
check "a large chunked body is stored" [ "$(command curl -s -o got -w '%{http_code}' -T - \
	"$server_url/keys/new" <value)" = 201 ]
is_stored new value --server "$server_url"
flat 'serve' "$server_pid"
# The command sends what comes as it comes, in the memory of a part.
"$aryavarth" set by-command - --server "$server_url" --type a/b <in >out 2>err &
setter=$!
exec 3>in
cat value >&3
flat 'set --server' $setter
exec 3>&-
wait $setter || fail "set of a large value on a server: $(cat err)"
is_stored by-command value --server "$server_url"
check "HEAD has the value's type" [ "$(curl -sI "$server_url/keys/by-command" | tr -d '\r' |
	sed -n 's/^Content-Type: //p')" = a/b ]
# Killed in the middle, and too long for the server: nothing is left of it.
"$aryavarth" set cut - --server "$server_url" <in >out 2>err &
setter=$!
exec 3>in
head -c $((3 * mib)) value >&3
end_process KILL $setter
exec 3>&-
expect 1 get cut --server "$server_url"
cat value value | set_from 2 long /dev/stdin --server "$server_url"
assert_stderr 'Value too large'
expect 1 get long --server "$server_url"

# A slow download keeps its value, whatever happens to the key.
command curl -s --limit-rate $((large / 2)) -o slow "$server_url/keys/large" &
slow=$!
wait_for [ -s slow ]
printf small | curl -s -T - "$server_url/keys/large"
curl -s -X POST "$server_url/compact" >got
wait $slow || fail "the download ends with $?"
cmp -s slow value || fail "a value that was replaced while it was sent has other bytes"
printf small >small
is_stored large small --server "$server_url"
expect 0 import --server "$server_url" all.export
is_stored large value --server "$server_url"
flat 'serve' "$server_pid"
status=0
stop_server TERM
expect 0 verify
finish
