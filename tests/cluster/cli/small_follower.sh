#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: deletes lead a follower out of a full disk, although its volume is too small for the log
# up to those deletes. It keeps its store while the present data would not fit.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

mount_stores 60m
start_all --peer-election-ms 3000
find_roles
mount -o remount,size=4m "$work/store$follower" || exit 1
head -c 900k /dev/zero >"$work/value"
check "a small value is stored" ask_retrying 201 -X PUT --data-binary 1 "$lead_url/keys/one"
for n in {1..5}; do
	check "large value $n is stored" ask_retrying 201 -T "$work/value" "$lead_url/keys/large/$n"
done
is_known_as_full() {
	ask 200 "$lead_url/cluster"
	grep -q '"disk_full":true' "$work/body"
}
check "the leader learns of the full disk" wait_for is_known_as_full
expect 0 compact --full --server "$lead_url"
check "the follower serves stale reads" ask_retrying 200 "$follow_url/keys/one?consistency=stale"
check "the follower keeps its store" [ "$(count too_far_behind "$work/log$follower")" -eq 0 ]
check "the large values are deleted" ask_retrying 200 -X DELETE "$lead_url/keys?prefix=large/"
check "a write follows the deletes" ask_retrying 204 -X PUT --data-binary 2 "$lead_url/keys/one"
check "the follower catches up" wait_for has_value "$follower" one 2

# This time the leader still has the log.
for n in {1..5}; do
	check "large value $n is stored" ask_retrying 201 -T "$work/value" "$lead_url/keys/large/$n"
done
check "the leader learns of the full disk" wait_for is_known_as_full
check "the large values are deleted" ask_retrying 200 -X DELETE "$lead_url/keys?prefix=large/"
check "a write follows the deletes" ask_retrying 204 -X PUT --data-binary 3 "$lead_url/keys/one"
check "the follower catches up again" wait_for has_value "$follower" one 3

unmount_stores
finish
