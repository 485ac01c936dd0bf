#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a machine whose logs are damaged gets what is missing from the others, also if its start
# does not read these logs, thanks to SNAPSHOT.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# has_stale_value KEY: machine 3 has its value.
has_stale_value() {
	curl -s "$url_3/keys/$1?consistency=stale" | grep -q "^$1 "
}

# So long that SNAPSHOT pays while the machines run.
padding=$(head -c 15000 /dev/zero | tr '\0' 'p')
seq 2000 | sed "s/.*/{\"cmd\":\"Set\",\"key\":\"key&\",\"value\":\"key& $padding\"}/" \
	>"$work/lines"
start_steady --checkpoint-bytes-min 1 --rotate-bytes 4MiB
check "all keys" wait_for "$aryavarth" import --server "$url_1" "$work/lines"
rm "$work/lines"
check "there is a SNAPSHOT" wait_for [ -e "$work/store3/logs/SNAPSHOT" ]

# Nobody reads the damaged line: the background verification finds it.
stop KILL 3
corrupt_record 3 'key100 p'
start_node 3 --checkpoint-bytes-min 1 --rotate-bytes 4MiB
check "the start did not read it" wait_for grep -q event=snapshot_used "$work/log3"
check "it copies the store" wait_for grep -q event=store_copied "$work/log3"
check "it has the value again" wait_for has_stale_value key100
finish
