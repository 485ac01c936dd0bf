#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the commands for keys reach another shard through a server. A multi-get that spans shards
# is refused, and so is a moved key in a directory.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1
start a
start b
expect 0 set --server "$url_a" p/here 1
expect 0 set --server "$url_a" p/away/n 1
move p/away/ "$url_a" "$url_b"

expect 0 incr --server "$url_a" p/away/n
assert_stdout '2\n'
expect 0 expire --server "$url_a" p/away/n 1h
expect 0 stat --server "$url_a" p/away/n
check "stat shows the expiry" grep -q '^expires 2' out
expect 0 list --server "$url_a" p/ --values
assert_stdout 'p/away/n\t2\np/here\t1\n'
expect 0 rm --server "$url_a" --dry-run --all
assert_stdout 'would delete p/away/n\nwould delete p/here\n'
expect 0 rm --server "$url_b" --dry-run p/away/n p/here
assert_stdout 'would delete p/away/n\nwould delete p/here\n'
expect 0 places --server "$url_a" --json
equals "the owners" "$(jq -c '[.ok, (.prefixes[] | .prefix, .server), .prefixes[1].keys]' out)" \
	"[true,\"\",\"$url_a\",\"p/away/\",\"$url_b\",1]"
equals "the shards" "$(jq '[.prefixes[] | .shard, [.server]] == [.shards[] | .id, .addresses] and
	all(.shards[]; .bytes > 0 and .free_bytes > 0 and .spare == false)' out)" true
expect 2 places --server "$url_a" --json --repair
expect 0 rm --server "$url_a" --prefix p/away/
assert_stdout 'deleted 1\n'

# refused WORDS...: each command fails, and prints nothing.
refused() {
	for words; do
		# shellcheck disable=SC2086 # these are words
		expect 3 $words "$store_option"
		assert_stdout ''
	done
}
store_option=--server=$url_a
refused 'get p/here p/away/n'
expect 0 set --server "$url_a" p/away/n 1
expect 0 rm --server "$url_b" --prefix p/
assert_stdout 'deleted 2\n'
expect 0 set --server "$url_a" p/here 1
expect 0 set --server "$url_a" p/away/n 1
expect 0 rm --server "$url_a" p/here p/away/n
expect 0 set --server "$url_a" p/here 1
stop TERM a
expect 1 places --server "$url_b" --json
equals "the report without a shard" "$(jq -c '[.ok, (.shards | length)]' out)" '[false,1]'
store_option=--dir=$work/storea
refused 'get p/here p/away/n' 'rm --prefix p/' 'rm --all' 'stat p/away/n' 'incr p/away/n' \
	'expire p/away/n 1h' 'rm --dry-run p/away/n' 'rm --dry-run --prefix p/'
expect 0 get "$store_option" p/here
expect 3 run "$store_option" p/away/ -- true
assert_stderr 'other shards may own'
expect 0 export "$store_option" --changes --prefix p/away/
assert_stderr 'other shards may own'
finish
