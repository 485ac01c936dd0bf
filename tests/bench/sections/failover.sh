# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Failover on loopback: the leader is killed, freezes, or has a disk that hangs.

packages_of[failover]=''

# Starts node $2 of server $1 with a disk whose syncs take the milliseconds in its file.
begin_fallible_node() {
	local beneath=(env "LD_LIBRARY_PATH=$tools" LD_PRELOAD=slow_sync.so
		"SLOW_SYNC_FILE=$work/$1$2.sync")
	echo 0 >"$work/$1$2.sync"
	begin_node "$@"
}

# takes_write NODE CURL-ARGUMENT...
takes_write() {
	answers -f "${@:2}" -X PUT -d value "${url_of[$1]}/keys/failover"
}

# take_failover_turn CASE SERVER KILL|STOP|disk
take_failover_turn() {
	local name=$2 leader follower pid begin timeout_options=()
	# A write that was forwarded to a leader that hangs may wait long after the election.
	[[ $3 = KILL ]] || timeout_options=(--max-time 0.1)
	find_our_leader "$name"
	follower=$name$((leader % 3 + 1)) pid=${pid_of[$name$leader]}
	wait_until "$follower" takes_write "$follower"
	begin=${EPOCHREALTIME/./}
	if [[ $3 = disk ]]; then
		echo 3600000 >"$work/$name$leader.sync"
	else
		kill "-$3" "$pid"
	fi
	[[ $3 != KILL ]] || wait "$pid" 2>/dev/null || :
	wait_until "$follower" takes_write "$follower" "${timeout_options[@]}"
	sample "$1" "$name" failover "(${EPOCHREALTIME/./} - $begin) / 1000"
	[[ $3 = KILL ]] || { kill -9 "$pid" && wait "$pid"; } 2>/dev/null || :
	begin_fallible_node "$name" "$leader"
	await_node "$name$leader"
}

section_failover() {
	local name rounds=$((rounds * 3))
	"${CC:-cc}" -O2 -D_GNU_SOURCE -shared -fPIC -o "$tools/slow_sync.so" \
		"$root/tests/lib/preload/slow_sync.c" || fail "slow_sync.so cannot be built"
	for name in "${ours[@]}"; do
		start_cluster "$name" begin_fallible_node
	done
	in_rounds take_failover_turn 'the leader is killed' "${ours[*]}" KILL
	in_rounds take_failover_turn 'the leader freezes' "${ours[*]}" STOP
	in_rounds take_failover_turn "the leader's disk hangs" "${ours[*]}" disk
	stop_servers
}

print_failover() {
	local case
	paragraph <<-'END'
		## Failover (`failover`)

		The leader of three nodes gets SIGKILL or SIGSTOP, or its fsyncs never return. A
		client writes at a follower. In the last two cases, it retries about every 150 ms.
		Election timeouts are random, so this section has three times the rounds.
	END
	begin_table 'ms until a write is acknowledged' "${shown[@]}"
	list_cases failover "$kept/failover.samples" | while read -r case; do
		stat_row "$case" "$case" failover
	done
}
