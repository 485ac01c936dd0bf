#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a leader that stops lets a lagging follower catch up before it transfers leadership. So
# the follower's directory has every acknowledged write, even if the next leader stops at once.
# The leader waits no longer than --shutdown-timeout-ms, and warns if it gives up.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# SIGSTOP would not stall the follower for long enough: the leader drops the connection once the
# follower's socket has been full for 3 seconds.
start_stalled() {
	start_with_slow_follower
	hang_follower_syncs
}

# With these timeouts, the leader's wait for its followers outlasts the test.
export ARYAVARTH_SHUTDOWN_TIMEOUT_MS=60000
start_stalled

# The value is larger than what the leader may have in flight. So the follower has not been sent the
# last write, and needs a leader that still runs.
head -c 12000000 /dev/zero | tr '\0' v >"$work/large"
check "a large value is stored" ask_retrying 201 -T "$work/large" "$lead_url/keys/large"
check "the last write is acknowledged" ask_retrying 201 -X PUT -d acknowledged "$lead_url/keys/last"

signal TERM "$leader"
check "the leader stops" wait_for grep -q event=stopping "$work/log$leader"
check "the other voter still reads" ask_retrying 200 "$other_url/keys/last"
signal TERM "$other"
await_node_exit "$other" 0
signal TERM "$follower"
rm "$work/sync_ms"
await_node_exit "$follower" 0
await_node_exit "$leader" 0

for number in 1 2 3; do
	expect 0 get last --dir "$work/store$number"
	assert_stdout acknowledged
	check "node $number leaves out no write" [ ! -s "$work/err" ]
done
check "the leader does not warn" [ "$(count follower_behind "$work/log$leader")" -eq 0 ]

# The follower stays stalled.
rm -r "$work"/store?
export ARYAVARTH_SHUTDOWN_TIMEOUT_MS=300
start_stalled
check "a write succeeds without the stalled follower" \
	ask_retrying 201 -X PUT -d acknowledged "$lead_url/keys/last"
signal TERM "$leader"
await_node_exit "$leader" 0
check "the leader warns" has "log$leader" 'level=warn event=follower_behind timeout_ms=300 '
finish
