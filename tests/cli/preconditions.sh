#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: set and rm with --if-match are a compare-and-swap, and rm --prefix deletes exactly the
# keys with that prefix. A server and a directory give the same output and exit statuses.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"

cd "$work" || exit 1
expect 3 set --if-match 5 k v
check "a write that needs a value creates no store" [ ! -e data ]
serve --dir remote

both 0 set --if-match 0 k first
both 1 set --if-match 0 k second
assert_stderr '^Key exists: k$'
both 1 set --if-match 999 k second
assert_stderr '^Revision does not match: k$'
both 1 set --if-match 999 missing v
both 1 rm --if-match 999 k
both 1 rm --if-match 0 k
both 0 get --stale k
assert_stdout first
both 0 set --if-match @k k second
both 0 get k
assert_stdout second
expect 0 set --dir local --if-match "\"$(seq_at --dir=local k)\"" k quoted
for seq in x -1 1.5 '' '*' 18446744073709551615; do
	both 2 set --if-match "$seq" k v
done
both 2 set --if-match 1 --if-absent k v

# A value in parts takes another path.
head -c 1100000 /dev/zero >large
input=large
both 1 set --if-match 999 k -
input=large
both 0 set --if-match @k k -
both 0 get k
check "the large value is stored" cmp -s large out
both 0 rm --if-match @k k
both 1 get k
both 1 rm --if-match 0 k
assert_stderr '^Key not found: k$'

# By prefix, with more keys than the importer has in flight.
seq 2500 | sed 's/.*/{"cmd":"Set","key":"a \&\/&","value":""}/' >lines
both 0 import lines
both 0 set 'a &' stays
both 0 set b stays
for words in '' '--prefix=' 'b --prefix=b' 'b --all' '--prefix=b --if-match=1'; do
	# shellcheck disable=SC2086 # these are words
	both 2 rm $words
done
both 0 rm --prefix 'a &/'
assert_stdout 'deleted 2500\n'
both 0 rm --prefix 'a &/' --all
assert_stdout 'deleted 0\n'
both 0 list --stale
assert_stdout 'a &\nb\n'
both 0 rm --prefix '' --all
assert_stdout 'deleted 2\n'
both 0 list
assert_stdout ''
both 0 get --versions --stale b
check "the history has the delete" grep -q '"cmd":"Rm"' out
stop_server TERM

# A token for a part of the prefix deletes that part, and says so.
expect 0 set --dir remote p/mine/1 v
expect 0 set --dir remote p/other v
"$aryavarth" token part write p/mine/ >tokens 2>token
serve --dir remote --tokens tokens
part="http://part:$(cat token)@${server_url#http://}"
expect 3 rm --prefix p/ --server "$part"
assert_stderr 'keys with this prefix may be left.*keys deleted: 1$'
expect 3 rm --all --server "$part"
assert_stderr 'keys with this prefix may be left.*keys deleted: 0$'
expect 0 rm --prefix p/mine/ --server "$part"
assert_stdout 'deleted 0\n'
stop_server TERM

# Only rm refuses a second prefix.
expect 2 rm --dir remote --prefix q --prefix p/
assert_stderr 'rm takes one --prefix'
expect 0 list --dir remote --prefix q --prefix p/
assert_stdout 'p/other\n'

# Whoever has named no directory is told of a new store, also in a script.
expect 0 set --dir named k v
check "a new store in --dir causes no message" [ ! -s err ]
expect 0 backup --dir named saved
echo '{"cmd":"Set","key":"k","value":"v"}' >lines
for words in 'set k v' 'incr n' 'import lines' 'restore saved'; do
	rm -rf data
	# shellcheck disable=SC2086
	expect 0 $words
	assert_stderr 'created a new store in ./data; .*--server'
done
expect 0 set k v
check "an existing store causes no message" [ ! -s err ]
rm -rf data/*
expect 0 set k v
assert_stderr 'created a new store'

# A token shows that a server may be meant, so the fallback to ./data is never silent.
for words in 'set k v' 'get k' 'incr n' export 'backup tokenless'; do
	for variable in ARYAVARTH_TOKEN ARYAVARTH_TOKEN_FILE; do
		export "$variable=secret"
		# shellcheck disable=SC2086 # these are words
		expect 0 $words
		assert_stderr "using the directory ./data, although $variable is set"
		unset "$variable"
	done
done
ARYAVARTH_TOKEN=secret expect 0 get k --dir ./data
check "--dir causes no warning" [ ! -s err ]
ARYAVARTH_TOKEN=secret ARYAVARTH_DIR=./data expect 0 get k
check "ARYAVARTH_DIR causes no warning" [ ! -s err ]
finish
