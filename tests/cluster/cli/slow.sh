#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a follower with a slow disk keeps up with the leader. So it completes the quorum at once
# if the other follower is lost.
# Tier: tsan_soak

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

make_slow_wrapper 100
# No election may start, however busy the processors are.
patient="--peer-election-ms 5000"
# shellcheck disable=SC2086 # two words
start_all $patient
find_roles
ask_retrying 201 -X PUT --data-binary first "$lead_url/keys/first"
stop TERM "$follower"
# shellcheck disable=SC2086
start_through slow "$follower" $patient
check "the slow follower is ready" wait_for are_ready "$follower"
# One sync for each would take a minute.
curl -sf -X PUT --data-binary value "$lead_url/keys/[1-600]" >"$work/body" ||
	fail "a write failed while all nodes ran"
stop KILL "$other"
ask 201 -X PUT --data-binary last "$lead_url/keys/last"
finish
