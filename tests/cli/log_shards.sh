#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: log merges all shards by time, and names each line's shard. diff and `undo --deleted`
# span shards too. A shard that is left out gives a warning, and with a time the exit status 1.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$top/tests/lib/sharding.sh"

cd "$work" || exit 1
"$aryavarth" token --add tokens root admin >root
"$aryavarth" token --add tokens team write p/ >team
start a --tokens tokens
start b --tokens tokens
export ARYAVARTH_SERVER=$url_a ARYAVARTH_TOKEN_FILE=root
expect 0 set p/far/0 moved
move p/far/ "$url_a" "$url_b"

# The times of changes are whole milliseconds.
tick() { sleep 0.003; }
for key in p/1 p/far/2 p/3 p/far/4; do
	expect 0 set $key old
	tick
done
before=$(date -u +%FT%T.%3NZ)
tick
for key in p/far/2 p/1; do
	expect 0 rm $key
	tick
done
expect 0 set p/far/4 new

changes="$url_b set p/far/4
$url_a delete p/1
$url_b delete p/far/2"
expect 0 log p/ --since "$before"
equals "the merged log" "$(awk '{print $1, $5, $6}' out)" "$changes"
assert_stderr 'a revision holds only there'
read -r shard revision _ <out
expect 0 log p/ --limit 5 --json
equals "the keys" "$(cut -d '"' -f 8 out | xargs)" 'p/far/4 p/1 p/far/2 p/far/4 p/3'
has out "^{\"shard\":\"$url_b\",\"key\":\"p/far/4\","
expect 0 log p/
assert_stderr "$url_b: the history.* begins at .*from another shard"
# One shard owns this prefix, so the lines are those of a store without shards.
expect 0 log p/far/ --limit 1
has out "^$revision  .*  root  set     p/far/4$"

expect 0 diff p/ --at "$before" --values
assert_stdout 'deleted  p/1\n-old\ndeleted  p/far/2\n-old\nchanged  p/far/4\n-old\n+new\n'
expect 0 diff p/ --at "$revision~" --server "$shard"
assert_stdout 'changed  p/far/4\n'
assert_stderr 'needs a time in --at'
expect 0 log p/ --since "$revision~" --server "$shard"
equals "the changes of one shard" "$(wc -l <out)" 1
assert_stderr 'other shards own some'

# This token cannot find the shards.
expect 1 log p/ --since "$before" --token-file team
assert_stderr 'the permission stats'
expect 1 diff p/ --at "$before" --token-file team
assert_stdout 'deleted  p/1\n'

expect 0 undo --prefix p/ --at "$before" --deleted --dry-run
equals "the plan's keys" "$(cut -d '"' -f 8 out | xargs)" 'p/1 p/far/2'
expect 0 undo --prefix p/ --at "$before" --deleted
has out '^sets 2$' '^removes 0$'
expect 0 diff p/ --at "$before"
assert_stdout 'changed  p/far/4\n'
expect 0 stat p/far/4
has out '^by root$'

stop TERM b
expect 1 log p/
has out ' p/3$'
assert_stderr "below 'p/far/' are left out"
expect 1 diff p/ --at "$before"
assert_stderr "below 'p/far/' are left out"
stop TERM a
finish
