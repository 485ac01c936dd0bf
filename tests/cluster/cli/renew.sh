#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: all nodes of a cluster can be replaced, one after the other, while clients write. In
# the end none of the first ones is left, and no key is missing.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

url_4=
url_5=
url_6=
start_all
seq 2000 | sed 's/.*/{"cmd":"Set","key":"old&","value":"&"}/' >"$work/lines"
expect 0 import --server "$url_1" "$work/lines"

# write URL...: writes one key after the other, whichever of these nodes takes it, until
# $work/done is there. $work/written has those that were acknowledged.
write() {
	number=0
	while [ ! -e "$work/done" ]; do
		number=$((number + 1))
		for url; do
			command curl -s -f -m 5 -o /dev/null -X PUT -d 1 \
				"$url/keys/new$number" && echo "new$number" && break
		done
	done >"$work/written"
}
is_new() {
	"$aryavarth" cluster --server "$1" >"$work/table" 2>/dev/null &&
		grep -q "^$host:707$2 *\(leader\|follower\) " "$work/table" &&
		! grep -q "^$host:707$3 " "$work/table"
}

for old in 1 2 3; do
	new=$((old + 3))
	peers=$peers,$host:707$new
	start_node $new
done
write "$url_1" "$url_2" "$url_3" "$url_4" "$url_5" "$url_6" &
writer=$!
for old in 1 2 3; do
	new=$((old + 3))
	check "cluster replace accepts node $new" wait_for change_members replace "$host:707$old" \
		"$host:707$new" --server "$(url_of $((old + 1)))"
	check "node $new replaces node $old" wait_for is_new "$(url_of $new)" $new $old
	stop TERM $old
done
touch "$work/done"
wait "$writer"
check "clients could write" [ -s "$work/written" ]
for node in 4 5 6; do
	expect 0 list --server "$(url_of $node)"
	sort "$work/out" >"$work/keys"
	{ seq 2000 | sed 's/^/old/'; cat "$work/written"; } | sort >"$work/expected"
	check "node $node has all keys" [ -z "$(comm -13 "$work/keys" "$work/expected")" ]
done
finish
