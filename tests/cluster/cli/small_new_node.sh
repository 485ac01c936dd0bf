#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a new node whose disk or memory is too small for the store copies nothing. It stays up,
# says why, and joins once it is larger or keys are deleted.
# A file in place of /proc/meminfo sets the memory. Skipped (77) where nothing can be mounted.
# Tier: tsan_soak

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

cd "$work" || exit 1

# set_memory MIB: overwrites the file in place, so that no server finds it empty.
set_memory() {
	printf 'MemTotal: %8d kB\n' $(($1 * 1024)) 1<>meminfo
}

is_reported() {
	"$aryavarth" cluster --server "$url_1" 2>&1 | grep -q ":707$1 cannot join: its $2 is too"
}

# add_small N RESOURCE: adds node N as a read replica, which has too little of RESOURCE.
add_small() {
	peers=$peers,$host:707$1
	start_node "$1"
	expect 0 cluster add "$host:707$1" --copy --server "$url_1" --timeout-ms 20000
	check "the leader names the $2 of node $1" wait_for is_reported "$@"
	ask 503 "$(url_of "$1")/readyz"
	check "/readyz names the $2" has body "this node's $2 is too small"
	check "node $1 has copied nothing" [ -z "$(find "store$1/logs" -name '*.log')" ]
}

# joins N RESOURCE
joins() {
	check "node $1 joins" wait_for are_ready "$1"
	check "node $1 has the data" wait_for has_value "$1" kept 1
	check "node $1 has logged its $2 once" [ "$(count "too_large full=$2" "log$1")" -eq 1 ]
	stop TERM "$1"
	expect 0 cluster remove "$host:707$1" --server "$url_1"
}

set_memory 1024
mount --bind meminfo /proc/meminfo || exit 77
election_ms=60000
peers=$host:7071
start_node 1 --memory-bytes 1G
check "node 1 is ready" wait_for are_ready 1
expect 0 set kept 1 --server "$url_1"
# These keys take 12 MB, on disk and in memory.
seq 12000 | sed "s|.*|{\"cmd\":\"Set\",\"key\":\"k/&$(printf %01000d 0)\",\"value\":\"\"}|" >keys
expect 0 import keys --server "$url_1"

mkdir store2
mount -t tmpfs -o size=8m tmpfs store2 || exit 1
add_small 2 disk
mount -o remount,size=64m store2
joins 2 disk
umount store2

set_memory 16
add_small 3 memory
set_memory 1024
joins 3 memory

set_memory 16
add_small 4 memory
expect 0 rm --prefix k/ --server "$url_1"
joins 4 memory
check "the copy lacks the deleted keys" [ "$(cat store4/logs/*.log | count '"Set"')" -lt 10000 ]
check "the sender logs no failure" [ "$(count copy_broke_off log1)" -eq 0 ]
finish
