#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a backup goes on at any node, also after compactions and elections. After the disks of
# all nodes are rolled back, it gets no increment, although the revision has caught up. Nor does
# it after `cluster recover` at a node that lagged.
# Tier: tsan
# shellcheck disable=SC2119 # start_all needs no arguments
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1

# put PREFIX COUNT
put() {
	for i in $(seq "$2"); do
		ask 201 -X PUT -d x "$url1/keys/$1$i" || fail "put $1$i"
	done
}

# saves NODE COUNT: a backup succeeds, and the folder then has COUNT files.
saves() {
	count=$2
	expect 0 backup --server "$(url_of "$1")" backups
	set -- backups/backup-*.jsonl
	[ $# -eq "$count" ] || fail "$# backups instead of $count"
}

stop_nodes() {
	for node in 1 2 3; do
		stop KILL "$node"
	done
}

start_all
put base 1
saves 1 1
stop_nodes
mkdir snapshot
cp -R store1 store2 store3 snapshot
start_all
put lost 3
expect 0 compact --server "$url2"
saves 2 1
saves 3 1

stop_nodes
rm -r store1 store2 store3
cp -R snapshot/* .
start_all
put new 12
saves 1 2
complained 'rolled back'
saves 2 2

stop_nodes
rm -r store1
mv snapshot/store1 .
expect 0 cluster recover store1
peers=$host:7071
start 1
put recovered 20
expect 3 backup --server "$url1" backups
complained 'and not store'
finish
