#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: any node continues the backup of its cluster, and the cluster takes that backup. It also
# takes the backup of another store, which ends --await-data at all nodes. After
# `restore --continue`, the cluster's backups go on in the folder of that store.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
seq 100 | sed 's/.*/{"cmd":"Set","key":"&","value":"v"}/' >lines
expect 0 import --dir other lines
expect 0 backup --dir other foreign
election_ms=60000
peers=$host:7071
start_node 1 --await-data
ask_retrying 200 "$url_1/readyz?exclude=data"
peers=$peers,$host:7072
start_node 2 --await-data
expect 0 cluster add "$host:7072" --server "$url_1" --timeout-ms 20000
for url in "$url_1" "$url_2"; do
	ask_retrying 200 "$url/readyz?reads&exclude=data"
	ask_retrying 503 "$url/readyz?reads"
	ask_retrying 503 -X PUT -d early "$url/keys/early"
	check "an election does not end --await-data" grep -q awaiting-data body
done
expect 0 restore --continue --server "$url_2" foreign
expect 0 get --server "$url_2" 100
peers=$peers,$host:7073
start_node 3 --await-data
expect 0 cluster add "$host:7073" --server "$url_1" --timeout-ms 20000
await_health
"$aryavarth" export --dir other >before
expect 0 export --server "$url_1"
check "the cluster has the other store's keys" cmp before out
expect 0 backup --server "$url_3" foreign
expect 0 rm --server "$url_1" --prefix '' --all

for url in "$url_1" "$url_2" "$url_3"; do
	expect 0 set --server "$url_1" "key${url##*:}" value
	expect 0 backup --server "$url" own
done
check "all nodes add to one backup" [ "$(find own -name '*.jsonl' | wc -l)" -eq 1 ]
"$aryavarth" export --server "$url_1" >before
for url in "$url_1" "$url_2" "$url_3"; do
	expect 0 rm --server "$url_1" "key${url##*:}"
done
expect 0 restore --server "$url_2" own
expect 0 export --server "$url_3"
check "the keys are back" cmp before out

# ---- A restored directory begins a new cluster, which goes on with the folder ----
for node in 1 2 3; do
	stop KILL $node
	rm -r store$node
done
expect 0 restore --continue --dir store2 own
election_ms=
start_all
ask_retrying 201 -X PUT -d new "$url_1/keys/continued"
expect 0 backup --server "$url_1" own
check "the new cluster appends" grep -q '"key":"continued"' own/backup-000002-*
finish
