#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node repairs a damaged log from its peers, even if the hint file lets its start skip
# the damaged segment.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# has_stale_value KEY: node 3 has its value.
has_stale_value() {
	curl -s "$url_3/keys/$1?consistency=stale" | grep -q "^$1 "
}

# Enough data that the running nodes write a hint file.
padding=$(head -c 15000 /dev/zero | tr '\0' 'p')
seq 2000 | sed "s/.*/{\"cmd\":\"Set\",\"key\":\"key&\",\"value\":\"key& $padding\"}/" \
	>"$work/lines"
start_steady --checkpoint-bytes-min 1 --rotate-bytes 4MiB
check "the keys are imported" wait_for "$aryavarth" import --server "$url_1" "$work/lines"
rm "$work/lines"
check "there is a SNAPSHOT" wait_for [ -e "$work/store3/logs/SNAPSHOT" ]

# Nobody reads the damaged line: the background verification finds it.
stop KILL 3
corrupt_record 3 'key100 p'
start_node 3 --checkpoint-bytes-min 1 --rotate-bytes 4MiB
check "the start uses the hint file" wait_for grep -q event=snapshot_used "$work/log3"
check "node 3 installs a snapshot" wait_for grep -q event=store_copied "$work/log3"
check "node 3 has the damaged value again" wait_for has_stale_value key100
finish
