#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if a majority of the nodes have full disks, a write does not hang: its outcome is
# reported as unknown. The nodes name the cause in their logs and probes, and recover by themselves
# when there is space.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

mount_stores 40m
# A node with a full disk cannot become the leader, so no election may start.
start_all --disk-reserve-bytes 4MiB --peer-election-ms 3000
find_roles
check "a write succeeds" ask_retrying 201 -X PUT --data-binary 1 "$lead_url/keys/one"

# Something else fills the disks of the others.
for number in $follower $other; do
	fill_disk "$work/store$number/filler"
done
# not_ready URL REASON: the node's readiness probe fails with REASON.
not_ready() {
	[ "$(curl -s -o "$work/body" -w '%{http_code}' "$1/readyz")" -eq 503 ] &&
		grep -q "$2" "$work/body"
}
check "the leader is not ready, even before a write" \
	wait_for not_ready "$lead_url" "no quorum acknowledges writes; full disks: .*707$follower"
expect 0 cluster --server "$lead_url"
assert_stderr "the disk of .*707$follower is full"
assert_stderr 'nothing can be written'
expect 1 cluster --check --server "$lead_url"
check "a write gets 500 and does not hang" \
	ask_retrying 500 -m 30 -X PUT --data-binary 2 "$lead_url/keys/two"
check "the problem is outcome-unknown" grep -q outcome-unknown "$work/body"
check "a node says that its disk is full" grep -q event=disk_full "$work/log$follower"
check "the leader is not ready without a quorum" \
	wait_for not_ready "$lead_url" 'no quorum acknowledges writes'
check "the full follower is not ready" wait_for not_ready "$follow_url" "this node's disk is full"
curl -s -m 30 -o "$work/body" -X PUT --data-binary 3 "$follow_url/keys/two"
check "a refused write names the same reason" has body 'no-leader' 'no quorum acknowledges writes'
check "reads still work" ask_retrying 200 "$lead_url/keys/one?consistency=stale"

rm "$work/store$follower/filler" "$work/store$other/filler"
check "the write is stored when there is space" wait_for has_value "$leader" two 2
check "a new write succeeds" ask_retrying 201 -X PUT --data-binary 3 "$lead_url/keys/three"
check "the node says that it has space" \
	wait_for grep -q event=disk_has_room "$work/log$follower"

check "the leader is ready" wait_for are_ready "$leader"
check "the follower is ready" wait_for are_ready "$follower"

# Only the leader's disk is full.
fill_disk "$work/store$leader/filler"
# A node looks at its space some times a second, and until then a short value may find room.
check "the full leader is not ready" wait_for not_ready "$lead_url" 'disk is full'
check "a write gets 507" ask_retrying 507 -X PUT --data-binary 4 "$follow_url/keys/four"
check "a follower names the leader's full disk" \
	wait_for not_ready "$follow_url" "disk of the leader, .*707$leader, is full"
rm "$work/store$leader/filler"
check "a write succeeds once the leader has space" \
	wait_for ask_retrying 201 -X PUT --data-binary 4 "$follow_url/keys/four"
check "the follower is ready again" wait_for are_ready "$follower"

# A leadership transfer is the other way out for a full leader.
fill_disk "$work/store$leader/filler"
check "the leader is full again" wait_for not_ready "$lead_url" 'disk is full'
transfer_leadership "$other" "$follow_url"
check "the new leader accepts a write" \
	ask_retrying 201 -X PUT --data-binary 5 "$follow_url/keys/five"
rm "$work/store$leader/filler"
check "the former leader catches up" wait_for has_value "$leader" five 5
await_health
find_roles

# One key is written again and again. Compactions must make room for it, on all nodes.
head -c 1000000 /dev/zero | tr '\\0' x >"$work/value"
put() {
	curl -s -f -m 30 -T "$work/value" "$lead_url/keys/large"
}
# Even the sample writes more than a disk holds.
for count in $(seq $((one_in_few > 1 ? 50 : 100))); do
	put || wait_for put || { fail "write $count has no room"; break; }
done
check "one follower has the value" wait_for has_file "$follower" large value
check "the other follower has the value" wait_for has_file "$other" large value

unmount_stores
finish
