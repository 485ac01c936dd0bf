# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the tests of a three-node cluster have in common. Source it after shell.sh.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

has_cluster_support || { echo "skipped: built without clusters"; exit 77; }

url_1=
url_2=
url_3=
peers=$host:7071,$host:7072,$host:7073
election_ms=

# start_node N ARGUMENT...: starts node N of $peers, with the name N. The port is fixed, because
# port 0 would change whenever the node reopens or copies its store. This waits only until the node
# listens: it answers 503 until it has opened the store and knows a leader.
start_node() {
	local awaited_event=listening
	start "$1" --listen "$host:717$1" --threads 1 --peers "$peers" \
		--peer-address "$host:707$1" ${election_ms:+--peer-election-ms "$election_ms"} \
		"${@:2}"
}

# start_through SCRIPT N ARGUMENT...: as start_node, but runs $work/SCRIPT in place of the program.
start_through() {
	local aryavarth=$work/$1
	start_node "${@:2}"
}

# make_preload_wrapper NAME: makes $work/NAME, which runs the program with tests/lib/preload/NAME.c.
make_preload_wrapper() {
	link_preload "$1"
	cat >"$work/$1" <<-END
		#!/bin/sh
		exec env LD_PRELOAD="$work/$1.so" "$aryavarth" "\$@"
	END
	chmod +x "$work/$1"
}

# make_slow_wrapper MS: makes $work/slow, which runs the program and delays each sync by MS.
make_slow_wrapper() {
	cat >"$work/slow" <<-END
		#!/bin/sh
		# A leak checker traces too, and two tracers are one too many.
		export LSAN_OPTIONS=detect_leaks=0
		exec strace -D -f -qq -o /dev/null -e trace=fdatasync \
			-e inject=fdatasync:delay_enter=${1}000 "$aryavarth" "\$@"
	END
	chmod +x "$work/slow"
	"$work/slow" --version >/dev/null 2>&1 ||
		{ echo "skipped: strace cannot delay syncs"; exit 77; }
}

# start_all ARGUMENT...: starts the three nodes, and waits until they are healthy.
start_all() {
	start_node 1 "$@"
	start_node 2 "$@"
	start_node 3 "$@"
	await_health
}

# start_steady ARGUMENT...: as start_all and find_roles, for tests that are not about elections.
# Node 1 leads from its start, as the only voter, and adds the others. No election timeout ends
# during a test, also in nodes that are started later. So only a leadership transfer changes the
# leader.
start_steady() {
	election_ms=60000
	peers=$host:7071
	start_node 1 "$@"
	check "node 1 is ready" wait_for are_ready 1
	for joining in 2 3; do
		peers=$peers,$host:707$joining
		start_node $joining "$@"
		expect 0 cluster add "$host:707$joining" --server "$url_1" --timeout-ms 20000
	done
	await_health
	find_roles
}

# start_with_slow_follower ARGUMENT...: as start_steady, and prepares for hang_follower_syncs.
start_with_slow_follower() {
	[ -e "$work/slow_sync" ] || make_preload_wrapper slow_sync
	start_steady "$@"
	stop TERM "$follower"
	SLOW_SYNC_FILE=$work/sync_ms start_through slow_sync "$follower" "$@"
	await_health
}

# The follower's syncs hang until $work/sync_ms is removed.
hang_follower_syncs() {
	echo 600000 >"$work/sync_ms"
}

# are_ready N...: these nodes pass /readyz.
are_ready() {
	for ready_number; do
		"$aryavarth" health --server "$(url_of "$ready_number")" || return 1
	done
}

# Waits until all three nodes vote, are ready, and are connected to each other.
await_health() {
	check "all nodes are ready" wait_for are_ready 1 2 3
	for url in "$url_1" "$url_2" "$url_3"; do
		check "$url finds all healthy" wait_for "$aryavarth" cluster --check --server "$url"
	done
}

# Waits until all three nodes have the committed entries, by a linearizable read at each. A follower
# that lacks entries which a full compaction drops would copy the store, and lose its history.
catch_up() {
	for catch_up_url in "$url_1" "$url_2" "$url_3"; do
		check "$catch_up_url has caught up" ask_retrying 200 "$catch_up_url/keys?count"
	done
}

# has_value N KEY VALUE: a linearizable read at node N gets this value.
has_value() {
	[ "$(curl -s -m 5 "$(url_of "$1")/keys/$2")" = "$3" ]
}

# has_file N KEY FILE: as has_value, with the value in $work/FILE.
has_file() {
	curl -s -f "$(url_of "$1")/keys/$2" | cmp -s - "$work/$3"
}

# await_node_exit N STATUS: waits until node N has ended, with this exit status.
await_node_exit() {
	await_exit "$2" "$(pid_of "$1")"
}

# mount_stores SIZE: gives each of the three nodes a disk of its own. Needs mounts.sh.
mount_stores() {
	for number in 1 2 3; do
		mkdir "$work/store$number"
		mount -t tmpfs -o "size=$1" tmpfs "$work/store$number" || exit 1
	done
}

# Stops the three nodes, which must exit with 0, and unmounts their disks.
unmount_stores() {
	for number in 1 2 3; do
		stop TERM "$number"
		umount "$work/store$number"
	done
}

# corrupt_record N PATTERN: changes the third byte of the last match in the log of node N.
corrupt_record() {
	location=$(grep -a -b -o -H -- "$2" "$work/store$1"/logs/*.log | tail -n 1)
	segment_file=${location%%:*}
	location=${location#*:}
	printf '~' | dd of="$segment_file" bs=1 seek="$((${location%%:*} + 2))" conv=notrunc \
		2>/dev/null
}

url_of() {
	echo "http://$host:717$1"
}

claims_leadership() {
	leader=$(sed -n 's/.*event=leader address=[^ ]*:707\([123]\) .* this=true/\1/p
		s/.*event=\(no_leader\|leader .*this=false\).*/0/p' "$work/log$1" | tail -n 1)
	[ "${leader:-0}" -ne 0 ]
}

find_leader() {
	claims_leadership 1 || claims_leadership 2 || claims_leadership 3
}

# find_roles: sets $leader, $follower and $other to the numbers of nodes, and $lead_url,
# $follow_url and $other_url.
leader=0
follower=
other=
lead_url=
follow_url=
other_url=
find_roles() {
	check "a leader is elected" wait_for find_leader
	follower=$((leader % 3 + 1))
	other=$((follower % 3 + 1))
	lead_url=$(url_of "$leader")
	follow_url=$(url_of "$follower")
	other_url=$(url_of "$other")
}

# change_members ARGUMENT...: `cluster` with these succeeds, or did so before: on a busy host its
# answer may come too late, or get lost with the leader.
change_members() {
	"$aryavarth" cluster "$@" --timeout-ms 20000 >"$work/said" 2>&1 ||
		grep -q -e 'is a member already' -e 'is not a member' \
			-e 'is running and has its data' "$work/said"
}

# transfer_leadership N URL: asks the node at URL to make node N the leader.
transfer_leadership() {
	check "node $1 becomes the leader" \
		wait_for "$aryavarth" cluster lead "$host:707$1" --server "$2" --timeout-ms 20000
}
