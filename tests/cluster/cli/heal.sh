#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node repairs a damaged log from its peers, even if a majority is damaged. If it may
# have lost entries that it has acknowledged, it rejoins as a new member.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# fill FIRST LAST: writes these keys, each with its number.
fill() {
	seq "$1" "$2" | sed 's/.*/{"cmd":"Set","key":"key&","value":"&"}/' >"$work/lines"
	check "keys $1 to $2 are imported" \
		wait_for "$aryavarth" import --server "$url_1" "$work/lines"
}

# has_all N COUNT: node N has that many keys, with their values.
has_all() {
	"$aryavarth" export --server "$(url_of "$1")" 2>/dev/null |
		sed -n 's/.*"key":"key\([0-9]*\)".*"value":"\([0-9]*\)".*/\1 \2/p' |
		awk -v count="$2" '$1 != $2 { exit 1 } END { exit NR != count }'
}

start_all
fill 1 2000

# One node is damaged, and the others go on.
check "node 3 has all keys before the damage" wait_for has_all 3 2000
stop TERM 3
corrupt_record 3 '"key":"key700"'
expect 3 verify --dir "$work/store3"
fill 2001 2100
start_node 3
check "node 3 logs the damage" wait_for grep -q 'event=store_damaged.*offset' "$work/log3"
check "node 3 has all keys again" wait_for has_all 3 2100
check "node 3 has installed a snapshot" grep -q event=store_copied "$work/log3"

# A node that serves reads a damaged line.
copies=$(count event=store_copied "$work/log2")
has_copied() {
	[ "$(count event=store_copied "$work/log2")" -gt "$copies" ]
}
corrupt_record 2 '"key":"key1500"'
curl -s "$url_2/keys/key1500?consistency=stale" >"$work/body"
check "a read of the damaged record gets record-corrupt" grep -q record-corrupt "$work/body"
check "node 2 installs a snapshot" wait_for has_copied
check "node 2 has all keys again" wait_for has_all 2 2100

# Two nodes are damaged at different offsets. The third lacks the last records: without these
# two, nobody has them.
stop KILL 3
fill 2101 2200
stop KILL 1
stop KILL 2
corrupt_record 1 '"key":"key300"'
corrupt_record 2 '"key":"key1900"'
start_all
check "node 1 is repaired" wait_for has_all 1 2200
check "node 2 is repaired" wait_for has_all 2 2200
check "node 3 gets the surviving tail" wait_for has_all 3 2200
check "a damaged node has kept its surviving tail" \
	grep -q 'event=records_kept' "$work/log1" "$work/log2"

# Two nodes are damaged at different offsets, and the third is down. Neither replaces records that
# only it has by the other's log.
stop KILL 3
stop KILL 1
corrupt_record 2 '"key":"key1600"'
corrupt_record 1 '"key":"key400"'
start_node 1
check "node 2 finds its own damage" \
	wait_for grep -q 'event=copy_broke_off.*damaged' "$work/log2"
stop KILL 1
stop KILL 2
expect 1 salvage "$work/store1" "$work/saved"
expect 0 get --dir "$work/saved" key1600
rm -r "$work/saved"
start_all
for node in 1 2 3; do
	check "node $node is repaired once all nodes run" wait_for has_all $node 2200
done

# The tail of the log is damaged.
stop TERM 2
corrupt_record 2 '"cmd":"\(Set\|Term\)"'
start_node 2
check "node 2 logs its damaged tail" wait_for grep -q event=end_damaged "$work/log2"
check "node 2 rejoins with all keys" wait_for has_all 2 2200
fill 2201 2300
check "node 2 replicates new writes" wait_for has_all 2 2300

# The others are gone, so nobody can heal this node.
stop TERM 1
stop TERM 2
stop TERM 3
corrupt_record 1 '"key":"key1234"'
corrupt_record 1 '"committed":[2-9],'
expect 1 salvage "$work/store1" "$work/new"
check "one write is lost" grep -q 'seq [0-9]* is lost$' "$work/out"
check "salvage reports no other loss" [ "$(count ' lost$' "$work/out")" -eq 1 ]
expect 0 list --dir "$work/new"
check "the salvaged store has all other keys" [ "$(wc -l <"$work/out")" -eq 2299 ]
expect 0 get --dir "$work/new" key1233
expect 0 set --dir "$work/new" key1234 again
finish
