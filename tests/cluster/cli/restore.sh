#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: any node continues the backup of its cluster, and the cluster takes that backup. It also
# takes the backup of another store.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
seq 100 | sed 's/.*/{"cmd":"Set","key":"&","value":"v"}/' >lines
expect 0 import --dir other lines
expect 0 backup --dir other foreign
start_steady
expect 0 restore --server "$url2" foreign
"$aryavarth" export --dir other >before
expect 0 export --server "$url1"
check "the cluster has the other store's keys" cmp before out
expect 0 rm --server "$url1" --prefix '' --all

for url in "$url1" "$url2" "$url3"; do
	expect 0 set --server "$url1" "key${url##*:}" value
	expect 0 backup --server "$url" own
done
check "all nodes add to one backup" [ "$(find own -name '*.jsonl' | wc -l)" -eq 1 ]
"$aryavarth" export --server "$url1" >before
for url in "$url1" "$url2" "$url3"; do
	expect 0 rm --server "$url1" "key${url##*:}"
done
expect 0 restore --server "$url2" own
expect 0 export --server "$url3"
check "the keys are back" cmp before out
finish
