#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the commands with short timeouts outlast a slow name server, and so does a leader that
# adds a node.
# Tier: tsan

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export SLOW_DNS_ADDRESS=$host
make_preload_wrapper slow_dns
peers=$host:7071
start_through slow_dns 1 --host-names one.test
check "node 1 is ready" wait_for are_ready 1

"$work/slow_dns" lock --server http://one.test:7171 job -- true &
locking=$!
"$work/slow_dns" health --server http://one.test:7171 &
probing=$!
check "cluster shows the nodes" "$work/slow_dns" cluster --server http://one.test:7171
check "lock runs its command" wait "$locking"
check "health finds the node ready" wait "$probing"

# With any other name, the node would listen on all interfaces.
awaited_event=waiting_for_machine aryavarth=$work/slow_dns start 2 \
	--peers "$peers,localhost:7072" --peer-address localhost:7072
expect 0 cluster add localhost:7072 --server "$url_1"
finish
