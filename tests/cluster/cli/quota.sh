#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the leader decides quotas, so they are exact for the writes that a read replica forwards.
# A follower forwards in the same way.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=tests/lib/quota.sh
. "$(dirname "$0")/../../lib/quota.sh"

cd "$work" || exit 1
limited_tokens >tokens
election_ms=60000
peers=$host:7071
start_node 1 --tokens tokens
check "node 1 is ready" wait_for curl -sf -o /dev/null "$url_1/readyz"
peers=$peers,$host:7072
start_node 2 --tokens tokens
expect 0 cluster add "$host:7072" --copy --server "http://x:root@${url_1#http://}" \
	--timeout-ms 20000
check "node 2 is ready" wait_for curl -sf -o /dev/null "$url_2/readyz"
url=$url_2

check_quotas
check_large_values
check_concurrency
finish
