#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an undo that fails while it writes keeps its whole plan, and `import` finishes it without
# any history. Other undos leave no file. An empty --prefix gets a warning with the reverting --at.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1
mkdir plans
export TMPDIR=$work/plans
head -c 1500000 /dev/urandom >large

# use MODE OPTION...: sets `store` to the arguments that reach the store of MODE with these options.
use() {
	store=(--dir "$@")
	[ "$1" = server ] || return 0
	serve "${store[@]}"
	store=(--server "$server_url")
}

for mode in directory server; do
	expect 0 set --dir $mode p/a old
	"$aryavarth" set --dir $mode p/large - <large
	expect 0 set --dir $mode p/z old
	expect 0 get --dir $mode --versions p/z
	good=$(sed 's/^{"seq":\([0-9]*\).*/\1/' out)
	expect 0 rm --dir $mode --prefix p/

	use $mode --max-value-bytes 1000
	run undo "${store[@]}" --at 999999
	check "$mode: a refused undo leaves no file" [ -z "$(ls plans)" ]
	expect 3 undo "${store[@]}" --at "$good"
	plan=$(echo "$TMPDIR"/aryavarth-*-undo.jsonl)
	assert_stderr "the undo plan is kept in $plan;"
	check "$mode: only its owner reads the plan" [ "$(stat -c %a "$plan")" = 600 ]
	[ $mode != server ] || stop_server TERM

	use $mode
	expect 0 compact "${store[@]}" --full
	expect 1 get "${store[@]}" p/z
	expect 0 import "${store[@]}" "$plan"
	rm "$plan"
	expect 0 get "${store[@]}" p/large
	check "$mode: the large value is back" cmp -s large out
	expect 0 get "${store[@]}" --versions p/z
	good=$(sed -n '1s/^{"seq":\([0-9]*\).*/\1/p' out)

	expect 0 set "${store[@]}" other new
	expect 0 undo "${store[@]}" --at "$good" --prefix '' --dry-run
	assert_stderr 'covers all keys'
	expect 0 undo "${store[@]}" --at "$good" --prefix ''
	assert_stdout 'sets 0\nremoves 1\nconflicts 0\n'
	expect 0 undo "${store[@]}" --at "$(sed -n 's/.*covers all keys.* --at //p' err)"
	assert_stdout 'sets 1\nremoves 0\nconflicts 0\n'
	check "$mode: no warning without --prefix" [ ! -s err ]
	check "$mode: an applied plan is removed" [ -z "$(ls plans)" ]
done
stop_server TERM

# ---- With shards, only the plan of a shard that fails is kept ----
"$aryavarth" set --dir storea large - <large
start a --max-value-bytes 1000
start b
move b/ "$url_a" "$url_b"
sleep 0.01 # Times have milliseconds.
good=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)
sleep 0.01
expect 0 rm --server "$url_a" large
expect 0 set --server "$url_a" b/new 1
expect 1 undo --server "$url_a" --at "$good"
assert_stderr "the undo plan is kept in $(echo "$TMPDIR"/*);"
expect 1 get --server "$url_a" b/new
finish
