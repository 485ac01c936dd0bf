#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a value from `set --ttl` expires on time for get, list and export, also in later
# processes. `set --type` stores its type. Both work in a directory and on a server.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# The expiry is the time of the write plus the TTL, in milliseconds.
before=$(date +%s)
expect 0 set --ttl 1000 k v
after=$(date +%s)
expect 0 get k
assert_stdout 'v'
expect 0 list
assert_stdout 'k\n'
expect 0 export
ends=$(sed -n 's/.*"expires":\([0-9]*\),.*/\1/p' out)
check "the expiry is not too early" [ "$ends" -ge $((before * 1000 + 1000000)) ]
check "the expiry is not too late" [ "$ends" -le $((after * 1000 + 1001000)) ]
expect 0 stats
check "stats counts the key with a TTL" grep -qx 'keys_with_expiry 1' out
# An overwrite without a TTL clears the expiry.
expect 0 set k w
expect 0 stats
check "an overwrite clears the TTL" grep -qx 'keys_with_expiry 0' out
expect 0 export
assert_stdout '{"cmd":"Set","key":"k","value":"w"}\n'
expect 0 set --ttl=0 k x
expect 0 export
assert_stdout '{"cmd":"Set","key":"k","value":"x"}\n'

# A short TTL.
is_gone() {
	run get short
	[ "$status" -eq 1 ]
}
expect 0 set --ttl 1 short v
check "the value expires" wait_for is_gone
assert_stderr '^Key not found: short$'
expect 0 list
assert_stdout 'k\n'
expect 1 rm short
expect 0 export
assert_stdout '{"cmd":"Set","key":"k","value":"x"}\n'
expect 0 verify

# Reading commands write no Expire record; a compaction does.
log_sum() {
	cat data/logs/*.log | cksum
}
expect 0 set --ttl 1 over v
sum=$(log_sum)
gone_over() {
	run get over
	[ "$status" -eq 1 ]
}
check "the second value expires" wait_for gone_over
expect 1 get over
expect 0 get k
expect 0 list
assert_stdout 'k\n'
expect 0 export
assert_stdout '{"cmd":"Set","key":"k","value":"x"}\n'
expect 0 stats
check "stats omits the expired key" grep -qx 'keys 1' out
check "reads leave the log unchanged" [ "$(log_sum)" = "$sum" ]
expect 0 verify
expect 0 compact
expect 0 stats
check "stats omits the expired key after a compaction" grep -qx 'keys 1' out
check "the compaction changes the log" [ "$(log_sum)" != "$sum" ]

# A type, with and without a TTL.
expect 0 set --type 'text/html; charset="x"' t '<p>'
expect 0 set t2 --type=a/b --ttl 1000 v
expect 0 export --prefix t
check "export says the type" \
	grep -q '"key":"t","type":"text/html; charset=\\"x\\"","value":"<p>"' out
check "export has the type and the expiry" \
	grep -q '"key":"t2","type":"a/b","expires":[0-9]*,"value":"v"' out

expect 0 set t3 v --ttl 1.5h
expect 0 expire t3 5m0s

# Invalid TTLs and types.
for words in '--ttl -1' '--ttl x' '--ttl 1h30' '--ttl 3155760001' '--ttl'; do
	# shellcheck disable=SC2086
	expect 2 set k v $words
done
expect 2 get k --ttl 5
expect 2 set k v --type "$(printf 'a\tb')"
# White space around it is not part of it, as in a header.
expect 0 set blank v --type ' a/b ' --dir blanks
expect 0 set none v --type ' ' --dir blanks
expect 0 export --dir blanks
assert_stdout '{"cmd":"Set","key":"blank","type":"a/b","value":"v"}
{"cmd":"Set","key":"none","value":"v"}\n'
long=$(printf '%0256d' 0)
expect 2 set k v --type "$long"
assert_stderr '255'
expect 0 set k v --type "${long#0}"
expect 0 get k
assert_stdout 'v'

# A server is given both.
serve --dir remote
expect 0 set --server "$server_url" --type text/css t 'a{}'
type=$(curl -s -o /dev/null -w '%{content_type}' "$server_url/keys/t")
check "the server has the type" [ "$type" = text/css ]
expect 0 set --server "$server_url" --ttl 1000 k v
expect 0 get --server "$server_url" k
assert_stdout 'v'
expect 0 stats --server "$server_url"
check "the server counts the key with a TTL" grep -qx 'keys_with_expiry 1' out
remote_is_gone() {
	run get --server "$server_url" k
	[ "$status" -eq 1 ]
}
expect 0 set --server "$server_url" --ttl 1 k v
check "the value expires on the server" wait_for remote_is_gone
stop_server TERM
finish
