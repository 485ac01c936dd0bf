#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: by the manual's steps, a cluster gets its first peer key and then another, node by node
# and under writes. A node may be killed or join between the steps. At the end the old key is
# refused. A key that has no effect gets a warning. No error shows a key.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

old=$work/old.key
new=$work/new.key
"$aryavarth" cluster-key >"$old"
"$aryavarth" cluster-key >"$new"
writes=0

write_at() {
	writes=$((writes + 1))
	check "write $writes succeeds" ask_retrying 201 -X PUT -d 1 "$(url_of "$1")/keys/k$writes"
}

# restart SIGNAL N ARGUMENT...: the other nodes take writes while node N is down. Then it does.
restart() {
	node=$2
	stop "$1" "$node"
	shift 2
	write_at $((node % 3 + 1))
	start_node "$node" "$@"
	await_health
	write_at "$node"
}

has_all() {
	[ "$(curl -s "$1/keys/k[1-$writes]")" = "$(printf "%${writes}s" | tr ' ' 1)" ]
}

expect 2 serve --dir "$work/x" --peers "$peers" --peer-address "$host:7071" \
	--peer-key-also /dev/null
assert_stderr 'peer-key-also /dev/null: the file must have'

for flag in --peer-address --peer-key --peer-key-also; do
	expect 2 serve --dir "$work/x" --tls-cert missing $flag "$old"
	assert_stderr "event=option_ignored name=$flag hint=.without --peers"
	expect 2 serve --dir "$work/x" --tls-cert missing --peers "$peers" $flag "$old" $flag "$new"
	assert_stderr "event=option_ignored name=$flag hint=.*only the last one"
	[ $flag != --peer-key ] || assert_stderr 'peer-key-also adds'
done

for flag in --peer-key --peer-key-also; do
	set -- serve --dir "$work/x" --peers "$peers" --peer-address "$host:7071" $flag
	for key in "$(cat "$old")" "//$(cat "$old")/="; do
		expect 2 "$@" "$key"
		assert_stderr "$flag: .*not its content"
		check "$flag hides the key" [ "$(count -F -f "$old" "$work/err")" -eq 0 ]
	done
	for path in mistyped "$work/a-folder-that-is-not-mounted/peer.key"; do
		expect 2 "$@" "$path"
		assert_stderr "$flag $path: "
	done
done

start_all
for n in 1 2 3; do restart TERM $n --peer-key-also "$old"; done
for n in 1 2 3; do restart TERM $n --peer-key "$old"; done

for n in 1 2 3; do restart TERM $n --peer-key "$new" --peer-key-also "$old"; done
check "two keys cause no warning" [ "$(cat "$work"/log[123] | count option_ignored)" -eq 0 ]
restart KILL 2 --peer-key "$new" --peer-key-also "$old"
# This node has only the second key of the others, and copies the store with it.
start_node 4 --peers "$peers,$host:7074" --peer-key "$old"
check "a node joins" wait_for change_members add "$host:7074" --copy --server "$url_1"
check "the new node has every write" wait_for has_all "$(url_of 4)"
check "the new node is removed" wait_for change_members remove "$host:7074" --server "$url_1"
stop KILL 4
for n in 1 2 3; do restart TERM $n --peer-key "$new"; done
check "no write is lost" wait_for has_all "$url_1"

stop TERM 3
cp "$old" "$work/same.key"
start_node 3 --peer-key "$old" --peer-key-also "$work/same.key"
check "two equal keys cause a warning" wait_for grep -q 'option_ignored.*the same key' "$work/log3"
check "the old key is refused" wait_for grep -q 'event=peer_refused.*from 127\.' "$work/log1"
check "a node with the old key cannot read" \
	[ "$(curl -s -o /dev/null -w '%{http_code}' "$url_3/keys/k1")" = 503 ]
finish
