# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The processor time of a server that gets no requests.

packages_of[idle]='redis-server'
idle_turns_factor=5

# measure_idle CASE: the servers are measured at once, because they hardly disturb each other.
measure_idle() {
	local round name running used_us ms=$((turn_ms * idle_turns_factor))
	local -A begin_us=()
	is_wanted "$1" || return 0
	list_running "${ours[*]} Redis"
	for ((round = 1; round <= rounds; round++)); do
		for name in "${running[@]}"; do
			begin_us[$name]=$(cpu_us "$name")
		done
		sleep "${ms}e-3"
		for name in "${running[@]}"; do
			used_us=$(($(cpu_us "$name") - ${begin_us[$name]}))
			sample "$1" "$name" cpu "$used_us * 1000 / $ms"
		done
	done
}

section_idle() {
	start_ours
	start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	measure_idle 'idle, empty'
	! is_wanted 'idle, a million keys' || fill_all "${ours[*]} Redis" "keys=$keys"
	measure_idle 'idle, a million keys'
	stop_servers
}

print_idle() {
	paragraph <<-END
		## An idle server (\`idle\`)

		One node has no connections. Turns are $idle_turns_factor times as long as
		elsewhere. The keys have values of 100 B, and no TTL.
	END
	begin_table 'us per second (ours / theirs)' "${shown[@]}" Redis
	print_rows idle cost_cell
}
