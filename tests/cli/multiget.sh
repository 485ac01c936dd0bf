#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: get with several keys prints a JSON line for each, and names whatever it leaves out. stat
# prints the attributes of a value. A server and a directory give the same output and exit statuses.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"

# shows TEXT: as assert_stdout, with N for each revision and TIME for each time.
shows() {
	comparable out >shown
	mv shown out
	assert_stdout "$1"
}

cd "$work" || exit 1
serve --dir remote
binary=$(printf '\377')
both 0 set a 1
both 0 set 'b &=+' two --type text/plain --ttl 1h
both 0 set "$binary" "$binary"
a='{"key":"a","seq":N,"size":1,"modified":"TIME","value":"1"}\n'
b='{"key":"b &=+","seq":N,"size":3,"type":"text/plain","modified":"TIME","expires":"TIME"'

both 0 get 'b &=+' a 'b &=+'
shows "$b"',"value":"two"}\n'"$a"
both 0 get --json --stale a
shows "$a"
both 0 get --json "$binary"
shows '{"key_b64":"/w==","seq":N,"size":1,"modified":"TIME","value_b64":"/w=="}\n'
both 1 get x a y x
shows "$a"
check "each missing key is named once" [ "$(cat err)" = "$(printf 'Key not found: %s\n' x y)" ]
both 2 get a ''
both 2 get a x --at 1h
both 2 get a x --versions

both 0 stat a
check "the revision is the key's" grep -qx "seq $(seq_at --dir=local a)" out
shows 'seq N\nsize 1\ntype none\nencoding none\nmodified TIME\nexpires none\n'
both 0 stat 'b &=+'
shows 'seq N\nsize 3\ntype text/plain\nencoding none\nmodified TIME\nexpires TIME\n'
both 0 stat --json 'b &=+'
shows "$b}\\n"
both 1 stat x
assert_stdout ''
assert_stderr '^Key not found: x$'

# The limits: the number of keys, the size of a value, and the size of the page.
# shellcheck disable=SC2046 # these are words
both 1 get a $(seq 999)
shows "$a"
# shellcheck disable=SC2046
both 2 get a $(seq 1000)
assert_stderr 'at most 1000 keys'
for format in user/%05g user/%0100g; do
	# shellcheck disable=SC2046
	expect 2 get --server "$server_url" $(seq -f $format 600)
	assert_stderr 'max-target-bytes); name fewer keys'
done
expect 0 help get
check "the help names the URL limit" grep -q -e --max-target-bytes out
head -c 1048576 /dev/zero | tr '\0' v >value
input=value
both 0 set full -
both 0 get a full
check "a value of 1 MiB is in its line" [ "$(wc -c <out)" -gt 1048576 ]
both 2 get full a
assert_stdout ''
echo >>value
input=value
both 0 set large -
both 3 get large x a
shows '{"key":"large","seq":N,"size":1048577,"modified":"TIME"}\n'"$a"
assert_stderr '^Value left out .*: large$'
check "a server and a directory give the same warning" cmp -s remote.err err
both 0 stat large
check "stat needs no value" grep -qx 'size 1048577' out

# The store ID is that of the change feed.
store=$(curl -s "$server_url/changes?after=now" | sed 's/.*"store":\([0-9]*\).*/\1/')
expect 0 stats --server "$server_url"
check "stats of a server has the store ID" grep -qx "store $store" out
stop_server TERM
expect 0 stats --dir remote
check "stats of a directory has the store ID" grep -qx "store $store" out
finish
