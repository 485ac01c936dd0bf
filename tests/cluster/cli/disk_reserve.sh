#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: nodes that start with less free space than the disk reserve still elect a leader and
# replicate. So reads and backups work, and deletes and a compaction make room again.
# Skipped (77) where nothing can be mounted.
# Tier: tsan

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

mount_stores 16m
# An election would leave the parts of an aborted upload, and compacting those would make room.
start_steady
head -c 3000000 /dev/zero | tr '\0' x >"$work/value"
check "a large value is stored" ask_retrying 201 -T "$work/value" "$url_1/keys/large"
check "a small value is stored" ask_retrying 201 -X PUT -d 1 "$url_1/keys/small"
for number in 1 2 3; do
	check "node $number has both values" ask_retrying 200 "$(url_of "$number")/keys/small"
done
for number in 1 2 3; do
	stop TERM "$number"
	fill_disk "$work/store$number/filler"
	truncate -s -7M "$work/store$number/filler"
done

election_ms=3000
for number in 1 2 3; do
	start_node "$number"
done
wait_for find_leader || { fail "no leader is elected"; finish; }
for url in "$url_1" "$url_2" "$url_3"; do
	check "$url serves reads" ask_retrying 200 "$url/keys/small"
	check "$url is ready for reads" ask_retrying 200 "$url/readyz?reads"
done
check "a write is refused" ask_retrying 507 -X PUT -d 2 "$url_1/keys/small"
check "a backup works" wait_for "$aryavarth" backup --server "$url_2" "$work/backup"

# The full leader compacts at once. A follower that lacks the delete then copies the store.
find_roles
check "a follower forwards a delete" ask_retrying 204 -X DELETE "$follow_url/keys/large"
has_room() {
	for url in "$url_1" "$url_2" "$url_3"; do
		"$aryavarth" compact --server "$url"
	done
	curl -s -f -X PUT -d 2 "$url_1/keys/small"
}
check "compaction makes room for writes" wait_for has_room
for number in 1 2 3; do
	check "node $number has the write" wait_for has_value "$number" small 2
done

unmount_stores
finish
