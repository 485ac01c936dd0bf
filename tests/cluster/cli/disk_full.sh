#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if most followers have full disks, writes get 507, which names those nodes. A leader with
# a full disk transfers leadership while a quorum has room, and no write fails for that. If all
# disks are full, the leader stays. The nodes recover by themselves when there is space.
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
# The test counts the elections.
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
check "a write gets 507" ask_retrying 507 -X PUT --data-binary 2 "$follow_url/keys/two"
check "the problem names the nodes" has body no-space "full disks:.*707$follower" "707$other"
check "a delete gets 507 too" ask_retrying 507 -X DELETE "$lead_url/keys/one"
check "the leader logs the cause" wait_for grep -q "quorum_full.*707$other" "$work/log$leader"
check "the full follower is not ready" wait_for not_ready "$follow_url" "this node's disk is full"
check "reads still work" ask_retrying 200 "$lead_url/keys/one"

# The followers have only their reserves.
for number in $follower $other; do
	truncate -s -3M "$work/store$number/filler"
done
for url in "$lead_url" "$follow_url"; do
	check "$url names the nodes without room" \
		wait_for not_ready "$url" "no quorum has room for values; full disks: .*707$other"
done
check "a value gets 507" ask_retrying 507 -X PUT --data-binary 2 "$lead_url/keys/two"
check "a delete works" ask_retrying 204 -X DELETE "$follow_url/keys/one"
expect 1 cluster --check --server "$follow_url"
assert_stderr 'no quorum has room for values'
check "the table has the room" has out "^room at $host:707$other: 0 MiB on disk" \
	"^room at $host:707$leader: 3[0-9] MiB on disk"
ask 200 "$lead_url/cluster"
check "/cluster has no room unasked" [ "$(count '"room"' "$work/body")" -eq 0 ]
ask 200 "$lead_url/cluster?room"
check "/cluster has the room on request" has body '"room":{"disk_bytes":0,'

# All disks are full.
fill_disk "$work/store$leader/filler"
check "the full leader is not ready" wait_for not_ready "$lead_url" 'disk is full'
# The followers can still take deletes, so one of them becomes the leader.
has_yielded() {
	grep -q event=leader_lacks_room "$work/log$1"
}
check "the leader yields to nodes that can delete" wait_for has_yielded "$leader"
full=$leader
check "a value gets 507" wait_for ask_retrying 507 -X PUT --data-binary 2 "$lead_url/keys/two"
find_roles
check "the problem names the leader" has body "707$leader (the leader)"
check "a follower names the leader's full disk" wait_for not_ready \
	"$(url_of $((6 - leader - full)))" "disk of the leader, .*707$leader, is full"
check "the new leader stays" [ "$(count event=leader_lacks_room "$work/log$leader")" -eq 0 ]
rm "$work"/store?/filler
check "a write succeeds" wait_for ask_retrying 201 -X PUT --data-binary 3 "$lead_url/keys/three"
await_health
find_roles

# Only the leader's disk is full.
fill_disk "$work/store$leader/filler"
head -c 100000 /dev/zero | tr '\0' x >"$work/value"
# A short value may still find room in the segment's preallocated blocks.
writes_until_transfer() {
	curl -s -f -m 30 -T "$work/value" "$follow_url/keys/three" || touch "$work/refused"
	! claims_leadership "$1"
}
full=$leader
check "the leader yields" wait_for writes_until_transfer "$full"
check "no write has failed" [ ! -e "$work/refused" ]
leader=$full
check "the nodes with room are ready" wait_for are_ready "$follower" "$other"
is_no_successor() {
	"$aryavarth" cluster lead "$host:707$leader" --server "$follow_url" 2>&1 |
		grep -q 'is full, while a quorum has room'
}
check "the full node cannot be made the leader" wait_for is_no_successor
rm "$work/store$leader/filler"
check "the former leader catches up" wait_for has_file "$leader" three value
await_health
find_roles

# The leader has more space, and values come faster than the periodic reports.
mount -o remount,size=80m "$work/store$leader" || exit 1
command curl -s -f --fail-early -X PUT --data-binary "@$work/value" -w '%{http_code}\n' \
	"$lead_url/keys/many/[1-500]" >"$work/out" || true
check "values get 507 in the end" has out '^507$'
for number in $follower $other; do
	check "node $number still has its reserve" \
		[ "$(df -k --output=avail "$work/store$number" | tail -n 1)" -gt 3072 ]
done
check "deletes lead out" ask_retrying 200 -X DELETE "$lead_url/keys?prefix=many/"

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
