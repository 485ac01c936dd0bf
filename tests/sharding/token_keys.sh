#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: undo and export report other shards only if those own keys that the token may use.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1

# Store a keeps here/ and mixed/, except for mixed/away/. The token "both" has two prefixes.
digest=$(printf both | sha256sum | cut -d ' ' -f 1)
{
	"$aryavarth" token root admin 2>root
	"$aryavarth" token here write here/ 2>here
	"$aryavarth" token mixed write mixed/ 2>mixed
	"$aryavarth" token away write moved/user/ 2>away
	printf 'both write %s %s\n' "$digest" here/ "$digest" moved/
} >tokens
echo both >both
start a --tokens tokens
start b --tokens tokens
for prefix in moved/ mixed/away/; do
	move $prefix "http://root:$(cat root)@${url_a#http://}" \
		"http://root:$(cat root)@${url_b#http://}"
done

# as TOKEN STATUS ARGUMENT...: the command, sent to store a with TOKEN, has this exit status.
as() {
	as_token=$1
	shift
	expect "$@" --server "$url_a" --token-file "$as_token"
}
names_no_shard() {
	if grep -i shard err; then
		fail "the command warns of other shards"
	fi
}
now() {
	date -u +%Y-%m-%dT%H:%M:%S.%3NZ
}
is_after() {
	[ "$(now)" != "$1" ]
}

as here 0 set here/key old
check "the clock passes the first write" wait_for is_after "$(now)"
before=$(now)
check "the clock passes the time of the undo" wait_for is_after "$before"
as here 0 set here/key new

# ---- All keys of the token are on this shard ----

as here 0 undo --at "$before" --dry-run
names_no_shard
as here 0 undo --at "$before"
assert_stdout 'sets 1\nremoves 0\nconflicts 0\n'
names_no_shard
as here 0 get here/key
assert_stdout old
as here 0 export --at "$before"
names_no_shard
as here 0 export
names_no_shard

# ---- Another shard owns keys of the token ----

for token in mixed away both; do
	as $token 1 undo --at "$before"
	assert_stderr 'Their keys are not undone'
	as $token 0 export
	assert_stderr shard
done
as both 0 undo --at "$before" --prefix h
names_no_shard

finish
