#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a new node needs only one copy if the writes during that copy fit the leader's spare
# disk. If they do not fit, they still succeed, and the node logs why it copies again.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

cd "$work" || exit 1
export STUCK_WRITE_FILE=$work/stuck
make_preload_wrapper stuck_write
head -c 1200000 /dev/zero | tr '\0' x >value

# write STATUS KEY...
write() {
	for key in "${@:2}"; do
		check "$key is stored" \
			ask "$1" -H 'Content-Type: text/plain' -T value "$url_1/keys/$key"
	done
}

has_first_mib() {
	[ -n "$(find "store$1/logs" -size 1048576c)" ]
}

# add_stuck N: adds node N as a read replica. Its copy halts until the file `stuck` is removed.
add_stuck() {
	touch stuck
	peers=$peers,$host:707$1
	start_through stuck_write "$1"
	expect 0 cluster add "$host:707$1" --copy --server "$url_1" --timeout-ms 20000
	check "node $1 begins its copy" wait_for has_first_mib "$1"
	check "the leader knows of the copy of node $1" wait_for is_copying "$1"
}

is_copying() {
	"$aryavarth" cluster --server "$url_1" 2>&1 | grep -q ":707$1 is still joining: it has"
}

# The live data takes 35 MiB, and the reserve 8. So 21 MiB are spare.
mkdir store1
mount -t tmpfs -o size=64m tmpfs store1 || exit 1
election_ms=60000
peers=$host:7071
start_node 1
check "node 1 is ready" wait_for are_ready 1
write 201 page{1..30}

add_stuck 2
write 204 page30{,,,,,,,,,,,}
rm stuck
check "node 2 joins" wait_for are_ready 2
check "node 2 has the last write" wait_for has_file 2 page30 value
check "node 2 has copied once" [ "$(count -e too_far_behind -e copy_outdated log2)" -eq 0 ]

add_stuck 3
write 204 page{1..30} page{1..30}
rm stuck
check "node 3 joins after the writes" wait_for are_ready 3
check "node 3 says why it has copied again" has log3 'event=copy_outdated.*spare disk'
check "the leader's disk was never full" [ "$(count event=disk_full log1)" -eq 0 ]

stop TERM 1
umount store1
finish
